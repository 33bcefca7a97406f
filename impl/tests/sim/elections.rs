//! Elections after a leader died with many large values in flight, so that each promise has many parts.

use leasehold::sim::Fault;
use leasehold::sim::Plan;
use leasehold_engine::handlers::Replica;
use leasehold_engine::support::clock::{millis, to_millis};
use leasehold_engine::support::rng::Rng;
use leasehold_node::config::LEASE_MS_DEFAULT;
use leasehold_node::node::GROUP;
use leasehold_testkit::sim::hardware::links::Links;
use leasehold_testkit::sim::hardware::machine::NEVER;
use leasehold_testkit::sim::workloads::ledger;
use leasehold_testkit::sim::world::workload::Pace;
use leasehold_testkit::sim::world::{Faults, REST_WITHIN, World};
use spec::{Role, Span};

/// A part of a promise holds one such value, and takes three datagrams.
const VALUE_BYTES: usize = 4_000;

pub(super) fn replica(world: &World, server: usize) -> Option<&Replica> {
    world.servers[server].process.as_ref()?.replica(GROUP)
}

/// Runs until `look` finds something, for at most `limit`. Clients begin nothing new meanwhile.
fn run_until<T>(world: &mut World, limit: Span, look: impl Fn(&World) -> Option<T>) -> Option<T> {
    let end = world.now + limit.0;
    while world.now < end && look(world).is_none() {
        world.advance(false, false).unwrap_or_else(|failure| panic!("{failure}"));
    }
    look(world)
}

fn run_clients(world: &mut World, span: Span) {
    let end = world.now + span.0;
    while world.now < end {
        world.advance(true, false).unwrap_or_else(|failure| panic!("{failure}"));
    }
}

fn deafen(world: &mut World, server: usize) {
    for &other in &world.addresses {
        world.links.cut((other, world.addresses[server]), NEVER, Fault::Deaf);
    }
}

/// Loses all that is in flight, mends every link, and from now on loses this share of all datagrams.
fn renew_links(world: &mut World, loss_percent: u64) {
    let plan = Plan { loss_percent, ..world.plan.clone() };
    world.links = Links::new(&plan, world.faults.kinds, Rng::seeded(world.rng.next_u64()));
    world.servers.iter().for_each(|server| server.hardware.borrow_mut().arrived.clear());
}

/// A cluster whose leader has just died. The others have voted for a window of long values, and know none of them as chosen. Also
/// returns that leader.
fn with_open_votes(seed: u64, servers: u8, value_bytes: usize) -> (World, usize) {
    let plan = Plan {
        servers,
        spares: 0,
        phase2_quorum: None,
        clients: 24,
        lease_ms: LEASE_MS_DEFAULT,
        election_ms: LEASE_MS_DEFAULT,
        sessions: 1_000,
        datagram_bytes: 1_400,
        snapshot_slots: 100_000,
        loss_percent: 0,
        duplicate_percent: 0,
        clients_think: millis(200),
        reads_percent: 0,
        keys: false,
        ..Plan::of_seed(seed)
    };
    let faults =
        Faults { kinds: [Fault::Loss, Fault::Deaf, Fault::BusyDeath].into_iter().collect(), script: None };
    let mut world = ledger::world(&plan, faults);
    world.servers.iter().for_each(|server| server.hardware.borrow_mut().troubled = false);
    run_clients(&mut world, millis(1_500));
    let leader = world.holder().expect("somebody leads");
    // No vote becomes durable while it lives. A deaf leader would send only one congestion window.
    let hangs = millis(40);
    world.servers.iter().for_each(|server| server.hardware.borrow_mut().hangs_until = world.now + hangs.0);
    world.workload.set_pace(Pace::Rush(value_bytes), world.now);
    run_clients(&mut world, millis(35));
    let open_bytes = |world: &World, server| replica(world, server).expect("it runs").history().ahead_bytes();
    let voted: Vec<_> = (0..usize::from(servers)).map(|server| open_bytes(&world, server)).collect();
    // Time jumps to the next event, which may be the end of the syncs. Then the votes are already on their way.
    renew_links(&mut world, 0);
    deafen(&mut world, leader);
    run_clients(&mut world, millis(10));
    world.workload.set_pace(Pace::Usual, world.now);
    world.end(leader, Fault::BusyDeath, Span::ZERO);
    world.servers[leader].starts_at = NEVER;
    for server in world.there() {
        let open = open_bytes(&world, server);
        let learnt = voted[server].saturating_sub(open);
        assert!(learnt < value_bytes, "seed {seed}: server {server} has learned that long values are chosen");
        assert!(open >= 5 * value_bytes, "seed {seed}: server {server} has few open votes");
    }
    (world, leader)
}

/// A candidate that has a part of another server's promise, and lacks the rest.
fn candidate_with_a_part(world: &World) -> Option<usize> {
    world.there().find(|&server| match replica(world, server).map(Replica::role) {
        Some(Role::Preparing(preparing)) => {
            preparing.reported.keys().any(|from| usize::from(from.0) != server)
        }
        _ => false,
    })
}

fn deafen_a_candidate(seed: u64) {
    let (mut world, dead) = with_open_votes(seed, 3, VALUE_BYTES);
    renew_links(&mut world, 0);
    let candidate = run_until(&mut world, millis(1_000), candidate_with_a_part).expect("somebody stands");
    renew_links(&mut world, 0);
    deafen(&mut world, candidate);
    world.servers[dead].starts_at = world.now;

    let leader = run_until(&mut world, millis(1_500), World::holder);
    assert!(leader.is_some(), "seed {seed}: in six election timeouts the two that hear have elected nobody");
    let acknowledged = world.findings.acknowledged;
    run_clients(&mut world, millis(2_000));
    assert!(world.findings.acknowledged > acknowledged, "seed {seed}: the new leader serves nobody");
}

#[test]
fn two_servers_elect_a_leader_though_a_candidate_went_deaf_in_the_middle_of_a_promise() {
    deafen_a_candidate(0);
}

#[needs::long]
#[test]
fn a_deaf_candidate_prevents_no_election_with_more_seeds() {
    (1..8).for_each(deafen_a_candidate);
}

/// The milliseconds from the leader's death until another server holds the lease, and how many views that took.
fn election(seed: u64, servers: u8, value_bytes: usize, loss_percent: u64) -> (f64, u64) {
    let (mut world, _) = with_open_votes(seed, servers, value_bytes);
    let view =
        |world: &World| world.there().filter_map(|it| Some(replica(world, it)?.seen().number)).max().unwrap();
    let (died, view_before) = (world.now, view(&world));
    renew_links(&mut world, loss_percent);
    run_until(&mut world, REST_WITHIN, World::holder)
        .unwrap_or_else(|| panic!("seed {seed}: nobody is elected"));
    (to_millis(Span(world.now - died)), view(&world) - view_before)
}

#[test]
#[ignore = "a measurement: cargo test --release -p leasehold --test all elections_under_loss -- --ignored --nocapture"]
fn elections_under_loss() {
    let seeds = super::seeds::count(200);
    println!("\n| servers | value bytes | loss | median ms | 90th percentile ms | longest ms | mean views |");
    // The largest values take twenty times as long to simulate.
    for (servers, value_bytes, seeds) in
        [(3, VALUE_BYTES, seeds), (5, VALUE_BYTES, seeds), (3, 60_000, seeds / 4)]
    {
        for loss in [0, 10, 20, 30] {
            let (mut times, views): (Vec<_>, Vec<_>) =
                (0..seeds).map(|seed| election(seed, servers, value_bytes, loss)).unzip();
            times.sort_by(f64::total_cmp);
            let [median, high, longest] =
                [50, 90, 100].map(|percent| times[(times.len() * percent).div_ceil(100) - 1]);
            let views = views.iter().sum::<u64>() as f64 / seeds as f64;
            println!(
                "| {servers} | {value_bytes} | {loss} % | {median:.0} | {high:.0} | {longest:.0} | {views:.2} |"
            );
        }
    }
}
