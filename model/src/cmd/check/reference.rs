//! stateright's own checker within the default check. It explores the central scopes as sets of states. As a cross-check that
//! needs no sets, it explores one smaller scope state by state, and must count the states of the plain search.

use std::time::Duration;

use model::search::{self, Engine, Method, Outcome, Progress, Request};

pub(super) const CENTRAL: [&str; 3] = ["paxos-lease", "agreement", "lease"];

/// The scope of the cross-check.
pub(super) const SCOPE: &str = "paxos-lease-cut";

/// What both searches have counted, and how long stateright took.
#[derive(Clone, Copy)]
pub(super) struct Agreed {
    pub(super) states: usize,
    pub(super) elapsed: Duration,
}

/// Explores the scope at this index with both. The error is an outcome that is no pass.
pub(super) fn compare(
    mut method: Method,
    request: &Request,
    index: usize,
    progress: &Progress,
) -> Result<Agreed, Box<Outcome>> {
    let mut passed = |engine| {
        method.engine = engine;
        let outcome = Box::new(search::explore(method, request, index, progress));
        if outcome.holds() && outcome.complete() { Ok(outcome) } else { Err(outcome) }
    };
    let (ours, mut theirs) = (passed(Engine::Plain)?, passed(Engine::Stateright)?);
    if (ours.distinct, ours.transitions) != (theirs.distinct, theirs.transitions) {
        theirs.incomplete = Some("stateright's checker and the plain search have reached different states");
        return Err(theirs);
    }
    Ok(Agreed { states: theirs.distinct, elapsed: theirs.elapsed })
}
