//! Sample values for tests, here and in the front ends.

use std::sync::Arc;

use leasehold_transport as transport;
use spec::{Membership, ServerId, Slot, Span, View};

use super::{Drops, EventCounts, GroupReport, Histogram, PeerReport, Report, Work};
use crate::support::clock::{Pace, Rates, millis};
use crate::wire::status::{Counters, ServerRole, Status, Verdict};

/// A leader's status.
pub fn status() -> Status {
    Status {
        server: 0,
        incarnation: 0,
        boots: 3,
        recovery: None,
        role: ServerRole::Leading,
        view: View::new(7, ServerId(0)),
        committed: Slot(120),
        applied: Slot(119),
        lease_remaining_ms: Some(400.5),
        clocks_apart: vec![ServerId(2)],
        counters: Counters { applied: 100, syncs: 2, ..Counters::default() },
        disk_full: false,
        groups: 1,
        epoch: Slot::NONE,
        membership: Membership::of((0..3).map(ServerId).collect()),
    }
}

/// A report with every field populated.
pub fn report() -> Report {
    let mut histogram = Histogram::default();
    [1, 2, 40].into_iter().for_each(|took| histogram.note(millis(took)));
    let peer = |server, heard: Option<Span>| PeerReport {
        server: ServerId(server),
        address: Some(([10, 0, 0, server], 7000).into()),
        heard,
        loss: heard.map(|_| 0.25),
        round_trip: heard.map(|_| Span(1_500_000)),
        clock: heard.map(|_| Rates { least_ppm: -20, most_ppm: 30 }),
        clock_apart: heard.is_none().then_some(Pace::Faster),
        status: heard.map(|_| Status {
            server,
            committed: Slot(100),
            role: ServerRole::Follower,
            ..status()
        }),
    };
    let peers = vec![peer(1, Some(millis(20))), peer(2, None)];
    let group = GroupReport {
        lacks_leader: false,
        group: 0,
        epoch: Slot::NONE,
        membership: status().membership,
        is_member: true,
        is_behind: false,
        is_stuck: false,
        disputers: spec::ServerSet::EMPTY,
        working_peers: [ServerId(1)].into_iter().collect(),
        leader: Some(ServerId(0)),
        verdict: Verdict::of(3, peers.iter().flat_map(|peer| &peer.status).chain([&status()])),
        status: Some(status()),
    };
    Report {
        cluster: 9,
        uptime: millis(61_000),
        lease_term: millis(600),
        status: status(),
        peers,
        groups: vec![group],
        stalled: None,
        event_counts: EventCounts { view_changes: 4, leases_renewed: 5, ..EventCounts::default() },
        drops: Drops::of(&transport::Counters::default(), 6, 8),
        syncs: histogram,
        updates: histogram,
        history: Arc::new([Work {
            at_ms: 60_000.0,
            updates_per_second: 12.0,
            update_s: Some(0.0025),
            sync_s: None,
        }]),
    }
}
