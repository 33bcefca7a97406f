//! Model checker speed: complete searches of two small scopes from scratch, by the plain search and by stateright, and the cost
//! of each phase of the plain one. `engines.rs` adds the rows of the reduced search.
//!
//! - `SCOPE/own`, `SCOPE/stateright`: the search to its end, one thread, all properties; an element is a transition.
//! - `SCOPE/handlers`: the first visit to each state, where the handlers run and their results are interned.
//! - `SCOPE/expand`, `fingerprint`, `table`, `judge`, `pack`, `unpack`: the same transitions with handler results
//!   cached, phase by phase: successors, hashing, the fingerprint set, properties, enqueueing and dequeueing.
//!
//! Compare the phases with each other: they overlap in the processor, so their sum exceeds the time of a search.

mod engines;
mod harness;

use std::sync::atomic::AtomicBool;
use std::time::Duration;

use criterion::measurement::WallTime;
use criterion::{BenchmarkGroup, BenchmarkId, Criterion, SamplingMode, Throughput};
use model::PaxosModel;
use model::scope::{Reductions, SHORT_CLOCKS, Scope};
use model::search::engine::profile::{self, Profile};
use model::search::engine::{self, End, Limits, Progress};
use model::system::System;
use model::variants::Variant;
use stateright::{Checker, Model};

type Group<'a> = BenchmarkGroup<'a, WallTime>;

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

fn main() {
    if !engines::run_sample() {
        harness::run(10, search);
    }
}

fn search(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("search");
    group.sampling_mode(SamplingMode::Flat);
    // First, because the engines count different things, and a group's throughput cannot be unset.
    engines::compare(&mut group);
    // Two leaders, two slots, two updates.
    explore(&mut group, "agreement-small", &Scope::custom());
    // Two leaders with a lease request each, and clocks that drift.
    let lease = Scope { slots: 0, updates: 0, rounds: 1, lease: Some(SHORT_CLOCKS), ..Scope::custom() };
    explore(&mut group, "lease-small", &lease);
}

fn explore(group: &mut Group<'_>, name: &str, scope: &Scope) {
    let system = || System::new(scope, Variant::Correct, Reductions::ON);
    let transitions = own(&system());
    whole(group, BenchmarkId::new(name, "own"), transitions, || own(&system()));
    whole(group, BenchmarkId::new(name, "stateright"), transitions, || reference(system()));
    group.throughput(Throughput::Elements(profile::profile(&system()).transitions as u64));
    for (id, part) in PARTS {
        let once = |_| elapsed(&profile::profile(&system()), part);
        group.bench_function(BenchmarkId::new(name, id), |bencher| {
            bencher.iter_custom(|iterations| (0..iterations).map(once).sum());
        });
    }
}

/// Times a complete search, which must return `transitions` every time.
fn whole(group: &mut Group<'_>, id: BenchmarkId, transitions: u64, search: impl Fn() -> u64) {
    group.throughput(Throughput::Elements(transitions));
    group.bench_function(id, |bencher| bencher.iter(|| assert_eq!(search(), transitions)));
}

/// Runs our search. Returns the number of transitions, plus one for the initial state.
fn own(system: &System) -> u64 {
    let stop = AtomicBool::new(false);
    let limits = Limits { threads: 1, memory_bytes: None, deadline: None, stop: &stop, until_broken: 0 };
    let found = engine::search(system, &limits, &Progress::default());
    assert_eq!((found.end, found.broken.len()), (End::Exhausted, 0));
    found.transitions as u64
}

/// Runs stateright's search. Returns the number of transitions, plus one for the initial state.
fn reference(system: System) -> u64 {
    PaxosModel::from(system).checker().threads(1).spawn_bfs().join().state_count() as u64
}

/// The time of the last part with this name prefix: 'expand' occurs twice, the second time fully cached.
fn elapsed(profile: &Profile, part: &str) -> Duration {
    let found = profile.parts.iter().rev().find(|known| known.name.starts_with(part));
    found.unwrap_or_else(|| panic!("the profile has no part '{part}'")).elapsed
}
