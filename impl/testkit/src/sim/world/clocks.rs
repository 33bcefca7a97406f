//! Clock faults that violate the lease assumptions: drift beyond the bound, standstill, and jumps. The world knows the true time,
//! so it can tell when a server should have detected one.
//!
//! A server cannot detect a peer's clock fault instantly, nor may it use what it knew before a restart. While a running server
//! relies on a clock beyond the bound, two servers may hold the lease, and reads may be stale until [`EXCUSED_FOR`] after it
//! detects the fault. Nothing else is excused, including false alarms about clocks within the bound.

use std::collections::BTreeSet;

use leasehold_engine::clock::millis;
use leasehold_node::node::GROUP;
use spec::{ServerId, Span};

use super::World;
use super::workload::Workload;
use crate::sim::checks::judge::Excuses;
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
pub(crate) struct ClockWatch {
    /// Servers whose clocks have ever been wrong.
    wrong: BTreeSet<usize>,
    /// The end time and server of each current clock fault.
    until: Vec<(i64, usize)>,
    /// Until when stale reads are excused.
    excused_until: i64,
    /// Until when overlapping leases are excused.
    leases_excused_until: i64,
}

impl ClockWatch {
    /// Whether any clock has ever been wrong.
    pub(crate) fn were_wrong(&self) -> bool {
        !self.wrong.is_empty()
    }
}

#[cfg(test)]
impl ClockWatch {
    /// Cancels all excuses: every fault counts as detected.
    pub(crate) fn excuse_nothing(&mut self) {
        (self.excused_until, self.leases_excused_until) = (0, 0);
    }
}

impl<W: Workload> World<W> {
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

    /// Makes a server's clock run `ppm` parts per million too fast.
    pub(crate) fn set_clock_rate(&mut self, index: usize, ppm: i64) {
        let server = &self.servers[index];
        let mut hardware = server.hardware.borrow_mut();
        (hardware.world, hardware.ahead) = (self.now.max(server.busy_until), Span::ZERO);
        hardware.set_rate(ppm);
        if !hardware.keeps_time() {
            self.clocks.wrong.insert(index);
        }
    }

    pub(crate) fn jump_clock(&mut self, index: usize, by: Span) {
        let mut hardware = self.servers[index].hardware.borrow_mut();
        (hardware.world, hardware.ahead) = (self.now, Span::ZERO);
        hardware.jump(by);
        drop(hardware);
        self.clocks.wrong.insert(index);
        // Holders of its grants notice at the next heartbeat; the server itself when it next reads its clock.
        self.excuse(EXCUSED_FOR);
    }

    /// Starts excusing stale reads, and excuses overlapping leases for the span `leases`.
    fn excuse(&mut self, leases: Span) {
        let clocks = &mut self.clocks;
        clocks.excused_until = clocks.excused_until.max(self.now + EXCUSED_FOR.0);
        clocks.leases_excused_until = clocks.leases_excused_until.max(self.now + leases.0);
    }

    /// Ends all clock faults.
    pub(crate) fn set_clocks_right(&mut self) {
        self.clocks.until.clear();
        if self.relies_on_a_wrong_clock() {
            self.excuse(LEASE_MAX);
        }
        for index in 0..self.servers.len() {
            if !self.servers[index].hardware.borrow().keeps_time() {
                self.set_clock_rate(index, 0);
            }
        }
    }

    /// Ends the clock faults that have expired, and tells the judge which violations are excused.
    pub(crate) fn check_clocks(&mut self) {
        while let Some(at) = self.clocks.until.iter().position(|&(until, _)| until <= self.now) {
            let (_, index) = self.clocks.until.swap_remove(at);
            if self.relies_on_a_wrong_clock() {
                self.excuse(LEASE_MAX);
            }
            self.set_clock_rate(index, 0);
        }
        if self.relies_on_a_wrong_clock() {
            self.excuse(Span(1));
        }
        let excuses = |until: i64| self.plan.excuses_clocks && self.now < until;
        self.judge.set_excuses(Excuses {
            stale_reads: excuses(self.clocks.excused_until),
            overlapping_leases: excuses(self.clocks.leases_excused_until),
        });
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

    /// Whether a running server may hold a lease based on grants from a server whose clock is too fast relative to its own.
    pub(crate) fn relies_on_a_wrong_clock(&self) -> bool {
        if !self.clocks.were_wrong() {
            return false;
        }
        let rate = |index: usize| MILLION + self.servers[index].hardware.borrow().clock_ppm;
        (0..self.servers.len()).any(|holder| {
            let replica = self.servers[holder].process.as_ref().and_then(|process| process.replica(GROUP));
            let Some(replica) = replica else { return false };
            (0..).map(ServerId).take(self.servers.len()).any(|grantor| {
                let faster =
                    rate(grantor.0.into()) * MILLION > rate(holder) * (MILLION + i64::from(DRIFT_PPM));
                faster && !replica.doubted().contains(grantor)
            })
        })
    }
}
