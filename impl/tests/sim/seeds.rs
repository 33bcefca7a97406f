//! Runs a test from many seeds, on two threads. The environment chooses others:
//!
//! - `SEED=17` runs that one, and so does the test kit's `LEASEHOLD_SEED`;
//! - `SEEDS=1000` runs so many, from `SEED` on;
//! - `FAILURES=1` stops after so many failures, instead of ten.

use std::fmt::Debug;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::thread;

use leasehold_testkit::sim::checks::replay::take_input_kinds;

/// So many runs also meet the rarer faults.
pub(super) const MANY: usize = 100;

fn number(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|error| panic!("{name}={text}: {error}")))
}

fn first() -> Option<u64> {
    number("LEASEHOLD_SEED").or_else(|| number("SEED"))
}

/// How many seeds the environment asks for, or else `usual`.
pub(super) fn count(usual: u64) -> u64 {
    number("SEEDS").unwrap_or(if first().is_some() { 1 } else { usual })
}

/// The seeds that the environment asks for, or else the first `usual` ones.
pub(crate) fn chosen(usual: u64) -> Range<u64> {
    let test = current_test();
    assert!(
        is_in_soak(&test, &repository_file("ci/pieces.toml")),
        "the soak gives no turns to {test}: add its family to ci/pieces.toml"
    );
    first().unwrap_or(0)..first().unwrap_or(0) + count(usual)
}

/// Whether the chosen runs together must show what a test is about: the test's usual seeds must, and so must many. Any few need not.
pub(super) fn are_representative() -> bool {
    number("SEEDS").map_or(first().is_none(), |count| count >= MANY as u64)
}

/// The harness names a test's thread after the test.
fn current_test() -> String {
    thread::current().name().unwrap_or_default().into()
}

fn repository_file(path: &str) -> String {
    std::fs::read_to_string(format!("{}/../{path}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

fn is_in_soak(test: &str, pieces: &str) -> bool {
    let pieces: toml::Table = pieces.parse().unwrap();
    pieces["soak"].as_table().unwrap().values().any(|piece| {
        let Some((_, names)) =
            piece["run"].as_str().unwrap().split_once("{runs} ci/cluster/random.sh seeds ")
        else {
            return false;
        };
        let words = piece.get("each").and_then(toml::Value::as_array).into_iter().flatten();
        test.contains(names)
            || words.into_iter().any(|word| test.contains(&names.replace("{}", word.as_str().unwrap())))
    })
}

/// Ends a report with the command that repeats its seed, in place of the test kit's, whose build would be too slow.
fn with_command(report: &str, seed: u64, test: &str) -> String {
    let lines: Vec<_> = report.lines().filter(|line| !line.starts_with("Repeat it:")).collect();
    format!("{}\nRepeat it: SEED={seed} SEEDS=1 ci/cluster/random.sh seeds {test}\n", lines.join("\n"))
}

/// The result of each seed, in order. Fails with the reports of those that failed or panicked.
pub(super) fn run<T: Send>(seeds: Range<u64>, run: impl Fn(u64) -> Result<T, String> + Sync) -> Vec<T> {
    let (failures_max, test) = (number("FAILURES").unwrap_or(10), current_test());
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
                Err(failure) => failures.lock().unwrap().push((seed, with_command(&failure, seed, &test))),
            }
        }
    };
    thread::scope(|scope| {
        scope.spawn(work);
        work();
    });
    let failures = in_order(failures);
    assert!(failures.is_empty(), "{} runs failed:\n{}", failures.len(), failures.join("\n"));
    in_order(results)
}

/// Fails unless 99 runs of 100 have tried what the test is about. The few calls of a run may all be reads by chance, for example.
pub(super) fn assert_nearly_all<T: Debug>(results: &[T], has_tried: impl Fn(&T) -> bool) {
    let idle: Vec<_> = results.iter().filter(|it| !has_tried(it)).collect();
    assert!(
        idle.len() <= results.len() / 100,
        "these of {} runs have tried too little: {idle:?}",
        results.len()
    );
}

/// Fails if a server has given its handlers a kind of input, in a role, that no scope of the model gives.
fn check_input_kinds(seed: u64) -> Result<(), String> {
    let table = repository_file("model/tables/inputs.md");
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

#[test]
fn a_failed_seed_of_either_thread_is_reported_with_the_command_that_repeats_it() {
    let both = std::sync::Barrier::new(2);
    let fail = |seed| {
        both.wait();
        if seed == 7 { Err::<(), _>("wrong\nRepeat it: cargo test".into()) } else { panic!("wrong") }
    };
    let report = *catch_unwind(|| run(7..9, fail)).unwrap_err().downcast::<String>().unwrap();
    let commands: Vec<_> = report.lines().filter_map(|line| line.strip_prefix("Repeat it: ")).collect();
    let expected =
        [7, 8].map(|seed| format!("SEED={seed} SEEDS=1 ci/cluster/random.sh seeds {}", current_test()));
    assert_eq!(commands, expected);
}

#[test]
#[should_panic = "the soak gives no turns to sim::seeds::a_test_with"]
fn a_test_with_chosen_seeds_must_be_in_the_soak() {
    chosen(1);
}
