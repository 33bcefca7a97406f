//! What the audit asks of the log: room on disks that fill together, and nothing while the cluster is idle.

use leasehold::sim::{Fault, Plan};
use leasehold_engine::support::clock::{NANOS_PER_MILLI, millis};
use leasehold_testkit::sim::hardware::space::AMPLE_BYTES;
use leasehold_testkit::sim::world::World;
use leasehold_testkit::sim::world::workload::Pace;

use super::scripted::{calm, calmed, ledger_world, run_until};

fn run_for(world: &mut World, ms: i64) {
    run_until(world, world.now / NANOS_PER_MILLI + ms);
}

/// Busy servers that take no snapshot unless their disks are short.
fn busy(servers: u8, seed: u64, disk_bytes: u64) -> World {
    let plan = Plan {
        seed,
        servers,
        clients: 3,
        sessions: 1_000,
        snapshot_slots: 10_000_000,
        keys: false,
        ..calm(0).plan
    };
    let mut world = calmed(ledger_world(&plan));
    world.heal();
    world.servers.iter().for_each(|server| server.hardware.borrow_mut().space.capacity = disk_bytes);
    run_until(&mut world, 2_000);
    world.workload.set_pace(Pace::Fast, world.now);
    world
}

fn snapshots(world: &World, server: usize) -> u64 {
    world.servers[server].process.as_ref().unwrap().status(0).unwrap().counters.snapshots
}

#[needs::long]
#[test]
fn disks_that_fill_together_are_freed_again_and_again() {
    let cases = [(3, 0, 1), (3, 0, 200), (3, 1, 50), (5, 2, 50)];
    for (seed, (servers, down, write_ms)) in (1..=2).flat_map(|seed| cases.map(|it| (seed, it))) {
        let mut world = busy(servers, seed, 40_000);
        for server in &world.servers {
            server.hardware.borrow_mut().snapshots.takes = Some(millis(write_ms));
        }
        (0..down).for_each(|server| world.end(server, Fault::Kill, millis(3_600_000)));
        for _ in 0..5 {
            let (acknowledged, snapshot) = (world.findings.acknowledged, snapshots(&world, 2));
            run_for(&mut world, 3_000);
            let gained = (world.findings.acknowledged - acknowledged, snapshots(&world, 2) - snapshot);
            assert!(
                gained.0 > 20 && gained.1 > 0,
                "seed {seed}, {servers} servers, {down} down, {write_ms} ms: {gained:?}"
            );
        }
    }
}

#[test]
fn an_idle_cluster_writes_no_reports() {
    let mut world = busy(3, 1, AMPLE_BYTES);
    run_for(&mut world, 500);
    let ends = [3_000, 10_000].map(|ms| {
        let until = world.now + millis(ms).0;
        while world.now < until {
            world.advance(false, false).unwrap();
        }
        world.servers[0].process.as_ref().unwrap().replica(0).unwrap().history().last()
    });
    assert_eq!(ends[0], ends[1]);
}
