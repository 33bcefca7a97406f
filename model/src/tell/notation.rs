//! Explains what a reader needs to follow a run: how the scope begins, and the notation of its messages.

use crate::properties::{PROPERTIES, is_skipped};
use spec::{ServerId, Span, View};

use crate::scope::Scope;
use crate::system::System;
use crate::tell::violations;
use crate::tell::words::new_members;

/// The key that is printed with a run. It explains only what occurs in `text`, the run in words.
pub fn key(scope: &Scope, text: &str) -> Vec<String> {
    let mut notes = setting_of(scope, |mark| text.contains(mark));
    if !scope.begun {
        notes.push("At the start nobody leads, and no message is in flight.".into());
    }
    if !scope.own_late && ["stands for leader", "Propose(", "Renew("].iter().any(|mark| text.contains(mark)) {
        notes.push(
            "A server's own promise, vote and grant count too; its messages to itself are mostly left out."
                .into(),
        );
    }
    if let Some(clocks) = scope.lease.filter(|_| text.contains("time passes")) {
        notes.push(format!(
            "When time passes, a fast clock advances by {} units and the others by {}. A lease lasts {} units, and a grant {}.",
            clocks.fast, clocks.slow, clocks.lease_term, clocks.grant_term
        ));
    }
    let releases =
        |server| text.contains(&format!("Release({})", View::new(u64::from(server), ServerId(server))));
    if (1..scope.servers).any(releases) {
        notes.push(RELEASE.into());
    }
    notes.extend(used(MESSAGES, text));
    notes
}

/// The key of a trace that has no scope. It is empty if no replica takes a step.
pub(super) fn of_replicas(text: &str) -> Vec<String> {
    if !text.contains(". at ") {
        return Vec::new();
    }
    [VIEWS.into()].into_iter().chain(used(SAMPLED, text)).chain(used(MESSAGES, text)).collect()
}

fn used(notes: &[(&str, &str)], text: &str) -> Vec<String> {
    notes.iter().filter(|(mark, _)| text.contains(mark)).map(|(_, note)| (*note).into()).collect()
}

/// A system's scope as its runs start. Wrong handlers may have prevented the election that comes before them, and a variant may have
/// other terms.
pub fn as_started(system: &System) -> Scope {
    let first = system.initial_state().nodes[0];
    let (mut scope, config) = (system.scope.clone(), first.replica.config());
    scope.begun = first.elections > 0;
    if let Some(clocks) = &mut scope.lease {
        let units = |term: Span| term.0.try_into().ok();
        clocks.lease_term = units(config.lease_term).unwrap_or(clocks.lease_term);
        clocks.grant_term = units(config.grant_term).unwrap_or(clocks.grant_term);
    }
    scope
}

/// Like [`key`], as a paragraph for the terminal.
pub fn printed(scope: &Scope, text: &str) -> String {
    as_paragraph(&key(scope, text))
}

pub(super) fn as_paragraph(notes: &[String]) -> String {
    let heading = if notes.is_empty() { "" } else { "How to read the trace:\n" };
    notes.iter().fold(heading.into(), |all: String, note| all + "  " + note + "\n")
}

/// What holds in every run of a scope and cannot be seen from its steps.
pub fn setting(scope: &Scope) -> Vec<String> {
    setting_of(scope, |_| true)
}

/// Like [`setting`], with only those notes on changes of members whose mark `occurs` in the run.
fn setting_of(scope: &Scope, occurs: impl Fn(&str) -> bool) -> Vec<String> {
    let mut notes = vec![VIEWS.to_string()];
    notes.extend(quorums(scope));
    notes.extend(
        scope.unsafe_setting().map(|why| format!("A real server refuses these settings, because {why}.")),
    );
    notes.extend(set_up_slots(scope));
    if scope.begun {
        notes.push("Server 0 is elected in view 1.0 before the trace begins.".into());
    }
    for (number, _) in scope.changes().filter(|(number, _)| occurs(&format!("change {number}"))) {
        notes.extend(
            new_members(scope, number).map(|members| format!("The value 'change {number}' makes {members}.")),
        );
    }
    if scope.changes().next().is_some() && (0..10).any(|digit| occurs(&format!("/{digit}"))) {
        notes.push(EPOCHS.into());
    }
    notes.extend(unchecked(|property| is_skipped(scope, property)));
    notes
}

/// The quorums, unless they are the majorities of three servers, or change.
fn quorums(scope: &Scope) -> Option<String> {
    let (servers, majority) = (scope.servers, scope.servers / 2 + 1);
    let (promises, votes) = scope.quorums.unwrap_or((majority, majority));
    ((servers, promises, votes) != (3, 2, 2) && scope.changes().next().is_none()).then(|| {
        format!("There are {servers} servers. It should take {promises} of them to elect a leader, and {votes} to choose a value or grant a lease.")
    })
}

/// Which properties are not checked, if there are any. It names the shorter list.
pub(super) fn unchecked(is_left_out: impl Fn(&str) -> bool) -> Option<String> {
    let (left_out, checked): (Vec<_>, Vec<_>) =
        PROPERTIES.iter().map(|it| it.name).partition(|it| is_left_out(it));
    let listed = |names: Vec<&str>| names.into_iter().map(violations::called).collect::<Vec<_>>().join(", ");
    match left_out.len() {
        0 => None,
        count if count > checked.len() && !checked.is_empty() => {
            Some(format!("Only these are checked: {}.", listed(checked)))
        }
        _ => Some(format!("Not checked: {}.", listed(left_out))),
    }
}

/// Why an empty log is not at slot 0, if it is not.
pub fn set_up_slots(scope: &Scope) -> Option<String> {
    let last = scope.sessions();
    let slots = match last {
        0 => return None,
        1 => "Slot 1 opened the client's session".into(),
        2 => "Slots 1 and 2 opened the clients' sessions".into(),
        _ => format!("Slots 1 to {last} opened the clients' sessions"),
    };
    Some(format!(
        "{slots} before the trace, so servers begin at 'committed {last}' and the first free slot is {}.",
        last + 1
    ))
}

const VIEWS: &str =
    "View 2.1 is ballot number 2, led by server 1. Higher views win, and numbers may be skipped.";

const RELEASE: &str = "Each server n > 0 starts as if it had once stood for view n.n, and releases that view if it restarts before standing.";

const EPOCHS: &str = "View 3/1.0 is view 1.0 of the epoch that began with the membership change in slot 3.";

/// The notations that only traces without a scope have: the text that shows that one is used, and what it means.
const SAMPLED: &[(&str, &str)] = &[
    (". at ", "'at 120' is the time of a step, in the unit of the setting."),
    ("applies ", "A letter stands for the value of a client's update. Letters repeat."),
    ("change ", "'change 74' is a membership change; the number only tells it from others."),
    ("/", EPOCHS),
];

/// The text that shows that a notation is used, and what it means.
const MESSAGES: &[(&str, &str)] = &[
    (
        "open(",
        "open(5) is the command with which a client opens a session; the number only tells it from others.",
    ),
    (", committed ", "'committed 2' in a message says that its sender knows the chosen values up to slot 2."),
    ("Promise(", "A Promise lists its sender's votes: [3=a voted in 1.0] is one for the value a in slot 3."),
    (
        ", above ",
        "'above 3, up to 4' are the slots that a Promise reports on. With 'more', the rest must be asked for.",
    ),
    (
        ", hears)",
        "'hears' in a Prepare says that the candidate hears the receiver, which then puts off an election of its own.",
    ),
    (
        "PreVote",
        "A server that misses a leader stands only if a quorum answers its PreVoteRequest with a PreVote.",
    ),
    (
        "Note(",
        "A server that has lost its disk has the others Note the number of its new one, and then Tell their votes.",
    ),
    (" on disk 1", "'on disk 1' marks a message from a server that has had its disk replaced once."),
    ("Lack(", "Lack(3 to 4) asks for the chosen values of slots that a damaged disk has lost."),
    ("Propose(", "Propose(2.1, 3=a, …) proposes the value a for slot 3 in view 2.1."),
    (", L=", "Renew(2.1 #1, L=4, …) is the first lease request of view 2.1, for 4 units of time."),
    (
        ", no lease,",
        "Renew(2.1 #1, no lease, …) is the first heartbeat of view 2.1; a Grant only confirms the view.",
    ),
    ("Release(", "Release(2.1) says that the leader of view 2.1 has given up any lease of that view."),
];
