//! Real replicas with clocks, disks, timers and links, driven by a queue of events.

use std::collections::BTreeMap;

use foldhash::HashSet;
use serde::{Deserialize, Serialize};
use spec::internal::assertions::{Guard, Violation};
use spec::internal::{checkpoint, timeouts};
use spec::{
    Config, Durable, Effect, Effects, Input, LocalTime, Message, Record, Replica, Role, ServerId, ServerSet,
    Snapshot, Span, Timer, When,
};

use super::event::{Event, FOR_GOOD, Step, continues};
use super::loss::Loss;
use super::setting::{Setting, TERM, up_to};
use super::{After, Describe, Judging};
use crate::scope::Value;
use crate::step::timers::TIMERS;
use crate::step::twin;
use crate::support::random::Random;
use crate::variants::Variant;
use crate::variants::rules::Watched;

/// No run needs a tenth of so many events.
const EVENTS_MAX: u64 = 1_000_000;
/// Nor does any server send itself a tenth of so many messages in one instant.
const OWN_MESSAGES_MAX: u32 = 5_000;
/// A twin is made anew after about so many steps.
const TWIN_STEPS: usize = 16;
/// A twin's clock shows so much more. The model's searches shift the time too.
const TWIN_SHIFT: Span = Span(-4_000_000_007);
/// The longest that a link or a disk takes once the faults are over.
const CALM_LAG: i64 = 4;
const MILLION: i64 = 1_000_000;

/// An event's time, and its number.
pub(crate) type Due = (i64, u64);

/// What a clock shows at time 0, and how many millionths it gains.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Clock {
    pub(super) offset: i64,
    pub(super) drift: i64,
}

/// Links and disks that take exactly so long, and lose nothing. One sync runs at a time, and the next takes all that has come meanwhile.
#[derive(Clone)]
pub(crate) struct Steady {
    /// By server.
    pub(crate) syncs: Vec<i64>,
    pub(crate) latency: i64,
    /// What a value adds to the latency of a proposal or promise.
    pub(crate) transfer: i64,
    /// A server whose links have another latency and transfer time.
    pub(crate) slow: Option<(ServerId, i64, i64)>,
}

impl Steady {
    /// The latency and the transfer time between two servers.
    pub(crate) fn link(&self, from: ServerId, to: ServerId) -> (i64, i64) {
        match self.slow {
            Some((slow, latency, transfer)) if slow == from || slow == to => (latency, transfer),
            _ => (self.latency, self.transfer),
        }
    }
}

#[derive(Clone)]
struct Server {
    replica: Replica<Value, Watched>,
    /// Gets the same inputs.
    twin: Option<Replica<Value, Watched>>,
    /// The written records, and what they amount to.
    log: Vec<Record<Value>>,
    disk: Durable<Value>,
    unwritten: Vec<Record<Value>>,
    /// When the running sync has begun, and how many of those records it writes.
    sync: (i64, usize),
    /// Each message waits for so many of those records.
    held: Vec<(usize, ServerId, Message<Value>)>,
    snapshot: Snapshot,
    timers: [Due; TIMERS.len()],
    /// How far its clock has jumped.
    leapt: i64,
    /// By receiver.
    losses: Vec<Loss>,
    /// Inwards and outwards.
    cut_until: [i64; 2],
    /// How long all messages of the present step take to get here, if they travel together.
    delay: i64,
}

#[derive(Clone)]
pub(crate) struct Cluster<'a> {
    pub(super) setting: &'a Setting,
    pub(crate) random: Random,
    pub(crate) now: i64,
    /// Without it, links and disks take random times.
    pub(crate) steady: Option<Steady>,
    /// Whether disks, timers and links that are not cut take no time, and nothing is lost.
    pub(super) is_instant: bool,
    servers: Vec<Server>,
    pub(super) clocks: Vec<Clock>,
    /// The servers that are down for good.
    pub(super) stopped: ServerSet,
    /// While a script decides what arrives, nothing travels: this has each message that was sent, with its receiver.
    pub(super) posted: Option<HashSet<(ServerId, Input<Value>)>>,
    /// The step that is being taken, which remains if the handlers panic.
    pub(super) unfinished: Option<Step>,
    pub(crate) describe: Option<Describe>,
    /// How many messages servers have sent themselves since the time last changed.
    own_messages: u32,
    queue: BTreeMap<Due, (ServerId, Event)>,
    events: u64,
    /// The longest delay of links and disks that are not timely.
    lag: i64,
    /// The odds against the loss of a message there.
    loses_one_in: usize,
    /// Whether a batch has differed from its single inputs.
    pub(super) has_unequal_batch: bool,
    /// Why a real server would have stopped itself in the latest step.
    pub(super) failed_assertion: Option<Violation>,
    pub(super) broken_guard: Option<Guard>,
}

impl<'a> Cluster<'a> {
    /// New servers, two grant terms before time 0.
    pub(crate) fn new(
        setting: &'a Setting,
        Judging { rules, describe, .. }: Judging<'_>,
        mut random: Random,
    ) -> Self {
        let (config, now) = (&setting.config, -2 * setting.config.grant_term.0);
        let (lag, loses_one_in) = (setting.lag, random.pick(&[5, 10, 100]));
        let server = |me: ServerId| {
            let (own, effects) =
                (Config { me, joins: me.0 >= config.servers, ..config.clone() }, &mut Effects::new());
            let replica = Replica::start(own, Watched(rules), Durable::default(), LocalTime(now), effects);
            Server {
                replica: replica.expect("the setting is valid"),
                log: Vec::new(),
                disk: Durable::default(),
                unwritten: Vec::new(),
                sync: (now, 0),
                held: Vec::new(),
                snapshot: Snapshot::default(),
                timers: Default::default(),
                twin: None,
                delay: 0,
                leapt: 0,
                losses: vec![Loss::default(); setting.servers.into()],
                cut_until: [now; 2],
            }
        };
        let clock = |me: ServerId| {
            let drift_max = if me == setting.leader() { 0 } else { i64::from(config.drift_ppm) };
            Clock {
                offset: random.time_up_to(drift_max),
                drift: up_to(2 * drift_max, &mut random) - drift_max,
            }
        };
        let (servers, clocks) =
            (setting.servers().map(server).collect(), setting.servers().map(clock).collect());
        Self {
            setting,
            random,
            now,
            steady: None,
            is_instant: true,
            servers,
            clocks,
            stopped: ServerSet::EMPTY,
            posted: None,
            unfinished: None,
            describe,
            own_messages: 0,
            queue: BTreeMap::new(),
            events: 0,
            lag,
            loses_one_in,
            has_unequal_batch: false,
            failed_assertion: None,
            broken_guard: None,
        }
    }

    /// Starts all servers at time 0, with their timers. A new server does nothing else at its start.
    pub(crate) fn start(&mut self) {
        self.is_instant = false;
        self.setting.servers().for_each(|server| _ = self.take(0, server, Event::Restart));
    }

    /// From now on links and disks are fast, and only a cut link loses messages.
    pub(super) fn calm_down(&mut self) {
        (self.lag, self.loses_one_in) = (CALM_LAG, usize::MAX);
        self.servers.iter_mut().for_each(|it| it.losses.fill(Loss::default()));
    }

    /// Replaces the lasting loss of a link.
    pub(super) fn lose(&mut self, from: ServerId, to: ServerId, loss: Loss) {
        self.servers[usize::from(from.0)].losses[usize::from(to.0)] = loss;
    }

    /// Loses the messages of a server that are on their way to others.
    pub(crate) fn lose_messages_of(&mut self, server: ServerId) {
        self.queue.retain(|_, (to, event)| {
            *to == server || !matches!(event, Event::Input(Input::Receive { from, .. }) if *from == server)
        });
    }

    pub(super) fn running(&self) -> impl Iterator<Item = ServerId> + use<> {
        self.setting.servers().collect::<ServerSet>().without(self.stopped).iter()
    }

    /// Any running server, but mostly one that takes itself for the leader.
    pub(super) fn likely_leader(&mut self) -> ServerId {
        let leaders = self.running().filter(|&it| matches!(self.replica(it).role(), Role::Leading(_)));
        let favoured: Vec<_> = leaders.flat_map(|it| [it; 8]).chain(self.running()).collect();
        self.random.pick(&favoured)
    }

    pub(crate) fn replica(&self, server: ServerId) -> &Replica<Value, Watched> {
        &self.servers[usize::from(server.0)].replica
    }

    pub(crate) fn is_flushed(&self, server: ServerId) -> bool {
        self.servers[usize::from(server.0)].unwritten.is_empty()
    }

    pub(super) fn leader(&self) -> &Replica<Value, Watched> {
        self.replica(self.setting.leader())
    }

    /// What a server's clock shows at a time of the run.
    pub(super) fn clock(&self, server: ServerId, time: i64) -> LocalTime {
        let Clock { offset, drift } = self.clocks[usize::from(server.0)];
        LocalTime(offset + self.servers[usize::from(server.0)].leapt + time + time * drift / MILLION)
    }

    pub(crate) fn schedule(&mut self, at: i64, server: ServerId, event: Event) -> Due {
        self.events += 1;
        if !self.stopped.contains(server) {
            self.queue.insert((at, self.events), (server, event));
        }
        (at, self.events)
    }

    /// Lets all servers and links stand still for so long, while the clocks run on.
    pub(super) fn pause(&mut self, span: i64) {
        self.now += span;
        for ((at, number), event) in std::mem::take(&mut self.queue) {
            self.queue.insert((at + span, number), event);
        }
        for server in &mut self.servers {
            server
                .timers
                .iter_mut()
                .map(|(at, _)| at)
                .chain(&mut server.cut_until)
                .for_each(|at| *at += span);
        }
    }

    /// Lets none of a server's running timers fire before this time. A leader then does not notice that it is cut off.
    pub(super) fn delay_timers(&mut self, server: ServerId, until: i64) {
        for due in &mut self.servers[usize::from(server.0)].timers {
            if let Some(timeout) = self.queue.remove(due) {
                due.0 = due.0.max(until);
                self.queue.insert(*due, timeout);
            }
        }
    }

    /// When the next event is due. An error if the servers never come to rest.
    pub(super) fn next_time(&self) -> Result<Option<i64>, String> {
        if self.own_messages > OWN_MESSAGES_MAX {
            return Err("a server answers itself without end".into());
        } else if self.events > EVENTS_MAX {
            return Err("the servers answer each other without end".into());
        }
        Ok(self.queue.keys().next().map(|&(at, _)| at))
    }

    /// The next event, which stays in the queue.
    pub(super) fn peek(&self) -> Option<(Due, ServerId, &Event)> {
        self.queue.first_key_value().map(|(&due, (server, event))| (due, *server, event))
    }

    /// Lets the next event happen.
    pub(super) fn step(&mut self) -> Option<Step> {
        let ((at, _), (id, event)) = self.queue.pop_first()?;
        (self.own_messages, self.now) = (if at > self.now { 0 } else { self.own_messages }, at.max(self.now));
        let event = self.gather(id, event);
        Some(self.take(self.now, id, event))
    }

    /// Removes the next event, if it is due by then. The caller may [take](Self::take) it, or leave it out.
    pub(crate) fn next_until(&mut self, time: i64) -> Option<(Due, ServerId, Event)> {
        let (due, (id, event)) = self.queue.first_entry().filter(|it| it.key().0 <= time)?.remove_entry();
        self.now = due.0.max(self.now);
        Some((due, id, event))
    }

    /// The messages of a server that are on their way, each with its receiver.
    pub(crate) fn sent_by(&self, sender: ServerId) -> impl Iterator<Item = (ServerId, &Message<Value>)> {
        self.queue.values().filter_map(move |(to, event)| match event {
            Event::Input(Input::Receive { from, message, .. }) if *from == sender => Some((*to, message)),
            _ => None,
        })
    }

    pub(crate) fn arm(&mut self, id: ServerId, timer: Timer, after: Span, spread: Span) -> Due {
        self.queue.remove(&self.servers[usize::from(id.0)].timers[timer as usize]);
        let at = self.within(self.setting.lateness) + after.0 + self.random.time_up_to(spread.0);
        let due = self.schedule(at, id, Event::Input(Input::Timeout(timer)));
        self.servers[usize::from(id.0)].timers[timer as usize] = due;
        due
    }

    /// Lets a leader renew with this patience, in place of a timeout.
    pub(crate) fn renew(&mut self, id: ServerId, patience: Span) -> Step {
        let (mut effects, now) = (Effects::new(), self.clock(id, self.now));
        timeouts::renew(&mut self.servers[usize::from(id.0)].replica, patience, now, &mut effects);
        let effects: Vec<_> = effects.drain().collect();
        effects.iter().for_each(|effect| self.carry_out(id, effect.clone()));
        Step { at: self.now, server: id, event: Event::Input(Input::Timeout(Timer::Renew)), effects }
    }

    /// Lets an event happen that was not scheduled.
    pub(crate) fn take(&mut self, at: i64, id: ServerId, event: Event) -> Step {
        self.now = at;
        let (now, step) = (self.clock(id, at), Step { at, server: id, event, effects: Vec::new() });
        let mut effects = self.give(&step, now);
        let (server, event) = (&mut self.servers[usize::from(id.0)], &step.event);
        match event {
            Event::Input(_) | Event::Batch(_) | Event::Compact => {}
            Event::Cut { until: FOR_GOOD, .. } => {
                self.stopped.insert(id);
                self.queue.retain(|_, (at, _)| *at != id);
            }
            Event::Leap => server.leapt += self.setting.config.grant_term.0,
            Event::Cut { outwards, until } => server.cut_until[usize::from(*outwards)] = *until,
            Event::Flush => {
                let written = std::mem::take(&mut server.sync.1);
                server.log.extend_from_slice(&server.unwritten[..written]);
                server.unwritten.drain(..written).for_each(|record| server.disk.apply(record));
                assert!(
                    !self.setting.compares || server.disk == *server.replica.durable(),
                    "the records that a server has written do not give its durable state"
                );
                server.held.iter_mut().for_each(|(awaited, ..)| *awaited = awaited.saturating_sub(written));
                let released: Vec<_> = server.held.extract_if(.., |(awaited, ..)| *awaited == 0).collect();
                if !server.unwritten.is_empty() {
                    self.begin_sync(id);
                }
                released.into_iter().for_each(|(_, to, message)| self.send(id, to, message));
            }
            Event::Restart | Event::Wipe | Event::Damage { .. } => {
                if let Event::Damage { snapshot } = *event {
                    let up_to = server.disk.history.last();
                    if snapshot {
                        server.disk = checkpoint::without_snapshot(&server.log);
                    }
                    server.log.push(Record::Lacks { up_to, snapshot });
                    server.disk.apply(Record::Lacks { up_to, snapshot: false });
                } else if matches!(event, Event::Wipe) {
                    server.log = vec![Record::Recovering(server.disk.incarnation + 1)];
                    server.disk = server.log.iter().cloned().collect();
                }
                (server.unwritten, server.sync.1, server.held, server.twin) = Default::default();
                server.timers.iter().for_each(|due| _ = self.queue.remove(due));
                let (config, rules) = (server.replica.config().clone(), *server.replica.rules());
                server.replica = Replica::start(config, rules, server.disk.clone(), now, &mut effects)
                    .expect("the setting is valid");
            }
        }
        let effects: Vec<_> = effects.drain().collect();
        effects.iter().for_each(|effect| self.carry_out(id, effect.clone()));
        self.unfinished = None;
        Step { effects, ..step }
    }

    /// What a step of this server has left, if the run describes states.
    pub(crate) fn state_of(&self, server: ServerId) -> Option<After> {
        let (describe, now) = (self.describe?, |it| self.clock(it, self.now));
        let has_granted = |&server: &ServerId| {
            self.replica(server)
                .grant()
                .is_some_and(|grant| grant.view.leader != server && now(server) < grant.until)
        };
        Some(After {
            server: describe(self.replica(server), now(server)),
            holders: self.running().filter(|&it| self.replica(it).holds_lease(now(it))).collect(),
            grantors: self.running().filter(has_granted).collect(),
        })
    }

    /// In a run with batches, adds the inputs that have arrived with this event and continue it.
    fn gather(&mut self, id: ServerId, event: Event) -> Event {
        if !self.setting.batches {
            return event;
        }
        self.servers.iter_mut().for_each(|it| it.delay = up_to(self.lag, &mut self.random));
        let Event::Input(first) = event else { return event };
        let mut inputs = vec![first];
        while let Some((&due, (_, Event::Input(next)))) =
            self.queue.iter().take_while(|(due, _)| due.0 == self.now).find(|(_, it)| it.0 == id)
            && continues(&inputs[inputs.len() - 1], next)
        {
            inputs.push(next.clone());
            self.queue.remove(&due);
        }
        Event::of(inputs)
    }

    /// Gives an event to a server's handlers, and to those of its twin. That has also forgotten what has expired.
    fn give(&mut self, step @ Step { event, .. }: &Step, now: LocalTime) -> Effects<Value> {
        self.unfinished = Some(step.clone());
        let Server { replica, twin, .. } = &mut self.servers[usize::from(step.server.0)];
        let expected = self.setting.compares.then(|| {
            let shifted = |mut replica: Replica<Value, Watched>, by: Span| {
                replica.shift_time(by);
                replica.forget_expired(now + TWIN_SHIFT);
                replica
            };
            if self.random.one_in(TWIN_STEPS) {
                twin::demand(
                    twin.take()
                        .is_none_or(|twin| shifted(twin, Span::ZERO) == shifted(replica.clone(), TWIN_SHIFT)),
                );
            }
            self.has_unequal_batch |= event.is_unequal_batch(replica, now);
            event.give(twin.get_or_insert_with(|| shifted(twin::of(replica), TWIN_SHIFT)), now + TWIN_SHIFT)
        });
        let allowed = event.allowed(replica);
        let effects = event.give(replica, now);
        self.failed_assertion = allowed.map_or_else(Some, |it| it.check(replica));
        // A guard stops a variant before its harm, which the run is to show.
        let guarded = allowed.ok().filter(|_| replica.rules().0 == Variant::default());
        self.broken_guard = guarded.and_then(|it| it.guard(replica, now, effects.as_slice()));
        twin::demand(expected.is_none_or(|it| it == effects));
        effects
    }

    fn carry_out(&mut self, id: ServerId, effect: Effect<Value>) {
        let server = &mut self.servers[usize::from(id.0)];
        match effect {
            Effect::Persist(record) => {
                if let Record::Snapshot(snapshot) = &record {
                    server.snapshot = snapshot.clone();
                }
                server.unwritten.push(record);
                if server.unwritten.len() == 1 {
                    self.begin_sync(id);
                } else if self.steady.is_none() || server.sync.0 == self.now {
                    server.sync.1 += 1;
                }
            }
            Effect::Send { to, message, when: When::Durable } if !server.unwritten.is_empty() => {
                server.held.push((server.unwritten.len(), to, message));
            }
            Effect::Send { to, message, .. } => self.send(id, to, message),
            Effect::Arm { timer, after, spread } => {
                if timer != Timer::CatchUp || !self.queue.contains_key(&server.timers[timer as usize]) {
                    self.arm(id, timer, after, spread);
                }
            }
            Effect::Fetch { from, .. } if self.posted.is_none() && !self.stopped.contains(from) => {
                let (at, snapshot) =
                    (self.within(self.lag), twin::read_again(&self.servers[usize::from(from.0)].snapshot));
                self.schedule(at, id, Event::Input(Input::Install(snapshot)));
            }
            Effect::Fetch { .. } | Effect::Deliver(_) => {}
        }
    }

    fn begin_sync(&mut self, id: ServerId) {
        let server = &mut self.servers[usize::from(id.0)];
        server.sync = (self.now, server.unwritten.len());
        let at = match &self.steady {
            Some(steady) => self.now + steady.syncs[usize::from(id.0)],
            None => self.within(if self.setting.timely.contains(id) { self.setting.sync } else { self.lag }),
        };
        self.schedule(at, id, Event::Flush);
    }

    /// A time from now until `most` later.
    fn within(&mut self, most: i64) -> i64 {
        self.now + if self.is_instant { 0 } else { up_to(most, &mut self.random) }
    }

    fn send(&mut self, from: ServerId, to: ServerId, message: Message<Value>) {
        let Setting { timely, delay, config, .. } = self.setting;
        let [sender, receiver] = [from, to].map(|it| &self.servers[usize::from(it.0)]);
        let cut_for = (sender.cut_until[1].max(receiver.cut_until[0]) - self.now).max(0);
        let together = self.setting.batches.then_some(self.now + receiver.delay);
        let is_hit = from != to && sender.losses[usize::from(to.0)].hits(&message);
        // As in the transport, a message is not repeated while a copy is on its way.
        if self.steady.is_some() && self.sent_by(from).any(|it| it == (to, &message)) {
            return;
        }
        let steady = self.steady.as_ref().map(|it| it.link(from, to));
        let steady = steady.map(|(latency, transfer)| latency + transfer * i64::from(has_value(&message)));
        let input = Input::Receive { from, incarnation: sender.disk.incarnation, message };
        if let Some(posted) = &mut self.posted {
            posted.insert((to, input));
            return;
        }
        let event = Event::Input(input);
        if let Some(latency) = steady {
            self.schedule(self.now + latency * i64::from(from != to), to, event);
            return;
        } else if is_hit {
            let returns_at = self.random.one_in(12).then(|| self.now + self.random.time_up_to(12 * TERM.0));
            return returns_at
                .into_iter()
                .zip([event])
                .for_each(|(at, event)| _ = self.schedule(at, to, event));
        }
        self.own_messages += u32::from(from == to);
        if self.random.one_in(20) {
            let late_copy = self.now + cut_for + self.random.time_up_to(2 * TERM.0);
            self.schedule(late_copy, to, event.clone());
        }
        let at = if timely.contains(from) && timely.contains(to) && [from, to].contains(&config.me) {
            self.within(*delay)
        } else if (from == to && !self.setting.own_late) || (self.is_instant && cut_for == 0) {
            self.now
        } else if self.random.one_in(if cut_for > 0 { 2 } else { self.loses_one_in }) {
            return;
        } else {
            together.unwrap_or_else(|| self.within(self.lag)) + cut_for
        };
        self.schedule(at, to, event);
    }
}

pub(crate) fn has_value(message: &Message<Value>) -> bool {
    matches!(message, Message::Propose { .. })
        || matches!(message, Message::Promise { reports, .. } if !reports.is_empty())
}
