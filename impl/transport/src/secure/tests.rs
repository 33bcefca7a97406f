//! Three servers and their clients on an in-memory network, where an attacker can read, replay and inject any datagram.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use proptest::prelude::*;

use super::noise::KEY_BYTES;
use super::packet::{COOKIE_BYTES, DATA, INITIATION, INITIATION_BYTES, REFUSAL, RESET, RESPONSE};
use super::*;
use crate::datagram::{Role, Sender};

/// Arrival time, source and bytes.
type Letter = (Duration, SocketAddr, Vec<u8>);
type Post = Rc<RefCell<BTreeMap<SocketAddr, VecDeque<Letter>>>>;

/// Source, destination and bytes.
type Sent = (SocketAddr, SocketAddr, Vec<u8>);

/// The network: a queue per address, every datagram ever sent, the time, and the one-way delay.
#[derive(Clone, Debug, Default)]
struct World {
    post: Post,
    sent: Rc<RefCell<Vec<Sent>>>,
    now: Rc<Cell<Duration>>,
    way: Rc<Cell<Duration>>,
    weather: Rc<RefCell<Option<Weather>>>,
}

/// Loss and reordering on a bad link.
#[derive(Debug)]
struct Weather {
    loss_percent: u32,
    chance: Entropy,
    lost: u32,
}

#[derive(Debug)]
struct Card(World, SocketAddr);

impl Network for Card {
    fn now(&self) -> Duration {
        self.0.now()
    }
    fn wait(&mut self, _: Option<Duration>) -> io::Result<()> {
        Ok(())
    }
    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>> {
        let mut post = self.0.post.borrow_mut();
        let waiting = post.entry(self.1).or_default();
        let is_there = waiting.front().is_some_and(|(at, _, _)| *at <= self.0.now());
        let datagram = is_there.then(|| waiting.pop_front()).flatten();
        Ok(datagram.map(|(_, from, bytes)| {
            buffer[..bytes.len()].copy_from_slice(&bytes);
            (bytes.len(), from)
        }))
    }
    fn send(&mut self, to: SocketAddr, datagram: &[u8]) -> bool {
        self.0.sent.borrow_mut().push((self.1, to, datagram.to_vec()));
        self.0.deliver(self.1, to, datagram);
        true
    }
}

impl World {
    fn now(&self) -> Duration {
        self.now.get()
    }
    fn deliver(&self, from: SocketAddr, to: SocketAddr, datagram: &[u8]) {
        let mut at = self.now() + self.way.get();
        if let Some(weather) = &mut *self.weather.borrow_mut() {
            if weather.chance.percent(weather.loss_percent) {
                weather.lost += 1;
                return;
            }
            at -= self.way.get() * (weather.chance.number() % 100) / 200;
        }
        let mut post = self.post.borrow_mut();
        let waiting = post.entry(to).or_default();
        let place = waiting.partition_point(|(other, _, _)| *other <= at);
        waiting.insert(place, (at, from, datagram.to_vec()));
    }
    fn pass(&self, span: Duration) {
        self.now.set(self.now.get() + span);
    }
    fn sent(&self) -> usize {
        self.sent.borrow().len()
    }
    /// The number of datagrams sent, excluding resets and refusals.
    fn answers(&self) -> usize {
        self.sent.borrow().iter().filter(|(_, _, bytes)| ![RESET, REFUSAL].contains(&bytes[0])).count()
    }
    fn last_of(&self, kind: u8) -> Sent {
        self.sent.borrow().iter().rfind(|(_, _, bytes)| bytes[0] == kind).cloned().expect("one was sent")
    }
}

type Side = Secure<Card>;

fn address(server: u8) -> SocketAddr {
    ([10, 0, 0, server], 1000).into()
}

fn key(number: u8) -> PrivateKey {
    PrivateKey([number + 1; KEY_BYTES])
}

fn client_address(client: u8) -> SocketAddr {
    ([10, 0, 1, client], 2000).into()
}

/// An identity and its keys.
type Papers = (Origin, Credentials);

fn papers(me: Claim, key: PrivateKey) -> Papers {
    let (sender, generation) = match me {
        Claim::Server { id, generation } => (Sender::Server(id), generation),
        Claim::Client => (Sender::Client(0), 0),
    };
    let client = |name: &str, number, role| ClientKeys {
        name: name.into(),
        key: vec![self::key(number).public()],
        role,
    };
    let credentials = Credentials {
        key,
        secrets: vec![Secret([9; KEY_BYTES])],
        servers: (0..3).map(|id| (Some(address(id)), vec![self::key(id).public()])).collect(),
        clients: vec![client("ann", 10, Role::ReadWrite), client("bob", 11, Role::ReadOnly)],
    };
    (Origin { cluster: 7, sender, generation }, credentials)
}

fn side(world: &World, at: SocketAddr, seed: u64, (origin, credentials): Papers) -> Side {
    Secure::new(Card(world.clone(), at), Entropy::seeded(seed), origin, credentials)
}

fn server(world: &World, id: u8, generation: u64) -> Side {
    side(
        world,
        address(id),
        u64::from(id) + 100 * generation,
        papers(Claim::Server { id, generation }, key(id)),
    )
}

fn client(world: &World, number: u8) -> Side {
    side(world, client_address(number), u64::from(number), papers(Claim::Client, key(number)))
}

/// Receives all pending datagrams.
fn heard(side: &mut Side) -> Vec<(Vec<u8>, Peer)> {
    thread_local!(static BUFFER: RefCell<Vec<u8>> = RefCell::new(vec![0; DATAGRAM_BYTES_MAX]));
    BUFFER.with_borrow_mut(|buffer| {
        let mut heard = Vec::new();
        while let Some((length, _, peer)) = side.receive(buffer).unwrap() {
            heard.push((buffer[..length].to_vec(), peer));
        }
        heard
    })
}

/// Sends `text` and lets both sides run. Returns the datagrams that `other` received.
fn say(one: &mut Side, other: &mut Side, to: SocketAddr, text: &[u8]) -> Vec<(Vec<u8>, Peer)> {
    one.send(to, text);
    let mut all = Vec::new();
    for _ in 0..4 {
        all.extend(heard(other));
        assert_eq!(heard(one), []);
    }
    all
}

/// The number of Diffie-Hellman contexts created since `begun`: two per side of a handshake.
fn curves_since(begun: usize) -> usize {
    noise::CURVES.get() - begun
}

fn texts(heard: Vec<(Vec<u8>, Peer)>) -> Vec<Vec<u8>> {
    heard.into_iter().map(|(text, _)| text).collect()
}

#[test]
fn what_is_said_is_heard_from_who_said_it_and_nobody_else_can_read_it() {
    let world = World::default();
    let (mut zero, mut one, mut bob) = (server(&world, 0, 4), server(&world, 1, 9), client(&world, 11));
    let text = b"attack at dawn";
    let peer = Peer::Server { id: 0, generation: 4 };
    assert_eq!(say(&mut zero, &mut one, address(1), text), [(text.to_vec(), peer)]);
    assert!(one.send(address(0), b"yes"));
    assert_eq!(heard(&mut zero), [(b"yes".to_vec(), Peer::Server { id: 1, generation: 9 })]);
    let reader = Peer::Client(Role::ReadOnly);
    assert_eq!(say(&mut bob, &mut one, address(1), text), [(text.to_vec(), reader)]);
    assert!(!reader.may_write() && !reader.may_be(Sender::Server(0), 4));
    for (_, _, bytes) in &*world.sent.borrow() {
        assert!(!bytes.windows(6).any(|window| window == b"attack"));
    }
}

#[test]
fn keys_are_renewed_after_so_many_datagrams_to_a_client_that_only_acknowledges() {
    let (world, policy) = (World::default(), RekeyPolicy { datagrams: 10, ..RekeyPolicy::default() });
    let (mut zero, mut ann) = (server(&world, 0, 1).with_policy(policy), client(&world, 10));
    say(&mut ann, &mut zero, address(0), b"export");
    for _ in 0..100 {
        zero.send(client_address(10), b"pairs");
        let number = packet::number8(&world.last_of(DATA).2, 8);
        assert!(number < policy.datagrams + 2, "datagram {number} under one key");
        assert_eq!(texts(heard(&mut ann)), [b"pairs"]);
        ann.send_unanswered(address(0), b"arrived");
        heard(&mut zero);
    }
}

#[test]
fn garbage_is_dropped_without_computation_and_answered_by_a_few_notices_at_most() {
    let world = World::default();
    let mut zero = server(&world, 0, 1);
    let begun = noise::CURVES.get();
    let mut chance = Entropy::seeded(5);
    for round in 0..3000_usize {
        let mut bytes: Vec<u8> = (0..chance.number() % 200).map(|_| chance.bytes()[0]).collect();
        if round % 2 == 0 {
            // Mimic the header and length of each packet kind.
            let kind = u8::try_from(round % 5).unwrap();
            bytes.resize([INITIATION_BYTES, INITIATION_BYTES, 70, COOKIE_BYTES, 90][round % 5], 3);
            bytes[..4].copy_from_slice(&packet::head(kind));
        }
        world.deliver(address(1), address(0), &bytes);
    }
    assert_eq!(heard(&mut zero), []);
    while zero.drops().dropped_total() < 3000 {
        assert_eq!(heard(&mut zero), []);
    }
    assert_eq!((world.answers(), zero.sessions.len(), zero.routes.len()), (0, 0, 0));
    assert!(world.sent() <= ANSWERS_MAX as usize);
    assert_eq!(curves_since(begun), 0);
}

#[test]
fn a_datagram_altered_anywhere_is_dropped() {
    let world = World::default();
    let (mut zero, mut one) = (server(&world, 0, 1), server(&world, 1, 1));
    say(&mut zero, &mut one, address(1), b"hello");
    let sent = world.sent.borrow().clone();
    for (from, to, bytes) in sent {
        for at in 0..bytes.len() {
            let mut forged = bytes.clone();
            forged[at] ^= 0x40;
            world.deliver(from, to, &forged);
        }
        for length in 0..bytes.len() {
            world.deliver(from, to, &bytes[..length]);
        }
    }
    let before = world.sent();
    for _ in 0..4 {
        assert_eq!((heard(&mut zero), heard(&mut one)), (vec![], vec![]));
    }
    // An initiation's cookie MAC is ignored unless there is a flood, and its index is covered by the main MAC.
    let is_other = |(_, _, bytes): &&Sent| ![RESPONSE, RESET, REFUSAL].contains(&bytes[0]);
    assert_eq!(world.sent.borrow()[before..].iter().filter(is_other).count(), 0);
    assert_eq!(texts(say(&mut zero, &mut one, address(1), b"still there")), [b"still there"]);
}

#[test]
fn nothing_is_heard_twice_within_a_session() {
    let world = World::default();
    let (mut zero, mut one) = (server(&world, 0, 1), server(&world, 1, 1));
    for number in 0..50_u8 {
        assert_eq!(texts(say(&mut zero, &mut one, address(1), &[number])), [[number]]);
    }
    let sent = world.sent.borrow().clone();
    sent.iter().rev().for_each(|(from, to, bytes)| world.deliver(*from, *to, bytes));
    for _ in 0..4 {
        assert_eq!((heard(&mut zero), heard(&mut one)), (vec![], vec![]));
    }
}

#[test]
fn nothing_of_an_earlier_life_is_heard_after_a_restart_of_either_side() {
    for restarted in 0..2 {
        let world = World::default();
        let (mut zero, mut one) = (server(&world, 0, 1), server(&world, 1, 1));
        say(&mut zero, &mut one, address(1), b"before");
        let recorded = world.sent.borrow().clone();
        if restarted == 0 {
            zero = server(&world, 0, 2);
        } else {
            one = server(&world, 1, 2);
        }
        for _ in 0..3 {
            recorded.iter().for_each(|(from, to, bytes)| world.deliver(*from, *to, bytes));
            assert_eq!((heard(&mut zero), heard(&mut one)), (vec![], vec![]));
        }
        // The side that did not restart detects the restart by its peer's silence.
        zero.send(address(1), b"lost");
        heard(&mut one);
        world.pass(route::SILENCE);
        zero.send(address(1), b"perhaps lost");
        (0..3).for_each(|_| drop((heard(&mut one), heard(&mut zero))));
        let generation = if restarted == 0 { 2 } else { 1 };
        let peer = Peer::Server { id: 0, generation };
        assert_eq!(say(&mut zero, &mut one, address(1), b"after"), [(b"after".to_vec(), peer)]);
    }
}

#[test]
fn a_request_reaches_a_server_that_was_restarted_without_waiting_for_its_silence() {
    let world = World::default();
    let (mut ann, mut zero) = (client(&world, 10), server(&world, 0, 1));
    assert_eq!(say(&mut ann, &mut zero, address(0), b"before").len(), 1);
    world.pass(Duration::from_millis(1_000));
    zero = server(&world, 0, 2);
    let heard = say(&mut ann, &mut zero, address(0), b"after");
    assert_eq!(texts(heard), [b"after"]);
    // The request also arrives if the client sent to the server while it was down.
    world.pass(Duration::from_millis(1_000));
    ann.send(address(0), b"lost");
    world.post.borrow_mut().clear();
    world.pass(Duration::from_millis(1_000));
    zero = server(&world, 0, 3);
    let heard = texts(say(&mut ann, &mut zero, address(0), b"at last"));
    assert!(heard.contains(&b"at last".to_vec()), "{heard:?}");
}

#[test]
fn what_a_client_gave_up_is_not_heard_when_the_network_is_back() {
    let world = World::default();
    let (mut ann, mut zero) = (client(&world, 10), server(&world, 0, 1));
    say(&mut ann, &mut zero, address(0), b"before");
    for _ in 0..2 {
        ann.send(address(0), b"put");
        world.post.borrow_mut().clear();
        world.pass(Duration::from_millis(500));
    }
    world.pass(Duration::from_secs(5));
    let heard = texts(say(&mut ann, &mut zero, address(0), b"read"));
    assert!(heard.contains(&b"read".to_vec()) && !heard.contains(&b"put".to_vec()), "{heard:?}");
}

#[test]
fn only_who_knows_the_secret_can_say_that_keys_are_forgotten() {
    let world = World::default();
    let (mut ann, mut zero) = (client(&world, 10), server(&world, 0, 1));
    say(&mut ann, &mut zero, address(0), b"before");
    world.pass(Duration::from_millis(1_000));
    zero = server(&world, 0, 2);
    ann.send(address(0), b"after");
    heard(&mut zero);
    let (_, _, notice) = world.last_of(RESET);
    world.post.borrow_mut().clear();
    let sent = world.sent();
    for at in 4..notice.len() {
        let mut forged = notice.clone();
        forged[at] ^= 1;
        world.deliver(address(0), client_address(10), &forged);
        heard(&mut ann);
    }
    assert_eq!(world.sent(), sent, "nothing comes of it");
    world.deliver(address(0), client_address(10), &notice);
    heard(&mut ann);
    assert_eq!(world.sent(), sent + 1, "a handshake");
}

#[test]
fn nobody_can_be_another_server_or_a_server_at_all() {
    let world = World::default();
    let liar = Claim::Server { id: 0, generation: 1 };
    for (from, number) in [(address(2), 2), (client_address(11), 11), (address(0), 2)] {
        let mut one = server(&world, 1, 1);
        let mut enemy = side(&world, from, 77, papers(liar, key(number)));
        assert_eq!(say(&mut enemy, &mut one, address(1), b"I am server 0"), []);
        assert!(one.take_warning().unwrap().contains("an identity that does not match its key"));
    }
    let mut one = server(&world, 1, 1);
    // Impersonate server 0 with its key id but without its key.
    let mut enemy = server(&world, 0, 1);
    enemy.credentials.key = key(50);
    enemy.send(address(1), b"I am server 0");
    let (from, to, mut bytes) = world.last_of(INITIATION);
    world.post.borrow_mut().clear();
    bytes[8..16].copy_from_slice(&key(0).public().id().to_le_bytes());
    let code_key = noise::hmac(&[9; KEY_BYTES], &[b"initiation", &key(1).public().0]);
    let code = noise::mac(&code_key, &[&bytes[..82]]);
    bytes[82..98].copy_from_slice(&code);
    world.deliver(from, to, &bytes);
    assert_eq!(heard(&mut one), []);
    assert!(one.take_warning().unwrap().contains("server 0"));
    assert_eq!(one.sessions.len(), 0);
}

#[test]
fn a_wrong_key_or_secret_is_one_line_that_names_the_peer() {
    for wrong_secret in [false, true] {
        let world = World::default();
        let mut one = server(&world, 1, 1);
        let mut wrong = papers(Claim::Server { id: 0, generation: 1 }, key(0));
        if wrong_secret {
            wrong.1.secrets = vec![Secret([8; KEY_BYTES])];
        } else {
            wrong.1.key = key(60);
        }
        let mut zero = side(&world, address(0), 3, wrong);
        for _ in 0..100 {
            assert_eq!(say(&mut zero, &mut one, address(1), b"let me in"), []);
            world.pass(route::RETRY);
        }
        let line = one.take_warning().unwrap();
        assert!(line.contains("server 0") && line.contains(&address(0).to_string()), "{line}");
        assert_eq!(one.take_warning(), None, "a hundred tries and one line");
        world.pass(log::QUIET);
        say(&mut zero, &mut one, address(1), b"let me in");
        assert!(one.take_warning().is_some(), "after a while it is said again");
    }
}

#[test]
fn no_answer_to_whoever_is_not_authentic_is_longer_than_the_question() {
    let world = World::default();
    let (mut zero, mut one) = (server(&world, 0, 1), server(&world, 1, 1));
    zero.send(address(1), b"hello");
    let (from, to, bytes) = world.last_of(INITIATION);
    // Replay often enough to trigger cookies, so that every kind of response occurs.
    for port in 0..500 {
        world.deliver(SocketAddr::new(from.ip(), port), to, &bytes);
    }
    let before = world.sent();
    heard(&mut one);
    let answers = world.sent.borrow()[before..].to_vec();
    let kinds: std::collections::BTreeSet<u8> = answers.iter().map(|(_, _, answer)| answer[0]).collect();
    assert_eq!(kinds, [packet::RESPONSE, packet::COOKIE].into());
    assert!(answers.iter().all(|(_, _, answer)| answer.len() < bytes.len()));
    assert!(answers.len() <= 501);
}

#[test]
fn a_flood_of_handshakes_costs_no_keys_and_no_memory_and_honest_servers_get_through() {
    let world = World::default();
    let (mut zero, mut one, mut two) = (server(&world, 0, 1), server(&world, 1, 1), server(&world, 2, 1));
    zero.send(address(1), b"recorded");
    let (_, to, bytes) = world.last_of(INITIATION);
    world.post.borrow_mut().clear();
    let begun = noise::CURVES.get();
    for second in 0..5 {
        for port in 1..2000 {
            world.deliver(([6, 6, 6, second], port).into(), to, &bytes);
        }
        (0..3).for_each(|_| assert_eq!(heard(&mut one), []));
        world.pass(Duration::from_millis(1_000));
    }
    let computed = curves_since(begun) / 2;
    assert!(computed <= cookie::LOADED_AT as usize * 2, "{computed} handshakes computed");
    assert!(one.sessions.len() <= ANSWERED_MAX && one.routes.is_empty());
    for port in 1..500 {
        world.deliver(([6, 6, 6, 6], port).into(), to, &bytes);
    }
    two.send(address(1), b"honest");
    let mut all = Vec::new();
    (0..4).for_each(|_| {
        all.extend(texts(heard(&mut one)));
        heard(&mut two);
    });
    assert_eq!(all, [b"honest"]);
    assert!(world.sent.borrow().iter().any(|(_, to, bytes)| *to == address(2) && bytes[0] == packet::COOKIE));
}

#[test]
fn keys_are_renewed_while_datagrams_are_under_way_and_old_ones_end() {
    let world = World::default();
    let policy = RekeyPolicy { datagrams: 10, ..RekeyPolicy::default() };
    let mut zero = server(&world, 0, 1).with_policy(policy);
    let mut one = server(&world, 1, 1).with_policy(policy);
    let mut chance = Entropy::seeded(1);
    let mut all = Vec::new();
    for number in 0..500_u16 {
        zero.send(address(1), &number.to_le_bytes());
        world.pass(Duration::from_millis(20));
        if chance.percent(30) {
            // Deliver late and out of order.
            if let Some(queue) = world.post.borrow_mut().get_mut(&address(1)) {
                queue.make_contiguous().reverse();
            }
            all.extend(texts(heard(&mut one)));
            one.send(address(0), b"yes");
            heard(&mut zero);
        }
    }
    (0..3).for_each(|_| {
        all.extend(texts(heard(&mut one)));
        heard(&mut zero);
    });
    all.sort();
    all.dedup();
    assert_eq!(all.len(), 500, "nothing is lost and nothing comes twice");
    let answers = world.sent.borrow().iter().filter(|(_, _, bytes)| bytes[0] == RESPONSE).count();
    assert!(answers >= 20, "{answers} handshakes");
    for side in [&zero, &one] {
        let confirmed = side.sessions.values().filter(|session| session.confirmed).count();
        assert!(confirmed <= SESSIONS_MAX && side.answered.len() <= ANSWERED_MAX);
    }

    let old = world.last_of(packet::DATA);
    world.pass(policy.reject_after);
    zero.send(address(1), b"new keys are needed first");
    world.deliver(old.0, old.1, &old.2);
    assert_eq!(heard(&mut one), []);
}

#[test]
fn both_sides_may_begin_at_once() {
    let world = World::default();
    let (mut zero, mut one) = (server(&world, 0, 1), server(&world, 1, 1));
    zero.send(address(1), b"from 0");
    one.send(address(0), b"from 1");
    let (mut by_zero, mut by_one) = (Vec::new(), Vec::new());
    for _ in 0..4 {
        by_zero.extend(texts(heard(&mut zero)));
        by_one.extend(texts(heard(&mut one)));
    }
    assert_eq!((by_zero, by_one), (vec![b"from 1".to_vec()], vec![b"from 0".to_vec()]));
    for number in 0..20_u8 {
        assert_eq!(texts(say(&mut zero, &mut one, address(1), &[number])), [[number]]);
        assert_eq!(texts(say(&mut one, &mut zero, address(0), &[number])), [[number]]);
    }
}

/// Maximum handshake attempts in `time` milliseconds, allowing for backoff.
fn tries_within(time: u64) -> usize {
    let times = |term: Duration| usize::try_from(u128::from(time) / term.as_millis()).unwrap();
    times(route::RETRY_MAX) + 4 * (times(route::PENDING_TERM) + 1)
}

#[test]
fn however_long_the_way_each_side_of_a_handshake_computes_it_once() {
    for round_trip in [400, 3_000] {
        let world = World::default();
        world.way.set(Duration::from_millis(round_trip / 2));
        let (mut zero, mut one) = (server(&world, 0, 1), server(&world, 1, 1));
        let begun = noise::CURVES.get();
        let count = |kind| world.sent.borrow().iter().filter(|(_, _, bytes)| bytes[0] == kind).count();
        while count(DATA) == 0 {
            assert!(world.now() <= Duration::from_millis(round_trip), "no keys after {round_trip} ms");
            zero.send(address(1), b"hello");
            heard(&mut one);
            world.pass(Duration::from_millis(50));
            heard(&mut zero);
        }
        assert!(count(INITIATION) <= tries_within(round_trip), "{} in {round_trip} ms", count(INITIATION));
        assert_eq!(curves_since(begun), 4, "{round_trip} ms");
        world.pass(Duration::from_millis(round_trip / 2));
        assert!(texts(heard(&mut one)).contains(&b"hello".to_vec()));
    }
}

/// A client sends every 50 ms over a bad link. Returns the time to the first response, the datagrams lost until then, and the
/// number of curve operations up to a minute later.
fn time_to_answer(seed: u64, round_trip: Duration, loss_percent: u32) -> (Duration, u32, usize) {
    let world = World::default();
    world.way.set(round_trip / 2);
    let chance = Entropy::seeded(seed);
    *world.weather.borrow_mut() = Some(Weather { loss_percent, chance, lost: 0 });
    let lost = || world.weather.borrow().as_ref().map_or(0, |weather| weather.lost);
    let (mut ann, mut zero) = (client(&world, 10), server(&world, 0, 1));
    let (begun, mut answered, mut speaks_at) = (noise::CURVES.get(), None, Duration::ZERO);
    while answered.is_none_or(|(at, _)| world.now() < at + Duration::from_secs(60)) {
        assert!(world.now() < Duration::from_secs(200), "no answer with seed {seed}");
        if world.now() >= speaks_at {
            ann.send(address(0), b"hello");
            speaks_at += SPEAKS_EVERY;
        }
        for _ in heard(&mut zero) {
            zero.send(client_address(10), b"yes");
        }
        if !heard(&mut ann).is_empty() && answered.is_none() {
            answered = Some((world.now(), lost()));
        }
        world.pass(STEP);
    }
    let (at, lost) = answered.expect("the loop ends with an answer");
    (at, lost, curves_since(begun))
}

const STEP: Duration = Duration::from_millis(5);
const SPEAKS_EVERY: Duration = Duration::from_millis(50);

#[test]
fn a_link_comes_up_within_three_round_trips_and_what_was_lost_and_stays_up() {
    for round_trip in [20, 300, 2_000].map(Duration::from_millis) {
        for (seed, loss_percent) in (0..20).flat_map(|seed| [0, 10, 30].map(|loss| (seed, loss))) {
            let (took, lost, curves) = time_to_answer(seed, round_trip, loss_percent);
            // A lost datagram is resent within the maximum retransmission timeout.
            let bound = 3 * round_trip + lost * route::RETRY_MAX + SPEAKS_EVERY + 4 * STEP;
            let what = format!("seed {seed}, {round_trip:?} there and back, {loss_percent} % lost");
            assert!(took <= bound, "{what}: an answer after {took:?}, {lost} lost");
            // At higher loss rates, the peer is occasionally considered silent.
            assert!(loss_percent > 10 || curves == 4, "{what}: {curves} computations in a minute");
        }
    }
}

#[test]
fn nothing_is_lost_when_both_sides_begin_at_once_on_a_long_way() {
    let world = World::default();
    world.way.set(Duration::from_millis(200));
    let (mut zero, mut one) = (server(&world, 0, 1), server(&world, 1, 1));
    let (mut by_zero, mut by_one, said) = (0, 0, 600);
    for _ in 0..said {
        zero.send(address(1), b"from 0");
        one.send(address(0), b"from 1");
        world.pass(Duration::from_millis(50));
        by_zero += heard(&mut zero).len();
        by_one += heard(&mut one).len();
    }
    world.pass(Duration::from_millis(200));
    assert_eq!((by_zero + heard(&mut zero).len(), by_one + heard(&mut one).len()), (said, said));
}

#[test]
fn a_server_that_is_down_costs_its_peers_little_and_is_spoken_to_soon_after_its_start() {
    let world = World::default();
    let mut zero = server(&world, 0, 1);
    let begun = noise::CURVES.get();
    let minute = 60_000;
    for _ in 0..minute / 50 {
        zero.send(address(1), b"are you there?");
        world.pass(Duration::from_millis(50));
    }
    assert!(world.sent() <= tries_within(minute), "{} tries in a minute", world.sent());
    assert!(curves_since(begun) <= 2 * 7, "{}", curves_since(begun));
    world.post.borrow_mut().clear();
    let mut one = server(&world, 1, 2);
    one.send(address(0), b"I am back");
    let mut all = texts(heard(&mut zero));
    heard(&mut one);
    all.extend(texts(heard(&mut zero)));
    assert_eq!(all, [b"I am back"]);
}

#[test]
fn an_answer_that_was_altered_does_not_end_a_handshake() {
    let world = World::default();
    let (mut zero, mut one) = (server(&world, 0, 1), server(&world, 1, 1));
    zero.send(address(1), b"hello");
    heard(&mut one);
    let (from, to, mut bytes) = world.last_of(RESPONSE);
    bytes[30] ^= 1;
    world.post.borrow_mut().entry(to).or_default().push_front((world.now(), from, bytes));
    heard(&mut zero);
    assert_eq!(texts(heard(&mut one)), [b"hello"]);
    assert_eq!(zero.drops().dropped(DropReason::NotAuthentic), 1);
}

#[test]
fn whoever_is_refused_is_told_why_by_whoever_knows_the_secret_and_nobody_else() {
    let as_client = |number| papers(Claim::Client, key(number));
    let (mut other_cluster, mut other_server) = (as_client(10), as_client(10));
    other_cluster.0.cluster = 8;
    other_server.1.servers[1].1 = vec![key(41).public()];
    let refused = [
        (as_client(70), Refusal::UnknownKey),
        (papers(Claim::Server { id: 0, generation: 1 }, key(10)), Refusal::NotItsKey),
        (other_server, Refusal::OtherServerKey),
        (other_cluster, Refusal::Unproved),
    ];
    for (papers, why) in refused {
        let world = World::default();
        let (mut one, mut two) = (server(&world, 1, 1), server(&world, 2, 1));
        let mut mallory = side(&world, client_address(1), 5, papers);
        mallory.send(address(1), b"let me in");
        let (from, to, initiation) = world.last_of(INITIATION);
        heard(&mut one);
        let (_, _, refusal) = world.last_of(REFUSAL);
        // Another server's refusal of the same initiation is not attributed to this server.
        world.deliver(from, address(2), &initiation);
        heard(&mut two);
        let (_, _, by_other) = world.last_of(REFUSAL);
        world.post.borrow_mut().clear();
        world.deliver(to, from, &by_other);
        for at in 0..refusal.len() {
            let mut forged = refusal.clone();
            forged[at] ^= 1;
            world.deliver(to, from, &forged);
        }
        heard(&mut mallory);
        assert_eq!(mallory.refusal(), None, "nobody else can say so");
        world.deliver(to, from, &refusal);
        heard(&mut mallory);
        assert_eq!(mallory.refusal(), Some(why));
        assert!(mallory.take_warning().unwrap().contains(&why.to_string()));
    }

    // Once one server has accepted Ann, a refusal from another that lacks her key does not count.
    let world = World::default();
    let (mut ann, mut zero, mut one) = (client(&world, 10), server(&world, 0, 1), server(&world, 1, 1));
    say(&mut ann, &mut one, address(1), b"hello");
    zero.credentials.clients.clear();
    say(&mut ann, &mut zero, address(0), b"hello");
    assert!(ann.take_warning().is_some() && ann.refusal().is_none());
}

#[test]
fn a_server_that_was_restarted_hears_a_client_one_round_trip_after_its_notice() {
    let world = World::default();
    let way = Duration::from_millis(10);
    let (mut ann, mut zero) = (client(&world, 10), server(&world, 0, 1));
    say(&mut ann, &mut zero, address(0), b"before");
    // The server comes back just after Ann's failed handshake attempt, and she sends one more datagram.
    ann.send(address(0), b"lost");
    world.pass(route::SILENCE);
    ann.send(address(0), b"lost, too");
    world.post.borrow_mut().clear();
    world.way.set(way);
    zero = server(&world, 0, 2);
    ann.send(address(0), b"after");
    let (begun, mut all) = (world.now(), Vec::new());
    while all.is_empty() && world.now() < begun + 20 * way {
        world.pass(way);
        all = texts(heard(&mut zero));
        heard(&mut ann);
    }
    assert!(all.contains(&b"after".to_vec()), "{all:?}");
    // The datagram, the reset, a handshake round trip, and the retransmission.
    assert_eq!(world.now() - begun, 5 * way);
}

/// The README's test vectors: both sides' inputs and the datagrams sent.
fn vectors() -> String {
    let world = World::default();
    let (client_seed, server_seed, name) = (10, 101, |bytes: &[u8]| const_hex::encode(bytes));
    let (mut ann, mut one) = (client(&world, 10), server(&world, 1, 1));
    ann.send(address(1), b"hello");
    let cookie = {
        let (from, to, initiation) = world.last_of(INITIATION);
        let mut flooded = server(&world, 1, 1);
        while !flooded.cookies.count(world.now()) {}
        world.deliver(from, to, &initiation);
        assert_eq!(heard(&mut flooded), []);
        world.post.borrow_mut().clear();
        world.deliver(from, to, &initiation);
        world.last_of(packet::COOKIE).2
    };
    let refusal = {
        let mut strict = server(&world, 1, 1);
        strict.credentials.clients.clear();
        let (from, to, initiation) = world.last_of(INITIATION);
        world.post.borrow_mut().clear();
        world.deliver(from, to, &initiation);
        assert_eq!(heard(&mut strict), []);
        world.post.borrow_mut().clear();
        world.deliver(from, to, &initiation);
        world.last_of(REFUSAL).2
    };
    heard(&mut one);
    heard(&mut ann);
    assert_eq!(texts(heard(&mut one)), [b"hello"]);
    let sent = world.sent.borrow().iter().find(|(_, _, bytes)| bytes[0] == DATA).cloned().unwrap();
    let mut restarted = server(&world, 1, 2);
    world.deliver(sent.0, sent.1, &sent.2);
    heard(&mut restarted);
    // Each side uses its first random bytes for cookies and the next for the handshake.
    let ephemeral = |seed| {
        let mut entropy = Entropy::seeded(seed);
        entropy.bytes();
        entropy.bytes()
    };
    let lines = [
        ("secret", name(&[9; KEY_BYTES])),
        ("client's private key", name(&key(10).0)),
        ("client's ephemeral private key", name(&ephemeral(client_seed))),
        ("server's private key", name(&key(1).0)),
        ("server's ephemeral private key", name(&ephemeral(server_seed))),
        ("initiation", name(&world.last_of(INITIATION).2)),
        ("response", name(&world.last_of(RESPONSE).2)),
        ("data, the first", name(&sent.2)),
        ("cookie", name(&cookie)),
        ("refusal", name(&refusal)),
        ("reset", name(&world.last_of(RESET).2)),
    ];
    lines.iter().map(|(what, bytes)| format!("{what}\n  {bytes}\n")).collect()
}

#[test]
fn the_vectors_in_the_readme_are_what_is_sent() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/README.md");
    let readme = std::fs::read_to_string(path).unwrap();
    let (before, rest) = readme.split_once("<!-- vectors -->\n").unwrap();
    let (shown, after) = rest.split_once("<!-- /vectors -->").unwrap();
    let real = format!("```text\n{}```\n", vectors());
    if std::env::var_os("UPDATE_DOCS").is_some() {
        let text = format!("{before}<!-- vectors -->\n{real}<!-- /vectors -->{after}");
        std::fs::write(path, text).unwrap();
        return;
    }
    assert_eq!(shown, real);
}

#[test]
fn what_honest_sides_send_in_vain_is_not_taken_for_forged() {
    let world = World::default();
    let (mut zero, mut one) = (server(&world, 0, 1), server(&world, 1, 1));
    say(&mut zero, &mut one, address(1), b"before");
    let (from, to, bytes) = world.last_of(DATA);
    world.deliver(from, to, &bytes);
    heard(&mut one);
    assert_eq!(one.drops().dropped(DropReason::Repeated), 1);
    one = server(&world, 1, 2);
    say(&mut zero, &mut one, address(1), b"to who was there before");
    assert_eq!(one.drops().dropped(DropReason::NoSession), 1);
    // So many clients that they are asked for cookies.
    for port in 1..200 {
        let keys = papers(Claim::Client, key(10));
        let mut ann = side(&world, ([10, 0, 1, 10], port).into(), port.into(), keys);
        assert_eq!(texts(say(&mut ann, &mut one, address(1), b"hello")), [b"hello"]);
    }
    assert!(world.sent.borrow().iter().any(|(_, _, bytes)| bytes[0] == packet::COOKIE));
    assert_eq!(one.drops().dropped(DropReason::NotAuthentic), 0);
}

#[test]
fn a_server_that_moved_is_spoken_to_at_its_new_address_and_the_old_one_is_forgotten() {
    let world = World::default();
    let (mut ann, mut zero) = (client(&world, 10), server(&world, 0, 1));
    assert_eq!(say(&mut ann, &mut zero, address(0), b"before").len(), 1);
    let new = SocketAddr::from(([10, 0, 9, 9], 1000));
    zero = side(&world, new, 5, papers(Claim::Server { id: 0, generation: 2 }, key(0)));
    assert!(!ann.send(new, b"lost"), "nobody is known to be there");
    ann.set_address(0, new);
    assert_eq!((ann.routes.len(), ann.sessions.len()), (0, 0));
    assert_eq!(texts(say(&mut ann, &mut zero, new, b"after")), [b"after"]);
    assert!(!ann.send(address(0), b"lost"), "nobody is known to be there any more");
}

#[test]
fn a_server_is_heard_where_another_was_that_has_not_been_found_again() {
    let world = World::default();
    let (mut ann, mut one) = (client(&world, 10), server(&world, 1, 1));
    ann.set_address(0, address(1));
    let mut all = Vec::new();
    for _ in 0..4 {
        all.extend(texts(say(&mut ann, &mut one, address(1), b"hello")));
        world.pass(route::RETRY);
    }
    assert!(!all.is_empty(), "its key is not tried");
    let sessions = ann.sessions.len();
    ann.set_address(0, address(0));
    assert_eq!(ann.sessions.len(), sessions, "server 1 is where it was");
    assert_eq!(texts(say(&mut ann, &mut one, address(1), b"still there")), [b"still there"]);
}

#[test]
fn a_client_that_tries_the_key_of_a_removed_server_at_its_successor_is_not_taken_for_forged() {
    let world = World::default();
    let (mut ann, mut one) = (client(&world, 10), server(&world, 1, 1));
    [&mut ann, &mut one].into_iter().for_each(|side| side.set_address(0, address(1)));
    ann.send(address(1), b"lost");
    world.post.borrow_mut().clear();
    world.pass(route::RETRY);
    assert!((0..2).any(|_| !say(&mut ann, &mut one, address(1), b"hello").is_empty()));
    assert_eq!([DropReason::NoSession, DropReason::NotAuthentic].map(|it| one.drops().dropped(it)), [1, 0]);
}

#[test]
fn a_server_that_joins_is_heard_once_its_keys_are_known_and_not_before() {
    let world = World::default();
    let mut zero = server(&world, 0, 1);
    let mut new = side(&world, address(5), 5, papers(Claim::Server { id: 5, generation: 1 }, key(5)));
    assert_eq!(say(&mut new, &mut zero, address(0), b"hello"), []);
    zero.set_keys(5, vec![key(5).public()]);
    zero.set_address(5, address(5));
    zero.send(address(5), b"welcome");
    let (mut at_zero, mut at_new) = (Vec::new(), Vec::new());
    for _ in 0..4 {
        at_new.extend(heard(&mut new));
        at_zero.extend(heard(&mut zero));
    }
    assert_eq!(texts(at_new), [b"welcome"]);
    assert_eq!(
        at_zero,
        [(b"hello".to_vec(), Peer::Server { id: 5, generation: 1 })],
        "what it said first was kept"
    );
}

#[test]
fn a_secret_and_a_servers_key_change_one_server_at_a_time_and_all_are_heard_throughout() {
    let world = World::default();
    let (old, new) = (Secret([9; KEY_BYTES]), Secret([10; KEY_BYTES]));
    let both = vec![key(1).public(), key(41).public()];
    // Both servers' configuration at each stage: secrets, server 1's public keys, server 1's private key.
    let stages: [(Vec<Secret>, Vec<PublicKey>, PrivateKey); 5] = [
        (vec![old.clone()], vec![key(1).public()], key(1)),
        (vec![old.clone(), new.clone()], both.clone(), key(1)),
        (vec![new.clone(), old.clone()], both.clone(), key(41)),
        (vec![new.clone(), old], both, key(41)),
        (vec![new], vec![key(41).public()], key(41)),
    ];
    let make = |id: u8, stage: usize| {
        let (secrets, keys, own) = stages[stage].clone();
        let generation = u64::try_from(stage).unwrap() + 1;
        let own = if id == 1 { own } else { key(id) };
        let (origin, mut credentials) = papers(Claim::Server { id, generation }, own);
        credentials.secrets = secrets;
        credentials.servers[1].1 = keys;
        side(&world, address(id), 1000 * generation + u64::from(id), (origin, credentials))
    };
    let (mut zero, mut one) = (make(0, 0), make(1, 0));
    for stage in 0..stages.len() {
        for restarted in 0..2_u8 {
            if restarted == 0 {
                zero = make(0, stage);
            } else {
                one = make(1, stage);
            }
            world.post.borrow_mut().clear();
            // Both keep sending, and must hear from each other again within a second.
            let (mut by_zero, mut by_one) = (0, 0);
            for _ in 0..20 {
                zero.send(address(1), b"0");
                one.send(address(0), b"1");
                (0..3).for_each(|_| {
                    by_zero += heard(&mut zero).len();
                    by_one += heard(&mut one).len();
                });
                world.pass(Duration::from_millis(50));
            }
            assert!(by_zero > 0 && by_one > 0, "stage {stage}, after server {restarted}");
        }
    }
}

#[test]
fn clients_that_come_and_go_take_bounded_memory() {
    let world = World::default();
    let mut zero = server(&world, 0, 1);
    let clients = 300_u16; // more than the limit on half-open handshakes
    for port in 1..=clients {
        let mut ann =
            side(&world, ([10, 0, 1, 10], port).into(), port.into(), papers(Claim::Client, key(10)));
        ann.send(address(0), b"hello");
        world.pass(Duration::from_millis(100));
        let mut all = heard(&mut zero);
        heard(&mut ann);
        all.extend(heard(&mut zero));
        assert_eq!(all.len(), 1);
    }
    assert_eq!((zero.routes.len(), zero.answered.len()), (usize::from(clients), ANSWERED_MAX));
    assert!(zero.sessions.len() <= usize::from(clients) * SESSIONS_MAX);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    /// Whatever lengths are claimed, nothing panics and nothing is kept.
    #[test]
    fn no_bytes_make_it_panic_or_remember(
        datagrams in prop::collection::vec((0_u8..6, prop::collection::vec(any::<u8>(), 0..300)), 0..50),
    ) {
        let world = World::default();
        let mut zero = server(&world, 0, 1);
        for (kind, mut bytes) in datagrams {
            if bytes.len() >= 4 {
                bytes[..4].copy_from_slice(&packet::head(kind));
            }
            world.deliver(address(1), address(0), &bytes);
        }
        prop_assert_eq!(heard(&mut zero), []);
        prop_assert_eq!((world.answers(), zero.sessions.len(), zero.routes.len()), (0, 0, 0));
    }
}
