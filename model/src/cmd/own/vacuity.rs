//! Finds bounds that cannot take effect, so that a file never passes for a check of something that it does not explore.
//!
//! This is apart from [`Scope::validate`]: such bounds can be modelled, and a saved counterexample that has them still replays.

use model::scope::Scope;
use spec::ServerId;

use super::allowed::{Allowed, may_commit};

/// The lease requests that a leader sends without progress before it counts as stalled.
const ROUNDS_TO_STALL: u8 = 7;

const LEASE: &str = "without leases: add lease = true";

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

/// Checks that every bound of a valid scope can take effect. `is_given` says whether the file itself has a key.
///
/// # Errors
/// The first bound that cannot, with the reason and the remedy.
pub(super) fn check(scope: &Scope, is_given: impl Fn(&str) -> bool) -> Result<(), String> {
    let allowed = Allowed::by(scope);
    // A count or a qualifier that is merely inherited claims nothing once its feature is switched off.
    let given = qualifiers(scope, &allowed).into_iter();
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
    const PEERS: &str = "with one server: set servers to at least 2";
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

fn qualifiers(scope: &Scope, allowed: &Allowed) -> Vec<Finding> {
    let candidates = scope.candidates.unwrap_or(scope.servers);
    // A leader prepares a higher view without an election when its epoch ends, or when it stalls.
    let stands_unasked = allowed.changes || (allowed.updates && allowed.rounds >= ROUNDS_TO_STALL);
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
            scope.views > 1 || stands_unasked,
            "with one view: set views to at least 2",
        ),
        needs(
            "still",
            scope.still,
            scope.lease.is_some(),
            "without leases, since no time passes then: add lease = true",
        ),
        needs(
            "one_fault",
            scope.one_fault,
            scope.recovery,
            "unless recoverability is checked: add recovery = true",
        ),
        needs(
            "one_fault",
            scope.one_fault,
            allowed.changes || allowed.phase1.max(allowed.phase2) < allowed.founders,
            "where a quorum needs every founder: add servers, or make the quorums smaller",
        ),
        needs(
            "patient",
            scope.patient,
            scope.recovery,
            "unless recoverability is checked: add recovery = true",
        ),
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
