//! A cluster that is set up anew, beside a leftover server and the clients of the earlier one.

use spec::internal::lineage::{Lineage, are_apart, brings_history, of_backup};
use spec::*;

const EARLIER: u64 = 0x1111_1111_0000_0001;
const NEW: u64 = 0x2222_2222_0000_0002;

fn update(session: u64, value: u8) -> Command<u8> {
    Command::Update(Update { session: SessionId(Slot(session)), sequence: 1, value })
}

/// Real replicas, each behind its `Lineage` as in the server. Every datagram carries its sender's claim.
struct Net {
    servers: Vec<(Replica<u8>, Lineage)>,
    flying: Vec<(u8, u8, Option<u64>, Message<u8>)>,
    delivered: Vec<(u8, Delivery<u8>)>,
}

impl Net {
    fn new() -> Self {
        let start = |me| {
            let config = Config::new(ServerId(me), 3, Span::ZERO);
            let replica =
                Replica::start(config, Paxos, Durable::default(), LocalTime(0), &mut Effects::new());
            (replica.unwrap(), Lineage::default())
        };
        Self { servers: (0..3).map(start).collect(), flying: Vec::new(), delivered: Vec::new() }
    }

    /// Servers 0 and 1 are set up anew. Server 2 is left over, with a session and an update of the value 99.
    fn with_leftover() -> Self {
        let (mut earlier, mut net) = (Self::new(), Self::new());
        earlier.give(0, Input::Campaign);
        for command in [Command::Open { nonce: EARLIER }, update(1, 99)] {
            earlier.give(0, Input::Submit(command));
            earlier.deliver(|_, _, _| true);
        }
        net.servers[2] = earlier.servers.remove(2);
        assert_eq!(net.servers[2].1.own(), Some(EARLIER));
        net
    }

    fn give(&mut self, me: u8, input: Input<u8>) {
        let ((replica, lineage), mut effects) = (&mut self.servers[usize::from(me)], Effects::new());
        replica.step(input, LocalTime(0), &mut effects);
        lineage.on_log(replica.durable());
        for effect in effects.drain() {
            match effect {
                Effect::Send { to, message, .. } => self.flying.push((me, to.0, lineage.own(), message)),
                Effect::Deliver(it) => self.delivered.push((me, it)),
                _ => {}
            }
        }
    }

    /// Delivers what `passes`, and loses the rest.
    fn deliver(&mut self, passes: impl Fn(u8, u8, &Message<u8>) -> bool) {
        while !self.flying.is_empty() {
            let (from, to, claim, message) = self.flying.remove(0);
            if !passes(from, to, &message) {
                continue;
            }
            let lineage = &mut self.servers[usize::from(to)].1;
            if from != to {
                lineage.on_claim(ServerId(from), claim);
                if lineage.is_apart(ServerId(from)) {
                    continue;
                }
                if brings_history(&message) {
                    lineage.on_history_from(ServerId(from));
                }
            }
            self.give(to, Input::Receive { from: ServerId(from), incarnation: 0, message });
        }
    }

    fn among_the_new(&mut self) {
        self.deliver(|from, to, _| from != 2 && to != 2);
    }

    fn has_applied(&self, server: u8, wanted: u8) -> bool {
        let is_it = |it: &Delivery<u8>| matches!(it, Delivery::Apply { value, .. } if *value == wanted);
        self.delivered.iter().any(|(at, it)| *at == server && is_it(it))
    }
}

#[test]
fn a_leader_with_a_lineage_takes_no_value_of_a_leftover_server() {
    let mut net = Net::with_leftover();
    net.give(0, Input::Campaign);
    net.give(0, Input::Submit(Command::Open { nonce: NEW }));
    net.among_the_new();
    net.give(0, Input::Submit(update(1, 7)));
    net.deliver(|_, _, _| true);
    assert!(net.has_applied(0, 7) && !net.has_applied(0, 99), "{:?}", net.delivered);
}

/// A server cannot tell this peer from a leftover server. If it ignored the peer, the majority would stand still.
#[test]
fn a_server_that_voted_before_the_first_session_takes_the_lineage_of_its_only_peer() {
    let mut net = Net::new();
    let without = |absent| move |from, to, _: &Message<u8>| from != absent && to != absent;
    net.give(0, Input::Campaign);
    net.deliver(without(2));
    net.give(0, Input::Submit(Command::Open { nonce: EARLIER }));
    net.deliver(|from, to, _| from == to);
    net.give(1, Input::Campaign);
    net.give(1, Input::Submit(Command::Open { nonce: NEW }));
    net.deliver(without(0));
    net.give(1, Input::Submit(update(1, 7)));
    net.deliver(without(2));
    assert!(net.has_applied(1, 7));
    assert_eq!(net.servers[0].1.own(), Some(NEW));
}

/// The clients of the earlier cluster go on repeating their updates. Each takes a slot before it is refused.
#[test]
fn old_clients_do_not_keep_a_cluster_from_its_lineage() {
    let mut net = Net::new();
    net.give(0, Input::Campaign);
    let stale = (0..256).map(|client| update(1_000 + client, 0));
    for command in stale.chain([Command::Open { nonce: NEW }, update(257, 7)]) {
        net.give(0, Input::Submit(command));
        net.deliver(|_, _, _| true);
    }
    assert!(net.has_applied(0, 7));
    assert!(net.servers[0].1.own().is_some(), "no lineage, so a leftover server will never be foreign");
}

#[test]
fn a_cluster_gets_a_lineage_although_a_snapshot_precedes_its_first_session() {
    let snapshot = Record::Snapshot(Snapshot { slot: Slot(9), ..Snapshot::default() });
    let first = Record::<u8>::Learnt { slot: Slot(10), command: Command::Open { nonce: NEW } };
    let durable = Durable::from_iter([snapshot, first]);
    let [plain, restored] = [None, Some(of_backup(7))].map(|stored| {
        let mut lineage = Lineage::new(stored);
        lineage.on_log(&durable);
        lineage.own()
    });
    assert_eq!((plain, restored), (Some(NEW), Some(0x2222_2222_0000_0007)));
    assert!(!are_apart(plain, restored), "a restored server may lose its file `lineage`");
    let mut leftover = Lineage::new(Some(EARLIER));
    leftover.on_log(&durable);
    assert_eq!(
        leftover.own(),
        Some(EARLIER),
        "a leftover server that has fetched the snapshot must not pass for new"
    );
}
