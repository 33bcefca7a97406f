//! When a group's keys last changed, as far as their records do not say: a removed key has none.
//!
//! All marks are revisions, and upper bounds. They are not replicated: a server that restores a snapshot takes everything to have
//! changed in the snapshot's last slot. A mark that is too high costs a reader one more round.

use spec::Slot;

/// Removed keys share this many marks.
const BUCKETS: usize = 1024;

#[derive(Clone, Debug)]
pub(super) struct Recency {
    /// The last slot applied. Unknown after a snapshot of a format that lacks it, until the next update.
    applied: Option<Slot>,
    /// Nothing is known about changes up to here.
    floor: Slot,
    any_change: Slot,
    /// The last time that a key came or went.
    key_set: Slot,
    /// The last removal in each bucket; empty before the first.
    removals: Vec<Slot>,
}

impl Default for Recency {
    fn default() -> Self {
        Self::restored(Some(Slot::NONE), Slot::NONE)
    }
}

impl Recency {
    /// That of a store which has applied the slot `applied`, with this revision.
    pub(super) fn restored(applied: Option<Slot>, revision: Slot) -> Self {
        Self { applied, floor: revision, any_change: Slot::NONE, key_set: Slot::NONE, removals: Vec::new() }
    }

    pub(super) fn applied(&self) -> Option<Slot> {
        self.applied
    }

    /// Call this before an update is applied.
    pub(super) fn begin(&mut self, slot: Slot, revision: Slot) {
        if self.applied.replace(slot).is_none() {
            self.floor = revision;
        }
    }

    pub(super) fn note_change(&mut self, revision: Slot, changes_key_set: bool) {
        self.any_change = revision;
        if changes_key_set {
            self.key_set = revision;
        }
    }

    pub(super) fn note_removal(&mut self, revision: Slot, key: &[u8]) {
        self.removals.resize(BUCKETS, Slot::NONE);
        self.removals[bucket(key)] = revision;
    }

    /// A partition has come or gone. While it was elsewhere, any of its keys may have existed.
    pub(super) fn note_move(&mut self, revision: Slot) {
        self.floor = revision;
    }

    pub(super) fn floor(&self) -> Slot {
        self.floor
    }

    pub(super) fn any_change(&self) -> Slot {
        self.any_change
    }

    pub(super) fn key_set(&self) -> Slot {
        self.key_set
    }

    pub(super) fn removal(&self, key: &[u8]) -> Slot {
        self.removals.get(bucket(key)).copied().unwrap_or(Slot::NONE)
    }
}

fn bucket(key: &[u8]) -> usize {
    // Not the low bits, which are alike in the keys of one group.
    (crc32c::crc32c(key) >> 16) as usize % BUCKETS
}

/// Always equal: it is not replicated state.
impl PartialEq for Recency {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Recency {}
