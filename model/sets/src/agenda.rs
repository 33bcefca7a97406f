//! The work that is left, in the order in which it is best done.
//!
//! Parts are taken in the order of their [ids](PartId), and one thread at a time works on a part, without locks. So nearly all of a
//! part's sets are known before the first is expanded, and the largest can go first.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Condvar, Mutex, MutexGuard};

use crate::antichain::Antichain;
use crate::layout::Layout;
use crate::protocol::PartId;
use crate::sets::StateSet;

/// A state set that was reached and not yet looked at.
pub(crate) struct Pending<L: Layout> {
    pub(crate) set: StateSet<L>,
    /// The expansion that reached it.
    pub(crate) parent: u32,
}

#[derive(Default)]
pub(crate) struct Part<L: Layout> {
    pub(crate) pending: Vec<Pending<L>>,
    /// The maximal sets that were expanded.
    pub(crate) expanded: Antichain<L>,
}

#[derive(Default)]
struct Parts<L: Layout> {
    parts: BTreeMap<PartId, Part<L>>,
    /// The parts with pending sets.
    ready: BTreeSet<PartId>,
    /// The parts that threads are working on.
    taken: BTreeSet<PartId>,
    /// How many state sets the parts hold, pending or expanded.
    held: usize,
    closed: bool,
}

#[derive(Default)]
pub(crate) struct Agenda<L: Layout> {
    parts: Mutex<Parts<L>>,
    changed: Condvar,
}

impl<L: Layout> Agenda<L> {
    /// Waits for the free part of the lowest rank. `None` once all work is done, or the agenda is closed.
    pub(crate) fn take(&self) -> Option<(PartId, Part<L>)> {
        let mut all = self.lock();
        while !all.closed {
            if let Some(&id) = all.ready.iter().find(|id| !all.taken.contains(id)) {
                all.ready.remove(&id);
                all.taken.insert(id);
                let part = all.parts.remove(&id).expect("a ready part is there");
                all.held -= part.pending.len() + part.expanded.sets().len();
                return Some((id, part));
            }
            if all.taken.is_empty() {
                break;
            }
            all = self.changed.wait(all).expect("no panics while held");
        }
        None
    }

    /// Adds sets to a part. Returns how many sets the agenda holds.
    pub(crate) fn add(&self, parts: impl Iterator<Item = (PartId, Vec<Pending<L>>)>) -> usize {
        let mut all = self.lock();
        for (id, mut pending) in parts {
            all.held += pending.len();
            all.ready.insert(id);
            all.parts.entry(id).or_default().pending.append(&mut pending);
        }
        self.changed.notify_all();
        all.held
    }

    /// Takes back a part that has no pending sets left, and forgets those that the search has passed.
    pub(crate) fn give_back(&self, id: PartId, expanded: Antichain<L>) {
        let mut all = self.lock();
        all.taken.remove(&id);
        all.held += expanded.sets().len();
        all.parts.entry(id).or_default().expanded = expanded;
        let lowest =
            all.ready.first().into_iter().chain(all.taken.first()).min().map_or(u64::MAX, |id| id.rank);
        while let Some(passed) = all.parts.first_entry().filter(|part| part.key().rank < lowest) {
            all.held -= passed.remove().expanded.sets().len();
        }
        self.changed.notify_all();
    }

    /// Ends the search.
    pub(crate) fn close(&self) {
        // Also called while a thread unwinds, so that the others do not wait for it.
        self.parts.lock().unwrap_or_else(std::sync::PoisonError::into_inner).closed = true;
        self.changed.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, Parts<L>> {
        self.parts.lock().expect("no panics while held")
    }
}
