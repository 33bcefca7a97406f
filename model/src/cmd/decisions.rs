//! `model decisions`: explores the handlers that decide which state is right, and tries their variants. `check` does the former too.

use std::fmt::Write;
use std::thread;

use clap::Args;
use clap::builder::PossibleValuesParser;
use model::exit::{Exit, Failure};
use model::tell::report::grouped;
use model_checker::internal::{DECISIONS, Decision, Explored, Mistake, Run};
use serde_json::{Value, json};

use super::print;

/// The command line of `model decisions`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Show this variant's counterexample
    #[arg(long, value_name = "NAME", value_parser = PossibleValuesParser::new(variants().map(|(_, it)| it.name)))]
    variant: Option<String>,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

fn variants() -> impl Iterator<Item = (Decision, Mistake)> {
    DECISIONS.into_iter().flat_map(|decision| decision.mistakes.iter().map(move |&it| (decision, it)))
}

/// The searches of some models.
pub(super) struct Verdicts(Vec<(Decision, Explored)>);

impl Verdicts {
    /// Explores all models without a mistake.
    pub(super) fn explore() -> Self {
        let searches = DECISIONS.map(|it| thread::spawn(move || (it, (it.explore)(None))));
        Self(searches.map(|it| it.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))).into())
    }

    pub(super) fn exit(&self) -> Exit {
        if self.0.iter().any(|(_, it)| it.run.is_some()) {
            Exit::Violated
        } else if self.0.iter().any(|(_, it)| !it.unreached.is_empty()) {
            Exit::NotReached
        } else {
            Exit::Done
        }
    }

    /// The verdict of a check that has passed.
    pub(super) fn summary(&self) -> String {
        let models = self.0.iter().filter(|(_, it)| it.sampled == 0).count();
        let sum = |of: fn(&Explored) -> usize| grouped(self.0.iter().map(|(_, it)| of(it)).sum());
        let (states, sampled) = (sum(|it| it.states), sum(|it| it.sampled));
        format!(
            "Decisions:  the small handlers kept their claims in {sampled} sampled runs beside\n            \
             real replicas, and in all {states} states of {models} small models.\n"
        )
    }

    /// What has gone wrong, step by step.
    pub(super) fn failures(&self) -> String {
        let mut text = String::new();
        for (Decision { name, handler, claim, .. }, Explored { run, unreached, .. }) in &self.0 {
            unreached
                .iter()
                .for_each(|probe| _ = writeln!(text, "The model '{name}' never reaches this: {probe}."));
            let Some(Run { setting, steps, fault }) = run else { continue };
            let _ = writeln!(
                text,
                "The model '{name}' of spec/src/internal/{handler} violates its claim:\n{claim}.\n\n{setting}\n"
            );
            (1..).zip(steps).for_each(|(number, step)| _ = writeln!(text, "{number:>3}. {step}"));
            let _ = writeln!(text, "\nWhy: {fault}.\n");
        }
        text
    }

    pub(super) fn json(&self) -> Value {
        let of = |(Decision { name, claim, .. }, Explored { states, sampled, run, unreached }): &(
            Decision,
            Explored,
        )| {
            let run =
                run.as_ref().map(|it| json!({"setting": it.setting, "steps": it.steps, "why": it.fault}));
            json!({"name": name, "claim": claim, "states": states, "sampled_runs": sampled, "counterexample": run, "unreached": unreached})
        };
        self.0.iter().map(of).collect()
    }
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    if let Some((decision, mistake)) =
        variants().find(|(_, it)| Some(it.name) == arguments.variant.as_deref())
    {
        let verdicts = Verdicts(vec![(decision, (decision.explore)(Some(mistake)))]);
        print(&match arguments.json {
            true => format!("{}\n", json!({"variant": mistake.name, "decisions": verdicts.json()})),
            false => format!("Here {}.\n\n{}", mistake.instead, verdicts.failures()),
        })?;
        return Ok(if verdicts.exit() == Exit::Violated { Exit::Violated } else { Exit::Survived });
    }
    let verdicts = Verdicts::explore();
    let tried: Vec<_> =
        variants().map(|(of, it)| (it, (of.explore)(Some(it)).run.map(|run| run.steps.len()))).collect();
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
    for (Decision { name, claim, .. }, Explored { states, sampled, run, .. }) in &verdicts.0 {
        let verdict = if run.is_some() { "VIOLATED" } else { "holds" };
        let (count, unit) = if *sampled > 0 { (sampled, "samples") } else { (states, "states") };
        let _ = writeln!(text, "  {name:9} {:>7} {unit:8} {verdict}: {claim}", grouped(*count));
    }
    let _ = writeln!(
        text,
        "\n{}With one mistake, and the steps of its counterexample (the shortest, unless it is sampled):",
        verdicts.failures()
    );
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
