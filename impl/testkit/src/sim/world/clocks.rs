//! Clock faults that violate the lease assumptions: drift beyond the bound, standstill, and jumps. The world knows the true time,
//! so it can tell when a server should have detected one.
//!
//! A server cannot detect a peer's clock fault instantly, nor may it use what it knew before a restart. While a group's leader
//! relies on a clock beyond the bound, two servers may hold that group's lease. Only with lease reads may reads then be stale,
//! until `EXCUSED_FOR` later. Nothing else is excused, including alarms about clocks that have always kept the bound.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use leasehold_engine::handlers::Replica;
use leasehold_engine::support::clock::millis;
use spec::{Role, ServerId, Span};

use super::World;
use crate::sim::fault::Fault;
use crate::sim::hardware::computer::{DRIFT_PPM, STAND_STILL_PPM};

/// How long an earlier response may still be in flight.
pub(crate) const EXCUSED_FOR: Span = millis(10_000);
/// How long a lease may last after a faulty clock is corrected.
const LEASE_MAX: Span = millis(1_000);
/// How long a clock stays wrong, at most.
const WRONG_MAX: Span = millis(8_000);
/// How far a clock jumps, at most.
const JUMP_MAX: Span = millis(3_000);
const MILLION: i64 = 1_000_000;

/// Tracks clock faults and the violations that they excuse.
#[derive(Default)]
pub struct ClockWatch {
    /// Servers whose clocks have ever been wrong.
    wrong: BTreeSet<usize>,
    /// The end time and server of each current clock fault.
    until: Vec<(i64, usize)>,
    /// Until when stale reads are excused.
    excused_until: i64,
    /// By holder and grantor: until when a lease may outlast its grant, because the grantor's clock has gained too much.
    unsound: BTreeMap<(usize, usize), i64>,
    /// The times at which there was such a pair, in order.
    periods: Vec<Range<i64>>,
    /// The groups whose leases may overlap now.
    excused_groups: Vec<u16>,
}

impl ClockWatch {
    pub(crate) fn excused_groups(&self) -> &[u16] {
        &self.excused_groups
    }

    /// Whether a clock was wrong during these times, or so soon afterwards that a trace, which interpolates, may misplace them.
    pub(crate) fn were_wrong_around(&self, times: &Range<i64>) -> bool {
        self.periods.iter().any(|period| period.start - JUMP_MAX.0 < times.end && times.start < period.end)
    }

    fn note_unsound(&mut self, pair: (usize, usize), during: Range<i64>) {
        let until = self.unsound.entry(pair).or_default();
        *until = during.end.max(*until);
        match self.periods.last_mut() {
            Some(last) if last.end >= during.start => last.end = last.end.max(during.end),
            _ => self.periods.push(during),
        }
    }

    /// Notes that a server's clock stays as wrong as it is now.
    fn prolong_unsound(&mut self, server: usize, during: Range<i64>) {
        let pairs: Vec<_> =
            self.unsound.keys().copied().filter(|it| it.0 == server || it.1 == server).collect();
        pairs.into_iter().for_each(|pair| self.note_unsound(pair, during.clone()));
    }

    /// Cancels all excuses: every fault counts as detected.
    pub fn excuse_nothing(&mut self) {
        self.excused_until = 0;
        self.unsound.clear();
    }
}

impl World {
    /// Injects a clock fault at a server.
    pub(crate) fn derail(&mut self, index: usize, fault: Fault) {
        if self.servers[index].busy_until > self.now {
            return; // A step in progress has already read its clock.
        }
        let until = self.lasting(WRONG_MAX);
        let excess = i64::try_from(self.rng.below(500_000)).unwrap_or(0) + 2 * i64::from(DRIFT_PPM);
        let (slower, jump) = (self.rng.percent(50), self.rng.up_to(JUMP_MAX));
        match fault {
            Fault::Jump => self.jump_clock(index, if slower { Span(-jump.0) } else { jump }),
            Fault::StandStill => self.set_clock_rate(index, STAND_STILL_PPM),
            _ => self.set_clock_rate(index, if slower { -excess } else { excess }),
        }
        self.servers[index].hardware.borrow_mut().faults.count(fault);
        if fault != Fault::Jump {
            self.clocks.until.push((until, index));
        }
    }

    /// Makes a server's clock run `ppm` parts per million too fast. The old rate lasts until a step in progress ends.
    pub fn set_clock_rate(&mut self, index: usize, ppm: i64) {
        let server = &self.servers[index];
        let mut hardware = server.hardware.borrow_mut();
        (hardware.world, hardware.ahead) = (self.now.max(server.busy_until), Span::ZERO);
        if !hardware.keeps_time() {
            self.clocks.prolong_unsound(index, self.now..hardware.world + LEASE_MAX.0);
        }
        hardware.set_rate(ppm);
        if !hardware.keeps_time() {
            self.clocks.wrong.insert(index);
        }
    }

    pub fn jump_clock(&mut self, index: usize, by: Span) {
        let mut hardware = self.servers[index].hardware.borrow_mut();
        (hardware.world, hardware.ahead) = (self.now, Span::ZERO);
        hardware.jump(by);
        drop(hardware);
        self.clocks.wrong.insert(index);
        // A jump ahead shortens the server's grants, and a jump back lengthens its lease.
        for other in (0..self.servers.len()).filter(|&other| other != index) {
            let pair = if by > Span::ZERO { (other, index) } else { (index, other) };
            self.clocks.note_unsound(pair, self.now..self.now + LEASE_MAX.0 - by.0.min(0));
        }
    }

    /// Ends all clock faults.
    pub fn set_clocks_right(&mut self) {
        self.clocks.until.clear();
        for index in 0..self.servers.len() {
            if !self.servers[index].hardware.borrow().keeps_time() {
                self.set_clock_rate(index, 0);
            }
        }
    }

    /// Ends the clock faults that have expired, and tells the judge which violations are excused.
    pub(crate) fn check_clocks(&mut self) {
        self.compare_rates();
        while let Some(at) = self.clocks.until.iter().position(|&(until, _)| until <= self.now) {
            let (_, index) = self.clocks.until.swap_remove(at);
            self.set_clock_rate(index, 0);
        }
        if !self.plan.excuses_clocks || self.plan.lease_ms == 0 {
            return;
        }
        let leaders = self.misled().filter(|(_, replica)| matches!(replica.role(), Role::Leading(_)));
        self.clocks.excused_groups = leaders.map(|(group, _)| group).collect();
        if self.plan.lease_reads && !self.clocks.excused_groups.is_empty() {
            self.clocks.excused_until = self.now + EXCUSED_FOR.0;
        }
        self.judge.excuse_stale_reads(self.now < self.clocks.excused_until);
    }

    /// Notes each pair of servers whose clocks run apart by more than the bound.
    fn compare_rates(&mut self) {
        let Self { clocks, servers, now, .. } = self;
        if clocks.wrong.is_empty() {
            return;
        }
        let rate = |index: usize| MILLION + servers[index].hardware.borrow().clock_ppm;
        for (holder, server) in servers.iter().enumerate() {
            // On a wrong clock, a lease that has already outlasted its grant can take any time to end.
            let may_linger = !server.hardware.borrow().keeps_time();
            for grantor in 0..servers.len() {
                let is_faster = rate(grantor) * MILLION > rate(holder) * (MILLION + i64::from(DRIFT_PPM));
                if is_faster || (may_linger && clocks.unsound.contains_key(&(holder, grantor))) {
                    clocks.note_unsound((holder, grantor), *now..*now + LEASE_MAX.0);
                }
            }
        }
        clocks.unsound.retain(|_, until| *now < *until);
    }

    /// Checks, after a step, that the server has raised no alarm about a clock within the bound.
    pub(crate) fn check_clock_alarms(&self, index: usize) {
        let (Some(process), wrong) = (&self.servers[index].process, &self.clocks.wrong) else { return };
        let innocent = |&peer: &ServerId| !wrong.contains(&index) && !wrong.contains(&peer.0.into());
        if let Some(peer) = process.clocks_apart().into_iter().find(innocent) {
            self.judge
                .complain(|| format!("server {index} raises a false alarm about the clock of server {peer}"));
        }
    }

    /// The replicas that would rely on a grant which may end before their lease.
    fn misled(&self) -> impl Iterator<Item = (u16, &Replica)> {
        self.clocks.unsound.keys().flat_map(|&(holder, grantor)| {
            let grantor = ServerId(u8::try_from(grantor).unwrap_or(u8::MAX));
            self.servers[holder].replicas().filter(move |(_, replica)| {
                replica.epoch().membership.voters.contains(grantor) && !replica.doubted().contains(grantor)
            })
        })
    }

    /// Whether some running server has yet to detect a wrong clock.
    pub fn relies_on_a_wrong_clock(&mut self) -> bool {
        self.compare_rates();
        self.misled().next().is_some()
    }
}
