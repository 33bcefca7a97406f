//! Model checker speed: complete searches of two small scopes from scratch, by our engine and by stateright, and the cost of
//! each phase of ours.
//!
//! - `SCOPE/own`, `SCOPE/stateright`: the search to its end, one thread, all properties; an element is a transition.
//! - `SCOPE/handlers`: the first visit to each state, where the handlers run and their results are interned.
//! - `SCOPE/expand`, `fingerprint`, `table`, `judge`, `pack`, `unpack`: the same transitions with handler results
//!   cached, phase by phase: successors, hashing, the fingerprint set, properties, enqueueing and dequeueing.
//!
//! Compare the phases with each other: they overlap in the processor, so their sum exceeds the time of a search.

use std::sync::atomic::AtomicBool;
use std::time::Duration;

use model::PaxosModel;
use model::scope::{Reductions, SHORT_CLOCKS, Scope};
use model::search::engine::profile::{self, Profile};
use model::search::engine::{self, End, Limits, Progress};
use model::system::System;
use model::variants::Variant;
use stateright::{Checker, Model};

use crate::Bench;

/// Each part's row name, and the prefix of its name in the profile.
const PARTS: [(&str, &str); 7] = [
    ("handlers", "first visit"),
    ("unpack", "unpack"),
    ("expand", "expand"),
    ("fingerprint", "fingerprint"),
    ("table", "table"),
    ("judge", "judge"),
    ("pack", "pack"),
];

pub(crate) fn run(bench: &Bench) {
    // Two leaders, two slots, two updates.
    explore(bench, "agreement-small", &Scope::custom());
    // Two leaders with a lease request each, and clocks that drift.
    let lease = Scope { slots: 0, updates: 0, rounds: 1, lease: Some(SHORT_CLOCKS), ..Scope::custom() };
    explore(bench, "lease-small", &lease);
}

fn explore(bench: &Bench, name: &str, scope: &Scope) {
    let system = || System::new(scope, Variant::Correct, Reductions::ON);
    let transitions = own(&system());
    let row = |id: &str| format!("search/{name}/{id}");
    bench.time(&row("own"), transitions, || assert_eq!(own(&system()), transitions));
    bench.time(&row("stateright"), transitions, || assert_eq!(reference(system()), transitions));
    let sample = profile::profile(&system()).transitions as u64;
    for (id, part) in PARTS {
        bench.tell(&row(id), sample, || elapsed(&profile::profile(&system()), part));
    }
}

/// Runs our search. Returns the number of transitions, plus one for the initial state.
fn own(system: &System) -> u64 {
    let stop = AtomicBool::new(false);
    let limits = Limits { threads: 1, memory_bytes: None, deadline: None, stop: &stop, until_broken: 0 };
    let found = engine::search(system, &limits, &Progress::default());
    assert_eq!((found.end, found.broken.len()), (End::Exhausted, 0));
    found.transitions as u64
}

/// Like `own`, with stateright's search.
fn reference(system: System) -> u64 {
    PaxosModel::from(system).checker().threads(1).spawn_bfs().join().state_count() as u64
}

/// The time of the last part with this name prefix: 'expand' occurs twice, the second time fully cached.
fn elapsed(profile: &Profile, part: &str) -> Duration {
    let found = profile.parts.iter().rev().find(|known| known.name.starts_with(part));
    found.unwrap_or_else(|| panic!("the profile has no part '{part}'")).elapsed
}
