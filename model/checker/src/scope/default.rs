//! The scopes of `check` for the protocol's parts.

use spec::ServerId;

use super::features::{
    CRASHES, DRIFT, FIVE_SERVERS, LATE_DISKS, LEASES, LOST_DISKS, MEMBERS, PARTS, PRE_VOTES, RETRIES, SLOTS,
    SNAPSHOTS, VIEWS,
};
use super::{ANY_PACE, Clocks, ONE_PACE, OutOfBound, RESTART_CLOCKS, SHORT_CLOCKS, Scope};

/// Five servers with some links cut, and the smallest bounds that show the consequences.
pub(super) const FIVE: Scope = Scope {
    servers: 5,
    slots: 1,
    candidates: Some(2),
    begun: true,
    cut: Some([(0, 2), (0, 4), (1, 3)]),
    rounds: 2,
    rounds_together: Some(3),
    lease: Some(ONE_PACE),
    still: true,
    ..Scope::BASE
};

/// Two leaders, and a third server whose clock goes beyond the bound.
pub(super) const OUT_OF_BOUND: Scope = Scope {
    slots: 0,
    updates: 0,
    rounds: 2,
    candidates: Some(2),
    begun: true,
    lease: Some(SHORT_CLOCKS),
    out_of_bound: Some(OutOfBound { server: ServerId(2), doubts: 2 }),
    probes: &[
        "a lease is acquired",
        "a lease ends because a clock is in doubt",
        "a lease rests on clocks that are not in doubt",
    ],
    ..Scope::BASE
};

/// Four servers whose quorums differ, so that two quorums of one phase need not intersect.
const FLEXIBLE_LEASE: Scope = Scope {
    servers: 4,
    quorums: Some((3, 2)),
    slots: 0,
    updates: 0,
    rounds: 1,
    lease: Some(ONE_PACE),
    probes: &[LEASES, "the lease moves to another server"],
    ..Scope::BASE
};

/// Four servers whose quorums differ, with one update, and one round for a leader or its rival.
const FLEXIBLE_READS: Scope = Scope {
    slots: 1,
    updates: 1,
    candidates: Some(2),
    begun: true,
    rounds_together: Some(1),
    lease: None,
    ..FLEXIBLE_LEASE
};

/// A cluster's default: leases keep the leader in office, and a quorum confirms each read.
const QUORUM_READS: Scope = Scope {
    slots: 1,
    updates: 1,
    candidates: Some(2),
    begun: true,
    rounds: 2,
    rounds_together: Some(0),
    reads: 2,
    lease: Some(ONE_PACE),
    lease_reads: false,
    probes: &[LEASES, "a lease holder's read is served after a round", "a read is refused"],
    ..Scope::BASE
};

/// The project's central claim, and then a scope for each part of the protocol.
pub(super) const PROTOCOL: &[Scope] = &[
    Scope {
        name: "paxos-lease",
        purpose: "two leaders fill two slots, and the lease moves between them",
        rounds: 1,
        lease: Some(ONE_PACE),
        probes: &[
            LEASES,
            SLOTS,
            "the lease moves to another server",
            "a lease read sees an update",
            "a lease read must wait for older views",
            "an older view completes a value under a lease",
            "a new leader fills a hole",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "evicted",
        purpose: "a client retries after its session was evicted",
        views: 1,
        retries: 1,
        sessions_max: Some(1),
        probes: &[SLOTS, RETRIES, "an update of an evicted session is refused"],
        ..Scope::BASE
    },
    Scope {
        name: "every-message",
        purpose: "every message is delivered, even those that should have no effect",
        servers: 2,
        slots: 1,
        views: 3,
        views_each: 2,
        updates: 1,
        every_message: true,
        ..Scope::BASE
    },
    Scope {
        name: "replaced",
        purpose: "a new server replaces the only member",
        servers: 2,
        founders: Some(1),
        change: Some((1, 1)),
        slots: 3,
        updates: 1,
        views_each: 2,
        crashes: 1,
        compactions: 1,
        flush: true,
        probes: &[
            SLOTS,
            CRASHES,
            LATE_DISKS,
            SNAPSHOTS,
            MEMBERS,
            "a leader commits the change that removes it",
            "a change of the members makes votes behind it void",
            "a server votes that has joined",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "joined",
        large: true,
        purpose: "the only member adds a second server; a competing change comes too late",
        servers: 2,
        founders: Some(1),
        change: Some((0, 1)),
        other_change: Some((1, 1)),
        views: 3,
        slots: 3,
        updates: 1,
        views_each: 2,
        flush: true,
        probes: &[
            SLOTS,
            VIEWS,
            LATE_DISKS,
            MEMBERS,
            "a leader that stays a member stands in the next epoch",
            "a change of the members makes votes behind it void",
            "a change of the members comes too late",
            "a server votes that has joined",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "widened",
        purpose: "three members add a fourth; the only server that knows it may fail for good",
        servers: 4,
        founders: Some(3),
        change: Some((0, 3)),
        slots: 1,
        updates: 0,
        views_each: 2,
        begun: true,
        candidates: Some(1),
        probes: &["a leader that stays a member stands in the next epoch"],
        ..Scope::BASE
    },
    Scope {
        name: "members",
        large: true,
        purpose: "a new server replaces one of three members",
        servers: 4,
        founders: Some(3),
        change: Some((1, 3)),
        updates: 1,
        views: 3,
        begun: true,
        candidates: Some(3),
        probes: &[
            SLOTS,
            VIEWS,
            MEMBERS,
            "a leader commits the change that removes it",
            "a change of the members makes votes behind it void",
            "a server votes that has joined",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "members-lease",
        purpose: "a new server replaces one of two members while a lease is held",
        founders: Some(2),
        change: Some((1, 2)),
        updates: 1,
        rounds: 1,
        begun: true,
        lease: Some(SHORT_CLOCKS),
        probes: &[
            DRIFT,
            SLOTS,
            MEMBERS,
            "a leader commits the change that removes it",
            "a lease is acquired from other members",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "forwarding",
        purpose: "followers forward updates to the leader",
        slots: 1,
        updates: 1,
        forward: true,
        probes: &[
            "an update is forwarded",
            "an update is redirected",
            "a forwarded update is answered where it came from",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "unrest",
        purpose: "a lease holder is rejected twice in one renewal interval, and remains leader",
        slots: 0,
        updates: 0,
        views: 4,
        views_each: 2,
        candidates: Some(2),
        rounds: 1,
        rounds_together: Some(2),
        lease: Some(Clocks { lease_term: 4, grant_term: 4, slow: 2, fast: 2 }),
        probes: &[VIEWS, "a lease is acquired", "a leader with a lease prepares a higher view"],
        ..Scope::BASE
    },
    Scope {
        name: "unrest-doubts",
        purpose: "a lease holder begins to doubt a clock, is rejected, and remains leader",
        slots: 0,
        updates: 0,
        views: 3,
        views_each: 2,
        candidates: Some(2),
        rounds: 2,
        rounds_together: Some(1),
        lease: Some(Clocks { lease_term: 4, grant_term: 4, slow: 2, fast: 2 }),
        out_of_bound: Some(OutOfBound { server: ServerId(1), doubts: 1 }),
        probes: &[VIEWS, "a lease is acquired", "a leader with a lease prepares a higher view"],
        ..Scope::BASE
    },
    Scope {
        name: "asked-for",
        purpose: "followers learn from heartbeats that they lag, and catch up",
        views: 1,
        rounds: 1,
        probes: &["a lagging server is reconciled"],
        ..Scope::BASE
    },
    Scope {
        name: "pre-votes",
        purpose: "a server asks for pre-votes before it starts an election",
        slots: 1,
        updates: 1,
        candidates: Some(2),
        pre_votes: true,
        own_late: true,
        probes: &["a view is established", "a new leader proposes what an old one began"],
        ..Scope::BASE
    },
    Scope {
        name: "one-client",
        purpose: "one client sends updates in sequence, and an old request arrives again",
        slots: 3,
        retries: 1,
        one_client: true,
        probes: &[SLOTS, RETRIES],
        ..Scope::BASE
    },
    Scope {
        name: "all-must-vote",
        large: true,
        purpose: "one promise elects a leader, and a value needs the votes of all servers",
        quorums: Some((1, 3)),
        slots: 1,
        views: 3,
        views_each: 2,
        probes: &["a view is established", "a new leader proposes what an old one began"],
        ..Scope::BASE
    },
    Scope {
        name: "quorums",
        purpose: "four servers with quorums of three promises and two votes",
        servers: 4,
        quorums: Some((3, 2)),
        slots: 1,
        probes: &["a view is established", "a new leader proposes what an old one began"],
        ..Scope::BASE
    },
    Scope {
        name: "flexible-lease",
        purpose: "the lease moves among four servers, of which three elect and two grant",
        ..FLEXIBLE_LEASE
    },
    Scope {
        name: "flexible-election",
        purpose: "the lease moves among four servers, of which two elect and three grant",
        quorums: Some((2, 3)),
        ..FLEXIBLE_LEASE
    },
    Scope {
        name: "flexible-reads",
        purpose: "with quorums of three and two, a lease holder serves reads while a rival commits an update",
        lease: Some(ONE_PACE),
        still: true,
        probes: &["a lease read sees an update"],
        ..FLEXIBLE_READS
    },
    Scope {
        name: "flexible-confirmed",
        purpose: "with quorums of three and two and no lease, a quorum confirms a read",
        reads: 1,
        rounds_together: Some(0),
        probes: &["a read is served after a round", "a read is refused"],
        ..FLEXIBLE_READS
    },
    Scope {
        name: "quorum",
        purpose: "four servers, so two are half but not a majority",
        servers: 4,
        slots: 1,
        probes: &["a view is established", "a new leader proposes what an old one began"],
        ..Scope::BASE
    },
    Scope {
        name: "reborn",
        purpose: "a server restarts and runs for leader again, with delayed disk writes",
        slots: 1,
        views_each: 2,
        candidates: Some(1),
        crashes: 1,
        crashes_together: Some(1),
        flush: true,
        probes: &[CRASHES, LATE_DISKS, "a view is established", "a crash loses records"],
        ..Scope::BASE
    },
    Scope {
        name: "short-messages",
        purpose: "the network drops long messages, so promises are sent in parts",
        catch_up_max: Some(1),
        part_votes: Some(1),
        message_max: Some(1),
        probes: &[SLOTS, PARTS, "a view is established", "a new leader proposes what an old one began"],
        ..Scope::BASE
    },
    Scope {
        name: "lease-reconfigured",
        purpose: "two servers restart with their lease and grant terms halved",
        slots: 0,
        updates: 0,
        rounds: 1,
        rounds_together: Some(2),
        crashes: 1,
        crashes_together: Some(2),
        lease: Some(SHORT_CLOCKS),
        restart_lease: Some(RESTART_CLOCKS),
        probes: &[DRIFT, CRASHES, "a lease is acquired", "a restarted grantor keeps a candidate out"],
        ..Scope::BASE
    },
    Scope {
        name: "confirmed-reads",
        purpose: "without a lease, a quorum confirms each read",
        slots: 1,
        updates: 1,
        rounds: 1,
        reads: 1,
        probes: &["a read is served after a round", "a read is refused"],
        ..Scope::BASE
    },
    Scope {
        name: "confirmed-lease",
        purpose: "without lease reads, a quorum confirms each read of a lease holder",
        ..QUORUM_READS
    },
    Scope {
        name: "any-clocks",
        purpose: "without lease reads, reads are fresh although clocks stand still or run at any rate",
        lease: Some(ANY_PACE),
        probes: &[
            "a lease holder's read is served after a round",
            "a read waits at a lease holder that lacks an acknowledged update",
        ],
        ..QUORUM_READS
    },
    Scope {
        name: "any-clocks-crash",
        purpose: "reads are fresh whatever the clocks do, while a server restarts",
        rounds: 1,
        rounds_together: Some(1),
        reads: 1,
        crashes: 1,
        crashes_together: Some(1),
        lease: Some(ANY_PACE),
        probes: &[CRASHES, "a read is served after a round"],
        ..QUORUM_READS
    },
    Scope {
        name: "any-clocks-members",
        purpose: "reads are fresh whatever the clocks do, while a new server replaces one of two members",
        founders: Some(2),
        change: Some((1, 2)),
        slots: 2,
        candidates: None,
        lease: Some(ANY_PACE),
        probes: &[MEMBERS, "a lease holder's read is served after a round"],
        ..QUORUM_READS
    },
    Scope {
        name: "any-clocks-lost",
        large: true,
        purpose: "reads are fresh whatever the clocks do, while a server recovers its lost disk",
        rounds: 1,
        reads: 1,
        wipes: 1,
        lease: Some(ANY_PACE),
        probes: &[LOST_DISKS, "a read is served after a round"],
        ..QUORUM_READS
    },
    Scope {
        name: "comeback",
        large: true,
        purpose: "the same server runs for leader twice, competing with another",
        slots: 1,
        views: 3,
        views_each: 2,
        probes: &["a view is established", "a new leader proposes what an old one began"],
        ..Scope::BASE
    },
    Scope {
        name: "lagging",
        purpose: "a follower needs slots that the leader has already compacted",
        slots: 1,
        rounds: 1,
        rounds_together: Some(1),
        compactions: 1,
        probes: &[
            "a forgotten slot is asked for",
            "a lagging server is brought up to date by a snapshot",
            "a follower is brought up to date by a snapshot",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "lagging-candidate",
        purpose: "a lagging server fetches a snapshot before it runs for leader",
        slots: 1,
        updates: 1,
        candidates: Some(2),
        pre_votes: true,
        own_late: true,
        compactions: 1,
        probes: &[
            SNAPSHOTS,
            PRE_VOTES,
            "a snapshot is offered instead of a pre-vote",
            "a follower is brought up to date by a snapshot",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "lost-disk",
        purpose: "any one server loses its disk, and recovers from the others",
        slots: 1,
        views: 1,
        updates: 1,
        candidates: Some(1),
        begun: true,
        wipes: 1,
        own_late: true,
        probes: &["a server that lost its disk takes part again"],
        ..Scope::BASE
    },
    Scope {
        name: "lease-forwarding",
        large: true,
        purpose: "followers and failed candidates forward requests, with delayed disk writes",
        servers: 2,
        slots: 1,
        views: 2,
        updates: 1,
        rounds: 1,
        lease: Some(SHORT_CLOCKS),
        forward: true,
        flush: true,
        probes: &[DRIFT, LATE_DISKS, "an update is forwarded", "a lease is acquired"],
        ..Scope::BASE
    },
    Scope {
        name: "reads",
        large: true,
        purpose: "leaders serve reads and an update while the lease moves",
        slots: 1,
        updates: 1,
        rounds: 1,
        lease: Some(SHORT_CLOCKS),
        probes: &[
            LEASES,
            DRIFT,
            "a lease read sees an update",
            "a lease read must wait for older views",
            "an older view completes a value under a lease",
            "the lease moves to another server",
            "a lagging server is reconciled",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "late-disk",
        purpose: "a leader sends messages, then crashes and loses its pending writes",
        slots: 1,
        updates: 1,
        views: 1,
        rounds: 1,
        crashes: 1,
        crashes_together: Some(1),
        flush: true,
        probes: &[CRASHES, LATE_DISKS, "a view is established", "a crash loses records"],
        ..Scope::BASE
    },
    Scope {
        name: "damaged-two",
        purpose: "both servers have damaged or lost disks, and repair each other",
        servers: 2,
        slots: 1,
        views: 1,
        updates: 1,
        candidates: Some(1),
        begun: true,
        wipes: 1,
        damages: 2,
        compactions: 1,
        probes: &[
            SNAPSHOTS,
            LOST_DISKS,
            "a server whose disk was damaged takes part again",
            "a server that lacks votes tells another what is chosen",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "lost-grant",
        purpose: "a server loses its disk, and so forgets that it granted a lease",
        slots: 0,
        updates: 0,
        rounds: 1,
        candidates: Some(2),
        begun: true,
        wipes: 1,
        lease: Some(ONE_PACE),
        probes: &["a server that lost its disk takes part again", "a lease is acquired"],
        ..Scope::BASE
    },
    Scope {
        name: "lasting-crash",
        large: true,
        purpose: "work completes although one server or one link fails permanently",
        slots: 1,
        views: 3,
        crashes: 1,
        crashes_together: Some(1),
        probes: &[VIEWS, CRASHES, "a view is established", "a restarted server votes"],
        ..Scope::BASE
    },
    Scope {
        name: "renewal",
        large: true,
        purpose: "a lease is renewed and then moves, in one run",
        slots: 0,
        updates: 0,
        views: 3,
        rounds: 2,
        rounds_together: Some(3),
        lease: Some(SHORT_CLOCKS),
        probes: &[
            LEASES,
            DRIFT,
            VIEWS,
            "a lease is renewed",
            "the lease moves to another server",
            "a grant keeps a candidate out",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "damaged",
        purpose: "a damaged disk loses all votes but keeps the promise",
        slots: 1,
        candidates: Some(2),
        begun: true,
        damages: 1,
        probes: &["a server whose disk was damaged takes part again"],
        ..Scope::BASE
    },
    Scope {
        name: "out-of-bound",
        large: true,
        purpose: "a clock exceeds the drift bound; leaders distrust it, then trust it again",
        ..OUT_OF_BOUND
    },
    Scope {
        name: "paxos-lease-cut",
        purpose: "the central claim with two leaders that cannot reach each other, which stateright exhausts in seconds",
        candidates: Some(2),
        cut: Some([(0, 1); 3]),
        rounds: 1,
        lease: Some(ONE_PACE),
        probes: &[LEASES, SLOTS, "the lease moves to another server"],
        ..Scope::BASE
    },
    Scope {
        name: "agreement",
        purpose: "each server leads once, and servers restart; chosen values never change",
        views: 3,
        crashes: 2,
        crashes_together: Some(3),
        probes: &[
            SLOTS,
            VIEWS,
            CRASHES,
            "a view is established",
            "a new leader proposes what an old one began",
            "a new leader fills a hole",
            "a stale Propose is refused",
            "a stale Prepare is refused",
            "a leader is refused and steps down",
            "a committed slot is answered with its Commit",
            "a mark meets votes of another view",
            "a server learns by a mark",
            "a restarted server votes",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "compaction",
        large: true,
        purpose: "servers compact their logs, and a lagging server catches up from a snapshot",
        crashes: 1,
        crashes_together: Some(1),
        compactions: 1,
        probes: &[
            SLOTS,
            CRASHES,
            "a server forgets its log",
            "a forgotten slot is asked for",
            "a forgotten slot is proposed",
            "a lagging server is brought up to date by a snapshot",
            "a snapshot comes late to a server that knows more",
            "a leader installs a snapshot over its own proposal",
            "a new leader meets a promise that lacks a forgotten value",
            "a server restarts from a snapshot",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "five",
        large: true,
        purpose: "five servers with some links cut, so a leader can be replaced without noticing",
        probes: &[FIVE_SERVERS, "a lease is acquired", "a lagging server is reconciled"],
        ..FIVE
    },
    Scope {
        name: "recovery",
        large: true,
        purpose: "once faults stop, all pending work completes, from every state",
        views: 3,
        crashes: 1,
        crashes_together: Some(1),
        probes: &[SLOTS, VIEWS, CRASHES, "a view is established", "a new leader fills a hole"],
        ..Scope::BASE
    },
    Scope {
        name: "unaided",
        large: true,
        purpose: "a leader completes all pending work without a new election",
        patient: true,
        forward: true,
        candidates: Some(2),
        begun: true,
        probes: &[SLOTS, "a new leader fills a hole", "an update is forwarded"],
        ..Scope::BASE
    },
    Scope {
        name: "five-leaders",
        purpose: "any two of five servers lead, without symmetry reduction",
        servers: 5,
        slots: 0,
        updates: 0,
        views_each: 2,
        probes: &[FIVE_SERVERS, "a view is established"],
        ..Scope::BASE
    },
    Scope {
        name: "five-proposers",
        large: true,
        purpose: "any one of five servers leads and commits two values",
        servers: 5,
        views: 1,
        views_each: 2,
        probes: &[FIVE_SERVERS, SLOTS],
        ..Scope::BASE
    },
    Scope {
        name: "five-holders",
        purpose: "any one of five servers leads and gets the lease",
        servers: 5,
        slots: 0,
        updates: 0,
        views: 1,
        views_each: 2,
        rounds: 1,
        lease: Some(ONE_PACE),
        probes: &[FIVE_SERVERS, LEASES],
        ..Scope::BASE
    },
    Scope {
        name: "flush",
        large: true,
        purpose: "disk writes are delayed, and a crash can lose pending writes",
        slots: 1,
        crashes: 1,
        crashes_together: Some(1),
        flush: true,
        probes: &[
            CRASHES,
            "a view is established",
            "a crash loses records",
            "a crash keeps some of the records",
            "a message waits for the disk",
            "a new leader proposes what an old one began",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "majorities",
        large: true,
        purpose: "five servers and majorities of three",
        servers: 5,
        slots: 1,
        probes: &[FIVE_SERVERS, "a view is established", "a new leader proposes what an old one began"],
        ..Scope::BASE
    },
    Scope {
        name: "lease",
        purpose: "the lease moves while clocks drift, and its holder or a grantor restarts",
        slots: 0,
        updates: 0,
        views: 3,
        crashes: 1,
        crashes_together: Some(1),
        rounds: 2,
        rounds_together: Some(2),
        lease: Some(SHORT_CLOCKS),
        probes: &[
            DRIFT,
            VIEWS,
            CRASHES,
            "a lease is acquired",
            "a lease is renewed",
            "the lease moves to another server",
            "a grant keeps a candidate out",
            "a restarted grantor keeps a candidate out",
            "a restarted leader meets a grant of its old view",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "lease-recovery",
        purpose: "some server always gets the lease, even after a restart or a permanent fault",
        slots: 0,
        updates: 0,
        views: 2,
        rounds: 1,
        crashes: 1,
        crashes_together: Some(1),
        lease: Some(SHORT_CLOCKS),
        probes: &[DRIFT, CRASHES, "a lease is acquired"],
        ..Scope::BASE
    },
    Scope {
        name: "retries",
        large: true,
        purpose: "a client retries at any server, so its update is chosen in two slots",
        views: 3,
        retries: 1,
        probes: &[
            SLOTS,
            VIEWS,
            "an update is decided twice and applied once",
            "a retry is answered with the first result",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "stable",
        large: true,
        purpose: "a rejected lease holder moves to a higher view; a leader may resign",
        slots: 0,
        updates: 0,
        views: 3,
        views_each: 2,
        rounds: 1,
        rounds_together: Some(2),
        resigns: 1,
        lease: Some(SHORT_CLOCKS),
        probes: &[
            DRIFT,
            VIEWS,
            "a lease is acquired",
            "a leader with a lease prepares a higher view",
            "a release ends a grant",
        ],
        ..Scope::BASE
    },
];
