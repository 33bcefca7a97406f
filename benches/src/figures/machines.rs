//! Simulates groups on separate machines, since two CPUs cannot stand in for seven machines. It runs the real handlers, with
//! a CPU cost and a network delay for each message. There are no disk writes and no losses, as in paper 004.
//!
//! Machine i hosts the leader of group i and followers of the preceding groups. An optional extra machine executes all
//! groups' chosen commands in one order ([`spec::merge`]): it is a learner in every group, and answers the clients.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::time::Duration;

use hdrhistogram::Histogram;
use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use spec::merge::{Cuts, Merge, Turns};
use spec::shard::GroupId;
use spec::{
    Change, Command, Config, Delivery, Durable, Effect, Effects, Input, LocalTime, Membership, Outcome,
    Paxos, Replica, RequestId, Role, ServerId, SessionId, Slot, Timer, Update, Value, View,
};

/// Voters per group. The next id is the learner's.
const VOTERS: u8 = 3;
const LEARNER: ServerId = ServerId(VOTERS);
/// One-way network delay.
const WAY: Nanos = 50_000;
/// Interval between the groups' progress reports, when their logs are merged.
const SAY_EVERY: Nanos = 1_000_000;
/// All clients have started by this time.
const BEGIN: Nanos = 20_000_000;
/// How long a client waits before it asks another server.
const TIMEOUT: Nanos = 100_000_000;

pub(super) type Nanos = u64;

/// CPU costs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Costs {
    /// To send or receive a message between servers.
    pub(super) message: Nanos,
    /// To receive a client's request, or to answer it.
    pub(super) request: Nanos,
    /// To log and apply an update.
    pub(super) own: Nanos,
}

/// How clients are answered.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Answers {
    /// By each group independently.
    Apart,
    /// Once all groups' commands are executed in one order, by turns.
    Turns,
    /// Once all groups' commands are executed in one order, by cuts.
    Cuts,
}

/// Simulation parameters.
#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub(super) costs: Costs,
    pub(super) machines: u16,
    pub(super) groups: GroupId,
    /// Closed-loop clients per group.
    pub(super) clients: u32,
    /// How long a client thinks between an answer and its next command.
    pub(super) thinks: Nanos,
    pub(super) answers: Answers,
    /// The measurement window. The simulation stops at its end.
    pub(super) measured: Range<Nanos>,
    /// The machine of this group's leader dies at this time.
    pub(super) dies: Option<(GroupId, Nanos)>,
}

/// Results from the measurement window.
#[derive(Debug)]
pub(super) struct Measured {
    /// When clients of each group were answered.
    pub(super) answered: Vec<Vec<Nanos>>,
    pub(super) latencies: Histogram<u64>,
    /// Delays between learning a command and executing it.
    pub(super) waits: Histogram<u64>,
    seconds: f64,
}

impl Measured {
    #[expect(clippy::cast_precision_loss, reason = "it is shown with a few digits")]
    pub(super) fn per_second(&self) -> f64 {
        self.answered.iter().map(Vec::len).sum::<usize>() as f64 / self.seconds
    }
}

/// An entry in a group's log.
#[derive(Clone, PartialEq, Eq, Debug)]
enum Entry {
    Work,
    /// The group gives up its turns below this one.
    GiveUp(u64),
    /// How long each group's log is.
    Cut(BTreeMap<GroupId, u64>),
}

impl Value for Entry {
    fn size_bytes(&self) -> usize {
        benches::VALUE_BYTES
    }
}

struct Server {
    machine: usize,
    replica: Replica<Entry>,
    /// The number of each timer's latest arming. Earlier ones are ignored.
    timers: BTreeMap<Timer, u64>,
    /// How many entries it has applied, and how many turns those take.
    length: u64,
    turns: u64,
}

struct Client {
    group: GroupId,
    /// The target server.
    server: ServerId,
    session: Option<SessionId>,
    sequence: u64,
    /// The start time of the pending request.
    since: Option<Nanos>,
    entry: Entry,
}

enum Event {
    Step { server: usize, input: Input<Entry>, costs: Nanos },
    Timeout { server: usize, timer: Timer, number: u64 },
    Ask(usize),
    AskAgain { client: usize, sequence: u64 },
    Answer { client: usize, sequence: u64, outcome: Outcome },
    Say(GroupId),
    Die(usize),
}

/// Chosen entries that await execution, and the rule that orders them.
struct Executor {
    order: Order,
    logs: Vec<VecDeque<(Entry, RequestId, Nanos)>>,
}

enum Order {
    Turns(Turns),
    Cuts(Cuts),
}

pub(super) struct World {
    plan: Plan,
    events: BTreeMap<(Nanos, u64), Event>,
    scheduled: u64,
    rng: Rng,
    effects: Effects<Entry>,
    /// The time at which each machine becomes idle; `None` if it is dead. The last machine is the executor.
    free: Vec<Option<Nanos>>,
    servers: Vec<Server>,
    /// Starts with one internal client per group, which submits the other groups' progress.
    clients: Vec<Client>,
    sessions: BTreeMap<(GroupId, SessionId), usize>,
    executor: Option<Executor>,
    measured: Measured,
}

impl World {
    pub(super) fn run(plan: Plan) -> Measured {
        let executor = (plan.answers != Answers::Apart).then(|| Executor {
            order: if plan.answers == Answers::Turns {
                Order::Turns(Turns::new(plan.groups))
            } else {
                Order::Cuts(Cuts::default())
            },
            logs: (0..plan.groups).map(|_| VecDeque::new()).collect(),
        });
        let histogram = || Histogram::new(3).expect("three digits can be kept");
        let seconds = Duration::from_nanos(plan.measured.end - plan.measured.start).as_secs_f64();
        let (answered, latencies, waits) = (vec![Vec::new(); plan.groups.into()], histogram(), histogram());
        let free = vec![Some(0); usize::from(plan.machines) + 1];
        let mut world = Self {
            plan,
            events: BTreeMap::new(),
            scheduled: 0,
            rng: Rng::seeded(1),
            effects: Effects::new(),
            free,
            servers: Vec::new(),
            clients: Vec::new(),
            sessions: BTreeMap::new(),
            executor,
            measured: Measured { answered, latencies, waits, seconds },
        };
        world.begin();
        while let Some(((at, _), event)) = world.events.pop_first()
            && at < world.plan.measured.end
        {
            world.happen(at, event);
        }
        world.measured
    }

    fn begin(&mut self) {
        let members = VOTERS + u8::from(self.executor.is_some());
        for group in 0..self.plan.groups {
            for member in 0..members {
                let me = ServerId(member);
                let config = Config { joins: me == LEARNER, ..Config::new(me, VOTERS, millis(250)) };
                let replica =
                    Replica::start(config, Paxos, Durable::default(), LocalTime(0), &mut self.effects)
                        .expect("the configuration is safe");
                let machine = if me == LEARNER {
                    self.plan.machines
                } else {
                    (group + u16::from(member)) % self.plan.machines
                };
                let timers = BTreeMap::new();
                self.servers.push(Server { machine: machine.into(), replica, timers, length: 0, turns: 0 });
                self.carry_out(self.servers.len() - 1, 0, &mut VecDeque::new());
            }
            self.schedule(
                0,
                Event::Step { server: self.server(group, ServerId(0)), input: Input::Campaign, costs: 0 },
            );
            self.add_client(group);
            if self.executor.is_some() {
                let voters = (0..VOTERS).map(ServerId).collect();
                let membership =
                    Membership { learners: [LEARNER].into_iter().collect(), ..Membership::of(voters) };
                let change = Change { nonce: 0, replaces: Slot::NONE, membership, contacts: Vec::new() };
                let input = Input::Submit(Command::Change(Box::new(change)));
                self.schedule(
                    BEGIN / 4,
                    Event::Step { server: self.server(group, ServerId(0)), input, costs: 0 },
                );
                self.schedule(BEGIN, Event::Say(group));
            }
        }
        if let Some((group, at)) = self.plan.dies {
            self.schedule(at, Event::Die((group % self.plan.machines).into()));
        }
        for _ in 0..self.plan.clients {
            (0..self.plan.groups).for_each(|group| self.add_client(group));
        }
    }

    /// Adds a client that starts at a random time.
    fn add_client(&mut self, group: GroupId) {
        let (client, entry) = (self.clients.len(), Entry::Work);
        self.clients.push(Client {
            group,
            server: ServerId(0),
            session: None,
            sequence: 0,
            since: None,
            entry,
        });
        let at = BEGIN / 2 + self.rng.below(BEGIN / 2);
        self.schedule(at, Event::Ask(client));
    }

    fn server(&self, group: GroupId, member: ServerId) -> usize {
        let members = usize::from(VOTERS) + usize::from(self.executor.is_some());
        usize::from(group) * members + usize::from(member.0)
    }

    fn schedule(&mut self, at: Nanos, event: Event) {
        self.scheduled += 1;
        self.events.insert((at, self.scheduled), event);
    }

    fn happen(&mut self, at: Nanos, event: Event) {
        match event {
            Event::Step { server, input, costs } => self.step(server, input, at, costs),
            Event::Timeout { server, timer, number } => {
                if self.servers[server].timers.get(&timer) == Some(&number) {
                    self.step(server, Input::Timeout(timer), at, 0);
                }
            }
            Event::Ask(client) => self.ask(client, at),
            Event::AskAgain { client, sequence } => {
                let asks = &mut self.clients[client];
                if asks.since.is_some() && asks.sequence == sequence {
                    asks.server = ServerId((asks.server.0 + 1) % VOTERS);
                    self.send(client, at);
                }
            }
            Event::Answer { client, sequence, outcome } => self.hear(client, sequence, outcome, at),
            Event::Say(group) => self.say(group, at),
            Event::Die(machine) => self.free[machine] = None,
        }
    }

    /// Feeds an input to a server once its machine is idle.
    fn step(&mut self, server: usize, input: Input<Entry>, at: Nanos, costs: Nanos) {
        let Some(free) = self.free[self.servers[server].machine] else { return };
        let begun = free.max(at);
        let mut inputs = VecDeque::from([input]);
        let mut until = begun + costs;
        while let Some(input) = inputs.pop_front() {
            let now = LocalTime(i64::try_from(begun).expect("it lasts seconds"));
            self.servers[server].replica.step(input, now, &mut self.effects);
            until = self.carry_out(server, until, &mut inputs);
        }
        self.free[self.servers[server].machine] = Some(until);
    }

    /// Carries out the effects. Returns the time at which the machine finishes.
    fn carry_out(&mut self, server: usize, mut until: Nanos, to_self: &mut VecDeque<Input<Entry>>) -> Nanos {
        let members = if self.executor.is_some() { VOTERS + 1 } else { VOTERS };
        let group = GroupId::try_from(server / usize::from(members)).expect("there are few groups");
        let me = self.servers[server].replica.config().me;
        let mut effects = std::mem::take(&mut self.effects);
        for effect in effects.drain() {
            match effect {
                Effect::Send { to, message, .. } => {
                    let input = Input::Receive { from: me, incarnation: 0, message };
                    if to == me {
                        to_self.push_back(input);
                    } else {
                        until += self.plan.costs.message;
                        let server = self.server(group, to);
                        self.schedule(
                            until + WAY,
                            Event::Step { server, input, costs: self.plan.costs.message },
                        );
                    }
                }
                Effect::Arm { timer, after, spread } => {
                    let after = after.0 + self.rng.up_to(spread).0;
                    let (at, number) = (until + u64::try_from(after).unwrap_or(0), self.scheduled);
                    self.servers[server].timers.insert(timer, number);
                    self.schedule(at, Event::Timeout { server, timer, number });
                }
                Effect::Deliver(Delivery::Answer { request, outcome }) => {
                    // The executor answers external clients.
                    let is_own = self
                        .asker(group, request)
                        .is_some_and(|(client, _)| client < usize::from(self.plan.groups));
                    if self.executor.is_none() || outcome != Outcome::Applied || is_own {
                        until = self.answer(group, request, outcome, until);
                    }
                }
                Effect::Deliver(Delivery::Apply { session, sequence, value, .. }) => {
                    let applied = &mut self.servers[server];
                    applied.length += 1;
                    applied.turns = match value {
                        Entry::GiveUp(turn) => applied.turns.max(turn),
                        _ => applied.turns + 1,
                    };
                    until += self.plan.costs.own;
                    if me == LEARNER {
                        let request = RequestId::Update { session, sequence };
                        until = self.execute(group, (value, request, until), until);
                    }
                }
                Effect::Persist(_) | Effect::Fetch { .. } | Effect::Deliver(_) => {}
            }
        }
        self.effects = effects;
        until
    }

    /// The client and sequence number of a request.
    fn asker(&self, group: GroupId, request: RequestId) -> Option<(usize, u64)> {
        match request {
            RequestId::Open { nonce } => Some((usize::try_from(nonce).ok()?, 0)),
            RequestId::Update { session, sequence } => {
                Some((*self.sessions.get(&(group, session))?, sequence))
            }
            RequestId::Change { .. } => None,
        }
    }

    fn answer(&mut self, group: GroupId, request: RequestId, outcome: Outcome, until: Nanos) -> Nanos {
        let Some((client, sequence)) = self.asker(group, request) else { return until };
        let until = until + self.plan.costs.request;
        self.schedule(until + WAY, Event::Answer { client, sequence, outcome });
        until
    }

    /// Queues a learnt entry, and executes every entry whose turn has come.
    fn execute(&mut self, group: GroupId, known: (Entry, RequestId, Nanos), mut until: Nanos) -> Nanos {
        let Some(mut executor) = self.executor.take() else { return until };
        if let (Order::Cuts(cuts), Entry::Cut(lengths)) = (&mut executor.order, &known.0) {
            cuts.cut(lengths.clone());
        }
        executor.logs[usize::from(group)].push_back(known);
        loop {
            let next = match &executor.order {
                Order::Turns(turns) => turns.next(),
                Order::Cuts(cuts) => cuts.next(),
            };
            let Some(group) = next else { break };
            let Some((entry, request, since)) = executor.logs[usize::from(group)].pop_front() else { break };
            match (&mut executor.order, &entry) {
                (Order::Turns(turns), Entry::GiveUp(turn)) => turns.give_up(*turn),
                (Order::Turns(turns), _) => turns.take(),
                (Order::Cuts(cuts), _) => cuts.take(),
            }
            if entry == Entry::Work {
                if self.plan.measured.contains(&since) {
                    self.measured.waits.record(until - since).expect("it has room for all");
                }
                until = self.answer(group, request, Outcome::Applied, until);
            }
        }
        self.executor = Some(executor);
        until
    }

    /// Starts a client's next request.
    fn ask(&mut self, client: usize, at: Nanos) {
        let asks = &mut self.clients[client];
        asks.since = Some(at);
        asks.sequence += u64::from(asks.session.is_some());
        self.send(client, at);
    }

    fn send(&mut self, client: usize, at: Nanos) {
        let Client { group, server, session, sequence, ref entry, .. } = self.clients[client];
        let command = match session {
            None => Command::Open { nonce: client as u64 },
            Some(session) => Command::Update(Update { session, sequence, value: entry.clone() }),
        };
        let server = self.server(group, server);
        let costs = self.plan.costs.request;
        self.schedule(at + WAY, Event::Step { server, input: Input::Submit(command), costs });
        self.schedule(at + TIMEOUT, Event::AskAgain { client, sequence });
    }

    fn hear(&mut self, client: usize, sequence: u64, outcome: Outcome, at: Nanos) {
        let groups = usize::from(self.plan.groups);
        let asks = &mut self.clients[client];
        let Some(since) = asks.since.filter(|_| asks.sequence == sequence) else { return };
        match outcome {
            Outcome::Opened(session) => {
                asks.session = Some(session);
                asks.since = None;
                self.sessions.insert((asks.group, session), client);
                if client >= groups {
                    self.schedule(at, Event::Ask(client));
                }
            }
            Outcome::Redirect(view) if view != View::NONE => {
                asks.server = view.leader;
                self.send(client, at);
            }
            Outcome::Applied => {
                asks.since = None;
                if client < groups {
                    return;
                }
                if self.plan.measured.contains(&at) {
                    self.measured.answered[usize::from(asks.group)].push(at);
                    self.measured.latencies.record(at - since).expect("it has room for all");
                }
                // Randomise the think time.
                let thinks = self.plan.thinks / 2 + self.rng.below(self.plan.thinks);
                self.schedule(at + thinks, Event::Ask(client));
            }
            _ => {}
        }
    }

    /// A group's leader reports its progress to the others. Reports cost CPU time but arrive instantly.
    fn say(&mut self, group: GroupId, at: Nanos) {
        self.schedule(at + SAY_EVERY, Event::Say(group));
        let Some(leader) = self.leader(group) else { return };
        let others = u64::from(self.plan.groups - 1);
        let leaders = (0..self.plan.groups).map(|group| self.leader(group).map(|at| &self.servers[at]));
        let (messages, entry) = if self.plan.answers == Answers::Turns {
            let most = leaders.flatten().map(|leader| leader.turns).max().unwrap_or(0);
            (2 * others, (self.servers[leader].turns < most).then_some(Entry::GiveUp(most)))
        } else if group == 0 {
            let lengths = (0..).zip(leaders).filter_map(|(group, leader)| Some((group, leader?.length)));
            (others, Some(Entry::Cut(lengths.collect())))
        } else {
            (1, None)
        };
        let machine = self.servers[leader].machine;
        self.free[machine] = self.free[machine].map(|free| free.max(at) + messages * self.plan.costs.message);
        let own = &mut self.clients[usize::from(group)];
        if let Some(entry) = entry
            && own.session.is_some()
            && own.since.is_none()
        {
            own.entry = entry;
            self.ask(group.into(), at);
        }
    }

    fn leader(&self, group: GroupId) -> Option<usize> {
        let voters = (0..VOTERS).map(|member| self.server(group, ServerId(member)));
        let mut leaders = voters.filter(|&server| {
            let Server { machine, replica, .. } = &self.servers[server];
            self.free[*machine].is_some() && matches!(replica.role(), Role::Leading(_))
        });
        leaders.next()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MILLI: Nanos = 1_000_000;

    fn plan(groups: GroupId, answers: Answers) -> Plan {
        Plan {
            costs: Costs { message: 1_000, request: 1_000, own: 2_000 },
            machines: 3,
            groups,
            clients: 64,
            thinks: 0,
            answers,
            measured: 40 * MILLI..60 * MILLI,
            dies: None,
        }
    }

    #[test]
    fn a_group_is_as_fast_as_the_machine_of_its_leader() {
        // The leader exchanges a message with each follower and with the client, and does its own work: 8 µs.
        let rate = World::run(plan(1, Answers::Apart)).per_second();
        assert!((110_000.0..=125_000.0).contains(&rate), "{rate}");
    }

    #[test]
    fn a_group_without_a_leader_stops_those_that_take_turns_and_no_others() {
        let others = |answers| {
            let (measured, dies) = (100 * MILLI..150 * MILLI, Some((2, 90 * MILLI)));
            let Measured { answered, .. } = World::run(Plan { measured, dies, ..plan(3, answers) });
            answered[0].len() + answered[1].len()
        };
        assert_eq!(others(Answers::Turns), 0);
        assert!(others(Answers::Cuts) > 1_000 && others(Answers::Apart) > 1_000);
    }
}
