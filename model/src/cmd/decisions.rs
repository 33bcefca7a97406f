//! `model decisions`: explores the handlers that decide which state is right, and tries their variants. `check` does the former too.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;

use clap::Args;
use clap::builder::{PossibleValue, PossibleValuesParser};
use model::exit::{Exit, Failure};
use model::internal::Recorded;
use model::proof::prove::parallel;
use model::search::Request;
use model::search::engine::Limits;
use model::tell::report::{again, grouped};
use model::variants::Variant;
use model_checker::internal::{DECISIONS, Decision, Mistake, Run, SearchResult, Task};
use serde_json::{Value, json};

use super::save::Place;
use super::{print, program};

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
    /// Draw other samples than `check` does, which has the seed 0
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

/// A released variant that is no mistake any more.
const WITHDRAWN: &str = "doubted-peer-heard";

fn names() -> impl Iterator<Item = PossibleValue> {
    variants().map(|(_, it)| PossibleValue::new(it.name)).chain([PossibleValue::new(WITHDRAWN).hide(true)])
}

fn explore_with(decision: Decision, mistake: Mistake, seed: u64) -> SearchResult {
    (decision.explore)(Task { mistake: Some(mistake), seed, ..Task::default() })
}

/// The searches of some models.
#[derive(Default)]
pub(super) struct Verdicts {
    results: Vec<(Decision, SearchResult)>,
    variant: Option<&'static str>,
    /// The saved counterexamples, by the names of their models.
    files: BTreeMap<&'static str, PathBuf>,
}

impl Verdicts {
    /// Explores models without a mistake, within the limits of a request.
    pub(super) fn explore(models: &[Decision], request: &Request, seed: u64, stop: &AtomicBool) -> Self {
        let threads = request.threads.clamp(1, models.len());
        let memory_bytes = request.memory_bytes.map(|bytes| bytes / threads);
        let limits = Limits { threads: 1, memory_bytes, deadline: request.deadline, stop, until_broken: 0 };
        let task = Task { limits: Some(&limits), seed, ..Task::default() };
        Self { results: parallel(models, threads, |&it| (it, (it.explore)(task))), ..Self::default() }
    }

    /// Saves the counterexamples.
    pub(super) fn saved(mut self, place: Option<&Place>) -> Self {
        for (decision, result) in self.results.iter().filter(|(_, it)| it.run.is_some()) {
            let recorded = Recorded::of_decision(decision, self.variant, result);
            self.files
                .extend(place.and_then(|place| place.record(&recorded)).map(|file| (decision.name, file)));
        }
        self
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
            "Data:       {} small models of how servers apply, read and salvage their data\n            \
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
        for (Decision { name, handler, claim, .. }, SearchResult { run, unreached, incomplete, .. }) in
            &self.results
        {
            incomplete.iter().for_each(|why| {
                _ = writeln!(text, "INCOMPLETE: the model '{name}' was stopped, because {why}.");
            });
            unreached
                .iter()
                .for_each(|probe| _ = writeln!(text, "The model '{name}' never reaches this: {probe}."));
            let Some(Run { setting, steps, fault, .. }) = run else { continue };
            let _ = writeln!(
                text,
                "The model '{name}' of spec/src/{handler} violates its claim:\n{claim}.\n\n{setting}\n"
            );
            (1..).zip(steps).for_each(|(number, step)| _ = writeln!(text, "{number:>3}. {step}"));
            let _ = writeln!(
                text,
                "\nWhy: {fault}.\n{}",
                self.files.get(name).map_or_else(String::new, |file| again(&program(), file))
            );
        }
        text
    }

    pub(super) fn json(&self) -> Value {
        let of = |(
            Decision { name, claim, .. },
            SearchResult { states, sampled, run, unreached, incomplete, .. },
        ): &(Decision, SearchResult)| {
            let run =
                run.as_ref().map(|it| json!({"setting": it.setting, "steps": it.steps, "why": it.fault, "file": self.files.get(name)}));
            json!({"name": name, "claim": claim, "states": states, "sampled_runs": sampled, "counterexample": run, "unreached": unreached, "incomplete": incomplete})
        };
        self.results.iter().map(of).collect()
    }
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    if arguments.variant.as_deref() == Some(WITHDRAWN) {
        let instead = "a server without a lineage takes any peer's values";
        print(&match arguments.json {
            true => format!("{}\n", json!({"variant": WITHDRAWN, "decisions": []})),
            false => {
                format!("Here {instead}. That is what the handlers do now, so there is no counterexample.\n")
            }
        })?;
        return Ok(Exit::Survived);
    }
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
        .filter(|it| is_whole || arguments.only.iter().any(|name| name == it.name))
        .collect();
    let request = Request::new(Vec::new(), Variant::Correct, cores);
    let verdicts = Verdicts::explore(&models, &request, seed, &AtomicBool::new(false)).saved(Some(&place));
    let tried: Vec<_> = variants()
        .filter(|_| is_whole)
        .map(|(of, it)| (it, explore_with(of, it, seed).run.map(|run| run.steps.len())))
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
        text +=
            "With one mistake, and the steps of its counterexample (the shortest, unless it is sampled):\n";
    }
    for (Mistake { name, instead }, steps) in tried {
        let _ = writeln!(
            text,
            "  {name:25} {:>2}   {instead}",
            steps.map_or("SURVIVES".into(), |it| it.to_string())
        );
    }
    print(&text)?;
    Ok(exit)
}
