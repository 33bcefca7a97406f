//! Several reads wait at once, and the observer keeps track of each. Only lease reads rest on clocks.

use model::scope::{self, Reductions, Scope};
use model::search::{self, Method, Progress, Request};
use model::state::State;
use model::step::Input;
use model::system::{Action, System};
use model::variants::Variant;
use spec::{ServerId, Slot};

use crate::probes::scope;

const LEADER: ServerId = ServerId(0);

fn give(system: &System, state: &State, input: Input) -> State {
    let action = Action::At(LEADER, input);
    assert!(system.actions(state).contains(&action), "{input:?} is not enabled");
    system.next_state(state, action).unwrap()
}

/// Delivers the messages that are about this until none changes anything.
fn deliver(system: &System, mut state: State, about: &[&str]) -> State {
    loop {
        let mut messages = system.in_flight(&state).into_iter();
        let next = messages.find_map(|sent| {
            about.iter().find(|kind| format!("{:?}", sent.message).starts_with(**kind))?;
            system.next_state(&state, Action::At(sent.to, Input::Deliver(sent))).filter(|next| *next != state)
        });
        let Some(next) = next else { return state };
        state = next;
    }
}

#[test]
fn each_read_must_see_what_was_visible_when_it_began() {
    let system = System::new(&scope("reads=2; rounds=2; crashes=1"), Variant::Correct, Reductions::OFF);
    let waiting = |state: &State| state.ghost.waiting_reads.clone().into_iter().collect::<Vec<_>>();
    let state = give(&system, &system.initial_state(), Input::Read);
    let state = deliver(&system, give(&system, &state, Input::Submit(0)), &["Propose", "Accept"]);
    let state = give(&system, &state, Input::Read);
    assert_eq!(waiting(&state), [((LEADER, 0), Slot::NONE), ((LEADER, 1), Slot(2))]);
    assert_eq!(state.ghost.reading, Some((LEADER, Slot::NONE)));

    let first = deliver(&system, state, &["Renew { view: 1.0, round: 1", "Grant"]);
    assert_eq!(waiting(&first), [((LEADER, 1), Slot(2))], "the round began before the second read");
    for end in [deliver(&system, first, &["Renew", "Grant"]), give(&system, &state, Input::Crash(0))] {
        assert_eq!((waiting(&end), end.ghost.reading, end.ghost.broken), (vec![], None, 0));
    }
}

#[test]
fn whatever_the_clocks_do_a_read_is_stale_only_with_lease_reads() {
    let violated = |lease_reads| {
        let scope = Scope { lease_reads, ..scope::named("any-clocks").unwrap().clone() };
        let outcome = search::run(
            Method::default(),
            &Request::new(vec![scope], Variant::Correct, 1),
            &Progress::new(1),
        )
        .remove(0);
        assert!(outcome.tests("agreement") && outcome.tests("reads") && !outcome.tests("lease exclusivity"));
        assert!(lease_reads || (outcome.complete() && outcome.all_reached()));
        outcome.verdicts.iter().filter(|it| !it.holds()).map(|it| it.name).collect::<Vec<_>>()
    };
    assert_eq!([false, true].map(violated), [vec![], vec!["reads"]]);
}
