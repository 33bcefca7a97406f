//! Checks a stateright [`ActorModel`] by state sets. Begin with [`check`].
//!
//! The model's own `next_state` computes each step of one actor, once. Timers, random choices and storage are part of that actor's
//! state. The network must be the duplicating one, with or without loss.
//!
//! **Crashes** are silent steps, although `max_crashes` ties the actors together. A crashed actor does nothing, so its crash can wait
//! until just before its recovery, or until the run ends. The limit therefore only decides which combinations count.
//!
//! **The boundary** must be a condition on each actor by itself. The search verifies that on every combination that it reaches.
//!
//! **Properties and the boundary must not read the network.** Both are opaque functions, so the search can only test that. It
//! evaluates every combination without messages and with all messages, and the first states of a plain search with their own.
//! That exposes a function that asks whether some message exists, or whether there are too many. It can miss a function that asks for
//! one message and against another.

mod judge;
mod plain;
mod refusal;
mod search;
mod states;
mod steps;
mod verdict;

use std::{fmt::Debug, hash::Hash, time::Duration};

use stateright::actor::{Actor, ActorModel, Network};
use stateright::{Expectation, Model};

use crate::{search::Search, sets::Sets};
pub use refusal::Refusal;
use search::{Check, lacks_run};
pub use verdict::{Limit, Progress, Run, Verdict};

/// A value that threads can share.
pub trait Safe: Send + Sync {}
impl<T: Send + Sync> Safe for T {}

/// An actor that stateright's checker accepts.
pub trait Checkable:
    Actor<Msg: Ord + Safe, Timer: Ord + Safe, State: Safe, Storage: Safe, Random: Safe> + Sync
{
}
impl<A> Checkable for A where
    A: Actor<Msg: Ord + Safe, Timer: Ord + Safe, State: Safe, Storage: Safe, Random: Safe> + Sync
{
}

/// A model's history. It may have any type, but no step may change it.
pub trait History: Clone + Debug + Hash + PartialEq + Safe {}
impl<H: Clone + Debug + Hash + PartialEq + Safe> History for H {}

/// How to search.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// One by default.
    pub threads: usize,
    /// The search stops when the whole process takes so much memory: 4 GiB by default.
    pub max_bytes: usize,
    /// The search stops after so long: ten minutes by default.
    pub timeout: Duration,
    /// A plain search of so many steps comes first: 2,000 by default. It tests who reads the network.
    pub plain_steps: usize,
    /// Is called every two seconds. By default it prints a line to standard error.
    pub on_progress: fn(Progress),
}

impl Default for Options {
    fn default() -> Self {
        let (timeout, on_progress) = (Duration::from_mins(10), |progress| eprintln!("{progress}"));
        Self { threads: 1, max_bytes: 4 << 30, timeout, plain_steps: 2000, on_progress }
    }
}

/// Searches until no state is left, each property has a discovery, or a limit is reached.
///
/// # Errors
/// If state sets cannot check the model soundly.
pub fn check<A: Checkable, C: Sync, H: History>(
    model: ActorModel<A, C, H>,
    options: Options,
) -> Result<Verdict<A, C, H>, Refusal> {
    let eventually = model.properties.iter().find(|property| property.expectation == Expectation::Eventually);
    match (&model.init_network, eventually) {
        (Network::UnorderedNonDuplicating(_), _) => return Err(Refusal::NonDuplicatingNetwork),
        (Network::Ordered(_), _) => return Err(Refusal::OrderedNetwork),
        (_, Some(property)) => return Err(Refusal::Eventually(property.name)),
        _ => Model::within_boundary(&model, &model.init_states()[0]).ok_or(Refusal::StartOutsideBoundary)?,
    }
    let (sets, mut runs) = (Sets::default(), vec![None; model.properties.len()]);
    let (progress, limit) = Check::new(&model, options, &Search::new(&sets)).run(&mut runs)?;
    if limit.is_some() {
        // A violation may lie beside an endless run.
        plain::search(&model, options.plain_steps.saturating_mul(100), &mut runs)?;
    }
    Ok(Verdict { model, limit: limit.filter(|_| lacks_run(&runs)), progress, runs })
}
