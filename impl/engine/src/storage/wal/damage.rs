//! Damaged ranges of a log, and resynchronisation after them.
//!
//! After a damaged range, frames are found again by their checksums, which cover the cluster, server, segment and offset. Replay
//! resumes at the first unbroken chain of frames that reaches a summary. The summary replaces everything that the range held,
//! except for values.

use std::fmt;
use std::path::PathBuf;

use spec::Slot;

use super::error::grouped;
use super::error::{Damage, LogError};
use super::format::{FRAME_HEADER_BYTES, FrameHeader, FrameKind, Position};
use super::summary::Summary;

/// A corrupt range of the log. It is neither truncated nor overwritten.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DamagedRange {
    /// The segment where it begins.
    pub path: PathBuf,
    /// Where in the segment, in bytes.
    pub offset: u64,
    /// The kind of damage.
    pub damage: Damage,
    /// The segment where intact data resumes.
    pub end_path: PathBuf,
    /// Where in that segment, in bytes.
    pub end_offset: u64,
    /// The number of the first record that is lost, counted from 1 over the whole log.
    pub record: u64,
    /// Number of lost records.
    pub records: u64,
    /// For each group, the highest slot that a lost record may concern. Empty if the lost data can be derived from the rest.
    pub lacks: Vec<(u16, Slot)>,
}

impl DamagedRange {
    /// Whether its content can be derived from the rest of the log.
    #[must_use]
    pub fn is_harmless(&self) -> bool {
        self.lacks.is_empty()
    }
}

impl fmt::Display for DamagedRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "log segment {}, offset {}: ", self.path.display(), grouped(self.offset))?;
        if self.is_harmless() {
            return write!(f, "damaged, but the rest of the log implies its contents: nothing is lost");
        }
        let end = if self.end_path == self.path {
            String::new()
        } else {
            format!(" of {}", self.end_path.display())
        };
        write!(
            f,
            "record {} {}. {} records are lost, up to offset {}{end}; the promises in them are known, and the slots \
             voted on are relearnt from the other servers before this one votes",
            grouped(self.record),
            self.damage,
            grouped(self.records),
            grouped(self.end_offset)
        )
    }
}

/// The point where intact data ends.
#[derive(Clone, Debug)]
pub(super) struct DamageStart {
    pub(super) path: PathBuf,
    pub(super) offset: u64,
    pub(super) record: u64,
    pub(super) damage: Damage,
}

impl DamageStart {
    /// The error for damage with no intact data after it.
    pub(super) fn refusal(self) -> LogError {
        let Self { path, offset, record, damage } = self;
        LogError::Damaged { path, offset, record, damage }
    }

    /// Ends the range where intact data resumes, after `records` records; `summary` replaces the lost ones.
    pub(super) fn up_to(
        self,
        (end_path, end_offset): (PathBuf, u64),
        records: u64,
        summary: Option<&Summary>,
    ) -> DamagedRange {
        let groups = summary.map_or(&[][..], |summary| &summary.groups);
        DamagedRange {
            path: self.path,
            offset: self.offset,
            damage: self.damage,
            end_path,
            end_offset,
            record: self.record,
            records: (records + 1).saturating_sub(self.record),
            lacks: groups.iter().map(|group| (group.group, group.highest)).collect(),
        }
    }
}

/// The point where replay resumes after damage.
pub(super) struct ResyncPoint {
    pub(super) offset: usize,
    pub(super) first: FrameHeader,
    /// The summary at the end of the first write from here.
    pub(super) summary: Summary,
}

/// Finds the first chain of intact frames, from `offset` on and not older than `position`, that reaches a summary.
/// `seed` is the segment's.
///
/// Skips stale blocks: those written before the directory was reopened, or followed by intact frames that do not chain to them.
pub(super) fn resync_point(
    segment: &[u8],
    offset: usize,
    seed: u32,
    position: Position,
) -> Option<ResyncPoint> {
    (offset..segment.len()).step_by(FRAME_HEADER_BYTES).find_map(|offset| {
        let first = whole_frame(segment, offset, seed).filter(|frame| frame.records >= position.records)?;
        let summary =
            first_summary(segment, offset, first, seed).filter(|summary| summary.boots >= position.boots)?;
        Some(ResyncPoint { offset, first, summary })
    })
}

/// The first summary in the chain of frames that begins at `offset`, if nothing contradicts the chain.
fn first_summary(segment: &[u8], offset: usize, first: FrameHeader, seed: u32) -> Option<Summary> {
    let (mut summary, mut end) = (None, offset);
    for (offset, header) in chain(segment, offset, first, seed) {
        if header.kind == FrameKind::Summary && summary.is_none() {
            summary = Some(Summary::decode(body_of(segment, offset, &header)?)?);
        }
        end = offset + header.frame_bytes();
    }
    summary.filter(|_| whole_frame(segment, end, seed).is_none())
}

/// Where the chain of frames that begins at `offset` ends.
pub(super) fn end_of_chain(segment: &[u8], offset: usize, seed: u32) -> usize {
    let first = whole_frame(segment, offset, seed);
    let frames = first.into_iter().flat_map(|first| chain(segment, offset, first, seed));
    frames.last().map_or(offset, |(offset, last)| offset + last.frame_bytes())
}

/// The chain of frames that starts with `first`, each with its offset.
fn chain(
    segment: &[u8],
    offset: usize,
    first: FrameHeader,
    seed: u32,
) -> impl Iterator<Item = (usize, FrameHeader)> {
    std::iter::successors(Some((offset, first)), move |(offset, header)| {
        let offset = offset + header.frame_bytes();
        let next = whole_frame(segment, offset, seed)?;
        (next.previous == header.checksum).then_some((offset, next))
    })
}

/// The frame at `offset` of a segment, if its header and body are intact.
pub(super) fn whole_frame(segment: &[u8], offset: usize, seed: u32) -> Option<FrameHeader> {
    let header = FrameHeader::decode(segment, offset, seed)?;
    let padded = segment[offset..].get(FRAME_HEADER_BYTES..header.frame_bytes())?;
    (crc32c::crc32c(padded) == header.body_checksum).then_some(header)
}

/// A frame's body without the padding, if the segment holds all of it.
pub(super) fn body_of<'a>(segment: &'a [u8], offset: usize, header: &FrameHeader) -> Option<&'a [u8]> {
    segment.get(offset + FRAME_HEADER_BYTES..)?.get(..header.body_bytes as usize)
}
