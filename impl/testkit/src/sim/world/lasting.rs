//! The second phase of a run: a majority is healthy, and the other voters keep a fault for as long as the phase lasts, under a
//! steady load. The majority must answer within the fault budget, and get by with the manual's [sizes](crate::sim::checks::sizes).
//!
//! With several groups, the majority is that of group 0.

use leasehold_engine::server::SnapshotPolicy;
use leasehold_engine::support::clock::millis;
use leasehold_node::node::GROUP;
use spec::internal::salvage::restored_slot;
use spec::{Command, Record, Slot, Span, View};

use super::workload::Pace;
use super::{REST_WITHIN, World};
use crate::sim::checks::probe::Probe;
use crate::sim::checks::silence::SILENCE_MAX;
use crate::sim::checks::sizes::{INTERVAL_BYTES, Sizes, pace_snapshots};
use crate::sim::fault::Fault;
use crate::sim::hardware::computer::DiskImage;
use crate::sim::hardware::space::AMPLE_BYTES;

/// The load: all clients together propose an update of this size about this often.
const UPDATE_BYTES: usize = 1_000;
const UPDATE_EVERY: Span = millis(6);
const LOOK_EVERY: Span = millis(20);
/// After so many intervals of that load, the log of the first phase must be gone.
const OVERDUE_INTERVALS: u64 = 8;
/// A snapshot that takes longer is stuck in a fault of the first phase.
const SNAPSHOTS_WITHIN: Span = millis(300);
/// The longest delay of a slow server's links and syncs.
const SLOW_MAX: Span = millis(200);
/// The longest time for which a restarting server is up, or down.
const RESTARTS_MAX: Span = millis(800);
/// In this time the load leaves a server behind all logs, and the transport gives up what it had for it.
const CUT_OFF_FOR: Span = millis(2_600);
/// The age of the copy that a disk is rolled back to. By then its peers have been told of later records.
const COPY_AGE: Span = millis(3_500);
/// How long each unnoticed start of a rolled-back server lasts.
const UNNOTICED_FOR: Span = millis(100);
/// The lineage of an earlier cluster, and how many slots it is ahead.
const EARLIER_LINEAGE: u64 = 0x0EA2_11E2_0000_0001;
const EARLIER_AHEAD: u64 = 50;

/// A fault that does not end.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Lasting {
    Deaf,
    Mute,
    /// Its links and its syncs take this long.
    Slow(Span),
    /// Others have filled its disk.
    Full,
    /// Its disk shrinks to two snapshots and one interval of log, but never takes the room for the next snapshot.
    SmallDisk,
    Restarting,
    /// It has lost its disk, and the new one is too small for a snapshot. Its links take this long.
    RecoveringWithoutRoom(Span),
    /// It is cut off until it needs a snapshot, and goes deaf again just when it has asked for one.
    DeafWhileFetching,
    /// An earlier copy of its disk is put back.
    RolledBack,
    /// An earlier copy of its disk is put back, and it is cut off until it has restarted so often and its log has outgrown the lost one.
    RolledBackAndRestarted(u8),
    /// It gets a disk of an earlier cluster with the same id.
    LeftOver,
}

/// A server with a lasting fault.
struct Faulty {
    index: usize,
    fault: Lasting,
    /// When its fault next does something.
    next: i64,
    /// The size of a snapshot of all groups.
    state: u64,
    copy: Option<DiskImage>,
    /// The length of the log that was rolled back.
    lost_position: u64,
    was_full: bool,
}

impl World {
    /// Waits until a majority has got over the first phase, and draws a fault for each of the other voters.
    pub(super) fn draw_lasting(&mut self) -> Result<Vec<(usize, Lasting)>, String> {
        let deadline = self.now + REST_WITHIN.0;
        loop {
            let (epoch, voters) = self.voters().unwrap_or_default();
            let (mut healthy, mut others): (Vec<_>, Vec<_>) =
                voters.iter().partition(|&&index| self.is_healthy(index, epoch));
            if healthy.len() > voters.len() / 2 {
                while healthy.len() > voters.len() / 2 + 1 {
                    others.push(healthy.swap_remove(self.any(healthy.len())));
                }
                return Ok((0..)
                    .zip(others)
                    .map(|(place, index)| (index, self.any_lasting(index, place == 0)))
                    .collect());
            }
            if self.now > deadline {
                return Err(self.report("no majority becomes healthy after the faults"));
            }
            self.advance(true, self.layout.is_operated)?;
        }
    }

    fn is_healthy(&self, index: usize, epoch: u64) -> bool {
        let server = &self.servers[index];
        let replica = server.process.as_ref().and_then(|process| process.replica(GROUP));
        replica.is_some_and(|replica| replica.epoch().name.0 == epoch)
            && server.is_well(self.now)
            && server.is_whole()
            && server.hardware.borrow().snapshots.is_done_by(self.now + SNAPSHOTS_WITHIN.0)
    }

    /// Only the first faulty server may lose data: two that recover wait for each other.
    fn any_lasting(&mut self, index: usize, is_first: bool) -> Lasting {
        use Lasting::*;
        let delay = self.rng.up_to(SLOW_MAX);
        let mut faults = vec![Deaf, Mute, Slow(delay), Full, SmallDisk, Restarting, DeafWhileFetching];
        if is_first && self.may_lose_disk(index) {
            faults.extend([RecoveringWithoutRoom(delay); 2]);
            // Peers notice only if they hear the server, and neither restart nor change meanwhile.
            let is_noticed = self.plan.spares == 0 && !self.layout.is_operated && self.is_healthy(index, 0);
            faults.extend(is_noticed.then_some(RolledBack));
        }
        match faults[self.any(faults.len())] {
            RolledBack => {
                [RolledBack, RolledBackAndRestarted(1), RolledBackAndRestarted(3), LeftOver][self.any(4)]
            }
            fault => fault,
        }
    }

    /// Runs the phase in a healed world, and heals it again.
    pub fn run_lasting(&mut self, faults: &[(usize, Lasting)], length: Span) -> Result<(), String> {
        let (begun, usual_bytes) = (self.now, self.snapshot_bytes);
        let mut healthy = self.voters().unwrap_or_default().1;
        healthy.retain(|&index| faults.iter().all(|&(faulty, _)| faulty != index));
        let mut sizes: Vec<_> = healthy.into_iter().map(|index| (index, Sizes::default())).collect();
        let mut faulty: Vec<_> =
            faults.iter().map(|&(index, fault)| self.begin_lasting(index, fault)).collect();
        self.set_interval(INTERVAL_BYTES);
        let thinks = Span(2 * UPDATE_EVERY.0 * i64::from(self.plan.clients));
        self.workload.set_pace(Pace::Steady(UPDATE_BYTES, thinks), begun);
        let (mut look_at, mut earlier_updates) = (begun, self.findings.acknowledged);
        while self.now < begun + length.0 {
            // An operator's commands may need every server, so they are still allowed to fail.
            let advanced = self.advance(true, self.layout.is_operated);
            advanced.map_err(|report| format!("{report}\nlasting faults, by server: {faults:?}"))?;
            faulty.iter_mut().for_each(|faulty| self.keep_up(faulty));
            if self.now < look_at {
                continue;
            }
            look_at = self.now + LOOK_EVERY.0;
            faulty.iter_mut().for_each(|faulty| self.look_at_disk(faulty));
            sizes.iter().for_each(|&(index, _)| pace_snapshots(&self.servers[index]));
            // An update of the first phase may be as long as a whole interval is now.
            if self.workload.waits_since().is_some_and(|since| since <= begun) {
                earlier_updates = self.findings.acknowledged;
            }
            let intervals =
                (self.findings.acknowledged - earlier_updates) * UPDATE_BYTES as u64 / INTERVAL_BYTES;
            for (index, sizes) in sizes.iter_mut().filter(|_| intervals > 0) {
                sizes.check(*index, &self.servers[*index], intervals >= OVERDUE_INTERVALS, &self.judge);
            }
        }
        self.set_interval(usual_bytes);
        self.end_lasting();
        Ok(())
    }

    fn set_interval(&mut self, bytes: u64) {
        self.snapshot_bytes = bytes;
        let policy = SnapshotPolicy { slots: self.plan.snapshot_slots, bytes };
        for server in &mut self.servers {
            server.process = server.process.take().map(|process| process.with_snapshots(policy));
        }
    }

    fn begin_lasting(&mut self, index: usize, fault: Lasting) -> Faulty {
        let states =
            self.servers.iter().filter_map(|server| server.hardware.borrow().snapshots.state_bytes());
        let state = states.max().unwrap_or(0);
        let mut faulty =
            Faulty { index, fault, next: self.now, state, copy: None, lost_position: 0, was_full: false };
        let hardware = std::rc::Rc::clone(&self.servers[index].hardware);
        self.servers[index].is_faulty = true;
        match fault {
            Lasting::Deaf => self.spoil_links(index, None, Some(Span::ZERO)),
            Lasting::Mute => self.spoil_links(index, Some(Span::ZERO), None),
            Lasting::Slow(delay) => {
                hardware.borrow_mut().slow_syncs = Some(delay);
                self.spoil_links(index, Some(delay), Some(delay));
            }
            Lasting::Full => hardware.borrow_mut().space.capacity = 0,
            Lasting::SmallDisk | Lasting::Restarting => {}
            Lasting::RecoveringWithoutRoom(delay) => {
                self.replace_disk(index);
                hardware.borrow_mut().space.capacity = state * 9 / 10;
                self.spoil_links(index, Some(delay), Some(delay));
            }
            Lasting::DeafWhileFetching => {
                self.spoil_links(index, None, None);
                faulty.next += CUT_OFF_FOR.0;
            }
            Lasting::LeftOver => faulty.next += COPY_AGE.0,
            Lasting::RolledBack | Lasting::RolledBackAndRestarted(_) => {
                faulty.copy = Some(hardware.borrow().image());
                faulty.next += COPY_AGE.0;
            }
        }
        faulty
    }

    /// Sets the delay of what a server receives, and of what it sends. None loses it.
    pub fn spoil_links(&mut self, index: usize, inward: Option<Span>, outward: Option<Span>) {
        let one = self.addresses[index];
        for other in self.addresses.iter().copied().chain(self.workload.clients()).filter(|&it| it != one) {
            self.links.lasting.extend([((other, one), inward), ((one, other), outward)]);
        }
    }

    fn mend_links(&mut self, index: usize) {
        let one = self.addresses[index];
        self.links.lasting.retain(|&(from, to), _| from != one && to != one);
    }

    /// Restarts a server on a disk of an earlier cluster, which has chosen other values for more slots.
    pub fn leave_over(&mut self, index: usize) {
        let replica = self.servers[index].process.as_ref().and_then(|process| process.replica(GROUP));
        // The slots that a restore has skipped do not count: no cluster has chosen values for them.
        let skipped = restored_slot(Slot::NONE).unwrap_or(Slot::LAST);
        let slots = 1..=replica.map_or(0, |it| it.history().last().0 % skipped.0) + EARLIER_AHEAD;
        self.replace_disk(index);
        let server = &mut self.servers[index];
        (server.is_left_over, server.is_faulty, server.starts_at) = (true, true, self.now);
        let mut hardware = server.hardware.borrow_mut();
        let command = Command::Open { nonce: EARLIER_LINEAGE };
        let recovered =
            Record::Recovered { promised: View::NONE, attempted: View::NONE, grant_term: Span::ZERO };
        let recovery = [Record::Recovering(hardware.incarnation), recovered];
        hardware.add_records(recovery);
        hardware.add_records(slots.map(|slot| Record::Learnt { slot: Slot(slot), command: command.clone() }));
        hardware.lineage = Some(EARLIER_LINEAGE);
    }

    /// Does what a fault does after it has begun.
    fn keep_up(&mut self, faulty: &mut Faulty) {
        let index = faulty.index;
        let Some(process) = self.servers[index].process.as_ref().filter(|_| faulty.next <= self.now) else {
            return;
        };
        match faulty.fault {
            Lasting::Restarting => {
                self.servers[index].hardware.borrow_mut().crash(Fault::Kill);
                self.go_down(index, RESTARTS_MAX);
                faulty.next = self.servers[index].starts_at + self.rng.up_to(RESTARTS_MAX).0;
            }
            Lasting::SmallDisk => {
                let mut hardware = self.servers[index].hardware.borrow_mut();
                let fitting = faulty.state
                    + (faulty.state + INTERVAL_BYTES).max(hardware.used_bytes() + INTERVAL_BYTES / 2);
                hardware.space.capacity = hardware.space.capacity.min(fitting);
            }
            Lasting::DeafWhileFetching if process.is_fetching(GROUP) => {
                self.spoil_links(index, None, Some(Span::ZERO));
                faulty.next = i64::MAX;
            }
            Lasting::DeafWhileFetching => self.mend_links(index),
            Lasting::LeftOver => {
                self.leave_over(index);
                faulty.next = i64::MAX;
            }
            Lasting::RolledBackAndRestarted(times @ 1..) if faulty.copy.is_none() => {
                self.servers[index].hardware.borrow_mut().crash(Fault::Kill);
                self.go_down(index, Span::ZERO);
                // They stand for records written with peers that know nothing of the loss, which would break agreement.
                let lacking = self.servers[index].hardware.borrow().position..=faulty.lost_position;
                self.servers[index]
                    .hardware
                    .borrow_mut()
                    .add_records(lacking.map(|_| Record::Committed(Slot::NONE)));
                (faulty.fault, faulty.next) =
                    (Lasting::RolledBackAndRestarted(times - 1), self.now + UNNOTICED_FOR.0);
                if times == 1 {
                    self.mend_links(index);
                }
            }
            Lasting::RolledBack | Lasting::RolledBackAndRestarted(_) => {
                let Some(copy) = faulty.copy.take() else { return };
                if faulty.fault != Lasting::RolledBack {
                    self.spoil_links(index, None, None);
                }
                faulty.lost_position = self.servers[index].hardware.borrow().position;
                faulty.next = self.now + UNNOTICED_FOR.0;
                self.servers[index].hardware.borrow_mut().crash(Fault::PowerFailure);
                self.go_down(index, Span::ZERO);
                let server = &mut self.servers[index];
                server.hardware.borrow_mut().roll_back(copy);
                server.is_rolled_back = true;
                self.votes.lost(index, server.hardware.borrow().position);
            }
            _ => {}
        }
    }

    fn look_at_disk(&self, faulty: &mut Faulty) {
        let (index, server) = (faulty.index, &self.servers[faulty.index]);
        let Some(process) = &server.process else { return };
        let Some(status) = process.status(GROUP) else { return };
        let was_full = std::mem::replace(&mut faulty.was_full, status.disk_full);
        self.judge.reach_if(
            faulty.fault == Lasting::SmallDisk && was_full && !status.disk_full,
            Probe::FullDiskFreesItself,
        );
        let lacks_room = process.disk_lacking() > 0 && !status.disk_full && status.recovery.is_some();
        self.judge.reach_if(lacks_room, Probe::FetchWithoutRoom);
        if (server.is_rolled_back || server.is_left_over) && self.now > server.starts_at + SILENCE_MAX.0 {
            self.judge.complain(|| {
                format!("server {index} keeps running on a disk that was rolled back or left over")
            });
        }
    }

    fn end_lasting(&mut self) {
        self.workload.set_pace(Pace::Usual, self.now);
        for index in 0..self.servers.len() {
            if self.servers[index].is_rolled_back || self.servers[index].is_left_over {
                self.replace_disk(index);
                (self.servers[index].is_rolled_back, self.servers[index].is_left_over) = (false, false);
            }
            self.servers[index].is_faulty = false;
            let mut hardware = self.servers[index].hardware.borrow_mut();
            (hardware.space.capacity, hardware.slow_syncs) = (AMPLE_BYTES, None);
            hardware.snapshots.takes_at_most = None;
        }
        self.heal();
    }
}
