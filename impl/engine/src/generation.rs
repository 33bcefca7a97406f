//! Identifies a server's disk, and a start on that disk.

use serde::{Deserialize, Serialize};
use spec::Incarnation;

/// Identifies one run of a server. Ordered by the disk's incarnation, then by the number of starts on that disk.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Generation(u64);

impl Generation {
    /// The lower bits count starts, up to four million; the upper ones have room for milliseconds until 2109.
    const BOOTS_BITS: u32 = 22;
    /// The highest representable incarnation.
    pub const INCARNATION_MAX: Incarnation = u64::MAX >> Self::BOOTS_BITS;

    /// The `boots`-th start on the disk of this incarnation.
    #[must_use]
    pub fn new(incarnation: Incarnation, boots: u64) -> Self {
        let boots_max = (1 << Self::BOOTS_BITS) - 1;
        Self((incarnation.min(Self::INCARNATION_MAX) << Self::BOOTS_BITS) | boots.min(boots_max))
    }

    /// Converts from the wire representation.
    #[must_use]
    pub fn of_number(number: u64) -> Self {
        Self(number)
    }

    /// The wire representation.
    #[must_use]
    pub fn number(self) -> u64 {
        self.0
    }

    /// The disk's incarnation.
    #[must_use]
    pub fn incarnation(self) -> Incarnation {
        self.0 >> Self::BOOTS_BITS
    }

    /// The number of starts on that disk.
    #[must_use]
    pub fn boots(self) -> u64 {
        self.0 & ((1 << Self::BOOTS_BITS) - 1)
    }
}

impl std::fmt::Display for Generation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "start {} on disk {}", self.boots(), self.incarnation())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generations_are_in_order_and_numbers_too_large_do_not_overflow() {
        let generations =
            [(0, 1), (0, 2), (0, u64::MAX), (1, 0), (1, 1), (1_763_740_000_000, 3), (u64::MAX, 1)];
        let generations = generations.map(|(incarnation, boots)| Generation::new(incarnation, boots));
        assert!(generations.is_sorted_by(|one, other| one < other), "{generations:?}");
        assert_eq!((generations[5].incarnation(), generations[5].boots()), (1_763_740_000_000, 3));
        assert_eq!(Generation::of_number(generations[5].number()), generations[5]);
    }
}
