//! Another program removes or moves files between any two system calls of a log.

use std::fs;
use std::path::{Path, PathBuf};

use super::tests::{FILLED, open, vote};
use super::{LogOptions, faults};
use crate::storage::Storage;

const SHORT: LogOptions = LogOptions { segment_bytes: 2048, ..FILLED };
const VOTES: u64 = 4;

/// Notes a lineage and writes several segments, with `action` before each call in turn. `check` gets the number of synced votes.
fn before_each_call(action: fn(&Path), check: impl Fn(PathBuf, u64)) {
    for call in 0.. {
        let parent = faults::scratch_directory();
        let (dir, target) = (parent.path().join("data"), parent.path().join("data"));
        let (mut log, _) = open(&dir, SHORT).unwrap();
        faults::begin();
        faults::interfere(call, move || action(&target));
        log.note_lineage(7).unwrap();
        let is_synced = |&number: &u64| {
            log.append(0, &vote(number, 1000).1);
            log.sync().is_ok()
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
fn a_log_goes_on_whenever_its_directory_is_removed() {
    before_each_call(|dir| fs::remove_dir_all(dir).unwrap(), |_, synced| assert_eq!(synced, VOTES));
}

#[test]
fn a_file_that_vanishes_while_it_is_created_is_written_again() {
    before_each_call(
        |dir| drop(fs::remove_file(dir.join("lineage.new"))),
        |dir, _| assert_eq!(super::noted_lineage(&dir), Some(7)),
    );
}

#[test]
fn a_directory_has_every_synced_record_whenever_it_is_moved() {
    before_each_call(
        |dir| fs::rename(dir, dir.with_extension("moved")).unwrap(),
        |dir, synced| assert_eq!(open(&dir.with_extension("moved"), SHORT).unwrap().1.position, synced),
    );
}
