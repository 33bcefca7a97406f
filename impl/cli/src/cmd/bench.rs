//! `leasehold bench`: measures a cluster's performance and finds its bottleneck.

mod prefix;
mod report;
mod usage;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;
use std::{env, fs};

use clap::{Args, ValueEnum};
use leasehold_engine::wire::names::Address;
use leasehold_engine::wire::status::Status;
use leasehold_node::exit::{Exit, Failure, print};
use leasehold_store::client::{Destination, poll_status};
use leasehold_testbed::load::{Generator, KeyDistribution, Load};
use leasehold_testbed::testbed::{BenchDirectory, LocalServers, free_addresses};

use super::Servers;
use prefix::Prefix;
use report::Report;
use usage::{MemoryWatch, Usage};

/// Timeouts for the first response and for a server's status.
const FIRST_ANSWER_TIMEOUT: Duration = Duration::from_secs(20);
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);

const EXAMPLES: &str = "\
Examples:
  leasehold bench --servers 3 --clients 64                   three local servers, 64 clients, updates only
  leasehold bench --servers 3 --rate 5000 --read-share 0.5   open loop, half reads
  leasehold bench --config 0.toml --clients 256 --json       measure a running cluster

Each client runs one operation at a time. Without --rate, it starts the next when the last ends (closed loop).
With --rate, operations start on a schedule (open loop), and latency includes any wait for a free client.
All keys are equally likely; `--key-distribution zipf` favours a few, as YCSB does.

In a running cluster it writes only keys with a random prefix, and deletes those when it ends, also after Ctrl-C.
Local servers keep their data in --data, $LEASEHOLD_BENCH_DATA or the temporary directory. If the temporary directory
is in memory, where a sync costs nothing, a directory on a disk takes its place.";

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Distribution {
    Uniform,
    Zipf,
}

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// Start this many local server processes, and stop them afterwards
    #[arg(long, value_name = "N", conflicts_with_all = ["config", "addresses"],
          value_parser = clap::value_parser!(u8).range(1..=15))]
    servers: Option<u8>,
    /// Read a running cluster's addresses and id from a configuration file
    #[arg(long, value_name = "FILE", conflicts_with = "addresses")]
    config: Option<PathBuf>,
    /// The client's private key file, if `--config` is a server's file
    #[arg(long, value_name = "FILE", requires = "config")]
    key: Option<PathBuf>,
    /// Start the servers without authentication or encryption
    #[arg(long, requires = "servers")]
    insecure: bool,
    /// Keep the servers' data under this directory, on the disk to measure (with --servers)
    #[arg(long, value_name = "DIRECTORY", requires = "servers", conflicts_with_all = ["config", "addresses"])]
    data: Option<PathBuf>,
    /// A running cluster's addresses, comma-separated
    #[arg(long, value_delimiter = ',', env = "LEASEHOLD_SERVERS", value_name = "ADDRESS,…")]
    addresses: Vec<Address>,
    /// Number of clients
    #[arg(long, default_value_t = 64, value_name = "N",
          value_parser = clap::builder::RangedU64ValueParser::<usize>::new().range(1..=16_000))]
    clients: usize,
    /// Size of each value
    #[arg(long, default_value_t = 256, value_name = "BYTES",
          value_parser = clap::builder::RangedU64ValueParser::<usize>::new().range(0..=65_536))]
    value_size: usize,
    /// Fraction of operations that are reads, from 0 to 1
    #[arg(long, default_value_t = 0.0, value_name = "SHARE", value_parser = share)]
    read_share: f64,
    /// Total operations per second (open loop)
    #[arg(long, value_name = "PER_SECOND", value_parser = positive)]
    rate: Option<f64>,
    /// Number of distinct keys
    #[arg(long, default_value_t = 1000, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
    keys: u64,
    /// How often each key is used
    #[arg(long, hide = true, value_enum, default_value_t = Distribution::Uniform, value_name = "HOW")]
    key_distribution: Distribution,
    /// Maximum number of updates in flight at the leader (with --servers)
    #[arg(long, value_name = "N", requires = "servers", value_parser = clap::value_parser!(u32).range(1..=65_536))]
    window: Option<u32>,
    /// Let the leader answer reads under its lease; by default a quorum confirms each read (with --servers)
    #[arg(long, requires = "servers", conflicts_with_all = ["config", "addresses"])]
    lease_reads: bool,
    /// Write traces for `leasehold verify` to this new directory (with --servers)
    #[arg(long, value_name = "DIRECTORY", requires = "servers")]
    trace: Option<PathBuf>,
    /// How long to measure
    #[arg(long, default_value_t = 10.0, value_name = "SECONDS", value_parser = positive)]
    seconds: f64,
    /// How long to run before measuring
    #[arg(long, default_value_t = 2.0, value_name = "SECONDS", value_parser = non_negative)]
    warm_up: f64,
    /// Random seed for keys and operations
    #[arg(long, default_value_t = 1, value_name = "N")]
    seed: u64,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let stop = stop_on_interrupt()?;
    let Some(count) = arguments.servers else {
        return measure_running(arguments, &stop);
    };
    let directory = directory_of(arguments)?;
    let mut own = own_servers(arguments, count, &directory.path)?;
    let measured = own.start().and_then(|()| {
        eprintln!("Server logs are in {}/*.log until the run ends", own.directory().display());
        measure(arguments, &own.destination()?, "key ", &own.process_ids(), Some(&directory), &stop)
    });
    measured.map_err(|failure| own.keep_for(failure))
}

/// Measures a cluster that has other users, and leaves its keys as they were.
fn measure_running(arguments: &Arguments, stop: &AtomicBool) -> Result<Exit, Failure> {
    let destination = running(arguments)?;
    let prefix = Prefix::draw(&destination)?;
    eprintln!("Keys have the prefix {} until the run ends", prefix.text);
    let measured = measure(arguments, &destination, &prefix.text, &[], None, stop);
    match (measured, prefix.remove()) {
        (Err(first), Err(second)) => Err(Failure::new(first.exit, format!("{first}; {second}"))),
        (measured, removed) => removed.and(measured),
    }
}

/// Measures a cluster. `own_ids` are the servers' process ids and `directory` holds their data, if the benchmark started them.
fn measure(
    arguments: &Arguments,
    destination: &Destination,
    prefix: &str,
    own_ids: &[u32],
    directory: Option<&BenchDirectory>,
    stop: &AtomicBool,
) -> Result<Exit, Failure> {
    eprintln!(
        "{} clients, {} s after a warm-up of {} s, against {} servers",
        arguments.clients,
        arguments.seconds,
        arguments.warm_up,
        destination.servers.len()
    );
    let mut begun = None;
    let on_begin = || begun = Some((Sample::take(destination, own_ids), MemoryWatch::begin(own_ids)));
    let distribution = match arguments.key_distribution {
        Distribution::Uniform => KeyDistribution::Uniform,
        Distribution::Zipf => KeyDistribution::Zipf,
    };
    let load = load_of(arguments);
    let mut generator =
        Generator::connect_under(prefix, destination, &load, distribution, FIRST_ANSWER_TIMEOUT, stop)
            .map_err(Failure::runtime)?;
    let measured = generator.run(stop, on_begin).map_err(Failure::runtime)?;
    let (before, watch) = begun.expect("the load has begun");
    let memory = watch.end();
    let after = Sample::take(destination, own_ids);
    // Before the report, whose output may fail. Nothing is deleted from local servers.
    let finished = if own_ids.is_empty() { generator.finish() } else { Ok(()) };
    let report = Report::new(arguments, destination, &measured, [&before, &after], &memory, directory);
    if arguments.json {
        print(&report.object(arguments))?;
    } else {
        print(&report.text())?;
    }
    finished.map_err(|error| {
        Failure::runtime(format!("keys with the prefix {prefix} may still be written: {error}"))
    })?;
    Ok(if stop.load(Ordering::Relaxed) { Exit::Interrupted } else { Exit::Done })
}

/// A sample of server status and CPU usage.
struct Sample {
    usage: Usage,
    /// Each server's status, in the order of the addresses; none if it did not respond.
    statuses: Vec<Option<Status>>,
}

impl Sample {
    fn take(destination: &Destination, own_ids: &[u32]) -> Self {
        let heard = poll_status(destination, STATUS_TIMEOUT).unwrap_or_default();
        let statuses = heard.into_iter().map(|(_, status)| status).collect();
        Self { usage: Usage::now(own_ids), statuses }
    }
}

fn load_of(arguments: &Arguments) -> Load {
    Load {
        clients: arguments.clients,
        rate: arguments.rate,
        value_bytes: arguments.value_size,
        read_share: arguments.read_share,
        keys: arguments.keys,
        warm_up: Duration::from_secs_f64(arguments.warm_up),
        duration: Duration::from_secs_f64(arguments.seconds),
        seed: arguments.seed,
        trace: false,
    }
}

/// Finds an already running cluster.
fn running(arguments: &Arguments) -> Result<Destination, Failure> {
    let servers = Servers {
        servers: arguments.addresses.clone(),
        config: arguments.config.clone(),
        key: arguments.key.clone(),
        cluster: None,
    };
    let found = servers.find(FIRST_ANSWER_TIMEOUT).map(|found| found.destination);
    found.map_err(|failure| Failure {
        message: format!(
            "{}, or start some with --servers N",
            failure.message.replace("--servers", "--addresses")
        ),
        ..failure
    })
}

/// Chooses the directory for local servers, and tells the user if it is in memory or not the usual one.
fn directory_of(arguments: &Arguments) -> Result<BenchDirectory, Failure> {
    let directory = match &arguments.data {
        Some(named) => BenchDirectory::named(named)?,
        None => BenchDirectory::choose(&env::temp_dir())?,
    };
    if let Some(notice) = &directory.notice {
        eprintln!("{notice}");
    }
    Ok(directory)
}

/// Servers to be started for the measurement.
fn own_servers(arguments: &Arguments, count: u8, within: &Path) -> Result<LocalServers, Failure> {
    let mut settings = arguments.window.map_or(String::new(), |window| format!("window = {window}\n"));
    settings += &format!("lease_reads = {}\n", arguments.lease_reads);
    if let Some(trace) = &arguments.trace {
        // The directory must be new, or the traces of two clusters would be verified as one.
        let made = fs::create_dir(trace).and_then(|()| trace.canonicalize()).map_err(|error| {
            Failure::runtime(format!("cannot make a new directory {} for traces: {error}", trace.display()))
        })?;
        settings += &format!("trace = {}\n", toml::Value::from(made.display().to_string()));
    }
    let addresses = free_addresses(count.into()).map_err(Failure::runtime)?;
    let mut own = LocalServers::new(within, addresses, !arguments.insecure, |_| settings.clone())?;
    own.log_to_files();
    Ok(own)
}

/// Returns a flag that is set on interrupt: the load then ends early, and the results so far are printed.
fn stop_on_interrupt() -> Result<Arc<AtomicBool>, Failure> {
    let interrupted = super::on_interrupt()?;
    let stop = Arc::new(AtomicBool::new(false));
    let told = Arc::clone(&stop);
    thread::spawn(move || {
        if interrupted.recv().is_ok() {
            told.store(true, Ordering::Relaxed);
        }
    });
    Ok(stop)
}

fn share(text: &str) -> Result<f64, String> {
    number(text, "a share is from 0 to 1", |share| (0.0..=1.0).contains(&share))
}

fn positive(text: &str) -> Result<f64, String> {
    number(text, "it must be more than 0, and at most a million", |number| number > 0.0 && number <= 1e6)
}

fn non_negative(text: &str) -> Result<f64, String> {
    number(text, "it must be 0 or more, and at most a million", |number| (0.0..=1e6).contains(&number))
}

fn number(text: &str, requirement: &str, holds: fn(f64) -> bool) -> Result<f64, String> {
    let number: f64 = text.parse().map_err(|_| "it is not a number".to_owned())?;
    if holds(number) { Ok(number) } else { Err(requirement.to_owned()) }
}
