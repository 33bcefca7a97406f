//! Describes a server's state in sentences for beginners.

use spec::{LocalTime, Replica, Role, Rules, ServerSet, Slot, Span, View};

use crate::scope::{Scope, Value};
use crate::state::{Choice, NOW, Node, State, letter, members};
use crate::system::System;
pub use crate::tell::phrases::granted;
use crate::tell::words::{self, the_servers};
use crate::variants::rules::Watched;

/// Of a sampled server's chosen slots, so many of the latest are listed.
const CHOSEN_LISTED: u64 = 2;

/// A whole state: each server, the chosen values and the network.
pub(crate) fn state(system: &System, state: &State) -> String {
    let mut text = String::new();
    for (server, node) in system.servers().zip(state.servers()) {
        text += &format!("server {server}: {}.\n", card(&system.scope, node).join(". "));
    }
    let listed = |all: Vec<String>| if all.is_empty() { "nothing".into() } else { all.join("; ") };
    let chosen = state.ghost.chosen.iter().map(|(slot, value)| format!("{value:?} in slot {slot}"));
    let sent = system.in_flight(state).into_iter().map(|it| format!("{} to {}", words::envelope(&it), it.to));
    text + &format!("chosen: {}.\nin flight: {}.", listed(chosen.collect()), listed(sent.collect()))
}

/// A server of a sampled run, whose log may be long.
pub(crate) fn sampled(replica: &Replica<Value, Watched>, now: LocalTime) -> String {
    let (committed, voters) = (replica.history().committed(), replica.epoch().membership.voters);
    let mut said = vec![role(replica), format!("Takes {} for the voters", the_servers(voters.iter()))];
    said.extend(lease(replica, now, replica.lease_remaining(now)));
    said.extend(trouble(replica));
    said.push(format!("Has committed the log up to slot {committed}"));
    said.extend(slots(replica, Slot(committed.0.saturating_sub(CHOSEN_LISTED))));
    said.join(". ") + "."
}

/// Like [`sentences`], with the members as this server knows them if the scope changes them.
pub fn card(scope: &Scope, node: &Node) -> Vec<String> {
    let mut said = sentences(node);
    if scope.changes().next().is_some() {
        let voters = node.replica.epoch().membership.voters;
        let itself = if voters.contains(node.replica.config().me) { "" } else { "; it has no vote itself" };
        said.insert(1, format!("Voters, as far as it knows: {}{itself}", the_servers(voters.iter())));
    }
    said
}

/// Describes a server, most important facts first.
pub fn sentences(node: &Node) -> Vec<String> {
    let mut said = vec![role(&node.replica)];
    said.extend(lease(&node.replica, NOW, words::lease_remaining(node)));
    said.extend(node.readable.map(|_| "May answer reads alone".into()));
    said.extend(trouble(&node.replica));
    said.extend(slots(&node.replica, Slot::NONE));
    if !node.applied.is_empty() {
        let applied: Vec<_> = node.applied.iter().map(|&(_, value)| letter(value).to_string()).collect();
        said.push(format!("Has applied {}", applied.join(", then ")));
    }
    if !node.unwritten.is_empty() {
        let records: Vec<_> = node.unwritten.iter().map(words::record_words).collect();
        said.push(format!("Not on its disk yet: {}", records.join("; ")));
    }
    if !node.held.is_empty() {
        let held = node.held.iter().map(|held| format!("{} to {}", words::message(&held.message), held.to));
        said.push(format!("Sends once that is on disk: {}", held.collect::<Vec<_>>().join("; ")));
    }
    said
}

fn role<R>(replica: &Replica<Value, R>) -> String {
    let (me, promised) = (replica.config().me, replica.durable().promised);
    match replica.role() {
        Role::Leading(leading) => format!("Leads view {}", leading.view),
        Role::Preparing(preparing) => {
            let by = the_servers(preparing.promises.keys().copied());
            format!("Stands for leader of view {}; promised by {by}", preparing.view)
        }
        Role::Follower if promised == View::NONE => "Has promised nothing yet".into(),
        Role::Follower if promised.leader == me => format!("Led or stood for view {promised}, and left it"),
        Role::Follower => format!("Has promised view {promised} to server {}", promised.leader),
    }
}

fn lease<R>(replica: &Replica<Value, R>, now: LocalTime, remaining: Option<Span>) -> Vec<String> {
    let mut said = Vec::new();
    if let Some(rest) = remaining {
        said.push(format!("Holds the lease {}", words::remaining(rest)));
    } else if let Role::Leading(leading) = replica.role()
        && let Some(round) = leading.lease.rounds.back()
    {
        let by = the_servers(members(round.grants));
        said.push(if replica.config().lease_term == Span::ZERO {
            format!("Has asked the others to confirm its view (#{}); confirmed by {by}", round.number)
        } else {
            format!("Has asked for the lease (#{}); granted by {by}", round.number)
        });
    }
    if let Some(grant) = replica.grant().filter(|it| now < it.until && it.view.leader != replica.config().me)
    {
        let (to, rest) = (grant.view.leader, words::remaining(grant.until - now));
        // Round 0 is the grant that a restart assumes.
        let how =
            if grant.round == 0 { "Assumes since its restart that it has granted" } else { "Has granted" };
        said.push(format!("{how} server {to} a lease; the grant runs {rest}"));
    }
    said
}

fn trouble(replica: &Replica<Value, impl Rules>) -> Vec<String> {
    let mut said = Vec::new();
    if replica.recovering().is_some() {
        said.push("Has lost its disk, and takes no part until it has recovered".into());
    }
    if replica.repairing().is_some() {
        said.push("Its disk is damaged, and it takes no part until it is repaired".into());
    }
    if replica.doubted() != ServerSet::EMPTY {
        said.push(format!("Doubts the clocks of {}", the_servers(members(replica.doubted()))));
    }
    said
}

/// Describes a server's slots above this one, except the chosen ones that open client sessions.
fn slots<R>(replica: &Replica<Value, R>, above: Slot) -> Vec<String> {
    let history = replica.history();
    let mut said = Vec::new();
    if history.base() > Slot::NONE {
        said.push(format!("Has a snapshot up to slot {}", history.base()));
    }
    for (slot, entry) in history.above(above) {
        let choice = Choice::from(&entry.command);
        match (choice, entry.committed) {
            (Choice::Open(_), true) => {}
            (_, true) => said.push(format!("Slot {slot}: {choice:?}, chosen")),
            (_, false) => said.push(format!("Slot {slot}: {choice:?}, voted for in view {}", entry.view)),
        }
    }
    said
}
