//! What only Leasehold's other crates need. No release promises any of it.

use std::collections::VecDeque;

use crate::search::{self, Method, Outcome, Progress, Request};
use crate::state::State;
use crate::system::liveness::RecoveryTimes;
use crate::system::memory::Memory;
use crate::system::{Action, System};
pub use crate::variants::rule_set::RuleSet;

/// Why a search is incomplete whose scope is too large for any machine.
pub const TOO_MANY_MESSAGES: &str = search::TOO_MANY_MESSAGES;

/// Like [`search::run_timed`], but a scope is explored here only if `delegate` has no outcome for its index.
pub fn run_or_delegate(
    method: Method,
    request: &Request,
    progress: &Progress,
    tell: &(dyn Fn(&Outcome) + Sync),
    delegate: &(dyn Fn(usize) -> Option<(Outcome, RecoveryTimes)> + Sync),
) -> Vec<(Outcome, RecoveryTimes)> {
    search::run_or_delegate(method, request, progress, tell, delegate)
}

/// The tests' oracle: every reachable state, by the simplest search, which shows each transition to `visit`. It is here because the
/// tests themselves are not optimised.
pub fn reachable(system: &System, visit: &mut dyn FnMut(&State, Action, &State)) -> Vec<State> {
    let (mut memory, mut queue) = (Memory::default(), VecDeque::from([system.initial_state()]));
    let mut reached: foldhash::HashSet<State> = queue.iter().copied().collect();
    while let Some(state) = queue.pop_front() {
        system.successors(&mut memory, &state, &mut |action, next| {
            visit(&state, action, next);
            queue.extend(reached.insert(*next).then_some(*next));
        });
    }
    reached.into_iter().collect()
}
