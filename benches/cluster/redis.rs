//! Requests that span groups, by Redis' protocol: the same load on one group and on three.

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

use criterion::measurement::WallTime;
use criterion::{BenchmarkGroup, BenchmarkId, Throughput};
use leasehold_node::exit::Failure;
use leasehold_testbed::testbed::free_addresses;

use crate::options::Options;
use crate::servers::{Cluster, Setup, TIMEOUT, or_exit};

const DEFAULT_SERVERS: u8 = 3;
/// So many clients read the same keys.
const READERS: usize = 32;
const READ_KEYS: usize = 8;
const PIPELINE_SETS: usize = 5000;

/// What each client sends in one iteration, and the reply that it must get.
struct Exchange {
    request: Vec<u8>,
    reply: Vec<u8>,
}

pub(crate) fn across_groups(group: &mut BenchmarkGroup<'_, WallTime>, options: &Options) {
    let setup = Setup { servers: options.servers.unwrap_or(DEFAULT_SERVERS), has_keys: false };
    let size =
        if setup.servers == DEFAULT_SERVERS { String::new() } else { format!(", {} servers", setup.servers) };
    let loads = [
        ("MGET, 32 clients, lease", crate::BY_LEASE, READERS, READERS, mget()),
        ("MGET, 32 clients, quorum", crate::BY_QUORUM, READERS, READERS, mget()),
        ("pipeline of SETs", &[], 1, PIPELINE_SETS, sets(PIPELINE_SETS)),
    ];
    for (name, settings, clients, commands, exchange) in loads {
        if settings == crate::BY_LEASE && !options.has_leases() {
            continue;
        }
        group.throughput(Throughput::Elements(commands as u64));
        for (groups, label) in [(1, "1 group"), (3, "3 groups")] {
            let mut started = None;
            group.bench_function(BenchmarkId::new(name, format!("{label}{size}")), |bencher| {
                let (_, connections) = started
                    .get_or_insert_with(|| or_exit(start(setup, &options.toml(settings), groups, clients)));
                bencher.iter_custom(|iterations| {
                    or_exit(time(connections, &exchange, iterations).map_err(Failure::runtime))
                });
            });
        }
    }
}

fn command(words: &[String]) -> Vec<u8> {
    let words = words.iter().map(|word| format!("${}\r\n{word}\r\n", word.len()));
    format!("*{}\r\n{}", words.len(), words.collect::<String>()).into()
}

fn key(number: usize) -> String {
    format!("key{number}")
}

fn mget() -> Exchange {
    let words: Vec<_> = ["MGET".into()].into_iter().chain((0..READ_KEYS).map(key)).collect();
    Exchange { request: command(&words), reply: command(&vec!["v".into(); READ_KEYS]) }
}

fn sets(count: usize) -> Exchange {
    let request = (0..count).flat_map(|number| command(&["SET".into(), key(number), "v".into()])).collect();
    Exchange { request, reply: b"+OK\r\n".repeat(count) }
}

/// Starts servers with so many groups, connects the clients to all of them, and writes the keys that are read.
fn start(
    setup: Setup,
    shared: &str,
    groups: u16,
    clients: usize,
) -> Result<(Cluster, Vec<TcpStream>), Failure> {
    let addresses = free_addresses(setup.servers.into()).map_err(Failure::runtime)?;
    let settings =
        |server| format!("{shared}groups = {groups}\nredis = \"{}\"\n", addresses[usize::from(server)]);
    let cluster = Cluster::start_each(setup, settings)?;
    let connections: io::Result<Vec<_>> = addresses.iter().cycle().take(clients).map(connect).collect();
    let mut connections = connections.map_err(Failure::runtime)?;
    time(&mut connections[..1], &sets(READ_KEYS), 1).map_err(Failure::runtime)?;
    Ok((cluster, connections))
}

fn connect(address: &SocketAddr) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(address)?;
    stream.set_nodelay(true)?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    Ok(stream)
}

/// How long the clients take to make the exchange so many times each.
fn time(connections: &mut [TcpStream], exchange: &Exchange, iterations: u64) -> io::Result<Duration> {
    let begun = Instant::now();
    thread::scope(|scope| {
        let clients = connections
            .iter_mut()
            .map(|stream| scope.spawn(move || (0..iterations).try_for_each(|_| make(stream, exchange))));
        clients
            .collect::<Vec<_>>()
            .into_iter()
            .try_for_each(|client| client.join().expect("it does not panic"))
    })?;
    Ok(begun.elapsed())
}

fn make(stream: &mut TcpStream, Exchange { request, reply }: &Exchange) -> io::Result<()> {
    stream.write_all(request)?;
    let mut found = vec![0; reply.len()];
    stream.read_exact(&mut found)?;
    match found.iter().zip(reply).position(|(found, expected)| found != expected) {
        None => Ok(()),
        Some(at) => {
            Err(io::Error::other(format!("a server answered {:.80}", String::from_utf8_lossy(&found[at..]))))
        }
    }
}
