//! Fuzzes datagrams before authentication. Two servers and a client communicate while the input replays, alters, truncates,
//! delays and forges datagrams, restarts servers and advances time. Every delivered message must come from its claimed
//! sender, reach its intended recipient, be unaltered, and arrive at most once. The exception: a client may resend a message
//! once if a restarted or slow server may not have understood it.
#![no_main]

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::LazyLock;
use std::time::Duration;

use fuzz::Input;
use leasehold_transport::secure::Secure;
use leasehold_transport::{
    ClientKeys, Credentials, DATAGRAM_BYTES_MAX, Entropy, Network, Origin, Peer, PrivateKey, PublicKey, Role,
    Secret, Sender,
};
use libfuzzer_sys::fuzz_target;

const SIDES: usize = 3;
const CLIENT: usize = 2;
const STEPS_MAX: usize = 200;

type Sent = (usize, SocketAddr, Vec<u8>);

/// The network: every datagram sent, each side's receive queue, and the time.
#[derive(Clone, Default)]
struct World {
    sent: Rc<RefCell<Vec<Sent>>>,
    waiting: Rc<RefCell<[VecDeque<(SocketAddr, Vec<u8>)>; SIDES]>>,
    now: Rc<Cell<Duration>>,
}

struct Card(World, usize);

impl Network for Card {
    fn now(&self) -> Duration {
        self.0.now.get()
    }
    fn wait(&mut self, _: Option<Duration>) -> io::Result<()> {
        Ok(())
    }
    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>> {
        let Some((from, bytes)) = self.0.waiting.borrow_mut()[self.1].pop_front() else { return Ok(None) };
        buffer[..bytes.len()].copy_from_slice(&bytes);
        Ok(Some((bytes.len(), from)))
    }
    fn send(&mut self, to: SocketAddr, datagram: &[u8]) -> bool {
        let to = (0..SIDES).find(|&side| address(side) == to).expect("nobody else is spoken to");
        self.0.sent.borrow_mut().push((to, address(self.1), datagram.to_vec()));
        true
    }
}

fn address(side: usize) -> SocketAddr {
    ([10, 0, 0, u8::try_from(side).expect("few")], 1000).into()
}

/// Each side's key pair.
static KEYS: LazyLock<Vec<(PrivateKey, PublicKey)>> = LazyLock::new(|| {
    let key = |seed| PrivateKey::generate(&mut Entropy::seeded(seed));
    (0..SIDES as u64).map(key).map(|key| (key.clone(), key.public())).collect()
});

/// A side's identity after `boots` starts.
fn peer(side: usize, boots: u64) -> Peer {
    match side {
        CLIENT => Peer::Client(Role::ReadOnly),
        _ => Peer::Server { id: u8::try_from(side).expect("few"), generation: boots },
    }
}

fn start(world: &World, side: usize, boots: u64) -> Secure<Card> {
    let sender = match peer(side, boots) {
        Peer::Server { id, .. } => Sender::Server(id),
        _ => Sender::Client(0),
    };
    let origin = Origin { cluster: 7, sender, generation: boots };
    let credentials = Credentials {
        key: KEYS[side].0.clone(),
        secrets: vec![Secret::generate(&mut Entropy::seeded(100))],
        servers: (0..CLIENT).map(|server| (Some(address(server)), vec![KEYS[server].1])).collect(),
        clients: vec![ClientKeys { name: "c".into(), key: vec![KEYS[CLIENT].1], role: Role::ReadOnly }],
    };
    let entropy = Entropy::seeded(1_000 * boots + side as u64);
    Secure::new(Card(world.clone(), side), entropy, origin, credentials)
}

fuzz_target!(|data: &[u8]| {
    let world = World::default();
    let mut boots = [1_u64; SIDES];
    let mut sides: [_; SIDES] = std::array::from_fn(|side| start(&world, side, 1));
    let (mut unheard, mut delivered, mut said) = (BTreeMap::new(), 0, 0_u64);
    let (mut input, mut buffer) = (Input(data), vec![0; DATAGRAM_BYTES_MAX]);
    for _ in 0..STEPS_MAX {
        if input.is_over() {
            break;
        }
        let step = input.byte();
        let side = usize::from(step >> 4) % SIDES;
        match step & 0x0F {
            // Send a new message to a server. It encodes its sender, sequence number and boot count.
            0..=3 => {
                let to = (side + 1) % CLIENT;
                said += 1;
                let mut words =
                    [said.to_le_bytes(), (side as u64).to_le_bytes(), boots[side].to_le_bytes()].concat();
                words.extend(input.bytes());
                if words.len() <= 2_000 && side != to {
                    let times = if side == CLIENT { 2 } else { 1 };
                    unheard.insert((to, words.clone()), times);
                    sides[side].send(address(to), &words);
                }
            }
            // Deliver all datagrams in flight.
            4..=7 => {
                let sent = world.sent.borrow();
                for (to, from, bytes) in &sent[delivered..] {
                    world.waiting.borrow_mut()[*to].push_back((*from, bytes.clone()));
                }
                delivered = sent.len();
            }
            // Replay a datagram: unchanged, altered, truncated, or from another address.
            8..=10 => {
                let sent = world.sent.borrow();
                let index = input.short();
                if let Some((to, from, bytes)) = sent.get(index % sent.len().max(1)) {
                    let (at, with, cut, elsewhere) =
                        (input.short(), input.byte(), input.byte(), input.byte());
                    let mut bytes = bytes.clone();
                    bytes.truncate(bytes.len().saturating_sub(usize::from(cut)));
                    let length = bytes.len().max(1);
                    bytes.iter_mut().skip(at % length).take(1).for_each(|byte| *byte ^= with);
                    let from = if elsewhere == 0 { *from } else { address(side) };
                    let to = if elsewhere & 2 == 0 { *to } else { side };
                    world.waiting.borrow_mut()[to].push_back((from, bytes));
                }
            }
            // Inject arbitrary bytes.
            11 => {
                let from = address(usize::from(input.byte()) % SIDES);
                world.waiting.borrow_mut()[side].push_back((from, input.bytes().to_vec()));
            }
            12 | 13 => world.now.set(world.now.get() + Duration::from_millis(50) * u32::from(input.byte())),
            14 => {
                boots[side] += 1;
                sides[side] = start(&world, side, boots[side]);
            }
            _ => world.sent.borrow_mut().truncate(delivered),
        }
        for (at, one) in sides.iter_mut().enumerate() {
            while let Some((length, from, by)) = one.receive(&mut buffer).expect("the card has no errors") {
                let words = buffer[..length].to_vec();
                let number = |at: usize| u64::from_le_bytes(std::array::from_fn(|index| words[at + index]));
                let left = unheard.get_mut(&(at, words.clone())).filter(|left| **left > 0);
                *left.unwrap_or_else(|| panic!("heard what was not sent, or too often: {words:?}")) -= 1;
                let sender = usize::try_from(number(8)).expect("few");
                assert_eq!(
                    (from, by),
                    (address(sender), peer(sender, number(16))),
                    "heard from somebody else"
                );
            }
            while one.take_warning().is_some() {}
        }
    }
});
