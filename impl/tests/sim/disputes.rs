//! The course of a dispute, for the simulations `machines` and `merged`.

use std::cell::Cell;

use leasehold::sim::{Fault, Findings, Plan};
use leasehold_engine::server::Server;
use leasehold_engine::support::clock::millis;
use leasehold_testkit::sim::workloads::machine::mistake::Mistake;
use leasehold_testkit::sim::world::World;

use super::scripted::calmed;

pub(super) fn plan(seed: u64) -> Plan {
    Plan {
        servers: 3,
        spares: 0,
        phase2_quorum: None,
        clients: 3,
        clients_think: millis(50),
        reads_percent: 30,
        snapshot_slots: [4, 16, 500][usize::try_from(seed % 3).unwrap()],
        keys: false,
        loss_percent: 3,
        faults_for: millis(1_000),
        ..Plan::of_seed(seed)
    }
}

fn run_until(world: &mut World, what: &str, holds: impl Fn(&World) -> bool) -> Result<(), String> {
    let limit = world.now + millis(30_000).0;
    while !holds(world) {
        assert!(world.now < limit, "it never happens that {what}");
        world.advance(true, true)?;
    }
    Ok(())
}

fn is_disputed(world: &World, server: usize) -> bool {
    let report = world.servers[server].process.as_ref().and_then(Server::report);
    report.is_some_and(|it| !it.groups[0].disputers.is_empty())
}

/// One copy errs while server 2 is down. The two that differ crash at random times, and then server 2 starts. The fault budget counts
/// on the two right copies. The wrong one must halt, and be right after its next start. If it has lost its log meanwhile, a peer's snapshot
/// may replace its state before it sees the verdict.
pub(super) fn run(world: World, mistake: &Mistake) -> Result<Findings, String> {
    let world = &mut calmed(world);
    let wrong = usize::from(world.rng.percent(50));
    world.servers[2].starts_at = millis(3_600_000).0;
    (world.servers[wrong].may_diverge, world.servers[wrong].is_faulty) = (true, true);
    let updates = world.rng.below(100);
    run_until(world, "updates are answered", |it| it.findings.acknowledged > updates)?;
    mistake.server.set(Some(wrong));
    run_until(world, "both are in a dispute", |it| is_disputed(it, 0) && is_disputed(it, 1))?;
    mistake.is_known.set(true);
    for fault in [Fault::Kill, Fault::PowerFailure, Fault::Kill, Fault::PowerFailure] {
        let (server, then) =
            (usize::from(world.rng.percent(50)), world.now + world.rng.up_to(millis(1_500)).0);
        world.end(server, fault, millis(300));
        run_until(world, "time passes", |it| it.now > then)?;
    }
    world.servers[2].starts_at = world.now;
    let has_lost_log = Cell::new(false);
    run_until(world, "the wrong copy halts", |it| {
        let report = it.servers[wrong].process.as_ref().and_then(Server::report);
        has_lost_log.update(|has| has || report.as_ref().is_some_and(|it| !it.status.votes()));
        let has_fetched =
            report.is_some_and(|it| it.status.counters.snapshots_fetched > 0 && it.is_serving());
        let is_replaced = has_lost_log.get() && has_fetched && !mistake.is_in_state.get();
        mistake.has_halted.get() || !it.servers[wrong].may_diverge || is_replaced
    })?;
    mistake.has_halted.set(true);
    world.end(wrong, Fault::Kill, millis(300));
    run_until(world, "all copies are trusted", |it| {
        it.servers
            .iter()
            .all(|it| it.process.as_ref().and_then(Server::report).is_some_and(|it| it.is_serving()))
    })?;
    assert!(!mistake.is_in_state.get(), "the wrong copy serves");
    world.plan.faults_for.0 = world.now;
    world.run()
}
