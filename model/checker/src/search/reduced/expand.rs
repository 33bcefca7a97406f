//! The successors of a state set.

use foldhash::HashMap;

use super::closure::{Closer, Closure, Context};
use super::messages::Messages;
use super::rows::Rows;
use super::sets::{SetId, StateSet};
use crate::scope::SERVERS_MAX;
use crate::state::{NodeRef, Spent, State};
use crate::step::Input;
use crate::system::observer::Judged;
use crate::system::properties::{NO_PANIC, REFINEMENT, bit};
use crate::system::tick::ClockFault;

/// How a successor is reached.
#[derive(Clone, Copy)]
pub(super) enum Move {
    /// By a visible step of the server at this place, with the label at that place.
    Step(usize, usize),
    /// By a tick, in which the out-of-bound clock does fail or does not.
    Tick(bool),
}

/// One way in which a tick changes a local state.
#[derive(Clone, Copy)]
pub(super) struct Advance {
    pub(super) from: NodeRef,
    pub(super) fast: bool,
    pub(super) fault: Option<ClockFault>,
    pub(super) result: &'static Judged,
}

impl Advance {
    /// The properties that it violates by itself, as bits.
    pub(super) fn violates(&self) -> u64 {
        match self.result.meaning.refused {
            Some(_) => bit(REFINEMENT),
            None if self.result.has_panicked() => bit(NO_PANIC),
            None => 0,
        }
    }
}

/// What a tick does to a local set.
#[derive(Clone, Copy)]
struct Ticked {
    /// `None` if the tick is possible in none of its states.
    set: Option<SetId>,
    /// Whether time can make a difference to any of them.
    timed: bool,
    /// Whether what the tick does to one of them violates a property.
    refused: bool,
}

/// The cache of ticks is emptied at this size.
const CACHED_TICKS_MAX: usize = 1 << 18;

/// One thread's means to expand state sets.
pub(super) struct Expander<'a> {
    closer: Closer<'a>,
    /// Each server's closure in the set that was closed last.
    pub(super) closures: Vec<Closure>,
    ticked: HashMap<(SetId, bool), Ticked>,
    targets: Vec<NodeRef>,
}

impl<'a> Expander<'a> {
    pub(super) fn new(rows: Rows<'a>, candidates: u8) -> Self {
        let closures = vec![Closure::default(); rows.system.scope.servers.into()];
        Self {
            closer: Closer::new(rows, candidates),
            closures,
            ticked: HashMap::default(),
            targets: Vec::new(),
        }
    }

    pub(super) fn rows(&self) -> &Rows<'a> {
        &self.closer.rows
    }

    pub(super) fn rows_mut(&mut self) -> &mut Rows<'a> {
        &mut self.closer.rows
    }

    pub(super) fn class(&mut self, node: NodeRef) -> u64 {
        self.closer.rows.row(node).class
    }

    /// The set of one state.
    pub(super) fn singleton(&mut self, state: &State) -> StateSet {
        let servers = state.nodes.map(|node| self.closer.rows.intern(std::iter::once(node)));
        StateSet { servers, ghost: state.ghost, messages: Messages(*state.messages.bitmap()) }
    }

    /// One of the states in a set.
    pub(super) fn example(&self, set: &StateSet) -> [NodeRef; SERVERS_MAX] {
        set.servers.map(|id| self.rows().sets[id].nodes[0])
    }

    /// Takes all silent steps, and all that only add messages, until neither adds anything. `None` if that seems to have no end.
    pub(super) fn saturate(&mut self, mut set: StateSet) -> Option<StateSet> {
        loop {
            set = self.close(&set);
            if self.closures.iter().any(Closure::was_given_up) {
                return None;
            }
            let free = self.free_messages(&set);
            if free.is_empty() {
                return Some(set);
            }
            set.messages = set.messages.or(&free);
        }
    }

    /// The messages that the servers of a closed set can send without changing.
    pub(super) fn free_messages(&self, set: &StateSet) -> Messages {
        self.closures
            .iter()
            .fold(Messages::default(), |free, closure| free.or(&closure.free_messages(set.ghost)))
    }

    /// Closes each server's set under its silent steps.
    pub(super) fn close(&mut self, set: &StateSet) -> StateSet {
        let (example, servers) = (self.example(set), self.closures.len());
        let spent = example.map(|node| Spent::of(&node));
        if !set.messages.is_subset(&self.rows().known_messages) {
            self.closer.rows.learn();
        }
        loop {
            let known = self.rows().messages.len();
            let verdicts = self.closer.rows.verdicts(&set.servers[..servers]);
            let context = Context { set, spent: &spent[..servers], verdicts: &verdicts, example };
            for (place, server) in self.rows().servers() {
                self.closer.close(&context, server, &mut self.closures[place]);
            }
            // Nobody was asked whether a message that is sent for the first time is dead. The result must not depend on that,
            // or a run could not be traced back.
            if self.rows().messages.len() == known {
                break;
            }
        }
        let mut closed = *set;
        for (id, closure) in closed.servers.iter_mut().zip(&self.closures) {
            if closure.nodes.len() > self.closer.rows.sets[*id].nodes.len() {
                *id = self.closer.rows.intern(closure.nodes.iter().copied());
            }
        }
        closed
    }

    /// Calls `found` with each successor of the set that was saturated last.
    pub(super) fn successors(&mut self, set: &StateSet, found: &mut impl FnMut(Move, StateSet)) {
        let servers = self.closures.len();
        for place in 0..servers {
            if self.closures[place].labels.is_empty() {
                continue;
            }
            let rows = &mut self.closer.rows;
            let others =
                rows.verdicts(&set.servers[..place]).or(&rows.verdicts(&set.servers[place + 1..servers]));
            let Closure { labels, visible, .. } = &self.closures[place];
            for (at, label) in labels.iter().enumerate() {
                let steps = visible.iter().filter(|(_, of)| *of == at);
                let mut next = StateSet { ghost: label.ghost, ..*set };
                next.servers[place] =
                    set_of(rows, &mut self.targets, steps.map(|(step, _)| step.result.node));
                let dead = others.or(&rows.verdicts(&next.servers[place..=place])).dead();
                next.messages = set.messages.or(&label.sent).without(&dead);
                found(Move::Step(place, at), next);
            }
        }
        for faulty in self.kinds_of_tick() {
            if let Some(next) = self.after_tick(set, faulty) {
                found(Move::Tick(faulty), next);
            }
        }
    }

    /// Whether the out-of-bound clock fails, for each kind of tick that the scope has.
    pub(super) fn kinds_of_tick(&self) -> impl Iterator<Item = bool> + use<> {
        let scope = &self.rows().system.scope;
        let passes = scope.lease.is_some() && !scope.still;
        [(false, passes), (true, passes && scope.out_of_bound.is_some())]
            .into_iter()
            .filter_map(|(faulty, possible)| possible.then_some(faulty))
    }

    /// Each clock is slow or fast by itself, so one state set holds the results of all ticks.
    fn after_tick(&mut self, set: &StateSet, faulty: bool) -> Option<StateSet> {
        let (mut next, mut timed, servers) = (*set, false, self.closures.len());
        for id in &mut next.servers[..servers] {
            let ticked = self.ticked(*id, faulty);
            *id = ticked.set?;
            timed |= ticked.timed;
        }
        next.messages = set.messages.without(&self.closer.rows.verdicts(&next.servers[..servers]).dead());
        (timed && next != *set).then_some(next)
    }

    /// Whether a tick violates a property in one of these local states.
    pub(super) fn refuses_tick(&mut self, set: SetId) -> bool {
        self.ticked(set, false).refused
    }

    fn ticked(&mut self, set: SetId, faulty: bool) -> Ticked {
        if let Some(&known) = self.ticked.get(&(set, faulty)) {
            return known;
        }
        if self.ticked.len() > CACHED_TICKS_MAX {
            self.ticked.clear();
        }
        let advances = self.advances(set, faulty);
        let results = advances.iter().map(|advance| advance.result.node);
        let ticked = Ticked {
            set: (!advances.is_empty()).then(|| set_of(&mut self.closer.rows, &mut self.targets, results)),
            timed: advances.iter().any(|advance| advance.from.timed),
            refused: advances.iter().any(|advance| advance.violates() != 0),
        };
        self.ticked.insert((set, faulty), ticked);
        ticked
    }

    /// Every way in which a tick changes the states of a local set.
    pub(super) fn advances(&self, set: SetId, faulty: bool) -> Vec<Advance> {
        let Rows { system, sets, .. } = self.rows();
        let mut advances = Vec::new();
        for &from in &sets[set].nodes {
            system.clock_steps(from, faulty, |fast, fault, step| {
                advances.push(Advance { from, fast, fault, result: system.step(from, Input::Tick(step)) });
            });
        }
        advances
    }
}

/// The set of these states, some of which may be equal. `buffer` saves an allocation.
fn set_of(rows: &mut Rows<'_>, buffer: &mut Vec<NodeRef>, nodes: impl Iterator<Item = NodeRef>) -> SetId {
    buffer.clear();
    buffer.extend(nodes);
    buffer.sort_unstable_by_key(|node| node.0.index);
    buffer.dedup();
    rows.intern(buffer.iter().copied())
}
