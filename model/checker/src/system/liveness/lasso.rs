//! A schedule that fails, as a way in and a cycle.

use std::hash::{BuildHasher, Hash, Hasher};
use std::mem::discriminant;

use foldhash::HashMap;
use spec::{ServerId, ServerSet};

use super::goal::{Set, each};
use super::runner::Failure;
use super::schedule::{Given, Progress, Schedule};
use super::servers::{Servers, StateId};
use super::{Liveness, Network, Reason};
use crate::state::NodeRef;
use crate::step::{Input, Local};

/// One step in a schedule's trace.
pub struct Happened {
    pub time: i64,
    pub server: ServerId,
    pub input: Input,
    /// The step's result.
    pub local: &'static Local,
}

/// A run from a reachable state in which the servers never get their work done, or do harm.
#[non_exhaustive]
pub struct Lasso {
    /// The fault that lasts.
    pub network: Network,
    /// Whether requests and snapshots go on.
    pub load: bool,
    pub reason: Reason,
    /// What happens once.
    pub way_in: Vec<Happened>,
    /// What happens from then on, again and again. `None` if the run ends with its harm, or repeats nothing before its deadline.
    pub cycle: Option<Cycle>,
    /// The servers that were to get their work done.
    pub asked: ServerSet,
    /// Each server that runs, at the end.
    pub servers: Vec<NodeRef>,
}

/// The part of a [`Lasso`] that repeats.
#[non_exhaustive]
pub struct Cycle {
    /// One turn. Empty if nothing happens any more.
    pub events: Vec<Happened>,
    /// The clock units that a turn takes.
    pub period: i64,
    /// Whether all servers and timers return to what they were. Otherwise the same kinds of event repeat until the deadline, while
    /// numbers of rounds, views or slots grow.
    pub is_exact: bool,
}

/// Where a run repeats: from after the first time up to the second.
type Turn = (i64, i64);

/// All that happened in one schedule.
pub(super) struct Recording {
    given: Vec<Given>,
    /// The turn, and whether it is exact.
    turn: Option<(Turn, bool)>,
    asked: Set,
    states: Vec<StateId>,
}

impl Recording {
    /// Runs a schedule until it ends, repeats a moment or is past its deadline.
    pub(super) fn of(mut schedule: Schedule<'_>, deadline: i64) -> Self {
        schedule.given = Some(Vec::new());
        let (mut times, mut asked) = (HashMap::default(), 0);
        let is_harmless = schedule.advance().is_ok();
        let exact = loop {
            if !is_harmless {
                break None;
            }
            if let Some(earlier) = times.insert(schedule.moment(), schedule.now) {
                break Some((earlier, schedule.now));
            }
            match schedule.progress() {
                Ok(Progress::Settled(_)) => {}
                Ok(Progress::Unmet(servers, _)) => {
                    asked = servers;
                    match schedule.advance() {
                        Ok(false) => break Some((schedule.now, schedule.now)),
                        Ok(true) if schedule.now <= deadline => {}
                        Ok(true) | Err(_) => break None,
                    }
                }
                Ok(Progress::Done | Progress::NotPromised) | Err(_) => break None,
            }
        };
        let given = schedule.given.take().unwrap_or_default();
        let growing = || (schedule.now > deadline).then(|| repeated_kinds(&given, deadline)).flatten();
        let turn = exact.map(|turn| (turn, true)).or_else(|| Some((growing()?, false)));
        Self { given, turn, asked, states: schedule.states() }
    }

    pub(super) fn lasso(self, liveness: &Liveness, servers: &Servers, failure: Failure) -> Lasso {
        let node = |state| liveness.stepper.intern(servers.node(state).clone());
        let between = |(after, up_to): Turn| {
            let given = self.given.iter().filter(|given| after < given.time && given.time <= up_to);
            let happened = given.map(|&Given { time, server, state, input }| {
                let local = liveness
                    .told
                    .get(node(state), input.code(), || liveness.stepper.step(node(state), input).0);
                Happened { time, server, input, local }
            });
            happened
                .filter(|it| matches!(it.input, Input::Deliver(_)) || !it.local.effects.is_empty())
                .collect()
        };
        Lasso {
            network: failure.conditions.network,
            load: failure.conditions.load,
            reason: failure.reason,
            way_in: between((-1, self.turn.map_or(i64::MAX, |((start, _), _)| start))),
            cycle: self.turn.map(|(turn, is_exact)| Cycle {
                events: between(turn),
                period: turn.1 - turn.0,
                is_exact,
            }),
            asked: each(self.asked).collect(),
            servers: self.states.iter().copied().map(node).collect(),
        }
    }
}

/// The first turn of the shortest period with which the kinds of event repeat, throughout the last half of the run at least.
fn repeated_kinds(given: &[Given], deadline: i64) -> Option<Turn> {
    let units = usize::try_from(deadline).ok()?;
    let mut kinds: Vec<_> =
        (0..=units).map(|_| foldhash::quality::FixedState::default().build_hasher()).collect();
    for Given { time, server, input, .. } in given {
        let Some(unit) = usize::try_from(*time).ok().and_then(|time| kinds.get_mut(time)) else { break };
        (server, discriminant(input)).hash(unit);
        if let Input::Deliver(sent) = input {
            (sent.from, discriminant(&sent.message)).hash(unit);
        }
    }
    let kinds: Vec<_> = kinds.iter().map(Hasher::finish).collect();
    (1..=units / 4).find_map(|period| {
        let start = (0..=units - period).rfind(|&unit| kinds[unit] != kinds[unit + period]).unwrap_or(0);
        let turn = (i64::try_from(start).ok()?, i64::try_from(start + period).ok()?);
        (start <= units / 2).then_some(turn)
    })
}
