//! Fencing. Messages from an earlier start of a server are ignored, and a server whose disk was wiped or rolled back is detected
//! by the peers that know how much it held.
//!
//! Every datagram carries its sender's [`Generation`]. Twice a second a server also reports how many records its log began with
//! in this generation, and how many are durable now. A server that restarts with fewer than it reported has lost promises or
//! votes (an old backup, a disk that lies about syncs): peers ignore it, and it halts as soon as it is told. A restarted server
//! is ignored until it has reported its initial count, if there is an earlier report to compare with. This state is in memory
//! only, except for incarnations, which the handlers persist.

use spec::{Incarnation, LocalTime, ServerId, Span};
use thiserror::Error;

use crate::clock::millis;
use crate::generation::Generation;
use crate::wire::{Fenced, LogExtent};

/// Interval between reports of the log's extent.
const TELL_EVERY: Span = millis(500);
/// Minimum interval between rejections sent to a fenced server.
const REFUSE_EVERY: Span = millis(500);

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

/// Whether a peer's messages are accepted.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
enum Standing {
    #[default]
    Heard,
    /// Ignored until it reports how many records its log began with.
    Unchecked,
    /// Rejected for the rest of this generation.
    Refused(Fenced),
}

/// The fencing state of one peer.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Fence {
    generation: Generation,
    /// The highest number of durable records that it has reported.
    held: u64,
    /// The id of the accepted start; none until the peer reports it.
    start: Option<u64>,
    standing: Standing,
    refused: Option<LocalTime>,
}

impl Fence {
    /// Takes the peer's incarnation from a datagram or a group's records. A new disk is not held to what the old one had.
    pub(super) fn know(&mut self, incarnation: Incarnation) {
        let generation = Generation::new(incarnation, 0);
        if self.is_new(generation) {
            (self.generation, self.held) = (generation, 0);
        }
    }

    pub(super) fn generation(&self) -> Generation {
        self.generation
    }

    /// Whether a generation is later than any seen so far.
    pub(super) fn is_new(&self, generation: Generation) -> bool {
        generation > self.generation
    }

    /// Checks a datagram's generation; the log's extent is checked separately. The error is the rejection to send, if any.
    pub(super) fn hear(&mut self, generation: Generation, now: LocalTime) -> Result<(), Option<Fenced>> {
        if self.is_new(generation) {
            self.know(generation.incarnation());
            (self.generation, self.start) = (generation, None);
            self.standing = if self.held > 0 { Standing::Unchecked } else { Standing::Heard };
        }
        let fenced = match self.standing {
            _ if generation < self.generation => Fenced::NewerGeneration(self.generation),
            Standing::Refused(fenced) => fenced,
            Standing::Heard | Standing::Unchecked => return Ok(()),
        };
        let is_due = self.refused.is_none_or(|at| now - at >= REFUSE_EVERY);
        Err(is_due.then(|| {
            self.refused = Some(now);
            fenced
        }))
    }

    /// The peer's incarnation, if its messages are accepted.
    pub(super) fn incarnation(&self) -> Option<Incarnation> {
        (self.standing == Standing::Heard).then(|| self.generation.incarnation())
    }

    /// Checks the peer's reported log extent. Returns true if this call fenced it off.
    pub(super) fn check(&mut self, LogExtent { start, began, durable }: LogExtent) -> bool {
        let (generation, held) = (self.generation, self.held);
        let fenced = match (self.standing, self.start.replace(start)) {
            (Standing::Refused(_), _) => return false,
            (_, Some(first)) if first != start => Some(Fenced::DuplicateStart { generation, start: first }),
            (_, None) if began < held => {
                Some(Fenced::RolledBack { incarnation: generation.incarnation(), held })
            }
            _ => None,
        };
        match fenced {
            Some(fenced) => self.standing = Standing::Refused(fenced),
            None => (self.standing, self.held) = (Standing::Heard, held.max(durable)),
        }
        fenced.is_some()
    }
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
        self.verdict = match fenced {
            Fenced::NewerGeneration(later) if later > own => {
                Some(FencedOff::NewerGeneration { by, later, own })
            }
            Fenced::RolledBack { incarnation, held } if incarnation == own.incarnation() && held > began => {
                Some(FencedOff::RolledBack { by, held, began })
            }
            Fenced::DuplicateStart { generation, start } if generation == own && start != self.number => {
                Some(FencedOff::DuplicateStart { by, own })
            }
            // About an earlier generation.
            _ => return,
        };
    }

    /// Fails if a peer knows that this server has lost state, so that it halts before sending anything more.
    pub(super) fn check(&self) -> Result<(), FencedOff> {
        self.verdict.map_or(Ok(()), Err)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn extent(start: u64, began: u64, durable: u64) -> LogExtent {
        LogExtent { start, began, durable }
    }

    fn hear(fence: &mut Fence, incarnation: u64, boots: u64) -> Option<Fenced> {
        fence.hear(Generation::new(incarnation, boots), LocalTime(0)).err().flatten()
    }

    #[test]
    fn an_earlier_generation_is_void_and_told_so_now_and_then() {
        let mut fence = Fence::default();
        assert_eq!(hear(&mut fence, 0, 3), None);
        assert_eq!(hear(&mut fence, 0, 2), Some(Fenced::NewerGeneration(Generation::new(0, 3))));
        let again = |fence: &mut Fence, at| fence.hear(Generation::new(0, 2), at);
        assert_eq!(again(&mut fence, LocalTime(1)), Err(None));
        assert!(matches!(again(&mut fence, LocalTime(REFUSE_EVERY.0)), Err(Some(_))));
        assert_eq!(hear(&mut fence, 0, 3), None, "the later one is heard all the while");
        assert_eq!(fence.incarnation(), Some(0));
    }

    #[test]
    fn a_server_that_comes_back_with_less_than_it_told_of_is_not_heard_until_its_disk_is_another() {
        let mut fence = Fence::default();
        hear(&mut fence, 0, 1);
        assert!(!fence.check(extent(1, 0, 50)));
        assert!(!fence.check(extent(1, 0, 40)), "an earlier word of the same generation");
        hear(&mut fence, 0, 2);
        assert_eq!(fence.incarnation(), None, "not before it has said what it holds");
        assert!(fence.check(extent(2, 49, 49)));
        assert_eq!(fence.incarnation(), None);
        assert!(!fence.check(extent(2, 50, 50)), "what it says later in this generation changes nothing");
        assert_eq!(hear(&mut fence, 0, 2), Some(Fenced::RolledBack { incarnation: 0, held: 50 }));
        hear(&mut fence, 0, 3);
        assert!(!fence.check(extent(3, 50, 50)) && fence.incarnation() == Some(0), "put right");
        hear(&mut fence, 7, 1);
        assert_eq!(fence.incarnation(), Some(7), "recovered, and begun with nothing");
    }

    #[test]
    fn a_new_disk_may_be_empty_even_if_a_group_names_it_before_it_is_heard() {
        for (named, is_fenced) in [(7, false), (0, true)] {
            let mut fence = Fence::default();
            hear(&mut fence, 0, 1);
            fence.check(extent(1, 0, 50));
            fence.know(named);
            assert_eq!(hear(&mut fence, named, 2), None);
            assert_eq!(fence.check(extent(2, 0, 0)), is_fenced);
        }
    }

    #[test]
    fn a_copy_that_was_started_as_often_as_the_directory_itself_is_told_from_it() {
        let mut fence = Fence::default();
        hear(&mut fence, 0, 4);
        assert!(!fence.check(extent(1, 10, 20)));
        hear(&mut fence, 0, 4);
        assert!(!fence.check(extent(1, 10, 15)), "an earlier word");
        assert!(fence.check(extent(2, 20, 20)) && fence.incarnation().is_none());
        let refusal = Some(Fenced::DuplicateStart { generation: Generation::new(0, 4), start: 1 });
        assert_eq!((hear(&mut fence, 0, 4), hear(&mut fence, 0, 5)), (refusal, None));
    }
}
