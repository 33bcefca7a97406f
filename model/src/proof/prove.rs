//! Sends each obligation to each solver, several at a time.
//!
//! The unbounded query runs first; `unsat` proves the obligation. If that does not succeed quickly, finite instances of growing
//! size are searched for a counterexample, which refutes it. Only then does the unbounded query get the remaining time, with all
//! invariants as hypotheses.
//!
//! "Quickly" is a limit on the solver's steps, so the machine's load changes a result only if [`Settings::limit`] runs out.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use super::counterexample::Counterexample;
use super::obligation::{Hypotheses, Obligation};
use super::query::{fewer, finite, query};
use super::solver::{Answer, Budget, Effort, INTERRUPTED, Kind, Solver};
use crate::refinement::machine::ast::Machine;

/// How many servers, views, and elements of each other sort the finite instances have, in the order in which they are
/// tried.
pub const INSTANCES: &[[usize; 3]] = &[[2, 2, 2], [3, 3, 2], [3, 4, 2], [3, 3, 3], [4, 4, 3]];

/// The sizes of an instance, sort by sort.
pub fn sizes(machine: &Machine, [servers, views, others]: [usize; 3]) -> Vec<usize> {
    let size = |name: &str| match name {
        "server" => servers,
        "view" => views,
        _ => others,
    };
    machine.sorts.iter().map(|sort| size(&sort.name)).collect()
}

/// The result for an obligation.
#[derive(Clone, Debug)]
pub enum Verdict {
    /// It holds, whatever the sizes.
    Proved,
    /// It does not.
    Refuted(Box<Counterexample>),
    /// Undecided, with the reason.
    Unknown(String),
}

impl Verdict {
    pub fn word(&self) -> &'static str {
        match self {
            Self::Proved => "proved",
            Self::Refuted(_) => "refuted",
            Self::Unknown(_) => "unknown",
        }
    }
}

/// One solver's result for one obligation.
#[derive(Clone, Debug)]
pub struct Finding {
    pub solver: Kind,
    pub verdict: Verdict,
    pub elapsed: Duration,
}

impl Finding {
    /// Whether Ctrl-C came before the solver's answer.
    pub fn was_interrupted(&self) -> bool {
        matches!(&self.verdict, Verdict::Unknown(why) if why == INTERRUPTED)
    }
}

/// All solvers' results for one obligation.
#[derive(Debug)]
pub struct Outcome<'a> {
    pub obligation: Obligation<'a>,
    /// One per solver, in the order of [`Settings::solvers`].
    pub findings: Vec<Finding>,
}

impl Outcome<'_> {
    /// The overall verdict: refuted if any solver refutes it, else proved if any proves it.
    pub fn verdict(&self) -> &Verdict {
        let refuted = |finding: &&Finding| matches!(finding.verdict, Verdict::Refuted(_));
        let proved = |finding: &&Finding| matches!(finding.verdict, Verdict::Proved);
        let decisive = self.findings.iter().find(refuted).or_else(|| self.findings.iter().find(proved));
        decisive.map_or(&self.findings[0].verdict, |finding| &finding.verdict)
    }
}

pub struct Settings {
    /// Every solver gets every obligation.
    pub solvers: Vec<Solver>,
    /// The number of concurrent queries.
    pub workers: usize,
    /// How long a solver may take for an obligation.
    pub limit: Duration,
}

/// Progress, shared with the thread that displays it.
#[derive(Default)]
pub struct Progress {
    /// Set it to end early.
    pub stop: AtomicBool,
    /// The number of finished queries.
    pub done: AtomicUsize,
    /// Names of the running queries.
    pub running: Mutex<Vec<String>>,
}

impl Progress {
    fn begin(&self, name: &str) {
        if let Ok(mut running) = self.running.lock() {
            running.push(name.into());
        }
    }

    fn end(&self, name: &str) {
        if let Ok(mut running) = self.running.lock() {
            running.retain(|other| other != name);
        }
        self.done.fetch_add(1, Ordering::Relaxed);
    }
}

/// Runs every solver on every obligation. Returns the outcomes in obligation order.
pub fn prove<'a>(
    obligations: &[Obligation<'a>],
    settings: &Settings,
    progress: &Progress,
) -> Vec<Outcome<'a>> {
    let all: Vec<_> =
        obligations.iter().flat_map(|it| settings.solvers.iter().map(move |solver| (it, solver))).collect();
    let findings = parallel(&all, settings.workers, |&(obligation, solver)| {
        let name = format!("{} ({})", obligation.name(), solver.kind.name());
        progress.begin(&name);
        let begun = Instant::now();
        let budget = Budget { until: begun + settings.limit, stop: &progress.stop };
        let stopped = || progress.stop.load(Ordering::Relaxed);
        let verdict = match (!stopped()).then(|| settle(obligation, solver, budget)) {
            // A terminal sends Ctrl-C to the solver too, which then fails in a way of its own.
            Some(Verdict::Unknown(_)) if stopped() => Verdict::Unknown(INTERRUPTED.into()),
            Some(verdict) => verdict,
            None => Verdict::Unknown(INTERRUPTED.into()),
        };
        progress.end(&name);
        Finding { solver: solver.kind, verdict, elapsed: begun.elapsed() }
    });
    let each = findings.chunks(settings.solvers.len().max(1));
    obligations
        .iter()
        .zip(each)
        .map(|(&obligation, it)| Outcome { obligation, findings: it.to_vec() })
        .collect()
}

/// Maps in several threads, and keeps the order.
pub fn parallel<T: Sync, R: Send>(all: &[T], workers: usize, work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let next = AtomicUsize::new(0);
    let run = || {
        let mut done = Vec::new();
        while let Some((place, item)) = {
            let place = next.fetch_add(1, Ordering::Relaxed);
            all.get(place).map(|item| (place, item))
        } {
            done.push((place, work(item)));
        }
        done
    };
    let mut done: Vec<_> = std::thread::scope(|scope| {
        let threads: Vec<_> = (0..workers.max(1)).map(|_| scope.spawn(run)).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("a worker does not panic")).collect()
    });
    done.sort_by_key(|(place, _)| *place);
    done.into_iter().map(|(_, result)| result).collect()
}

/// Proves or refutes one obligation, or says why it could not.
fn settle(obligation: &Obligation<'_>, solver: &Solver, budget: Budget<'_>) -> Verdict {
    let limit = solver.kind.resource_limit(Effort::Try);
    let unbounded = query(obligation, Hypotheses::Named).text;
    // A search that stalls with one seed usually finds the proof at once with another.
    for seed in 1..=3 {
        let seeded = format!("(set-option {} {seed})\n{limit}\n{unbounded}", solver.kind.seed());
        if let Answer::Unsat = solver.ask(&seeded, false, budget) {
            return Verdict::Proved;
        }
    }
    match refute(obligation, solver, budget) {
        Ok(Some(found)) => return Verdict::Refuted(Box::new(smaller(obligation, solver, found, budget))),
        Ok(None) => {}
        Err(why) => return Verdict::Unknown(why),
    }
    let unbounded = query(obligation, Hypotheses::All).text;
    match solver.ask(&unbounded, false, budget) {
        Answer::Unsat => Verdict::Proved,
        Answer::Sat(_) => Verdict::Unknown("a counterexample exists, but no small one was found".into()),
        Answer::Unknown(why) => Verdict::Unknown(why),
    }
}

/// Looks for a counterexample in finite instances.
pub fn refute(
    obligation: &Obligation<'_>,
    solver: &Solver,
    budget: Budget<'_>,
) -> Result<Option<Counterexample>, String> {
    for &instance in INSTANCES {
        if let Some(why) = budget.over() {
            return Err(why.into());
        }
        let sizes = sizes(obligation.machine, instance);
        let query = finite(obligation, &sizes);
        if let Answer::Sat(said) = solver.ask(&query.text, true, budget) {
            return Counterexample::read(obligation.machine, &sizes, &query, &said).map(Some);
        }
    }
    Ok(None)
}

/// Minimises the number of facts that are true before the action, at the same sizes, as far as the limits allow.
fn smaller(
    obligation: &Obligation<'_>,
    solver: &Solver,
    mut found: Counterexample,
    budget: Budget<'_>,
) -> Counterexample {
    let limit = solver.kind.resource_limit(Effort::Shrink);
    let sizes = found.sizes.clone();
    let mut least = 0;
    while least < found.facts(obligation.machine) {
        let most = (least + found.facts(obligation.machine) - 1) / 2;
        let query = fewer(obligation, &sizes, most);
        match solver.ask(&format!("{limit}\n{}", query.text), true, budget) {
            Answer::Sat(said) => match Counterexample::read(obligation.machine, &sizes, &query, &said) {
                Ok(fewer) if fewer.facts(obligation.machine) <= most => found = fewer,
                _ => break,
            },
            Answer::Unsat => least = most + 1,
            Answer::Unknown(_) => break,
        }
    }
    found
}
