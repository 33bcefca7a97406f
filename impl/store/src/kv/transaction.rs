//! A store's part of a cross-group transaction: prepared, then committed or aborted, as `spec::shard` specifies.

use std::collections::{BTreeMap, BTreeSet};

use spec::Slot;
use spec::shard::{Denial, GroupId, Move, Part, Partition, TransactionId};

use super::Reply;
use super::dialect::Dialect;
use super::quota::OverQuota;
use super::record::Record;
use super::request::{Action, Condition, Lifetime, Prepare, Step};
use super::sharing::Portion;
use super::store::Store;

/// Caps the revision offset above any real slot count, so that revisions keep increasing whatever a client sends.
pub(super) const AHEAD_MAX: u64 = 1 << 48;

impl Store {
    /// Prepares this group's part of a transaction, unless there is a conflict.
    pub(super) fn prepare<B: AsRef<[u8]>>(
        &mut self,
        slot: Slot,
        asked: &Prepare<B>,
        dialect: Dialect,
    ) -> Result<Reply, OverQuota> {
        self.note_transaction(slot);
        if asked.moves.iter().any(|(_, way)| self.sharing.retired.closed.contains(&way.to)) {
            return Ok(Reply::InOtherGroup { shards: self.sharing.shard.initial_groups() });
        }
        let mut steps: Vec<Step> = asked.steps.iter().map(Step::to_owned).collect();
        for step in steps.iter_mut().filter(|step| self.is_foreign(slot, &step.condition)) {
            // No key meets this, also if the store reaches that revision before the commit.
            step.condition = Condition::UnchangedSince(Slot::NONE);
        }
        let mut keys = BTreeMap::<Partition, BTreeSet<Vec<u8>>>::new();
        let guarded = asked.guards.iter().map(|guard| guard.key.as_ref());
        for key in guarded.chain(asked.steps.iter().map(|step| step.key.as_ref())) {
            if !self.lifetimes.is_empty()
                && self.records.get(key).is_some_and(|record| self.is_expired(record))
            {
                self.expire(key); // The lock would bring it back.
            }
            keys.entry(self.sharing.partition(key)).or_default().insert(key.to_vec());
        }
        let brings_lifetimes = !asked.moves.is_empty() && steps.iter().any(|step| lifetime(step).is_some());
        let part = Part {
            keys,
            moves: asked.moves.iter().copied().collect(),
            freezes: asked.freezes,
            work: vec![Portion { slot, steps: self.translate(slot, steps, dialect), above: asked.above }],
            others: asked.others.iter().copied().collect(),
        };
        let shard = &mut self.sharing.shard;
        let prepared = match asked.id {
            None => shard.begin(slot, part),
            Some(id) => shard.prepare(id, part).map(|()| id),
        };
        let id = match prepared {
            Ok(id) => id,
            Err(Denial::Locked(id)) => return Ok(self.sharing.locked(id)),
            Err(Denial::InOtherGroup) => return Ok(Reply::InOtherGroup { shards: shard.initial_groups() }),
            Err(Denial::Over) => return Ok(Reply::Decided(Some(false))),
        };
        if brings_lifetimes && self.is_strict() {
            self.stopwatch.note_slot(slot);
        }
        let tried = match asked.moves.is_empty() {
            true => self.try_out(slot, &asked.guards, &asked.steps, dialect),
            // Incoming keys do not belong to this group yet. They bring their share of the quota with them.
            false => Ok(Reply::Outcomes(Vec::new())),
        };
        match tried {
            Ok(Reply::Outcomes(outcomes) | Reply::Revised { outcomes, .. }) => {
                Ok(Reply::Prepared { revision: self.sharing.revision(slot), outcomes })
            }
            refused => {
                self.sharing.shard.drop_part(id);
                refused
            }
        }
    }

    /// Ends a transaction in this group as `commit` says, unless it was already decided.
    pub(super) fn end(&mut self, slot: Slot, id: TransactionId, commit: bool) -> Reply {
        if id == self.hold_id(id.slot) {
            self.holds.remove(id.slot);
        }
        let shard = &mut self.sharing.shard;
        let (committed, part) = match id.coordinator == shard.group() {
            true => shard.decide(id.slot, commit),
            false => (commit, shard.finish(id, commit)),
        };
        if let Some(part) = part {
            self.journal.commit(id, &part, self.sharing.shard.group());
            if !part.moves.is_empty() {
                self.remove_moved(&part);
                self.sharing.version = slot;
                self.recency.note_move(self.current_revision());
                self.update_share();
            }
            for Portion { slot: arrival, steps, above } in part.work {
                let ahead = above.0.saturating_sub(slot.0).min(AHEAD_MAX);
                self.sharing.ahead = self.sharing.ahead.max(ahead);
                // A freeze excludes other transactions, whose conditions on revisions would otherwise change before they commit.
                if part.freezes {
                    self.raise_lowest_revision(above.min(self.sharing.revision(slot)));
                }
                self.commit(slot, &steps);
                if !part.moves.is_empty() && self.is_strict() {
                    self.backdate(arrival, &steps);
                }
            }
            if part.moves.values().any(|way| way.to == self.sharing.shard.group()) {
                let revision = self.sharing.revision(slot);
                self.tombstones.iter_mut().for_each(|tombstones| tombstones.raise_floor(revision));
            }
        }
        self.note_overdue();
        Reply::Decided(Some(committed))
    }

    /// Lets the lifetimes of keys that have moved here count from their arrival, and not from the commit.
    fn backdate(&mut self, arrival: Slot, steps: &[Step]) {
        for (key, lifetime) in steps.iter().filter_map(|step| Some((&step.key, lifetime(step)?))) {
            let Some(end @ Some(_)) = self.records.get(key).map(Record::end) else { continue };
            let end = self.lifetimes.change(key, end, lifetime, arrival);
            self.records.update(key, |record| record.set_metadata((record.revision(), end)));
        }
    }

    /// Removes the keys of the partitions that a committed transaction has moved away.
    fn remove_moved(&mut self, part: &Part<Vec<u8>, Portion>) {
        let own = self.sharing.shard.group();
        let is_out = |way: &Move| way.from == own && way.to != own;
        let leaves = |partition: &Partition| part.moves.get(partition).is_some_and(is_out);
        let keys: Vec<Vec<u8>> = if part.work.len() > 1 {
            // The router has named every key that it copied, in further prepares.
            let named = part.keys.iter().filter(|(partition, _)| leaves(partition));
            named.flat_map(|(_, keys)| keys).cloned().collect()
        } else if part.moves.values().any(is_out) {
            // A log entry of an earlier release names none, so the whole store is searched.
            let keys = self.records.iter().map(Record::key);
            keys.filter(|key| leaves(&self.sharing.partition(key))).map(<[u8]>::to_vec).collect()
        } else {
            Vec::new()
        };
        keys.iter().for_each(|key| self.hand_over(key));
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

/// The lifetime of a key that a move brings, if it expires.
fn lifetime(step: &Step) -> Option<Lifetime> {
    match step.action {
        Action::Put { lifetime: lifetime @ Lifetime::Millis(_), .. } => Some(lifetime),
        _ => None,
    }
}
