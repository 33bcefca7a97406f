//! Reads from the embedding application. The leader serves them like client reads. If another server leads, they are forwarded to
//! it and retried until answered.

use std::collections::BTreeSet;

use spec::internal::read_index::Reads;
use spec::{Config, LocalTime, Span};

use super::Done;
use super::backlog::WAITING_BYTES_MAX;
use super::error::NodeError;
use crate::payload::Payload;

/// A node's own reads.
#[derive(Debug)]
pub(crate) struct LocalReads {
    /// Retransmission timeout.
    timeout: Span,
    /// Retry delay when no leader is available.
    pause: Span,
    waiting_max: usize,
    waiting: Reads<Waiting>,
    bytes: usize,
    /// When each read is due to be sent.
    due: BTreeSet<(LocalTime, u64)>,
}

#[derive(Debug)]
struct Waiting {
    query: Payload,
    done: Done<Vec<u8>>,
    /// Its time in `due`; none while it is pending at the local replica.
    ask_at: Option<LocalTime>,
}

/// The server that can serve a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Leader {
    /// This server.
    Here,
    /// Another one.
    There,
    /// No leader is known.
    Unknown,
}

impl LocalReads {
    pub(crate) fn new(random: u64, config: &Config) -> Self {
        Self {
            timeout: config.forward_interval,
            pause: config.retry_interval,
            waiting_max: config.waiting_max,
            waiting: Reads::new(random),
            bytes: 0,
            due: BTreeSet::new(),
        }
    }

    pub(crate) fn push(&mut self, query: Payload, done: Done<Vec<u8>>) {
        if let Some(number) = self.register(query, done) {
            self.ask_at(number, LocalTime(i64::MIN));
        }
    }

    /// Numbers a read without asking anybody. Returns none if it is refused.
    pub(crate) fn register(&mut self, query: Payload, done: Done<Vec<u8>>) -> Option<u64> {
        if self.waiting.count() >= self.waiting_max || self.bytes >= WAITING_BYTES_MAX {
            let _ = done.send(Err(NodeError::Busy)); // The caller may have stopped waiting, here and below.
            return None;
        }
        self.bytes += query.0.len();
        Some(self.waiting.push(Waiting { query, done, ask_at: None }))
    }

    /// Gives up all reads.
    pub(crate) fn drain(&mut self) -> impl Iterator<Item = (Payload, Done<Vec<u8>>)> {
        self.due.clear();
        self.bytes = 0;
        std::iter::from_fn(|| self.waiting.take_oldest_if(|_| true))
            .map(|waiting| (waiting.query, waiting.done))
    }

    /// When the next read is due.
    pub(crate) fn next(&self) -> Option<LocalTime> {
        self.due.first().map(|&(at, _)| at)
    }

    /// A read to send to `leader` at `now`, and its number. Drops abandoned reads.
    pub(crate) fn take(&mut self, leader: Leader, now: LocalTime) -> Option<(u64, Payload)> {
        while let Some(&(at, number)) = self.due.first().filter(|(at, _)| *at <= now) {
            self.due.remove(&(at, number));
            let Some(waiting) = self.waiting.get_mut(number) else { continue };
            waiting.ask_at = None;
            if waiting.done.is_closed() {
                self.bytes -= waiting.query.0.len();
                self.waiting.remove(number);
                continue;
            }
            let query = waiting.query.clone();
            match leader {
                Leader::Here => return Some((number, query)),
                Leader::There => {
                    self.ask_at(number, now + self.timeout);
                    return Some((number, query));
                }
                Leader::Unknown => self.ask_at(number, now + self.pause),
            }
        }
        None
    }

    /// Handles a response. `value` is none if the responder does not lead.
    pub(crate) fn on_answer(&mut self, number: u64, value: Option<Vec<u8>>, now: LocalTime) {
        let Some(value) = value else { return self.ask_at(number, now + self.pause) };
        self.end(number, Ok(value));
    }

    pub(crate) fn end(&mut self, number: u64, ended: Result<Vec<u8>, NodeError>) {
        let Some(Waiting { done, ask_at, query }) = self.waiting.remove(number) else { return };
        self.bytes -= query.0.len();
        ask_at.map(|at| self.due.remove(&(at, number)));
        let _ = done.send(ended);
    }

    fn ask_at(&mut self, number: u64, at: LocalTime) {
        let Some(waiting) = self.waiting.get_mut(number) else { return };
        if let Some(before) = waiting.ask_at.replace(at) {
            self.due.remove(&(before, number));
        }
        self.due.insert((at, number));
    }
}

#[cfg(test)]
mod tests {
    use spec::ServerId;
    use tokio::sync::oneshot;

    use super::*;

    #[test]
    fn a_question_is_asked_again_until_it_is_answered_and_answered_once() {
        let config = Config::new(ServerId(0), 3, Span(1000));
        let mut reads = LocalReads::new(1, &config);
        let (done, mut answer) = oneshot::channel();
        reads.push("q".into(), done);
        let now = LocalTime(0);
        assert_eq!(reads.take(Leader::Unknown, now), None);
        let now = now + config.retry_interval;
        let asked = reads.take(Leader::There, now).unwrap();
        assert_eq!(reads.take(Leader::There, now), None, "it waits for an answer");
        let now = now + config.forward_interval;
        assert_eq!(reads.take(Leader::There, now), Some(asked.clone()), "nobody answered");
        reads.on_answer(asked.0, None, now);
        assert_eq!(reads.next(), Some(now + config.retry_interval), "that one does not lead");
        let now = now + config.retry_interval;
        assert_eq!(reads.take(Leader::Here, now), Some(asked.clone()));
        assert_eq!(reads.next(), None, "this server's own replica serves or refuses it");
        reads.on_answer(asked.0, Some(b"1".into()), now);
        reads.on_answer(asked.0, Some(b"2".into()), now);
        assert_eq!(answer.try_recv().unwrap(), Ok(b"1".into()));
        assert_eq!(reads.next(), None);
    }
}
