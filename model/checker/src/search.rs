//! Exhausting scopes: a breadth-first search for each, several scopes at the same time.

pub mod engine;
pub mod onward;
mod space;

use std::collections::{BTreeSet, VecDeque};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use crate::scope::{Reductions, Scope};
use crate::search::engine::{End, Limits};
use crate::state::State;
use crate::system::properties::{PROPERTIES, REFINEMENT};
use crate::system::refinement::{Guard, Refused};
use crate::system::{Action, System};
use crate::variants::Variant;
use crate::variants::rules::Branch;

/// What to explore, and how far.
#[derive(Clone)]
pub struct Request {
    /// The scopes.
    pub scopes: Vec<Scope>,
    /// Which Paxos.
    pub variant: Variant,
    /// Which reductions.
    pub reductions: Reductions,
    /// How many scopes at the same time.
    pub threads: usize,
    /// How many threads for each scope.
    pub workers: usize,
    /// How much memory all scopes that are explored at the same time may take together, in bytes.
    pub memory_bytes: Option<usize>,
    /// When to end.
    pub deadline: Option<Instant>,
    /// Whether the verdicts on a variant are on all properties, and not only on the one that must fall.
    pub all: bool,
    /// The one property to look for, whatever the variant must break.
    pub only: Option<&'static str>,
    /// A guard of the machine that is left out, to see that it is missed.
    pub without: Option<Guard>,
}

impl Request {
    /// These scopes, without limits: `threads` of them at a time, each by one thread.
    pub fn new(scopes: Vec<Scope>, variant: Variant, threads: usize) -> Self {
        Self {
            scopes,
            variant,
            reductions: Reductions::ON,
            threads,
            workers: 1,
            memory_bytes: None,
            deadline: None,
            all: false,
            only: None,
            without: None,
        }
    }

    /// How many scopes are really explored at the same time.
    fn side_by_side(&self) -> usize {
        self.threads.clamp(1, self.scopes.len().max(1))
    }
}

/// A shortest run that breaks a property.
pub struct Counterexample {
    /// What it is a run of.
    pub system: Arc<System>,
    /// The property.
    pub property: &'static str,
    /// The states, each with the action that leads on.
    pub path: Vec<(State, Option<Action>)>,
    /// Where it was saved, if it was.
    pub file: Option<PathBuf>,
}

impl Counterexample {
    /// How many steps it has.
    pub fn steps(&self) -> usize {
        self.path.len() - 1
    }

    /// What the machine that is proved has against the last step; none for other properties than refinement.
    pub fn refused(&self) -> Option<Refused> {
        match self.path.as_slice() {
            [.., (before, Some(action)), (after, _)] if self.property == REFINEMENT => {
                self.system.refused(before, *action, after)
            }
            _ => None,
        }
    }
}

/// The verdict on one property.
pub struct Verdict {
    /// The property.
    pub name: &'static str,
    /// A run that breaks it.
    pub counterexample: Option<Counterexample>,
}

impl Verdict {
    /// Whether no run that breaks the property was found.
    pub fn holds(&self) -> bool {
        self.counterexample.is_none()
    }
}

/// What became of one scope.
pub struct Outcome {
    /// The scope, as the variant would have it.
    pub scope: Scope,
    /// Transitions, and the initial state.
    pub states: usize,
    /// Different states.
    pub distinct: usize,
    /// The length of the longest shortest path, in states.
    pub depth: usize,
    /// How long it took.
    pub elapsed: Duration,
    /// The most memory that the search took, in bytes.
    pub peak_bytes: usize,
    /// Why not every reachable state was explored; none if all were, or the property that was looked for fell.
    pub incomplete: Option<&'static str>,
    /// The properties.
    pub verdicts: Vec<Verdict>,
    /// The probes that the scope must reach, and whether it did.
    pub probes: Vec<(&'static str, bool)>,
    /// The branches that were exercised.
    pub exercised: BTreeSet<Branch>,
}

impl Outcome {
    /// Whether every property holds.
    pub fn holds(&self) -> bool {
        self.verdicts.iter().all(|verdict| verdict.counterexample.is_none())
    }

    /// Whether every reachable state was explored.
    pub fn complete(&self) -> bool {
        self.incomplete.is_none()
    }

    /// Whether it got beyond the initial state; a search that was interrupted may not have.
    pub fn begun(&self) -> bool {
        self.complete() || self.distinct > 1
    }

    /// Whether every probe was reached.
    pub fn all_reached(&self) -> bool {
        self.probes.iter().all(|&(_, reached)| reached)
    }

    /// The chance that two different states shared a 64-bit fingerprint, so that one went unexplored.
    pub fn collision_chance(&self) -> f64 {
        let distinct = self.distinct as f64;
        distinct * distinct / 2.0 / 2_f64.powi(64)
    }
}

/// How far an exploration has come.
#[derive(Default)]
pub struct Progress {
    /// Each scope's search.
    pub searches: Vec<engine::Progress>,
    /// Whether a scope is done.
    pub done: Vec<AtomicBool>,
    /// Set to stop early.
    pub stop: AtomicBool,
}

impl Progress {
    /// For so many scopes.
    pub fn new(scopes: usize) -> Self {
        Self {
            searches: (0..scopes).map(|_| engine::Progress::default()).collect(),
            done: (0..scopes).map(|_| AtomicBool::new(false)).collect(),
            stop: AtomicBool::new(false),
        }
    }
}

/// Explores every scope of the request; an interrupted one is reported as incomplete.
pub fn run(request: &Request, progress: &Progress) -> Vec<Outcome> {
    run_and_tell(request, progress, &|_| {})
}

/// The same, and tells of each scope as soon as it ends.
pub fn run_and_tell(
    request: &Request,
    progress: &Progress,
    tell: &(dyn Fn(&Outcome) + Sync),
) -> Vec<Outcome> {
    let queue: Mutex<VecDeque<usize>> = Mutex::new((0..request.scopes.len()).collect());
    let outcomes: Vec<Mutex<Option<Outcome>>> = request.scopes.iter().map(|_| Mutex::default()).collect();
    std::thread::scope(|threads| {
        for _ in 0..request.side_by_side() {
            threads.spawn(|| {
                loop {
                    let next = queue.lock().expect("no panics while held").pop_front();
                    let Some(index) = next else { break };
                    let outcome = explore(request, index, progress);
                    tell(&outcome);
                    *outcomes[index].lock().expect("no panics while held") = Some(outcome);
                    progress.done[index].store(true, Ordering::Relaxed);
                }
            });
        }
    });
    outcomes.into_iter().filter_map(|outcome| outcome.into_inner().expect("no panics while held")).collect()
}

/// One scope: all properties of the correct rules and of controls, or the one that the variant must break.
pub fn explore(request: &Request, index: usize, progress: &Progress) -> Outcome {
    let scope = &request.scopes[index];
    let system = System::without(scope, request.variant, request.reductions, request.without);
    let system = match (request.only, request.variant.falls()) {
        (Some(property), _) => system.only(property),
        (None, Some(property)) if request.all => system.until(property),
        (None, Some(property)) => system.only(property),
        (None, None) => system,
    };
    search(&Arc::new(system), request, index, progress)
}

fn search(system: &Arc<System>, request: &Request, index: usize, progress: &Progress) -> Outcome {
    let started = Instant::now();
    let wanted = system.looked_for();
    let limits = Limits {
        threads: request.workers,
        memory_bytes: request.memory_bytes.map(|bytes| bytes / request.side_by_side()),
        deadline: request.deadline,
        stop: &progress.stop,
        until_broken: system.ends_with(),
    };
    let found = engine::search(&**system, &limits, &progress.searches[index]);
    let incomplete = match found.end {
        End::Interrupted => Some("it was interrupted"),
        End::Memory => Some("it would take more memory than it may"),
        End::Time => Some("its time was up"),
        End::Exhausted | End::Broken => overflow(system),
    };
    let mut paths = found.broken;
    let verdicts =
        PROPERTIES.iter().enumerate().filter(|(at, _)| wanted & (1 << at) != 0).map(|(at, rule)| {
            let path =
                paths.iter().position(|&(bit, _)| bit as usize == at).map(|path| paths.swap_remove(path).1);
            let found =
                |path| Counterexample { system: Arc::clone(system), property: rule.name, path, file: None };
            Verdict { name: rule.name, counterexample: path.map(found) }
        });
    Outcome {
        verdicts: verdicts.collect(),
        states: found.states,
        distinct: found.distinct,
        depth: found.depth,
        elapsed: started.elapsed(),
        peak_bytes: found.peak_bytes,
        incomplete,
        probes: system.probes(),
        exercised: system.exercised(),
        scope: system.scope.clone(),
    }
}

fn overflow(system: &System) -> Option<&'static str> {
    let reason = "it has more different messages than a state can hold; choose smaller bounds";
    system.overflowed().then_some(reason)
}
