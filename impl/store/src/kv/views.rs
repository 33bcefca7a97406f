//! Earlier states of a group, which a server keeps so that a reader can page through one moment while writes go on.
//!
//! A view shares all that has not changed with the store. It is not replicated, and may be dropped at any time: its reader is told.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};

use spec::Slot;

use super::records::Records;

/// A view is dropped once it may keep this much alive that the store no longer needs.
const REPLACED_BYTES_MAX: u64 = 64 << 20;
/// About what a change copies beside the record: its leaf, and the path there.
const COPIED_BYTES: u64 = 2048;
const VIEWS_MAX: usize = 128;

/// A group's keys at one moment.
#[derive(Clone, Debug)]
pub(super) struct View {
    pub(super) records: Records,
    /// The store's clock, and the slot of its last tick.
    pub(super) clock: (u64, Slot),
    /// The lowest revision.
    pub(super) since: Slot,
    /// Whether a key is gone as soon as its time is up. If not, it stays until a tick removes it.
    pub(super) is_strict: bool,
}

#[derive(Debug)]
struct Kept {
    stamp: Slot,
    view: View,
    /// What [`Views::replaced`] was at that moment.
    replaced: u64,
    is_read: bool,
}

#[derive(Default, Debug)]
pub(super) struct Views {
    /// Oldest first. Queries add to them, and have only a shared reference.
    kept: Mutex<VecDeque<Kept>>,
    /// The size of all that changes have replaced.
    replaced: u64,
}

impl Views {
    /// Keeps the present state, which has this stamp.
    pub(super) fn keep(&self, stamp: Slot, view: impl FnOnce() -> View) {
        let mut kept = self.lock();
        if kept.back().is_some_and(|last| last.stamp == stamp) {
            return;
        }
        if kept.len() == VIEWS_MAX {
            // A reader that seeks a quiet moment leaves many views unread, and must not push out those that are in use.
            let unread = kept.iter().take(VIEWS_MAX / 2).position(|it| !it.is_read);
            kept.remove(unread.unwrap_or(0));
        }
        kept.push_back(Kept { stamp, view: view(), replaced: self.replaced, is_read: false });
    }

    pub(super) fn get(&self, stamp: Slot) -> Option<View> {
        let mut kept = self.lock();
        let found = kept.iter_mut().find(|it| it.stamp == stamp)?;
        found.is_read = true;
        Some(found.view.clone())
    }

    /// Call this for each change of a key whose record had this many bytes.
    pub(super) fn note_change(&mut self, bytes: usize) {
        self.replaced += bytes as u64 + COPIED_BYTES;
        let kept = self.kept.get_mut().unwrap_or_else(PoisonError::into_inner);
        while kept.front().is_some_and(|oldest| self.replaced - oldest.replaced > REPLACED_BYTES_MAX) {
            kept.pop_front();
        }
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<Kept>> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A copy of a store has no readers.
impl Clone for Views {
    fn clone(&self) -> Self {
        Self::default()
    }
}

/// Always equal: they are not replicated state.
impl PartialEq for Views {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Views {}
