//! Compares the two checkers on one model.

use std::cell::RefCell;
use std::collections::HashSet;

use state_sets::Options;
use state_sets::actor::{Checkable, Run, Verdict};
use state_sets::hash::{Wide, wide_hash};
use stateright::actor::{ActorModel, ActorModelState};
use stateright::{Checker, Expectation, Model, Path, Property};

/// Without the plain search, which would find all that a small model has.
pub(crate) fn only_sets() -> Options {
    Options { plain_steps: 0, ..Options::default() }
}

/// All that a state says of the actors. stateright's own hash does not tell which actor has a timer or a choice.
pub(crate) fn combination<A: Checkable>(whole: &ActorModelState<A>) -> Wide {
    let timers: Vec<_> =
        whole.timers_set.iter().zip(&whole.random_choices).map(|own| wide_hash(&own)).collect();
    wide_hash(&(&whole.actor_states, timers, &whole.crashed, &whole.actor_storages))
}

thread_local! {
    /// The combinations that a search on this thread has shown to its properties.
    static SHOWN: RefCell<HashSet<Wide>> = RefCell::default();
}

/// Asserts that both checkers reach the same combinations and verdicts, and that each run replays. `states` are the [`reachable`] ones.
pub(crate) fn compare<A, C>(model: &ActorModel<A, C>, states: &[ActorModelState<A>]) -> Verdict<A, C>
where
    A: Checkable + Clone + Send + 'static,
    C: Clone + Send + Sync + 'static,
{
    // A property that always holds keeps both searches going to the end.
    let model = model.clone().property(Expectation::Always, "recorded", |_, whole| {
        SHOWN.with_borrow_mut(|shown| shown.insert(combination(whole)));
        true
    });
    let expected: HashSet<_> = states.iter().map(combination).collect();
    SHOWN.take();
    let verdict = state_sets::check(model.clone(), only_sets()).unwrap();
    let shown = SHOWN.take();
    assert!(shown.is_subset(&expected), "state sets have a combination that no run reaches");
    assert_eq!(shown.len(), expected.len(), "state sets miss combinations");

    let on_threads = state_sets::check(model.clone(), Options { threads: 3, ..only_sets() }).unwrap();
    let plain = model.clone().checker().spawn_dfs().join();
    for property in &model.properties {
        let is_shown = states.iter().any(|whole| shows(&model, property, whole));
        for run in [&verdict, &on_threads].map(|verdict| verdict.discovery(property.name).unwrap()) {
            assert_eq!(run.is_some(), is_shown, "{}", property.name);
            run.inspect(|run| assert_shows(&model, property, run));
        }
        // By that hash, stateright's checker can take two states for one.
        assert!(
            plain.discovery(property.name).is_some() == is_shown || plain.unique_state_count() < states.len()
        );
    }
    verdict
}

/// The states that the model's own steps reach, unless that takes more than so many.
pub(crate) fn reachable<A: Checkable, C>(
    model: &ActorModel<A, C>,
    mut steps: usize,
) -> Option<Vec<ActorModelState<A>>> {
    let (mut open, mut seen, mut states) = (model.init_states(), HashSet::new(), Vec::new());
    while let Some(whole) = open.pop() {
        if Model::within_boundary(model, &whole)
            && seen.insert((combination(&whole), wide_hash(&whole.network)))
        {
            let successors = model.next_states(&whole);
            steps = steps.checked_sub(successors.len())?;
            open.extend(successors);
            states.push(whole);
        }
    }
    Some(states)
}

fn shows<M: Model>(model: &M, property: &Property<M>, state: &M::State) -> bool {
    (property.condition)(model, state) == (property.expectation == Expectation::Sometimes)
}

/// Asserts that a run is one of the model within its boundary, that it shows the property, and that it needs each of its steps.
pub(crate) fn assert_shows<A: Checkable, C>(
    model: &ActorModel<A, C>,
    property: &Property<ActorModel<A, C>>,
    run: &Run<A>,
) {
    let is_valid = |run: &Run<A>| {
        shows(model, property, run.last_state())
            && run.clone().into_states().iter().all(|whole| Model::within_boundary(model, whole))
    };
    let replay = |actions: &[_]| Path::from_actions(model, model.init_states().remove(0), actions);
    let actions = run.clone().into_actions();
    assert!(replay(&actions).as_ref() == Some(run) && is_valid(run), "{}: {run}", property.name);
    for skipped in 0..actions.len() {
        let others = [&actions[..skipped], &actions[skipped + 1..]].concat();
        assert!(
            !replay(&others).is_some_and(|shorter| is_valid(&shorter)),
            "step {skipped} is needless: {run}"
        );
    }
}
