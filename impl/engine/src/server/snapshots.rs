//! Snapshots: when one is due, the room that it needs, and how it is sent, fetched and received. `snapshot_io.rs` drives all groups.

mod backoff;
pub(crate) mod disk_budget;
pub(crate) mod fetch;
pub(crate) mod receive;
pub(crate) mod schedule;
pub(crate) mod send;
pub(crate) mod snapshot_io;
