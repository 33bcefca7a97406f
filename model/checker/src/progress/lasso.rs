//! A schedule that fails, as a way in and a cycle.
//!
//! The cycle is either exact, or repeats the same kinds of event with growing numbers until the deadline.

use std::hash::{BuildHasher, Hash, Hasher};
use std::mem::discriminant;

use foldhash::HashMap;
use spec::{ServerId, ServerSet};

use super::goal::{Set, each};
use super::harm::Shortener;
use super::schedule::{Conditions, Given, Progress, Schedule};
use super::servers::{Servers, StateId};
use super::{Liveness, Network, Reason};
use crate::state::NodeRef;
use crate::step::{Input, Local};

/// A cycle is looked for during so many deadlines, because timers with different periods come round together only late.
const DEADLINES: i64 = 5;

/// A schedule that failed.
#[derive(Clone, Copy)]
pub(super) struct Failure {
    pub(super) conditions: Conditions,
    pub(super) reason: Reason,
}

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
    /// What happens once. Of a run that violates safety, only what that takes: other messages are lost, and timers fire at any time.
    pub way_in: Vec<Happened>,
    /// What happens from then on, again and again. `None` if the run ends with its harm, or is only too slow.
    pub cycle: Option<Cycle>,
    /// The servers that were to get their work done.
    pub asked: ServerSet,
    /// Each server that runs, when it was last found short of the goal. In a run that violates safety, every server before the last event.
    pub servers: Vec<NodeRef>,
}

/// The part of a [`Lasso`] that repeats.
#[non_exhaustive]
pub struct Cycle {
    /// One turn. Empty if nothing happens any more.
    pub events: Vec<Happened>,
    /// The clock units that a turn takes.
    pub period: i64,
    /// Whether all servers and timers return to what they were. Otherwise the same kinds of event repeat until long after the deadline, while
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
    /// Runs a schedule until it ends, repeats a moment or is long past its deadline.
    pub(super) fn of(mut schedule: Schedule<'_>, deadline: i64) -> Self {
        schedule.given = Some(Vec::new());
        let (horizon, mut times) = (DEADLINES * deadline, HashMap::default());
        let (mut asked, mut states, mut exact) = (0, schedule.states(), None);
        let mut goes_on = schedule.advance().is_ok();
        while goes_on && schedule.now <= horizon {
            if let Some(earlier) = times.insert(schedule.moment(), schedule.now) {
                exact = Some((earlier, schedule.now));
                break;
            }
            goes_on = match schedule.progress() {
                Ok(Progress::Settled(_)) => true,
                Ok(Progress::Unmet(servers, _)) => {
                    if schedule.now <= deadline {
                        (asked, states) = (servers, schedule.states());
                    }
                    let advanced = schedule.advance();
                    exact = (advanced == Ok(false)).then_some((schedule.now, schedule.now));
                    advanced == Ok(true)
                }
                Ok(Progress::Done | Progress::NotPromised) | Err(_) => false,
            };
        }
        let mut given = schedule.given.take().unwrap_or_default();
        let growing = || goes_on.then(|| repeated_kinds(&given, horizon)).flatten();
        let turn = exact.map(|turn| (turn, true)).or_else(|| Some((growing()?, false)));
        given.retain(|given| turn.is_some() || given.time <= deadline);
        Self { given, turn, asked, states }
    }

    /// Keeps only what a violation of safety takes, if there is one. Returns why the schedule fails.
    pub(super) fn shorten(&mut self, mut shortener: Shortener<'_>, reason: Reason) -> Reason {
        let Some(harm) = shortener.shorten(&self.given, reason) else { return reason };
        (self.given, self.turn, self.states) = (harm.given, None, harm.before);
        harm.reason
    }

    pub(super) fn lasso(self, liveness: &Liveness, servers: &Servers, failure: Failure) -> Lasso {
        let node = |state| liveness.stepper.intern(servers.node(state).clone());
        let between = |(after, up_to): Turn| {
            let given = self.given.iter().filter(|given| after < given.time && given.time <= up_to);
            let happened = given.filter_map(|&Given { time, server, state, input }| {
                let local = liveness
                    .told
                    .get(node(state), input.code(), || liveness.stepper.step(node(state), input).0);
                let shows = matches!(failure.reason, Reason::Unsafe(_) | Reason::Panic(..))
                    || matches!(input, Input::Deliver(_))
                    || !local.effects.is_empty();
                shows.then_some(Happened { time, server, input, local })
            });
            happened.collect()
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
fn repeated_kinds(given: &[Given], horizon: i64) -> Option<Turn> {
    let units = usize::try_from(horizon).ok()?;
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
