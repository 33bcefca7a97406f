//! So many clients that servers take their inputs in batches, and send runs of slots.

use leasehold_engine::clock::millis;
use spec::Span;

use super::scripted::ledger_world;
use super::seeds;
use crate::sim::plan::Plan;

#[test]
fn many_clients_lose_nothing_under_faults_and_the_traces_replay() {
    let findings = seeds::run(seeds::chosen(4), |seed| {
        let plan =
            Plan { clients: 24, clients_think: Span(1), faults_for: millis(3_000), ..Plan::of_seed(seed) };
        ledger_world(&plan).run().map_err(|failure| failure.to_string())
    });
    assert!(findings.iter().all(|it| it.acknowledged > 0));
}
