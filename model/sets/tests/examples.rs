//! The three examples, with and without their mistakes.

#[expect(dead_code, unreachable_pub, reason = "it is a program")]
#[path = "../examples/flexible_paxos.rs"]
mod flexible_paxos;
#[expect(dead_code, unreachable_pub, reason = "it is a program")]
#[path = "../examples/quorum_register.rs"]
mod quorum_register;
#[expect(dead_code, unreachable_pub, reason = "it is a program")]
#[path = "../examples/raft_election.rs"]
mod raft_election;

use state_sets::actor::Checkable;
use state_sets::{Options, check};
use stateright::actor::ActorModel;

use crate::oracle::{assert_shows, compare, only_sets, reachable};

fn assert_both_pass<A: Checkable + Clone + Send + 'static, C: Clone + Send + Sync + 'static>(
    model: &ActorModel<A, C>,
) {
    compare(model, &reachable(model, usize::MAX).unwrap()).assert_properties();
}

#[test]
fn state_sets_and_stateright_agree_on_the_examples() {
    assert_both_pass(&flexible_paxos::model(4, 2, false));
    assert_both_pass(&raft_election::model(3, 2, false));
    assert_both_pass(&quorum_register::model(1, 2, false));
}

/// The steps of the counterexample to the first property.
fn steps_to_violation<A: Checkable, C: Sync>(model: ActorModel<A, C>) -> usize {
    let verdict = check(model, only_sets()).unwrap();
    let property = &verdict.model.properties[0];
    let run = verdict.discovery(property.name).unwrap().expect("it is violated");
    assert_shows(&verdict.model, property, run);
    assert!(!verdict.has_passed());
    run.clone().into_actions().len()
}

#[test]
fn each_mistake_has_a_short_counterexample() {
    assert!(steps_to_violation(flexible_paxos::model(4, 3, true)) <= 12);
    assert!(steps_to_violation(raft_election::model(3, 3, true)) <= 12);
    assert!(steps_to_violation(quorum_register::model(3, 2, true)) <= 14);
}

/// A lost reduction changes no verdict, only these counts.
#[test]
fn the_reductions_keep_the_examples_small() {
    let sets = [
        check(flexible_paxos::model(4, 3, false), only_sets()).unwrap().progress.sets,
        check(raft_election::model(3, 3, false), only_sets()).unwrap().progress.sets,
        check(quorum_register::model(3, 2, false), only_sets()).unwrap().progress.sets,
    ];
    assert!(sets[0] < 3_500 && sets[1] < 12_000 && sets[2] < 400, "{sets:?}");
}

#[test]
fn the_manual_shows_what_the_example_prints() {
    let report = check(flexible_paxos::model(4, 3, true), Options::default()).unwrap().to_string();
    let (verdicts, _figures) = report.rsplit_once('\n').unwrap();
    assert!(include_str!("../../../docs/state-sets.md").contains(verdicts), "{report}");
}
