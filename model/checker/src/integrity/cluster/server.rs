//! One server: its disk, and the process that gives the replica its inputs and carries out its effects.

use litemap::LiteMap;
use spec::internal::apply::{MadeBy, StoredTrust};
use spec::internal::change_of_disks;
use spec::internal::checkpoint::begin_recovery;
use spec::internal::handover::{self, Handover};
use spec::internal::lineage::needs_claim;
use spec::{
    Change, Command, Config, Delivery, Durable, Effect, Effects, Input, LocalTime, Message, Outcome, Paxos,
    Record, Replica, Role, ServerId, SessionId, Slot, Span, Timer, View, When,
};

use super::disk::Disk;
use super::host::{Host, Task};
use super::machine::{Image, Machine};
use super::packet::{Packet, Sender};
use super::peers::Peers;
use super::surroundings::Surroundings;
use super::{DOUBTED_LEADER_STAYS, HUNG_LEADER_STAYS, NO_PROBE, TERM};
use crate::integrity::world::Place;

pub(super) const HEARTBEAT: i64 = TERM / 2;
const HUNG_AFTER: Span = Span(2 * TERM);
/// The reads from this number on are those of peers that ask where the log ends.
const FIRST_INDEX_READ: u64 = 1 << 32;

/// What a crash loses.
pub(super) struct Process {
    pub(super) sender: Sender,
    pub(super) peers: Peers,
    pub(super) replica: Replica<u8>,
    pub(super) host: Host,
    timers: LiteMap<Timer, i64>,
    pub(super) unsynced: Vec<Record<u8>>,
    held: Vec<(ServerId, Message<u8>)>,
    /// The first session of this start, which also shows where the log ended.
    pub(super) nonce: u64,
    pub(super) session: Option<SessionId>,
    /// The peers that could lead, each with its applied slot and the time of its heartbeat.
    fit: LiteMap<ServerId, (Slot, i64)>,
    /// The least slot of a snapshot that a peer has asked for.
    asked: Slot,
}

pub(super) struct Server {
    pub(super) id: ServerId,
    pub(super) disk: Disk,
    pub(super) machine: Machine,
    pub(super) process: Option<Process>,
    starts: u64,
    /// When a server that is down is started.
    pub(super) start_at: i64,
    /// The process crashes after so many further inputs.
    pub(super) crashes_in: Option<usize>,
    /// When it has last handed over, or probed for that.
    pub(super) restless_at: i64,
}

impl Server {
    pub(super) fn new(id: ServerId) -> Self {
        let (disk, machine) = Default::default();
        Self { id, disk, machine, process: None, starts: 0, start_at: 0, crashes_in: None, restless_at: 0 }
    }

    fn start(&mut self, around: &mut Surroundings) {
        around.oracle.tell(Place::At(self.id.0), format!("server {} starts", self.id));
        self.starts += 1;
        self.disk.boots += 1;
        let Disk { incarnation, trust, .. } = self.disk;
        let mut durable: Durable<u8> = self.disk.records.iter().cloned().collect();
        let (base, nonce) = (durable.history.base(), around.random.time_up_to(i64::MAX).unsigned_abs());
        self.disk.images.retain(|&slot, _| slot <= base);
        let of_group = |slot| if around.setting.is_merged { Slot::NONE } else { slot };
        let directory = StoredTrust {
            trust,
            is_new: durable.promised == View::NONE && durable.history.last() <= base,
            snapshot: of_group(base),
            committed: of_group(durable.history.committed()),
            made_by: if incarnation == 0 { MadeBy::Init } else { MadeBy::Recover },
            owner: self.id.0.into(),
            random: nonce << u32::BITS,
        };
        let sender = Sender { server: self.id, incarnation, start: self.starts, boots: self.disk.boots };
        let peers = Peers::start(sender, &mut self.disk, around);
        let host = Host::start(sender, directory, self.disk.images.get(&base), &self.machine, around);
        self.disk.trust = host.applier.trust();
        let unsynced = Vec::from_iter(begin_recovery(&durable, incarnation));
        unsynced.iter().for_each(|record| durable.apply(record.clone()));
        let config = Config {
            retry_interval: Span(TERM / 4),
            lease_reads: true,
            ..Config::new(self.id, around.setting.servers, Span(TERM))
        };
        let mut effects = Effects::new();
        let replica = Replica::start(config, Paxos, durable, LocalTime(around.now), &mut effects)
            .expect("majorities are safe");
        let (timers, held, session, fit, asked) = Default::default();
        let process =
            Process { sender, peers, replica, host, timers, unsynced, held, nonce, session, fit, asked };
        self.process.insert(process).carry_out(effects, around);
    }

    /// Ends the process, which starts again after a while.
    pub(super) fn stop(&mut self, around: &mut Surroundings) {
        (self.process, self.crashes_in) = (None, None);
        self.start_at = around.now + around.random.pick(&[3, 3, TERM, 4 * TERM, 12 * TERM]);
        around.oracle.execute_slow_read.retain(|it| it.0 != self.id);
        if !around.setting.has_database {
            self.machine = Machine::default();
        }
    }

    /// Counts an input, before which the process may crash.
    fn survives(&mut self, around: &mut Surroundings) -> bool {
        if self.crashes_in == Some(0) && self.process.is_some() {
            around.oracle.tell(Place::Fault(self.id.0), format!("server {} crashes", self.id));
            self.stop(around);
        }
        self.crashes_in = self.crashes_in.map(|left| left.saturating_sub(1));
        self.process.is_some()
    }

    pub(super) fn give(&mut self, input: Input<u8>, around: &mut Surroundings) {
        self.survives(around);
        self.process
            .as_mut()
            .into_iter()
            .zip([input])
            .for_each(|(process, input)| process.give(input, around));
    }

    pub(super) fn receive(&mut self, from: Sender, packet: Packet, around: &mut Surroundings) {
        self.survives(around);
        let Some(process) = &mut self.process else { return };
        let Sender { server: peer, incarnation, .. } = from;
        process.peers.store_lineage(&process.replica, &mut self.disk, around);
        let packet = process.peers.take_claim(peer, packet);
        let is_admitted = process.peers.admits(from, &packet, around);
        process.peers.store_lineage(&process.replica, &mut self.disk, around);
        if !is_admitted {
            return;
        }
        match packet {
            Packet::Protocol(message) => {
                process.give(Input::Receive { from: peer, incarnation, message }, around);
            }
            Packet::TimeoutNow => process.give(Input::Campaign, around),
            Packet::Heartbeat { applied, could_lead: true } => {
                _ = process.fit.insert(peer, (applied, around.now));
            }
            Packet::Heartbeat { .. } => _ = process.fit.remove(&peer),
            Packet::SlowRead(read) => {
                process.host.slow_reads.on_notice(
                    read,
                    peer,
                    LocalTime(around.now),
                    LocalTime(around.now + 2 * TERM),
                );
            }
            Packet::SnapshotAsk(least) => process.send_snapshot(peer, least, &self.disk, around),
            Packet::Snapshot(image) => {
                process.on_snapshot(peer, *image, &mut self.disk, around);
            }
            Packet::IndexAsk(start) => {
                process.give(Input::Read(FIRST_INDEX_READ * start + u64::from(peer.0)), around);
            }
            Packet::Index(start, end) if start == self.starts => process.host.applier.on_log_end(end),
            Packet::Index(..) | Packet::Greeting(_) | Packet::WithClaim(..) | Packet::Fenced(_) => {}
        }
    }

    pub(super) fn tick(&mut self, around: &mut Surroundings) {
        if self.process.is_none() && self.start_at <= around.now {
            self.start(around);
        }
        let Some(process) = &mut self.process else { return };
        while let Some((&timer, _)) = process.timers.iter().find(|(_, due)| **due <= around.now) {
            process.timers.remove(&timer);
            process.give(Input::Timeout(timer), around);
        }
        let heard = process.fit.iter().filter(|(_, it)| around.now - it.1 < 2 * TERM).map(|(&peer, _)| peer);
        process.host.executors = heard.chain([self.id]).collect();
        process.host.work(&mut self.machine, around);
        // The database is now ahead of the log and of the file `trust`.
        self.survives(around);
        let Some(process) = &mut self.process else { return };
        process.peers.tick(&process.replica, &mut self.disk, around);
        if let Some(halt) = process.peers.halt {
            around.provenance.on_halt(process.sender, halt, &mut around.oracle);
            return self.stop(around);
        }
        self.disk.records.append(&mut process.unsynced);
        process.held.drain(..).for_each(|(to, it)| around.send(process.sender, to, Packet::Protocol(it)));
        self.disk.trust = process.host.applier.trust();
        if process.host.applier.refusal().is_some() {
            around.oracle.on_refusal(self.id, self.machine.state);
            if around.provenance.left_over.contains(self.id) {
                around.provenance.stopped_for_good.insert(self.id);
            }
            return self.stop(around);
        }
        process.take_snapshot(&self.machine, &mut self.disk, around);
        if (around.now + 5 * i64::from(self.id.0)) % HEARTBEAT == 0 {
            process.send_heartbeat(around);
            // A shared snapshot is an entry of the log, so no server that follows the log misses it.
            if let Some((from, image)) =
                around.shared_snapshot.clone().filter(|it| it.1.protocol.slot <= process.replica.applied())
            {
                process.on_snapshot(from, image, &mut self.disk, around);
            }
            if let Some(change) = change_of_disks(&Paxos, &process.replica) {
                let change = Change { nonce: around.now.unsigned_abs(), ..change };
                process.give(Input::Submit(Command::Change(change.into())), around);
            }
            if process.hand_over(around) {
                self.restless_at = around.now;
            }
            if process.session.is_none() {
                self.propose(around);
            }
        }
    }
}

impl Process {
    pub(super) fn leads(&self) -> bool {
        matches!(self.replica.role(), Role::Leading(_))
    }

    fn give(&mut self, input: Input<u8>, around: &mut Surroundings) {
        let mut effects = Effects::new();
        self.replica.step(input, LocalTime(around.now), &mut effects);
        self.carry_out(effects, around);
    }

    fn carry_out(&mut self, mut effects: Effects<u8>, around: &mut Surroundings) {
        for effect in effects.drain() {
            match effect {
                Effect::Persist(record) => self.unsynced.push(record),
                Effect::Send { to, message, when: When::Durable } => self.held.push((to, message)),
                Effect::Send { to, message, .. } if needs_claim(&message) => {
                    around.send(self.sender, to, self.peers.with_claim(Packet::Protocol(message)));
                }
                Effect::Send { to, message, .. } => around.send(self.sender, to, Packet::Protocol(message)),
                Effect::Fetch { from, slot } => around.send(self.sender, from, Packet::SnapshotAsk(slot)),
                Effect::Arm { timer: Timer::CatchUp, .. } if self.timers.contains_key(&Timer::CatchUp) => {}
                Effect::Arm { timer, after, spread } => {
                    self.timers
                        .insert(timer, around.now + after.0.max(1) + around.random.time_up_to(spread.0));
                }
                Effect::Deliver(delivery) => self.deliver(&delivery, around),
            }
        }
        self.host.reach(self.replica.applied());
    }

    fn deliver(&mut self, delivery: &Delivery<u8>, around: &mut Surroundings) {
        match *delivery {
            Delivery::Apply { slot, .. } => {
                around.oracle.on_chosen(slot);
                self.host.reach(Slot(slot.0 - 1));
                self.host.push(Task::Apply(slot));
            }
            Delivery::Answer { outcome: Outcome::Opened(session), .. } if self.session.is_none() => {
                self.session = Some(session);
                self.host.applier.on_log_end(Slot(session.0.0 - 1));
            }
            Delivery::Serve(read @ FIRST_INDEX_READ..) => {
                let packet = Packet::Index(read / FIRST_INDEX_READ, self.replica.applied());
                around.send(self.sender, ServerId(read.to_le_bytes()[0]), packet);
            }
            Delivery::Serve(read) => self.host.on_read(read, self.replica.applied()),
            _ => {}
        }
    }

    fn send_heartbeat(&mut self, around: &mut Surroundings) {
        let (applier, base) = (self.host.applier, self.replica.history().base());
        let is_voter = self.replica.epoch().membership.voters.contains(self.sender.server);
        let could_lead = is_voter && self.replica.recovering().is_none() && !self.host.is_unfit();
        around.broadcast(self.sender, &Packet::Heartbeat { applied: applier.position(), could_lead });
        if let Some(least) = applier.wanted_snapshot() {
            // A removed server is asked for no snapshot.
            let members = self.replica.epoch().membership.members().filter(|&it| it != self.sender.server);
            members.for_each(|to| around.send(self.sender, to, Packet::SnapshotAsk(least.max(base.next()))));
        }
        if applier.needs_log_end() {
            around.broadcast(self.sender, &Packet::IndexAsk(self.sender.start));
        }
    }

    /// Returns whether it has done anything.
    fn hand_over(&mut self, around: &mut Surroundings) -> bool {
        if !self.leads() {
            return false;
        }
        let (variant, now, history) = (around.variant, around.now, self.replica.history());
        let is_unfit = self.host.is_unfit() && !variant.is(DOUBTED_LEADER_STAYS);
        let waited = if variant.is(HUNG_LEADER_STAYS) { Span::ZERO } else { self.host.delay(now) };
        let keeps_up = |applied: Slot, at| {
            now < at + TERM && applied >= history.base() && applied.0 + 4 >= history.committed().0
        };
        let voters = self.fit.iter().filter(|(_, it)| keeps_up(it.0, it.1)).map(|(&voter, it)| (it.0, voter));
        match handover::decide(
            is_unfit,
            waited,
            HUNG_AFTER,
            self.host.applier.position(),
            history.last(),
            voters,
        ) {
            Handover::To(voter) => {
                around.oracle.tell(
                    Place::Arrow { from: self.sender.server.0, to: voter.0 },
                    format!("server {} hands over to server {voter}", self.sender.server),
                );
                self.give(Input::Resign, around);
                around.send(self.sender, voter, Packet::TimeoutNow);
            }
            Handover::Probe if !variant.is(NO_PROBE) => {
                self.give(Input::Submit(Command::Open { nonce: now.unsigned_abs() << u32::BITS }), around);
            }
            Handover::Probe | Handover::Stay => return false,
        }
        true
    }
}

/// Snapshots. In the merged order only the leader takes one, and every server stores that snapshot.
impl Process {
    fn take_snapshot(&mut self, machine: &Machine, disk: &mut Disk, around: &mut Surroundings) {
        let (Some(every), is_merged) = (around.setting.snapshot_slots, around.setting.is_merged) else {
            return;
        };
        let (base, slot) = (self.replica.history().base(), self.replica.applied());
        let is_asked = base < self.asked && self.asked <= slot;
        let is_due = slot.0 >= base.0 + every;
        if (is_due || is_asked)
            && (!is_merged || self.leads())
            && let Some(image) = self.host.freeze(&self.replica, machine, around)
        {
            if is_merged {
                around.oracle.tell(
                    Place::At(self.sender.server.0),
                    format!("server {} writes a shared snapshot of slot {slot}", self.sender.server),
                );
                let packet = self.peers.with_claim(Packet::Snapshot(Box::new(image.clone())));
                around.broadcast(self.sender, &packet);
                around.shared_snapshot = Some((self.sender.server, image.clone()));
            }
            self.install(image, disk, around);
        }
    }

    fn send_snapshot(&mut self, to: ServerId, least: Slot, disk: &Disk, around: &mut Surroundings) {
        let is_shared = around.setting.is_merged;
        let Some((_, image)) = disk.images.iter().rfind(|(slot, _)| **slot >= least) else {
            self.asked = least;
            return;
        };
        if !is_shared {
            around.oracle.on_leaving(self.sender.server, "a snapshot", image.state);
        }
        around.send(self.sender, to, Packet::Snapshot(Box::new(image.clone())));
    }

    fn on_snapshot(&mut self, from: ServerId, image: Image, disk: &mut Disk, around: &mut Surroundings) {
        let (slot, is_merged) = (image.protocol.slot, around.setting.is_merged);
        let is_needed = slot > self.replica.applied() || self.host.applier.lacks_state();
        if slot <= self.replica.history().base()
            || !(is_merged || is_needed && self.host.applier.admits(slot))
        {
            return;
        }
        if is_needed {
            around.oracle.tell(
                Place::Arrow { from: from.0, to: self.sender.server.0 },
                format!("server {} gets the snapshot of slot {slot} from server {from}", self.sender.server),
            );
            self.host.push(Task::Restore(Box::new(image.clone())));
        }
        self.install(image, disk, around);
    }

    fn install(&mut self, image: Image, disk: &mut Disk, around: &mut Surroundings) {
        self.give(Input::Install(image.protocol.clone()), around);
        disk.trust = self.host.applier.trust();
        disk.images.insert(image.protocol.slot, image);
        disk.records.append(&mut self.unsynced);
    }
}
