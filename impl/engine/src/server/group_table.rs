//! The groups that a server knows: those that it hosts, and those hosted only on other servers. Groups enter and leave here.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use leasehold_transport::Network;
use spec::{LocalTime, Membership, Record, ServerId};

use super::execute::Io;
use super::group::Group;
use super::remote_group::RemoteGroup;
use super::snapshots::SnapshotPolicy;
use crate::members::Foundation;
use crate::payload::Payload;
use crate::settings::Settings;
use crate::state_machine::StateMachine;
use crate::storage::task::discard;
use crate::storage::{Storage, checkpoint};
use crate::wire::GROUP;

/// A group is in one of the two maps, never in both.
#[derive(Debug)]
pub(super) struct GroupTable<S> {
    hosted: BTreeMap<u16, Group<S>>,
    /// Groups hosted only on other servers, and removed groups.
    remote: BTreeMap<u16, RemoteGroup>,
    /// The number of groups in the configuration. Those created at run time have the ids from here on.
    configured: usize,
    snapshot_policy: SnapshotPolicy,
    /// Total progress of the groups that this server has left, in thousandths of a snapshot interval.
    progress_of_left: u64,
}

impl<S: StateMachine> GroupTable<S> {
    pub(super) fn new() -> Self {
        Self {
            hosted: BTreeMap::new(),
            remote: BTreeMap::new(),
            configured: 0,
            snapshot_policy: SnapshotPolicy::default(),
            progress_of_left: 0,
        }
    }

    pub(super) fn get(&self, id: u16) -> Option<&Group<S>> {
        self.hosted.get(&id)
    }

    pub(super) fn get_mut(&mut self, id: u16) -> Option<&mut Group<S>> {
        self.hosted.get_mut(&id)
    }

    /// The group that every server hosts; none before it is added.
    pub(super) fn first(&self) -> Option<&Group<S>> {
        self.hosted.values().next()
    }

    pub(super) fn hosted(&self) -> impl ExactSizeIterator<Item = &Group<S>> {
        self.hosted.values()
    }

    pub(super) fn hosted_mut(&mut self) -> impl Iterator<Item = &mut Group<S>> {
        self.hosted.values_mut()
    }

    /// A copy of the hosted groups' ids, for loops that change the server.
    pub(super) fn hosted_ids(&self) -> Vec<u16> {
        self.hosted.keys().copied().collect()
    }

    pub(super) fn remote_mut(&mut self, id: u16) -> Option<&mut RemoteGroup> {
        self.remote.get_mut(&id)
    }

    pub(super) fn all_remote_mut(&mut self) -> impl Iterator<Item = (u16, &mut RemoteGroup)> {
        self.remote.iter_mut().map(|(&id, group)| (id, group))
    }

    /// The number of groups, hosted or not.
    pub(super) fn count(&self) -> usize {
        self.hosted.len() + self.remote.len()
    }

    /// The earliest deadline of any group.
    pub(super) fn next_due(&self) -> Option<LocalTime> {
        let remote = self.remote.values().map(RemoteGroup::next_send);
        self.hosted().map(Group::next).chain(remote).flatten().min()
    }

    /// Tells every group a server's new address. `all` includes it.
    pub(super) fn set_address(
        &mut self,
        server: ServerId,
        all: &BTreeMap<ServerId, SocketAddr>,
        now: LocalTime,
    ) {
        if let Some(&address) = all.get(&server) {
            self.hosted_mut().for_each(|group| group.host.set_address(server, address));
        }
        self.remote.values_mut().for_each(|group| group.set_addresses(all, now));
    }

    pub(super) fn snapshot_policy(&self) -> SnapshotPolicy {
        self.snapshot_policy
    }

    pub(super) fn set_snapshot_policy(&mut self, policy: SnapshotPolicy) {
        self.snapshot_policy = policy;
    }

    /// Total progress of all groups since the start, in thousandths of a snapshot interval.
    pub(super) fn total_progress(&self) -> u64 {
        self.progress_of_left + self.hosted().map(|group| self.progress(group)).sum::<u64>()
    }

    fn progress(&self, group: &Group<S>) -> u64 {
        let work = group.host.work();
        self.snapshot_policy.progress(work.applied, work.applied_bytes)
    }

    /// Hosts a started group. If it was remote, the embedding program is told that its forwarded updates may have been applied.
    pub(super) fn host(&mut self, group: Group<S>) {
        self.remote.remove(&group.id);
        self.hosted.insert(group.id, group);
    }

    /// Notes that all groups so far come from the configuration. Returns the settings that all servers must share: those of the
    /// first group, and the number of groups.
    pub(super) fn mark_configured(&mut self) -> Settings {
        self.configured = self.count();
        let config = self.first().expect("a group was added").replica.config();
        Settings {
            servers: config.servers,
            phase1_quorum: config.phase1_quorum,
            phase2_quorum: config.phase2_quorum,
            groups: u16::try_from(self.configured).unwrap_or(u16::MAX),
            sessions: config.sessions_max as u64,
        }
    }

    /// The next group created by a state machine that this server must start. Those that it passes over become remote.
    pub(super) fn next_to_start<D: Storage, N: Network>(
        &mut self,
        has_records: impl Fn(u16) -> bool,
        io: &mut Io<D, N>,
    ) -> Option<(u16, Foundation)> {
        let machines = self.hosted.values().map(|group| group.host.machine());
        let founded = machines.map(StateMachine::founded).find(|founded| !founded.is_empty())?;
        for (id, foundation) in (u16::try_from(self.configured).ok()?..).zip(founded) {
            let remote = self.remote.get(&id);
            if self.hosted.contains_key(&id) || remote.is_some_and(|group| !group.is_addressed()) {
                continue;
            }
            let foundation = Foundation::decode(foundation)?;
            let members = foundation.members();
            if remote.is_some() || members.contains(io.endpoint.me()) || has_records(id) {
                return Some((id, foundation));
            }
            let rng = io.new_rng();
            self.remote.insert(id, RemoteGroup::new(members, io.endpoint.addresses(), rng));
        }
        None
    }

    /// Stops removed groups, and groups that this server was removed from; never the first group, which every server hosts.
    pub(super) fn leave_removed<D: Storage, N: Network>(&mut self, io: &mut Io<D, N>) {
        let (mut removed, mut left) = (Vec::new(), Vec::new());
        for (&id, Group { replica, host, .. }) in &self.hosted {
            removed.extend(host.machine().removed().iter().map(|&(group, last)| (id + group, last)));
            if id != GROUP && replica.applied() > replica.epoch().name && replica.may_be_switched_off() {
                left.push(id);
            }
        }
        left.into_iter().for_each(|id| self.leave(id, io));
        for (id, last) in removed {
            self.leave(id, io);
            if let Some(group) = self.remote.get_mut(&id) {
                group.remove(last);
            }
        }
    }

    fn leave<D: Storage, N: Network>(&mut self, id: u16, io: &mut Io<D, N>) {
        let Some(group) = self.hosted.remove(&id) else { return };
        self.progress_of_left += self.progress(&group);
        if let Some(recorder) = io.recorder() {
            recorder.left(id);
        }
        let replica = &group.replica;
        let tombstone = checkpoint::tombstone(replica.epoch(), replica.applied(), io.endpoint.me());
        io.journal.append(id, &tombstone);
        self.note_left(id, &replica.epoch().membership, tombstone, io);
        // A frozen view shares the machine's state and outlives it, so that the state is freed in the background too.
        let Group { replica, host, sending, receiving, fetched, .. } = group;
        let state = host.machine().freeze();
        drop(host);
        discard(io.journal.storage(), (replica, state, sending, receiving, fetched));
    }

    /// Notes a group that this server has left, and must never host again.
    pub(super) fn note_left<D: Storage, N: Network>(
        &mut self,
        id: u16,
        membership: &Membership,
        tombstone: Record<Payload>,
        io: &mut Io<D, N>,
    ) {
        let (members, rng) = (membership.members().collect(), io.new_rng());
        let group = RemoteGroup::new(members, io.endpoint.addresses(), rng);
        self.remote.insert(id, group.with_tombstone(tombstone));
    }
}
