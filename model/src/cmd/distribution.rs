//! The options of `model check` for several processes and for checkpoints. What they do needs the feature `distributed`.

#[cfg(not(feature = "distributed"))]
mod absent;
#[cfg(feature = "distributed")]
mod children;
#[cfg(feature = "distributed")]
mod display;
#[cfg(feature = "distributed")]
mod run;

use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgGroup, Args, value_parser};
use model::search::Outcome;
use serde_json::{Map, Value};

use super::seconds;
#[cfg(not(feature = "distributed"))]
pub(super) use absent::{search, serve};
#[cfg(feature = "distributed")]
pub(super) use run::{search, serve};

#[derive(Args)]
#[command(next_help_heading = "Several processes and checkpoints (with the cargo feature `distributed`)")]
#[command(group(ArgGroup::new("distributed").args(["processes", "hosts", "checkpoint"]).multiple(true).conflicts_with_all(["threads"])))]
pub(crate) struct Distribution {
    /// Search with this many processes on this machine; --workers and --max-memory apply to each
    #[arg(long, value_name = "N", conflicts_with = "hosts", value_parser = value_parser!(u16).range(1..=64))]
    processes: Option<u16>,
    /// Search with the processes in this file, one HOST:PORT per line; the network must be trusted
    #[arg(long, value_name = "FILE", requires = "process")]
    hosts: Option<PathBuf>,
    /// This process's position in the hosts file, counted from 0
    #[arg(long, value_name = "N", requires = "hosts", conflicts_with = "processes")]
    process: Option<usize>,
    /// How long to wait for the other hosts to start
    #[arg(long, value_name = "SECONDS", requires = "hosts", default_value = "60", value_parser = seconds)]
    connect_timeout: Duration,
    /// Save the search in this directory: regularly, at a limit, and at Ctrl-C
    #[arg(long, value_name = "DIR")]
    checkpoint: Option<PathBuf>,
    /// The time between two checkpoints
    #[arg(long, value_name = "SECONDS", requires = "checkpoint", default_value = "60", value_parser = seconds)]
    checkpoint_every: Duration,
    /// Continue from the latest checkpoint, with any number of processes
    #[arg(long, requires = "checkpoint")]
    resume: bool,
    /// The number of a process that --processes has started
    #[arg(long, hide = true, requires = "processes")]
    child: Option<usize>,
}

/// What a search returns to `check`.
pub(crate) struct Searched {
    pub(super) outcomes: Vec<Outcome>,
    /// Further keys for the JSON object of each scope.
    pub(super) details: Vec<Map<String, Value>>,
}

impl Distribution {
    pub(super) fn is_asked(&self) -> bool {
        self.has_processes() || self.checkpoint.is_some()
    }

    /// Whether the user has chosen the processes. Each then has one thread, unless more are asked for.
    pub(super) fn has_processes(&self) -> bool {
        self.processes.is_some() || self.hosts.is_some()
    }

    /// Whether several processes are started from this one command line.
    pub(super) fn has_children(&self) -> bool {
        self.processes.is_some_and(|processes| processes > 1)
    }

    /// Whether another process has started this one, and reports for it.
    pub(super) fn is_child(&self) -> bool {
        self.child.is_some()
    }

    /// Whether this process writes counterexamples and reports. Machines may share a directory, so only one does.
    pub(super) fn writes_files(&self) -> bool {
        self.process.is_none_or(|process| process == 0)
    }
}
