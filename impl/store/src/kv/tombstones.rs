//! The latest keys that were removed. A removed key has no record, so only these show that a key has come and gone again.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use spec::Slot;

/// So many are kept. A condition that is older than the removals of all of them fails, whatever its key.
pub(super) const TOMBSTONES_MAX: usize = 16_384;

/// Replicated state, from the switch on.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Tombstones {
    /// Any key may have had a revision up to this one.
    floor: Slot,
    /// The last revision of each key, and the key's checksum.
    removed: BTreeSet<(Slot, u32)>,
}

impl Tombstones {
    pub(super) fn add(&mut self, key: &[u8], revision: Slot) {
        if revision > self.floor {
            self.removed.insert((revision, crc32c::crc32c(key)));
        }
        if self.removed.len() > TOMBSTONES_MAX {
            self.floor = self.removed.pop_first().map_or(self.floor, |(oldest, _)| self.floor.max(oldest));
        }
    }

    /// Any key may have come and gone up to this revision, in an earlier release or in another group.
    pub(super) fn raise_floor(&mut self, revision: Slot) {
        self.floor = self.floor.max(revision);
    }

    /// Whether a key that is gone may have been set after this revision.
    pub(super) fn may_have_set(&self, key: &[u8], after: Slot) -> bool {
        let checksum = crc32c::crc32c(key);
        let mut later = self.removed.iter().rev().take_while(|(revision, _)| *revision > after);
        self.floor > after || later.any(|&(_, other)| other == checksum)
    }
}
