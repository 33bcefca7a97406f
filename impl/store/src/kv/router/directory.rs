//! What a router knows of the groups.

use std::collections::{BTreeMap, BTreeSet};

use spec::Slot;
use spec::shard::{DIRECTORY, GroupId, Partition};

use crate::kv::{Reply, partition_of, partitions};

/// The cached assignment of partitions to groups.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(super) struct Directory {
    pub(super) initial_groups: u16,
    pub(super) groups: u16,
    pub(super) moved: BTreeMap<Partition, GroupId>,
    pub(super) version: Slot,
    pub(super) closed: Vec<GroupId>,
    pub(super) removed: Vec<GroupId>,
    /// Where partitions have gone since, by the word of the groups that had them. Used only to route keys.
    pub(super) hints: BTreeMap<Partition, GroupId>,
}

impl Directory {
    pub(super) fn of(reply: Reply) -> Option<Self> {
        let Reply::Directory { initial_groups, groups, moved, version, closed, removed } = reply else {
            return None;
        };
        let (initial_groups, moved) = (initial_groups.max(1), moved.into_iter().collect());
        Some(Self { initial_groups, groups, moved, version, closed, removed, hints: BTreeMap::new() })
    }

    pub(super) fn owner(&self, partition: Partition) -> GroupId {
        self.moved.get(&partition).copied().unwrap_or(partition % self.initial_groups)
    }

    /// The groups that have partitions. The others have no keys, so no read needs them to be up.
    pub(super) fn owners(&self) -> BTreeSet<GroupId> {
        if self.moved.is_empty() {
            return (0..self.initial_groups).collect();
        }
        let mut left = vec![0; usize::from(self.initial_groups)];
        for partition in self.moved.keys() {
            left[usize::from(partition % self.initial_groups)] += 1;
        }
        let at_first = partitions(self.initial_groups) / self.initial_groups;
        let mut owners: BTreeSet<_> =
            (0..).zip(left).filter(|&(_, left)| left < at_first).map(|(it, _)| it).collect();
        owners.extend(self.moved.values());
        owners
    }

    /// Where requests for a partition are sent.
    pub(super) fn route(&self, partition: Partition) -> GroupId {
        self.hints.get(&partition).copied().unwrap_or_else(|| self.owner(partition))
    }

    pub(super) fn group_of(&self, key: &[u8]) -> GroupId {
        if self.initial_groups == 1 && self.moved.is_empty() && self.hints.is_empty() {
            return DIRECTORY;
        }
        self.route(partition_of(key, self.initial_groups))
    }

    pub(super) fn only_group<'a>(&self, keys: impl IntoIterator<Item = &'a [u8]>) -> Option<GroupId> {
        let mut groups = keys.into_iter().map(|key| self.group_of(key));
        let first = groups.next().unwrap_or(DIRECTORY);
        groups.all(|group| group == first).then_some(first)
    }
}
