//! One group's snapshots: when one is due, and how it is sent, fetched and received. `snapshot_io.rs` drives those of all groups.

mod backoff;
pub(super) mod fetch;
pub(super) mod receive;
pub(super) mod schedule;
pub(super) mod send;
