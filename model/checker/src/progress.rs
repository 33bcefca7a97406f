//! Recoverability: from a reachable state the servers get their work done, whichever one fault lasts for ever.
//!
//! All messages in flight are dropped, pending writes complete, and the scope's bounds are lifted. The same handlers then run under a
//! timed *schedule* (`schedule.rs`): one for each lasting fault ([`Network`]), without load and with it. A schedule succeeds when it
//! reaches the goal (`goal.rs`). It fails if it violates safety (`safety.rs`), or is still short of the goal at its deadline; it is
//! then run again and told as a [`Lasso`], which is shortened if it does harm (`harm.rs`).
//!
//! Schedules from different states soon run into each other, so each thread keeps the moments that led to success (`runner.rs`).
//!
//! One timing is checked for each fault. That shows that no reachable state is stuck, and does not prove liveness under every timing.

mod cache;
mod goal;
mod harm;
mod lasso;
mod network;
mod reason;
mod runner;
mod safety;
mod schedule;
mod servers;
mod times;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard};

use spec::{ServerId, Slot};
use state_sets::hash::wide_hash;

use crate::scope::Scope;
use crate::state::intern::Memo;
use crate::state::{Choice, NodeRef};
use crate::step::{Local, Stepper};
use crate::variants::{Variant, rules};
use runner::Runner;

pub use lasso::{Cycle, Happened, Lasso};
pub use network::Network;
pub use reason::Reason;
pub use times::RecoveryTimes;

/// The deadline of a schedule, in election timeouts.
pub const DEADLINE_TIMEOUTS: i64 = 40;

/// The deadline without a fault in `patient` scopes, in clock units: fewer renewals than a stalled leader waits before it prepares again.
const PATIENT_DEADLINE: i64 = 400;

/// Checks recoverability for the states of one scope.
pub struct Liveness {
    /// The scope with its bounds lifted.
    scope: Scope,
    stepper: Stepper,
    election_timeout: i64,
    /// The lasting faults.
    faults: Vec<Network>,
    /// Whether a schedule may stand for another that has the same events.
    has_shortcuts: bool,
    /// The properties that schedules are not judged by.
    skipped: Vec<&'static str>,
    summaries: Memo<u64>,
    /// The steps of the schedules that were told.
    told: Memo<Local>,
    /// A thread takes one for as long as it checks a state.
    #[expect(clippy::vec_box, reason = "they are large, and change hands for each state")]
    runners: Mutex<Vec<Box<Runner>>>,
    /// What all runners hold.
    bytes: AtomicUsize,
    times: Mutex<RecoveryTimes>,
}

impl Liveness {
    pub fn new(scope: &Scope, variant: Variant) -> Self {
        let faults = if scope.one_fault { Network::faults(scope.servers) } else { Vec::new() };
        // Disks keep up from here on, links that were cut to keep the search small are whole, and a schedule has timers of its own.
        let mut scope = Scope {
            flush: false,
            pre_votes: true,
            cut: None,
            recovery: false,
            rounds_together: None,
            ..scope.clone()
        };
        (scope.limits.timers, scope.limits.repeats, scope.limits.slow_rounds) = (false, false, None);
        Self {
            stepper: Stepper::new(scope.clone(), variant, true).without_twins(),
            election_timeout: scope.config(ServerId(0)).election_timeout.0,
            scope,
            faults,
            has_shortcuts: true,
            skipped: Vec::new(),
            summaries: Memo::default(),
            told: Memo::default(),
            runners: Mutex::default(),
            bytes: AtomicUsize::new(0),
            times: Mutex::default(),
        }
    }

    /// Runs every schedule, also those for which another stands. The verdicts are the same.
    #[must_use]
    pub fn without_shortcuts(self) -> Self {
        Self { has_shortcuts: false, ..self }
    }

    /// Judges no schedule by these safety properties. A panic ends a schedule all the same.
    pub(crate) fn skipping(self, skipped: Vec<&'static str>) -> Self {
        Self { skipped, ..self }
    }

    /// A hash of all that a schedule reads of a server.
    pub(crate) fn summary(&self, node: NodeRef) -> u64 {
        *self.summaries.get(node, 0, || wide_hash(&self.stepper.flushed(&node))[0])
    }

    /// Why the servers fail to recover and apply the previously chosen values, and under which fault. [`Self::lasso`] says more.
    pub fn failure(&self, servers: &[NodeRef], chosen: &BTreeMap<Slot, Choice>) -> Option<(Reason, Network)> {
        let failure = self.with_runner(|runner| runner.check(self, servers, chosen)).err()?;
        Some((failure.reason, failure.conditions.network))
    }

    /// The first schedule in which the servers fail to recover, if there is one.
    pub fn lasso(&self, servers: &[NodeRef], chosen: &BTreeMap<Slot, Choice>) -> Option<Lasso> {
        self.with_runner(|runner| {
            let failure = runner.check(self, servers, chosen).err()?;
            Some(runner.tell(self, servers, chosen, failure))
        })
    }

    /// The longest that the states which were checked so far took to recover.
    pub(crate) fn times(&self) -> RecoveryTimes {
        *lock(&self.times)
    }

    /// Takes over what was found elsewhere in the same scope.
    pub(crate) fn add_times(&self, times: &RecoveryTimes) {
        lock(&self.times).merge(times);
    }

    /// The memory that the schedules take, roughly.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }

    /// Frees that memory.
    pub(crate) fn free_schedules(&self) {
        lock(&self.runners).clear();
        self.bytes.store(0, Ordering::Relaxed);
    }

    /// Whether schedules are judged by this safety property.
    fn checks(&self, property: &str) -> bool {
        !self.skipped.contains(&property)
    }

    /// The clock units within which a schedule must reach its goal.
    fn deadline(&self, network: Network) -> i64 {
        if self.scope.patient && network == Network::Whole {
            PATIENT_DEADLINE
        } else {
            DEADLINE_TIMEOUTS * self.election_timeout
        }
    }

    fn with_runner<T>(&self, work: impl FnOnce(&mut Runner) -> T) -> T {
        let spare = lock(&self.runners).pop();
        let mut runner = spare.unwrap_or_default();
        let before = runner.bytes();
        runner.make_room();
        let result = work(&mut runner);
        // What the rules decide in a schedule does not count as exercised: refinement has not judged it.
        rules::take_outcomes();
        if runner.bytes() != before {
            self.bytes.fetch_add(runner.bytes().wrapping_sub(before), Ordering::Relaxed);
        }
        lock(&self.runners).push(runner);
        result
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("no panics while held")
}
