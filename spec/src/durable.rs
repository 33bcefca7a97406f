//! What survives a crash: the state that a server's records add up to
//! (the variables marked `(disk)` in Figure 5.1, and those that it should have marked).
//!
//! A handler changes durable state by applying a record and in no other way, so replaying the records
//! rebuilds exactly what the handler had.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use core::fmt::Debug;

use serde::{Deserialize, Serialize};

use crate::rules::{Paxos, Rules};
use crate::types::command::Value;
use crate::types::history::{History, Slot};
use crate::types::incarnation::Incarnation;
use crate::types::membership::Epoch;
use crate::types::record::Record;
use crate::types::session::Sessions;
use crate::types::time::Span;
use crate::types::view::{ServerId, View};

/// The sum of a server's records.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Durable<V> {
    /// The highest view that this server ever attempted (`attemptedView`). A recovery raises it to any view that the lost disk may
    /// have attempted, so its epoch also says in which epoch the server has recovered.
    pub attempted: View,
    /// The highest view that this acceptor ever promised (`promisedView`).
    pub promised: View,
    /// The longest term for which this server ever granted a lease.
    pub grant_term: Span,
    /// Votes and chosen values (`history`). A snapshot replaces the slots up to the history's base.
    pub history: History<V>,
    /// The sessions as of the history's base.
    pub sessions: Sessions,
    /// The epoch as of the history's base; none for the founders' epoch.
    pub epoch: Option<Box<Epoch>>,
    /// Which of this server's disks this is.
    pub incarnation: Incarnation,
    /// Whether the server has lost its previous disk, and has not yet recovered what that disk held. It may not vote meanwhile.
    pub recovering: bool,
    /// The highest slot that its disk may have lost a vote for. Once every slot up to there is committed, nothing is
    /// missing.
    pub lacks: Slot,
    /// The incarnations of the other servers that are no longer on their first disk.
    pub noted: BTreeMap<ServerId, Incarnation>,
}

impl<V> Default for Durable<V> {
    fn default() -> Self {
        Self {
            attempted: View::NONE,
            promised: View::NONE,
            grant_term: Span::ZERO,
            history: History::default(),
            sessions: Sessions::default(),
            epoch: None,
            incarnation: 0,
            recovering: false,
            lacks: Slot::NONE,
            noted: BTreeMap::new(),
        }
    }
}

impl<V: Value> Durable<V> {
    /// Adds one record. Views, terms, incarnations and the base only ever rise, so a repeated record changes nothing, unless it
    /// says what the disk has lost.
    pub fn apply(&mut self, record: Record<V>) {
        self.apply_by(&Paxos, record);
    }

    /// The lowest incarnation of `server` whose messages count, according to this disk, which belongs to `me`.
    pub fn incarnation_of(&self, me: ServerId, server: ServerId) -> Incarnation {
        if server == me { self.incarnation } else { self.noted.get(&server).copied().unwrap_or(0) }
    }

    /// Adds one record, as [`Self::apply`] does, but under the given rules.
    pub fn apply_by(&mut self, rules: &impl Rules, record: Record<V>) {
        match record {
            Record::Attempt(view) => self.attempted = self.attempted.max(view),
            Record::Promise(view) => self.promised = self.promised.max(view),
            Record::Vote { view, slot, command } => {
                self.promised = rules.promised_by_vote(self.promised, view);
                self.history.vote(view, slot, command);
            }
            Record::Learnt { slot, command } => self.history.learn(slot, command),
            Record::Committed(slot) => self.history.commit_up_to(slot),
            Record::GrantTerm(term) => self.grant_term = self.grant_term.max(term),
            Record::Snapshot(snapshot) => {
                if snapshot.slot > self.history.base() {
                    self.promised = rules.promised_by_snapshot(self.promised);
                    self.history.compact(snapshot.slot);
                    (self.sessions, self.epoch) = (snapshot.sessions, snapshot.epoch);
                }
            }
            Record::Noted { server, incarnation } => {
                let noted = self.noted.entry(server).or_default();
                *noted = incarnation.max(*noted);
            }
            Record::Recovering(incarnation) => {
                self.recovering |= incarnation > self.incarnation;
                self.incarnation = self.incarnation.max(incarnation);
            }
            Record::Recovered { promised, attempted, grant_term } => {
                self.promised = self.promised.max(promised);
                self.attempted = self.attempted.max(attempted);
                self.grant_term = self.grant_term.max(grant_term);
                self.recovering = false;
            }
            Record::Lacks { up_to, snapshot } => {
                self.lacks = self.lacks.max(up_to);
                if snapshot {
                    self.lacks = self.lacks.max(self.history.base());
                    (self.sessions, self.epoch) = (Sessions::default(), None);
                }
                self.history.lose(up_to, snapshot);
            }
        }
    }
}

impl<V: Value> FromIterator<Record<V>> for Durable<V> {
    fn from_iter<I: IntoIterator<Item = Record<V>>>(records: I) -> Self {
        let mut durable = Self::default();
        records.into_iter().for_each(|record| durable.apply(record));
        durable
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::command::Command;
    use crate::types::snapshot::Snapshot;
    use crate::types::view::ServerId;

    const VIEW: View = View::new(3, ServerId(1));

    fn vote(slot: u64) -> Record<u8> {
        Record::Vote { view: VIEW, slot: Slot(slot), command: Command::Open { nonce: slot } }
    }

    fn snapshot(slot: u64) -> Record<u8> {
        let mut sessions = Sessions::default();
        sessions.open(Slot(slot), 1);
        Record::Snapshot(Snapshot { slot: Slot(slot), sessions, epoch: None })
    }

    #[test]
    fn a_snapshot_keeps_promises_terms_and_the_votes_above_it() {
        let records = [Record::Attempt(VIEW), Record::GrantTerm(Span(12)), vote(1), vote(4)];
        let before: Durable<u8> = records.into_iter().collect();
        let mut after = before.clone();
        after.apply(snapshot(2));
        assert_eq!((after.attempted, after.promised, after.grant_term), (VIEW, VIEW, Span(12)));
        assert_eq!(after.history.entry(Slot(4)), before.history.entry(Slot(4)));
        assert_eq!((after.history.base(), after.history.committed()), (Slot(2), Slot(2)));
        assert_eq!(after.sessions.last(crate::SessionId(Slot(2))), Some(0));
    }

    #[test]
    fn what_is_lost_is_forgotten_and_promises_and_what_comes_after_are_not() {
        let (mark, lacks) = (Record::Committed(Slot(3)), Record::Lacks { up_to: Slot(3), snapshot: false });
        let learnt = Record::Learnt { slot: Slot(2), command: Command::Open { nonce: 2 } };
        let records = [vote(1), vote(3), vote(4), lacks.clone(), vote(3), mark.clone()];
        let durable: Durable<u8> = records.into_iter().collect();
        assert_eq!(
            (durable.promised, durable.lacks, durable.history.committed()),
            (VIEW, Slot(3), Slot::NONE)
        );
        let chosen = |durable: &Durable<u8>| {
            let slots = durable.history.above(Slot::NONE);
            slots.filter(|(_, entry)| entry.committed).map(|(slot, _)| slot.0).collect::<alloc::vec::Vec<_>>()
        };
        assert_eq!(chosen(&durable), [3], "slot 1 may have been voted for again");
        let records = [vote(1), learnt, vote(3), mark, lacks];
        assert_eq!(chosen(&records.into_iter().collect()), [1, 2, 3]);
    }

    #[test]
    fn a_lost_snapshot_takes_its_sessions_with_it_and_is_lacked_up_to_its_slot() {
        let lacks = Record::Lacks { up_to: Slot(2), snapshot: true };
        let mut durable: Durable<u8> = [snapshot(5), vote(6), lacks].into_iter().collect();
        assert_eq!((durable.history.base(), durable.lacks), (Slot::NONE, Slot(5)));
        assert_eq!(durable.sessions, Sessions::default());
        assert!(durable.history.entry(Slot(6)).is_some());
        durable.apply(snapshot(5));
        assert_eq!((durable.history.base(), durable.history.committed()), (Slot(5), Slot(5)));
        assert_ne!(durable.sessions, Sessions::default());
    }

    #[test]
    fn a_log_that_begins_at_a_high_slot_without_its_snapshot_takes_no_memory_for_the_gap() {
        let slots = [2, 1 << 40, (1 << 40) + 1];
        let durable: Durable<u8> = [slots[0], slots[2], slots[1]].map(vote).into_iter().collect();
        assert!(durable.history.above(Slot::NONE).map(|(slot, _)| slot.0).eq(slots));
    }

    #[test]
    fn an_older_snapshot_changes_nothing() {
        let mut durable: Durable<u8> = [snapshot(5), vote(6)].into_iter().collect();
        let before = durable.clone();
        durable.apply(snapshot(4));
        durable.apply(snapshot(5));
        assert_eq!(durable, before);
    }
}
