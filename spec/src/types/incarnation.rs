//! Which of its disks a server has, and the name of that disk's recovery.

use crate::types::history::Slot;

/// Identifies a server's disk: 0 for the first, and higher for each replacement. A restart does not change it.
pub type Incarnation = u64;

/// Names the recovery of a disk in one epoch. `Tell` and `Told` of [`crate::DiskLoss`] have no field for the epoch on the wire, so the
/// epoch shares the incarnation's field, from the highest bit down. In the founders' epoch the name is the incarnation.
pub fn recovery_id(incarnation: Incarnation, epoch: Slot) -> u64 {
    incarnation ^ epoch.0.reverse_bits()
}

/// The epoch in a [`recovery_id`] of this incarnation.
pub fn recovery_epoch(id: u64, incarnation: Incarnation) -> Slot {
    Slot((id ^ incarnation).reverse_bits())
}
