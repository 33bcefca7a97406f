//! One thread of the reduced search: it takes a part from the agenda, and expands its state sets until none is left.

use std::collections::BinaryHeap;
use std::sync::atomic::Ordering;

use foldhash::{HashMap, HashSet};

use super::agenda::{Agenda, Part, PartId, PartIds, Pending};
use super::expand::Expander;
use super::inspect::{Inspector, probe_with_others};
use super::rows::Rows;
use super::sets::{StateSet, fingerprint};
use super::{DEPTH_MAX, Link, Search, candidates};

/// A thread reports its counts and successors, and looks at the limits, after so many expansions.
const BATCH: usize = 256;

pub(super) struct Worker<'a> {
    search: &'a Search<'a>,
    pub(super) expander: Expander<'a>,
    inspector: Inspector,
    /// Successors in other parts, not yet handed to the agenda.
    outgoing: HashMap<PartId, Vec<Pending>>,
    /// The fingerprints of the sets that were met during the work on the present part.
    met: HashSet<u64>,
    parts: PartIds,
    successors: Vec<StateSet>,
    transitions: usize,
    expanded: usize,
    /// Whether a probe that looks at other servers is still to be reached.
    probing: bool,
}

/// Closes the agenda if its thread panics.
struct CloseOnPanic<'a>(&'a Agenda);

impl Drop for CloseOnPanic<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.0.close();
        }
    }
}

impl<'a> Worker<'a> {
    pub(super) fn new(search: &'a Search<'a>) -> Self {
        Self {
            search,
            expander: Expander::new(Rows::new(search.system, &search.sets), candidates(search.system)),
            inspector: Inspector::default(),
            outgoing: HashMap::default(),
            met: HashSet::default(),
            parts: PartIds::default(),
            successors: Vec::new(),
            transitions: 0,
            expanded: 0,
            probing: true,
        }
    }

    pub(super) fn run(&mut self) {
        let agenda = &self.search.agenda;
        let _guard = CloseOnPanic(agenda);
        while let Some((id, mut part)) = agenda.take() {
            self.probing = self.probing && self.search.system.awaits_probe_of_others();
            self.exhaust(id, &mut part);
            self.hand_over(&part);
            agenda.give_back(id, part.expanded);
        }
    }

    /// Expands the pending sets of a part, and their successors within it. The largest go first, as they may cover the others.
    fn exhaust(&mut self, id: PartId, part: &mut Part) {
        let sets = &self.search.sets;
        let servers = usize::from(self.search.system.scope.servers);
        let size = |set: &StateSet| set.size(sets, servers);
        self.met = HashSet::default();
        part.pending.retain(|pending| self.met.insert(fingerprint(&pending.set)));
        let mut queue: BinaryHeap<_> =
            part.pending.iter().enumerate().map(|(at, it)| (size(&it.set), at)).collect();
        while let Some((_, at)) = queue.pop().filter(|_| self.search.end.get().is_none()) {
            let pending = part.pending[at];
            if part.expanded.covers(sets, &pending.set) {
                continue;
            }
            let is_shallow = self.search.depth.load(Ordering::Relaxed) < DEPTH_MAX;
            let Some(set) = self
                .expander
                .saturate(pending.set)
                .filter(|_| is_shallow && !self.search.system.has_overgrown())
            else {
                return self.search.give_up();
            };
            part.expanded.insert(sets, &set);
            let parent = self.expand(&pending, &set);
            for at in 0..self.successors.len() {
                let next = Pending { set: self.successors[at], parent };
                if !self.met.insert(fingerprint(&next.set)) {
                    continue;
                }
                match self.part_of(&next.set, id.0) {
                    same if same == id => {
                        queue.push((size(&next.set), part.pending.len()));
                        part.pending.push(next);
                    }
                    other => self.outgoing.entry(other).or_default().push(next),
                }
            }
            if self.expanded >= BATCH {
                self.hand_over(part);
            }
        }
    }

    /// Checks a saturated set and lists its successors. Returns its link.
    fn expand(&mut self, pending: &Pending, set: &StateSet) -> u32 {
        let Search { system, links, options, .. } = self.search;
        let depth = links.get(pending.parent as usize).map_or(0, |parent| parent.depth) + 1;
        let link = links.push(Link { fingerprint: fingerprint(&pending.set), parent: pending.parent, depth });
        let link = u32::try_from(link).expect("there are fewer than 2^32 expansions");
        if depth as usize > self.search.depth.load(Ordering::Relaxed) {
            self.search.depth.fetch_max(depth as usize, Ordering::Relaxed);
        }
        if let Some(visit) = options.visit {
            visit(
                set.ghost,
                &self.expander.closures.iter().map(|closure| &closure.nodes[..]).collect::<Vec<_>>(),
            );
        }
        if self.probing {
            probe_with_others(system, &self.expander, self.expander.example(set), set.ghost);
        }
        self.inspector.inspect(&mut self.expander, set);
        self.inspector.violations.drain(..).for_each(|violation| self.search.report(link, violation));
        self.successors.clear();
        self.expander.successors(set, &mut |_, next| self.successors.push(next));
        self.transitions += self.successors.len();
        self.expanded += 1;
        link
    }

    /// The part of a set that is reached from one of rank `least`.
    pub(super) fn part_of(&mut self, set: &StateSet, least: u64) -> PartId {
        self.parts.of(&mut self.expander, set, least)
    }

    /// Publishes counts and successors, and ends the search at a limit.
    fn hand_over(&mut self, part: &Part) {
        let Search { system, agenda, progress, sets, links, limits, peak_bytes, .. } = self.search;
        progress.transitions.fetch_add(std::mem::take(&mut self.transitions), Ordering::Relaxed);
        progress.distinct.fetch_add(std::mem::take(&mut self.expanded), Ordering::Relaxed);
        let held = agenda.add(self.outgoing.drain()) + part.pending.len() + part.expanded.len();
        let bytes =
            held * size_of::<Pending>() + sets.bytes() + system.bytes() + links.count() * size_of::<Link>();
        peak_bytes.fetch_max(bytes, Ordering::Relaxed);
        if let Some(end) = limits.reached(bytes) {
            self.search.finish(end);
        }
    }
}
