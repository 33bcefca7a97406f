//! Runs a test from many seeds, on two threads. The environment chooses others:
//!
//! - `SEED=17` runs that one, and so does the test kit's `LEASEHOLD_SEED`;
//! - `SEEDS=1000` runs so many, from `SEED` on;
//! - `FAILURES=1` stops after so many failures, instead of ten.

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;

use leasehold_testkit::internal::checks::replay::take_input_kinds;

/// So many runs also meet the rarer faults.
pub(super) const MANY: usize = 100;

fn number(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|error| panic!("{name}={text}: {error}")))
}

/// The seeds that the environment asks for, or else the first `count`.
pub(crate) fn chosen(count: u64) -> Range<u64> {
    let first = number("LEASEHOLD_SEED").or_else(|| number("SEED"));
    let count = number("SEEDS").unwrap_or(if first.is_some() { 1 } else { count });
    first.unwrap_or(0)..first.unwrap_or(0) + count
}

/// The result of each seed, in order. Fails with the reports of those that failed or panicked.
pub(super) fn run<T: Send>(seeds: Range<u64>, run: impl Fn(u64) -> Result<T, String> + Sync) -> Vec<T> {
    let failures_max = number("FAILURES").unwrap_or(10);
    let (seeds, results, failures) = (Mutex::new(seeds), Mutex::new(Vec::new()), Mutex::new(Vec::new()));
    let next =
        || seeds.lock().unwrap().next().filter(|_| (failures.lock().unwrap().len() as u64) < failures_max);
    let work = || {
        while let Some(seed) = next() {
            let ended = catch_unwind(AssertUnwindSafe(|| {
                run(seed).and_then(|it| check_input_kinds(seed).map(|()| it))
            }));
            match ended.unwrap_or_else(|_| Err(format!("seed {seed}, panicked: see above"))) {
                Ok(result) => results.lock().unwrap().push((seed, result)),
                Err(failure) => failures.lock().unwrap().push((seed, failure)),
            }
        }
    };
    std::thread::scope(|scope| {
        scope.spawn(work);
        work();
    });
    let failures = in_order(failures);
    assert!(failures.is_empty(), "{} runs failed:\n{}", failures.len(), failures.join("\n"));
    in_order(results)
}

/// Fails if a server has given its handlers a kind of input, in a role, that no scope of the model gives.
fn check_input_kinds(seed: u64) -> Result<(), String> {
    let table =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../model/tables/inputs.md")).unwrap();
    let mut kinds = take_input_kinds();
    kinds.retain(|(kind, role)| {
        !table
            .lines()
            .filter_map(|row| row.strip_prefix(&format!("| {kind} |")))
            .any(|roles| roles.contains(role))
    });
    kinds
        .is_empty()
        .then_some(())
        .ok_or_else(|| format!("seed {seed}: no scope gives {kinds:?}: see model/tables/inputs.md"))
}

fn in_order<T>(by_seed: Mutex<Vec<(u64, T)>>) -> Vec<T> {
    let mut by_seed = by_seed.into_inner().unwrap();
    by_seed.sort_by_key(|&(seed, _)| seed);
    by_seed.into_iter().map(|(_, it)| it).collect()
}
