//! The search on several threads. Each takes a part from the agenda, and expands its state sets until none is left.

use std::collections::BinaryHeap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

use foldhash::{HashMap, HashSet};

use crate::agenda::{Agenda, Part, Pending};
use crate::expand::Expander;
use crate::hash::{fingerprint, wide_hash};
use crate::layout::Layout;
use crate::protocol::{PartId, Protocol, Set};
use crate::sets::{Sets, StateSet};
use crate::trace::Chain;

/// A thread publishes its counts and successors after so many expansions, and at the end of each part.
const BATCH: usize = 256;

/// The parent of the first state set.
const NO_PARENT: u32 = u32::MAX;

/// One thread's check of the properties and the limits. It ends the search by [`Search::stop`].
pub trait Judge<'a, P: Protocol> {
    /// Checks the set that `expander` has saturated last. [`Search::chain`] finds the way there from the number of the `expansion`.
    fn inspect(&mut self, expander: &mut Expander<'a, P>, set: &Set<P>, expansion: u32);

    /// Is told now and then about how many bytes the search takes.
    fn on_progress(&mut self, bytes: usize);

    /// Is called when the thread has no more to expand.
    fn finish(&mut self) {}
}

/// How an expanded state set was reached.
struct Link {
    /// The fingerprint of the set before it was saturated.
    fingerprint: u64,
    parent: u32,
    depth: u32,
}

/// What the threads of a search share.
pub struct Search<'a, L: Layout> {
    pub sets: &'a Sets<L>,
    agenda: Agenda<L>,
    links: boxcar::Vec<Link>,
    transitions: AtomicUsize,
    depth: AtomicUsize,
    is_stopped: AtomicBool,
    was_given_up: AtomicBool,
}

impl<'a, L: Layout> Search<'a, L> {
    pub fn new(sets: &'a Sets<L>) -> Self {
        let (agenda, links, depth, is_stopped, was_given_up) = Default::default();
        Self { sets, agenda, links, transitions: 1.into(), depth, is_stopped, was_given_up }
    }

    /// Searches from `first` on so many threads, the caller's among them. Each thread gets its protocol and judge from `make`.
    pub fn run<P, J>(&self, first: &StateSet<L>, threads: usize, make: impl Fn() -> (P, J) + Sync)
    where
        P: Protocol<Layout = L>,
        J: Judge<'a, P>,
    {
        let work = |(protocol, judge)| {
            let (outgoing, successors) = Default::default();
            let expander = Expander::new(protocol, self.sets);
            Worker { search: self, expander, judge, outgoing, successors, transitions: 0, expanded: 0 }.run();
        };
        let (mut own, pending) = (make(), Pending { set: first.clone(), parent: NO_PARENT });
        self.agenda.add(std::iter::once((own.0.part(first), vec![pending])));
        std::thread::scope(|scope| {
            (1..threads).for_each(|_| drop(scope.spawn(|| work(make()))));
            work(own);
        });
    }

    /// Ends the search early.
    pub fn stop(&self) {
        self.is_stopped.store(true, Relaxed);
        self.agenda.close();
    }

    pub fn is_stopped(&self) -> bool {
        self.is_stopped.load(Relaxed)
    }

    /// Stops a search whose states seem to have no end.
    pub fn give_up(&self) {
        self.was_given_up.store(true, Relaxed);
        self.stop();
    }

    /// Whether a judge has given up the search, or [the protocol](Protocol::gives_up) a closure.
    pub fn was_given_up(&self) -> bool {
        self.was_given_up.load(Relaxed)
    }

    /// The sets that were expanded. With one thread, all counts are equal in every run.
    pub fn expanded(&self) -> usize {
        self.links.count()
    }

    /// Their successors, and the first set.
    pub fn transitions(&self) -> usize {
        self.transitions.load(Relaxed)
    }

    /// The longest chain of expanded sets.
    pub fn depth(&self) -> usize {
        self.depth.load(Relaxed)
    }

    /// The chain of sets from the `first` to an expansion.
    pub fn chain<P: Protocol<Layout = L>>(&self, first: &StateSet<L>, expansion: u32) -> Chain<P> {
        let link = |number: u32| self.links.get(number as usize);
        let backwards: Vec<_> = std::iter::successors(link(expansion), |next| link(next.parent)).collect();
        let others = backwards.iter().rev().skip(1).map(|link| link.fingerprint).collect();
        Chain { first: first.clone(), others, fingerprint: |_, set| fingerprint(set) }
    }
}

struct Worker<'s, 'a, P: Protocol, J> {
    search: &'s Search<'a, P::Layout>,
    expander: Expander<'a, P>,
    judge: J,
    /// Successors in other parts, not yet handed to the agenda.
    outgoing: HashMap<PartId, Vec<Pending<P::Layout>>>,
    successors: Vec<Set<P>>,
    /// The counts since the last hand-over.
    transitions: usize,
    expanded: usize,
}

/// The other threads must not wait for one that has panicked.
impl<P: Protocol, J> Drop for Worker<'_, '_, P, J> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.search.stop();
        }
    }
}

impl<'a, P: Protocol, J: Judge<'a, P>> Worker<'_, 'a, P, J> {
    fn run(&mut self) {
        while let Some((id, mut part)) = self.search.agenda.take() {
            self.exhaust(id, &mut part);
            self.hand_over(&part);
            self.search.agenda.give_back(id, part.expanded);
        }
        self.judge.finish();
    }

    /// Expands the pending sets of a part, and their successors within it. The largest go first, as they may cover the others.
    fn exhaust(&mut self, id: PartId, part: &mut Part<P::Layout>) {
        let (sets, mut met) = (self.search.sets, HashSet::default());
        part.pending.retain(|pending| met.insert(wide_hash(&pending.set)));
        let mut queue: BinaryHeap<_> =
            part.pending.iter().map(|pending| sets.size(&pending.set)).zip(0..).collect();
        while let Some((_, at)) = queue.pop().filter(|_| !self.search.is_stopped()) {
            let pending: &Pending<_> = &part.pending[at];
            if part.expanded.covers(sets, &pending.set) {
                continue;
            }
            let Some(set) = self.expander.saturate(&pending.set) else { return self.search.give_up() };
            part.expanded.insert(sets, &set);
            let parent = self.expand(pending, &set);
            for set in self.successors.drain(..).filter(|set| met.insert(wide_hash(set))) {
                let next = self.expander.protocol.part(&set);
                // Ranks never fall, so the search ends even if the protocol's do.
                match (PartId { rank: next.rank.max(id.rank), ..next }) {
                    same if same == id => {
                        queue.push((sets.size(&set), part.pending.len()));
                        part.pending.push(Pending { set, parent });
                    }
                    other => self.outgoing.entry(other).or_default().push(Pending { set, parent }),
                }
            }
            if self.expanded >= BATCH {
                self.hand_over(part);
            }
        }
    }

    /// Checks a saturated set and lists its successors. Returns the number of the expansion.
    fn expand(&mut self, pending: &Pending<P::Layout>, set: &Set<P>) -> u32 {
        let Search { links, depth: deepest, .. } = self.search;
        let depth = links.get(pending.parent as usize).map_or(0, |parent| parent.depth) + 1;
        let link = links.push(Link { fingerprint: fingerprint(&pending.set), parent: pending.parent, depth });
        let expansion = u32::try_from(link).expect("there are fewer than 2^32 expansions");
        if depth as usize > deepest.load(Relaxed) {
            deepest.fetch_max(depth as usize, Relaxed);
        }
        self.judge.inspect(&mut self.expander, set, expansion);
        self.expander.successors(set, &mut self.successors);
        self.transitions += self.successors.len();
        self.expanded += 1;
        expansion
    }

    fn hand_over(&mut self, part: &Part<P::Layout>) {
        let Search { agenda, sets, links, transitions, .. } = self.search;
        transitions.fetch_add(self.transitions, Relaxed);
        (self.transitions, self.expanded) = (0, 0);
        let held = agenda.add(self.outgoing.drain()) + part.pending.len() + part.expanded.sets().len();
        let bytes = held * size_of::<Pending<P::Layout>>() + sets.bytes() + links.count() * size_of::<Link>();
        self.judge.on_progress(bytes);
    }
}
