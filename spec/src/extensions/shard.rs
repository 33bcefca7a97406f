//! How several groups keep one store. Each orders the changes of some *partitions* of the keys by a log of its own. What concerns
//! several groups, a transaction over their keys or a partition that moves, happens in all of them or in none (two-phase commit):
//!
//! 1. Each group **prepares** its part: it checks it, and lets nobody else read or change what that is about
//!    ([`Shard::prepare`]). The first one is the *coordinator*; the slot in its log names the transaction.
//! 2. Once all have prepared, the coordinator **decides** to commit ([`Shard::decide`]). Anybody may have it abort before, so
//!    nobody waits for a client that has gone. The first decision counts.
//! 3. Each other group **finishes** ([`Shard::finish`]): it carries its part out or drops it, as was decided. When all have, the
//!    coordinator may forget the transaction ([`Shard::forget`]).
//!
//! Where the coordinator is one machine, two-phase commit stands still when that dies. Here it is a group, which goes on as long as a
//! majority of its servers can talk.
//!
//! A [`Shard`] is changed by the group's log alone, so all its servers know the same. Whoever takes a transaction from group to group
//! may die at any time, and others may go on with it. All of them owe the groups this:
//!
//! - to commit only if every group has said that it prepared;
//! - to finish only as the coordinator has decided, and to forget only once every group has finished;
//! - to have a group prepare the same part once at most, also where no answer came.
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
/// The number of a part of the keys, each of which is in one.
pub type Partition = u16;

/// The group that coordinates every move, and so always knows which group has which partition.
pub const DIRECTORY: GroupId = 0;

/// A transaction over several groups. No two have the same name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct TransactionId {
    /// The group that decides.
    pub coordinator: GroupId,
    /// Where it prepared.
    pub slot: Slot,
}

/// A partition's way from one group to another.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Move {
    /// Who has it.
    pub from: GroupId,
    /// Who is to have it.
    pub to: GroupId,
}

/// What a transaction is about in one group. `W` is what the caller is to do there if it commits.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Part<K: Ord, W> {
    /// The keys that it reads and changes, by partition.
    pub keys: BTreeMap<Partition, BTreeSet<K>>,
    /// The partitions that it moves, also those that neither come here nor leave.
    pub moves: BTreeMap<Partition, Move>,
    /// Whether nothing at all is to change here until it is over.
    pub freezes: bool,
    /// What is to be done.
    pub work: Vec<W>,
    /// Of the coordinator's part: the other groups.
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
    Elsewhere,
    /// This transaction has to end first.
    Locked(TransactionId),
    /// The transaction was given up.
    Over,
}

/// What a group knows of the store that it has a part of.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Shard<K: Ord, W> {
    group: GroupId,
    /// How many groups there were at first: a partition that never moved is where its number, modulo this, says.
    initial_groups: u16,
    /// Who has the others, as far as this group was concerned.
    moved: BTreeMap<Partition, GroupId>,
    prepared: BTreeMap<TransactionId, Part<K, W>>,
    /// Transactions that this group coordinated and committed, and the others that may not have finished.
    committed: BTreeMap<Slot, BTreeSet<GroupId>>,
}

impl<K: Ord, W> Shard<K, W> {
    /// That of one of several groups which have never moved a partition.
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

    /// Who has a partition, as far as this group knows. The [directory](DIRECTORY) always does; every group knows whether it has it itself.
    pub fn owner(&self, partition: Partition) -> GroupId {
        self.moved.get(&partition).copied().unwrap_or(partition % self.initial_groups)
    }

    /// Where partitions are that are not where they were at first.
    pub fn moved(&self) -> &BTreeMap<Partition, GroupId> {
        &self.moved
    }

    /// Whether a group has one of so many partitions, or may get one by a move that is under way. Only the directory knows.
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
    /// Why not.
    pub fn may_read<Q: Ord + ?Sized>(&self, partition: Partition, key: &Q) -> Result<(), Denial>
    where
        K: Borrow<Q>,
    {
        self.admit(partition, |part| part.is_about(partition, key))
    }

    /// May a key be changed here, by what concerns no other group?
    ///
    /// # Errors
    /// Why not.
    pub fn may_change<Q: Ord + ?Sized>(&self, partition: Partition, key: &Q) -> Result<(), Denial>
    where
        K: Borrow<Q>,
    {
        self.admit(partition, |part| part.freezes || part.is_about(partition, key))
    }

    fn admit(&self, partition: Partition, is_locked: impl Fn(&Part<K, W>) -> bool) -> Result<(), Denial> {
        match self.prepared.iter().find(|(_, part)| is_locked(part)) {
            Some((&id, _)) => Err(Denial::Locked(id)),
            None if self.owner(partition) != self.group => Err(Denial::Elsewhere),
            None => Ok(()),
        }
    }

    /// Prepares the first part of a transaction, in this slot, and so becomes its coordinator. The caller has checked whatever
    /// else the part rests on, here and below.
    ///
    /// # Errors
    /// Why it does not.
    pub fn begin(&mut self, slot: Slot, part: Part<K, W>) -> Result<TransactionId, Denial> {
        let id = TransactionId { coordinator: self.group, slot };
        self.add(id, part).map(|()| id)
    }

    /// Prepares this group's part of a transaction that another one coordinates, or more of a part.
    ///
    /// # Errors
    /// Why it does not.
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
            return Err(Denial::Elsewhere);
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

    /// Decides a transaction that this group coordinates, unless that has happened. Whether it commits, and the part that is to be
    /// carried out here, now.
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

    /// What was decided of a transaction that this group coordinates; none if nothing was yet. What was forgotten, or never
    /// prepared, is aborted: nobody who still waits for it can have prepared what was committed.
    pub fn decision(&self, slot: Slot) -> Option<bool> {
        let id = TransactionId { coordinator: self.group, slot };
        (!self.prepared.contains_key(&id)).then(|| self.committed.contains_key(&slot))
    }

    /// Ends this group's part of a transaction that another one has decided. The part that is to be carried out here, now.
    pub fn finish(&mut self, id: TransactionId, commit: bool) -> Option<Part<K, W>> {
        if id.coordinator == self.group {
            return None; // It decides by itself.
        }
        let part = self.prepared.remove(&id).filter(|_| commit)?;
        self.follow(&part);
        Some(part)
    }

    /// Takes back that this group has prepared its part, before it says so.
    pub fn drop_part(&mut self, id: TransactionId) {
        self.prepared.remove(&id);
    }

    /// All other groups have finished a transaction that this one coordinated.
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
        assert_eq!((shard.may_change(1, &'b'), shard.may_change(0, &'b')), (Ok(()), Err(Denial::Elsewhere)));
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
            Err(Denial::Elsewhere),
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
