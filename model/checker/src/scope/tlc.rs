//! Scopes small enough for TLC. They are not part of the default check.

use crate::scope::{SHORT_CLOCKS, Scope};

pub const TLC_SCOPES: &[Scope] = &[
    Scope {
        name: "tlc-agreement",
        purpose: "two views, and a restart of any server",
        crashes: 1,
        crashes_together: Some(1),
        ..BASE
    },
    Scope { name: "tlc-retries", purpose: "a client retries at any server", retries: 1, ..BASE },
    Scope { name: "tlc-plain", purpose: "no reductions", servers: 2, slots: 1, updates: 1, ..BASE },
    Scope {
        name: "tlc-flush",
        purpose: "disk writes are delayed, and a crash can lose pending writes",
        servers: 2,
        crashes: 1,
        crashes_together: Some(1),
        flush: true,
        ..BASE
    },
    Scope {
        name: "tlc-disk",
        purpose: "three servers, with quorums of three promises and one vote",
        quorums: Some((3, 1)),
        slots: 1,
        crashes: 1,
        crashes_together: Some(1),
        flush: true,
        ..BASE
    },
    Scope {
        name: "tlc-stable",
        purpose: "a rejected lease holder moves to a higher view; a leader may resign",
        views_each: 2,
        rounds_together: Some(2),
        resigns: 1,
        ..LEASE
    },
    Scope {
        name: "tlc-reads",
        purpose: "reads under a lease that is renewed, and an update",
        servers: 2,
        slots: 1,
        updates: 1,
        rounds: 2,
        ..LEASE
    },
    Scope {
        name: "tlc-members",
        purpose: "a new server replaces one of two members, and any server restarts",
        updates: 1,
        views: 3,
        crashes: 1,
        crashes_together: Some(1),
        ..MEMBERS
    },
    Scope {
        name: "tlc-members-lease",
        purpose: "a new server replaces a member while a lease is held; leaders resign",
        slots: 1,
        rounds_together: Some(2),
        resigns: 1,
        founders: MEMBERS.founders,
        change: MEMBERS.change,
        views_each: MEMBERS.views_each,
        ..LEASE
    },
];

const MEMBERS: Scope = Scope { founders: Some(2), change: Some((1, 2)), views_each: 2, ..BASE };

const LEASE: Scope = Scope { slots: 0, updates: 0, rounds: 1, lease: Some(SHORT_CLOCKS), ..BASE };

const BASE: Scope = Scope { probes: &[], ..Scope::BASE };
