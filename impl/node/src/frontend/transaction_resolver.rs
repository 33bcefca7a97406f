//! Finishes abandoned cross-group operations: a client that died in the middle of a transaction must not block other clients,
//! especially read-only ones.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::thread;
use std::time::Duration;

use leasehold_engine::status::Standing;
use leasehold_store::kv::router::Router;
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
    thread::Builder::new()
        .name("resolver".into())
        .spawn(move || runtime.block_on(resolve_abandoned(store)))
        .map(drop)
}

async fn resolve_abandoned(store: Router<Handle>) {
    let mut known = BTreeMap::<_, BTreeSet<_>>::new();
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        if store.reach().status().is_none() {
            return;
        }
        let _ = tokio::time::timeout(POLL_INTERVAL, store.learn()).await;
        for group in store.groups() {
            let status = store.reach().group(group).status(); // None if the group is not on this server.
            if status.is_none_or(|status| status.role != Standing::Leading) {
                known.remove(&group);
                continue;
            }
            // After a timeout, the next round retries.
            let _ =
                tokio::time::timeout(POLL_INTERVAL, store.tend(group, known.entry(group).or_default())).await;
        }
    }
}
