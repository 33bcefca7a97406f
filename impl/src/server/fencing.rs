//! Which start of a server is heard. What an earlier one still says is void, and a server whose disk was wiped or set back is
//! found out by those that heard of what it held.
//!
//! Every datagram says which [`Generation`] of its sender it is from. Twice a second a server also tells the others how many
//! records its log began with in this generation, and how many are durable by now. So one that comes back with less than it told of
//! before has lost promises or votes (an old backup, a disk that lies about syncs): it is not heard, and halts as soon as it is
//! told. After a restart nothing of a server is heard before it has said what it began with, where anything is known that this
//! could be compared with. What is known is in memory, but for incarnations: handlers note those durably.

use spec::{Incarnation, LocalTime, ServerId, Span};
use thiserror::Error;

use crate::clock::millis;
use crate::generation::Generation;
use crate::wire::{Fenced, LogExtent};

/// How often a server tells the others how much it holds.
const TELL_EVERY: Span = millis(500);
/// A server that is not heard is told so at most this often.
const REFUSE_EVERY: Span = millis(500);

/// This server has forgotten what it promised or voted for, or must be taken for one that has.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum FencedOff {
    /// It has been started since, somewhere.
    #[error(
        "server {by} has heard of a later generation of this server ({later}; this is {own}). Either another process runs under its \
         id, or its disk was set back, or begun as if it had never run: then it has forgotten what it promised and voted for, \
         and must not vote. It stops. Stop the other process; or, if there is none, run `leasehold recover --config FILE --force \
         --above {}`", later.incarnation()
    )]
    NewerGeneration {
        /// Who says so.
        by: ServerId,
        /// The later generation.
        later: Generation,
        /// This one.
        own: Generation,
    },
    /// It was heard in this generation already, and that was not this start.
    #[error(
        "server {by} has heard of another start of this server that was the same ({own}): a copy of the data directory was put \
         back, or is run elsewhere. What it did meanwhile is not known here, so this server must not vote, and stops. Stop \
         the other process; or, if there is none, run `leasehold recover --config FILE --force`"
    )]
    DuplicateStart {
        /// Who says so.
        by: ServerId,
        /// The generation.
        own: Generation,
    },
    /// Its log held more once.
    #[error(
        "this server's log began with {began} records, and it had told server {by} of {held} that were durable: an old backup \
         was put back, or the disk lost what it had synced. Promises and votes may be among them, so this server must not \
         vote, and stops. Run `leasehold recover --config FILE --force`"
    )]
    RolledBack {
        /// Who says so.
        by: ServerId,
        /// How many records there were.
        held: u64,
        /// How many there are.
        began: u64,
    },
}

/// Whether what a server says counts.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
enum Standing {
    #[default]
    Heard,
    /// Not before it has said what its log began with.
    Unchecked,
    /// Not in this generation.
    Refused(Fenced),
}

/// What is known of another server's generations.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Fence {
    generation: Generation,
    /// The most records that its log held, as it said itself.
    held: u64,
    /// The start that is heard; none before it has said which it is.
    start: Option<u64>,
    standing: Standing,
    refused: Option<LocalTime>,
}

impl Fence {
    /// Handlers have noted this disk of the server, maybe in an earlier generation of this one.
    pub(super) fn know(&mut self, incarnation: Incarnation) {
        self.generation = self.generation.max(Generation::new(incarnation, 0));
    }

    /// Whether a generation is later than every one that was heard.
    pub(super) fn is_new(&self, generation: Generation) -> bool {
        generation > self.generation
    }

    /// Whether a datagram of this generation counts, but for what it says of its own log. The error is what to answer, if anything.
    pub(super) fn hear(&mut self, generation: Generation, now: LocalTime) -> Result<(), Option<Fenced>> {
        if self.is_new(generation) {
            if generation.incarnation() > self.generation.incarnation() {
                self.held = 0;
            }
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

    /// The disk of the server, if it may be heard.
    pub(super) fn incarnation(&self) -> Option<Incarnation> {
        (self.standing == Standing::Heard).then(|| self.generation.incarnation())
    }

    /// Takes the server's word on its log. Whether it was found out just now.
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

/// What this server tells the others of its own start, and what they say of it.
#[derive(Debug)]
pub(super) struct OwnStart {
    generation: Generation,
    /// How many records its log began with.
    began: u64,
    /// How many it had when that was last told.
    durable: u64,
    /// A random number that stands for it.
    number: u64,
    /// When to tell the others the next time.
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

    /// When there is something to tell the others.
    pub(super) fn next(&self) -> LocalTime {
        self.next
    }

    /// What to tell the others, if it is time to; so many records were made durable since the start.
    pub(super) fn tell(&mut self, durable_records: u64, now: LocalTime) -> Option<LogExtent> {
        if now < self.next {
            return None;
        }
        (self.next, self.durable) = (now + TELL_EVERY, self.began + durable_records);
        Some(self.extent())
    }

    /// What it told them last.
    pub(super) fn extent(&self) -> LogExtent {
        LogExtent { start: self.number, began: self.began, durable: self.durable }
    }

    /// Another server does not hear this one.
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

    /// Halts a server that others know to have forgotten something, before it says anything more.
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
