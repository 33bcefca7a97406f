//! Finishes abandoned cross-group operations: a client that died in the middle of a transaction must not block other clients,
//! especially read-only ones. Also keeps the front ends' routes current, since a group without a majority cannot refuse keys that
//! have left it.

use std::collections::{BTreeMap, BTreeSet};
use std::future::{Future, pending};
use std::io;
use std::time::Duration;

use leasehold_engine::wire::status::ServerRole;
use leasehold_store::kv::router::{Groups, Router};
use leasehold_store::pending::join_all;
use spec::shard::GroupId;

use crate::handle::Handle;

/// An operation seen twice counts as abandoned. [`Groups::extra_wait`] is added for slow links.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// How often in that time the routes are taken from this server's replica of the directory.
const GUESSES: u32 = 8;

/// Resolves them in the groups that this server leads, on a thread of its own, until the server stops.
///
/// # Errors
/// If the thread cannot be spawned.
pub(crate) fn start(store: Router<Handle>) -> io::Result<()> {
    let handle = store.reach().clone();
    let prepare = async { Ok(((), resolve_abandoned(store, move || groups_led(&handle)))) };
    super::runtime::spawn("resolver", prepare).map(drop)
}

/// None once the server has stopped.
fn groups_led(handle: &Handle) -> Option<Vec<GroupId>> {
    let leads =
        |&group: &GroupId| handle.group(group).status().is_some_and(|it| it.role == ServerRole::Leading);
    Some((0..handle.status()?.groups).filter(leads).collect())
}

/// Resolves them in the groups that `led` returns, until it returns none. All groups of a round are tended side by side, so that one
/// without a majority holds up no other. What is not done at the end of a round is left to the next.
pub async fn resolve_abandoned<G: Groups>(store: Router<G>, led: impl Fn() -> Option<Vec<GroupId>>) {
    let (store, mut known) = (&store, BTreeMap::<_, BTreeSet<_>>::new());
    follow_directory(store).await;
    while let Some(groups) = led() {
        known = groups.into_iter().map(|group| (group, known.remove(&group).unwrap_or_default())).collect();
        let round = known.iter_mut().map(|(&group, known)| store.tend(group, known)).collect();
        alongside(follow_directory(store), join_all(round)).await;
    }
}

/// Takes one [`POLL_INTERVAL`].
async fn follow_directory<G: Groups>(store: &Router<G>) {
    for _ in 0..GUESSES {
        alongside(store.reach().pause((POLL_INTERVAL + store.reach().extra_wait()) / GUESSES), store.guess())
            .await;
    }
}

/// Runs `main` to its end, and `other` for at most as long.
async fn alongside(main: impl Future<Output = ()>, other: impl Future) {
    let other = async {
        other.await;
        pending::<()>().await;
    };
    tokio::select! {
        biased;
        () = other => {}
        () = main => {}
    }
}
