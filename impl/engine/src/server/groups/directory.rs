//! The present members of every group, as far as this server knows.
//!
//! An epoch is a committed fact, and later ones have higher names. So any source will do, in any order: this server's replicas and
//! tombstones, a group's initial epoch, a peer's answer, or the record in the first group's state machine.

use std::collections::BTreeSet;

use litemap::LiteMap;
use spec::{Epoch, ServerId, ServerSet, Slot};

#[derive(Debug, Default)]
pub(crate) struct Directory {
    groups: LiteMap<u16, Entry>,
    /// Removed groups, of which nothing more is learnt.
    removed: BTreeSet<u16>,
    /// The groups whose entry has changed since [`Self::take_news`].
    news: BTreeSet<u16>,
}

#[derive(Debug)]
struct Entry {
    epoch: Epoch,
    /// Whether the members are known to need none of the servers that have left.
    is_settled: bool,
}

impl Directory {
    /// Takes an epoch, unless a later one is known. `committed` is any slot that is known to be committed in the group.
    pub(crate) fn learn(&mut self, group: u16, epoch: &Epoch, committed: Slot) {
        let is_later = self.epoch(group).is_none_or(|known| known.name < epoch.name);
        if is_later && !self.removed.contains(&group) {
            self.groups.insert(group, Entry { epoch: epoch.clone(), is_settled: false });
            self.news.insert(group);
        }
        self.note_committed(group, epoch.name, committed);
    }

    /// Takes an epoch that is known to be settled, unless a later one is known.
    pub(crate) fn learn_settled(&mut self, group: u16, epoch: &Epoch) {
        self.learn(group, epoch, epoch.name.next());
    }

    /// Notes that a server in the epoch `name` has committed a slot. One after the change shows that a quorum of the new voters
    /// knows all before it.
    fn note_committed(&mut self, group: u16, name: Slot, committed: Slot) {
        if let Some(entry) = self.groups.get_mut(&group) {
            entry.is_settled |= entry.epoch.name == name && committed > name;
        }
    }

    pub(crate) fn remove(&mut self, group: u16) {
        if self.removed.insert(group) {
            self.groups.remove(&group);
            self.news.insert(group);
        }
    }

    pub(crate) fn take_news(&mut self) -> BTreeSet<u16> {
        std::mem::take(&mut self.news)
    }

    /// None if the group is unknown or removed.
    pub(crate) fn epoch(&self, group: u16) -> Option<&Epoch> {
        self.groups.get(&group).map(|entry| &entry.epoch)
    }

    /// The groups that exist, in order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (u16, &Epoch)> {
        self.groups.iter().map(|(&group, entry)| (group, &entry.epoch))
    }

    /// The members of all groups.
    pub(crate) fn servers(&self) -> ServerSet {
        self.iter().fold(ServerSet::EMPTY, |all, (_, epoch)| all.union(members(epoch)))
    }

    pub(crate) fn is_member(&self, group: u16, server: ServerId) -> bool {
        self.epoch(group).is_some_and(|epoch| members(epoch).contains(server))
    }

    pub(crate) fn is_settled(&self, group: u16) -> bool {
        self.groups.get(&group).is_some_and(|entry| entry.is_settled)
    }

    /// Whether a server was removed from a group that no longer needs it. That is final: an id never returns to a group.
    pub(crate) fn has_released(&self, group: u16, server: ServerId) -> bool {
        self.groups.get(&group).is_some_and(|entry| entry.is_settled && entry.epoch.removed.contains(server))
    }
}

/// An epoch's voters and learners.
pub(crate) fn members(epoch: &Epoch) -> ServerSet {
    epoch.membership.voters.union(epoch.membership.learners)
}

#[cfg(test)]
mod tests {
    use spec::Membership;

    use super::*;

    fn epoch(name: u64, voter: u8, removed: &[u8]) -> Epoch {
        let membership = Membership::of([ServerId(voter)].into_iter().collect());
        let removed = removed.iter().copied().map(ServerId).collect();
        Epoch { name: Slot(name), membership, contacts: Vec::new(), removed }
    }

    #[test]
    fn a_server_is_released_once_a_slot_after_the_latest_change_is_committed() {
        let mut directory = Directory::default();
        directory.learn(1, &epoch(9, 1, &[0]), Slot(9));
        directory.learn(1, &epoch(0, 0, &[]), Slot(8));
        assert!(directory.is_member(1, ServerId(1)) && !directory.has_released(1, ServerId(0)));
        directory.note_committed(1, Slot(9), Slot(10));
        assert_eq!([0, 1, 2].map(|server| directory.has_released(1, ServerId(server))), [true, false, false]);
        directory.learn(1, &epoch(20, 2, &[0, 1]), Slot(20));
        assert!(!directory.has_released(1, ServerId(1)));
    }

    #[test]
    fn a_removed_group_needs_no_server_whatever_is_heard_of_it_later() {
        let mut directory = Directory::default();
        directory.learn_settled(1, &epoch(1, 4, &[]));
        directory.remove(1);
        directory.learn_settled(1, &epoch(5, 4, &[]));
        assert_eq!((directory.servers(), directory.take_news()), (ServerSet::EMPTY, [1].into()));
    }
}
