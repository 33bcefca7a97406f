//! Another program removes or moves files between any two system calls of a log.

use std::assert_matches;
use std::fs;
use std::path::{Path, PathBuf};

use super::tests::{FILLED, open, vote};
use super::{LogError, LogOptions, faults};

const SHORT: LogOptions = LogOptions { segment_bytes: 2048, ..FILLED };
const VOTES: u64 = 4;

/// Writes several segments, with `action` before each call in turn. No sync that the action precedes may succeed. `check` gets the
/// number of synced votes.
fn before_each_call(action: fn(&Path), check: impl Fn(PathBuf, u64)) {
    for call in 0.. {
        let parent = faults::scratch_directory();
        let (dir, target) = (parent.path().join("data"), parent.path().join("data"));
        let (mut log, _) = open(&dir, SHORT).unwrap();
        faults::begin();
        faults::interfere(call, move || action(&target));
        let is_synced = |&number: &u64| {
            log.append(0, &vote(number, 1000).1);
            let synced = log.sync();
            assert!(synced.is_err() || dir.exists(), "vote {number} counts after call {call}");
            synced.is_ok()
        };
        let synced = (1..=VOTES).take_while(is_synced).count();
        let calls = faults::calls().len();
        faults::begin();
        if calls <= call {
            return assert!(log.segment.number > 2, "no segment was created");
        }
        drop(log);
        check(dir, synced as u64);
    }
}

#[test]
fn no_sync_succeeds_whenever_its_directory_is_removed() {
    before_each_call(|dir| fs::remove_dir_all(dir).unwrap(), |_, synced| assert!(synced < VOTES));
}

#[test]
fn a_directory_has_every_synced_record_whenever_it_is_moved() {
    before_each_call(
        |dir| fs::rename(dir, dir.with_extension("moved")).unwrap(),
        |dir, synced| {
            let position = open(&dir.with_extension("moved"), SHORT).unwrap().1.position;
            assert!([synced, synced + 1].contains(&position), "{position} of {synced}");
        },
    );
}

#[test]
fn no_sync_succeeds_in_the_background_or_not_once_its_segment_is_replaced_by_a_copy() {
    for overlaps in [false, true] {
        let dir = faults::scratch_directory();
        let (mut log, _) = open(dir.path(), FILLED).unwrap();
        log.write_behind(|| ()).unwrap();
        let (segment, copy) = (log.segment.file.path.clone(), dir.path().join("copy"));
        fs::copy(&segment, &copy).and_then(|_| fs::rename(&copy, &segment)).unwrap();
        log.append(0, &vote(1, 10).1);
        assert_matches!(
            log.begin_sync(overlaps).and_then(|()| log.end_sync(true)),
            Err(LogError::Gone { .. })
        );
    }
}
