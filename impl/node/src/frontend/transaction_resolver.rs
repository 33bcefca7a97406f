//! Finishes abandoned cross-group operations: a client that died in the middle of a transaction must not block other clients,
//! especially read-only ones.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::thread;
use std::time::Duration;

use leasehold_engine::status::Standing;
use leasehold_store::kv::router::Router;
use tokio::runtime;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::handle::Handle;

/// An operation seen twice counts as abandoned: a transaction takes three round trips, and links may be slow.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Resolves them in the groups that this server leads, on a thread of its own, until the server stops.
///
/// # Errors
/// If the thread cannot be spawned.
pub(crate) fn start(store: Router<Handle>) -> io::Result<()> {
    let runtime = runtime::Builder::new_current_thread().enable_time().build()?;
    thread::Builder::new()
        .name("resolver".into())
        .spawn(move || runtime.block_on(resolve_abandoned(store)))
        .map(drop)
}

/// All groups of a round are tended side by side, so that one without a majority holds up no other.
async fn resolve_abandoned(store: Router<Handle>) {
    let mut known = BTreeMap::<_, BTreeSet<_>>::new();
    sleep(POLL_INTERVAL).await;
    while let Some(status) = store.reach().status() {
        let mut round = JoinSet::new();
        for group in 0..status.groups {
            let status = store.reach().group(group).status(); // None if the group is not on this server.
            if status.is_some_and(|status| status.role == Standing::Leading) {
                let (store, mut known) = (store.clone(), known.remove(&group).unwrap_or_default());
                round.spawn(async move {
                    let _ = timeout(POLL_INTERVAL, store.tend(group, &mut known)).await; // The next round retries.
                    (group, known)
                });
            }
        }
        let pause = sleep(POLL_INTERVAL);
        let _ = timeout(POLL_INTERVAL, store.learn()).await;
        pause.await;
        known = round.join_all().await.into_iter().collect();
    }
}
