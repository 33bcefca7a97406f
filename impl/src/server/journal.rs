//! Records on their way to the disk, and messages that wait for them.
//!
//! One sync is under way at a time, and what comes meanwhile goes with the next: that is the batching. The disk is synced only if
//! something waits for it. While it works on many records the server goes on: it takes what arrives, runs handlers, and sends what
//! need not wait. A few are written at once: to tell another thread of them and be woken by it would take as long as the sync.
//!
//! Before the first record that rests on the server's settings these are noted, so that no later start forgets them.
//!
//! A full disk says so before anything is written that counts ([`StorageError::Full`]), and still holds the records. So nothing
//! is in doubt, and to try again is safe, as it never is after a sync that failed.

use std::mem;

use spec::{LocalTime, Message, Record, ServerId, Span};

use crate::clock::millis;
use crate::payload::Payload;
use crate::settings::Settings;
use crate::storage::{Storage, StorageError};
use crate::trace::Recorder;

/// Records that wait for no message are kept in memory at most up to this number.
const UNSYNCED_RECORDS_MAX: usize = 1024;
/// The server goes on during a sync of so many records or more.
const OVERLAPPED_RECORDS_MIN: usize = 8;
/// With so many bytes for the next sync the server waits for the one that is under way: a disk that is stuck must not fill the
/// memory.
const BUFFERED_BYTES_MAX: usize = 16 << 20;
/// How often room is looked for on a disk that is full.
const TRY_EVERY: Span = millis(500);

/// A message that waits for the disk, and its group.
pub(super) type Held = (u16, ServerId, Message<Payload>);

/// The storage, what is on its way there, and what waits for that; and the server's trace, if it has one.
#[derive(Debug)]
pub(super) struct Journal<D> {
    storage: D,
    recorder: Option<Box<Recorder>>,
    /// What the server runs with, until the storage has noted it.
    unnoted: Option<Settings>,
    /// Whether a record was appended that rests on it.
    bears_settings: bool,
    /// Records that were appended since the last sync began.
    unsynced: usize,
    /// Messages that wait for these.
    held: Vec<Held>,
    under_way: Option<Sync>,
    /// An empty list, kept for its allocation.
    spare: Vec<Held>,
    /// When to look for room again, if the disk is full.
    full_until: Option<LocalTime>,
    counts: Counts,
}

/// A sync that is under way.
#[derive(Debug)]
struct Sync {
    begun: LocalTime,
    records: usize,
    /// Messages that wait for it.
    held: Vec<Held>,
}

/// What has been written since the start.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Counts {
    /// Records, durable or not.
    pub(super) records: u64,
    /// Records that are durable.
    pub(super) durable: u64,
    pub(super) syncs: u64,
}

/// What came of trying to begin a sync.
#[derive(Debug)]
pub(super) enum Begun {
    /// None is due.
    Nothing,
    /// It has begun.
    Sync,
    /// It has begun on a disk that was full.
    HasRoom,
    /// The disk is full, for this reason, if that is new.
    Full(Option<String>),
}

impl<D: Storage> Journal<D> {
    pub(super) fn new(storage: D) -> Self {
        Self {
            storage,
            recorder: None,
            unnoted: None,
            bears_settings: false,
            unsynced: 0,
            held: Vec::new(),
            under_way: None,
            spare: Vec::new(),
            full_until: None,
            counts: Counts::default(),
        }
    }

    /// Where the records go, and snapshots are.
    pub(super) fn storage(&mut self) -> &mut D {
        &mut self.storage
    }

    /// Everything is traced from now on.
    pub(super) fn begin_trace(&mut self, recorder: Recorder) {
        self.recorder = Some(Box::new(recorder));
    }

    pub(super) fn recorder(&mut self) -> Option<&mut Recorder> {
        self.recorder.as_deref_mut()
    }

    pub(super) fn counts(&self) -> Counts {
        self.counts
    }

    /// The server runs with these settings.
    pub(super) fn run_with(&mut self, settings: Settings) {
        self.unnoted = Some(settings);
    }

    /// Adds a record after those appended before.
    pub(super) fn append(&mut self, group: u16, record: &Record<Payload>) {
        self.storage.append(group, record);
        if let Some(recorder) = &mut self.recorder {
            recorder.appended(group, record);
        }
        self.bears_settings |= Settings::bear(record);
        self.unsynced += 1;
        self.counts.records += 1;
    }

    /// Whether a message that waits for every record so far has to.
    pub(super) fn holds(&self) -> bool {
        self.unsynced > 0 || self.under_way.is_some()
    }

    /// Holds a message up until every record so far is durable.
    pub(super) fn hold(&mut self, held: Held) {
        match &mut self.under_way {
            Some(sync) if self.unsynced == 0 => sync.held.push(held),
            _ => self.held.push(held),
        }
    }

    /// The messages that wait, oldest first, each with how many records must be durable besides those that are.
    pub(super) fn waiting(&self) -> impl Iterator<Item = (usize, &Held)> {
        let syncing = self.under_way.as_ref().map_or(0, |sync| sync.records);
        let sooner = self.under_way.iter().flat_map(|sync| &sync.held);
        let later = self.held.iter().map(move |held| (syncing + self.unsynced, held));
        sooner.map(move |held| (syncing, held)).chain(later)
    }

    /// Whether something waits for a sync that has not begun, though it might.
    pub(super) fn is_due(&self) -> bool {
        self.under_way.is_none() && (!self.held.is_empty() || self.unsynced > UNSYNCED_RECORDS_MAX)
    }

    fn note_settings(&mut self) -> Result<(), StorageError> {
        if let Some(settings) = self.unnoted.filter(|_| self.bears_settings) {
            self.storage.note_settings(settings)?;
            self.unnoted = None;
        }
        Ok(())
    }

    /// When room is looked for, if the disk is full as far as is known.
    pub(super) fn full_until(&self) -> Option<LocalTime> {
        self.full_until
    }

    /// Begins a sync, if one is due and there may be room for it.
    ///
    /// # Errors
    /// If the disk failed.
    pub(super) fn begin_sync(&mut self, now: LocalTime) -> Result<Begun, StorageError> {
        if !self.is_due() || self.full_until.is_some_and(|at| at > now) {
            return Ok(Begun::Nothing);
        }
        let overlaps = self.unsynced >= OVERLAPPED_RECORDS_MIN;
        match self.note_settings().and_then(|()| self.storage.begin_sync(overlaps)) {
            Err(StorageError::Full(reason)) => {
                let was_full = self.full_until.replace(now + TRY_EVERY).is_some();
                return Ok(Begun::Full((!was_full).then_some(reason)));
            }
            begun => begun?,
        }
        if let Some(recorder) = &mut self.recorder {
            recorder.sync_begun();
        }
        let held = mem::replace(&mut self.held, mem::take(&mut self.spare));
        self.under_way = Some(Sync { begun: now, records: mem::take(&mut self.unsynced), held });
        Ok(if self.full_until.take().is_some() { Begun::HasRoom } else { Begun::Sync })
    }

    /// If the sync that is under way is over: when it was begun, and what waited for it.
    ///
    /// # Errors
    /// If the disk failed.
    pub(super) fn end_sync(&mut self) -> Result<Option<(LocalTime, Vec<Held>)>, StorageError> {
        let waits = self.storage.buffered_bytes() > BUFFERED_BYTES_MAX;
        if self.under_way.is_none() || !self.storage.end_sync(waits)? {
            return Ok(None);
        }
        if let Some(recorder) = &mut self.recorder {
            recorder.sync_ended();
        }
        let Some(Sync { begun, records, held }) = self.under_way.take() else { return Ok(None) };
        self.counts.syncs += 1;
        self.counts.durable += records as u64;
        Ok(Some((begun, held)))
    }

    /// Takes back the list of what waited, for its allocation.
    pub(super) fn keep_empty(&mut self, mut held: Vec<Held>) {
        held.clear();
        self.spare = held;
    }
}

#[cfg(test)]
mod tests {
    use spec::{Command, Slot, View};

    use super::*;
    use crate::storage::snapshot::Content;
    use crate::storage::{SnapshotError, WrittenSnapshot};

    /// A disk that does everything at once.
    #[derive(Default)]
    struct Quick {
        noted: Option<Settings>,
    }

    impl Storage for Quick {
        fn note_settings(&mut self, settings: Settings) -> Result<(), StorageError> {
            self.noted = Some(settings);
            Ok(())
        }

        fn append(&mut self, _: u16, _: &Record<Payload>) {}

        fn begin_sync(&mut self, _: bool) -> Result<(), StorageError> {
            Ok(())
        }

        fn end_sync(&mut self, _: bool) -> Result<bool, StorageError> {
            Ok(true)
        }

        fn buffered_bytes(&self) -> usize {
            0
        }

        fn begin_snapshot(&mut self, _: u16, _: Content) {}

        fn end_snapshot(&mut self) -> Result<Option<WrittenSnapshot>, StorageError> {
            Ok(None)
        }

        fn snapshots(&self, _: u16) -> Vec<Slot> {
            Vec::new()
        }

        fn read_snapshot(&self, _: u16, _: Slot) -> Result<Content, SnapshotError> {
            unreachable!("there is none")
        }
    }

    fn accept(slot: u64) -> Held {
        (0, ServerId(1), Message::Accept { view: View::new(1, ServerId(1)), slot: Slot(slot) })
    }

    fn append(journal: &mut Journal<Quick>, records: usize) {
        (0..records).for_each(|_| journal.append(0, &Record::Committed(Slot(1))));
    }

    #[test]
    fn a_message_waits_for_the_sync_that_has_every_record_before_it_and_for_no_other() {
        let mut journal = Journal::new(Quick::default());
        assert!(!journal.holds() && !journal.is_due(), "nothing was appended");
        append(&mut journal, 1);
        journal.hold(accept(1));
        assert!(matches!(journal.begin_sync(LocalTime(0)), Ok(Begun::Sync)));
        journal.hold(accept(2)); // Nothing was appended since.
        append(&mut journal, 1);
        journal.hold(accept(3));
        assert!(journal.holds() && !journal.is_due(), "one sync at a time");
        let (begun, held) = journal.end_sync().unwrap().unwrap();
        assert_eq!((begun, held), (LocalTime(0), vec![accept(1), accept(2)]));
        assert!(matches!(journal.begin_sync(LocalTime(1)), Ok(Begun::Sync)));
        assert_eq!(journal.end_sync().unwrap().unwrap().1, [accept(3)]);
        assert_eq!(journal.counts().durable, 2);
    }

    #[test]
    fn records_that_nothing_waits_for_are_synced_when_they_become_many() {
        let mut journal = Journal::new(Quick::default());
        append(&mut journal, UNSYNCED_RECORDS_MAX);
        assert!(!journal.is_due());
        append(&mut journal, 1);
        assert!(journal.is_due());
    }

    #[test]
    fn settings_are_noted_with_the_first_record_that_rests_on_them_and_not_before() {
        let settings = Settings { servers: 3, phase1_quorum: 2, phase2_quorum: 2, groups: 1, sessions: 9 };
        let mut journal = Journal::new(Quick::default());
        journal.run_with(settings);
        let view = View::new(1, ServerId(1));
        let vote = Record::Vote { view, slot: Slot(1), command: Command::Open { nonce: 1 } };
        for (record, noted) in [(Record::Promise(view), None), (vote, Some(settings))] {
            journal.append(0, &record);
            journal.hold(accept(1));
            assert!(matches!(journal.begin_sync(LocalTime(0)), Ok(Begun::Sync)));
            assert_eq!(journal.storage().noted, noted, "{record:?}");
            journal.end_sync().unwrap();
        }
    }
}
