//! Liveness check: how long clients go unanswered although enough servers are available.
//!
//! A majority *can talk* while more than half of the servers are well and any two of them are connected in both directions.
//! A server is well while it is up with all the state its disk should hold, its disk accepts writes and is not keeping it waiting
//! for a fetched snapshot, its network card accepts sends, its process runs, and its clock is within the bound. Two servers are
//! connected while no link between them is cut, flapping or congested, even if up to `CONNECTED_LOSS_PERCENT` of all datagrams
//! are lost and others are delayed, corrupted or duplicated. The check must hold whatever the other servers do or receive.
//!
//! While the same majority can talk and any client is waiting, some client must be answered every two seconds ([`SILENCE_MAX`]),
//! and each client within six ([`WAIT_MAX`]). Every client can reach all of such a majority: client links are cut only at a deaf
//! or mute server, which is not connected to any other.

use leasehold_engine::clock::{NANOS_PER_MILLI, millis, to_millis};
use leasehold_node::node::GROUP;
use spec::Span;

use super::World;
use crate::sim::machine::Machine;
use crate::sim::workload::Workload;

/// Maximum time without a response to any client.
pub(in crate::sim) const SILENCE_MAX: Span = millis(2_000);
/// Maximum wait of a single client: it may try the unavailable servers first, with growing timeouts.
pub(in crate::sim) const WAIT_MAX: Span = millis(6_000);
/// Extra wait allowed per spare server, which cannot answer either.
const SPARE_WAIT: Span = millis(1_000);
/// Maximum duration of a step or sync for a server to count as well.
const BUSY_MAX: Span = millis(100);
/// Interval between health checks. Shorter outages matter little.
const LOOK_EVERY: Span = millis(10);

/// State of the liveness check.
pub(in crate::sim) struct Silence {
    next_look: i64,
    /// The epoch whose voters make up `majorities`.
    epoch: u64,
    /// The minimal majorities, and since when each has been able to talk.
    majorities: Vec<(Vec<usize>, Option<i64>)>,
    /// Number of responses at the last check.
    answers: u64,
    /// The last time that a client was answered or none was waiting.
    since: i64,
}

impl Silence {
    pub(in crate::sim) fn new(voters: &[usize]) -> Self {
        let mut silence = Self { next_look: 0, epoch: 0, majorities: Vec::new(), answers: 0, since: 0 };
        silence.set_voters(voters);
        silence
    }

    fn set_voters(&mut self, voters: &[usize]) {
        let chosen = |set: u32| (0..).zip(voters).filter(move |(place, _)| set >> place & 1 == 1);
        let sets =
            (0..1_u32 << voters.len()).map(|set| chosen(set).map(|(_, &voter)| voter).collect::<Vec<_>>());
        let majorities = sets.filter(|set| set.len() == voters.len() / 2 + 1);
        self.majorities = majorities.map(|set| (set, None)).collect();
    }
}

impl<W: Workload> World<W> {
    /// Reports a violation if clients go unanswered for too long while a majority can talk.
    pub(in crate::sim) fn check_silence(&mut self) {
        if self.now < self.silence.next_look {
            return;
        }
        self.silence.next_look = self.now + LOOK_EVERY.0;
        if self.plan.spares > 0
            && let Some((epoch, voters)) = self.voters().filter(|(epoch, _)| *epoch > self.silence.epoch)
        {
            self.silence.epoch = epoch;
            self.silence.set_voters(&voters);
        }
        let answers = self.findings.acknowledged + self.findings.reads + self.findings.sessions_lost;
        let first_wait = self.workload.waits_since();
        if answers > self.silence.answers || first_wait.is_none() {
            (self.silence.answers, self.silence.since) = (answers, self.now);
        }
        let Some((since, majority)) = self.talking_majority() else { return };
        let silent = Span(self.now - since.max(self.silence.since));
        let waited = Span(self.now - since.max(first_wait.unwrap_or(self.now)));
        self.findings.silent_ms = self.findings.silent_ms.max(silent.0 / NANOS_PER_MILLI);
        self.findings.waited_ms = self.findings.waited_ms.max(waited.0 / NANOS_PER_MILLI);
        let complaint = if silent > SILENCE_MAX {
            format!("nobody was answered for {} ms", to_millis(silent))
        } else if waited > Span(WAIT_MAX.0 + SPARE_WAIT.0 * i64::from(self.plan.spares)) {
            format!("a client waited for {} ms", to_millis(waited))
        } else {
            return;
        };
        let complaint = || format!("{complaint}, though the servers {majority:?} could talk");
        self.judge.complain(complaint);
    }

    /// The majority that has been able to talk for longest, and since when.
    fn talking_majority(&mut self) -> Option<(i64, Vec<usize>)> {
        let connected = self.connections();
        for (majority, since) in &mut self.silence.majorities {
            let talks = majority.iter().all(|&one| majority.iter().all(|&other| connected[one][other]));
            *since = if talks { since.or(Some(self.now)) } else { None };
        }
        let talking = self.silence.majorities.iter().filter_map(|(set, since)| Some(((*since)?, set)));
        talking.min().map(|(since, majority)| (since, majority.clone()))
    }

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
    pub(in crate::sim) fn is_well(&self, now: i64) -> bool {
        let Some(process) = &self.process else { return false };
        let Some(replica) = process.replica(GROUP) else { return false };
        let takes_part = replica.recovering().is_none()
            && replica.repairing().is_none()
            && !process.waits_for_fetched(GROUP);
        let soon = now + BUSY_MAX.0;
        takes_part
            && self.busy_until <= soon + (self.computes_until - now).max(0)
            && self.hardware.borrow().is_well(now, soon)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::fault::Fault;
    use crate::sim::tests::calm;

    /// The result of a run in which the selected servers, or all clients, become mute after three seconds.
    fn with_mute(is_mute: impl Fn(usize) -> bool, are_clients_mute: bool) -> Result<i64, String> {
        let mut world = calm(20_000);
        while world.now < millis(3_000).0 {
            world.advance(true, true)?;
        }
        let clients = world.workload.clients();
        let servers = world.addresses.clone();
        let mute =
            servers.iter().enumerate().filter(|&(index, _)| is_mute(index)).map(|(_, &address)| address);
        let mute: Vec<_> = mute.chain(clients.into_iter().filter(|_| are_clients_mute)).collect();
        for (&from, &to) in mute.iter().flat_map(|from| servers.iter().map(move |to| (from, to))) {
            world.links.cut((from, to), i64::MAX, Fault::Mute);
        }
        world.run().map(|findings| findings.silent_ms)
    }

    #[test]
    fn a_run_fails_in_which_nobody_is_answered_though_a_majority_can_talk_and_only_then() {
        assert!(with_mute(|_| false, false).unwrap() < 1_000, "nothing is wrong");
        let failure = with_mute(|_| false, true).unwrap_err();
        assert!(failure.contains("nobody was answered") && failure.contains("asks again in"), "{failure}");
        with_mute(|server| server > 0, false).expect("no two servers can talk");
        (0..3).for_each(|mute| _ = with_mute(|server| server == mute, false).expect("the others go on"));
    }
}
