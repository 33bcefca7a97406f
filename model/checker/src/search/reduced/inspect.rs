//! Checks the properties in every state of a state set, and every step from there.
//!
//! A set stands for up to millions of states. But a property reads only one [`Aspect`] of each server, which has few values. Each
//! combination of those values is evaluated once.
//!
//! Recoverability is evaluated for every combination of whole servers. The checks of a step read other servers only through
//! `Peer`, and are evaluated for every combination of its values. Whether an input is enabled depends on other servers only
//! through `Spent`, which is the same for all local states of a set.

use std::cell::Cell;

use foldhash::{HashMap, HashSet};
use spec::ServerId;

use super::closure::Step;
use super::expand::Expander;
use super::rows::Rows;
use super::sets::{Aspect, LocalSet, Projection, StateSet, each_combination};
use crate::scope::SERVERS_MAX;
use crate::state::intern::{Wide, wide_hash};
use crate::state::{GhostRef, MessageSet, NodeRef, Peer, State};
use crate::system::properties::{BATCHES, QUESTION, RECOVERABILITY, bit};
use crate::system::question::Question;
use crate::system::tick::Tick;
use crate::system::{Action, System};

/// A state that violates properties, or from which an action does.
#[derive(Clone, Copy)]
pub(super) struct Violation {
    /// The properties, as bits.
    pub(super) properties: u64,
    pub(super) nodes: [NodeRef; SERVERS_MAX],
    pub(super) action: Option<Action>,
}

/// The memory of what was checked is emptied at this size. Checking something again changes no result.
const CHECKED_MAX: usize = 1 << 21;

/// One thread's record of what it has checked.
#[derive(Default)]
pub(super) struct Inspector {
    /// Hashes of the projections and combinations that were evaluated.
    checked: HashSet<Wide>,
    /// Whether the verdict on a step depends on other servers or the network, by the ghost and the step's address.
    reads_others: HashMap<(usize, usize), bool>,
    /// Whether a state has failed to recover. A failing schedule runs until its deadline, so one is enough.
    is_stuck: bool,
    /// What was found and not yet collected.
    pub(super) violations: Vec<Violation>,
}

impl Inspector {
    /// Checks the set that `expander` has saturated last.
    pub(super) fn inspect(&mut self, expander: &mut Expander<'_>, set: &StateSet) {
        if self.checked.len() > CHECKED_MAX {
            self.checked.clear();
        }
        let example = expander.example(set);
        let state = State { nodes: example, messages: MessageSet::default(), ghost: set.ghost };
        if let Some(question) = &expander.rows().system.question {
            return self.question(question, expander.rows(), set, &state);
        }
        self.states(expander.rows(), set, &state);
        if expander.rows().system.suspects_batches() {
            self.batches(expander.rows(), set, example);
        }
        for (place, server) in expander.rows().servers() {
            let closure = &expander.closures[place];
            for step in &closure.observed {
                let mut before = state;
                before.nodes[place] = closure.nodes[step.from];
                self.step(expander.rows(), set, (before, server), step);
            }
            for (step, ghost) in &closure.beyond {
                let mut before = state;
                before.nodes[place] = closure.nodes[step.from];
                self.beyond(expander.rows(), set, (before, server), (step, *ghost));
            }
        }
        if expander.kinds_of_tick().next().is_some() {
            self.ticks(expander, set, example);
        }
    }

    /// A user's question may read anything of the servers, so it is asked of every combination.
    fn question(&mut self, question: &Question, rows: &Rows<'_>, set: &StateSet, example: &State) {
        let properties = 1 << QUESTION;
        match question {
            Question::Always(holds) => {
                let whole: Vec<_> = rows
                    .servers()
                    .map(|(at, _)| rows.sets[set.servers[at]].project(|it| it.0.hash))
                    .collect();
                let violated = |state: &State| if holds(rows.system, state) { 0 } else { properties };
                self.each_new(whole.iter(), wide_hash(&set.ghost.0.index), example, violated, None);
            }
            Question::Unreached(_, first) => self.violations.extend(first.get().map(|(before, action)| {
                Violation { properties, nodes: before.nodes, action: Some(*action) }
            })),
        }
    }

    fn batches(&mut self, rows: &Rows<'_>, set: &StateSet, mut nodes: [NodeRef; SERVERS_MAX]) {
        let mut all = rows
            .servers()
            .flat_map(|(at, _)| rows.sets[set.servers[at]].nodes.iter().map(move |&it| (at, it)));
        if let Some((at, node)) = all.find(|&(_, node)| rows.system.unequal_batch_at(node).is_some()) {
            nodes[at] = node;
            self.violations.push(Violation { properties: bit(BATCHES), nodes, action: None });
        }
    }

    /// The properties of states.
    fn states(&mut self, rows: &Rows<'_>, set: &StateSet, example: &State) {
        let Rows { system, sets, .. } = rows;
        let locals = || set.servers[..system.scope.servers.into()].iter().map(|&id| &sets[id]);
        let facts = locals().map(LocalSet::facts);
        self.each_new(
            facts,
            wide_hash(&(0, set.ghost.0.index)),
            example,
            |state| system.broken_by_facts(state),
            None,
        );
        if let Some(liveness) =
            system.liveness.as_ref().filter(|_| system.checks_recovery() && !self.is_stuck)
        {
            let restarted =
                locals().map(|local| local.projection(Aspect::Recovery, |node| liveness.summary(node)));
            let chosen = wide_hash(&(1, &set.ghost.chosen));
            let (is_stuck, recoverability) = (Cell::new(false), bit(RECOVERABILITY));
            let violated = |state: &State| {
                let violated = if is_stuck.get() { 0 } else { system.broken(state, recoverability) };
                is_stuck.set(is_stuck.get() || violated != 0);
                violated
            };
            self.each_new(restarted, chosen, example, violated, None);
            self.is_stuck = is_stuck.get();
        }
    }

    /// The properties of a step from `before`, whatever the states of the other servers.
    fn step(&mut self, rows: &Rows<'_>, set: &StateSet, (before, server): (State, ServerId), step: &Step) {
        let (me, action) = (usize::from(server.0), Some(Action::At(server, step.input)));
        let address = std::ptr::from_ref(step.result) as usize;
        let known = self.reads_others.get(&(set.ghost.0.index, address));
        if known == Some(&false) {
            return;
        }
        let guarded = set.messages.and(&rows.guarded[me]);
        let reads_others = Cell::new(false);
        let judge = |before: &State| {
            let peer = |other: ServerId| {
                reads_others.set(true);
                Peer::of(&before.nodes[usize::from(other.0)])
            };
            let in_flight = || {
                reads_others.set(true);
                guarded.indices().map(|index| rows.messages[index]).collect()
            };
            rows.system.broken_by_step(before, (server, step.input, step.result), &peer, &in_flight)
        };
        if known.is_none() {
            let properties = judge(&before);
            self.reads_others.insert((set.ghost.0.index, address), reads_others.get());
            if !reads_others.get() {
                self.violations.extend((properties != 0).then_some(Violation {
                    properties,
                    nodes: before.nodes,
                    action,
                }));
                return;
            }
        }
        let own = Projection { examples: Box::new([(0, before.nodes[me])]), hash: [0; 2] };
        let peers =
            rows.servers().map(|(at, _)| if at == me { &own } else { rows.sets[set.servers[at]].peers() });
        self.each_new(peers, wide_hash(&(2, set.ghost.0.index, address, guarded)), &before, judge, action);
    }

    /// The safety of the states to which a step beyond the bounds leads, whatever the states of the other servers.
    fn beyond(
        &mut self,
        rows: &Rows<'_>,
        set: &StateSet,
        (before, server): (State, ServerId),
        (step, ghost): (&Step, GhostRef),
    ) {
        let (me, node) = (usize::from(server.0), step.result.node);
        if ghost == set.ghost && node.facts == before.nodes[me].facts {
            return;
        }
        let violated = |before: &State| {
            let mut after = State { ghost, ..*before };
            after.nodes[me] = node;
            rows.system.broken_by_facts(&after)
        };
        let own = Projection { examples: Box::new([(0, before.nodes[me])]), hash: [0; 2] };
        let facts =
            rows.servers().map(|(at, _)| if at == me { &own } else { rows.sets[set.servers[at]].facts() });
        let seed = wide_hash(&(3, ghost.0.index, me, node.facts.0.index));
        self.each_new(facts, seed, &before, violated, Some(Action::At(server, step.input)));
    }

    /// The properties of ticks.
    fn ticks(&mut self, expander: &mut Expander<'_>, set: &StateSet, example: [NodeRef; SERVERS_MAX]) {
        let wanted = expander.rows().system.looked_for();
        for (place, _) in expander.rows().servers() {
            if !expander.refuses_tick(set.servers[place]) {
                continue;
            }
            let advances = expander.advances(set.servers[place], false);
            let refused = advances.iter().filter(|advance| advance.violates() & wanted != 0);
            self.violations.extend(refused.map(|advance| {
                let mut nodes = example;
                nodes[place] = advance.from;
                let tick = Tick { fast: u8::from(advance.fast) << place, fault: None };
                Violation { properties: advance.violates(), nodes, action: Some(Action::Tick(tick)) }
            }));
        }
    }

    /// Evaluates `violated` for each combination of the projections that was not yet evaluated with this `seed`.
    fn each_new<'p>(
        &mut self,
        projections: impl Iterator<Item = &'p Projection> + Clone,
        seed: Wide,
        example: &State,
        violated: impl Fn(&State) -> u64,
        action: Option<Action>,
    ) {
        let whole = projections
            .clone()
            .fold(seed.map(|half| !half), |hash, projection| wide_hash(&(hash, projection.hash)));
        if !self.checked.insert(whole) {
            return;
        }
        let choices: Vec<_> = projections.map(|projection| &projection.examples[..]).collect();
        let (mut state, mut found) = (*example, 0);
        each_combination(&choices, seed, &mut example.nodes.clone(), &mut |hash, nodes| {
            if self.checked.insert(hash) {
                state.nodes.copy_from_slice(nodes);
                let properties = violated(&state) & !found;
                if properties != 0 {
                    found |= properties;
                    self.violations.push(Violation { properties, nodes: state.nodes, action });
                }
            }
        });
    }
}

/// Shows steps to the probes that look at another server, with each state of each other server.
pub(super) fn probe_with_others(
    system: &System,
    expander: &Expander<'_>,
    example: [NodeRef; SERVERS_MAX],
    ghost: GhostRef,
) {
    let closures = &expander.closures;
    for (server, closure) in system.servers().zip(closures) {
        for step in &closure.probed {
            let others = closures.iter().enumerate().filter(|&(at, _)| at != usize::from(server.0));
            for (at, &node) in others.flat_map(|(at, other)| other.nodes.iter().map(move |node| (at, node))) {
                let mut before = State { nodes: example, messages: MessageSet::default(), ghost };
                (before.nodes[at], before.nodes[usize::from(server.0)]) = (node, closure.nodes[step.from]);
                system.probe_step(&before, server, step.input, step.result);
            }
        }
    }
}
