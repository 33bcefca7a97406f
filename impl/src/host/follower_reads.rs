//! Linearizable reads at a follower or a learner. The leader is sent an empty query, and serves it by the rules of any read; its answer
//! says how far its state goes, the *read index*. A server that has applied as much has every update that was acknowledged before.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use spec::{LocalTime, Slot, Span};

use crate::clock::millis;
use crate::payload::Payload;
use crate::wire::Answer;

/// A client that has no answer by then has asked another server.
const KEPT_FOR: Span = millis(5_000);
/// The most reads that wait. The oldest one makes room, and its client asks again.
const WAITING_MAX: usize = 4096;

/// A client, and its number for the read.
pub(crate) type Reader = (SocketAddr, u64);

#[derive(Debug)]
pub(crate) struct FollowerReads {
    /// The number of the latest question to the leader.
    number: u64,
    /// By that number, and so in the order in which they came.
    waiting: BTreeMap<u64, Waiting>,
    /// Read index and number of those for which the leader has answered.
    indexed: BTreeSet<(Slot, u64)>,
}

#[derive(Debug)]
struct Waiting {
    reader: Reader,
    query: Payload,
    until: LocalTime,
    index: Option<Slot>,
}

impl FollowerReads {
    /// Numbers begin at random, so that no answer to an earlier start of this server is taken for one to this.
    pub(crate) fn new(random: u64) -> Self {
        Self { number: random >> 1, waiting: BTreeMap::new(), indexed: BTreeSet::new() }
    }

    /// Notes a read. Returns the number under which the leader is to be asked.
    pub(crate) fn push(&mut self, reader: Reader, query: Payload, now: LocalTime) -> u64 {
        while let Some((&number, oldest)) = self.waiting.first_key_value()
            && (oldest.until <= now || self.waiting.len() >= WAITING_MAX)
        {
            self.remove(number);
        }
        self.number += 1;
        self.waiting.insert(self.number, Waiting { reader, query, until: now + KEPT_FOR, index: None });
        self.number
    }

    /// Takes the leader's answer. Returns the client if the answer is to be passed on, because that server does not lead.
    pub(crate) fn on_answer(&mut self, number: u64, answer: &Answer) -> Option<Reader> {
        match answer {
            Answer::Value { as_of, .. } => {
                let index = *self.waiting.get_mut(&number)?.index.get_or_insert(*as_of);
                self.indexed.insert((index, number));
                None
            }
            Answer::Redirect { .. } => self.remove(number).map(|read| read.reader),
            _ => None,
        }
    }

    /// The next read that a state up to this slot may answer.
    pub(crate) fn take(&mut self, applied: Slot) -> Option<(Reader, Payload)> {
        let &(_, number) = self.indexed.first().filter(|(index, _)| *index <= applied)?;
        self.remove(number).map(|read| (read.reader, read.query))
    }

    fn remove(&mut self, number: u64) -> Option<Waiting> {
        let read = self.waiting.remove(&number)?;
        if let Some(index) = read.index {
            self.indexed.remove(&(index, number));
        }
        Some(read)
    }
}

#[cfg(test)]
mod tests {
    use spec::View;

    use super::*;

    const NOW: LocalTime = LocalTime(0);

    fn reader(number: u64) -> Reader {
        (([10, 0, 0, 1], 1).into(), number)
    }

    fn value(as_of: u64) -> Answer {
        Answer::Value { value: Payload::default(), as_of: Slot(as_of) }
    }

    #[test]
    fn a_read_is_answered_once_this_server_has_what_the_leader_had_when_it_was_asked() {
        let mut reads = FollowerReads::new(7);
        let [first, second] = [1, 2].map(|number| reads.push(reader(number), "a".into(), NOW));
        assert_eq!(reads.take(Slot(9)), None, "the leader has not answered");
        reads.on_answer(first, &value(5));
        reads.on_answer(first, &value(8));
        assert_eq!(reads.take(Slot(4)), None);
        assert_eq!(reads.take(Slot(5)), Some((reader(1), "a".into())));
        let redirect = Answer::Redirect { view: View::NONE, leader: None };
        assert_eq!(reads.on_answer(second, &redirect), Some(reader(2)));
    }

    #[test]
    fn a_server_that_lags_keeps_a_limited_number_of_reads_for_a_limited_time() {
        let mut reads = FollowerReads::new(7);
        for number in 0..2 * WAITING_MAX as u64 {
            let asked = reads.push(reader(number), "a".into(), NOW);
            reads.on_answer(asked, &value(5));
        }
        assert_eq!((reads.waiting.len(), reads.indexed.len()), (WAITING_MAX, WAITING_MAX));
        reads.push(reader(0), "a".into(), NOW + KEPT_FOR);
        assert_eq!((reads.waiting.len(), reads.indexed.len()), (1, 0));
    }
}
