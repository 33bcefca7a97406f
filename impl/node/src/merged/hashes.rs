//! Hashes of an executor's updates and results.
//!
//! They add up, so any executor that has applied a range of updates can hash that range, wherever it began. A checkpoint therefore
//! carries no hash, and a new version or a restart needs no agreement on where to begin anew.

use std::collections::VecDeque;

use spec::Slot;

/// An odd constant that spreads bits (2⁶⁴ over the golden ratio).
const SPREAD: u64 = 0x9E37_79B9_7F4A_7C15;

/// Executors of all releases must agree on it.
pub(super) fn of_update(slot: Slot, update: &[u8], result: &[u8]) -> u64 {
    let sums = u64::from(crc32c::crc32c(update)) << 32 | u64::from(crc32c::crc32c(result));
    let mix = |bits: u64| (bits ^ bits >> 29).wrapping_mul(SPREAD);
    mix(mix(sums ^ mix(slot.0)))
}

/// Positions count updates, and lie between batches.
pub(super) struct Hashes {
    sum: u64,
    /// Rising positions, each with the sum at it.
    sums: VecDeque<(u64, u64)>,
}

impl Hashes {
    pub(super) fn beginning_at(position: u64) -> Self {
        Self { sum: 0, sums: [(position, 0)].into() }
    }

    /// No range has a hash that includes an update without one.
    pub(super) fn add(&mut self, hash: Option<u64>) {
        match hash {
            Some(hash) => self.sum = self.sum.wrapping_add(hash),
            None => self.sums.clear(),
        }
    }

    pub(super) fn end_batch(&mut self, position: u64) {
        self.sums.push_back((position, self.sum));
    }

    pub(super) fn last(&self) -> u64 {
        self.sums.back().map_or(0, |&(position, _)| position)
    }

    /// The first position from `from` on at which a range may begin, and the hash from there to `to`; none if that range is empty.
    pub(super) fn of(&self, from: u64, to: u64) -> Option<(u64, u64)> {
        let (&(from, before), &(end, after)) =
            (self.sums.get(self.index(from))?, self.sums.get(self.index(to))?);
        (from < to && end == to).then_some((from, after.wrapping_sub(before)))
    }

    pub(super) fn forget_before(&mut self, position: u64) {
        self.sums.drain(..self.index(position.min(self.last())));
    }

    fn index(&self, position: u64) -> usize {
        self.sums.partition_point(|&(at, _)| at < position)
    }
}
