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
    two("evict", Some("an update of an evicted session is refused"), |it| {
        two_updates(it).sessions_max = Some(1);
    }),
    two("window", Some("a request waits for the window"), |it| two_updates(it).limits.window = Some(1)),
    two("bytes", Some("a request waits for bytes of the window"), |it| {
        two_updates(it).limits.window_values = Some(1);
    }),
    two("busy", Some("a client is told that the server is busy"), |it| {
        two_updates(it).limits.waiting_max = Some(1);
    }),
    two("client", Some(SLOTS), |it| two_updates(it).one_client = true),
    two("open", Some(SLOTS), |it| two_updates(it).limits.opens = true),
    two("short", Some(SLOTS), |it| {
        [two_updates(it).message_max, it.part_votes, it.catch_up_max] = [Some(1); 3];
    }),
    three("ahead", Some(SLOTS), |it| two_updates(it).limits.slots_ahead_max = Some(1)),
    three("list", Some("an answer has no room for a chosen value"), |it| {
        renewal(two_updates(it)).limits.list_values = Some(1);
    }),
    three("catchup", Some("chosen values are sent in parts"), |it| {
        renewal(two_updates(it)).catch_up_max = Some(1);
    }),
    // A lost disk cannot be recovered where one server is a quorum.
    three("quorums", None, |it| {
        it.quorums = Some((it.founders.unwrap_or(it.servers), 1 + u8::from(it.wipes > 0)));
    }),
    three("cut", None, |it| it.cut = Some([(0, 2); 3])),
    two("drift", Some(LEASES), |it| renewal(it).lease = Some(SHORT_CLOCKS)),
    two("still", Some(LEASES), |it| (renewal(it).lease, it.still) = (Some(SHORT_CLOCKS), true)),
    two("terms", Some(LEASES), |it| {
        (renewal(it).lease, it.restart_lease) = (Some(SHORT_CLOCKS), Some(RESTART_CLOCKS));
        (it.crashes, it.crashes_together) = (it.crashes.max(1), it.crashes_together.or(Some(1)));
    }),
    two("slow", None, |it| renewal(it).limits.slow_rounds = Some(1)),
    two("late", None, |it| it.own_late = true),
    two("dead", None, |it| it.every_message = true),
    two("repeats", None, |it| it.limits.repeats = true),
    two("backoff", None, |it| it.limits.backoff = true),
    two("patient", None, |it| it.patient = true),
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
