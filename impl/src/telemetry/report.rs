//! A server's state and what it knows of the others, at one moment.

use std::sync::Arc;

use spec::Span;

use super::drops::Drops;
use super::events::EventCounts;
use super::heartbeats::PeerReport;
use super::histogram::Histogram;
use super::history::Work;
use crate::status::{Standing, Status, Verdict};

/// Everything that the page, `/status.json` and `/metrics` show, except the events.
#[derive(Clone, PartialEq, Debug)]
pub struct Report {
    /// The cluster's id.
    pub cluster: u64,
    /// How long the server has been running.
    pub uptime: Span,
    /// The term of its leases; zero if leases are off.
    pub lease_term: Span,
    /// The server's status.
    pub status: Status,
    /// Its information about its peers.
    pub peers: Vec<PeerReport>,
    /// Event counts since it started.
    pub event_counts: EventCounts,
    /// Dropped datagrams, by reason.
    pub drops: Drops,
    /// How long syncs took.
    pub syncs: Histogram,
    /// Latency of client updates, from their arrival here to the response.
    pub updates: Histogram,
    /// Its load over the last few minutes, oldest first.
    pub history: Arc<[Work]>,
}

impl Report {
    /// Whether the cluster works, as this server sees it.
    #[must_use]
    pub fn verdict(&self) -> Verdict {
        verdict(&self.status, &self.peers)
    }
}

/// The cluster's health as seen by a server with this status and these peer reports.
pub(crate) fn verdict(status: &Status, peers: &[PeerReport]) -> Verdict {
    if status.role == Standing::Removed {
        return Verdict::OF_REMOVED;
    }
    let heard = peers.iter().filter(|peer| peer.is_heard()).flat_map(|peer| &peer.status);
    Verdict::of(peers.len() + 1, heard.chain([status]))
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::clock::{Pace, Rates, millis};
    use crate::status::{Counters, Health};
    use leasehold_transport as transport;
    use spec::{Membership, ServerId, Slot, View};

    pub(crate) fn status() -> Status {
        Status {
            server: 0,
            incarnation: 0,
            boots: 3,
            recovery: None,
            role: Standing::Leading,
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
    pub(crate) fn report() -> Report {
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
                role: Standing::Follower,
                ..status()
            }),
        };
        Report {
            cluster: 9,
            uptime: millis(61_000),
            lease_term: millis(600),
            status: status(),
            peers: vec![peer(1, Some(millis(20))), peer(2, None)],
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

    #[test]
    fn a_server_that_was_removed_raises_no_alarm_about_those_that_tell_it_nothing() {
        let verdict = verdict(&Status { role: Standing::Removed, ..status() }, &[]);
        assert_eq!(
            (verdict.health(), verdict.to_string()),
            (Health::Unknown, "removed: ask the current members".into())
        );
    }
}
