//! The servers of the model of patience, with their disks, timers and links.

use std::collections::BTreeSet;

use litemap::LiteMap;
use spec::internal::timeouts::{self, Delays, Forwarded, Reachable, Verdict};
use spec::{
    Command, Config, Delivery, Durable, Effect, Effects, Input, LocalTime, Message, Outcome, Paxos, Replica,
    Role, ServerId, ServerSet, Slot, Span, Timer, View, When,
};

use crate::random::Random;

/// The lease term, in ticks.
pub(super) const TERM: i64 = 24;
/// As in a server with the default lease.
const REPORT_AGE_MAX: Span = Span(TERM * 12 / 5);
/// When a sync ends on a disk that hangs. No run is so long.
const NEVER: i64 = 10_000 * TERM;
const SERVERS: [ServerId; 3] = [ServerId(0), ServerId(1), ServerId(2)];

/// Times are in ticks.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Setting {
    pub(super) syncs: [i64; 3],
    pub(super) latency: i64,
    /// What a value adds to the latency of a proposal or promise.
    pub(super) transfer: i64,
    pub(super) renewals: i64,
    /// Whether each leader takes one follower for a server that is catching up.
    pub(super) is_one_behind: bool,
    /// Whether the first copy of each proposal is lost.
    pub(super) is_lossy: bool,
    /// Whether requests reach a follower, and the first two copies that it forwards are lost.
    pub(super) is_forwarded: bool,
}

/// Which facts the handlers are told.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Reported {
    pub(super) syncs: bool,
    pub(super) idle_disks: bool,
    pub(super) round_trips: bool,
    pub(super) proposals: bool,
    pub(super) promises: bool,
    pub(super) who_votes: bool,
    pub(super) retries: bool,
    pub(super) skipped: bool,
    pub(super) finished_syncs: bool,
    pub(super) hung_voters: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Fault {
    Dead,
    Deaf,
    /// At the same time, all disks become fast.
    Restart,
    /// The disk hangs for ever.
    Hung,
    /// At the same time, the link to the next server is cut.
    HungAndCut,
}

type Addressed = (ServerId, Message<u8>);

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Server {
    replica: Replica<u8>,
    /// When each runs out, and the deadline that it was armed for.
    timers: LiteMap<Timer, (i64, i64)>,
    /// When all records so far will be durable.
    durable_at: i64,
    last_sync: i64,
    /// Messages that wait for the disk, and those on a link, each with the time at which that ends.
    held: Vec<(i64, Addressed)>,
    sent: Vec<(i64, Addressed)>,
    /// The requests and reads that it has answered since it last stood for election.
    answers: (u32, u32),
    next_at_retry: Option<Slot>,
    forwarded: Option<Forwarded>,
    /// How often each request was forwarded, by its nonce.
    copies: LiteMap<u64, u32>,
    /// The proposals of which a copy was lost.
    lost: BTreeSet<(ServerId, View, Slot)>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Cluster {
    pub(super) setting: Setting,
    pub(super) fault: Option<(ServerId, Fault)>,
    failed_at: i64,
    reported: Reported,
    servers: [Server; 3],
    now: i64,
    random: Random,
}

impl Cluster {
    pub(super) fn new(setting: Setting, reported: Reported) -> Self {
        let mut effects = SERVERS.map(|_| Effects::new());
        let servers = SERVERS.map(|me| {
            let config =
                Config { renew_interval: Span(TERM / setting.renewals), ..Config::new(me, 3, Span(TERM)) };
            let replica = Replica::start(
                config,
                Paxos,
                Durable::default(),
                LocalTime(0),
                &mut effects[usize::from(me.0)],
            );
            let (timers, durable_at, held, sent, answers, next_at_retry, lost) = Default::default();
            Server {
                replica: replica.expect("the configuration is safe"),
                timers,
                durable_at,
                last_sync: setting.syncs[usize::from(me.0)],
                held,
                sent,
                answers,
                next_at_retry,
                forwarded: None,
                copies: LiteMap::new(),
                lost,
            }
        });
        let random = Random::new(0, 0);
        let mut cluster = Self { setting, fault: None, failed_at: 0, reported, servers, now: 0, random };
        SERVERS.into_iter().zip(effects).for_each(|(me, effects)| cluster.carry_out(me, effects));
        cluster
    }

    /// The second of each has come while the disks were busy.
    pub(super) fn has_answered(&self) -> bool {
        self.servers.iter().any(|it| it.answers.0.min(it.answers.1) >= 2)
    }

    /// The server that has attempted the highest view.
    pub(super) fn highest(&self) -> Option<u8> {
        self.servers
            .iter()
            .map(|it| it.replica.durable().attempted)
            .filter(|it| it.number > 0)
            .max()
            .map(|it| it.leader.0)
    }

    pub(super) fn roles(&self) -> String {
        let role = |me: ServerId| match self.servers[usize::from(me.0)].replica.role() {
            _ if self.fault == Some((me, Fault::Dead)) => format!("{me} is dead"),
            Role::Follower => format!("{me} follows"),
            Role::Preparing(it) => format!("{me} prepares view {}", it.view),
            Role::Leading(it) => format!("{me} leads view {}", it.view),
        };
        format!("server {}", SERVERS.map(role).join(", "))
    }

    pub(super) fn fail(&mut self, server: u8, fault: Fault) {
        (self.fault, self.failed_at) = (Some((ServerId(server), fault)), self.now);
        self.servers.iter_mut().for_each(|it| it.answers = (0, 0));
        if fault == Fault::Restart {
            self.make_disks_fast();
            self.restart(ServerId(server));
        } else if matches!(fault, Fault::Hung | Fault::HungAndCut) {
            let hung = self.at(ServerId(server));
            hung.durable_at = NEVER;
            hung.held.iter_mut().for_each(|(until, _)| *until = NEVER);
        }
    }

    fn make_disks_fast(&mut self) {
        self.setting.syncs = [0; 3];
        for server in &mut self.servers {
            server.durable_at = server.durable_at.min(self.now);
            server.held.iter_mut().for_each(|(until, _)| *until = self.now);
        }
    }

    fn restart(&mut self, me: ServerId) {
        let (mut effects, now, server) = (Effects::new(), LocalTime(self.now), self.at(me));
        let (config, durable) = (server.replica.config().clone(), server.replica.durable().clone());
        server.replica =
            Replica::start(config, Paxos, durable, now, &mut effects).expect("it has started before");
        (server.timers, server.held, server.last_sync, server.next_at_retry) = Default::default();
        self.carry_out(me, effects);
    }

    pub(super) fn tick(&mut self) {
        self.now += 1;
        let (now, fault) = (self.now, self.fault);
        for me in SERVERS.into_iter().filter(|&it| fault != Some((it, Fault::Dead))) {
            take_due(&mut self.at(me).held, now).into_iter().for_each(|message| self.send(me, message));
            for (to, message) in take_due(&mut self.at(me).sent, now) {
                if to == me || self.hears(to) && !self.is_cut(me, to) {
                    self.give(to, Input::Receive { from: me, incarnation: 0, message });
                }
            }
            while let Some((&timer, &(_, armed_for))) =
                self.at(me).timers.iter().find(|(_, (due, _))| *due <= now)
            {
                self.at(me).timers.remove(&timer);
                self.time_out(me, timer, armed_for);
            }
            let replica = &self.servers[usize::from(me.0)].replica;
            if now % (TERM / 2) == 0
                && matches!(replica.role(), Role::Leading(_))
                && replica.waiting().count() < 2
                && self.hears(me)
            {
                let follower = self.in_touch(me).iter().find(|&it| it != me && self.setting.is_forwarded);
                self.give(follower.unwrap_or(me), Input::Submit(Command::Open { nonce: now.unsigned_abs() }));
                self.give(me, Input::Read(now.unsigned_abs()));
            }
        }
    }

    fn at(&mut self, me: ServerId) -> &mut Server {
        &mut self.servers[usize::from(me.0)]
    }

    fn hears(&self, server: ServerId) -> bool {
        self.fault
            .is_none_or(|(faulty, fault)| faulty != server || !matches!(fault, Fault::Dead | Fault::Deaf))
    }

    fn is_cut(&self, one: ServerId, other: ServerId) -> bool {
        let cuts = |hung: ServerId, next: ServerId| {
            self.fault == Some((hung, Fault::HungAndCut)) && next.0 == (hung.0 + 1) % 3
        };
        cuts(one, other) || cuts(other, one)
    }

    fn in_touch(&self, me: ServerId) -> ServerSet {
        SERVERS
            .into_iter()
            .filter(|&it| it == me || self.hears(it) && self.hears(me) && !self.is_cut(me, it))
            .collect()
    }

    fn behind(&self, me: ServerId) -> ServerSet {
        self.in_touch(me).iter().filter(|&it| it != me).take(self.setting.is_one_behind.into()).collect()
    }

    fn skipped(&self, me: ServerId) -> ServerSet {
        let up = if self.reported.who_votes { self.in_touch(me) } else { SERVERS.into_iter().collect() };
        let sync = |it| if self.reported.hung_voters { self.sync(it) } else { Span::ZERO };
        timeouts::skipped(&self.servers[usize::from(me.0)].replica, self.behind(me), up, sync)
    }

    /// See [`Reachable::sync`].
    fn sync(&self, server: ServerId) -> Span {
        let Server { last_sync, durable_at, .. } = self.servers[usize::from(server.0)];
        let pending = if durable_at == NEVER { self.now - self.failed_at } else { 0 };
        Span(last_sync.max(pending) * i64::from(self.reported.syncs))
    }

    fn facts(&self, me: ServerId, armed_for: i64) -> Delays {
        let (latency, reported, in_touch) = (self.setting.latency, self.reported, self.in_touch(me));
        let reachable = in_touch.iter().map(|server| {
            let durable_at = self.servers[usize::from(server.0)].durable_at;
            Reachable {
                server,
                round_trip: Span(2 * latency * i64::from(reported.round_trips && server != me)),
                sync: self.sync(server),
                disk_idle_for: Span((self.now - durable_at).max(0) * i64::from(reported.idle_disks)),
            }
        });
        let last_sync = Span(self.servers[usize::from(me.0)].last_sync * i64::from(reported.syncs));
        let sent = || {
            self.servers[usize::from(me.0)]
                .sent
                .iter()
                .map(|(_, it)| it)
                .filter(|it| self.setting.transfer > 0 && has_value(&it.1))
        };
        let proposals = sent().filter(|it| reported.proposals && matches!(it.1, Message::Propose { .. }));
        let promises = sent().filter(|it| reported.promises && matches!(it.1, Message::Promise { .. }));
        Delays {
            overdue: Span(self.now - armed_for),
            reachable: reachable.collect(),
            finished_sync: if reported.finished_syncs { last_sync } else { self.sync(me) },
            skipped: if reported.skipped { self.skipped(me) } else { ServerSet::EMPTY },
            catching_up: self.behind(me),
            forwarded: self.servers[usize::from(me.0)].forwarded,
            report_age_max: REPORT_AGE_MAX,
            proposal_arrives_at: in_touch.intersection(proposals.map(|it| it.0).collect()),
            promise_silent_for: promises
                .map(|it| Span(if in_touch.contains(it.0) { 0 } else { i64::MAX }))
                .min(),
            next_at_retry: if reported.retries {
                self.servers[usize::from(me.0)].next_at_retry
            } else {
                Some(Slot::NONE)
            },
            ..Delays::default()
        }
    }

    fn time_out(&mut self, me: ServerId, timer: Timer, armed_for: i64) {
        let (facts, now) = (self.facts(me, armed_for), self.now);
        self.at(me).next_at_retry = timeouts::next_at_retry(&self.at(me).replica, timer, &facts);
        self.at(me).forwarded = timeouts::forwarded(&self.at(me).replica, timer, &facts);
        match timeouts::decide(&self.at(me).replica, timer, &facts) {
            Verdict::Expire => self.give(me, Input::Timeout(timer)),
            Verdict::PutOff(after, spread) => {
                let due = now + after.0.max(1) + self.random.time_up_to(spread.0);
                self.at(me).timers.insert(timer, (due, armed_for));
            }
            Verdict::Renew(patience) => {
                let mut effects = Effects::new();
                timeouts::renew(&mut self.at(me).replica, patience, LocalTime(now), &mut effects);
                self.carry_out(me, effects);
            }
        }
    }

    fn give(&mut self, me: ServerId, input: Input<u8>) {
        let (mut effects, now) = (Effects::new(), LocalTime(self.now));
        self.at(me).replica.step(input, now, &mut effects);
        self.carry_out(me, effects);
    }

    fn carry_out(&mut self, me: ServerId, mut effects: Effects<u8>) {
        let (now, sync) = (self.now, self.setting.syncs[usize::from(me.0)]);
        for effect in effects.drain() {
            let server = &mut self.servers[usize::from(me.0)];
            match effect {
                // One sync runs at a time, and the next takes all that has come meanwhile.
                Effect::Persist(_) if server.durable_at < now + sync => {
                    server.durable_at = server.durable_at.max(now) + sync;
                    server.last_sync = sync;
                }
                Effect::Send { to, message, when: When::Durable } if server.durable_at > now => {
                    add(&mut server.held, server.durable_at, (to, message));
                }
                Effect::Send { to, message, .. } => self.send(me, (to, message)),
                Effect::Arm { timer, after, spread }
                    if timer != Timer::CatchUp || !server.timers.contains_key(&timer) =>
                {
                    let due = now + after.0.max(1) + self.random.time_up_to(spread.0);
                    server.timers.insert(timer, (due, due));
                }
                Effect::Deliver(Delivery::Answer { outcome: Outcome::Opened(_), .. }) => {
                    let leader = server.replica.leader_hint().filter(|_| self.setting.is_forwarded);
                    self.at(leader.unwrap_or(me)).answers.0 += 1;
                }
                Effect::Deliver(Delivery::Serve(_)) => server.answers.1 += 1,
                _ => {}
            }
        }
        if !matches!(self.at(me).replica.role(), Role::Leading(_)) {
            self.at(me).answers = (0, 0);
        }
    }

    fn send(&mut self, me: ServerId, (to, message): Addressed) {
        let Setting { latency, transfer, is_forwarded, is_lossy, .. } = self.setting;
        if let Message::Propose { view, slot, .. } = message
            && is_lossy
            && to != me
            && self.at(me).lost.insert((to, view, slot))
        {
            return;
        }
        if let Message::Forward(Command::Open { nonce }) = message
            && is_forwarded
            && *self.at(me).copies.entry(nonce).and_modify(|it| *it += 1).or_insert(1) <= 2
        {
            return;
        }
        if matches!(message, Message::Propose { .. }) && self.skipped(me).contains(to) {
            return;
        }
        let arrives =
            self.now + if to == me { 0 } else { latency + transfer * i64::from(has_value(&message)) };
        add(&mut self.at(me).sent, arrives, (to, message));
    }
}

fn has_value(message: &Message<u8>) -> bool {
    matches!(message, Message::Propose { .. })
        || matches!(message, Message::Promise { reports, .. } if !reports.is_empty())
}

/// As in the transport, a message is not repeated while a copy is on its way.
fn add(queue: &mut Vec<(i64, Addressed)>, until: i64, message: Addressed) {
    if queue.iter().all(|(_, other)| *other != message) {
        queue.push((until, message));
    }
}

fn take_due(queue: &mut Vec<(i64, Addressed)>, now: i64) -> Vec<Addressed> {
    queue.extract_if(.., |(until, _)| *until <= now).map(|(_, message)| message).collect()
}
