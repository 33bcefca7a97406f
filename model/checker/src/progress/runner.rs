//! One thread's means to run every schedule from a state, and its memory of the moments that led to success.
//!
//! Four kinds of schedule need not be run, because another has the same events at every healthy server:
//!
//! - A mute server is a gone one to the others.
//! - A deaf server does what its timers say. Of the states in which it would send and show the same, one stands for all.
//! - A cut link makes no difference if the schedule without a fault sends nothing over it.
//! - A schedule with load is also the one without, if it ends before the load has done anything.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, Hash, Hasher};

use foldhash::HashMap;
use spec::{ServerId, Slot};

use super::cache::{Cache, mix};
use super::goal::Verdict;
use super::harm::{Shortener, armed};
use super::lasso::{Failure, Lasso, Recording};
use super::safety::Settled;
use super::schedule::{Conditions, LOAD_ACTED, Progress, Running, Schedule, Tables, link};
use super::servers::{Servers, StateId};
use super::{Liveness, Network, Reason, RecoveryTimes};
use crate::scope::SERVERS_MAX;
use crate::state::{Choice, NodeRef};
use crate::step::Input;

/// A runner is emptied at this size. Running a schedule again changes no result.
const BYTES_MAX: usize = 1 << 30;

/// How a schedule ends from some moment on, if it does not fail.
#[derive(Clone, Copy)]
struct Success {
    /// The clock units until it is done; `None` if nothing is promised.
    takes: Option<u16>,
    /// The place of what the servers settle on; [`NOTHING`] if they have settled, or need not.
    settled: u32,
    /// See [`Schedule::used`].
    used: u32,
}

const NOTHING: u32 = u32::MAX;

/// A moment of the running schedule.
struct Passed {
    moment: u64,
    time: i64,
    /// What was used until the next one.
    used: u32,
    settled: u32,
}

/// A server at the start of a schedule.
#[derive(Clone, Copy, Default)]
struct Start {
    running: Running,
    hash: u64,
}

impl From<Running> for Start {
    fn from(running: Running) -> Self {
        Self { running, hash: running.hash() }
    }
}

/// What is known of a server of the search.
#[derive(Clone, Copy)]
struct Known {
    start: Start,
    /// What stands for it if it is deaf, without load and with it.
    deaf: [Option<Start>; 2],
}

/// The different histories that servers have settled on.
#[derive(Default)]
struct Histories {
    all: Vec<Settled>,
    places: HashMap<Settled, u32>,
    of_leader: HashMap<StateId, u32>,
}

impl Histories {
    fn place(&mut self, servers: &Servers, leader: StateId) -> u32 {
        *self.of_leader.entry(leader).or_insert_with(|| {
            *self.places.entry(Settled::of(servers.node(leader))).or_insert_with_key(|history| {
                self.all.push(history.clone());
                u32::try_from(self.all.len() - 1).expect("they are fewer than the states")
            })
        })
    }
}

#[derive(Default)]
pub(super) struct Runner {
    tables: Tables,
    /// By the address of the server.
    known: HashMap<usize, Known>,
    /// What stands for a deaf server, by a hash of all that it sends and shows.
    deaf: HashMap<u64, Running>,
    /// By the moment, or by the start of a schedule.
    successes: Cache<Success, { 1 << 22 }>,
    /// Starts from which every schedule succeeds, with the chosen values.
    checked: Cache<(), { 1 << 22 }>,
    histories: Histories,
    passed: Vec<Passed>,
    /// The worst times so far in clock units, by kind of fault.
    worst: [Option<u16>; 5],
}

/// The state that is being checked.
struct Checked<'a> {
    liveness: &'a Liveness,
    nodes: &'a [NodeRef],
    known: [Known; SERVERS_MAX],
    starts: [Running; SERVERS_MAX],
    /// The sum of the hashes of its starts.
    hash: u64,
    chosen: &'a BTreeMap<Slot, Choice>,
    /// The history that was last found to have the chosen values.
    kept: u32,
}

impl Runner {
    pub(super) fn bytes(&self) -> usize {
        self.tables.servers.bytes()
            + self.tables.pairs.bytes()
            + self.successes.bytes()
            + self.checked.bytes()
    }

    pub(super) fn make_room(&mut self) {
        if self.bytes() > BYTES_MAX {
            *self = Self::default();
        }
    }

    fn known(&mut self, liveness: &Liveness, nodes: &[NodeRef]) -> [Known; SERVERS_MAX] {
        let mut all = [Known { start: Start::default(), deaf: [None; 2] }; SERVERS_MAX];
        for (known, node) in all.iter_mut().zip(nodes) {
            let new =
                || Known { start: Running::start(liveness, &mut self.tables.servers, node).into(), ..*known };
            *known = *self.known.entry(address(*node)).or_insert_with(new);
        }
        all
    }

    /// Runs the schedules from these servers, the simplest first, up to the first that fails.
    pub(super) fn check(
        &mut self,
        liveness: &Liveness,
        nodes: &[NodeRef],
        chosen: &BTreeMap<Slot, Choice>,
    ) -> Result<(), Failure> {
        let (known, worst) = (self.known(liveness, nodes), self.worst);
        let hash = known.iter().fold(0, |sum: u64, known| sum.wrapping_add(known.start.hash));
        let key = mix(hash, foldhash::quality::FixedState::default().hash_one(chosen));
        if self.checked.get(key).is_some() {
            return Ok(());
        }
        let mut state =
            Checked { liveness, nodes, known, starts: starts(&known), hash, chosen, kept: NOTHING };
        let whole = self.with_and_without_load(&mut state, Network::Whole)?;
        if liveness.scope.change.is_some() {
            self.outcome(
                &mut state,
                Conditions { everybody: true, ..Conditions::of(Network::Whole, false) },
            )?;
        }
        for &network in &liveness.faults {
            match network {
                Network::Mute(_) if liveness.has_shortcuts => {}
                Network::Cut { from, to } if liveness.has_shortcuts && whole.used & link(from, to) == 0 => {
                    self.note(network, whole);
                }
                _ => _ = self.with_and_without_load(&mut state, network)?,
            }
        }
        if self.worst != worst {
            let (gone, mute) = (Network::Gone(ServerId(0)), Network::Mute(ServerId(0)));
            if liveness.has_shortcuts {
                self.worst[RecoveryTimes::kind(mute)] = self.worst[RecoveryTimes::kind(gone)];
            }
            liveness.add_times(&RecoveryTimes::of(self.worst, liveness.election_timeout));
        }
        self.checked.insert(key, ());
        Ok(())
    }

    #[inline]
    fn note(&mut self, network: Network, success: Success) {
        let worst = &mut self.worst[RecoveryTimes::kind(network)];
        *worst = success.takes.max(*worst);
    }

    /// Both schedules of a fault: the longer time, and all that either uses. A failure without load is the one to tell.
    fn with_and_without_load(
        &mut self,
        state: &mut Checked<'_>,
        network: Network,
    ) -> Result<Success, Failure> {
        let load = state.liveness.scope.limits.load;
        let both = match self.outcome(state, Conditions::of(network, load)) {
            only if !load => only?,
            Ok(loaded) if state.liveness.has_shortcuts && loaded.used & LOAD_ACTED == 0 => loaded,
            loaded => {
                let (idle, loaded) = (self.outcome(state, Conditions::of(network, false))?, loaded?);
                Success { takes: idle.takes.max(loaded.takes), used: idle.used | loaded.used, ..idle }
            }
        };
        self.note(network, both);
        Ok(both)
    }

    /// How one schedule ends.
    fn outcome(&mut self, state: &mut Checked<'_>, conditions: Conditions) -> Result<Success, Failure> {
        let replaced = match conditions.network {
            _ if !state.liveness.has_shortcuts => None,
            Network::Gone(server) => Some((usize::from(server.0), Start::default())),
            Network::Deaf(server) => Some((usize::from(server.0), self.deaf(state, server, conditions.load))),
            _ => None,
        };
        // Only where one server hardly matters do different states have the same start.
        let key = replaced.map(|(at, start)| {
            mix(
                state.hash.wrapping_sub(state.known[at].start.hash).wrapping_add(start.hash),
                !conditions.code(),
            )
        });
        let success = match key.and_then(|key| self.successes.get(key)) {
            Some(known) => known,
            None => {
                let mut starts = state.starts;
                replaced.into_iter().for_each(|(at, start)| starts[at] = start.running);
                let ended = self.run(state.liveness, &starts[..state.nodes.len()], conditions);
                let success = ended.map_err(|reason| Failure { conditions, reason })?;
                key.into_iter().for_each(|key| self.successes.insert(key, success));
                success
            }
        };
        if success.settled != NOTHING
            && std::mem::replace(&mut state.kept, success.settled) != success.settled
            && let Some(slot) =
                self.histories.all[success.settled as usize].lost(&state.liveness.scope, state.chosen)
        {
            state.kept = NOTHING;
            return Err(Failure { conditions, reason: Reason::Lost(slot) });
        }
        Ok(success)
    }

    /// Runs one schedule until it ends or comes to a moment that is known to.
    fn run(
        &mut self,
        liveness: &Liveness,
        starts: &[Running],
        conditions: Conditions,
    ) -> Result<Success, Reason> {
        let Self { tables, successes, passed, histories, .. } = self;
        let (mut schedule, deadline) =
            (Schedule::new(liveness, tables, starts, conditions), liveness.deadline(conditions.network));
        schedule.advance()?;
        let first = std::mem::take(&mut schedule.used);
        passed.clear();
        let mut success = loop {
            let (moment, time) = (schedule.moment(), schedule.now);
            if let Some(known) =
                successes.get(moment).filter(|known| time + i64::from(known.takes.unwrap_or(0)) <= deadline)
            {
                break known;
            }
            let mut settled = NOTHING;
            match schedule.progress()? {
                Progress::NotPromised => break Success { takes: None, settled, used: 0 },
                Progress::Done if time <= deadline => break Success { takes: Some(0), settled, used: 0 },
                Progress::Done => return Err(Reason::NoProgress),
                Progress::Settled(leader) => settled = histories.place(&schedule.tables.servers, leader),
                Progress::Unmet(_, reason) if !schedule.advance()? || schedule.now > deadline => {
                    return Err(reason);
                }
                Progress::Unmet(..) => {}
            }
            passed.push(Passed { moment, time, used: std::mem::take(&mut schedule.used), settled });
        };
        let mut end = schedule.now;
        let mut since = |time: i64, later: Success, used: u32, settled: u32| {
            let took = u16::try_from(std::mem::replace(&mut end, time) - time).unwrap_or(u16::MAX);
            let takes = later.takes.map(|rest| rest.saturating_add(took));
            Success { takes, settled: settled.min(later.settled), used: used | later.used }
        };
        for &Passed { moment, time, used, settled } in passed.iter().rev() {
            success = since(time, success, used, settled);
            successes.insert(moment, success);
        }
        Ok(since(0, success, first, NOTHING))
    }

    /// The state that stands for a server which is deaf.
    #[inline]
    fn deaf(&mut self, state: &Checked<'_>, server: ServerId, load: bool) -> Start {
        let known = state.known[usize::from(server.0)];
        known.deaf[usize::from(load)]
            .unwrap_or_else(|| self.new_deaf(state, server, load).unwrap_or(known.start))
    }

    /// `None` if it must stand for itself.
    #[cold]
    fn new_deaf(&mut self, state: &Checked<'_>, server: ServerId, load: bool) -> Option<Start> {
        let (at, starts) = (usize::from(server.0), state.starts);
        let conditions = Conditions::of(Network::Deaf(server), load);
        let schedule =
            Schedule::new(state.liveness, &mut self.tables, &starts[..state.nodes.len()], conditions);
        if matches!(schedule.verdict(), Verdict::NotPromised) {
            return None; // It may be a quorum by itself, and its states without number.
        }
        let behaviour = behaviour(state.liveness, schedule.alone(server), server)?;
        let same = Start::from(*self.deaf.entry(mix(behaviour, load.into())).or_insert(starts[at]));
        self.known.get_mut(&address(state.nodes[at]))?.deaf[usize::from(load)] = Some(same);
        Some(same)
    }

    /// Runs a schedule that has failed once more, and keeps its events.
    pub(super) fn tell(
        &mut self,
        liveness: &Liveness,
        nodes: &[NodeRef],
        chosen: &BTreeMap<Slot, Choice>,
        mut failure: Failure,
    ) -> Lasso {
        let starts = starts(&self.known(liveness, nodes));
        let schedule = Schedule::new(liveness, &mut self.tables, &starts[..nodes.len()], failure.conditions);
        let mut recording = Recording::of(schedule, liveness.deadline(failure.conditions.network));
        let starts = starts.iter().zip(nodes).map(|(start, node)| (start.state, armed(node))).collect();
        let shortener = Shortener { liveness, servers: &mut self.tables.servers, starts, chosen };
        failure.reason = recording.shorten(shortener, failure.reason);
        recording.lasso(liveness, &self.tables.servers, failure)
    }
}

fn starts(known: &[Known; SERVERS_MAX]) -> [Running; SERVERS_MAX] {
    std::array::from_fn(|at| known[at].start.running)
}

fn address(node: NodeRef) -> usize {
    std::ptr::from_ref(node.0) as usize
}

/// A hash of what a server that runs alone sends to the others until the deadline, and of when it could serve reads under a lease.
/// `None` if it does something wrong.
fn behaviour(liveness: &Liveness, mut schedule: Schedule<'_>, server: ServerId) -> Option<u64> {
    let mut hasher = foldhash::quality::FixedState::default().build_hasher();
    server.hash(&mut hasher);
    schedule.given = Some(Vec::new());
    while schedule.now <= liveness.deadline(Network::Deaf(server)) {
        let facts = schedule.tables.servers.standing(schedule.running[usize::from(server.0)].state).facts;
        if facts.holder {
            (schedule.now, facts).hash(&mut hasher);
        }
        if !schedule.advance().ok()? {
            break;
        }
    }
    for given in schedule.given.take()? {
        // It matters when the load acts, since a schedule in which it has not stands for the one without load.
        if matches!(given.input, Input::Submit(_) | Input::Compact) {
            given.time.hash(&mut hasher);
        }
        let servers = &mut schedule.tables.servers;
        let place = servers.step(liveness, given.state, given.input);
        servers.sent[servers.edge(place).sent.clone()]
            .iter()
            .for_each(|mail| (given.time, mail.message).hash(&mut hasher));
    }
    Some(hasher.finish())
}
