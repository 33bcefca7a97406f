//! Which groups there really are, with their members and partitions: the latest that any server has learnt.

use std::collections::{BTreeMap, BTreeSet};

use leasehold_engine::handlers::Replica;
use leasehold_engine::state_machine::{Extension, StateMachine};
use leasehold_engine::wire::members::{InitialEpoch, name};
use leasehold_store::kv::{Query, Reply, Store};
use spec::shard::{DIRECTORY, GroupId, Partition};
use spec::{Epoch, Membership, ServerId, ServerSet, Slot};

use super::reference::Mover;
use crate::sim::circumstances::survives_lost_disk;
use crate::sim::hardware::machine::{Machine, SimServer, recovers_again, there};

/// With fewer voters, a lost disk may have held the only copy of some data.
pub(crate) const VOTERS_MIN: u8 = 3;

pub(crate) struct Topology {
    /// The groups that are not removed, each with its latest epoch's name and members.
    groups: BTreeMap<GroupId, (Slot, Membership)>,
    closed: Vec<GroupId>,
    initial_groups: u16,
    moved: BTreeMap<Partition, GroupId>,
    /// The slot of the directory's latest change.
    version: Slot,
    /// Everything that an operator's command has changed, oldest first.
    pub(crate) changes: Vec<String>,
    /// How many partitions clients have moved.
    pub(crate) moves_of_clients: usize,
}

impl Topology {
    pub(crate) fn new(initial_groups: u16, founders: u8) -> Self {
        let founders = Membership::of((0..founders).map(ServerId).collect());
        Self {
            groups: (0..initial_groups).map(|group| (group, (Slot::NONE, founders.clone()))).collect(),
            closed: Vec::new(),
            initial_groups,
            moved: BTreeMap::new(),
            version: Slot::NONE,
            changes: Vec::new(),
            moves_of_clients: 0,
        }
    }

    pub(crate) fn groups(&self) -> impl Iterator<Item = (GroupId, &Membership)> {
        self.groups.iter().map(|(&group, (_, membership))| (group, membership))
    }

    /// The groups that accept partitions.
    pub(crate) fn open(&self) -> BTreeSet<GroupId> {
        self.groups.keys().copied().filter(|group| !self.closed.contains(group)).collect()
    }

    pub(crate) fn first(&self) -> &Membership {
        &self.groups[&DIRECTORY].1
    }

    /// A group of which a server is a member.
    pub(crate) fn needs(&self, server: ServerId) -> Option<GroupId> {
        self.groups().find(|(_, membership)| members(membership).contains(server)).map(|(group, _)| group)
    }

    pub(crate) fn owner(&self, partition: Partition) -> GroupId {
        self.moved.get(&partition).copied().unwrap_or(partition % self.initial_groups)
    }

    /// Takes in the directory, after an update that may have changed it.
    pub(crate) fn follow_directory(&mut self, store: &Store, mover: Option<Mover>) {
        let Ok(Reply::Directory { groups, moved, version, closed, removed, .. }) =
            Reply::decode(&store.query(&Query::Directory.encode()))
        else {
            panic!("the first group does not know the directory");
        };
        if std::mem::replace(&mut self.version, version) == version {
            return;
        }
        let before = (self.groups.len(), self.closed.len());
        for (group, initial_epoch) in (self.initial_groups..groups).zip(store.founded_groups()) {
            // Who of them votes is seen when the first of them starts the group.
            let founders = || InitialEpoch::decode(initial_epoch).map_or(ServerSet::EMPTY, |it| it.members());
            self.groups.entry(group).or_insert_with(|| (Slot::NONE, Membership::of(founders())));
        }
        self.groups.retain(|group, _| !removed.contains(group));
        (self.moved, self.closed) = (moved.into_iter().collect(), closed);
        match mover {
            Some(Mover::Client) => self.moves_of_clients += 1,
            Some(Mover::Operator) => self.changes.push(format!("partitions moved in slot {version}")),
            None if before == (self.groups.len(), self.closed.len()) => {}
            None => self.changes.push(format!(
                "the groups became {:?}, with {:?} closed",
                self.groups.keys(),
                self.closed
            )),
        }
    }

    /// Takes in the epochs that a server has learnt.
    pub(crate) fn follow_members(&mut self, server: &SimServer) {
        for (&group, known) in &mut self.groups {
            let epoch = server.replica(group).map(Replica::epoch);
            let Some(Epoch { name: slot, membership, .. }) = epoch.filter(|epoch| epoch.name > known.0)
            else {
                continue;
            };
            let (_, before) = std::mem::replace(known, (*slot, membership.clone()));
            // A leader names a new disk by itself, with no command.
            let names_disks = before.incarnations != membership.incarnations
                && (before.voters, before.learners) == (membership.voters, membership.learners);
            if !names_disks && (group < self.initial_groups || *slot > Slot(1)) {
                let (all, voters) = (name(members(membership)), membership.voters);
                self.changes
                    .push(format!("the members of group {group} became {all}, and the voters {voters:?}"));
            }
        }
    }

    /// Whether every group can lose any one disk: it has enough voters, and each has all its state, in an epoch that has taken over.
    pub(crate) fn may_lose_a_disk(&self, servers: &[Machine]) -> bool {
        let is_whole = |group, epoch: Slot, server: ServerId| {
            let machine = &servers[usize::from(server.0)];
            let replica =
                machine.process.as_ref().filter(|it| it.has_state()).and_then(|it| it.replica(group));
            let is_current =
                replica.is_some_and(|it| it.epoch().name == epoch && it.history().committed() > epoch);
            is_current
                && replica.is_some_and(|it| survives_lost_disk(&it.epoch().membership) && !recovers_again(it))
                // A learner has promised nothing, and so records no recovery.
                && (!self.groups[&group].1.voters.contains(server) || machine.hardware.borrow().is_whole_in(group))
        };
        self.groups.iter().all(|(&group, (epoch, membership))| {
            membership.voters.len() >= VOTERS_MIN
                && members(membership).iter().all(|it| is_whole(group, *epoch, it))
        })
    }

    /// The running members of the first group, which has every server.
    pub(crate) fn servers(&self, servers: &[Machine]) -> impl Iterator<Item = usize> {
        let all = members(self.first());
        there(servers).map(|(index, _)| index).filter(move |&index| all.contains(id(index)))
    }
}

pub(crate) fn members(membership: &Membership) -> ServerSet {
    membership.voters.union(membership.learners)
}

pub(crate) fn id(index: usize) -> ServerId {
    ServerId(u8::try_from(index).unwrap_or(u8::MAX))
}
