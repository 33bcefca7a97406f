//! What the [audit](spec::internal::audit) needs of a server, in a group and behind several leaders: a hash, and words for the operator.

use spec::Slot;
use spec::internal::audit::Outvoted;
use spec::internal::handover::Doubt;
use thiserror::Error;

use crate::wire::members::name;

/// An odd constant that spreads bits (2⁶⁴ over the golden ratio).
const SPREAD: u64 = 0x9E37_79B9_7F4A_7C15;

/// The hash of an update's result. Servers of all releases must agree on it.
#[inline]
#[must_use]
pub fn hash(slot: Slot, update: &[u8], result: &[u8]) -> u64 {
    let of_result = match *result {
        [] => 0,
        [byte] => 1 + u32::from(byte), // The usual result, for which a checksum would be slow.
        _ => crc32c::crc32c(result),
    };
    let sums = u64::from(crc32c::crc32c(update)) << 32 | u64::from(of_result);
    let mix = |bits: u64| (bits ^ bits >> 29).wrapping_mul(SPREAD);
    mix(mix(sums ^ slot.0.wrapping_mul(SPREAD)))
}

/// This server's results differ from a verdict.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
#[error(
    "group {group}: up to slot {} this server's results hash to {:016x}, and those of {} to {:016x}: the replicas have \
     diverged. This server stops, so that nobody reads a wrong answer from it. Do all servers run the same program, and is \
     its state machine deterministic? A machine whose results have changed must raise its `version`, and one on its own disk \
     must implement `applied`. Keep the data directory for investigation",
    outvoted.point, outvoted.own.hash, name(outvoted.by), outvoted.verdict.hash
)]
pub struct Diverged {
    /// The group.
    pub group: u16,
    /// The verdict.
    pub outvoted: Outvoted,
}

/// Raises each alarm of the audit once.
#[derive(Default, Debug)]
pub struct Alarms {
    dispute: Option<Doubt>,
    later_version: Option<u32>,
}

impl Alarms {
    /// The alarm for a dispute that has begun.
    pub fn of_dispute(&mut self, dispute: Option<Doubt>) -> Option<String> {
        let Doubt { disputers, slot } = dispute.filter(|_| self.dispute != dispute)?;
        self.dispute = dispute;
        Some(format!(
            "results up to slot {slot} differ, among them those of {}. Until a majority agrees, this server answers nothing and \
             takes no snapshot. Start or replace the servers that are down, or see `leasehold resolve --help`",
            name(disputers)
        ))
    }

    /// The alarm for a copy that the majority has left behind.
    pub fn of_version(&mut self, later_version: Option<u32>) -> Option<String> {
        let version = later_version.filter(|_| self.later_version < later_version)?;
        self.later_version = later_version;
        Some(format!(
            "a majority runs version {version} of the state machine, and this server an earlier one, so its results are compared \
             with nobody's. Finish the upgrade"
        ))
    }
}

/// The alarm for a waiver that a frozen state has waited for too long.
#[must_use]
pub fn overdue_alarm(point: Slot) -> String {
    format!(
        "no majority has confirmed the results up to slot {point}. A snapshot of them is used all the same, because a server waits \
         for it, or the log piles up. Are the other servers down, far behind, or of another version? Remove those that are gone"
    )
}
