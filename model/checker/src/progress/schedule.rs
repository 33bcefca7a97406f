//! One timed run of the servers under a lasting fault.
//!
//! All clocks run at one rate. In each clock unit the timers that are due fire, and then messages travel, in order, for up to
//! [`HOPS`] hops. So a round trip is short beside every timer and lease, as it is in a cluster. Election timers start afresh, and the
//! other armed timers fire in the first unit.
//!
//! After the first unit the servers have to settle. Then every member gets a new request and the leader a read, and they have to settle again.
//!
//! The election timeout is 12 units, plus a delay of up to 12 more, which is fixed for each server instead of random. A leader
//! retransmits after 3 units, and renews its lease after at most 4. A snapshot arrives as soon as it is requested.

use spec::{ServerId, Slot, Timer};

use super::cache::mix;
use super::goal::{Moment, Set, Verdict, bit, each};
use super::safety::Pairs;
use super::servers::{Mail, Servers, StateId, delay};
use super::{Liveness, Network, Reason};
use crate::scope::SERVERS_MAX;
use crate::state::Node;
use crate::step::Input;
use crate::step::timers::{TIMERS, is_armed};

/// How many times messages are delivered and answered in one clock unit.
const HOPS: usize = 8;

/// Under load, a leader gets a request and every server takes a snapshot after so many clock units.
const LOAD_INTERVAL: u16 = 5;

/// More messages in flight are a flood. Correct handlers stay below a tenth of it.
const MAIL_MAX: usize = 1 << 13;

/// The place of the timer of the load, after the handlers' own.
const LOAD: usize = TIMERS.len();

/// The clock units until each timer fires; zero if it is not armed.
type Timers = [u16; LOAD + 1];

/// What lasts throughout a schedule.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Conditions {
    pub(super) network: Network,
    pub(super) load: bool,
    /// Whether servers that are no members must catch up too. They only ask now and then, so that takes a group that stands still.
    pub(super) everybody: bool,
}

impl Conditions {
    pub(super) fn of(network: Network, load: bool) -> Self {
        Self { network, load, everybody: false }
    }

    /// A number of its own.
    #[inline]
    pub(super) fn code(self) -> u64 {
        let (kind, one, other) = match self.network {
            Network::Whole => (0, 0, 0),
            Network::Gone(server) => (1, server.0, 0),
            Network::Mute(server) => (4, server.0, 0),
            Network::Deaf(server) => (2, server.0, 0),
            Network::Cut { from, to } => (3, from.0, to.0),
        };
        u64::from_le_bytes([kind, one, other, self.load.into(), self.everybody.into(), 0, 0, 0])
    }
}

/// A server within a schedule.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Running {
    pub(super) state: StateId,
    timers: Timers,
}

impl Running {
    /// A server of the search, at the start of a schedule.
    pub(super) fn start(liveness: &Liveness, servers: &mut Servers, node: &Node) -> Self {
        let config = node.replica.config();
        let mut timers = Timers::default();
        for (due, (timer, _)) in
            timers.iter_mut().zip(TIMERS).filter(|(_, (timer, _))| is_armed(node, *timer))
        {
            *due = match timer {
                Timer::Election => {
                    delay(liveness, config.me, config.election_timeout.0, config.election_spread.0)
                }
                // It gives up after some attempts, so progress must not depend on it.
                Timer::CatchUp => 0,
                Timer::Renew | Timer::Retry | Timer::Forward => 1,
            };
        }
        Self { state: servers.add(liveness, liveness.stepper.flushed(node)), timers }
    }

    /// A hash of it. A state belongs to one server, so the sum of these stands for several servers.
    #[inline]
    pub(super) fn hash(&self) -> u64 {
        let packed =
            |start: u64, timers: &[u16]| timers.iter().fold(start, |all, &due| all << 16 | u64::from(due));
        mix(packed(self.state.into(), &self.timers[..2]), packed(0, &self.timers[2..]))
    }
}

/// The new request and read, once the servers have settled.
#[derive(Clone, Copy)]
struct Serving {
    /// What the servers had applied then.
    applied: Slot,
    has_read: bool,
}

/// An input that was given in a schedule.
#[derive(Clone, Copy)]
pub(super) struct Given {
    pub(super) time: i64,
    pub(super) server: ServerId,
    pub(super) state: StateId,
    pub(super) input: Input,
}

/// What the schedules of one thread share.
#[derive(Default)]
pub(super) struct Tables {
    pub(super) servers: Servers,
    pub(super) pairs: Pairs,
    /// The messages in flight, and those of the hop that is being delivered.
    mail: Vec<Mail>,
    arriving: Vec<Mail>,
}

/// How far a schedule is.
pub(super) enum Progress {
    /// The fault leaves too few servers for any promise.
    NotPromised,
    /// The servers have settled for the first time, and this is the state of their leader.
    Settled(StateId),
    /// The new request and the new read are served.
    Done,
    /// These servers have yet to meet this requirement.
    Unmet(Set, Reason),
}

pub(super) struct Schedule<'a> {
    liveness: &'a Liveness,
    pub(super) tables: &'a mut Tables,
    conditions: Conditions,
    /// The servers that run.
    present: Set,
    pub(super) running: [Running; SERVERS_MAX],
    pub(super) now: i64,
    serving: Option<Serving>,
    /// What was used since the caller last took it: links over which a message was sent, and [`LOAD_ACTED`].
    pub(super) used: u32,
    /// Every input so far, if the caller asks for that.
    pub(super) given: Option<Vec<Given>>,
}

/// The bit after those of the links, which says that the load has made a request or a snapshot.
pub(super) const LOAD_ACTED: u32 = 1 << (SERVERS_MAX * SERVERS_MAX);

/// A link as a bit.
#[inline]
pub(super) fn link(from: ServerId, to: ServerId) -> u32 {
    1 << (usize::from(from.0) * SERVERS_MAX + usize::from(to.0))
}

impl<'a> Schedule<'a> {
    pub(super) fn new(
        liveness: &'a Liveness,
        tables: &'a mut Tables,
        starts: &[Running],
        conditions: Conditions,
    ) -> Self {
        let mut running = [Running::default(); SERVERS_MAX];
        running[..starts.len()].copy_from_slice(starts);
        if conditions.load {
            // A recovery may be over in the first unit, and is to meet the load all the same.
            let first = if liveness.scope.disks_fail() { 1 } else { LOAD_INTERVAL };
            for server in &mut running[..starts.len()] {
                server.timers[LOAD] =
                    if tables.servers.standing(server.state).takes_load() { first } else { 0 };
            }
        }
        let mut present = (1 << starts.len()) - 1;
        if let Network::Gone(server) = conditions.network {
            present &= !bit(server);
            running[usize::from(server.0)] = Running::default();
        }
        tables.mail.clear();
        Self { liveness, tables, conditions, present, running, now: 0, serving: None, used: 0, given: None }
    }

    /// Lets only this server run.
    pub(super) fn alone(mut self, server: ServerId) -> Self {
        for other in each(self.present & !bit(server)) {
            self.running[usize::from(other.0)] = Running::default();
        }
        self.present = bit(server);
        self
    }

    /// The states of the servers that run.
    pub(super) fn states(&self) -> Vec<StateId> {
        each(self.present).map(|server| self.running[usize::from(server.0)].state).collect()
    }

    /// A fingerprint of all that decides how the schedule goes on.
    #[inline]
    pub(super) fn moment(&self) -> u64 {
        let serving =
            self.serving.map_or(0, |serving| (serving.applied.0 + 1) << 1 | u64::from(serving.has_read));
        let mut hash = mix(self.conditions.code(), serving);
        for server in each(self.present) {
            hash = hash.wrapping_add(self.running[usize::from(server.0)].hash());
        }
        self.tables.mail.iter().fold(hash, |hash, mail| mix(hash, mail.message.0.index as u64))
    }

    /// How the servers stand to the goal.
    pub(super) fn verdict(&self) -> Verdict {
        // The goal never looks at a server that does not run.
        let mut standings = [self.tables.servers.standing(0); SERVERS_MAX];
        for (standing, server) in standings.iter_mut().zip(&self.running) {
            *standing = self.tables.servers.standing(server.state);
        }
        let (network, everybody) =
            (self.conditions.network, self.conditions.everybody && self.serving.is_none());
        let scope = &self.liveness.scope;
        Moment {
            servers: &standings[..scope.servers.into()],
            network,
            leases: scope.lease.is_some(),
            everybody,
        }
        .verdict()
    }

    /// Judges this moment. Servers that have settled are given the new request and read, or what of them is not served yet.
    pub(super) fn progress(&mut self) -> Result<Progress, Reason> {
        let (asked, leader) = match self.verdict() {
            Verdict::NotPromised => return Ok(Progress::NotPromised),
            Verdict::Unmet { asked, reason } => return Ok(Progress::Unmet(asked, reason)),
            Verdict::Settled { asked, leader } => (asked, leader),
        };
        let state = self.running[usize::from(leader.0)].state;
        let standing = self.tables.servers.standing(state);
        let (applied, members, is_first) = (standing.applied, standing.members, self.serving.is_none());
        let serving = *self.serving.get_or_insert(Serving { applied, has_read: false });
        let has_written = applied > serving.applied;
        if has_written && serving.has_read {
            return Ok(Progress::Done);
        }
        if !serving.has_read {
            self.give(leader, Input::Read)?;
        }
        if !has_written {
            each(asked & members).try_for_each(|server| self.request(server))?;
        }
        self.deliver()?;
        let unserved = if has_written { Reason::NoRead } else { Reason::NoProgress };
        Ok(if is_first { Progress::Settled(state) } else { Progress::Unmet(asked, unserved) })
    }

    /// Goes on to the next clock unit in which something happens. Returns false if nothing ever will.
    pub(super) fn advance(&mut self) -> Result<bool, Reason> {
        // One less than the least delay: a timer that is not armed wraps around.
        let mut soonest = if self.tables.mail.is_empty() { u16::MAX } else { 0 };
        for server in &self.running {
            for due in server.timers {
                soonest = soonest.min(due.wrapping_sub(1));
            }
        }
        let Some(units) = soonest.checked_add(1) else { return Ok(false) };
        self.now += i64::from(units);
        for server in each(self.present) {
            let running = &mut self.running[usize::from(server.0)];
            // A timer with one unit left is due.
            running.timers.iter_mut().for_each(|due| *due = due.saturating_sub(units - 1));
            for _ in (0..units).take_while(|_| self.liveness.scope.lease.is_some()) {
                let place = self.tables.servers.step(self.liveness, running.state, Input::Tick(1));
                let to = self.tables.servers.edge(place).to;
                if std::mem::replace(&mut running.state, to) == to {
                    break;
                }
            }
        }
        each(self.present).try_for_each(|server| self.fire(server))?;
        self.deliver()?;
        Ok(true)
    }

    /// Takes the last unit off a server's timers, and fires those that are due.
    fn fire(&mut self, server: ServerId) -> Result<(), Reason> {
        let at = usize::from(server.0);
        let before = self.running[at].timers;
        for due in &mut self.running[at].timers {
            *due = due.saturating_sub(1);
        }
        if !before.contains(&1) {
            return Ok(());
        }
        if before[LOAD] == 1 {
            self.used |= if self.tables.servers.standing(self.running[at].state).takes_load() {
                LOAD_ACTED
            } else {
                0
            };
            if self.tables.servers.standing(self.running[at].state).can_compact {
                self.give(server, Input::Compact)?;
            }
            if self.tables.servers.standing(self.running[at].state).leads.is_some() {
                self.request(server)?;
            }
        }
        for (place, (_, input)) in TIMERS.into_iter().enumerate() {
            // An earlier one may have armed it anew.
            if before[place] == 1 && self.running[at].timers[place] == 0 {
                self.give(server, input)?;
            }
        }
        Ok(())
    }

    /// A client asks for an update beyond the scope's. It takes a slot and is answered; no session is open for it, so the state
    /// machine does not grow.
    fn request(&mut self, server: ServerId) -> Result<(), Reason> {
        self.give(server, Input::Submit(self.liveness.scope.updates))
    }

    fn deliver(&mut self) -> Result<(), Reason> {
        for _ in 0..HOPS {
            if self.tables.mail.is_empty() {
                break;
            }
            self.tables.arriving.clear();
            std::mem::swap(&mut self.tables.mail, &mut self.tables.arriving);
            for at in 0..self.tables.arriving.len() {
                let Mail { message, to, .. } = self.tables.arriving[at];
                self.give(to, Input::Deliver(message))?;
            }
        }
        Ok(())
    }

    /// One input at one server.
    fn give(&mut self, server: ServerId, input: Input) -> Result<(), Reason> {
        let Tables { servers, mail, .. } = &mut *self.tables;
        let running = &mut self.running[usize::from(server.0)];
        if let Some(given) = &mut self.given {
            given.push(Given { time: self.now, server, state: running.state, input });
        }
        let place = servers.step(self.liveness, running.state, input);
        let edge = servers.edge(place);
        running.state = edge.to;
        for (place, &after) in edge.arms.iter().enumerate() {
            if after > 0 && (TIMERS[place].0 != Timer::CatchUp || running.timers[place] == 0) {
                running.timers[place] = after;
            }
        }
        if self.conditions.load && running.timers[LOAD] == 0 && servers.standing(edge.to).takes_load() {
            running.timers[LOAD] = LOAD_INTERVAL;
        }
        for sent in &servers.sent[edge.sent.clone()] {
            self.used |= link(sent.from, sent.to);
            if self.present & bit(sent.to) != 0 && self.conditions.network.delivers(sent.from, sent.to) {
                mail.push(*sent);
            }
        }
        if let Some(serving) = self.serving.as_mut().filter(|_| edge.serves_read) {
            serving.has_read = true;
        }
        let (changes_facts, stands) = (edge.changes_facts, edge.stands_on_pre_vote);
        if let Some(wrong) = edge.wrong.or((mail.len() > MAIL_MAX).then_some(Reason::Flood)) {
            return Err(wrong);
        }
        if stands && self.lags_behind_sender(server, input) {
            return Err(Reason::LaggingCandidate(server));
        }
        if changes_facts { self.check_safety(server) } else { Ok(()) }
    }

    fn check_safety(&mut self, server: ServerId) -> Result<(), Reason> {
        let Tables { servers, pairs, .. } = &mut *self.tables;
        let facts = |server: ServerId| servers.standing(self.running[usize::from(server.0)].state).facts;
        // A deaf server stands for all that send the same, so it counts only while it holds the lease.
        let counts =
            |server: ServerId| self.conditions.network != Network::Deaf(server) || facts(server).holder;
        let mut others = each(self.present & !bit(server)).filter(|&other| counts(server) && counts(other));
        let violated = others.find_map(|other| pairs.violated(self.liveness, facts(server), facts(other)));
        violated.map_or(Ok(()), |property| Err(Reason::Unsafe(property)))
    }

    /// Whether a pre-vote came from a server that is more than a window ahead. That server could answer clients at once, and the
    /// candidate only when it has caught up. Where a third server takes part, the sender may have got ahead since it sent that.
    fn lags_behind_sender(&self, server: ServerId, input: Input) -> bool {
        let (2, Input::Deliver(pre_vote)) = (self.present.count_ones(), input) else {
            return false;
        };
        let replica =
            |server: ServerId| &self.tables.servers.node(self.running[usize::from(server.0)].state).replica;
        replica(pre_vote.from).is_far_ahead_of(replica(server).history().committed())
    }
}
