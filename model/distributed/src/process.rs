//! This process's part in a search: it connects to the others, and runs its workers through the scopes of a request.

use std::net::TcpListener;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, Weak};
use std::time::{Duration, Instant};

use model_checker::search::engine::{End, Limits};
use model_checker::search::reduced::Options;
use model_checker::search::reduced::shard::Summary;
use model_checker::search::{self, Outcome, Request};

use crate::checkpoint::{Checkpointer, Checkpoints};
use crate::connection::Connections;
use crate::error::{Error, ErrorKind};
use crate::exchange::{self, Endpoint, Exchange};
use crate::hosts::Hosts;
use crate::identity::{Build, Identity};
use crate::mesh::Mesh;
use crate::rounds::{Common, Rounds, Task};
use crate::status::Report;

/// Who takes part in a search, and how this process does.
#[derive(Debug)]
#[non_exhaustive]
pub struct Setup {
    /// All processes.
    pub hosts: Hosts,
    /// The number of this one.
    pub me: usize,
    /// Its build.
    pub build: Build,
    /// How long it waits for the others to start.
    pub connect_timeout: Duration,
    /// Whether the first violation ends the search of its scope, and of the later ones.
    pub stops_at_first: bool,
    /// Checkpoints need a request with one scope.
    pub checkpoints: Option<Checkpoints>,
    /// Whether it makes outcomes. A process whose output nobody reads need not look for short runs.
    pub concludes: bool,
    /// Is told which processes keep this one waiting, although they are alive.
    pub on_long_wait: fn(&str),
}

impl Setup {
    /// Process `me` of these, without checkpoints.
    pub fn new(hosts: Hosts, me: usize, build: Build, connect_timeout: Duration) -> Self {
        Self {
            hosts,
            me,
            build,
            connect_timeout,
            stops_at_first: false,
            checkpoints: None,
            concludes: true,
            on_long_wait: |_| {},
        }
    }
}

/// The result of a search. It is the same in every process, unless one was lost.
#[derive(Default)]
#[non_exhaustive]
pub struct Finished {
    /// For each scope of the request, if this process [concludes](Setup::concludes).
    pub outcomes: Vec<Outcome>,
    /// For each scope.
    pub reports: Vec<Report>,
    /// The loss of a process, which left scopes incomplete.
    pub lost: Option<Error>,
}

/// One process of a search.
pub struct Process<'a> {
    setup: &'a Setup,
    request: &'a Request,
    stop: &'a AtomicBool,
    identity: Identity,
    connections: Arc<Connections>,
    /// For each scope, the state shared by the workers that search it.
    commons: Vec<Mutex<Weak<Common>>>,
    /// How many workers have rounds before them.
    searching: AtomicUsize,
}

/// Is shown the progress of the scope at an index.
type Show<'a> = &'a (dyn Fn(usize, &Report) + Sync);
/// Is told the outcome of each scope.
type Tell<'a> = &'a (dyn Fn(&Outcome) + Sync);

/// Stops all processes if its thread panics, as wrong handlers can make it.
struct FailOnPanic<'a>(&'a Process<'a>);

impl Drop for FailOnPanic<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let Process { setup, connections, .. } = self.0;
            connections.fail(Error::new(
                ErrorKind::Lost,
                format!("{} has panicked", setup.hosts.describe(setup.me)),
            ));
            connections.close();
        }
    }
}

impl<'a> Process<'a> {
    /// A process with `request.workers` threads, to which the request's limit on memory applies. Setting `stop` interrupts all processes.
    pub fn new(setup: &'a Setup, request: &'a Request, stop: &'a AtomicBool) -> Self {
        Self {
            setup,
            request,
            stop,
            identity: Identity::of(setup.build, request),
            connections: Arc::default(),
            commons: request.scopes.iter().map(|_| Mutex::default()).collect(),
            searching: AtomicUsize::new(request.workers),
        }
    }

    /// Waits for the other processes, and searches the scopes with them, one after the other.
    ///
    /// # Errors
    /// If a process never answers or means another search, or a checkpoint cannot be read or written. The loss of a process during
    /// the search is no error: it makes outcomes incomplete.
    pub fn run(&self, listener: TcpListener, show: Show<'_>, tell: Tell<'_>) -> Result<Finished, Error> {
        let finished = self.connect(listener).and_then(|endpoints| {
            std::thread::scope(|threads| {
                let mut endpoints = endpoints.into_iter();
                let first = endpoints.next().expect("a process has a worker");
                for endpoint in endpoints {
                    threads.spawn(|| drop(self.work(endpoint, false, &|_, _| {}, &|_| {})));
                }
                self.work(first, self.setup.concludes, show, tell)
            })
        });
        if let Err(error) = &finished {
            self.connections.fail(error.clone());
        }
        self.connections.close();
        finished
    }

    fn connect(&self, listener: TcpListener) -> Result<Vec<Endpoint>, Error> {
        let Setup { hosts, me, connect_timeout, stops_at_first, checkpoints, .. } = self.setup;
        let checkpoints = match checkpoints {
            Some(_) if self.request.scopes.len() != 1 => {
                let message =
                    "a checkpoint holds only one scope: check each scope with its own command and directory";
                return Err(Error::new(ErrorKind::Usage, message));
            }
            Some(checkpoints) if checkpoints.resume => "--checkpoint and --resume",
            Some(_) => "--checkpoint",
            None => "none",
        };
        let identity = (self.identity.clone())
            .with("number of hosts", hosts.count().to_string())
            .with("number of --workers", self.request.workers.to_string())
            .with("use of checkpoints", checkpoints)
            .with(
                "way to end",
                if *stops_at_first { "the first violation" } else { "--keep-going, --json or --report" },
            );
        let mesh = Mesh { hosts, me: *me, identity, timeout: *connect_timeout, stop: self.stop };
        let connections = mesh.connect(&listener, &self.connections)?;
        // Nobody else has any business here.
        drop(listener);
        exchange::endpoints(connections, *me, self.request.workers)
    }

    /// One worker's thread.
    fn work(
        &self,
        endpoint: Endpoint,
        concludes: bool,
        show: Show<'_>,
        tell: Tell<'_>,
    ) -> Result<Finished, Error> {
        let _guard = FailOnPanic(self);
        let on_long_wait = |worker, awaited: &[usize], waited| self.tell_of_wait(worker, awaited, waited);
        let mut exchange = Exchange::new(endpoint, &self.connections, &on_long_wait);
        let (mut finished, mut skipped) = (Finished::default(), None);
        for index in 0..self.request.scopes.len() {
            let (common, started) = (self.common(index), Instant::now());
            let limits = Limits {
                threads: self.request.workers,
                memory_bytes: self.request.memory_bytes,
                deadline: self.request.deadline,
                stop: self.stop,
                until_broken: common.system.ends_with(),
            };
            let (first, show) = (self.setup.stops_at_first, |report: &Report| show(index, report));
            let task =
                Task { common: &common, limits: &limits, first, connections: &self.connections, show: &show };
            let (summary, mut report, end) = match skipped {
                Some(end) => (Summary::default(), Report::default(), Ok(end)),
                None => self.search(task, &mut exchange),
            };
            let end = match end.inspect_err(|error| self.connections.fail(error.clone())) {
                Ok(end) => end,
                Err(error) if error.kind() == ErrorKind::Lost => {
                    finished.lost = Some(error);
                    End::Interrupted
                }
                Err(error) => return Err(error),
            };
            report.is_cut_short = !matches!(end, End::Exhausted | End::Broken) && !summary.counts.unbounded;
            skipped = match end {
                End::Interrupted | End::Time => Some(end),
                End::Broken if first => Some(End::Interrupted),
                End::Broken | End::Exhausted | End::Memory => None,
            };
            if concludes {
                let peak_bytes =
                    report.processes.iter().map(|usage| usage.peak_bytes).max().unwrap_or_default();
                let mut options = Options::default();
                options.first = first;
                let found = summary.found(&common.system, &common.shared, &limits, options, end, peak_bytes);
                let mut outcome = search::outcome(&common.system, found, &limits, started);
                if finished.lost.is_some() {
                    outcome.incomplete = Some("a process was lost");
                }
                tell(&outcome);
                finished.outcomes.push(outcome);
            }
            finished.reports.push(report);
        }
        // Another process may still wait for this one's share of the last round.
        if self.searching.fetch_sub(1, Ordering::Relaxed) == 1 && self.connections.check().is_ok() {
            self.connections.announce_done();
        }
        let is_over = || self.searching.load(Ordering::Relaxed) == 0 && self.connections.are_done();
        exchange.serve_until(|| is_over() || self.connections.check().is_err());
        Ok(finished)
    }

    /// Of this process's workers that wait, the first speaks for all.
    fn tell_of_wait(&self, worker: usize, awaited: &[usize], waited: Duration) {
        let Setup { hosts, me, checkpoints, on_long_wait, .. } = self.setup;
        let workers = self.request.workers;
        if awaited.is_empty() || (me * workers..worker).any(|earlier| !awaited.contains(&earlier)) {
            return;
        }
        let mut processes: Vec<_> = awaited.iter().map(|worker| hosts.describe(worker / workers)).collect();
        processes.dedup();
        let cause =
            if checkpoints.is_some() { ", whose disk for checkpoints may be slow or hung" } else { "" };
        on_long_wait(&format!(
            "process {me} has waited {} s for {}{cause}",
            waited.as_secs(),
            processes.join(", ")
        ));
    }

    /// Searches one scope. Returns how far that has come, and why it has ended.
    fn search(&self, task: Task<'_>, exchange: &mut Exchange<'_>) -> (Summary, Report, Result<End, Error>) {
        let checkpoints = self.setup.checkpoints.as_ref();
        let opened = checkpoints.map(|options| Checkpointer::open(options, &self.identity, exchange));
        let (checkpointer, saved) = match opened.transpose() {
            Ok(opened) => opened.unzip(),
            Err(error) => return (Summary::default(), Report::default(), Err(error)),
        };
        let mut rounds = Rounds::new(task, exchange, checkpointer, saved.flatten());
        let end = rounds.run();
        (rounds.summary, rounds.report, end)
    }

    /// Made by the first worker that enters the scope, and freed by the last that leaves it.
    fn common(&self, index: usize) -> Arc<Common> {
        let mut known = self.commons[index].lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        known.upgrade().unwrap_or_else(|| {
            let common = Arc::new(Common::new(self.request.system(index), self.request.workers));
            *known = Arc::downgrade(&common);
            common
        })
    }
}
