//! Salvages the key-value store: all its groups, put together, and what can be said of the result.

use std::collections::BTreeMap;

use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::wire::members::InitialEpoch;
use leasehold_store::kv::salvage::{Merged, Replay, merge};
use leasehold_store::kv::{GROUPS_MAX, Store};
use spec::Slot;
use spec::shard::{DIRECTORY, GroupId};

use super::{Left, RefoundError, Survivors};
use crate::kind::{Kind, Program};

/// What is left of a store.
#[derive(Debug)]
#[non_exhaustive]
pub struct Salvage {
    /// All keys, in one store.
    pub store: Store,
    /// The groups that the disks have.
    pub groups: BTreeMap<GroupId, GroupSalvage>,
    /// Whether this is a state that the store had, or would have reached by finishing what was under way.
    pub is_one_state: bool,
    /// What may be missing or inconsistent, for the operator.
    pub warnings: Vec<String>,
}

/// What is left of one group's log.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct GroupSalvage {
    /// The last slot that is known to be committed.
    pub certain: Slot,
    /// The last slot. Those after `certain` come from votes, and may never have been acknowledged.
    pub last: Slot,
    /// Whether every quorum has one of these disks, so that no acknowledged update is missing.
    pub has_quorum: bool,
}

impl Survivors {
    /// Rebuilds the key-value store. Each key comes from the group that had it last, and a transaction is completed if any disk
    /// shows that it committed.
    ///
    /// # Errors
    /// If a group has no usable state to start from, or the data is not the store's.
    pub fn store(&self) -> Result<Salvage, RefoundError> {
        self.check_kind(Program::Store)?;
        let (mut replays, mut groups) = (BTreeMap::<_, Replay>::new(), BTreeMap::new());
        let (mut missing, mut incomplete, mut count) = (Vec::new(), Vec::new(), 0);
        for group in 0..GROUPS_MAX {
            let (founded, removed) = replays
                .get(&DIRECTORY)
                .and_then(StateMachine::extension)
                .map_or((&[][..], &[][..]), |it| (it.founded_groups(), it.removed_groups()));
            let initial_epoch =
                group.checked_sub(self.groups()).and_then(|place| founded.get(usize::from(place)));
            let initial_epoch = initial_epoch.and_then(|initial_epoch| InitialEpoch::decode(initial_epoch));
            let is_removed = removed.iter().any(|&(other, _)| other == group);
            let is_listed = group < self.groups() || initial_epoch.is_some();
            let is_there = group == DIRECTORY || self.have(group);
            count += usize::from(is_listed || is_there);
            if !is_there {
                missing.extend((is_listed && !is_removed).then_some(group));
                continue;
            }
            // A disk may have a group that the directory does not list yet, or any more. Its keys' new group may be lost.
            let (Left { mut machine, certain, last }, has_quorum) =
                match self.rebuild(group, initial_epoch.as_ref(), Replay::new(group, self.groups())) {
                    Err(RefoundError::NoStart(_)) if is_removed || !is_listed => {
                        missing.extend((!is_removed).then_some(group));
                        continue;
                    }
                    other => other?,
                };
            machine.end_at(last, has_quorum && !is_removed);
            replays.insert(group, machine);
            if !is_removed {
                incomplete.extend((!has_quorum).then_some(group));
                groups.insert(group, GroupSalvage { certain, last, has_quorum });
            }
        }
        let Merged { store, lost: (lost, partitions), .. } = merge(replays, self.groups());
        // What is certain of a single log is a state that it had. Several may end at different times.
        let is_one_state = (missing.is_empty() && incomplete.is_empty())
            || (count == 1 && groups.values().all(|group| group.certain == group.last));
        let absent =
            |group| format!("none of these servers has group {group}. Add the directory of one that does");
        let mut warnings: Vec<_> = missing.iter().map(absent).collect();
        if self.kinds().any(|kind| kind != Kind::Store) {
            warnings.push("most updates are not the store's, and were skipped. If another program wrote them, do not use this \
                 output: have that program call `backup::salvage`".into());
        }
        if lost > 0 {
            warnings.push(format!("all keys of {lost} of the {partitions} partitions are missing"));
        }
        warnings.extend(incomplete.iter().map(|group| {
            format!("too few disks of group {group} are here to rule out that its last acknowledged writes are missing")
        }));
        if !is_one_state {
            let why = match count {
                1 => "a write may be missing although a later one is there",
                _ => "the groups' logs may end at different times, so that a transaction is half applied",
            };
            warnings.push(format!(
                "this may not be a state that the store ever had: {why}. Check the data before using it"
            ));
        }
        Ok(Salvage { store, groups, is_one_state, warnings })
    }
}
