//! The storage that a simulated server uses.

use std::cell::RefCell;
use std::io;
use std::rc::Rc;

use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::state_machine::Frozen;
use leasehold_engine::storage::snapshot::{Body, Content};
use leasehold_engine::storage::{SnapshotError, Space, Storage, StorageError, Work, WrittenSnapshot};
use leasehold_engine::support::clock::millis;
use leasehold_engine::wire::settings::Settings;
use spec::{Record, Slot, Span};

use super::computer::{Hardware, STALL_MAX};
use super::space;
use crate::sim::fault::Fault;

/// How long work waits for the background thread, at most.
const HANDOVER_MAX: Span = millis(2);
/// A record's nominal size in memory: large enough that a server ends up blocking on a stuck disk.
const RECORD_BYTES: usize = 256 << 10;
/// Maximum time to write a snapshot, unless the disk is stuck.
const SNAPSHOT_TIME_MAX: Span = millis(200);

/// A computer's disk.
#[derive(Debug)]
pub struct SimDisk(pub(crate) Rc<RefCell<Hardware>>);

impl SimDisk {
    /// Writes a small file, all or nothing.
    fn note(&self, write: impl FnOnce(&mut Hardware)) -> Result<(), StorageError> {
        let mut hardware = self.0.borrow_mut();
        hardware.spend_power().then(|| write(&mut hardware)).ok_or(StorageError::Simulated)
    }
}

impl Storage for SimDisk {
    fn lineage(&self) -> Option<Option<u64>> {
        Some(self.0.borrow().lineage)
    }

    fn note_lineage(&mut self, lineage: u64) -> Result<(), StorageError> {
        self.note(|hardware| hardware.lineage = Some(lineage))
    }

    fn starts(&self) -> Vec<(u64, u64)> {
        self.0.borrow().starts.clone()
    }

    fn note_starts(&mut self, starts: &[(u64, u64)]) -> Result<(), StorageError> {
        self.note(|hardware| hardware.starts = starts.into())
    }

    fn trust(&self) -> Option<String> {
        self.0.borrow().trust.clone()
    }

    fn note_trust(&mut self, text: &str) -> Result<(), StorageError> {
        self.note(|hardware| hardware.trust = Some(text.into()))
    }

    fn note_settings(&mut self, settings: Settings) -> Result<(), StorageError> {
        let mut hardware = self.0.borrow_mut();
        let noted = *hardware.settings.get_or_insert(settings);
        assert_eq!(
            noted, settings,
            "a server runs with settings that differ from those its data was created with"
        );
        Ok(())
    }

    fn append(&mut self, group: u16, record: &Record<Payload>) {
        let mut hardware = self.0.borrow_mut();
        if hardware.spend_power() {
            hardware.written.push((group, record.clone()));
        }
    }

    /// Decides at random whether the sync runs in the background, whatever the server asks for, unless `every_sync` is set.
    fn begin_sync(&mut self, overlaps: bool) -> Result<(), StorageError> {
        let mut hardware = self.0.borrow_mut();
        if !hardware.spend_power() {
            hardware.faults.count(Fault::CutSync);
            return Err(StorageError::Simulated);
        }
        let bytes = space::bytes_of(&hardware.written);
        if bytes > hardware.free_bytes() {
            hardware.faults.count(Fault::Full);
            return Err(StorageError::Full("the simulated disk is full".into()));
        }
        if !space::has_snapshot(&hardware.written) {
            hardware.space.logged += bytes;
        }
        let longest = hardware.longest_sync();
        let (took, is_inline) = match hardware.every_sync {
            Some(Span(most)) => (Span(most - hardware.rng.up_to(Span(most / 2)).0), !overlaps),
            None => (hardware.rng.up_to(longest), hardware.rng.percent(50)),
        };
        let mut ends = (hardware.world + hardware.ahead.0 + took.0).max(hardware.hangs_until);
        if is_inline && hardware.world >= hardware.hangs_until {
            hardware.ahead = Span(hardware.ahead.0 + took.0);
            ends = hardware.world + hardware.ahead.0;
        }
        hardware.syncing = Some((hardware.written.len(), ends));
        Ok(())
    }

    fn end_sync(&mut self, waits: bool) -> Result<bool, StorageError> {
        let mut hardware = self.0.borrow_mut();
        if hardware.dead {
            return Err(StorageError::Simulated); // A disk without power completes no sync.
        }
        let Some((records, ends)) = hardware.syncing else { return Ok(true) };
        let left = Span(ends - hardware.world - hardware.ahead.0);
        if left > Span::ZERO && !waits {
            return Ok(false);
        }
        hardware.ahead = Span(hardware.ahead.0 + left.0.max(0));
        if hardware.troubled && hardware.world < hardware.refuses_until {
            hardware.crash(Fault::FailedSync);
            return Err(StorageError::Simulated);
        }
        hardware.syncing = None;
        hardware.make_durable(records);
        Ok(true)
    }

    fn buffered_bytes(&self) -> usize {
        let hardware = self.0.borrow();
        let syncing = hardware.syncing.map_or(0, |(records, _)| records);
        match hardware.every_sync {
            Some(_) => usize::try_from(space::bytes_of(&hardware.written[syncing..])).unwrap_or(usize::MAX),
            None => (hardware.written.len() - syncing) * RECORD_BYTES,
        }
    }

    fn begin_snapshot(&mut self, group: u16, mut content: Content) {
        self.0.borrow().cost.charge_pass(); // The caller has made a whole copy.
        let state = std::mem::take(&mut content.state);
        let _ = self.begin_frozen_snapshot(group, content, Box::new(move |out| out.write_all(&state.0)));
    }

    fn begin_frozen_snapshot(&mut self, group: u16, head: Content, state: Frozen) -> io::Result<()> {
        let mut hardware = self.0.borrow_mut();
        if hardware.spend_power() {
            let longest = if hardware.suffers(Fault::Stall) && hardware.stalls_in_snapshot() {
                STALL_MAX
            } else {
                hardware.snapshots.takes_at_most.unwrap_or(SNAPSHOT_TIME_MAX)
            };
            let (now, takes) = (hardware.world + hardware.ahead.0, hardware.rng.up_to(longest));
            let takes = Span(takes.0 + hardware.cost.pass().0);
            hardware.snapshots.begin(group, head, state, now, takes);
        }
        Ok(())
    }

    fn spawn(&mut self, work: Work) {
        let mut hardware = self.0.borrow_mut();
        let at = hardware.world + hardware.ahead.0 + hardware.rng.up_to(HANDOVER_MAX).0;
        if !hardware.dead {
            hardware.snapshots.spawn(work, at);
        }
    }

    fn end_snapshot(&mut self) -> Result<Option<WrittenSnapshot>, StorageError> {
        let mut hardware = self.0.borrow_mut();
        let hardware = &mut *hardware;
        let now = hardware.world + hardware.ahead.0;
        hardware.snapshots.work(now, &hardware.cost);
        if !hardware.snapshots.is_write_due(now) {
            return Ok(None);
        }
        // A snapshot is much larger than a sync, so the disk may have room for the log and none for it.
        let fails =
            hardware.suffers(Fault::Full) && hardware.rng.percent(hardware.rates.snapshot_fails_percent);
        let free = if fails { 0 } else { hardware.free_bytes() };
        hardware.may_trim |= hardware.space.is_saved;
        Ok(hardware.snapshots.end(free, &hardware.cost))
    }

    fn logged_bytes(&self) -> Option<u64> {
        Some(self.0.borrow().space.logged)
    }

    fn space(&self) -> Option<Space> {
        let hardware = self.0.borrow();
        let mut space = Space::new(hardware.free_bytes(), hardware.space.capacity);
        space.is_trimming =
            hardware.space.is_saved && hardware.may_trim || space::has_snapshot(hardware.being_synced());
        Some(space)
    }

    fn save_space(&mut self, saves: bool) -> Result<(), StorageError> {
        let mut hardware = self.0.borrow_mut();
        (hardware.space.is_saved, hardware.may_trim) = (saves, true);
        Ok(())
    }

    fn snapshots(&self, group: u16) -> Vec<Slot> {
        self.0.borrow().snapshots.slots(group)
    }

    fn read_snapshot(&self, group: u16, slot: Slot) -> Result<Content, SnapshotError> {
        self.0.borrow().cost.charge_pass();
        self.0.borrow().snapshots.read(group, slot)
    }

    fn open_snapshot(&self, group: u16, slot: Slot) -> Result<Body, SnapshotError> {
        Ok(self.0.borrow().snapshots.open(group, slot))
    }
}
