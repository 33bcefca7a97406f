//! `model check --reach`: tells a run to a probe.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use model::exit::{Exit, Failure};
use model::properties::probes::PROBES;
use model::search::{Counterexample, Progress, Request};
use model::tell::report;
use model::tell::saved::Saved;
use model::tell::words;
use serde_json::json;

use crate::cmd::names::unknown;
use crate::cmd::progress::{line, rate, showing, stop_on_interrupt};
use crate::cmd::save::Place;
use crate::cmd::{print, program};

/// Searches the scopes in turn, until one has the run. Those that must reach the probe go first.
pub(super) fn run(name: &str, request: &Request, place: &Place, as_json: bool) -> Result<Exit, Failure> {
    let probe = PROBES.iter().find(|probe| probe.name == name);
    let probe =
        probe.ok_or_else(|| unknown("probe", name, PROBES.iter().map(|it| it.name), "model check --list"))?;
    let progress = Arc::new(Progress::new(request.scopes.len()));
    stop_on_interrupt(&progress)?;
    let mut scopes: Vec<_> = request.scopes.iter().enumerate().collect();
    scopes.sort_by_key(|(_, scope)| !scope.probes.contains(&name));
    let visited = || progress.searches.iter().map(|it| it.distinct.load(Ordering::Relaxed)).sum();
    let (mut incomplete, begun) = (None, Instant::now());
    let found = showing(
        &line(),
        &progress.stop,
        || rate(visited(), "state sets", begun.elapsed()),
        || {
            scopes.iter().find_map(|&(index, scope)| {
                let run = model::search::reach(probe, request, index, &progress);
                Some((scope, run.map_err(|reason| _ = incomplete.get_or_insert((scope.name, reason))).ok()??))
            })
        },
    );
    let found = found.map(|(scope, run)| {
        let file = place.save(&Saved::new((scope, request.variant, request.reductions), &run), true);
        Counterexample { file, ..run }
    });
    let (exit, text) = match (&found, incomplete) {
        (Some(run), _) => {
            let again = run.file.as_ref().map_or_else(String::new, |file| report::again(&program(), file));
            let reached = format!("In scope {}, '{name}' is reached", run.system.scope.name);
            (Exit::Done, report::headed_run(&reached, run) + &again)
        }
        (None, Some((scope, reason))) => (
            Exit::Incomplete,
            format!("'{name}' was not reached so far. Scope {scope} is not complete: {reason}.\n"),
        ),
        (None, None) => (Exit::NotReached, format!("No trace within these bounds reaches '{name}'.\n")),
    };
    let object = json!({
        "schema": 1,
        "command": "check --reach",
        "probe": name,
        "ok": exit == Exit::Done,
        "complete": exit != Exit::Incomplete,
        "scope": found.as_ref().map(|run| run.system.scope.name),
        "run": found.as_ref().map(words::steps),
        "file": found.as_ref().and_then(|run| run.file.as_ref()),
    });
    print(&if as_json { format!("{object}\n") } else { text })?;
    Ok(exit)
}
