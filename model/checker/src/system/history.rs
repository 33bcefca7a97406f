//! Tracks the machine's full state along a run by interpreting its file: each action's guards are evaluated and its `set`s
//! applied. The model's state must match the result.
//!
//! One tick of the model lasts `slow * fast` time units, so that any span on any clock takes a whole number of units of true
//! time.
//!
//! The default check does not run this. Its functions are `#[inline]`, so that only the crates that call them compile them.

pub mod lost_disk;

use std::collections::{BTreeMap, BTreeSet};

use spec::{Effect, LocalTime, Message, Phase, ServerId, ServerSet, Slot, View};

use crate::refinement::abstraction::{floor, leading, view_of};
use crate::refinement::act::{Act, When};
use crate::refinement::fault::Fault;
use crate::refinement::file;
use crate::refinement::guards::{Guard, Refused};
use crate::refinement::interpret::{Structure, Value, World};
use crate::refinement::memberships::{FOUNDERS, Memberships, mask, membership_of, servers_of};
use crate::refinement::rejoin::first_view;
use crate::scope::Scope;
use crate::state::{Choice, NOW, Node, NodeRef, State};
use crate::step::Input;
use crate::system::{Action, System};

/// A run: each state with the action taken from it.
pub type Run = [(State, Option<Action>)];

/// The machine, executed alongside a run.
pub struct History {
    structure: Structure<'static>,
    scope: Scope,
    views: Vec<View>,
    values: Vec<Choice>,
    /// The slow and the fast step, which are also the true duration of one unit on the fastest and the slowest clock.
    rates: (i64, i64),
    now: i64,
    /// The name of the first epoch.
    founding: u64,
    /// The last epoch in which each present disk has recovered.
    rejoined: BTreeMap<ServerId, Slot>,
    /// The grants that were released while they waited for the disk, each with its end until then. The machine gives such a grant
    /// when the grant is sent, and can forget it only then.
    released_unsent: BTreeMap<(ServerId, View), i64>,
}

#[inline]
fn element(value: impl Into<u64>) -> Value {
    Value::Element(value.into())
}

#[inline]
fn has_unsent_grant(node: &Node, of: View) -> bool {
    node.held.iter().any(|held| matches!(held.message, Message::Grant { view, .. } if view == of))
}

/// The machine's actions for a step, each with its server and timing.
#[inline]
fn acts(system: &System, state: &State, action: Action) -> Vec<(ServerId, When, Act)> {
    let of = |server: ServerId, input: Input| {
        let acts = system.local(state, server, input).meaning.acts.iter().cloned();
        acts.map(|(when, act)| (server, when, act)).collect::<Vec<_>>()
    };
    match action {
        Action::At(server, input) => of(server, input),
        Action::Tick(tick) => {
            let Some(clocks) = system.scope.lease else { return Vec::new() };
            let step = |server| tick.step(server, clocks, system.scope.out_of_bound);
            let mut all: Vec<_> =
                system.servers().flat_map(|server| of(server, Input::Tick(step(server)))).collect();
            // Keep only one Tick.
            let mut ticked = false;
            all.retain(|(.., act)| *act != Act::Tick || !std::mem::replace(&mut ticked, true));
            all
        }
    }
}

/// The faults of a step, each with its server and that server's state afterwards.
#[inline]
fn faults(system: &System, state: &State, action: Action) -> Vec<(ServerId, Fault, NodeRef)> {
    let of = |server: ServerId, input: Input| {
        let (machine, local) = (system.machine(), system.local(state, server, input));
        let faults = machine.faults(&machine.step(&state.nodes[usize::from(server.0)], input, local));
        faults.into_iter().map(move |fault| (server, fault, local.node))
    };
    match (action, system.scope.lease) {
        (Action::At(server, input), _) => of(server, input).collect(),
        (Action::Tick(tick), Some(clocks)) => {
            let step = |server| tick.step(server, clocks, system.scope.out_of_bound);
            system.servers().flat_map(|server| of(server, Input::Tick(step(server)))).collect()
        }
        (Action::Tick(_), None) => Vec::new(),
    }
}

/// The view whose lease a step claims. A tick changes nothing that a claim rests on.
#[inline]
fn claim(system: &System, state: &State, action: Action) -> Option<View> {
    let Action::At(server, input) = action else { return None };
    system
        .machine()
        .step(&state.nodes[usize::from(server.0)], input, system.local(state, server, input))
        .claims()
}

/// Takes an action with the first of these lists of arguments that satisfies its guards.
#[inline]
fn take(structure: &mut Structure<'static>, name: &str, candidates: Vec<Vec<Value>>) -> Result<(), Refused> {
    let action = structure.machine.action(name).expect("the file has this action");
    let mut worst = None;
    for mut arguments in candidates {
        let fails =
            action.guards.iter().position(|guard| !structure.value(&guard.term, &mut arguments).holds());
        if fails.is_none() {
            structure.state = structure.after(action, &arguments);
            return Ok(());
        }
        worst = worst.max(fails);
    }
    let guard = worst.map_or("quorum", |guard| action.guards[guard].name.as_str());
    Err(Refused::Guard(Guard(&action.name, guard)))
}

#[inline]
fn now(structure: &Structure<'_>) -> i64 {
    match structure.says("now", &[]) {
        Value::Number(now) => now,
        other => panic!("now is {other:?}"),
    }
}

/// The elements that occur in a run.
#[derive(Default)]
struct Elements {
    views: BTreeSet<View>,
    slots: BTreeSet<u64>,
    values: BTreeSet<Choice>,
    rounds: BTreeSet<u64>,
    /// The term that the leader of each view asks for, on its own clock.
    terms: BTreeMap<View, i64>,
}

impl Elements {
    #[inline]
    fn of(system: &System, run: &Run) -> Self {
        let mut all = Self::default();
        for (state, action) in run {
            let Some(action) = action else { continue };
            for (.., act) in acts(system, state, *action) {
                all.add(&act);
            }
            for (_, fault, _) in faults(system, state, *action) {
                if let Fault::Rejoin { promised } = fault {
                    all.views.insert(promised);
                }
            }
            if let Action::At(server, input) = action {
                for effect in &system.local(state, *server, *input).effects {
                    if let Effect::Send { message: Message::Renew { view, term, .. }, .. } = effect {
                        all.terms.insert(*view, term.0);
                    }
                }
            }
        }
        all
    }

    #[inline]
    fn add(&mut self, act: &Act) {
        let (view, slot, value, round) = match *act {
            Act::Attempt { view }
            | Act::Leave { view }
            | Act::Promise { view }
            | Act::Establish { view, .. }
            | Act::Forget { view }
            | Act::Restart { view, .. } => (Some(view), None, None, None),
            Act::Propose { slot, view, value }
            | Act::Vote { slot, view, value }
            | Act::Follow { slot, view, value }
            | Act::Choose { slot, view, value, .. } => (Some(view), Some(slot), Some(value), None),
            Act::Learn { slot, value } => (None, Some(slot), value, None),
            Act::Mark { slot, view, value } => (Some(view), Some(slot), value, None),
            Act::Acknowledge { slot, value } | Act::Change { slot, value, .. } => {
                (None, Some(slot), Some(value), None)
            }
            Act::Tick => (None, None, None, None),
            Act::Request { view, round }
            | Act::Grant { view, round, .. }
            | Act::Regrant { view, round, .. }
            | Act::Hold { view, round, .. }
            | Act::Serve { view, round, .. } => {
                (Some(view), None, None, Some(round).filter(|&round| round > 0))
            }
            Act::Confirm { view, round, .. } => (Some(view), None, None, round),
        };
        self.views.extend(view);
        self.slots.extend(slot.map(|slot| slot.0));
        self.values.extend(value);
        self.rounds.extend(round);
    }
}

impl History {
    /// The machine before a run begins.
    #[inline]
    pub fn new(system: &System, run: &Run) -> Self {
        let machine = file();
        let all = Elements::of(system, run);
        let (slow, fast) =
            system.scope.lease.map_or((1, 1), |clocks| (clocks.slow.into(), clocks.fast.into()));
        let views: Vec<View> = all.views.into_iter().collect();
        let leaders: Vec<ServerId> = views.iter().map(|view| view.leader).collect();
        let terms: Vec<i64> =
            views.iter().map(|view| all.terms.get(view).map_or(0, |term| term * fast)).collect();
        let values: Vec<Choice> = all.values.into_iter().collect();
        let memberships = Memberships::new(&system.scope);
        let founding = memberships.epoch(Slot::NONE);
        let slots: BTreeSet<_> = all.slots.iter().copied().chain([founding]).collect();
        let changes = values.clone();
        let epochs: Vec<_> = views.iter().map(|view| memberships.epoch(view.epoch)).collect();
        let domains: Vec<_> = machine
            .sorts
            .iter()
            .map(|sort| match sort.name.as_str() {
                "server" => (0..u64::from(system.scope.servers)).collect(),
                "view" => (0..views.len() as u64).collect(),
                "slot" => slots.iter().copied().collect(),
                "membership" => (0..=system.scope.changes().count() as u64).collect(),
                "value" => (0..values.len() as u64).collect(),
                "round" => all.rounds.iter().copied().collect(),
                "phase1" => memberships.quorums(Phase::One),
                "phase2" => memberships.quorums(Phase::Two),
                other => panic!("what is a {other}?"),
            })
            .collect();
        let rigid = move |name: &str, arguments: &[Value]| {
            let numbers: Vec<u64> = arguments
                .iter()
                .map(|argument| match argument {
                    Value::Element(element) => *element,
                    _ => panic!("{name} is a function of elements"),
                })
                .collect();
            let view = || usize::try_from(numbers[0]).expect("it is an index");
            let change = || match usize::try_from(numbers[0]).ok().and_then(|value| changes.get(value)) {
                Some(Choice::Change(number, replaces)) => Some((*number, memberships.epoch(*replaces))),
                _ => None,
            };
            match name {
                "leader" => element(leaders[view()].0),
                "epoch" => element(epochs[view()]),
                "founding" => element(founding),
                "founders" => element(FOUNDERS),
                "replaces" => Value::Truth(change().is_some_and(|(_, epoch)| epoch == numbers[1])),
                "brings" => element(change().map_or(FOUNDERS, |(number, _)| memberships.brought_by(number))),
                "votes" => Value::Truth(memberships.votes(numbers[0], numbers[1])),
                "of1" | "of2" => element(membership_of(numbers[0])),
                "any1" | "any2" => element(u64::from(numbers[0].trailing_zeros())),
                "below" | "under" | "earlier" => Value::Truth(numbers[0] < numbers[1]),
                "in1" | "in2" => Value::Truth(numbers[1] & (1 << numbers[0]) != 0),
                "meet" => element(u64::from((servers_of(numbers[0]) & numbers[1]).trailing_zeros())),
                "term" => Value::Number(terms[view()]),
                other => panic!("what is {other}?"),
            }
        };
        let mut structure = Structure::new(machine, domains, rigid);
        structure.set("begun", vec![element(founding)], Value::Truth(true));
        Self {
            structure,
            scope: system.scope.clone(),
            views,
            values,
            rates: (slow, fast),
            now: 0,
            founding,
            rejoined: BTreeMap::new(),
            released_unsent: BTreeMap::new(),
        }
    }

    #[inline]
    fn view(&self, view: View) -> Value {
        let place = self.views.iter().position(|&known| known == view);
        place.map_or_else(|| panic!("view {view} is not of this run"), |place| element(place as u64))
    }

    #[inline]
    fn choice(&self, value: Choice) -> Value {
        let place = self.values.iter().position(|&known| known == value);
        place.map_or(element(u64::MAX), |place| element(place as u64))
    }

    /// Converts a local time to true time, for a clock whose unit lasts `other_rate` true units.
    #[inline]
    fn moment(&self, local: LocalTime, other_rate: i64) -> i64 {
        self.now + (local - NOW).0 * other_rate
    }

    #[inline]
    fn guard(&self, action: &str, name: &str) -> usize {
        let action = self.structure.machine.action(action).expect("the file has this action");
        action.guards.iter().position(|guard| guard.name == name).expect("and this guard")
    }

    #[inline]
    fn guard_holds(&self, action: &str, guard: usize, arguments: &[Value]) -> bool {
        let action = self.structure.machine.action(action).expect("the file has this action");
        self.structure.value(&action.guards[guard].term, &mut arguments.to_vec()).holds()
    }

    /// The names of a step's actions.
    #[inline]
    pub fn names(&self, system: &System, state: &State, action: Action) -> Vec<&'static str> {
        let taken = acts(system, state, action)
            .into_iter()
            .filter(|(_, when, _)| matches!(when, When::Now | When::Written));
        let faults = faults(system, state, action).into_iter().map(|(_, fault, _)| fault.name());
        faults
            .chain(taken.map(|(.., act)| act.name()))
            .chain(claim(system, state, action).map(|_| "claim"))
            .collect()
    }

    /// Applies a step, checking the file's guards.
    ///
    /// # Errors
    /// The guard that does not hold.
    #[inline]
    pub fn step(&mut self, system: &System, state: &State, action: Action) -> Result<(), Refused> {
        // A clock has slipped once the tick is over; everything else happens in a world that has failed already.
        let (slips, others): (Vec<_>, Vec<_>) = faults(system, state, action)
            .into_iter()
            .partition(|(_, fault, _)| matches!(fault, Fault::Slip { .. }));
        others.into_iter().try_for_each(|fault| self.fails(system, (state, action), fault))?;
        // A read that could be served after the step rests on the claim, so that comes first.
        let mut acts = acts(system, state, action);
        let read = acts.pop_if(|(.., act)| matches!(act, Act::Serve { .. }));
        for (server, when, act) in acts {
            if let (&Act::Forget { view }, Action::At(_, input)) = (&act, action)
                && let Some(grant) = state.nodes[usize::from(server.0)].replica.grant()
                && has_unsent_grant(&system.local(state, server, input).node, view)
            {
                self.released_unsent.insert((server, view), self.moment(grant.until, self.rates.0));
                continue;
            }
            match when {
                When::Announced => {}
                When::Counted => self.counted(&act)?,
                When::Now | When::Written => self.take(server, &act)?,
            }
        }
        if let Some(view) = claim(system, state, action) {
            self.take_one("claim", vec![vec![self.view(view)]])?;
        }
        read.into_iter().try_for_each(|(server, _, act)| self.take(server, &act))?;
        slips.into_iter().try_for_each(|fault| self.fails(system, (state, action), fault))
    }

    /// Takes the action of a fault, unless only the machine for lost disks has it, or it answers a disk that is lost by now.
    #[inline]
    fn fails(
        &mut self,
        system: &System,
        (state, action): (&State, Action),
        (server, fault, is): (ServerId, Fault, NodeRef),
    ) -> Result<(), Refused> {
        let n = element(server.0);
        let knows_disk = |of: ServerId| {
            is.replica.durable().incarnation_of(server, of)
                == state.nodes[usize::from(of.0)].durable.incarnation
        };
        let arguments = match fault {
            Fault::Damage { last } => vec![n, element(last.0)],
            Fault::Lose => {
                self.rejoined.remove(&server);
                self.take_one("lose", vec![vec![n]])?;
                return self.take_one("note", vec![vec![n, n]]);
            }
            Fault::Note { of } if knows_disk(of) => vec![n, element(of.0)],
            Fault::Tell { to } if knows_disk(to) => {
                let Action::At(_, input) = action else { unreachable!("a tick sends nothing") };
                let was = &state.nodes[usize::from(server.0)];
                let step = system.machine().step(was, input, system.local(state, server, input));
                let Some((epoch, term)) = step.reports_to(to).next() else { return Ok(()) };
                let epoch = element(self.founding.max(epoch.0));
                vec![n, element(to.0), epoch, Value::Number(self.moment(NOW + term, self.rates.0))]
            }
            Fault::Adopt { slot, view, value } => {
                vec![n, element(slot.0), self.view(view), self.choice(value)]
            }
            Fault::Rejoin { promised } => {
                self.rejoined.insert(server, promised.epoch);
                vec![n, self.view(promised)]
            }
            Fault::Doubt { clock } => {
                if system.machine().doubts_own_clock(&is) != self.says("doubts", &[n, n]) {
                    self.take_one("doubt", vec![vec![n, n]])?;
                }
                vec![n, element(clock.0)]
            }
            Fault::Slip { until } => vec![n, Value::Number(self.moment(until, self.rates.0))],
            Fault::Wipe | Fault::Note { .. } | Fault::Tell { .. } | Fault::Finish { .. } => return Ok(()),
        };
        self.take_one(fault.name(), vec![arguments])
    }

    /// Checks one member of a quorum, by evaluating the quorum guard for it alone.
    #[inline]
    fn counted(&self, act: &Act) -> Result<(), Refused> {
        let arguments = match *act {
            Act::Establish { view, quorum } => vec![self.view(view), element(mask(quorum))],
            Act::Choose { slot, view, value, quorum } => {
                vec![element(slot.0), self.view(view), self.choice(value), element(mask(quorum))]
            }
            Act::Hold { view, round, quorum, .. } => {
                vec![self.view(view), element(round), element(mask(quorum))]
            }
            _ => return Ok(()),
        };
        if self.guard_holds(act.name(), self.guard(act.name(), "quorum"), &arguments) {
            Ok(())
        } else {
            Err(Refused::Guard(Guard(act.name(), "quorum")))
        }
    }

    /// Takes an action. If the step leaves the quorum or value open, uses any that satisfies the guards.
    #[inline]
    fn take(&mut self, server: ServerId, act: &Act) -> Result<(), Refused> {
        // A new disk learns the slots that opened the sessions, which lie before the machine's history.
        if matches!(*act, Act::Learn { slot, .. } if slot.0 <= self.founding) {
            return Ok(());
        }
        // A recovery closes the earlier epochs, though the disk may still name a promise of one. A grant for that binds nobody.
        if let Act::Restart { view, .. } | Act::Forget { view } = *act
            && self.rejoined.get(&server).is_some_and(|epoch| view.epoch < *epoch)
        {
            return Ok(());
        }
        if let Act::Grant { view, round, until } = *act
            && let Some(&end) = self.released_unsent.get(&(server, view)).filter(|_| until <= NOW)
        {
            let until = Value::Number(end.max(self.now));
            self.take_one("grant", vec![vec![element(server.0), self.view(view), element(round), until]])?;
            return self.take(server, &Act::Forget { view });
        }
        self.take_one(act.name(), self.arguments(server, act))?;
        self.relies(act)
    }

    #[inline]
    fn take_one(&mut self, name: &str, candidates: Vec<Vec<Value>>) -> Result<(), Refused> {
        take(&mut self.structure, name, candidates)?;
        self.now = now(&self.structure);
        Ok(())
    }

    /// Checks that a read is allowed just before the holder's computed expiry, since it will serve reads until then.
    #[inline]
    fn relies(&mut self, act: &Act) -> Result<(), Refused> {
        let Act::Hold { view, round, until: Some(until), .. } = *act else { return Ok(()) };
        let tick = self.rates.0 * self.rates.1;
        let last = (self.moment(until, self.rates.1) - 1).div_euclid(tick) * tick;
        if last < self.now {
            return Ok(());
        }
        self.structure.set("now", Vec::new(), Value::Number(last));
        let arguments = [self.view(view), element(round), element(0_u64)];
        let holds = self.guard_holds("serve", self.guard("serve", "in-time"), &arguments);
        self.structure.set("now", Vec::new(), Value::Number(self.now));
        if holds { Ok(()) } else { Err(Refused::Guard(Guard("serve", "in-time"))) }
    }

    /// The quorums within `all`, for the membership of the view's epoch, or for any membership if that epoch has not begun.
    #[inline]
    fn quorums_in(&self, sort: &str, all: ServerSet, of: View) -> Vec<Value> {
        let place = self.structure.machine.sorts.iter().position(|known| known.name == sort);
        let domain = &self.structure.domains[place.expect("it is a sort")];
        let epoch = [element(self.founding.max(of.epoch.0))];
        let members = self.structure.says("members", &epoch);
        let governs = |quorum| !self.says("begun", &epoch) || element(membership_of(quorum)) == members;
        let among = |quorum| servers_of(quorum) & !mask(all) == 0;
        domain.iter().copied().filter(|&quorum| among(quorum) && governs(quorum)).map(element).collect()
    }

    #[inline]
    fn every(&self) -> ServerSet {
        (0..self.scope.servers).map(ServerId).collect()
    }

    /// An action's arguments in file order: one list per candidate quorum or value.
    #[inline]
    fn arguments(&self, server: ServerId, act: &Act) -> Vec<Vec<Value>> {
        let n = element(server.0);
        let with = |quorums: Vec<Value>, before: &[Value], behind: &[Value]| {
            quorums.into_iter().map(|quorum| [before, &[quorum], behind].concat()).collect()
        };
        match *act {
            Act::Attempt { view } | Act::Leave { view } => vec![vec![self.view(view)]],
            Act::Promise { view } | Act::Forget { view } => vec![vec![n, self.view(view)]],
            Act::Establish { view, quorum } => {
                with(self.quorums_in("phase1", quorum, view), &[self.view(view)], &[])
            }
            Act::Propose { slot, view, value } => {
                let before = [element(slot.0), self.view(view), self.choice(value)];
                with(self.quorums_in("phase1", self.every(), view), &before, &[])
            }
            Act::Vote { slot, view, value } | Act::Follow { slot, view, value } => {
                vec![vec![n, element(slot.0), self.view(view), self.choice(value)]]
            }
            Act::Choose { slot, view, value, quorum } => {
                let before = [element(slot.0), self.view(view), self.choice(value)];
                with(self.quorums_in("phase2", quorum, view), &before, &[])
            }
            Act::Learn { slot, value } => vec![vec![n, element(slot.0), self.value_or_decided(slot, value)]],
            Act::Mark { slot, view, value } => {
                vec![vec![element(slot.0), self.view(view), self.value_or_decided(slot, value)]]
            }
            Act::Acknowledge { slot, value } => vec![vec![element(slot.0), self.choice(value)]],
            Act::Change { slot, value, ends } => {
                vec![vec![element(slot.0), self.choice(value), element(self.founding.max(ends.0))]]
            }
            Act::Tick => vec![vec![Value::Number(self.now + self.rates.0 * self.rates.1)]],
            Act::Request { view, round } => vec![vec![self.view(view), element(round)]],
            Act::Grant { view, round, until } => {
                let until = Value::Number(self.moment(until, self.rates.0));
                vec![vec![n, self.view(view), element(round), until]]
            }
            Act::Regrant { view, round, later } => {
                vec![vec![n, self.view(view), element(round), element(later)]]
            }
            Act::Hold { view, round, quorum, .. } => {
                with(self.quorums_in("phase2", quorum, view), &[self.view(view), element(round)], &[])
            }
            Act::Restart { view, until } => {
                vec![vec![n, self.view(view), Value::Number(self.moment(until, self.rates.0))]]
            }
            Act::Serve { view, round, slot } => {
                // With doubts the latest round that is confirmed need not be the one that made the lease.
                let first = if self.scope.out_of_bound.is_some() { 0 } else { round };
                (first..=round)
                    .map(|round| vec![self.view(view), element(round), element(slot.next().0)])
                    .collect()
            }
            Act::Confirm { view, round, slot } => {
                let round = element(round.unwrap_or(u64::MAX));
                with(
                    self.quorums_in("phase2", self.every(), view),
                    &[self.view(view), round],
                    &[element(slot.next().0)],
                )
            }
        }
    }

    /// The given value or, for a slot covered by a snapshot, the chosen one.
    #[inline]
    fn value_or_decided(&self, slot: Slot, value: Option<Choice>) -> Value {
        let decided = || {
            let mut decided = self.structure.all("decided");
            decided.find(|arguments| arguments[0] == element(slot.0)).map(|arguments| arguments[1])
        };
        value.map(|value| self.choice(value)).or_else(decided).unwrap_or(element(u64::MAX))
    }

    /// The invariants of the file that do not hold.
    #[inline]
    pub fn broken_invariants(&self) -> Vec<&str> {
        let holds = |term| self.structure.value(term, &mut Vec::new()).holds();
        let all = self.structure.machine.invariants.iter().chain(&self.structure.machine.properties);
        all.filter(|invariant| !holds(&invariant.term)).map(|invariant| invariant.name.as_str()).collect()
    }

    /// The name of a part of the machine's state that the model's state contradicts, if any.
    #[inline]
    pub fn differs(&self, state: &State) -> Option<String> {
        let nodes = (0..self.scope.servers).zip(&state.nodes);
        nodes.map(|(id, node)| (element(id), node)).find_map(|(n, node)| {
            let checks = [
                self.left(n, node),
                self.disk(n, node),
                self.learnt(n, node),
                self.acting(node),
                self.remembered(n, node),
                self.held(node),
            ];
            let names = ["left", "disk", "learnt", "quit", "ends", "held"];
            let wrong = names.into_iter().zip(checks).find(|(_, right)| !right)?;
            Some(wrong.0.to_string())
        })
    }

    #[inline]
    fn says(&self, name: &str, arguments: &[Value]) -> bool {
        self.structure.says(name, arguments).holds()
    }

    /// The first view of the last epoch in which the server has recovered.
    #[inline]
    fn closed_below(&self, node: &Node) -> View {
        self.rejoined.get(&node.replica.config().me).copied().map_or(View::NONE, first_view)
    }

    #[inline]
    fn left(&self, n: Value, node: &Node) -> bool {
        let floor = floor(&node.durable).max(self.closed_below(node));
        self.views.iter().all(|&view| self.says("left", &[n, self.view(view)]) == (view < floor))
    }

    #[inline]
    fn disk(&self, n: Value, node: &Node) -> bool {
        let history = &node.durable.history;
        let votes = history.above(Slot(self.scope.sessions())).filter(|(_, entry)| !entry.committed);
        let shown = votes.filter(|(_, entry)| entry.view > View::NONE).all(|(slot, entry)| {
            let vote = [n, element(slot.0), self.view(entry.view), self.choice(Choice::from(&entry.command))];
            self.says("disk", &vote) && (node.durable.incarnation > 0 || self.says("voted", &vote))
        });
        let stays = self.structure.all("disk").filter(|vote| vote[0] == n).all(|vote| {
            let Value::Element(slot) = vote[1] else { return false };
            history.is_committed(Slot(slot))
                || history.entry(Slot(slot)).is_some_and(|entry| self.view(entry.view) == vote[2])
        });
        shown && stays
    }

    #[inline]
    fn learnt(&self, n: Value, node: &Node) -> bool {
        let history = node.replica.history();
        let mut learnt = history.above(Slot(self.scope.sessions())).filter(|(_, entry)| entry.committed);
        learnt.all(|(slot, entry)| {
            self.says("learnt", &[n, element(slot.0), self.choice(Choice::from(&entry.command))])
        })
    }

    /// A server acts in the view that it prepares or leads, and in no other that it attempted.
    #[inline]
    fn acting(&self, node: &Node) -> bool {
        let me = node.replica.config().me;
        let own = self.views.iter().filter(|view| view.leader == me);
        let acts = |view: View| view_of(node) == Some(view);
        let attempted =
            |view| self.says("attempted", &[self.view(view)]) && !self.says("withdrawn", &[self.view(view)]);
        let led = view_of(node)
            .is_none_or(|view| leading(node, view).is_none() || self.says("established", &[self.view(view)]));
        led && own
            .copied()
            .all(|view| !attempted(view) || acts(view) != self.says("quit", &[self.view(view)]))
    }

    /// A grant lasts at least as long as the machine assumes. The machine does not yet know of grants waiting for the disk.
    #[inline]
    fn remembered(&self, n: Value, node: &Node) -> bool {
        let Value::Number(ends) = self.structure.says("ends", &[n]) else { return false };
        let all = self.structure.all("remembers").filter(|remembered| remembered[0] == n);
        let waits = node.held.iter().any(|held| matches!(held.message, Message::Grant { .. }));
        let views: Vec<Value> = all.map(|remembered| remembered[1]).collect();
        ends <= self.now
            || waits
            || views.is_empty()
            || floor(&node.durable) < self.closed_below(node)
            || node.replica.grant().is_some_and(|grant| {
                views == [self.view(grant.view)] && self.moment(grant.until, self.rates.0) >= ends
            })
    }

    /// A holder relies on a round that was held, and no longer than its term after the request.
    #[inline]
    fn held(&self, node: &Node) -> bool {
        let Some((view, until)) =
            view_of(node).and_then(|view| Some((view, leading(node, view)?.lease.until?)))
        else {
            return true;
        };
        let rounds = self.structure.all("held").filter(|held| held[0] == self.view(view));
        let ends = rounds.map(|held| {
            let (at, term) = (self.structure.says("at", held), (self.structure.rigid)("term", &held[..1]));
            match (at, term) {
                (Value::Number(at), Value::Number(term)) => at + term,
                _ => i64::MIN,
            }
        });
        until <= NOW || ends.max().is_some_and(|end| self.moment(until, self.rates.1) <= end)
    }
}
