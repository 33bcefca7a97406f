//! A user's machine behind several groups in a merged order: the real layer at each server, and its real clients. In every other run a
//! minority of the servers only orders. In some of the others, one executor cannot keep up.

mod client;
mod fifo;
mod members;
mod miscount;
mod process;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::rc::Rc;

use leasehold_engine::server::{SnapshotPolicy, Stopped};
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use leasehold_node::merged::{Execution, Groups, Layer, initial_states};
use leasehold_node::node::GROUP;
use spec::{ServerId, Span};

use super::machine::subject::Subject;
use super::machine::traffic::Traffic;
use super::requests::application::Application;
use super::requests::program::{Operation, Program};
use crate::sim::checks::judge::Judge;
use crate::sim::checks::order::{History, Id};
use crate::sim::checks::sizes::INTERVAL_BYTES;
use crate::sim::findings::Findings;
use crate::sim::hardware::links::Flight;
use crate::sim::hardware::machine::{self, Machine, SimServer};
use crate::sim::hardware::state_cost::StateCost;
use crate::sim::plan::Plan;
use crate::sim::world::workload::SharedCopies;
use crate::sim::world::workload::{Layout, Pace, Scene, Workload};
use crate::sim::world::{Faults, World};
use client::Client;
use fifo::{Fifo, Ticket};
use members::Members;
use process::Process;

/// Clients and executors have sessions in every group. With room for fewer they would do little but evict each other.
const SESSIONS_MIN: usize = 200;
/// Under a steady load, a shared snapshot that is due must have trimmed the streams within this time. It may need a new primary.
const TRIMMED_WITHIN: Span = millis(7_000);

pub struct Merged {
    application: Fifo,
    groups: u16,
    /// The servers from this one on execute.
    pub first_executor: usize,
    /// The executor that cannot keep up.
    pub slow: Option<usize>,
    members: Members,
    policy: SnapshotPolicy,
    processes: Vec<Option<Process>>,
    programs: Vec<Program<Ticket>>,
    clients: Vec<Client>,
    /// While the load is steady: when an executor's streams were last trimmed, or too short for that.
    trimmed_at: Option<i64>,
    judge: Judge,
    rng: Rng,
    now: i64,
}

impl Merged {
    pub fn world(
        plan: &Plan,
        groups: u16,
        faults: Faults,
        subject: &Rc<Subject>,
        only: Option<BTreeSet<Id>>,
    ) -> World {
        let plan = Plan { sessions: plan.sessions.max(SESSIONS_MIN), ..plan.clone() };
        let layout = Layout { groups, founds: false, clients: plan.clients, is_operated: false };
        let mut world = World::new(plan, layout, faults, |wiring| {
            let (plan, judge) = (wiring.plan, wiring.judge);
            let mut rng = Rng::seeded(plan.seed.rotate_left(32));
            let all = plan.servers + plan.spares;
            // Every majority must have an executor that keeps up, and changes may leave three voters.
            let minority =
                usize::from(if plan.spares > 0 { plan.servers.min(3) } else { plan.servers } - 1) / 2;
            let first_executor = if rng.percent(50) { minority } else { 0 };
            let slow = usize::try_from(rng.below(plan.servers.into())).ok();
            Self {
                application: Fifo::new(Traffic::new(wiring, subject, only), judge.clone()),
                groups,
                first_executor,
                slow: slow.filter(|_| first_executor < minority && rng.percent(60)),
                members: Members::default(),
                policy: SnapshotPolicy { slots: plan.snapshot_slots, bytes: INTERVAL_BYTES },
                processes: (0..all).map(|_| None).collect(),
                programs: (0..all)
                    .map(|id| Program::new(id, judge.clone(), Rng::seeded(rng.next_u64())))
                    .collect(),
                clients: (0..plan.clients).map(|index| Client::new(index, wiring)).collect(),
                trimmed_at: None,
                judge: judge.clone(),
                rng,
                now: 0,
            }
        });
        world.servers.iter_mut().for_each(|server| server.needed_groups = groups);
        world.lends = false;
        if let Some((slot, state)) = world.workload_as_mut::<Self>().application.traffic.backup() {
            world.restore(slot, &initial_states(groups, slot.0, &state));
        }
        world
    }

    pub(crate) fn take_history(&self) -> History {
        self.application.traffic.history.take()
    }

    /// Call it before the first event.
    pub fn plant_bug(&mut self) -> Rc<miscount::Bug> {
        (self.first_executor, self.slow) = (0, None);
        Rc::clone(self.application.bug.insert(Rc::default()))
    }

    /// Those of the members.
    fn executions(&self) -> impl Iterator<Item = (usize, Execution)> {
        self.processes
            .iter()
            .enumerate()
            .filter(|&(server, _)| self.members.contains(server))
            .filter_map(|(server, it)| Some((server, it.as_ref()?.layer.execution()?)))
    }

    /// An executor that is not in every group can ask only the leaders, so its reads fail if none of those executes.
    fn allow_refusals(&mut self, servers: &[Machine]) {
        let orderers = || servers[..self.first_executor].iter().filter_map(|it| it.process.as_ref());
        if !(GROUP..self.groups).all(|group| orderers().any(|it| Groups::leads(it, group))) {
            return;
        }
        for ((id, server), program) in (0..).map(ServerId).zip(servers).zip(&mut self.programs) {
            let mut members = (GROUP..self.groups).filter_map(|it| server.process.as_ref()?.servers_of(it));
            if members.any(|it| !it.contains(id)) {
                program.allow_refusal_of_reads();
            }
        }
    }

    /// The streams count as state, so the check of the manual's sizes would not notice if they grew for ever.
    fn check_trimming(&mut self, server: usize) {
        let (Some(process), Some(at)) = (&mut self.processes[server], &mut self.trimmed_at) else { return };
        let Some(Execution { retained_bytes, .. }) = process.layer.execution() else { return };
        let before = std::mem::replace(&mut process.retained_bytes, retained_bytes);
        let state = self.application.traffic.history.borrow().snapshot_bytes();
        let is_short = state.is_none_or(|state| retained_bytes < INTERVAL_BYTES + 4 * state);
        if retained_bytes < before || retained_bytes > before && is_short {
            *at = self.now;
        } else if retained_bytes > before && self.now > *at + TRIMMED_WITHIN.0 {
            self.judge.complain(|| {
                format!("server {server} retains {retained_bytes} bytes, and no shared snapshot trims them")
            });
        }
    }

    /// The running executors among some servers.
    fn executors(&self, servers: &[usize]) -> impl Iterator<Item = &Process> {
        let executors = servers.iter().filter(|&&it| it >= self.first_executor);
        executors.filter_map(|&it| self.processes[it].as_ref())
    }
}

impl Workload for Merged {
    fn machine(&mut self, server: usize, group: u16, cost: &StateCost) -> Box<dyn StateMachine> {
        let process = self.processes[server].get_or_insert_with(|| {
            let machine = (server >= self.first_executor).then(|| self.application.machine(server, cost));
            let id = ServerId(u8::try_from(server).unwrap_or(u8::MAX));
            let layer = Layer::new(id, self.groups, machine, self.policy, usize::MAX);
            Process::new(layer, cost.clone())
        });
        Box::new(process.layer.machine(group))
    }

    fn shared_copies(&self) -> Option<&dyn SharedCopies> {
        Some(&self.application.traffic)
    }

    fn layer(&mut self, server: usize) -> Option<&mut Layer<Box<dyn StateMachine>>> {
        self.processes[server].as_mut().map(|it| &mut it.layer)
    }

    fn set_time(&mut self, now: i64) {
        self.now = now;
    }

    fn before_step(&mut self, server: usize, _: &mut SimServer, begins: bool) {
        let Some(Process { layer, .. }) = &mut self.processes[server] else { return };
        let has_program = begins && server >= self.first_executor;
        while has_program && let Some(operation) = self.programs[server].draw(&mut self.application) {
            match operation {
                Operation::Update(update, done) => layer.propose(update, done),
                Operation::Read(query, done) => layer.query(query, done),
            }
        }
    }

    fn end_step(&mut self, server: usize, process: &mut SimServer) {
        self.members.follow(server, process, &mut self.rng, self.now);
        let Some(beside) = &mut self.processes[server] else { return };
        let mistake = &self.application.traffic.subject.mistake;
        match (
            beside.poll(process, self.slow == Some(server), &mut self.rng, self.now),
            &self.application.bug,
        ) {
            // The power has failed, which the world sees for itself.
            (Ok(()) | Err(Stopped::Disk(_)), _) => {}
            (Err(Stopped::Diverged(_)), Some(bug)) if bug.at.get() == Some(server) => bug.is_found.set(true),
            (Err(Stopped::Diverged(_)), _) if mistake.is_of(server) => mistake.has_halted.set(true),
            (Err(error), _) => self.judge.complain(|| format!("server {server} stopped: {error}")),
        }
        self.check_trimming(server);
    }

    fn after_step(&mut self, server: usize, findings: &mut Findings) {
        self.programs[server].take_answers(&mut self.application, findings);
    }

    fn wakes(&self, server: usize) -> Option<i64> {
        self.processes[server].as_ref()?.wakes()
    }

    fn waits_for_snapshot(&self, servers: &[usize]) -> bool {
        self.executors(servers).map(Process::has_state).max() == Some(false)
    }

    fn waits_for_sole_executor(&self, servers: &[usize], now: i64) -> bool {
        let with_state: Vec<_> = self.executors(servers).filter(|it| it.has_state()).collect();
        matches!(with_state[..], [sole] if sole.is_in_call(now))
    }

    fn is_changing_members(&self) -> bool {
        self.members.alike_since().is_none()
    }

    fn on_down(&mut self, server: usize) {
        self.processes[server] = None;
        self.programs[server].end(&mut self.application);
    }

    fn next(&self, begins: bool) -> Option<i64> {
        self.clients.iter().filter_map(|client| client.next(begins)).min()
    }

    fn act(&mut self, scene: &mut Scene<'_>, begins: bool, _: bool) {
        self.allow_refusals(scene.servers);
        for client in &mut self.clients {
            if client.next(begins).is_some_and(|at| at <= scene.now) {
                client.act(scene, &mut self.application, begins);
            }
        }
    }

    fn receive(&mut self, scene: &mut Scene<'_>, (from, to, datagram): Flight) {
        if let Some(client) = self.clients.iter_mut().find(|client| client.address == to) {
            client.deliver(scene.now, (from, datagram));
            client.act(scene, &mut self.application, false);
        }
    }

    fn clients(&self) -> Vec<SocketAddr> {
        self.clients.iter().map(|client| client.address).collect()
    }

    fn set_pace(&mut self, pace: Pace, now: i64) {
        self.trimmed_at = matches!(pace, Pace::Steady(..)).then_some(now);
        self.clients.iter_mut().for_each(|client| client.go_at(pace, now));
    }

    fn set_servers(&mut self, _: &[SocketAddr], _: i64) {}

    fn waits_since(&self) -> Option<i64> {
        // The fault budget knows only the first group's voters, and an answer needs a majority of each group.
        Some(self.clients.iter().filter_map(Client::waits_since).min()?.max(self.members.alike_since()?))
    }

    fn end(&mut self) {
        self.slow = None;
    }

    fn is_at_rest(&self, servers: &[Machine]) -> bool {
        let furthest = self.executions().map(|(_, it)| it.applied).max();
        let members = || machine::there(servers).filter(|&(index, _)| self.members.contains(index));
        let are_alike = |group| {
            let furthest = members().filter_map(|(_, it)| it.applied(group)).max();
            furthest.is_some() && members().all(|(_, it)| it.applied(group) == furthest)
        };
        !self.is_changing_members()
            && (GROUP..self.groups).all(are_alike)
            && self.clients.iter().all(Client::is_idle)
            && !self.programs.iter().any(Program::waits)
            && self.executions().all(|(_, it)| it.backlog_bytes == 0 && Some(it.applied) == furthest)
            && self.processes.iter().flatten().all(|process| process.wakes().is_none())
    }

    fn waits_for(&self, _: &[Machine]) -> Option<String> {
        Some(format!("a call of the program at server {}", self.programs.iter().position(Program::waits)?))
    }

    fn finish(&mut self, _: &[Machine], _: &mut Findings) {
        let mut history = self.application.traffic.history.borrow_mut();
        self.executions().for_each(|(server, it)| history.check_applied(server, it.applied));
    }

    fn describe(&self, now: i64) -> Vec<String> {
        let clients =
            self.clients.iter().enumerate().map(|(index, it)| format!("client {index}: {}", it.doing(now)));
        self.executions().map(|(server, it)| format!("executor {server}: {it:?}")).chain(clients).collect()
    }
}
