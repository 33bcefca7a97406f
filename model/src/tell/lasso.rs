//! A failure to recover in words: the way in, the cycle, and what each stuck server waits for.

use std::collections::HashSet;

use spec::{Leading, Preparing, Recovering, Role, ServerId, ServerSet, Slot};

use crate::progress::{Cycle, Happened, Lasso, Network, Reason};
use crate::scope::Scope;
use crate::state::{Node, NodeRef};
use crate::step::Input;
use crate::tell::standing::granted;
use crate::tell::words::{self, the_servers};

/// The most events that are listed of the way in, and of the cycle.
const EVENTS_MAX: usize = 36;

/// The heading of the events that lead to a violation of safety.
pub(super) const UNBOUNDED: &str =
    "Pending writes complete, and the trace goes on without the scope's bounds";

/// A first line that says what goes wrong, and then each part under a heading. The lines of a part are indented.
/// `harm` says what is wrong at the end of a run that violates safety. The steps of such a run go on from the `taken` ones.
pub(super) fn told(scope: &Scope, lasso: &Lasso, harm: Option<String>, taken: usize) -> String {
    if violates_safety(lasso) {
        let harm = harm.map_or_else(String::new, |harm| format!(": {harm}"));
        let step =
            |(number, it): (usize, &Happened)| format!("{number}. at time {}: {}", it.time, event(scope, it));
        let events = (taken + 1..).zip(&lasso.way_in).map(step).collect::<Vec<_>>().join("\n  ");
        return format!(
            "if the trace goes on as below, then {}{harm}.\n{UNBOUNDED}:\n  {events}",
            lasso.reason
        );
    }
    let is_harm = matches!(
        lasso.reason,
        Reason::Endless(_) | Reason::Grows(_) | Reason::Flood | Reason::Lost(_) | Reason::LaggingCandidate(_)
    );
    let outcome = match lasso.cycle {
        _ if is_harm => "then",
        Some(_) => "the servers get stuck:",
        None => "the servers miss their deadline:",
    };
    let mut lines = vec![format!("{}, {outcome} {}.", premise(scope, lasso), lasso.reason)];
    let mut part = |heading: &str, entries: Vec<String>| {
        if !entries.is_empty() {
            lines.push(format!("{heading}:"));
            lines.extend(entries.into_iter().map(|entry| format!("  {entry}")));
        }
    };
    part(if lasso.cycle.is_some() { "Before the cycle" } else { "The trace" }, events(scope, &lasso.way_in));
    match &lasso.cycle {
        Some(cycle) if cycle.events.is_empty() => part("The cycle", vec!["nothing happens any more".into()]),
        Some(cycle) => part(&heading(cycle), events(scope, &cycle.events)),
        None => {}
    }
    if !is_harm {
        let asked = lasso.servers.iter().filter(|node| lasso.asked.contains(node.replica.config().me));
        part("What the servers wait for", asked.map(|node| waiting(scope, node, lasso)).collect());
    }
    lines.join("\n")
}

/// Whether a run ends with a violation of safety. It then has only the events that this takes, and no lasting fault.
pub(super) fn violates_safety(lasso: &Lasso) -> bool {
    matches!(lasso.reason, Reason::Unsafe(_) | Reason::Panic(..))
}

pub(super) fn lasting_faults(scope: &Scope, lasso: &Lasso) -> Vec<String> {
    let too_long = scope.message_max.map(|most| {
        format!("messages with more than {most} value{} are lost", if most == 1 { "" } else { "s" })
    });
    let lasting = (lasso.network != Network::Whole).then(|| lasso.network.to_string());
    too_long.into_iter().chain(lasting).collect()
}

fn premise(scope: &Scope, lasso: &Lasso) -> String {
    let faults = lasting_faults(scope, lasso);
    let except =
        if faults.is_empty() { String::new() } else { format!(", except that {}", faults.join(" and ")) };
    let load = if lasso.load { ", while requests and snapshots go on" } else { "" };
    format!("if every message now in flight is lost, and nothing fails after that{except}{load}")
}

pub(super) fn heading(cycle: &Cycle) -> String {
    let every = if cycle.period == 1 {
        "in each unit of time".into()
    } else {
        format!("every {} units of time", cycle.period)
    };
    let how = if cycle.is_exact { "for ever" } else { "with growing numbers" };
    format!("The cycle, which repeats {every} {how}")
}

/// An entry in a list of events.
enum Shown<'a> {
    Event(&'a Happened),
    LeftOut(usize),
}

/// Each different event once, and of many only the first of each kind. Of a list that is still long, the middle is left out.
fn shown<'a>(scope: &Scope, events: &'a [Happened]) -> Vec<Shown<'a>> {
    let mut seen = HashSet::new();
    let mut told: Vec<_> = events
        .iter()
        .map(|it| (it, event(scope, it)))
        .filter(|(_, line)| seen.insert(line.clone()))
        .collect();
    if told.len() > EVENTS_MAX {
        let mut kinds = HashSet::new();
        told.retain(|(happened, _)| kinds.insert(kind(scope, happened)));
    }
    let mut lines: Vec<_> = told.into_iter().map(|(it, _)| Shown::Event(it)).collect();
    if lines.len() > EVENTS_MAX + 1 {
        let left_out = EVENTS_MAX / 3..lines.len() - 2 * EVENTS_MAX / 3;
        lines.splice(left_out.clone(), [Shown::LeftOut(left_out.len())]);
    }
    lines
}

/// What events have in common that differ only in their numbers.
pub(super) fn kind(scope: &Scope, happened: &Happened) -> (ServerId, String) {
    (happened.server, event(scope, happened).replace(|letter: char| letter.is_ascii_digit(), ""))
}

fn events(scope: &Scope, events: &[Happened]) -> Vec<String> {
    let line = |shown| match shown {
        Shown::Event(it) => format!("at time {}: {}", it.time, event(scope, it)),
        Shown::LeftOut(count) => format!("({count} more events)"),
    };
    shown(scope, events).into_iter().map(line).collect()
}

/// An event's input, without naming its server.
pub(super) fn at_server(scope: &Scope, &Happened { server, input, .. }: &Happened) -> String {
    match input {
        Input::Elect => "times out waiting for a leader".into(),
        Input::Submit(_) => "a new request arrives".into(),
        _ => words::at_server_in(scope, &crate::system::Action::At(server, input).into()),
    }
}

fn event(scope: &Scope, &Happened { server, input, local, .. }: &Happened) -> String {
    let does = match input {
        // In a schedule this is the timer, and the server asks before it stands.
        Input::Elect => format!("server {server} times out waiting for a leader"),
        Input::Submit(_) => format!("a new request arrives at server {server}"),
        _ => words::act_in(scope, &crate::system::Action::At(server, input).into()),
    };
    // Disks keep up in a schedule, so it makes no difference which messages wait for one.
    let effects = words::effects_of(local)
        .into_iter()
        .map(|effect| effect.replace(" without waiting for its disk", ""))
        // The new requests of a schedule have no session, so that the state machine does not grow.
        .map(|effect| effect.replace("the client: NoSession", "the client"));
    [does].into_iter().chain(effects).collect::<Vec<_>>().join(", ")
}

/// What one server waits for. It names no view: views may go on rising after the events that are told.
fn waiting(scope: &Scope, node: &Node, lasso: &Lasso) -> String {
    let (replica, all) = (&node.replica, &lasso.servers);
    let is_healthy_leader = |node: &NodeRef| {
        matches!(node.replica.role(), Role::Leading(_)) && lasso.asked.contains(node.replica.config().me)
    };
    let mut waits = match (replica.recovering(), replica.role()) {
        (Some(recovering), _) => vec![of_recovery(node, recovering)],
        _ if replica.repairing().is_some() => {
            vec![format!(
                "the chosen values up to slot {}, whose votes its disk has lost",
                replica.durable().lacks
            )]
        }
        (_, Role::Preparing(preparing)) => vec![of_candidate(node, preparing)],
        (_, Role::Leading(leading)) => of_leader(scope, node, leading),
        (_, Role::Follower) if all.iter().any(is_healthy_leader) => Vec::new(),
        (_, Role::Follower) if granted(node).is_some() => {
            vec![format!("the end of its grant to {}", the_servers(granted(node)))]
        }
        (_, Role::Follower) if replica.epoch().membership.voters.contains(replica.config().me) => {
            vec!["a leader, or a quorum of pre-votes".into()]
        }
        (_, Role::Follower) => vec!["a leader; it knows of no vote of its own".into()],
    };
    let ahead = all.iter().map(|other| other.replica.history().committed()).max().unwrap_or(Slot::NONE);
    if replica.seen().epoch > replica.epoch().name {
        waits.push(format!(
            "the change of members in slot {}, of which it has only heard",
            replica.seen().epoch
        ));
    } else if replica.applied() < ahead {
        waits.push(format!("slot {}, which another server knows as chosen", replica.applied().next()));
    }
    if replica.waiting().next().is_some() {
        waits.push("the answer to a client's request".into());
    }
    let what = if waits.is_empty() { "nothing".into() } else { waits.join("; and for ") };
    format!("server {} waits for {what}", replica.config().me)
}

/// The voters that are not among these.
fn voters_but(node: &Node, these: impl IntoIterator<Item = ServerId>) -> ServerSet {
    node.replica.epoch().membership.voters.without(these.into_iter().collect())
}

fn of_recovery(node: &Node, recovering: &Recovering) -> String {
    let others = |answered: ServerSet| voters_but(node, answered.iter().chain([node.replica.config().me]));
    match (others(recovering.noted), others(recovering.told)) {
        (silent, _) if !silent.is_empty() => format!("{} to note its new disk", the_servers(silent.iter())),
        (_, silent) if !silent.is_empty() => {
            format!("the report of {} on what its lost disk held", the_servers(silent.iter()))
        }
        _ => "the end of its recovery, though all have reported".into(),
    }
}

fn of_candidate(node: &Node, preparing: &Preparing<u8>) -> String {
    let silent = voters_but(node, preparing.promises.keys().copied());
    format!("a quorum of promises for its view (none has come from {})", the_servers(silent.iter()))
}

fn of_leader(scope: &Scope, node: &Node, leading: &Leading<u8>) -> Vec<String> {
    let next = node.replica.history().committed().next();
    let slot = match leading.proposals.get(&next) {
        Some(proposal) => {
            let silent = voters_but(node, proposal.votes.iter());
            Some(format!(
                "a quorum of votes for slot {next} (none has come from {})",
                the_servers(silent.iter())
            ))
        }
        None if next <= leading.reported || !leading.proposals.is_empty() => {
            Some(format!("the value of slot {next}, for which it has proposed nothing"))
        }
        None => (!leading.pending.is_empty()).then(|| "room in its window".into()),
    };
    let lease = (scope.lease.is_some() && !node.holder).then(|| "a lease".into());
    let read = (!leading.reads.is_empty()).then(|| "the moment to serve a read".into());
    [slot, lease, read].into_iter().flatten().collect()
}
