//! So many clients that servers take their inputs in batches, and send runs of slots.

use leasehold_engine::clock::millis;
use leasehold_node::node::GROUP;
use spec::Span;
use tokio::sync::oneshot;

use super::scripted::{World, ledger_world, run_until, with_one_client};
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

#[test]
fn a_burst_takes_far_fewer_messages_than_it_has_updates() {
    const UPDATES: u64 = 600;
    let mut world = with_one_client(400);
    let sent = |world: &World| -> u64 {
        let counters =
            world.servers.iter().filter_map(|it| Some(it.process.as_ref()?.status(GROUP)?.counters));
        counters.inspect(|it| assert_eq!(it.frames_dropped, 0)).map(|it| it.messages_out).sum()
    };
    let (before, leader) = (sent(&world), world.leader.unwrap());
    let propose = |number: u64| {
        let (done, result) = oneshot::channel();
        world.servers[leader].process.as_mut().unwrap().propose(
            GROUP,
            number.to_le_bytes().repeat(2).into(),
            done,
        );
        result
    };
    let mut results: Vec<_> = (0..UPDATES).map(propose).collect();
    run_until(&mut world, 4_000);
    assert!(results.iter_mut().all(|it| matches!(it.try_recv(), Ok(Ok(_)))));
    // Single proposals and votes would make four for each.
    assert!(sent(&world) - before < UPDATES, "{} messages", sent(&world) - before);
}
