//! Checks the properties in every state of a state set, and every step from there.
//!
//! A set stands for up to millions of states. But a property reads only one [`Projection`] of each server, which has few values. Each
//! combination of those values is evaluated once.
//!
//! Recoverability is evaluated for every combination of whole servers. The checks of a step read other servers only through
//! `Peer`, and are evaluated for every combination of its values. Whether an input is enabled depends on other servers only
//! through `Spent`, which is the same for all local states of a set.

use std::cell::Cell;

use foldhash::{HashMap, HashSet};
use spec::ServerId;
use state_sets::hash::{Wide, wide_hash};
use state_sets::trace::Chain;

use super::Visit;
use super::protocol::{Beyond, Expander, Paxos, Taken};
use super::sets::{Projection, StateSet, each_combination, example};
use crate::properties::{BATCHES, QUESTION, RECOVERABILITY, bit};
use crate::scope::SERVERS_MAX;
use crate::state::{NodeRef, Peer, State};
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

impl Violation {
    /// The actions that lead along a chain to this violation in its last set. There are none if the chain cannot be repeated, which
    /// takes more messages than a state can hold.
    pub(super) fn actions<'a>(&self, expander: &mut Expander<'a>, chain: &Chain<Paxos<'a>>) -> Vec<Action> {
        chain
            .actions(expander, &self.nodes)
            .map_or_default(|actions| actions.into_iter().chain(self.action).collect())
    }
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
    /// Whether no probe that looks at other servers is still to be reached.
    has_all_probes: bool,
    /// What was found and not yet collected.
    pub(super) violations: Vec<Violation>,
}

impl Inspector {
    /// Looks whether a probe that needs other servers is still to be reached. That is too slow for every set.
    pub(super) fn review_probes(&mut self, system: &System) {
        self.has_all_probes = self.has_all_probes || !system.awaits_probe_of_others();
    }

    /// Shows the set that `expander` has saturated last to `visit`, the probes and the properties.
    pub(super) fn inspect(&mut self, expander: &mut Expander<'_>, set: &StateSet, visit: Option<Visit<'_>>) {
        if let Some(visit) = visit {
            let servers: Vec<_> = expander.closures.iter().map(|closure| &closure.states[..]).collect();
            visit(set.shared, &servers);
        }
        expander.protocol.example.nodes = example(expander.sets, set);
        if !self.has_all_probes {
            probe_with_others(expander);
        }
        if self.checked.len() > CHECKED_MAX {
            self.checked.clear();
        }
        let paxos = &mut expander.protocol;
        if let Some(question) = &paxos.system.question {
            return self.question(question, paxos, set);
        }
        self.states(paxos, set);
        if paxos.system.suspects_batches() {
            self.batches(paxos, set);
        }
        for (place, server) in paxos.servers() {
            for step in &paxos.noticed[place].observed {
                self.step(paxos, set, server, step);
            }
            for beyond in &paxos.noticed[place].beyond {
                self.beyond(paxos, set, server, beyond);
            }
        }
        if paxos.ticks.kinds().next().is_some() {
            self.ticks(paxos, set);
        }
    }

    /// A user's question may read anything of the servers, so it is asked of every combination.
    fn question(&mut self, question: &Question, paxos: &Paxos<'_>, set: &StateSet) {
        let properties = 1 << QUESTION;
        match question {
            Question::Always(holds) => {
                let whole: Vec<_> =
                    paxos.locals(set).map(|local| Projection::new(local, |node| node.0.hash)).collect();
                let violated = |state: &State| if holds(paxos.system, state) { 0 } else { properties };
                self.each_new(whole.iter(), wide_hash(&set.shared.0.index), &paxos.example, violated, None);
            }
            Question::Unreached(_, first) => self.violations.extend(first.get().map(|(before, action)| {
                Violation { properties, nodes: before.nodes, action: Some(*action) }
            })),
        }
    }

    fn batches(&mut self, paxos: &Paxos<'_>, set: &StateSet) {
        let mut all =
            paxos.locals(set).zip(0..).flat_map(|(local, at)| local.states.iter().map(move |&it| (at, it)));
        if let Some((at, node)) = all.find(|&(_, node)| paxos.system.unequal_batch_at(node).is_some()) {
            let nodes = paxos.example_with(at, node).nodes;
            self.violations.push(Violation { properties: bit(BATCHES), nodes, action: None });
        }
    }

    /// The properties of states.
    fn states(&mut self, paxos: &Paxos<'_>, set: &StateSet) {
        let Paxos { system, example, .. } = paxos;
        let (facts, seed) = (paxos.locals(set).map(Projection::facts), wide_hash(&(0, set.shared.0.index)));
        self.each_new(facts, seed, example, |state| system.broken_by_facts(state), None);
        if let Some(liveness) =
            system.liveness.as_ref().filter(|_| system.checks_recovery() && !self.is_stuck)
        {
            let restarted = paxos.locals(set).map(|local| {
                local.notes.recovery.get_or_init(|| Projection::new(local, |node| liveness.summary(node)))
            });
            let chosen = wide_hash(&(1, &set.shared.chosen));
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
    fn step(&mut self, paxos: &Paxos<'_>, set: &StateSet, server: ServerId, step: &Taken) {
        let (me, action) = (usize::from(server.0), Some(Action::At(server, step.input)));
        let address = std::ptr::from_ref(step.result) as usize;
        let known = self.reads_others.get(&(set.shared.0.index, address));
        if known == Some(&false) {
            return;
        }
        let (before, guarded) = (paxos.example_with(me, step.from), set.messages.and(&paxos.guarded[me]));
        let reads_others = Cell::new(false);
        let judge = |before: &State| {
            let peer = |other: ServerId| {
                reads_others.set(true);
                Peer::of(&before.nodes[usize::from(other.0)])
            };
            let in_flight = || {
                reads_others.set(true);
                guarded.iter().map(|index| paxos.messages[index]).collect()
            };
            paxos.system.broken_by_step(before, server, step.input, step.result, &peer, &in_flight)
        };
        if known.is_none() {
            let properties = judge(&before);
            self.reads_others.insert((set.shared.0.index, address), reads_others.get());
            if !reads_others.get() {
                let violation = Violation { properties, nodes: before.nodes, action };
                return self.violations.extend((properties != 0).then_some(violation));
            }
        }
        let own = Projection { examples: Box::new([(0, step.from)]), hash: [0; 2] };
        let peers =
            paxos.locals(set).zip(0..).map(|(it, at)| if at == me { &own } else { Projection::peers(it) });
        self.each_new(peers, wide_hash(&(2, set.shared.0.index, address, guarded)), &before, judge, action);
    }

    /// The safety of the states to which a step beyond the bounds leads, whatever the states of the other servers.
    fn beyond(&mut self, paxos: &Paxos<'_>, set: &StateSet, server: ServerId, &(step, ghost): &Beyond) {
        let (me, node) = (usize::from(server.0), step.result.node);
        if ghost == set.shared && node.facts == step.from.facts {
            return;
        }
        let violated = |before: &State| {
            let mut after = State { ghost, ..*before };
            after.nodes[me] = node;
            paxos.system.broken_by_facts(&after)
        };
        let own = Projection { examples: Box::new([(0, step.from)]), hash: [0; 2] };
        let facts =
            paxos.locals(set).zip(0..).map(|(it, at)| if at == me { &own } else { Projection::facts(it) });
        let seed = wide_hash(&(3, ghost.0.index, me, node.facts.0.index));
        let before = paxos.example_with(me, step.from);
        self.each_new(facts, seed, &before, violated, Some(Action::At(server, step.input)));
    }

    /// The properties of ticks.
    fn ticks(&mut self, paxos: &mut Paxos<'_>, set: &StateSet) {
        let wanted = paxos.system.looked_for();
        for (place, _) in paxos.servers() {
            if !paxos.ticks.is_refused(set.machines[place]) {
                continue;
            }
            let advances = paxos.ticks.advances(set.machines[place], false);
            let refused = advances.iter().filter(|advance| advance.violates() & wanted != 0);
            self.violations.extend(refused.map(|advance| {
                let nodes = paxos.example_with(place, advance.from).nodes;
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
fn probe_with_others(Expander { protocol: paxos, closures, .. }: &Expander<'_>) {
    for (place, server) in paxos.servers() {
        for step in &paxos.noticed[place].probed {
            let others = closures.iter().enumerate().filter(|&(at, _)| at != place);
            for (at, &node) in others.flat_map(|(at, other)| other.states.iter().map(move |node| (at, node)))
            {
                let mut before = paxos.example_with(place, step.from);
                before.nodes[at] = node;
                paxos.system.probe_step(&before, server, step.input, step.result);
            }
        }
    }
}
