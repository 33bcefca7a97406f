//! Finds a run to a probe.

use std::sync::Arc;

use super::{Counterexample, Engine, NO_RUN, Progress, Request, explore_system, meeting};
use crate::properties::QUESTION;
use crate::properties::probes::Probe;
use crate::scope::features::IN_ONE_RUN;
use crate::system::question::Question;

/// A run in the scope at this index whose last step shows the probe; `None` if there is none.
///
/// # Errors
/// Why the search is incomplete.
pub fn reach(
    probe: &'static Probe,
    request: &Request,
    index: usize,
    progress: &Progress,
) -> Result<Option<Counterexample>, &'static str> {
    let run = |system, path| {
        Some(Counterexample { system: Arc::new(system), property: probe.name, path, file: None })
    };
    if probe.name == IN_ONE_RUN {
        let system = request.system(index);
        return meeting::run(&system)
            .map(|path| run(system, path))
            .ok_or("the search for such a trace gave up");
    }
    // With one worker, the step that is first seen belongs to the state set that is inspected next.
    let mut request = Request { workers: 1, ..request.clone() };
    request.scopes[index].probes = std::slice::from_ref(&probe.name);
    loop {
        let system = request.system(index).asking(Question::no_step(probe.witnessed));
        let first = system.initial_state();
        if !system.holds(QUESTION, &first) {
            return Ok(run(system, vec![(first, None)]));
        }
        match explore_system(Engine::Reduced.into(), system, &request, index, progress)
            .into_answer(probe.name)
        {
            // Single states drop a dead message sooner than sets do, and the probe may need it.
            Err(NO_RUN) if !request.scopes[index].every_message => request.scopes[index].every_message = true,
            answer => return answer,
        }
    }
}
