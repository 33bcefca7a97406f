//! The bounds of a [`Scope`] that no feature or shape sets. A generated scope may have one, as the last word of its name.

use super::features::{LEASES, SLOTS};
use super::{RESTART_CLOCKS, SHORT_CLOCKS, Scope};

pub(super) struct ExtraBound {
    pub(super) word: &'static str,
    /// Whether it needs a third server, which may lag.
    pub(super) needs_three: bool,
    /// What shows that it has made a difference, or at least had the chance.
    pub(super) probe: Option<&'static str>,
    pub(super) set: fn(&mut Scope),
}

const fn two(word: &'static str, probe: Option<&'static str>, set: fn(&mut Scope)) -> ExtraBound {
    ExtraBound { word, needs_three: false, probe, set }
}

const fn three(word: &'static str, probe: Option<&'static str>, set: fn(&mut Scope)) -> ExtraBound {
    ExtraBound { word, needs_three: true, probe, set }
}

pub(super) const EXTRA_BOUNDS: &[ExtraBound] = &[
    two("evict", Some("an update of an evicted session is refused"), |scope| {
        two_updates(scope).sessions_max = Some(1);
    }),
    two("window", Some("a request waits for the window"), |scope| two_updates(scope).limits.window = Some(1)),
    two("bytes", Some("a request waits for bytes of the window"), |scope| {
        two_updates(scope).limits.window_values = Some(1);
    }),
    two("busy", Some("a client is told that the server is busy"), |scope| {
        two_updates(scope).limits.waiting_max = Some(1);
    }),
    two("client", Some(SLOTS), |scope| two_updates(scope).one_client = true),
    two("open", Some(SLOTS), |scope| two_updates(scope).limits.opens = true),
    two("short", Some(SLOTS), |scope| {
        [two_updates(scope).message_max, scope.part_votes, scope.catch_up_max] = [Some(1); 3];
    }),
    three("ahead", Some(SLOTS), |scope| two_updates(scope).limits.slots_ahead_max = Some(1)),
    three("list", Some("an answer has no room for a chosen value"), |scope| {
        renewal(two_updates(scope)).limits.list_values = Some(1);
    }),
    three("catchup", Some("chosen values are sent in parts"), |scope| {
        renewal(two_updates(scope)).catch_up_max = Some(1);
    }),
    // A lost disk cannot be recovered where one server is a quorum.
    three("quorums", None, |scope| {
        scope.quorums = Some((scope.founders.unwrap_or(scope.servers), 1 + u8::from(scope.wipes > 0)));
    }),
    three("cut", None, |scope| scope.cut = Some([(0, 2); 3])),
    two("drift", Some(LEASES), |scope| renewal(scope).lease = Some(SHORT_CLOCKS)),
    two("still", Some(LEASES), |scope| (renewal(scope).lease, scope.still) = (Some(SHORT_CLOCKS), true)),
    two("terms", Some(LEASES), |scope| {
        (renewal(scope).lease, scope.restart_lease) = (Some(SHORT_CLOCKS), Some(RESTART_CLOCKS));
        (scope.crashes, scope.crashes_together) = (scope.crashes.max(1), scope.crashes_together.or(Some(1)));
    }),
    two("slow", None, |scope| renewal(scope).limits.slow_rounds = Some(1)),
    two("late", None, |scope| scope.own_late = true),
    two("dead", None, |scope| scope.every_message = true),
    two("repeats", None, |scope| scope.limits.repeats = true),
    two("backoff", None, |scope| scope.limits.backoff = true),
    two("patient", None, |scope| scope.patient = true),
];

fn two_updates(scope: &mut Scope) -> &mut Scope {
    let more = 2_u8.saturating_sub(scope.updates);
    (scope.updates, scope.slots) = (scope.updates + more, scope.slots + more);
    scope
}

fn renewal(scope: &mut Scope) -> &mut Scope {
    (scope.rounds, scope.rounds_together) = (scope.rounds.max(1), scope.rounds_together.max(Some(1)));
    scope
}
