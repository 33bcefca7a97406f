//! The scopes of `check --deep`: wider than those of the table, up to a million state sets. The largest take minutes and a gigabyte, so
//! they are run one after the other, with every thread on the same one.

use spec::ServerId;

use super::default::{FIVE, OUT_OF_BOUND};
use super::features::{CRASHES, DRIFT, LATE_DISKS, LEASES, SLOTS};
use super::{CLOCKS, ONE_PACE, OutOfBound, SHORT_CLOCKS, Scope};

/// The project's claim with drifting clocks, and a restart.
const LEASE_CRASH: Scope =
    Scope { rounds: 1, lease: Some(SHORT_CLOCKS), crashes: 1, crashes_together: Some(1), ..Scope::BASE };

/// Leases with drifting clocks, a restart, and disks that write late. With three servers that all reach each other, it is out of reach.
const EVERYTHING: Scope = Scope {
    flush: true,
    probes: &[
        LEASES,
        DRIFT,
        SLOTS,
        CRASHES,
        LATE_DISKS,
        "the lease moves to another server",
        "a crash loses records",
    ],
    ..LEASE_CRASH
};

/// The deep scopes.
pub const DEEP_SCOPES: &[Scope] = &[
    Scope {
        name: "deep-lost-grant",
        purpose: "a server loses its disk and its lease grant; the run starts without a leader",
        slots: 0,
        updates: 0,
        rounds: 1,
        candidates: Some(2),
        wipes: 1,
        lease: Some(ONE_PACE),
        probes: &["a server that lost its disk takes part again", "a lease is acquired"],
        ..Scope::BASE
    },
    Scope {
        name: "deep-damaged",
        purpose: "a disk loses all votes or its snapshot; progress is checked too",
        slots: 1,
        views: 1,
        updates: 1,
        candidates: Some(1),
        begun: true,
        damages: 1,
        compactions: 1,
        recovery: true,
        probes: &["a server whose disk was damaged takes part again"],
        ..Scope::BASE
    },
    Scope {
        name: "deep-retries",
        purpose: "each server leads once, one restarts, and a client retries at any server",
        views: 3,
        retries: 1,
        crashes: 1,
        crashes_together: Some(1),
        probes: &["an update is decided twice and applied once", "a restarted server votes"],
        ..Scope::BASE
    },
    Scope {
        name: "deep-flush",
        purpose: "disk writes are delayed, and two crashes can each lose pending writes",
        slots: 1,
        crashes: 2,
        crashes_together: Some(2),
        flush: true,
        probes: &["a crash loses records", "a crash keeps some of the records"],
        ..Scope::BASE
    },
    Scope {
        name: "deep-lease",
        purpose: "the lease moves between servers, with two restarts and a resignation",
        slots: 0,
        updates: 0,
        views: 3,
        rounds: 2,
        rounds_together: Some(2),
        crashes: 1,
        crashes_together: Some(2),
        resigns: 1,
        lease: Some(SHORT_CLOCKS),
        probes: &["the lease moves to another server", "a release ends a grant"],
        ..Scope::BASE
    },
    Scope {
        name: "deep-renewal",
        purpose: "a lease is renewed and moves, and a server restarts",
        slots: 0,
        updates: 0,
        views: 3,
        rounds: 2,
        rounds_together: Some(3),
        crashes: 1,
        crashes_together: Some(1),
        lease: Some(SHORT_CLOCKS),
        probes: &["a lease is renewed", "the lease moves to another server"],
        ..Scope::BASE
    },
    Scope {
        name: "deep-terms",
        purpose: "a lease of four clock ticks is renewed and moves, and a server restarts",
        slots: 0,
        updates: 0,
        rounds: 2,
        rounds_together: Some(3),
        crashes: 1,
        crashes_together: Some(1),
        lease: Some(CLOCKS),
        probes: &["a lease is renewed", "the lease moves to another server"],
        ..Scope::BASE
    },
    Scope {
        name: "deep-snapshots",
        purpose: "updates, leases and snapshots",
        slots: 1,
        updates: 1,
        rounds: 1,
        compactions: 1,
        lease: Some(SHORT_CLOCKS),
        probes: &["a lease is acquired", "a lagging server is brought up to date by a snapshot"],
        ..Scope::BASE
    },
    Scope {
        name: "deep-recovery",
        purpose: "updates, leases and a restart; progress is checked too",
        slots: 1,
        updates: 1,
        rounds: 1,
        crashes: 1,
        crashes_together: Some(1),
        lease: Some(SHORT_CLOCKS),
        recovery: true,
        probes: &["a lease is acquired", "a restarted server votes"],
        ..Scope::BASE
    },
    Scope {
        name: "deep-out-of-bound",
        purpose: "the leader's clock exceeds the drift bound, and a restarted server forgets that",
        out_of_bound: Some(OutOfBound { server: ServerId(0), doubts: 2 }),
        crashes: 1,
        crashes_together: Some(1),
        ..OUT_OF_BOUND
    },
    Scope {
        name: "deep-combined",
        purpose: "updates and a lease, with delayed disk writes and no clock drift",
        slots: 1,
        updates: 1,
        rounds: 1,
        rounds_together: Some(1),
        lease: Some(ONE_PACE),
        flush: true,
        probes: &["a lease is acquired", "a lease read sees an update", "a message waits for the disk"],
        ..Scope::BASE
    },
    Scope {
        name: "five-forgotten",
        purpose: "five servers: a slot is chosen and compacted before the old leader learns it",
        compactions: 1,
        ..FIVE
    },
    Scope {
        name: "deep-lease-crash",
        purpose: "two leaders fill two slots and the lease moves, with clock drift and a restart",
        probes: &[LEASES, DRIFT, SLOTS, CRASHES, "the lease moves to another server"],
        ..LEASE_CRASH
    },
    Scope {
        name: "deep-everything-two",
        purpose: "two servers, with clock drift, two slots, a restart and delayed disk writes",
        servers: 2,
        probes: &[LEASES, DRIFT, SLOTS, CRASHES, LATE_DISKS, "a crash loses records"],
        ..EVERYTHING
    },
    Scope {
        name: "deep-everything",
        purpose: "clock drift, two slots, a restart and delayed disk writes; the two leaders cannot reach \
                  each other",
        candidates: Some(2),
        cut: Some([(0, 1); 3]),
        ..EVERYTHING
    },
];
