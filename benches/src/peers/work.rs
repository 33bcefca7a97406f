//! The workloads that every system runs, and their results.

use std::io;
use std::process::Child;
use std::time::Duration;

use clap::ValueEnum;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

/// The reported latency quantiles, with their names.
pub(super) const QUANTILES: [(&str, f64); 5] =
    [("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("p999", 0.999), ("max", 1.0)];

/// How many keys are touched by default.
pub(super) const KEYS: u64 = 1000;
/// The mixed load begins with none of its keys, and goes on finding new ones.
const MIXED_KEYS: u64 = 200_000;

/// By then Leasehold and openraft have trimmed their logs, and write over blocks that they wrote before.
const STEADY_AFTER_BYTES: u64 = 200 << 20;

/// Client counts during a fail-over: nearly idle, and saturating the machine.
const CLIENTS_OF_FAIL_OVER: [usize; 2] = [16, 1024];
/// How long the load runs before the leader fails, and afterwards: longer than any system's fail-over.
const BEFORE_FAULT: Duration = Duration::from_secs(1);
const AFTER_FAULT: Duration = Duration::from_secs(4);
/// etcd rejects new members until its servers have been connected for five seconds.
const SETTLED: Duration = Duration::from_secs(7);
/// Longer than any system takes to replace a server, including catch-up.
const REPLACED_WITHIN: Duration = Duration::from_secs(4);
/// Width of the buckets in which completed updates are counted.
pub(super) const PART: Duration = Duration::from_millis(100);

/// What is done.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(super) enum Kind {
    /// Updates, each durable on a majority before it is acknowledged
    Updates,
    /// Linearizable reads
    Reads,
    /// Linearizable reads beside 10 % updates
    MostlyReads,
    /// Updates while the leader is killed (SIGKILL)
    FailOver,
    /// Updates while the leader is paused (SIGSTOP), so that it fails silently
    Standstill,
    /// Updates while a new server replaces a follower
    Replacement,
    /// File syncs per update, counted by `strace`; not run by default
    Syncs,
    /// Updates on new servers, before their logs reuse any disk blocks
    ColdStart,
    /// Three groups, new keys, values of any size up to 512 bytes, a quarter reads, and a watcher; Leasehold only, and not by default
    Mixed,
}

impl Kind {
    pub(super) fn is_fault(self) -> bool {
        matches!(self, Self::FailOver | Self::Standstill)
    }
}

/// A workload.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Work {
    pub(super) kind: Kind,
    pub(super) clients: usize,
    pub(super) keys: u64,
    pub(super) value_bytes: usize,
    pub(super) warm_up: Duration,
    pub(super) duration: Duration,
    /// How long after the warm-up a server fails or is replaced.
    pub(super) struck_after: Option<Duration>,
}

impl Work {
    /// All workloads, in table order.
    pub(super) fn all(duration: Duration, warm_up: Duration, keys: u64) -> Vec<Self> {
        let value_bytes = benches::VALUE_BYTES;
        let work =
            |kind, clients| Self { kind, clients, keys, value_bytes, warm_up, duration, struck_after: None };
        let fault = |kind, clients| Self {
            kind,
            clients,
            keys,
            value_bytes,
            warm_up: BEFORE_FAULT,
            duration: BEFORE_FAULT + AFTER_FAULT,
            struck_after: Some(BEFORE_FAULT),
        };
        vec![
            work(Kind::Updates, 1),
            work(Kind::Updates, 64),
            work(Kind::Updates, 256),
            work(Kind::Updates, 1024),
            work(Kind::Reads, 256),
            work(Kind::MostlyReads, 256),
            fault(Kind::FailOver, CLIENTS_OF_FAIL_OVER[0]),
            fault(Kind::FailOver, CLIENTS_OF_FAIL_OVER[1]),
            fault(Kind::Standstill, CLIENTS_OF_FAIL_OVER[0]),
            Self {
                kind: Kind::Replacement,
                clients: 256,
                keys,
                value_bytes,
                warm_up: SETTLED,
                duration: REPLACED_WITHIN,
                // Keeps other disk activity out of the measurement.
                struck_after: Some(Duration::ZERO),
            },
            work(Kind::ColdStart, 256),
            Self { keys: keys.max(MIXED_KEYS), ..work(Kind::Mixed, 256) },
            // No warm-up, so that syncs and updates are counted from the same moment.
            Self { warm_up: Duration::ZERO, ..work(Kind::Syncs, 1) },
        ]
    }

    /// Whether every key is given a value first. A few keys get theirs during the warm-up, unless they are only read.
    pub(super) fn begins_filled(&self) -> bool {
        matches!(self.kind, Kind::Reads | Kind::MostlyReads) || self.keys > KEYS && self.kind != Kind::Mixed
    }

    /// Brings new servers into their steady state, if this workload asks for that. `run` returns how many updates it made.
    ///
    /// A single client needs none of this: its few records go into blocks that were filled with zeros.
    pub(super) fn age<E>(&self, mut run: impl FnMut(&Self) -> Result<u64, E>) -> Result<(), E> {
        let (warm_up, duration) = (Duration::ZERO, Duration::from_secs(1));
        let load = Self {
            clients: 32,
            keys: self.keys.min(KEYS),
            value_bytes: 4096,
            warm_up,
            duration,
            ..self.clone()
        };
        let mut bytes = 0;
        while self.kind == Kind::Updates && self.clients > 1 && bytes < STEADY_AFTER_BYTES {
            bytes += run(&load)? * load.value_bytes as u64;
        }
        Ok(())
    }

    /// A human-readable name.
    pub(super) fn name(&self) -> String {
        let what = match self.kind {
            Kind::Updates => "updates",
            Kind::ColdStart => "cold start",
            Kind::Mixed => "mixed",
            Kind::Reads => "reads",
            Kind::MostlyReads => "90 % reads",
            Kind::FailOver => "fail-over",
            Kind::Standstill => "leader stands still",
            Kind::Replacement => "server replaced",
            Kind::Syncs => "syncs of updates",
        };
        let plural = if self.clients == 1 { "" } else { "s" };
        format!("{what}, {} client{plural}", self.clients)
    }
}

/// Kills or suspends the leader, depending on the workload. A suspended leader never resumes.
pub(super) fn fail(leader: &mut Child, kind: Kind) -> io::Result<()> {
    if kind == Kind::Standstill {
        return Ok(kill_process(Pid::from_child(leader), Signal::STOP)?);
    }
    leader.kill()?;
    leader.wait().map(drop)
}

/// The result of a workload on a system.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct Outcome {
    pub(super) operations: u64,
    pub(super) per_second: f64,
    /// In the order of [`QUANTILES`].
    pub(super) latency_us: [f64; QUANTILES.len()],
    /// The longest time in which no operation both began and completed; only if a server fails or is replaced.
    pub(super) longest_pause_ms: Option<f64>,
    /// Completions per [`PART`]; only if a server fails or is replaced.
    pub(super) parts: Vec<u64>,
    /// The time the replacement took.
    pub(super) replaced_within: Option<Duration>,
    /// Syncs per operation, over all servers; only if counted.
    pub(super) syncs_per_update: Option<f64>,
    /// The processor time of all servers for each operation; only if none fails or is replaced.
    pub(super) processor_us: Option<f64>,
    /// Attempts that failed or timed out, if the load generator sees them.
    pub(super) retries: Option<u64>,
}

impl Outcome {
    /// Parses the output of `peer-load`.
    pub(super) fn parse(object: &Value, is_struck: bool) -> Option<Self> {
        let mut latency_us = [0.0; QUANTILES.len()];
        for (latency, (name, _)) in latency_us.iter_mut().zip(QUANTILES) {
            *latency = object["latency_us"][name].as_f64()?;
        }
        let pause = object["longest_pause_ms"].as_f64()?;
        let parts = object["per_100_ms"].as_array()?.iter().map(Value::as_u64).collect::<Option<_>>()?;
        Some(Self {
            operations: object["ops"].as_u64()?,
            per_second: object["ops_per_s"].as_f64()?,
            latency_us,
            longest_pause_ms: is_struck.then_some(pause),
            parts: if is_struck { parts } else { Vec::new() },
            replaced_within: None,
            syncs_per_update: None,
            processor_us: None,
            retries: Some(object["retries"].as_u64()?),
        })
    }

    /// Sets `syncs_per_update` from the total number of syncs.
    #[expect(clippy::cast_precision_loss, reason = "it is shown with a few digits")]
    pub(super) fn with_syncs(self, syncs: Option<u64>) -> Self {
        let syncs_per_update = syncs.map(|syncs| syncs as f64 / self.operations as f64);
        Self { syncs_per_update, ..self }
    }

    /// Sets `processor_us` from the servers' times before and after the measurement.
    #[expect(clippy::cast_precision_loss, reason = "it is shown with a few digits")]
    pub(super) fn with_processor(self, before: Option<Duration>, after: Option<Duration>) -> Self {
        let times = before.zip(after).filter(|_| self.longest_pause_ms.is_none());
        let processor_us = times
            .map(|(before, after)| after.saturating_sub(before).as_secs_f64() * 1e6 / self.operations as f64);
        Self { processor_us, ..self }
    }

    pub(super) fn object(&self) -> Value {
        let latency: Value =
            QUANTILES.iter().zip(self.latency_us).map(|((name, _), micros)| (*name, json!(micros))).collect();
        json!({
            "ops": self.operations,
            "ops_per_s": self.per_second,
            "latency_us": latency,
            "longest_pause_ms": self.longest_pause_ms,
            "per_100_ms": self.parts,
            "replaced_within_s": self.replaced_within.map(|took| took.as_secs_f64()),
            "syncs_per_update": self.syncs_per_update,
            "processor_us": self.processor_us,
            "retries": self.retries,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_load_prints_is_understood_or_refused_as_a_whole() {
        let printed = json!({
            "ops": 3, "ops_per_s": 1.5, "retries": 1, "longest_pause_ms": 12.5, "seconds": 2.0, "per_100_ms": [1, 2],
            "latency_us": {"p50": 1.0, "p90": 2.0, "p99": 3.0, "p999": 4.0, "max": 5.0},
        });
        let outcome = Outcome::parse(&printed, true).unwrap();
        assert_eq!(outcome.latency_us, [1.0, 2.0, 3.0, 4.0, 5.0]);
        assert_eq!((outcome.longest_pause_ms, outcome.retries), (Some(12.5), Some(1)));
        assert_eq!(outcome.parts, [1, 2]);
        assert_eq!(Outcome::parse(&printed, false).unwrap().longest_pause_ms, None);
        for part in ["ops", "ops_per_s", "retries", "longest_pause_ms", "latency_us", "per_100_ms"] {
            let mut cut = printed.clone();
            cut.as_object_mut().unwrap().remove(part);
            assert_eq!(Outcome::parse(&cut, true), None, "{part}");
        }
    }
}
