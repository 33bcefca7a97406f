//! `model decisions`: explores the handlers that decide which state is right, and tries their variants. `check` does the former too.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;

use clap::Args;
use clap::builder::{PossibleValue, PossibleValuesParser};
use model::exit::{Exit, Failure};
use model::proof::prove::parallel;
use model::search::Request;
use model::search::engine::Limits;
use model::tell::recorded::{Recorded, SavedRun};
use model::tell::report::grouped;
use model::variants::Variant;
use model_checker::integrity::{DECISIONS, Decision, Mistake, SearchResult, Task};
use serde_json::{Value, json};

use super::print;
use super::save::Place;
use super::violation::Violation;

/// The command line of `model decisions`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Show this variant's counterexample
    #[arg(long, value_name = "NAME", value_parser = PossibleValuesParser::new(names()))]
    variant: Option<String>,
    /// Explore only these models, and try no variants
    #[arg(long, value_name = "MODEL", value_delimiter = ',', conflicts_with = "variant")]
    #[arg(value_parser = PossibleValuesParser::new(DECISIONS.map(|it| it.name)))]
    only: Vec<String>,
    /// The seed of the sampled models; `check` uses 0
    #[arg(long, value_name = "N", default_value_t = 0)]
    seed: u64,
    /// Save counterexamples to this directory, or this file if it ends in .json
    #[arg(long, value_name = "PATH")]
    save: Option<PathBuf>,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

fn variants() -> impl Iterator<Item = (Decision, Mistake)> {
    DECISIONS.into_iter().flat_map(|decision| decision.mistakes.iter().map(move |&it| (decision, it)))
}

fn names() -> impl Iterator<Item = PossibleValue> {
    variants().map(|(_, it)| PossibleValue::new(it.name))
}

fn explore_with(decision: Decision, mistake: Mistake, seed: u64) -> SearchResult {
    (decision.explore)(Task { mistake: Some(mistake), seed, ..Recorded::task() })
}

/// The searches of some models.
#[derive(Default)]
pub(super) struct Verdicts {
    results: Vec<(Decision, SearchResult)>,
    variant: Option<&'static str>,
    /// The file and the report of each counterexample, by the name of its model.
    reports: BTreeMap<&'static str, (Option<PathBuf>, String)>,
}

impl Verdicts {
    /// Explores models without a mistake, within the limits of a request.
    pub(super) fn explore(models: &[Decision], request: &Request, task: Task<'_>, stop: &AtomicBool) -> Self {
        let threads = request.threads.clamp(1, models.len());
        let memory_bytes = request.memory_bytes.map(|bytes| bytes / threads);
        let limits = Limits { threads: 1, memory_bytes, deadline: request.deadline, stop, until_broken: 0 };
        let task = Task { limits: Some(&limits), ..task };
        Self { results: parallel(models, threads, |&it| (it, (it.explore)(task))), ..Self::default() }
    }

    /// The counterexamples, each with the name of its model.
    pub(super) fn violations(&self) -> impl Iterator<Item = (&'static str, Violation)> {
        self.results.iter().filter_map(|(decision, result)| {
            let (Decision { name, handler, claim, .. }, run) = (decision, result.run.as_ref()?);
            let recorded = Recorded::of_decision(decision, self.variant, result);
            let violation = Violation {
                claim: format!("the claim of the model '{name}'"),
                is_stuck: run.is_stuck,
                steps: None,
                has_replicas: result.sampled > 0,
                text: format!(
                    "The model '{name}' of spec/src/{handler} violates its claim:\n{claim}.\n\n{}",
                    recorded.story()
                ),
                trace: SavedRun::Recorded(recorded.into()),
            };
            Some((*name, violation))
        })
    }

    /// Saves the counterexamples, if there is a place for them.
    pub(super) fn saved(self, place: Option<&Place>) -> Self {
        Self { reports: self.violations().map(|(name, it)| (name, it.report(place))).collect(), ..self }
    }

    pub(super) fn exit(&self) -> Exit {
        if self.results.iter().any(|(_, it)| it.run.is_some()) {
            Exit::Violated
        } else if self.results.iter().any(|(_, it)| !it.unreached.is_empty()) {
            Exit::NotReached
        } else if self.results.iter().any(|(_, it)| it.incomplete.is_some()) {
            Exit::Incomplete
        } else {
            Exit::Done
        }
    }

    /// The verdict on the models that were exhausted, in a check that has passed.
    pub(super) fn summary(&self) -> String {
        let exhausted = || self.results.iter().filter(|(_, it)| it.sampled == 0);
        format!(
            "Data:       {} small models of how servers apply, read and recover their data\n            \
             hold in all of their {} states, by stateright's checker.\n",
            exhausted().count(),
            grouped(exhausted().map(|(_, it)| it.states).sum()),
        )
    }

    /// A phrase for each kind of sample, with its count.
    pub(super) fn samples(&self) -> Vec<String> {
        let sampled: Vec<_> = self.results.iter().map(|(_, it)| it).filter(|it| it.sampled > 0).collect();
        let kinds = sampled.chunk_by(|one, other| one.samples == other.samples);
        kinds
            .map(|kind| format!("{} {}", grouped(kind.iter().map(|it| it.sampled).sum()), kind[0].samples))
            .collect()
    }

    /// What has gone wrong, step by step.
    pub(super) fn failures(&self) -> String {
        let mut text = String::new();
        for (Decision { name, .. }, SearchResult { unreached, incomplete, .. }) in &self.results {
            incomplete.iter().for_each(|why| {
                _ = writeln!(text, "INCOMPLETE: the model '{name}' was stopped, because {why}.");
            });
            unreached
                .iter()
                .for_each(|probe| _ = writeln!(text, "The model '{name}' never reaches this: {probe}."));
            text.extend(self.reports.get(name).map(|(_, report)| format!("{report}\n")));
        }
        text
    }

    pub(super) fn json(&self) -> Value {
        let of = |(
            Decision { name, claim, .. },
            SearchResult { states, sampled, run, unreached, incomplete, .. },
        ): &(Decision, SearchResult)| {
            let run =
                run.as_ref().map(|run| {
                let (steps, file) = (run.steps.iter().map(|step| &step.words), self.reports.get(name).map(|it| &it.0));
                json!({"setting": run.setting, "steps": steps.collect::<Vec<_>>(), "why": run.fault, "file": file})
            });
            json!({"name": name, "claim": claim, "states": states, "sampled_runs": sampled, "counterexample": run, "unreached": unreached, "incomplete": incomplete})
        };
        self.results.iter().map(of).collect()
    }
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let (place, seed) = (Place::prepare(arguments.save.as_deref())?, arguments.seed);
    if let Some((decision, mistake)) =
        variants().find(|(_, it)| Some(it.name) == arguments.variant.as_deref())
    {
        let results = vec![(decision, explore_with(decision, mistake, seed))];
        let verdicts =
            Verdicts { results, variant: Some(mistake.name), ..Verdicts::default() }.saved(Some(&place));
        print(&match arguments.json {
            true => format!("{}\n", json!({"variant": mistake.name, "decisions": verdicts.json()})),
            false => format!("Here {}.\n\n{}", mistake.instead, verdicts.failures()),
        })?;
        return Ok(if verdicts.exit() == Exit::Violated { Exit::Violated } else { Exit::Survived });
    }
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let is_whole = arguments.only.is_empty();
    let models: Vec<_> = DECISIONS
        .into_iter()
        .filter(|decision| is_whole || arguments.only.iter().any(|name| name == decision.name))
        .collect();
    let request = Request::new(Vec::new(), Variant::Correct, cores);
    let verdicts =
        Verdicts::explore(&models, &request, Task { seed, ..Recorded::task() }, &AtomicBool::new(false))
            .saved(Some(&place));
    let tried: Vec<_> = variants()
        .filter(|_| is_whole)
        .map(|(of, it)| {
            (
                it,
                (of.explore)(Task { mistake: Some(it), seed, ..Task::default() })
                    .run
                    .map(|run| run.steps.len()),
            )
        })
        .collect();
    let exit = match verdicts.exit() {
        Exit::Done if tried.iter().any(|(_, steps)| steps.is_none()) => Exit::Survived,
        exit => exit,
    };
    if arguments.json {
        let tried: Value = tried
            .iter()
            .map(|(it, steps)| json!({"variant": it.name, "instead": it.instead, "steps": steps}))
            .collect();
        print(&format!(
            "{}\n",
            json!({"ok": exit == Exit::Done, "decisions": verdicts.json(), "variants": tried})
        ))?;
        return Ok(exit);
    }
    let mut text = String::from("With the handlers as they are:\n");
    for (Decision { name, claim, .. }, SearchResult { states, sampled, run, .. }) in &verdicts.results {
        let verdict = if run.is_some() { "VIOLATED" } else { "holds" };
        let (count, unit) = if *sampled > 0 { (sampled, "samples") } else { (states, "states") };
        let _ = writeln!(text, "  {name:9} {:>7} {unit:8} {verdict}: {claim}", grouped(*count));
    }
    let _ = write!(text, "\n{}", verdicts.failures());
    if is_whole {
        text += "With one injected bug, and the length of its counterexample (a shortest one, unless the model is sampled):\n";
    }
    for (Mistake { name, instead }, steps) in tried {
        let _ = writeln!(
            text,
            "  {name:25} {:>2}   {instead}",
            steps.map_or("NOT FOUND".into(), |it| it.to_string())
        );
    }
    print(&text)?;
    Ok(exit)
}
