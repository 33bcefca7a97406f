//! The scopes of `check`. Together they take a few minutes, or one minute without the large ones.

use spec::ServerId;

use super::{Clocks, ONE_PACE, OutOfBound, RESTART_CLOCKS, SHORT_CLOCKS, Scope};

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

/// The scopes in the order `check` explores them: small ones first, for early results; then the longest, so that no thread is
/// left finishing it alone; and the large ones only with `--all`.
pub const SCOPES: &[Scope] = &[
    Scope {
        name: "evicted",
        purpose: "there is room for one session only, and a client asks again",
        views: 1,
        retries: 1,
        sessions_max: Some(1),
        ..Scope::BASE
    },
    Scope {
        name: "every-message",
        purpose: "messages that can change nothing are delivered all the same",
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
        purpose: "one server takes the place of the only founder",
        servers: 2,
        founders: Some(1),
        change: Some((1, 1)),
        slots: 3,
        updates: 1,
        views_each: 2,
        crashes: 1,
        compactions: 1,
        flush: true,
        recovery: true,
        probes: &[
            "a leader commits the change that removes it",
            "a change of the members makes votes behind it void",
            "a server votes that has joined",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "joined",
        purpose: "the only founder takes a second server in, and stays; another change comes too late",
        servers: 2,
        founders: Some(1),
        change: Some((0, 1)),
        other_change: Some((1, 1)),
        views: 3,
        slots: 3,
        updates: 1,
        views_each: 2,
        flush: true,
        recovery: true,
        probes: &[
            "a leader that stays a member stands in the next epoch",
            "a change of the members makes votes behind it void",
            "a change of the members comes too late",
            "a server votes that has joined",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "widened",
        purpose: "three members take a fourth in, and the only one who knows of it may be gone for good",
        servers: 4,
        founders: Some(3),
        change: Some((0, 3)),
        slots: 1,
        updates: 0,
        views_each: 2,
        begun: true,
        candidates: Some(1),
        recovery: true,
        one_fault: true,
        probes: &["a leader that stays a member stands in the next epoch"],
        ..Scope::BASE
    },
    Scope {
        name: "members",
        purpose: "of three members the first gives way to a fourth server",
        servers: 4,
        founders: Some(3),
        change: Some((1, 3)),
        updates: 1,
        views: 3,
        begun: true,
        candidates: Some(3),
        probes: &[
            "a leader commits the change that removes it",
            "a change of the members makes votes behind it void",
            "a server votes that has joined",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "members-lease",
        purpose: "of two members one gives way to a third server, while a lease runs that the old ones granted",
        founders: Some(2),
        change: Some((1, 2)),
        updates: 1,
        rounds: 1,
        begun: true,
        lease: Some(SHORT_CLOCKS),
        probes: &["a leader commits the change that removes it", "a lease is acquired from other members"],
        ..Scope::BASE
    },
    Scope {
        name: "forwarding",
        purpose: "updates reach servers that do not lead, and are passed on",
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
        purpose: "a leader with a lease is refused twice in a renewal interval, and stays",
        slots: 0,
        updates: 0,
        views: 4,
        views_each: 2,
        candidates: Some(2),
        rounds: 1,
        rounds_together: Some(2),
        lease: Some(Clocks { lease_term: 4, grant_term: 4, slow: 2, fast: 2 }),
        probes: &["a lease is acquired", "a leader with a lease prepares a higher view"],
        ..Scope::BASE
    },
    Scope {
        name: "asked-for",
        purpose: "one leader, whose rounds tell the others what they lack",
        views: 1,
        rounds: 1,
        probes: &["a lagging server is reconciled"],
        ..Scope::BASE
    },
    Scope {
        name: "pre-votes",
        purpose: "a server that misses a leader asks the others before it stands",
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
        purpose: "a client does one thing after the other, and an old request comes once more",
        slots: 3,
        retries: 1,
        one_client: true,
        ..Scope::BASE
    },
    Scope {
        name: "all-must-vote",
        purpose: "every server elects itself, and a value needs the votes of all",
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
        name: "quorum",
        purpose: "four servers, where half is no majority",
        servers: 4,
        slots: 1,
        probes: &["a view is established", "a new leader proposes what an old one began"],
        ..Scope::BASE
    },
    Scope {
        name: "reborn",
        purpose: "a server restarts and stands again, and its disk writes late",
        slots: 1,
        views_each: 2,
        candidates: Some(1),
        crashes: 1,
        crashes_together: Some(1),
        flush: true,
        probes: &["a view is established", "a crash loses records"],
        ..Scope::BASE
    },
    Scope {
        name: "short-messages",
        purpose: "the network loses messages with more than one value, so promises travel in parts",
        catch_up_max: Some(1),
        part_votes: Some(1),
        message_max: Some(1),
        recovery: true,
        probes: &["a view is established", "a new leader proposes what an old one began"],
        ..Scope::BASE
    },
    Scope {
        name: "lease-reconfigured",
        purpose: "two servers restart with terms half as long",
        slots: 0,
        updates: 0,
        rounds: 1,
        rounds_together: Some(2),
        crashes: 1,
        crashes_together: Some(2),
        lease: Some(SHORT_CLOCKS),
        restart_lease: Some(RESTART_CLOCKS),
        probes: &["a lease is acquired", "a restarted grantor keeps a candidate out"],
        ..Scope::BASE
    },
    Scope {
        name: "confirmed-reads",
        purpose: "reads without a lease, each confirmed by a round of its own",
        slots: 1,
        updates: 1,
        rounds: 1,
        reads: 1,
        probes: &["a read is served after a round", "a read is refused"],
        ..Scope::BASE
    },
    Scope {
        name: "comeback",
        purpose: "a server stands again, after another view or beside it",
        slots: 1,
        views: 3,
        views_each: 2,
        probes: &["a view is established", "a new leader proposes what an old one began"],
        ..Scope::BASE
    },
    Scope {
        name: "lagging",
        purpose: "a renewal tells a follower that it lags behind what the leader has forgotten",
        slots: 1,
        rounds: 1,
        rounds_together: Some(1),
        compactions: 1,
        recovery: true,
        probes: &[
            "a forgotten slot is asked for",
            "a lagging server is brought up to date by a snapshot",
            "a follower is brought up to date by a snapshot",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "lagging-candidate",
        purpose: "a server that needs a snapshot fetches it before it stands, and everything gets done",
        slots: 1,
        updates: 1,
        candidates: Some(2),
        pre_votes: true,
        own_late: true,
        compactions: 1,
        recovery: true,
        probes: &[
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
        purpose: "everything gets done with late disks and requests that are passed on, also by a candidate that nobody elects",
        servers: 2,
        slots: 1,
        views: 2,
        updates: 1,
        rounds: 1,
        lease: Some(SHORT_CLOCKS),
        forward: true,
        flush: true,
        recovery: true,
        probes: &["an update is forwarded", "a lease is acquired"],
        ..Scope::BASE
    },
    Scope {
        name: "reads",
        purpose: "reads under a lease that moves, among updates",
        slots: 1,
        updates: 1,
        rounds: 1,
        lease: Some(SHORT_CLOCKS),
        probes: &[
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
        purpose: "a leader tells of what its disk then loses",
        slots: 1,
        updates: 1,
        views: 1,
        rounds: 1,
        crashes: 1,
        crashes_together: Some(1),
        flush: true,
        probes: &["a view is established", "a crash loses records"],
        ..Scope::BASE
    },
    Scope {
        name: "damaged-two",
        purpose: "both servers' disks are damaged, or lost, and each tells the other what it knows",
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
            "a server whose disk was damaged takes part again",
            "a server that lacks votes tells another what is chosen",
        ],
        ..Scope::BASE
    },
    Scope {
        name: "lost-grant",
        purpose: "any one server loses its disk, and with it the grant of a lease",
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
        purpose: "everything gets done while a server is gone, deaf or mute for good, or a link is cut one way",
        slots: 1,
        views: 3,
        crashes: 1,
        crashes_together: Some(1),
        recovery: true,
        one_fault: true,
        probes: &["a view is established", "a restarted server votes"],
        ..Scope::BASE
    },
    Scope {
        name: "renewal",
        purpose: "a lease is renewed and then moves, in one run",
        slots: 0,
        updates: 0,
        views: 3,
        rounds: 2,
        rounds_together: Some(3),
        lease: Some(SHORT_CLOCKS),
        probes: &["a lease is renewed", "the lease moves to another server", "a grant keeps a candidate out"],
        ..Scope::BASE
    },
    Scope {
        name: "damaged",
        purpose: "a server's disk loses every vote, and it knows only what it promised",
        slots: 1,
        candidates: Some(2),
        begun: true,
        damages: 1,
        recovery: true,
        probes: &["a server whose disk was damaged takes part again"],
        ..Scope::BASE
    },
    Scope {
        name: "out-of-bound",
        purpose: "a clock goes beyond the bound while leaders doubt it; they come to doubt it, and trust it again",
        ..OUT_OF_BOUND
    },
    Scope {
        name: "agreement",
        purpose: "each server leads once, and servers restart: what is chosen stays chosen",
        views: 3,
        crashes: 2,
        crashes_together: Some(3),
        probes: &[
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
        purpose: "servers forget what they have applied, and one that lags is brought up to date by a snapshot",
        crashes: 1,
        crashes_together: Some(1),
        compactions: 1,
        recovery: true,
        probes: &[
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
        purpose: "five servers, of which some cannot reach each other: a view may pass a leader by unseen",
        probes: &["a lease is acquired", "a lagging server is reconciled"],
        ..FIVE
    },
    Scope {
        name: "recovery",
        large: true,
        purpose: "from every state, without further faults, everything gets done",
        views: 3,
        crashes: 1,
        crashes_together: Some(1),
        recovery: true,
        probes: &["a view is established", "a new leader fills a hole"],
        ..Scope::BASE
    },
    Scope {
        name: "flush",
        large: true,
        purpose: "records reach the disk late, and a crash keeps any prefix of them",
        slots: 1,
        crashes: 1,
        crashes_together: Some(1),
        flush: true,
        probes: &[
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
        probes: &["a view is established", "a new leader proposes what an old one began"],
        ..Scope::BASE
    },
    Scope {
        name: "lease",
        large: true,
        purpose: "the lease moves between servers whose clocks drift, and its holder or a grantor restarts",
        slots: 0,
        updates: 0,
        views: 3,
        crashes: 1,
        crashes_together: Some(1),
        rounds: 2,
        rounds_together: Some(2),
        lease: Some(SHORT_CLOCKS),
        probes: &[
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
        large: true,
        purpose: "from every state some server soon holds the lease, also after a restart and beside a lasting fault",
        slots: 0,
        updates: 0,
        views: 2,
        rounds: 1,
        crashes: 1,
        crashes_together: Some(1),
        lease: Some(SHORT_CLOCKS),
        recovery: true,
        one_fault: true,
        probes: &["a lease is acquired"],
        ..Scope::BASE
    },
    Scope {
        name: "retries",
        large: true,
        purpose: "a client asks again, maybe elsewhere, and its update is decided in two slots",
        views: 3,
        retries: 1,
        probes: &["an update is decided twice and applied once", "a retry is answered with the first result"],
        ..Scope::BASE
    },
    Scope {
        name: "stable",
        large: true,
        purpose: "a leader with a lease is refused and prepares a higher view of its own; leaders resign",
        slots: 0,
        updates: 0,
        views: 3,
        views_each: 2,
        rounds: 1,
        rounds_together: Some(2),
        resigns: 1,
        lease: Some(SHORT_CLOCKS),
        probes: &[
            "a lease is acquired",
            "a leader with a lease prepares a higher view",
            "a release ends a grant",
        ],
        ..Scope::BASE
    },
];
