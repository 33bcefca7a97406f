//! Snapshots that take long, because the disk is slow or the state is large.

use leasehold_engine::support::clock::millis;
use leasehold_node::node::GROUP;
use leasehold_testkit::sim::hardware::machine::Machine;
use leasehold_testkit::sim::hardware::state_cost::StateCost;
use leasehold_testkit::sim::workloads::ledger;
use leasehold_testkit::sim::world::Faults;
use leasehold_testkit::sim::world::workload::Pace;
use spec::{Durable, Record, Slot, Span};

use super::scripted::{calm, calmed, ledger_world, run_until};

/// The slots of the snapshot records on a server's disk.
fn records(server: &Machine) -> Vec<Slot> {
    let slot = |(_, record): &(u16, Record<_>)| match record {
        Record::Snapshot(snapshot) => Some(snapshot.slot),
        _ => None,
    };
    server.hardware.borrow().durable.iter().filter_map(slot).collect()
}

fn files(server: &Machine) -> Vec<Slot> {
    server.hardware.borrow().snapshots.slots(GROUP)
}

#[needs::long]
#[test]
fn a_snapshot_that_takes_long_to_write_holds_nobody_up() {
    const TAKES_MS: i64 = 20_000;
    let mut world = calm(3 * TAKES_MS);
    world.plan.snapshot_slots = 20;
    for server in &world.servers {
        server.hardware.borrow_mut().snapshots.takes = Some(millis(TAKES_MS));
    }
    run_until(&mut world, TAKES_MS);
    let acknowledged = world.findings.acknowledged;
    assert!(acknowledged > 100, "updates go on: {acknowledged}");
    for server in &world.servers {
        let replica = server.process.as_ref().unwrap().replica(GROUP).unwrap();
        assert!(replica.applied().0 > 100 && replica.history().base() == Slot::NONE);
        assert_eq!(server.hardware.borrow().snapshots.under_way(), 1, "one at a time");
        assert!(files(server).is_empty());
    }
    run_until(&mut world, 2 * TAKES_MS);
    for server in &world.servers {
        let hardware = server.hardware.borrow();
        // A server may learn any one slot without a vote, because its proposal was late.
        let copies = (60..100).map(|number| {
            let is_vote =
                |record: &Record<_>| matches!(record, Record::Vote { slot, .. } if slot.0 == number);
            hardware.durable.iter().filter(|(_, record)| is_vote(record)).count()
        });
        assert_eq!(
            copies.max(),
            Some(1),
            "what is voted for during the write is not logged again at its end"
        );
    }
    let findings = world.run().unwrap();
    assert_eq!((findings.leader_changes, findings.snapshots_failed), (0, 0), "{findings:?}");
    assert!((3..=9).contains(&findings.snapshots), "{findings:?}");
}

#[needs::long]
#[test]
fn a_lone_server_that_dies_during_one_snapshot_after_another_keeps_the_last_whole_one() {
    let mut world =
        ledger_world(&leasehold::sim::Plan { servers: 1, snapshot_slots: 5, ..calm(120_000).plan });
    world.next_fault = i64::MAX;
    world.servers[0].hardware.borrow_mut().troubled = false;
    run_until(&mut world, 10_000);
    world.servers[0].hardware.borrow_mut().snapshots.takes = Some(millis(1_000_000));
    run_until(&mut world, 20_000);
    let whole = files(&world.servers[0])[0];
    for round in 3..8 {
        assert!(records(&world.servers[0]).last().unwrap() > &whole, "a record has no file");
        world.servers[0].hardware.borrow_mut().snapshots.abandon_writes();
        world.go_down(0, Span(1));
        run_until(&mut world, round * 10_000);
        assert_eq!(files(&world.servers[0]), [whole]);
    }
    world.servers[0].hardware.borrow_mut().snapshots.abandon_writes();
    world.servers[0].hardware.borrow_mut().snapshots.takes = None;
    world.go_down(0, Span(1));
    assert!(world.run().unwrap().snapshots > 5);
}

#[needs::long]
#[test]
fn the_log_in_memory_is_dropped_in_steps_before_a_fetched_snapshot_is_installed() {
    let mut world = calm(60_000);
    world.plan.snapshot_slots = 40;
    let held = |server: &Machine| {
        let replica = server.process.as_ref()?.replica(GROUP)?;
        Some((replica.history().base().0, replica.applied().0))
    };
    run_until(&mut world, 5_000);
    let follower = (world.leader.unwrap() + 1) % 3;
    let logged = |server: &Machine| files(server).into_iter().max().map_or(0, |slot| slot.0);
    let after_a_start = |server: &Machine| {
        let durable: Durable<_> =
            server.hardware.borrow().durable.iter().map(|(_, record)| record.clone()).collect();
        (durable.history.base().0, durable.history.committed().0)
    };
    let has_long_log = |server: &Machine| {
        let (base, committed) = after_a_start(server);
        committed >= logged(server).max(base) + 25
    };
    while !has_long_log(&world.servers[follower]) {
        world.advance(true, true).unwrap();
    }
    world.links.heal(); // Or its log might rot as it goes down.
    world.go_down(follower, Span(1));
    world.servers[follower].starts_at = millis(40_000).0;
    run_until(&mut world, 39_000);
    let mut states: Vec<(u64, u64)> = Vec::new();
    while states.last().is_none_or(|&(base, _)| base <= states[0].1) {
        world.advance(true, true).unwrap();
        states.extend(held(&world.servers[follower]));
    }
    let [(first_base, applied), .., (last_base, _), _] = states[..] else { panic!("{states:?}") };
    assert!(applied - first_base > 20 && applied - last_base <= 10, "{first_base}, {last_base}, {applied}");
}

#[needs::long]
#[test]
fn a_group_that_falls_quiet_does_not_keep_a_long_log_in_memory() {
    let mut world = calm(60_000);
    world.snapshot_bytes = 1_000;
    world.heal();
    world.workload.set_pace(Pace::Steady(20_000, millis(100)), 0);
    run_until(&mut world, 3_000);
    while world.now < millis(10_000).0 {
        world.advance(false, false).unwrap();
    }
    assert!(world.findings.acknowledged > 0);
    for (_, replica) in world.servers.iter().flat_map(Machine::replicas) {
        let history = replica.history();
        let held: usize = history.above(history.base()).map(|(_, entry)| entry.command.size_bytes()).sum();
        assert!(held < 20_000, "{held} bytes");
    }
}

/// Three servers with a state of 1 GB. One is away for so long that it needs a snapshot.
fn with_large_state(streams: bool) -> Result<leasehold::sim::Findings, String> {
    let plan = leasehold::sim::Plan { snapshot_slots: 20, ..calm(90_000).plan };
    let mut world = calmed(ledger::world_of(&plan, Faults::default(), streams));
    for server in &world.servers {
        server.hardware.borrow_mut().cost = StateCost::of_bytes(1 << 30);
    }
    while world.now < millis(5_000).0 {
        world.advance(true, true)?;
    }
    let follower = (world.leader.unwrap() + 1) % 3;
    world.go_down(follower, Span(1));
    world.servers[follower].starts_at = millis(40_000).0;
    world.run()
}

#[needs::long]
#[test]
fn a_large_state_is_written_sent_and_loaded_without_an_election() {
    let findings = with_large_state(true).unwrap();
    assert!(findings.snapshots > 5 && findings.snapshots_fetched > 0, "{findings:?}");
    assert!(findings.leader_changes == 0 && findings.silent_ms < 1_000, "{findings:?}");
}

#[test]
fn a_large_state_that_is_serialised_on_the_protocols_thread_breaks_the_fault_budget() {
    let failure = with_large_state(false).unwrap_err();
    assert!(failure.contains("no client got a response"), "{failure}");
}
