//! Puts one store together from its groups' logs, which may end at different times because disks were lost.
//!
//! Several groups may then have a partition, or none. Each partition is taken from its latest holder. Revisions tell which that
//! is: a group that receives partitions goes on above the revisions of the one that they leave.

use std::collections::{BTreeMap, BTreeSet};

use leasehold_engine::state_machine::{Extension, NotASnapshot, StateMachine};
use spec::Slot;
use spec::shard::{DIRECTORY, GroupId, Partition, TransactionId};

use super::effect::{Applied, Kind};
use super::request::{Action, Change, Lifetime, Step};
use super::{Store, partitions};

/// Values and lifetimes by key.
type Pairs = BTreeMap<Vec<u8>, (Vec<u8>, Option<u64>)>;

/// One group's store while its log is replayed, with what the log shows beyond the final state.
#[derive(Debug)]
pub struct Replay {
    store: Store,
    /// The cross-group transactions that were committed here. Their coordinators may have forgotten them, or not know yet.
    committed: BTreeSet<TransactionId>,
    /// The partitions that have left, as they were then: the disks of their new group may be lost.
    departed: BTreeMap<Partition, (Slot, Pairs)>,
    /// The revision before each open transaction was prepared. Its slot no longer tells that once a move has raised the revisions.
    prepared_at: BTreeMap<TransactionId, Slot>,
    /// The last slot of the log, and whether no acknowledged update can be missing from it.
    end: (Slot, bool),
}

impl Replay {
    /// An empty group of a store that was founded with `initial_groups` groups.
    #[must_use]
    pub fn new(group: GroupId, initial_groups: u16) -> Self {
        let (committed, departed, prepared_at, end) = Default::default();
        Self { store: Store::shard(group, initial_groups), committed, departed, prepared_at, end }
    }

    /// Notes the last slot of the log, and whether no acknowledged update can be missing from it.
    pub fn end_at(&mut self, last: Slot, is_complete: bool) {
        self.end = (last, is_complete);
    }

    /// The partitions that a prepared transaction takes away, and the last revision at which they can have changed.
    fn leaving(&self, id: TransactionId) -> Option<(Vec<Partition>, Slot)> {
        let (sharing, own) = (&self.store.sharing, self.store.sharing.shard.group());
        let part = sharing.shard.prepared().get(&id)?;
        let leaving = part.moves.iter().filter(|(_, way)| way.from == own && way.to != own);
        let revision = sharing.revision(Slot(part.work.first()?.slot.0.saturating_sub(1)));
        let revision = self.prepared_at.get(&id).copied().unwrap_or(revision);
        Some((leaving.map(|(&partition, _)| partition).collect(), revision))
    }
}

impl StateMachine for Replay {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        let Ok(Change::<&[u8]>::End { id, .. }) = postcard::from_bytes(update) else {
            return self.store.apply(slot, update);
        };
        let open = self.store.sharing.shard.prepared().keys();
        self.prepared_at = open.filter_map(|&id| Some((id, self.leaving(id)?.1))).collect();
        let (leaving, before, mut notes) = (self.leaving(id), self.store.records.clone(), Vec::new());
        let result = self.store.apply(slot, update);
        notes.extend_from_slice(self.store.notes(slot));
        let applied = Applied::decode(self.store.sharing.shard.group(), slot, &[], &notes);
        let Some((Applied { commit: Some(_), effects, .. }, (partitions, revision))) = applied.zip(leaving)
        else {
            return result;
        };
        self.committed.insert(id);
        self.departed.extend(partitions.into_iter().map(|partition| (partition, (revision, Pairs::new()))));
        for record in effects.iter().filter(|it| it.kind == Kind::Leave).filter_map(|it| before.get(&it.key))
        {
            if let Some((_, pairs)) = self.departed.get_mut(&self.store.sharing.partition(record.key())) {
                let lives_ms = record.end().map(|end| self.store.lifetimes.left(end));
                pairs.insert(record.key().into(), (record.value().into(), lives_ms));
            }
        }
        result
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        self.store.query(query)
    }

    fn extension(&self) -> Option<&dyn Extension> {
        self.store.extension()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        self.store.snapshot()
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.store.restore(snapshot)
    }
}

/// A group's copy of a partition. Of several, the greatest is the latest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Holder {
    /// The group's log is complete, and no move of the partition can have committed.
    is_certain: bool,
    /// The directory names the group, and revisions prove nothing: earlier releases did not carry them with an empty partition.
    is_named: bool,
    /// The group's revision when it last had the partition.
    revision: Slot,
    group: GroupId,
    has_departed: bool,
}

/// The store that [`merge`] has put together.
#[derive(Debug)]
#[non_exhaustive]
pub struct Merged {
    pub store: Store,
    /// How many partitions no group has a copy of, and how many there are.
    pub lost: (usize, usize),
}

/// Ends the open transactions as any log shows them decided, and takes each partition from its latest holder.
#[must_use]
pub fn merge(mut groups: BTreeMap<GroupId, Replay>, initial_groups: u16) -> Merged {
    let committed = committed(&groups);
    let mut holders = holders(&groups, &committed, initial_groups);
    let mut pairs = BTreeMap::<Partition, Pairs>::new();
    for (&partition, holder) in holders.iter().filter(|(_, holder)| holder.has_departed) {
        let departed = groups.get_mut(&holder.group).and_then(|group| group.departed.remove(&partition));
        pairs.extend(departed.map(|(_, departed)| (partition, departed)));
    }
    // For each partition that was on its way: up to which key the new group has it. None is all.
    let (mut arrived, mut covered) = (Pairs::new(), BTreeMap::<Partition, Option<Vec<u8>>>::new());
    for (&group, Replay { store, end: (_, is_complete), .. }) in &groups {
        for (id, part) in store.sharing.shard.prepared() {
            let above = part.work.iter().map(|portion| portion.above).max().unwrap_or(Slot::NONE);
            let is_latest = |partition: &Partition| match holders.get(partition) {
                Some(holder) => {
                    committed.contains(id)
                        && (*is_complete || (holder.revision < above && !holder.is_certain))
                }
                None => true,
            };
            let incoming = part.moves.iter().filter(|(_, way)| way.to == group && way.from != group);
            let incoming: BTreeSet<_> = incoming.map(|(&partition, _)| partition).filter(is_latest).collect();
            if incoming.is_empty() {
                continue;
            }
            // Keys are copied in order, and an incomplete log may end before the last of them.
            let last = part.keys.values().flatten().max().cloned();
            if *is_complete || last.is_some() {
                covered.extend(
                    incoming.iter().map(|&partition| (partition, last.clone().filter(|_| !is_complete))),
                );
            }
            let mut moved = store.clone();
            moved.end(Slot::LAST, *id, true);
            let entries =
                moved.entries().filter(|(key, ..)| incoming.contains(&store.sharing.partition(key)));
            arrived.extend(entries.map(|(key, value, lives_ms)| (key.into(), (value.into(), lives_ms))));
        }
    }
    let all = usize::from(partitions(initial_groups));
    let lost = all - holders.keys().chain(covered.keys()).collect::<BTreeSet<_>>().len().min(all);
    holders.retain(|_, holder| !holder.has_departed);
    let partition = |key: &[u8]| super::partition_of(key, initial_groups);
    let is_covered = |key: &[u8]| {
        covered.get(&partition(key)).is_some_and(|last| last.as_deref().is_none_or(|last| key <= last))
    };
    let mut merged = Store::default();
    for (group, Replay { mut store, .. }) in groups {
        let open = store
            .sharing
            .shard
            .prepared()
            .iter()
            .filter(|(id, part)| part.moves.is_empty() && committed.contains(id));
        for id in open.map(|(&id, _)| id).collect::<Vec<_>>() {
            store.end(Slot::LAST, id, true);
        }
        let is_held = |key: &[u8]| holders.get(&partition(key)).is_some_and(|holder| holder.group == group);
        merged.merge(store, |key| is_held(key) && !is_covered(key));
    }
    for (key, (value, lives_ms)) in
        pairs.into_values().flatten().filter(|(key, _)| !is_covered(key)).chain(arrived)
    {
        let lifetime = lives_ms.map_or(Lifetime::Endless, Lifetime::Millis);
        merged.change(Slot(1), &Change::steps(vec![Step::new(key, Action::Put { value, lifetime })]));
    }
    let over = merged.entries().filter(|(.., lives_ms)| *lives_ms == Some(0)).map(|(key, ..)| key.to_vec());
    over.collect::<Vec<_>>().iter().for_each(|key| _ = merged.remove(key));
    Merged { store: merged, lost: (lost, all) }
}

/// The transactions that any group knows to be committed.
fn committed(groups: &BTreeMap<GroupId, Replay>) -> BTreeSet<TransactionId> {
    let mut all = BTreeSet::new();
    for (&coordinator, Replay { store, committed, .. }) in groups {
        all.extend(committed);
        all.extend(store.sharing.shard.committed().keys().map(|&slot| TransactionId { coordinator, slot }));
    }
    all
}

/// The latest holder of each partition that has any.
fn holders(
    groups: &BTreeMap<GroupId, Replay>,
    committed: &BTreeSet<TransactionId>,
    initial_groups: u16,
) -> BTreeMap<Partition, Holder> {
    let is_earlier_release = groups.values().any(|group| !group.store.is_strict());
    let directory = groups.get(&DIRECTORY).filter(|directory| {
        let is_beyond = |id: &TransactionId| id.coordinator == DIRECTORY && id.slot > directory.end.0;
        is_earlier_release && !committed.iter().any(is_beyond)
    });
    let may_have_committed = |id: &TransactionId| {
        committed.contains(id) || !groups.get(&id.coordinator).is_some_and(|it| it.end.1)
    };
    let mut holders = BTreeMap::<Partition, Holder>::new();
    for (&group, replay) in groups {
        let (sharing, (last, is_complete)) = (&replay.store.sharing, replay.end);
        let mut leaving = BTreeMap::new();
        for &id in sharing.shard.prepared().keys() {
            let Some((partitions, revision)) = replay.leaving(id) else { continue };
            leaving.extend(partitions.into_iter().map(|partition| (partition, (id, revision))));
        }
        for partition in 0..partitions(initial_groups) {
            let holder = if sharing.shard.owner(partition) == group {
                Holder {
                    is_certain: is_complete
                        && !leaving.get(&partition).is_some_and(|(id, _)| may_have_committed(id)),
                    is_named: directory.is_some_and(|it| it.store.sharing.shard.owner(partition) == group),
                    revision: leaving
                        .get(&partition)
                        .map_or(sharing.revision(last), |&(_, revision)| revision),
                    group,
                    has_departed: false,
                }
            } else if let Some(&(revision, _)) = replay.departed.get(&partition) {
                Holder { is_certain: false, is_named: false, revision, group, has_departed: true }
            } else {
                continue;
            };
            holders.entry(partition).and_modify(|latest| *latest = holder.max(*latest)).or_insert(holder);
        }
    }
    holders
}

#[cfg(test)]
mod tests;
