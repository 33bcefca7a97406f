//! The order in which `check` explores and shows its scopes.

use super::{SCOPES, Scope, widened};

/// Each topic, and the names of its scopes.
const TOPICS: &[(&str, &[&str])] = &[
    (
        "The central claim: views, slots and a lease",
        &["paxos-lease", "agreement", "lease", "paxos-lease-drift", "lease-crash"],
    ),
    ("The same with one link cut, state by state", &["paxos-lease-cut"]),
    (
        "Elections and quorums",
        &[
            "comeback",
            "every-message",
            "all-must-vote",
            "quorum",
            "quorums",
            "flexible-lease",
            "flexible-election",
            "flexible-reads",
            "flexible-confirmed",
            "pre-votes",
            "far-behind",
            "recovery",
            "unaided",
            "lasting-crash",
            "stalled",
        ],
    ),
    (
        "Leases and clocks",
        &[
            "renewal",
            "lease-recovery",
            "lease-rounds",
            "slow-answers",
            "stable",
            "unrest",
            "unrest-doubts",
            "lease-pre-votes",
            "lease-reconfigured",
            "out-of-bound",
        ],
    ),
    (
        "Reads and clients",
        &[
            "reads",
            "confirmed-reads",
            "confirmed-lease",
            "any-clocks",
            "any-clocks-crash",
            "any-clocks-members",
            "any-clocks-lost",
            "read-queue",
            "reads-crash",
            "reads-pre-votes",
            "reads-flush",
            "reads-views",
            "forwarding",
            "forwarded-again",
            "lease-forwarding",
            "retries",
            "one-client",
            "evicted",
            "bundles",
            "bundles-restart",
        ],
    ),
    (
        "Restarts, delayed writes and snapshots",
        &[
            "flush",
            "late-disk",
            "reborn",
            "second-crash",
            "crashes-twice",
            "lease-flush",
            "asked-for",
            "lagging",
            "lagging-candidate",
            "compaction",
            "second-snapshot",
        ],
    ),
    (
        "Limits of windows, queues and messages",
        &[
            "window",
            "window-bytes",
            "full-queue",
            "slots-ahead",
            "bytes-ahead",
            "learnt-ahead",
            "short-messages",
            "three-slots",
            "three-slots-cut",
            "parts-flush",
            "parts-forwarded",
        ],
    ),
    (
        "Membership changes",
        &[
            "replaced",
            "joined",
            "grown",
            "widened",
            "members",
            "members-lease",
            "change-gap",
            "second-change",
            "parts-members",
        ],
    ),
    (
        "Lost and damaged disks",
        &[
            "lost-disk",
            "lost-grant",
            "lost-terms",
            "lost-two-leaders",
            "lost-flush",
            "lost-twice",
            "lost-in-pieces",
            "lost-change-pieces",
            "lost-in-parts",
            "asks-again",
            "lost-member",
            "lost-founder",
            "lost-named",
            "lost-snapshot",
            "lost-clients",
            "lost-parts",
            "lost-comeback",
            "damaged",
            "damaged-two",
            "damaged-lease",
            "damaged-views",
            "damaged-member",
            "damaged-parts",
            "damaged-reads",
        ],
    ),
    (
        "Five servers",
        &[
            "majorities",
            "five-leaders",
            "five-proposers",
            "five-holders",
            "five",
            "five-parts",
            "five-reads",
            "five-pre-votes",
            "five-narrowed",
            "five-damaged",
            "five-lost-grant",
            "five-slots",
        ],
    ),
];

/// Each topic with its scopes, the project's claim first. A widened scope follows the one that it was made from.
///
/// # Panics
/// If a topic names an unknown scope.
pub fn topics() -> impl Iterator<Item = (&'static str, impl Iterator<Item = &'static Scope>)> {
    let with_wider = |name: &&'static str| {
        let narrow = SCOPES.iter().find(|scope| scope.name == *name);
        [narrow.unwrap_or_else(|| panic!("the table has no scope {name}"))]
            .into_iter()
            .chain(widened::of(name))
    };
    TOPICS.iter().map(move |&(topic, names)| (topic, names.iter().flat_map(with_wider)))
}

/// The hand-written scopes of `check --all`, in the order of [`topics`].
pub fn table() -> impl Iterator<Item = &'static Scope> {
    topics().flat_map(|(_, scopes)| scopes)
}
