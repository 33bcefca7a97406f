//! Describes a server's state in sentences for beginners.

use spec::{Role, ServerSet, Span, View};

use crate::scope::Scope;
use crate::state::{Choice, NOW, Node, letter, members};
pub use crate::tell::phrases::granted;
use crate::tell::words::{self, the_servers};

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
    let mut said = vec![role(node)];
    said.extend(lease(node));
    said.extend(trouble(node));
    said.extend(slots(node));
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

fn role(node: &Node) -> String {
    let replica = &node.replica;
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

fn lease(node: &Node) -> Vec<String> {
    let replica = &node.replica;
    let mut said = Vec::new();
    if let Some(rest) = words::lease_remaining(node) {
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
    if let (Some(to), Some(grant)) = (granted(node), replica.grant()) {
        let rest = words::remaining(grant.until - NOW);
        // Round 0 is the grant that a restart assumes.
        let how =
            if grant.round == 0 { "Assumes since its restart that it has granted" } else { "Has granted" };
        said.push(format!("{how} server {to} a lease; the grant runs {rest}"));
    }
    if node.readable.is_some() {
        said.push("May answer reads alone".into());
    }
    said
}

fn trouble(node: &Node) -> Vec<String> {
    let replica = &node.replica;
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

/// Describes a server's slots, except those that opened client sessions before the run.
fn slots(node: &Node) -> Vec<String> {
    let history = node.replica.history();
    let mut said = Vec::new();
    if history.base() > spec::Slot::NONE {
        said.push(format!("Has a snapshot up to slot {}", history.base()));
    }
    for (slot, entry) in history.above(spec::Slot::NONE) {
        let choice = Choice::from(&entry.command);
        match (choice, entry.committed) {
            (Choice::Open(_), _) => {}
            (_, true) => said.push(format!("Slot {slot}: {choice:?}, chosen")),
            (_, false) => said.push(format!("Slot {slot}: {choice:?}, voted for in view {}", entry.view)),
        }
    }
    said
}
