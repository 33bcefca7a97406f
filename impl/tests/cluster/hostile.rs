//! A cluster with keys under attack. The attacker has no key, but has recorded every datagram of an honest client's update.

use std::error::Error;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::sync::atomic::AtomicBool;
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};
use std::{env, io};

use leasehold::config::NodeConfig;
use leasehold::kv::Change;
use leasehold::node::GROUP;
use leasehold::spec::LocalTime;
use leasehold::status::Counters;
use leasehold_engine::support::clock::{BootClock, Clock, to_duration};
use leasehold_engine::support::rng::Rng;
use leasehold_store::client::{Operation, Outcome, Session};
use leasehold_testbed::load::{self, Load};
use leasehold_transport::datagram::Packer;
use leasehold_transport::{Credentials, Entropy, Network, Origin, Received, Sender, Socket, decode};

use crate::cluster::load::RESIDENT_MIB_MAX;
use crate::support::{Cluster, TIMEOUT, leasehold, stdout_of};

/// Pacing: datagrams are sent in this many bursts a second.
const BURSTS_PER_SECOND: u64 = 500;
/// The number of source addresses of the attack.
const SOCKETS: usize = 16;
const RANDOM_BYTES_MAX: usize = 1_400;
/// Size of the pool of random bytes. Generating them for each datagram would take longer than sending it.
const NOISE_BYTES: usize = 1 << 22;
/// Datagram prefixes on a secure network, as defined in `transport/src/secure/packet.rs`.
const INITIATION: [u8; 4] = [1, 1, 0, 0];
const DATA: [u8; 4] = [4, 1, 0, 0];

/// The kind of datagram that an attack sends.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Kind {
    /// Random bytes of random lengths, half of them with the head of a sealed datagram
    Random,
    /// Recorded datagrams, unchanged, from the original address
    Replayed,
    /// Recorded datagrams with one byte altered, from the original address
    Forged,
    /// Recorded datagrams, unchanged, from other addresses
    Moved,
    /// Recorded handshake initiations from other addresses, half of them altered
    Handshakes,
    /// An update that is not sealed
    Unsealed,
}

#[test]
#[ignore = "needs the whole machine: ci/build/test.sh --slow"]
fn every_datagram_that_is_replayed_forged_moved_or_unsealed_is_dropped() {
    let (cluster, config, tap) = overheard();
    let count = |counter: fn(Counters) -> u64| -> u64 {
        (0..3).map(|server| counter(cluster.await_status(server, |_| true).counters)).sum()
    };
    let counts = || (count(|it| it.datagrams_dropped), count(|it| it.datagrams_in));
    let during = |kind, rate| {
        let before = counts();
        let sent = attack(kind, rate, 5, &config, &tap).unwrap();
        let after = counts();
        (sent, after.0 - before.0, after.1 - before.1)
    };
    let (.., among_servers) = during(Kind::Random, 0);
    for kind in [Kind::Replayed, Kind::Forged, Kind::Moved, Kind::Unsealed] {
        let (sent, dropped, taken) = during(kind, 2_000);
        println!(
            "{kind:?}: {sent} sent, {dropped} dropped; {taken} taken, {among_servers} without an attack"
        );
        assert!(dropped >= sent && taken < among_servers * 3 / 2 + 300, "{kind:?}");
    }
    assert_that_nothing_got_in(&cluster);
}

/// `FLOOD_S=600` floods them with random datagrams for ten minutes.
#[test]
#[ignore = "needs the whole machine: ci/build/test.sh --slow"]
fn a_flood_costs_honest_clients_less_than_half_their_throughput() {
    const RATE: u64 = 50_000;
    let (cluster, config, tap) = overheard();
    let throughput = |seconds| {
        let (warm_up, duration) = (Duration::from_secs(1), Duration::from_secs(seconds));
        let load = Load { clients: 64, warm_up, duration, ..Load::default() };
        let measured = load::run(&cluster.destination(), &load, TIMEOUT, &AtomicBool::new(false), || ());
        measured.unwrap().operations() / seconds
    };
    throughput(4); // Warm up caches and buffers.
    let long = env::var("FLOOD_S").map_or(30, |seconds| seconds.parse().unwrap());
    for (kind, seconds) in [(Kind::Handshakes, 10), (Kind::Random, long.max(10))] {
        let calm = throughput(8);
        let (rate, flooded) = scope(|scope| {
            let enemy = scope.spawn(|| {
                let begun = Instant::now();
                attack(kind, RATE, seconds, &config, &tap).unwrap() / begun.elapsed().as_secs()
            });
            sleep(Duration::from_secs(1)); // The clients have to connect during the flood.
            let flooded = throughput(seconds - 4);
            (enemy.join().unwrap(), flooded)
        });
        let mib: Vec<_> = cluster.process_ids().into_iter().map(resident_mib).collect();
        println!(
            "{kind:?}: {rate} datagrams a second; {flooded} updates a second, {calm} before; {mib:?} MiB"
        );
        assert!(rate * 10 >= RATE * 9, "{kind:?}: the flood was too thin");
        assert!(flooded * 2 > calm, "{kind:?}: throughput has halved");
        assert!(mib.iter().all(|&mib| mib < RESIDENT_MIB_MAX), "{kind:?}: a server has grown");
    }
    assert_that_nothing_got_in(&cluster);
}

/// A cluster, and the recording of an update that was overwritten since.
fn overheard() -> (Cluster, NodeConfig, Tap) {
    let cluster = Cluster::of(3).keys().production_lease().start();
    cluster.leader();
    let config = NodeConfig::load(&cluster.config_path(0)).unwrap();
    let tap = record(&config, cluster.destination().credentials.unwrap()).unwrap();
    cluster.client().store().put("hostile", "thrown out").wait().unwrap();
    (cluster, config, tap)
}

fn assert_that_nothing_got_in(cluster: &Cluster) {
    cluster.await_equal();
    assert_eq!(cluster.client().store().get("hostile").wait().unwrap(), Some("thrown out".into()));
    let mut list = leasehold(["kv", "list", "--json"]);
    list.env("LEASEHOLD_CONFIG", cluster.client_config_path());
    for line in stdout_of(&mut list).lines() {
        let entry: serde_json::Value = serde_json::from_str(line).unwrap();
        let key = entry["key"].as_str().unwrap();
        assert!(key == "hostile" || key.starts_with("key"), "no honest client wrote {key}");
    }
}

fn resident_mib(process: u32) -> u64 {
    leasehold_node::platform::resident_bytes(process).expect("the server runs") >> 20
}

/// A network that records the datagrams it sends.
struct Tap {
    socket: UdpSocket,
    sent: Vec<(SocketAddr, Vec<u8>)>,
}

impl Network for &mut Tap {
    fn now(&self) -> Duration {
        to_duration(BootClock.now() - LocalTime(0))
    }
    fn wait(&mut self, _: Option<Duration>) -> io::Result<()> {
        sleep(Duration::from_millis(1));
        Ok(())
    }
    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>> {
        match self.socket.recv_from(buffer) {
            Ok(received) => Ok(Some(received)),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(None),
            Err(error) => Err(error),
        }
    }
    fn send(&mut self, to: SocketAddr, datagram: &[u8]) -> bool {
        self.sent.push((to, datagram.to_vec()));
        self.socket.send_to(datagram, to).is_ok()
    }
}

fn socket() -> io::Result<UdpSocket> {
    let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?;
    socket.set_nonblocking(true)?;
    Ok(socket)
}

/// The servers' addresses, which are all loopback IP addresses.
fn addresses(config: &NodeConfig) -> Vec<SocketAddr> {
    config.addresses().into_iter().flatten().collect()
}

fn change() -> Vec<u8> {
    Change::Put { key: "hostile".into(), value: "got in".into() }.encode()
}

/// Performs one update as a client and records its datagrams.
fn record(config: &NodeConfig, credentials: Credentials) -> Result<Tap, Box<dyn Error>> {
    let mut tap = Tap { socket: socket()?, sent: Vec::new() };
    let mut rng = Rng::from_system();
    let origin = Origin { cluster: config.cluster, sender: Sender::Client(rng.next_u64()), generation: 0 };
    let bytes = config.datagram_bytes();
    let mut socket = Socket::over(&mut tap, origin, bytes, Some(credentials), Entropy::system());
    let mut session = Session::new(addresses(config), rng);
    let mut received = Received::default();
    session.begin(Operation::Propose(change().into()), BootClock.now());
    let begun = Instant::now();
    while begun.elapsed() < TIMEOUT {
        while let Some((to, request)) = session.poll(BootClock.now()) {
            socket.send(to, GROUP, &request);
        }
        socket.flush();
        socket.wait(None)?;
        while socket.receive(&mut received)? {
            for response in received.messages().filter_map(|(_, body)| decode(body).ok()) {
                match session.on_response(response, BootClock.now()) {
                    Some(Outcome::Applied { .. }) => {
                        drop(socket);
                        return Ok(tap);
                    }
                    Some(other) => return Err(format!("the update was not applied: {other:?}").into()),
                    None => {}
                }
            }
        }
    }
    Err("no server answered".into())
}

/// Sends `rate` datagrams a second to all servers together. Returns how many it sent.
fn attack(
    kind: Kind,
    rate: u64,
    seconds: u64,
    config: &NodeConfig,
    tap: &Tap,
) -> Result<u64, Box<dyn Error>> {
    let mut rng = Rng::seeded(1);
    let others: Vec<UdpSocket> = (0..SOCKETS).map(|_| socket()).collect::<Result<_, _>>()?;
    let of_kind = |head: [u8; 4]| tap.sent.iter().filter(move |(_, bytes)| bytes.starts_with(&head));
    let (data, initiations): (Vec<_>, Vec<_>) = (of_kind(DATA).collect(), of_kind(INITIATION).collect());
    let (servers, unsealed) = (addresses(config), unsealed_update(config)?);
    let noise: Vec<u8> = (0..NOISE_BYTES / 8).flat_map(|_| rng.next_u64().to_le_bytes()).collect();
    let (begun, duration) = (Instant::now(), Duration::from_secs(seconds));
    let (mut tried, mut sent, mut datagram) = (0, 0, Vec::new());
    while begun.elapsed() < duration {
        let due = rate * u64::try_from(begun.elapsed().as_micros())? / 1_000_000;
        while tried < due {
            let pick =
                |from: &[&'_ (SocketAddr, Vec<u8>)], rng: &mut Rng| from[index(rng, from.len())].clone();
            let other = &others[index(&mut rng, SOCKETS)];
            let anywhere = servers[index(&mut rng, servers.len())];
            let (from, to) = match kind {
                Kind::Random => {
                    random(&mut rng, &noise, &mut datagram);
                    (other, anywhere)
                }
                Kind::Unsealed => {
                    datagram.clone_from(&unsealed);
                    (other, anywhere)
                }
                Kind::Replayed | Kind::Forged | Kind::Moved => {
                    let (to, recorded) = pick(&data, &mut rng);
                    datagram = recorded;
                    if kind == Kind::Forged {
                        alter(&mut rng, &mut datagram);
                    }
                    (if kind == Kind::Moved { other } else { &tap.socket }, to)
                }
                Kind::Handshakes => {
                    let (to, recorded) = pick(&initiations, &mut rng);
                    datagram = recorded;
                    if rng.percent(50) {
                        alter(&mut rng, &mut datagram);
                    }
                    (other, to)
                }
            };
            tried += 1;
            sent += u64::from(from.send_to(&datagram, to).is_ok());
        }
        sleep(Duration::from_micros(1_000_000 / BURSTS_PER_SECOND));
    }
    Ok(sent)
}

fn index(rng: &mut Rng, length: usize) -> usize {
    usize::try_from(rng.below(length as u64)).unwrap_or(0)
}

/// Fills `datagram` from `noise`, half the time after the prefix of a sealed datagram.
fn random(rng: &mut Rng, noise: &[u8], datagram: &mut Vec<u8>) {
    datagram.clear();
    if rng.percent(50) {
        datagram.extend(DATA);
    }
    let length = index(rng, RANDOM_BYTES_MAX);
    let at = index(rng, noise.len() - length);
    datagram.extend(&noise[at..at + length]);
}

fn alter(rng: &mut Rng, datagram: &mut [u8]) {
    let at = index(rng, datagram.len());
    datagram[at] ^= 1 << rng.below(8);
}

/// An update as it is sent on a network without keys.
fn unsealed_update(config: &NodeConfig) -> Result<Vec<u8>, Box<dyn Error>> {
    let origin = Origin { cluster: config.cluster, sender: Sender::Client(7), generation: 0 };
    let mut session = Session::new(addresses(config), Rng::seeded(1));
    session.begin(Operation::Propose(change().into()), BootClock.now());
    let (_, request) = session.poll(BootClock.now()).ok_or("a client begins at once")?;
    let mut packer = Packer::new(origin, config.datagram_bytes());
    let mut datagram = Vec::new();
    packer.push(GROUP, &request, |_| {})?;
    packer.flush(|bytes| datagram = bytes.to_vec());
    Ok(datagram)
}
