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
    Scope { name: "tlc-retries", purpose: "a client asks again anywhere", retries: 1, ..BASE },
    Scope { name: "tlc-plain", purpose: "no reductions", servers: 2, slots: 1, updates: 1, ..BASE },
    Scope {
        name: "tlc-flush",
        purpose: "records reach the disk late, and a crash keeps any prefix of them",
        servers: 2,
        crashes: 1,
        crashes_together: Some(1),
        flush: true,
        ..BASE
    },
    Scope {
        name: "tlc-disk",
        purpose: "the same with three servers, all of whose promises but only one of whose votes make a quorum",
        quorums: Some((3, 1)),
        slots: 1,
        crashes: 1,
        crashes_together: Some(1),
        flush: true,
        ..BASE
    },
    Scope {
        name: "tlc-stable",
        purpose: "a leader with a lease is refused and prepares a higher view of its own; leaders resign",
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
        purpose: "of two members one gives way to a third server, and any server restarts",
        updates: 1,
        views: 3,
        crashes: 1,
        crashes_together: Some(1),
        ..MEMBERS
    },
    Scope {
        name: "tlc-members-lease",
        purpose: "the same under a lease that the old members granted; leaders resign",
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
