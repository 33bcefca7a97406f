//! CPU and memory usage of processes.

use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use leasehold_node::platform::resident_bytes;
use leasehold_testbed::testbed::processor_time;

use crate::cmd::platform;

/// Memory sampling interval.
const INTERVAL: Duration = Duration::from_millis(100);

/// Cumulative CPU time at one instant.
#[derive(Clone, Debug)]
pub(super) struct Usage {
    at: Instant,
    /// CPU time of this process.
    pub(super) load: Option<Duration>,
    /// CPU time of each local server process.
    pub(super) servers: Vec<Option<Duration>>,
    machine: Option<Machine>,
}

/// Cumulative time of all of this machine's CPUs, in ticks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Machine {
    idle: u64,
    total: u64,
}

impl Usage {
    pub(super) fn now(servers: &[u32]) -> Self {
        Self {
            at: Instant::now(),
            load: processor_time("self"),
            servers: servers.iter().map(|id| processor_time(&id.to_string())).collect(),
            machine: platform::machine_times().and_then(|stat| Machine::parse(&stat)),
        }
    }

    /// The time that passed until `after`.
    pub(super) fn until(&self, after: &Self) -> Duration {
        after.at.duration_since(self.at)
    }

    /// The non-idle fraction of this machine's CPU time, from 0 to 1. Includes time charged to no process: the kernel's work on
    /// datagrams, and time stolen by other guests of the host.
    pub(super) fn machine_busy(&self, after: &Self) -> Option<f64> {
        let (before, after) = (self.machine?, after.machine?);
        let total = after.total.saturating_sub(before.total);
        #[expect(clippy::cast_precision_loss, reason = "a share needs no more digits")]
        (total > 0).then(|| 1.0 - after.idle.saturating_sub(before.idle) as f64 / total as f64)
    }

    /// The fraction of one CPU that a process used between two samples.
    pub(super) fn cpus(&self, after: &Self, used: [Option<Duration>; 2]) -> Option<f64> {
        let [before, later] = used;
        let used = later?.saturating_sub(before?);
        let passed = self.until(after);
        (passed > Duration::ZERO).then(|| used.as_secs_f64() / passed.as_secs_f64())
    }
}

impl Machine {
    /// Parses the first line of `/proc/stat`, whose fourth and fifth numbers are idle and iowait time.
    fn parse(stat: &str) -> Option<Self> {
        let all = stat.lines().next()?.strip_prefix("cpu ")?;
        let ticks: Vec<u64> = all.split_whitespace().map_while(|field| field.parse().ok()).collect();
        // Guest time, after the eighth number, is already included in the first two.
        Some(Self { idle: ticks.get(3)? + ticks.get(4)?, total: ticks.iter().take(8).sum() })
    }
}

/// Samples the memory of processes until `end` is called.
pub(super) struct MemoryWatch {
    /// Never sent on; dropping it stops the sampling.
    going_on: Sender<()>,
    thread: JoinHandle<Vec<Memory>>,
}

/// Samples of one process's resident memory, in bytes.
#[derive(Clone, Default, Debug)]
pub(super) struct Memory(Vec<u64>);

impl MemoryWatch {
    pub(super) fn begin(processes: &[u32]) -> Self {
        let (going_on, ended) = mpsc::channel::<()>();
        let processes = processes.to_vec();
        let thread = thread::spawn(move || {
            let mut seen = vec![Memory::default(); processes.len()];
            while ended.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                for (memory, &process) in seen.iter_mut().zip(&processes) {
                    memory.0.extend(resident_bytes(process));
                }
            }
            seen
        });
        Self { going_on, thread }
    }

    /// Stops, and returns the samples of each process in the order given.
    pub(super) fn end(self) -> Vec<Memory> {
        drop(self.going_on);
        self.thread.join().unwrap_or_default()
    }
}

impl Memory {
    /// Medians of the first and last tenth of the samples. A single sample would depend on whether a snapshot was in progress.
    pub(super) fn begun_and_ended(&self) -> Option<[u64; 2]> {
        let tenth = self.0.len().div_ceil(10);
        Some([median(self.0.get(..tenth)?)?, median(self.0.get(self.0.len() - tenth..)?)?])
    }

    pub(super) fn max(&self) -> Option<u64> {
        self.0.iter().max().copied()
    }
}

fn median(values: &[u64]) -> Option<u64> {
    let mut sorted = values.to_vec();
    sorted.sort_unstable();
    sorted.get(sorted.len() / 2).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_machine_is_idle_also_while_only_its_disks_work() {
        let stat = "cpu  10 1 5 60 20 0 3 1 7 7\ncpu0 1 1 1 1\n";
        assert_eq!(Machine::parse(stat), Some(Machine { idle: 80, total: 100 }));
        assert_eq!(Machine::parse("cpu  10 1"), None);
    }

    #[test]
    fn memory_is_told_by_the_medians_of_its_first_and_last_tenth() {
        let mut bytes = vec![10; 30];
        bytes[1] = 999; // one peak in the first tenth
        bytes[27..].copy_from_slice(&[20, 1, 30]);
        let memory = Memory(bytes);
        assert_eq!((memory.begun_and_ended(), memory.max()), (Some([10, 20]), Some(999)));
        assert_eq!(
            (Memory(vec![7]).begun_and_ended(), Memory(vec![]).begun_and_ended()),
            (Some([7, 7]), None)
        );
    }

    #[test]
    fn the_memory_of_each_process_is_watched_until_the_end() {
        let watch = MemoryWatch::begin(&[std::process::id(), u32::MAX]);
        thread::sleep(3 * INTERVAL);
        let [own, nobodys] = watch.end().try_into().expect("one for each");
        assert!(own.max() > Some(1 << 16));
        assert_eq!(nobodys.max(), None);
    }
}
