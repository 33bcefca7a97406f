//! The work on a store of one size.

use std::collections::VecDeque;
use std::fs::File;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use leasehold::client::{Client, Destination, StoreClient, poll_status};
use leasehold::kv::{Action, Lifetime, Step};
use leasehold::status::{ServerRole, Status};
use leasehold::testbed::free_addresses;
use leasehold_node::exit::Failure;
use leasehold_testbed::load::{self, Load};
use leasehold_testbed::testbed::LocalServers;

use super::process::{ProtocolThread, peak_bytes, written_bytes};

const TIMEOUT: Duration = Duration::from_secs(60);
const PROBE_EVERY: Duration = Duration::from_millis(10);
/// The size of the updates that fill the store, and of those that bring snapshots about.
const UPDATE_BYTES: usize = 50_000;

pub(super) struct Trial<'a> {
    pub(super) keys: u64,
    pub(super) value_bytes: usize,
    pub(super) servers: u8,
    pub(super) program: &'a Path,
    pub(super) directory: &'a Path,
}

#[derive(Default)]
pub(super) struct Figures {
    pub(super) keys: u64,
    pub(super) data_bytes: f64,
    pub(super) elections: u64,
    pub(super) pause: Duration,
    pub(super) protocol_time: Duration,
    pub(super) peak_bytes: f64,
    pub(super) disk_traffic: f64,
    pub(super) export: Duration,
    pub(super) import: Duration,
    pub(super) updates_per_second: f64,
    /// The 99.9th percentile of their latency.
    pub(super) tail: Duration,
}

#[expect(clippy::cast_precision_loss, reason = "all numbers are below 2⁵³")]
impl Trial<'_> {
    pub(super) fn run(&self) -> Result<Figures, Failure> {
        let backup = tempfile::NamedTempFile::new_in(self.directory).map_err(Failure::runtime)?;
        let mut figures = Figures { keys: self.keys, ..Figures::default() };
        self.with_servers(|servers| self.disturb(servers, backup.path(), &mut figures))?;
        self.with_servers(|servers| {
            let input = File::open(backup.path()).map_err(Failure::runtime)?;
            figures.import = timed(self.kv(servers, "import").stdin(input))?;
            let duration = Duration::from_secs(10);
            let load =
                Load { clients: 256, keys: self.keys, warm_up: duration / 5, duration, ..Load::default() };
            let measured = load::run(&servers.destination()?, &load, TIMEOUT, &AtomicBool::new(false), || {});
            let measured = measured.map_err(Failure::runtime)?;
            figures.updates_per_second = measured.operations() as f64 / measured.elapsed.as_secs_f64();
            figures.tail = Duration::from_nanos(measured.updates.value_at_quantile(0.999));
            Ok(())
        })?;
        Ok(figures)
    }

    /// Does `work` on new servers. If it fails, their logs are kept.
    fn with_servers(
        &self,
        work: impl FnOnce(&mut LocalServers) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let addresses = free_addresses(self.servers.into()).map_err(Failure::runtime)?;
        let mut servers = LocalServers::new(self.directory, addresses, false, |_| String::new())?;
        servers.log_to_files();
        for server in 0..self.servers {
            servers.init(server)?;
            servers.launch_by(server, Command::new(self.program))?;
        }
        let done = leader(&servers.destination()?).and_then(|_| work(&mut servers));
        done.map_err(|failure| servers.keep_for(failure))
    }

    /// Fills the store, and has it written to snapshots, fetched and exported while a client watches.
    fn disturb(
        &self,
        servers: &mut LocalServers,
        backup: &Path,
        figures: &mut Figures,
    ) -> Result<(), Failure> {
        let destination = servers.destination()?;
        let connect = || {
            Client::connect(&destination).map(|it| it.with_timeout(TIMEOUT).store()).map_err(Failure::runtime)
        };
        let (store, probe) = (connect()?, connect()?);
        figures.data_bytes = self.fill(&store)? as f64;
        let first = leader(&destination)?;
        let absent = (self.servers >= 3).then_some((first.server + 1) % self.servers);
        absent.into_iter().try_for_each(|server| servers.kill(server))?;
        let threads: Vec<_> = servers.process_ids().into_iter().filter_map(ProtocolThread::of).collect();
        let stop = AtomicBool::new(false);
        (figures.pause, figures.protocol_time) = thread::scope(|scope| {
            let watched = scope.spawn(|| watch(&probe, &threads, &stop));
            let done = (|| {
                let process = servers.process(first.server).map_or(0, |process| process.id());
                figures.disk_traffic = overwrite(&store, &destination, first.server, process)?;
                if let Some(server) = absent {
                    servers.launch_by(server, Command::new(self.program))?;
                    let goal = leader(&destination)?.applied;
                    await_status(&destination, "the follower has not caught up", |status| {
                        status.server == server && status.applied >= goal
                    })?;
                }
                let output = File::create(backup).map_err(Failure::runtime)?;
                figures.export = timed(self.kv(servers, "export").stdout(output))?;
                Ok(())
            })();
            stop.store(true, Ordering::Relaxed);
            done.and(watched.join().expect("the probe does not panic"))
        })?;
        figures.elections = leader(&destination)?.view.number - first.view.number;
        figures.peak_bytes = servers.process_ids().into_iter().map(peak_bytes).fold(0.0, f64::max);
        Ok(())
    }

    /// Writes the keys that the load generator uses. Returns the size of keys and values.
    fn fill(&self, store: &StoreClient) -> Result<usize, Failure> {
        let (mut bytes, mut in_flight) = (0, VecDeque::new());
        let batch = (UPDATE_BYTES / (self.value_bytes + 16)).max(1);
        for first in (0..self.keys).step_by(batch) {
            let put = |number| {
                let (key, value) = (format!("key {number}").into_bytes(), vec![b'v'; self.value_bytes]);
                bytes += key.len() + value.len();
                Step::new(key, Action::Put { value, lifetime: Lifetime::Endless })
            };
            in_flight.push_back(store.steps((first..self.keys).take(batch).map(put).collect()));
            let is_last = first + batch as u64 >= self.keys;
            while in_flight.len() > if is_last { 0 } else { 4 }
                && let Some(oldest) = in_flight.pop_front()
            {
                oldest.wait().map_err(Failure::runtime)?;
            }
        }
        Ok(bytes)
    }

    fn kv(&self, servers: &LocalServers, action: &str) -> Command {
        let mut command = Command::new(self.program);
        command.arg("kv").arg("--config").arg(servers.client_config_path()).arg(action).stdout(Stdio::null());
        command
    }
}

/// Overwrites one key until `server` has taken three snapshots. Returns its disk bytes for a byte written, from the first to the last.
#[expect(clippy::cast_precision_loss, reason = "all numbers are below 2⁵³")]
fn overwrite(
    store: &StoreClient,
    destination: &Destination,
    server: u8,
    process: u32,
) -> Result<f64, Failure> {
    let snapshots = || {
        await_status(destination, "the leader is silent", |it| it.server == server)
            .map(|it| it.counters.snapshots)
    };
    let (before, mut sent, mut marks) = (snapshots()?, 0, Vec::new());
    while marks.len() < 3 {
        for _ in 0..100 {
            store.put("large", [b'w'; UPDATE_BYTES]).wait().map_err(Failure::runtime)?;
            sent += UPDATE_BYTES;
        }
        if snapshots()? > before + marks.len() as u64 {
            marks.push((written_bytes(process), sent as f64));
        }
    }
    Ok((marks[2].0 - marks[0].0) / (marks[2].1 - marks[0].1))
}

/// Writes at a steady rate until `stop`. Returns the longest wait, and the most processor time that one of `threads` used in one.
fn watch(
    store: &StoreClient,
    threads: &[ProtocolThread],
    stop: &AtomicBool,
) -> Result<(Duration, Duration), Failure> {
    let times =
        || threads.iter().map(|thread| thread.processor_time().unwrap_or_default()).collect::<Vec<_>>();
    let (mut pause, mut most, mut before) = (Duration::ZERO, Duration::ZERO, times());
    while !stop.load(Ordering::Relaxed) {
        let begun = Instant::now();
        store.put("probe", "").wait().map_err(Failure::runtime)?;
        pause = pause.max(begun.elapsed());
        let after = times();
        most = after
            .iter()
            .zip(&before)
            .map(|(after, before)| after.saturating_sub(*before))
            .fold(most, Duration::max);
        before = after;
        thread::sleep(PROBE_EVERY.saturating_sub(begun.elapsed()));
    }
    Ok((pause, most))
}

fn leader(destination: &Destination) -> Result<Status, Failure> {
    await_status(destination, "nobody leads", |status| status.role == ServerRole::Leading)
}

/// The first status for which `is_it` holds. Only the servers that run are waited for, and those briefly.
fn await_status(
    destination: &Destination,
    problem: &str,
    is_it: impl Fn(&Status) -> bool,
) -> Result<Status, Failure> {
    let deadline = Instant::now() + 5 * TIMEOUT;
    while Instant::now() < deadline {
        let heard = poll_status(destination, 5 * PROBE_EVERY).map_err(Failure::runtime)?;
        if let Some(status) = heard.into_iter().filter_map(|(_, status)| status).find(&is_it) {
            return Ok(status);
        }
        thread::sleep(PROBE_EVERY);
    }
    Err(Failure::runtime(format!("{problem} after {} s", 5 * TIMEOUT.as_secs())))
}

/// How long a command takes. It must succeed.
fn timed(command: &mut Command) -> Result<Duration, Failure> {
    let begun = Instant::now();
    let output = command.output().map_err(Failure::runtime)?;
    if !output.status.success() {
        return Err(Failure::runtime(format!(
            "{command:?}: {}",
            String::from_utf8_lossy(&output.stderr).trim()
        )));
    }
    Ok(begun.elapsed())
}
