//! This server's side of [fencing](spec::internal::fencing): it reports its log's extent, and stops if a peer rejects that.

use spec::internal::fencing::{OwnLog, Starts, concerns};
use spec::{LocalTime, ServerId, Span};
use thiserror::Error;

use crate::storage::{Storage, StorageError};
use crate::support::clock::millis;
use crate::wire::client_message::{Fenced, LogExtent};
use crate::wire::generation::Generation;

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
    /// The log lacks records that it once had.
    #[error(
        "this server had told server {by} that {held} log records were durable, but can show at most {began} of those: an old backup \
         was restored, or the disk lost synced writes. Promises and votes may be missing, so this server must not vote, \
         and stops. Run `leasehold recover --config FILE --force`"
    )]
    RolledBack {
        /// The peer that reported it.
        by: ServerId,
        /// The number of records previously reported as durable.
        held: u64,
        /// The number of records at the start that followed the loss.
        began: u64,
    },
}

/// This server's start as reported to its peers, and their verdict on it.
#[derive(Debug)]
pub(crate) struct OwnStart {
    log: OwnLog,
    /// Whether the stored starts include this one.
    is_stored: bool,
    /// When the next report is due.
    next: LocalTime,
    verdict: Option<FencedOff>,
}

impl OwnStart {
    pub(crate) fn new(
        generation: Generation,
        began: u64,
        number: u64,
        starts: Starts,
        next: LocalTime,
    ) -> Self {
        let extent = LogExtent { start: number, began, durable: began };
        Self { log: OwnLog { generation, extent, starts }, is_stored: false, next, verdict: None }
    }

    pub(crate) fn log(&self) -> &OwnLog {
        &self.log
    }

    pub(crate) fn generation(&self) -> Generation {
        self.log.generation
    }

    /// When the next report is due.
    pub(crate) fn next(&self) -> LocalTime {
        self.next
    }

    /// Whether a report is due. `durable_records` counts from this start. The first call precedes the first sync, and stores the start.
    pub(crate) fn begin_report(
        &mut self,
        durable_records: u64,
        storage: &mut impl Storage,
        now: LocalTime,
    ) -> Result<bool, StorageError> {
        if now < self.next {
            return Ok(false);
        }
        self.log.extent.durable = self.log.extent.began + durable_records;
        if !self.is_stored {
            let starts = self.log.starts.with(self.log.extent);
            match storage.note_starts(&starts.0) {
                Ok(()) => (self.log.starts, self.is_stored) = (starts, true),
                // A full server must write records to free any room. Meanwhile they pass for the previous start's.
                Err(StorageError::Full(_)) => {}
                Err(error) => return Err(error),
            }
        }
        self.next = now + TELL_EVERY;
        Ok(true)
    }

    /// Has this server stop, because its log has only `began` of the records that a peer expects.
    pub(crate) fn on_lack(&mut self, by: ServerId, held: u64, began: u64) {
        self.verdict.get_or_insert(FencedOff::RolledBack { by, held, began });
    }

    /// Handles a peer's notice that this server is fenced off.
    pub(crate) fn on_fenced(&mut self, by: ServerId, fenced: Fenced) {
        let (own, began) = (self.log.generation, self.log.extent.began);
        if concerns(fenced, own, self.log.extent) {
            self.verdict = Some(match fenced {
                Fenced::NewerGeneration(later) => FencedOff::NewerGeneration { by, later, own },
                Fenced::RolledBack { held, .. } => FencedOff::RolledBack { by, held, began },
                Fenced::DuplicateStart { .. } => FencedOff::DuplicateStart { by, own },
            });
        }
    }

    /// Fails if a peer knows that this server has lost state, so that it halts before sending anything more.
    pub(crate) fn check(&self) -> Result<(), FencedOff> {
        self.verdict.map_or(Ok(()), Err)
    }
}
