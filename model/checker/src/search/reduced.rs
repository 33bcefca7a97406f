//! The reduced search: it covers every state that the plain search reaches, and visits sets of them.
//!
//! Servers meet only in the network, in the ghost and in the scope's bounds. Between such meetings each runs by itself, so a
//! [`StateSet`] keeps a set of local states for each server and stands for all their combinations (decoupled search, Gnad and
//! Hoffmann 2018). Three reductions work on it, each argued in `model/README.md`:
//!
//! - **Postponed silent steps** ([`closure`]): a step that no other server can notice is not interleaved with theirs.
//! - **Subsumption** ([`antichain`]): a set is skipped if another has its states and more messages.
//! - **Fixed candidates** ([`candidates`]): of interchangeable servers, only the first few stand for election.
//!
//! [`expand`] computes successors from the [`rows`] of local transitions, [`inspect`] checks the properties, the [`agenda`] orders
//! the work and shares it among threads, and [`trace`] turns a violation into a run.

mod agenda;
mod antichain;
mod closure;
mod expand;
mod inspect;
mod messages;
mod rows;
mod sets;
mod trace;

use std::collections::BinaryHeap;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Mutex, OnceLock};

use foldhash::{HashMap, HashSet};

use crate::scope::SERVERS_MAX;
use crate::search::engine::{End, Found, Limits, Progress};
use crate::search::shorten;
use crate::state::{GhostRef, NodeRef};
use crate::system::{Action, System};
use agenda::{Agenda, Part, PartId, Pending, rank};
use expand::Expander;
use inspect::{Inspector, Violation, probe_with_others};
use rows::Rows;
use sets::{Sets, StateSet, fingerprint};

/// Is shown a state set: its ghost, and the states of each server.
pub type Visit<'a> = &'a (dyn Fn(GhostRef, &[&[NodeRef]]) + Sync);

/// How to search.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Options<'a> {
    /// Whether the first violation ends the search.
    pub first: bool,
    /// After a violation the plain search may take this much memory to find a shortest run.
    pub plain_bytes_max: usize,
    /// Is shown each state set that is expanded.
    pub visit: Option<Visit<'a>>,
}

impl Default for Options<'_> {
    fn default() -> Self {
        // Two to three million states, which take a few seconds.
        Self { first: false, plain_bytes_max: 96 << 20, visit: None }
    }
}

/// The parent of the first state set.
const NO_PARENT: u32 = u32::MAX;

/// A thread reports its counts and successors, and looks at the limits, after so many expansions.
const BATCH: usize = 256;

/// How many servers stand for election. With `k` views at most `k` servers do, and where servers are interchangeable every run
/// is, but for their names, one in which these are the first `k`.
pub fn candidates(system: &System) -> u8 {
    let scope = &system.scope;
    let interchangeable = system.reduces().1 && scope.cut.is_none() && !scope.begun;
    if interchangeable { scope.views.min(scope.servers) } else { scope.servers }
}

/// Explores a system.
///
/// In the result, `distinct` counts the state sets that were expanded, `transitions` their successors, and `depth` the longest
/// chain of them. With one thread these are the same in every run. If it ends as [`End::Broken`] without a run, a violation was
/// found that no run of single states shows.
pub fn search(
    system: &System,
    limits: &Limits<'_>,
    options: Options<'_>,
    progress: &Progress,
) -> Found<System> {
    let search = Search {
        system,
        limits,
        options,
        progress,
        sets: Sets::default(),
        agenda: Agenda::default(),
        links: boxcar::Vec::new(),
        violated: AtomicU64::new(0),
        violations: Mutex::default(),
        end: OnceLock::new(),
        depth: AtomicUsize::new(0),
        peak_bytes: AtomicUsize::new(0),
    };
    let mut worker = Worker::new(&search);
    let start = worker.expander.singleton(&system.initial_state());
    progress.transitions.store(1, Ordering::Relaxed);
    progress.distinct.store(0, Ordering::Relaxed);
    let part = worker.part_of(&start, 0);
    search.agenda.add(std::iter::once((part, vec![Pending { set: start, parent: NO_PARENT }])));
    if let Some(end) = limits.reached(0) {
        search.finish(end);
    }
    std::thread::scope(|threads| {
        (1..limits.threads).for_each(|_| drop(threads.spawn(|| Worker::new(&search).run())));
        worker.run();
    });
    let traced = search.traced(&mut worker.expander, start);
    let plain = Limits { threads: 1, memory_bytes: Some(options.plain_bytes_max), ..*limits };
    let (violated, broken) = (traced.len(), shorten::runs(system, traced, &plain));
    let end = search.end.get().copied().unwrap_or(End::Exhausted);
    Found {
        end: if violated > 0 && broken.is_empty() { End::Broken } else { end },
        transitions: progress.transitions.load(Ordering::Relaxed),
        distinct: search.links.count(),
        depth: search.depth.load(Ordering::Relaxed),
        peak_bytes: search.peak_bytes.load(Ordering::Relaxed),
        broken,
    }
}

/// How an expanded state set was reached.
struct Link {
    /// The fingerprint of the set before it was saturated.
    fingerprint: u64,
    parent: u32,
    depth: u32,
}

/// What the threads share.
struct Search<'a> {
    system: &'a System,
    limits: &'a Limits<'a>,
    options: Options<'a>,
    progress: &'a Progress,
    sets: Sets,
    agenda: Agenda,
    links: boxcar::Vec<Link>,
    /// The properties that were violated so far, as bits.
    violated: AtomicU64,
    /// The first violation of each, with the link of its state set.
    violations: Mutex<Vec<(u32, Violation)>>,
    end: OnceLock<End>,
    depth: AtomicUsize,
    peak_bytes: AtomicUsize,
}

impl Search<'_> {
    fn finish(&self, end: End) {
        _ = self.end.set(end);
        self.agenda.close();
    }

    /// Keeps a violation of properties that held so far, and ends the search if it has found what it looks for.
    fn report(&self, link: u32, violation: Violation) {
        let properties =
            violation.properties & !self.violated.fetch_or(violation.properties, Ordering::Relaxed);
        if properties == 0 {
            return;
        }
        self.violations
            .lock()
            .expect("no panics while held")
            .push((link, Violation { properties, ..violation }));
        let wanted = self.limits.until_broken;
        if self.options.first || (wanted != 0 && self.violated.load(Ordering::Relaxed) & wanted == wanted) {
            self.finish(End::Broken);
        }
    }

    /// For each violated property, its bit and the actions that lead to the violation.
    fn traced(&self, expander: &mut Expander<'_>, start: StateSet) -> Vec<(u32, Vec<Action>)> {
        let mut traced = Vec::new();
        for (link, violation) in self.violations.lock().expect("no panics while held").iter() {
            let parent = |link: &&Link| (link.parent != NO_PARENT).then(|| &self.links[link.parent as usize]);
            let links = std::iter::successors(Some(&self.links[*link as usize]), parent);
            let mut chain: Vec<_> = links.map(|link| link.fingerprint).collect();
            chain.reverse();
            let actions = trace::actions(expander, start, &chain[1..], violation);
            let bits = (0..u64::BITS).filter(|bit| violation.properties & (1 << bit) != 0);
            traced.extend(bits.map(|bit| (bit, actions.clone())));
        }
        traced
    }
}

/// One thread.
struct Worker<'a> {
    search: &'a Search<'a>,
    expander: Expander<'a>,
    inspector: Inspector,
    /// Successors in other parts, not yet handed to the agenda.
    outgoing: HashMap<PartId, Vec<Pending>>,
    /// The fingerprints of the sets that were met during the work on the present part.
    met: HashSet<u64>,
    /// The rank and hash of each part, by its ghost and classes.
    ranks: HashMap<(usize, [u64; SERVERS_MAX]), PartId>,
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
    fn new(search: &'a Search<'a>) -> Self {
        Self {
            search,
            expander: Expander::new(Rows::new(search.system, &search.sets), candidates(search.system)),
            inspector: Inspector::default(),
            outgoing: HashMap::default(),
            met: HashSet::default(),
            ranks: HashMap::default(),
            successors: Vec::new(),
            transitions: 0,
            expanded: 0,
            probing: true,
        }
    }

    fn run(&mut self) {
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
        let size = |set: &StateSet| {
            (set.messages.len(), set.servers[..servers].iter().map(|&id| sets[id].nodes.len()).sum::<usize>())
        };
        self.met = HashSet::default();
        part.pending.retain(|pending| self.met.insert(fingerprint(&pending.set)));
        let mut queue: BinaryHeap<_> =
            part.pending.iter().enumerate().map(|(at, it)| (size(&it.set), at)).collect();
        while let Some((_, at)) = queue.pop().filter(|_| self.search.end.get().is_none()) {
            let pending = part.pending[at];
            if part.expanded.covers(sets, &pending.set) {
                continue;
            }
            let set = self.expander.saturate(pending.set);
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

    /// The part of a set that is reached from one of rank `least`. Ranks never fall, so the search ends even if [`rank`] does.
    fn part_of(&mut self, set: &StateSet, least: u64) -> PartId {
        let nodes = self.expander.example(set);
        let classes = nodes.map(|node| self.expander.class(node));
        let servers = &nodes[..self.expander.closures.len()];
        let (rank, hash) = *self
            .ranks
            .entry((set.ghost.0.index, classes))
            .or_insert_with(|| (rank(&set.ghost, servers), fingerprint(&(set.ghost, classes))));
        (rank.max(least), hash)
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
