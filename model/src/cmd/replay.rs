//! `model replay`: a saved counterexample, step by step, and whether it still fails.

use std::collections::HashMap;
use std::fmt::Write;
use std::io::{BufRead, IsTerminal};
use std::path::PathBuf;

use clap::Args;
use model::exit::{Exit, Failure};
use model::properties::{PROPERTIES, is_skipped, place};
use model::system::System;
use model::tell::act::Act;
use model::tell::difference::{self, Change};
use model::tell::explore::server::refusing_rule;
use model::tell::notation::as_started;
use model::tell::recorded::{Recorded, SavedRun};
use model::tell::replay::{Replay, replay, violated};
use model::tell::saved::{EVERY_PROPERTY, Saved};
use model::tell::violations::called;
use model::tell::{diagram, itf, notation, report, why, words};
use model::variants::Variant;
use serde_json::{Value, json};

use super::{print, variant_described};

const EXAMPLES: &str = "\
Examples:
  model check --variant grant-forgotten --save found.json
  model replay found.json                  every step, and what it changes
  model replay found.json --step           one step at a time
  model replay found.json --correct        with this build's rules in place of the variant
  model replay found.json --svg >found.svg
  model replay found.json --itf            every state as data

Exit codes:
  0 the property now holds, 1 a step is no longer possible or the file cannot be read, 10 the property is still
  violated, 20 the file is damaged. With --detailed-exit-code, a step that is no longer possible gives 13.";

/// The command line of `model replay`.
#[derive(Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// A trace that `check`, `simulate` or `decisions` has saved
    file: PathBuf,
    /// Wait for Enter after each step, on a terminal
    #[arg(long, conflicts_with_all = ["json", "svg"])]
    step: bool,
    /// Replay with this variant instead of the saved one
    #[arg(long, value_name = "NAME", conflicts_with = "correct")]
    variant: Option<String>,
    /// Replay with this build's rules, without the saved variant
    #[arg(long)]
    correct: bool,
    /// Print one JSON object
    #[arg(long, conflicts_with = "svg")]
    json: bool,
    /// Print a sequence diagram
    #[arg(long)]
    svg: bool,
    /// Print every state as JSON, in the Informal Trace Format of Apalache and Quint
    #[arg(long, conflicts_with_all = ["json", "svg", "step"])]
    itf: bool,
    /// Exit with 13 if a step is no longer possible, so that 1 means only an error
    #[arg(long)]
    detailed_exit_code: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let exit = replay_file(arguments)?;
    // Scripts rely on the code that an impossible run shares with errors.
    Ok(if exit == Exit::Runtime && arguments.detailed_exit_code { Exit::Survived } else { exit })
}

fn replay_file(arguments: &Arguments) -> Result<Exit, Failure> {
    let saved = match SavedRun::read(&arguments.file)? {
        SavedRun::InScope(saved) => *saved,
        SavedRun::Recorded(saved) => return replay_recorded(arguments, *saved),
    };
    let system = system(arguments, &saved)?;
    let replayed = replay(&system, &saved);
    if arguments.svg {
        print(&diagram::svg(&system, &replayed.run))?;
    } else if arguments.itf {
        print(&format!("{}\n", itf::trace(&system, &replayed.run)))?;
        if let Some(refused) = &replayed.refused {
            eprintln!("model: the trace ends early, because {refused}");
        }
    } else if arguments.json {
        print(&format!("{}\n", as_json(&system, &saved, &replayed)))?;
    } else {
        tell(arguments.step, &system, &saved, &replayed)?;
    }
    Ok(exit(&replayed))
}

/// Takes a run again that has no scope.
fn replay_recorded(arguments: &Arguments, saved: Recorded) -> Result<Exit, Failure> {
    if arguments.itf {
        return Err(Failure::new(
            Exit::Usage,
            "only a trace within a scope has states as data; leave out --itf",
        ));
    }
    let variant = arguments.variant.clone().or(saved.variant.clone()).filter(|_| !arguments.correct);
    let property = saved.property.clone();
    let run = match saved.is_retired() {
        true if variant == saved.variant => saved.reopened(),
        true => {
            Err("this build no longer has the model of that run, so it can only be read as it was saved"
                .into())
        }
        false => Recorded::take(&saved.source, variant.as_deref()),
    };
    let run = run.map_err(|what| Failure::new(Exit::Usage, format!("cannot replay: {what}")))?;
    let exit = exit_of(run.why.is_some(), run.refused.is_some());
    if arguments.svg {
        return print(&run.svg()).map(|()| exit);
    } else if arguments.json {
        let json = json!({
            "schema": 1,
            "command": "replay",
            "ok": exit == Exit::Done,
            "variant": variant,
            "property": if run.why.is_some() { &run.property } else { &property },
            "fails_after_step": run.why.as_ref().map(|_| run.steps.len()),
            "why": run.why,
            "refused": run.refused,
            "steps": run.steps,
        });
        return print(&format!("{json}\n")).map(|()| exit);
    }
    let rules = variant.map_or("this build's rules".into(), |name| format!("variant {name}"));
    print(&format!("'{}'\nby {rules}, {} steps\n\n{}\n", called(&property), run.steps.len(), run.setting))?;
    let mut waiting = arguments.step && std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
    let mut known = HashMap::new();
    for (number, step) in (1..).zip(&run.steps) {
        let changed = step.state.iter().filter(|(name, is)| known.insert(name, is) != Some(is));
        let state: String = changed.map(|(name, is)| format!("     | {name}: {is}\n")).collect();
        print(&format!("\n{number:>3}. {}\n{state}", step.words.join("\n       ")))?;
        waiting = waiting && enter();
    }
    print(&format!("\n{}\n", run.conclusion())).map(|()| exit)
}

/// The saved system, with other rules if requested.
fn system(arguments: &Arguments, saved: &Saved) -> Result<System, Failure> {
    let system = match &arguments.variant {
        _ if arguments.correct => saved.system(Some(Variant::Correct)),
        Some(name) => {
            Saved { variant: Some(variant_described(name)?.name.into()), ..saved.clone() }.system(None)
        }
        None => saved.system(None),
    };
    system.map_err(|what| Failure::new(Exit::Usage, format!("cannot replay: {what}")))
}

fn exit(replayed: &Replay) -> Exit {
    exit_of(replayed.violated.is_some(), replayed.refused.is_some())
}

fn exit_of(is_violated: bool, is_refused: bool) -> Exit {
    match (is_violated, is_refused) {
        (true, _) => Exit::Violated,
        (false, true) => Exit::Runtime,
        (false, false) => Exit::Done,
    }
}

fn tell(wait: bool, system: &System, saved: &Saved, replayed: &Replay) -> Result<(), Failure> {
    let run = replayed
        .run
        .windows(2)
        .filter_map(|pair| Some(words::step(system, &pair[0].0, pair[0].1?, &pair[1].0)));
    let key = notation::printed(&as_started(system), &run.flatten().collect::<Vec<_>>().join("\n"));
    print(&format!("{}\n\n{key}", heading(system, saved)))?;
    let mut waiting = wait && std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
    for (place, pair) in replayed.run.windows(2).enumerate() {
        print(&step(system, place + 1, &pair[0], &pair[1].0))?;
        waiting = waiting && enter();
    }
    print(&format!("\n{}\n", conclusion(system, saved, replayed)))
}

/// Waits for Enter. Returns whether to keep pausing.
fn enter() -> bool {
    let mut line = String::new();
    eprint!("  Enter: next step; q and Enter: run to the end … ");
    std::io::stdin().lock().read_line(&mut line).is_ok_and(|read| read > 0) && line.trim().is_empty()
}

fn heading(system: &System, saved: &Saved) -> String {
    let rules = match system.followed() {
        Some(description) => format!("variant {}: {}", description.name, description.deviation),
        None => "this build's rules".into(),
    };
    format!(
        "'{}' in scope {} ({})\nby {rules}, {} steps",
        if saved.property == EVERY_PROPERTY { &saved.why } else { called(&saved.property) },
        saved.scope.name,
        as_started(system).bounds(),
        saved.steps.len()
    )
}

type State = (model::state::State, Option<model::system::Action>);

fn step(system: &System, number: usize, (before, action): &State, after: &model::state::State) -> String {
    let Some(action) = *action else { return String::new() };
    let mut text = String::new();
    let lines = words::step(system, before, action, after);
    for (place, line) in lines.iter().enumerate() {
        let lead = if place == 0 { format!("\n{number:>3}. ") } else { "       ".into() };
        let _ = writeln!(text, "{lead}{line}");
    }
    for change in difference::between(system, before, after) {
        let _ = writeln!(text, "     | {}", in_a_line(&change));
    }
    text
}

fn in_a_line(change: &Change) -> String {
    if change.of == difference::NETWORK {
        let mark = if change.is.is_some() { '+' } else { '-' };
        return format!("{mark} in flight: {}", change.what);
    }
    let name = format!("{}, {}", change.of, change.what);
    match (&change.was, &change.is) {
        (Some(was), Some(is)) => format!("{name}: {was} → {is}"),
        (None, Some(is)) => format!("+ {name}: {is}"),
        (Some(was), None) => format!("- {name}: {was}"),
        (None, None) => name,
    }
}

/// The first state that breaks a property, that property, and why.
fn violation(system: &System, saved: &Saved, replayed: &Replay) -> Option<(usize, &'static str, String)> {
    let place = replayed.violated?;
    let property = violated(system, saved, &replayed.run[place].0)?;
    Some((place, property, why::why(system, property, &replayed.run[..=place])))
}

fn skipped(system: &System) -> Vec<&'static str> {
    PROPERTIES.iter().map(|property| property.name).filter(|name| is_skipped(&system.scope, name)).collect()
}

fn conclusion(system: &System, saved: &Saved, replayed: &Replay) -> String {
    let (subject, still, now) = match &*saved.property {
        EVERY_PROPERTY if skipped(system).is_empty() => ("Every property".into(), "", ""),
        EVERY_PROPERTY => ("Every property that is not skipped".into(), "", ""),
        property => (format!("'{}'", called(property)), " still", " now"),
    };
    if let Some((step, property, reason)) = violation(system, saved, replayed) {
        let is_ahead = place(property).is_some_and(|at| system.holds(at, &replayed.run[step].0));
        let how = if is_ahead { "is violated by a trace that goes on" } else { "is violated" };
        let when = match (step, is_ahead) {
            (0, true) => "from the initial state".into(),
            (0, false) => "in the initial state".into(),
            _ => format!("after step {step}"),
        };
        return format!(
            "It{still} fails: '{}' {how} {when}.\n{}",
            called(property),
            report::sentence(&reason)
        );
    }
    if let Some(refused) = &replayed.refused {
        let rule = system.followed().is_none().then(|| refusing_rule(saved)).flatten();
        let why = rule.map_or_else(
            || refused.to_string(),
            |rule| format!("step {} is not possible: {}.\n{rule}", refused.step, refused.action),
        );
        return format!("The trace is impossible under these rules: {why}\n{subject} holds up to there.");
    }
    format!("{subject} holds{now} in every state of this trace.")
}

fn as_json(system: &System, saved: &Saved, replayed: &Replay) -> Value {
    let steps: Vec<_> = replayed
        .run
        .windows(2)
        .filter_map(|pair| {
            let action = pair[0].1?;
            Some(json!({
                "action": Act::from(action),
                "words": words::step(system, &pair[0].0, action, &pair[1].0),
                "changes": difference::between(system, &pair[0].0, &pair[1].0),
            }))
        })
        .collect();
    json!({
        "schema": 1,
        "command": "replay",
        "ok": exit(replayed) == Exit::Done,
        "scope": saved.scope.name,
        "variant": system.followed().map(|description| description.name),
        "property": saved.property,
        "skipped": skipped(system),
        "fails_after_step": replayed.violated,
        "why": violation(system, saved, replayed).map(|(.., why)| why),
        "refused": replayed.refused.as_ref().map(ToString::to_string),
        "steps": steps,
    })
}
