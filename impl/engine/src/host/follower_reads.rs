//! Linearizable reads at a follower or learner. The leader serves an empty query like any other read, and returns the slot that
//! its state reflects: the *read index*. A server that has applied that slot has every update acknowledged before the read.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use spec::{LocalTime, Slot, Span};

use crate::clock::millis;
use crate::payload::Payload;
use crate::wire::Answer;

/// How long a read is kept. By then its client has retried at another server.
const KEPT_FOR: Span = millis(5_000);
/// Maximum pending reads. The oldest is evicted, and its client retries.
const WAITING_MAX: usize = 4096;

/// A client, and its number for the read.
pub(crate) type Reader = (SocketAddr, u64);

#[derive(Debug)]
pub(crate) struct FollowerReads {
    /// The number of the latest request to the leader.
    number: u64,
    /// Pending reads by request number, and so in arrival order.
    waiting: BTreeMap<u64, Waiting>,
    /// The read index and number of each read that the leader has answered.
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
    /// Numbers start at a random value, so that responses from before a restart do not match new requests.
    pub(crate) fn new(random: u64) -> Self {
        Self { number: random >> 1, waiting: BTreeMap::new(), indexed: BTreeSet::new() }
    }

    /// Registers a read. Returns the number for the request to the leader.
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

    /// Handles the leader's response. If it is a redirect, returns the client to forward it to.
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

    /// Takes the next read whose read index is at most `applied`.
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
