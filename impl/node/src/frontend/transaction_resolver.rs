//! Finishes abandoned cross-group operations: a client that died in the middle of a transaction must not block other clients,
//! especially read-only ones.

use std::collections::{BTreeMap, BTreeSet};
use std::future::{Future, poll_fn};
use std::io;
use std::pin::{Pin, pin};
use std::thread;
use std::time::Duration;

use leasehold_engine::status::Standing;
use leasehold_store::kv::router::{Groups, Router};
use spec::shard::GroupId;
use tokio::runtime;

use crate::handle::Handle;

/// An operation seen twice counts as abandoned: a transaction takes three round trips, and links may be slow.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Resolves them in the groups that this server leads, on a thread of its own, until the server stops.
///
/// # Errors
/// If the thread cannot be spawned.
pub(crate) fn start(store: Router<Handle>) -> io::Result<()> {
    let runtime = runtime::Builder::new_current_thread().enable_time().build()?;
    let handle = store.reach().clone();
    let resolve = move || runtime.block_on(resolve_abandoned(store, || groups_led(&handle)));
    thread::Builder::new().name("resolver".into()).spawn(resolve).map(drop)
}

/// None once the server has stopped.
fn groups_led(handle: &Handle) -> Option<Vec<GroupId>> {
    let leads =
        |&group: &GroupId| handle.group(group).status().is_some_and(|it| it.role == Standing::Leading);
    Some((0..handle.status()?.groups).filter(leads).collect())
}

/// Resolves them in the groups that `led` returns, until it returns none. All groups of a round are tended side by side, so that one
/// without a majority holds up no other. What is not done at the end of a round is left to the next.
pub async fn resolve_abandoned<G: Groups>(store: Router<G>, led: impl Fn() -> Option<Vec<GroupId>>) {
    let (store, mut known) = (&store, BTreeMap::<_, BTreeSet<_>>::new());
    store.reach().pause(POLL_INTERVAL).await;
    while let Some(groups) = led() {
        known = groups.into_iter().map(|group| (group, known.remove(&group).unwrap_or_default())).collect();
        let mut round: Vec<Pin<Box<dyn Future<Output = ()> + '_>>> =
            vec![Box::pin(async { _ = store.learn().await })];
        for (&group, known) in &mut known {
            round.push(Box::pin(async move { _ = store.tend(group, known).await }));
        }
        let mut over = pin!(store.reach().pause(POLL_INTERVAL));
        poll_fn(|context| {
            round.retain_mut(|task| task.as_mut().poll(context).is_pending());
            over.as_mut().poll(context)
        })
        .await;
    }
}
