//! Reused segments: a power failure at any point loses nothing, and a torn write can still be told from damage.

use std::assert_matches;
use std::fs;
use std::path::Path;

use spec::{Command, Record, SessionId, Slot, Snapshot, Update};

use super::crash_tests::Disk;
use super::faults::{self, Call};
use super::format::SECTOR_BYTES;
use super::tests::{IDENTITY, open};
use super::{Damage, Log, LogError, LogOptions, replay, segment};
use crate::handlers::payload::Payload;

const OPTIONS: LogOptions = LogOptions { segment_bytes: 8192, zero_fill_bytes: 8192 };
/// Slots from snapshot to snapshot.
const EVERY: u64 = 6;

/// All values consist of the same byte, so that many sectors are written over with what they held before.
fn learnt(slot: u64) -> Record<Payload> {
    let value = Payload::from(vec![b'x'; [20, 1500, 700, 2100][usize::try_from(slot % 4).unwrap()]]);
    let update = Update { session: SessionId(Slot(1)), sequence: slot, value };
    Record::Learnt { slot: Slot(slot), command: Command::Update(update) }
}

/// Writes these slots as a server does, but preallocates on this thread. `done` receives each slot once it is durable.
fn work(dir: &Path, slots: u64, mut done: impl FnMut(u64)) -> Log {
    let (mut log, _) = open(dir, OPTIONS).unwrap();
    log.reuses_segments = true;
    for slot in 1..=slots {
        if slot.is_multiple_of(EVERY) {
            log.append(0, &Record::Snapshot(Snapshot { slot: Slot(slot - 1), ..Snapshot::default() }));
        }
        log.append(0, &learnt(slot));
        log.sync().unwrap();
        done(slot);
        if !log.preallocated.is_there() {
            log.preallocated.make(dir, OPTIONS.segment_bytes, &log.spares).unwrap();
        }
    }
    log
}

/// The last slot in a log, which must be undamaged, and hold all from its first on.
fn last_slot(dir: &Path, what: &str) -> u64 {
    let found = replay::replay(dir, IDENTITY).unwrap_or_else(|error| panic!("{what}: {error}"));
    assert!(found.damaged.is_empty(), "{what}: {:?}", found.damaged);
    let mut last = None;
    for (_, record) in &found.records {
        if let Record::Learnt { slot, .. } = record {
            assert!(*record == learnt(last.map_or(slot.0, |last| last + 1)), "{what}: slot {slot}");
            last = Some(slot.0);
        }
    }
    last.unwrap_or(0)
}

fn zeros_written(calls: &[Call]) -> usize {
    let zeros = |call: &Call| match call {
        Call::Write(_, _, bytes) if bytes.iter().all(|&byte| byte == 0) => bytes.len(),
        _ => 0,
    };
    calls.iter().map(zeros).sum()
}

#[test]
fn power_may_fail_after_any_system_call_while_segments_are_reused() {
    let home = tempfile::tempdir().unwrap();
    let mut acknowledged_by = Vec::new();
    faults::begin();
    drop(work(home.path(), 50, |_| acknowledged_by.push(faults::calls().len())));
    let calls = faults::calls();
    assert!(calls.iter().filter(|call| matches!(call, Call::Cut(..))).count() >= 3, "segments were reused");
    let (mut disk, mut torn) = (Disk::default(), 0);
    for (made, call) in (1..).zip(&calls) {
        disk.call(call);
        let acknowledged = acknowledged_by.iter().filter(|&&by| by <= made).count() as u64;
        let (dirs, what) = (disk.survivals(made as u64), format!("after call {made}"));
        for dir in &dirs {
            assert!(last_slot(dir.path(), &what) >= acknowledged, "{what}");
            let found = replay::replay(dir.path(), IDENTITY).unwrap();
            torn += usize::from(found.is_reused && found.torn.is_some());
        }
        let dir = dirs[made % dirs.len()].path();
        let slot = last_slot(dir, &what) + 1;
        let (mut log, _) = open(dir, OPTIONS).unwrap();
        log.append(0, &learnt(slot));
        log.sync().unwrap();
        assert_eq!(last_slot(dir, &what), slot, "{what}, and a start");
    }
    assert!(torn > 20, "only {torn} writes were torn in a reused segment");
}

#[test]
fn a_log_that_is_trimmed_stops_writing_zeros_and_keeps_few_spares() {
    let home = faults::scratch_directory();
    let _log = work(home.path(), 600, |slot| {
        if slot == 100 {
            faults::begin();
        }
    });
    let segments = faults::calls().iter().filter(|call| matches!(call, Call::Cut(..))).count();
    // What is left of a segment when the next write does not fit is filled again.
    assert!(segments > 60 && zeros_written(&faults::calls()) < segments * 8192 / 4, "{segments}");
    assert!(fs::read_dir(home.path()).unwrap().count() <= 10);
}

#[test]
fn unwritten_space_of_a_reused_segment_is_no_torn_write_with_direct_writes_or_without() {
    for is_direct in [true, false] {
        let home = tempfile::tempdir().unwrap();
        faults::begin();
        if !is_direct {
            faults::shorten_writes();
        }
        let mut reused = 0;
        work(home.path(), 40, |slot| {
            let found = replay::replay(home.path(), IDENTITY).unwrap();
            assert_eq!(found.torn, None, "slot {slot}");
            reused += usize::from(found.is_reused);
        });
        assert!(reused > 5);
    }
}

#[test]
fn damage_to_the_last_write_of_a_reused_segment_is_not_taken_for_a_torn_write() {
    let home = tempfile::tempdir().unwrap();
    let mut log = work(home.path(), 40, |_| {});
    let begin = loop {
        let (segment, begin) = (log.segment.number, log.segment.offset);
        let value =
            Payload::from((0..1200_u32).map(|at| (at % 251 + 1).to_le_bytes()[0]).collect::<Vec<u8>>());
        let command = Command::Update(Update { session: SessionId(Slot(1)), sequence: 99, value });
        log.append(0, &Record::Learnt { slot: Slot(99), command });
        log.sync().unwrap();
        if log.segment.number == segment {
            break usize::try_from(begin).unwrap();
        }
    };
    let (path, end) = (log.segment.file.path.clone(), usize::try_from(log.segment.offset).unwrap());
    let whole = fs::read(&path).unwrap();
    assert!(replay::replay(home.path(), IDENTITY).unwrap().is_reused);
    for at in (begin..end).step_by(7) {
        let mut bytes = whole.clone();
        bytes[at] ^= 0x10;
        fs::write(&path, bytes).unwrap();
        let found = replay::replay(home.path(), IDENTITY).unwrap();
        assert!(found.torn.is_none() && !found.damaged.is_empty(), "byte {at}");
    }
    // Without its summary, nothing says what the write held.
    let mut bytes = whole;
    bytes[(begin + 40).next_multiple_of(SECTOR_BYTES)..end].fill(0x55);
    fs::write(&path, bytes).unwrap();
    let refused = replay::replay(home.path(), IDENTITY).unwrap_err();
    assert_matches!(refused, LogError::Damaged { damage: Damage::MayBeAcknowledged, .. }, "{refused}");
}

#[test]
fn zeros_where_a_reused_segment_held_none_are_no_sign_of_a_torn_write() {
    let home = tempfile::tempdir().unwrap();
    let mut log = work(home.path(), 40, |_| {});
    // So long that it begins a segment. Its zeros lie in the second page.
    let value = Payload::from([&[b'y'; 4700][..], &[0; 1100], &[b'y'; 2100]].concat());
    let command = Command::Update(Update { session: SessionId(Slot(1)), sequence: 99, value });
    log.append(0, &Record::Learnt { slot: Slot(99), command });
    log.sync().unwrap();
    let path = &log.segment.file.path;
    let whole = fs::read(path).unwrap();
    for (range, byte) in [(300..301, b'z'), (4096..4096 + SECTOR_BYTES, 0)] {
        let mut bytes = whole.clone();
        bytes[range.clone()].fill(byte);
        fs::write(path, bytes).unwrap();
        let found = replay::replay(home.path(), IDENTITY).unwrap();
        assert!(found.is_reused && found.torn.is_none(), "damage at {range:?} passes for a torn write");
        assert_eq!(found.damaged[0].lacks, [(0, Slot(99))]);
    }
}

#[test]
fn a_log_that_was_closed_holds_only_frames_and_zeros_and_its_spares_go_at_the_next_start() {
    let home = tempfile::tempdir().unwrap();
    let log = work(home.path(), 40, |_| {});
    assert!(replay::replay(home.path(), IDENTITY).unwrap().is_reused);
    drop(log);
    for found in replay::replay(home.path(), IDENTITY).unwrap().segments {
        assert_eq!(fs::metadata(&found.path).unwrap().len(), found.end + found.zeros);
    }
    let (spare, other) =
        (segment::path_of(home.path(), 1).with_extension("spare"), home.path().join("my.spare"));
    for path in [&spare, &other] {
        fs::write(path, "x").unwrap();
    }
    open(home.path(), OPTIONS).unwrap();
    assert!(!spare.exists() && other.exists());
}
