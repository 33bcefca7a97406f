//! Whole clusters under faults that are drawn from [seeds](super::seeds).

use std::time::Duration;

use leasehold::sim::{Findings, Plan, Simulation};
use leasehold_engine::support::clock::millis;
use leasehold_testkit::sim::Circumstances;
use leasehold_testkit::sim::workloads::ledger::{self, Ledger};
use leasehold_testkit::sim::workloads::store;
use leasehold_testkit::sim::world::Faults;

use super::seeds;

/// Minimum duration of a run.
const SIMULATED_MS: i64 = 60_000;
/// Minimum number of fault kinds in a run.
const KINDS: usize = 5;
/// The length of the second phase: longer than any client may wait, and enough to write twice what a disk holds.
const LASTING_MS: u16 = 8_000;

/// Runs the ledger as users run their machines, so that a failure can be shrunk.
fn run_ledger(plan: Plan, shrinks: bool) -> Result<Findings, String> {
    let seed = plan.seed;
    let simulation = Simulation::new(move || Ledger::new(seed.is_multiple_of(2)))
        .updates(ledger::update)
        .plans(move |_| plan.clone())
        .lasting_faults(Duration::from_millis(LASTING_MS.into()))
        .seeds(seed..seed + 1)
        .shrink_runs(shrinks);
    simulation.run().map_err(|failure| failure.to_string())
}

fn run_store(plan: &Plan) -> Result<Findings, String> {
    let mut world = store::world(plan, store::Data::of_payments(plan.shards));
    world.lasting_for = millis(LASTING_MS.into());
    world.run()
}

fn run_under_circumstances(seed: u64) -> Result<Findings, String> {
    let plan = Plan { faults_for: millis(8_000), ..Plan::of_seed(seed) };
    ledger::world(&plan, Faults::default()).under_circumstances(Circumstances::draw(&plan)).run()
}

/// Runs the plans of `count` seeds, unless others are chosen. Returns the sum of their findings if the seeds are representative.
fn run_all(count: u64, plan: impl Fn(u64) -> Plan + Sync) -> Option<Findings> {
    let chosen = seeds::chosen(count);
    let is_one = chosen.end - chosen.start == 1;
    let all = seeds::run(chosen, |seed| {
        let plan = plan(seed);
        let findings = if plan.shards == 0 { run_ledger(plan, is_one) } else { run_store(&plan) }?;
        let kinds = findings.faults.kinds().count();
        if findings.simulated_ms < SIMULATED_MS
            || kinds < KINDS
            || findings.acknowledged + findings.reads == 0
        {
            return Err(format!("seed {seed}: this run proves little: {findings:?}"));
        }
        Ok(findings)
    });
    let mut sum = Findings::default();
    all.iter().for_each(|findings| sum.add(findings));
    // A row of the table in docs/measurements.md.
    let Findings { acknowledged, reads, payments, moves, founded, removed, silent_ms, .. } = sum;
    let groups = if plan(0).shards == 0 { "one" } else { "several" };
    let (runs, minutes) = (all.len(), sum.simulated_ms / 60_000);
    println!(
        "\n| {groups} | {runs} | {minutes} | {acknowledged} | {reads} | {payments} | {moves} | {founded} | {removed} | {silent_ms} |"
    );
    seeds::are_representative().then_some(sum)
}

#[needs::long]
#[test]
fn whatever_faults_strike_nothing_acknowledged_is_lost_and_everything_is_answered_afterwards() {
    let Some(sum) = run_all(8, Plan::of_seed) else { return };
    // The aimed runs show that each fault can strike. Many seeds must also meet them all.
    if seeds::chosen(8).count() >= seeds::MANY {
        assert_eq!(super::aimed::unreached(&sum), [""; 0], "{sum:?}");
        assert!(sum.faults.kinds().eq(leasehold::sim::Fault::ALL), "{sum:?}");
    }
}

#[needs::long]
#[test]
fn so_it_is_if_any_server_answers_reads() {
    run_all(2, |seed| Plan { spares: 0, follower_reads_percent: 50, ..Plan::of_seed(seed) });
}

#[needs::long]
#[test]
fn so_it_is_with_any_quorums_and_lease_and_with_faults_in_the_first_second() {
    seeds::run(seeds::chosen(6), run_under_circumstances);
}

#[needs::long]
#[test]
fn payments_between_groups_are_whole_whatever_faults_strike_while_keys_move() {
    let Some(sum) = run_all(2, |seed| Plan::of_seed(seed).with_shards()) else { return };
    assert!(sum.payments > 100 && sum.audits > 50 && sum.moves > 50, "{sum:?}");
    assert!(sum.founded > 0 && sum.removed > 0 && sum.bundled > 0, "{sum:?}");
}

/// In this run a candidate restarts, and the last syncs of the only majority were slow.
#[needs::long]
#[test]
fn a_slow_sync_that_has_ended_does_not_put_off_the_election() {
    run_store(&Plan::of_seed(91_040).with_shards()).unwrap_or_else(|report| panic!("{report}"));
}

/// In this run the leader's disk hangs while its link to one follower is cut.
#[needs::long]
#[test]
fn a_leader_with_a_hung_disk_does_not_hold_up_a_quorum_that_it_cannot_reach() {
    run_ledger(Plan::of_seed(317_687_908), false).unwrap_or_else(|report| panic!("{report}"));
}

/// In this run one of two voters loses its snapshots, and the other the record that their last slot is chosen.
#[needs::long]
#[test]
fn one_of_two_voters_whose_repair_cannot_end_is_recovered_and_nothing_is_lost() {
    run_ledger(Plan::of_seed(676_077_844), false).unwrap_or_else(|report| panic!("{report}"));
}

#[needs::long]
#[test]
fn a_run_follows_from_its_seed() {
    let run = |seed| Plan { faults_for: millis(15_000), ..Plan::of_seed(seed) }.run().unwrap();
    let first = run(12);
    assert_eq!(first, run(12), "event by event, as the trace's hash says");
    assert_ne!(first.trace, run(11).trace);
}
