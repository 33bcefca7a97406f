//! Builds a server's status and report from its parts. Nothing here changes the server.

use leasehold_transport::Network;
use spec::{Epoch, LocalTime, ServerId, ServerSet, Slot, Span};

use super::groups::group::Group;
use super::groups::group_table::GroupTable;
use super::groups::survey::Survey;
use super::peers::mesh::Mesh;
use super::peers::peer_table::Peers;
use super::protocol::execute::Io;
use super::setup::Setup;
use crate::state_machine::StateMachine;
use crate::storage::Storage;
use crate::telemetry::{GroupReport, Histogram, Report, STALLED_AFTER, Telemetry};
use crate::wire::paths::Paths;
use crate::wire::status::{Counters, RecoveryProgress, ServerRole, Status, Verdict};

/// A server's parts, at one moment.
pub(crate) struct Reporter<'a, D, N, S> {
    pub(crate) setup: &'a Setup,
    pub(crate) io: &'a Io<D, N>,
    pub(crate) peers: &'a Peers,
    pub(crate) groups: &'a GroupTable<S>,
    pub(crate) survey: &'a Survey,
    pub(crate) mesh: &'a Mesh,
    pub(crate) is_disk_full: bool,
    pub(crate) now: LocalTime,
}

impl<D: Storage, N: Network, S: StateMachine> Reporter<'_, D, N, S> {
    pub(crate) fn status(&self, group: u16) -> Option<Status> {
        let Group { replica, host, .. } = self.groups.get(group)?;
        let groups = u16::try_from(self.groups.count()).unwrap_or(u16::MAX);
        let status = Status::of(replica, self.now, self.setup.generation, self.counters(), groups);
        let membership = &replica.epoch().membership;
        let is_isolated = status.role == ServerRole::Leading
            && status.lease_remaining_ms.is_none()
            && self.peers.hears_fewer_than(membership.phase2_quorum, membership.voters, self.now);
        Some(Status {
            role: if is_isolated { ServerRole::Isolated } else { status.role },
            applied: host.applied(replica),
            disk_full: self.is_disk_full,
            clocks_apart: self.peers.clocks_apart(),
            recovery: recovery(self.groups),
            ..status
        })
    }

    pub(crate) fn report(&self, telemetry: &Telemetry) -> Option<Report> {
        let group = self.groups.first()?;
        let status = self.status(group.id)?;
        Some(Report {
            cluster: self.setup.cluster,
            uptime: self.now - telemetry.events().started(),
            lease_term: group.replica.config().lease_term,
            groups: self.groups(),
            stalled: self.stalled(),
            status,
            peers: self.peers.reports(self.now, self.io.endpoint.addresses()),
            event_counts: telemetry.event_counts(),
            drops: self.io.endpoint.drops(),
            syncs: *telemetry.syncs(),
            updates: update_latency(self.groups),
            history: telemetry.history(),
        })
    }

    /// The paths to this server, and the transfers from it.
    pub(crate) fn paths(&self) -> Paths {
        let (me, mut transfers) = (self.setup.server, Vec::new());
        for group in self.groups.hosted() {
            transfers.extend(group.sending.progress(self.now).map(|(to, it)| it.of(group.id, me, to, true)));
            transfers.extend(
                group
                    .lagging
                    .iter()
                    .filter_map(|(&to, it)| Some(it.progress(self.now)?.of(group.id, me, to, false))),
            );
        }
        Paths { incoming: self.peers.paths(&self.io.endpoint, self.now), transfers }
    }

    /// For how long a sync has been running in the background, if that is too long.
    pub(crate) fn stalled(&self) -> Option<Span> {
        self.io.journal.syncing_since().map(|since| self.now - since).filter(|&took| took >= STALLED_AFTER)
    }

    pub(crate) fn groups(&self) -> Vec<GroupReport> {
        self.groups.directory().iter().map(|(id, epoch)| self.group(id, epoch)).collect()
    }

    fn group(&self, group: u16, epoch: &Epoch) -> GroupReport {
        let Self { setup, peers, groups, survey, now, .. } = *self;
        let status = self.status(group);
        let asked = if peers.has_heartbeats() { usize::MAX } else { 1 };
        let catching_up = survey.catching_up(group, epoch, status.as_ref(), now);
        // A deaf peer's earlier status would expire only by this server's clock, which may stand still.
        let others = survey.statuses(group, now).filter(|it| !peers.is_deaf(ServerId(it.server), now));
        let verdict = Verdict::of_members(asked, &epoch.membership, others.chain(&status))
            .with_own_clock(&peers.clocks_apart());
        let is_member = groups.directory().is_member(group, setup.server);
        let applied = status.as_ref().map_or(Slot::NONE, |status| status.applied);
        let working = survey.statuses(group, now).filter(|status| status.hindrance().is_none());
        let doubt = groups.get(group).and_then(|it| it.host.doubt()).filter(|_| is_member);
        let doubted_peers = groups.get(group).map_or(ServerSet::EMPTY, |it| it.doubted_peers(now));
        let verdict = verdict.with_doubted(doubted_peers.iter().chain(doubt.map(|_| setup.server)).collect());
        let verdict = verdict.with_broken(self.mesh.broken()).with_unready(catching_up, catching_up);
        let writes_wait = survey.where_writes_wait(now).any(|it| it == group);
        GroupReport {
            is_behind: is_member && survey.is_behind(group, applied, now),
            disputers: doubt.unwrap_or_default().disputers,
            is_stuck: doubt.is_some()
                || is_member
                    && groups.get(group).is_some_and(|Group { host, .. }| {
                        host.delay(now) >= STALLED_AFTER || !host.seen().applier.may_read(Slot::NONE)
                    }),
            working_peers: working.map(|status| ServerId(status.server)).collect(),
            group,
            epoch: epoch.name,
            membership: epoch.membership.clone(),
            is_member,
            leader: survey.leader(group, groups, now),
            lacks_leader: survey.lacks_leader(group, groups, now),
            verdict: if writes_wait { verdict.with_writes_waiting() } else { verdict },
            status,
        }
    }

    /// The counters of all components, summed over all groups.
    fn counters(&self) -> Counters {
        let (mut counters, written) = (self.io.endpoint.counters(), self.io.journal.counts());
        (counters.records, counters.syncs) = (written.records, written.syncs);
        for group in self.groups.hosted() {
            let (work, snapshots) = (group.host.work(), group.snapshots.counts());
            counters.applied += work.applied;
            counters.reads += work.reads;
            counters.snapshots += snapshots.taken;
            counters.snapshots_fetched += snapshots.fetched;
            counters.snapshots_failed += snapshots.failed;
        }
        counters
    }
}

/// Recovery progress of the first group that may not vote; none if all may.
pub(crate) fn recovery<S: StateMachine>(groups: &GroupTable<S>) -> Option<RecoveryProgress> {
    groups.hosted().find_map(|group| RecoveryProgress::of(&group.replica))
}

/// The latency of client updates, over all groups.
pub(crate) fn update_latency<S: StateMachine>(groups: &GroupTable<S>) -> Histogram {
    let mut updates = Histogram::default();
    groups.hosted().for_each(|group| updates.add(group.host.waited()));
    updates
}
