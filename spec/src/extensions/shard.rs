//! How several groups keep one store. Each group orders the changes to some *partitions* of the keys in its own log. A transaction over
//! several groups' keys, or the move of a partition, happens in all those groups or in none (two-phase commit):
//!
//! 1. Each group **prepares** its part: it checks the part, and locks its keys against other reads and changes
//!    ([`Shard::prepare`]). The first group is the *coordinator*; the slot in its log names the transaction.
//! 2. Once all have prepared, the coordinator **decides** to commit ([`Shard::decide`]). Until then anybody may make it abort, so
//!    nobody waits for a client that has gone. The first decision counts.
//! 3. Each other group **finishes** ([`Shard::finish`]): it carries its part out or drops it, as was decided. When all have, the
//!    coordinator may forget the transaction ([`Shard::forget`]).
//!
//! Where the coordinator is one machine, two-phase commit stands still when that dies. Here it is a group, which goes on as long as a
//! majority of its servers can talk.
//!
//! Only the group's log changes a [`Shard`], so all its servers agree on it. The client that drives a transaction from group to group
//! may die at any time, and others may take over. Every driver must keep these rules:
//!
//! - to commit only if every group has said that it prepared;
//! - to finish only as the coordinator has decided, and to forget only once every group has finished;
//! - to have a group prepare the same part at most once, even if no answer came.
//!
//! The model explores two and three groups with a transaction, a moving partition and a late client (`model groups`), and shows what
//! goes wrong without each of these rules.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::borrow::Borrow;

use serde::{Deserialize, Serialize};

use crate::types::history::Slot;

/// The number of a group.
pub type GroupId = u16;
/// The number of a partition of the keys. Each key is in exactly one partition.
pub type Partition = u16;

/// The group that coordinates every move, and so always knows which group has which partition.
pub const DIRECTORY: GroupId = 0;

/// A transaction over several groups. No two have the same name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct TransactionId {
    /// The group that decides.
    pub coordinator: GroupId,
    /// The slot in which the coordinator prepared.
    pub slot: Slot,
}

/// The move of a partition from one group to another.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Move {
    /// The group that has the partition.
    pub from: GroupId,
    /// The group that is to get it.
    pub to: GroupId,
}

/// One group's part of a transaction. `W` is the work that the caller does in that group if the transaction commits.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Part<K: Ord, W> {
    /// The keys that it reads and changes, by partition.
    pub keys: BTreeMap<Partition, BTreeSet<K>>,
    /// The partitions that the transaction moves, including those that neither enter nor leave this group.
    pub moves: BTreeMap<Partition, Move>,
    /// Whether the whole group is locked against changes until the transaction ends.
    pub freezes: bool,
    /// What is to be done.
    pub work: Vec<W>,
    /// In the coordinator's part only: the other groups of the transaction.
    pub others: BTreeSet<GroupId>,
}

impl<K: Ord, W> Default for Part<K, W> {
    fn default() -> Self {
        let (keys, moves, others) = (BTreeMap::new(), BTreeMap::new(), BTreeSet::new());
        Self { keys, moves, freezes: false, work: Vec::new(), others }
    }
}

impl<K: Ord, W> Part<K, W> {
    fn is_about<Q: Ord + ?Sized>(&self, partition: Partition, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.moves.contains_key(&partition)
            || self.keys.get(&partition).is_some_and(|keys| keys.contains(key))
    }

    /// Whether the two cannot be prepared at the same time.
    fn excludes(&self, other: &Self) -> bool {
        let meets = |one: &Self, other: &Self| {
            let mut keys =
                one.keys.iter().flat_map(|(partition, keys)| keys.iter().map(|key| (*partition, key)));
            one.moves.keys().any(|partition| other.moves.contains_key(partition))
                || keys.any(|(partition, key)| other.is_about(partition, key))
        };
        self.freezes || other.freezes || meets(self, other) || meets(other, self)
    }
}

/// Why a group does not do what it was asked for. Nothing was changed.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Denial {
    /// The partition is another group's.
    InOtherGroup,
    /// This transaction has to end first.
    Locked(TransactionId),
    /// The transaction was given up.
    Over,
}

/// One group's share of the store: which partitions it has, and its open transactions.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Shard<K: Ord, W> {
    group: GroupId,
    /// How many groups there were at first. A partition that never moved is in the group `partition % initial_groups`.
    initial_groups: u16,
    /// The owners of the partitions that have moved, as far as this group took part in the moves.
    moved: BTreeMap<Partition, GroupId>,
    prepared: BTreeMap<TransactionId, Part<K, W>>,
    /// Transactions that this group coordinated and committed, and the others that may not have finished.
    committed: BTreeMap<Slot, BTreeSet<GroupId>>,
}

impl<K: Ord, W> Shard<K, W> {
    /// The shard of one of `initial_groups` groups, before any partition has moved.
    pub fn new(group: GroupId, initial_groups: u16) -> Self {
        let (moved, prepared, committed) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
        Self { group, initial_groups, moved, prepared, committed }
    }

    /// Whether it has all partitions, and nothing is under way: then it admits everything.
    pub fn is_whole(&self) -> bool {
        self.initial_groups == 1
            && self.group == DIRECTORY
            && self.moved.is_empty()
            && self.prepared.is_empty()
    }

    /// The owner of a partition, as far as this group knows. The [directory](DIRECTORY) knows all owners, and a group its own partitions.
    pub fn owner(&self, partition: Partition) -> GroupId {
        self.moved.get(&partition).copied().unwrap_or(partition % self.initial_groups)
    }

    /// The owner of each partition that is not in its initial group.
    pub fn moved(&self) -> &BTreeMap<Partition, GroupId> {
        &self.moved
    }

    /// Whether a group owns any of the `partitions`, or may get one by a move that is under way. Only the directory knows.
    pub fn uses(&self, group: GroupId, partitions: Partition) -> bool {
        let mut moves = self.prepared.values().flat_map(|part| part.moves.values());
        moves.any(|way| way.to == group) || (0..partitions).any(|partition| self.owner(partition) == group)
    }

    /// Which group this is.
    pub fn group(&self) -> GroupId {
        self.group
    }

    /// How many groups there were at first.
    pub fn initial_groups(&self) -> u16 {
        self.initial_groups
    }

    /// May a key be read here?
    ///
    /// # Errors
    /// If the key is locked, or another group has its partition.
    pub fn may_read<Q: Ord + ?Sized>(&self, partition: Partition, key: &Q) -> Result<(), Denial>
    where
        K: Borrow<Q>,
    {
        self.admit(partition, |part| part.is_about(partition, key))
    }

    /// May an update that concerns no other group change a key here?
    ///
    /// # Errors
    /// If the key or the whole group is locked, or another group has the key's partition.
    pub fn may_change<Q: Ord + ?Sized>(&self, partition: Partition, key: &Q) -> Result<(), Denial>
    where
        K: Borrow<Q>,
    {
        self.admit(partition, |part| part.freezes || part.is_about(partition, key))
    }

    fn admit(&self, partition: Partition, is_locked: impl Fn(&Part<K, W>) -> bool) -> Result<(), Denial> {
        match self.prepared.iter().find(|(_, part)| is_locked(part)) {
            Some((&id, _)) => Err(Denial::Locked(id)),
            None if self.owner(partition) != self.group => Err(Denial::InOtherGroup),
            None => Ok(()),
        }
    }

    /// Prepares the first part of a transaction in this slot, which makes this group its coordinator. Here and in `prepare`, the caller
    /// has checked the part's other preconditions.
    ///
    /// # Errors
    /// If the part conflicts with a prepared transaction, or a partition is not where the part expects it.
    pub fn begin(&mut self, slot: Slot, part: Part<K, W>) -> Result<TransactionId, Denial> {
        let id = TransactionId { coordinator: self.group, slot };
        self.add(id, part).map(|()| id)
    }

    /// Prepares this group's part of a transaction that another group coordinates, or adds to a prepared part.
    ///
    /// # Errors
    /// As [`Self::begin`]; and if this group coordinates the transaction and has already decided it.
    pub fn prepare(&mut self, id: TransactionId, part: Part<K, W>) -> Result<(), Denial> {
        if id.coordinator == self.group && !self.prepared.contains_key(&id) {
            return Err(Denial::Over);
        }
        self.add(id, part)
    }

    fn add(&mut self, id: TransactionId, part: Part<K, W>) -> Result<(), Denial> {
        let mut others = self.prepared.iter().filter(|(other, _)| **other != id);
        if let Some((&other, _)) = others.find(|(_, other)| other.excludes(&part)) {
            return Err(Denial::Locked(other));
        }
        let before = self.prepared.get(&id);
        let comes = |partition: &Partition| {
            let of_before = || before.and_then(|before| before.moves.get(partition));
            part.moves.get(partition).or_else(of_before).is_some_and(|to| to.to == self.group)
        };
        let is_here = |partition: &Partition| self.owner(*partition) == self.group || comes(partition);
        // Where a partition comes from, only the directory can say for sure.
        let begins = |(partition, way): (&Partition, &Move)| {
            self.group != DIRECTORY || self.owner(*partition) == way.from
        };
        if !part.keys.keys().all(is_here) || !part.moves.iter().all(begins) {
            return Err(Denial::InOtherGroup);
        }
        let all = self.prepared.entry(id).or_default();
        for (partition, keys) in part.keys {
            all.keys.entry(partition).or_default().extend(keys);
        }
        all.moves.extend(part.moves);
        all.freezes |= part.freezes;
        all.work.extend(part.work);
        all.others.extend(part.others);
        Ok(())
    }

    /// Decides a transaction that this group coordinates, unless it is decided already. Returns whether it commits, and the part that
    /// the caller must now carry out.
    pub fn decide(&mut self, slot: Slot, commit: bool) -> (bool, Option<Part<K, W>>) {
        let id = TransactionId { coordinator: self.group, slot };
        match self.prepared.remove(&id) {
            Some(part) if commit => {
                if !part.others.is_empty() {
                    self.committed.insert(slot, part.others.clone());
                }
                self.follow(&part);
                (true, Some(part))
            }
            Some(_) => (false, None),
            None => (self.committed.contains_key(&slot), None),
        }
    }

    /// Whether a transaction that this group coordinates has committed; none while it is undecided. A forgotten or unknown transaction
    /// counts as aborted: a committed one is forgotten only once no group waits for it.
    pub fn decision(&self, slot: Slot) -> Option<bool> {
        let id = TransactionId { coordinator: self.group, slot };
        (!self.prepared.contains_key(&id)).then(|| self.committed.contains_key(&slot))
    }

    /// Ends this group's part of a transaction that another group has decided. Returns the part that the caller must now carry out.
    pub fn finish(&mut self, id: TransactionId, commit: bool) -> Option<Part<K, W>> {
        if id.coordinator == self.group {
            return None; // It decides by itself.
        }
        let part = self.prepared.remove(&id).filter(|_| commit)?;
        self.follow(&part);
        Some(part)
    }

    /// Undoes the preparation of a part, before this group has reported it as prepared.
    pub fn drop_part(&mut self, id: TransactionId) {
        self.prepared.remove(&id);
    }

    /// Forgets a transaction that this group coordinated, once all other groups have finished it.
    pub fn forget(&mut self, slot: Slot) {
        self.committed.remove(&slot);
    }

    /// What is prepared here and has not ended.
    pub fn prepared(&self) -> &BTreeMap<TransactionId, Part<K, W>> {
        &self.prepared
    }

    /// What this group has coordinated and committed, and the others that may not have finished.
    pub fn committed(&self) -> &BTreeMap<Slot, BTreeSet<GroupId>> {
        &self.committed
    }

    fn follow(&mut self, part: &Part<K, W>) {
        for (&partition, way) in &part.moves {
            if partition % self.initial_groups == way.to {
                self.moved.remove(&partition);
            } else {
                self.moved.insert(partition, way.to);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Work = (char, i8);

    const ID: TransactionId = TransactionId { coordinator: 0, slot: Slot(7) };
    const LATER: TransactionId = TransactionId { coordinator: 0, slot: Slot(9) };

    fn about(key: char, partition: Partition) -> Part<char, Work> {
        Part { keys: [(partition, [key].into())].into(), work: [(key, 1)].into(), ..Part::default() }
    }

    fn moving(partition: Partition, from: GroupId, to: GroupId) -> Part<char, Work> {
        Part { moves: [(partition, Move { from, to })].into(), ..Part::default() }
    }

    #[test]
    fn what_a_transaction_is_about_is_locked_until_it_ends_and_nothing_else_is() {
        let mut shard = Shard::new(1, 2);
        assert_eq!(shard.may_change(1, &'a'), Ok(()));
        shard.prepare(ID, about('a', 1)).unwrap();
        assert_eq!(shard.may_change(1, &'a'), Err(Denial::Locked(ID)));
        assert_eq!(shard.may_read(1, &'a'), Err(Denial::Locked(ID)));
        assert_eq!(
            (shard.may_change(1, &'b'), shard.may_change(0, &'b')),
            (Ok(()), Err(Denial::InOtherGroup))
        );
        assert_eq!(shard.prepare(LATER, about('a', 1)), Err(Denial::Locked(ID)));
        shard.prepare(LATER, about('b', 1)).unwrap();
        assert_eq!(shard.finish(ID, true).unwrap().work, [('a', 1)]);
        assert_eq!(shard.finish(ID, true), None, "once");
        assert_eq!(shard.finish(LATER, false), None);
        assert_eq!(shard, Shard::new(1, 2));
    }

    #[test]
    fn the_first_decision_counts_until_all_have_finished() {
        let mut shard = Shard::new(0, 2);
        for (commit, slot) in [(true, 7), (false, 9)] {
            let id = TransactionId { coordinator: 0, slot: Slot(slot) };
            assert_eq!(shard.begin(Slot(slot), Part { others: [1].into(), ..about('a', 0) }), Ok(id));
            assert_eq!(shard.decision(Slot(slot)), None);
            let (committed, part) = shard.decide(Slot(slot), commit);
            assert_eq!((committed, part.is_some()), (commit, commit));
            assert_eq!(shard.decide(Slot(slot), !commit), (commit, None));
            assert_eq!(shard.decision(Slot(slot)), Some(commit));
            assert_eq!(shard.prepare(id, about('b', 0)), Err(Denial::Over), "too late for more");
        }
        assert_eq!((shard.prepared().len(), shard.committed()), (0, &[(ID.slot, [1].into())].into()));
        shard.forget(Slot(7));
        assert_eq!((shard.committed().len(), shard.decision(Slot(7))), (0, Some(false)));
    }

    #[test]
    fn a_partition_has_one_group_while_it_moves_and_afterwards() {
        let mut shards: [Shard<char, Work>; 3] = [0, 1, 2].map(|group| Shard::new(group, 3));
        let admitting = |shards: &[Shard<char, Work>; 3]| {
            let admits = |shard: &&Shard<char, Work>| shard.may_change(4, &'x').is_ok();
            shards.iter().filter(admits).map(Shard::group).collect::<Vec<_>>()
        };
        assert_eq!(admitting(&shards), [1]);
        shards[0].begin(ID.slot, Part { others: [1, 2].into(), ..moving(4, 1, 2) }).unwrap();
        assert_eq!(shards[0].begin(LATER.slot, moving(4, 1, 0)), Err(Denial::Locked(ID)));
        for group in [1, 2] {
            shards[group].prepare(ID, moving(4, 1, 2)).unwrap();
        }
        shards[2].prepare(ID, about('x', 4)).unwrap();
        assert!(admitting(&shards).is_empty());
        assert!(shards[0].decide(ID.slot, true).0);
        assert_eq!(shards[2].finish(ID, true).unwrap().work, [('x', 1)], "what has come");
        assert_eq!(admitting(&shards), [2]);
        assert!(shards[1].finish(ID, true).is_some());
        assert_eq!((admitting(&shards), shards[0].owner(4)), ([2].into(), 2));
        assert_eq!(
            shards[0].begin(LATER.slot, moving(4, 1, 0)),
            Err(Denial::InOtherGroup),
            "it is not there any more"
        );
    }

    #[test]
    fn a_group_is_in_use_while_it_has_a_partition_or_may_get_one() {
        let mut directory = Shard::new(DIRECTORY, 2);
        let used = |directory: &Shard<char, Work>| [1, 2, 3].map(|group| directory.uses(group, 2));
        assert_eq!(used(&directory), [true, false, false]);
        directory.begin(ID.slot, moving(1, 1, 2)).unwrap();
        assert_eq!(used(&directory), [true, true, false]);
        directory.decide(ID.slot, true);
        assert_eq!(used(&directory), [false, true, false]);
    }

    #[test]
    fn a_frozen_group_is_read_and_not_changed_and_waits_for_others_before() {
        let mut shard = Shard::new(1, 2);
        let freeze = Part { freezes: true, ..Part::default() };
        shard.prepare(ID, about('a', 1)).unwrap();
        assert_eq!(shard.prepare(LATER, freeze.clone()), Err(Denial::Locked(ID)));
        shard.finish(ID, false);
        shard.prepare(LATER, freeze).unwrap();
        assert_eq!(
            (shard.may_read(1, &'a'), shard.may_change(1, &'a')),
            (Ok(()), Err(Denial::Locked(LATER)))
        );
        assert_eq!(shard.prepare(ID, about('a', 1)), Err(Denial::Locked(LATER)));
    }

    #[test]
    fn a_move_and_a_transaction_in_its_partition_exclude_each_other_in_either_order() {
        for (first, second) in [(about('a', 1), moving(1, 1, 0)), (moving(1, 1, 0), about('a', 1))] {
            let mut shard = Shard::new(1, 2);
            shard.prepare(ID, first).unwrap();
            assert_eq!(shard.prepare(LATER, second.clone()), Err(Denial::Locked(ID)));
            shard.drop_part(ID);
            assert_eq!(shard.prepare(LATER, second), Ok(()));
        }
    }

    #[test]
    fn only_the_single_founder_is_whole_and_only_while_it_has_every_partition_unlocked() {
        for (group, initial_groups) in [(DIRECTORY, 2), (1, 1)] {
            let shard = Shard::<char, Work>::new(group, initial_groups);
            assert_eq!((shard.initial_groups(), shard.is_whole()), (initial_groups, false));
        }
        let mut shard = Shard::new(DIRECTORY, 1);
        assert!(shard.is_whole());
        for (slot, from, to) in [(ID.slot, DIRECTORY, 1), (LATER.slot, 1, DIRECTORY)] {
            shard.begin(slot, moving(4, from, to)).unwrap();
            assert!(!shard.is_whole());
            shard.decide(slot, true);
            assert_eq!(shard.is_whole(), to == DIRECTORY);
        }
    }
}
