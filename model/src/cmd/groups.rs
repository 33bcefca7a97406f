//! `model groups`: explores several groups, and tries their rules one by one.

use std::fmt::Write;

use clap::Args;
use clap::builder::PossibleValuesParser;
use model::exit::{Exit, Failure};
use model::groups::{Found, Told, explore_scopes, purpose, shortest_run, variants};
use serde_json::json;

use super::print;

/// The command line of `model groups`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Show this variant's shortest counterexample
    #[arg(long, value_name = "NAME", value_parser = PossibleValuesParser::new(variants().map(|told| told.name)))]
    variant: Option<String>,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let named = |told: &Told| Some(told.name) == arguments.variant.as_deref();
    if let Some(told) = variants().find(named) {
        return show(&told, arguments.json);
    }
    let scopes = explore_scopes();
    let variants: Vec<_> = variants().map(|told| (told, shortest_run(&told))).collect();
    let holds = scopes.iter().all(|(_, found)| found.fallen.is_empty());
    if arguments.json {
        let scopes = scopes.iter().map(|(name, Found { states, fallen })| {
            let fallen: Vec<_> = fallen.iter().map(|(property, _)| property).collect();
            json!({"scope": name, "states": states, "fallen": fallen})
        });
        let variants = variants.iter().map(|(told, run)| {
            let steps = run.as_ref().map(Vec::len);
            json!({"variant": told.name, "instead": told.instead, "falls": told.violates, "steps": steps})
        });
        let (scopes, variants) = (scopes.collect::<Vec<_>>(), variants.collect::<Vec<_>>());
        print(&format!("{}\n", json!({"ok": holds, "scopes": scopes, "variants": variants})))?;
    } else {
        let mut text = String::from("With this build's rules:\n");
        for (name, Found { states, fallen }) in &scopes {
            let verdict = match &fallen[..] {
                [] => "every property holds".into(),
                fallen => format!(
                    "VIOLATED: {}",
                    fallen.iter().map(|(property, _)| *property).collect::<Vec<_>>().join("; ")
                ),
            };
            let purpose = purpose(name).unwrap_or(name);
            let _ = writeln!(text, "  {purpose:62} {states:>5} states   {verdict}");
        }
        text.push_str("\nWith one rule left out, and the length of the shortest counterexample:\n");
        for (told, run) in &variants {
            let so = run.as_ref().map_or("NOT FOUND".into(), |run| format!("{} steps", run.len()));
            let _ = writeln!(text, "  {:20} {so:>9}   {}", told.name, told.instead);
        }
        print(&text)?;
    }
    Ok(match variants.iter().all(|(_, run)| run.is_some()) {
        _ if !holds => Exit::Violated,
        true => Exit::Done,
        false => Exit::Survived,
    })
}

fn show(told: &Told, as_json: bool) -> Result<Exit, Failure> {
    let Some(run) = shortest_run(told) else { return Ok(Exit::Survived) };
    if as_json {
        print(&format!("{}\n", json!({"variant": told.name, "falls": told.violates, "run": run})))?;
        return Ok(Exit::Violated);
    }
    let mut text = format!("Here {}.\n{}\n\n", told.instead, told.setting);
    for (number, step) in (1..).zip(&run) {
        let _ = writeln!(text, "{number:>3}. {step}");
    }
    let _ = writeln!(text, "\nThis property is violated after {} steps: {}.", run.len(), told.violates);
    print(&text)?;
    Ok(Exit::Violated)
}
