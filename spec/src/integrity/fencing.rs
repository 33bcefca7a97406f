//! Fencing. Messages from an earlier start of a server are ignored, and a server whose disk was wiped or rolled back is detected
//! by the peers that know how much it held.
//!
//! Every datagram carries its sender's [`Generation`]. A record is identified by a [`Mark`]: its number, and the start that wrote it.
//! Twice a second a server reports the mark of its last durable record, and the peers repeat that mark in their own reports. They
//! ignore a restarted server until it confirms that its log has the record. A server that lacks the record has lost promises or
//! votes (an old backup, a disk that lies about syncs), and halts. Peers keep marks in memory only.
//!
//! So the claim is modest: *a peer that has kept running accepts no start that lacks a record which that peer was told of.*

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::{Incarnation, LocalTime, Span};

/// Minimum interval between rejections sent to a fenced server: half a second.
const REFUSE_EVERY: Span = Span(500_000_000);

/// How many starts that wrote records a log remembers.
pub const STARTS_MAX: usize = 4096;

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

/// Identifies a record, and with it all earlier records of its log.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Mark {
    /// The disk.
    pub incarnation: Incarnation,
    /// The record's number, counted from 1.
    pub record: u64,
    /// The id of the start that wrote the record, if the log says so.
    pub writer: Option<u64>,
}

/// What a server tells a peer of both their logs.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct LogReport {
    /// The sender's log.
    pub extent: LogExtent,
    /// The start that wrote the sender's last durable record.
    pub writer: Option<u64>,
    /// The last record that the receiver has reported.
    pub expected: Mark,
    /// The last record that the receiver has expected, and that the sender has found in its log.
    pub confirmed: Mark,
}

/// Which start wrote which records of a log: each start's id, after the number of records that the start found. Oldest first.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub struct Starts(pub Vec<(u64, u64)>);

impl Starts {
    /// The list to store before a start with this extent makes more records durable.
    #[must_use]
    pub fn with(&self, extent: LogExtent) -> Self {
        let mut starts: Vec<_> =
            self.0.iter().copied().filter(|&(found, _)| found < extent.durable).collect();
        starts.push((extent.durable, extent.start));
        if starts.len() > STARTS_MAX {
            // The oldest start's marks now match nothing. To accept them would let enough restarts hide a rollback.
            starts[0].1 = starts.remove(1).1;
        }
        Self(starts)
    }

    fn of_record(&self, record: u64) -> Option<(u64, u64)> {
        self.0.iter().rfind(|&&(found, _)| found < record).copied()
    }
}

/// This server's log, as the peers are told of it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct OwnLog {
    /// The generation of this start.
    pub generation: Generation,
    /// The log's extent, as last reported.
    pub extent: LogExtent,
    /// Which start wrote which records, as stored.
    pub starts: Starts,
}

impl OwnLog {
    /// If the log lacks the marked record: how many records it can have in common with the marked log.
    fn lacks(&self, mark: Mark) -> Option<u64> {
        match self.starts.of_record(mark.record).zip(mark.writer) {
            _ if mark.incarnation != self.generation.incarnation() => None,
            Some(((found, writer), expected)) if writer != expected => Some(found),
            _ => (mark.record > self.extent.durable).then_some(self.extent.durable),
        }
    }
}

/// What a server does about the record that a peer expects in its log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Expectation {
    /// Nothing.
    Met,
    /// Report at once, because the peer may be waiting for the confirmation.
    Confirm,
    /// Halt. The log has at most so many of the reported records.
    Lacks(u64),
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
    /// Ignored until it has shown that its log has the last reported record.
    Unchecked,
    /// Rejected for the rest of this generation.
    Refused(Fenced),
}

/// The fencing state of one peer.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug)]
pub struct Fence {
    generation: Generation,
    /// The last durable record that the peer has reported.
    held: Mark,
    /// See [`LogReport::confirmed`].
    confirmed: Mark,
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
            (self.generation, self.held) = (generation, Mark::default());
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
            self.standing = if self.held.record > 0 { Standing::Unchecked } else { Standing::Heard };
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

    /// The report for this peer. It goes before the extent and the settings, in the same datagram.
    pub fn report(&self, own: &OwnLog) -> LogReport {
        let writer = own.starts.of_record(own.extent.durable).map(|(_, writer)| writer);
        LogReport { extent: own.extent, writer, expected: self.held, confirmed: self.confirmed }
    }

    /// Looks in this server's log for the record that the peer expects.
    pub fn on_expected(&mut self, expected: Mark, own: &OwnLog) -> Expectation {
        if let Some(common) = own.lacks(expected) {
            return Expectation::Lacks(common);
        }
        let is_new = core::mem::replace(&mut self.confirmed, expected) != expected;
        if is_new && expected.record <= own.extent.began { Expectation::Confirm } else { Expectation::Met }
    }

    /// Checks what the peer reports of its own log. Returns true if this call fenced the peer off.
    pub fn on_report(&mut self, report: LogReport) -> bool {
        let LogReport { extent: LogExtent { start, began, durable }, writer, confirmed, .. } = report;
        let (generation, held) = (self.generation, self.held.record);
        let incarnation = generation.incarnation();
        let fenced = match (self.standing, self.start.replace(start)) {
            (Standing::Refused(_), _) => return false,
            (_, Some(first)) if first != start => Fenced::DuplicateStart { generation, start: first },
            (_, None) if began < held => Fenced::RolledBack { incarnation, held },
            (Standing::Unchecked, _) if confirmed != self.held => return false,
            _ => {
                self.standing = Standing::Heard;
                if durable > held {
                    self.held = Mark { incarnation, record: durable, writer };
                }
                return false;
            }
        };
        self.standing = Standing::Refused(fenced);
        true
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
    use core::assert_matches;

    use super::*;

    fn extent(start: u64, began: u64, durable: u64) -> LogExtent {
        LogExtent { start, began, durable }
    }

    /// A report that confirms no record.
    fn report(fence: &mut Fence, extent: LogExtent) -> bool {
        fence.on_report(LogReport {
            extent,
            writer: None,
            expected: Mark::default(),
            confirmed: Mark::default(),
        })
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
        assert_matches!(again(&mut fence, LocalTime(REFUSE_EVERY.0)), Err(Some(_)));
        assert_eq!(hear(&mut fence, 0, 3), None, "the later one is heard all the while");
        assert_eq!(fence.incarnation(), Some(0));
    }

    #[test]
    fn a_server_that_comes_back_with_less_than_it_told_of_is_not_heard_until_its_disk_is_another() {
        let mut fence = Fence::default();
        hear(&mut fence, 0, 1);
        assert!(!report(&mut fence, extent(1, 0, 50)));
        assert!(!report(&mut fence, extent(1, 0, 40)), "an earlier word of the same generation");
        hear(&mut fence, 0, 2);
        assert_eq!(fence.incarnation(), None, "not before it has said what it holds");
        assert!(report(&mut fence, extent(2, 49, 49)));
        assert_eq!(fence.incarnation(), None);
        assert!(
            !report(&mut fence, extent(2, 50, 50)),
            "what it says later in this generation changes nothing"
        );
        assert_eq!(hear(&mut fence, 0, 2), Some(Fenced::RolledBack { incarnation: 0, held: 50 }));
        hear(&mut fence, 0, 3);
        assert!(
            !report(&mut fence, extent(3, 50, 50)) && fence.incarnation().is_none(),
            "the last record may be another"
        );
        hear(&mut fence, 7, 1);
        assert_eq!(fence.incarnation(), Some(7), "recovered, and begun with nothing");
    }

    #[test]
    fn a_new_disk_may_be_empty_even_if_a_group_names_it_before_it_is_heard() {
        for (named, is_fenced) in [(7, false), (0, true)] {
            let mut fence = Fence::default();
            hear(&mut fence, 0, 1);
            report(&mut fence, extent(1, 0, 50));
            fence.know(named);
            assert_eq!(hear(&mut fence, named, 2), None);
            assert_eq!(report(&mut fence, extent(2, 0, 0)), is_fenced);
        }
    }

    #[test]
    fn a_copy_that_was_started_as_often_as_the_directory_itself_is_told_from_it() {
        let mut fence = Fence::default();
        hear(&mut fence, 0, 4);
        assert!(!report(&mut fence, extent(1, 10, 20)));
        hear(&mut fence, 0, 4);
        assert!(!report(&mut fence, extent(1, 10, 15)), "an earlier word");
        assert!(report(&mut fence, extent(2, 20, 20)) && fence.incarnation().is_none());
        let refusal = Some(Fenced::DuplicateStart { generation: Generation::new(0, 4), start: 1 });
        assert_eq!((hear(&mut fence, 0, 4), hear(&mut fence, 0, 5)), (refusal, None));
    }

    /// The next start on a disk with so many of this log's records. It writes `more`.
    fn restart(log: &OwnLog, id: u64, records: u64, more: u64) -> OwnLog {
        let starts = log.starts.with(extent(id, records, records));
        OwnLog { generation: Generation::new(0, id), extent: extent(id, records, records + more), starts }
    }

    /// A log of 50 records, and a peer that was told of them.
    fn reported() -> (OwnLog, Fence) {
        let empty =
            OwnLog { generation: Generation::default(), extent: extent(0, 0, 0), starts: Starts::default() };
        let (log, mut fence) = (restart(&empty, 1, 0, 50), Fence::default());
        assert_eq!(meet(&mut fence, &log), (Expectation::Met, true));
        (log, fence)
    }

    /// What the server does after an exchange of reports, and whether the peer accepts the server.
    fn meet(peer: &mut Fence, log: &OwnLog) -> (Expectation, bool) {
        let mut own = Fence::default();
        hear(peer, 0, log.generation.boots());
        let expectation = own.on_expected(peer.held, log);
        peer.on_report(own.report(log));
        (expectation, peer.incarnation().is_some())
    }

    #[test]
    fn a_rollback_is_noticed_after_any_number_of_restarts() {
        let (whole, fence) = reported();
        let mut log = restart(&whole, 2, 40, 20);
        for id in 3..STARTS_MAX as u64 + 9 {
            log = restart(&log, id, log.extent.durable, 1);
            assert_matches!(meet(&mut { fence }, &log), (Expectation::Lacks(_), false), "start {id}");
        }
        assert_eq!(log.starts.0.len(), STARTS_MAX);
    }

    #[test]
    fn the_whole_log_is_accepted_after_a_rollback_after_idle_restarts_and_without_its_starts() {
        let (whole, mut fence) = reported();
        assert_eq!(meet(&mut fence, &restart(&whole, 2, 40, 20)), (Expectation::Lacks(40), false));
        let idle = (3..2 * STARTS_MAX as u64).fold(whole.clone(), |log, id| restart(&log, id, 50, 0));
        let unlisted = restart(&OwnLog { starts: Starts::default(), ..whole }, 3, 50, 9);
        for log in [idle, unlisted] {
            assert_eq!(meet(&mut { fence }, &log), (Expectation::Confirm, true));
        }
    }
}
