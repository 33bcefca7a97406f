//! Each probe for a limit or a feature is reached in a small scope, and not in one that lacks what it is about.

use std::collections::{HashSet, VecDeque};

use model::properties::probes::{self, FEATURES, LIMITS, PROBES, Witness};
use model::scope::{Reductions, Scope};
use model::state::intern::Interner;
use model::state::{Envelope, State};
use model::step::{Input, Stepper};
use model::system::System;
use model::system::memory::Memory;
use model::variants::Variant;
use serde_json::{Map, Value};
use spec::{Command, Message, ServerId, Slot};

/// Each probe, and how a scope that reaches it differs from [`PLAIN`].
const REACHED_IN: &[(&str, &str)] = &[
    ("a second slot is applied", "slots=2; updates=2"),
    ("a server meets a third view", "servers=3; slots=0; updates=0; views=3"),
    (
        "a grant runs down on a fast clock",
        "slots=0; updates=0; rounds=1; lease={lease_term=4, grant_term=6, slow=2, fast=3}",
    ),
    ("a restarted server takes part", "crashes=1; views=2"),
    ("a change of the members takes effect", "change=[1,1]; updates=0"),
    ("three of five servers make a quorum", "servers=5"),
    ("a promise is put together from parts", "slots=2; updates=2; views=2; part_votes=1"),
    ("a read is served without a lease", "reads=1; rounds=1"),
    ("a server stands after a quorum of pre-votes", "begun=false; pre_votes=true"),
    ("a request waits for the window", "updates=2; limits.window=1"),
    ("a request waits for bytes of the window", "updates=2; limits.window_values=1"),
    ("a request that waited is proposed", "slots=2; updates=2; limits.window=1"),
    (
        "a forwarded request finds the queue full",
        "servers=3; updates=3; forward=true; limits={window=1, waiting_max=1}",
    ),
    ("a client is told that the server is busy", "updates=2; limits.waiting_max=1"),
    ("a read finds the queue full", "reads=2; rounds=1; limits.waiting_max=1"),
    ("an update of an evicted session is refused", "updates=2; sessions_max=1"),
    ("a new leader holds proposals back", "servers=3; slots=2; updates=2; views=2; limits.window_values=1"),
    (
        "a proposal that was held back is sent",
        "servers=3; slots=2; updates=2; views=2; limits.window_values=1",
    ),
    ("a proposal is too many slots ahead", "servers=3; slots=2; updates=2; limits.slots_ahead_max=1"),
    ("a proposal is too many bytes ahead", "servers=3; slots=4; updates=4; limits.window_values=1"),
    ("a promise has no room for a chosen value", "slots=2; updates=2; views=2; catch_up_max=1"),
    (
        "a candidate asks for the rest of a promise",
        "slots=2; updates=2; views=2; part_votes=1; limits.window_values=1",
    ),
    ("a promise is sent in three parts", "slots=3; updates=3; views=2; part_votes=1"),
    ("the middle part of a promise arrives first", "slots=3; updates=3; views=2; part_votes=1"),
    ("chosen values are sent in parts", "servers=3; slots=2; updates=2; rounds=1; catch_up_max=1"),
    (
        "an answer has no room for a chosen value",
        "servers=3; slots=2; updates=2; rounds=1; limits.list_values=1",
    ),
    ("a server that lost its disk is told in pieces", "slots=0; updates=2; wipes=1; limits.list_values=1"),
    ("a lease request is given up for a newer one", "slots=0; updates=0; rounds=5"),
    ("a leader that no quorum answers resigns", "slots=0; updates=0; rounds=5"),
    ("a stalled leader prepares a higher view", "rounds=7; views=2; views_each=2; candidates=1"),
    ("a stalled leader that is not heard resigns", "rounds=7"),
    ("a leader that stalls again resigns", "rounds=7; views=2; views_each=2; candidates=1"),
    ("a server stops asking for chosen values", "slots=0; updates=0; limits.backoff=true"),
    ("a server that lost its disk waits its longest", "slots=0; updates=0; wipes=1; limits.backoff=true"),
    ("two reads wait at one server", "reads=2; rounds=1"),
    ("a read is served and a later one waits", "reads=2; rounds=2"),
    ("a crash takes a waiting read with it", "reads=1; rounds=1; crashes=1"),
    ("a second snapshot replaces the first", "slots=2; updates=2; compactions=2"),
    ("a server crashes a second time", "crashes=2; views=2; views_each=2"),
    ("a server loses a second disk", "slots=0; updates=0; wipes=2"),
    ("a server leads a second view", "slots=0; updates=0; views=2; views_each=2; resigns=1"),
    (
        "the members change a second time",
        "slots=2; updates=0; views=2; views_each=2; change=[0,0]; other_change=[0,1]",
    ),
    ("a bundle is applied", "updates=2; limits={bundles=true, distinct_updates=true}"),
    ("an update follows a bundle", "slots=2; updates=3; limits={bundles=true, distinct_updates=true}"),
];

/// Two servers, one of which leads from the beginning, and one update.
const PLAIN: &str = "servers=2; slots=1; views=1; updates=1; begun=true";

/// It takes 33 gaps, which is more slots than a scope may have.
pub(crate) const BEYOND_SCOPES: &str = "a server has more gaps than it asks about";

/// [`PLAIN`] with other bounds, in TOML with semicolons between the lines.
pub(crate) fn scope(bounds: &str) -> Scope {
    let mut all = serde_json::to_value(Scope::custom()).unwrap();
    for text in [PLAIN, bounds] {
        let given: Map<String, Value> = toml::from_str(&text.replace("; ", "\n")).unwrap();
        all.as_object_mut().unwrap().extend(given);
    }
    let scope: Scope = serde_json::from_value(all).unwrap();
    assert_eq!(scope.validate(), Ok(()), "{bounds}");
    scope
}

/// The probes among these that a scope does not reach.
fn missed(scope: &Scope, probes: Vec<&'static str>) -> Vec<&'static str> {
    let system =
        System::new(&Scope { probes: probes.leak(), ..scope.clone() }, Variant::Correct, Reductions::ON);
    let missed = || system.probes().into_iter().filter(|(_, reached)| !reached).map(|(name, _)| name);
    let (mut memory, mut queue) = (Memory::default(), VecDeque::from([system.initial_state()]));
    let mut seen: HashSet<State> = HashSet::new();
    while let Some(state) = queue.pop_front().filter(|_| missed().next().is_some()) {
        system.successors(&mut memory, &state, &mut |_, next| {
            queue.extend(seen.insert(*next).then_some(*next));
        });
    }
    missed().collect()
}

fn listed() -> impl Iterator<Item = &'static str> {
    FEATURES.iter().chain(LIMITS).map(|probe| probe.name)
}

#[test]
fn each_is_reached_in_its_scope() {
    assert!(listed().filter(|name| *name != BEYOND_SCOPES).eq(REACHED_IN.iter().map(|(name, _)| *name)));
    let missed: Vec<_> =
        REACHED_IN.iter().flat_map(|(name, bounds)| missed(&scope(bounds), vec![name])).collect();
    assert_eq!(missed, [""; 0]);
}

#[test]
fn none_is_reached_without_its_feature_or_limit() {
    for bounds in
        ["servers=3; views=2; updates=2", "rounds=4", "begun=false; flush=true; forward=true; views=2"]
    {
        assert_eq!(missed(&scope(bounds), listed().collect()), listed().collect::<Vec<_>>(), "{bounds}");
    }
}

#[test]
fn a_server_with_one_gap_too_many_is_noticed() {
    let shows = |gaps: u64| {
        let (scope, me, from) = (scope("updates=0; begun=false"), ServerId(1), ServerId(0));
        let (stepper, envelopes) = (Stepper::new(scope.clone(), Variant::Correct, true), Interner::default());
        let node = (1..=gaps).fold(stepper.first(me), |node, gap| {
            let message = Message::Commit { first: Slot(2 * gap), commands: vec![Command::NoOp] };
            let envelope = Envelope { from, incarnation: 0, to: me, message, snapshot: None };
            stepper.step(node, Input::Deliver(envelopes.intern(envelope))).0.node
        });
        let local = stepper.step(node, Input::CatchUp).0;
        let first = System::new(&scope, Variant::Correct, Reductions::ON).initial_state();
        let [before, after] =
            [node, local.node].map(|node| State { nodes: first.nodes.map(|_| node), ..first });
        let step =
            Witness { before: &before, after: &after, server: me, input: Input::CatchUp, local: &local };
        (PROBES.iter().find(|probe| probe.name == BEYOND_SCOPES).unwrap().witnessed)(&step)
    };
    assert_eq!([32, 33].map(shows), [false, true]);
}

#[test]
fn each_probe_has_a_name_and_a_bit_of_its_own() {
    let names: Vec<_> = PROBES.iter().map(|probe| probe.name).collect();
    assert_eq!(probes::wide_mask(&names).count_ones() as usize, names.len());
    assert_eq!(
        probes::mask(&["a server that lost its disk takes part again", "a view is established"]),
        1 | 1 << 11
    );
}

#[test]
fn limits_reach_the_handlers_and_are_left_out_of_files_unless_set() {
    let limited =
        scope("limits={window=2, window_values=2, list_values=3, slots_ahead_max=4, waiting_max=5}");
    let config = limited.config(ServerId(0));
    assert_eq!((config.window, config.window_bytes, config.list_bytes), (2, 26, 75));
    assert_eq!((config.slots_ahead_max, config.waiting_max), (4, 5));
    assert!(limited.bounds().contains("window=2 "), "{}", limited.bounds());
    assert_eq!(serde_json::to_value(scope("")).unwrap().get("limits"), None);

    let refused = |change: fn(&mut Scope)| {
        let mut scope = limited.clone();
        change(&mut scope);
        scope.validate().unwrap_err()
    };
    assert_eq!(
        refused(|it| it.limits.waiting_max = Some(0)),
        "limits waiting_max must be 1 to 64, and not 0"
    );
    assert!(refused(|it| it.limits.slots_ahead_max = Some(1)).ends_with("must be 2 to 64, and not 1"));
}
