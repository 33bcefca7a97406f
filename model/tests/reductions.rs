//! The reductions change no verdict: the same server states are reachable with and without them.

use std::collections::HashSet;

use model::scope::{OutOfBound, Reductions, SHORT_CLOCKS, Scope};
use model::state::intern::content_hash;
use model::state::{NodeRef, State};
use model::step::Input;
use model::system::{Action, System};
use model::variants::Variant;
use spec::ServerId;

/// The servers of a state, by content: interned references differ between systems. Messages waiting for a disk count as in
/// flight, so they are omitted too.
type Servers = Vec<u64>;

fn servers<'a>(states: impl Iterator<Item = &'a State>) -> HashSet<Servers> {
    let mut known = Vec::new();
    let mut content = |node: &NodeRef| {
        let disk = (&node.durable, &node.unwritten, &node.snapshots, node.compactions);
        known.resize(known.len().max(node.0.index + 1), None);
        *known[node.0.index].get_or_insert_with(|| content_hash(&(&node.replica, disk, &node.applied)))
    };
    states.map(|state| state.nodes.iter().map(&mut content).collect()).collect()
}

/// Every reachable state of a scope.
fn reachable(scope: &Scope, reductions: Reductions) -> (System, Vec<State>) {
    let system = System::new(scope, Variant::Correct, reductions);
    let reached = model::search::reachable(&system, &mut |_, _, _| {});
    (system, reached)
}

fn reachable_servers(scope: &Scope, reductions: Reductions) -> HashSet<Servers> {
    servers(reachable(scope, reductions).1.iter())
}

/// Small scopes of every kind.
fn small_scopes() -> [Scope; 7] {
    let base = Scope { slots: 1, updates: 1, views: 2, ..Scope::custom() };
    [
        base.clone(),
        Scope { servers: 2, crashes: 1, updates: 2, ..base.clone() },
        Scope {
            updates: 0,
            slots: 0,
            rounds: 1,
            crashes: 1,
            servers: 2,
            lease: Some(SHORT_CLOCKS),
            ..base.clone()
        },
        Scope { servers: 2, crashes: 1, flush: true, ..base.clone() },
        Scope { servers: 2, crashes: 1, compactions: 1, ..base.clone() },
        Scope {
            updates: 0,
            slots: 0,
            rounds: 2,
            servers: 2,
            lease: Some(SHORT_CLOCKS),
            out_of_bound: Some(OutOfBound { server: ServerId(1), doubts: 2 }),
            ..base.clone()
        },
        Scope { servers: 2, founders: Some(1), change: Some((0, 1)), slots: 2, ..base },
    ]
}

#[needs::long]
#[test]
fn without_dead_messages_the_servers_become_exactly_the_same() {
    for scope in small_scopes() {
        let with = reachable_servers(&scope, Reductions::ON);
        let without = reachable_servers(&scope, Reductions { drop_dead: false, ..Reductions::ON });
        assert_eq!(with.len(), without.len(), "{}", scope.bounds());
        assert_eq!(with, without, "{}", scope.bounds());
    }
}

/// Whether no message of a server to itself would change anything.
fn settled(system: &System, state: &State) -> bool {
    let own = system.in_flight(state).into_iter().filter(|message| message.from == message.to);
    own.into_iter().all(|message| {
        let next = system.next_state(state, Action::At(message.to, Input::Deliver(message)));
        next.is_none_or(|next| next.nodes == state.nodes)
    })
}

#[needs::long]
#[test]
fn what_own_messages_handled_at_once_can_reach_the_network_can_too() {
    for scope in small_scopes().into_iter().filter(|scope| !scope.flush) {
        let at_once = reachable_servers(&scope, Reductions::ON);
        let (system, states) = reachable(&scope, Reductions { own_at_once: false, ..Reductions::ON });
        let all = servers(states.iter());
        assert!(at_once.is_subset(&all), "{}: a state that the network cannot make", scope.bounds());
        // The omitted states need a lost or delayed message from a server to itself; callers deliver those at once.
        let settled = servers(states.iter().filter(|state| settled(&system, state)));
        assert!(at_once.len() < settled.len(), "{}: the reduction reduces nothing", scope.bounds());
    }
}

#[test]
fn runs_with_servers_in_order_are_among_all_runs() {
    // With membership changes, servers have distinct roles and are not symmetric.
    let are_alike = |scope: &Scope| scope.is_refined() && scope.changes().next().is_none();
    for scope in small_scopes().into_iter().filter(are_alike) {
        let ordered = reachable_servers(&scope, Reductions::ON);
        let all = reachable_servers(&scope, Reductions { symmetric: false, ..Reductions::ON });
        assert!(ordered.is_subset(&all), "{}", scope.bounds());
        assert!(ordered.len() < all.len(), "{}: the reduction reduces nothing", scope.bounds());
    }
}
