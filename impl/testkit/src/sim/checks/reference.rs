//! The reference map: what the clients' writes mean, without groups, partitions, locks or moves.
//!
//! It sees each update when the first server applies it. From the store it takes only whether the update was admitted, whether a
//! transaction has committed, and when a key expires. Values and outcomes are its own, and the store must agree with them.

use std::collections::{BTreeMap, BTreeSet};

use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::clock::NANOS_PER_MILLI;
use leasehold_store::kv::{
    Action, Change, Condition, Guard, Lifetime, Outcome, Prepare, Query, Reply, Step, Store,
};
use spec::Slot;
use spec::shard::{GroupId, TransactionId};

use super::versions::{Expiry, Found, History, Key, Version, show, show_value};

/// A lifetime may be so much shorter by the true time: clocks drift, and each move rounds it down.
const EARLY_PERCENT: i64 = 2;
const EARLY_MS: i64 = 50;

/// An update that a server has just applied, as the first.
pub(crate) struct Update<'a> {
    pub(crate) group: GroupId,
    pub(crate) slot: Slot,
    pub(crate) change: Change,
    pub(crate) reply: Reply,
    /// That server's store.
    pub(crate) store: &'a Store,
    pub(crate) now: i64,
}

/// Who has moved partitions.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Mover {
    Operator,
    /// It names its one partition twice, which tells its moves from the operator's.
    Client,
}

/// A transaction across groups.
#[derive(Default)]
struct Transaction {
    parts: BTreeMap<GroupId, (Vec<Guard>, Vec<Step>)>,
    mover: Option<Mover>,
    /// Set once it has committed.
    version: Option<Version>,
}

/// What is known of a client's write.
pub(crate) enum Fate {
    /// With the outcome for each key.
    Applied(Version, BTreeMap<Key, Outcome>),
    /// Its client was told that nothing was changed.
    Denied,
}

pub(crate) struct Reference {
    pub(crate) history: History,
    transactions: BTreeMap<TransactionId, Transaction>,
    /// By the writes' tags.
    pub(crate) fates: BTreeMap<Vec<u8>, Fate>,
    /// For each key with a lifetime, the earliest time at which it may expire.
    lives_until: BTreeMap<Key, i64>,
    /// The freezes that have not ended. Each is coordinated by the group that it freezes.
    freezes: BTreeSet<TransactionId>,
    /// If not, keys may expire at any time.
    are_clocks_right: bool,
    pub(crate) expired: u64,
}

/// A step that changes nothing, and tells one write from all others. The tag of a plain put is its value.
pub(crate) fn tag_step(key: &[u8], tag: Vec<u8>) -> Step {
    Step::new(key, Action::Look).only_if(Condition::Equals(tag))
}

impl Reference {
    pub(crate) fn new(keys: &[Key], are_clocks_right: bool) -> Self {
        let (transactions, fates, lives_until) = Default::default();
        Self {
            history: History::new(keys),
            transactions,
            fates,
            lives_until,
            freezes: BTreeSet::new(),
            are_clocks_right,
            expired: 0,
        }
    }

    /// The keys that have a lifetime.
    pub(crate) fn expiring(&self) -> impl Iterator<Item = &Key> {
        self.lives_until.keys()
    }

    /// The keys that a transaction writes, as far as it is prepared.
    pub(crate) fn keys_of(&self, id: TransactionId) -> impl Iterator<Item = &Key> {
        let parts = self.transactions.get(&id).into_iter().flat_map(|transaction| transaction.parts.values());
        parts.flat_map(|(_, steps)| steps).map(|step| &step.key)
    }

    /// Follows an update. Returns who has moved partitions, if it ends a move.
    pub(crate) fn follow(&mut self, update: &Update<'_>) -> Result<Option<Mover>, String> {
        let mut mover = None;
        let mut touched = match (&update.change, &update.reply) {
            (Change::Put { key, value }, Reply::Created | Reply::Replaced) => {
                let put =
                    Step::new(key.clone(), Action::Put { value: value.clone(), lifetime: Lifetime::Endless });
                self.commit_in_one_group(update, &[], &[put, tag_step(key, value.clone())])?
            }
            (Change::Delete { key }, Reply::Deleted | Reply::NotFound) => {
                self.commit_in_one_group(update, &[], &[Step::new(key.clone(), Action::Delete)])?
            }
            (Change::Transaction { guards, steps }, Reply::Outcomes(_) | Reply::Revised { .. }) => {
                self.commit_in_one_group(update, guards, steps)?
            }
            (
                Change::Transaction { guards, .. } | Change::Prepare(Prepare { guards, .. }),
                Reply::Unmet(index),
            ) => {
                self.check_unmet(&guards[*index as usize])?;
                Vec::new()
            }
            (Change::Prepare(part), Reply::Prepared { .. }) => {
                self.prepare(update, part);
                Vec::new()
            }
            (Change::End { id, .. }, Reply::Decided(Some(false))) => {
                self.freezes.remove(id);
                Vec::new()
            }
            (Change::End { id, .. }, Reply::Decided(Some(true))) => {
                self.freezes.remove(id);
                mover = self.transactions.get(id).and_then(|transaction| transaction.mover);
                self.finish(update, *id)?
            }
            _ => Vec::new(),
        };
        touched.extend(self.expiring().cloned());
        if mover.is_some() {
            touched = self.history.keys().cloned().collect();
        }
        let is_removed =
            |key| matches!(update.change, Change::Tick(_)) && update.change.keys().any(|it| it == key);
        let is_frozen = self.freezes.iter().any(|id| id.coordinator == update.group);
        for key in &touched {
            let expiry = match (is_removed(key), is_frozen) {
                (true, false) => Expiry::Removed,
                (true, true) => Expiry::RemovedWhileFrozen,
                (false, _) => Expiry::Lingers,
            };
            self.compare(update.store, update.now, key, expiry)?;
        }
        Ok(mover)
    }

    fn commit_in_one_group(
        &mut self,
        update: &Update<'_>,
        guards: &[Guard],
        steps: &[Step],
    ) -> Result<Vec<Key>, String> {
        let version = self.commit(guards, steps, update.now)?;
        Ok(self.place(update, version, steps))
    }

    fn place(&mut self, update: &Update<'_>, version: Version, steps: &[Step]) -> Vec<Key> {
        steps.iter().for_each(|step| self.history.place(&step.key, version, (update.group, update.slot)));
        steps.iter().filter(|step| !step.only_reads()).map(|step| step.key.clone()).collect()
    }

    fn prepare(&mut self, update: &Update<'_>, part: &Prepare) {
        let id = part.id.unwrap_or(TransactionId { coordinator: update.group, slot: update.slot });
        self.freezes.extend(part.freezes.then_some(id));
        let transaction = self.transactions.entry(id).or_default();
        match part.moves[..] {
            [] => _ = transaction.parts.insert(update.group, (part.guards.clone(), part.steps.clone())),
            [one, other] if one == other => _ = transaction.mover.get_or_insert(Mover::Client),
            _ => _ = transaction.mover.get_or_insert(Mover::Operator),
        }
    }

    /// A group is told that a transaction has committed. It takes effect as a whole when its coordinator decides so.
    fn finish(&mut self, update: &Update<'_>, id: TransactionId) -> Result<Vec<Key>, String> {
        let Some(mut transaction) = self.transactions.remove(&id) else { return Ok(Vec::new()) };
        if transaction.version.is_none() {
            if update.group != id.coordinator {
                return Err(format!(
                    "group {} is told to commit {id:?}, which its coordinator has not",
                    update.group
                ));
            }
            let (guards, steps): (Vec<_>, Vec<_>) = transaction.parts.values().cloned().unzip();
            transaction.version = Some(self.commit(&guards.concat(), &steps.concat(), update.now)?);
        }
        // The decision may be sent to a group again.
        let part =
            transaction.parts.get(&update.group).zip(transaction.version).filter(|((_, steps), version)| {
                let write = |key| &self.history.writes(key)[self.history.index_at(key, *version)];
                steps
                    .iter()
                    .map(|step| write(&step.key))
                    .any(|it| it.version == *version && it.place.is_none())
            });
        let touched = part.map_or_else(Vec::new, |((_, steps), version)| self.place(update, version, steps));
        self.transactions.insert(id, transaction);
        Ok(touched)
    }

    /// Applies steps, of which at most one changes any one key.
    fn commit(&mut self, guards: &[Guard], steps: &[Step], now: i64) -> Result<Version, String> {
        if let Some(Guard { key, condition }) = guards.iter().find(|it| !self.holds(&it.key, &it.condition)) {
            return Err(format!("a change was applied, though {} does not meet {condition:?}", show(key)));
        }
        let (mut changes, mut outcomes, mut tag) = (Found::new(), BTreeMap::new(), None);
        for step in steps {
            match (&step.action, &step.condition) {
                (Action::Look, Condition::Equals(value)) => tag = Some(value.clone()),
                (Action::Look | Action::Get, _) => {}
                _ => _ = outcomes.insert(step.key.clone(), self.carry_out(step, &mut changes, now)),
            }
        }
        let version = self.history.commit(changes, None);
        let Some(tag) = tag else { return Ok(version) };
        match self.fates.insert(tag.clone(), Fate::Applied(version, outcomes)) {
            None => Ok(version),
            Some(Fate::Applied(..)) => Err(format!("the write {} was applied twice", show(&tag))),
            Some(Fate::Denied) => {
                Err(format!("the write {} was applied after \"nothing was changed\"", show(&tag)))
            }
        }
    }

    fn carry_out(
        &mut self,
        Step { key, condition, action }: &Step,
        changes: &mut Found,
        now: i64,
    ) -> Outcome {
        if !self.holds(key, condition) {
            return Outcome::Unmet;
        }
        let old = self.history.value(key);
        let (value, lifetime, outcome) = match (action, old) {
            (Action::Put { value, lifetime }, _) => (Some(value.clone()), *lifetime, Outcome::Done),
            (Action::Delete, Some(_)) => (None, Lifetime::Endless, Outcome::Done),
            (Action::Live(lifetime), Some(old)) => (Some(old.to_vec()), *lifetime, Outcome::Done),
            (Action::Add(by), _) => {
                let number = old.map_or(Some(0), |old| String::from_utf8_lossy(old).parse::<i64>().ok());
                let Some(sum) = number.and_then(|number| number.checked_add(*by)) else {
                    return Outcome::NotANumber;
                };
                (Some(sum.to_string().into()), Lifetime::Kept, Outcome::Number(sum))
            }
            (Action::Append(tail), _) => {
                let value = [old.unwrap_or_default(), tail].concat();
                let length = i64::try_from(value.len()).unwrap_or(i64::MAX);
                (Some(value), Lifetime::Kept, Outcome::Number(length))
            }
            _ => return Outcome::NotFound,
        };
        match lifetime {
            Lifetime::Endless => _ = self.lives_until.remove(key),
            Lifetime::Millis(millis) => {
                let least = i64::try_from(millis).unwrap_or(0) * (100 - EARLY_PERCENT) / 100 - EARLY_MS;
                self.lives_until.insert(key.clone(), now + least * NANOS_PER_MILLI);
            }
            Lifetime::Kept | Lifetime::MillisMore(_) => {}
        }
        changes.insert(key.clone(), value);
        outcome
    }

    fn holds(&self, key: &[u8], condition: &Condition) -> bool {
        let value = self.history.value(key);
        match condition {
            Condition::Always => true,
            Condition::Exists => value.is_some(),
            Condition::Absent | Condition::AbsentSince(_) => value.is_none(),
            Condition::Equals(expected) => value == Some(expected),
            Condition::UnchangedSince(since) => {
                value.is_some() && self.history.first_revision(key).is_none_or(|revision| revision <= *since)
            }
        }
    }

    fn check_unmet(&self, Guard { key, condition }: &Guard) -> Result<(), String> {
        // A move raises the revision of a key that has not changed.
        if !matches!(condition, Condition::UnchangedSince(_)) && self.holds(key, condition) {
            return Err(format!("a change was refused, though {} meets {condition:?}", show(key)));
        }
        Ok(())
    }

    /// Compares a key with the store that has applied the update, unless it is locked there or belongs to another group.
    /// If the key has expired, `expiry` says how.
    fn compare(&mut self, store: &Store, now: i64, key: &Key, expiry: Expiry) -> Result<(), String> {
        let read = Query::Read(vec![Step::new(key.clone(), Action::Get)]);
        let Ok(Reply::Outcomes(outcomes)) = Reply::decode(&store.query(&read.encode())) else {
            return Ok(());
        };
        let entry = if let [Outcome::Found(entry)] = &outcomes[..] { Some(entry) } else { None };
        if entry.is_none()
            && let Some(until) = self.lives_until.remove(key)
        {
            if now < until && self.are_clocks_right {
                return Err(format!("{} expired {} ms early", show(key), (until - now) / NANOS_PER_MILLI));
            }
            self.history.commit([(key.clone(), None)].into(), Some(expiry));
            self.expired += 1;
        }
        let (has, should) = (entry.map(|entry| entry.value.as_slice()), self.history.value(key));
        if has != should {
            return Err(format!("{} is {} instead of {}", show(key), show_value(has), show_value(should)));
        }
        let Some(entry) = entry else { return Ok(()) };
        if entry.lives_ms.is_some() != self.lives_until.contains_key(key) {
            return Err(format!(
                "{} has gained or lost a lifetime: it has {:?} ms",
                show(key),
                entry.lives_ms
            ));
        }
        self.history.note_revision(key, self.history.version(), entry.revision)
    }
}
