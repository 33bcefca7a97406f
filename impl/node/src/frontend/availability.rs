//! What the front ends tell clients about this server, and about a key that does not answer.

use std::time::Duration;

use leasehold_engine::telemetry::Report;
use leasehold_store::kv::router::{Groups, Router};
use tokio::time::timeout;

use crate::handle::Handle;

/// How much longer a failed request waits for the reason, beyond the part of [`Groups::extra_wait`] that one read takes.
const EXPLANATION_TIMEOUT: Duration = Duration::from_millis(200);

/// Why clients should use another server; see [`Report::why_not_ready`]. Only the groups with keys count.
pub(super) fn why_not_ready(report: &Report, store: &Router<Handle>) -> Option<&'static str> {
    let owners = store.owners();
    report.why_not_ready(|group| owners.contains(&group))
}

/// Names the group that a transaction on one of these keys waits for, if there is one.
pub(super) async fn why_locked(store: &Router<Handle>, keys: Vec<Vec<u8>>) -> Option<String> {
    if store.groups().len() == 1 {
        return None;
    }
    let group = timeout(EXPLANATION_TIMEOUT + store.reach().extra_wait() / 8, store.awaited_group(keys))
        .await
        .ok()?
        .ok()??;
    Some(format!("a key is locked by a transaction that waits for group {group}"))
}
