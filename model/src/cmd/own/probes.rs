//! The probes that a custom scope must reach. Each is required only where the bounds certainly allow it, so a probe that is missed
//! means that the handlers no longer do what they should.

use model::scope::{Limits, Scope};

use super::allowed::{Allowed, may_commit};

/// The probes that follow from bounds of which each can take effect.
pub(super) fn required(scope: &Scope) -> Vec<&'static str> {
    let allowed = Allowed::by(scope);
    let Allowed { founders, phase1, phase2, candidates, updates, rounds, crashes, .. } = allowed;
    let can_end = |change| allowed.first_leaders(scope).any(|leader| may_commit(scope, leader, change));
    let changes = scope.change.into_iter().chain(scope.other_change).any(can_end);
    let (leases, limits) = (scope.lease.is_some(), &scope.limits);
    // Every founder hears every other, whatever it says.
    let linked = founders > 1 && scope.cut.is_none() && scope.message_max.is_none();
    // Any candidate can take over at any time.
    let successors = |count| linked && !scope.pre_votes && scope.views.min(candidates) >= count;
    let applies = updates && scope.sessions_max.is_none();
    // So many updates can wait for a second vote at once, and one more can be submitted.
    let exceeds = |limit: Option<u8>| {
        limit.is_some_and(|limit| {
            phase2 > 1 && !scope.one_client && scope.updates > limit && scope.slots >= limit
        })
    };
    let window = limits.window.or(limits.slots_ahead_max);
    let reads_wait =
        |count| phase2 > 1 && scope.reads >= count && limits.waiting_max.is_none_or(|most| most + 1 >= count);
    let table = [
        ("a view is established", true),
        ("a new leader proposes what an old one began", updates && successors(2) && phase2 > 1),
        ("a second slot is applied", applies && scope.slots.min(scope.updates) > 1),
        ("a server meets a third view", successors(3)),
        ("three of five servers make a quorum", (founders, phase1) == (5, 3)),
        ("a server stands after a quorum of pre-votes", scope.pre_votes && phase1 > 1),
        ("a lease is acquired", leases),
        ("a lease is renewed", leases && rounds > 1),
        (
            "the lease moves to another server",
            leases
                && !scope.still
                && successors(2)
                && phase1.max(phase2) < founders
                && scope.rounds_together.is_none_or(|all| all > 1),
        ),
        ("a lease read sees an update", leases && scope.lease_reads && applies),
        ("a release ends a grant", leases && linked && scope.resigns > 0),
        ("a lease ends because a clock is in doubt", scope.out_of_bound.is_some() && scope.rounds > 1),
        ("a read is served without a lease", !leases && scope.reads > 0),
        ("two reads wait at one server", reads_wait(2) && limits.waiting_max != Some(1)),
        ("a read finds the queue full", limits.waiting_max.is_some_and(|most| reads_wait(most + 1))),
        ("a restarted server takes part", crashes && successors(2)),
        ("a message waits for the disk", scope.flush),
        ("a crash loses records", scope.flush && crashes),
        ("a server forgets its log", scope.compactions > 0 && (updates || changes)),
        ("a change of the members takes effect", changes),
        (
            "a server that lost its disk takes part again",
            scope.wipes > 0 && linked && !(leases && scope.still),
        ),
        ("a server whose disk was damaged takes part again", scope.damages > 0 && linked && updates),
        ("an update is forwarded", scope.forward && linked),
        ("a retry is answered with the first result", scope.retries > 0 && applies),
        ("an update of an evicted session is refused", scope.sessions_max.is_some() && updates),
        (
            "a promise is put together from parts",
            exceeds(scope.part_votes)
                && Some(scope.slots) > scope.part_votes
                && successors(2)
                && phase1 > 1
                && has_no_small_limit(*limits),
        ),
        (
            "a request waits for the window",
            exceeds(window) && limits.window_values.or(limits.waiting_max).is_none(),
        ),
        (
            "a request waits for bytes of the window",
            exceeds(limits.window_values) && window.or(limits.waiting_max).is_none(),
        ),
        ("a client is told that the server is busy", exceeds(limits.waiting_max)),
    ];
    table.into_iter().filter_map(|(probe, is_required)| is_required.then_some(probe)).collect()
}

/// Whether no window, queue or list of the handlers is made small.
fn has_no_small_limit(mut limits: Limits) -> bool {
    (limits.timers, limits.repeats, limits.load) = (false, false, false);
    limits.is_none()
}
