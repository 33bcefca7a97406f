//! `leasehold demo --fail-overs N`, deprecated: how long writes stop when the leader is killed, and when it hands over.

use std::fmt;
use std::time::{Duration, Instant};

use leasehold_node::exit::{Exit, Failure, print};
use leasehold_store::client::successor;
use serde::Serialize;
use serde_json::json;

use super::Demo;
use crate::cmd::{JSON_SCHEMA, kv};

/// How the leader is changed.
#[derive(Clone, Copy)]
enum Cause {
    Kill,
    Transfer,
}

/// One change of the leader.
struct FailOver {
    outage: Duration,
    /// The views that were tried until one was established: 1 if the first candidate won.
    rounds: u64,
}

/// All fail-overs of one cause.
#[derive(Serialize)]
struct Summary {
    cause: &'static str,
    count: usize,
    median_ms: u64,
    min_ms: u64,
    max_ms: u64,
    in_one_round: usize,
}

impl Demo {
    /// Changes the leader `count` times in each way, and prints how long that took.
    pub(super) fn measure_fail_overs(&mut self, count: u32, as_json: bool) -> Result<Exit, Failure> {
        self.put(1)?;
        let mut summaries = Vec::new();
        for (name, cause) in [("kill", Cause::Kill), ("transfer", Cause::Transfer)] {
            let mut seen = Vec::new();
            for index in 1..=count {
                let one = self.fail_over(cause)?;
                eprintln!(
                    "{name} {index} of {count}: {} ms, {} round(s)",
                    one.outage.as_millis(),
                    one.rounds
                );
                seen.push(one);
            }
            summaries.push(Summary::of(name, seen));
        }
        if as_json {
            print(&json!({"schema": JSON_SCHEMA, "command": "demo", "fail_overs": summaries}))?;
        } else {
            summaries.iter().try_for_each(print)?;
        }
        Ok(Exit::Done)
    }

    fn fail_over(&mut self, cause: Cause) -> Result<FailOver, Failure> {
        let old = self.await_leader(None)?;
        // Found before the clock starts: polling is no part of the outage.
        let heir = self.wait_for("no server could take over", |statuses| successor(statuses))?;
        let begun = Instant::now();
        match cause {
            Cause::Kill => self.servers.kill(old.server)?,
            Cause::Transfer => self.client.transfer(heir).wait().map_err(|error| kv::failure(&error))?,
        }
        // For a client, the outage ends with the next acknowledged update.
        self.put(1)?;
        let outage = begun.elapsed();
        let new = self.await_leader(Some(old.server))?;
        if let Cause::Kill = cause {
            self.servers.launch(old.server)?;
            self.await_caught_up(old.server)?;
        }
        Ok(FailOver { outage, rounds: new.view.number.saturating_sub(old.view.number) })
    }
}

impl Summary {
    /// `seen` must not be empty.
    fn of(cause: &'static str, mut seen: Vec<FailOver>) -> Self {
        seen.sort_by_key(|one| one.outage);
        let count = seen.len();
        let ms = |at: usize| u64::try_from(seen[at].outage.as_millis()).unwrap_or(u64::MAX);
        let in_one_round = seen.iter().filter(|one| one.rounds == 1).count();
        Self { cause, count, median_ms: ms(count / 2), min_ms: ms(0), max_ms: ms(count - 1), in_one_round }
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { cause, count, median_ms, min_ms, max_ms, in_one_round } = self;
        write!(
            f,
            "{cause}: median {median_ms} ms, from {min_ms} to {max_ms} ms; {in_one_round} of {count} in one round"
        )
    }
}
