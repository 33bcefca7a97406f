//! A server's state and what it knows of the others, at one moment.

use std::sync::Arc;

use spec::{Membership, ServerId, ServerSet, Slot, Span};

use super::drops::Drops;
use super::events::EventCounts;
use super::heartbeats::PeerReport;
use super::histogram::Histogram;
use super::history::Work;
use crate::support::clock::millis;
use crate::wire::status::{ServerRole, Status, Verdict};

/// A server that has not reported for this long, or whose sync has not ended, is stalled.
pub const STALLED_AFTER: Span = millis(2_000);

/// Everything that the page, `/status.json` and `/metrics` show, except the events.
#[derive(Clone, PartialEq, Debug)]
pub struct Report {
    /// The cluster's id.
    pub cluster: u64,
    /// How long the server has been running.
    pub uptime: Span,
    /// The term of its leases; zero if leases are off.
    pub lease_term: Span,
    /// The server's status in the first group.
    pub status: Status,
    /// Its information about its peers.
    pub peers: Vec<PeerReport>,
    /// Every group that exists, in order.
    pub groups: Vec<GroupReport>,
    /// For how long the server has been stalled, if that is [`STALLED_AFTER`] or more. The rest may be as old.
    pub stalled: Option<Span>,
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

/// One group, as a server sees it.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct GroupReport {
    /// Its number.
    pub group: u16,
    /// The slot at which its latest known membership took effect.
    pub epoch: Slot,
    /// That membership.
    pub membership: Membership,
    /// Whether the server is one of the members. If not, it forwards requests to them.
    pub is_member: bool,
    /// Whether the server is a member that lacks too many chosen slots to answer writes soon.
    pub is_behind: bool,
    /// Whether its state machine answers no reads: it hangs, waits to be replaced, or differs from another copy.
    pub is_stuck: bool,
    /// The servers whose results differ from this server's, while nobody knows which are right.
    pub disputers: ServerSet,
    /// The other servers that answer for this group, and neither recover nor have a full disk.
    pub working_peers: ServerSet,
    /// Its leader, if one is heard.
    pub leader: Option<ServerId>,
    /// Whether none has been heard for several election timeouts.
    pub lacks_leader: bool,
    /// Whether it works.
    pub verdict: Verdict,
    /// The server's own status in it; none without a replica.
    pub status: Option<Status>,
}

impl Report {
    /// Whether the cluster works, in all its groups, as this server sees it.
    #[must_use]
    pub fn verdict(&self) -> Verdict {
        verdict(&self.status, &self.groups, self.stalled)
    }

    /// Whether this server takes part, has state machines that answer, and hears a quorum and a leader of each group of which it is a member. Where groups have different
    /// members, [`Self::why_not_ready`] is the better guide for clients.
    #[must_use]
    pub fn is_serving(&self) -> bool {
        let mut own = self.groups.iter().filter(|group| group.is_member).peekable();
        self.stalled.is_none()
            && self.status.hindrance().is_none()
            && own.peek().is_some()
            && own.all(|group| group.verdict.has_quorum() && !group.lacks_leader && !group.is_stuck)
    }

    /// Why clients should use another server, as words that follow "this server"; none if they should use this one. Only the groups
    /// that are `in_use` count. One of them whose writes wait is no reason while another works, since no server would do better.
    #[must_use]
    pub fn why_not_ready(&self, in_use: impl Fn(u16) -> bool) -> Option<&'static str> {
        let working = || self.groups.iter().filter(|it| in_use(it.group) && it.verdict.has_quorum());
        let reasons = [
            self.stalled.map(|_| "stands still"),
            self.status.hindrance(),
            self.groups.iter().all(|it| !it.is_member).then_some("is no member of the cluster"),
            working().next().is_none().then_some("does not reach a majority of the servers"),
            working().any(|it| it.lacks_leader).then_some("does not reach a leader"),
            working().any(|it| it.is_behind).then_some("is catching up"),
            working().any(|it| it.is_stuck).then_some("has a state machine that does not answer"),
            working()
                .all(|it| it.verdict.awaits_catch_up())
                .then_some("lets writes wait until a voter has caught up"),
        ];
        reasons.into_iter().flatten().next()
    }

    /// Whether a group has no quorum while another has one, so that requests for it should make way.
    #[must_use]
    pub fn is_down_alone(&self, group: u16) -> bool {
        self.groups.iter().any(|it| it.group == group && !it.verdict.has_quorum())
            && self.groups.iter().any(|it| it.verdict.has_quorum())
    }
}

/// The cluster's health as seen by a server with this status in the first group.
pub(crate) fn verdict(status: &Status, groups: &[GroupReport], stalled: Option<Span>) -> Verdict {
    if stalled.is_some() {
        return Verdict::OF_STALLED;
    }
    if status.role == ServerRole::Removed && !groups.iter().any(|group| group.is_member) {
        return Verdict::OF_REMOVED;
    }
    Verdict::of_groups(groups.iter().map(|group| (group.group, group.verdict)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::telemetry::sample::report;
    use crate::wire::status::Health;

    #[test]
    fn a_group_without_a_quorum_is_in_the_verdict_and_disqualifies_only_its_members() {
        let mut report = report();
        let silent = Verdict::of(3, []);
        report.groups.push(GroupReport {
            group: 4,
            is_member: false,
            verdict: silent,
            ..report.groups[0].clone()
        });
        assert_eq!(report.verdict().to_string(), "no server answers in group 4");
        assert!(report.is_serving() && report.is_down_alone(4) && !report.is_down_alone(0));
        report.groups[1].is_member = true;
        assert!(!report.is_serving());
        assert_eq!(report.why_not_ready(|_| true), None);
        assert_eq!(
            report.why_not_ready(|group| group == 4),
            Some("does not reach a majority of the servers")
        );
        report.groups[0].is_behind = true;
        assert_eq!(report.why_not_ready(|_| true), Some("is catching up"));
    }

    #[test]
    fn a_server_that_has_left_the_first_group_judges_the_cluster_until_it_has_left_all() {
        let mut report = report();
        report.status.role = ServerRole::Removed;
        assert_eq!(report.verdict().health(), Health::Impaired);
        report.groups[0].is_member = false;
        assert_eq!(
            (report.verdict().health(), report.verdict().to_string()),
            (Health::Unknown, "removed: ask the current members".into())
        );
    }

    #[test]
    fn writes_that_wait_for_a_catch_up_are_in_the_verdict_and_leave_the_quorum_for_reads() {
        let mut report = report();
        report.groups[0].verdict = report.groups[0].verdict.with_writes_waiting();
        let verdict = report.verdict();
        assert!(
            verdict.to_string().starts_with("the quorum needs a server that lags: writes wait"),
            "{verdict}"
        );
        assert!(verdict.health() == Health::Waiting && verdict.has_quorum());
        assert_eq!(report.why_not_ready(|_| true), Some("lets writes wait until a voter has caught up"));
    }
}
