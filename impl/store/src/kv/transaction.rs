//! A store's part of a cross-group transaction: prepared, then committed or aborted, as `spec::shard` specifies.

use std::collections::{BTreeMap, BTreeSet};

use spec::Slot;
use spec::shard::{Denial, GroupId, Part, Partition, TransactionId};

use super::request::{Guard, Prepare, Step};
use super::sharing::Portion;
use super::store::Store;
use super::{Reply, partition_of};

/// Caps the revision offset above any real slot count, so that revisions keep increasing whatever a client sends.
pub(super) const AHEAD_MAX: u64 = 1 << 48;

impl Store {
    /// Prepares this group's part of a transaction, unless there is a conflict.
    pub(super) fn prepare<B: AsRef<[u8]>>(&mut self, slot: Slot, asked: &Prepare<B>) -> Reply {
        self.note_transaction(slot);
        if asked.moves.iter().any(|(_, way)| self.sharing.retired.closed.contains(&way.to)) {
            return Reply::Elsewhere { shards: self.sharing.shard.initial_groups() };
        }
        let (guards, steps) =
            (owned(&asked.guards), asked.steps.iter().map(Step::to_owned).collect::<Vec<_>>());
        let mut keys = BTreeMap::<Partition, BTreeSet<Vec<u8>>>::new();
        for key in guards.iter().map(|guard| &guard.key).chain(steps.iter().map(|step| &step.key)) {
            keys.entry(self.sharing.partition(key)).or_default().insert(key.clone());
        }
        let part = Part {
            keys,
            moves: asked.moves.iter().copied().collect(),
            freezes: asked.freezes,
            work: vec![Portion { slot, steps: steps.clone(), above: asked.above }],
            others: asked.others.iter().copied().collect(),
        };
        let shard = &mut self.sharing.shard;
        let prepared = match asked.id {
            None => shard.begin(slot, part),
            Some(id) => shard.prepare(id, part).map(|()| id),
        };
        let id = match prepared {
            Ok(id) => id,
            Err(Denial::Locked(id)) => return self.sharing.locked(id),
            Err(Denial::Elsewhere) => return Reply::Elsewhere { shards: shard.initial_groups() },
            Err(Denial::Over) => return Reply::Decided(Some(false)),
        };
        let tried = match asked.moves.is_empty() {
            true => self.try_out(slot, &guards, &steps),
            false => Reply::Outcomes(Vec::new()), // Incoming keys do not belong to this group yet.
        };
        match tried {
            Reply::Outcomes(outcomes) | Reply::Revised { outcomes, .. } => {
                Reply::Prepared { revision: self.sharing.revision(slot), outcomes }
            }
            refused => {
                self.sharing.shard.drop_part(id);
                refused
            }
        }
    }

    /// Ends a transaction in this group as `commit` says, unless it was already decided.
    pub(super) fn end(&mut self, slot: Slot, id: TransactionId, commit: bool) -> Reply {
        let shard = &mut self.sharing.shard;
        let (committed, part) = match id.coordinator == shard.group() {
            true => shard.decide(id.slot, commit),
            false => (commit, shard.finish(id, commit)),
        };
        if let Some(Part { moves, work, .. }) = part {
            let (own, initial_groups) = (shard.group(), shard.initial_groups());
            let leaves = |key: &[u8]| {
                moves
                    .get(&partition_of(key, initial_groups))
                    .is_some_and(|way| way.from == own && way.to != own)
            };
            if moves.values().any(|way| way.from == own && way.to != own) {
                self.remove_all(leaves);
            }
            if !moves.is_empty() {
                self.sharing.version = slot;
            }
            for Portion { steps, above, .. } in work {
                let ahead = above.0.saturating_sub(slot.0).min(AHEAD_MAX);
                self.sharing.ahead = self.sharing.ahead.max(ahead);
                steps.iter().for_each(|step| _ = self.carry_out(slot, step));
            }
        }
        Reply::Decided(Some(committed))
    }
}

/// Ends all pending cross-group transactions as their coordinators decided. For a store whose servers have all stopped.
pub fn end_all(groups: &mut BTreeMap<GroupId, Store>) {
    let decided: Vec<_> = groups
        .iter()
        .flat_map(|(&group, store)| store.sharing.shard.prepared().keys().map(move |&id| (group, id)))
        .map(|(group, id)| {
            let coordinator = groups.get(&id.coordinator);
            let decision = coordinator.and_then(|store| store.sharing.shard.decision(id.slot));
            (group, id, decision.unwrap_or(false))
        })
        .collect();
    for (group, id, commit) in decided {
        if let Some(store) = groups.get_mut(&group) {
            store.end(Slot::LAST, id, commit);
        }
    }
}

fn owned<B: AsRef<[u8]>>(guards: &[Guard<B>]) -> Vec<Guard> {
    guards.iter().map(Guard::to_owned).collect()
}
