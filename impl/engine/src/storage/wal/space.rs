//! How the log takes room on its disk, and gives it back.

use std::sync::mpsc::{self, Receiver};
use std::{io, mem};

use super::Log;
use super::error::LogError;
use super::format::{SEGMENT_HEADER_BYTES, SegmentHeader};
use super::preallocation::{self, Preallocated};
use super::segment::Segment;
use crate::storage::{Space, Storage};

/// How far zeros are written ahead while the log saves space.
const SAVING_FILL_BYTES: u64 = 64 << 10;

/// Whether freeing space would help, which it does not against a limit on the size of a file.
pub(super) fn is_lack_of_space(error: &LogError) -> bool {
    matches!(error, LogError::NoRoom { source, .. } if source.kind() != io::ErrorKind::FileTooLarge)
}

/// Whether somebody has removed a file, or the directory, while the log was creating that file.
fn has_vanished(error: &LogError) -> bool {
    matches!(error, LogError::Disk { source, .. } if source.kind() == io::ErrorKind::NotFound)
}

/// More than a write's padding and summary usually take.
const SUMMARY_ROOM_BYTES: usize = 16 << 10;

/// A segment that another thread makes, since that takes up to three syncs.
#[derive(Debug)]
pub(super) struct NextSegment {
    made: Receiver<Result<Segment, LogError>>,
    ended: Option<Result<Segment, LogError>>,
}

impl Log {
    pub(super) fn look_at_space(&self) -> Option<Space> {
        let (available, total) =
            crate::support::platform::disk_bytes(&self.dir).filter(|&(_, total)| total > 0)?;
        // A user's quota shows only in a refusal.
        let free = if self.is_refused { 0 } else { available };
        let is_trimming = self.trims || self.snapshot_writer.is_trimming();
        Some(Space { free, total, is_trimming })
    }

    pub(super) fn set_saving(&mut self, saves: bool) -> Result<(), LogError> {
        self.saves_space = saves;
        if !saves {
            return Ok(());
        }
        self.check_name()?;
        self.preallocated = Preallocated::None;
        let _ = preallocation::remove_left(&self.dir); // If this fails, the next start removes it.
        // Not left to the trim, which may wait behind the very snapshot that needs their room.
        let spares = self.spares.clone();
        self.spawn(Box::new(move || spares.keep(0)));
        self.trims = true;
        if self.is_writing { Ok(()) } else { self.end_sync(true).map(drop) }
    }

    /// Removes what no start needs. All records whose write has begun must be durable.
    pub(super) fn trim(&mut self) -> Result<(), LogError> {
        if self.saves_space {
            self.segment.cut_off_tail().inspect_err(|_| self.is_poisoned = true)?;
        }
        self.snapshot_writer.trim(self.marks.clone(), self.saves_space)
    }

    pub(super) fn preallocate_if_due(&mut self) {
        let is_due = self.writer.is_some() && self.segment.needs_successor(&self.options);
        if !is_due || self.saves_space || !matches!(self.preallocated, Preallocated::None) {
            return;
        }
        let bytes = self.options.segment_bytes;
        // The open segment may still have to grow too.
        let has_room = self.space().is_none_or(|space| space.free / 2 >= bytes);
        self.preallocated = match has_room && self.check_name().is_ok() {
            true => Preallocated::begin(&self.dir, bytes, self.segment.successor_zeros(), &self.spares),
            false => Preallocated::Failed,
        };
    }

    /// Notes whether a write of so many bytes must go to a new segment.
    fn note_rolling_over(&mut self, bytes: usize) {
        // It stays due after a failure, which may have left the next segment's file.
        self.rolls_over |= self.segment.is_full(bytes, &self.options);
        let has_frames = self.segment.offset > SEGMENT_HEADER_BYTES as u64;
        // Writing zeros here would hold up the server's thread, and with it every client.
        self.rolls_over |= has_frames && self.segment.must_grow(bytes) && self.preallocated.is_there();
        // Only whole segments are trimmed, so a snapshot's record begins one.
        self.rolls_over |= self.saves_space && has_frames && !self.buffered_snapshots.is_empty();
    }

    /// Has the background writer make the next segment, if the buffered records need one. Returns false until it has.
    pub(super) fn roll_over_ahead(&mut self) -> bool {
        if self.next_segment.is_none() && self.writer.is_some() && !self.is_writing && !self.is_poisoned {
            self.note_rolling_over(self.frame.len() + SUMMARY_ROOM_BYTES);
            if self.rolls_over && self.check_name().is_ok() {
                let (make, (tell, made)) = (self.rolling_over(), mpsc::channel());
                self.writer.as_ref().expect("it was there").spawn(Box::new(move || _ = tell.send(make())));
                self.next_segment = Some(NextSegment { made, ended: None });
            }
        }
        self.next_segment.as_mut().is_none_or(|NextSegment { made, ended }| {
            *ended = ended.take().or_else(|| made.try_recv().ok());
            ended.is_some()
        })
    }

    /// Waits for the segment that the background writer makes, if it does, and goes on in that.
    pub(super) fn end_rolling_over(&mut self) -> Result<(), LogError> {
        let Some(NextSegment { made, ended }) = self.next_segment.take() else { return Ok(()) };
        match ended.unwrap_or_else(|| made.recv().expect("the log's thread does not panic")) {
            Ok(next) => self.go_on_in(next),
            Err(error) if has_vanished(&error) => return Ok(()), // The caller's own attempt finds out why.
            Err(error) => return Err(error),
        }
        // More was buffered meanwhile.
        if self.fits_a_segment() { Ok(()) } else { self.segment.cut_off_remains() }
    }

    /// Rolls over to the next segment if that is due, and ensures that the write will not extend the file.
    pub(super) fn make_room(&mut self) -> Result<(), LogError> {
        let (bytes, mut options) = (self.frame.len(), self.options);
        self.end_rolling_over()?;
        self.note_rolling_over(bytes);
        if self.saves_space {
            options.zero_fill_bytes = options.zero_fill_bytes.min(SAVING_FILL_BYTES);
        }
        if self.rolls_over {
            self.roll_over()
                .or_else(|error| if has_vanished(&error) { self.roll_over() } else { Err(error) })?;
        }
        self.segment.fill_ahead(bytes, &options)
    }

    /// A longer write would run into a reused file's trailer.
    fn fits_a_segment(&self) -> bool {
        (SEGMENT_HEADER_BYTES + self.frame.len()) as u64 <= self.options.segment_bytes
    }

    fn roll_over(&mut self) -> Result<(), LogError> {
        self.check_name()?;
        self.segment.cut_off_remains()?;
        self.rolling_over()().map(|next| self.go_on_in(next))
    }

    /// The work that closes this segment and makes the next.
    fn rolling_over(&mut self) -> impl FnOnce() -> Result<Segment, LogError> + use<> {
        let header = SegmentHeader {
            identity: self.identity,
            incarnation: self.incarnation,
            segment: self.segment.number + 1,
            start: self.position,
        };
        let (close, dir) = (self.segment.closing(), self.dir.clone());
        let file = self.fits_a_segment().then(|| self.preallocated.take()).flatten();
        move || {
            close()?;
            file.map_or_else(|| Segment::create(&dir, &header), |file| Segment::adopt(&dir, &header, file))
        }
    }

    fn go_on_in(&mut self, next: Segment) {
        let closed = mem::replace(&mut self.segment, next);
        if let Some(sums) = closed.into_sums().filter(|_| self.reuses_segments && !self.saves_space) {
            self.spares.note_closed(self.segment.number - 1, sums);
        }
        self.rolls_over = false;
    }
}
