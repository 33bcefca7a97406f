//! So many clients that servers take their inputs in batches, and send runs of slots.

use leasehold::sim::Plan;
use leasehold_engine::support::clock::millis;
use spec::Span;

use super::scripted::ledger_world;
use super::seeds;

fn run_many_clients(seed: u64) -> Result<(), String> {
    // Some plans only read, which makes no runs.
    let plan = Plan { reads_percent: 40, ..Plan::of_seed(seed) };
    let plan = Plan { clients: 24, clients_think: Span(1), faults_for: millis(3_000), ..plan };
    let findings = ledger_world(&plan).run()?;
    assert!(findings.acknowledged > 0, "{findings:?}");
    Ok(())
}

#[needs::long]
#[test]
fn many_clients_lose_nothing_under_faults_and_the_traces_replay() {
    seeds::run(seeds::chosen(4), run_many_clients);
}

/// With this seed, one of three servers loses its disk, and another is suspended until long after the faults have ended.
#[needs::long]
#[test]
fn clients_go_on_until_a_suspended_computer_has_woken() {
    run_many_clients(812_552_425).unwrap_or_else(|failure| panic!("{failure}"));
}
