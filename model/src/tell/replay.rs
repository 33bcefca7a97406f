//! Replaying a saved counterexample: each action is looked for among those that the model offers in that state,
//! and performed by the handlers.

use std::fmt;

use crate::properties::{PROPERTIES, RECOVERABILITY, place};
use crate::state::State;
use crate::system::{Action, System};
use crate::tell::act::Act;
use crate::tell::saved::{EVERY_PROPERTY, Saved};
use crate::tell::violations::{self, is_ahead};
use crate::tell::words;

/// A run: states, each with the action taken from it.
pub type Run = Vec<(State, Option<Action>)>;

/// The result of replaying a saved counterexample.
pub struct Replay {
    /// The prefix that could be replayed.
    pub run: Run,
    /// The first state of the run, counted from 0, in which the property does not hold. If only the check of progress sees
    /// it violated, the last state.
    pub violated: Option<usize>,
    /// The first action that was not possible, if not all were.
    pub refused: Option<Refused>,
}

/// A saved action that is not enabled at its step.
#[derive(Debug)]
pub struct Refused {
    /// The step, from 1.
    pub step: usize,
    /// The saved action.
    pub action: String,
    /// The actions enabled instead.
    pub offered: Vec<String>,
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "step {} is not possible: {}.", self.step, self.action)?;
        write!(f, " Possible there: ")?;
        match &self.offered[..] {
            [] => write!(f, "nothing"),
            offered => write!(f, "{}", offered.join("; ")),
        }
    }
}

/// Performs the steps of `saved` in `system`.
pub fn replay(system: &System, saved: &Saved) -> Replay {
    let mut state = system.initial_state();
    let (mut run, mut refused) = (Vec::new(), None);
    for (place, step) in saved.steps.iter().enumerate() {
        let Some((action, next)) = perform(system, &state, &step.action) else {
            refused = Some(refusal(system, &state, &step.action, place + 1));
            break;
        };
        run.push((state, Some(action)));
        state = next;
    }
    run.push((state, None));
    // Harm that the check of progress foresees is told at the end, so that it hides none in the run itself.
    let is_violated =
        |state| violated(system, saved, state).is_some_and(|name| !is_ahead(system, name, state));
    let last = run.len() - 1;
    let violated = run.iter().position(|(state, _)| is_violated(state));
    let violated = violated.or_else(|| self::violated(system, saved, &run[last].0).map(|_| last));
    Replay { run, violated, refused }
}

/// The property of `saved` that a state breaks, if any, or that the check of progress sees broken when it goes on from there.
pub fn violated(system: &System, saved: &Saved, state: &State) -> Option<&'static str> {
    let Some(at) = place(&saved.property) else {
        let names = violations::of(system, state);
        return names.first().copied().filter(|_| saved.property == EVERY_PROPERTY);
    };
    let name = PROPERTIES[at].name;
    match system.holds(at, state) {
        true => is_ahead(system, name, state).then_some(name),
        false if name == RECOVERABILITY => system.harm_ahead(state).or(Some(name)),
        false => Some(name),
    }
}

/// Performs one action, if the model offers it in this state.
pub fn perform(system: &System, state: &State, act: &Act) -> Option<(Action, State)> {
    let action = system.actions(state).into_iter().find(|&action| act.is(action))?;
    Some((action, system.next_state(state, action)?))
}

fn refusal(system: &System, state: &State, act: &Act, step: usize) -> Refused {
    let possible =
        system.actions(state).into_iter().filter(|&action| system.next_state(state, action).is_some());
    let offered = possible.map(|action| words::act_in(&system.scope, &Act::from(action))).collect();
    Refused { step, action: words::act_in(&system.scope, act), offered }
}
