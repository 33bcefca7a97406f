//! The simulated world: servers, clients, datagrams in flight, and injected faults.

mod clocks;
pub(super) mod silence;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::rc::Rc;

use leasehold_engine::clock::{NANOS_PER_MILLI, millis};
use leasehold_engine::generation::Generation;
use leasehold_engine::payload::Payload;
use leasehold_engine::rng::Rng;
use leasehold_engine::server::{Server, Setup, SnapshotPolicy, Stopped};
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::trace::{Memory, Verifier};
use leasehold_node::config::NodeConfig;
use leasehold_node::node::GROUP;
use leasehold_store::kv::{GROUPS_MAX, Store};
use spec::{Config, LocalTime, Record, ServerId, Slot, Span};

use super::client::Client;
use super::fault::Fault;
use super::hardware::{DRIFT_PPM, Hardware, SimClock, SimDisk, SimNetwork};
use super::judge::Judge;
use super::keys::{self, Keys};
use super::ledger::Ledger;
use super::links::Links;
use super::payers::Payer;
use super::payments::{self, SharedCounts};
use super::program::Program;
use super::trace::{Event, Trace};
use super::votes::Votes;
use super::{Findings, PAYERS, Plan};
use clocks::ClockWatch;
use silence::Silence;

const CLUSTER: u64 = 7;
/// How long a server stays down, at most.
pub(super) const DOWN_MAX: Span = millis(2_000);
/// How long clients keep sending requests after the faults end; capped at the length of the fault phase.
const AFTERWARDS: Span = millis(6_000);
/// Time allowed after that for all requests to be answered.
pub(super) const REST_WITHIN: Span = millis(60_000);
/// Small enough that trace files occasionally roll over.
const TRACE_FILE_BYTES: usize = 256 << 10;
/// The start time of a server that is switched off permanently.
pub(super) const NEVER: i64 = i64::MAX;
pub(super) type SimServer = Server<SimClock, SimDisk, SimNetwork, Box<dyn StateMachine>>;

pub(super) struct Machine {
    pub(super) hardware: Rc<RefCell<Hardware>>,
    /// None while it is down.
    pub(super) process: Option<SimServer>,
    /// The process's next deadline, cached at its last step: querying it at every event took much of the run time.
    deadline: Option<LocalTime>,
    program: Program,
    /// The traces written by this machine's server processes.
    pub(super) record: Memory,
    /// Records found in the log at start-up, for groups founded at run time.
    of_founded: BTreeMap<u16, Vec<Record<Payload>>>,
    pub(super) boots: u64,
    pub(super) busy_until: i64,
    /// Until then it is busy with its own state. That is no fault, so the fault budget does not excuse it.
    pub(super) computes_until: i64,
    pub(super) starts_at: i64,
    /// The order to carry out at its next step.
    pub(super) order: Option<Order>,
}

/// A duel in progress.
#[derive(Clone, Copy)]
pub(super) struct Duel {
    /// When the next turn starts.
    pub(super) next: i64,
    pub(super) until: i64,
    pub(super) gap: Span,
    /// Whether different servers are left out at each turn.
    pub(super) leaves_out: bool,
    pub(super) last_view: u64,
    /// When a server loses power, if one does.
    pub(super) death: Option<i64>,
}

/// A command injected into a server.
#[derive(Clone, Copy)]
pub(super) enum Order {
    /// Stand for election.
    Campaign,
    /// Transfer leadership.
    GiveWay(ServerId),
    /// Propose a random membership change.
    ChangeMembers(u64),
}

pub(super) struct World {
    pub(super) plan: Plan,
    /// Whether the ledgers let other threads write and read their state.
    pub(super) streams: bool,
    pub(super) rng: Rng,
    pub(super) now: i64,
    pub(super) servers: Vec<Machine>,
    pub(super) addresses: Vec<SocketAddr>,
    pub(super) clients: Vec<Client>,
    /// The clients of the sharded store, if there is one.
    pub(super) payers: Vec<Payer>,
    payment_counts: SharedCounts,
    /// None if the network is unauthenticated.
    keys: Option<Keys>,
    pub(super) links: Links,
    pub(super) trace: Trace,
    pub(super) next_fault: i64,
    pub(super) judge: Rc<RefCell<Judge>>,
    pub(super) votes: Votes,
    pub(super) clocks: ClockWatch,
    pub(super) silence: Silence,
    /// When a burst of large updates ends and the leader goes down.
    pub(super) rush_ends: Option<i64>,
    pub(super) duel: Option<Duel>,
    pub(super) leader: Option<usize>,
    pub(super) findings: Findings,
}

impl World {
    pub(super) fn new(plan: Plan) -> Self {
        let mut rng = Rng::seeded(!plan.seed);
        let all = plan.servers + plan.spares;
        let addresses: Vec<SocketAddr> = (0..all).map(|id| ([10, 0, 0, id + 1], 1000).into()).collect();
        let mut programs = Rng::seeded(plan.seed.rotate_left(32)); // Separate, so the faults are unchanged.
        let mut server = |rng: &mut Rng, index| Machine {
            hardware: Rc::new(RefCell::new(Hardware::new(Rng::seeded(rng.next_u64()), plan.groups()))),
            process: None,
            deadline: None,
            program: Program::new(index, all, Rng::seeded(programs.next_u64())),
            record: Memory::new(TRACE_FILE_BYTES),
            of_founded: BTreeMap::new(),
            boots: 0,
            busy_until: 0,
            computes_until: 0,
            starts_at: 0,
            order: None,
        };
        let servers = (0..all).map(|index| server(&mut rng, index)).collect();
        let keys = Keys::of(&plan, &addresses);
        let client = |index| {
            let credentials = keys.as_ref().map(|keys| keys.of_client(index));
            Client::new(index, &plan, CLUSTER, &addresses, credentials, Rng::seeded(rng.next_u64()))
        };
        let clients = (0..plan.clients).map(client).collect();
        let payment_counts = SharedCounts::default();
        let payer = |index| {
            let credentials = keys.as_ref().map(|keys| keys.of_client(plan.clients + index));
            Payer::new(index, &plan, CLUSTER, &addresses, credentials, payment_counts.clone())
        };
        let payers = (0..if plan.shards > 0 { PAYERS } else { 0 }).map(payer).collect();
        let next_fault = rng.up_to(plan.fault_every).0;
        Self {
            streams: plan.seed.is_multiple_of(2),
            links: Links::new(&plan, Rng::seeded(rng.next_u64())),
            trace: Trace::default(),
            votes: Votes::new(all, plan.phase2_quorum.unwrap_or(plan.servers / 2 + 1)),
            silence: Silence::new(&(0..plan.servers.into()).collect::<Vec<_>>()),
            rush_ends: None,
            duel: None,
            plan,
            rng,
            now: 0,
            servers,
            addresses,
            clients,
            payers,
            payment_counts,
            keys,
            next_fault,
            judge: Rc::new(RefCell::new(Judge::default())),
            clocks: ClockWatch::default(),
            leader: None,
            findings: Findings::default(),
        }
    }

    pub(super) fn run(mut self) -> Result<Findings, String> {
        let faults_end = self.plan.faults_for.0;
        while self.now < faults_end {
            self.advance(true, true)?;
            self.inject();
        }
        self.heal();
        while self.now < faults_end + AFTERWARDS.0.min(faults_end) {
            self.advance(true, false)?;
        }
        self.payers.iter_mut().for_each(Payer::end);
        while !self.is_at_rest() {
            self.advance(false, false)?;
            if self.now > faults_end + AFTERWARDS.0 + REST_WITHIN.0 {
                return Err(self.report("the cluster does not come to rest after the faults"));
            }
        }
        self.final_check()?;
        for index in 0..self.servers.len() {
            self.note_counters(index);
        }
        self.verify()?;
        for server in &self.servers {
            let hardware = server.hardware.borrow();
            self.findings.faults.add(&hardware.faults);
            self.findings.records_lost += hardware.records_lost;
            self.findings.records_rotten += hardware.records_rotten;
            self.findings.records_trimmed += hardware.records_trimmed;
            self.findings.disks_recovered += hardware.incarnation;
            self.findings.snapshots_damaged += hardware.snapshots_damaged;
            self.findings.snapshots_cut += hardware.snapshots.cut;
        }
        self.payment_counts.with(|counts| {
            self.findings.payments = counts.paid().unsigned_abs();
            (self.findings.audits, self.findings.moves) = (counts.audits, counts.moves);
            (self.findings.founded, self.findings.resettled) = (counts.founded, counts.changes);
            self.findings.removed = counts.removed;
        });
        self.findings.faults.add(&self.links.faults);
        self.findings.excused = self.judge.borrow().excused();
        self.findings.simulated_ms = self.now / NANOS_PER_MILLI;
        self.findings.trace = self.trace.hash();
        Ok(self.findings)
    }

    /// Advances to the next event and processes it.
    pub(super) fn advance(&mut self, begins: bool, faults: bool) -> Result<(), String> {
        self.now = self.next_event(begins).max(self.now);
        self.deliver();
        for index in 0..self.servers.len() {
            self.start_if_due(index)?;
            self.step_if_due(index, begins);
        }
        self.check_clocks();
        self.check_leases();
        for index in 0..self.clients.len() {
            if self.clients[index].next(begins).is_some_and(|at| at <= self.now) {
                self.clients[index].act(self.now, &self.judge.borrow(), faults);
                self.carry(index);
            }
        }
        for index in 0..self.payers.len() {
            if self.payers[index].next().is_some_and(|at| at <= self.now) {
                self.payers[index].act(self.now);
                self.carry_paid(index);
            }
        }
        self.check_silence();
        match self.judge.borrow().complaint() {
            Some(complaint) => Err(self.report(complaint)),
            None => Ok(()),
        }
    }

    fn look_at_votes(&mut self, index: usize) {
        if self.plan.spares > 0 {
            return; // Values chosen in slots after a membership change are void.
        }
        let Machine { hardware, process, .. } = &self.servers[index];
        let replica = process.as_ref().and_then(|process| process.replica(GROUP));
        if let Err(complaint) = self.votes.look_at(index, &hardware.borrow(), replica) {
            self.judge.borrow_mut().complain(|| complaint);
        }
    }

    fn next_event(&self, begins: bool) -> i64 {
        let servers = self.servers.iter().filter_map(Machine::next);
        let clients = self.clients.iter().filter_map(|client| client.next(begins));
        let payers = self.payers.iter().filter_map(Payer::next);
        let turn = self.duel.map(|duel| duel.next);
        let next = self.links.next().into_iter().chain(servers).chain(clients).chain(payers).chain(turn);
        next.min().unwrap_or(i64::MAX)
    }

    fn deliver(&mut self) {
        while let Some((from, to, datagram)) = self.links.take(self.now) {
            self.trace.note(self.now, Event::Arrived { from, to, bytes: datagram.len() });
            if let Some(index) = self.addresses.iter().position(|&address| address == to) {
                let server = &self.servers[index];
                if server.process.is_some() {
                    server.hardware.borrow_mut().deliver(self.now, from, datagram);
                }
            } else if let Some(index) = self.clients.iter().position(|client| client.address == to) {
                let judge = Rc::clone(&self.judge);
                let (judge, findings) = (&mut judge.borrow_mut(), &mut self.findings);
                self.clients[index].receive(from, datagram, self.now, judge, findings);
                self.carry(index);
            } else if let Some(index) = self.payers.iter().position(|payer| payer.address == to) {
                self.payers[index].receive(from, datagram, self.now);
                self.carry_paid(index);
            }
        }
    }

    /// Puts a client's outgoing datagrams on the network.
    fn carry(&mut self, index: usize) {
        let from = self.clients[index].address;
        for (to, datagram) in self.clients[index].take_sent() {
            self.fly(self.now, from, to, datagram);
        }
    }

    /// Like `carry`, for a payer.
    fn carry_paid(&mut self, index: usize) {
        let from = self.payers[index].address;
        for (to, datagram) in self.payers[index].take_sent() {
            self.fly(self.now, from, to, datagram);
        }
    }

    fn start_if_due(&mut self, index: usize) -> Result<(), String> {
        let server = &mut self.servers[index];
        if server.process.is_some() || server.starts_at > self.now {
            return Ok(());
        }
        server.boots += 1;
        let (records, position) = {
            let mut hardware = server.hardware.borrow_mut();
            (hardware.world, hardware.ahead, hardware.dead) = (self.now, Span::ZERO, false);
            (hardware.durable.clone(), hardware.position)
        };
        let id = u8::try_from(index).map_err(|error| error.to_string())?;
        let setup = Setup {
            cluster: CLUSTER,
            server: ServerId(id),
            generation: Generation::new(server.hardware.borrow().incarnation, server.boots),
            log_position: position,
            addresses: self.addresses.iter().copied().map(Some).collect(),
            datagram_bytes: self.plan.datagram_bytes,
            rules: self.plan.rules,
        };
        let hardware = || Rc::clone(&server.hardware);
        let (clock, disk) = (SimClock(hardware()), SimDisk(hardware()));
        let mut rng = Rng::seeded(self.rng.next_u64());
        let credentials = self.keys.as_ref().map(|keys| keys.of_server(id));
        let (network, bytes) = (SimNetwork(hardware()), self.plan.datagram_bytes);
        let socket = keys::socket(network, setup.origin(), bytes, credentials, rng.next_u64());
        let slots = self.plan.snapshot_slots;
        let process = Server::new(setup, clock, disk, socket, rng);
        let process = process.with_snapshots(SnapshotPolicy { slots, ..SnapshotPolicy::default() });
        let mut process = process.with_trace(server.record.clone());
        let protocol = self.plan.protocol(id, &self.addresses);
        process.begin_heartbeats();
        for group in GROUP..self.plan.groups() {
            let records = records.iter().filter(|(of, _)| *of == group).map(|(_, record)| record.clone());
            let machine: Box<dyn StateMachine> = match group {
                GROUP => Box::new(Ledger::new(
                    Rc::clone(&self.judge),
                    server.hardware.borrow().cost.clone(),
                    self.streams,
                )),
                _ => Box::new(Store::shard(group - 1, self.plan.shards)),
            };
            let added = process.add_group(group, protocol.clone(), records, machine);
            added.map_err(|error| error.to_string())?;
        }
        if let Some(replica) = process.replica(GROUP) {
            self.votes.started(index, replica);
            let (base, hardware) = (replica.history().base(), server.hardware.borrow());
            if base > Slot::NONE && !hardware.dead && !hardware.logs_snapshot(GROUP, base) {
                let complaint =
                    || format!("server {index} started from a snapshot whose loss it would not notice");
                self.judge.borrow_mut().complain(complaint);
            }
        }
        server.of_founded = BTreeMap::new();
        for (group, record) in records.into_iter().filter(|(group, _)| *group >= self.plan.groups()) {
            server.of_founded.entry(group).or_default().push(record);
        }
        (server.deadline, server.process) = (process.next_deadline(), Some(process));
        server.hardware.borrow().cost.take(); // A start is as slow as a longer outage.
        server.busy_until = self.now + server.hardware.borrow().ahead.0;
        self.trace.note(self.now, Event::Started { server: index, boots: server.boots });
        Ok(())
    }

    fn step_if_due(&mut self, index: usize, begins: bool) {
        let server = &mut self.servers[index];
        if server.next().is_none_or(|at| at > self.now) {
            return;
        }
        let Some(process) = &mut server.process else { return };
        {
            let mut hardware = server.hardware.borrow_mut();
            (hardware.world, hardware.ahead) = (self.now, Span::ZERO);
        }
        if begins && Self::has_vote(process) {
            server.program.act(process, &self.judge.borrow());
        }
        while let Some((group, foundation)) =
            process.next_founded(|group| server.of_founded.contains_key(&group))
        {
            let id = u8::try_from(index).unwrap_or(u8::MAX);
            let protocol = self.plan.protocol(id, &self.addresses);
            let records = server.of_founded.remove(&group).unwrap_or_default();
            let machine = Box::new(Store::shard(group - 1, self.plan.shards));
            let begun = process.found_group(group, protocol, &foundation, records, machine);
            if let Err(error) = begun {
                self.judge
                    .borrow_mut()
                    .complain(|| format!("server {index} cannot begin group {group}: {error}"));
            }
        }
        match server.order.take() {
            Some(Order::Campaign) => process.campaign(GROUP),
            Some(Order::GiveWay(heir)) => _ = process.transfer(GROUP, heir),
            Some(Order::ChangeMembers(dice)) if Self::propose_others(process, self.addresses.len(), dice) => {
                self.findings.faults.count(Fault::OtherMembers);
            }
            Some(Order::ChangeMembers(_)) | None => {}
        }
        let stepped = process.step();
        server.deadline = process.next_deadline();
        let (sent, dead) = {
            let mut hardware = server.hardware.borrow_mut();
            let computed = hardware.cost.take();
            server.computes_until = self.now + computed.0;
            server.busy_until = server.computes_until + hardware.ahead.0;
            (std::mem::take(&mut hardware.sent), hardware.dead)
        };
        self.look_at_votes(index);
        self.check_clock_alarms(index);
        let server = &mut self.servers[index];
        if !dead {
            server.program.take_answers(&mut self.judge.borrow_mut(), &mut self.findings);
        }
        if let Err(error) = stepped
            && !matches!(error, Stopped::Disk(_))
        {
            self.judge.borrow_mut().complain(|| format!("server {index} stopped: {error}"));
        }
        for (at, to, datagram) in sent {
            self.fly(at, self.addresses[index], to, datagram);
        }
        if dead {
            self.go_down(index, DOWN_MAX);
        }
    }

    /// Takes a server down, and schedules its restart within `down`.
    pub(super) fn go_down(&mut self, index: usize, down: Span) {
        self.trace.note(self.now, Event::Down { server: index });
        self.note_counters(index);
        self.look_at_votes(index);
        let damages = index == 0 && self.servers.len() > 1 && self.links.troubled && self.rng.percent(30);
        // Two servers must not lose the same data, and the others must still be able to decide the open slots.
        let are_others_whole = self.are_others_whole(index)
            && !self.servers.iter().any(|server| server.hardware.borrow().recovers());
        let rots = self.servers.len() > 2 && self.links.troubled && self.rng.percent(20);
        let server = &mut self.servers[index];
        if damages && are_others_whole {
            server.hardware.borrow_mut().damage_snapshots();
        }
        if rots && are_others_whole {
            let mut hardware = server.hardware.borrow_mut();
            hardware.damage_log();
            self.votes.lost(index, hardware.position);
        }
        (server.process, server.order) = (None, None);
        server.program.end();
        server.starts_at = self.now + self.rng.up_to(down).0;
    }

    /// Whether all other servers' disks are complete. Data damaged on two servers at once might have no copy left.
    pub(super) fn are_others_whole(&self, index: usize) -> bool {
        if self.plan.founds() {
            return false; // Which servers hold a full copy of which group is not known here.
        }
        let others = self.servers.iter().enumerate().filter(|&(other, _)| other != index);
        let mut others = others.map(|(_, server)| {
            let has_state = server.process.as_ref().is_none_or(Server::has_state);
            has_state && !server.hardware.borrow().lacks_records()
        });
        others.all(|is_whole| is_whole)
    }

    /// Collects a server's counters before they are lost, and checks that no altered datagram passed authentication.
    fn note_counters(&mut self, index: usize) {
        let report = self.servers[index].process.as_ref().and_then(Server::report);
        if let Some(report) = report {
            let counters = report.status.counters;
            self.findings.clock_alarms += report.event_counts.clock_alarms;
            self.findings.snapshots += counters.snapshots;
            self.findings.snapshots_fetched += counters.snapshots_fetched;
            self.findings.snapshots_failed += counters.snapshots_failed;
            let malformed = report.drops.malformed();
            if self.keys.is_some() {
                self.findings.unauthentic += report.drops.unauthentic();
                if malformed > 0 {
                    let complaint = || format!("{malformed} altered datagrams got past the keys");
                    self.judge.borrow_mut().complain(complaint);
                }
            }
        }
    }

    fn fly(&mut self, at: i64, from: SocketAddr, to: SocketAddr, datagram: Vec<u8>) {
        let checksum = crc32c::crc32c(&datagram);
        self.trace.note(at, Event::Sent { from, to, bytes: datagram.len(), checksum });
        self.links.send(at, from, to, datagram);
    }

    /// Ends the faults and restarts the servers that are down.
    fn heal(&mut self) {
        self.end_duel();
        self.switch_off_who_lacks_all();
        for server in &mut self.servers {
            let mut hardware = server.hardware.borrow_mut();
            (hardware.troubled, hardware.power_for) = (false, None);
            if server.starts_at < NEVER {
                server.starts_at = server.starts_at.min(self.now);
            }
        }
        self.set_clocks_right();
        self.links.heal();
        self.trace.note(self.now, Event::Healed);
    }

    /// The servers that hold the lease now.
    fn holders(&self) -> Vec<usize> {
        let holds = |(index, server): (usize, &Machine)| {
            let mut hardware = server.hardware.borrow_mut();
            (hardware.world, hardware.ahead) = (self.now, Span::ZERO);
            let shown = hardware.local_time();
            server.process.as_ref()?.holds_lease(GROUP, shown).then_some(index)
        };
        self.servers.iter().enumerate().filter_map(holds).collect()
    }

    /// The server that holds the lease now.
    #[cfg(test)]
    pub(super) fn holder(&self) -> Option<usize> {
        self.holders().first().copied()
    }

    /// Checks that no two servers hold the lease at once.
    fn check_leases(&mut self) {
        let holders = self.holders();
        // A holder whose epoch has ended may still count down its term, but serves nothing under that lease.
        let epoch = |&index: &usize| Some(self.servers[index].process.as_ref()?.replica(GROUP)?.epoch().name);
        if holders.len() > 1 && holders.iter().map(epoch).collect::<BTreeSet<_>>().len() < holders.len() {
            let mut judge = self.judge.borrow_mut();
            let is_excused = judge.excuses_leases;
            judge.complain_unless(is_excused, || format!("the servers {holders:?} hold the lease at once"));
        }
        if let Some(&holder) = holders.first() {
            self.findings.leases_seen += 1;
            self.findings.leader_changes += u64::from(self.leader.is_some_and(|leader| leader != holder));
            if self.leader != Some(holder) {
                self.trace.note(self.now, Event::HoldsLease { server: holder });
            }
            self.leader = Some(holder);
        }
    }

    /// A server's last applied slot in each of the groups that all servers have.
    fn applied(&self, index: usize) -> Option<Vec<Slot>> {
        let process = self.servers[index].process.as_ref()?;
        (GROUP..self.plan.groups()).map(|group| Some(process.replica(group)?.applied())).collect()
    }

    /// Whether, in each group founded at run time, all replicas have applied the same slots.
    fn are_founded_equal(&self) -> bool {
        let processes = || self.servers.iter().filter_map(|server| server.process.as_ref());
        (self.plan.groups()..GROUPS_MAX).filter(|&group| self.voter_of(group).is_some()).all(|group| {
            let applied: BTreeSet<_> =
                processes().filter_map(|process| Some(process.replica(group)?.applied())).collect();
            applied.len() == 1
        })
    }

    /// A server that considers itself a voter in the group.
    fn voter_of(&self, group: u16) -> Option<&SimServer> {
        let processes = self.servers.iter().filter_map(|server| server.process.as_ref());
        let votes = |process: &&SimServer| {
            let replica = process.replica(group);
            replica.is_some_and(|it| it.epoch().membership.voters.contains(it.config().me))
        };
        let latest = |process: &&SimServer| process.replica(group).map(|replica| replica.epoch().name);
        processes.filter(votes).max_by_key(latest)
    }

    /// The servers that were not switched off for good.
    pub(super) fn there(&self) -> impl Iterator<Item = usize> {
        (0..self.servers.len()).filter(|&index| self.servers[index].starts_at < NEVER)
    }

    /// Whether all clients are answered, and all servers, even removed or not yet joined ones, have applied the same slots.
    fn is_at_rest(&self) -> bool {
        let Some((_, voters)) = self.voters() else { return false };
        let mut applied = self.there().map(|index| self.applied(index));
        let first = applied.next().flatten();
        first.is_some()
            && applied.all(|applied| applied == first)
            && !self.clients.iter().any(Client::waits)
            && !(0..self.servers.len()).any(|index| self.servers[index].program.waits() && self.votes(index))
            && self.are_founded_equal()
            && self.stores().all(payments::is_settled)
            && voters.iter().all(|&index| self.servers[index].is_whole())
    }

    /// A query function for each group of the store.
    fn stores(&self) -> impl Iterator<Item = impl Fn(&[u8]) -> Vec<u8>> {
        let machines = (GROUP + 1..GROUPS_MAX).filter_map(|group| self.voter_of(group)?.machine(group));
        machines.map(|machine| |question: &[u8]| machine.query(question))
    }

    /// Checks that every server carried out exactly the effects of its handlers.
    fn verify(&mut self) -> Result<(), String> {
        let mut verifier = Verifier::default();
        for index in 0..self.servers.len() {
            self.servers[index].process = None; // Its trace is complete now.
            for (name, file) in self.servers[index].record.take() {
                verifier.read(&name, &file).map_err(|error| self.report(&format!("{name}: {error}")))?;
            }
        }
        let verdict = verifier.end();
        // With faulty clocks, two servers may have held the lease until the fault could be detected.
        let excuses = self.clocks.were_wrong() || self.plan.spares > 0; // In two epochs, as above.
        match verdict.violations.iter().find(|violation| !(excuses && violation.file.is_empty())) {
            Some(violation) => {
                Err(self.report(&format!("the replay of what the servers wrote down: {violation}")))
            }
            None => Ok(()),
        }
    }

    fn final_check(&self) -> Result<(), String> {
        for index in self.there() {
            let applied = self.applied(index).map_or(Slot::NONE, |groups| groups[0]);
            self.judge.borrow_mut().check_applied(index, applied);
        }
        if self.plan.shards > 0 {
            payments::check(self.stores(), &self.payment_counts).map_err(|error| self.report(&error))?;
        }
        match self.judge.borrow().complaint() {
            Some(complaint) => Err(self.report(complaint)),
            None => Ok(()),
        }
    }
}

impl Machine {
    /// Whether it is up and has all the state that its disk should hold.
    pub(super) fn is_whole(&self) -> bool {
        self.process.as_ref().is_some_and(Server::has_state) && !self.hardware.borrow().recovers()
    }

    /// When it is next due to start or step.
    fn next(&self) -> Option<i64> {
        if self.process.is_none() {
            return Some(self.starts_at);
        }
        let hardware = self.hardware.borrow();
        let is_asked = !hardware.arrived.is_empty() || self.order.is_some();
        let waiting = is_asked.then_some(self.busy_until);
        let timer = self.deadline.map(|at| hardware.world_time(at).max(self.busy_until));
        let disk = hardware.disk_ends().map(|at| at.max(self.busy_until));
        waiting.into_iter().chain(timer).chain(disk).min()
    }
}

impl Plan {
    /// Initial number of groups.
    pub(super) fn groups(&self) -> u16 {
        GROUP + 1 + self.shards
    }

    /// Whether more groups are founded during the run.
    pub(super) fn founds(&self) -> bool {
        self.shards > 0 && self.servers >= 3 && self.seed % 4 >= 2
    }

    fn protocol(&self, server: u8, addresses: &[SocketAddr]) -> Config {
        let protocol = self.config(server, addresses).protocol().expect("a plan is a safe one");
        Config { election_timeout: millis(self.election_ms.into()), ..protocol }
    }

    fn config(&self, server: u8, addresses: &[SocketAddr]) -> NodeConfig {
        let mut config = NodeConfig::new(server, "simulated".into(), addresses.to_vec());
        config.cluster = CLUSTER;
        config.founders = Some(self.servers);
        config.lease_ms = self.lease_ms;
        config.drift_ppm = DRIFT_PPM;
        config.sessions = self.sessions;
        config.window = 24;
        config.phase2_quorum = self.phase2_quorum;
        config
    }
}
