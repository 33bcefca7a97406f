//! Real replicas with clocks, disks, timers and links, driven by a queue of events.

use std::collections::BTreeMap;

use spec::{
    Config, Durable, Effect, Effects, Input, LocalTime, Message, Record, Replica, ServerId, Snapshot, Timer,
    When,
};

use super::setting::{Setting, up_to};
use crate::random::Random;
use crate::scope::Value;
use crate::variants::rule_set::RuleSet;
use crate::variants::rules::Recording;

/// No run needs a tenth of so many events.
const EVENTS_MAX: u64 = 1_000_000;
const MILLION: i64 = 1_000_000;

/// Something that happens at one server.
#[derive(Clone, Debug)]
pub enum Event {
    /// The handlers get an input.
    Input(Input<Value>),
    /// The disk has written everything.
    Flush,
    /// The server takes a snapshot, and compacts its log.
    Compact,
    /// The server crashes, loses what it has not written, and restarts.
    Restart,
    /// The server loses its disk, and starts to recover.
    Wipe,
    /// The server's clock jumps ahead by a grant term.
    Leap,
    /// Until this time no message gets out of the server, or else none gets in. Each is lost, or waits until then.
    Cut { outwards: bool, until: i64 },
}

/// An event, and what the handlers did about it.
pub struct Step {
    /// On the leader's clock.
    pub at: i64,
    pub server: ServerId,
    pub event: Event,
    pub effects: Vec<Effect<Value>>,
}

impl Step {
    /// Whether the server attempts a view.
    pub fn attempts(&self) -> bool {
        self.effects.iter().any(|effect| matches!(effect, Effect::Persist(Record::Attempt(_))))
    }

    pub(super) fn sent(&self) -> impl Iterator<Item = &Message<Value>> {
        self.effects
            .iter()
            .filter_map(|it| if let Effect::Send { message, .. } = it { Some(message) } else { None })
    }
}

/// An event's time, and its number.
type Due = (i64, u64);

struct Server {
    replica: Replica<Value, Recording>,
    disk: Durable<Value>,
    unwritten: Vec<Record<Value>>,
    held: Vec<(ServerId, Message<Value>)>,
    snapshot: Snapshot,
    timers: BTreeMap<Timer, Due>,
    /// What its clock shows at time 0, and how many millionths that clock gains on the leader's.
    offset: i64,
    drift: i64,
    /// Inwards and outwards.
    cut_until: [i64; 2],
}

pub(super) struct Cluster<'a> {
    pub(super) setting: &'a Setting,
    pub(super) random: Random,
    /// On the leader's clock.
    pub(super) now: i64,
    /// Whether disks, timers and links that are not cut take no time, and nothing is lost.
    pub(super) is_instant: bool,
    servers: Vec<Server>,
    queue: BTreeMap<Due, (ServerId, Event)>,
    events: u64,
    /// The longest delay of links and disks that are not timely.
    lag: i64,
}

impl<'a> Cluster<'a> {
    /// New servers, two grant terms before time 0.
    pub(super) fn new(setting: &'a Setting, rules: RuleSet, mut random: Random) -> Self {
        let (config, now) = (&setting.config, -2 * setting.config.grant_term.0);
        let lag = random.pick(&[1, setting.delay / 2, setting.delay, config.lease_term.0]);
        let server = |me: ServerId| {
            let (own, effects) = (Config { me, ..config.clone() }, &mut Effects::new());
            let replica = Replica::start(own, Recording(rules), Durable::default(), LocalTime(now), effects);
            let drift_max = if me == setting.leader() { 0 } else { i64::from(config.drift_ppm) };
            Server {
                replica: replica.expect("the setting is valid"),
                disk: Durable::default(),
                unwritten: Vec::new(),
                held: Vec::new(),
                snapshot: Snapshot::default(),
                timers: BTreeMap::new(),
                offset: random.time_up_to(drift_max),
                drift: up_to(2 * drift_max, &mut random) - drift_max,
                cut_until: [now; 2],
            }
        };
        let servers = setting.servers().map(server).collect();
        Self { setting, random, now, is_instant: true, servers, queue: BTreeMap::new(), events: 0, lag }
    }

    pub(super) fn replica(&self, server: ServerId) -> &Replica<Value, Recording> {
        &self.servers[usize::from(server.0)].replica
    }

    pub(super) fn leader(&self) -> &Replica<Value, Recording> {
        self.replica(self.setting.leader())
    }

    /// What a server's clock shows when the leader's shows `time`.
    pub(super) fn clock(&self, server: ServerId, time: i64) -> LocalTime {
        let Server { offset, drift, .. } = self.servers[usize::from(server.0)];
        LocalTime(offset + time + time * drift / MILLION)
    }

    pub(super) fn schedule(&mut self, at: i64, server: ServerId, event: Event) -> Due {
        self.events += 1;
        self.queue.insert((at, self.events), (server, event));
        (at, self.events)
    }

    /// Lets all servers and links stand still for so long, while the clocks run on.
    pub(super) fn pause(&mut self, span: i64) {
        self.now += span;
        self.queue = std::mem::take(&mut self.queue)
            .into_iter()
            .map(|((at, number), it)| ((at + span, number), it))
            .collect();
        for server in &mut self.servers {
            server
                .timers
                .values_mut()
                .map(|(at, _)| at)
                .chain(&mut server.cut_until)
                .for_each(|at| *at += span);
        }
    }

    /// When the next event is due. An error if the servers never come to rest.
    pub(super) fn next_time(&self) -> Result<Option<i64>, String> {
        if self.events > EVENTS_MAX {
            return Err("the servers answer each other without end".into());
        }
        Ok(self.queue.keys().next().map(|&(at, _)| at))
    }

    /// Lets the next event happen.
    pub(super) fn step(&mut self) -> Option<Step> {
        let ((at, _), (id, event)) = self.queue.pop_first()?;
        self.now = at;
        let (now, mut effects) = (self.clock(id, at), Effects::new());
        let server = &mut self.servers[usize::from(id.0)];
        match &event {
            Event::Input(input) => server.replica.step(input.clone(), now, &mut effects),
            Event::Compact => {
                server.replica.step(Input::Install(server.replica.snapshot()), now, &mut effects)
            }
            Event::Leap => server.offset += self.setting.config.grant_term.0,
            Event::Cut { outwards, until } => server.cut_until[usize::from(*outwards)] = *until,
            Event::Flush => {
                server.unwritten.drain(..).for_each(|record| server.disk.apply(record));
                std::mem::take(&mut server.held)
                    .into_iter()
                    .for_each(|(to, message)| self.send(id, to, message));
            }
            Event::Restart | Event::Wipe => {
                if matches!(event, Event::Wipe) {
                    server.disk = Durable::from_iter([Record::Recovering(server.disk.incarnation + 1)]);
                }
                (server.unwritten, server.held) = (Vec::new(), Vec::new());
                server.timers.values().for_each(|due| _ = self.queue.remove(due));
                let (config, rules) = (server.replica.config().clone(), *server.replica.rules());
                server.replica = Replica::start(config, rules, server.disk.clone(), now, &mut effects)
                    .expect("the setting is valid");
            }
        }
        let effects: Vec<_> = effects.drain().collect();
        effects.iter().for_each(|effect| self.carry_out(id, effect.clone()));
        Some(Step { at, server: id, event, effects })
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
                    let at = self.within(if self.setting.timely.contains(id) {
                        self.setting.sync
                    } else {
                        self.lag
                    });
                    self.schedule(at, id, Event::Flush);
                }
            }
            Effect::Send { to, message, when: When::Durable } if !server.unwritten.is_empty() => {
                server.held.push((to, message));
            }
            Effect::Send { to, message, .. } => self.send(id, to, message),
            Effect::Arm { timer, after, spread } => {
                let running = server.timers.get(&timer).filter(|due| self.queue.contains_key(due));
                if timer == Timer::CatchUp && running.is_some() {
                    return;
                }
                running.into_iter().for_each(|due| _ = self.queue.remove(due));
                let at = self.within(self.setting.lateness) + after.0 + self.random.time_up_to(spread.0);
                let due = self.schedule(at, id, Event::Input(Input::Timeout(timer)));
                self.servers[usize::from(id.0)].timers.insert(timer, due);
            }
            Effect::Fetch { from, .. } => {
                let (at, snapshot) =
                    (self.within(self.lag), self.servers[usize::from(from.0)].snapshot.clone());
                self.schedule(at, id, Event::Input(Input::Install(snapshot)));
            }
            Effect::Deliver(_) => {}
        }
    }

    /// A time from now until `most` later.
    fn within(&mut self, most: i64) -> i64 {
        self.now + if self.is_instant { 0 } else { up_to(most, &mut self.random) }
    }

    fn send(&mut self, from: ServerId, to: ServerId, message: Message<Value>) {
        let Setting { timely, delay, config, .. } = self.setting;
        let [sender, receiver] = [from, to].map(|it| &self.servers[usize::from(it.0)]);
        let cut_for = (sender.cut_until[1].max(receiver.cut_until[0]) - self.now).max(0);
        let event = Event::Input(Input::Receive { from, incarnation: sender.disk.incarnation, message });
        if self.random.one_in(20) {
            let late_copy = self.now + cut_for + self.random.time_up_to(2 * config.lease_term.0);
            self.schedule(late_copy, to, event.clone());
        }
        let at = if timely.contains(from) && timely.contains(to) && [from, to].contains(&config.me) {
            self.within(*delay)
        } else if from == to || (self.is_instant && cut_for == 0) {
            self.now
        } else if self.random.one_in(if cut_for > 0 { 2 } else { 10 }) {
            return;
        } else {
            self.within(self.lag) + cut_for
        };
        self.schedule(at, to, event);
    }
}
