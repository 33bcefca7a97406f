//! Replays a log, and distinguishes a torn write from damage.
//!
//! A write begins only after the one before it was synced. So a bad frame is:
//!
//! - **damage**, if anything intact follows it other than its own write's summary, because it was then durable once;
//! - **torn**, if it belongs to the last write and is visibly unfinished: the file ends within it, or one of its sectors still
//!   holds the zeros of unwritten space. The sync never returned, so its records were never acknowledged;
//! - **damage** otherwise: it was fully written, so its records may have been acknowledged, and a server that forgot them could
//!   break its commitments.
//!
//! In a reused segment, [unwritten sectors](super::sector_sums) are turned into zeros first. Other zeros are unwritten space
//! only in the page where the write before ended.
//!
//! Only a torn frame may be removed. [`damage`](super::damage) finds the extent of damage and the records lost. Nothing here
//! changes a file, so [`super::examine`] and [`super::Log::open`] share this code.

use std::path::{Path, PathBuf};

use spec::Record;

use super::damage::{
    DamageStart, DamagedRange, ResyncPoint, body_of, end_of_chain, resync_point, whole_frame,
};
use super::direct::PAGE_BYTES;
use super::error::{Damage, LogError};
use super::format::{
    FRAME_HEADER_BYTES, FrameHeader, FrameKind, HeaderError, Position, SECTOR_BYTES, SEGMENT_HEADER_BYTES,
    SegmentHeader, VERSION, is_zero, seed,
};
use super::sector_sums::SectorSums;
use super::segment::{path_of, read, segments_in};
use super::snapshots::Marks;
use super::summary::{Summary, Totals};
use crate::handlers::payload::Payload;
use crate::storage::identity::Identity;

/// The remains of a write interrupted by a crash. It was never synced, so no message that depends on it was sent. A disk
/// that has lost a sector of the last write can leave the same bytes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TornTail {
    /// The segment.
    pub path: PathBuf,
    /// Where the segment ends now, in bytes.
    pub offset: u64,
    /// How many bytes were removed.
    pub bytes: u64,
}

/// The result of reading a segment.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SegmentSummary {
    /// The file.
    pub path: PathBuf,
    /// Its length.
    pub bytes: u64,
    /// How many records come before it.
    pub start: u64,
    /// Number of intact, correctly placed frames.
    pub frames: u64,
    /// How many records they hold.
    pub records: u64,
    /// Where they end, in bytes.
    pub end: u64,
    /// Number of trailing zeros after `end`.
    pub zeros: u64,
    /// Its condition.
    pub state: SegmentState,
}

/// The condition of a segment.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SegmentState {
    /// Intact.
    Whole,
    /// It ends with a torn write.
    Torn,
    /// Part of it is corrupt.
    Damaged,
    /// Not read, because of an earlier error.
    Unread,
}

/// The result of reading a log directory.
#[derive(Debug, Default)]
pub(super) struct Replay {
    /// Every record with its group, oldest first, with stand-ins in place of lost records.
    pub(super) records: Vec<(u16, Record<Payload>)>,
    pub(super) segments: Vec<SegmentSummary>,
    /// The disk's incarnation, according to the first segment and the summaries.
    pub(super) incarnation: u64,
    /// The position reached so far.
    pub(super) position: Position,
    /// Running totals of all records.
    pub(super) totals: Totals,
    /// The number of the last segment; 0 if there is none.
    pub(super) segment: u64,
    /// Where its next write goes, in bytes; 0 if not even its header was written.
    pub(super) end: usize,
    /// Whether its file holds an earlier segment after `end`.
    pub(super) is_reused: bool,
    /// The last write, or the header, before `end`: the only data that may not be durable yet.
    pub(super) last_write: Vec<u8>,
    /// The length of the frame of records whose summary comes next; 0 if none does.
    unsummed: usize,
    /// A torn write after `end`, which must be removed.
    pub(super) torn: Option<TornTail>,
    /// Locations of each group's snapshot records.
    pub(super) marks: Marks,
    pub(super) damaged: Vec<DamagedRange>,
    /// Damage after which no intact data has been found yet.
    lost: Option<DamageStart>,
    /// The first summary, and whether it stands in for the records before it.
    first_summary: Option<Summary>,
    begins_with_summary: bool,
}

/// Reads the whole log of `identity` in `dir`.
pub(super) fn replay(dir: &Path, identity: Identity) -> Result<Replay, LogError> {
    let mut replay = Replay::default();
    replay_into(&mut replay, dir, identity)?;
    Ok(replay)
}

/// Reads the log of `identity` in `dir`. After an error `replay` holds what can be read.
pub(super) fn replay_into(replay: &mut Replay, dir: &Path, identity: Identity) -> Result<(), LogError> {
    let segments = segments_in(dir)?;
    let first = segments.first().copied().unwrap_or(1);
    let mut expected = first;
    for &segment in &segments {
        if segment != expected {
            replay.lose(path_of(dir, expected), 0, Damage::SegmentMissing);
        }
        expected = segment + 1;
        let path = path_of(dir, segment);
        let mut bytes = read(&path)?;
        let is_former = SectorSums::split_off(&mut bytes).map(|former| {
            let seed = seed(identity, segment);
            former.blank(&mut bytes, |bytes, offset| Some(whole_frame(bytes, offset, seed)?.frame_bytes()))
        });
        replay.is_reused = is_former.is_some();
        replay.segment = segment;
        let is_last = Some(&segment) == segments.last();
        Reader {
            path,
            bytes: &bytes,
            is_former,
            identity,
            is_last,
            is_first: segment == first,
            offset: 0,
            replay,
        }
        .read()?;
    }
    if let Some(lost) = replay.lost.take() {
        return Err(lost.refusal());
    }
    replay.explain_beginning(dir, first)
}

impl Replay {
    /// Starts a damaged range here, unless one is already open.
    fn lose(&mut self, path: PathBuf, offset: u64, damage: Damage) {
        let record = self.position.records + 1;
        self.lost.get_or_insert(DamageStart { path, offset, record, damage });
    }

    /// Only records covered by a snapshot are ever trimmed. If the first segments are missing and no snapshot accounts for that,
    /// the first summary stands in for them.
    fn explain_beginning(&mut self, dir: &Path, first: u64) -> Result<(), LogError> {
        if first <= 1 || self.begins_with_summary || (self.marks.are_complete() && !self.records.is_empty()) {
            return Ok(());
        }
        let (path, damage) = (path_of(dir, first - 1), Damage::SegmentMissing);
        let lost = DamageStart { path, offset: 0, record: 1, damage };
        let Some(summary) = self.first_summary.take() else { return Err(lost.refusal()) };
        let start = self.segments.first().map_or(0, |segment| segment.start);
        self.damaged.insert(0, lost.up_to((path_of(dir, first), 0), start, Some(&summary)));
        let later = std::mem::take(&mut self.records);
        self.add_lost(&summary);
        self.records.extend(later);
        Ok(())
    }

    /// Adds stand-ins for the lost records.
    fn add_lost(&mut self, summary: &Summary) {
        self.totals.add_summary(summary);
        summary.groups.iter().for_each(|group| self.marks.note_group(group.group));
        self.records.extend(summary.stand_in());
    }
}

/// Reads one segment.
struct Reader<'a> {
    path: PathBuf,
    bytes: &'a [u8],
    /// For each sector of a reused segment, whether it still had its former content.
    is_former: Option<Vec<bool>>,
    identity: Identity,
    is_last: bool,
    is_first: bool,
    offset: usize,
    replay: &'a mut Replay,
}

/// The result of looking for a frame.
enum Found {
    Frame(FrameHeader),
    /// End of file, or preallocated zeros.
    End,
    Torn,
    Damaged(Damage),
}

/// Running counts for one segment.
#[derive(Default)]
struct Count {
    frames: u64,
    records: u64,
    is_damaged: bool,
}

impl Reader<'_> {
    fn read(mut self) -> Result<(), LogError> {
        let mut count = Count::default();
        let start = self.replay.position.records;
        let read = self.read_segment(&mut count);
        let rest = &self.bytes[self.offset..];
        self.replay.segments.push(SegmentSummary {
            bytes: self.bytes.len() as u64,
            start,
            frames: count.frames,
            records: count.records,
            end: self.offset as u64,
            zeros: rest.iter().rev().take_while(|&&byte| byte == 0).count() as u64,
            state: match (&read, &self.replay.torn) {
                (Err(_), _) => SegmentState::Damaged,
                (Ok(()), _) if count.is_damaged => SegmentState::Damaged,
                (Ok(()), Some(_)) => SegmentState::Torn,
                (Ok(()), None) => SegmentState::Whole,
            },
            path: self.path,
        });
        read
    }

    /// Reads the segment's header and its intact frames.
    fn read_segment(&mut self, count: &mut Count) -> Result<(), LogError> {
        let seed = seed(self.identity, self.replay.segment);
        match self.read_header()? {
            Header::Whole => {}
            Header::Unwritten => {
                self.cut_off();
                return Ok(());
            }
            Header::Damaged(damage) => self.lose_header(damage, count, seed),
        }
        if self.bytes.len() < SEGMENT_HEADER_BYTES {
            return Ok(());
        }
        self.end_write(SEGMENT_HEADER_BYTES, 0);
        let mut from = self.offset;
        loop {
            if self.replay.lost.is_some() {
                count.is_damaged = true;
                let Some(point) = resync_point(self.bytes, from, seed, self.replay.position) else {
                    return Ok(());
                };
                self.go_on(&point);
            }
            match self.find(seed) {
                Found::Frame(header) => self.read_frame(&header, count)?,
                Found::End => return Ok(()),
                Found::Torn => {
                    self.cut_off();
                    return Ok(());
                }
                Found::Damaged(damage) => {
                    count.is_damaged = true;
                    if !self.skip_summary(damage, seed) {
                        // An intact frame that breaks the chain is stale, or its predecessor is: do not resume there.
                        from = end_of_chain(self.bytes, self.offset, seed);
                        self.lose(damage);
                    }
                }
            }
        }
    }

    /// Reads the segment's header, and takes the log position from it if that is not yet known.
    fn read_header(&mut self) -> Result<Header, LogError> {
        match SegmentHeader::decode(self.bytes) {
            Ok(header) if header.identity != self.identity => Err(LogError::WrongIdentity {
                path: self.path.clone(),
                found: header.identity,
                expected: self.identity,
            }),
            Ok(header) if header.segment != self.replay.segment => Ok(Header::Damaged(Damage::Chain)),
            // The first segment's predecessors were trimmed, or never existed.
            Ok(header) if self.is_first => {
                let position = if header.segment == 1 { Position::default() } else { header.start };
                (self.replay.position, self.replay.incarnation) = (position, header.incarnation);
                Ok(if header.start == position { Header::Whole } else { Header::Damaged(Damage::Chain) })
            }
            Ok(header) if header.incarnation != self.replay.incarnation => Ok(Header::Damaged(Damage::Chain)),
            Ok(header) if header.start == self.replay.position || self.replay.lost.is_some() => {
                Ok(Header::Whole)
            }
            Ok(_) => Ok(Header::Damaged(Damage::Chain)),
            // Not even zeros follow a header until it is durable: a preallocated file gets its name only then.
            Err(HeaderError::Unwritten) if self.is_last && self.bytes.len() <= SEGMENT_HEADER_BYTES => {
                Ok(Header::Unwritten)
            }
            Err(HeaderError::Version(found)) => {
                Err(LogError::OtherVersion { path: self.path.clone(), found, supported: VERSION })
            }
            Err(HeaderError::Unwritten | HeaderError::Damaged) => Ok(Header::Damaged(Damage::Header)),
        }
    }

    /// Handles an unusable header. Its content can be derived from the first frame, if that continues the chain.
    fn lose_header(&mut self, damage: Damage, count: &mut Count, seed: u32) {
        count.is_damaged = true;
        let next = whole_frame(self.bytes, SEGMENT_HEADER_BYTES, seed);
        let position = &mut self.replay.position;
        if let Some(next) = next.filter(|_| self.is_first && self.replay.segment > 1) {
            (position.records, position.previous) = (next.records, next.previous);
        }
        let follows =
            |next: FrameHeader| (next.previous, next.records) == (position.previous, position.records);
        if damage == Damage::Header && self.replay.lost.is_none() && next.is_some_and(follows) {
            self.note_harmless(damage, SEGMENT_HEADER_BYTES);
        } else {
            self.lose(damage);
        }
    }

    fn lose(&mut self, damage: Damage) {
        self.replay.lose(self.path.clone(), self.offset as u64, damage);
    }

    /// Notes damage from here to `end` that loses no data.
    fn note_harmless(&mut self, damage: Damage, end: usize) {
        let records = self.replay.position.records;
        let lost =
            DamageStart { path: self.path.clone(), offset: self.offset as u64, record: records + 1, damage };
        self.replay.damaged.push(lost.up_to((self.path.clone(), end as u64), records, None));
    }

    /// Resumes after damage; the summary there stands in for the lost records.
    fn go_on(&mut self, point: &ResyncPoint) {
        let Some(lost) = self.replay.lost.take() else { return };
        let ResyncPoint { offset, first, summary } = point;
        let position = self.replay.position;
        // If no record is missing and no block is stale, only summaries are damaged.
        let is_harmless = first.records == position.records && lost.damage != Damage::Chain;
        let summary = (!is_harmless).then_some(summary);
        let end = (self.path.clone(), *offset as u64);
        self.replay.damaged.push(lost.up_to(end, first.records, summary));
        if let Some(summary) = summary {
            self.replay.begins_with_summary |= self.replay.records.is_empty();
            self.replay.add_lost(summary);
        }
        self.replay.position = Position { records: first.records, previous: first.previous, ..position };
        self.offset = *offset;
        self.replay.unsummed = 0;
        self.replay.last_write.clear(); // it ended before the damage, and is durable
    }

    /// Skips a damaged summary, if it is certain that nothing else was here: its content can be derived from the earlier records.
    /// Returns whether it was skipped.
    fn skip_summary(&mut self, damage: Damage, seed: u32) -> bool {
        let position = self.replay.position;
        // A summary follows either its records or, if the log was reopened, another summary.
        let back = self.replay.unsummed;
        let boots = if back > 0 { position.boots } else { position.boots + 1 };
        let due = self.replay.totals.summary(boots, self.replay.incarnation);
        let (frame, checksum) = due.frame(position, back, self.offset as u64, seed);
        let end = self.offset + frame.len();
        let next = whole_frame(self.bytes, end, seed);
        let is_followed =
            next.is_some_and(|next| (next.previous, next.records) == (checksum, position.records));
        // If the zeros begin within the summary, they may also have replaced later writes. A later segment would show that.
        let is_last = back > 0
            && self.bytes.get(end..).is_some_and(is_zero)
            && !(self.is_last && is_zero(&self.bytes[end - FRAME_HEADER_BYTES..end]));
        if is_followed || is_last {
            self.note_harmless(damage, end);
            self.replay.position = Position { previous: checksum, boots, ..position };
            self.end_write(frame.len(), back);
        }
        is_followed || is_last
    }

    fn find(&self, seed: u32) -> Found {
        let position = self.replay.position;
        if is_zero(&self.bytes[self.offset..]) && self.may_be_unwritten(self.offset) {
            return Found::End;
        }
        match whole_frame(self.bytes, self.offset, seed) {
            Some(header) if header.previous == position.previous && header.records == position.records => {
                return Found::Frame(header);
            }
            Some(_) => return Found::Damaged(Damage::Chain),
            None => {}
        }
        // The bad frame's end is known only if its header is intact.
        let header = FrameHeader::decode(self.bytes, self.offset, seed);
        let frame_bytes = header.map_or(FRAME_HEADER_BYTES, |header| header.frame_bytes());
        let after = self.offset.saturating_add(frame_bytes);
        if !self.is_last {
            Found::Damaged(Damage::BeforeLaterSegment)
        } else if self.header_follows(after, seed) {
            Found::Damaged(Damage::BeforeWholeRecords)
        } else if self.is_unfinished(after) {
            Found::Torn
        } else {
            Found::Damaged(Damage::MayBeAcknowledged)
        }
    }

    /// Whether another write starts at or after `from`. A header is proof enough: a write starts only once all earlier ones are
    /// durable.
    fn header_follows(&self, from: usize, seed: u32) -> bool {
        (from..self.bytes.len()).step_by(FRAME_HEADER_BYTES).any(|offset| {
            FrameHeader::decode(self.bytes, offset, seed).is_some_and(|header| {
                let is_of_this_write = header.back > 0 && header.back as usize == offset - self.offset;
                header.records >= self.replay.position.records && !is_of_this_write
            })
        })
    }

    /// Whether part of the frame that ends at `end` was never written. A frame's header (within one sector)
    /// and its padding are not zero, so its first and last sector cannot be zero once written; a sector
    /// between them can only if a value has 512 zeros in the right place.
    fn is_unfinished(&self, end: usize) -> bool {
        let is_unwritten =
            |from: usize, to: usize| is_zero(&self.bytes[from..to]) && self.may_be_unwritten(from);
        if end > self.bytes.len() || is_unwritten(end - FRAME_HEADER_BYTES, end) {
            return true;
        }
        let sector_end = |at: usize| (at + 1).next_multiple_of(SECTOR_BYTES).min(end);
        let starts = std::iter::successors(Some(self.offset), |&at| Some(sector_end(at)));
        starts.take_while(|&at| at < end).any(|at| is_unwritten(at, sector_end(at)))
    }

    /// Whether zeros at `at` may be what was there before the frame here was written. A write fills the rest of its last
    /// page with zeros; beyond that page, the trailer of a reused segment knows.
    fn may_be_unwritten(&self, at: usize) -> bool {
        let is_former = self.is_former.as_ref().and_then(|sectors| sectors.get(at / SECTOR_BYTES));
        at < self.offset.next_multiple_of(PAGE_BYTES) || is_former.is_none_or(|&is_former| is_former)
    }

    fn read_frame(&mut self, header: &FrameHeader, count: &mut Count) -> Result<(), LogError> {
        let body = body_of(self.bytes, self.offset, header);
        let read = body.and_then(|body| match header.kind {
            FrameKind::Records => self.read_records(body),
            FrameKind::Summary => self.read_summary(body),
        });
        let records = read.ok_or_else(|| self.undecodable())?;
        count.frames += 1;
        count.records += records;
        self.replay.position.records += records;
        self.replay.position.previous = header.checksum;
        self.end_write(header.frame_bytes(), header.back as usize);
        if header.kind == FrameKind::Records {
            self.replay.unsummed = header.frame_bytes();
        }
        Ok(())
    }

    /// Adds the records in a frame's body, and counts them.
    fn read_records(&mut self, mut body: &[u8]) -> Option<u64> {
        let mut count = 0;
        while !body.is_empty() {
            let ((group, record), rest) = postcard::take_from_bytes(body).ok()?;
            self.replay.totals.add(group, &record);
            self.replay.marks.note(group, &record, self.replay.segment);
            self.replay.records.push((group, record));
            body = rest;
            count += 1;
        }
        Some(count)
    }

    fn read_summary(&mut self, body: &[u8]) -> Option<u64> {
        let summary = Summary::decode(body)?;
        self.replay.position.boots = self.replay.position.boots.max(summary.boots);
        self.replay.incarnation = self.replay.incarnation.max(summary.incarnation);
        self.replay.totals.add_summary(&summary);
        self.replay.first_summary.get_or_insert(summary);
        Some(0)
    }

    /// Moves past `bytes` bytes, which belong to a write that began `back` bytes before them.
    fn end_write(&mut self, bytes: usize, back: usize) {
        let end = self.offset + bytes;
        if back == 0 {
            self.replay.last_write.clear();
        }
        self.replay.last_write.extend_from_slice(&self.bytes[self.offset..end]);
        self.replay.end = end;
        self.replay.unsummed = 0;
        self.offset = end;
    }

    /// Marks the rest of the segment as torn, not counting preallocated zeros.
    fn cut_off(&mut self) {
        let rest = &self.bytes[self.offset..];
        let bytes = rest.iter().rposition(|&byte| byte != 0).map_or(0, |last| last as u64 + 1);
        self.replay.torn = Some(TornTail { path: self.path.clone(), offset: self.offset as u64, bytes });
        self.replay.end = self.offset;
    }

    fn undecodable(&self) -> LogError {
        LogError::Damaged {
            path: self.path.clone(),
            offset: self.offset as u64,
            record: self.replay.position.records + 1,
            damage: Damage::Undecodable,
        }
    }
}

/// The condition of a segment's header.
enum Header {
    Whole,
    /// Its write was torn.
    Unwritten,
    Damaged(Damage),
}
