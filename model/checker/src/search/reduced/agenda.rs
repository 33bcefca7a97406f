//! The work that is left, in the order in which it is best done.
//!
//! Only state sets with the same ghost and the same classes of servers can cover each other. They form a *part*, which one thread
//! at a time works on, without locks. Parts are taken by rising [`rank`], which no step lowers. So nearly all of a part's sets are
//! known before the first is expanded, the largest can go first, and a part is forgotten once the search has passed its rank.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Condvar, Mutex, MutexGuard};

use foldhash::HashMap;

use super::antichain::Antichain;
use super::expand::Expander;
use super::sets::{StateSet, fingerprint};
use crate::scope::SERVERS_MAX;
use crate::state::{Ghost, NodeRef, Spent};

/// A part's rank, and a hash of its ghost and classes.
pub(super) type PartId = (u64, u64);

/// How far a run has come. This only orders the work: a wrong rank costs time, and changes no result.
fn rank(ghost: &Ghost, servers: &[NodeRef]) -> u64 {
    // A quorum's votes are dropped when they choose a value, and some when a disk is lost, so these events weigh more.
    const CHOSEN: usize = 16;
    const WIPED: u64 = 64;
    let server = |node: &NodeRef| {
        let Spent { elections, requests, crashes, wipes, damages, doubts, .. } = Spent::of(node);
        let promised = node.replica.durable().promised;
        let spent: u64 = [elections, requests, crashes, damages, doubts].into_iter().map(u64::from).sum();
        spent + WIPED * u64::from(wipes) + promised.number + promised.epoch.0
    };
    let votes: usize = ghost.votes.values().map(|voters| usize::from(voters.len())).sum();
    let decided = votes + CHOSEN * ghost.chosen.len() + ghost.acknowledged.len() + ghost.changes.len();
    let asked = ghost.submitted.count_ones()
        + [ghost.reads, ghost.retries, ghost.resigns].map(u32::from).iter().sum::<u32>();
    servers.iter().map(server).sum::<u64>() + decided as u64 + u64::from(asked) + ghost.visible.0
}

/// The rank and hash of each part, by its ghost and classes.
#[derive(Default)]
pub(super) struct PartIds(HashMap<(usize, [u64; SERVERS_MAX]), PartId>);

impl PartIds {
    /// The part of a set that is reached from one of rank `least`. Ranks never fall, so the search ends even if [`rank`] does.
    pub(super) fn of(&mut self, expander: &mut Expander<'_>, set: &StateSet, least: u64) -> PartId {
        let nodes = expander.example(set);
        let classes = nodes.map(|node| expander.class(node));
        let servers = &nodes[..expander.closures.len()];
        let (rank, hash) = *self
            .0
            .entry((set.ghost.0.index, classes))
            .or_insert_with(|| (rank(&set.ghost, servers), fingerprint(&(set.ghost, classes))));
        (rank.max(least), hash)
    }
}

/// A state set that was reached and not yet looked at.
#[derive(Clone, Copy)]
pub(super) struct Pending {
    pub(super) set: StateSet,
    /// The expansion that reached it.
    pub(super) parent: u32,
}

#[derive(Default)]
pub(super) struct Part {
    pub(super) pending: Vec<Pending>,
    /// The maximal sets that were expanded.
    pub(super) expanded: Antichain,
}

#[derive(Default)]
struct Parts {
    parts: BTreeMap<PartId, Part>,
    /// The parts with pending sets.
    ready: BTreeSet<PartId>,
    /// The parts that threads are working on.
    taken: BTreeSet<PartId>,
    /// How many state sets the parts hold, pending or expanded.
    held: usize,
    closed: bool,
}

#[derive(Default)]
pub(super) struct Agenda {
    parts: Mutex<Parts>,
    changed: Condvar,
}

impl Agenda {
    /// Waits for the free part of the lowest rank. `None` once all work is done, or the agenda is closed.
    pub(super) fn take(&self) -> Option<(PartId, Part)> {
        let mut all = self.lock();
        while !all.closed {
            if let Some(&id) = all.ready.iter().find(|id| !all.taken.contains(id)) {
                all.ready.remove(&id);
                all.taken.insert(id);
                let part = all.parts.remove(&id).expect("a ready part is there");
                all.held -= part.pending.len() + part.expanded.len();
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
    pub(super) fn add(&self, parts: impl Iterator<Item = (PartId, Vec<Pending>)>) -> usize {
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
    pub(super) fn give_back(&self, id: PartId, expanded: Antichain) {
        let mut all = self.lock();
        all.taken.remove(&id);
        all.held += expanded.len();
        all.parts.entry(id).or_default().expanded = expanded;
        let lowest = all.ready.first().into_iter().chain(all.taken.first()).min().map_or(u64::MAX, |id| id.0);
        while let Some(passed) = all.parts.first_entry().filter(|part| part.key().0 < lowest) {
            all.held -= passed.remove().expanded.len();
        }
        self.changed.notify_all();
    }

    /// Ends the search.
    pub(super) fn close(&self) {
        // Also called while a thread unwinds, so that the others do not wait for it.
        self.parts.lock().unwrap_or_else(std::sync::PoisonError::into_inner).closed = true;
        self.changed.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, Parts> {
        self.parts.lock().expect("no panics while held")
    }
}
