//! The key-value store: a map from byte strings to byte strings, and its requests and replies in `postcard`.
//!
//! Several groups may share it. Each key is in a [partition](partition_of), and each partition is in one group and may move to
//! another. A [`Store`] is one group's shard; `router.rs` routes requests to groups and drives cross-group transactions.
//!
//! A key with a lifetime lives at least that long by the leader's clock, and at most half a second longer unless the leader
//! changes. If no tick can be committed by then, reads of that key wait.

pub mod allowance;
#[allow(missing_docs, reason = "it serves only Leasehold's own packages")]
pub mod control;
mod dialect;
pub(crate) mod effect;
pub(crate) mod feed;
mod holds;
mod journal;
mod leaf;
mod leaves;
mod lifetimes;
mod observation;
mod placement;
mod query;
mod quota;
mod recency;
mod record;
mod records;
mod reply;
mod request;
#[allow(missing_docs, reason = "it serves only Leasehold's own packages")]
pub mod router;
#[allow(missing_docs, reason = "it serves only Leasehold's own packages")]
pub mod salvage;
mod sharing;
mod snapshot;
mod stopwatch;
mod store;
#[cfg(test)]
mod tests;
mod tombstones;
mod transaction;
mod views;

use serde::Serialize;
use spec::shard::Partition;

pub use dialect::Dialect;
pub use feed::is_store;
pub use quota::Usage;
pub use reply::{Entry, Outcome, Reply};
pub use request::{Action, Change, Condition, Guard, Key, Lifetime, Prepare, Query, STEPS_MAX, Step, Tick};
pub use router::{Listing, Unsteady};
pub use store::Store;
pub use transaction::end_all;

/// The maximum number of groups that share a store.
pub const GROUPS_MAX: u16 = 64;
/// Approximate number of partitions: enough to spread evenly over `GROUPS_MAX` groups, and few enough to list.
const PARTITIONS: u16 = 4096;

/// The number of partitions in a store founded with `initial_groups` groups: a multiple of `initial_groups`.
pub(crate) fn partitions(initial_groups: u16) -> u16 {
    let initial_groups = initial_groups.max(1);
    initial_groups * PARTITIONS.div_ceil(initial_groups)
}

/// A key's partition in a store founded with `initial_groups` groups: its CRC32C modulo the number of partitions. That number is a
/// multiple of `initial_groups`, so until its partition moves, a key's group is its CRC32C modulo `initial_groups`.
#[must_use]
pub fn partition_of(key: &[u8], initial_groups: u16) -> Partition {
    let partition = crc32c::crc32c(key) % u32::from(partitions(initial_groups));
    u16::try_from(partition).expect("less than a number of partitions")
}

fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("byte strings always encode")
}
