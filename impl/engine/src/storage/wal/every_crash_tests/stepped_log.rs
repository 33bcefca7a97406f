//! The real log, with the work of its threads done on the server's: only that thread's system calls are recorded.

use std::collections::VecDeque;
use std::io;

use spec::{Record, Slot};

use super::scenario::Scenario;
use crate::handlers::payload::Payload;
use crate::state_machine::Frozen;
use crate::storage::snapshot::{Body, Content};
use crate::storage::usage::bytes_on_disk;
use crate::storage::wal::Log;
use crate::storage::{Blob, SnapshotError, Space, Storage, StorageError, Work, WrittenSnapshot};
use crate::wire::settings::Settings;

/// A snapshot is written when the server has asked this often whether it is done, so that records are synced meanwhile.
const SNAPSHOT_POLLS: u64 = 3;

pub(super) struct SteppedLog {
    log: Log,
    polls: u64,
    /// Snapshots that are begun, each with the poll at which it is written.
    waiting: VecDeque<(u64, u16, Content, Frozen)>,
    begun: u64,
    failing: &'static [u64],
    disk_bytes: Option<u64>,
}

impl SteppedLog {
    pub(super) fn new(mut log: Log, scenario: &Scenario) -> Self {
        let Scenario { failing_snapshots: failing, disk_bytes, .. } = *scenario;
        log.reuses_segments = true;
        Self { log, polls: 0, waiting: VecDeque::new(), begun: 0, failing, disk_bytes }
    }
}

#[deny(clippy::missing_trait_methods, reason = "a provided method would replace the log's own")]
impl Storage for SteppedLog {
    fn prepare_sync(&mut self) -> bool {
        true // Another thread would make the same calls in the same order, but they would not be recorded.
    }

    fn begin_sync(&mut self, overlaps: bool) -> Result<(), StorageError> {
        let Log { preallocated, dir, spares, segment, options, saves_space, .. } = &mut self.log;
        if segment.needs_successor(options) && !preallocated.is_there() && !*saves_space {
            preallocated.make(dir, options.segment_bytes, spares).unwrap();
        }
        Storage::begin_sync(&mut self.log, overlaps)
    }

    fn begin_frozen_snapshot(&mut self, group: u16, head: Content, mut state: Frozen) -> io::Result<()> {
        self.begun += 1;
        if self.failing.contains(&self.begun) {
            state = Box::new(|_| Err(io::ErrorKind::StorageFull.into()));
        }
        self.waiting.push_back((self.polls + SNAPSHOT_POLLS, group, head, state));
        Ok(())
    }

    fn end_snapshot(&mut self) -> Result<Option<WrittenSnapshot>, StorageError> {
        self.polls += 1;
        if self.waiting.front().is_some_and(|(due, ..)| *due <= self.polls) {
            let (_, group, head, state) = self.waiting.pop_front().unwrap();
            self.log.begin_frozen_snapshot(group, head, state).unwrap();
            if self.log.saves_space {
                self.log.trim()?; // On its own thread, the trim for the snapshot's record comes after the write.
            }
        }
        Storage::end_snapshot(&mut self.log)
    }

    fn begin_snapshot(&mut self, _: u16, _: Content) {
        unreachable!("no server calls this")
    }

    fn note_settings(&mut self, settings: Settings) -> Result<(), StorageError> {
        self.log.note_settings(settings)
    }

    fn trust(&self) -> Option<String> {
        self.log.trust()
    }

    fn note_trust(&mut self, text: &str) -> Result<(), StorageError> {
        self.log.note_trust(text)
    }

    fn lineage(&self) -> Option<Option<u64>> {
        self.log.lineage()
    }

    fn starts(&self) -> Vec<(u64, u64)> {
        self.log.starts()
    }

    fn note_starts(&mut self, starts: &[(u64, u64)]) -> Result<(), StorageError> {
        self.log.note_starts(starts)
    }

    fn note_lineage(&mut self, lineage: u64) -> Result<(), StorageError> {
        self.log.note_lineage(lineage)
    }

    fn append(&mut self, group: u16, record: &Record<Payload>) {
        self.log.append(group, record);
    }

    fn end_sync(&mut self, waits: bool) -> Result<bool, StorageError> {
        Storage::end_sync(&mut self.log, waits)
    }

    fn buffered_bytes(&self) -> usize {
        self.log.buffered_bytes()
    }

    fn snapshots(&self, group: u16) -> Vec<Slot> {
        self.log.snapshots(group)
    }

    fn read_snapshot(&self, group: u16, slot: Slot) -> Result<Content, SnapshotError> {
        self.log.read_snapshot(group, slot)
    }

    fn open_snapshot(&self, group: u16, slot: Slot) -> Result<Body, SnapshotError> {
        self.log.open_snapshot(group, slot)
    }

    fn scratch(&mut self) -> io::Result<Blob> {
        self.log.scratch()
    }

    fn logged_bytes(&self) -> Option<u64> {
        self.log.logged_bytes()
    }

    /// No write is refused, but the server acts as if one could be.
    fn space(&self) -> Option<Space> {
        let total = self.disk_bytes?;
        let used = bytes_on_disk(&self.log.dir);
        Some(Space::new(total.saturating_sub(used.log + used.snapshots), total))
    }

    fn save_space(&mut self, saves: bool) -> Result<(), StorageError> {
        self.log.save_space(saves)
    }

    fn check_presence(&self) -> Result<(), StorageError> {
        self.log.check_presence()
    }

    fn spawn(&mut self, work: Work) {
        self.log.spawn(work);
    }
}
