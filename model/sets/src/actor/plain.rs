//! Runs of single states, in the user's own model.

use std::{cell::Cell, collections::VecDeque};

use foldhash::HashSet;
use stateright::actor::{ActorModel, ActorModelAction};
use stateright::{Expectation, Model, Path, Property};

use super::states::{Action, without_messages};
use super::{Checkable, History, Refusal, Run, steps::actor_of};
use crate::{hash::wide_hash, shorten::shorten_while};

/// The shortening of a run ends after about so many steps, each weighed by the actions that it could have taken.
const SHORTENING_MAX: usize = 20_000_000;

/// Whether a state violates an `always` property, or satisfies a `sometimes` property.
#[inline]
pub(super) fn shows<M: Model>(model: &M, property: &Property<M>, state: &M::State) -> bool {
    (property.condition)(model, state) == (property.expectation == Expectation::Sometimes)
}

/// Searches breadth first for so many steps, and adds the runs that it finds to `runs`.
///
/// # Errors
/// If a property or the boundary says something else of a state without its network.
pub(super) fn search<A: Checkable, C, H: History>(
    model: &ActorModel<A, C, H>,
    mut steps: usize,
    runs: &mut [Option<Run<A, H>>],
) -> Result<(), Refusal> {
    let (first, mut seen, mut actions) = (model.init_states().remove(0), HashSet::default(), Vec::new());
    let (mut queue, mut links) = (VecDeque::from([(first.clone(), None)]), Vec::<(_, Action<A>)>::new());
    while let Some((state, link)) = queue.pop_front().filter(|_| steps > 0) {
        let (bare, is_within) = (without_messages(state.clone()), Model::within_boundary(model, &state));
        (is_within == Model::within_boundary(model, &bare)).ok_or(Refusal::BoundaryReadsNetwork)?;
        if !is_within {
            continue;
        }
        for (property, run) in model.properties.iter().zip(runs.iter_mut()) {
            let (is_shown, name) = (shows(model, property, &state), property.name);
            (is_shown == shows(model, property, &bare)).ok_or(Refusal::PropertyReadsNetwork(name))?;
            if is_shown && run.is_none() {
                let backwards: Vec<usize> = std::iter::successors(link, |&at: &usize| links[at].0).collect();
                let actions = backwards.iter().rev().map(|&at| &links[at].1);
                *run = Some(Path::from_actions(model, first.clone(), actions).ok_or(Refusal::NoRun(name))?);
            }
        }
        model.actions(&state, &mut actions);
        steps = steps.saturating_sub(actions.len());
        for action in actions.drain(..) {
            let next = model.next_state(&state, action.clone());
            if let Some(next) = next.filter(|next| seen.insert(wide_hash(next))) {
                (next.history == state.history).ok_or(Refusal::History)?;
                queue.push_back((next, Some(links.len())));
                links.push((link, action));
            }
        }
    }
    Ok(())
}

/// A run that shows a property, with only those of the traced actions that it needs. `None` if the actions do not show the property.
pub(super) fn short_run<'a, A: Checkable, C, H: History>(
    model: &ActorModel<A, C, H>,
    property: &Property<ActorModel<A, C, H>>,
    traced: &[&'a Action<A>],
) -> Option<Run<A, H>> {
    let (first, effort) = (model.init_states().remove(0), Cell::new(0));
    // Takes the actions that are possible, until the property shows.
    let attempt = |actions: &[&'a Action<A>]| {
        let (mut state, mut taken, mut enabled) = (first.clone(), Vec::new(), Vec::new());
        for &action in actions {
            if shows(model, property, &state) {
                break;
            }
            enabled.clear();
            model.actions(&state, &mut enabled);
            effort.update(|effort| effort + 10 + enabled.len());
            let next = enabled.contains(action).then(|| model.next_state(&state, action.clone())).flatten();
            if let Some(next) = next.filter(|next| Model::within_boundary(model, next)) {
                state = next;
                taken.push(action);
            }
        }
        shows(model, property, &state).then_some(taken)
    };
    // Each crash waits until just before its recovery, or until the end, so that the run keeps within `max_crashes`.
    let (mut run, mut crashes) = (Vec::new(), Vec::<&Action<A>>::new());
    for &action in traced {
        run.extend(crashes.extract_if(.., |crash| actor_of::<A>(crash) == actor_of::<A>(action)));
        if matches!(action, ActorModelAction::Crash(_)) { &mut crashes } else { &mut run }.push(action);
    }
    let short = shorten_while(attempt(&[run, crashes].concat())?, attempt, || effort.get() < SHORTENING_MAX);
    Path::from_actions(model, first, short)
}
