//! Work for the handlers whose size can grow: each case fills a queue, the log or the table of sessions to size `n`, and has the handlers
//! deal with all of it. If the cost of one item rises with `n`, a handler is worse than n log n.

use std::collections::VecDeque;
use std::ops::Range;

use leasehold::config::NodeConfig;
use spec::{
    Command, Config, Durable, Effect, Effects, Input, LocalTime, Message, Paxos, Record, Replica, Role,
    ServerId, Slot, Timer, View,
};

/// A case's name, the real limit of its size, and its work.
pub type Case = (&'static str, fn(&Config) -> u64, fn(u64));

/// All cases.
pub const CASES: [Case; 10] = [
    ("an election inherits votes while a read waits", |it| it.slots_ahead_max, inherit),
    ("a follower votes behind gaps, and fills them", |it| it.slots_ahead_max, fill_gaps),
    ("a follower catches up", |it| it.slots_ahead_max, |n| rejoin(n, None)),
    ("a lost disk is recovered", |it| it.slots_ahead_max, |n| rejoin(n, Some(Record::Recovering(1)))),
    (
        "a damaged disk is repaired",
        |it| it.slots_ahead_max,
        |n| rejoin(n, Some(Record::Lacks { up_to: Slot(n), snapshot: false })),
    ),
    ("a snapshot replaces the log", |it| it.slots_ahead_max, install),
    ("votes for a window arrive last to first", |it| it.window as u64, reversed_votes),
    ("requests are forwarded, and taken over", |it| it.waiting_max as u64, take_over),
    ("reads wait for a round", |it| it.waiting_max as u64, read),
    ("new sessions evict the old", |it| it.sessions_max as u64, evict),
];

/// The default settings of a cluster on a real network.
#[must_use]
pub fn config() -> Config {
    let addresses = (1..=3).map(|host| ([10, 0, 0, host], 1).into()).collect();
    NodeConfig::new(0, "unused".into(), addresses).protocol().expect("the defaults are safe")
}

const OLD_VIEW: View = View::new(1, ServerId(2));

struct Group {
    servers: Vec<Replica<u8>>,
    /// By receiver, in the order of sending.
    flying: VecDeque<(usize, Input<u8>)>,
    now: LocalTime,
}

impl Group {
    fn new(config: &Config, disks: [Durable<u8>; 3]) -> Self {
        let mut group = Self { servers: Vec::new(), flying: VecDeque::new(), now: LocalTime(0) };
        for (me, disk) in (0..).map(ServerId).zip(disks) {
            let mut effects = Effects::new();
            let started =
                Replica::start(Config { me, ..config.clone() }, Paxos, disk, group.now, &mut effects);
            group.servers.push(started.expect("the configuration is safe"));
            group.send(me.0.into(), effects);
        }
        group
    }

    /// Server 0 leads.
    fn led(config: &Config, disks: [Durable<u8>; 3]) -> Self {
        let mut group = Self::new(config, disks);
        group.give(0, Input::Campaign);
        group.settle();
        group
    }

    fn give(&mut self, at: usize, input: Input<u8>) {
        let mut effects = Effects::new();
        self.servers[at].step(input, self.now, &mut effects);
        self.send(at, effects);
    }

    fn send(&mut self, at: usize, mut effects: Effects<u8>) {
        let (from, incarnation) = (self.servers[at].config().me, self.servers[at].durable().incarnation);
        for effect in effects.drain() {
            if let Effect::Send { to, message, .. } = effect {
                self.flying.push_back((to.0.into(), Input::Receive { from, incarnation, message }));
            }
        }
    }

    fn deliver_while(&mut self, goes_on: impl Fn(&Self) -> bool) {
        while goes_on(self)
            && let Some((to, input)) = self.flying.pop_front()
        {
            self.give(to, input);
        }
    }

    fn settle(&mut self) {
        self.deliver_while(|_| true);
    }

    /// Fires timers until all servers take part, and have applied so many slots.
    fn finish(&mut self, slots: u64) {
        for _ in 0..1000 {
            self.settle();
            if self.servers.iter().all(|it| it.applied() >= Slot(slots) && it.recovering().is_none()) {
                return;
            }
            self.now = self.now + self.servers[0].config().renew_interval;
            for timer in [Timer::Renew, Timer::Retry, Timer::CatchUp] {
                (0..3).for_each(|at| self.give(at, Input::Timeout(timer)));
            }
        }
        panic!("the servers never finish");
    }

    fn open(&mut self, at: usize, nonces: Range<u64>) {
        nonces.for_each(|nonce| self.give(at, Input::Submit(Command::Open { nonce })));
    }
}

fn chosen(n: u64) -> Durable<u8> {
    (1..=n).map(|slot| Record::Learnt { slot: Slot(slot), command: Command::NoOp }).collect()
}

fn inherit(n: u64) {
    let votes = (2..=n).map(|nonce| Record::Vote {
        view: OLD_VIEW,
        slot: Slot(nonce),
        command: Command::Open { nonce },
    });
    let mut group = Group::new(
        &config(),
        [Durable::from_iter([Record::Promise(OLD_VIEW)]), votes.clone().collect(), votes.collect()],
    );
    group.give(0, Input::Campaign);
    group.deliver_while(|it| !matches!(it.servers[0].role(), Role::Leading(_)));
    group.give(0, Input::Read(0));
    group.finish(n);
}

fn fill_gaps(n: u64) {
    let mut group = Group::new(&config(), Default::default());
    for slot in (2..=n).step_by(2).chain((1..=n).step_by(2)).map(Slot) {
        let message = Message::Propose { view: OLD_VIEW, slot, command: Command::NoOp, committed: Slot(n) };
        group.give(0, Input::Receive { from: OLD_VIEW.leader, incarnation: 0, message });
        group.give(0, Input::Timeout(Timer::CatchUp));
        group.flying.clear();
    }
    assert_eq!(group.servers[0].applied(), Slot(n));
}

fn rejoin(n: u64, disk: Option<Record<u8>>) {
    Group::led(&config(), [chosen(n), chosen(n), disk.into_iter().collect()]).finish(n);
}

fn install(n: u64) {
    let mut group = Group::new(&config(), [chosen(n), chosen(n / 2), chosen(0)]);
    (0..3).for_each(|at| group.give(at, Input::Install(group.servers[0].snapshot())));
    group.finish(n);
}

fn reversed_votes(n: u64) {
    let mut group = Group::led(&config(), Default::default());
    group.open(0, 0..n);
    group.give(0, Input::Timeout(Timer::Retry));
    group.flying.make_contiguous().reverse();
    group.finish(n);
}

fn take_over(n: u64) {
    let mut group = Group::led(&config(), Default::default());
    group.open(1, 0..n);
    group.give(1, Input::Timeout(Timer::Forward));
    group.flying.clear();
    group.give(1, Input::Campaign);
    group.finish(n);
}

fn read(n: u64) {
    let mut group = Group::led(&config(), Default::default());
    (0..n).for_each(|read| group.give(0, Input::Read(read)));
    group.settle();
    assert!(matches!(group.servers[0].role(), Role::Leading(it) if it.reads.is_empty()));
}

fn evict(n: u64) {
    let mut group = Group::led(
        &Config { sessions_max: usize::try_from(n).expect("it is small"), ..config() },
        Default::default(),
    );
    for end in [n, 2 * n] {
        group.open(0, end - n..end);
        group.finish(end);
    }
}
