//! Detects and halts diverged replicas. Servers exchange their [hashes](super::chain) at fixed slots.
//!
//! A server halts when too many others differ for it to be one of a majority that agrees. So of three, the one
//! that differs from the other two halts; if all differ, nobody knows who is right, and all halt.

use std::collections::BTreeMap;

use spec::{LocalTime, ServerId, Slot, Span};
use thiserror::Error;

use super::chain::EVERY;
use crate::clock::millis;
use crate::wire::StateHash;

/// How many of the latest hashes are kept. All are resent each time, to tolerate loss.
const RECENT: usize = 8;
/// They are sent no more often than this, so a busy group skips most.
const SEND_EVERY: Span = millis(50);
/// The hash at a multiple of this is never skipped, and is kept long enough for a machine with a full backlog.
const LONG_INTERVAL: u64 = 64 * EVERY;
const KEPT_MAX: usize = RECENT + 128;

/// This server's state differs from its peers'.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error(
    "group {group}: after slot {slot} this server's results hash to {own:016x}, and {others}: the replicas have \
     diverged. This server stops, so that nobody reads a wrong answer from it. Do all servers run the same program, is \
     its state machine deterministic, and is `sessions` the same at each? A machine whose results have changed must raise its \
     `version`, and one on its own disk must implement `applied`. Keep the data directory for investigation"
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

/// This server's hashes in a group, and those reported by peers.
#[derive(Debug, Default)]
pub(crate) struct Digest {
    own: BTreeMap<Slot, u64>,
    reports: BTreeMap<Slot, BTreeMap<ServerId, u64>>,
    /// The latest slot whose hash was sent, and when the next may be.
    sent: Slot,
    send_at: Option<LocalTime>,
    is_checked: bool,
}

impl Digest {
    pub(super) fn note_own(&mut self, StateHash { slot, hash }: StateHash) {
        self.own.insert(slot, hash);
        forget_oldest(&mut self.own);
        self.send_at.take_if(|_| slot.0.is_multiple_of(LONG_INTERVAL));
        self.is_checked &= !self.reports.contains_key(&slot);
    }

    /// The hashes to send now.
    pub(crate) fn take_news(&mut self, now: LocalTime) -> Vec<StateHash> {
        let latest = self.own.last_key_value().map_or(Slot::NONE, |(&slot, _)| slot);
        if latest <= self.sent || self.send_at > Some(now) {
            return Vec::new();
        }
        let before = std::mem::replace(&mut self.sent, latest);
        self.send_at = Some(now + SEND_EVERY);
        let news =
            self.own.iter().rev().enumerate().take_while(|&(age, (&slot, _))| age < RECENT || slot > before);
        news.map(|(_, (&slot, &hash))| StateHash { slot, hash }).collect()
    }

    /// Stores a peer's hash.
    pub(crate) fn report(&mut self, from: ServerId, report: StateHash) {
        self.reports.entry(report.slot).or_default().insert(from, report.hash);
        forget_oldest(&mut self.reports);
        self.is_checked = false;
    }

    /// Checks that this server can still be in an agreeing majority, given the reports so far.
    ///
    /// # Errors
    /// If too many peers differ.
    pub(crate) fn check(&mut self, group: u16, servers: usize) -> Result<(), Diverged> {
        if self.is_checked {
            return Ok(());
        }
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
        self.is_checked = true;
        Ok(())
    }
}

fn forget_oldest<T>(map: &mut BTreeMap<Slot, T>) {
    let long = |slot: &Slot| slot.0.is_multiple_of(LONG_INTERVAL);
    if let Some(&old) = map.keys().rev().skip(RECENT).find(|slot| !long(slot)) {
        map.remove(&old);
    }
    if map.len() > KEPT_MAX {
        map.pop_first();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A server whose results are all `result`, up to the first comparison.
    fn digest(result: &[u8]) -> Digest {
        let mut digest = Digest::default();
        digest.note_own(StateHash { slot: Slot(EVERY), hash: result[0].into() });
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
    fn a_busy_group_sends_few_hashes_and_still_finds_a_copy_that_lags_far() {
        let (mut right, mut wrong, mut sendings) = (Digest::default(), Digest::default(), 0);
        let marks = |last, hash| (1..=last / EVERY).map(move |it| StateHash { slot: Slot(it * EVERY), hash });
        for mark in marks(50 * LONG_INTERVAL, 1) {
            right.note_own(mark);
            let news = right.take_news(LocalTime(0));
            sendings += u32::from(!news.is_empty());
            news.into_iter().for_each(|hash| wrong.report(ServerId(0), hash));
        }
        marks(LONG_INTERVAL, 2).for_each(|mark| wrong.note_own(mark));
        assert_eq!((sendings, wrong.check(0, 2).unwrap_err().slot), (51, Slot(LONG_INTERVAL)));
    }
}
