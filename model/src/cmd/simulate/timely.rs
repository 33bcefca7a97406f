//! `model simulate --timely-quorum`: the runs that test the stability of a leader. They intern nothing, so they need no processes.

use std::ops::Range;

use model::exit::Exit;
use model::internal::{step, story};
use model::system::properties::REFINEMENT;
use model::tell::report::grouped;
use model::variants::Description;
use model_checker::internal::timely::{TimelyRun, timely_run};
use model_checker::internal::{Random, RuleSet};
use serde_json::{Value, json};

use super::Sampled;
use crate::cmd::program;
use crate::cmd::skip::Skipped;

/// Which runs to take.
pub(crate) struct TimelyRuns<'a> {
    pub(crate) seed: u64,
    pub(crate) numbers: Range<u64>,
    pub(crate) variant: Option<&'static Description>,
    pub(crate) skipped: &'a Skipped,
}

impl TimelyRuns<'_> {
    /// Takes the runs until one fails, or until `stop` gives the exit code to end with.
    pub(crate) fn sample(&self, stop: impl Fn() -> Option<Exit>) -> Sampled {
        let rules = self.variant.map(RuleSet::from).unwrap_or_default();
        let checks_refinement = self.skipped.names().all(|name| name != REFINEMENT);
        let (mut runs, mut steps, mut view_changes) = (0, 0, 0);
        let (mut stopped, mut failure) = (None, None);
        for number in self.numbers.clone() {
            stopped = stop();
            if stopped.is_some() || failure.is_some() {
                break;
            }
            let run = timely_run(rules, Random::new(self.seed, number), checks_refinement);
            (runs, steps, view_changes) =
                (runs + 1, steps + run.steps.len(), view_changes + run.view_changes);
            failure = self.failure(number, &run);
        }
        let (exit, text) = match &failure {
            Some((text, _)) => (Exit::Violated, text.clone()),
            None if stopped == Some(Exit::Incomplete) => {
                let text = format!(
                    "\nINCOMPLETE: the runs with a timely quorum were stopped after {}.\n",
                    grouped(runs)
                );
                (Exit::Incomplete, text)
            }
            None => {
                let text = format!(
                    "Stability:  a leader with a timely quorum stayed and met its deadlines in {}\n            \
                     sampled runs, although rivals made it change its view {} times.\n",
                    grouped(runs),
                    grouped(view_changes)
                );
                (if self.variant.is_some() { Exit::Survived } else { Exit::Done }, text)
            }
        };
        let json = json!({
            "schema": 1,
            "command": "simulate",
            "ok": exit == Exit::Done,
            "complete": exit != Exit::Incomplete,
            "variant": self.variant.map(|it| it.name),
            "skipped": self.skipped.names().collect::<Vec<_>>(),
            "seed": self.seed,
            "first": self.numbers.start,
            "walks": runs,
            "steps": steps,
            "view_changes": view_changes,
            "failure": failure.map(|(_, json)| json),
        });
        Sampled { exit, text, json }
    }

    /// A run that has failed, as text and as JSON.
    fn failure(&self, number: u64, run: &TimelyRun) -> Option<(String, Value)> {
        let (property, why) = run.fault.as_ref()?;
        let options =
            self.variant.map(|it| format!("--variant={}", it.name)).into_iter().chain(self.skipped.options());
        let text = format!(
            "\nSampled run {number}, which spares one quorum, breaks '{property}'.\n{}\nWhy: {why}.\n\n\
             The whole run:  {} simulate --timely-quorum --seed={} --first={number} --walks=1 {}--json\n",
            story(run),
            program(),
            self.seed,
            options.map(|option| option + " ").collect::<String>()
        );
        let steps: Vec<_> =
            run.steps.iter().map(|it| format!("at {}: {}", it.at, step(it).join("; "))).collect();
        Some((
            text,
            json!({"walk": number, "property": property, "steps": steps.len(), "counterexample": steps, "why": why}),
        ))
    }
}
