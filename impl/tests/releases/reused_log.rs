//! A log whose server was killed while it wrote over a reused segment. A server's segments are too large to record, so with
//! `RECORD_RELEASE` set the test writes small ones through the library.

use std::fs;
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::storage::wal::{Identity, Log, LogOptions};
use spec::{Command, Record, SessionId, Slot, Snapshot, Update};

use super::installation::Installation;
use super::recorded;

const IDENTITY: Identity = Identity { cluster: 1, server: 0 };
const OPTIONS: LogOptions = LogOptions { segment_bytes: 8192, zero_fill_bytes: 8192 };
const SECTOR_BYTES: usize = 512;
const SLOTS_PER_SNAPSHOT: u64 = 8;
/// The write of this slot is torn. It reaches into a new page, since a direct write fills the rest of its page with zeros.
const LAST_SLOT: u64 = 58;

fn learnt(slot: u64) -> Record<Payload> {
    let value = format!("value {slot:03} ").repeat(110).into_bytes().into();
    let update = Update { session: SessionId(Slot(1)), sequence: slot, value };
    Record::Learnt { slot: Slot(slot), command: Command::Update(update) }
}

/// The name and the bytes of the segment that is being written.
fn last_segment(directory: &Path) -> (String, Vec<u8>) {
    let names =
        fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let name = names.filter(|name| name.ends_with(".log")).max().unwrap();
    let bytes = fs::read(directory.join(&name)).unwrap();
    (name, bytes)
}

fn record(to: &Path) {
    let home = tempfile::tempdir().unwrap();
    Log::create(home.path(), IDENTITY, 0).unwrap();
    let (mut log, _) = Log::open_with(home.path(), IDENTITY, OPTIONS).unwrap();
    log.write_behind(|| ()).unwrap();
    let mut before = Vec::new();
    for slot in 1..=LAST_SLOT {
        before = last_segment(home.path()).1;
        if slot.is_multiple_of(SLOTS_PER_SNAPSHOT) {
            log.append(0, &Record::Snapshot(Snapshot { slot: Slot(slot - 1), ..Snapshot::default() }));
        }
        log.append(0, &learnt(slot));
        log.sync().unwrap();
        // Other threads trim the log and prepare the next segment, and do not say when they are done.
        sleep(Duration::from_millis(100));
    }
    fs::create_dir(to).expect("a record is written once");
    for entry in fs::read_dir(home.path()).unwrap().map(Result::unwrap).filter(|it| it.file_name() != "lock")
    {
        fs::copy(entry.path(), to.join(entry.file_name())).unwrap();
    }
    // One sector of the last write did not reach the disk, and still has what the segment held before it was reused.
    let (name, mut bytes) = last_segment(to);
    let first = bytes.iter().zip(&before).position(|(now, then)| now != then).unwrap();
    let start = (first + 1).next_multiple_of(SECTOR_BYTES);
    let sector = start..start + SECTOR_BYTES;
    assert!(first > SECTOR_BYTES, "the last write began a segment: choose another last slot");
    assert!(before[sector.clone()].iter().any(|&byte| byte != 0), "the sector has no former content");
    bytes[sector.clone()].copy_from_slice(&before[sector]);
    fs::write(to.join(name), bytes).unwrap();
}

#[test]
fn a_released_log_with_a_torn_write_in_a_reused_segment_opens_without_damage() {
    if let Ok(release) = std::env::var("RECORD_RELEASE") {
        record(&recorded::directory(&release).join("reused-log"));
    }
    for path in recorded::since("e29b85a", "reused-log") {
        assert!(last_segment(&path).1.ends_with(b"LEASESUM"), "it has the trailer of a reused segment");
        let here = Installation::of(&path);
        let (_log, opened) = Log::open_with(&here.path(""), IDENTITY, OPTIONS).unwrap();
        assert!(opened.torn.is_some() && opened.damaged.is_empty(), "{:?}", opened.damaged);
        let records: Vec<_> = opened.records.into_iter().map(|(_, record)| record).collect();
        let since_snapshot: Vec<_> =
            (LAST_SLOT - LAST_SLOT % SLOTS_PER_SNAPSHOT..LAST_SLOT).map(learnt).collect();
        assert!(records.ends_with(&since_snapshot), "{records:?}");
    }
}
