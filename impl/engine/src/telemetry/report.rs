//! A server's state and what it knows of the others, at one moment.

use std::sync::Arc;

use spec::{ServerSet, Span};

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
    /// The voters of the first group, perhaps including this one, that have lacked a chosen slot for a while.
    pub catching_up: ServerSet,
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
        verdict(&self.status, &self.peers, self.catching_up)
    }
}

/// The cluster's health as seen by a server with this status and these peer reports.
pub(crate) fn verdict(status: &Status, peers: &[PeerReport], catching_up: ServerSet) -> Verdict {
    if status.role == Standing::Removed {
        return Verdict::OF_REMOVED;
    }
    let heard = peers.iter().filter(|peer| peer.is_heard()).flat_map(|peer| &peer.status);
    Verdict::of(peers.len() + 1, heard.chain([status])).with_unready(catching_up, catching_up)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::Health;
    use crate::telemetry::sample::status;

    #[test]
    fn a_server_that_was_removed_raises_no_alarm_about_those_that_tell_it_nothing() {
        let verdict = verdict(&Status { role: Standing::Removed, ..status() }, &[], ServerSet::EMPTY);
        assert_eq!(
            (verdict.health(), verdict.to_string()),
            (Health::Unknown, "removed: ask the current members".into())
        );
    }
}
