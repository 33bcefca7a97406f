//! A closed-loop load generator for the peers, equivalent to `leasehold::load`: one operation at a time per client, several
//! clients per connection, one thread per connection, latencies in an HdrHistogram.
//!
//! It prints `{"begun":true}` after the warm-up, and one object with the results at the end.

mod etcd;
mod framed;
mod measured;

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use clap::{Parser, ValueEnum};
use measured::{Measured, Progress};
use peers::kv::Put;
use serde_json::json;

/// How long a cluster may take to elect a leader after its start.
const TIMEOUT: Duration = Duration::from_secs(30);
/// Interval between polls for a leader.
const ASK_EVERY: Duration = Duration::from_millis(50);
/// How many keys are given their first value together.
const FILLED_AT_ONCE: usize = 1000;

/// A load for a peer of Leasehold
#[derive(Parser, Clone, Debug)]
struct Arguments {
    /// What the servers speak
    #[arg(long, value_enum)]
    protocol: Protocol,
    /// Where servers listen for clients
    #[arg(long, value_delimiter = ',', required = true)]
    servers: Vec<SocketAddr>,
    /// Only print the index of the server that leads, once one does
    #[arg(long)]
    leader: bool,
    /// Only tell etcd that a server will join that listens for its peers at this address
    #[arg(long, value_name = "ADDRESS")]
    join: Option<SocketAddr>,
    /// Only have the last of `--servers`, which was not there before, take the place of this one, by its index
    #[arg(long, value_name = "INDEX")]
    replace: Option<u8>,
    /// How many clients
    #[arg(long, default_value_t = 64)]
    clients: usize,
    /// How many of them share a connection
    #[arg(long, default_value_t = 128)]
    clients_per_connection: usize,
    /// Read, instead of updating
    #[arg(long)]
    reads: bool,
    /// With `--reads`, update in this percentage of the operations
    #[arg(long, default_value_t = 0)]
    updates_percent: u64,
    /// Give every key a value first, as `--reads` does
    #[arg(long)]
    fill: bool,
    /// The length of a value
    #[arg(long, default_value_t = 256)]
    value_bytes: usize,
    /// How many keys are touched, all alike
    #[arg(long, default_value_t = 1000)]
    keys: u64,
    /// How long to run before measuring, in seconds
    #[arg(long, default_value_t = 1.0)]
    warm_up: f64,
    /// How long to measure
    #[arg(long, default_value_t = 5.0)]
    seconds: f64,
    /// How long an operation may take before it is tried elsewhere
    #[arg(long, default_value_t = 2000)]
    attempt_ms: u64,
    /// Of the keys
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

#[derive(Clone, Copy, PartialEq, Debug, ValueEnum)]
enum Protocol {
    /// etcd's gRPC
    Etcd,
    /// That of `peer-map` and `peer-omnipaxos`
    Framed,
}

impl Protocol {
    /// The server that claims to lead.
    fn leader(self, servers: &[SocketAddr]) -> Option<usize> {
        match self {
            Self::Etcd => etcd::leader(servers),
            Self::Framed => framed::leader(servers),
        }
    }
}

/// The workload of one connection's thread.
#[derive(Clone, Debug)]
struct Work {
    servers: Vec<SocketAddr>,
    /// The server to begin with.
    leader: usize,
    clients: usize,
    updates_percent: u64,
    value: Vec<u8>,
    keys: u64,
    seed: u64,
    attempt: Duration,
    /// The measurement window: only operations that complete in it count.
    from: Instant,
    until: Instant,
}

impl Work {
    /// The next pseudorandom key, and whether it is to be read.
    fn next(&mut self) -> (Vec<u8>, bool) {
        // SplitMix64 (Steele, Lea, Flood: Fast splittable pseudorandom number generators, 2014).
        self.seed = self.seed.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.seed;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^= mixed >> 31;
        (key(mixed % self.keys), mixed / self.keys % 100 >= self.updates_percent)
    }
}

fn main() -> Result<(), String> {
    let arguments = Arguments::parse();
    let leader = await_leader(&arguments)?;
    if arguments.leader {
        println!("{leader}");
        return Ok(());
    }
    if let Some(address) = arguments.join {
        return patiently(|| etcd::join(arguments.servers[leader], address));
    }
    if let Some(old) = arguments.replace {
        let servers = &arguments.servers;
        return patiently(|| match arguments.protocol {
            Protocol::Etcd => etcd::replace(servers, leader, old),
            Protocol::Framed => framed::replace(servers, leader, old),
        });
    }
    let leader = if arguments.reads || arguments.fill { fill(&arguments, leader)? } else { leader };
    let begin = Instant::now();
    let from = begin + Duration::from_secs_f64(arguments.warm_up);
    let until = from + Duration::from_secs_f64(arguments.seconds);
    let connections = arguments.clients.div_ceil(arguments.clients_per_connection).max(1);
    let progress = Arc::new(Progress::new(from, until));
    let workers: Vec<_> = (0..connections)
        .map(|index| {
            let work = Work {
                servers: arguments.servers.clone(),
                leader,
                // Spread the clients evenly; the first connections take the remainder.
                clients: arguments.clients / connections
                    + usize::from(index < arguments.clients % connections),
                updates_percent: if arguments.reads { arguments.updates_percent } else { 100 },
                value: vec![b'v'; arguments.value_bytes],
                keys: arguments.keys,
                seed: arguments.seed.wrapping_mul(1 << 32).wrapping_add(index as u64),
                attempt: Duration::from_millis(arguments.attempt_ms),
                from,
                until,
            };
            let (progress, protocol) = (Arc::clone(&progress), arguments.protocol);
            thread::spawn(move || match protocol {
                Protocol::Etcd => etcd::run(&work, &progress),
                Protocol::Framed => framed::run(work, &progress),
            })
        })
        .collect();
    thread::sleep(from.saturating_duration_since(Instant::now()));
    println!("{}", json!({ "begun": true }));
    let mut measured = Measured::new();
    for worker in workers {
        let one = worker.join().map_err(|_| "a thread of the load panicked")?;
        measured.add(&one.map_err(|error| error.to_string())?);
    }
    println!("{}", measured.object(until - from, &progress));
    Ok(())
}

/// Gives every key a value. Returns the leader.
fn fill(arguments: &Arguments, mut leader: usize) -> Result<usize, String> {
    let value = vec![b'v'; arguments.value_bytes];
    for first in (0..arguments.keys).step_by(FILLED_AT_ONCE) {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let indices = (first..arguments.keys).take(FILLED_AT_ONCE);
            let puts = indices.map(|index| Put { key: key(index), value: value.clone() }).collect();
            let filled = match arguments.protocol {
                Protocol::Etcd => etcd::fill(arguments.servers[leader], puts),
                Protocol::Framed => framed::fill(arguments.servers[leader], puts),
            };
            match filled {
                Ok(()) => break,
                Err(error) if Instant::now() > deadline => {
                    return Err(format!("keys without values: {error}"));
                }
                Err(_) => thread::sleep(ASK_EVERY),
            }
            leader = await_leader(arguments)?; // It may have changed.
        }
    }
    Ok(leader)
}

/// Retries until success or timeout.
fn patiently(attempt: impl Fn() -> io::Result<()>) -> Result<(), String> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        match attempt() {
            Ok(()) => return Ok(()),
            Err(error) if Instant::now() > deadline => {
                return Err(format!("the members do not change: {error}"));
            }
            Err(_) => thread::sleep(ASK_EVERY),
        }
    }
}

fn key(index: u64) -> Vec<u8> {
    format!("key {index}").into_bytes()
}

fn await_leader(arguments: &Arguments) -> Result<usize, String> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        if let Some(leader) = arguments.protocol.leader(&arguments.servers) {
            return Ok(leader);
        }
        if Instant::now() > deadline {
            return Err(format!("none of {:?} has led within {} s", arguments.servers, TIMEOUT.as_secs()));
        }
        thread::sleep(ASK_EVERY);
    }
}
