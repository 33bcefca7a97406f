//! Executes `recover.machine` along a run in which one disk is lost and the members stay, with its full state and every guard.
//!
//! The search checks only the guards that this machine adds to the first. This shows that the others hold too.
//!
//! Two choices depend on how the run goes on. A Told is a `tell` only if its receiver takes it. And a view that nobody but its
//! leader promises before that loses its disk is never attempted: no trace of it is left, and the leader may use it again.

use std::collections::BTreeSet;

use spec::{DiskLoss, LocalTime, Message, Phase, Role, ServerId, ServerSet, Slot, View};

use super::{Elements, Run, acts, element, faults, take};
use crate::refinement::act::{Act, When};
use crate::refinement::evidence::{server, value, view};
use crate::refinement::fault::Fault;
use crate::refinement::guards::Refused;
use crate::refinement::interpret::{Structure, Value, World};
use crate::refinement::memberships::{Memberships, mask, servers_of};
use crate::refinement::recovery_file;
use crate::state::{Choice, NOW, State};
use crate::step::Input;
use crate::system::{Action, System};

/// Executes the machine for lost disks along a run, as far as a crash of a server that recovers, which it does not have. Returns
/// the names of the actions that were taken.
///
/// # Errors
/// The step, from 1, and the guard or invariant that does not hold there.
#[inline]
pub fn along(system: &System, run: &Run) -> Result<BTreeSet<&'static str>, (usize, String)> {
    let mut execution = Execution::new(system, run);
    for (place, (state, action)) in run.iter().enumerate() {
        let Some(action) = *action else { break };
        if matches!(action, Action::At(id, Input::Crash(_)) if state.nodes[usize::from(id.0)].durable.recovering)
        {
            break;
        }
        execution
            .step(state, action, &run[place + 1..])
            .map_err(|refused| (place + 1, refused.to_string()))?;
        let (structure, machine) = (&execution.structure, recovery_file());
        let mut all = machine.invariants.iter().chain(&machine.properties);
        if let Some(broken) = all.find(|it| !structure.value(&it.term, &mut Vec::new()).holds()) {
            return Err((place + 1, broken.name.clone()));
        }
    }
    Ok(execution.taken)
}

struct Execution<'a> {
    system: &'a System,
    structure: Structure<'static>,
    memberships: Memberships,
    /// The views that their leader stands for, and that the machine does not know of.
    unheard: BTreeSet<View>,
    chosen: BTreeSet<(Slot, View)>,
    taken: BTreeSet<&'static str>,
}

impl<'a> Execution<'a> {
    #[inline]
    fn new(system: &'a System, run: &Run) -> Self {
        let (all, memberships) = (Elements::of(system, run), Memberships::new(&system.scope));
        let domain = |sort: &str| match sort {
            "server" => system.servers().map(server).collect(),
            "view" => all.views.iter().copied().map(view).collect(),
            "slot" => all.slots.iter().copied().collect(),
            "value" => all.values.iter().copied().map(value).collect(),
            "round" => all.rounds.iter().copied().collect(),
            "phase1" => memberships.quorums(Phase::One),
            "phase2" => memberships.quorums(Phase::Two),
            other => panic!("what is a {other}?"),
        };
        let domains = recovery_file().sorts.iter().map(|sort| domain(&sort.name)).collect();
        let (slow, fast) = system.machine().rates();
        let terms: (i64, i64) =
            system.scope.lease.map_or((0, 0), |it| (it.lease_term.into(), it.grant_term.into()));
        let rigid = move |name: &str, of: &[Value]| match name {
            "leader" => element(of[0].element() & 0xff),
            "below" => Value::Truth(of[0].element() < of[1].element()),
            "in1" | "in2" => Value::Truth(of[1].element() & (1 << of[0].element()) != 0),
            "L" => Value::Number(fast * terms.0),
            "G" => Value::Number(slow * terms.1),
            other => panic!("what is {other}?"),
        };
        let mut structure = Structure::new(recovery_file(), domains, rigid);
        system.servers().for_each(|id| structure.set("active", vec![element(id.0)], Value::Truth(true)));
        let (unheard, chosen, taken) = Default::default();
        Self { system, structure, memberships, unheard, chosen, taken }
    }

    /// Applies a step; `rest` is the run behind it.
    #[inline]
    fn step(&mut self, state: &State, action: Action, rest: &Run) -> Result<(), Refused> {
        for (id, fault, _) in faults(self.system, state, action) {
            let n = element(id.0);
            let arguments = match fault {
                Fault::Wipe => {
                    self.unheard.retain(|view| view.leader != id);
                    vec![n]
                }
                Fault::Note { of } => vec![n, element(of.0)],
                Fault::Tell { to } if self.is_taken(state, action, rest) => vec![n, element(to.0)],
                Fault::Finish { until } => vec![n, self.moment(until)],
                _ => continue,
            };
            self.take(fault.name(), vec![arguments])?;
        }
        for (id, when, act) in acts(self.system, state, action) {
            if let Act::Attempt { view } = act
                && self.stays_unheard(view, rest)
            {
                self.unheard.insert(view);
            }
            if when == When::Now {
                self.act(id, &act)?;
            }
        }
        // This machine chooses when the last vote is counted, and not when the slots before are committed.
        let nodes = rest.first().into_iter().flat_map(|(after, _)| self.system.servers().zip(after.nodes));
        for (id, node) in nodes.collect::<Vec<_>>() {
            let Role::Leading(leading) = node.replica.role() else { continue };
            for (&slot, it) in leading.proposals.iter().filter(|(_, proposal)| proposal.chosen) {
                let value = Choice::from(&it.command);
                self.act(id, &Act::Choose { slot, view: leading.view, value, quorum: it.votes })?;
            }
        }
        Ok(())
    }

    /// Whether the receiver of the Told that a step sends takes it as its sender's report.
    #[inline]
    fn is_taken(&self, state: &State, action: Action, rest: &Run) -> bool {
        let Action::At(id, input) = action else { return false };
        let sent = &self.system.local(state, id, input).sent;
        rest.windows(2).any(|pair| {
            let Some(Action::At(to, Input::Deliver(envelope))) = pair[0].1 else { return false };
            let told = |state: &State| {
                state.nodes[usize::from(to.0)].replica.recovering().is_some_and(|it| it.told.contains(id))
            };
            matches!(envelope.message, Message::DiskLoss(DiskLoss::Told { .. }))
                && sent.contains(&envelope)
                && !told(&pair[0].0)
                && told(&pair[1].0)
        })
    }

    /// Whether a view's leader loses its disk, and nobody else promises the view before that leader attempts it again.
    #[inline]
    fn stays_unheard(&self, view: View, rest: &Run) -> bool {
        let steps = || rest.iter().filter_map(|(state, action)| Some((state, (*action)?)));
        let later = steps().flat_map(|(state, action)| acts(self.system, state, action));
        let mut later = later.take_while(|(.., act)| *act != Act::Attempt { view });
        steps().any(|(_, action)| action == Action::At(view.leader, Input::Wipe))
            && !later.any(|(id, _, act)| id != view.leader && act == Act::Promise { view })
    }

    #[inline]
    fn act(&mut self, id: ServerId, act: &Act) -> Result<(), Refused> {
        let n = element(id.0);
        let of = |of: View| element(view(of));
        let every = self.system.servers().collect();
        let candidates = match *act {
            Act::Attempt { view }
            | Act::Leave { view }
            | Act::Promise { view }
            | Act::Restart { view, .. }
                if self.unheard.contains(&view) =>
            {
                return Ok(());
            }
            Act::Leave { view } if !self.structure.says("attempted", &[of(view)]).holds() => return Ok(()),
            Act::Attempt { view } | Act::Leave { view } => vec![vec![of(view)]],
            Act::Promise { view } | Act::Forget { view } => vec![vec![n, of(view)]],
            Act::Establish { view, quorum } => self.with(&[of(view)], Phase::One, quorum),
            Act::Propose { slot, view, value: what } => {
                self.with(&[element(slot.0), of(view), element(value(what))], Phase::One, every)
            }
            Act::Vote { slot, view, value: what } => {
                vec![vec![n, element(slot.0), of(view), element(value(what))]]
            }
            Act::Choose { slot, view, value: what, quorum } if self.chosen.insert((slot, view)) => {
                self.with(&[element(slot.0), of(view), element(value(what))], Phase::Two, quorum)
            }
            Act::Tick => {
                let (slow, fast) = self.system.machine().rates();
                vec![vec![Value::Number(self.now() + slow * fast)]]
            }
            Act::Request { view, round } => self.with(&[of(view), element(round)], Phase::One, every),
            Act::Grant { view, round, until } => vec![vec![n, of(view), element(round), self.moment(until)]],
            Act::Regrant { view, round, later } => vec![vec![n, of(view), element(round), element(later)]],
            Act::Hold { view, round, quorum, .. } => {
                self.with(&[of(view), element(round)], Phase::Two, quorum)
            }
            Act::Restart { view, until } => vec![vec![n, of(view), self.moment(until)]],
            _ => return Ok(()), // Learning and reading change nothing that this machine has.
        };
        self.take(act.name(), candidates)
    }

    /// The arguments, followed by each quorum among these servers.
    #[inline]
    fn with(&self, arguments: &[Value], phase: Phase, among: ServerSet) -> Vec<Vec<Value>> {
        let quorums = self.memberships.quorums(phase).into_iter();
        let quorums = quorums.filter(|&quorum| servers_of(quorum) & !mask(among) == 0);
        quorums.map(|quorum| [arguments, &[element(quorum)]].concat()).collect()
    }

    #[inline]
    fn take(&mut self, name: &'static str, candidates: Vec<Vec<Value>>) -> Result<(), Refused> {
        self.taken.insert(name);
        take(&mut self.structure, name, candidates)
    }

    #[inline]
    fn now(&self) -> i64 {
        super::now(&self.structure)
    }

    /// The earliest true time at which a clock can show `local`.
    #[inline]
    fn moment(&self, local: LocalTime) -> Value {
        Value::Number(self.now() + (local - NOW).0 * self.system.machine().rates().0)
    }
}
