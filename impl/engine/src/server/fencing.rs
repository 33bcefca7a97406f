//! This server's side of [fencing](spec::internal::fencing): it reports its log's extent, and stops if a peer rejects that.

use spec::internal::fencing::concerns;
use spec::{LocalTime, ServerId, Span};
use thiserror::Error;

use crate::clock::millis;
use crate::generation::Generation;
use crate::wire::{Fenced, LogExtent};

/// Interval between reports of the log's extent.
const TELL_EVERY: Span = millis(500);

/// This server has forgotten promises or votes, or must be assumed to have.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum FencedOff {
    /// A later generation of this server has been started somewhere.
    #[error(
        "server {by} has heard of a later generation of this server ({later}; this is {own}). Either another process \
         runs under its id, or its disk was rolled back or reinitialised, in which case it has forgotten its promises \
         and votes and must not vote. It is stopping. Stop the other process; or, if there is none, run `leasehold \
         recover --config FILE --force --above {}`", later.incarnation()
    )]
    NewerGeneration {
        /// The peer that reported it.
        by: ServerId,
        /// The later generation.
        later: Generation,
        /// This server's generation.
        own: Generation,
    },
    /// A peer has seen a different start with the same generation.
    #[error(
        "server {by} has seen another start of this server with the same generation ({own}): a copy of the data \
         directory was restored, or is in use elsewhere. What that start did is unknown, so this server must not vote, \
         and stops. Stop the other process; or, if there is none, run `leasehold recover --config FILE --force`"
    )]
    DuplicateStart {
        /// The peer that reported it.
        by: ServerId,
        /// The generation.
        own: Generation,
    },
    /// The log has fewer records than it once had.
    #[error(
        "this server started with {began} log records, but had told server {by} that {held} were durable: an old backup \
         was restored, or the disk lost synced writes. Promises and votes may be missing, so this server must not vote, \
         and stops. Run `leasehold recover --config FILE --force`"
    )]
    RolledBack {
        /// The peer that reported it.
        by: ServerId,
        /// The number of records previously reported as durable.
        held: u64,
        /// The number of records at this start.
        began: u64,
    },
}

/// This server's start as reported to its peers, and their verdict on it.
#[derive(Debug)]
pub(super) struct OwnStart {
    generation: Generation,
    /// How many records its log began with.
    began: u64,
    /// The number of durable records in the last report.
    durable: u64,
    /// A random id for this start.
    number: u64,
    /// When the next report is due.
    next: LocalTime,
    verdict: Option<FencedOff>,
}

impl OwnStart {
    pub(super) fn new(generation: Generation, began: u64, number: u64, next: LocalTime) -> Self {
        Self { generation, began, durable: began, number, next, verdict: None }
    }

    pub(super) fn generation(&self) -> Generation {
        self.generation
    }

    /// When the next report is due.
    pub(super) fn next(&self) -> LocalTime {
        self.next
    }

    /// The extent to report, if a report is due. `durable_records` counts from this start.
    pub(super) fn tell(&mut self, durable_records: u64, now: LocalTime) -> Option<LogExtent> {
        if now < self.next {
            return None;
        }
        (self.next, self.durable) = (now + TELL_EVERY, self.began + durable_records);
        Some(self.extent())
    }

    /// The extent last reported.
    pub(super) fn extent(&self) -> LogExtent {
        LogExtent { start: self.number, began: self.began, durable: self.durable }
    }

    /// Handles a peer's notice that this server is fenced off.
    pub(super) fn on_fenced(&mut self, by: ServerId, fenced: Fenced) {
        let (own, began) = (self.generation, self.began);
        if concerns(fenced, own, self.extent()) {
            self.verdict = Some(match fenced {
                Fenced::NewerGeneration(later) => FencedOff::NewerGeneration { by, later, own },
                Fenced::RolledBack { held, .. } => FencedOff::RolledBack { by, held, began },
                Fenced::DuplicateStart { .. } => FencedOff::DuplicateStart { by, own },
            });
        }
    }

    /// Fails if a peer knows that this server has lost state, so that it halts before sending anything more.
    pub(super) fn check(&self) -> Result<(), FencedOff> {
        self.verdict.map_or(Ok(()), Err)
    }
}
