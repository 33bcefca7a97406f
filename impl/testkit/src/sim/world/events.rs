//! The event trace of a run: the latest events for debugging, and a hash of all events, which must be equal for two runs of one
//! seed.

use std::collections::VecDeque;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::SocketAddr;

use crate::sim::fault::Fault;

/// How many events a failing run prints.
const TAIL: usize = 40;
const NANOS_PER_MICRO: i64 = 1_000;

#[derive(Clone, Copy, Hash, Debug)]
pub(crate) enum Event {
    Sent { from: SocketAddr, to: SocketAddr, bytes: usize, checksum: u32 },
    Arrived { from: SocketAddr, to: SocketAddr, bytes: usize },
    Strikes { fault: Fault, server: usize },
    Started { server: usize, boots: u64 },
    Down { server: usize },
    HoldsLease { server: usize },
    Healed,
}

#[derive(Default)]
pub(crate) struct Trace {
    latest: VecDeque<(i64, Event)>,
    hash: u64,
}

impl Trace {
    pub(crate) fn note(&mut self, at: i64, event: Event) {
        let mut hasher = DefaultHasher::new();
        (self.hash, at, event).hash(&mut hasher);
        self.hash = hasher.finish();
        if self.latest.len() == TAIL {
            self.latest.pop_front();
        }
        self.latest.push_back((at, event));
    }

    /// A hash of all events and their times.
    pub(crate) fn hash(&self) -> u64 {
        self.hash
    }

    /// The latest events, one per line.
    pub(crate) fn tail(&self) -> String {
        let line = |(at, event): &(i64, Event)| format!("\n  {:>12} µs  {event:?}", at / NANOS_PER_MICRO);
        self.latest.iter().map(line).collect()
    }
}

/// A failed assertion in a handler ends the run without a report, so print the events that led to it.
impl Drop for Trace {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("what happened last:{}", self.tail());
        }
    }
}
