//! Each lasting fault on its own, with a state that takes several round trips to fetch.

use std::rc::Rc;

use leasehold::sim::Plan;
use leasehold_engine::state_machine::{NotASnapshot, StateMachine};
use leasehold_engine::support::clock::millis;
use leasehold_testkit::sim::checks::sizes::INTERVAL_BYTES;
use leasehold_testkit::sim::workloads::ledger::{self, Ledger};
use leasehold_testkit::sim::workloads::machine::subject::Subject;
use leasehold_testkit::sim::workloads::machine::traffic::Traffic;
use leasehold_testkit::sim::world::lasting::Lasting;
use leasehold_testkit::sim::world::workload::Pace;
use leasehold_testkit::sim::world::{Faults, World};
use spec::{Role, Slot, Span};

use super::elections::replica;
use super::scripted::{calm, calmed, run_until};

const STATE_BYTES: usize = 100_000;
pub(super) const DELAY: Span = millis(150);

/// A ledger whose snapshots are padded.
struct Large(Ledger);

impl StateMachine for Large {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        self.0.apply(slot, update)
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        self.0.query(query)
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some([vec![0; STATE_BYTES], self.0.snapshot()?].concat())
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.0.restore(&snapshot[STATE_BYTES..])
    }
}

fn plan(servers: u8) -> Plan {
    Plan { servers, clients: 4, keys: false, datagram_bytes: 60_000, snapshot_slots: 100_000, ..calm(0).plan }
}

/// Healthy servers that have taken snapshots. All groups but the first are idle.
pub(super) fn loaded(servers: u8, groups: u16) -> World {
    loaded_with(&plan(servers), groups)
}

fn loaded_with(plan: &Plan, groups: u16) -> World {
    let subject =
        Subject { updates: Some(Box::new(ledger::update)), ..Subject::new(|| Large(Ledger::new(false))) };
    let mut world = calmed(Traffic::world(plan, Faults::default(), &Rc::new(subject), None));
    (world.layout.groups, world.snapshot_bytes) = (groups, INTERVAL_BYTES);
    world.heal();
    run_until(&mut world, 2_000);
    last(&mut world, &[], 2_000);
    world
}

/// Returns how many updates were acknowledged meanwhile.
pub(super) fn last(world: &mut World, faults: &[(usize, Lasting)], ms: i64) -> u64 {
    let before = world.findings.acknowledged;
    world.run_lasting(faults, millis(ms)).unwrap_or_else(|failure| panic!("{failure}"));
    world.findings.acknowledged - before
}

pub(super) fn follower(world: &World) -> usize {
    (world.leader.expect("somebody leads") + 1) % world.servers.len()
}

pub(super) fn come_to_rest(world: &mut World) {
    world.run().unwrap_or_else(|failure| panic!("{failure}"));
}

#[needs::long]
#[test]
fn a_server_that_recovers_without_room_costs_its_source_neither_disk_nor_memory() {
    let mut world = loaded(3, 1);
    let faults = [(follower(&world), Lasting::RecoveringWithoutRoom(DELAY))];
    assert!(last(&mut world, &faults, 30_000) > 3_000);
    let status = world.servers[faults[0].0].process.as_ref().unwrap().status(0).unwrap();
    assert!((1..=8).contains(&status.counters.snapshots_failed), "it backs off: {status:?}");
    let has_room = world.now;
    come_to_rest(&mut world);
    assert!(world.now - has_room < millis(5_000).0, "with room, it does not wait for the end of its pause");
}

#[needs::long]
#[test]
fn the_majority_goes_on_whichever_fault_the_leader_or_a_follower_keeps() {
    use Lasting::*;
    for fault in [
        Deaf,
        Mute,
        Slow(DELAY),
        Full,
        SmallDisk,
        Restarting,
        DeafWhileFetching,
        RolledBack,
        RolledBackAndRestarted(2),
        LeftOver,
    ] {
        for is_leader in [true, false] {
            let mut world = loaded(3, 1);
            let server = if is_leader { world.leader.unwrap() } else { follower(&world) };
            assert!(last(&mut world, &[(server, fault)], 7_000) > 0, "{fault:?}");
            come_to_rest(&mut world);
        }
    }
}

/// The paths have small windows when the long updates come. With three groups, the slow server is the home of the first.
#[needs::long]
#[test]
fn a_leader_with_slow_links_hands_over_within_the_budget_and_gets_no_group_back() {
    for (groups, delay) in [(1, millis(120)), (3, millis(200))] {
        let mut world = loaded_with(&Plan { datagram_bytes: 256, ..plan(3) }, groups);
        run_until(&mut world, 9_000);
        let slow = world.leader.unwrap();
        let own = world.addresses[slow];
        for other in world.addresses.clone().into_iter().filter(|&it| it != own) {
            world.links.lasting.extend([((own, other), Some(delay)), ((other, own), Some(delay))]);
        }
        world.workload.set_pace(Pace::Steady(400_000, millis(300)), world.now);
        run_until(&mut world, 10_000);
        world.workload.set_pace(Pace::Usual, world.now);
        for ms in (11_000..22_000).step_by(100) {
            run_until(&mut world, ms);
            let leads = matches!(replica(&world, slow).unwrap().role(), Role::Leading(_));
            assert!(!leads, "the slow server leads at {ms} ms, with {groups} groups");
        }
    }
}

#[needs::long]
#[test]
fn servers_whose_disks_are_all_small_write_more_than_those_hold_and_go_on() {
    for (servers, groups) in [(1, 1), (1, 5), (3, 2)] {
        let [sooner, later] = [40_000, 60_000].map(|ms| {
            let mut world = loaded(servers, groups);
            let faults: Vec<_> = (0..servers.into()).map(|server| (server, Lasting::SmallDisk)).collect();
            let updates = last(&mut world, &faults, ms);
            come_to_rest(&mut world);
            updates
        });
        // A disk has room for the log of fewer than 200 updates.
        assert!(
            sooner > 300 && later > sooner + 100,
            "{servers} servers, {groups} groups: {sooner}, then {later}"
        );
    }
}

#[test]
fn a_deaf_server_that_repeats_its_requests_does_not_grow_the_log_of_the_others() {
    let slots_at = |world: &mut World, ms| {
        while world.now < millis(ms).0 {
            world.advance(false, false).unwrap();
        }
        world.servers.iter().filter_map(|it| Some(it.process.as_ref()?.replica(0)?.applied())).max()
    };
    let mut world = calm(0);
    world.heal();
    let before = slots_at(&mut world, 3_000);
    let deaf = follower(&world);
    for other in world.addresses.clone() {
        world.links.lasting.insert((other, world.addresses[deaf]), None);
    }
    // This needs a session, and the server never learns that it has got one.
    let (done, _result) = tokio::sync::oneshot::channel();
    world.servers[deaf].process.as_mut().unwrap().propose(0, Vec::new().into(), done);
    let [sooner, later] = [6_000, 9_000].map(|ms| slots_at(&mut world, ms));
    assert!(before < sooner && sooner == later, "{before:?}, {sooner:?}, {later:?}");
}

#[needs::long]
#[test]
fn a_leftover_server_gives_no_values_to_a_new_cluster_that_has_its_lineage() {
    for delay in (0..1_000).step_by(97) {
        let mut world = calm(5_000);
        world.leave_over(2);
        world.servers[2].starts_at = i64::MAX;
        world.servers[..2].iter_mut().for_each(|server| server.starts_at = 0);
        let has_lineage = |&ms: &i64| {
            run_until(&mut world, ms);
            world.servers[..2].iter().all(|it| it.hardware.borrow().lineage.is_some())
        };
        let starts_at = (0..2_000).find(has_lineage).expect("a session is chosen") + 1 + delay;
        world.servers[2].starts_at = millis(starts_at).0;
        run_until(&mut world, 4_500);
        assert!(world.findings.acknowledged > 0 && world.servers[2].process.is_none(), "at {starts_at} ms");
    }
}
