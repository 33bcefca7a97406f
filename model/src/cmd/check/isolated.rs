//! Explores a generated scope in a process of its own. The local states of a search are never freed, and those of thousands of scopes
//! would fill any memory.

use std::process::{Command, Stdio};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use model::exit::{Exit, Failure};
use model::progress::RecoveryTimes;
use model::properties::{PROPERTIES, is_skipped};
use model::scope::Reductions;
use model::search::{self, Method, Outcome, Progress, Request, Verdict};
use model::step::given::{given_inputs, note_given};
use model::system::branch_coverage::{actions, branches};
use model::system::stakes::AT_STAKE;
use serde::{Deserialize, Serialize};

use crate::cmd::print;
use crate::cmd::skip::Skipped;

/// How often the parent looks whether it must stop.
const POLL: Duration = Duration::from_millis(1);

/// An outcome without a violation, as the child prints it. It is far smaller than the buffer of a pipe.
#[derive(Serialize, Deserialize)]
struct Report {
    transitions: usize,
    distinct: usize,
    depth: usize,
    peak_bytes: usize,
    incomplete: Option<String>,
    probes: Vec<(String, bool)>,
    /// In the order of [`branches`], [`actions`] and [`AT_STAKE`].
    exercised: Vec<bool>,
    inputs: Vec<(String, String)>,
    times: RecoveryTimes,
    /// Whether servers, and updates, were found not to be interchangeable.
    distinct_names: (bool, bool),
}

/// The child's side.
pub(super) fn serve(method: Method, request: &Request) -> Result<Exit, Failure> {
    for outcome in search::run(method, request, &Progress::new(request.scopes.len())) {
        if !outcome.holds() {
            return Ok(Exit::Violated);
        }
        let report = Report {
            transitions: outcome.transitions,
            distinct: outcome.distinct,
            depth: outcome.depth,
            peak_bytes: outcome.peak_bytes,
            incomplete: outcome.incomplete.map(String::from),
            probes: outcome.probes.iter().map(|&(name, reached)| (name.into(), reached)).collect(),
            exercised: branches()
                .chain(actions())
                .chain(AT_STAKE)
                .map(|branch| outcome.exercised.contains(&branch))
                .collect(),
            inputs: given_inputs().into_iter().map(|(kind, role)| (kind.into(), role.into())).collect(),
            times: outcome.recovery_times,
            distinct_names: (outcome.scope.limits.distinct_servers, outcome.scope.limits.distinct_updates),
        };
        print(&serde_json::to_string(&report).map_err(|error| Failure::new(Exit::Runtime, error))?)?;
    }
    Ok(Exit::Done)
}

/// The outcome of the scope at this index, after at most `budget`. `None` if the child has found a violation or has failed: the
/// caller then explores the scope itself, and so has the run or the error to show.
pub(super) fn explore(
    method: Method,
    request: &Request,
    index: usize,
    skipped: &Skipped,
    budget: Option<Duration>,
    progress: &Progress,
) -> Option<Outcome> {
    let (scope, begun) = (&request.scopes[index], Instant::now());
    let limit = request.deadline.map(|deadline| deadline - begun).into_iter().chain(budget).min();
    let must_stop = || progress.stop.load(Ordering::Relaxed);
    if must_stop() || limit == Some(Duration::ZERO) {
        return None;
    }
    let gibibytes = |bytes: usize| bytes as f64 / f64::from(1 << 30) / request.threads.max(1) as f64;
    let checked: Vec<_> = PROPERTIES.iter().map(|it| it.name).filter(|it| !is_skipped(scope, it)).collect();
    let mut child = Command::new(std::env::current_exe().ok()?)
        .args(["check", scope.name, "--isolated", "--engine", method.engine.name()])
        .arg(format!("--workers={}", request.workers))
        .args(limit.map(|limit| format!("--time-limit={}", limit.as_secs_f64())))
        .args(request.memory_bytes.map(|bytes| format!("--max-memory={}", gibibytes(bytes))))
        .args((request.reductions == Reductions::OFF).then_some("--no-reductions"))
        .args(skipped.options())
        .args((!scope.recovery).then_some("--skip=progress"))
        .stdout(Stdio::piped())
        .spawn()
        .ok()?;
    progress.searches[index].transitions.store(1, Ordering::Relaxed);
    while child.try_wait().ok()?.is_none() {
        if must_stop() {
            _ = child.kill();
        }
        std::thread::sleep(POLL);
    }
    let output = child.wait_with_output().ok()?;
    if output.status.code() == Some(Exit::Incomplete as i32) {
        std::process::exit(Exit::Incomplete as i32); // Its watchdog has named a step that does not end.
    }
    let report: Report = serde_json::from_slice(&output.stdout).ok()?;
    report.inputs.into_iter().for_each(|(kind, role)| note_given((kind.leak(), role.leak())));
    let mut scope = scope.clone();
    (scope.limits.distinct_servers, scope.limits.distinct_updates) = report.distinct_names;
    progress.searches[index].distinct.store(report.distinct, Ordering::Relaxed);
    let exercised = branches().chain(actions()).chain(AT_STAKE).zip(report.exercised);
    Some(Outcome {
        scope,
        transitions: report.transitions,
        distinct: report.distinct,
        depth: report.depth,
        elapsed: begun.elapsed(),
        peak_bytes: report.peak_bytes,
        incomplete: report.incomplete.map(|reason| &*reason.leak()),
        verdicts: checked.into_iter().map(|name| Verdict { name, counterexample: None }).collect(),
        probes: report.probes.into_iter().map(|(name, reached)| (&*name.leak(), reached)).collect(),
        exercised: exercised.filter_map(|(branch, is_taken)| is_taken.then_some(branch)).collect(),
        recovery_times: report.times,
    })
}
