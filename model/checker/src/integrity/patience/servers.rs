//! What servers add to the replicas of a [`Cluster`] in the model of patience: they report delays, and let `timeouts` decide.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use litemap::LiteMap;
use spec::internal::timeouts::{self, Delays, Forwarded, Reachable, Stall, Verdict};
use spec::{
    Command, Config, Delivery, Effect, Input, Message, Outcome, Role, ServerId, ServerSet, Slot, Span, Timer,
    View,
};

use crate::sample::cluster::{Cluster, Due, Steady, has_value};
use crate::sample::{self, After, Describe, Event, FOR_GOOD, Judging, Step};
use crate::scope::Value;
use crate::support::random::Random;

/// The lease term, in ticks.
pub(super) const TERM: i64 = 24;
/// As in a server with the default lease.
const REPORT_AGE_MAX: Span = Span(TERM * 12 / 5);
const STALL_MAX: Span = Span(4 * TERM);
/// The latency and the transfer time of a server's links after [`Fault::Slow`].
pub(super) const SLOW: (i64, i64) = (TERM / 2, 8 * TERM);
const SERVERS: [ServerId; 3] = [ServerId(0), ServerId(1), ServerId(2)];
/// Another server is the first to be elected.
pub(super) const LAGGARD: ServerId = SERVERS[0];

/// With three renewals in a term, and with one in each tick.
static CONFIGS: LazyLock<[sample::Setting; 2]> = LazyLock::new(|| {
    let config = |renewals| Config {
        renew_interval: Span(TERM / renewals),
        lease_reads: true,
        ..Config::new(SERVERS[0], 3, Span(TERM))
    };
    [3, TERM].map(|renewals| sample::Setting::plain(3, config(renewals)))
});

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
    /// Whether it is the leader's own load that makes links slow, so that every leader has [slow](SLOW) ones.
    pub(super) is_congested: bool,
    /// Whether the [`LAGGARD`] gets no commits and no snapshot, and no proposals before the fault.
    pub(super) has_laggard: bool,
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
    pub(super) links: bool,
    pub(super) handovers: bool,
    pub(super) slow_homes: bool,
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
    /// Its links become [slow](SLOW).
    Slow,
    /// Only values take long on its links, so its renewals are answered in time, and its idle links look fast.
    Thin,
    /// It hands over to the [`LAGGARD`], after the others have trimmed their logs.
    LaggardLeads,
    /// It does the same, and dies. So every quorum needs the laggard's vote.
    LaggardInherits,
}

#[derive(Clone, Default)]
struct Server {
    /// The timers that were put off, each with the deadline that it was armed for.
    put_off: LiteMap<Due, i64>,
    /// When its last sync has ended, and how long its latest takes.
    synced_at: i64,
    last_sync: i64,
    /// The requests and reads that it has answered since it last stood for election.
    answers: (u32, u32),
    next_at_retry: Option<Slot>,
    forwarded: Option<Forwarded>,
    stall: Stall,
    /// How often each request was forwarded, by its nonce.
    copies: LiteMap<u64, u32>,
    /// The proposals of which a copy was lost.
    lost: BTreeSet<(ServerId, View, Slot)>,
}

#[derive(Clone)]
pub(super) struct Servers {
    pub(super) setting: Setting,
    pub(super) fault: Option<(ServerId, Fault)>,
    pub(super) failed_at: i64,
    reported: Reported,
    servers: [Server; 3],
    /// See [`Delays::slow`]. No run outlasts a back-off.
    slow: ServerSet,
    has_rebalanced: bool,
    cluster: Cluster<'static>,
    /// The steps of the replicas, since they are [recorded](Self::record).
    pub(super) events: Vec<(Step, After)>,
}

impl Servers {
    pub(super) fn new(setting: Setting, reported: Reported) -> Self {
        let Setting { syncs, latency, transfer, renewals, .. } = setting;
        let judging = Judging { rules: Default::default(), skipped: &[], describe: None };
        let mut cluster = Cluster::new(&CONFIGS[usize::from(renewals == TERM)], judging, Random::new(0, 0));
        cluster.steady = Some(Steady { syncs: syncs.into(), latency, transfer, slow: None });
        cluster.start();
        Self {
            setting,
            fault: None,
            failed_at: 0,
            reported,
            servers: syncs.map(|last_sync| Server { last_sync, ..Server::default() }),
            slow: ServerSet::EMPTY,
            has_rebalanced: false,
            cluster,
            events: Vec::new(),
        }
    }

    /// Keeps each further step of the replicas.
    pub(super) fn record(&mut self, describe: Describe) {
        self.cluster.describe = Some(describe);
    }

    fn note(&mut self, step: &Step) {
        self.events.extend(self.cluster.state_of(step.server).map(|after| (step.clone(), after)));
    }

    /// The highest slot that a server has committed.
    pub(super) fn committed(&self) -> u64 {
        SERVERS.map(|it| self.cluster.replica(it).history().committed().0).into_iter().max().unwrap_or(0)
    }

    /// The second of each has come while the disks were busy.
    pub(super) fn has_answered(&self) -> bool {
        self.servers.iter().any(|it| it.answers.0.min(it.answers.1) >= 2)
    }

    /// The server that has attempted the highest view.
    pub(super) fn highest(&self) -> Option<u8> {
        let attempted = SERVERS.map(|it| self.cluster.replica(it).durable().attempted);
        attempted.into_iter().filter(|it| it.number > 0).max().map(|it| it.leader.0)
    }

    pub(super) fn roles(&self) -> String {
        let role = |me: ServerId| match self.cluster.replica(me).role() {
            _ if self.is_dead(me) => format!("{me} is dead"),
            Role::Follower => format!("{me} follows"),
            Role::Preparing(it) => format!("{me} prepares view {}", it.view),
            Role::Leading(it) => format!("{me} leads view {}", it.view),
        };
        format!("server {}", SERVERS.map(role).join(", "))
    }

    pub(super) fn fail(&mut self, server: u8, fault: Fault) {
        let (server, now) = (ServerId(server), self.cluster.now);
        (self.fault, self.failed_at) = (Some((server, fault)), now);
        self.servers.iter_mut().for_each(|it| it.answers = (0, 0));
        if self.setting.has_laggard {
            SERVERS.into_iter().for_each(|it| self.give(it, Event::Compact));
            self.hand_over(server, LAGGARD);
        } else if fault == Fault::Dead {
            self.cluster.lose_messages_of(server);
        }
        if self.is_dead(server) {
            self.give(server, Event::Cut { outwards: true, until: FOR_GOOD });
        } else if fault == Fault::Slow {
            self.slow_down(server);
        } else if fault == Fault::Thin {
            self.cluster.steady.iter_mut().for_each(|it| it.slow = Some((server, it.latency, SLOW.1)));
        } else if fault == Fault::Restart {
            self.setting.syncs = [0; 3];
            self.cluster.steady.iter_mut().for_each(|it| it.syncs.fill(0));
            // The running sync, and the one that waits for it.
            [SERVERS; 2].concat().into_iter().for_each(|it| self.give(it, Event::Flush));
            (self.at(server).last_sync, self.at(server).next_at_retry) = (0, None);
            self.give(server, Event::Restart);
        }
    }

    fn slow_down(&mut self, server: ServerId) {
        self.cluster.steady.iter_mut().for_each(|it| it.slow = Some((server, SLOW.0, SLOW.1)));
    }

    /// The latency and the transfer time between two servers.
    fn link(&self, one: ServerId, other: ServerId) -> (i64, i64) {
        self.cluster.steady.as_ref().map_or((0, 0), |it| it.link(one, other))
    }

    /// Twice in a term, a leader gets a request and a read.
    pub(super) fn pass_term(&mut self) {
        for _ in 0..2 {
            let until = self.cluster.now + TERM / 2;
            while let Some((due, me, event)) = self.cluster.next_until(until) {
                match event {
                    Event::Input(Input::Timeout(timer)) => self.time_out(me, timer, due),
                    Event::Input(Input::Receive { from, ref message, .. })
                        if self.loses(from, me, message) => {}
                    Event::Flush if self.is_hung(me) => {}
                    event => self.give(me, event),
                }
            }
            self.cluster.now = until;
            for me in SERVERS {
                self.rebalance(me);
                let (replica, nonce) = (self.cluster.replica(me), until.unsigned_abs());
                if matches!(replica.role(), Role::Leading(_))
                    && replica.waiting().count() < 2
                    && self.hears(me)
                {
                    let follower = self.in_touch(me).iter().find(|&it| it != me && self.setting.is_forwarded);
                    self.give(follower.unwrap_or(me), Event::Input(Input::Submit(Command::Open { nonce })));
                    self.give(me, Event::Input(Input::Read(nonce)));
                }
            }
        }
    }

    fn is_hung(&self, server: ServerId) -> bool {
        matches!(self.fault, Some((hung, Fault::Hung | Fault::HungAndCut)) if hung == server)
    }

    fn at(&mut self, me: ServerId) -> &mut Server {
        &mut self.servers[usize::from(me.0)]
    }

    fn is_dead(&self, server: ServerId) -> bool {
        matches!(self.fault, Some((dead, Fault::Dead | Fault::LaggardInherits)) if dead == server)
    }

    fn hears(&self, server: ServerId) -> bool {
        !self.is_dead(server) && self.fault != Some((server, Fault::Deaf))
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
            .filter(|&peer| peer == me || self.hears(peer) && self.hears(me) && !self.is_cut(me, peer))
            .collect()
    }

    fn behind(&self, me: ServerId) -> ServerSet {
        self.in_touch(me).iter().filter(|&it| it != me).take(self.setting.is_one_behind.into()).collect()
    }

    fn skipped(&self, me: ServerId) -> ServerSet {
        let up = if self.reported.who_votes { self.in_touch(me) } else { SERVERS.into_iter().collect() };
        let sync = |server| if self.reported.hung_voters { self.sync(server) } else { Span::ZERO };
        timeouts::skipped(self.cluster.replica(me), self.behind(me), up, sync)
    }

    /// See [`Reachable::sync`].
    fn sync(&self, server: ServerId) -> Span {
        let pending = if self.is_hung(server) { self.cluster.now - self.failed_at } else { 0 };
        Span(self.servers[usize::from(server.0)].last_sync.max(pending) * i64::from(self.reported.syncs))
    }

    fn facts(&self, me: ServerId, armed_for: i64) -> Delays {
        let (reported, in_touch) = (self.reported, self.in_touch(me));
        let round_trip =
            |one, other| Span(2 * self.link(one, other).0 * i64::from(reported.round_trips && one != other));
        let links_of = |one| self.in_touch(one).iter().map(move |other| (one, other, round_trip(one, other)));
        let reachable = in_touch.iter().map(|server| {
            let is_idle = self.cluster.is_flushed(server) && !self.is_hung(server) && reported.idle_disks;
            let synced_at = self.servers[usize::from(server.0)].synced_at;
            Reachable {
                server,
                round_trip: round_trip(me, server),
                sync: self.sync(server),
                disk_idle_for: Span((self.cluster.now - synced_at) * i64::from(is_idle)),
            }
        });
        let last_sync = Span(self.servers[usize::from(me.0)].last_sync * i64::from(reported.syncs));
        let sent = || self.cluster.sent_by(me).filter(|it| self.link(me, it.0).1 > 0 && has_value(it.1));
        let proposals = sent().filter(|it| reported.proposals && matches!(it.1, Message::Propose { .. }));
        let promises = sent().filter(|it| reported.promises && matches!(it.1, Message::Promise { .. }));
        Delays {
            overdue: Span(self.cluster.now - armed_for),
            reachable: reachable.collect(),
            finished_sync: if reported.finished_syncs { last_sync } else { self.sync(me) },
            skipped: if reported.skipped { self.skipped(me) } else { ServerSet::EMPTY },
            catching_up: self.behind(me),
            forwarded: self.servers[usize::from(me.0)].forwarded,
            links: in_touch.iter().filter(|_| reported.links).flat_map(links_of).collect(),
            stall: self.servers[usize::from(me.0)].stall,
            stall_max: STALL_MAX,
            slow: self.slow,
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

    fn time_out(&mut self, me: ServerId, timer: Timer, due: Due) {
        let armed_for = self.at(me).put_off.remove(&due).unwrap_or(due.0);
        let (facts, replica) = (self.facts(me, armed_for), self.cluster.replica(me));
        let server = &mut self.servers[usize::from(me.0)];
        server.next_at_retry = timeouts::next_at_retry(replica, timer, &facts);
        server.forwarded = timeouts::forwarded(replica, timer, &facts);
        server.stall = timeouts::stall(replica, timer, &facts);
        if let Some(voter) = timeouts::faster_voter(replica, timer, &facts) {
            if self.reported.handovers {
                self.slow.insert(me);
            }
            return self.hand_over(me, voter);
        }
        match timeouts::decide(replica, timer, &facts) {
            Verdict::Expire => self.give(me, Event::Input(Input::Timeout(timer))),
            Verdict::PutOff(after, spread) => {
                _ = server.put_off.insert(self.cluster.arm(me, timer, after, spread), armed_for);
            }
            Verdict::Renew(patience) => {
                let step = self.cluster.renew(me, patience);
                self.note(&step);
            }
        }
    }

    fn hand_over(&mut self, me: ServerId, to: ServerId) {
        self.give(me, Event::Input(Input::Resign));
        self.cluster.schedule(self.cluster.now + self.link(me, to).0, to, Event::Input(Input::Campaign));
    }

    /// The slow server is the group's home, to which any other leader would give way. A real leader first leads for some seconds, and
    /// answers meanwhile. Here it gives way at once, so that a home which is known to be slow must never get the group. Thin links
    /// look fast until their server has led, so such a home rightly gets one try.
    fn rebalance(&mut self, me: ServerId) {
        let replica = self.cluster.replica(me);
        let looks_fast = matches!(self.fault, Some((home, Fault::Thin)) if !self.slow.contains(home));
        if let (Some((home, Fault::Slow | Fault::Thin)), Role::Leading(_)) = (self.fault, replica.role())
            && home != me
            && !self.setting.is_congested
            && !(looks_fast && self.has_rebalanced)
            && (timeouts::may_rebalance(replica, home, &self.facts(me, 0).links, self.slow)
                || !self.reported.slow_homes)
        {
            self.has_rebalanced = true;
            self.hand_over(me, home);
        }
    }

    fn give(&mut self, me: ServerId, event: Event) {
        if matches!(event, Event::Flush) {
            self.at(me).synced_at = self.cluster.now;
        }
        // The promise that elects a leader also releases its first proposals.
        if self.setting.is_congested
            && matches!(event, Event::Input(Input::Receive { message: Message::Promise { .. }, .. }))
            && matches!(self.cluster.replica(me).role(), Role::Preparing(_))
        {
            self.slow_down(me);
        }
        let step = self.cluster.take(self.cluster.now, me, event);
        self.note(&step);
        for effect in step.effects {
            match effect {
                Effect::Persist(_) => self.at(me).last_sync = self.setting.syncs[usize::from(me.0)],
                Effect::Deliver(Delivery::Answer { outcome: Outcome::Opened(_), .. }) => {
                    let leader = self.cluster.replica(me).leader_hint().filter(|_| self.setting.is_forwarded);
                    self.at(leader.unwrap_or(me)).answers.0 += 1;
                }
                Effect::Deliver(Delivery::Serve(_)) => self.at(me).answers.1 += 1,
                _ => {}
            }
        }
        if !matches!(self.cluster.replica(me).role(), Role::Leading(_)) {
            self.at(me).answers = (0, 0);
        }
    }

    fn loses(&mut self, from: ServerId, to: ServerId, message: &Message<Value>) -> bool {
        let lags = self.setting.has_laggard && to == LAGGARD;
        let is_lost = match *message {
            Message::Commit { .. } | Message::SnapshotOffer { .. } => lags,
            Message::Propose { .. } if lags && self.fault.is_none() => true,
            Message::Propose { view, slot, .. } => {
                self.setting.is_lossy && self.at(from).lost.insert((to, view, slot))
                    || self.skipped(from).contains(to)
            }
            Message::Forward(Command::Open { nonce }) if self.setting.is_forwarded => {
                *self.at(from).copies.entry(nonce).and_modify(|it| *it += 1).or_insert(1) <= 2
            }
            _ => false,
        };
        from != to && (is_lost || !self.hears(to) || self.is_cut(from, to))
    }
}
