//! Whole-cluster experiments, which complement the microbenchmarks: `cargo run --release -p benches -- --help`.

mod figures;
mod large_store;
mod merged;
#[path = "../pause.rs"]
mod pause;
mod peers;
mod plot;
mod servers;

use std::process::ExitCode;

use clap::{Parser, Subcommand};
use leasehold_node::exit::Failure;

const EXAMPLES: &str = "\
Examples:
  cargo run --release -p benches -- peers --quick   compare Leasehold with other systems
  cargo run --release -p benches -- figures         redraw the papers' figures in target/figures/index.html
  cargo run --release -p benches -- figures 001 --quick

Exit codes: those of `leasehold --help`";

/// Experiments with whole clusters, on this machine
#[derive(Parser, Debug)]
#[command(name = "benches", version, after_help = EXAMPLES, arg_required_else_help = true)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand, Debug)]
enum Command {
    /// Compare Leasehold with other systems on the same workloads, interleaved
    Peers(peers::Arguments),
    /// Rerun the papers' experiments, and plot the results beside the published numbers
    Figures(figures::Arguments),
    /// Measure what the size of the store costs: pauses, memory, disk traffic, backups, throughput
    LargeStore(large_store::Arguments),
    /// Run one server of a cluster under test
    #[command(hide = true)]
    Node(servers::Arguments),
    /// Run a part of the experiment with one state machine behind several groups
    #[command(hide = true, subcommand)]
    Merged(merged::Part),
}

fn main() -> ExitCode {
    leasehold_cli::respect_nohup();
    let ended = match Cli::parse().command {
        Command::Peers(arguments) => peers::run(&arguments),
        Command::Figures(arguments) => figures::run(&arguments),
        Command::LargeStore(arguments) => large_store::run(&arguments),
        Command::Merged(part) => merged::run(&part),
        Command::Node(arguments) => servers::serve(&arguments),
    };
    match ended {
        Ok(exit) => exit.into(),
        Err(Failure { exit, message }) => {
            eprintln!("error: {message}");
            exit.into()
        }
    }
}
