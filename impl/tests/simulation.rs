//! Whole clusters under faults, from seeds. To run one again: `SEED=17 cargo test -p leasehold --test all simulation::`;
//! to run more of them: `SEEDS=20000`.

mod ledger;

use std::collections::BTreeSet;
use std::panic::catch_unwind;

use leasehold::clock::millis;
use leasehold::sim::{Class, Fault, Findings, Plan, Simulation};
use ledger::Ledger;

/// How many seeds are run in order, from 0. The full tier runs 1,000.
const SEEDS: u64 = 16;
/// How many of them are also run with several groups.
const SEEDS_WITH_SHARDS: u64 = 4;
/// Minimum duration of a run.
const SIMULATED_MS: i64 = 60_000;
/// Minimum number of fault kinds in a run.
const KINDS: usize = 5;

/// A number from the environment.
fn number(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|error| panic!("{name}={text}: {error}")))
}

/// The one seed that is asked for, if any.
fn chosen_seed() -> Option<u64> {
    number("LEASEHOLD_SEED").or_else(|| number("SEED"))
}

/// Runs the ledger as users run their machines. One update in ten is longer than a small datagram.
fn run_ledger(plan: Plan) -> Result<Findings, String> {
    let seed = plan.seed;
    let simulation = Simulation::new(move || Ledger::new(seed.is_multiple_of(2)))
        .updates(|rng| vec![0xA5_u8; if rng.percent(10) { rng.below(3_000).try_into().unwrap() } else { 0 }])
        .plans(move |_| plan.clone())
        .seeds(seed..seed + 1)
        .shrink_runs(chosen_seed().is_some());
    simulation.run().map_err(|failure| failure.to_string())
}

/// Runs a seed. A failed assertion in a handler is also reported with its seed.
fn run(plan: &Plan) -> Result<Findings, String> {
    let seed = plan.seed;
    let findings = if plan.shards == 0 {
        run_ledger(plan.clone())?
    } else {
        catch_unwind(|| plan.run()).unwrap_or_else(|_| Err(format!("seed {seed}: panicked, see above")))?
    };
    let kinds = findings.faults.kinds().count();
    if findings.simulated_ms < SIMULATED_MS || kinds < KINDS || findings.acknowledged + findings.reads == 0 {
        return Err(format!("seed {seed}: this run proves little: {findings:?}"));
    }
    Ok(findings)
}

/// Whether a seed's plan invites the rarest faults: clocks beyond the bound, and disks that fail during a snapshot.
fn invites_rare_faults(seed: u64) -> bool {
    let plan = Plan::of_seed(seed);
    plan.strikes.contains(&Fault::RateBeyond)
        && plan.servers >= 3
        && plan.fault_every <= millis(500)
        && plan.snapshot_slots < 10
}

/// Runs each seed's plan on two threads and sums the findings. `SEED` and `SEEDS` select other seeds.
fn run_all(seeds: impl Iterator<Item = u64>, plan: impl Fn(u64) -> Plan + Sync) -> (Findings, bool) {
    let seeds: Vec<u64> = match (chosen_seed(), number("SEEDS")) {
        (Some(seed), _) => vec![seed],
        (None, Some(count)) => (0..count).collect(),
        (None, None) => seeds.collect(),
    };

    let part = |first: usize| {
        let (mut sum, mut failures) = (Findings::default(), Vec::new());
        for &seed in seeds.iter().skip(first).step_by(2) {
            match run(&plan(seed)) {
                Ok(findings) => sum.add(&findings),
                Err(failure) => failures.push(failure),
            }
        }
        (sum, failures)
    };
    let (sum, failures) = std::thread::scope(|scope| {
        let other = scope.spawn(|| part(1));
        let (mut sum, mut failures) = part(0);
        let (more, others) = other.join().expect("a run that panics is caught");
        sum.add(&more);
        failures.extend(others);
        (sum, failures)
    });
    assert!(failures.is_empty(), "{} runs failed:\n{}", failures.len(), failures.join("\n"));
    // A row of the table in docs/evidence.md.
    let Findings { acknowledged, reads, payments, moves, founded, removed, silent_ms, .. } = sum;
    let groups = if plan(0).shards == 0 { "one" } else { "several" };
    let (runs, minutes) = (seeds.len(), sum.simulated_ms / 60_000);
    println!(
        "\n| {groups} | {runs} | {minutes} | {acknowledged} | {reads} | {payments} | {moves} | {founded}; {removed} | {silent_ms} |"
    );
    (sum, runs > 1)
}

#[test]
fn whatever_faults_strike_nothing_acknowledged_is_lost_and_everything_is_answered_afterwards() {
    let rare = (SEEDS..).filter(|&seed| invites_rare_faults(seed)).take(2);
    let (sum, are_many) = run_all((0..SEEDS).chain(rare), Plan::of_seed);
    if are_many {
        // Faults that never strike prove nothing.
        let struck: BTreeSet<Fault> = sum.faults.kinds().collect();
        let missing: Vec<Fault> = Fault::ALL.into_iter().filter(|fault| !struck.contains(fault)).collect();
        assert!(missing.is_empty(), "{missing:?} never struck: {sum:?}");
        for class in [Class::Disk, Class::Network, Class::Clock, Class::Process] {
            assert!(struck.iter().any(|fault| fault.class() == class), "{class:?}");
        }
        assert!(sum.records_lost > 0 && sum.leader_changes > 0 && sum.leases_seen > 0, "{sum:?}");
        assert!(
            sum.acknowledged > 0 && sum.sessions_lost > 0 && sum.reads > 0 && sum.by_programs > 0,
            "{sum:?}"
        );
        assert!(sum.snapshots > 0 && sum.snapshots_fetched > 0 && sum.snapshots_damaged > 0, "{sum:?}");
        assert!(sum.snapshots_failed > 0 && sum.snapshots_cut > 0, "{sum:?}");
        assert!(sum.records_trimmed > 0 && sum.records_rotten > 0, "{sum:?}");
        assert!(sum.clock_alarms > 0 && sum.disks_recovered > 0, "{sum:?}");
        assert!(sum.unauthentic > 0, "{sum:?}");
    }
}

#[test]
fn payments_between_groups_are_whole_whatever_faults_strike_while_keys_move() {
    let (sum, are_many) = run_all(0..SEEDS_WITH_SHARDS, |seed| Plan::of_seed(seed).with_shards());
    assert!(!are_many || (sum.payments > 100 && sum.audits > 50 && sum.moves > 50), "{sum:?}");
    assert!(!are_many || (sum.founded > 0 && sum.removed > 0), "{sum:?}");
}

#[test]
fn a_run_follows_from_its_seed() {
    let run = |seed| Plan { faults_for: millis(15_000), ..Plan::of_seed(seed) }.run().unwrap();
    let first = run(12);
    assert_eq!(first, run(12), "event by event, as the trace's hash says");
    assert_ne!(first.trace, run(11).trace);
}
