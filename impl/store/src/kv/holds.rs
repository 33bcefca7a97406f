//! Holds: a reader's request that a group refuse writes to some keys for a moment, so that a read across groups can finish.
//!
//! A read is right without them, because it checks that nothing has changed. So holds need not be locks: they exclude neither each
//! other nor reads, keys expire under them, and transactions that are prepared already go on. A writer meets one as it meets a
//! transaction that this group coordinates, and ends it in the same way if its reader has gone.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use spec::Slot;

use super::encode;

/// No change has this tag, so a release without holds answers that the update is malformed.
const TAG: u8 = 0x7D;
/// Every write is checked against each hold. A reader that gets none profits from those of the others.
const HOLDS_MAX: usize = 64;

/// The keys that a hold is about.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) enum Hold {
    Keys(BTreeSet<Vec<u8>>),
    /// Also keeps partitions from beginning to move.
    Prefix(Vec<u8>),
}

impl Hold {
    pub(super) fn encode(&self) -> Vec<u8> {
        encode(&(TAG, self))
    }

    pub(super) fn decode(update: &[u8]) -> Option<Self> {
        postcard::from_bytes(update.strip_prefix(&[TAG])?).ok()
    }

    fn covers(&self, key: &[u8]) -> bool {
        match self {
            Self::Keys(keys) => keys.contains(key),
            Self::Prefix(prefix) => key.starts_with(prefix),
        }
    }
}

/// A group's holds, each by the slot that began it.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Holds(BTreeMap<Slot, Hold>);

impl Holds {
    /// Returns false if there are too many.
    pub(super) fn add(&mut self, slot: Slot, hold: Hold) -> bool {
        let has_room = self.0.len() < HOLDS_MAX;
        if has_room {
            self.0.insert(slot, hold);
        }
        has_room
    }

    pub(super) fn remove(&mut self, slot: Slot) {
        self.0.remove(&slot);
    }

    pub(super) fn contains(&self, slot: Slot) -> bool {
        self.0.contains_key(&slot)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn slots(&self) -> impl Iterator<Item = Slot> {
        self.0.keys().copied()
    }

    /// A hold that forbids writing one of these keys.
    pub(super) fn against_write<'a>(&self, mut keys: impl Iterator<Item = &'a [u8]>) -> Option<Slot> {
        keys.find_map(|key| self.0.iter().find(|(_, hold)| hold.covers(key)).map(|(&slot, _)| slot))
    }

    /// A hold that forbids beginning a move.
    pub(super) fn against_move(&self) -> Option<Slot> {
        self.0.iter().find(|(_, hold)| matches!(hold, Hold::Prefix(_))).map(|(&slot, _)| slot)
    }
}
