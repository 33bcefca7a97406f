//! *A read that a live server still executes is not repeated elsewhere.*
//!
//! A client cannot tell a slow query from a dead server, and takes its read to the next one. So a server keeps telling its peers the
//! number of a query that takes long, and the peers turn that read away. Clients begin their numbers at random.

use alloc::collections::BTreeMap;

use crate::LocalTime;

/// Bounds the table while this server's own state machine hangs.
const READS_MAX: usize = 1024;

/// The reads that peers execute, each with the time until which that is believed.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub struct SlowReads(BTreeMap<u64, LocalTime>);

impl SlowReads {
    /// A peer says that it executes this read.
    pub fn on_notice(&mut self, number: u64, until: LocalTime) {
        if self.0.len() >= READS_MAX {
            self.0.pop_first();
        }
        self.0.insert(number, until);
    }

    /// Whether this server's state machine must not be given a read.
    pub fn is_elsewhere(&self, number: u64) -> bool {
        self.0.contains_key(&number)
    }

    /// Whether no read is.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Call this only after the waiting reads were turned away: a peer may have answered one while it waited here.
    pub fn expire(&mut self, now: LocalTime) {
        self.0.retain(|_, until| now < *until);
    }
}
