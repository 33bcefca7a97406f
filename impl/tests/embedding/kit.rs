//! The test kit finds the mistakes that users make in their state machines, and blames no correct one. `--nocapture` shows the
//! reports. `SEEDS=200` runs the correct machines from more seeds.

mod planted;

use std::time::Duration;

use leasehold::StateMachine;
use leasehold::sim::{Cause, Failure, Fault, Findings, Plan, Simulation};
use leasehold_engine::support::clock::millis;
use planted::{Generations, Jobs, Members, Registry, Shares, Stamp, Tickets, Timer, Uses, simulation};

#[track_caller]
fn fails<M: StateMachine + 'static>(simulation: Simulation<M>, cause: Cause, words: &[&str]) -> Failure {
    let failure = simulation.run().expect_err("the mistake is found");
    println!("{failure}\n");
    assert_eq!(failure.cause, cause, "{failure}");
    for words in words {
        assert!(failure.to_string().contains(words), "'{words}' is not in: {failure}");
    }
    failure
}

fn passes<M: StateMachine + Default + 'static>() -> Findings {
    let findings = simulation::<M>().seeds(crate::sim::seeds::chosen(2)).check();
    assert!(
        findings.acknowledged > 0 && findings.reads > 0 && findings.faults.kinds().count() > 5,
        "{findings:?}"
    );
    findings
}

#[test]
fn iteration_over_a_hash_map_is_found() {
    let words = ["results differ", "HashMap", "at slot", "server", "not deterministic"];
    assert_eq!(fails(simulation::<Jobs<true>>(), Cause::IterationOrder, &words).updates, 3);
}

#[test]
fn the_wall_clock_is_found() {
    assert_eq!(fails(simulation::<Stamp<true>>(), Cause::Clock, &["differ", "SystemTime"]).updates, 1);
}

#[needs::long]
#[test]
fn a_wall_clock_of_seconds_is_found() {
    // The first tick ends the run, however fast the machine is.
    let simulation = simulation::<Stamp<true, 1_000_000_000>>().seeds(0..1_000);
    assert_eq!(fails(simulation, Cause::Clock, &["differ"]).updates, 1);
}

#[test]
fn a_field_that_is_missing_from_the_snapshot_is_found() {
    let repeats = "LEASEHOLD_SEED=0 cargo test -p leasehold -- --exact \
        embedding::kit::a_field_that_is_missing_from_the_snapshot_is_found --include-ignored";
    let words = ["results differ", "B restarts", "missing from the snapshot", repeats];
    assert_eq!(fails(simulation::<Tickets<true>>(), Cause::IncompleteSnapshot, &words).updates, 2);
}

#[needs::long]
#[test]
fn a_restore_that_merges_is_found() {
    let words = ["over its own state", "merges"];
    assert!(fails(simulation::<Members<true>>(), Cause::RestoreKeepsState, &words).updates <= 2);
    assert_eq!(fails(simulation::<Registry<true>>(), Cause::RestoreKeepsState, &words).updates, 1);
}

#[test]
fn a_query_that_writes_is_found() {
    assert!(fails(simulation::<Uses<true>>(), Cause::QueryWrites, &["only B answers", "Cell"]).updates <= 1);
}

#[test]
fn a_panic_is_found_with_its_update_and_its_line() {
    let words = ["`apply` of server", "planted.rs:", "divide by zero", "\\x00\" in slot"];
    assert_eq!(fails(simulation::<Shares<true>>(), Cause::Panic, &words).updates, 1);
}

#[needs::long]
#[test]
fn malformed_updates_are_tried_unless_that_is_switched_off() {
    let trusting = simulation::<Shares<false, true>>;
    assert_eq!(fails(trusting(), Cause::Panic, &["index out of bounds"]).updates, 1);
    trusting().malformed(false).seeds(0..1).check();
}

#[test]
fn the_trials_need_no_fault_and_no_second_server() {
    fn alone<M: StateMachine + Default + 'static>(cause: Cause) {
        let simulation = simulation::<M>().servers(1).faults([]).length(Duration::from_secs(1));
        fails(simulation.seeds(0..1), cause, &[]);
    }
    alone::<Jobs<true>>(Cause::IterationOrder);
    alone::<Tickets<true>>(Cause::IncompleteSnapshot);
    alone::<Members<true>>(Cause::RestoreKeepsState);
    alone::<Members<false, true>>(Cause::FrozenView);
    alone::<Uses<true>>(Cause::QueryWrites);
    alone::<Timer<true>>(Cause::LocalTime);
}

#[test]
fn an_invariant_is_broken_with_the_fewest_updates() {
    let simulation = simulation::<Tickets<false>>().invariant("at most four are sold", |it| it.next <= 4);
    assert_eq!(fails(simulation, Cause::Invariant, &["\"at most four are sold\""]).updates, 5);
}

#[test]
fn what_only_the_cluster_shows_is_shrunk_there() {
    let simulation = simulation::<Generations>().length(Duration::from_secs(4));
    fails(simulation, Cause::Unexplained, &["faults injected: 0", "kinds of fault: []"]);
}

#[test]
fn a_fault_of_the_cluster_is_not_blamed_on_the_machine() {
    // Leases do not survive clocks that stand still, and this plan does not excuse that.
    let plan = |seed| Plan {
        servers: 3,
        spares: 0,
        phase2_quorum: None,
        clients: 2,
        keys: false,
        lease_ms: 200,
        lease_reads: true,
        clients_think: millis(400),
        strikes: vec![Fault::StandStill, Fault::Symmetric],
        fault_every: millis(300),
        faults_last: millis(4_000),
        faults_for: millis(10_000),
        excuses_clocks: false,
        ..Plan::of_seed(seed)
    };
    let simulation = || simulation::<Tickets<false>>().plans(plan);
    let words = ["not of your machine", "StandStill", "what happened last"];
    let whole = fails(simulation().seeds(17..200).shrink_runs(false), Cause::Leasehold, &words);
    let seed = whole.seed.unwrap();
    let shrunk = fails(simulation().seeds(seed..seed + 1), Cause::Leasehold, &words);
    assert!(shrunk.updates < whole.updates, "{shrunk}");
}

#[test]
fn settings_that_cannot_work_are_refused() {
    let good = simulation::<Tickets<false>>;
    fails(Simulation::new(Tickets::<false>::default), Cause::Setup, &["call `updates`"]);
    fails(good().servers(0), Cause::Setup, &["0 servers"]);
    fails(good().seeds(3..3), Cause::Setup, &["at least one"]);
    fails(good().length(Duration::MAX), Cause::Setup, &["length"]);
    fails(good().plans(|seed| Plan::of_seed(seed).with_shards()), Cause::Setup, &["shards"]);
    fails(good().updates(|_| vec![0_u8; 1 << 20]), Cause::Setup, &["draw at most"]);
    fails(
        good().queries(|_| -> Vec<u8> { panic!("no dice") }),
        Cause::Setup,
        &["generator of queries", "no dice"],
    );
}

#[needs::long]
#[test]
fn a_simulation_follows_from_its_settings() {
    let run = |seed| {
        let simulation = simulation::<Members<false>>().servers(5).faults([Fault::Kill, Fault::OtherMembers]);
        simulation.length(Duration::from_secs(5)).seeds(seed..seed + 1).check()
    };
    let findings = run(1);
    assert_eq!(findings, run(1));
    assert_ne!(findings.trace, run(2).trace);
    assert!(findings.faults.of(Fault::Kill) > 0 && findings.faults.of(Fault::Loss) == 0, "{findings:?}");
}

#[needs::long]
#[test]
fn correct_machines_without_snapshots_pass() {
    for findings in [passes::<Jobs<false>>(), passes::<Uses<false>>(), passes::<Shares<false>>()] {
        assert_eq!(findings.snapshots, 0);
    }
}

#[needs::long]
#[test]
fn correct_machines_with_snapshots_pass() {
    for findings in [passes::<Stamp<false>>(), passes::<Tickets<false>>(), passes::<Members<false>>()] {
        assert!(findings.snapshots > 0 && findings.snapshots_fetched > 0, "{findings:?}");
    }
}

#[needs::long]
#[test]
fn correct_machines_that_only_grow_or_know_the_time_pass() {
    passes::<Registry<false>>();
    passes::<Timer<false>>();
}
