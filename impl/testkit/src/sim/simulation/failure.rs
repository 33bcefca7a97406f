//! A failed simulation, and its report.

use std::{env, fmt, thread};

/// The variable that selects one seed in place of a test's own.
pub(super) const SEED_VARIABLE: &str = "LEASEHOLD_SEED";

/// The likely cause of a [`Failure`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Cause {
    /// The machine depends on the order of a hash map, or on another choice by chance.
    IterationOrder,
    /// The machine depends on a clock, or on something else that keeps changing.
    Clock,
    /// The machine's state or results depend on the time that `note_time` or `pass_time` gave it.
    LocalTime,
    /// A new machine that restores a snapshot does not behave like the one that took it.
    IncompleteSnapshot,
    /// Something of the earlier state survives a restore.
    RestoreKeepsState,
    /// The machine cannot write a snapshot, or rejects its own.
    SnapshotError,
    /// A frozen view does not write the state of the moment at which it was made.
    FrozenView,
    /// A query changes the state.
    QueryWrites,
    /// The machine panics.
    Panic,
    /// An invariant of the test does not hold.
    Invariant,
    /// The machine goes wrong in the cluster, and no trial shows why.
    Unexplained,
    /// The test's settings or generators cannot be used.
    Setup,
    /// Leasehold or its simulation is at fault, and not the machine.
    Leasehold,
    /// Two versions of the machine cannot run together.
    Upgrade,
    /// What the machine has on its own disk after a crash is not what it says.
    OwnDisk,
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::IterationOrder => {
                "iteration over a HashMap or HashSet, whose order differs from copy to copy; or else a random choice. \
                 Use a BTreeMap or BTreeSet, or sort first"
            }
            Self::Clock => {
                "the machine reads a clock (SystemTime, Instant); or else a random number or a static variable. \
                 Let the proposer put the value into the update"
            }
            Self::LocalTime => {
                "the time from `note_time` or `pass_time` reaches the state or a result, and each server has its own. \
                 Let `pass_time` return an update that carries it"
            }
            Self::IncompleteSnapshot => {
                "a field is missing from the snapshot, or is not read back as it was written. \
                 A snapshot must hold everything that a later result or answer depends on"
            }
            Self::RestoreKeepsState => {
                "`restore` or `install` merges the snapshot into the old state, or leaves a field as it was. \
                 It must replace the whole state"
            }
            Self::SnapshotError => {
                "the code that writes snapshots and the code that reads them do not agree, or one of them is missing"
            }
            Self::FrozenView => {
                "the view from `freeze` shares data that later updates change, or writes other bytes than `snapshot`"
            }
            Self::QueryWrites => {
                "a query changes the state, through a Cell, RefCell, Mutex or atomic. Only one server answers each query, \
                 so make that change an update"
            }
            Self::Panic => {
                "a panic in the machine, which in `apply` stops every server. Return an error as the result: \
                 clients can send any bytes, and the leader also gets empty queries"
            }
            Self::Invariant => "these updates lead to a state that the invariant forbids",
            Self::Unexplained => {
                "the machine depends on more than its updates, but no trial shows on what. \
                 Look for state that copies share, and for a `snapshot` that changes something"
            }
            Self::Upgrade => {
                "the two versions do not fit together. Raise `version` if a result or the snapshot's format has changed; every \
                 update must lead both to the same state, and each must restore the other's snapshots"
            }
            Self::OwnDisk => {
                "after a crash, the machine's disk does not hold just the updates up to `applied`, or `recall` gives another result. \
                 Store state, slot and result in one transaction, and put the slot into snapshots"
            }
            Self::Setup => "the test's settings or generators, and not the machine",
            Self::Leasehold => {
                "a fault of Leasehold or its simulation, and not of your machine. Please report it with this text"
            }
        })
    }
}

/// Why a [`Simulation`](super::Simulation) failed. `Display` and `Debug` both print the report.
#[derive(Clone, thiserror::Error)]
#[error("{report}")]
#[non_exhaustive]
pub struct Failure {
    /// The likely cause.
    pub cause: Cause,
    /// The seed of the run; none if the settings were refused.
    pub seed: Option<u64>,
    /// How many updates the smallest case has that was found.
    pub updates: usize,
    report: String,
}

impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.report)
    }
}

/// The parts of a report.
pub(super) struct Explanation {
    pub(super) cause: Cause,
    /// What was seen first.
    pub(super) seen: String,
    /// The smallest case, and its number of updates.
    pub(super) case: String,
    pub(super) updates: usize,
    /// Whether it shows only after real time has passed, which one seed alone may not give it.
    pub(super) needs_time: bool,
}

impl Failure {
    pub(super) fn of_setup(problem: &str) -> Self {
        Self {
            cause: Cause::Setup,
            seed: None,
            updates: 0,
            report: format!("the simulation cannot run: {problem}"),
        }
    }

    pub(super) fn new(
        seed: u64,
        Explanation { cause, seen, case, updates, needs_time }: Explanation,
    ) -> Self {
        let command = command((!needs_time).then_some(seed));
        let mut report =
            format!("seed {seed}: {seen}\n\nLikely cause: {cause}.\n\n{case}\n\nRepeat it: {command}");
        if matches!(cause, Cause::IterationOrder | Cause::Clock) {
            report
                .push_str("\nThe machine is not deterministic, so the next run may fail elsewhere, or pass.");
        }
        Self { cause, seed: Some(seed), updates, report }
    }
}

/// The command that runs the current test. Cargo names the package, and the test harness names the thread after the test.
fn command(seed: Option<u64>) -> String {
    let mut words: Vec<_> = seed.map(|seed| format!("{SEED_VARIABLE}={seed}")).into_iter().collect();
    words.push("cargo test".into());
    words.extend(env::var("CARGO_PKG_NAME").map(|package| format!("-p {package}")));
    if let Some(test) = thread::current().name().filter(|&name| name != "main") {
        // The test may be ignored in another build, or in another environment.
        words.push(format!("-- --exact {test} --include-ignored"));
    }
    words.join(" ")
}
