//! Fencing. Messages from an earlier start of a server are ignored, and a server whose disk was wiped or rolled back is detected
//! by the peers that know how much it held.
//!
//! Every datagram carries its sender's [`Generation`]. Twice a second a server also reports how many records its log began with
//! in this generation, and how many are durable now. A server that restarts with fewer than it reported has lost promises or
//! votes (an old backup, a disk that lies about syncs): peers ignore it, and it halts as soon as it is told. A restarted server
//! is ignored until it has reported its initial count, if there is an earlier report to compare with. This state is in memory
//! only, except for incarnations, which the handlers persist.
//!
//! So the claim is modest: *a peer that has kept running accepts no start that lacks a record which that peer was told of.*

use serde::{Deserialize, Serialize};

use crate::{Incarnation, LocalTime, Span};

/// Minimum interval between rejections sent to a fenced server: half a second.
const REFUSE_EVERY: Span = Span(500_000_000);

/// Identifies one run of a server. Ordered by the disk's incarnation, then by the number of starts on that disk.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Generation(u64);

impl Generation {
    /// The lower bits count starts, up to four million; the upper ones have room for milliseconds until 2109.
    const BOOTS_BITS: u32 = 22;
    /// The highest representable incarnation.
    pub const INCARNATION_MAX: Incarnation = u64::MAX >> Self::BOOTS_BITS;

    /// The `boots`-th start on the disk of this incarnation.
    #[must_use]
    pub fn new(incarnation: Incarnation, boots: u64) -> Self {
        let boots_max = (1 << Self::BOOTS_BITS) - 1;
        Self((incarnation.min(Self::INCARNATION_MAX) << Self::BOOTS_BITS) | boots.min(boots_max))
    }

    /// Converts from the wire representation.
    #[must_use]
    pub fn of_number(number: u64) -> Self {
        Self(number)
    }

    /// The wire representation.
    #[must_use]
    pub fn number(self) -> u64 {
        self.0
    }

    /// The disk's incarnation.
    #[must_use]
    pub fn incarnation(self) -> Incarnation {
        self.0 >> Self::BOOTS_BITS
    }

    /// The number of starts on that disk.
    #[must_use]
    pub fn boots(self) -> u64 {
        self.0 & ((1 << Self::BOOTS_BITS) - 1)
    }
}

impl core::fmt::Display for Generation {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        write!(f, "start {} on disk {}", self.boots(), self.incarnation())
    }
}

/// The number of records ever written to a server's log, including those since removed. Sent periodically.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct LogExtent {
    /// A random id for this start: a copy of a directory can reach the same start count as the original.
    pub start: u64,
    /// The record count at this start.
    pub began: u64,
    /// The number of records that are durable now.
    pub durable: u64,
}

/// The reason a server is fenced off.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Fenced {
    /// A newer generation of the server has started.
    NewerGeneration(Generation),
    /// The server previously reported a longer log.
    RolledBack {
        /// The disk's incarnation.
        incarnation: Incarnation,
        /// The record count previously reported.
        held: u64,
    },
    /// Another start had this generation before.
    DuplicateStart {
        /// The generation.
        generation: Generation,
        /// The id of the start that was seen first.
        start: u64,
    },
}

/// Whether a peer's messages are accepted.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug)]
enum Standing {
    #[default]
    Heard,
    /// Ignored until it reports how many records its log began with.
    Unchecked,
    /// Rejected for the rest of this generation.
    Refused(Fenced),
}

/// The fencing state of one peer.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug)]
pub struct Fence {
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
    pub fn know(&mut self, incarnation: Incarnation) {
        let generation = Generation::new(incarnation, 0);
        if self.is_new(generation) {
            (self.generation, self.held) = (generation, 0);
        }
    }

    /// The latest generation that is known.
    pub fn generation(&self) -> Generation {
        self.generation
    }

    /// Whether a generation is later than any seen so far.
    pub fn is_new(&self, generation: Generation) -> bool {
        generation > self.generation
    }

    /// Checks a datagram's generation; the log's extent is checked separately. The error is the rejection to send, if any.
    pub fn hear(&mut self, generation: Generation, now: LocalTime) -> Result<(), Option<Fenced>> {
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
    pub fn incarnation(&self) -> Option<Incarnation> {
        (self.standing == Standing::Heard).then(|| self.generation.incarnation())
    }

    /// Checks the peer's reported log extent. Returns true if this call fenced it off.
    pub fn check(&mut self, LogExtent { start, began, durable }: LogExtent) -> bool {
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

/// Whether a rejection is about this start, which must then stop, and not about an earlier one.
pub fn concerns(fenced: Fenced, own: Generation, extent: LogExtent) -> bool {
    match fenced {
        Fenced::NewerGeneration(later) => later > own,
        Fenced::RolledBack { incarnation, held } => incarnation == own.incarnation() && held > extent.began,
        Fenced::DuplicateStart { generation, start } => generation == own && start != extent.start,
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
