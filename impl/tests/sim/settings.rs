//! Every accepted setting makes progress. Timing and window settings are drawn from their whole ranges, and syncs take up to three leases.

use leasehold::sim::{Fault, Plan};
use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use leasehold_node::config::NodeConfig;
use leasehold_node::node::GROUP;
use leasehold_testkit::sim::checks::replay;
use leasehold_testkit::sim::hardware::machine::{Machine, NEVER};
use leasehold_testkit::sim::hardware::routers::one_of;
use leasehold_testkit::sim::world::World;
use spec::{Config, Role, Span, View};

use super::scripted::{calm, calmed, ledger_world};
use super::seeds;

/// Heartbeats and clients do not slow down with the lease, so longer terms would take too long to simulate. Only ratios matter beyond.
const TERM_MS_MAX: u32 = 10_000;
const DRIFT_PPM_MAX: u32 = 10_000_000;

/// A number from 1 to `most`: either end, a small one, or one of any magnitude.
fn up_to<T: TryFrom<u64>>(rng: &mut Rng, most: u64) -> T {
    let any = rng.below(most) >> rng.below(u64::from(most.ilog2()) + 1);
    let small = rng.below(most.min(400));
    T::try_from(1 + one_of(rng, &[0, most - 1, small, small, any, any, any, any])).ok().unwrap()
}

fn draw(rng: &mut Rng, world: &World) -> NodeConfig {
    let mut it = NodeConfig::new(0, "simulated".into(), world.addresses.clone());
    it.lease_ms = if rng.percent(15) { 0 } else { up_to(rng, TERM_MS_MAX.into()) };
    let renew_max = it.lease_ms.checked_sub(1).unwrap_or(TERM_MS_MAX / 3);
    it.renew_ms = (renew_max > 0 && rng.percent(70)).then(|| up_to(rng, renew_max.into()));
    // Less would be unsafe with the simulated clocks.
    it.drift_ppm = it.drift_ppm.max(up_to(rng, DRIFT_PPM_MAX.into()));
    [it.window, it.window_bytes, it.waiting] = [(); 3].map(|()| up_to(rng, i64::MAX.unsigned_abs()));
    it.window_bytes -= 1;
    it.sessions = world.plan.sessions;
    it
}

fn leading_view(world: &World) -> Option<View> {
    let roles = world.servers.iter().filter_map(|it| Some(it.process.as_ref()?.replica(GROUP)?.role()));
    roles.filter_map(|role| if let Role::Leading(leading) = role { Some(leading.view) } else { None }).max()
}

/// Runs until more updates and reads are answered, and somebody leads.
fn serve(world: &mut World, within: Span, when: &str) -> Result<View, String> {
    let (before, deadline) = (world.findings, world.now + within.0);
    while world.now < deadline {
        world.advance(true, false)?;
        let is_served =
            world.findings.acknowledged > before.acknowledged + 4 && world.findings.reads > before.reads + 1;
        // A full queue is not fair. The embedding programs, with four operations each, can take every place that becomes free.
        let is_full = world.settings.as_ref().is_some_and(|it| it.waiting < 4 * world.servers.len());
        let is_served = is_served || is_full && world.findings.by_programs > before.by_programs + 50;
        if let Some(view) = leading_view(world).filter(|_| is_served) {
            return Ok(view);
        }
    }
    Err(world.report(&format!("too few answers {when}")))
}

/// How many syncs `serve` may take. A slot takes up to two. In a narrow window, each update of a client also waits for one of every other
/// client, and for four of every embedding program.
fn syncs_to_serve(config: &Config, plan: &Plan) -> i64 {
    const UPDATES_PER_CLIENT: usize = 8;
    const UPDATE_BYTES: usize = 40;
    let queued = usize::from(plan.clients + 4 * plan.servers);
    let at_once = config.window.min(1 + config.window_bytes / UPDATE_BYTES);
    i64::try_from(2 * UPDATES_PER_CLIENT * queued / at_once).unwrap().max(60)
}

fn run(seed: u64) -> Result<(), String> {
    let mut rng = Rng::seeded(seed.rotate_left(24));
    let (servers, clients_think) = (one_of(&mut rng, &[3, 3, 5]), millis(20));
    let plan = Plan { seed, servers, clients: 3, clients_think, keys: false, ..calm(0).plan };
    let world = &mut calmed(ledger_world(&plan));
    let settings = draw(&mut rng, world);
    let config = settings.protocol().unwrap();
    let slow = Span(config.election_timeout.0 * one_of(&mut rng, &[1, 3, 6, 12, 12]) / 4);
    let syncs: Vec<_> = world.servers.iter().map(|_| rng.percent(70).then_some(slow)).collect();
    world.servers.iter().zip(&syncs).for_each(|(it, &sync)| it.hardware.borrow_mut().every_sync = sync);
    let for_syncs = slow.0 * syncs_to_serve(&config, &plan);
    let within = Span(millis(4_000).0 + 4 * config.grant_term.max(config.election_timeout).0 + for_syncs);
    world.settings = Some(settings);
    world.silence.allow(within);
    world.heal();
    let mut phases = || {
        serve(world, within, "after the start")?;
        let leader = usize::from(serve(world, within, "under a leader")?.leader.0);
        world.end(leader, Fault::Kill, Span::ZERO);
        world.servers[leader].starts_at = NEVER;
        serve(world, within, "after the leader's death")?;
        replay::check(&mut world.servers, &|_| false)
    };
    phases().map_err(|failure| format!("syncs {syncs:?}, {config:?}: {failure}"))
}

#[needs::long]
#[test]
fn any_accepted_settings_make_progress_with_syncs_of_up_to_three_leases() {
    seeds::run(seeds::chosen(30), run);
}

#[test]
fn a_leader_whose_clock_stops_is_replaced_though_no_election_timer_runs_out() {
    let world = &mut calmed(ledger_world(&Plan { election_ms: 5_000, ..calm(0).plan }));
    world.silence.allow(millis(5_000));
    world.heal();
    let view = serve(world, millis(20_000), "after the start").unwrap();
    world.set_clock_rate(view.leader.0.into(), -999_999);
    let deadline = world.now + millis(1_500).0;
    while leading_view(world).is_none_or(|it| it.leader == view.leader) {
        assert!(world.now < deadline, "{}", world.report("nobody else leads"));
        world.advance(true, false).unwrap();
    }
}

#[needs::long]
#[test]
fn followers_with_idle_disks_do_not_wait_for_a_candidate_that_has_restarted() {
    let (world, sync) = (&mut calmed(ledger_world(&calm(0).plan)), millis(3_000));
    world.servers.iter().for_each(|it| it.hardware.borrow_mut().every_sync = Some(sync));
    world.silence.allow(sync.times(20));
    world.heal();
    let first = serve(world, sync.times(30), "after the start").unwrap();
    world.end(first.leader.0.into(), Fault::Kill, Span::ZERO);
    world.servers[usize::from(first.leader.0)].starts_at = NEVER;
    // A later view that both have promised, if nobody attempts a higher one.
    let common_view = |world: &World| {
        let states =
            world.servers.iter().filter_map(|it| Some(it.process.as_ref()?.replica(GROUP)?.durable()));
        let lowest = states.clone().map(|it| it.promised).min().filter(|&it| it > first);
        lowest.filter(|_| lowest == states.map(|it| it.attempted.max(it.promised)).max())
    };
    while common_view(world).is_none() {
        world.advance(true, false).unwrap();
    }
    let view = common_view(world).unwrap();
    world.servers[usize::from(view.leader.0)].hardware.borrow_mut().every_sync = None;
    world.end(view.leader.0.into(), Fault::Kill, Span::ZERO);
    let durable = |world: &World| world.servers.iter().map(|it| it.hardware.borrow().position).sum::<u64>();
    let has_stood = |it: &Machine| it.replicas().any(|(_, replica)| replica.durable().attempted > view);
    let mut last_sync = (durable(world), world.now);
    while !world.servers.iter().any(has_stood) {
        if durable(world) != last_sync.0 {
            last_sync = (durable(world), world.now);
        }
        world.advance(true, false).unwrap();
    }
    let idle = Span(world.now - last_sync.1);
    assert!(idle < millis(2_000), "nobody stood for {idle:?} ns after the last sync");
}
