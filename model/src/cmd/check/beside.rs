//! What the default check and `--all` do beside their scopes: sampled runs, and the models of the small handlers.
//!
//! Timed runs and small models come before the scopes, because they fail soonest. The other runs come last: a scope tells the same bug
//! by a shorter run.

use std::sync::atomic::AtomicBool;

use model::exit::{Exit, Failure};
use model::search::Request;
use model::system::properties::STABLE_LEADER;
use model_checker::internal::DECISIONS;
use model_checker::internal::sampled::Kind;
use serde_json::Value;

use super::summary;
use crate::cmd::decisions::Verdicts;
use crate::cmd::save::Place;
use crate::cmd::simulate::{self, Sampled};
use crate::cmd::skip::Skipped;

/// How many runs of each kind the default check samples, and how many `--all`.
const TIMED_RUNS: [u64; 2] = [300, 10_000];
const LONG_RUNS: [u64; 2] = [1_600, 32_000];
const TIMELY_RUNS: [u64; 2] = [100, 4_000];

/// The parts that have run so far.
pub(super) struct Beside<'a> {
    request: &'a Request,
    skipped: &'a Skipped,
    stop: &'a AtomicBool,
    all: bool,
    /// Each with its key in the JSON report.
    sampled: Vec<(&'static str, Sampled)>,
    decisions: Option<Verdicts>,
}

impl<'a> Beside<'a> {
    pub(super) fn new(request: &'a Request, skipped: &'a Skipped, stop: &'a AtomicBool, all: bool) -> Self {
        Self { request, skipped, stop, all, sampled: Vec::new(), decisions: None }
    }

    pub(super) fn sample_timed(&mut self, place: &Place) -> Result<(), Failure> {
        let sampled = simulate::sample(
            TIMED_RUNS[usize::from(self.all)],
            self.request,
            self.skipped,
            self.stop,
            place,
        )?;
        self.sampled.push(("sampled", sampled));
        Ok(())
    }

    pub(super) fn explore_small_models(&mut self, place: Option<&Place>) {
        self.decisions = Some(Verdicts::explore(&DECISIONS, self.request, 0, self.stop).saved(place));
    }

    pub(super) fn sample_by_value(&mut self, place: Option<&Place>) {
        let &mut Self { request, skipped, stop, all, .. } = self;
        let sample = |kind: Kind, runs: [u64; 2]| {
            simulate::sample_by_value(kind, runs[usize::from(all)], request, skipped, stop, place)
        };
        self.sampled.push(("sampled_long", sample(Kind::Long, LONG_RUNS)));
        if skipped.names().all(|name| name != STABLE_LEADER) {
            self.sampled.push(("sampled_timely_quorum", sample(Kind::TimelyQuorum, TIMELY_RUNS)));
        }
    }

    /// The exit code of the whole check, given that of its scopes. A violation goes before a limit that was reached.
    pub(super) fn exit(&self, of_scopes: Exit) -> Exit {
        let own = self.sampled.iter().map(|(_, it)| it.exit).chain(self.decisions.iter().map(Verdicts::exit));
        let failed = own.chain([of_scopes]).filter(|&it| it != Exit::Done);
        failed.min_by_key(|&it| it as u8).unwrap_or(Exit::Done)
    }

    pub(super) fn has_found_fault(&self) -> bool {
        !matches!(self.exit(Exit::Done), Exit::Done | Exit::Incomplete)
    }

    /// What has failed or was stopped; empty if nothing.
    pub(super) fn failures(&self) -> String {
        let failed =
            self.sampled.iter().filter(|(_, it)| it.exit != Exit::Done).map(|(_, it)| it.text.clone());
        failed.chain(self.decisions.iter().map(Verdicts::failures)).collect()
    }

    /// The line of the short verdict, if all has passed.
    pub(super) fn brief(&self) -> String {
        if self.sampled.is_empty() {
            return String::new();
        }
        summary::line("Sampled", "random runs of larger clusters show no violation, but prove nothing.")
    }

    /// The lines of the long verdict, if all has passed.
    pub(super) fn summary(&self) -> String {
        let runs = self
            .sampled
            .iter()
            .map(|(_, it)| it.text.clone())
            .chain(self.decisions.iter().flat_map(Verdicts::samples));
        let runs: String = runs.map(|it| format!("            {it}\n")).collect();
        let head = if runs.is_empty() {
            ""
        } else {
            "Sampled:    no violation in these random runs; others may have one:\n"
        };
        self.decisions.iter().map(Verdicts::summary).collect::<String>() + head + &runs
    }

    pub(super) fn add_to(&self, report: &mut Value) {
        self.sampled.iter().for_each(|(key, it)| report[key] = it.json.clone());
        self.decisions.iter().for_each(|it| report["decisions"] = it.json());
    }
}
