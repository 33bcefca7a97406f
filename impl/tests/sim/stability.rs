//! Whole servers keep their leader while a minority is killed, cut off, stands for leader and has wrong clocks.

use leasehold::sim::{Fault, Plan};
use leasehold_engine::handlers::Replica;
use leasehold_engine::support::clock::millis;
use leasehold_node::config::LEASE_MS_DEFAULT;
use leasehold_testkit::sim::hardware::machine::Order;
use leasehold_testkit::sim::workloads::ledger;
use leasehold_testkit::sim::world::{Faults, World};
use spec::Role;

use super::elections::replica;
use super::seeds;

fn follows(replica: &Replica) -> bool {
    matches!(replica.role(), Role::Follower)
}

/// A cluster with clients and a leader, in which nothing fails by itself.
fn calm(seed: u64, servers: u8) -> World {
    let plan = Plan {
        servers,
        spares: 0,
        shards: 0,
        phase2_quorum: None,
        clients: 3,
        reads_percent: 50,
        clients_think: millis(100),
        lease_ms: LEASE_MS_DEFAULT,
        election_ms: LEASE_MS_DEFAULT,
        loss_percent: 0,
        duplicate_percent: 0,
        ..Plan::of_seed(seed)
    };
    let kinds = [Fault::Kill, Fault::OneWay, Fault::Jump].into_iter().collect();
    let mut world = ledger::world(&plan, Faults { kinds, script: None });
    world.servers.iter().for_each(|server| server.hardware.borrow_mut().troubled = false);
    while world.now < millis(2_000).0 {
        world.advance(true, false).unwrap();
    }
    world
}

fn strike(world: &mut World, server: usize) {
    let (own, span) = (world.addresses[server], world.rng.up_to(millis(800)));
    match world.rng.below(5) {
        0 => world.end(server, Fault::Kill, span),
        1 => world.jump_clock(server, span),
        way => {
            for &other in &world.addresses {
                let link = if way == 2 { (own, other) } else { (other, own) };
                world.links.cut(link, world.now + span.0, Fault::OneWay);
            }
        }
    }
}

/// Returns how often the leader had to change its view.
fn flap_minority(seed: u64) -> usize {
    let servers = if seed.is_multiple_of(2) { 3 } else { 5 };
    let mut world = calm(seed, servers);
    let (leader, servers) = (world.holder().expect("somebody leads"), usize::from(servers));
    let (acknowledged, mut strikes_at, mut views) = (world.findings.acknowledged, 0, Vec::new());
    let mut instant = 0;
    while world.now < millis(10_000).0 {
        let strikes = world.now >= strikes_at;
        // An order takes no time, so a server gets only one at each instant.
        let is_new_instant = std::mem::replace(&mut instant, world.now) < world.now;
        for server in (1..=servers / 2).map(|it| (leader + it) % servers) {
            if strikes {
                strike(&mut world, server);
                strikes_at = world.now + world.rng.up_to(millis(1_500)).0;
            }
            if is_new_instant && replica(&world, server).is_some_and(follows) {
                world.servers[server].order = Some(Order::Campaign);
            }
        }
        world.advance(true, false).unwrap_or_else(|failure| panic!("seed {seed}: {failure}"));
        let replica = replica(&world, leader).expect("the leader runs");
        assert!(!follows(replica), "seed {seed}: the leader is unseated at {} ns", world.now);
        views.push(replica.durable().attempted);
    }
    assert!(world.findings.acknowledged > acknowledged, "seed {seed}: the leader serves nobody");
    views.dedup();
    views.len() - 1
}

#[test]
fn in_one_run_a_flapping_minority_changes_no_leader() {
    flap_minority(0);
}

#[needs::long]
#[test]
fn a_flapping_minority_changes_no_leader() {
    let changes = seeds::run(seeds::chosen(6), |seed| Ok(flap_minority(seed)));
    let is_refused = changes.iter().sum::<usize>() >= changes.len();
    assert!(is_refused || !seeds::are_representative(), "the leader was hardly refused: {changes:?}");
}
