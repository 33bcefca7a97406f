//! Minimal scopes for variants that the default scopes miss, or catch only after a long search. The correct rules pass an
//! exhaustive search of each.

use crate::scope::{Limits, ONE_PACE, SHORT_CLOCKS, Scope};

/// One slot, two views, two updates: the smallest scope in which two leaders disagree.
const DUEL: Scope = Scope { slots: 1, ..Scope::BASE };

/// A leader and its successor, who hear of each other only through the third server.
const APART: Scope = Scope { candidates: Some(2), begun: true, cut: Some([(0, 1); 3]), ..DUEL };

/// Two views, each with one lease request.
const LEASE: Scope = Scope { slots: 0, updates: 0, rounds: 1, lease: Some(SHORT_CLOCKS), ..Scope::BASE };

/// Recoverability, also beside each lasting fault and under load.
const RECOVERS: Scope =
    Scope { recovery: true, one_fault: true, limits: Limits { load: true, ..Limits::NONE }, ..Scope::BASE };

pub const VARIANT_SCOPES: &[Scope] = &[
    Scope {
        name: "taken-in",
        purpose: "the only member adds two servers",
        founders: Some(1),
        change: Some((0, 2)),
        slots: 3,
        views: 1,
        views_each: 2,
        ..Scope::BASE
    },
    Scope {
        name: "taught",
        purpose: "a new server replaces the only member, which becomes a learner",
        servers: 2,
        founders: Some(1),
        change: Some((1, 1)),
        learners: true,
        updates: 1,
        flush: true,
        ..Scope::BASE
    },
    Scope {
        name: "replaced-lease",
        purpose: "a new server replaces the only member, which holds a lease",
        servers: 2,
        founders: Some(1),
        change: Some((1, 1)),
        updates: 1,
        rounds: 1,
        lease: Some(SHORT_CLOCKS),
        ..Scope::BASE
    },
    Scope {
        name: "lost-disk-alone",
        purpose: "two members shrink to one, which loses its disk; the other misses the change",
        servers: 2,
        change: Some((0, 0)),
        views: 4,
        views_each: 4,
        candidates: Some(1),
        begun: true,
        wipes: 1,
        ..Scope::BASE
    },
    Scope { name: "duel", purpose: "two leaders and one slot", ..DUEL },
    Scope {
        name: "lost-disk-duel",
        purpose: "two leaders compete for one slot, and a server in both quorums loses its disk and recovers",
        candidates: Some(2),
        begun: true,
        cut: Some([(0, 2); 3]),
        wipes: 1,
        ..DUEL
    },
    Scope { name: "three-leaders", purpose: "three leaders and one slot", views: 3, ..DUEL },
    Scope {
        name: "duel-restart",
        purpose: "two leaders and one slot, and any server restarts",
        crashes: 1,
        crashes_together: Some(1),
        ..DUEL
    },
    Scope {
        name: "recovers",
        purpose: "two leaders and two slots; all work must complete without a further election",
        recovery: true,
        patient: true,
        ..Scope::BASE
    },
    Scope {
        name: "cut-short",
        purpose: "a Promise has room for one chosen value",
        catch_up_max: Some(1),
        ..Scope::BASE
    },
    Scope {
        name: "quorums-duel",
        purpose: "four servers with quorums of three and two",
        servers: 4,
        quorums: Some((3, 2)),
        ..DUEL
    },
    Scope {
        name: "forgotten",
        purpose: "two leaders compete for one slot, which the servers then compact",
        compactions: 1,
        ..DUEL
    },
    Scope {
        name: "forgotten-between",
        purpose: "a leader is brought up to date while an older one goes on proposing",
        updates: 3,
        compactions: 1,
        ..Scope::BASE
    },
    Scope {
        name: "forgotten-retry",
        purpose: "a client retries after the slot with its update was compacted",
        retries: 1,
        compactions: 1,
        ..Scope::BASE
    },
    Scope { name: "lease-moves", purpose: "two leaders, a request each", ..LEASE },
    Scope {
        name: "lease-restart",
        purpose: "two leaders each request a lease once, and any server restarts",
        crashes: 1,
        crashes_together: Some(1),
        ..LEASE
    },
    Scope {
        name: "lease-renewed",
        purpose: "two leaders, one of which renews",
        rounds: 2,
        rounds_together: Some(3),
        ..LEASE
    },
    Scope { name: "lease-resigned", purpose: "two leaders, one of which resigns", resigns: 1, ..LEASE },
    Scope {
        name: "lease-three",
        purpose: "three leaders without clock drift, and any server restarts",
        views: 3,
        rounds_together: Some(2),
        crashes: 1,
        crashes_together: Some(1),
        lease: Some(ONE_PACE),
        ..LEASE
    },
    Scope {
        name: "lease-comeback",
        purpose: "one of two leaders restarts and leads again, without clock drift",
        views: 3,
        views_each: 2,
        candidates: Some(2),
        rounds_together: Some(3),
        crashes: 1,
        crashes_together: Some(1),
        lease: Some(ONE_PACE),
        ..LEASE
    },
    Scope {
        name: "lease-handed-back",
        purpose: "one of two leaders resigns and leads again, without clock drift",
        views: 3,
        views_each: 2,
        candidates: Some(2),
        rounds_together: Some(3),
        resigns: 1,
        lease: Some(ONE_PACE),
        ..LEASE
    },
    Scope {
        name: "lease-quorums",
        purpose: "four servers: an election needs three, and a lease needs two",
        servers: 4,
        quorums: Some((3, 2)),
        ..LEASE
    },
    Scope {
        name: "lease-late-disk",
        purpose: "a grantor restarts before its disk has written everything, while time stands still",
        candidates: Some(2),
        cut: Some([(0, 1); 3]),
        crashes: 1,
        crashes_together: Some(1),
        flush: true,
        lease: Some(ONE_PACE),
        still: true,
        probes: &[
            "a lease is acquired",
            "a crash loses records",
            "a restarted grantor keeps a candidate out",
        ],
        ..LEASE
    },
    Scope {
        name: "three-parts",
        purpose: "a new leader receives a promise in three parts, in any order",
        slots: 3,
        updates: 3,
        part_votes: Some(1),
        probes: &["the middle part of a promise arrives first", "a promise is put together from parts"],
        ..APART
    },
    Scope {
        name: "two-reads",
        purpose: "two reads without a lease overlap, while a new leader commits an update",
        updates: 1,
        rounds: 2,
        rounds_together: Some(0),
        reads: 2,
        probes: &["two reads wait at one server", "a read is served and a later one waits"],
        ..APART
    },
    Scope {
        name: "forgotten-vote",
        purpose: "a server has voted in a slot that the others compact, and must catch up",
        updates: 1,
        candidates: Some(2),
        begun: true,
        compactions: 1,
        recovery: true,
        probes: &["a lagging server is brought up to date by a snapshot"],
        ..DUEL
    },
    Scope {
        name: "parts-duel",
        purpose: "promises are sent in parts, and work must complete despite a permanent fault",
        part_votes: Some(1),
        candidates: Some(2),
        begun: true,
        ..RECOVERS
    },
    Scope {
        name: "evicted-lagging",
        purpose: "a new leader installs a snapshot that covers its client's update, whose session is evicted",
        candidates: Some(2),
        begun: true,
        sessions_max: Some(1),
        compactions: 1,
        forward: true,
        recovery: true,
        ..Scope::BASE
    },
    Scope {
        name: "lease-gap",
        purpose: "the holder of a lease chooses two slots in either order",
        servers: 2,
        slots: 2,
        updates: 2,
        views: 1,
        ..LEASE
    },
    Scope {
        name: "lost-change",
        purpose: "a group of two changes its members, and a server must recover a lost disk",
        founders: Some(2),
        change: Some((1, 2)),
        slots: 1,
        updates: 0,
        begun: true,
        wipes: 1,
        ..RECOVERS
    },
    Scope {
        name: "lost-two-changes",
        purpose: "a server loses its disk, and two leaders each change the members, one without having \
                  heard of the loss",
        change: Some((0, 2)),
        other_change: Some((0, 2)),
        cut: Some([(1, 2); 3]),
        candidates: Some(2),
        limits: Limits { window: Some(1), changes_in_order: true, ..RECOVERS.limits },
        updates: 0,
        views: 3,
        views_each: 2,
        begun: true,
        wipes: 1,
        ..RECOVERS
    },
    Scope {
        name: "lost-under-load",
        purpose: "a server loses its disk, and recovers while the others are under load",
        slots: 1,
        updates: 1,
        views: 1,
        candidates: Some(1),
        begun: true,
        wipes: 1,
        ..RECOVERS
    },
    Scope {
        name: "lost-removed",
        purpose: "a server loses its disk and is removed, and must learn that from many short answers",
        change: Some((0, 0)),
        slots: 1,
        updates: 5,
        views_each: 2,
        candidates: Some(1),
        begun: true,
        cut: Some([(0, 2), (1, 2), (1, 2)]),
        wipes: 1,
        limits: Limits { list_values: Some(1), ..RECOVERS.limits },
        ..RECOVERS
    },
    Scope {
        name: "changed-late",
        purpose: "a leader changes the members in its fourth view, and work must complete despite a \
                  permanent fault",
        servers: 4,
        founders: Some(3),
        change: Some((0, 3)),
        slots: 1,
        updates: 0,
        views: 5,
        views_each: 5,
        candidates: Some(1),
        resigns: 3,
        begun: true,
        ..RECOVERS
    },
];
