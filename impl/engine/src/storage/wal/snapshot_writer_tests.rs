//! Tests of writing snapshots and removing segments in the background.

use std::fs;
use std::path::Path;
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

#[cfg(target_os = "linux")]
use rustix::fs::{CWD, FileType, Mode, mknodat};
use spec::{Record, Slot, Snapshot};

use super::faults::{self, Call};
use super::segment::{path_of, segments_in};
use super::tests::{begin_snapshot, open, vote};
use super::{Log, LogError, LogOptions};
use crate::storage::WrittenSnapshot;
use crate::storage::snapshot::Content;
use crate::support::error::ErrorKind;

#[cfg(target_os = "linux")]
use {super::tests::PLAIN, std::fs::File, std::path::PathBuf, std::thread};

/// Timeout for the log's threads, allowing for a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Segments of a few frames.
const SMALL: LogOptions = LogOptions { segment_bytes: 2_000, zero_fill_bytes: 0 };
const GROUP: u16 = 3;

/// Starts the background threads. The returned channel signals each completion.
fn overlapping(log: &mut Log) -> Receiver<()> {
    let (wake, woken) = mpsc::channel();
    log.write_behind(move || _ = wake.send(())).unwrap();
    woken
}

fn content(slot: u64, bytes: usize) -> Content {
    let protocol = Snapshot { slot: Slot(slot), ..Snapshot::default() };
    Content { protocol, state: vec![7; bytes].into(), ..Content::default() }
}

/// Waits for the next snapshot write to complete.
fn ended(log: &mut Log, woken: &Receiver<()>) -> Result<WrittenSnapshot, LogError> {
    loop {
        if let Some(written) = log.end_snapshot()? {
            return Ok(written);
        }
        woken.recv_timeout(TIMEOUT).unwrap();
    }
}

/// Stalls the thread with a pipe in place of the snapshot file: creating it blocks until there is a reader, and the write then
/// fails.
#[cfg(target_os = "linux")]
fn stand_in_the_way(dir: &Path) -> PathBuf {
    let path = dir.join(format!("{GROUP}.unfinished"));
    mknodat(CWD, &path, FileType::Fifo, Mode::from_raw_mode(0o600), 0).unwrap();
    path
}

#[cfg(target_os = "linux")]
#[test]
fn records_are_synced_while_a_snapshot_is_being_written() {
    let dir = tempfile::tempdir().unwrap();
    let (mut log, _) = open(dir.path(), PLAIN).unwrap();
    let woken = overlapping(&mut log);
    let pipe = stand_in_the_way(dir.path());
    begin_snapshot(&mut log, GROUP, content(1, 100));
    let records: Vec<_> = (1..=20).map(|number| vote(number, 600)).collect();
    for (group, record) in &records {
        log.append(*group, record);
        log.begin_sync(true).unwrap();
        woken.recv_timeout(TIMEOUT).unwrap();
        assert!(log.end_sync(false).unwrap(), "nothing but the sync has ended");
        assert!(log.end_snapshot().unwrap().is_none(), "it is being written");
    }
    log.begin_snapshot(GROUP, content(2, 100));
    let reader = File::open(pipe).unwrap();
    let failed = ended(&mut log, &woken).unwrap();
    assert_eq!((failed.group, failed.content.slot()), (GROUP, Slot(1)));
    assert!(failed.result.unwrap_err().contains("3.unfinished"));
    let written = ended(&mut log, &woken).unwrap();
    assert_eq!((written.content.slot(), written.result), (Slot(2), Ok(())), "the next try is another one");
    drop((log, reader));
    let (log, recovery) = open(dir.path(), PLAIN).unwrap();
    assert_eq!(recovery.records, records);
    assert_eq!(log.snapshots(GROUP), [Slot(2)]);
    assert_eq!(log.read_snapshot(GROUP, Slot(2)).unwrap(), content(2, 100));
}

#[test]
fn a_log_that_is_dropped_cuts_a_frozen_state_short_and_leaves_no_snapshot_of_it() {
    let dir = tempfile::tempdir().unwrap();
    let (mut log, _) = open(dir.path(), SMALL).unwrap();
    let (_woken, (writes, is_writing)) = (overlapping(&mut log), mpsc::channel());
    let endless = move |out: &mut dyn std::io::Write| loop {
        out.write_all(&[0])?;
        _ = writes.send(());
        std::thread::sleep(Duration::from_millis(1));
    };
    log.snapshot_writer.write_frozen(GROUP, content(1, 0), Box::new(endless));
    is_writing.recv_timeout(TIMEOUT).unwrap();
    drop(log);
    assert_eq!(open(dir.path(), SMALL).unwrap().0.snapshots(GROUP), []);
}

#[cfg(target_os = "linux")]
#[test]
fn a_log_that_is_dropped_waits_until_its_thread_has_left_a_whole_snapshot_or_none() {
    let dir = tempfile::tempdir().unwrap();
    let (mut log, _) = open(dir.path(), PLAIN).unwrap();
    let _woken = overlapping(&mut log);
    let pipe = stand_in_the_way(dir.path());
    begin_snapshot(&mut log, GROUP, content(1, 100));
    thread::scope(|scope| {
        scope.spawn(|| {
            thread::sleep(Duration::from_millis(100));
            File::open(&pipe).unwrap()
        });
        drop(log);
        assert!(!pipe.exists(), "the thread has removed what it could not write");
    });
    let (mut log, _) = open(dir.path(), PLAIN).unwrap();
    let _woken = overlapping(&mut log);
    begin_snapshot(&mut log, GROUP, content(2, 8 << 20));
    drop(log);
    assert!(!dir.path().join(format!("{GROUP}.unfinished")).exists());
    // The snapshot was cut short, unless it was whole by then.
    let (log, _) = open(dir.path(), PLAIN).unwrap();
    for slot in log.snapshots(GROUP) {
        assert_eq!(log.read_snapshot(GROUP, slot).unwrap(), content(2, 8 << 20));
    }
}

/// Logs some values, writes a snapshot, waits for it, and syncs its record.
fn live(log: &mut Log, woken: &Receiver<()>, number: u64) -> Result<(), LogError> {
    for slot in number * 10..number * 10 + 10 {
        log.append(GROUP, &vote(slot, 300).1);
        log.sync()?;
    }
    begin_snapshot(log, GROUP, content(number * 10 + 9, 100));
    let written = ended(log, woken)?;
    log.append(GROUP, &Record::Snapshot(written.content.protocol));
    log.sync()
}

#[test]
fn the_owners_thread_neither_writes_a_snapshot_nor_removes_what_it_lets_go() {
    let dir = tempfile::tempdir().unwrap();
    let (mut log, _) = open(dir.path(), SMALL).unwrap();
    let woken = overlapping(&mut log);
    faults::begin();
    (1..=5).for_each(|number| live(&mut log, &woken, number).unwrap());
    let calls = faults::calls(); // This thread's calls only.
    // Jobs run in order, so once this snapshot is written, the removals are done.
    begin_snapshot(&mut log, GROUP, content(100, 100));
    ended(&mut log, &woken).unwrap();
    assert_eq!(log.snapshots(GROUP), [100, 59, 49].map(Slot), "it keeps two, and one that has no record yet");
    assert!(segments_in(dir.path()).unwrap()[0] > 3, "segments are removed");
    let name = format!("{GROUP}");
    let is_of_a_snapshot = |path: &Path| path.file_name().unwrap().to_str().unwrap().starts_with(&name);
    for call in calls {
        match call {
            Call::Remove(_) => panic!("{call:?}"),
            Call::Create(path)
            | Call::Rename(_, path)
            | Call::Cut(path, _)
            | Call::Write(path, ..)
            | Call::Sync(path) => {
                assert!(!is_of_a_snapshot(&path), "{}", path.display());
            }
            Call::SyncDirectory => {}
        }
    }
}

#[test]
fn what_the_thread_cannot_remove_is_told_and_nothing_behind_it_is_removed() {
    let dir = tempfile::tempdir().unwrap();
    let (mut log, _) = open(dir.path(), SMALL).unwrap();
    let woken = overlapping(&mut log);
    live(&mut log, &woken, 1).unwrap();
    let before = segments_in(dir.path()).unwrap();
    assert!(before.len() > 2);
    let in_the_way = path_of(dir.path(), before[0]);
    fs::remove_file(&in_the_way).unwrap();
    fs::create_dir(&in_the_way).unwrap();
    let error = (2..=3).try_for_each(|number| live(&mut log, &woken, number)).and_then(|()| {
        begin_snapshot(&mut log, GROUP, content(100, 100));
        ended(&mut log, &woken).map(drop)
    });
    let error = error.unwrap_err();
    assert_eq!((error.path(), error.kind()), (in_the_way.as_path(), ErrorKind::Disk), "{error}");
    assert!(segments_in(dir.path()).unwrap().starts_with(&before), "what is left has no gap");
}
