//! *A read that a live server still executes is not repeated everywhere.*
//!
//! A client cannot tell a slow query from a dead server, and takes its read to the next one. So a server keeps telling its peers the
//! number of a query that takes long, and the peers turn that read away. Clients begin their numbers at random.
//!
//! But that server's state machine may be what is slow. So behind several leaders, where no client waits for one particular executor,
//! [one further executor](SlowReads::admit_overdue) tries.

use alloc::collections::BTreeMap;

use crate::{LocalTime, ServerId, ServerSet, Span};

/// Bounds the table while this server's own state machine hangs.
const READS_MAX: usize = 1024;

/// The reads that peers execute: which peers, since when that is known, and until when it is believed.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub struct SlowReads(BTreeMap<u64, (ServerSet, LocalTime, LocalTime)>);

impl SlowReads {
    /// A peer says that it executes this read.
    pub fn on_notice(&mut self, number: u64, peer: ServerId, now: LocalTime, until: LocalTime) {
        if self.0.len() >= READS_MAX {
            self.0.pop_first();
        }
        let known = self.0.entry(number).or_insert((ServerSet::EMPTY, now, until));
        known.0.insert(peer);
        known.2 = until;
    }

    /// Forgets the reads that a single peer has executed for `limit`, so that this server tries them. Only the first of the other working
    /// `executors` does so, and only if there are two or more. So the last executor stays free, however slow the query is.
    pub fn admit_overdue(&mut self, me: ServerId, executors: ServerSet, limit: Span, now: LocalTime) {
        self.0.retain(|_, &mut (peers, since, _)| {
            let free = executors.without(peers);
            now - since < limit || peers.len() > 1 || free.len() < 2 || free.iter().next() != Some(me)
        });
    }

    /// Whether a peer executes this read, so that this server's state machine must not be given it.
    pub fn is_elsewhere(&self, number: u64) -> bool {
        self.0.contains_key(&number)
    }

    /// Whether no peer is known to execute a slow read.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Forgets expired notices. Call this only after the waiting reads were turned away: a peer may have answered one meanwhile.
    pub fn expire(&mut self, now: LocalTime) {
        self.0.retain(|_, (.., until)| now < *until);
    }
}
