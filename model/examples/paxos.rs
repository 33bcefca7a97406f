//! Paxos with views, leases and a multi-slot history, as a [stateright](https://www.stateright.rs) model.
//!
//! ```text
//! cargo run -p model --example paxos               # check every state within the bounds
//! cargo run -p model --example paxos -- bug        # the same with one rule replaced: `MyRules`, below
//! cargo run -p model --example paxos -- explore    # see that counterexample in stateright's Explorer
//! ```
//! Servers agree on one value for each *slot* of a log. A *view* is one server's term as leader, and views are ordered.
//!
//! 1. A candidate picks a new view and sends `Prepare`. A server that answers with `Promise` reports its votes, and will
//!    vote in no lower view. With the promises of a majority, the candidate leads.
//! 2. The leader sends `Propose` for a slot: with the reported value of the highest view, or else with a client's. A
//!    server votes, and answers with `Accept`. A value is *chosen* once a majority has voted for it in one view.
//! 3. The leader sends `Renew`. A server that answers with `Grant` promises nobody else for a while. With the grants of
//!    a majority the leader holds a *lease*, and may answer reads alone.
//!
//! None of that is in this file. It is in [`Replica`], the code that the cluster runs. A replica does no I/O: it takes
//! an input and the time, and returns effects. This file is the world around three replicas, and two claims about them.
//! It needs only `spec` and `stateright`, so a copy in a crate of your own can check your rules.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash, Hasher};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, RwLock};
use std::{fmt, io, io::Write, process::exit, thread, time::Duration};

use spec::*;
use stateright::{Checker, HasDiscoveries, Model, Property};

/// Each safety decision of [`Replica`] is a method of [`Rules`], and can be replaced.
#[derive(Clone, Copy, PartialEq, Hash)]
struct MyRules;

impl Rules for MyRules {
    /// A bug: the server promises a new leader while its grant to the old leader still runs.
    fn may_promise(&self, promised: View, _: Option<Grant>, view: View, _: LocalTime) -> bool {
        view >= promised
    }
}

pub(crate) trait Protocol: Rules + Copy + PartialEq + Hash + Send + Sync + 'static {
    /// The real handlers. A test replaces this method, to plant bugs that are in no rule.
    fn handle(replica: &mut Replica<u8, Self>, input: Input<u8>, now: LocalTime) -> Vec<Effect<u8>> {
        let mut effects = Effects::new();
        replica.step(input, now, &mut effects);
        effects.drain().collect()
    }
}
impl Protocol for Paxos {}
impl Protocol for MyRules {}

/// How much may happen in one run, at all servers together. A lease lasts two ticks of the clock.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Bounds {
    pub(crate) views: usize,
    pub(crate) values: u8,
    pub(crate) slots: u8,
    pub(crate) requests: u8,
    pub(crate) ticks: i64,
}

/// Two values and a lease in one search make millions of states. `cargo run -p model -- check` has that search.
pub(crate) const SEARCHES: [Bounds; 3] = [
    Bounds { views: 2, values: 0, slots: 0, requests: 3, ticks: 3 },
    Bounds { views: 3, values: 2, slots: 1, requests: 0, ticks: 0 },
    Bounds { views: 2, values: 2, slots: 2, requests: 0, ticks: 0 },
];

const ASSUMPTIONS: &str = "No state has both a value and a lease, which lasts 2 ticks.
Of 3 servers, server 0 stands for leader first, and then server 0 or 1. Only leaders get values.
Any message may arrive at any later time, repeatedly or never; a server's own also arrive at once.
All share one clock, nobody crashes, and no timer fires but that of the lease.";

#[derive(Clone, PartialEq, Hash)]
pub(crate) struct State<R> {
    pub(crate) servers: [Node<R>; 3],
    pub(crate) now: LocalTime,
}

#[derive(Clone, PartialEq, Hash)]
pub(crate) struct Server<R> {
    pub(crate) replica: Replica<u8, R>,
    /// Every vote that the server has cast. The replica keeps only the last for each slot.
    pub(crate) votes: BTreeSet<Vote>,
    /// The network: the delivery of every message that the server has sent. None is ever removed.
    sent: Vec<Shared<Action>>,
    views: BTreeSet<View>,
    values: u8,
    requests: u8,
}

type Node<R> = Shared<Server<R>>;
/// The value `None` is the no-op with which a new leader fills a gap.
type Vote = (Slot, Option<u8>, View);

fn value(command: &Command<u8>) -> Option<u8> {
    if let Command::Update(update) = command { Some(update.value) } else { None }
}

#[derive(Clone, PartialEq, Hash)]
pub(crate) enum Action {
    Give(ServerId, Input<u8>),
    Tick,
}

pub(crate) const CLAIMS: [&str; 2] = ["agreement", "lease exclusivity"];

impl<R: Protocol> State<R> {
    fn votes(&self) -> impl Iterator<Item = &Vote> {
        self.servers.iter().flat_map(|server| &server.votes)
    }

    /// The votes that a quorum has cast, whether or not any server knows that.
    fn chosen(&self) -> BTreeSet<Vote> {
        let (rules, epoch) = (self.servers[0].replica.rules(), self.servers[0].replica.epoch());
        let voters = |vote| (0..3).filter(move |&id| self.servers[usize::from(id)].votes.contains(vote));
        let is_quorum = |voters| rules.is_quorum(&epoch.membership, Phase::Two, voters);
        self.votes().filter(|&vote| is_quorum(voters(vote).map(ServerId).collect())).copied().collect()
    }

    /// No slot has two chosen values, and a server commits only what is chosen.
    fn agreement(&self) -> bool {
        let chosen = self.chosen();
        let is_chosen = |slot, value| chosen.iter().any(|vote| (vote.0, vote.1) == (slot, value));
        let mut entries = self.servers.iter().flat_map(|server| server.replica.history().above(Slot::NONE));
        chosen.iter().all(|a| chosen.iter().all(|b| a.0 != b.0 || a.1 == b.1))
            && entries.all(|(slot, entry)| !entry.committed || is_chosen(slot, value(&entry.command)))
    }

    fn holders(&self, time: LocalTime) -> usize {
        self.servers.iter().filter(|server| server.replica.holds_lease(time)).count()
    }
}

pub(crate) struct World<R> {
    rules: R,
    bounds: Bounds,
    /// Whether `actions` uses its one reduction.
    reduces: bool,
    /// The results of `step`, by the hash of its arguments. This is for speed alone.
    steps: RwLock<HashMap<u64, (Node<R>, bool)>>,
}

impl<R: Protocol> Model for World<R> {
    type State = State<R>;
    type Action = Shared<Action>;

    fn init_states(&self) -> Vec<State<R>> {
        let server = |id| {
            // With one clock, a grant need last no longer than the lease.
            let config = Config { drift_ppm: 0, ..Config::new(ServerId(id), 3, Span(2)) };
            let (disk, (votes, sent, views)) = (Durable::default(), Default::default());
            let replica = Replica::start(config, self.rules, disk, LocalTime(0), &mut Effects::new());
            Shared::new(Server { replica: replica.unwrap(), votes, sent, views, values: 0, requests: 0 })
        };
        vec![State { servers: [0, 1, 2].map(server), now: LocalTime(0) }]
    }

    fn actions(&self, state: &State<R>, actions: &mut Vec<Shared<Action>>) {
        for delivery in state.servers.iter().flat_map(|server| &server.sent) {
            let Action::Give(id, _) = **delivery else { continue };
            let before = &state.servers[usize::from(id.0)];
            match self.step(before, delivery, state.now) {
                (after, _) if after.hash == before.hash => {}
                // The reduction: whatever the handlers are, a delivery that only draws answers can go first, because
                // it changes no replica, and more messages in the network take no action away.
                (_, true) if self.reduces => return *actions = vec![delivery.clone()],
                _ => actions.push(delivery.clone()),
            }
        }
        let [first, second, _] = &state.servers;
        let (views, values) = (first.views.len() + second.views.len(), first.values + second.values);
        for (id, server) in [(0, first), (1, second)] {
            let mut give = |input| actions.push(Shared::new(Action::Give(ServerId(id), input)));
            let next = if let Role::Leading(it) = server.replica.role() { Some(it.next) } else { None };
            if views < self.bounds.views && (id == 0 || views > 0) {
                give(Input::Campaign);
            }
            if next.is_some_and(|slot| slot.0 <= self.bounds.slots.into()) && values < self.bounds.values {
                // Each value has a client of its own. Sessions matter only once a value is applied.
                let update = Update { session: SessionId(Slot(values.into())), sequence: 1, value: values };
                give(Input::Submit(Command::Update(update)));
            }
            if next.is_some() && first.requests + second.requests < self.bounds.requests {
                give(Input::Timeout(Timer::Renew));
            }
        }
        actions.extend((state.now.0 < self.bounds.ticks).then(|| Shared::new(Action::Tick)));
    }

    fn next_state(&self, state: &State<R>, action: Shared<Action>) -> Option<State<R>> {
        let mut next = state.clone();
        let Action::Give(id, _) = *action else { return Some(State { now: state.now + Span(1), ..next }) };
        let server = &mut next.servers[usize::from(id.0)];
        *server = self.step(server, &action, state.now).0;
        // A lease holder that hears of a higher view attempts another view by itself.
        let views: usize = next.servers.iter().map(|server| server.views.len()).sum();
        (views <= self.bounds.views).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(CLAIMS[0], |_, state: &State<R>| state.agreement()),
            Property::always(CLAIMS[1], |_, state: &State<R>| state.holders(state.now) <= 1),
            // Both would also hold if nothing ever happened. So each search must reach its own hard case.
            Property::sometimes("a hard case", |world: &Self, state: &State<R>| match world.bounds.slots {
                // The lease has moved: one that has run out by now still counts at the time 0.
                0 => state.holders(LocalTime(0)) == 2 && state.holders(state.now) == 1,
                // A later view has chosen one value, although there is a vote for the other.
                1 => state.chosen().iter().any(|c| state.votes().any(|a| a.1 != c.1 && a.2 < c.2)),
                _ => state.chosen().iter().any(|a| state.chosen().iter().any(|b| a.0 != b.0 && a.2 != b.2)),
            }),
        ]
    }
}

impl<R: Protocol> World<R> {
    pub(crate) fn new(rules: R, bounds: Bounds, reduces: bool) -> Self {
        Self { rules, bounds, reduces, steps: RwLock::default() }
    }

    /// Has stateright's checker visit every state, or stop at a violation.
    pub(crate) fn search(self) -> impl Checker<Self> {
        let threads = thread::available_parallelism().map_or(1, usize::from);
        self.checker().threads(threads).finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join()
    }

    /// Gives one input to a server's handlers, and carries out their effects. Also says if it has only sent.
    fn step(&self, was: &Node<R>, action: &Shared<Action>, now: LocalTime) -> (Node<R>, bool) {
        let key = was.hash ^ action.hash.rotate_left(1) ^ now.0.cast_unsigned();
        if let Some(known) = self.steps.read().expect("no panic").get(&key) {
            return known.clone();
        }
        let Action::Give(me, input) = Action::clone(action) else { unreachable!("no server gets a tick") };
        let mut server = Server::clone(was);
        server.values += u8::from(matches!(input, Input::Submit(_)));
        server.requests += u8::from(input == Input::Timeout(Timer::Renew));
        let mut inputs = VecDeque::from([input]);
        while let Some(input) = inputs.pop_front() {
            for effect in R::handle(&mut server.replica, input, now) {
                match effect {
                    Effect::Send { to, message, .. } => {
                        let input = Input::Receive { from: me, incarnation: 0, message };
                        let new = Shared::new(Action::Give(to, input.clone()));
                        if let Err(place) = server.sent.binary_search_by_key(&new.hash, |sent| sent.hash) {
                            server.sent.insert(place, new);
                            inputs.extend((to == me).then_some(input));
                        }
                    }
                    Effect::Persist(Record::Vote { view, slot, command }) => {
                        server.votes.insert((slot, value(&command), view));
                    }
                    Effect::Persist(Record::Attempt(view)) => _ = server.views.insert(view),
                    // Nobody crashes, so no disk is needed. Timers are actions, and no client waits for its answer.
                    _ => {}
                }
            }
        }
        let only_sent = Server { sent: was.sent.clone(), ..server.clone() } == **was;
        self.steps.write().expect("no panic").entry(key).or_insert((Shared::new(server), only_sent)).clone()
    }
}

fn main() {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let (found, address) = match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] => exit(check(Paxos).map_or(0, Counterexample::tell)),
        ["bug"] => exit(check(MyRules).map_or(0, Counterexample::tell)),
        ["explore"] => (check(MyRules), "127.0.0.1:3000"),
        ["explore", address] => (check(MyRules), address),
        _ => fail(2, "usage: paxos [bug | explore [ADDRESS]]"),
    };
    if let Some(Err(error)) = found.map(|found| explore(found, address)) {
        fail(1, &format!("cannot listen on {address}: {error}. Name another address after `explore`"));
    }
}

fn fail(code: i32, message: &str) -> ! {
    eprintln!("{message}");
    exit(code)
}

fn check<R: Protocol>(rules: R) -> Option<Counterexample<R>> {
    let mut verdict = String::from("Agreement and lease exclusivity hold in every state of these searches:");
    let mut is_vacuous = false;
    for bounds in SEARCHES {
        eprintln!("Searching {bounds:?} …");
        let (checker, world) = (World::new(rules, bounds, true).search(), World::new(rules, bounds, false));
        if let Some((claim, path)) = CLAIMS.into_iter().find_map(|it| Some((it, checker.discovery(it)?))) {
            return Some(Counterexample { world, claim, run: path.into_actions() }.shortened());
        }
        verdict += &format!("\n  {bounds:?}: {} states", checker.unique_state_count());
        is_vacuous |= checker.discoveries().is_empty();
    }
    println!("{verdict}\n{ASSUMPTIONS}");
    is_vacuous.then(|| fail(12, "That may be vacuous: one of the searches never reaches its hard case."))
}

// The model ends here. What follows shows a counterexample.

struct Counterexample<R> {
    world: World<R>,
    claim: &'static str,
    run: Vec<Shared<Action>>,
}

impl<R: Protocol> Counterexample<R> {
    fn is_violated(&self, state: &State<R>) -> bool {
        !(self.world.property(self.claim).condition)(&self.world, state)
    }

    /// The first state of a run that violates the claim, if the run is possible so far.
    fn violation(&self, run: &[Shared<Action>]) -> Option<State<R>> {
        let mut states = run.iter().scan(self.world.init_states().remove(0), |state, action| {
            *state = self.world.next_steps(state).into_iter().find(|step| step.0 == *action)?.1;
            Some(state.clone())
        });
        states.find(|state| self.is_violated(state))
    }

    /// Leaves out each step that the violation does not need.
    fn shortened(mut self) -> Self {
        let without = |found: &Self, at| found.violation(&[&found.run[..at], &found.run[at + 1..]].concat());
        while let Some(at) = (0..self.run.len()).rfind(|&at| without(&self, at).is_some()) {
            self.run.remove(at);
        }
        self
    }

    /// Prints the run and its last state. Returns the exit code.
    fn tell(self) -> i32 {
        println!("This run violates {}:", self.claim);
        (1..).zip(&self.run).for_each(|(number, action)| println!("{number:3}. {}", **action));
        self.violation(&self.run).inspect(|state| print!("{state:?}"));
        10
    }
}

/// The world as the Explorer gets it. That page says "Safety holds" of every state off the one run that its own search
/// has found. So its search is kept to our run, and a step to another violation is named, but cannot be taken.
impl<R: Protocol> Model for Counterexample<R> {
    /// With the number of steps taken, as long as they are those of the run.
    type State = (Option<usize>, State<R>);
    type Action = (String, Option<Self::State>);

    fn init_states(&self) -> Vec<Self::State> {
        vec![(Some(0), self.world.init_states().remove(0))]
    }
    fn actions(&self, (taken, state): &Self::State, actions: &mut Vec<Self::Action>) {
        for (action, next) in self.world.next_steps(state) {
            let taken = taken.filter(|&taken| self.run.get(taken) == Some(&action)).map(|taken| taken + 1);
            let note = self.is_violated(&next).then(|| format!(" (then {} is violated)", self.claim));
            let next = (taken.is_some() || note.is_none()).then_some((taken, next));
            actions.push((action.to_string() + &note.unwrap_or_default(), next));
        }
    }
    fn next_state(&self, _: &Self::State, (_, next): Self::Action) -> Option<Self::State> {
        next
    }
    fn within_boundary(&self, (taken, _): &Self::State) -> bool {
        taken.is_some()
    }
    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always(self.claim, |found: &Self, (_, state)| !found.is_violated(state))]
    }
    fn format_action(&self, (words, _): &Self::Action) -> String {
        words.clone()
    }
    fn format_step(&self, _: &Self::State, (_, next): Self::Action) -> Option<String> {
        next.map(|(_, state)| format!("{state:?}"))
    }
}

fn explore<R: Protocol>(found: Counterexample<R>, address: &str) -> io::Result<()> {
    let address = TcpListener::bind(address)?.local_addr()?;
    std::env::set_current_dir("/")?; // stateright would serve the files of a folder `ui` in this directory.
    let ask = move |request: &str| {
        let mut connection = TcpStream::connect(address).ok()?;
        write!(connection, "{request} HTTP/1.0\r\n\r\n").and_then(|()| io::read_to_string(connection)).ok()
    };
    // The Explorer's search starts only when it is asked to. Its status then has the way to the violation.
    let link = move || {
        thread::sleep(Duration::from_millis(50));
        let status = ask("POST /.runtocompletion").and(ask("GET /.status"))?;
        let run = status.split('"').find(|text| text.starts_with("0/"))?;
        Some(format!("See that run at http://{address}/#/steps/{run} until you press Ctrl-C."))
    };
    thread::spawn(move || std::iter::repeat_with(link).flatten().take(1).for_each(|link| println!("{link}")));
    found.checker().serve(address);
    Ok(())
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self::Give(id, input) = self else { return write!(f, "The clock ticks") };
        match input {
            Input::Campaign => write!(f, "Server {id} stands for leader"),
            Input::Submit(command) => write!(f, "A client gives value {command} to server {id}"),
            Input::Receive { from, message, .. } => write!(f, "Server {id} gets {from}'s {}", words(message)),
            _ => write!(f, "Server {id} asks for the lease"),
        }
    }
}

fn words(message: &Message<u8>) -> String {
    match message {
        Message::Prepare { view, .. } => format!("Prepare: view {view}"),
        Message::Promise { view, reports, .. } => format!("Promise: view {view}, votes {}", reports.len()),
        Message::Propose { view, slot, command: c, .. } => format!("Propose: view {view}, slot {slot} = {c}"),
        Message::Commit { first, commands } => format!("Commit: slot {first} on, values {}", commands.len()),
        Message::CatchUp { first, .. } => format!("CatchUp: slot {first} on"),
        other => format!("{other:?}").replace(':', "").replace(" {", ":").replace(" }", "").replace('_', " "),
    }
}

impl<R: Protocol> fmt::Debug for State<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (slot, value, view) in self.chosen() {
            let value = value.map_or("no-op".into(), |value| value.to_string());
            writeln!(f, "Chosen for slot {slot} in view {view}: {value}")?;
        }
        for (id, Server { replica, .. }) in self.servers.iter().map(|server| &**server).enumerate() {
            let lease = if replica.holds_lease(self.now) { " HOLDS A LEASE" } else { "" };
            writeln!(f, "Server {id}{lease}: {replica:?}")?;
        }
        writeln!(f, "The time is {}. A history lists slot=value@view, with ! if committed.", self.now.0)
    }
}

/// A value that many states share, and that is hashed only once. This is for speed alone.
#[derive(Clone, PartialEq)]
pub(crate) struct Shared<T> {
    hash: u64,
    value: Arc<T>,
}

impl<T: Hash> Shared<T> {
    fn new(value: T) -> Self {
        Self { hash: BuildHasherDefault::<DefaultHasher>::new().hash_one(&value), value: Arc::new(value) }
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
