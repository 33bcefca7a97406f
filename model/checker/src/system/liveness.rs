//! Recoverability: whether the system makes progress from a state once all faults stop.
//!
//! Starting from a reachable state, messages in flight are dropped, pending writes complete, crashes and losses stop, and the
//! scope's bounds are lifted. The same handlers then run under one fixed fair schedule: all clocks run at the same rate,
//! messages arrive in order after one time unit, and each armed timer fires after its minimum delay plus a per-server share
//! of its spread. Clients do not retry. By a deadline, one server must lead with no pending work (and hold the lease, if
//! leases are on), all must have applied the chosen values, and no client may be waiting. A new request must then be served
//! too.
//!
//! A scope may also require this under one permanent [`Network`] fault: a server is gone, cannot receive or cannot send, or a
//! link is cut one way. Each fault has its own schedule. The affected server and its clients are exempt; the others form a
//! quorum connected in both directions, and must meet all requirements. While a server is gone, no other may stand on the pre-vote of
//! one that is more than a window ahead of it: it would lead, and answer nobody until it had caught up.
//!
//! Checking one schedule shows that no reachable state is wedged; it does not prove liveness.

mod network;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Mutex, RwLock};

use foldhash::{HashMap, HashSet};
use spec::{Message, Role, ServerId, Slot, Span, Timer};

use crate::scope::{SERVERS_MAX, Scope, Value};
use crate::state::intern::{Interner, Memo, Wide, wide_hash};
use crate::state::{Choice, MessageRef, NodeRef};
use crate::step::{Input, Local, Stepper, timer_bit};
use crate::variants::Variant;

pub use network::Network;

/// The deadline, in clock units: several elections and renewals, but fewer renewals than a stalled leader waits before it
/// tries something else.
const TIME_MAX: i64 = 200;

/// The delay of every message.
const LATENCY: i64 = 1;

/// Each timer, with the input that it fires.
const TIMERS: [(Timer, Input); 5] = [
    (Timer::Election, Input::Elect),
    (Timer::Renew, Input::Renew),
    (Timer::Retry, Input::Retry),
    (Timer::Forward, Input::Forward),
    (Timer::CatchUp, Input::CatchUp),
];

/// The requirement that is still unmet at the deadline.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Stuck {
    /// There is no leader that has finished its work (and holds the lease, if leases are on).
    NoLeader,
    /// A client waits for its answer.
    Waiting(ServerId),
    /// A server has not applied what another has.
    Behind(ServerId),
    /// A server with a damaged disk has not rejoined.
    MayNotVote(ServerId),
    /// A chosen value was lost, or never applied.
    Lost(Slot),
    /// The servers settled, but a new request was not served.
    NoProgress,
    /// A server stood for election with the pre-vote of one that is more than a window ahead of it.
    LaggingCandidate(ServerId),
}

impl std::fmt::Display for Stuck {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::NoLeader => write!(f, "no server leads with nothing left to finish"),
            Self::Waiting(server) => write!(f, "a client of server {server} still waits for its answer"),
            Self::Behind(server) => write!(f, "server {server} has not applied what others have"),
            Self::MayNotVote(server) => write!(f, "server {server} still lacks what its disk lost"),
            Self::Lost(slot) => write!(f, "what was chosen in slot {slot} is not applied everywhere"),
            Self::NoProgress => write!(f, "a new request is not served"),
            Self::LaggingCandidate(server) => {
                write!(
                    f,
                    "server {server} stands for election, though it lags far behind one that could answer at once"
                )
            }
        }
    }
}

/// A failure to recover, and the network condition under which it occurred.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Amiss {
    pub stuck: Stuck,
    pub network: Network,
}

impl std::fmt::Display for Amiss {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.network {
            Network::Whole => self.stuck.fmt(f),
            network => write!(f, "{}, if {network}", self.stuck),
        }
    }
}

/// The committed state at the end of a run.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Settled {
    /// Slots up to here are in a snapshot, which retains only their updates.
    base: Slot,
    /// The values by slot.
    values: BTreeMap<Slot, Choice>,
}

impl Settled {
    /// Whether a chosen value is present.
    fn holds(&self, slot: Slot, value: Choice) -> bool {
        let forgotten = slot <= self.base && !matches!(value, Choice::Update(_));
        // An update decided more than once appears only once in the snapshot.
        let mut snapshot = self.values.range(..=slot.min(self.base));
        forgotten || self.values.get(&slot) == Some(&value) || snapshot.any(|(_, held)| *held == value)
    }
}

/// The servers required to recover: all except the one, if any, that a fault exempts.
#[derive(Clone, Copy)]
struct Asked {
    but: Option<ServerId>,
}

/// A run's final history, or why it did not settle.
type End = Result<&'static Settled, Stuck>;

/// The servers at the start of a schedule, by their indices.
type Key = [usize; SERVERS_MAX];

/// A schedule that is known to succeed from some moment on.
#[derive(Clone, Copy)]
struct Success {
    /// How long it takes from there until the servers have settled.
    takes: i64,
    settled: &'static Settled,
}

/// Checks recoverability for the states of one scope.
pub struct Liveness {
    scope: Scope,
    stepper: Stepper,
    steps: Memo<Local>,
    fresh: Memo<NodeRef>,
    /// The network condition of each schedule.
    networks: Vec<Network>,
    /// Cached results for a state's servers: one per schedule, up to the first failure.
    known: Mutex<HashMap<Key, &'static [End]>>,
    /// The few distinct results, interned.
    ends: Mutex<HashSet<&'static [End]>>,
    histories: Interner<Settled>,
    /// Schedules from different states soon run into each other. These are the moments that they passed, by their hashes.
    successes: [RwLock<HashMap<Wide, Success>>; 16],
}

impl Liveness {
    pub fn new(scope: &Scope, variant: Variant) -> Self {
        // The disk keeps up from here on, so a record is durable at once.
        let scope = Scope { flush: false, pre_votes: true, ..scope.clone() };
        let faults = scope.one_fault.then(|| Network::with_one_fault(&scope.config(ServerId(0))));
        Self {
            stepper: Stepper::new(scope.clone(), variant, true),
            steps: Memo::default(),
            fresh: Memo::default(),
            networks: [Network::Whole].into_iter().chain(faults.into_iter().flatten()).collect(),
            scope,
            known: Mutex::default(),
            ends: Mutex::default(),
            histories: Interner::default(),
            successes: Default::default(),
        }
    }

    fn step(&self, node: NodeRef, input: Input) -> &'static Local {
        self.steps.get(node, input.code(), || self.stepper.step(node, input).0)
    }

    /// A hash of all that a schedule reads of a server.
    pub(crate) fn summary(&self, node: NodeRef) -> u64 {
        self.afresh(node).0.hash
    }

    /// A server at the start of a schedule.
    fn afresh(&self, node: NodeRef) -> NodeRef {
        *self.fresh.get(node, 0, || self.stepper.afresh(&node))
    }

    /// Checks that the servers recover and apply the previously chosen values.
    ///
    /// # Errors
    /// The requirement that is unmet at the deadline.
    pub fn attempt(&self, servers: &[NodeRef], chosen: &BTreeMap<Slot, Choice>) -> Result<(), Amiss> {
        for (ended, &network) in self.ends(servers).iter().zip(&self.networks) {
            let lost =
                |settled: &Settled| chosen.iter().find(|&(&slot, &value)| !self.keeps(settled, slot, value));
            let stuck = match ended {
                Ok(settled) => lost(settled).map(|(&slot, _)| Stuck::Lost(slot)),
                Err(stuck) => Some(*stuck),
            };
            stuck.map_or(Ok(()), |stuck| Err(Amiss { stuck, network }))?;
        }
        Ok(())
    }

    /// Whether a chosen value is present. An update of an evicted session is not applied, so a snapshot keeps no trace of it.
    fn keeps(&self, settled: &Settled, slot: Slot, value: Choice) -> bool {
        let evicted =
            self.scope.sessions_max.map_or(0, |most| self.scope.sessions().saturating_sub(most.into()));
        let refused =
            matches!(value, Choice::Update(value) if self.scope.request(value).0.0 <= Slot(evicted));
        settled.holds(slot, value) || (refused && slot <= settled.base)
    }

    /// The result of each schedule for these servers, up to the first failure.
    fn ends(&self, servers: &[NodeRef]) -> &'static [End] {
        let mut key = [0; SERVERS_MAX];
        for (place, server) in key.iter_mut().zip(servers) {
            *place = self.afresh(*server).0.index;
        }
        let known = self.known.lock().expect("no panics while held").get(&key).copied();
        known.unwrap_or_else(|| {
            let mut ends = Vec::new();
            for &network in &self.networks {
                ends.push(Run::new(self, servers, network).run());
                if ends.last().is_some_and(Result::is_err) {
                    break;
                }
            }
            let ends = self.kept(ends);
            self.known.lock().expect("no panics while held").insert(key, ends);
            ends
        })
    }

    /// A trace of the failing schedule.
    pub fn story(&self, servers: &[NodeRef], amiss: Amiss) -> Vec<Happened> {
        let mut run = Run { story: Some(Vec::new()), ..Run::new(self, servers, amiss.network) };
        _ = run.run();
        run.story.unwrap_or_default()
    }

    fn successes(&self, moment: Wide) -> &RwLock<HashMap<Wide, Success>> {
        &self.successes[usize::from(moment[0].to_le_bytes()[0]) % self.successes.len()]
    }

    fn kept(&self, new: Vec<End>) -> &'static [End] {
        let mut ends = self.ends.lock().expect("no panics while held");
        if let Some(known) = ends.get(&new[..]) {
            return known;
        }
        let new: &'static [End] = Box::leak(new.into());
        ends.insert(new);
        new
    }
}

/// One step in a schedule's trace.
pub struct Happened {
    pub time: i64,
    pub server: ServerId,
    pub input: Input,
    /// The step's result.
    pub local: &'static Local,
}

/// One schedule.
struct Run<'a> {
    liveness: &'a Liveness,
    now: i64,
    network: Network,
    servers: Vec<NodeRef>,
    /// When each timer fires, if it is armed.
    timers: Vec<[Option<i64>; TIMERS.len()]>,
    mail: VecDeque<(i64, MessageRef)>,
    /// The first server that stood although it lags.
    lagging_candidate: Option<ServerId>,
    /// The trace, if requested.
    story: Option<Vec<Happened>>,
}

impl<'a> Run<'a> {
    fn new(liveness: &'a Liveness, servers: &[NodeRef], network: Network) -> Self {
        let mut run = Self {
            liveness,
            now: 0,
            network,
            servers: servers.iter().map(|&server| liveness.afresh(server)).collect(),
            timers: vec![[None; TIMERS.len()]; servers.len()],
            mail: VecDeque::new(),
            lagging_candidate: None,
            story: None,
        };
        let config = liveness.scope.config(ServerId(0));
        for (server, node) in servers.iter().enumerate() {
            for (timer, _) in TIMERS.into_iter().filter(|&(timer, _)| node.armed & timer_bit(timer) != 0) {
                let (after, spread) = match timer {
                    Timer::Election => (config.election_timeout, config.election_spread),
                    Timer::Renew | Timer::Retry | Timer::Forward | Timer::CatchUp => {
                        (Span(LATENCY), Span::ZERO)
                    }
                };
                run.arm(server, timer, after, spread);
            }
        }
        run
    }

    fn run(&mut self) -> End {
        let mut passed = Vec::new();
        let success = loop {
            let stuck = match self.settled() {
                Ok(asked) => break Success { takes: 0, settled: self.serves_again(asked)? },
                Err(stuck) => stuck,
            };
            if self.mail.is_empty() && self.story.is_none() {
                let moment = self.moment();
                let known = self
                    .liveness
                    .successes(moment)
                    .read()
                    .expect("no panics while held")
                    .get(&moment)
                    .copied();
                match known {
                    Some(known) if self.now + known.takes <= TIME_MAX => break known,
                    _ => passed.push((moment, self.now)),
                }
            }
            self.advance(self.next_event().filter(|&next| next <= TIME_MAX).ok_or(stuck)?);
            if let Some(server) = self.lagging_candidate {
                return Err(Stuck::LaggingCandidate(server));
            }
        };
        for (moment, time) in passed {
            let success = Success { takes: self.now - time + success.takes, ..success };
            self.liveness.successes(moment).write().expect("no panics while held").insert(moment, success);
        }
        Ok(success.settled)
    }

    /// A hash of all that decides how the schedule goes on, while no message is in flight.
    fn moment(&self) -> Wide {
        let mut servers = [None; SERVERS_MAX];
        for (at, (server, timers)) in self.servers.iter().zip(&self.timers).enumerate() {
            if self.network != Network::Gone(id(at)) {
                servers[at] =
                    Some((server.0.index, timers.map(|due| due.map_or(i64::MIN, |due| due - self.now))));
            }
        }
        wide_hash(&(self.network, servers))
    }

    /// Checks that servers which have settled serve a new request, and returns what they had settled on. The time that this
    /// takes does not count.
    fn serves_again(&mut self, asked: Asked) -> End {
        let (settled, settled_at) = (self.liveness.histories.intern(self.values(asked)), self.now);
        let past = self.least(asked).replica.applied();
        // An update beyond the scope's: its session was never opened, so it is answered but not applied.
        let request: Value = self.liveness.scope.updates;
        self.story.iter_mut().for_each(Vec::clear);
        // Submit at every server: one that knows no leader turns the client away, and the leader may change meanwhile.
        let network = self.network;
        for at in (0..self.servers.len()).filter(|&at| network.asks_something_of(id(at))) {
            self.happens(at, Input::Submit(request));
        }
        while !self.settled().is_ok_and(|asked| self.least(asked).replica.applied() > past) {
            let next = self.next_event().filter(|&next| next <= settled_at + TIME_MAX);
            self.advance(next.ok_or(Stuck::NoProgress)?);
        }
        self.now = settled_at;
        Ok(&settled.0.value)
    }

    /// When the next message arrives or timer fires.
    fn next_event(&self) -> Option<i64> {
        let mut next = self.mail.front().map_or(i64::MAX, |&(due, _)| due);
        for timers in &self.timers {
            for due in timers {
                next = next.min(due.unwrap_or(i64::MAX));
            }
        }
        (next < i64::MAX).then_some(next)
    }

    /// Advances to `time` and handles the messages and timers that are due.
    fn advance(&mut self, time: i64) {
        while self.now < time {
            const STEP_MAX: i64 = 60;
            let step = (time - self.now).min(STEP_MAX);
            self.now += step;
            if self.liveness.scope.lease.is_some() {
                let tick = Input::Tick(u8::try_from(step).expect("a step is short"));
                for server in &mut self.servers {
                    *server = self.liveness.step(*server, tick).node;
                }
            }
        }
        while let Some((due, message)) = self.mail.pop_front() {
            if due > self.now {
                self.mail.push_front((due, message));
                break;
            }
            if !self.network.delivers(message.from, message.to) {
                continue;
            }
            self.happens(usize::from(message.to.0), Input::Deliver(message));
        }
        for server in 0..self.servers.len() {
            for (place, (_, input)) in TIMERS.into_iter().enumerate() {
                if self.timers[server][place].is_some_and(|due| due <= self.now) {
                    self.timers[server][place] = None;
                    self.happens(server, input);
                }
            }
        }
    }

    /// One input at one server.
    fn happens(&mut self, server: usize, input: Input) {
        let local = self.liveness.step(self.servers[server], input);
        let told = matches!(input, Input::Deliver(_)) || !local.effects.is_empty();
        if let Some(story) = self.story.as_mut().filter(|_| told) {
            story.push(Happened { time: self.now, server: id(server), input, local });
        }
        if self.stands_lagging(server, input, local.node) {
            self.lagging_candidate.get_or_insert(id(server));
        }
        self.servers[server] = local.node;
        self.mail.extend(local.sent.iter().map(|&message| (self.now + LATENCY, message)));
        for &(timer, after, spread) in &local.armed {
            self.arm(server, timer, after, spread);
        }
    }

    /// Whether the input is a pre-vote on which a server stands, from one that is far ahead of it. Where a third server takes part,
    /// the sender may have got ahead since it sent that.
    fn stands_lagging(&self, server: usize, input: Input, after: NodeRef) -> bool {
        let (Network::Gone(_), 3, Input::Deliver(envelope)) = (self.network, self.servers.len(), input)
        else {
            return false;
        };
        matches!(envelope.message, Message::PreVote { .. })
            && after.durable.attempted > self.servers[server].durable.attempted
            && self.servers[usize::from(envelope.from.0)]
                .replica
                .is_far_ahead_of(after.replica.history().committed())
    }

    fn arm(&mut self, server: usize, timer: Timer, after: Span, spread: Span) {
        if self.network == Network::Gone(id(server)) {
            return;
        }
        let place = TIMERS.iter().position(|&(known, _)| known == timer).expect("all are listed");
        let (server_share, servers) =
            (i64::try_from(server).expect("few"), i64::try_from(self.servers.len()).expect("few"));
        // A timer due now fires in the next step, so that time advances.
        let due = self.now + (after.0 + spread.0 * server_share / servers).max(LATENCY);
        let runs = self.timers[server][place].filter(|_| timer == Timer::CatchUp);
        self.timers[server][place] = Some(runs.unwrap_or(due));
    }

    /// The required servers, with their indices.
    fn asked(&self, Asked { but }: Asked) -> impl Iterator<Item = (usize, &NodeRef)> {
        self.servers.iter().enumerate().filter(move |&(at, _)| but != Some(id(at)))
    }

    /// The required server that has applied the fewest slots.
    fn least(&self, asked: Asked) -> &NodeRef {
        let least = self.asked(asked).map(|(_, server)| server).min_by_key(|server| server.replica.applied());
        least.expect("there is a server")
    }

    /// The leader with the highest view among the required servers.
    fn leader(&self, asked: Asked) -> Option<usize> {
        let view = |server: &NodeRef| match server.replica.role() {
            Role::Leading(leading) => Some(leading.view),
            Role::Follower | Role::Preparing(_) => None,
        };
        let leaders = self.asked(asked).filter_map(|(at, server)| Some((view(server)?, at)));
        leaders.max().map(|(_, at)| at)
    }

    /// Whether no required server promised a higher view, and the leader has no pending work and, with leases on, holds one.
    fn finished(&self, asked: Asked, leader: &NodeRef) -> bool {
        let Role::Leading(leading) = leader.replica.role() else { return false };
        let obeyed = self.asked(asked).all(|(_, server)| server.durable.promised <= leading.view);
        obeyed
            && leading.proposals.is_empty()
            && leading.pending.is_empty()
            && leader.replica.history().committed() >= leading.reported
            && (self.liveness.scope.lease.is_none() || leader.holder)
    }

    /// A set of required servers that has settled, or else an unmet requirement.
    fn settled(&self) -> Result<Asked, Stuck> {
        let mut groups = self.network.excused().map(|but| {
            let asked = Asked { but };
            self.amiss(asked).map_or(Ok(asked), Err)
        });
        let first = groups.next().expect("somebody is asked");
        first.or_else(|stuck| groups.find(Result::is_ok).unwrap_or(Err(stuck)))
    }

    /// The first requirement that these servers do not meet yet.
    fn amiss(&self, asked: Asked) -> Option<Stuck> {
        let mut servers = self.asked(asked);
        if let Some((at, _)) = servers.find(|(_, server)| server.replica.waiting().next().is_some()) {
            return Some(Stuck::Waiting(id(at)));
        }
        if let Some((at, _)) = self.asked(asked).find(|(_, server)| server.replica.repairing().is_some()) {
            return Some(Stuck::MayNotVote(id(at)));
        }
        let leader = self.leader(asked).map(|at| self.servers[at]);
        let Some(leader) = leader.filter(|leader| self.finished(asked, leader)) else {
            return Some(Stuck::NoLeader);
        };
        let committed = leader.replica.history().committed();
        let behind = self.asked(asked).find(|(_, server)| {
            server.replica.history().committed() != committed || server.replica.applied() != committed
        });
        behind.map(|(at, _)| Stuck::Behind(id(at)))
    }

    /// The committed values of the required server that has applied the fewest slots.
    fn values(&self, asked: Asked) -> Settled {
        let least = self.least(asked);
        let values = least.facts.committed.iter().copied().collect();
        Settled { base: least.replica.history().base(), values }
    }
}

/// The server at an index.
fn id(at: usize) -> ServerId {
    ServerId(u8::try_from(at).expect("there are few servers"))
}
