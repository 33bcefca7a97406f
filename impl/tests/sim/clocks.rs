//! Clock faults beyond the lease assumptions, one at a time. Tests how soon each is detected, that nothing relies on the clock
//! afterwards whatever the network does, and that leases resume.

use leasehold::sim::{Fault, Plan};
use leasehold_engine::server::AGREE_FOR;
use leasehold_engine::support::clock::millis;
use leasehold_engine::wire::members::Contacts;
use leasehold_engine::wire::status::Health;
use leasehold_node::node::GROUP;
use leasehold_testkit::sim::hardware::computer::STAND_STILL_PPM;
use leasehold_testkit::sim::world::World;
use spec::{ServerId, Span};

use super::scripted::{calm, calmed, ledger_world, run_until};

/// When the clock goes wrong.
const WRONG_AT_MS: i64 = 3_000;
/// Maximum time on this network until all connected servers detect it: a few heartbeats.
const NOTICED_WITHIN_MS: i64 = 1_000;
/// The duration of the network faults that follow.
const ADVERSITY_MS: i64 = 45_000;

/// A fault-free run in which a lease is held and serves reads, and its holder.
fn with_a_lease(lasting_ms: i64) -> (World, usize) {
    led(&Plan { lease_reads: true, ..calm(lasting_ms).plan })
}

fn led(plan: &Plan) -> (World, usize) {
    let mut world = calmed(ledger_world(plan));
    run_until(&mut world, WRONG_AT_MS);
    let leader = world.leader.expect("somebody leads");
    (world, leader)
}

/// From now on links fail, and nothing is excused.
fn with_adversity(world: &mut World, seed: usize) {
    world.plan.strikes =
        vec![Fault::OneWay, Fault::Deaf, Fault::Mute, Fault::Symmetric, Fault::Bridge, Fault::Flapping];
    world.plan.fault_every = millis(400);
    world.next_fault = world.now;
    world.clocks.excuse_nothing();
    (0..seed).for_each(|_| _ = world.rng.next_u64());
}

#[needs::long]
#[test]
fn a_rate_beyond_the_bound_is_known_within_a_second_and_no_read_is_stale_from_then_on() {
    const RATES_PPM: [i64; 7] = [20_000, 100_000, 500_000, -20_000, -100_000, -500_000, STAND_STILL_PPM];
    let (mut leaders, mut reads) = (0, 0);
    for (ppm, role) in RATES_PPM.into_iter().flat_map(|ppm| (0..3).map(move |role| (ppm, role))) {
        let (mut world, leader) = with_a_lease(WRONG_AT_MS + NOTICED_WITHIN_MS + ADVERSITY_MS);
        world.set_clock_rate((leader + role) % 3, ppm);
        assert!(world.relies_on_a_wrong_clock());
        run_until(&mut world, WRONG_AT_MS + NOTICED_WITHIN_MS);
        assert!(!world.relies_on_a_wrong_clock(), "{ppm} ppm of the leader plus {role}: not known");
        with_adversity(&mut world, role);
        let findings = world.run().unwrap_or_else(|failure| panic!("{ppm} ppm, role {role}: {failure}"));
        (leaders, reads) = (leaders + findings.leader_changes, reads + findings.reads);
        assert!(findings.clock_alarms > 0 && findings.excused == 0, "{findings:?}");
    }
    assert!(
        leaders > 20 && reads > 2_000,
        "{leaders} changes of the leader, {reads} reads: this proves little"
    );
}

#[needs::long]
#[test]
fn a_leader_whose_clock_goes_back_reads_nothing_stale_from_the_first_moment_on() {
    const CUT_OFF: Span = millis(4_000);
    for (seed, back_ms) in [50, 300, 600, 5_000, 3_600_000].into_iter().enumerate() {
        let (mut world, leader) = with_a_lease(WRONG_AT_MS + ADVERSITY_MS);
        // A clock seems to go back only if the jump is longer than the time between two readings. A report reads it.
        for by in [Span::ZERO, Span(-millis(back_ms).0)] {
            world.jump_clock(leader, by);
            world.servers[leader].process.as_ref().unwrap().report();
        }
        world.clocks.excuse_nothing();
        // Isolate the leader, so that no peer can warn it.
        for other in (0..3).filter(|&other| other != leader) {
            let (one, other) = (world.addresses[leader], world.addresses[other]);
            world.links.cut((one, other), world.now + CUT_OFF.0, Fault::Symmetric);
            world.links.cut((other, one), world.now + CUT_OFF.0, Fault::Symmetric);
        }
        run_until(&mut world, WRONG_AT_MS + CUT_OFF.0 / millis(1).0);
        with_adversity(&mut world, seed);
        let findings = world.run().unwrap_or_else(|failure| panic!("{back_ms} ms back: {failure}"));
        assert!(
            findings.clock_alarms > 0 && findings.leader_changes > 0 && findings.excused == 0,
            "{back_ms} ms: {findings:?}"
        );
    }
}

#[test]
fn a_leader_whose_clock_stands_serves_a_stale_read_only_with_lease_reads() {
    const CUT_OFF: Span = millis(4_000);
    let run = |lease_reads, excuses_lease_reads| {
        let plan = Plan { lease_reads, clients: 6, clients_think: millis(100), ..calm(10_000).plan };
        let (mut world, leader) = led(&plan);
        world.set_clock_rate(leader, STAND_STILL_PPM);
        // No peer can warn the leader, and its clients still reach it.
        for other in (0..3).filter(|&other| other != leader) {
            let (one, other) = (world.addresses[leader], world.addresses[other]);
            world.links.cut((one, other), world.now + CUT_OFF.0, Fault::Symmetric);
            world.links.cut((other, one), world.now + CUT_OFF.0, Fault::Symmetric);
        }
        // The world now judges as if the servers had this setting.
        world.plan.lease_reads = excuses_lease_reads;
        world.run()
    };
    let findings = run(false, false).unwrap_or_else(|failure| panic!("{failure}"));
    assert!(findings.leader_changes > 0 && findings.excused > 0, "no two leases overlapped: {findings:?}");
    let failure = run(true, false).expect_err("a lease read is stale");
    assert!(failure.contains("is stale"), "{failure}");
    run(true, true).unwrap_or_else(|failure| panic!("{failure}"));
}

#[test]
fn leases_come_back_once_the_rates_have_agreed_for_a_while() {
    for ppm in [-100_000, 100_000] {
        let lasting = WRONG_AT_MS + NOTICED_WITHIN_MS + 2 * AGREE_FOR.0 / millis(1).0;
        let (mut world, leader) = with_a_lease(lasting);
        let apart = |world: &World, of: usize| world.servers[of].process.as_ref().unwrap().clocks_apart();
        world.set_clock_rate(leader, ppm);
        run_until(&mut world, WRONG_AT_MS + NOTICED_WITHIN_MS);
        assert!(
            (0..3).all(|index| !apart(&world, index).is_empty()),
            "each knows that it or the leader is wrong"
        );
        assert_eq!(
            world.holder(),
            (ppm > 0).then_some(leader),
            "a slow leader has no lease, a fast one harms nobody"
        );
        world.set_clocks_right();
        run_until(&mut world, lasting);
        assert!((0..3).all(|index| apart(&world, index).is_empty()), "{ppm} ppm");
        assert!(world.holder().is_some());
    }
}

/// Three voters, and server 3 as their learner.
fn with_a_learner() -> World {
    let mut world = calmed(ledger_world(&Plan { spares: 1, clients: 0, ..calm(10_000).plan }));
    world.links.troubled = false;
    run_until(&mut world, WRONG_AT_MS / 2);
    let leader = world.servers[world.leader.expect("somebody leads")].process.as_mut().unwrap();
    let (voters, learners) = ((0..3).map(ServerId).collect(), [ServerId(3)].into_iter().collect());
    let change = leader.members(GROUP).unwrap().change(voters, learners, Contacts::new(), 0);
    leader.change_members(GROUP, change).unwrap();
    run_until(&mut world, WRONG_AT_MS);
    world
}

/// The observer's clock cannot tell it that the other servers are silent. After a restart, the peer's heartbeats have no echo, and
/// so prove nothing about that clock either.
#[test]
fn a_server_whose_clock_stands_still_withdraws_the_verdict_all_well_if_it_hears_one_peer() {
    let pairs = (0..4).flat_map(|observer| (0..3).map(move |peer| (observer, peer)));
    let cases = pairs.filter(|(observer, peer)| observer != peer).flat_map(|it| [(it, false), (it, true)]);
    let still_well = cases.filter(|&((observer, peer), restarts)| {
        let mut world = with_a_learner();
        let is_well = |world: &World| {
            let report = world.servers[observer].process.as_ref().unwrap().report();
            report.unwrap().verdict().health() == Health::Well
        };
        assert!(is_well(&world), "server {observer}");
        world.set_clock_rate(observer, STAND_STILL_PPM);
        (0..4).for_each(|server| world.spoil_links(server, None, None));
        world.links.lasting.remove(&(world.addresses[peer], world.addresses[observer]));
        if restarts {
            world.end(peer, Fault::Kill, Span::ZERO);
        }
        run_until(&mut world, WRONG_AT_MS + NOTICED_WITHIN_MS);
        is_well(&world)
    });
    assert_eq!(still_well.collect::<Vec<_>>(), [], "the observer, the peer, and whether the peer restarts");
}
