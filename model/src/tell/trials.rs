//! Checks each variant in its scope against the property that it must break. A surviving variant reveals a rule that the check
//! does not cover; a failing control was wrongly thought harmless.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Mutex;
use std::sync::atomic::Ordering;

use comfy_table::presets::NOTHING;
use comfy_table::{CellAlignment, ContentArrangement, Table};
use serde_json::{Value, json};

use crate::exit::Exit;
use crate::properties::REFINEMENT;
use crate::refinement::Refused;
use crate::scope::{self, Scope};
use crate::search::{self, Counterexample, Method, Outcome, Progress, Request, Verdict};
use crate::tell::refusal::mistake;
use crate::tell::report::{fitted, grouped};
use crate::tell::violations::called;
use crate::variants::{self, Description};

/// The result for one variant.
pub struct Trial {
    pub description: &'static Description,
    /// The search result. The search stops after the level that violates the expected property; verdicts on the others cover the
    /// states up to there.
    pub outcome: Outcome,
    /// The proved machine's reason for refusing the first step that does not refine it.
    pub refused: Option<Refused>,
}

impl Trial {
    /// The expected violation; for a control, the first violation.
    pub fn fell(&self) -> Option<&Verdict> {
        let violates = |verdict: &&Verdict| verdict.counterexample.is_some();
        let expected = |verdict: &&Verdict| self.description.violates.is_none_or(|name| name == verdict.name);
        self.outcome.verdicts.iter().filter(expected).find(violates)
    }

    /// Other properties violated during the search.
    pub fn also(&self) -> Vec<&'static str> {
        let fell = self.fell().map(|verdict| verdict.name);
        let others = self.outcome.verdicts.iter().filter(|verdict| verdict.counterexample.is_some());
        others.map(|verdict| verdict.name).filter(|&name| Some(name) != fell).collect()
    }

    /// Whether the proved machine's refusal, or lack of one, matches the description.
    pub fn as_the_machine_says(&self) -> bool {
        self.refused.map(|refused| refused.to_string()).as_deref() == self.description.refused_by()
    }

    /// The length of the shortest run to the expected violation.
    pub fn steps(&self) -> Option<usize> {
        self.fell()?.counterexample.as_ref().map(Counterexample::steps)
    }

    /// The exit code: done if the variant failed or survived as expected.
    pub fn exit(&self) -> Exit {
        let control = self.description.violates.is_none();
        match self.fell() {
            Some(_) if control => Exit::Survived,
            Some(_) if !self.as_the_machine_says() => Exit::Survived,
            Some(_) => Exit::Done,
            None if !self.outcome.complete() => Exit::Incomplete,
            None if control => Exit::Done,
            None => Exit::Survived,
        }
    }
}

/// The scopes of the variants, as their descriptions name them.
///
/// # Panics
/// If a description names an unknown scope.
pub fn scopes(variants: &[&'static Description]) -> Vec<Scope> {
    let scope = |description: &&Description| {
        let found = scope::named(description.scope);
        let found = found.unwrap_or_else(|| panic!("variant {}: there is no such scope", description.name));
        variants::apply(Some(description), found)
    };
    variants.iter().map(scope).collect()
}

/// Checks every variant, `threads` at a time with one thread each, and calls `tell` as each finishes.
pub fn run(
    variants: &[&'static Description],
    threads: usize,
    progress: &Progress,
    tell: &(dyn Fn(&Trial) + Sync),
) -> Vec<Trial> {
    let scopes = scopes(variants);
    let queue: Mutex<VecDeque<usize>> = Mutex::new((0..variants.len()).collect());
    let trials: Vec<Mutex<Option<Trial>>> = variants.iter().map(|_| Mutex::default()).collect();
    std::thread::scope(|side_by_side| {
        for _ in 0..threads.clamp(1, variants.len().max(1)) {
            side_by_side.spawn(|| {
                loop {
                    let next = queue.lock().expect("no panics while held").pop_front();
                    let Some(index) = next else { break };
                    let description = variants[index];
                    let request =
                        Request { all: true, ..Request::new(scopes.clone(), description.variant, 1) };
                    let outcome = search::explore(Method::default(), &request, index, progress);
                    let refused = refused(&outcome).or_else(|| {
                        // The search stopped at the expected violation before refinement failed.
                        let again = Request { only: Some(REFINEMENT), ..request };
                        let refusable = description.refused_by().is_some();
                        refusable
                            .then(|| refused(&search::explore(Method::default(), &again, index, progress)))
                            .flatten()
                    });
                    let trial = Trial { description, outcome, refused };
                    tell(&trial);
                    *trials[index].lock().expect("no panics while held") = Some(trial);
                    progress.done[index].store(true, Ordering::Relaxed);
                }
            });
        }
    });
    trials.into_iter().filter_map(|trial| trial.into_inner().expect("no panics while held")).collect()
}

/// The proved machine's reason for refusing the step that broke refinement, if any.
fn refused(outcome: &Outcome) -> Option<Refused> {
    let mut verdicts = outcome.verdicts.iter();
    verdicts.find(|verdict| verdict.name == REFINEMENT)?.counterexample.as_ref()?.refused()
}

/// The command's exit code.
pub fn exit(trials: &[Trial]) -> Exit {
    let any = |exit| trials.iter().any(|trial| trial.exit() == exit);
    [Exit::Survived, Exit::Incomplete].into_iter().find(|&exit| any(exit)).unwrap_or(Exit::Done)
}

/// The JSON object of `variants --json`.
pub fn json(trials: &[Trial]) -> Value {
    let variant = |trial: &Trial| {
        let Trial { description, outcome, refused } = trial;
        json!({
            "name": description.name,
            "source": description.source,
            "rule": description.rule,
            "scope": description.scope,
            "control": description.violates.is_none(),
            "expected": description.violates,
            "fell": trial.fell().map(|verdict| verdict.name),
            "steps": trial.steps(),
            "distinct": outcome.distinct,
            "seconds": outcome.elapsed.as_secs_f64(),
            "also": trial.also(),
            "machine": {
                "refused": refused.map(|refused| refused.to_string()),
                "expected": description.refused,
            },
        })
    };
    json!({
        "schema": 1,
        "command": "variants",
        "ok": exit(trials) == Exit::Done,
        "variants": trials.iter().map(variant).collect::<Vec<_>>(),
    })
}

/// The names of the columns of [`row`].
pub fn head(columns: Option<usize>) -> String {
    cells("variant", "steps", "violated property: the mistake", columns)
}

/// One variant's result, on one line.
pub fn row(trial: &Trial, columns: Option<usize>) -> String {
    let steps = trial.steps().map_or_else(String::new, |steps| steps.to_string());
    let told = format!("{}: {}", verdict(trial), trial.description.deviation);
    cells(trial.description.name, &steps, &told, columns)
}

fn cells(name: &str, steps: &str, told: &str, columns: Option<usize>) -> String {
    let longest = variants::catalog().map(|variant| variant.name.len()).max().unwrap_or_default();
    fitted(&format!("{name:longest$}  {steps:>5}  {told}"), columns)
}

/// A table with full details of each trial.
pub fn details(trials: &[Trial]) -> String {
    let mut table = Table::new();
    table.load_style(NOTHING).set_content_arrangement(ContentArrangement::Disabled);
    table.set_header([
        "variant",
        "rule",
        "scope",
        "violates",
        "steps",
        "distinct",
        "seconds",
        "refinement fails at",
        "also violates",
    ]);
    for trial in trials {
        let Trial { description, outcome, refused } = trial;
        table.add_row([
            description.name.to_string(),
            description.rule.to_string(),
            description.scope.to_string(),
            verdict(trial).to_string(),
            trial.steps().map_or_else(String::new, |steps| steps.to_string()),
            grouped(outcome.distinct),
            format!("{:.1}", outcome.elapsed.as_secs_f64()),
            refused.map_or_else(|| description.refused.to_string(), |refused| refused.to_string()),
            trial.also().join(", "),
        ]);
    }
    for column in 4..=6 {
        if let Some(column) = table.column_mut(column) {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    let refusals = trials.iter().filter_map(|trial| trial.refused);
    let codes: BTreeMap<_, _> = refusals.filter_map(|it| Some((it.to_string(), mistake(it)?))).collect();
    let key = codes.iter().map(|(code, mistake)| format!("{code}: a server {mistake}.\n"));
    key.fold(format!("{table}\n\n"), |text, line| text + &line) + if codes.is_empty() { "" } else { "\n" }
}

fn verdict(trial: &Trial) -> &'static str {
    match (trial.exit(), trial.fell(), trial.description.violates) {
        (Exit::Done, Some(verdict), _) => called(verdict.name),
        (Exit::Done, None, _) => "nothing, as expected",
        (Exit::Incomplete, ..) => "INCOMPLETE",
        (_, Some(verdict), _) => called(verdict.name),
        (_, None, _) => "NOTHING: THE BUG WAS NOT FOUND",
    }
}

/// The summary of all trials. `program` is how this program was called.
pub fn conclusion(trials: &[Trial], program: &str) -> String {
    let mut text = String::new();
    for trial in trials {
        let Description { name, deviation, violates, harmless, .. } = trial.description;
        match (trial.exit(), violates, harmless) {
            (Exit::Done, None, Some(why)) => text += &format!("{name} ({deviation}) is harmless: {why}.\n"),
            (Exit::Done | Exit::Incomplete, ..) => {}
            (_, Some(_), _) if trial.fell().is_some() => {
                let expected = trial.description.refused;
                text += &format!(
                    "{name} ({deviation}) does NOT fail refinement as its description says: {expected}.\n"
                );
            }
            (_, Some(violates), _) => {
                let violates = called(violates);
                text += &format!(
                    "{name} ({deviation}) was NOT FOUND: '{violates}' holds in every state of its scope.\n"
                );
            }
            (_, None, _) => {
                text += &format!(
                    "{name} ({deviation}) VIOLATES a property, although it is listed as harmless.\n"
                );
            }
        }
    }
    let done = |trial: &&Trial| trial.exit() == Exit::Done;
    let (controls, others): (Vec<_>, Vec<_>) =
        trials.iter().partition(|trial| trial.description.violates.is_none());
    text += &format!(
        "{} of {} faulty variants violate their property; {} of {} harmless controls violate none.\n",
        others.iter().copied().filter(done).count(),
        others.len(),
        controls.iter().copied().filter(done).count(),
        controls.len()
    );
    let open = trials.iter().filter(|trial| trial.exit() == Exit::Incomplete).count();
    if open > 0 {
        text += &format!("Not complete: {open} are not decided.\n");
    }
    text + &format!("See one step by step: {program} check --variant NAME\n")
}
