//! The scopes that `check` adds when refinement is skipped. Refinement stops a wrong step where it happens. Without it, a search
//! must follow that step until it does harm, which takes a rival, a second round or a fifth server that the default scopes lack.

use spec::ServerId;

use super::default::FIVE;
use super::features::{
    DAMAGED_DISKS, FIVE_SERVERS, LATE_DISKS, LEASES, LOST_DISKS, MEMBERS, SLOTS, SNAPSHOTS,
};
use super::{Clocks, Limits, ONE_PACE, OutOfBound, Scope};

/// Scopes of variants and of `check --all`.
const BORROWED: [&str; 12] = [
    "lease-renewed",
    "lease-resigned",
    "lease-comeback",
    "lease-handed-back",
    "out-of-bound",
    "reads",
    "five",
    "taken-in",
    "taught",
    "joined",
    "lost-disk-alone",
    "shrink-rival-lease",
];

/// Terms that a clock's leap or a shorter term can cut short.
const TWO_TICKS: Clocks = Clocks { lease_term: 2, grant_term: 2, ..ONE_PACE };

/// A leader, and a rival that hears of it only through the other servers.
const RIVAL: Scope =
    Scope { slots: 1, candidates: Some(2), begun: true, cut: Some([(0, 1); 3]), ..Scope::BASE };

/// Each of the two asks for the lease once.
const RIVAL_LEASE: Scope = Scope {
    slots: 0,
    updates: 0,
    rounds: 1,
    rounds_together: Some(2),
    lease: Some(ONE_PACE),
    probes: &[LEASES],
    ..RIVAL
};

/// A leader and its rival each ask for the lease once, after a change that keeps all members.
const NEXT_EPOCH: Scope = Scope {
    change: Some((0, 2)),
    slots: 1,
    views: 3,
    views_each: 2,
    probes: &[LEASES, MEMBERS],
    ..RIVAL_LEASE
};

pub(super) const SCOPES: &[Scope] = &[
    Scope {
        name: "rival-renews",
        purpose: "two leaders each renew the lease, and one of them leads again",
        views: 3,
        views_each: 2,
        rounds: 2,
        rounds_together: Some(5),
        ..RIVAL_LEASE
    },
    Scope {
        name: "rival-five-rounds",
        purpose: "among five servers a leader renews the lease, and a rival asks for it",
        servers: 5,
        cut: Some([(0, 1), (0, 4), (1, 2)]),
        rounds: 2,
        rounds_together: Some(3),
        probes: &[LEASES, FIVE_SERVERS],
        ..RIVAL_LEASE
    },
    Scope {
        name: "rival-epoch-restart",
        purpose: "a grantor restarts after a change of members, while time stands still",
        still: true,
        crashes: 1,
        crashes_together: Some(1),
        ..NEXT_EPOCH
    },
    Scope {
        name: "rival-epoch-doubt",
        purpose: "a clock exceeds the drift bound after a change of members",
        lease: Some(TWO_TICKS),
        out_of_bound: Some(OutOfBound { server: ServerId(2), doubts: 1 }),
        ..NEXT_EPOCH
    },
    Scope {
        name: "rival-lost-terms",
        purpose: "a grantor loses its disk and returns with shorter terms, while own messages are late",
        cut: None,
        rounds_together: None,
        lease: Some(TWO_TICKS),
        restart_lease: Some(ONE_PACE),
        wipes: 1,
        own_late: true,
        limits: Limits { timers: true, ..Limits::NONE },
        probes: &[LEASES, LOST_DISKS],
        ..RIVAL_LEASE
    },
    Scope {
        name: "rival-slow-read",
        purpose: "a leader that waits for slow answers has a read, while a rival commits an update",
        updates: 1,
        rounds: 2,
        rounds_together: Some(2),
        reads: 1,
        limits: Limits { slow_rounds: Some(2), ..Limits::NONE },
        probes: &["a read is served after a round"],
        ..RIVAL
    },
    Scope {
        name: "rival-learner-read",
        purpose: "a leader with a learner has a read, while a rival commits an update",
        servers: 4,
        founders: Some(3),
        change: Some((0, 2)),
        learners: true,
        cut: Some([(0, 1), (1, 3), (2, 3)]),
        slots: 2,
        updates: 1,
        views: 3,
        views_each: 2,
        rounds: 1,
        rounds_together: Some(0),
        reads: 1,
        limits: Limits { window: Some(1), ..Limits::NONE },
        probes: &[MEMBERS, "a read is served after a round"],
        ..RIVAL
    },
    Scope {
        name: "rival-lost-promise",
        purpose: "the only server that hears both leaders loses its disk",
        wipes: 1,
        probes: &[LOST_DISKS],
        ..RIVAL
    },
    Scope {
        name: "rival-five-snapshot",
        purpose: "five servers: a slot is chosen and compacted before the old leader learns it",
        rounds_together: Some(2),
        compactions: 1,
        probes: &[FIVE_SERVERS, SNAPSHOTS],
        ..FIVE
    },
    Scope {
        name: "damaged-again",
        purpose: "a disk is damaged, and damaged again with a second slot on it",
        views: 1,
        candidates: Some(1),
        begun: true,
        damages: 2,
        probes: &[SLOTS, DAMAGED_DISKS],
        ..Scope::BASE
    },
    Scope {
        name: "repeated-over-gap",
        purpose: "a leader repeats its messages while only the later of two slots is chosen",
        servers: 2,
        views: 1,
        candidates: Some(1),
        flush: true,
        limits: Limits { timers: true, repeats: true, ..Limits::NONE },
        probes: &[SLOTS, LATE_DISKS],
        ..Scope::BASE
    },
];

/// The scopes that follow a wrong step until it does harm.
///
/// # Panics
/// If a name is unknown.
pub fn harm_scopes() -> impl Iterator<Item = &'static Scope> {
    let named = |name| super::named(name).unwrap_or_else(|| panic!("there is no scope {name}"));
    BORROWED.into_iter().map(named).chain(SCOPES)
}
