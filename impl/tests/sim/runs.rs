//! So many clients that servers take their inputs in batches, and send runs of slots.

use leasehold::sim::Plan;
use leasehold_engine::clock::millis;
use spec::Span;

use super::scripted::ledger_world;
use super::seeds;

#[needs::long]
#[test]
fn many_clients_lose_nothing_under_faults_and_the_traces_replay() {
    seeds::run(seeds::chosen(4), |seed| {
        // Some plans only read, which makes no runs.
        let plan = Plan { reads_percent: 40, ..Plan::of_seed(seed) };
        let plan = Plan { clients: 24, clients_think: Span(1), faults_for: millis(3_000), ..plan };
        let findings = ledger_world(&plan).run().map_err(|failure| failure.to_string())?;
        assert!(findings.acknowledged > 0, "{findings:?}");
        Ok(())
    });
}
