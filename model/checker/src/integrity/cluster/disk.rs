//! What a server stores beside its state machine's database.

use litemap::LiteMap;
use spec::internal::apply::Trust;
use spec::internal::fencing::Starts;
use spec::{Incarnation, Record, Slot, Snapshot};

use super::machine::Image;

/// A data directory.
#[derive(Clone, Default)]
pub(super) struct Disk {
    pub(super) incarnation: Incarnation,
    /// Those that are synced.
    pub(super) records: Vec<Record<u8>>,
    pub(super) images: LiteMap<Slot, Image>,
    pub(super) trust: Trust,
    pub(super) boots: u64,
    pub(super) starts: Starts,
    pub(super) lineage: Option<u64>,
    /// Which records these really are. Only the oracle looks at this.
    pub(super) serials: Vec<u64>,
}

/// The snapshot with which a restored cluster begins.
pub(super) fn backup() -> Snapshot {
    Snapshot { slot: Slot(8), ..Snapshot::default() }
}
