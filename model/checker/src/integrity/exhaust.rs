//! stateright's checker on a [`World`], state by state. The world's type is erased, so that the checker is compiled once for all.

use std::fmt::Debug;
use std::hash::{Hash, Hasher};
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use stateright::{Checker, Model, Property};

use state_sets::hash::{Wide, deep_size, wide_hash};

use super::world::{Place, Run, RunStep, SearchResult, Task, Variant, World};
use crate::search::reference::{BYTES_PER_STATE, watch};
use crate::step::calls::guarded_in;

const CLAIM: &str = "the claim";
/// Where the watchdog says that a handler hangs.
const PART: &str = "a model of spec/src/integrity";

/// Explores every state of a world, unless a limit ends the search.
pub(super) fn explore<W: World>(task: Task<'_>) -> SearchResult {
    let initial = || {
        let larger =
            if task.is_quick || task.mistake.is_some() { Vec::new() } else { W::larger(task.variant()) };
        W::initial(task.variant()).into_iter().chain(larger).map(|it| State::of(it, task.variant())).collect()
    };
    let probes: Vec<_> = W::PROBES.iter().map(|&(name, _)| name).collect();
    let mut result = search(task, &initial, &probes, W::STUCK.filter(|_| task.skips_progress));
    if let Some(run) = &mut result.run {
        run.lanes = W::LANES.iter().map(ToString::to_string).collect();
        run.is_stuck = W::STUCK == Some(run.fault);
    }
    result
}

trait AnyWorld: Debug + ToString + Send + Sync {
    /// Adds each possible step of the state that has this world.
    fn steps(&self, state: &State, variant: Variant, steps: &mut Vec<Step>);
    /// The action at this place, which leads to `next`, as a step of a counterexample.
    fn told(&self, place: usize, next: &dyn AnyWorld, task: Task<'_>) -> RunStep;
    fn parts(&self) -> Vec<(String, String)>;
    fn diagnosis(&self) -> Option<String>;
}

impl<W: World> AnyWorld for W {
    fn steps(&self, state: &State, variant: Variant, steps: &mut Vec<Step>) {
        let mut actions = Vec::new();
        if let Err(panic) = guarded_in(PART, || self.actions(&mut actions)) {
            return steps.push((usize::MAX, state.panicked(&panic)));
        }
        for (place, action) in actions.into_iter().enumerate() {
            let mut next = self.clone();
            let taken = guarded_in(PART, || next.take(action, variant).map(|()| State::of(next, variant)));
            steps
                .extend(taken.unwrap_or_else(|panic| Some(state.panicked(&panic))).map(|next| (place, next)));
        }
    }

    fn told(&self, place: usize, next: &dyn AnyWorld, task: Task<'_>) -> RunStep {
        let mut actions = Vec::new();
        _ = guarded_in(PART, || self.actions(&mut actions));
        let action = actions.get(place);
        RunStep {
            words: action
                .map_or("the model asks the handler what can happen next".into(), ToString::to_string),
            place: action.map_or(Place::Across, |it| self.place(it)),
            parts: next.parts(),
            events: action.and_then(|it| guarded_in(PART, || self.events(it, task)).ok()).unwrap_or_default(),
        }
    }

    fn parts(&self) -> Vec<(String, String)> {
        guarded_in(PART, || World::parts(self)).unwrap_or_default()
    }

    fn diagnosis(&self) -> Option<String> {
        guarded_in(PART, || World::diagnosis(self)).ok()?
    }
}

#[derive(Clone)]
struct State {
    world: Arc<dyn AnyWorld>,
    hash: Wide,
    bytes: usize,
    /// The probes that the world reaches, as bits.
    probes: u64,
    fault: Option<&'static str>,
}

/// An action's place among those of its state, and the state that it leads to.
type Step = (usize, State);

impl State {
    fn of<W: World>(world: W, variant: Variant) -> Self {
        let probes =
            (0..).zip(W::PROBES).map(|(at, (_, is_reached))| u64::from(is_reached(&world)) << at).sum();
        let (hash, bytes, fault) = (wide_hash(&world), deep_size(&world), world.fault(variant));
        Self { world: Arc::new(world), hash, bytes, probes, fault }
    }

    fn panicked(&self, panic: &str) -> Self {
        Self { hash: wide_hash(&(self.hash, panic)), fault: Some(Run::fault_of(panic)), ..self.clone() }
    }
}

impl PartialEq for State {
    fn eq(&self, other: &Self) -> bool {
        self.hash == other.hash
    }
}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.hash.hash(hasher);
    }
}

struct System {
    variant: Variant,
    initial: Vec<State>,
    /// The fault that is not looked for.
    skipped: Option<&'static str>,
    /// The probes that were reached, as bits. They are no properties, because stateright keeps the shortest run only of a sole property.
    reached: AtomicU64,
    bytes_max: AtomicUsize,
    /// stateright cannot be stopped, so a search that must end is offered no more steps.
    must_end: AtomicBool,
}

impl Model for System {
    type State = State;
    type Action = Step;

    fn init_states(&self) -> Vec<State> {
        self.initial.clone()
    }

    fn actions(&self, state: &State, steps: &mut Vec<Step>) {
        self.reached.fetch_or(state.probes, Ordering::Relaxed);
        self.bytes_max.fetch_max(state.bytes, Ordering::Relaxed);
        if !self.must_end.load(Ordering::Relaxed) {
            state.world.steps(state, self.variant, steps);
        }
    }

    fn next_state(&self, _: &State, (_, next): Step) -> Option<State> {
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always(CLAIM, |model: &Self, state: &State| {
            state.fault.is_none() || state.fault == model.skipped
        })]
    }
}

fn search(
    task: Task<'_>,
    initial: &dyn Fn() -> Vec<State>,
    probes: &[&'static str],
    skipped: Option<&'static str>,
) -> SearchResult {
    if let Some(reason) = task.must_end(BYTES_PER_STATE) {
        return SearchResult { incomplete: Some(reason), ..SearchResult::default() };
    }
    let initial = match guarded_in(PART, initial) {
        Ok(initial) => initial,
        Err(panic) => {
            let run =
                Run { setting: "The model begins.".into(), fault: Run::fault_of(&panic), ..Run::default() };
            return SearchResult { run: Some(run), ..SearchResult::default() };
        }
    };
    let system = System {
        variant: task.variant(),
        initial,
        skipped,
        reached: 0.into(),
        bytes_max: 0.into(),
        must_end: false.into(),
    };
    let incomplete = OnceLock::new();
    let checker = watch(system.checker().spawn_bfs(), |checker| {
        let bytes_each = BYTES_PER_STATE + checker.model().bytes_max.load(Ordering::Relaxed);
        if let Some(reason) = task.must_end(checker.unique_state_count() * bytes_each) {
            _ = incomplete.set(reason);
            checker.model().must_end.store(true, Ordering::Relaxed);
        }
    });
    // stateright takes the steps again to rebuild a run.
    checker.model().must_end.store(false, Ordering::Relaxed);
    let run = checker.discovery(CLAIM).map(|path| {
        let (last, path) = (path.last_state().clone(), path.into_vec());
        Run {
            setting: path[0].0.world.to_string(),
            steps: path
                .iter()
                .filter_map(|(state, step)| {
                    step.as_ref().map(|(place, next)| state.world.told(*place, &*next.world, task))
                })
                .collect(),
            fault: last.fault.unwrap_or_default(),
            diagnosis: last.world.diagnosis(),
            ..Run::default()
        }
    });
    let (incomplete, reached) = (incomplete.into_inner(), checker.model().reached.load(Ordering::Relaxed));
    let is_whole = run.is_none() && incomplete.is_none();
    let unreached = (0..)
        .zip(probes)
        .filter(|(at, _)| is_whole && reached >> at & 1 == 0)
        .map(|(_, &name)| name)
        .collect();
    SearchResult {
        states: checker.unique_state_count(),
        run,
        unreached,
        incomplete,
        ..SearchResult::default()
    }
}
