//! Paxos with views, leases and a multi-slot history, as a [stateright](https://www.stateright.rs) model.
//!
//! ```text
//! cargo run -p model --example paxos               # check every reachable state
//! cargo run -p model --example paxos -- bug        # replace one rule, and find the bug
//! cargo run -p model --example paxos -- explore    # see that bug in stateright's Explorer
//! ```
//!
//! # The protocol
//!
//! Servers agree on one value for each *slot* of a log. A *view* is one server's term as leader, and views are ordered.
//!
//! 1. A candidate picks a new view and sends `Prepare`. A server that answers with `Promise` reports its votes, and will vote in no
//!    lower view. With the promises of a majority, the candidate leads.
//! 2. The leader sends `Propose` for a slot: with the reported value of the highest view, or else with a client's. A server votes,
//!    and answers with `Accept`. A value is *chosen* once a majority has voted for it in one view.
//! 3. The leader sends `Renew`. A server that answers with `Grant` promises nobody else for a while. With the grants of a majority
//!    the leader holds a *lease*, and may answer reads alone.
//!
//! None of that is in this file. It is in [`Replica`], the code that the cluster runs. A replica does no I/O: it takes an input and
//! the time, and returns effects. This file is the world around it, and the two claims about it.
//!
//! # The bounds
//!
//! There are three servers. Two of them stand for leader, one after the other. Each may propose one value, and ask for the lease
//! once. So there are two views and two slots. All share one clock, nobody crashes, and the network loses every message that would not
//! change its receiver. `cargo run -p model -- check` lifts these limits, and needs a far longer model to stay fast.

use std::collections::BTreeSet;
use std::fmt::{self, Debug};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::process::ExitCode;
use std::sync::Arc;

use spec::{
    Command, Config, Durable, Effect, Effects, Grant, Input, LocalTime, Message, Paxos, Record, Replica,
    Role, Rules, ServerId, SessionId, Slot, Span, Timer, Update, View,
};
use stateright::{Checker, HasDiscoveries, Model, Property};

const SERVERS: u8 = 3;
const CANDIDATES: usize = 2;
const LEASE: Span = Span(1);
const END_OF_TIME: LocalTime = LocalTime(1);

// The state

#[derive(Clone, PartialEq, Hash, Debug)]
struct State {
    servers: Vec<Shared<Server>>,
    network: Vec<Shared<Envelope>>,
    now: LocalTime,
}

#[derive(Clone, PartialEq, Hash, Debug)]
struct Server {
    replica: Replica<u8, Protocol>,
    /// Every vote that it has cast. The replica keeps only the last for each slot.
    votes: BTreeSet<Vote>,
    views_attempted: u8,
    has_proposed: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
struct Vote {
    slot: Slot,
    view: View,
    /// `None` is the no-op with which a new leader fills a gap.
    value: Option<u8>,
}

#[derive(Clone, PartialEq, Hash, Debug)]
struct Envelope {
    from: ServerId,
    to: ServerId,
    message: Message<u8>,
}

// The claims

impl State {
    /// The votes that a majority has cast, whether or not any server knows that.
    fn chosen(&self) -> Vec<Vote> {
        let voters = |vote: &Vote| self.servers.iter().filter(|server| server.votes.contains(vote)).count();
        let votes = self.servers.iter().flat_map(|server| &server.votes);
        votes.filter(|vote| 2 * voters(vote) > self.servers.len()).copied().collect()
    }

    /// No slot has two chosen values.
    fn agreement(&self) -> bool {
        let chosen = self.chosen();
        chosen.iter().all(|a| chosen.iter().all(|b| a.slot != b.slot || a.value == b.value))
    }

    /// At most one server holds a lease.
    fn lease_exclusivity(&self) -> bool {
        self.holders(self.now) <= 1
    }

    fn holders(&self, time: LocalTime) -> usize {
        self.servers.iter().filter(|server| server.replica.holds_lease(time)).count()
    }
}

// The steps

#[derive(Clone, PartialEq, Debug)]
enum Action {
    StandForLeader(ServerId),
    SubmitValue(ServerId),
    AskForLease(ServerId),
    Deliver(Shared<Envelope>),
    Tick,
}

impl Model for Protocol {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let server = |id| {
            // With one clock, a grant need last no longer than the lease.
            let config =
                Config { grant_term: LEASE, drift_ppm: 0, ..Config::new(ServerId(id), SERVERS, LEASE) };
            let replica =
                Replica::start(config, *self, Durable::default(), LocalTime(0), &mut Effects::new());
            let replica = replica.expect("the configuration is safe");
            Shared::new(Server { replica, votes: BTreeSet::new(), views_attempted: 0, has_proposed: false })
        };
        vec![State { servers: (0..SERVERS).map(server).collect(), network: Vec::new(), now: LocalTime(0) }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let candidates = &state.servers[..CANDIDATES];
        if let Some(next) = candidates.iter().find(|server| server.views_attempted == 0) {
            actions.push(Action::StandForLeader(next.replica.config().me));
        }
        for server in candidates {
            let id = server.replica.config().me;
            if let Role::Leading(leading) = server.replica.role() {
                if !server.has_proposed {
                    actions.push(Action::SubmitValue(id));
                }
                if leading.lease.requested == 0 {
                    actions.push(Action::AskForLease(id));
                }
            }
        }
        actions.extend(state.network.iter().cloned().map(Action::Deliver));
        if state.now < END_OF_TIME {
            actions.push(Action::Tick);
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::StandForLeader(id) => next.step(id, Input::Campaign),
            Action::SubmitValue(id) => {
                // Each leader's client submits that server's number. Sessions matter only once a value is applied.
                let update = Update { session: SessionId(Slot(id.0.into())), sequence: 1, value: id.0 };
                next.step(id, Input::Submit(Command::Update(update)));
            }
            Action::AskForLease(id) => next.step(id, Input::Timeout(Timer::Renew)),
            Action::Deliver(sent) => next.step(sent.to, sent.input()),
            Action::Tick => next.now = next.now + LEASE,
        }
        Some(next)
    }

    /// A leader that hears of a higher view while it holds the lease attempts another view by itself.
    fn within_boundary(&self, state: &State) -> bool {
        state.servers.iter().all(|server| server.views_attempted <= 1)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("agreement", |_, state: &State| state.agreement()),
            Property::always("lease exclusivity", |_, state: &State| state.lease_exclusivity()),
            // Both would also hold if nothing ever happened. These show that something does.
            Property::sometimes("two views choose values in two slots", |_, state: &State| {
                let chosen = state.chosen();
                chosen.iter().any(|a| chosen.iter().any(|b| a.slot != b.slot && a.view != b.view))
            }),
            Property::sometimes("one lease has ended, and another server holds one", |_, state: &State| {
                state.holders(LocalTime(0)) == 2 && state.holders(state.now) == 1
            }),
        ]
    }
}

impl State {
    /// Gives one input to a server's real handlers, and carries out their effects.
    fn step(&mut self, id: ServerId, input: Input<u8>) {
        let mut server = Server::clone(&self.servers[usize::from(id.0)]);
        server.has_proposed |= matches!(input, Input::Submit(_));
        let (mut inputs, mut effects) = (vec![input], Effects::new());
        while let Some(input) = inputs.pop() {
            server.replica.step(input, self.now, &mut effects);
            for effect in effects.drain() {
                match effect {
                    Effect::Send { to, message, .. } if to == id => {
                        inputs.push(Input::Receive { from: id, incarnation: 0, message });
                    }
                    Effect::Send { to, message, .. } => self.send(Envelope { from: id, to, message }),
                    Effect::Persist(Record::Vote { view, slot, command }) => {
                        let value =
                            if let Command::Update(update) = command { Some(update.value) } else { None };
                        server.votes.insert(Vote { slot, view, value });
                    }
                    Effect::Persist(Record::Attempt(_)) => server.views_attempted += 1,
                    // Nobody crashes, so no disk is needed. Timers are actions, and no client waits for its answer.
                    _ => {}
                }
            }
        }
        self.servers[usize::from(id.0)] = Shared::new(server);
        self.network.retain(|sent| sent.to != id || sent.can_change_one_of(&self.servers));
    }
}

// The network

impl State {
    /// The network is a set. Any message in it may arrive next, so they can be late and out of order, and one that never arrives is lost.
    fn send(&mut self, envelope: Envelope) {
        let sent = Shared::new(envelope);
        if let Err(place) = self.network.binary_search_by_key(&sent.hash, |other| other.hash)
            && sent.can_change_one_of(&self.servers)
        {
            self.network.insert(place, sent);
        }
    }
}

impl Envelope {
    fn input(&self) -> Input<u8> {
        Input::Receive { from: self.from, incarnation: 0, message: self.message.clone() }
    }

    /// A message is lost as soon as it would leave its receiver as it is, even with every grant over. The real handler decides that, so
    /// a stale or repeated message still arrives where a wrong rule would act on it. Without this, the states are far too many.
    fn can_change_one_of(&self, servers: &[Shared<Server>]) -> bool {
        let before = &servers[usize::from(self.to.0)].replica;
        let mut after = before.clone();
        after.step(self.input(), END_OF_TIME, &mut Effects::new());
        after != *before
    }
}

// The bug

/// The rules that the servers follow. Each safety decision of [`Replica`] is a method of [`Rules`], and can be replaced.
#[derive(Clone, Copy, PartialEq, Hash, Debug)]
enum Protocol {
    Correct,
    /// A server promises a new leader while its grant to the old one still runs.
    IgnoresGrants,
}

impl Rules for Protocol {
    fn may_promise(&self, promised: View, grant: Option<Grant>, view: View, now: LocalTime) -> bool {
        match self {
            Self::Correct => Paxos.may_promise(promised, grant, view, now),
            Self::IgnoresGrants => view >= promised,
        }
    }
}

// Running it

fn main() -> ExitCode {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] => check(Protocol::Correct),
        ["bug"] => check(Protocol::IgnoresGrants),
        ["explore"] => explore("127.0.0.1:3000"),
        ["explore", address] => explore(address),
        _ => {
            eprintln!("usage: paxos [bug | explore [ADDRESS]]");
            ExitCode::from(2)
        }
    }
}

fn search(protocol: Protocol) -> impl Checker<Protocol> {
    // One thread finds the same short run each time.
    let threads = if protocol == Protocol::Correct { 2 } else { 1 };
    protocol.checker().threads(threads).finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join()
}

fn check(protocol: Protocol) -> ExitCode {
    println!("Checking {SERVERS} servers with {CANDIDATES} views, {CANDIDATES} slots and a lease …");
    let checker = search(protocol);
    for claim in ["agreement", "lease exclusivity"] {
        if let Some(run) = checker.discovery(claim) {
            println!("This run violates {claim}:");
            (1..).zip(run.into_actions()).for_each(|(number, action)| println!("{number:3}. {action:?}"));
            return ExitCode::from(10);
        }
    }
    checker.assert_properties();
    println!(
        "Agreement and lease exclusivity hold in all {} reachable states.",
        checker.unique_state_count()
    );
    ExitCode::SUCCESS
}

fn explore(address: &str) -> ExitCode {
    let protocol = Protocol::IgnoresGrants;
    let run = search(protocol).assert_any_discovery("lease exclusivity");
    match std::net::TcpListener::bind(address).and_then(|free| free.local_addr()) {
        Ok(address) => {
            println!("Two servers hold a lease at http://{address}/#/steps/{}", run.encode(&protocol));
            println!("Click 'Run to completion' there for stateright's verdicts. Ctrl-C ends the server.");
            protocol.checker().serve(address);
        }
        Err(error) => eprintln!("cannot listen on {address}: {error}. Name another address after `explore`"),
    }
    ExitCode::FAILURE
}

/// A value that many states share, and that is hashed only once. This is for speed alone.
#[derive(Clone, PartialEq)]
struct Shared<T> {
    hash: u64,
    value: Arc<T>,
}

impl<T: Hash> Shared<T> {
    fn new(value: T) -> Self {
        let mut hasher = DefaultHasher::new();
        value.hash(&mut hasher);
        Self { hash: hasher.finish(), value: Arc::new(value) }
    }
}

impl<T> Hash for Shared<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(self.hash);
    }
}

impl<T> std::ops::Deref for Shared<T> {
    type Target = T;
    fn deref(&self) -> &T {
        &self.value
    }
}

/// On one line, also in the Explorer.
impl<T: Debug> Debug for Shared<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.value)
    }
}
