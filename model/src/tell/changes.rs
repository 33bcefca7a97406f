//! What a step has made of one server, in words: what the server loses, and what it becomes.
//!
//! Effects do not tell that. No handler announces that a grant has run out, or that a restart has forgotten a vote.

use spec::{Role, Slot, Span, View};

use crate::state::{Choice, NOW, Node};
use crate::step::Input;
use crate::tell::phrases::{granted, lease_remaining, remaining, the_servers};

/// A line for each change of a server, from `was` to `is`. No input means that time passes.
pub(super) fn told(was: &Node, input: Option<Input>, is: &Node) -> Vec<String> {
    let server = is.replica.config().me;
    let changes = [forgotten(was, is), standing(was, is), grant(was, input, is), lease(was, input, is)];
    changes.into_iter().flatten().map(|change| format!("server {server} {change}")).collect()
}

/// Whether a line of [`told`] says that something is lost. Diagrams have room only for these lines.
pub(super) fn is_loss(line: &str) -> bool {
    line.starts_with("server ") && (line.contains(" forgets ") || line.ends_with(" run out"))
}

/// The promise, votes and values that a server had, and has no more.
fn forgotten(was: &Node, is: &Node) -> Vec<String> {
    let (before, after) = (was.replica.durable(), is.replica.durable());
    let mut lost = Vec::new();
    if after.promised < before.promised {
        lost.push(format!("its promise of view {}", before.promised));
    } else if after.attempted < before.attempted {
        lost.push(format!("that it stood for view {}", before.attempted));
    }
    let (before, after) = (was.replica.history(), is.replica.history());
    if after.base() < before.base() {
        lost.push(format!("its snapshot up to slot {}", before.base()));
    }
    for (slot, entry) in before.above(after.base()) {
        let value = Choice::from(&entry.command);
        match after.entry(slot) {
            _ if matches!(value, Choice::Open(1..)) => {}
            None if entry.committed => lost.push(format!("the chosen value {slot}={value:?}")),
            Some(kept) if entry.committed && !kept.committed => {
                lost.push(format!("that slot {slot} is chosen"));
            }
            Some(kept) if kept.committed || kept.view >= entry.view => {}
            _ => lost.push(format!("its vote {slot}={value:?} in {}", entry.view)),
        }
    }
    (!lost.is_empty()).then(|| format!("forgets {}", lost.join(", and "))).into_iter().collect()
}

/// Changes of the server's role, of the members that it knows, and of whether it takes part.
fn standing(was: &Node, is: &Node) -> Vec<String> {
    let (before, after) = (&was.replica, &is.replica);
    let mut said = Vec::new();
    if before.epoch().name != after.epoch().name {
        let since = match after.epoch().name {
            Slot::NONE => "as at the start".into(),
            slot => format!("since slot {slot}"),
        };
        said.push(format!(
            "now takes {} for the voters, {since}",
            the_servers(after.epoch().membership.voters.iter())
        ));
    }
    match (led(was), led(is)) {
        (former, Some(view)) if former != Some(view) => {
            said.push(format!("is now the leader of view {view}"));
        }
        (Some(view), None) => said.push(format!("is no longer the leader of view {view}")),
        _ => {}
    }
    let waits = |node: &Node| node.replica.recovering().is_some() || node.replica.repairing().is_some();
    match (waits(was), waits(is)) {
        (false, true) => said.push("must first recover from the others what its disk has lost".into()),
        (true, false) => said.push("considers itself recovered".into()),
        _ => {}
    }
    said
}

fn led(node: &Node) -> Option<View> {
    match node.replica.role() {
        Role::Leading(leading) => Some(leading.view),
        _ => None,
    }
}

/// What is left of the grant to another server.
fn grant_remaining(node: &Node) -> Option<Span> {
    granted(node).and(node.replica.grant()).map(|grant| grant.until - NOW)
}

fn grant(was: &Node, input: Option<Input>, is: &Node) -> Vec<String> {
    let is_restart = matches!(input, Some(Input::Crash(_) | Input::Wipe | Input::Damage(_)));
    let ended = granted(was).filter(|&to| granted(is) != Some(to)).map(|to| match input {
        None => format!("sees its grant to server {to} run out"),
        Some(_) if is_restart => format!("forgets its grant to server {to}"),
        Some(_) => format!("ends its grant to server {to} early"),
    });
    let is_new = is_restart || (granted(was), grant_remaining(was)) != (granted(is), grant_remaining(is));
    let runs = granted(is).zip(grant_remaining(is)).filter(|_| is_new).map(|(to, rest)| {
        let verb = if is_restart { "assumes a" } else { "is bound by its" };
        format!("{verb} grant to server {to} {}", remaining(rest))
    });
    ended.into_iter().chain(runs).collect()
}

fn lease(was: &Node, input: Option<Input>, is: &Node) -> Vec<String> {
    let mut said = Vec::new();
    match lease_remaining(is) {
        Some(rest) if lease_remaining(was) != Some(rest) => {
            let still = if was.holder && input.is_none() { "still " } else { "" };
            said.push(format!("{still}holds the lease {}", remaining(rest)));
        }
        None if was.holder && !is.holder => said.push("no longer holds the lease".into()),
        _ => {}
    }
    if was.readable.is_none() && is.readable.is_some() {
        said.push("may serve reads under its lease".into());
    }
    said
}
