//! One ledger behind two to four groups, as users test their machines.

use std::rc::Rc;
use std::time::Duration;

use leasehold::sim::{Fault, Findings, Plan, Simulation};
use leasehold_engine::support::clock::millis;
use leasehold_testkit::sim::workloads::ledger::{self, Ledger};
use leasehold_testkit::sim::workloads::machine::subject::Subject;
use leasehold_testkit::sim::workloads::merged::Merged;
use leasehold_testkit::sim::world::Faults;

use super::scripted::{calm, calmed, run_until};
use super::{disputes, machines, seeds};

/// One seed in so many has a plan of Leasehold's own, which is harsher and far slower than the kit's.
const HARSH_ONCE_IN: u64 = 8;

fn run(seed: u64) -> Result<Findings, String> {
    let mut simulation = Simulation::new(move || Ledger::new(seed.is_multiple_of(2)))
        .updates(ledger::update)
        .groups([3, 2, 3, 4, 3][(seed % 5) as usize])
        .servers(if seed % 7 == 6 { 5 } else { 3 })
        .lasting_faults(Duration::from_secs(8))
        .seeds(seed..seed + 1)
        .shrink_runs(false);
    if seed / 2 % HARSH_ONCE_IN == 2 {
        simulation = simulation.plans(|seed| Plan { faults_for: millis(20_000), ..Plan::of_seed(seed) });
    }
    if seed % 7 % 3 == 2 && seed / 2 % HARSH_ONCE_IN != 2 {
        let harsh = [Fault::RateBeyond, Fault::StandStill, Fault::Jump, Fault::BusyDeath];
        simulation = simulation.faults(Fault::ALL.into_iter().filter(|it| !harsh.contains(it)));
    }
    simulation.harsh().run().map_err(|failure| failure.to_string())
}

#[needs::long]
#[test]
fn all_executors_apply_one_order_whatever_faults_strike_or_last() {
    let all = seeds::run(seeds::chosen(5), run);
    let mut sum = Findings::default();
    all.iter().for_each(|findings| sum.add(findings));
    let Findings { acknowledged, reads, by_programs, snapshots, snapshots_fetched, silent_ms, .. } = sum;
    println!(
        "{} runs: {acknowledged} updates, {reads} reads, {snapshots_fetched} snapshots fetched, {} changes of members, silent for {silent_ms} ms at most",
        all.len(),
        sum.faults.of(Fault::OtherMembers)
    );
    assert!(
        [acknowledged, reads, by_programs, sum.bundled, snapshots].iter().all(|&count| count > 0),
        "{sum:?}"
    );
}

/// With this seed, a server that only orders leads both groups while an executor that has not joined reads.
#[needs::long]
#[test]
fn a_read_of_an_executor_that_is_no_member_may_fail_while_no_leader_executes() {
    run(761).unwrap_or_else(|failure| panic!("{failure}"));
}

/// With this seed, a server leaves a group while a bundle of its program is in flight there.
#[needs::long]
#[test]
fn a_bundle_that_a_former_member_passes_on_is_not_refused() {
    run(968_023_089).unwrap_or_else(|failure| panic!("{failure}"));
}

/// With this seed, one group of a healthy server votes for a second under load, while it waits for a snapshot.
#[needs::long]
#[test]
fn the_shared_snapshots_of_a_lagging_group_do_not_fill_the_disk() {
    run(710_445_532).unwrap_or_else(|failure| panic!("{failure}"));
}

/// With this seed, the cluster is restored from a backup, and later a server of an earlier cluster joins it.
#[needs::long]
#[test]
fn a_leftover_server_joins_a_restored_cluster() {
    run(125_672_931).unwrap_or_else(|failure| panic!("{failure}"));
}

fn run_with_changes_of_members(seed: u64) -> Result<Findings, String> {
    let simulation = Simulation::new(move || Ledger::new(seed.is_multiple_of(2)))
        .updates(ledger::update)
        .groups(3)
        .faults([Fault::OtherMembers, Fault::Kill])
        .length(Duration::from_secs(6))
        .seeds(seed..seed + 1);
    simulation.shrink_runs(false).run().map_err(|failure| failure.to_string())
}

/// With this seed, a spare gets its values by a snapshot, and the first group's leader restarts. The spare must go on hearing that leader.
#[needs::long]
#[test]
fn a_server_that_is_no_member_goes_on_hearing_a_restarted_leader() {
    run_with_changes_of_members(710_445_412).unwrap_or_else(|failure| panic!("{failure}"));
}

#[needs::long]
#[test]
fn executors_join_and_leave_while_servers_are_killed() {
    let all = seeds::run(seeds::chosen(2), run_with_changes_of_members);
    let changes: u64 = all.iter().map(|it| it.faults.of(Fault::OtherMembers)).sum();
    println!("{} runs: {changes} changes of members", all.len());
    assert!(changes > 0 || !seeds::are_representative());
}

#[needs::long]
#[test]
fn a_dispute_outlasts_crashes_until_the_third_executor_decides() {
    seeds::run(seeds::chosen(3), |seed| {
        let subject = machines::subject(seed);
        let mut world = Merged::world(&disputes::plan(seed), 2, Faults::default(), &subject, None);
        let merged = world.workload_as_mut::<Merged>();
        (merged.first_executor, merged.slow) = (0, None);
        disputes::run(world, &subject.mistake)
    });
}

#[test]
fn a_miscounting_executor_halts_and_nobody_restores_its_state() {
    seeds::run(seeds::chosen(2), |seed| {
        let subject = Rc::new(Subject {
            updates: Some(Box::new(ledger::update)),
            ..Subject::new(|| Ledger::new(false))
        });
        let plan = Plan {
            servers: if seed % 4 == 3 { 5 } else { 3 },
            spares: 0,
            phase2_quorum: None,
            clients: 3,
            clients_think: millis(200),
            reads_percent: 20,
            snapshot_slots: 7,
            keys: false,
            loss_percent: 5,
            faults_for: millis(1_000),
            ..Plan::of_seed(seed)
        };
        let mut world = calmed(Merged::world(&plan, 3, Faults::default(), &subject, None));
        let bug = world.workload_as_mut::<Merged>().plant_bug();
        while !bug.is_found.get() {
            assert!(world.now < millis(20_000).0, "nobody has halted");
            world.advance(true, true)?;
        }
        // All start from the latest shared snapshot, the wrong one too.
        (0..plan.servers.into()).for_each(|server| world.end(server, Fault::Kill, millis(100)));
        world.run()
    });
}

/// The other copy of the dispute is gone, and no copy reaches the end of its range.
#[needs::long]
#[test]
fn the_program_of_a_disputed_executor_gets_its_answers_from_the_others() {
    let subject =
        Rc::new(Subject { updates: Some(Box::new(ledger::update)), ..Subject::new(|| Ledger::new(false)) });
    let plan = Plan { clients: 1, faults_for: millis(1_000), ..calm(0).plan };
    let mut world = calmed(Merged::world(&plan, 3, Faults::default(), &subject, None));
    let merged = world.workload_as_mut::<Merged>();
    (merged.first_executor, merged.slow) = (0, None);
    run_until(&mut world, 1_000);
    world.end(0, Fault::Kill, millis(100));
    let trust = "[merged]\ndatabase = \"own\"\nwrong_up_to = 0\nversion = 0\nversion_since = 0\n\
                 dispute = { with = 128, agreed = 0, range = { from = 0, to = 1000000 } }\n";
    world.servers[0].hardware.borrow_mut().trust = Some(trust.into());
    run_until(&mut world, 8_000);
    world.run().unwrap_or_else(|failure| panic!("{failure}"));
    assert!(world.servers[0].hardware.borrow().trust.as_ref().unwrap().contains("dispute"));
}

#[needs::long]
#[test]
fn executors_go_on_when_two_leaders_are_connected_only_through_a_server_that_orders() {
    let subject =
        Rc::new(Subject { updates: Some(Box::new(ledger::update)), ..Subject::new(|| Ledger::new(true)) });
    let mut worlds = (0..).map(|seed| {
        let plan = Plan {
            servers: 3,
            spares: 0,
            phase2_quorum: None,
            clients: 3,
            loss_percent: 0,
            clients_think: millis(100),
            reads_percent: 40,
            ..Plan::of_seed(seed)
        };
        calmed(Merged::world(&plan, 3, Faults::default(), &subject, None))
    });
    let mut world = worlds.find(|world| world.workload_as::<Merged>().first_executor == 1).unwrap();
    // By then each server leads a group.
    while world.now < millis(8_000).0 {
        world.advance(true, true).unwrap();
    }
    let (one, other, before) = (world.addresses[1], world.addresses[2], world.findings.acknowledged);
    for link in [(one, other), (other, one)] {
        world.links.cut(link, i64::MAX, Fault::Bridge);
    }
    while world.now < millis(18_000).0 {
        world.advance(true, true).unwrap();
    }
    assert!(world.findings.acknowledged > before + 10);
}
