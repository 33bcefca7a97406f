//! To run one seed again: `SEED=17 cargo test -p leasehold-testkit --lib operations::tests::every`. To run more of them:
//! `SEEDS=1000`, from `SEED` on. They stop after ten failures, or so many as `FAILURES` says.

use std::panic::catch_unwind;
use std::sync::Mutex;

use super::*;

/// How many seeds the fast tier runs. Between them they try every command.
const SEEDS: u64 = 10;
/// So many also meet the rarer faults.
const MANY: u64 = 100;

fn number(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|error| panic!("{name}={text}: {error}")))
}

/// Runs seeds on two threads, and sums their reports.
fn run_all(seeds: std::ops::Range<u64>) -> Report {
    let failures_max = number("FAILURES").unwrap_or(10);
    let (seeds, sum, failures) = (Mutex::new(seeds), Mutex::new(Report::default()), Mutex::new(Vec::new()));
    let next =
        || seeds.lock().unwrap().next().filter(|_| (failures.lock().unwrap().len() as u64) < failures_max);
    let work = || {
        while let Some(seed) = next() {
            let run = catch_unwind(|| Scenario::of_seed(seed).run());
            match run.unwrap_or_else(|_| Err(format!("seed {seed}, panicked: see above"))) {
                Ok(report) => sum.lock().unwrap().add(&report),
                Err(failure) => failures.lock().unwrap().push((seed, failure)),
            }
        }
    };
    std::thread::scope(|scope| {
        scope.spawn(work);
        work();
    });
    let mut failures = failures.into_inner().unwrap();
    failures.sort();
    let failures: Vec<_> = failures.into_iter().map(|(_, failure)| failure).collect();
    assert!(failures.is_empty(), "{} runs failed:\n{}", failures.len(), failures.join("\n"));
    sum.into_inner().unwrap()
}

#[test]
fn every_message_is_true_and_every_reader_right_whichever_command_is_interrupted() {
    let first = number("SEED");
    let runs = number("SEEDS").unwrap_or(if first.is_some() { 1 } else { SEEDS });
    let Report { findings, counts } = run_all(first.unwrap_or(0)..first.unwrap_or(0) + runs);
    // The table in docs/evidence.md.
    println!(
        "\n| in {runs} seeds, {} simulated minutes | done | failed | killed | paused | resumed |",
        findings.simulated_ms / 60_000
    );
    println!("| --- | ---: | ---: | ---: | ---: | ---: |");
    for activity in Activity::COMMANDS.into_iter().chain(Activity::OTHERS) {
        let Count { done, failed, killed, paused, resumed } = counts.of(activity);
        println!("| {activity:?} | {done} | {failed} | {killed} | {paused} | {resumed} |");
    }
    if runs < SEEDS {
        return;
    }
    // What never happens proves nothing.
    for activity in Activity::COMMANDS {
        let Count { done, killed, .. } = counts.of(activity);
        assert!(done > 0 && killed > 0, "{activity:?}");
    }
    let was_resumed = |activity: &Activity| counts.of(*activity).resumed > 0;
    assert!(Activity::COMMANDS.into_iter().filter(was_resumed).count() >= 7);
    for activity in Activity::OTHERS {
        assert!(counts.of(activity).done > 0, "{activity:?}");
    }
    assert!(counts.of(Activity::Export).paused > 0 && findings.faults.kinds().count() >= 12, "{findings:?}");
    if runs >= MANY {
        assert!(Activity::COMMANDS.iter().all(|it| was_resumed(it) || *it == Activity::Export));
        assert!(Activity::COMMANDS.iter().all(|&it| counts.of(it).paused > 0));
        assert!(
            counts.of(Activity::Refound).failed > 0 && findings.faults.kinds().count() >= 28,
            "{findings:?}"
        );
        assert!(findings.disks_recovered > 0 && findings.snapshots_fetched > 0, "{findings:?}");
    }
}

#[test]
fn a_run_follows_from_its_seed() {
    let mut scenario = Scenario::of_seed(1);
    scenario.plan.faults_for = millis(3_000);
    assert_eq!(scenario.run().unwrap(), scenario.run().unwrap(), "event by event, as the trace's hash says");
}
