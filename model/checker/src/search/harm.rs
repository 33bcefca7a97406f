//! Files a violation of safety under its own property, if the check of progress has met it.
//!
//! That check runs far ahead of the search, so it often is the first to see harm. The harm also ends its schedule, which leaves open
//! whether the servers would have recovered.

use crate::properties::{RECOVERABILITY, bit};
use crate::search::engine::{self, End, Found, Limits, Progress, Space};
use crate::search::space::Worker;
use crate::state::State;
use crate::system::{Action, System};

/// The memory of the search for a run within the scope. It is little, because the schedule tells the harm too.
const PLAIN_BYTES_MAX: usize = 24 << 20;

/// Replaces the run to a state whose schedule does harm. A shortest run within the scope is preferred, if the plain search soon finds
/// one. Otherwise the run stays, and the schedule is its end. Returns the properties that have a verdict, as bits.
pub(super) fn refile(system: &System, found: &mut Found<System>, limits: &Limits<'_>) -> u64 {
    let (wanted, progress) = (system.looked_for(), bit(RECOVERABILITY));
    let harmful = found.broken.iter().enumerate().find_map(|(at, (property, run))| {
        let (last, _) = run.last().filter(|_| 1 << property == progress)?;
        Some((at, bit(system.harm_ahead(last)?)))
    });
    // A variant that must break progress does so by any failure of a schedule.
    let Some((at, harm)) = harmful.filter(|_| system.ends_with() != progress) else { return wanted };
    let (_, run) = found.broken.remove(at);
    let property = harm.trailing_zeros();
    if found.broken.iter().all(|&(known, _)| known != property) {
        let limits =
            Limits { threads: 1, memory_bytes: Some(PLAIN_BYTES_MAX), until_broken: harm, ..*limits };
        let search = || engine::search(&Safety { system, harm }, &limits, &Progress::default()).broken.pop();
        let within = (found.end != End::Exhausted).then(search).flatten();
        found.broken.push(within.unwrap_or((property, run)));
    }
    wanted & !progress
}

/// A system of which only one safety property is judged.
struct Safety<'a> {
    system: &'a System,
    /// That property, as a bit.
    harm: u64,
}

impl Space for Safety<'_> {
    type State = State;
    type Action = Action;
    type Worker = Worker;

    fn worker(&self) -> Worker {
        self.system.worker()
    }

    fn caches_bytes(&self) -> usize {
        self.system.caches_bytes()
    }

    fn initial(&self) -> Vec<State> {
        self.system.initial()
    }

    fn expand(&self, worker: &mut Worker, state: &State, found: &mut impl FnMut(Action, &State)) {
        self.system.expand(worker, state, found);
    }

    fn fingerprint(&self, state: &State) -> u64 {
        self.system.fingerprint(state)
    }

    fn judge(&self, worker: &mut Worker, state: &State) -> u64 {
        worker.broken_by_facts(self.system, state) & self.harm
    }

    fn width(&self, state: &State) -> usize {
        self.system.width(state)
    }

    fn pack(&self, state: &State, words: &mut [u64]) {
        self.system.pack(state, words);
    }

    fn unpack(&self, worker: &mut Worker, words: &[u64]) -> State {
        self.system.unpack(worker, words)
    }
}
