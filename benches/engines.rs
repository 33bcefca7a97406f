//! The reduced search beside the plain one, on scopes of `model check`.
//!
//! - `members-lease/plain`, `members-lease/reduced`: one scope, one thread.
//! - `paxos-lease/1 thread`, `paxos-lease/2 threads`: the reduced search of a large scope.
//! - `table/plain`, `table/reduced`: every scope that the plain search finishes, one after the other on one thread. A sample of the
//!   plain search takes minutes, so these two rows exist only with `LEASEHOLD_BENCH_TABLE=1`.

use std::env;
use std::process::Command;

use criterion::measurement::WallTime;
use criterion::{BenchmarkGroup, BenchmarkId};
use model::scope::{self, SCOPES, Scope};
use model::search::{self, Engine, Progress, Request};
use model::tell::published;
use model::variants::Variant;

const ENGINES: [Engine; 2] = [Engine::Plain, Engine::Reduced];

/// Asks for the rows of the whole table.
const TABLE: &str = "LEASEHOLD_BENCH_TABLE";

/// Names the engine for a process that is one sample of the whole table.
const SAMPLE: &str = "LEASEHOLD_BENCH_TABLE_SAMPLE";

pub(crate) fn compare(group: &mut BenchmarkGroup<'_, WallTime>) {
    let named = |name| vec![scope::named(name).expect("it is in the table").clone()];
    for engine in ENGINES {
        let id = BenchmarkId::new("members-lease", engine.name());
        group.bench_function(id, |bencher| bencher.iter(|| check(engine, named("members-lease"), 1)));
    }
    for (id, threads) in [("1 thread", 1), ("2 threads", 2)] {
        let id = BenchmarkId::new("paxos-lease", id);
        group.bench_function(id, |bencher| {
            bencher.iter(|| check(Engine::Reduced, named("paxos-lease"), threads));
        });
    }
    for engine in ENGINES.into_iter().filter(|_| env::var_os(TABLE).is_some()) {
        // A search never frees the states of servers, a gigabyte for the table. So each sample is a process.
        let mut sample = Command::new(env::current_exe().expect("a bench knows its program"));
        sample.env(SAMPLE, engine.name());
        group.bench_function(BenchmarkId::new("table", engine.name()), |bencher| {
            bencher.iter(|| assert!(sample.status().expect("it can be started").success()));
        });
    }
}

/// Explores the table, if this process was started for that. Returns whether it was.
pub(crate) fn run_sample() -> bool {
    let asked =
        ENGINES.into_iter().find(|engine| env::var_os(SAMPLE).is_some_and(|name| name == engine.name()));
    let scopes = SCOPES.iter().filter(|scope| published::counts(scope.name).is_some());
    asked.map(|engine| check(engine, scopes.cloned().collect(), 1)).is_some()
}

fn check(engine: Engine, scopes: Vec<Scope>, workers: usize) {
    let progress = Progress::new(scopes.len());
    let request = Request { workers, ..Request::new(scopes, Variant::Correct, 1) };
    let outcomes = search::run(engine.into(), &request, &progress);
    assert!(outcomes.iter().all(|outcome| outcome.complete() && outcome.holds() && outcome.all_reached()));
}
