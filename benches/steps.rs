//! One server's handlers, driven without a disk or a network, for the benches and the instruction counts.

use std::collections::VecDeque;

use leasehold_engine::handlers::payload::Payload;
use spec::{
    Command, Config, Durable, Effect, Effects, Input, LocalTime, Message, Paxos, Replica, ServerId, Slot,
    Span, Update, View,
};

const LEADER: ServerId = ServerId(0);
const OTHERS: [ServerId; 2] = [ServerId(1), ServerId(2)];
const VIEW: View = View::new(1, LEADER);
const LEASE_TERM: Span = Span(600_000_000);
/// The clock is frozen: no timer expires, as in the normal case.
const NOW: LocalTime = LocalTime(0);

/// The maximum number of updates that a leader has in flight.
#[must_use]
pub fn window() -> u64 {
    config(LEADER).window as u64
}

/// The slot of an update: slot 1 opened the session.
#[must_use]
pub fn slot_of(sequence: u64) -> Slot {
    Slot(1 + sequence)
}

/// The bundle of so many updates that follows so many earlier bundles.
fn bundle(earlier: u64, count: u16, value: &Payload) -> Command<Payload> {
    let sequences = (earlier * u64::from(count) + 1..).take(count.into());
    Command::Bundle(
        sequences
            .map(|sequence| Update { session: crate::SESSION, sequence, value: value.clone() })
            .collect(),
    )
}

fn config(me: ServerId) -> Config {
    Config::new(me, 3, LEASE_TERM)
}

/// A server, and the messages that it has sent to itself.
#[derive(Debug)]
pub struct Server {
    me: ServerId,
    replica: Replica<Payload>,
    effects: Effects<Payload>,
    to_self: VecDeque<Message<Payload>>,
}

impl Server {
    fn new(me: ServerId) -> Self {
        let mut effects = Effects::new();
        let replica = Replica::start(config(me), Paxos, Durable::default(), NOW, &mut effects)
            .expect("the configuration is safe");
        effects.drain().for_each(drop); // the first timer
        Self { me, replica, effects, to_self: VecDeque::new() }
    }

    /// A leader with an open session.
    #[must_use]
    pub fn leading() -> Self {
        let mut leader = Self::new(LEADER);
        leader.replica.step(Input::Campaign, NOW, &mut leader.effects);
        leader.carry_out();
        let promise = Message::Promise {
            view: VIEW,
            committed: Slot::NONE,
            reports: Vec::new(),
            above: Slot::NONE,
            up_to: Slot::LAST,
            more: false,
        };
        leader.receive(OTHERS[0], promise);
        leader.submit(Command::Open { nonce: 1 });
        leader.receive_votes(crate::SESSION.0);
        leader
    }

    /// An acceptor that has promised the leader's view and knows the session.
    #[must_use]
    pub fn following() -> Self {
        let mut acceptor = Self::new(OTHERS[0]);
        acceptor.receive(
            LEADER,
            Message::Prepare { view: VIEW, committed: Slot::NONE, up_to: Slot::LAST, hears: false },
        );
        acceptor.vote(crate::SESSION.0, Command::Open { nonce: 1 });
        acceptor
    }

    /// Drives a leader until updates `sequences` are chosen, with up to `window` in flight.
    pub fn lead(&mut self, sequences: std::ops::RangeInclusive<u64>, window: u64, value: &Payload) {
        let (mut first, last) = (*sequences.start(), *sequences.end());
        while first <= last {
            let under_way = first..=last.min(first + window - 1);
            under_way.clone().for_each(|sequence| self.submit(crate::update(sequence, value)));
            under_way.for_each(|sequence| self.receive_votes(slot_of(sequence)));
            first += window;
        }
        assert_eq!(self.replica.applied(), slot_of(last));
    }

    /// Lets an acceptor vote for and learn updates `sequences`.
    pub fn follow(&mut self, sequences: std::ops::RangeInclusive<u64>, value: &Payload) {
        let last = slot_of(*sequences.end());
        for sequence in sequences {
            self.vote(slot_of(sequence), crate::update(sequence, value));
        }
        self.receive(LEADER, Message::Committed { view: VIEW, up_to: last });
        assert_eq!(self.replica.applied(), last);
    }

    /// Like [`Self::lead`], with `count` updates in each bundle.
    pub fn lead_bundles(&mut self, bundles: u64, count: u16, value: &Payload) {
        for earlier in 0..bundles {
            self.submit(bundle(earlier, count, value));
            self.receive_votes(slot_of(earlier + 1));
        }
        assert_eq!(self.replica.number(), slot_of(bundles * u64::from(count)));
    }

    /// Like [`Self::follow`], with `count` updates in each bundle.
    pub fn follow_bundles(&mut self, bundles: u64, count: u16, value: &Payload) {
        (0..bundles).for_each(|earlier| self.vote(slot_of(earlier + 1), bundle(earlier, count, value)));
        self.receive(LEADER, Message::Committed { view: VIEW, up_to: slot_of(bundles) });
        assert_eq!(self.replica.number(), slot_of(bundles * u64::from(count)));
    }

    /// Delivers a Propose that marks the previous slot as chosen, as from a leader with one update in flight.
    fn vote(&mut self, slot: Slot, command: Command<Payload>) {
        let committed = Slot(slot.0 - 1);
        self.receive(LEADER, Message::Propose { view: VIEW, slot, command, committed });
    }

    fn submit(&mut self, command: Command<Payload>) {
        self.replica.step(Input::Submit(command), NOW, &mut self.effects);
        self.carry_out();
    }

    fn receive_votes(&mut self, slot: Slot) {
        OTHERS.into_iter().for_each(|from| self.receive(from, Message::Accept { view: VIEW, slot }));
    }

    fn receive(&mut self, from: ServerId, message: Message<Payload>) {
        self.replica.step(Input::Receive { from, incarnation: 0, message }, NOW, &mut self.effects);
        self.carry_out();
    }

    /// Delivers the server's messages to itself until none are left.
    fn carry_out(&mut self) {
        loop {
            for effect in self.effects.drain() {
                if let Effect::Send { to, message, .. } = effect
                    && to == self.me
                {
                    self.to_self.push_back(message);
                }
            }
            let Some(message) = self.to_self.pop_front() else { return };
            self.replica.step(
                Input::Receive { from: self.me, incarnation: 0, message },
                NOW,
                &mut self.effects,
            );
        }
    }
}
