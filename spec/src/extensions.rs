//! What a running cluster needs beyond the thesis: changes of members, lost and damaged disks, snapshots, pre-votes, a stable
//! leader, promises in parts, bundles, batches of reads, timeouts that follow the delays, and several groups.

pub(crate) mod bundle;
pub(crate) mod disk_loss;
pub(crate) mod membership;
pub mod merge;
pub(crate) mod pre_vote;
pub(crate) mod read_batch;
pub(crate) mod read_window;
pub(crate) mod repair;
pub(crate) mod report;
pub mod shard;
pub(crate) mod snapshot;
pub(crate) mod stability;
pub mod timeouts;
