//! What state sets cannot check gets no verdict.

use state_sets::actor::{History, Refusal};
use state_sets::{Options, check};
use stateright::Expectation::{Always, Eventually, Sometimes};
use stateright::actor::{ActorModel, Network};

use crate::limits::{Counter, counters};
use crate::oracle::only_sets;

fn bounded() -> ActorModel<Counter> {
    counters(Counter::Keeping)
        .within_boundary(|(), whole| whole.actor_states.iter().all(|count| **count <= 100))
}

/// Asserts the refusal, with the plain search and without it.
#[track_caller]
fn assert_refused<H: History>(model: ActorModel<Counter, (), H>, refusal: Refusal) {
    assert_eq!(check(model.clone(), Options::default()).err(), Some(refusal));
    assert_eq!(check(model, only_sets()).err(), Some(refusal));
}

#[test]
fn other_networks_and_eventually_are_refused() {
    check(bounded(), Options::default()).unwrap().assert_properties();
    assert_refused(bounded().init_network(Network::new_ordered([])), Refusal::OrderedNetwork);
    assert_refused(
        bounded().init_network(Network::new_unordered_nonduplicating([])),
        Refusal::NonDuplicatingNetwork,
    );
    assert_refused(bounded().property(Eventually, "ends", |_, _| true), Refusal::Eventually("ends"));
}

#[test]
fn a_history_is_refused_however_late_it_begins() {
    let model =
        || ActorModel::new((), 0_u32).actors([Counter::Keeping; 2]).property(Always, "anything", |_, _| true);
    assert_refused(model().record_msg_in(|(), count, _| Some(count + 1)), Refusal::History);
    assert_refused(model().record_msg_out(|(), _, sent| (*sent.msg == 90).then_some(1)), Refusal::History);
}

#[test]
fn a_property_that_reads_the_network_is_refused() {
    let absent =
        bounded().property(Always, "absent", |_, whole| whole.network.iter_all().all(|sent| *sent.msg != 90));
    assert_refused(absent, Refusal::PropertyReadsNetwork("absent"));
    let late = bounded()
        .property(Sometimes, "late", |_, whole| *whole.actor_states[0] == 98 && whole.network.len() > 0);
    assert_refused(late, Refusal::PropertyReadsNetwork("late"));
    let quiet = bounded()
        .property(Sometimes, "quiet", |_, whole| *whole.actor_states[0] == 98 && whole.network.len() == 0);
    assert_refused(quiet, Refusal::NoRun("quiet"));
    let exactly = bounded().property(Always, "not five", |_, whole| whole.network.len() != 5);
    assert_eq!(check(exactly, Options::default()).err(), Some(Refusal::PropertyReadsNetwork("not five")));
}

#[test]
fn a_boundary_that_is_not_on_single_actors_is_refused() {
    let model = || counters(Counter::Keeping);
    assert_refused(
        model().within_boundary(|(), whole| whole.network.len() < 90),
        Refusal::BoundaryReadsNetwork,
    );
    let sum = model().within_boundary(|(), whole| *whole.actor_states[0] + *whole.actor_states[1] < 20);
    assert_refused(sum, Refusal::BoundaryTiesActors);
    // Beside the other actor's first state, this boundary would end the search too early.
    let near =
        model().within_boundary(|(), whole| whole.actor_states[0].abs_diff(*whole.actor_states[1]) < 5);
    assert_refused(near, Refusal::BoundaryTiesActors);
    assert_refused(model().within_boundary(|(), _| false), Refusal::StartOutsideBoundary);
}
