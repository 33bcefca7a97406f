//! Groups on machines of their own, simulated, for two CPUs cannot show seven machines: the real handlers, where each machine needs some time
//! for each message, and a message some time on its way. Nothing is written to disk, and nothing is lost, as in paper 004.
//!
//! Machine i has the leader of group i and followers of the groups before it. One more machine may execute all that the groups have chosen,
//! in one order ([`spec::merge`]): it learns of each group without a vote, and answers the clients.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::time::Duration;

use hdrhistogram::Histogram;
use leasehold::clock::millis;
use leasehold::rng::Rng;
use spec::merge::{Cuts, Merge, Turns};
use spec::shard::GroupId;
use spec::{
    Change, Command, Config, Delivery, Durable, Effect, Effects, Input, LocalTime, Membership, Outcome,
    Paxos, Replica, RequestId, Role, ServerId, SessionId, Slot, Timer, Update, Value, View,
};

/// Servers that vote in a group; the next one is the learner.
const VOTERS: u8 = 3;
const LEARNER: ServerId = ServerId(VOTERS);
/// How long a message is on its way.
const WAY: Nanos = 50_000;
/// How often groups say how far they are, where one order is made of them.
const SAY_EVERY: Nanos = 1_000_000;
/// By when all clients have begun.
const BEGIN: Nanos = 20_000_000;
/// How long a client waits before it asks another server.
const TIMEOUT: Nanos = 100_000_000;

pub(super) type Nanos = u64;

/// What a processor needs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Costs {
    /// To send or receive a message of another server.
    pub(super) message: Nanos,
    /// To receive a client's request, or to answer it.
    pub(super) request: Nanos,
    /// To write an update down, and to apply it.
    pub(super) own: Nanos,
}

/// How clients are answered.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Answers {
    /// By each group for itself.
    Apart,
    /// Once all groups' commands are executed in one order, by turns.
    Turns,
    /// The same by cuts.
    Cuts,
}

/// What is simulated.
#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub(super) costs: Costs,
    pub(super) machines: u16,
    pub(super) groups: GroupId,
    /// Clients of each group, of which each waits for its answer.
    pub(super) clients: u32,
    /// How long a client thinks between an answer and its next command.
    pub(super) thinks: Nanos,
    pub(super) answers: Answers,
    /// When it is measured. It ends with that.
    pub(super) measured: Range<Nanos>,
    /// The machine of this group's leader dies at this time.
    pub(super) dies: Option<(GroupId, Nanos)>,
}

/// What came of it while it was measured.
#[derive(Debug)]
pub(super) struct Measured {
    /// When clients of each group were answered.
    pub(super) answered: Vec<Vec<Nanos>>,
    pub(super) latencies: Histogram<u64>,
    /// How long commands waited to be executed after they were known.
    pub(super) waits: Histogram<u64>,
    seconds: f64,
}

impl Measured {
    #[expect(clippy::cast_precision_loss, reason = "it is shown with a few digits")]
    pub(super) fn per_second(&self) -> f64 {
        self.answered.iter().map(Vec::len).sum::<usize>() as f64 / self.seconds
    }
}

/// What a group orders.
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
    /// Which of the timers that were set still counts.
    timers: BTreeMap<Timer, u64>,
    /// How many entries it has applied, and how many turns those take.
    length: u64,
    turns: u64,
}

struct Client {
    group: GroupId,
    /// Whom it asks.
    server: ServerId,
    session: Option<SessionId>,
    sequence: u64,
    /// When it began what it waits for.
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

/// What was chosen and not yet executed, and the rule by which it is.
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
    /// When each machine has done what it was given; none if it is dead. The last one executes.
    free: Vec<Option<Nanos>>,
    servers: Vec<Server>,
    /// The groups' own clients first, which say how far the others are.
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
                let input = Input::Submit(Command::Change(change));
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

    /// Each begins at a time of its own.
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

    /// Gives a server something, once its machine has time for it.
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

    /// Until when the machine is busy with it.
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
                    // Who executes answers the others.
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

    /// Which client asked, and which of its commands it was.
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

    /// Learns of an entry, and executes all whose turn has come.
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

    /// A client begins what it does next.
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
                // Some think for longer than others.
                let thinks = self.plan.thinks / 2 + self.rng.below(self.plan.thinks);
                self.schedule(at + thinks, Event::Ask(client));
            }
            _ => {}
        }
    }

    /// A group's leader tells others how far it is. What that costs is counted, and what they say is known at once.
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
        // Which exchanges a message with each of the others and with the client, and has its own work: 8 µs.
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
