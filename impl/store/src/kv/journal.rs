//! The notes that the store makes while it applies an update: with the update, they give its [effects](super::effect).
//!
//! A note repeats nothing that its update holds, so a plain put takes two bytes. Only the end of a cross-group transaction repeats
//! keys and values, because the slots that prepared it may have left the log.

use std::collections::BTreeSet;

use leasehold_transport::append;
use serde::{Deserialize, Serialize};
use spec::Slot;
use spec::shard::{GroupId, Part, TransactionId};

use super::request::{Key, Step};

/// How much of the notes' allocation is kept for the next update.
const KEPT_BYTES_MAX: usize = 4096;

/// One thing that an update did. `lives_ms` is what is left of the key's lifetime afterwards, and `number` the step's outcome.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Note<K = Key, S = Step> {
    /// The update, which is a change of one key, was carried out.
    Single {
        lives_ms: Option<u64>,
    },
    /// The update's step at this place was carried out.
    Step {
        place: usize,
        number: Option<i64>,
        lives_ms: Option<u64>,
    },
    /// A step that the update does not hold was carried out.
    Copied {
        step: S,
        number: Option<i64>,
        lives_ms: Option<u64>,
    },
    Expired(K),
    Left(K),
    Arrived {
        key: K,
        value: K,
        lives_ms: Option<u64>,
    },
    Commit(Commit),
    Regroup(Regroup),
    /// The slot's revision, if it is not the slot.
    Revision(Slot),
}

/// A note as it is written.
pub(super) type Borrowed<'a, S = ()> = Note<Key<&'a [u8]>, S>;

/// A group has carried out its part of a cross-group transaction.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Commit {
    pub(crate) id: TransactionId,
    /// At the coordinator: the other groups.
    pub(crate) others: BTreeSet<GroupId>,
    /// The groups from which partitions have arrived.
    pub(crate) sources: BTreeSet<GroupId>,
    /// Whether it moved partitions, here or elsewhere.
    pub(crate) moves: bool,
}

/// A change of the directory's list of groups.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum Regroup {
    Founded(GroupId),
    /// With the last slot of its log that changed a key.
    Removed(GroupId, Slot),
}

/// Where the steps that are being carried out come from.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub(super) enum Origin {
    /// The update, which is a transaction.
    Update,
    /// The store's state.
    #[default]
    Prepared,
    /// Another group, with their partitions.
    Move,
}

/// The notes on the update that is being applied. Between updates it notes nothing.
#[derive(Clone, Default, Debug)]
pub(super) struct Journal {
    /// They stay for the server to take, until the next update begins.
    notes: Vec<u8>,
    slot: Slot,
    is_open: bool,
    /// How many bytes of the notes no rollback undoes.
    lasting: usize,
    origin: Origin,
    /// The keys that a move has brought. They are noted at the end, because a value may come in pieces.
    arrived: Vec<Vec<u8>>,
}

/// Always equal: it is not replicated state.
impl PartialEq for Journal {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Journal {}

impl Journal {
    pub(super) fn begin(&mut self, slot: Slot, origin: Origin) {
        self.notes.clear();
        self.notes.shrink_to(KEPT_BYTES_MAX);
        (self.slot, self.is_open, self.lasting, self.origin) = (slot, true, 0, origin);
    }

    /// Keeps the notes, and makes no more.
    pub(super) fn end(&mut self) {
        self.keep();
        self.is_open = false;
    }

    /// The notes on the latest update, if that was in `slot`. A machine that wraps the store may keep some updates to itself.
    pub(super) fn latest(&self, slot: Slot) -> &[u8] {
        if self.slot == slot { &self.notes } else { &[] }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.notes.is_empty()
    }

    pub(super) fn push<S: Serialize>(&mut self, note: &Borrowed<'_, S>) {
        if self.is_open {
            append(&mut self.notes, note);
        }
    }

    /// Adds a note that holds no step.
    pub(super) fn add(&mut self, note: &Borrowed<'_>) {
        self.push(note);
    }

    /// None if no notes are being made.
    pub(super) fn origin(&self) -> Option<Origin> {
        self.is_open.then_some(self.origin)
    }

    /// Notes that a change has met a key whose time was up.
    pub(super) fn expired(&mut self, key: &[u8]) {
        self.add(&Note::Expired(Key(key)));
    }

    /// Exempts the notes so far from [`Self::roll_back`].
    pub(super) fn keep(&mut self) {
        self.lasting = self.notes.len();
    }

    pub(super) fn roll_back(&mut self) {
        self.notes.truncate(self.lasting);
    }

    /// Notes that `group` is about to carry out its part of a transaction.
    pub(super) fn commit<W>(&mut self, id: TransactionId, part: &Part<Vec<u8>, W>, group: GroupId) {
        let moves = !part.moves.is_empty();
        self.origin = if moves { Origin::Move } else { Origin::Prepared };
        if !part.freezes {
            let incoming = part.moves.values().filter(|way| way.to == group && way.from != group);
            let sources = incoming.map(|way| way.from).collect();
            self.add(&Note::Commit(Commit { id, others: part.others.clone(), sources, moves }));
        }
    }

    pub(super) fn arrived(&mut self, key: &[u8]) {
        if self.is_open && self.arrived.last().is_none_or(|last| last != key) {
            self.arrived.push(key.to_vec());
        }
    }

    pub(super) fn take_arrived(&mut self) -> Vec<Vec<u8>> {
        std::mem::take(&mut self.arrived)
    }
}
