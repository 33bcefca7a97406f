//! Fault injection: kinds, targets and durations.

use std::net::SocketAddr;

use leasehold_engine::handlers::Replica;
use leasehold_engine::support::clock::millis;
use leasehold_node::node::GROUP;
use spec::{Membership, Role, Span};

use super::events::Event;
use super::workload::Pace;
use super::{DOWN_MAX, Strike, World};
use crate::sim::checks::probe::Probe;
use crate::sim::circumstances::{EARLY_FAULT_EVERY, FIRST_SECOND};
use crate::sim::fault::Fault;
use crate::sim::hardware::machine::{Machine, Order, recovers_again};

/// The length of the rush before the leader dies.
const RUSH: Span = millis(200);
/// The leader receives no votes for this long before it dies, so that others hold votes for values not yet chosen.
const RUSH_UNHEARD: Span = millis(50);
/// How long a link that flaps is up or down at a time, at most.
const FLAP_MAX: Span = millis(700);
/// How far apart clogged links are released.
const RELEASE_GAP: Span = millis(150);
/// How long a machine sleeps, at most.
const SLEEP_MAX: Span = millis(10_000);
/// How long a disk refuses to sync or is full, at most.
const REFUSAL_MAX: Span = millis(3_000);
/// How long it takes until a killed process is started again, at most.
const KILL_DOWN_MAX: Span = millis(200);
/// How many more writes and sends a failing power supply lasts, at most.
const POWER_OPERATIONS_MAX: u64 = 60;
/// The percentage of power failures that strike all servers at once.
const EVERYWHERE_PERCENT: u64 = 20;

impl World {
    /// Injects a fault, if one is due.
    pub(crate) fn inject(&mut self) {
        if self.rush_ends.take_if(|at| *at <= self.now).is_some() {
            self.end_rush();
        }
        self.go_on_duelling();
        let Some(strike) = self.next_strike().filter(|strike| self.faults.kinds.contains(strike.fault))
        else {
            return;
        };
        let Strike { fault, server, .. } = strike;
        self.rng = strike.rng.clone();
        self.struck.push(strike);
        self.trace.note(self.now, Event::Strikes { fault, server });
        match fault {
            Fault::PowerFailure if self.rng.percent(EVERYWHERE_PERCENT) => self.cut_all_power(),
            Fault::PowerFailure => self.end(server, fault, DOWN_MAX),
            Fault::Kill => self.end(server, fault, KILL_DOWN_MAX),
            Fault::WipedDisk => self.wipe(server),
            Fault::Pause => self.pause(server),
            Fault::BusyDeath => self.begin_rush(),
            Fault::Duel => self.begin_duel(),
            Fault::OtherMembers => self.change_members(),
            Fault::Suspension => self.suspend(server),
            Fault::RateBeyond | Fault::StandStill | Fault::Jump => self.derail(server, fault),
            Fault::CutSync | Fault::Stall | Fault::FailedSync | Fault::Full | Fault::RateChange => {
                self.spoil(server, fault);
            }
            _ => self.cut(server, fault),
        }
    }

    /// The strike that is due: from the script if there is one, and otherwise by chance.
    fn next_strike(&mut self) -> Option<Strike> {
        if let Some(script) = &mut self.faults.script {
            return if script.front()?.at <= self.now { script.pop_front() } else { None };
        }
        if self.now < self.next_fault || self.plan.strikes.is_empty() {
            return None;
        }
        let is_early = self.circumstances.has_early_faults && self.now < FIRST_SECOND.0;
        let every = if is_early { EARLY_FAULT_EVERY } else { self.plan.fault_every };
        self.next_fault = self.now + self.rng.up_to(every.times(2)).0;
        let server = if self.layout.is_operated {
            let there: Vec<_> = self.there().collect();
            there[self.any(there.len())]
        } else {
            self.any(self.servers.len())
        };
        let which = self.any(self.plan.strikes.len());
        Some(Strike { at: self.now, fault: self.plan.strikes[which], server, rng: self.rng.clone() })
    }

    pub(crate) fn any(&mut self, count: usize) -> usize {
        usize::try_from(self.rng.below(count as u64)).unwrap_or(0)
    }

    pub(crate) fn lasting(&mut self, longest: Span) -> i64 {
        self.now + self.rng.up_to(longest).0
    }

    pub fn end(&mut self, index: usize, fault: Fault, down: Span) {
        if self.servers[index].process.is_some() && self.faults.kinds.contains(fault) {
            self.servers[index].hardware.borrow_mut().crash(fault);
            self.go_down(index, down);
        }
    }

    pub fn cut_all_power(&mut self) {
        let running = self.servers.iter().filter(|server| server.process.is_some());
        self.judge.reach_if(running.count() > 1, Probe::PowerFailsEverywhere);
        (0..self.servers.len()).for_each(|index| self.end(index, Fault::PowerFailure, DOWN_MAX));
    }

    /// Makes clients propose large updates back to back.
    fn begin_rush(&mut self) {
        self.end_duel();
        let ends = self.now + RUSH.0;
        self.rush_ends = Some(ends);
        if let Some(leader) = self.leading().map(|leader| self.addresses[leader]) {
            for &other in self.addresses.iter().filter(|&&other| other != leader) {
                self.links.clog((other, leader), ends - RUSH_UNHEARD.0, ends);
            }
        }
        self.workload.set_pace(Pace::Rush(self.plan.rush_bytes), self.now);
    }

    /// Kills the leader mid-rush and keeps it down. If enough servers remain, another may go deaf too.
    fn end_rush(&mut self) {
        self.workload.set_pace(Pace::Usual, self.now);
        if let Some(leader) = self.leading() {
            self.end(leader, Fault::BusyDeath, DOWN_MAX);
            self.servers[leader].starts_at = self.lasting(self.plan.faults_last);
            if self.servers.len() > 4 && self.rng.percent(50) {
                let other = self.another(leader);
                self.cut(other, Fault::Deaf);
            }
        }
    }

    /// The server that leads in the highest view.
    pub(crate) fn leading(&self) -> Option<usize> {
        let view = |index: usize| match self.servers[index].process.as_ref()?.replica(GROUP)?.role() {
            Role::Leading(leading) => Some((leading.view, index)),
            _ => None,
        };
        (0..self.servers.len()).filter_map(view).max().map(|(_, index)| index)
    }

    /// Wipes a disk, unless another server depends on it: the data is one copy short until that server has recovered, or has
    /// fetched the snapshot that it lacks.
    pub fn wipe(&mut self, index: usize) {
        if self.may_lose_disk(index) {
            self.replace_disk(index);
        }
    }

    pub(crate) fn may_lose_disk(&self, index: usize) -> bool {
        // A server need not be whole in a group in which it has no vote, and only such a workload knows who votes where.
        if let Some(may_lose) = self.workload.may_lose_a_disk(&self.servers) {
            return may_lose;
        }
        let stays_whole = |server: &Machine| {
            server.is_whole() && !server.replicas().any(|(_, replica)| recovers_again(replica))
        };
        let are_whole = self.there().all(|other| other == index || stays_whole(&self.servers[other]));
        self.servers.len() > 1 && are_whole && self.are_others_whole(index)
    }

    /// Once the faults have ended, the operator recovers a server whose repair cannot end, as the manual says: no server knows a value
    /// that it has lost as chosen, and the other voters are no quorum.
    pub(super) fn recover_if_beyond_repair(&mut self, index: usize) {
        let is_beyond_repair = |(group, replica): (u16, &Replica)| {
            let Membership { voters, phase1_quorum, phase2_quorum, .. } = replica.epoch().membership;
            let knows_no_more = |other: usize| {
                let theirs = self.servers[other].process.as_ref().and_then(|it| it.replica(group));
                theirs.is_some_and(|it| it.history().committed() <= replica.history().committed())
            };
            replica.repairing().is_some()
                && voters.len() <= phase1_quorum.max(phase2_quorum)
                && self.there().all(knows_no_more)
        };
        if !self.links.troubled && self.servers[index].replicas().any(is_beyond_repair) {
            self.wipe(index);
        }
    }

    /// Does what `leasehold recover` does.
    pub fn replace_disk(&mut self, index: usize) {
        self.servers[index].hardware.borrow_mut().wipe();
        self.votes.lost(index, 0);
        self.servers[index].boots = 0;
        self.go_down(index, DOWN_MAX);
    }

    /// The process is stopped for a while, perhaps for longer than a lease.
    fn pause(&mut self, index: usize) {
        self.findings.faults.count(Fault::Pause);
        let until = self.lasting(DOWN_MAX);
        let server = &mut self.servers[index];
        server.busy_until = server.busy_until.max(until);
    }

    /// The machine sleeps, and its clock jumps when it wakes up.
    fn suspend(&mut self, index: usize) {
        let until = self.lasting(SLEEP_MAX);
        let server = &mut self.servers[index];
        server.busy_until = server.busy_until.max(until);
        server.hardware.borrow_mut().asleep_until = until;
    }

    fn spoil(&mut self, index: usize, fault: Fault) {
        let operations = self.rng.below(POWER_OPERATIONS_MAX);
        let refuses_until = self.lasting(REFUSAL_MAX);
        let is_idle = self.servers[index].busy_until <= self.now;
        let mut hardware = self.servers[index].hardware.borrow_mut();
        match fault {
            Fault::CutSync => hardware.power_for = Some(operations),
            Fault::Stall => hardware.stalls = true,
            Fault::FailedSync => hardware.refuses_until = refuses_until,
            Fault::Full => hardware.full_until = refuses_until,
            // A step in progress has already read the clock.
            _ if is_idle => {
                (hardware.world, hardware.ahead) = (self.now, Span::ZERO);
                hardware.change_rate();
            }
            _ => {}
        }
    }

    /// Injects a fault into a server's links.
    fn cut(&mut self, index: usize, fault: Fault) {
        let one = self.addresses[index];
        let others: Vec<SocketAddr> = self.addresses.iter().copied().filter(|&other| other != one).collect();
        let until = self.lasting(self.plan.faults_last);
        if others.is_empty() {
            return;
        }
        let other = others[self.any(others.len())];
        match fault {
            Fault::OneWay => {
                let link = if self.rng.percent(50) { (one, other) } else { (other, one) };
                self.links.cut(link, until, fault);
            }
            Fault::Deaf | Fault::Mute => {
                for other in others.into_iter().chain(self.workload.clients()) {
                    let link = if fault == Fault::Mute { (one, other) } else { (other, one) };
                    self.links.cut(link, until, fault);
                }
                // As if it had just won its pre-vote: it keeps requesting promises and receives none.
                if fault == Fault::Deaf {
                    self.servers[index].order = Some(Order::Campaign);
                }
            }
            Fault::Symmetric => {
                for other in others {
                    self.links.cut((one, other), until, fault);
                    self.links.cut((other, one), until, fault);
                }
            }
            Fault::Bridge => {
                self.links.cut((one, other), until, fault);
                self.links.cut((other, one), until, fault);
            }
            Fault::Flapping => {
                let period = self.rng.up_to(FLAP_MAX);
                self.links.flap((one, other), until, period);
                self.links.flap((other, one), until, period);
            }
            _ => self.clog(until),
        }
    }

    /// Links between servers are clogged one by one, and released one by one in another order.
    fn clog(&mut self, until: i64) {
        let servers = self.addresses.clone();
        let mut links: Vec<_> =
            servers.iter().flat_map(|&from| servers.iter().map(move |&to| (from, to))).collect();
        links.retain(|(from, to)| from != to);
        let (mut from, mut until) = (self.now, until);
        while !links.is_empty() && self.rng.percent(80) {
            let link = links.swap_remove(self.any(links.len()));
            let gap = self.rng.up_to(RELEASE_GAP).0;
            self.links.clog(link, from, until.max(from));
            from += gap;
            until += self.rng.up_to(RELEASE_GAP).0;
        }
    }
}
