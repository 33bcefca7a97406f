//! Guided runs: a search of a scope that is far too large to exhaust. It keeps the states that are unlike any before, and takes short
//! random walks from those that it has met least often. So it need not be lucky in all steps of a rare chain at once, but in one at a
//! time (Go-Explore, Ecoffet et al. 2021). Each step is one of the model's, and is judged like those of a search.
//!
//! `facets` describes a step, `archive` keeps the states, and `swarm` draws what a walk does.

mod archive;
mod facets;
mod swarm;

use std::ops::ControlFlow::{self, Break, Continue};

use spec::ServerId;

use super::timed::scope::{SERVERS, scope_with};
use crate::properties::{self, RECOVERABILITY, bit};
use crate::scope::Scope;
use crate::state::{MessageRef, Spent, State, ones};
use crate::step::Input;
use crate::support::random::Random;
use crate::system::memory::Memory;
use crate::system::{Action, System, observer};
use archive::Archive;
use swarm::{Kind, Swarm};

/// The steps of one search. Several small searches, each in another scope, find more than a large one.
const STEPS: usize = 8_000;
/// A walk ends so many steps after the last one that showed something new, or after so many tries in vain.
const PATIENCE: usize = 6;
const IDLE_MAX: usize = 12;
/// So many writes and messages to itself may follow a server's step at once.
const FOLLOW_UPS_MAX: usize = 6;
/// The most messages that a run keeps in flight.
const FLYING_MAX: usize = 40;
/// A run ends when it has sent so many messages, well below what a [`State`] can hold.
const SENT_MAX: usize = 472;
/// The odds against a check of progress after a walk. It costs as much as dozens of steps.
const PROGRESS_ODDS: usize = 10;

/// What a search has found.
pub struct Guided {
    /// The run to a violation, or else the longest one. Its messages are those of the system that was searched.
    pub actions: Vec<Action>,
    pub fell: Option<&'static str>,
    /// Of all runs together.
    pub steps: usize,
    pub reached: Vec<&'static str>,
}

/// Draws the scope of a search, for so many `servers` or else three to five. Of two scopes it takes the one with changes of members or
/// failing disks, because each walk leaves most features out anyway.
pub fn guided_scope(bounds: &Scope, servers: Option<u8>, random: &mut Random) -> Scope {
    let worth = |scope: &Scope| u8::from(scope.change.is_some()) + u8::from(scope.disks_fail());
    let [one, other] =
        [(); 2].map(|()| scope_with(servers.unwrap_or_else(|| random.pick(&SERVERS)), bounds, random));
    let mut scope = if worth(&other) > worth(&one) { other } else { one };
    // Timed runs have no quorum of one server.
    if scope.cut.is_none() && !scope.begun && random.one_in(4) {
        let [first, last, other_first, other_last, size] = [(); 5].map(|()| random.up_to(scope.servers - 1));
        let range = |one: u8, other: u8| Some((one.min(other), one.max(other)));
        match scope.change {
            Some(_) => {
                (scope.change, scope.other_change, scope.founders) =
                    (range(first, last), range(other_first, other_last), Some(size + 1));
            }
            None => scope.quorums = Some((size + 1, scope.servers - size)),
        }
    }
    let config = scope.config(ServerId(0));
    if config.phase1_quorum.min(config.phase2_quorum) == 1 {
        scope.wipes = 0; // The handlers refuse to recover there.
    }
    scope.begun &= scope.validate().is_ok();
    (scope.limits.twins, scope.updates) = (random.one_in(8), bounds.updates.min(4));
    scope
}

/// Searches until a property is violated, or the steps are used up. No run gets longer than `depth_max`.
pub fn guided_search(system: System, depth_max: usize, mut random: Random) -> Guided {
    let system = &if system.scope.limits.twins { system } else { system.without_twins() };
    let state = system.initial_state();
    let (flying, mut archive) = (system.in_flight(&state), Archive::new(&mut random));
    let first = Point { state, flying, trail: usize::MAX, depth: 0, sent: 0, last: ServerId(0) };
    let mut search =
        Search { system, memory: Memory::default(), random, trail: Vec::new(), steps: 0, depth_max };
    let (mut end, mut fell) = (first.clone(), None);
    while fell.is_none() && search.steps < STEPS {
        let mut point = archive.pick(&mut search.random).unwrap_or(&first).clone();
        fell = search.walk(&mut point, &mut archive).break_value();
        if fell.is_some() || point.depth > end.depth {
            end = point;
        }
    }
    let mut actions: Vec<_> = search.back(&end).map(|it| it.action).collect();
    actions.reverse();
    let reached =
        system.probes().into_iter().filter_map(|(name, is_reached)| is_reached.then_some(name)).collect();
    Guided { actions, fell, steps: search.trail.len(), reached }
}

/// A state that a walk can go on from. One search has more messages than a [`State`] has room for, so they are kept beside it.
#[derive(Clone)]
struct Point {
    state: State,
    /// The messages that were not delivered yet, the oldest first.
    flying: Vec<MessageRef>,
    /// The step that led here, as a place in [`Search::trail`].
    trail: usize,
    /// How many steps led here, and how many messages they have sent.
    depth: usize,
    sent: usize,
    /// The server of the last step.
    last: ServerId,
}

/// A step of some run.
struct Taken {
    /// The place of the step before it.
    before: usize,
    action: Action,
    sent: &'static [MessageRef],
}

struct Search<'a> {
    system: &'a System,
    memory: Memory,
    random: Random,
    trail: Vec<Taken>,
    /// How many steps and walks were taken.
    steps: usize,
    depth_max: usize,
}

/// Ends with the property that is violated.
type Judged<T = ()> = ControlFlow<&'static str, T>;

impl Search<'_> {
    /// The steps that led to a point, the last one first.
    fn back(&self, point: &Point) -> impl Iterator<Item = &Taken> {
        std::iter::successors(self.trail.get(point.trail), |it| self.trail.get(it.before))
    }

    /// Whether a run may go on. It must fit into a [`State`] when it is told.
    fn has_room(&self, point: &Point) -> bool {
        point.depth < self.depth_max && point.sent < SENT_MAX
    }

    fn walk(&mut self, point: &mut Point, archive: &mut Archive) -> Judged {
        let swarm = Swarm::draw(&mut self.random);
        if swarm.loses {
            point.flying.retain(|_| self.random.one_in(4));
        }
        let (mut left, mut idle) = (PATIENCE, 0);
        self.steps += 1;
        while left > 0 && idle < IDLE_MAX && self.has_room(point) {
            idle += 1;
            let Some(action) = self.choose(point, &swarm) else { continue };
            let before = point.state;
            if !self.take(point, action)? {
                continue;
            }
            (left, idle, self.steps) = (left - 1, 0, self.steps + 1);
            let Action::At(server, input) = action else { continue };
            let step = facets::of_step(input, self.system.local(&before, server, input), &point.state);
            for _ in 0..FOLLOW_UPS_MAX {
                let Some(input) = self.has_room(point).then(|| swarm.follow_up(point, server)).flatten()
                else {
                    break;
                };
                self.take(point, Action::At(server, input))?;
            }
            if archive.note(point, step) {
                left = PATIENCE;
            }
        }
        let asks = self.random.one_in(PROGRESS_ODDS);
        judge(if asks { self.system.broken(&point.state, bit(RECOVERABILITY)) } else { 0 })
    }

    fn choose(&mut self, point: &mut Point, swarm: &Swarm) -> Option<Action> {
        let (system, state, random) = (self.system, &point.state, &mut self.random);
        let deliver = |message: MessageRef| Action::At(message.to, Input::Deliver(message));
        let mut actions = Vec::new();
        match swarm.kind(random) {
            Kind::Deliver => {
                return Some(deliver(point.flying.remove(swarm.message(&point.flying, random)?)));
            }
            Kind::Repeat => {
                let skipped = random.below(point.depth);
                let sender = self.back(point).skip(skipped).find(|it| !it.sent.is_empty())?;
                actions.extend(sender.sent.iter().copied().map(deliver));
            }
            Kind::Tick if system.scope.lease.is_none() => {}
            Kind::Tick => actions.extend(system.ticks(state).map(Action::Tick)),
            kind => {
                let server = kind.server(point, random);
                let spent: Vec<_> = state.servers().iter().map(|node| Spent::of(node)).collect();
                system.inputs(
                    &state.ghost,
                    &spent,
                    server,
                    state.nodes[usize::from(server.0)],
                    &mut |input| {
                        actions.extend((Kind::of(input) == kind).then_some(Action::At(server, input)));
                    },
                );
            }
        }
        actions.get(self.random.below(actions.len())).copied()
    }

    /// Takes a step and judges it. False if it changes nothing, or harmlessly leaves the scope.
    fn take(&mut self, point: &mut Point, action: Action) -> Judged<bool> {
        let (system, before) = (self.system, point.state);
        let (mut next, mut sent, mut is_outside) = (before, &[][..], false);
        match action {
            Action::Tick(tick) => next = system.tick(&mut self.memory, &before, tick).unwrap_or(before),
            Action::At(server, input) => {
                let local = system.local(&before, server, input);
                (next.nodes[usize::from(server.0)], sent, is_outside) =
                    (local.node, &local.local.sent[..], local.outside);
                if !local.quiet || observer::shows(&next) {
                    // A guard refuses no more for fewer messages, so it does no harm that these are not all.
                    let judges = (&system.machine, &(|| point.flying.clone()) as &dyn Fn() -> _);
                    next.ghost = system.observer.observe(&before, &next, server, input, local, judges);
                }
                if !is_outside {
                    system.probe(&before, &next, server, input, local);
                }
                point.last = server;
            }
        }
        let facts = |state: &State| (state.ghost, state.nodes.map(|node| node.facts));
        let broken = if facts(&next) == facts(&before) { 0 } else { system.broken_by_facts(&next) };
        if broken == 0 && (is_outside || (next == before && sent.is_empty())) {
            return Continue(false);
        }
        for message in sent {
            if !point.flying.contains(message) {
                point.flying.push(*message);
                point.sent += 1;
            }
        }
        point.flying.drain(..point.flying.len().saturating_sub(FLYING_MAX));
        self.trail.push(Taken { before: point.trail, action, sent });
        (point.state, point.trail, point.depth) = (next, self.trail.len() - 1, point.depth + 1);
        judge(broken)?;
        Continue(true)
    }
}

fn judge(broken: u64) -> Judged {
    ones(broken).next().map_or(Continue(()), |place| Break(properties::name(place)))
}
