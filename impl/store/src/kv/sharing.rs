//! A store's cross-group state; `spec::shard` has the rules.

use std::collections::BTreeSet;

use leasehold_engine::wire::members::InitialEpoch;
use serde::{Deserialize, Serialize};
use spec::shard::{DIRECTORY, Denial, GroupId, Partition, Shard, TransactionId};
use spec::{Epoch, Slot};

use super::request::Step;
use super::{GROUPS_MAX, Reply, partition_of, partitions};

/// A store's cross-group state.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Sharing {
    pub(super) shard: Shard<Vec<u8>, Portion>,
    /// The offset from slots to revisions, so that revisions keep increasing for keys that move here.
    pub(super) ahead: u64,
    /// The last slot in which a partition moved or the groups changed.
    pub(super) version: Slot,
    /// The groups founded later; kept by the first group.
    pub(super) founded: Vec<Vec<u8>>,
    /// Stored separately in a snapshot, because earlier formats lack it.
    #[serde(skip)]
    pub(super) retired: Retired,
    /// The latest epoch of each other group whose members have changed; kept by the first group. Stored separately too.
    #[serde(skip)]
    pub(super) members: Vec<(GroupId, Epoch)>,
}

/// The closed and removed groups; kept by the first group.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Retired {
    pub(super) closed: BTreeSet<GroupId>,
    /// Each with the slot in which its last partition left.
    pub(super) removed: Vec<(GroupId, Slot)>,
}

/// The steps from one prepare request, applied if the transaction commits.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Portion {
    /// The slot of the prepare.
    pub(super) slot: Slot,
    pub(super) steps: Vec<Step>,
    /// An upper bound on the revisions reported for incoming keys.
    pub(super) above: Slot,
}

impl Default for Sharing {
    fn default() -> Self {
        Self::new(0, 1)
    }
}

impl Sharing {
    pub(super) fn new(group: GroupId, initial_groups: u16) -> Self {
        Self {
            shard: Shard::new(group, initial_groups.max(1)),
            ahead: 0,
            version: Slot::NONE,
            founded: Vec::new(),
            retired: Retired::default(),
            members: Vec::new(),
        }
    }

    /// Whether this is still the initial state, which holds only the number of groups.
    pub(super) fn is_new(&self) -> bool {
        let shard = &self.shard;
        self.ahead == 0
            && self.version == Slot::NONE
            && self.founded.is_empty()
            && shard.moved().is_empty()
            && shard.prepared().is_empty()
            && shard.committed().is_empty()
    }

    pub(super) fn partition(&self, key: &[u8]) -> Partition {
        partition_of(key, self.shard.initial_groups())
    }

    /// Whether a prepared transaction has locked this key.
    pub(super) fn is_locked(&self, key: &[u8]) -> bool {
        matches!(self.shard.may_read(self.partition(key), key), Err(Denial::Locked(_)))
    }

    pub(super) fn locked(&self, id: TransactionId) -> Reply {
        let first = self.shard.prepared().get(&id).and_then(|part| part.work.first());
        Reply::Locked { id, since: first.map_or(Slot::NONE, |portion| portion.slot) }
    }

    /// The denial, if these keys cannot be read or changed together here.
    pub(super) fn denial<'a>(&self, keys: impl IntoIterator<Item = &'a [u8]>, change: bool) -> Option<Reply> {
        if self.shard.is_whole() {
            return None;
        }
        let (shard, mut owner, mut are_apart) = (&self.shard, None, false);
        for key in keys {
            let partition = self.partition(key);
            let admitted =
                if change { shard.may_change(partition, key) } else { shard.may_read(partition, key) };
            if let Err(Denial::Locked(id)) = admitted {
                return Some(self.locked(id));
            }
            let own = shard.owner(partition);
            are_apart |= *owner.get_or_insert(own) != own;
        }
        let shards = shard.initial_groups();
        if are_apart {
            return Some(Reply::Apart { shards });
        }
        (owner? != shard.group()).then_some(Reply::InOtherGroup { shards })
    }

    /// The first locked key with `prefix` after `after`, and the reply for it. While a partition moves in or out, all keys count
    /// as locked, since a scan might miss one.
    pub(super) fn first_locked(&self, prefix: &[u8], after: Option<&[u8]>) -> Option<(&[u8], Reply)> {
        let is_wanted = |key: &&[u8]| key.starts_with(prefix) && after.is_none_or(|after| *key > after);
        let own = self.shard.group();
        let first = self.shard.prepared().iter().filter_map(|(id, part)| {
            if part.moves.values().any(|way| way.from == own || way.to == own) {
                return Some((&[][..], *id));
            }
            let keys = part.keys.values().flatten().map(Vec::as_slice);
            Some((keys.filter(is_wanted).min()?, *id))
        });
        first.min().map(|(key, id)| (key, self.locked(id)))
    }

    /// The revision of a change made in `slot`.
    pub(super) fn revision(&self, slot: Slot) -> Slot {
        Slot(slot.0.saturating_add(self.ahead))
    }

    pub(super) fn directory(&self) -> Reply {
        let moved = self.shard.moved().iter().map(|(&partition, &group)| (partition, group)).collect();
        let (initial_groups, groups) = (self.shard.initial_groups(), self.groups());
        let closed = self.retired.closed.iter().copied().collect();
        let removed = self.retired.removed.iter().map(|&(group, _)| group).collect();
        Reply::Directory { initial_groups, groups, moved, version: self.version, closed, removed }
    }

    /// How many groups there have been.
    pub(super) fn groups(&self) -> u16 {
        self.shard.initial_groups() + u16::try_from(self.founded.len()).unwrap_or(0)
    }

    /// Founds a group, if its number is the next one. Returns whether it did.
    pub(super) fn found(&mut self, group: GroupId, initial_epoch: &[u8]) -> bool {
        let is_next =
            group == self.groups() && group < GROUPS_MAX && InitialEpoch::decode(initial_epoch).is_some();
        if is_next {
            self.founded.push(initial_epoch.into());
        }
        is_next
    }

    /// Closes a group, unless it is in use. Returns whether it is closed now.
    pub(super) fn close(&mut self, group: GroupId) -> bool {
        let is_free = self.shard.group() == DIRECTORY
            && (DIRECTORY + 1..self.groups()).contains(&group)
            && !self.shard.uses(group, partitions(self.shard.initial_groups()));
        if is_free {
            self.retired.closed.insert(group);
        }
        is_free
    }

    /// Removes a group, if it is closed. Returns whether it is removed now.
    pub(super) fn remove(&mut self, group: GroupId, last: Slot) -> bool {
        let Retired { closed, removed } = &mut self.retired;
        if closed.contains(&group) && removed.iter().all(|&(other, _)| other != group) {
            removed.push((group, last));
            self.members.retain(|&(other, _)| other != group);
        }
        closed.contains(&group)
    }

    /// The prepared moves, each with the slot of its latest part.
    pub(super) fn moves(&self) -> Vec<(TransactionId, Slot)> {
        let moves = self.shard.prepared().iter().filter(|(_, part)| !part.moves.is_empty());
        moves.filter_map(|(&id, part)| Some((id, part.work.last()?.slot))).collect()
    }

    /// Holds count as prepared, so that whoever ends abandoned transactions ends abandoned holds too.
    pub(super) fn unfinished(&self, holds: impl Iterator<Item = TransactionId>) -> Reply {
        let prepared = self
            .shard
            .prepared()
            .iter()
            .map(|(&id, part)| (id, part.work.first().map_or(Slot::NONE, |portion| portion.slot)))
            .chain(holds.map(|id| (id, id.slot)));
        let committed =
            self.shard.committed().iter().map(|(&slot, others)| (slot, others.iter().copied().collect()));
        Reply::Unfinished { prepared: prepared.collect(), committed: committed.collect() }
    }
}
