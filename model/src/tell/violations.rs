//! What a state violates. Whatever tells a run asks here, so that none names a skipped property, or blames progress for harm.

use crate::properties::{PROPERTIES, RECOVERABILITY, REFINEMENT, is_skipped, place};

use crate::scope::Scope;
use crate::state::{State, ones};
use crate::system::System;

/// The checked properties that a state violates. If the check of progress meets harm there, that property stands in its place.
pub(super) fn of(system: &System, state: &State) -> Vec<&'static str> {
    let checked = ones(system.looked_for()).filter(|&at| at < PROPERTIES.len());
    let mut names: Vec<_> =
        checked.filter(|&at| !system.holds(at, state)).map(|at| PROPERTIES[at].name).collect();
    if let Some(harm) = system.harm_ahead(state) {
        names.retain(|&name| name != RECOVERABILITY);
        names.extend((!names.contains(&harm)).then_some(harm));
    }
    names
}

/// The checked safety properties that a state violates. Progress is not checked.
pub(super) fn of_safety(system: &System, state: &State) -> Vec<&'static str> {
    let checked = ones(system.looked_for())
        .filter(|&at| PROPERTIES.get(at).is_some_and(|it| it.name != RECOVERABILITY));
    checked.filter(|&at| !system.holds(at, state)).map(|at| PROPERTIES[at].name).collect()
}

/// Whether a property holds in this state, and is violated when the check of progress goes on from it.
pub(super) fn is_ahead(system: &System, property: &str, state: &State) -> bool {
    place(property).is_some_and(|at| system.holds(at, state)) && system.harm_ahead(state) == Some(property)
}

/// Whether the state itself violates a safety property other than refinement.
pub(super) fn is_unsafe(system: &System, state: &State) -> bool {
    let is_harm =
        |name: &&str| ![REFINEMENT, RECOVERABILITY].contains(name) && !is_ahead(system, name, state);
    of(system, state).iter().any(is_harm)
}

/// The properties that a scope is not judged by.
pub(super) fn skipped(scope: &Scope) -> Vec<&'static str> {
    PROPERTIES.iter().map(|property| property.name).filter(|name| is_skipped(scope, name)).collect()
}

/// Adds to the properties that a scope is not judged by. A name that this build does not have is not judged anyway.
pub(super) fn skip<'a>(scope: &mut Scope, names: impl IntoIterator<Item = &'a str>) {
    let all = names.into_iter().filter_map(place);
    crate::properties::skip_properties(scope, all.fold(0, |bits, at| bits | 1 << at));
}

/// A property's name in what people read. Files and JSON have the released name of progress, [`RECOVERABILITY`].
pub fn called(property: &str) -> &str {
    if property == RECOVERABILITY { "progress" } else { property }
}
