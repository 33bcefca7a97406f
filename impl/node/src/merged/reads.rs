//! The reads from the network that wait for an executor's machine, and their answers. An answer outlasts the request that asked for it,
//! so that a query ends however slow it is: its client asks again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use leasehold_engine::host::SLOW_READ_EVERY;
use leasehold_engine::support::clock::millis;
use spec::internal::slow_reads::SlowReads;
use spec::{LocalTime, Span};

use super::entry::Reply;

/// Beyond these sizes no read is taken, and no query is run.
const QUERY_BYTES_MAX: usize = 16 << 20;
const ANSWERS_BYTES_MAX: usize = 64 << 20;
/// About what a read takes beside its bytes.
const READ_BYTES: usize = 256;
/// A read that nobody has asked for in this time is dropped.
const ABANDONED_AFTER: Span = millis(2_000);

/// These sort by the round that they wait for.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Read {
    pub(super) round: u64,
    pub(super) nonce: Option<u64>,
    pub(super) query: Arc<[u8]>,
}

#[derive(Default)]
pub(super) struct Reads {
    /// Each with the time at which it was last asked for.
    all: BTreeMap<Read, (LocalTime, Option<Reply>)>,
    waiting: BTreeSet<Read>,
    query_bytes: usize,
    answer_bytes: usize,
    /// The nonce of the read that the machine executes, and when the peers are to be told of it.
    running: Option<(u64, LocalTime)>,
    of_peers: SlowReads,
}

fn length(reply: Option<&Reply>) -> usize {
    if let Some(Reply::Value(value)) = reply { value.0.len() } else { 0 }
}

impl Reads {
    /// Takes the answer if there is one, and otherwise queues the read.
    pub(super) fn ask(&mut self, read: Read, now: LocalTime) -> Option<Reply> {
        match self.all.get_mut(&read) {
            Some((_, Some(_))) => return self.remove(&read),
            Some((asked, None)) => *asked = now,
            None if self.query_bytes >= QUERY_BYTES_MAX => {}
            None if read.nonce.is_some_and(|it| self.of_peers.is_elsewhere(it)) => {}
            None => {
                self.query_bytes += READ_BYTES + read.query.len();
                self.waiting.insert(read.clone());
                self.all.insert(read, (now, None));
            }
        }
        None
    }

    /// The next read that may run, judged by its round.
    pub(super) fn take_ready(&mut self, may_read: impl Fn(u64) -> bool, now: LocalTime) -> Option<Read> {
        self.waiting.first().filter(|read| may_read(read.round) && self.answer_bytes < ANSWERS_BYTES_MAX)?;
        let read = self.waiting.pop_first()?;
        self.running = read.nonce.map(|nonce| (nonce, now + SLOW_READ_EVERY));
        Some(read)
    }

    /// Gives `share` the nonce of a slow read, and drops the waiting reads that peers execute. Returns when to call again.
    pub(super) fn share_slow(
        &mut self,
        now: LocalTime,
        share: impl FnOnce(Option<u64>) -> SlowReads,
    ) -> Option<LocalTime> {
        self.of_peers = share(self.running.as_mut().filter(|(_, at)| *at <= now).map(|(nonce, at)| {
            *at = now + SLOW_READ_EVERY;
            *nonce
        }));
        if !self.of_peers.is_empty() {
            let is_elsewhere = |read: &&Read| read.nonce.is_some_and(|it| self.of_peers.is_elsewhere(it));
            for read in self.waiting.iter().filter(is_elsewhere).cloned().collect::<Vec<_>>() {
                self.remove(&read);
            }
        }
        // The machine's own thread may begin a waiting read at any time.
        self.running.map(|(_, at)| at).or(self.waiting.first().map(|_| now + SLOW_READ_EVERY))
    }

    pub(super) fn answer(&mut self, read: &Read, reply: Reply) {
        self.running = None;
        if let Some((_, answer @ None)) = self.all.get_mut(read) {
            self.answer_bytes += length(Some(answer.insert(reply)));
            self.waiting.remove(read);
        }
    }

    pub(super) fn drop_abandoned(&mut self, now: LocalTime) {
        let abandoned = self.all.iter().filter(|(_, (asked, _))| now >= *asked + ABANDONED_AFTER);
        for read in abandoned.map(|(read, _)| read.clone()).collect::<Vec<_>>() {
            self.remove(&read);
        }
    }

    fn remove(&mut self, read: &Read) -> Option<Reply> {
        let (_, answer) = self.all.remove(read)?;
        self.waiting.remove(read);
        self.query_bytes -= READ_BYTES + read.query.len();
        self.answer_bytes -= length(answer.as_ref());
        answer
    }
}
