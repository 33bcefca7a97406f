//! The entry in the log that is a group's [switch](spec::internal::switch).

use super::chain::{marked_version, marker};
use crate::payload::Payload;

/// The switch is a marker with one of these versions, so a server of an earlier release never gives it to a program's state machine.
/// The store has behaviour that begins with the switch, and is given its own. A wrapper that has begun to forward the
/// store's extension gets that one later.
pub(super) const OF_PROGRAM: u32 = 0xFF57_1700;
pub(super) const OF_STORE: u32 = 0xFF57_1701;

/// The switch that the store is given.
#[must_use]
pub fn switch_of_store() -> Payload {
    marker(OF_STORE)
}

/// Whether a marker with this version is a switch.
#[inline]
pub(super) fn is_switch(version: u32) -> bool {
    matches!(version, OF_PROGRAM | OF_STORE)
}

/// Whether an update is the switch that the store is given.
#[inline]
#[must_use]
pub fn is_switch_of_store(update: &[u8]) -> bool {
    marked_version(update) == Some(OF_STORE)
}

/// Whether an update in a log is the servers' own, which no state machine is given.
#[must_use]
pub fn is_marker(update: &[u8]) -> bool {
    marked_version(update).is_some() && !is_switch_of_store(update)
}
