//! A load generator without coordinated omission. Many clients, each with its own session, share a few sockets, and latency is
//! measured from an operation's *intended* start. In a closed loop that is when the client's previous operation ended. In an open
//! loop ([`Load::rate`]) it is the scheduled time, whether or not a client was free, so a cluster stall shows in every operation
//! that it delayed.

mod keys;
mod worker;

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use hdrhistogram::Histogram;
use leasehold_engine::support::clock::{BootClock, Clock, millis};
use leasehold_engine::support::rng::Rng;
use leasehold_engine::wire::client_message::GROUP;
use leasehold_store::client::{self, Client, Destination, Outcome};
use leasehold_store::kv::partition_of;
use spec::shard::GroupId;

pub use keys::KeyDistribution;
use keys::Keys;
use worker::{Worker, span};

/// How many clients share a socket, as in etcd's own load generator.
pub const CLIENTS_PER_SOCKET: usize = 128;
/// Longer latencies are clamped to this.
const LATENCY_NANOS_MAX: u64 = 600_000_000_000;
/// Significant digits kept of a latency.
const LATENCY_DIGITS: u8 = 3;
/// How often the thread waiting for the workers checks the stop flag.
const LOOK_EVERY: Duration = Duration::from_millis(10);

/// A workload.
#[derive(Clone, Debug)]
pub struct Load {
    /// How many clients there are; each has one operation at a time.
    pub clients: usize,
    /// Total operations per second; none for a closed loop.
    pub rate: Option<f64>,
    /// The length of a value in bytes.
    pub value_bytes: usize,
    /// The fraction of operations that are reads, from 0 to 1.
    pub read_share: f64,
    /// The number of keys. They are chosen uniformly, unless a [`Generator`] is given another distribution.
    pub keys: u64,
    /// How long the load runs before anything is measured.
    pub warm_up: Duration,
    /// How long it is measured.
    pub duration: Duration,
    /// The seed for choosing keys and operation types.
    pub seed: u64,
    /// Whether to keep each operation as well as the aggregates.
    pub trace: bool,
}

/// One client that sends updates for a second, in a closed loop.
impl Default for Load {
    fn default() -> Self {
        Self {
            clients: 1,
            rate: None,
            value_bytes: 256,
            read_share: 0.0,
            keys: 1000,
            warm_up: Duration::ZERO,
            duration: Duration::from_secs(1),
            seed: 1,
            trace: false,
        }
    }
}

/// One operation of a load that is traced.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Traced {
    /// The intended start, relative to the end of the warm-up.
    pub meant: Duration,
    /// How long it took from then.
    pub latency: Duration,
    /// Whether it was a read.
    pub read: bool,
}

/// The results of a run.
#[derive(Clone, Debug)]
pub struct Measured {
    /// Latencies of updates, in nanoseconds.
    pub updates: Histogram<u64>,
    /// Latencies of reads, in nanoseconds.
    pub reads: Histogram<u64>,
    /// Operations whose session was lost: their outcome is unknown.
    pub unknown: u64,
    /// Operations that were in flight or overdue when the run ended. They are in no histogram.
    pub unfinished: u64,
    /// The duration of the measurement.
    pub elapsed: Duration,
    /// Each operation of a traced load, ordered by intended start. Excludes those in flight when the warm-up ended.
    pub trace: Vec<Traced>,
}

impl Measured {
    fn new() -> Self {
        Self {
            updates: histogram(),
            reads: histogram(),
            unknown: 0,
            unfinished: 0,
            elapsed: Duration::ZERO,
            trace: Vec::new(),
        }
    }

    fn record(&mut self, outcome: &Outcome, latency_nanos: u64) {
        match outcome {
            Outcome::Applied { .. } => self.updates.saturating_record(latency_nanos),
            Outcome::Value { .. } => self.reads.saturating_record(latency_nanos),
            // A session was lost; no worker watches or transfers.
            _ => self.unknown += 1,
        }
    }

    fn add(&mut self, other: &Self) {
        merge(&mut self.updates, &other.updates);
        merge(&mut self.reads, &other.reads);
        self.unknown += other.unknown;
        self.unfinished += other.unfinished;
        self.elapsed = self.elapsed.max(other.elapsed);
        self.trace.extend_from_slice(&other.trace);
        self.trace.sort_by_key(|operation| operation.meant);
    }

    /// The longest gap between completions of a traced load, from `from` to its end. Operations started before `from` are ignored:
    /// a server that learns a chosen value late answers the waiting client even if nothing new can be chosen.
    #[must_use]
    pub fn longest_pause(&self, from: Duration) -> Duration {
        let new = self.trace.iter().filter(|operation| operation.meant >= from);
        let mut ends: Vec<_> = new.map(|operation| operation.meant + operation.latency).collect();
        ends.extend([from, self.elapsed]);
        ends.sort();
        ends.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or_default()
    }

    /// Latencies of all operations, in nanoseconds.
    #[must_use]
    pub fn all(&self) -> Histogram<u64> {
        let mut all = self.updates.clone();
        merge(&mut all, &self.reads);
        all
    }

    /// The number of completed operations.
    #[must_use]
    pub fn operations(&self) -> u64 {
        self.updates.len() + self.reads.len()
    }
}

fn histogram() -> Histogram<u64> {
    Histogram::new_with_bounds(1, LATENCY_NANOS_MAX, LATENCY_DIGITS).expect("the bounds are constants")
}

fn merge(into: &mut Histogram<u64>, from: &Histogram<u64>) {
    into.add(from).expect("all histograms have the same bounds");
}

/// Why a load could not start, or failed.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    /// The socket of a worker failed.
    #[error("a socket of the load failed: {0}")]
    Io(#[from] io::Error),
    /// Nobody answered before the measurement began.
    #[error(
        "no client was answered within {} ms: is the cluster running, and are these its addresses?",
        .0.as_millis()
    )]
    NoAnswer(Duration),
}

/// The owner of each partition, if there are several groups.
#[derive(Clone, Default, Debug)]
struct Owners(Arc<[GroupId]>, u16);

impl Owners {
    fn of(destination: &Destination, timeout: Duration) -> Result<Self, LoadError> {
        let is_alone = |groups: Vec<GroupId>| groups == [GROUP];
        if destination.groups <= 1 && client::groups(destination, timeout)?.is_none_or(is_alone) {
            return Ok(Self::default());
        }
        let client = Client::connect(destination).map_err(io::Error::other)?;
        let owners = client.store().partitions().wait().map_err(|_| LoadError::NoAnswer(client.timeout()))?;
        Ok(Self(owners.into(), destination.groups))
    }

    fn group_of(&self, key: &str) -> GroupId {
        let Self(owners, founders) = self;
        if owners.is_empty() { GROUP } else { owners[usize::from(partition_of(key.as_bytes(), *founders))] }
    }
}

/// Runs a load until it is over or `stop` is set. `on_begin` is called when the warm-up is over, on this thread.
///
/// Every client first opens its session and makes one update, whatever the load; the warm-up begins after that.
///
/// # Errors
/// If a socket fails, or nobody answers within `timeout`.
pub fn run(
    destination: &Destination,
    load: &Load,
    timeout: Duration,
    stop: &AtomicBool,
    on_begin: impl FnOnce(),
) -> Result<Measured, LoadError> {
    Generator::connect(destination, load, KeyDistribution::Uniform, timeout, stop)?.run(stop, on_begin)
}

/// The clients of a load, with their sessions open. [`run`] is [`Self::connect`] and then [`Self::run`].
#[derive(Debug)]
#[non_exhaustive]
pub struct Generator {
    workers: Vec<Worker>,
    load: Load,
    timeout: Duration,
}

impl Generator {
    /// [`Self::connect_under`] with the keys `key 0`, `key 1` and so on, for a cluster that serves only the measurement.
    ///
    /// # Errors
    /// If a socket fails, or nobody answers within `timeout`.
    pub fn connect(
        destination: &Destination,
        load: &Load,
        distribution: KeyDistribution,
        timeout: Duration,
        stop: &AtomicBool,
    ) -> Result<Self, LoadError> {
        Self::connect_under("key ", destination, load, distribution, timeout, stop)
    }

    /// Opens a session for every client, and makes one update in each. A key is `prefix` and a number. Returns early if `stop` is set.
    ///
    /// # Errors
    /// If a socket fails, or nobody answers within `timeout`.
    pub fn connect_under(
        prefix: &str,
        destination: &Destination,
        load: &Load,
        distribution: KeyDistribution,
        timeout: Duration,
        stop: &AtomicBool,
    ) -> Result<Self, LoadError> {
        let (mut rng, owners) = (Rng::seeded(load.seed), Owners::of(destination, timeout)?);
        let keys = Keys::new(load.keys, distribution);
        let sockets = load.clients.div_ceil(CLIENTS_PER_SOCKET).max(1);
        let mut workers = Vec::with_capacity(sockets);
        for index in 0..sockets {
            // Spread clients evenly; the first workers take the remainder.
            let clients = load.clients / sockets + usize::from(index < load.clients % sockets);
            workers.push(Worker::new(
                destination,
                load,
                clients,
                prefix,
                &keys,
                &owners,
                Rng::seeded(rng.next_u64()),
            )?);
        }
        for all_answered in in_parallel(&mut workers, |worker| worker.open_sessions(timeout, stop)) {
            if !all_answered? && !stop.load(Ordering::Relaxed) {
                return Err(LoadError::NoAnswer(timeout));
            }
        }
        Ok(Self { workers, load: load.clone(), timeout })
    }

    /// Gives each value a random length, from none to twice the load's.
    pub fn vary_sizes(&mut self) {
        self.workers.iter_mut().for_each(Worker::vary_sizes);
    }

    /// Runs the load until it is over or `stop` is set. `on_begin` is called when the warm-up is over, on this thread.
    ///
    /// # Errors
    /// If a socket fails.
    pub fn run(&mut self, stop: &AtomicBool, on_begin: impl FnOnce()) -> Result<Measured, LoadError> {
        measure(&mut self.workers, &self.load, stop, on_begin)
    }

    /// Waits for the operations that a run has left in flight, so that none is applied later.
    ///
    /// # Errors
    /// If a socket fails, or not all are answered within the timeout given to [`Self::connect`].
    pub fn finish(mut self) -> Result<(), LoadError> {
        let (timeout, never) = (self.timeout, AtomicBool::new(false));
        let answered = in_parallel(&mut self.workers, |worker| worker.await_answers(timeout, &never));
        answered.into_iter().try_for_each(|all| all?.ok_or(LoadError::NoAnswer(timeout)))
    }

    /// Runs exactly `count` operations in a closed loop, and returns when the last has ended. It can be called again with the
    /// same sessions, which suits a harness that takes samples. The load's rate, warm-up, duration and trace do not apply.
    ///
    /// # Errors
    /// If a socket fails, or nobody answers within the timeout given to [`Self::connect`].
    pub fn run_operations(&mut self, count: u64) -> Result<Measured, LoadError> {
        // The workers share the count, so that all stay busy to the end.
        let (left, begin, timeout) = (AtomicU64::new(count), BootClock.now(), self.timeout);
        let mut measured = Measured::new();
        for part in in_parallel(&mut self.workers, |worker| worker.run_operations(&left, begin, timeout)) {
            measured.add(&part?);
        }
        Ok(measured)
    }
}

/// Gives each worker a thread, and returns their results.
fn in_parallel<T: Send>(workers: &mut [Worker], work: impl Fn(&mut Worker) -> T + Sync) -> Vec<T> {
    thread::scope(|scope| {
        let threads: Vec<_> = workers.iter_mut().map(|worker| scope.spawn(|| work(worker))).collect();
        threads.into_iter().map(|thread| thread.join().expect("a worker does not panic")).collect()
    })
}

fn measure(
    workers: &mut [Worker],
    load: &Load,
    stop: &AtomicBool,
    on_begin: impl FnOnce(),
) -> Result<Measured, LoadError> {
    // A little ahead, so that all workers begin together.
    let begin = BootClock.now() + millis(20);
    let (from, until) = (begin + span(load.warm_up), begin + span(load.warm_up) + span(load.duration));
    thread::scope(|scope| {
        let threads: Vec<_> = workers
            .iter_mut()
            .map(|worker| scope.spawn(move || worker.run(begin, from, until, stop)))
            .collect();
        let warm_until = Instant::now() + load.warm_up;
        while Instant::now() < warm_until && !stop.load(Ordering::Relaxed) {
            thread::sleep(LOOK_EVERY.min(warm_until.saturating_duration_since(Instant::now())));
        }
        on_begin();
        let mut measured = Measured::new();
        for thread in threads {
            measured.add(&thread.join().expect("a worker does not panic")?);
        }
        Ok(measured)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_pause_may_be_at_the_start_in_between_or_at_the_end() {
        let ms = Duration::from_millis;
        let pause = |from, ends: &[u64]| {
            let traced = |&end: &u64| Traced { meant: ms(end - 5), latency: ms(5), read: false };
            let trace = ends.iter().map(traced).collect();
            Measured { trace, elapsed: ms(100), ..Measured::new() }.longest_pause(ms(from)).as_millis()
        };
        assert_eq!(pause(0, &[60, 70, 80]), 60);
        assert_eq!(pause(0, &[75, 20, 10]), 55);
        assert_eq!(pause(0, &[10, 20, 30]), 70);
        assert_eq!(pause(0, &[]), 100);
        assert_eq!(pause(58, &[60]), 42, "it began too early to count");
    }
}
