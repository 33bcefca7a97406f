//! Searches from a given state for the shortest path to a property violation.

use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use crate::search::engine::{self, End, Limits, Path, Progress, Space};
use crate::state::State;
use crate::system::{Action, System};

/// The longest that a user waits for a result.
const TIMEOUT: Duration = Duration::from_secs(20);
/// The memory limit for the table and the levels.
const MEMORY_BYTES_MAX: usize = 1 << 30;

/// The result of the search.
pub struct Onward {
    /// A shortest run that ends in a state that breaks the property.
    pub path: Option<Path<System>>,
    /// Distinct states visited.
    pub distinct: usize,
    /// If no run was found, the number of steps within which the property cannot be violated.
    pub steps: usize,
    /// Whether every reachable state was visited.
    pub complete: bool,
}

/// Searches from `state` for a violation of a property, given by its index in
/// [`PROPERTIES`](crate::properties::PROPERTIES).
pub fn onward(system: &System, state: &State, property: usize) -> Onward {
    let limits = Limits {
        threads: std::thread::available_parallelism().map_or(1, usize::from),
        memory_bytes: Some(MEMORY_BYTES_MAX),
        deadline: Some(Instant::now() + TIMEOUT),
        stop: &AtomicBool::new(false),
        until_broken: 1 << property,
    };
    let found = engine::search(
        &Begun { system, state: *state, watch: |_: &State, _: Option<(Action, &State)>| {} },
        &limits,
        &Progress::default(),
    );
    let path = found.broken.into_iter().find(|&(bit, _)| bit as usize == property).map(|(_, path)| path);
    let complete = found.end == End::Exhausted && !system.overflowed();
    Onward { path, distinct: found.distinct, steps: found.depth.saturating_sub(1), complete }
}

/// A system with a different initial state and a callback that observes its steps.
pub struct Begun<'a, W> {
    pub system: &'a System,
    /// The initial state.
    pub state: State,
    /// Called for each expanded state, and then for each step from it.
    pub watch: W,
}

impl<W: Fn(&State, Option<(Action, &State)>) + Sync> Space for Begun<'_, W> {
    type State = State;
    type Action = Action;
    type Worker = <System as Space>::Worker;

    fn worker(&self) -> Self::Worker {
        self.system.worker()
    }

    fn initial(&self) -> Vec<State> {
        vec![self.state]
    }

    fn expand(&self, worker: &mut Self::Worker, state: &State, found: &mut impl FnMut(Action, &State)) {
        (self.watch)(state, None);
        self.system.expand(worker, state, &mut |action, next| {
            (self.watch)(state, Some((action, next)));
            found(action, next);
        });
    }

    fn fingerprint(&self, state: &State) -> u64 {
        self.system.fingerprint(state)
    }

    fn judge(&self, worker: &mut Self::Worker, state: &State) -> u64 {
        self.system.judge(worker, state)
    }

    fn width(&self, state: &State) -> usize {
        self.system.width(state)
    }

    fn pack(&self, state: &State, words: &mut [u64]) {
        self.system.pack(state, words);
    }

    fn unpack(&self, worker: &mut Self::Worker, words: &[u64]) -> State {
        self.system.unpack(worker, words)
    }
}
