//! The reference server of `spec/examples`, under the loads of the engine's rows with three servers and no encryption.

#[expect(dead_code, reason = "the bench has its own `main`")]
#[path = "../../spec/examples/own_io.rs"]
mod own_io;

use std::error::Error;
use std::process::ExitCode;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use std::{env, thread};

use criterion::{BenchmarkId, Throughput};
use leasehold_node::exit::Failure;

use crate::floor::{QUORUM_READ, Row, UPDATE};
use crate::servers::{handle_interrupts, or_exit};
use crate::{Group, VALUE_BYTES, disk};
use own_io::{Client, Cluster};

/// One operation of a client, with its key and a value.
type Operation = fn(&mut Client, &str, &str) -> Result<Option<String>, Box<dyn Error>>;

/// Global for the signal handler, as the engine's servers are.
static RUNNING: Mutex<Option<Cluster>> = Mutex::new(None);

/// Holds the servers that run now. Taking them out kills them and removes their logs.
pub(crate) fn running() -> MutexGuard<'static, Option<Cluster>> {
    RUNNING.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs a reference server, if this process was started as one.
pub(crate) fn serve() -> Option<ExitCode> {
    env::args_os().nth(1).filter(|command| command == "serve")?;
    let words: Vec<_> = env::args().skip(1).collect();
    or_exit(own_io::run(&Vec::from_iter(words.iter().map(String::as_str))).map_err(Failure::runtime));
    Some(ExitCode::SUCCESS)
}

/// An iteration is one operation of each client.
pub(crate) fn rows(group: &mut Group<'_>) {
    let (put, get): (Operation, Operation) = (Client::put, |client, key, _| client.get(key));
    for (name, count, operation, floor) in [
        ("updates, 1 client", 1, put, UPDATE),
        ("reads, 1 client, quorum", 1, get, QUORUM_READ),
        ("updates, 64 clients", 64, put, UPDATE),
    ] {
        group.throughput(Throughput::Elements(count));
        let (mut started, mut row) = (None, Row::default());
        group.bench_function(BenchmarkId::new("reference server", name), |bencher| {
            let clients = started.get_or_insert_with(|| or_exit(start(count).map_err(Failure::runtime)));
            bencher
                .iter_custom(|iterations| row.add(iterations, or_exit(time(clients, operation, iterations))));
        });
        *running() = None;
        row.compare_with(floor, count);
    }
}

/// Starts the servers, and clients that each have a key, a session and the leader's address.
fn start(count: u64) -> Result<Vec<(String, Client)>, Box<dyn Error>> {
    handle_interrupts();
    let servers = running().insert(Cluster::start(disk::directory())?).servers.clone();
    let connect = |number| {
        let (key, mut client) = (format!("key{number}"), Client::new(&servers)?);
        // Only the leader serves a read, and a client stays with the server that has answered.
        client.get(&key)?;
        client.put(&key, &"v".repeat(VALUE_BYTES))?;
        Ok((key, client))
    };
    (0..count).map(connect).collect()
}

/// How long the clients take for so many operations each. All must succeed.
fn time(
    clients: &mut [(String, Client)],
    operation: Operation,
    iterations: u64,
) -> Result<Duration, Failure> {
    let (value, begun) = (&"v".repeat(VALUE_BYTES), Instant::now());
    let work = |(key, client): &mut (String, Client)| {
        (0..iterations).try_for_each(|_| operation(client, key, value).map(drop).map_err(Failure::runtime))
    };
    thread::scope(|scope| {
        let threads: Vec<_> = clients.iter_mut().map(|client| scope.spawn(move || work(client))).collect();
        threads.into_iter().try_for_each(|thread| thread.join().expect("a client does not panic"))
    })?;
    Ok(begun.elapsed())
}
