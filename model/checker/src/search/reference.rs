//! stateright's own breadth-first checker on [`PaxosModel`]: the reference for the project's searches. It keeps its own table of
//! visited states, so it is an independent opinion on the search, though not on the model.
//!
//! Three of its habits would give wrong reports, so the model is wrapped:
//!
//! - It cannot be stopped, and a run that it truncates itself looks complete. Here a run that must end is offered no more actions,
//!   and says why.
//! - A later violation of a property overwrites an earlier one, so the shortest run is lost. Here each is reported once.
//! - With several threads it is not breadth-first. A run that finds a violation is therefore repeated with one.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use stateright::{Checker, Model, Property};

use crate::properties::{BATCHES, QUESTION, bit, place};
use crate::search::engine::{End, Found, Limits, Progress};
use crate::state::State;
use crate::system::paxos_model::{Holds, PaxosModel, always};
use crate::system::{Action, System};

/// stateright does not say how much memory it takes. This much per distinct state was measured, for its table and its queue.
pub(crate) const BYTES_PER_STATE: usize = 200;

/// How often the limits are looked at.
const POLL: Duration = Duration::from_millis(10);

/// The model, with a way to end its search.
struct Stoppable {
    model: PaxosModel,
    /// Whether the violations so far end the search.
    ends: Box<dyn Fn(u64) -> bool + Send + Sync>,
    /// The properties that were reported as violated.
    violated: AtomicU64,
    /// Why the search must end, once it must.
    end: OnceLock<End>,
    /// Whether a state went unexpanded because of that.
    truncated: AtomicBool,
    /// Whether the search is over. stateright then needs the actions again, to rebuild its runs.
    over: AtomicBool,
}

impl Model for Stoppable {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        self.model.init_states()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        if self.end.get().is_some() && !self.over.load(Ordering::Relaxed) {
            self.truncated.store(true, Ordering::Relaxed);
        } else {
            self.model.actions(state, actions);
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.model.next_state(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let system = &self.model.system;
        // Batches are audited after the search. But stateright explores nothing without a property.
        let is_audited = !system.suspects_batches() && system.looked_for() != bit(BATCHES);
        always(system.looked_for() & !if is_audited { bit(BATCHES) } else { 0 })
    }
}

impl Holds for Stoppable {
    fn holds(&self, property: usize, state: &State) -> bool {
        let bit = 1 << property;
        if self.violated.load(Ordering::Relaxed) & bit != 0 || self.model.holds(property, state) {
            return true;
        }
        if (self.ends)(self.violated.fetch_or(bit, Ordering::Relaxed) | bit) {
            _ = self.end.set(End::Broken);
        }
        false
    }
}

/// Checks a system with stateright. With `first` the search ends at the first violation.
pub(super) fn search(
    system: &Arc<System>,
    limits: &Limits<'_>,
    first: bool,
    progress: &Progress,
) -> Found<System> {
    let found = run(system, limits, first, progress);
    if limits.threads == 1 || found.broken.is_empty() {
        return found;
    }
    let again = run(system, &Limits { threads: 1, ..*limits }, first, progress);
    if matches!(again.end, End::Exhausted | End::Broken) { again } else { found }
}

fn run(system: &Arc<System>, limits: &Limits<'_>, first: bool, progress: &Progress) -> Found<System> {
    let wanted = limits.until_broken;
    let model = Stoppable {
        model: Arc::clone(system).into(),
        ends: Box::new(move |violated| first || violated & wanted == wanted),
        violated: AtomicU64::new(0),
        end: OnceLock::new(),
        truncated: AtomicBool::new(false),
        over: AtomicBool::new(false),
    };
    if let Some(end) = limits.reached(0) {
        _ = model.end.set(end);
    }
    let checker = watch(model.checker().threads(limits.threads).spawn_bfs(), |checker| {
        let distinct = checker.unique_state_count();
        progress.transitions.store(checker.state_count(), Ordering::Relaxed);
        progress.distinct.store(distinct, Ordering::Relaxed);
        if let Some(end) = limits.reached(distinct * BYTES_PER_STATE) {
            _ = checker.model().end.set(end);
        }
    });
    let model = checker.model();
    model.over.store(true, Ordering::Relaxed);
    let end = match model.end.get() {
        Some(&end) if end == End::Broken || model.truncated.load(Ordering::Relaxed) => end,
        _ => End::Exhausted,
    };
    Found {
        end,
        transitions: checker.state_count(),
        distinct: checker.unique_state_count(),
        depth: checker.max_depth(),
        peak_bytes: checker.unique_state_count() * BYTES_PER_STATE,
        broken: checker
            .discoveries()
            .into_iter()
            .map(|(name, path)| (bit_of(name), path.into_vec()))
            .collect(),
    }
}

/// Calls `poll` now and then, until a checker's threads have ended.
pub(crate) fn watch<M: Model, C: Checker<M>>(mut checker: C, poll: impl Fn(&C)) -> C {
    let threads = checker.handles();
    while !threads.iter().all(std::thread::JoinHandle::is_finished) {
        poll(&checker);
        std::thread::sleep(POLL);
    }
    // A thread that panicked has left states unexplored.
    for thread in threads {
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
    }
    checker
}

/// The place of the property that stateright names.
pub(super) fn bit_of(name: &str) -> u32 {
    u32::try_from(place(name).unwrap_or(QUESTION)).expect("there are few")
}
