//! Makes the runs that the reduced search finds short enough to read.

use crate::search::engine::{self, Limits, Path, Progress};
use crate::support::shorten::shorten;
use crate::system::{Action, System};

/// Short runs that violate these properties, given by their bits: the shortest where the plain search finds them within `limits`, and
/// otherwise the given actions without those that are not needed. A property is left out if neither violates it, which takes
/// handlers that break what the dropping of dead messages rests on.
pub(super) fn runs(
    system: &System,
    found: Vec<(u32, Vec<Action>)>,
    limits: &Limits<'_>,
) -> Vec<(u32, Path<System>)> {
    let until_broken = found.iter().fold(0, |bits, (bit, _)| bits | 1 << bit);
    if until_broken == 0 {
        return Vec::new();
    }
    let limits = Limits { until_broken, ..*limits };
    let mut shortest = engine::search(system, &limits, &Progress::default()).broken;
    let run = |(bit, actions): (u32, Vec<Action>)| match shortest.iter().position(|(known, _)| *known == bit)
    {
        Some(at) => Some(shortest.swap_remove(at)),
        None => Some((bit, minimal(system, bit as usize, &actions)?)),
    };
    found.into_iter().filter_map(run).collect()
}

/// Leaves out actions until every one is needed.
fn minimal(system: &System, property: usize, actions: &[Action]) -> Option<Path<System>> {
    let attempt = |actions: &[Action]| {
        Some(perform(system, property, actions)?.into_iter().filter_map(|(_, action)| action).collect())
    };
    perform(system, property, &shorten(attempt(actions)?, attempt))
}

/// Takes the actions that are possible, until the property is violated.
fn perform(system: &System, property: usize, actions: &[Action]) -> Option<Path<System>> {
    let (mut state, mut run) = (system.initial_state(), Vec::new());
    for &action in actions {
        if !system.holds(property, &state) {
            break;
        }
        if let Some(next) =
            system.actions(&state).contains(&action).then(|| system.next_state(&state, action)).flatten()
        {
            run.push((state, Some(action)));
            state = next;
        }
    }
    run.push((state, None));
    (!system.holds(property, &state)).then_some(run)
}
