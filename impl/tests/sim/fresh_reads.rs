//! Programs that read the state that they share with their machines. Every simulation of a user's machine checks such reads under a
//! lease. Here the programs also ask their servers, and a server is often descheduled just after an effect.

use std::rc::Rc;

use leasehold::sim::{Fault, Plan};
use leasehold_engine::support::clock::millis;
use leasehold_engine::support::rng::Rng;
use leasehold_node::config::LEASE_MS_DEFAULT;
use leasehold_testkit::sim::with_bad_clocks;
use leasehold_testkit::sim::workloads::machine::traffic::Traffic;
use leasehold_testkit::sim::workloads::merged::Merged;
use leasehold_testkit::sim::world::{Faults, World};

use super::{disputes, machines, seeds};

fn with_readers(mut world: World) -> World {
    world.fresh_reads.asks = Some(Rng::seeded(world.plan.seed.rotate_left(28)));
    world.servers.iter().for_each(|it| it.hardware.borrow_mut().is_preempted = true);
    world
}

/// Each run has hand-overs, and about half of the other faults.
fn plan(seed: u64) -> Plan {
    let (mut rng, usual) = (Rng::seeded(!seed), Plan::of_seed(seed));
    let others = with_bad_clocks().into_iter().chain([Fault::OtherMembers; 2]).filter(|_| rng.percent(50));
    Plan {
        servers: 3,
        spares: 2,
        phase2_quorum: None,
        clients: 3,
        clients_think: millis(100),
        lease_ms: LEASE_MS_DEFAULT,
        lease_reads: true,
        election_ms: LEASE_MS_DEFAULT,
        loss_percent: usual.loss_percent.min(2),
        strikes: others.chain([Fault::Duel]).collect(),
        fault_every: millis(1_000),
        faults_last: millis(2_000),
        faults_for: millis(12_000),
        keys: false,
        ..usual
    }
}

/// Returns how many reads there were under a lease, and how many after a question to the server.
fn run(seed: u64, groups: u16) -> Result<[u64; 2], String> {
    run_plan(&plan(seed), groups)
}

/// Like [`run`]. A seed that draws no lease reads also runs without them, and then every read must ask its server.
fn run_both(seed: u64, groups: u16) -> Result<[u64; 2], String> {
    if !Plan::of_seed(seed).lease_reads {
        let [at_once, _] = run_plan(&Plan { lease_reads: false, ..plan(seed) }, groups)?;
        assert_eq!(at_once, 0, "seed {seed}: a read under a lease, although lease reads are off");
    }
    run(seed, groups)
}

fn run_plan(plan: &Plan, groups: u16) -> Result<[u64; 2], String> {
    let seed = plan.seed;
    let mut subject = machines::subject(seed);
    Rc::get_mut(&mut subject).unwrap().is_burdened = seed.is_multiple_of(2);
    let mut world = with_readers(match groups {
        1 => Traffic::world(plan, Faults::default(), &subject, None),
        _ => Merged::world(&Plan { spares: 0, ..plan.clone() }, groups, Faults::default(), &subject, None),
    });
    world.run()?;
    Ok([world.fresh_reads.at_once, world.fresh_reads.after_asking])
}

#[needs::long]
#[test]
fn fresh_reads_are_linearizable_between_any_two_effects() {
    let counts = seeds::run(seeds::chosen(10), |seed| run_both(seed, 1));
    seeds::assert_nearly_all(&counts, |&[at_once, after_asking]| at_once > 0 && after_asking > 0);
}

#[needs::long]
#[test]
fn fresh_reads_behind_several_leaders_ask_their_servers() {
    let counts = seeds::run(seeds::chosen(3), |seed| {
        run_both(seed, 3).inspect(|&[at_once, _]| assert_eq!(at_once, 0, "a read under one group's lease"))
    });
    seeds::assert_nearly_all(&counts, |&[_, after_asking]| after_asking > 0);
}

/// In both runs one executor waits for a shared snapshot, and a server fails. The third server is in a slow call, or only orders.
#[needs::long]
#[test]
fn an_executor_without_a_state_is_not_expected_to_answer() {
    for seed in [177_200_842, 644_132_126] {
        run(seed, 3).unwrap_or_else(|report| panic!("{report}"));
    }
}

/// In this run a server that needs a snapshot is elected, and the only other working voter has that snapshot.
#[needs::long]
#[test]
fn a_leader_that_needs_a_snapshot_hands_over_to_a_voter_that_needs_its_vote() {
    run(291_332_884, 1).unwrap_or_else(|report| panic!("{report}"));
}

/// In this run the members are to change while a voter that they need is fetching a large snapshot.
#[needs::long]
#[test]
fn no_change_of_members_leaves_a_majority_that_waits_for_a_snapshot() {
    run(308_039_674, 1).unwrap_or_else(|report| panic!("{report}"));
}

/// In this run a follower promises late, to a leader that then pauses and goes mute, and so never acknowledges the promise.
#[needs::long]
#[test]
fn a_promise_that_its_leader_no_longer_needs_holds_up_no_election() {
    run(935_816_404, 1).unwrap_or_else(|report| panic!("{report}"));
}

/// In this run a leader's clock stands still, and is set right during a sync that hangs for seconds.
#[needs::long]
#[test]
fn a_clock_counts_as_wrong_until_its_correction_takes_effect() {
    run(148_574_280, 3).unwrap_or_else(|report| panic!("{report}"));
}

/// In this run a fresh read waits behind an earlier read at a slow executor, and begins when all else has come to rest.
#[needs::long]
#[test]
fn a_run_goes_on_until_its_last_fresh_read_is_answered() {
    run(467_648_616, 3).unwrap_or_else(|report| panic!("{report}"));
}

#[needs::long]
#[test]
fn fresh_reads_show_no_disputed_copy() {
    seeds::run(seeds::chosen(4), |seed| {
        let (subject, plan) = (
            machines::subject(seed),
            Plan { lease_ms: LEASE_MS_DEFAULT, lease_reads: true, ..disputes::plan(seed) },
        );
        disputes::run(
            with_readers(Traffic::world(&plan, Faults::default(), &subject, None)),
            &subject.mistake,
        )
    });
}
