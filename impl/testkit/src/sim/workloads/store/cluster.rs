//! The workload: starts the client processes one after another, and takes the run through its last stages.

use std::cell::RefCell;
use std::net::SocketAddr;
use std::rc::Rc;

use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use leasehold_engine::wire::members::Contact;
use leasehold_store::client::Client;
use spec::{ServerId, ServerSet, Span};

use super::activity::{Activity, Counts};
use super::context::{Context, Data, Stage};
use super::mirror::{self, SharedMirror};
use super::node::Node;
use super::observed::Observed;
use super::operator::Operator;
use super::probes::Probes;
use super::process::{Process, Settings, Signal, Stop, Task};
use super::{payments, readers, salvage, writers};
use crate::sim::checks::topology::id;
use crate::sim::findings::Findings;
use crate::sim::hardware::links::Flight;
use crate::sim::hardware::machine::{Machine, SimServer, there};
use crate::sim::hardware::state_cost::StateCost;
use crate::sim::plan::Plan;
use crate::sim::workloads::requests::Requests;
use crate::sim::world::workload::{Chore, Layout, Pace, Scene, Wiring, Workload};

/// The longest pause between two processes of one role, and of a process.
const RESTS_MAX: Span = millis(800);
const PAUSE_MAX: Span = millis(2_500);
/// The longest time between two salvages.
const SALVAGES_EVERY_MAX: Span = millis(8_000);
/// No command succeeds in so few turns.
const FEW_TURNS: u64 = 16;
/// The first port of the clients.
const FIRST_PROCESS: u16 = 1024;

/// What one process after another does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Role {
    Operator,
    Mover,
    Writer,
    Reader,
    Exporter,
    Watcher(Activity),
    Payer,
    Auditor,
}

const ROLES: [Role; 8] = [
    Role::Operator,
    Role::Mover,
    Role::Writer,
    Role::Writer,
    Role::Reader,
    Role::Exporter,
    Role::Watcher(Activity::Watch),
    Role::Watcher(Activity::WatchMoments),
];

const ROLES_OF_PAYMENTS: [Role; 6] =
    [Role::Operator, Role::Mover, Role::Payer, Role::Payer, Role::Payer, Role::Auditor];

impl Role {
    /// The stage in which it must succeed once more.
    fn last_stage(self) -> Stage {
        match self {
            Self::Operator | Self::Mover => Stage::LastCommand,
            Self::Writer | Self::Payer => Stage::LastWrites,
            Self::Reader | Self::Auditor | Self::Exporter | Self::Watcher(_) => Stage::LastReads,
        }
    }

    /// The percentages of its processes that are killed and paused, and the binary logarithm of the turns that they may get first.
    fn signals(self) -> (u64, u64, u64) {
        match self {
            Self::Operator => (50, 20, 9),
            Self::Exporter => (15, 70, 6),
            _ => (70, 20, 11),
        }
    }
}

struct Seat {
    role: Role,
    process: Option<(Activity, Process)>,
    /// When the process is next due, or the next one starts.
    next: i64,
    /// The stage in which the process has started.
    started_in: Stage,
    is_finished: bool,
    mirror: SharedMirror,
}

pub struct Cluster {
    context: Rc<Context>,
    rng: Rng,
    /// The files of an operator, and of a client that may only read if there are keys.
    settings: [Settings; 2],
    seats: Vec<Seat>,
    /// Only beside payments.
    probes: Option<Requests<Probes>>,
    processes: u16,
    /// Whether the first process of each kind is killed, so that a few runs interrupt even the shortest commands.
    kills_each_kind: bool,
    operator: Rc<RefCell<Operator>>,
    nodes: Vec<Option<Node>>,
    salvages_at: i64,
    /// The servers that the operator has restarted with a newer file.
    reconfigured: ServerSet,
}

impl Cluster {
    pub(crate) fn layout(plan: &Plan, data: &Data) -> Layout {
        let probes = if data.has_payments() { plan.clients } else { 0 };
        Layout { groups: data.groups, founds: true, clients: probes + 2, is_operated: true }
    }

    pub(crate) fn new(wiring: &mut Wiring<'_>, data: Data) -> Self {
        let mut rng = Rng::seeded(wiring.rng.next_u64());
        let roles: &[Role] = if data.has_payments() { &ROLES_OF_PAYMENTS } else { &ROLES };
        let probes = data.has_payments().then(|| Requests::new(wiring, Probes::new(wiring.judge.clone())));
        let settings = [0, Self::layout(wiring.plan, &data).clients - 1].map(|client| Settings {
            servers: wiring.servers.to_vec(),
            groups: data.groups,
            datagram_bytes: wiring.plan.datagram_bytes,
            credentials: wiring.credentials(client),
        });
        let contact = |(index, &address): (u8, &SocketAddr)| {
            let keys = settings[0].credentials.as_ref().map(|it| it.servers[usize::from(index)].1.clone());
            (ServerId(index), Contact { address: address.into(), keys: keys.unwrap_or_default() })
        };
        let contacts = (0..).zip(wiring.servers).map(contact).collect();
        let context =
            Rc::new(Context::new(wiring.plan, data, wiring.judge.clone(), Rng::seeded(rng.next_u64())));
        let seat = |role| Seat {
            role,
            process: None,
            next: rng.up_to(RESTS_MAX).0,
            started_in: Stage::Faults,
            is_finished: false,
            mirror: SharedMirror::default(),
        };
        Self {
            seats: roles.iter().copied().map(seat).collect(),
            probes,
            operator: Rc::new(RefCell::new(Operator::new(
                Rc::clone(&context),
                contacts,
                wiring.plan.servers,
            ))),
            nodes: wiring.servers.iter().map(|_| None).collect(),
            salvages_at: rng.up_to(SALVAGES_EVERY_MAX).0,
            reconfigured: ServerSet::EMPTY,
            processes: 0,
            kills_each_kind: wiring.plan.seed.is_multiple_of(2) || !context.data.script.is_empty(),
            context,
            settings,
            rng,
        }
    }

    pub fn counts(&self) -> Counts {
        self.context.count(Activity::Expiry).done = self.context.reference.borrow().expired;
        self.context.counts.borrow().clone()
    }

    /// Starts a seat's next process; none if its role is finished.
    fn start(&mut self, index: usize, scene: &Scene<'_>) -> Option<(Activity, Process)> {
        let Seat { role, mirror, .. } = &self.seats[index];
        let (role, context) = (*role, Rc::clone(&self.context));
        let activity = match role {
            Role::Operator => self.operator.borrow_mut().prepare(scene.servers)?,
            Role::Mover => Activity::Move,
            Role::Writer | Role::Payer => Activity::Write,
            Role::Reader | Role::Auditor => Activity::Read,
            Role::Exporter => Activity::Export,
            Role::Watcher(activity) => activity,
        };
        let task = |client: Client| -> Task {
            match role {
                Role::Operator => Operator::attempt(Rc::clone(&self.operator), client),
                Role::Mover => Box::pin(writers::move_keys(client, context)),
                Role::Writer => Box::pin(writers::write_on(client.router(), context)),
                Role::Reader => Box::pin(readers::read_on(client.router(), context)),
                Role::Payer => Box::pin(payments::pay_on(client.router(), context)),
                Role::Auditor => Box::pin(payments::audit_on(client.router(), context)),
                Role::Exporter => Box::pin(readers::export(client, context)),
                Role::Watcher(_) => Box::pin(mirror::watch(client, context, Rc::clone(mirror), activity)),
            }
        };
        let rng = &mut self.rng;
        let (killed, paused, log_turns) = role.signals();
        let (so_far, is_scripted) = (*self.context.count(activity), !self.context.data.script.is_empty());
        let is_first = self.kills_each_kind && so_far.killed == 0;
        let (killed, turns) = match role {
            _ if is_first => (100, FEW_TURNS),
            // A watch that is killed before it has a position leaves nothing to resume, and one that is spared never ends.
            Role::Watcher(_) if is_scripted && so_far.resumed == 0 => (100, FEW_TURNS * (so_far.killed + 1)),
            _ => (killed, 4 << rng.below(log_turns - 1)),
        };
        let signal = match rng.below(100) {
            _ if self.context.stage.get() > Stage::Faults => None,
            _ if role == Role::Operator && !is_first && is_scripted => None,
            dice if dice < killed => Some(Signal::Kill),
            dice => (dice < killed + paused).then(|| Signal::Pause(rng.up_to(PAUSE_MAX))),
        };
        let signal = signal.map(|signal| (rng.below(turns), signal));
        let only_reads = role.last_stage() == Stage::LastReads && rng.percent(50);
        self.processes += 1;
        let (number, settings) = (FIRST_PROCESS + self.processes, &self.settings[usize::from(only_reads)]);
        Some((activity, Process::new(number, settings, signal, (scene.now, self.context.rng()), task)))
    }

    /// Gives a seat's process one turn, or starts one.
    fn run(&mut self, index: usize, scene: &mut Scene<'_>) {
        if self.seats[index].process.is_none() {
            let process = self.start(index, scene);
            let seat = &mut self.seats[index];
            (seat.is_finished, seat.started_in) = (process.is_none(), self.context.stage.get());
            (seat.process, seat.next) = (process, i64::MAX);
        }
        let (seat, stage) = (&mut self.seats[index], self.context.stage.get());
        let Some((activity, process)) = &mut seat.process else { return };
        let stop = process.run(scene.now, &mut scene.sent);
        seat.next = process.next();
        match stop {
            None => return,
            Some(Stop::Signalled(Signal::Pause(_))) => return self.context.count(*activity).paused += 1,
            Some(Stop::Signalled(Signal::Kill)) => {
                self.context.count(*activity).killed += 1;
                if seat.role == Role::Operator {
                    self.operator.borrow_mut().note("killed");
                }
            }
            Some(Stop::Exited(has_succeeded)) => {
                seat.is_finished = match seat.role {
                    Role::Operator => false, // It has no next command then.
                    Role::Exporter => has_succeeded && seat.started_in == Stage::LastReads,
                    role => has_succeeded && stage >= role.last_stage(),
                };
            }
        }
        seat.process = None;
        seat.next = if seat.is_finished { i64::MAX } else { scene.now + 1 + self.rng.up_to(RESTS_MAX).0 };
    }

    /// A server that was cut off while all the members that it knows were replaced needs a newer file (`docs/operate.md`).
    fn reconfigure_stranded(&mut self, scene: &mut Scene<'_>) {
        let present: ServerSet = there(scene.servers).map(|(index, _)| id(index)).collect();
        for index in self.context.topology.borrow().servers(scene.servers) {
            let Some(process) = &scene.servers[index].process else { continue };
            let mut known = process.all_members();
            known.remove(id(index));
            let is_stranded = !known.is_empty() && known.intersection(present).is_empty();
            if is_stranded && !self.reconfigured.contains(id(index)) {
                self.reconfigured.insert(id(index));
                scene.chores.push(Chore::Restart(index));
            }
        }
    }

    /// What the present one of the last stages still waits for.
    fn awaited(&self, servers: &[Machine]) -> Option<String> {
        let (stage, reference) = (self.context.stage.get(), self.context.reference.borrow());
        if let Some(seat) =
            self.seats.iter().find(|seat| seat.role.last_stage() == stage && !seat.is_finished)
        {
            let lacks =
                seat.mirror.borrow().as_ref().and_then(|it| it.check_complete(&reference.history).err());
            return Some(format!("the {:?} to succeed. {}", seat.role, lacks.unwrap_or_default()));
        }
        if stage != Stage::LastWrites {
            return None;
        }
        let of_server = |index: usize| match &self.nodes[index] {
            Some(node) => node.awaited().map(|awaited| format!("server {index} to {awaited}")),
            None => Some(format!("server {index} to start")),
        };
        let awaited = self.context.topology.borrow().servers(servers).find_map(of_server);
        awaited.or_else(|| reference.expiring().next().map(|_| "the keys with lifetimes to expire".into()))
    }
}

impl Workload for Cluster {
    fn machine(&mut self, _: usize, group: u16, _: &StateCost) -> Box<dyn StateMachine> {
        Box::new(Observed::new(group, Rc::clone(&self.context)))
    }

    fn set_time(&mut self, now: i64) {
        self.context.now.set(now);
    }

    fn before_step(&mut self, server: usize, process: &mut SimServer, begins: bool) {
        self.probes.iter_mut().for_each(|probes| probes.before_step(server, process, begins));
        self.nodes[server]
            .get_or_insert_with(|| Node::new(server, Rc::clone(&self.context)))
            .before_step(process);
    }

    fn end_step(&mut self, _: usize, process: &mut SimServer) {
        self.context.topology.borrow_mut().follow_members(process);
    }

    fn after_step(&mut self, server: usize, findings: &mut Findings) {
        self.probes.iter_mut().for_each(|probes| probes.after_step(server, findings));
        self.nodes[server].iter_mut().for_each(Node::run_tasks);
    }

    fn wakes(&self, server: usize) -> Option<i64> {
        self.nodes[server].as_ref()?.next()
    }

    fn on_down(&mut self, server: usize) {
        self.probes.iter_mut().for_each(|probes| probes.on_down(server));
        self.nodes[server] = None;
    }

    fn may_lose_a_disk(&self, servers: &[Machine]) -> Option<bool> {
        Some(self.context.topology.borrow().may_lose_a_disk(servers))
    }

    fn next(&self, begins: bool) -> Option<i64> {
        let (chores, probes) =
            (self.context.chores.borrow(), self.probes.as_ref().and_then(|it| it.next(begins)));
        self.seats.iter().map(|seat| seat.next).chain(chores.iter().map(|(at, _)| *at)).chain(probes).min()
    }

    fn act(&mut self, scene: &mut Scene<'_>, begins: bool, faults: bool) {
        self.probes.iter_mut().for_each(|probes| probes.act(scene, begins, faults));
        let (stage, now) = (&self.context.stage, scene.now);
        match stage.get() {
            Stage::Faults if !faults => stage.set(Stage::Healed),
            Stage::LastCommand if self.awaited(scene.servers).is_none() => stage.set(Stage::LastWrites),
            Stage::LastWrites if self.awaited(scene.servers).is_none() => stage.set(Stage::LastReads),
            _ => {}
        }
        if !faults {
            self.reconfigure_stranded(scene);
        }
        for index in 0..self.seats.len() {
            if self.seats[index].next <= now {
                self.run(index, scene);
            }
        }
        if self.salvages_at <= now {
            self.salvages_at = now + self.rng.up_to(SALVAGES_EVERY_MAX).0;
            salvage::from_some(scene.servers, &self.context, &mut self.rng);
        }
        let mut chores = self.context.chores.borrow_mut();
        scene.chores.extend(chores.extract_if(.., |(at, _)| *at <= now).map(|(_, chore)| chore));
    }

    fn receive(&mut self, scene: &mut Scene<'_>, (from, to, datagram): Flight) {
        for Seat { process, next, .. } in &mut self.seats {
            if let Some((_, process)) = process.as_mut().filter(|(_, process)| process.address == to) {
                process.deliver((from, datagram));
                *next = process.next();
                return;
            }
        }
        if let Some(probes) = &mut self.probes {
            probes.receive(scene, (from, to, datagram));
        }
    }

    fn clients(&self) -> Vec<SocketAddr> {
        let processes = self.seats.iter().filter_map(|seat| Some(seat.process.as_ref()?.1.address));
        processes.chain(self.probes.iter().flat_map(Requests::clients)).collect()
    }

    fn set_pace(&mut self, pace: Pace, now: i64) {
        self.probes.iter_mut().for_each(|probes| probes.set_pace(pace, now));
    }

    fn set_servers(&mut self, servers: &[SocketAddr], now: i64) {
        self.probes.iter_mut().for_each(|probes| probes.set_servers(servers, now));
    }

    /// The other requests wait for locks and for other groups, which the fault budget does not cover.
    fn waits_since(&self) -> Option<i64> {
        self.probes.as_ref()?.waits_since()
    }

    fn end(&mut self) {
        self.context.stage.set(Stage::LastCommand);
    }

    fn is_at_rest(&self, servers: &[Machine]) -> bool {
        self.context.stage.get() == Stage::LastReads
            && self.seats.iter().all(|seat| seat.is_finished)
            && self.probes.as_ref().is_none_or(|probes| probes.is_at_rest(servers))
    }

    fn finish(&mut self, servers: &[Machine], findings: &mut Findings) {
        salvage::from_all(servers, &self.context);
        let done = |activity| self.context.count(activity).done;
        (findings.payments, findings.audits) = (self.context.payments.get(), self.context.audits.get());
        (findings.moves, findings.resettled) = (done(Activity::Move), done(Activity::MembersReplace));
        findings.founded = [Activity::GroupsAdd, Activity::GroupsAddAt].map(done).iter().sum();
        findings.removed = done(Activity::GroupsRemove);
    }

    fn describe(&self, now: i64) -> Vec<String> {
        let probes = self.probes.iter().flat_map(|probes| probes.describe(now));
        self.operator.borrow().log.iter().map(|line| format!("operator: {line}")).chain(probes).collect()
    }

    fn waits_for(&self, servers: &[Machine]) -> Option<String> {
        self.awaited(servers)
    }
}
