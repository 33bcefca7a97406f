//! `benches peers`: runs the same workloads on Leasehold and other systems, interleaved, so that ratios within a round are
//! meaningful on a noisy machine.
//!
//! Each measurement starts fresh servers with empty data, and one system runs at a time. A round runs every workload on every
//! system; the order of the systems varies between rounds.

mod processor;
mod report;
mod syncs;
mod system;
mod work;

use std::fs;
use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use clap::Args;
use leasehold_node::exit::{Exit, Failure, print};

use report::{Measurement, Report};
use system::{Place, System};
use work::{KEYS, Kind, Work};

const EXAMPLES: &str = "\
Examples:
  bash ci/measure/benches.sh peers                                          install and build the peers, and run a short round
  cargo run --release -p benches -- peers                           five rounds, over an hour
  cargo run --release -p benches -- peers --quick                   one short round, as a smoke test
  cargo run --release -p benches -- peers --only leasehold,etcd --rounds 3
  cargo run --release -p benches -- peers --keys 1000000 --work updates --clients 256
  cargo run --release -p benches -- peers --work syncs --rounds 1   check that each system syncs to disk

The table goes to standard output; peers.json, peers.csv and the plots go to --out.
benches/peers/README.md describes each system and its settings.";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// Number of rounds
    #[arg(long, default_value_t = 5, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1000))]
    rounds: u32,
    /// How long each measurement takes
    #[arg(long, default_value_t = 5.0, value_name = "SECONDS", value_parser = seconds)]
    seconds: f64,
    /// How long each load runs before it is measured
    #[arg(long, default_value_t = 2.0, value_name = "SECONDS", value_parser = seconds)]
    warm_up: f64,
    /// Smoke test: one round of one-second measurements
    #[arg(long, conflicts_with_all = ["rounds", "seconds", "warm_up"])]
    quick: bool,
    /// Only these systems
    #[arg(long, value_enum, value_delimiter = ',', value_name = "SYSTEM,…")]
    only: Vec<System>,
    /// Only these workloads (default: all but `syncs` and `mixed`)
    #[arg(long, value_enum, value_delimiter = ',', value_name = "WORK,…")]
    work: Vec<Kind>,
    /// Only the workloads with these numbers of clients
    #[arg(long, value_delimiter = ',', value_name = "N,…")]
    clients: Vec<usize>,
    /// How many keys the clients choose from. Beyond 1,000, all are written before each measurement
    #[arg(long, default_value_t = KEYS, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    keys: u64,
    /// Also measure the servers of this `leasehold` program, such as an earlier release, under the same clients
    #[arg(long, value_name = "PROGRAM")]
    baseline: Option<PathBuf>,
    /// Output directory
    #[arg(long, default_value = "target/peers", value_name = "DIR")]
    out: PathBuf,
    /// Directory for the servers' data, on the disk to measure (default: peers-data in cargo's target directory)
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Print the JSON object instead of the table
    #[arg(long)]
    json: bool,
}

impl Arguments {
    /// Rounds, duration and warm-up, with `--quick` applied.
    fn settled(&self) -> (u32, Duration, Duration) {
        let (rounds, seconds, warm_up) =
            if self.quick { (1, 1.0, 0.5) } else { (self.rounds, self.seconds, self.warm_up) };
        (rounds, Duration::from_secs_f64(seconds), Duration::from_secs_f64(warm_up))
    }
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let (rounds, duration, warm_up) = arguments.settled();
    let mut systems = if arguments.only.is_empty() { System::ALL.to_vec() } else { arguments.only.clone() };
    match &arguments.baseline {
        Some(program) if !program.is_file() => {
            return Err(Failure::usage(format!(
                "--baseline: there is no file {}. Give the path of a `leasehold` program",
                program.display()
            )));
        }
        Some(_) if !systems.iter().any(|it| it.is_baseline()) => systems.push(System::Baseline),
        None if systems.iter().any(|it| it.is_baseline()) => {
            return Err(Failure::usage("--only names a baseline: give its program with --baseline"));
        }
        _ => {}
    }
    let works: Vec<Work> = Work::all(duration, warm_up, arguments.keys)
        .into_iter()
        .filter(|work| match arguments.work.as_slice() {
            [] => !matches!(work.kind, Kind::Syncs | Kind::Mixed),
            chosen => chosen.contains(&work.kind),
        })
        .filter(|work| arguments.clients.is_empty() || arguments.clients.contains(&work.clients))
        .collect();
    if works.is_empty() {
        return Err(Failure::usage(
            "no such workload: updates have 1, 64, 256 or 1024 clients, reads, mostly-reads, mixed, cold-start and replacement 256, fail-over 16 or 1024, \
             standstill 16, and syncs 1",
        ));
    }
    // Report missing programs before building anything.
    let mut report = Report::new(&systems, rounds, duration)?;
    let place = Place::prepare(arguments.data.as_deref(), arguments.baseline.clone(), &systems)?;
    let stop = stop_on_interrupt()?;
    for round in 0..rounds {
        for work in &works {
            for system in in_turn(&systems, round).filter(|system| system.can(work.kind)) {
                tell(&format!("round {} of {rounds}: {}, {}", round + 1, work.name(), system.name()));
                let measured = system.measure(work, &place);
                if stop.load(Ordering::Relaxed) {
                    return Err(Failure::new(Exit::Interrupted, "nothing was reported"));
                }
                let outcome = measured.map_err(|failure| Failure {
                    message: format!("{}, {}: {}", system.name(), work.name(), failure.message),
                    ..failure
                })?;
                report.add(Measurement { round, system, work: work.clone(), outcome });
            }
        }
    }
    write(&arguments.out, &report)?;
    let text = if arguments.json { report.object().to_string() } else { report.text() };
    print(&text)?;
    Ok(Exit::Done)
}

/// The systems in the order of this round: each is the first, the second and so on about equally often.
fn in_turn(systems: &[System], round: u32) -> impl Iterator<Item = System> {
    let first = round as usize % systems.len();
    systems[first..].iter().chain(&systems[..first]).copied().collect::<Vec<_>>().into_iter()
}

fn write(directory: &Path, report: &Report) -> Result<(), Failure> {
    for (name, content) in report.files() {
        let path = directory.join(name);
        fs::create_dir_all(directory)
            .and_then(|()| fs::write(&path, content))
            .map_err(|error| Failure::runtime(format!("{} cannot be written: {error}", path.display())))?;
        eprintln!("wrote {}", path.display());
    }
    Ok(())
}

/// Prints progress if standard error is a terminal.
fn tell(what: &str) {
    if io::stderr().is_terminal() {
        eprintln!("{what}");
    }
}

/// Returns a flag that Ctrl-C sets, so that the servers are stopped and their data removed.
fn stop_on_interrupt() -> Result<Arc<AtomicBool>, Failure> {
    let stop = Arc::new(AtomicBool::new(false));
    let told = Arc::clone(&stop);
    ctrlc::set_handler(move || told.store(true, Ordering::Relaxed))
        .map_err(|error| Failure::runtime(format!("Ctrl-C cannot be handled: {error}")))?;
    Ok(stop)
}

fn seconds(text: &str) -> Result<f64, String> {
    let seconds: f64 = text.parse().map_err(|_| "it is not a number".to_owned())?;
    if seconds > 0.0 && seconds <= 3600.0 {
        Ok(seconds)
    } else {
        Err("it must be more than 0, and at most an hour".into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_system_is_first_in_some_round_and_none_is_left_out() {
        for round in 0..10 {
            let order: Vec<_> = in_turn(&System::ALL, round).collect();
            assert_eq!(order.len(), System::ALL.len());
            assert_eq!(order[0], System::ALL[round as usize % System::ALL.len()]);
            assert!(System::ALL.iter().all(|system| order.contains(system)));
        }
    }
}
