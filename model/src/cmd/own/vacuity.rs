//! Finds bounds that cannot take effect, so that a file never passes for a check of something that it does not explore.
//!
//! This is apart from [`Scope::validate`]: such bounds can be modelled, and a saved counterexample that has them still replays.

use model::scope::Scope;
use spec::ServerId;

use super::allowed::{Allowed, may_commit};

/// The lease requests that a leader sends without progress before it counts as stalled.
const ROUNDS_TO_STALL: u8 = 7;

const LEASE: &str = "without leases: add lease = true";
const PEERS: &str = "with one server: set servers to at least 2";

/// Whether a bound has no effect, and why. The reason begins with the bound's key, and ends with the remedy.
type Finding = (bool, String);

/// Checks what would make [`Scope::validate`] fail for a reason that is beside the point.
///
/// # Errors
/// If there are terms for a restart, and no lease.
pub(super) fn check_first(scope: &Scope) -> Result<(), String> {
    let (idle, why) = needs("restart_lease", scope.restart_lease.is_some(), scope.lease.is_some(), LEASE);
    if idle { Err(why) } else { Ok(()) }
}

/// Checks that every bound of a valid scope can take effect. `is_given` says whether the file itself has a key, such as `crashes` or
/// `limits.load`.
///
/// # Errors
/// The first bound that cannot, with the reason and the remedy.
pub(super) fn check(scope: &Scope, is_given: impl Fn(&str) -> bool) -> Result<(), String> {
    let allowed = Allowed::by(scope);
    // A count or a qualifier that is merely inherited claims nothing once its feature is switched off.
    let given = [qualifiers(scope, &allowed), counts(scope, &allowed), switches(scope, &allowed)]
        .into_iter()
        .flatten();
    let given = given.filter(|(_, why)| why.split(' ').next().is_some_and(&is_given));
    let findings = [leaders(scope, &allowed), features(scope, &allowed), limits(scope)];
    findings.into_iter().flatten().chain(given).find(|(idle, _)| *idle).map_or(Ok(()), |(_, why)| Err(why))
}

/// A bound that is set, and what it needs to take effect.
fn needs(key: &str, is_set: bool, has: bool, what: &str) -> Finding {
    (is_set && !has, format!("{key} has no effect {what}"))
}

/// Without a leader nothing else happens.
fn leaders(scope: &Scope, allowed: &Allowed) -> Vec<Finding> {
    let last = scope.servers - 1;
    let pairs = scope.cut.into_iter().flatten().flat_map(|(one, other)| {
        [
            (
                one.max(other) > last,
                format!("cut names server {}, but the servers are 0 to {last}", one.max(other)),
            ),
            (one == other, format!("cut separates server {one} from itself: name two different servers")),
        ]
    });
    let rest = [
        (scope.views == 0, "views = 0 lets nobody lead: allow at least 1".into()),
        (allowed.candidates == 0, "candidates = 0 lets nobody lead: allow at least 1".into()),
        (
            allowed.first_leaders(scope).next().is_none(),
            "cut leaves the first leader without a quorum: cut fewer links".into(),
        ),
        (
            scope.pre_votes && allowed.candidates < allowed.phase1,
            format!(
                "pre_votes elect nobody unless a quorum of servers can time out: set candidates to at least \
                 {}",
                allowed.phase1
            ),
        ),
    ];
    pairs.chain(rest).collect()
}

fn features(scope: &Scope, allowed: &Allowed) -> Vec<Finding> {
    const UPDATES: &str = "without an update: set updates and slots to at least 1";
    const VALUES: &str = "while nothing is proposed: set updates and slots to at least 1";
    const NEXT_VIEW: &str =
        "since its leader would need a view in the next epoch: set views_each to at least 2";
    const SLOT: &str = "without a slot to be chosen in: set slots to at least 1";
    let (leases, values, peers) =
        (scope.lease.is_some(), allowed.updates || allowed.changes, scope.servers > 1);
    let asks = allowed.rounds > 0 || (scope.rounds > 0 && scope.reads > 0);
    let has_term = scope.lease.is_some_and(|clocks| clocks.lease_term > 0);
    let doubts = scope.out_of_bound.map(|clock| clock.doubts);
    let can_end = |change: Option<_>| {
        let mut candidates = 0..scope.candidates.unwrap_or(u8::MAX).min(scope.servers);
        change.is_some_and(|change| candidates.any(|leader| may_commit(scope, leader, change)))
    };
    let members = || scope.changes().map(|(_, membership)| membership);
    let joins = |server| members().any(|next| next.members().any(|member| member == ServerId(server)));
    vec![
        needs("lease", leases, asks, "without a round that requests it: set rounds (and rounds_together, if it is set) to at least 1"),
        needs("lease", leases, has_term, "with a term of 0: set lease_term to at least 1"),
        needs("reads", scope.reads > 0, scope.rounds > 0, "without a round that confirms the leader: set rounds to at least 1"),
        needs("restart_lease", scope.restart_lease.is_some(), allowed.crashes || scope.disks_fail(), "without a restart: set crashes to at least 1"),
        needs("restart_lease", scope.restart_lease.is_some(), scope.restart_lease != scope.lease, "while it equals lease: choose other terms"),
        needs("out_of_bound", doubts.is_some(), leases, LEASE),
        needs("out_of_bound", doubts.is_some(), peers, PEERS),
        needs("out_of_bound", doubts.is_some(), doubts > Some(0), "unless leaders doubt that clock: set doubts to at least 1"),
        needs("out_of_bound", doubts.is_some(), !scope.still, "while time stands still: set still = false"),
        needs("crashes", scope.crashes > 0, allowed.crashes, "with crashes_together = 0: allow at least 1"),
        needs("retries", scope.retries > 0, allowed.updates, UPDATES),
        needs("forward", scope.forward, allowed.updates, UPDATES),
        needs("forward", scope.forward, peers, PEERS),
        needs("compactions", scope.compactions > 0, values, VALUES),
        needs("damages", scope.damages > 0, values, VALUES),
        needs("damages", scope.damages > 0, peers, PEERS),
        (
            // A sole founder can recover once it has taken others in.
            scope.wipes > 0 && allowed.phase1.min(allowed.phase2) < 2 && !(allowed.founders == 1 && allowed.changes),
            "wipes cannot be recovered from where one server is a quorum: let at least 2 servers found the group".into(),
        ),
        needs("change", scope.change.is_some(), allowed.changes, SLOT),
        needs("change", scope.change.is_some(), can_end(scope.change), NEXT_VIEW),
        needs("other_change", scope.other_change.is_some(), can_end(scope.other_change), NEXT_VIEW),
        needs("other_change", scope.other_change.is_some(), allowed.changes, SLOT),
        needs("limits changes_in_order", scope.limits.changes_in_order, members().count() > 1, "without two changes: set change and other_change"),
        needs("learners", scope.learners, members().any(|next| !next.learners.is_empty()), "unless a change leaves a server without a vote: add such a change"),
        (
            !(allowed.founders..scope.servers).all(joins),
            "founders leaves out a server that no change adds: add such a change, or lower servers".into(),
        ),
    ]
}

/// A limit is checked only if there can be more than it lets through.
fn limits(scope: &Scope) -> Vec<Finding> {
    let requests = usize::from(scope.updates + scope.retries) + scope.changes().count();
    // A server that lost its disk is also told the slots that opened the sessions.
    let values = usize::from(scope.slots) + if scope.wipes > 0 { scope.updates.into() } else { 0 };
    let limits = &scope.limits;
    let table = [
        ("sessions_max", scope.sessions_max, scope.updates.into(), "updates"),
        ("catch_up_max", scope.catch_up_max, values, "slots"),
        ("part_votes", scope.part_votes, values, "slots"),
        ("message_max", scope.message_max, values, "slots"),
        ("limits window", limits.window, requests, "updates"),
        ("limits window_values", limits.window_values, requests, "updates"),
        ("limits list_values", limits.list_values, values, "slots"),
        ("limits slots_ahead_max", limits.slots_ahead_max, requests, "updates"),
        ("limits waiting_max", limits.waiting_max, requests.max(scope.reads.into()), "updates or reads"),
    ];
    let finding = |(key, limit, most, what): (&str, Option<u8>, usize, &str)| {
        let limit = usize::from(limit?);
        Some((
            most <= limit,
            format!("{key} = {limit} is never exceeded: lower it, or allow more than {limit} {what}"),
        ))
    };
    table.into_iter().filter_map(finding).collect()
}

/// Whether a leader can prepare a higher view without an election: it does when its epoch ends, or when it stalls.
fn stands_unasked(allowed: &Allowed) -> bool {
    allowed.changes || (allowed.updates && allowed.rounds >= ROUNDS_TO_STALL)
}

/// The most views that a run can have. Pre-votes that are under way when the last view is attempted can start more.
fn views_max(scope: &Scope, allowed: &Allowed) -> usize {
    if stands_unasked(allowed) || scope.pre_votes {
        usize::from(scope.servers) * usize::from(scope.views_each)
    } else {
        scope.views.into()
    }
}

/// A count that other bounds keep every run from reaching promises more than is explored.
fn counts(scope: &Scope, allowed: &Allowed) -> Vec<Finding> {
    let (views, slots, limits) = (views_max(scope, allowed), usize::from(scope.slots), &scope.limits);
    let requests = usize::from(scope.updates) + usize::from(scope.retries);
    // Otherwise a request can wait, be refused, or be proposed again in another slot.
    let is_proposed_once = !(scope.forward || allowed.changes || scope.disks_fail());
    let has_room =
        [limits.window, limits.window_values, limits.slots_ahead_max, limits.waiting_max] == [None; 4];
    let is_proposed_at_once = is_proposed_once && has_room && scope.sessions_max.is_none() && !limits.bundles;
    // A read asks for a round without the timer, which is all that `rounds_together` counts.
    let rounds = scope.rounds_together.filter(|_| scope.reads == 0);
    // A snapshot that is lost can be taken again.
    let can_lose_snapshot = scope.disks_fail() || (scope.flush && allowed.crashes);
    let table = [
        ("crashes", scope.crashes, scope.crashes_together.map(usize::from), "crashes_together"),
        (
            "crashes_together",
            scope.crashes_together.unwrap_or(0),
            Some(usize::from(scope.servers) * usize::from(scope.crashes)),
            "crashes",
        ),
        ("rounds", scope.rounds, rounds.map(usize::from), "rounds_together"),
        (
            "rounds_together",
            scope.rounds_together.unwrap_or(0),
            Some(views * usize::from(scope.rounds)),
            "rounds or views",
        ),
        ("limits.slow_rounds", limits.slow_rounds.unwrap_or(0), Some(scope.rounds.into()), "rounds"),
        ("views_each", scope.views_each, Some(views), "views"),
        ("resigns", scope.resigns, Some(views), "views"),
        ("slots", scope.slots, is_proposed_once.then_some(requests), "updates"),
        ("updates", scope.updates, is_proposed_at_once.then_some(slots * views), "slots"),
        ("compactions", scope.compactions, (!can_lose_snapshot).then_some(slots), "slots"),
    ];
    let finding = |(key, count, most, remedy): (&str, u8, Option<usize>, &str)| {
        let most = most?;
        Some((
            usize::from(count) > most,
            format!(
                "{key} = {count} is never reached, since other bounds allow only {most}: lower it, or raise {remedy}"
            ),
        ))
    };
    table.into_iter().filter_map(finding).collect()
}

/// Switches and limits that only some runs consult. Those that turn a reduction off are never refused: they promise no further run.
fn switches(scope: &Scope, allowed: &Allowed) -> Vec<Finding> {
    let (limits, peers) = (&scope.limits, scope.servers > 1);
    // The check of progress goes on beyond the bounds, with more elections and requests.
    let reports_votes = views_max(scope, allowed) > 1 || scope.disks_fail() || scope.recovery;
    let fills = |key, limit: Option<u8>| {
        let can_fill = limit.is_some_and(|limit| limit <= scope.slots) || scope.recovery;
        needs(key, limit.is_some(), can_fill, "with fewer slots than fill it: lower it, or raise slots")
    };
    vec![
        needs(
            "candidates",
            scope.candidates > Some(1),
            !scope.begun || scope.views > 1,
            "once the first leader has used the only view: set views to at least 2",
        ),
        needs("catch_up_max", scope.catch_up_max.is_some(), peers, PEERS),
        needs("message_max", scope.message_max.is_some(), peers, PEERS),
        needs(
            "part_votes",
            scope.part_votes.is_some(),
            reports_votes,
            "without a second view, whose promises report votes: set views to at least 2",
        ),
        fills("limits.window", limits.window),
        fills("limits.window_values", limits.window_values),
        fills("limits.slots_ahead_max", limits.slots_ahead_max),
        needs("limits.list_values", limits.list_values.is_some(), peers, PEERS),
        needs(
            "limits.opens",
            limits.opens,
            allowed.updates,
            "without an update to stand for: set updates and slots to at least 1",
        ),
        needs(
            "limits.bundles",
            limits.bundles,
            allowed.updates && scope.updates > 1,
            "without two updates: set updates to at least 2, and slots to at least 1",
        ),
        needs("limits.backoff", limits.backoff, peers, PEERS),
        needs(
            "limits.repeats",
            limits.repeats,
            limits.timers,
            "unless the timers fire: add timers = true to the limits",
        ),
        needs("limits.load", limits.load, scope.recovery, "unless progress is checked: add recovery = true"),
    ]
}

fn qualifiers(scope: &Scope, allowed: &Allowed) -> Vec<Finding> {
    let candidates = scope.candidates.unwrap_or(scope.servers);
    let views = u16::from(candidates) * u16::from(scope.views_each);
    vec![
        needs(
            "updates",
            scope.updates > 0,
            scope.slots > 0,
            "without a slot to be proposed in: set slots to at least 1",
        ),
        needs(
            "slots",
            scope.slots > 0,
            allowed.updates || allowed.changes,
            "with nothing to propose: set updates to at least 1",
        ),
        needs(
            "one_client",
            scope.one_client,
            scope.updates > 1,
            "without a second update: set updates to at least 2",
        ),
        needs(
            "rounds",
            scope.rounds > 0,
            allowed.rounds > 0 || scope.reads > 0,
            "with rounds_together = 0: allow at least 1",
        ),
        needs(
            "rounds_together",
            scope.rounds_together > Some(0),
            scope.rounds > 0,
            "without rounds of each view: set rounds to at least 1",
        ),
        needs(
            "crashes_together",
            scope.crashes_together > Some(0),
            scope.crashes > 0,
            "without crashes of each server: set crashes to at least 1",
        ),
        needs(
            "views_each",
            scope.views_each > 1,
            scope.views > 1 || stands_unasked(allowed),
            "with one view: set views to at least 2",
        ),
        needs(
            "still",
            scope.still,
            scope.lease.is_some(),
            "without leases, since no time passes then: add lease = true",
        ),
        needs("lease_reads", !scope.lease_reads, scope.reads > 0, "without a read: set reads to at least 1"),
        needs(
            "one_fault",
            scope.one_fault,
            scope.recovery,
            "unless progress is checked: add recovery = true",
        ),
        needs(
            "one_fault",
            scope.one_fault,
            allowed.changes || allowed.phase1.max(allowed.phase2) < allowed.founders,
            "where a quorum needs every founder: add servers, or make the quorums smaller",
        ),
        needs("patient", scope.patient, scope.recovery, "unless progress is checked: add recovery = true"),
        (
            candidates > scope.servers,
            format!("candidates = {candidates} exceeds the number of servers: lower it to {}", scope.servers),
        ),
        (
            u16::from(scope.views) > views,
            format!(
                "views = {} is more than the {views} that the candidates may attempt: raise candidates or views_each",
                scope.views
            ),
        ),
    ]
}
