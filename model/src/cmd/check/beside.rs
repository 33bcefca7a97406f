//! What the default check and `--all` do beside their scopes: sampled runs, and the models of the small handlers.
//!
//! Timed runs and small models come before the scopes, because they fail soonest. The other runs come last.
//!
//! Unless the check is to find all violations, it keeps the best one so far. A failure of progress ends no part: the part is repeated
//! without progress, which later parts leave out too.

use std::sync::atomic::AtomicBool;

use model::exit::{Exit, Failure};
use model::properties::{RECOVERABILITY, STABLE_LEADER};
use model::search::Request;
use model::tell::recorded::Recorded;
use model_checker::integrity::{DECISIONS, Task};
use model_checker::sample::Kind;
use serde_json::Value;

use super::summary;
use crate::cmd::decisions::Verdicts;
use crate::cmd::save::Place;
use crate::cmd::simulate;
use crate::cmd::skip::Skipped;
use crate::cmd::violation::{Sampled, Violation};

/// How many runs of each kind the default check samples, and how many `--all`.
const TIMED_RUNS: [u64; 2] = [300, 10_000];
const LONG_RUNS: [u64; 2] = [1_600, 32_000];
const TIMELY_RUNS: [u64; 2] = [100, 4_000];

/// The parts that have run so far.
pub(super) struct Beside<'a> {
    request: &'a Request,
    skipped: Skipped,
    stop: &'a AtomicBool,
    all: bool,
    stops_at_first: bool,
    /// Where each violation is saved at once, if all are reported.
    place: Option<&'a Place>,
    /// Each with its key in the JSON report.
    sampled: Vec<(&'static str, Sampled)>,
    decisions: Option<Verdicts>,
    /// The violation to report, if only one is.
    pub(super) best: Option<Violation>,
    /// Whether progress is violated, here or in a scope, and so is checked no more.
    pub(super) is_stuck: bool,
}

impl<'a> Beside<'a> {
    pub(super) fn new(
        (request, skipped): (&'a Request, &Skipped),
        (all, stops_at_first): (bool, bool),
        stop: &'a AtomicBool,
        place: Option<&'a Place>,
    ) -> Self {
        let (skipped, place) = (skipped.clone(), place.filter(|_| !stops_at_first));
        let (sampled, decisions, best, is_stuck) = Default::default();
        Self { request, skipped, stop, all, stops_at_first, place, sampled, decisions, best, is_stuck }
    }

    /// Whether a violation of safety is known, and no other is wanted.
    pub(super) fn is_unsafe(&self) -> bool {
        self.best.as_ref().is_some_and(|it| !it.is_stuck)
    }

    /// Leaves progress out from now on.
    pub(super) fn note_stuck(&mut self) {
        if !std::mem::replace(&mut self.is_stuck, true) {
            eprintln!(
                "The check has failed, because the servers can get stuck. Safety comes first, so it goes on with safety alone …"
            );
        }
        self.skipped = self.skipped.and_progress();
    }

    /// Keeps the best of these violations. Returns whether their part must be repeated without progress.
    fn keep(&mut self, violations: impl IntoIterator<Item = Violation>) -> bool {
        let Some(found) = violations.into_iter().min_by_key(Violation::rank).filter(|_| self.stops_at_first)
        else {
            return false;
        };
        let repeats = found.is_stuck && !self.skipped.has(RECOVERABILITY);
        if repeats {
            self.note_stuck();
        }
        self.best = self.best.take().into_iter().chain([found]).min_by_key(Violation::rank);
        repeats
    }

    fn sample(
        &mut self,
        key: &'static str,
        part: impl Fn(&Self) -> Result<Sampled, Failure>,
    ) -> Result<(), Failure> {
        while !self.is_unsafe() {
            let mut sampled = part(self)?;
            if !self.keep(sampled.violation.take()) {
                self.sampled.push((key, sampled));
                break;
            }
        }
        Ok(())
    }

    pub(super) fn sample_timed(&mut self) -> Result<(), Failure> {
        let runs = TIMED_RUNS[usize::from(self.all)];
        self.sample("sampled", |beside| {
            simulate::sample(runs, beside.request, &beside.skipped, beside.stop, beside.place)
        })
    }

    pub(super) fn explore_small_models(&mut self) {
        while !self.is_unsafe() {
            let task =
                Task { skips_progress: self.skipped.has(RECOVERABILITY), is_quick: true, ..Recorded::task() };
            let models: Vec<_> =
                DECISIONS.into_iter().filter(|it| !(task.skips_progress && it.is_of_progress())).collect();
            let verdicts = Verdicts::explore(&models, self.request, task, self.stop);
            if !self.keep(verdicts.violations().map(|(_, it)| it)) {
                self.decisions = Some(verdicts.saved(self.place));
                break;
            }
        }
    }

    pub(super) fn sample_by_value(&mut self) -> Result<(), Failure> {
        let of = |kind: Kind, runs: [u64; 2]| {
            move |beside: &Self| {
                Ok(simulate::sample_by_value(
                    kind,
                    runs[usize::from(beside.all)],
                    beside.request,
                    &beside.skipped,
                    beside.stop,
                    beside.place,
                ))
            }
        };
        self.sample("sampled_long", of(Kind::Long, LONG_RUNS))?;
        // That a leader with a timely quorum stays is a claim of progress.
        if self.skipped.has(STABLE_LEADER) || self.skipped.has(RECOVERABILITY) {
            return Ok(());
        }
        self.sample("sampled_timely_quorum", of(Kind::TimelyQuorum, TIMELY_RUNS))
    }

    /// The exit code of the whole check, given that of its scopes. A violation goes before a limit that was reached.
    pub(super) fn exit(&self, of_scopes: Exit) -> Exit {
        let own = self.sampled.iter().map(|(_, it)| it.exit).chain(self.decisions.iter().map(Verdicts::exit));
        let failed = own.chain([of_scopes]).filter(|&it| it != Exit::Done);
        failed.min_by_key(|&it| it as u8).unwrap_or(Exit::Done)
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
        summary::line("Sampled", "random runs of larger clusters found no violation, which is no proof.")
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
