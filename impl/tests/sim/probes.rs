//! A small plan for each [`Probe`]. It sets the events up, so that no seed needs luck.

use leasehold::sim::{Fault, Plan};
use leasehold_engine::support::clock::{NANOS_PER_MILLI, millis};
use leasehold_testkit::sim::checks::probe::{self, Probe};
use leasehold_testkit::sim::hardware::space::AMPLE_BYTES;
use leasehold_testkit::sim::workloads::machine::traffic::Traffic;
use leasehold_testkit::sim::workloads::requests::Requests;
use leasehold_testkit::sim::world::World;
use leasehold_testkit::sim::world::lasting::Lasting;
use leasehold_testkit::sim::world::workload::Pace;
use spec::Span;

use super::lasting::{DELAY, come_to_rest, follower, last, loaded};
use super::scripted::{calm, calmed, ledger_world, run_until};

fn run_for(world: &mut World, ms: i64) {
    run_until(world, world.now / NANOS_PER_MILLI + ms);
}

/// Three servers on sound links, with a leader and busy clients.
fn busy(sessions: usize) -> World {
    let plan = Plan { clients: 3, sessions, snapshot_slots: 7, keys: false, ..calm(0).plan };
    let mut world = calmed(ledger_world(&plan));
    world.servers.iter().for_each(|server| server.hardware.borrow_mut().snapshots.takes = Some(millis(5)));
    world.heal();
    run_until(&mut world, 2_000);
    world.workload.set_pace(Pace::Fast, world.now);
    run_for(&mut world, 200);
    world
}

/// A follower's votes take so long that it has restarted when they arrive.
fn votes_outlive_their_start() -> World {
    let mut world = busy(1_000);
    let server = follower(&world);
    let link = (world.addresses[server], world.addresses[world.leader.unwrap()]);
    world.links.lasting.insert(link, Some(millis(1_000)));
    run_for(&mut world, 200);
    world.links.lasting.clear();
    world.end(server, Fault::Kill, Span(1));
    run_for(&mut world, 1_200);
    world
}

/// A follower that always has an update in flight goes deaf again and again, while clients evict its session and the logs are trimmed.
fn deaf_with_an_update_in_flight() -> World {
    let mut world = busy(3);
    let server = follower(&world);
    world.workload_as_mut::<Requests<Traffic>>().keep_program_busy(server);
    for _ in 0..20 {
        run_for(&mut world, 200);
        let links = world.addresses.iter().map(|&other| ((other, world.addresses[server]), None));
        world.links.lasting.extend(links);
        run_for(&mut world, 2_200); // Until then the transport would send it all again.
        world.links.lasting.clear();
        if world.judge.has_reached(Probe::EvictedDuringRestore) {
            break;
        }
    }
    world
}

/// Until then, the disks hold only `capacity` bytes.
fn power_fails_everywhere(capacity: u64) -> World {
    let mut world = busy(1_000);
    world.servers.iter().for_each(|server| server.hardware.borrow_mut().space.capacity = capacity);
    run_for(&mut world, 500);
    world.cut_all_power();
    world.servers.iter().for_each(|server| server.hardware.borrow_mut().space.capacity = AMPLE_BYTES);
    world
}

fn follower_keeps(fault: Lasting) -> World {
    let mut world = loaded(3, 1);
    let faults = [(follower(&world), fault)];
    last(&mut world, &faults, 8_000);
    world
}

#[needs::long]
#[test]
fn every_probe_is_reached_by_its_plan() {
    for &probe in probe::ALL {
        let mut world = match probe {
            Probe::BatchOfDatagrams => busy(1_000),
            Probe::DatagramOfEarlierStart => votes_outlive_their_start(),
            Probe::EvictedDuringRestore => deaf_with_an_update_in_flight(),
            Probe::PowerFailsEverywhere => power_fails_everywhere(AMPLE_BYTES),
            Probe::CrashWhileSavingSpace => power_fails_everywhere(1_000),
            Probe::RolledBackDiskRefused => follower_keeps(Lasting::RolledBack),
            Probe::LeftoverServerStops => follower_keeps(Lasting::LeftOver),
            Probe::FetchWithoutRoom => follower_keeps(Lasting::RecoveringWithoutRoom(DELAY)),
            Probe::ValuesKeptForPeer => follower_keeps(Lasting::DeafWhileFetching),
            Probe::FullDiskFreesItself => follower_keeps(Lasting::SmallDisk),
        };
        come_to_rest(&mut world);
        assert!(world.judge.has_reached(probe), "{probe:?}");
    }
}
