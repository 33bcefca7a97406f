//! Detects and halts diverged replicas. Every update and its result go into a running hash, which snapshots preserve, and servers
//! exchange their hashes at fixed slot intervals.
//!
//! A server halts when too many others differ for it to be one of a majority that agrees. So of three, the one
//! that differs from the other two halts; if all differ, nobody knows who is right, and all halt.

use std::collections::BTreeMap;

use spec::{ServerId, Slot};
use thiserror::Error;

use crate::wire::StateHash;

/// Slots from one comparison to the next.
const EVERY: u64 = 64;
/// How many recent hashes are kept. All are resent each time, to tolerate loss.
const REMEMBERED: usize = 8;
/// An odd constant that spreads bits (2⁶⁴ over the golden ratio).
const SPREAD: u64 = 0x9E37_79B9_7F4A_7C15;

/// This server's state differs from its peers'.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error(
    "group {group}: after slot {slot} this server's results hash to {own:016x}, and {others}: the replicas have \
     diverged. This server stops, so that nobody reads a wrong answer from it. Do all servers run the same program, is \
     its state machine deterministic, and is `sessions` the same at each? Keep the data directory for investigation"
)]
pub struct Diverged {
    /// The group.
    pub group: u16,
    /// The slot up to which the states differ.
    pub slot: Slot,
    /// This server's hash.
    pub own: u64,
    /// The peers' hashes.
    pub others: String,
}

/// A group's running hash, and the hashes reported by peers.
#[derive(Debug, Default)]
pub(crate) struct Digest {
    /// Covers every update so far and its result.
    chain: u64,
    /// The last slot that is covered.
    covered: Slot,
    own: BTreeMap<Slot, u64>,
    reports: BTreeMap<Slot, BTreeMap<ServerId, u64>>,
    /// Whether there is a new hash to send.
    is_news: bool,
}

impl Digest {
    /// The hash of every update so far and its result.
    pub(crate) fn chain(&self) -> u64 {
        self.chain
    }

    /// Resumes from a snapshot's hash.
    pub(crate) fn restore(&mut self, chain: u64, slot: Slot) {
        *self = Self { chain, covered: slot, ..Self::default() };
    }

    /// Adds the next applied update to the hash.
    pub(crate) fn applied(&mut self, slot: Slot, update: &[u8], result: &[u8]) {
        let mark = Slot((slot.0 - 1) / EVERY * EVERY);
        if mark > Slot::NONE && mark >= self.covered {
            self.own.insert(mark, self.chain);
            forget_oldest(&mut self.own);
            self.is_news = true;
        }
        self.covered = slot;
        let sums = u64::from(crc32c::crc32c(update)) << 32 | u64::from(crc32c::crc32c(result));
        self.chain = (self.chain.rotate_left(29) ^ sums ^ slot.0.wrapping_mul(SPREAD)).wrapping_mul(SPREAD);
    }

    /// The hashes to send, if there is a new one. Recent ones are repeated, to tolerate loss.
    pub(crate) fn take_news(&mut self) -> impl Iterator<Item = StateHash> {
        let is_news = std::mem::take(&mut self.is_news);
        self.own.iter().filter(move |_| is_news).map(|(&slot, &hash)| StateHash { slot, hash })
    }

    /// Stores a peer's hash.
    pub(crate) fn report(&mut self, from: ServerId, report: StateHash) {
        self.reports.entry(report.slot).or_default().insert(from, report.hash);
        forget_oldest(&mut self.reports);
    }

    /// Checks that this server can still be in an agreeing majority, given the reports so far.
    ///
    /// # Errors
    /// If too many peers differ.
    pub(crate) fn check(&self, group: u16, servers: usize) -> Result<(), Diverged> {
        let minority_max = servers - (servers / 2 + 1);
        for (&slot, &own) in &self.own {
            let Some(reports) = self.reports.get(&slot) else { continue };
            let differing: Vec<_> = reports.iter().filter(|&(_, &hash)| hash != own).collect();
            if differing.len() > minority_max {
                let told = |(server, hash): &(&ServerId, &u64)| format!("server {server}'s to {hash:016x}");
                let others = differing.iter().map(told).collect::<Vec<_>>().join(", ");
                return Err(Diverged { group, slot, own, others });
            }
        }
        Ok(())
    }
}

fn forget_oldest<T>(map: &mut BTreeMap<Slot, T>) {
    while map.len() > REMEMBERED {
        map.pop_first();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A server whose results are all `result`, up to the first comparison.
    fn digest(result: &[u8]) -> Digest {
        let mut digest = Digest::default();
        (1..=EVERY + 1).for_each(|slot| digest.applied(Slot(slot), b"update", result));
        digest
    }

    fn told(digest: &Digest) -> StateHash {
        let (&slot, &hash) = digest.own.last_key_value().unwrap();
        StateHash { slot, hash }
    }

    #[test]
    fn who_differs_from_a_majority_halts_and_the_majority_goes_on() {
        let (mut one, mut other, mut wrong) = (digest(b"1"), digest(b"1"), digest(b"2"));
        one.report(ServerId(1), told(&other));
        one.report(ServerId(2), told(&wrong));
        other.report(ServerId(2), told(&wrong));
        assert_eq!((one.check(0, 3), other.check(0, 3)), (Ok(()), Ok(())));
        wrong.report(ServerId(0), told(&one));
        assert_eq!(wrong.check(0, 3), Ok(()), "one alone may be the wrong one itself");
        wrong.report(ServerId(0), told(&one));
        assert_eq!(wrong.check(0, 3), Ok(()), "also when it says so twice");
        wrong.report(ServerId(1), told(&other));
        assert_eq!(wrong.check(0, 3).unwrap_err().slot, Slot(EVERY));
    }

    #[test]
    fn where_nobody_knows_who_is_right_all_halt() {
        let digests = [digest(b"1"), digest(b"2"), digest(b"3")];
        for (me, result) in [b"1", b"2", b"3"].into_iter().enumerate() {
            let mut own = digest(result);
            for (server, other) in (0..).zip(&digests).filter(|&(server, _)| usize::from(server) != me) {
                own.report(ServerId(server), told(other));
            }
            assert!(own.check(0, 3).is_err());
        }
        let mut one_of_two = digest(b"1");
        one_of_two.report(ServerId(1), told(&digests[1]));
        assert!(one_of_two.check(0, 2).is_err());
    }

    #[test]
    fn a_snapshot_carries_the_hash_on() {
        let whole = digest(b"1");
        let mut first = Digest::default();
        (1..=9).for_each(|slot| first.applied(Slot(slot), b"update", b"1"));
        let mut second = Digest::default();
        second.restore(first.chain, Slot(9));
        (10..=EVERY + 1).for_each(|slot| second.applied(Slot(slot), b"update", b"1"));
        assert_eq!(told(&whole), told(&second));
    }
}
