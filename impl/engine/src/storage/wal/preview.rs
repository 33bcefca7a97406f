//! Looks into a data directory before its log is opened, which would change it.

use std::path::Path;

use spec::{Incarnation, Record};

use super::replay::{Replay, replay_into};
use super::snapshots::{self, snapshot_path, snapshots_in};
use crate::handlers::payload::Payload;
use crate::storage::identity::Identity;

/// The records that can be read, and the disk's incarnation. What is wrong with the log is left for its opening to report.
#[must_use]
pub fn read_log(dir: &Path, identity: Identity) -> (Vec<(u16, Record<Payload>)>, Incarnation) {
    let mut replay = Replay::default();
    let _ = replay_into(&mut replay, dir, identity);
    (replay.records, replay.incarnation)
}

/// Up to `length` bytes of the state in some group's newest intact snapshot.
#[must_use]
pub fn first_state_bytes(dir: &Path, identity: Identity, length: u64) -> Option<Vec<u8>> {
    snapshots_in(dir).ok()?.into_iter().rev().find_map(|(group, slot)| {
        let body = snapshots::open(&snapshot_path(dir, group, slot), identity, group, slot).ok()?;
        body.verify().ok()?.first_state_bytes(length).ok()
    })
}
