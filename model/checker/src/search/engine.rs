//! A breadth-first search of our own, level by level, for spaces too large or too slow for stateright's.
//!
//! A state is stored permanently as a 64-bit fingerprint in one open-addressing [`table`], and packed into the arrays of its
//! [`level`] only until the next level is complete. Six more bytes record how it was first reached. A counterexample is
//! therefore a shortest one, for any number of threads. A search that ends early is inconclusive.
//!
//! Threads claim chunks of a level through a counter, insert fingerprints without locks, and synchronise at the end of the
//! level or when the table must grow.

pub mod level;
pub mod profile;
pub mod table;

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Instant;

use serde::{Deserialize, Serialize};

use level::{CHUNK, Chunk, Filling, Level, Link, Links};
use table::Table;

/// An upper bound on new successors per state, averaged over a chunk. The table reserves this much for chunks in progress.
const ROOM_PER_STATE: usize = 16;

/// Initial table buckets per thread. The spare quarter holds far more successors than a chunk ever has.
const PLACES_PER_THREAD: usize = CHUNK * ROOM_PER_STATE * 32;

/// Under any limit on memory, a space's caches may grow by this much. They are small beside the table, unless its handlers are wrong.
const CACHES_BYTES_MIN: usize = 1 << 30;

/// The interface between the search and a model.
pub trait Space: Sync {
    /// A state of the whole system.
    type State: Copy + Send + Sync;
    /// A transition label.
    type Action: Copy + Send + Sync;
    /// Per-thread state.
    type Worker: Send;

    /// Creates a thread's state.
    fn worker(&self) -> Self::Worker;
    /// The initial states.
    fn initial(&self) -> Vec<Self::State>;
    /// Calls `found` with each successor, always in the same order.
    fn expand(
        &self,
        worker: &mut Self::Worker,
        state: &Self::State,
        found: &mut impl FnMut(Self::Action, &Self::State),
    );
    /// A hash that identifies a state, barring collisions.
    fn fingerprint(&self, state: &Self::State) -> u64;
    /// The properties that the state breaks, as bits.
    fn judge(&self, worker: &mut Self::Worker, state: &Self::State) -> u64;
    /// The minimum number of words in the packed state.
    fn width(&self, state: &Self::State) -> usize;
    /// Packs a state into at least `width` words; the rest stay zero.
    fn pack(&self, state: &Self::State, words: &mut [u64]);
    /// The inverse of `pack`.
    fn unpack(&self, worker: &mut Self::Worker, words: &[u64]) -> Self::State;
    /// The memory that the space itself has taken for what it has computed.
    fn caches_bytes(&self) -> usize {
        0
    }
}

pub struct Limits<'a> {
    pub threads: usize,
    /// Peak memory of the table and the levels, in bytes.
    pub memory_bytes: Option<usize>,
    pub deadline: Option<Instant>,
    /// Set to interrupt the search.
    pub stop: &'a AtomicBool,
    /// The properties to check; the search ends after the level in which the last of them is violated.
    pub until_broken: u64,
}

impl Limits<'_> {
    /// The limit that ends a search which now takes so many bytes, if any.
    pub fn reached(&self, bytes: usize) -> Option<End> {
        if self.stop.load(Ordering::Relaxed) {
            return Some(End::Interrupted);
        }
        if self.deadline.is_some_and(|deadline| Instant::now() >= deadline) {
            return Some(End::Time);
        }
        self.memory_bytes.is_some_and(|limit| bytes > limit).then_some(End::Memory)
    }
}

/// Counters for progress reports.
#[derive(Default)]
pub struct Progress {
    /// Each initial state counts as one.
    pub transitions: AtomicUsize,
    /// Distinct states.
    pub distinct: AtomicUsize,
}

/// Why a search ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum End {
    /// Every reachable state was expanded.
    Exhausted,
    /// All target properties were violated.
    Broken,
    /// The stop flag was set.
    Interrupted,
    /// The next step would exceed the memory limit.
    Memory,
    /// The deadline passed.
    Time,
}

/// A path: each state with the action taken from it.
pub type Path<S> = Vec<(<S as Space>::State, Option<<S as Space>::Action>)>;

/// The result of a search.
pub struct Found<S: Space> {
    pub end: End,
    /// Each initial state counts as one.
    pub transitions: usize,
    /// Distinct states.
    pub distinct: usize,
    /// Levels: the length of the longest of the shortest paths, in states.
    pub depth: usize,
    /// Peak memory of the table and the levels.
    pub peak_bytes: usize,
    /// A shortest path to a state that breaks a property, by the property's bit.
    pub broken: Vec<(u32, Path<S>)>,
}

impl<S: Space> Default for Found<S> {
    fn default() -> Self {
        Self { end: End::Exhausted, transitions: 0, distinct: 0, depth: 0, peak_bytes: 0, broken: Vec::new() }
    }
}

/// A state that breaks properties that no state before it broke.
struct Broken {
    bits: u64,
    chunk: usize,
    place: usize,
}

/// One thread's share of the work on a level.
struct Share<W> {
    worker: W,
    filling: Filling,
    broken: Vec<Broken>,
    transitions: usize,
    distinct: usize,
}

pub fn search<S: Space>(space: &S, limits: &Limits<'_>, progress: &Progress) -> Found<S> {
    search_until(space, limits, false, progress)
}

/// Searches a state space. With `first`, the search ends after the level in which any property is violated.
pub(super) fn search_until<S: Space>(
    space: &S,
    limits: &Limits<'_>,
    first: bool,
    progress: &Progress,
) -> Found<S> {
    let mut search = Search { first, ..Search::new(space, limits, progress) };
    search.run();
    search.found
}

struct Search<'a, S: Space> {
    space: &'a S,
    limits: &'a Limits<'a>,
    progress: &'a Progress,
    table: Table,
    /// How the states of each level before the current one were reached.
    links: Vec<Links>,
    shares: Vec<Share<S::Worker>>,
    /// The properties violated so far.
    fallen: u64,
    /// Whether one violation ends the search.
    first: bool,
    /// The size of the space's caches at which the search ends.
    caches_bytes_max: usize,
    found: Found<S>,
}

impl<'a, S: Space> Search<'a, S> {
    fn new(space: &'a S, limits: &'a Limits<'a>, progress: &'a Progress) -> Self {
        let share = || Share {
            worker: space.worker(),
            filling: Filling::default(),
            broken: Vec::new(),
            transitions: 0,
            distinct: 0,
        };
        Self {
            space,
            limits,
            progress,
            table: Table::new(PLACES_PER_THREAD * limits.threads),
            links: Vec::new(),
            shares: (0..limits.threads).map(|_| share()).collect(),
            fallen: 0,
            first: false,
            caches_bytes_max: (limits.memory_bytes)
                .map_or(usize::MAX, |limit| space.caches_bytes().saturating_add(limit.max(CACHES_BYTES_MIN))),
            found: Found::default(),
        }
    }

    fn run(&mut self) {
        let mut level = self.first();
        while level.count() > 0 {
            self.found.depth += 1;
            if self.all_fell() {
                self.found.end = End::Broken;
                return;
            }
            let end = self.expand(&level);
            self.links.push(level.into_links());
            // Gather even if the search ends mid-level: violations found so far still count.
            level = self.gather();
            if let Some(end) = end {
                self.found.end = if self.all_fell() { End::Broken } else { end };
                return;
            }
        }
    }

    /// Whether all target properties have been violated.
    fn all_fell(&self) -> bool {
        let wanted = self.limits.until_broken;
        (self.first && self.fallen != 0) || (wanted != 0 && self.fallen & wanted == wanted)
    }

    /// The level of the initial states.
    fn first(&mut self) -> Level {
        for (ordinal, state) in self.space.initial().iter().enumerate() {
            self.shares[0].transitions += 1;
            if self.table.insert(self.space.fingerprint(state)) {
                self.shares[0].reached(self.space, state, 0, ordinal, self.fallen);
            }
        }
        self.gather()
    }

    /// Expands every state of the level, starting a new round each time the table grows. Returns the reason if it stops early.
    fn expand(&mut self, level: &Level) -> Option<End> {
        let next = AtomicUsize::new(0);
        while next.load(Ordering::Relaxed) < level.chunks.len() {
            if let Some(end) = self.over(level).or_else(|| self.grow(level)) {
                return Some(end);
            }
            let round = Round {
                space: self.space,
                table: &self.table,
                limits: self.limits,
                progress: self.progress,
                level,
                next: &next,
                before: self.distinct(),
                fallen: self.fallen,
                caches_bytes_max: self.caches_bytes_max,
            };
            match &mut self.shares[..] {
                [alone] => round.run(alone),
                shares => std::thread::scope(|threads| {
                    shares.iter_mut().for_each(|share| drop(threads.spawn(|| round.run(share))));
                }),
            }
        }
        self.note(level);
        None
    }

    /// Updates the statistics.
    fn note(&mut self, level: &Level) {
        let bytes = self.bytes(level);
        self.found.peak_bytes = self.found.peak_bytes.max(bytes);
        self.found.transitions = self.shares.iter().map(|share| share.transitions).sum();
        self.found.distinct = self.distinct();
    }

    /// The reason to stop before the level is fully expanded, if any.
    fn over(&mut self, level: &Level) -> Option<End> {
        self.note(level);
        let caches_are_full = self.space.caches_bytes() > self.caches_bytes_max;
        self.limits.reached(self.found.peak_bytes).or(caches_are_full.then_some(End::Memory))
    }

    /// Grows the table if needed and if the memory limit allows.
    fn grow(&mut self, level: &Level) -> Option<End> {
        while self.distinct() + CHUNK * ROOM_PER_STATE * self.limits.threads >= self.table.limit() {
            // The old array is there until the new one is filled.
            let bytes = self.bytes(level) + 2 * self.table.bytes();
            if self.limits.memory_bytes.is_some_and(|limit| bytes > limit) {
                return Some(End::Memory);
            }
            self.found.peak_bytes = self.found.peak_bytes.max(bytes);
            self.table = self.table.grown();
        }
        None
    }

    fn distinct(&self) -> usize {
        self.shares.iter().map(|share| share.distinct).sum()
    }

    fn bytes(&self, level: &Level) -> usize {
        let links: usize = self.links.iter().map(Links::bytes).sum();
        let filling: usize = self.shares.iter().map(|share| share.filling.bytes()).sum();
        self.table.bytes() + level.bytes() + links + filling
    }

    /// Assembles the next level from the threads' output, and records its violations.
    fn gather(&mut self) -> Level {
        let filled = self.shares.iter_mut().map(|share| std::mem::take(&mut share.filling));
        let (level, firsts) = Level::gather(filled);
        let broken: Vec<(u64, usize)> = self
            .shares
            .iter_mut()
            .zip(firsts)
            .flat_map(|(share, first)| std::mem::take(&mut share.broken).into_iter().map(move |b| (b, first)))
            .map(|(broken, first)| (broken.bits, level.starts[first + broken.chunk] + broken.place))
            .collect();
        let fell = broken.iter().fold(0, |bits, (more, _)| bits | more) & !self.fallen;
        for bit in (0..u64::BITS).filter(|bit| fell & (1 << bit) != 0) {
            let places = broken.iter().filter(|(bits, _)| bits & (1 << bit) != 0).map(|&(_, place)| place);
            if let Some(place) = places.min() {
                let path = self.path(level.link(place));
                self.found.broken.push((bit, path));
            }
        }
        self.fallen |= fell;
        level
    }

    /// The path to a state of the newest level.
    fn path(&self, last: Link) -> Path<S> {
        let mut ordinals = vec![last.ordinal()];
        let mut place = last.parent();
        for links in self.links.iter().rev() {
            let link = links.get(place);
            ordinals.push(link.ordinal());
            place = link.parent();
        }
        let mut ordinals = ordinals.into_iter().rev();
        let first = ordinals.next().expect("a path has a state");
        let (mut state, mut worker) = (self.space.initial()[first], self.space.worker());
        let mut path: Path<S> = Vec::new();
        for ordinal in ordinals {
            let mut taken = None;
            let mut count = 0;
            self.space.expand(&mut worker, &state, &mut |action, next| {
                if count == ordinal {
                    taken = Some((action, *next));
                }
                count += 1;
            });
            let (action, next) = taken.expect("a state always has the same successors");
            path.push((state, Some(action)));
            state = next;
        }
        path.push((state, None));
        path
    }
}

/// Data shared by the threads that expand a level.
struct Round<'a, S: Space> {
    space: &'a S,
    table: &'a Table,
    limits: &'a Limits<'a>,
    progress: &'a Progress,
    level: &'a Level,
    /// The first unclaimed chunk.
    next: &'a AtomicUsize,
    /// Distinct states before the round.
    before: usize,
    fallen: u64,
    caches_bytes_max: usize,
}

impl<S: Space> Round<'_, S> {
    /// Expands chunks until none is left, the table must grow or the search must end.
    fn run(&self, share: &mut Share<S::Worker>) {
        let begun = share.distinct;
        let mut batch = Batch::default();
        loop {
            // Each thread checks only its own share of the free space, which needs no coordination.
            let room = self.table.limit().saturating_sub(self.before) / self.limits.threads;
            let late = self.limits.deadline.is_some_and(|deadline| Instant::now() >= deadline);
            let is_full = share.distinct - begun > room || self.space.caches_bytes() > self.caches_bytes_max;
            if is_full || late || self.limits.stop.load(Ordering::Relaxed) {
                return;
            }
            let taken = self.next.fetch_add(1, Ordering::Relaxed);
            let Some(chunk) = self.level.chunks.get(taken) else { return };
            self.expand(share, chunk, self.level.starts[taken], &mut batch);
        }
    }

    fn expand(&self, share: &mut Share<S::Worker>, chunk: &Chunk, start: usize, batch: &mut Batch<S::State>) {
        let (transitions, distinct) = (share.transitions, share.distinct);
        for (place, words) in chunk.states().enumerate() {
            let state = self.space.unpack(&mut share.worker, words);
            batch.clear();
            self.space.expand(&mut share.worker, &state, &mut |_, next| {
                batch.push((self.space.fingerprint(next), *next));
            });
            share.transitions += batch.len();
            // Most successors are known. Batching the lookups lets their memory accesses overlap.
            let known: u128 = batch.iter().take(u128::BITS as usize).enumerate().fold(
                0,
                |known, (at, &(fingerprint, _))| {
                    known | u128::from(self.table.first(fingerprint) == fingerprint) << at
                },
            );
            for (ordinal, (fingerprint, next)) in batch.iter().enumerate() {
                let known = ordinal < 128 && known & (1 << ordinal) != 0;
                if !known && self.table.insert(*fingerprint) {
                    share.reached(self.space, next, start + place, ordinal, self.fallen);
                }
            }
        }
        self.progress.transitions.fetch_add(share.transitions - transitions, Ordering::Relaxed);
        self.progress.distinct.fetch_add(share.distinct - distinct, Ordering::Relaxed);
    }
}

/// The successors of one state, with their fingerprints.
type Batch<T> = Vec<(u64, T)>;

impl<W> Share<W> {
    /// Adds a new state to the next level.
    fn reached<S: Space<Worker = W>>(
        &mut self,
        space: &S,
        state: &S::State,
        parent: usize,
        ordinal: usize,
        fallen: u64,
    ) {
        self.distinct += 1;
        self.filling.push(space, state, parent, ordinal);
        let bits = space.judge(&mut self.worker, state) & !fallen;
        if bits != 0 {
            let (chunk, place) = self.filling.last();
            self.broken.push(Broken { bits, chunk, place });
        }
    }
}
