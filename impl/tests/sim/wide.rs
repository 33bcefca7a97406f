//! Clusters on long-distance links that are drawn from [seeds](super::seeds). Runs have the usual checks, and also fail on waste.

use std::collections::BTreeMap;
use std::rc::Rc;

use leasehold::sim::Plan;
use leasehold_engine::state_machine::{NotASnapshot, StateMachine};
use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use leasehold_engine::wire::status::Status;
use leasehold_node::config::NodeConfig;
use leasehold_node::node::GROUP;
use leasehold_testkit::sim::hardware::routers::{Route, Routers, one_of};
use leasehold_testkit::sim::workloads::ledger::{self, Ledger};
use leasehold_testkit::sim::workloads::machine::subject::Subject;
use leasehold_testkit::sim::workloads::machine::traffic::Traffic;
use leasehold_testkit::sim::workloads::requests::Requests;
use leasehold_testkit::sim::world::workload::Pace;
use leasehold_testkit::sim::world::{Faults, World};
use spec::{ServerId, Slot};

use super::scripted::{calm, calmed};
use super::seeds;

/// What the fault budget grows by.
const BUDGET_ROUND_TRIPS: u32 = 24;
/// What the server misses, as a log or as a snapshot.
const MISSED_BYTES: usize = 2_000_000;
/// What one server sends another in a second without any load: renewals, heartbeats and the clients' short updates.
const IDLE_BYTES_PER_SECOND: u64 = 15_000;

/// A ledger with a long snapshot.
struct Ballast(Ledger);

impl StateMachine for Ballast {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        self.0.apply(slot, update)
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        self.0.query(query)
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some([self.0.snapshot()?, vec![0; MISSED_BYTES]].concat())
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.0.restore(&snapshot[..8])
    }
}

/// The plan gets the lease that the manual advises, for the longest round trip with a full queue.
fn widened(plan: Plan, world: impl FnOnce(&Plan) -> World) -> World {
    let mut rng = Rng::seeded(plan.seed.rotate_left(8) ^ 0x77);
    let round_trip_ms = one_of(&mut rng, &[2, 20, 80, 200, 300]);
    let (lease_ms, datagram_bytes) = (4 * (round_trip_ms + 100), one_of(&mut rng, &[1_200, 1_452]));
    let mut world = world(&Plan {
        lease_ms: plan.lease_ms.min(1) * lease_ms,
        election_ms: lease_ms,
        datagram_bytes,
        ..plan
    });
    world.links.routers =
        Some(Routers { rng, round_trip_max: millis(round_trip_ms.into()), routes: BTreeMap::new() });
    world.silence.allow(millis((BUDGET_ROUND_TRIPS * (round_trip_ms + 100)).into()));
    world.workload_as_mut::<Requests<Traffic>>().pace_all_clients();
    world
}

fn routes_to(world: &World, server: usize) -> impl Iterator<Item = &Route> {
    let routes = world.links.routers.iter().flat_map(|it| &it.routes);
    routes.filter(move |((_, to), _)| *to == world.addresses[server].ip()).map(|(_, route)| route)
}

fn check_overflow(world: &World) -> Result<(), String> {
    let mut routes = world.links.routers.iter().flat_map(|it| &it.routes);
    let flooded = routes.find(|(_, it)| it.overflowed_bytes > it.offered_bytes / 4 + 100_000);
    flooded.map_or(Ok(()), |it| Err(world.report(&format!("waste: a link was flooded: {it:?}"))))
}

fn run_until(
    world: &mut World,
    begins: bool,
    what: &str,
    mut holds: impl FnMut(&World) -> bool,
) -> Result<(), String> {
    let deadline = world.now + millis(200_000).0;
    while !holds(world) {
        world.advance(begins, false)?;
        check_overflow(world)?;
        if world.now > deadline {
            return Err(world.report(&format!("never: {what}")));
        }
    }
    Ok(())
}

fn under_faults(seed: u64) -> Result<(), String> {
    let plan = Plan::of_seed(seed);
    // The fault budget leaves out the time that long values take.
    let plan = Plan { rush_bytes: plan.rush_bytes.min(1_000), faults_for: millis(30_000), ..plan };
    let mut world = widened(plan, |plan| ledger::world(plan, Faults::default()));
    world.run()?;
    check_overflow(&world)
}

fn status(world: &World, server: usize) -> Status {
    world.servers[server].process.as_ref().unwrap().status(GROUP).unwrap()
}

/// A world with a leader and sound links, in which clients may send values of this length.
fn with_leader(plan: Plan, subject: Subject, value_bytes: usize) -> Result<World, String> {
    let subject = Rc::new(Subject { updates: Some(Box::new(|_| Vec::new())), ..subject });
    let mut world = widened(plan, |plan| calmed(Traffic::world(plan, Faults::default(), &subject, None)));
    world.heal();
    world.silence.allow(millis(i64::try_from(value_bytes).unwrap() / 20));
    run_until(&mut world, true, "a leader", |it| it.holder().is_some() && it.findings.acknowledged > 3)?;
    Ok(world)
}

/// Cuts a server off, and writes what it is to miss.
fn leave_behind(world: &mut World, far: usize, value_bytes: usize) -> Result<(), String> {
    world.spoil_links(far, None, None);
    world.workload.set_pace(Pace::Steady(value_bytes, millis(5)), world.now);
    let goal = world.findings.acknowledged + (MISSED_BYTES / value_bytes) as u64;
    run_until(world, true, "the writes", |it| it.findings.acknowledged >= goal)?;
    let rested = world.now + millis(3_000).0;
    run_until(world, false, "rest", |it| it.now > rested && it.workload.waits_since().is_none())
}

fn transfer(seed: u64) -> Result<(), String> {
    let mut rng = Rng::seeded(!seed);
    let (is_snapshot, keys) = (rng.percent(50), rng.percent(25));
    let value_bytes = if is_snapshot { 60_000 } else { one_of(&mut rng, &[8_000, 60_000, 1_000_000]) };
    let plan = Plan {
        seed,
        clients: 2,
        keys,
        snapshot_slots: if is_snapshot { 10 } else { 100_000 },
        ..calm(0).plan
    };
    let subject = match is_snapshot {
        true => Subject::new(|| Ballast(Ledger::new(false))),
        false => Subject::new(|| Ledger::new(false)),
    };
    let world = &mut with_leader(plan, subject, value_bytes)?;
    let leader = world.holder().unwrap();
    let (view, far) = (status(world, leader).view, (leader + 1) % world.servers.len());
    leave_behind(world, far, value_bytes)?;

    let replica = world.servers[leader].process.as_ref().unwrap().replica(GROUP).unwrap();
    let (has, chosen) = (status(world, far).committed, replica.history().committed());
    let log: Vec<_> =
        replica.history().above(has).map(|(slot, it)| (slot, it.command.size_bytes())).collect();
    let offered = |world: &World| routes_to(world, far).map(|it| it.offered_bytes).sum::<u64>();
    let (begun, before) = (world.now, offered(world));
    world.heal();
    // The slots that only a snapshot can bring. A late request may have the leader drop its log during the transfer.
    let mut dropped = None;
    run_until(world, false, "the transfer", |it| {
        let Status { committed, applied, .. } = status(it, far);
        let base = it.servers[leader].process.as_ref().unwrap().replica(GROUP).unwrap().history().base();
        if committed < base {
            dropped = Some(committed.next()..=base);
        }
        applied >= chosen
    })?;
    let values = log.iter().filter(|(slot, _)| dropped.as_ref().is_none_or(|it| !it.contains(slot)));
    let needed = (values.map(|it| it.1).sum::<usize>() + dropped.as_ref().map_or(0, |_| MISSED_BYTES)) as u64;
    let sent = (offered(world) - before)
        .saturating_sub((world.now - begun).unsigned_abs() * IDLE_BYTES_PER_SECOND / 1_000_000_000);
    // Headers take a quarter of the shortest datagrams. In so short a transfer, the losses that end slow start weigh more.
    let percent_max = if routes_to(world, far).any(|it| it.mtu < 1_280) { 160 } else { 140 };
    if 100 * sent > percent_max * needed {
        return Err(world.report(&format!("waste: {sent} bytes were sent for {needed}")));
    }
    if status(world, leader).view != view {
        return Err(world.report(&format!("there was an election after view {view}")));
    }
    Ok(())
}

#[needs::long]
#[test]
fn faults_on_long_distance_links_do_no_more_harm() {
    seeds::run(seeds::chosen(6), under_faults);
}

#[needs::long]
#[test]
fn long_values_and_transfers_waste_little_and_cause_no_election() {
    seeds::run(seeds::chosen(6), transfer);
}

/// In this run the leader's long values keep a queue of 6 kB full, on the link to its only follower.
#[needs::long]
#[test]
fn renewals_pass_a_queue_that_long_values_keep_full() {
    transfer(105_086_633).unwrap_or_else(|report| panic!("{report}"));
}

/// One follower after the other is cut off under load, each while the one before may still be catching up. The leader always has a
/// connected majority, so it must keep its view and its lease.
fn outages_in_turn(seed: u64) -> Result<(), String> {
    let mut rng = Rng::seeded(seed.rotate_left(20));
    let snapshot_slots = one_of(&mut rng, &[200, 100_000]);
    let plan = Plan { seed, clients: 4, keys: false, snapshot_slots, ..calm(0).plan };
    let value_bytes = one_of(&mut rng, &[100, 8_000, 60_000]);
    let window_bytes = one_of(&mut rng, &[1, 4 * value_bytes, 1 << 20]);
    let subject =
        Rc::new(Subject { updates: Some(Box::new(|_| Vec::new())), ..Subject::new(|| Ledger::new(false)) });
    let world = &mut widened(plan, |plan| calmed(Traffic::world(plan, Faults::default(), &subject, None)));
    let mut settings = NodeConfig::new(0, "simulated".into(), world.addresses.clone());
    (settings.lease_ms, settings.window_bytes) = (world.plan.lease_ms, window_bytes);
    world.settings = Some(settings);
    world.heal();
    run_until(world, true, "a leader", |it| it.holder().is_some() && it.findings.acknowledged > 3)?;
    // Writes may wait for a catch-up.
    world.silence.allow(millis(200_000));
    world.workload.set_pace(Pace::Steady(value_bytes, millis(20)), world.now);
    let leader = world.holder().unwrap();
    let view = status(world, leader).view;
    for turn in 0..4 {
        world.spoil_links((leader + 1 + turn % 2) % 3, None, None);
        let ends = world.now + rng.up_to(millis(20_000)).0;
        run_until(world, true, "the outage's end", |it| it.now > ends)?;
        world.heal();
        // By then the leader and the follower have noticed that they hear each other.
        let next = world.now + millis(1_000 + i64::from(world.plan.lease_ms)).0;
        run_until(world, true, "the next outage", |it| it.now > next)?;
        if status(world, leader).view != view {
            return Err(world.report(&format!("the leader has left view {view} beside a connected majority")));
        }
    }
    Ok(())
}

#[needs::long]
#[test]
fn outages_of_one_follower_after_the_other_cause_no_election() {
    seeds::run(seeds::chosen(4), outages_in_turn);
}

/// In this run one renewal waits behind long values on a round trip of 225 ms, just as the other follower is cut off.
#[needs::long]
#[test]
fn a_second_of_waiting_on_long_distance_links_causes_no_handover() {
    outages_in_turn(281_264_466).unwrap_or_else(|report| panic!("{report}"));
}

/// In this run four clients share a short queue, whose losses make them lower the size of their datagrams again and again.
#[needs::long]
#[test]
fn a_change_of_the_datagrams_size_does_not_flood_a_crowded_link() {
    outages_in_turn(650_800_836).unwrap_or_else(|report| panic!("{report}"));
}

/// In this run four clients share a queue of 6 kB, on a path that carries only the shortest datagrams.
#[needs::long]
#[test]
fn the_least_windows_of_short_datagrams_do_not_flood_a_crowded_link() {
    outages_in_turn(823_856_306).unwrap_or_else(|report| panic!("{report}"));
}

/// In these runs four clients share a queue of 6 kB, with full datagrams.
#[needs::long]
#[test]
fn a_flight_within_the_least_window_does_not_flood_a_crowded_link() {
    for seed in [785_460_792, 785_460_827] {
        outages_in_turn(seed).unwrap_or_else(|report| panic!("{report}"));
    }
}

/// Whether updates are answered before a lagging follower has caught up, although the disk of another server hangs.
fn goes_on_with_a_lagging_follower(hung_after_leader: usize) -> Result<bool, String> {
    let plan = Plan { clients: 2, keys: false, snapshot_slots: 100_000, ..calm(0).plan };
    let world = &mut with_leader(plan, Subject::new(|| Ledger::new(false)), 8_000)?;
    let leader = world.holder().unwrap();
    let (far, hung) = ((leader + 1) % 3, (leader + hung_after_leader) % 3);
    leave_behind(world, far, 8_000)?;

    let (chosen, address) = (status(world, leader).committed, world.addresses[far].ip());
    let routes = world.links.routers.iter_mut().flat_map(|it| &mut it.routes);
    routes.filter(|((_, to), _)| *to == address).for_each(|(_, route)| route.megabits = 1);
    world.heal();
    world.workload.set_pace(Pace::Steady(8, millis(100)), world.now);
    // After a slow sync the next runs in the background, and so the server goes on answering.
    world.servers[hung].hardware.borrow_mut().every_sync = Some(millis(5));
    let lags = world.now + millis(2_000).0;
    run_until(world, true, "the catch-up", |it| it.now > lags)?;
    world.servers[hung].hardware.borrow_mut().hangs_until = world.now + millis(100_000).0;
    let goal = world.findings.acknowledged + 6;
    run_until(world, true, "answers", |it| it.findings.acknowledged >= goal)?;
    Ok(status(world, far).committed < chosen)
}

#[needs::long]
#[test]
fn a_lagging_follower_gets_proposals_once_the_disk_of_the_leader_or_the_other_follower_hangs() {
    assert_eq!([0, 2].map(goes_on_with_a_lagging_follower), [Ok(true), Ok(true)]);
}

/// In these runs a client had first sent a value of 1 MB to the server that was cut off.
#[needs::long]
#[test]
fn a_server_that_comes_back_is_not_sent_requests_that_another_has_answered() {
    for seed in [613_062_242, 613_062_357] {
        transfer(seed).unwrap_or_else(|report| panic!("{report}"));
    }
}

/// In these runs slow start overflows a short queue, on a path that allows for reordering.
#[needs::long]
#[test]
fn slow_start_does_not_double_again_while_a_loss_is_not_yet_found() {
    for seed in [306, 727_736_312] {
        transfer(seed).unwrap_or_else(|report| panic!("{report}"));
    }
}

/// In this run two clients share a link, and each sends its second value of 1 MB with the window that the first one left.
#[test]
fn the_pacer_does_not_flood_a_link_after_a_pause() {
    transfer(727_736_430).unwrap_or_else(|report| panic!("{report}"));
}

/// In this run a late request completes a snapshot's interval, while the leader sends the log that the snapshot covers.
#[needs::long]
#[test]
fn a_catch_up_goes_on_by_snapshot_if_the_leader_drops_its_log_meanwhile() {
    transfer(821_238_546).unwrap_or_else(|report| panic!("{report}"));
}

/// The leader's renewals pass its long values, and it starves one follower. Its links look fast again once they are idle.
#[needs::long]
#[test]
fn a_leader_with_a_thin_uplink_hands_over_each_time_that_it_leads() {
    let plan = Plan { clients: 4, keys: false, snapshot_slots: 100_000, ..calm(0).plan };
    let subject =
        Rc::new(Subject { updates: Some(Box::new(|_| Vec::new())), ..Subject::new(|| Ledger::new(false)) });
    let world = &mut calmed(Traffic::world(&plan, Faults::default(), &subject, None));
    world.links.routers =
        Some(Routers { rng: Rng::seeded(1), round_trip_max: millis(2), routes: BTreeMap::new() });
    world.heal();
    world.silence.allow(millis(200_000));
    world.workload_as_mut::<Requests<Traffic>>().pace_all_clients();
    let warm = world.now + millis(3_000).0;
    run_until(world, true, "a leader", |it| it.now > warm && it.holder().is_some()).unwrap();
    let thin = world.holder().unwrap();
    let address = world.addresses[thin].ip();
    for ((from, _), route) in world.links.routers.iter_mut().flat_map(|it| &mut it.routes) {
        route.megabits = if *from == address { 1 } else { 1_000 };
    }
    world.workload.set_pace(Pace::Steady(100_000, millis(500)), world.now);
    for _ in 0..2 {
        let begun = world.now;
        run_until(world, true, "a hand-over", |it| it.holder().is_some_and(|it| it != thin)).unwrap();
        assert!(world.now - begun < millis(3_000).0, "it took {} ms", (world.now - begun) / millis(1).0);
        // A server that lags would not be elected, and one that still forwards long values would hand over at once.
        let applied = |it: &World, at: usize| it.servers[at].replicas().map(|(_, it)| it.applied()).max();
        let is_level = |it: &World| (0..3).all(|at| applied(it, at) == applied(it, thin));
        run_until(world, false, "its catch-up", |it| it.workload.waits_since().is_none() && is_level(it))
            .unwrap();
        let rested = world.now + millis(5_000).0;
        run_until(world, false, "rest", |it| it.now > rested && it.holder().is_some()).unwrap();
        let leader = world.holder().unwrap();
        let process = world.servers[leader].process.as_mut().unwrap();
        assert!(process.transfer(GROUP, ServerId(u8::try_from(thin).unwrap())));
        run_until(world, false, "its return", |it| it.holder() == Some(thin)).unwrap();
        world.workload.set_pace(Pace::Steady(100_000, millis(500)), world.now);
    }
}
