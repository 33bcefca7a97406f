//! Liveness check: how long clients go unanswered although enough servers are available.
//!
//! A majority *can talk* while more than half of the servers are well and any two of them are connected in both directions.
//! A server is well while it is up with all the state its disk should hold, its disk accepts writes and is not keeping it waiting
//! for a fetched snapshot, its network card accepts sends, its process and its state machine run, and its clock is within the bound. Two servers are
//! connected while no link between them is cut, flapping or congested, even if up to `CONNECTED_LOSS_PERCENT` of all datagrams
//! are lost and others are delayed, corrupted or duplicated. The check must hold whatever the other servers do or receive.
//!
//! While the same majority can talk and any client is waiting, some client must be answered every two seconds (`SILENCE_MAX`),
//! and each client within six (`WAIT_MAX`). Every client can reach all of such a majority: client links are cut only at a deaf
//! or mute server, which is not connected to any other.
//!
//! Behind several leaders, a majority may have only one executor with a state. The time that its state machine takes is then no
//! silence: no other server could answer meanwhile. A majority whose executors all wait for a shared snapshot does not count, because only
//! an executor with a state can write one.
//!
//! The voters of a new epoch count only while they can find out that it has begun: a server that is well has learnt that, or a
//! majority of the former voters can talk. Otherwise nobody can tell that the change was chosen.

use std::net::SocketAddr;

use leasehold_engine::support::clock::{NANOS_PER_MILLI, millis, to_millis};
use leasehold_node::node::GROUP;
use spec::Span;

use super::judge::Judge;
use crate::sim::findings::Findings;
use crate::sim::hardware::links::Links;
use crate::sim::hardware::machine::Machine;

/// Maximum time without a response to any client.
pub(crate) const SILENCE_MAX: Span = millis(2_000);
/// Maximum wait of a single client: it may try the unavailable servers first, with growing timeouts.
pub(crate) const WAIT_MAX: Span = millis(6_000);
/// Extra wait allowed per spare server, which cannot answer either.
const SPARE_WAIT: Span = millis(1_000);
/// Maximum duration of a step or sync for a server to count as well.
const BUSY_MAX: Span = millis(100);
/// Interval between health checks. Shorter outages matter little.
const LOOK_EVERY: Span = millis(10);

/// State of the liveness check.
pub struct Silence {
    next_look: i64,
    /// The epoch whose voters make up `majorities`.
    epoch: u64,
    /// The minimal majorities, and since when each has been able to talk.
    majorities: Vec<(Vec<usize>, Option<i64>)>,
    /// The minimal majorities of the epoch before.
    former: Vec<Vec<usize>>,
    /// Number of responses at the last check.
    answers: u64,
    /// The last time that a client was answered or none was waiting.
    since: i64,
    /// What slow links add to the budget.
    allowed: Span,
}

impl Silence {
    pub(crate) fn new(voters: &[usize]) -> Self {
        let mut silence = Self {
            next_look: 0,
            epoch: 0,
            majorities: Vec::new(),
            former: Vec::new(),
            answers: 0,
            since: 0,
            allowed: Span::ZERO,
        };
        silence.set_voters(voters, voters.len() / 2 + 1);
        silence
    }

    /// Lets a majority of the founders be so many: the larger of their two quorums.
    pub(crate) fn need(&mut self, founders: u8, quorum: u8) {
        self.set_voters(&(0..founders.into()).collect::<Vec<_>>(), quorum.into());
    }

    fn set_voters(&mut self, voters: &[usize], quorum: usize) {
        let chosen = |set: u32| (0..).zip(voters).filter(move |(place, _)| set >> place & 1 == 1);
        let sets =
            (0..1_u32 << voters.len()).map(|set| chosen(set).map(|(_, &voter)| voter).collect::<Vec<_>>());
        let majorities = sets.filter(|set| set.len() == quorum);
        self.majorities = majorities.map(|set| (set, None)).collect();
    }

    pub fn allow(&mut self, more: Span) {
        self.allowed.0 += more.0;
    }

    /// Whether it is time for the next check.
    pub(crate) fn is_due(&self, now: i64) -> bool {
        now >= self.next_look
    }

    /// Takes the voters of an epoch, if it is a new one.
    pub(crate) fn enter(&mut self, epoch: u64, voters: &[usize], quorum: u8) {
        if epoch > self.epoch {
            self.epoch = epoch;
            self.former = self.majorities.drain(..).map(|(set, _)| set).collect();
            self.set_voters(voters, quorum.into());
        }
    }

    /// Complains if clients go unanswered for too long while a majority can talk.
    pub(crate) fn check(&mut self, moment: &Moment<'_>, findings: &mut Findings, judge: &Judge) {
        let Moment { now, first_wait, spares, .. } = *moment;
        self.next_look = now + LOOK_EVERY.0;
        let answers = findings.acknowledged + findings.reads + findings.sessions_lost;
        if answers > self.answers || first_wait.is_none() {
            (self.answers, self.since) = (answers, now);
        }
        let Some((since, majority)) = self.talking_majority(moment) else { return };
        if (moment.waits_for_sole_executor)(&majority) {
            self.since = now.min(since.max(self.since) + LOOK_EVERY.0);
        }
        let silent = Span(now - since.max(self.since));
        let waited = Span(now - since.max(first_wait.unwrap_or(now)));
        findings.silent_ms = findings.silent_ms.max(silent.0 / NANOS_PER_MILLI);
        findings.waited_ms = findings.waited_ms.max(waited.0 / NANOS_PER_MILLI);
        let complaint = if silent.0 > SILENCE_MAX.0 + self.allowed.0 {
            format!("no client got a response for {} ms", to_millis(silent))
        } else if waited > Span(WAIT_MAX.0 + 3 * self.allowed.0 + SPARE_WAIT.0 * i64::from(spares)) {
            format!("a client waited for {} ms", to_millis(waited))
        } else {
            return;
        };
        let complaint = || format!("{complaint}, though the servers {majority:?} could communicate");
        judge.complain(complaint);
    }

    /// The majority that has been able to talk for longest, and since when.
    fn talking_majority(&mut self, moment: &Moment<'_>) -> Option<(i64, Vec<usize>)> {
        let connected = moment.connections();
        let talks = |set: &Vec<usize>| set.iter().all(|&one| set.iter().all(|&other| connected[one][other]));
        let well = moment.servers.iter().enumerate().filter(|&(index, _)| connected[index][index]);
        let mut replicas = well.filter_map(|(_, server)| server.process.as_ref()?.replica(GROUP));
        let is_knowable =
            replicas.any(|replica| replica.epoch().name.0 >= self.epoch) || self.former.iter().any(talks);
        for (majority, since) in &mut self.majorities {
            let counts = is_knowable && talks(majority) && !(moment.waits_for_snapshot)(majority);
            *since = if counts { since.or(Some(moment.now)) } else { None };
        }
        let talking = self.majorities.iter().filter_map(|(set, since)| Some(((*since)?, set)));
        talking.min().map(|(since, majority)| (since, majority.clone()))
    }
}

/// The world, as far as the check needs it.
pub(crate) struct Moment<'a> {
    pub(crate) now: i64,
    pub(crate) servers: &'a [Machine],
    pub(crate) addresses: &'a [SocketAddr],
    pub(crate) links: &'a Links,
    /// Since when the client has waited that has waited longest.
    pub(crate) first_wait: Option<i64>,
    pub(crate) spares: u8,
    /// Whether all executors among some servers lack a state.
    pub(crate) waits_for_snapshot: &'a dyn Fn(&[usize]) -> bool,
    /// Whether the only executor among some servers is in a call of its state machine.
    pub(crate) waits_for_sole_executor: &'a dyn Fn(&[usize]) -> bool,
}

impl Moment<'_> {
    /// The matrix of two-way connections. A server that is well is connected to itself.
    fn connections(&self) -> Vec<Vec<bool>> {
        let servers = 0..self.servers.len();
        let well: Vec<bool> = self.servers.iter().map(|server| server.is_well(self.now)).collect();
        let hears = |one: usize, other: usize| {
            self.links.connects((self.addresses[other], self.addresses[one]), self.now)
        };
        let both =
            |one: usize, other: usize| well[one] && well[other] && hears(one, other) && hears(other, one);
        servers.clone().map(|one| servers.clone().map(|other| both(one, other)).collect()).collect()
    }
}

impl Machine {
    /// Whether it can count towards a quorum.
    pub(crate) fn is_well(&self, now: i64) -> bool {
        let Some(process) = &self.process else { return false };
        let takes_part = (GROUP..self.needed_groups).all(|group| {
            process.replica(group).is_some_and(|it| it.recovering().is_none() && it.repairing().is_none())
                && !process.waits_for_fetched(group)
        });
        let soon = now + BUSY_MAX.0;
        takes_part
            && !self.is_faulty
            && !self.thread.is_hung()
            && self.busy_until <= soon + (self.computes_until - now).max(0)
            && self.hardware.borrow().is_well(now, soon)
    }
}
