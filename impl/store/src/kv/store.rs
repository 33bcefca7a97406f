//! The store, and what each change does to it.

mod admission;
mod machine;
mod notes;
mod observe;

use std::collections::BTreeMap;

use leasehold_transport::MESSAGE_BYTES_MAX;
use spec::Slot;
use spec::shard::GroupId;

use super::control::RollCall;
use super::dialect::Dialect;
use super::holds::Holds;
use super::journal::Journal;
use super::lifetimes::{Ages, End, Lifetimes};
use super::quota::{OverQuota, Quota};
use super::recency::Recency;
use super::record::Record;
use super::records::Records;
use super::request::{Action, Change, Condition, Guard, Key, Lifetime, STEPS_MAX, Step, Tick};
use super::sharing::Sharing;
use super::stopwatch::Stopwatch;
use super::tombstones::Tombstones;
use super::views::Views;
use super::{Entry, Outcome, Reply};

/// Maximum encoding overhead of a pair.
pub(super) const ENTRY_BYTES: usize = 32;
/// Maximum size of an outcome without a pair: its tag and a number.
const OUTCOME_BYTES: usize = 11;
/// Maximum total bytes read by a transaction, so that the reply fits one message.
pub(super) const READ_BYTES_MAX: usize = MESSAGE_BYTES_MAX - 512;
/// Maximum size of a pair after an append, so that it still fits an update.
const APPENDED_BYTES_MAX: usize = MESSAGE_BYTES_MAX - 2048;
/// Maximum length of a number: that of `i64::MIN`.
pub(super) const NUMBER_BYTES_MAX: usize = "-9223372036854775808".len();
/// After an update of this size from `pass_time`, the server asks for the next at once.
pub(super) const LONG_TICK_BYTES: usize = 32 * 1024;

/// The store at one server, or one group's shard of it.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Store {
    pub(super) records: Records,
    pub(super) lifetimes: Lifetimes,
    pub(super) stopwatch: Stopwatch,
    pub(super) sharing: Sharing,
    /// The lowest revision: at first the slot of the first transaction. Earlier snapshots have no revisions, so a server that
    /// restored one and a server that replayed the log hold different values. No later operation may expose the difference.
    since: Slot,
    pub(super) quota: Option<Quota>,
    /// This group's part of the quota.
    pub(super) share: Option<u64>,
    pub(super) roll_call: RollCall,
    /// None before the [switch](spec::internal::switch).
    pub(super) tombstones: Option<Tombstones>,
    /// True only within [`Self::commit`].
    is_committing: bool,
    pub(super) holds: Holds,
    pub(super) recency: Recency,
    pub(super) views: Views,
    pub(super) journal: Journal,
}

/// The records that some keys had, to roll back to.
type Undo<'a> = BTreeMap<&'a [u8], Option<Record>>;

impl Store {
    /// One group's shard of a store founded with `initial_groups` groups.
    #[must_use]
    pub fn shard(group: GroupId, initial_groups: u16) -> Self {
        Self { sharing: Sharing::new(group, initial_groups), ..Self::default() }
    }

    /// Applies the change in `slot`. If it would exceed the quota, the reply is [`Reply::TooMuch`].
    pub fn change<B: AsRef<[u8]>>(&mut self, slot: Slot, change: &Change<B>) -> Reply {
        self.recency.begin(slot, self.sharing.revision(slot));
        self.change_within_quota(slot, change, &[]).unwrap_or(Reply::TooMuch)
    }

    /// `suffix` is what follows the change in its update: a transaction's [`Dialect`], or a tick's [`Ages`].
    fn change_within_quota<B: AsRef<[u8]>>(
        &mut self,
        slot: Slot,
        change: &Change<B>,
        suffix: &[u8],
    ) -> Result<Reply, OverQuota> {
        if !change.is_known(self.tombstones.is_some()) {
            return Ok(Reply::Malformed);
        }
        if !matches!(change, Change::Prepare(_))
            && let Some(refused) = self.sharing.denial(change.named(), true)
        {
            return Ok(refused);
        }
        if let Some(refused) = self.held(change) {
            return Ok(refused);
        }
        if !self.may_exceed_quota(change) {
            return self.execute(slot, change, suffix);
        }
        let (undo, before) = (self.undo(change.keys()), self.records.bytes());
        let reply = self.execute(slot, change, suffix)?;
        self.check_quota(before).map(|()| reply).inspect_err(|_| self.roll_back(undo))
    }

    fn execute<B: AsRef<[u8]>>(
        &mut self,
        slot: Slot,
        change: &Change<B>,
        suffix: &[u8],
    ) -> Result<Reply, OverQuota> {
        Ok(match change {
            Change::Put { key, value } => {
                let is_new = !self.put(slot, key.as_ref(), value.as_ref(), Lifetime::Endless);
                if is_new { Reply::Created } else { Reply::Replaced }
            }
            Change::Delete { key } if self.delete(key.as_ref()) => Reply::Deleted,
            Change::Delete { .. } => Reply::NotFound,
            Change::Swap { key, expected, value } => match self.value(key.as_ref()) {
                Some(found) if found == expected.as_ref() => {
                    self.put(slot, key.as_ref(), value.as_ref(), Lifetime::Kept);
                    Reply::Swapped
                }
                Some(found) => Reply::Found(found.to_vec()),
                None => Reply::NotFound,
            },
            Change::PutIfAbsent { key, value } => match self.value(key.as_ref()) {
                Some(found) => Reply::Found(found.to_vec()),
                None => {
                    self.put(slot, key.as_ref(), value.as_ref(), Lifetime::Endless);
                    Reply::Created
                }
            },
            Change::DeleteIfEqual { key, expected } => match self.value(key.as_ref()) {
                Some(found) if found == expected.as_ref() => {
                    self.remove(key.as_ref());
                    Reply::Deleted
                }
                Some(found) => Reply::Found(found.to_vec()),
                None => Reply::NotFound,
            },
            Change::Transaction { guards, steps } => {
                self.transaction(slot, guards, steps, Dialect::of(suffix))
            }
            Change::Tick(tick) => {
                self.tick(slot, tick, &postcard::from_bytes(suffix).unwrap_or_default());
                // Nobody reads this reply. It matches that of releases without ticks, so that they do not diverge.
                Reply::Malformed
            }
            Change::Prepare(asked) => self.prepare(slot, asked, Dialect::of(suffix))?,
            Change::End { id, commit, .. } => self.end(slot, *id, *commit),
            Change::Forget(slots) => {
                slots.iter().for_each(|slot| self.sharing.shard.forget(*slot));
                Reply::Decided(None)
            }
            Change::Found { group, initial_epoch } => {
                self.regroup(slot, |it| it.found(*group, initial_epoch))
            }
            Change::Close(group) => self.regroup(slot, |it| it.close(*group)),
            Change::Remove { group, last } => self.regroup(slot, |it| it.remove(*group, *last)),
        })
    }

    /// Tries to change the set of groups.
    fn regroup(&mut self, slot: Slot, change: impl FnOnce(&mut Sharing) -> bool) -> Reply {
        let is_done = change(&mut self.sharing);
        if is_done {
            self.note_transaction(slot);
            self.sharing.version = slot;
        }
        Reply::Decided(Some(is_done))
    }

    /// Notes the first transaction, after which snapshots hold more than pairs.
    pub(super) fn note_transaction(&mut self, slot: Slot) {
        if self.since == Slot::NONE {
            self.since = slot;
        }
    }

    /// Applies the switch, of which there may be several.
    fn switch(&mut self, slot: Slot) {
        if self.tombstones.is_none() {
            let mut tombstones = Tombstones::default();
            // A new store keeps the floor at 0, so that its very first watch can succeed.
            if self.since > Slot::NONE || self.records.len() > 0 {
                tombstones.raise_floor(self.sharing.revision(slot));
            }
            self.tombstones = Some(tombstones);
            self.note_transaction(slot);
            self.note_overdue();
        }
    }

    /// Whether results may differ from those of releases without quotas. A quota or the switch shows that no server runs one of those.
    pub(super) fn is_strict(&self) -> bool {
        (self.quota.is_some() || self.tombstones.is_some()) && !self.is_committing
    }

    /// Gives every key at least this revision.
    pub(super) fn raise_lowest_revision(&mut self, revision: Slot) {
        if self.is_strict() {
            self.since = self.since.max(revision);
        }
    }

    /// A key's revision, identical at all servers.
    fn revision(&self, record: &Record) -> Slot {
        record.revision().max(self.since)
    }

    /// Whether a condition in `slot` names a revision that this store has not reached, so that it must be another store's.
    pub(super) fn is_foreign<B>(&self, slot: Slot, condition: &Condition<B>) -> bool {
        self.is_strict()
            && matches!(condition, Condition::UnchangedSince(it) | Condition::AbsentSince(it) if *it >= self.sharing.revision(slot))
    }

    /// Whether a key is gone for clients, and only waits for a tick to remove it.
    pub(super) fn is_expired(&self, record: &Record) -> bool {
        self.is_strict() && is_expired(record.key(), record.end(), &self.lifetimes, &self.sharing)
    }

    /// A key's record, as clients see it.
    pub(super) fn record(&self, key: &[u8]) -> Option<&Record> {
        self.records.get(key).filter(|record| !self.is_expired(record))
    }

    pub(super) fn value(&self, key: &[u8]) -> Option<&[u8]> {
        self.record(key).map(Record::value)
    }

    /// Sets a key's value. Returns whether the key existed.
    fn put(&mut self, slot: Slot, key: &[u8], value: &[u8], lifetime: Lifetime) -> bool {
        let (is_strict, mut existed, mut old_bytes) = (self.is_strict(), false, 0);
        let Self { records, lifetimes, sharing, journal, .. } = self;
        records.put(key, value, |old| {
            let mut end = old.and_then(|((_, end), _)| end);
            existed = old.is_some() && !(is_strict && is_expired(key, end, lifetimes, sharing));
            old_bytes = old.map_or(0, |(_, value)| key.len() + value.len());
            if let Some(over) = end.take_if(|_| !existed) {
                lifetimes.remove(key, over);
                journal.expired(key);
            }
            (sharing.revision(slot), lifetimes.change(key, end, lifetime, slot))
        });
        self.note_change(old_bytes, !existed || lifetime == Lifetime::Millis(0));
        existed
    }

    /// Removes a key. Returns whether it existed for clients.
    fn delete(&mut self, key: &[u8]) -> bool {
        let Some(record) = self.remove(key) else { return false };
        let is_expired = self.is_expired(&record);
        if is_expired {
            self.journal.expired(key);
        }
        !is_expired
    }

    pub(super) fn remove(&mut self, key: &[u8]) -> Option<Record> {
        let record = self.remove_without_tombstone(key)?;
        let revision = self.revision(&record);
        self.tombstones.iter_mut().for_each(|tombstones| tombstones.add(key, revision));
        Some(record)
    }

    fn remove_without_tombstone(&mut self, key: &[u8]) -> Option<Record> {
        let record = self.records.remove(key)?;
        if let Some(end) = record.end() {
            self.lifetimes.remove(key, end);
        }
        self.note_change(pair_bytes(&record), true);
        self.recency.note_removal(self.current_revision(), key);
        Some(record)
    }

    /// Adds a record, in place of the one that its key has.
    fn insert(&mut self, record: &Record) {
        if let Some(end) = self.records.get(record.key()).and_then(Record::end) {
            self.lifetimes.remove(record.key(), end);
        }
        if let Some(end) = record.end() {
            self.lifetimes.add(record.key(), end);
        }
        self.records.insert(record.clone());
    }

    fn undo<'a>(&self, keys: impl Iterator<Item = &'a [u8]>) -> Undo<'a> {
        // A transaction with more steps is refused before it changes anything.
        keys.take(STEPS_MAX).map(|key| (key, self.records.get(key).cloned())).collect()
    }

    fn roll_back(&mut self, undo: Undo<'_>) {
        self.journal.roll_back();
        for (key, record) in undo {
            match record {
                Some(record) => self.insert(&record),
                None => _ = self.remove_without_tombstone(key),
            }
        }
    }

    fn transaction<B: AsRef<[u8]>>(
        &mut self,
        slot: Slot,
        guards: &[Guard<B>],
        steps: &[Step<B>],
        dialect: Dialect,
    ) -> Reply {
        self.note_transaction(slot);
        if guards.len() + steps.len() > STEPS_MAX {
            return Reply::TooMuch;
        }
        if let Some(unmet) = guards.iter().position(|guard| !self.holds(slot, &guard.key, &guard.condition)) {
            return Reply::Unmet(u32::try_from(unmet).expect("there are few guards"));
        }
        // The size of the reads is known only as the steps run, so keep the old records for rollback.
        let may_end_early = steps.iter().any(|step| matches!(step.action, Action::Get));
        let undo = if may_end_early { self.undo(written(steps)) } else { Undo::new() };
        let (mut outcomes, mut bytes) = (Vec::with_capacity(steps.len()), 0);
        for step in steps {
            let outcome = self
                .skipped(slot, step, dialect)
                .unwrap_or_else(|| self.carry_out_noted(slot, outcomes.len(), step));
            bytes += size(&outcome);
            if bytes > READ_BYTES_MAX {
                self.roll_back(undo);
                return Reply::TooMuch;
            }
            outcomes.push(outcome);
        }
        match self.sharing.ahead {
            0 => Reply::Outcomes(outcomes),
            _ => Reply::Revised { revision: self.sharing.revision(slot), outcomes },
        }
    }

    /// Runs a transaction and rolls it back. The only lasting effect is that of `note_transaction`.
    pub(super) fn try_out<B: AsRef<[u8]>>(
        &mut self,
        slot: Slot,
        guards: &[Guard<B>],
        steps: &[Step<B>],
        dialect: Dialect,
    ) -> Result<Reply, OverQuota> {
        // Plain puts, as in a pipeline, succeed whatever their keys hold.
        let is_plain = |step: &Step<B>| {
            matches!(
                (&step.condition, &step.action),
                (Condition::Always, Action::Put { lifetime: Lifetime::Endless, .. })
            )
        };
        if guards.is_empty()
            && steps.len() <= STEPS_MAX
            && steps.iter().all(is_plain)
            && self.has_room_for(steps)
        {
            self.note_transaction(slot);
            return Ok(Reply::Outcomes(vec![Outcome::Done; steps.len()]));
        }
        let (undo, before) = (self.undo(written(steps)), self.records.bytes());
        let reply = self.transaction(slot, guards, steps, dialect);
        let checked = self.check_quota(before);
        self.roll_back(undo);
        checked.map(|()| reply)
    }

    /// The outcome of a step that this dialect does not carry out.
    fn skipped<B: AsRef<[u8]>>(&self, slot: Slot, step: &Step<B>, dialect: Dialect) -> Option<Outcome> {
        if !dialect.matters(std::slice::from_ref(step)) || !self.holds(slot, &step.key, &step.condition) {
            return None;
        }
        let record = self.record(step.key.as_ref())?;
        match step.action {
            Action::Add(_) => (!is_shortest_form(record.value())).then_some(Outcome::NotANumber),
            _ => record.end().is_none().then_some(Outcome::Done),
        }
    }

    /// The steps that do in the native dialect what these do in another, so that their commit need not know it.
    pub(super) fn translate(&mut self, slot: Slot, steps: Vec<Step>, dialect: Dialect) -> Vec<Step> {
        if !dialect.matters(&steps) || steps.len() > STEPS_MAX {
            return steps;
        }
        let (undo, mut native) = (self.undo(written(&steps)), steps.clone());
        native.retain(|step| {
            let is_kept = self.skipped(slot, step, dialect).is_none();
            if is_kept && !step.only_reads() {
                self.carry_out(slot, step);
            }
            is_kept
        });
        self.roll_back(undo);
        native
    }

    /// Runs steps that were tried out. They must have the outcomes that their client was told, also if a key has expired since.
    pub(super) fn commit(&mut self, slot: Slot, steps: &[Step]) {
        self.is_committing = true; // So the store is not strict meanwhile.
        steps.iter().enumerate().for_each(|(place, step)| _ = self.carry_out_noted(slot, place, step));
        self.is_committing = false;
    }

    fn holds<B: AsRef<[u8]>>(&self, slot: Slot, key: &B, condition: &Condition<B>) -> bool {
        let record = || self.record(key.as_ref());
        match condition {
            Condition::Always => true,
            Condition::Exists => record().is_some(),
            Condition::Absent => record().is_none(),
            Condition::Equals(value) => record().is_some_and(|record| record.value() == value.as_ref()),
            _ if self.is_foreign(slot, condition) => false,
            Condition::AbsentSince(since) => {
                // A key that has expired may still have its record.
                let stored = self.records.get(key.as_ref());
                stored.is_none_or(|record| self.is_expired(record) && self.revision(record) <= *since)
                    && self.tombstones.as_ref().is_some_and(|it| !it.may_have_set(key.as_ref(), *since))
            }
            Condition::UnchangedSince(since) => {
                record().is_some_and(|record| self.revision(record) <= *since)
            }
        }
    }

    fn carry_out<B: AsRef<[u8]>>(&mut self, slot: Slot, step: &Step<B>) -> Outcome {
        let (key, revision) = (step.key.as_ref(), self.sharing.revision(slot));
        match &step.action {
            Action::Get | Action::Look | Action::Watch => self.read(slot, step),
            _ if !self.holds(slot, &step.key, &step.condition) => Outcome::Unmet,
            Action::Put { value, lifetime } => {
                self.put(slot, key, value.as_ref(), *lifetime);
                Outcome::Done
            }
            Action::Delete if self.delete(key) => Outcome::Done,
            Action::Delete => Outcome::NotFound,
            Action::Add(by) => {
                let number = self.value(key).map_or(Some(0), number);
                let Some(sum) = number.and_then(|number| number.checked_add(*by)) else {
                    return Outcome::NotANumber;
                };
                self.put(slot, key, sum.to_string().as_bytes(), Lifetime::Kept);
                Outcome::Number(sum)
            }
            Action::Append(tail) => {
                let (tail, old) = (tail.as_ref(), self.value(key).map(<[u8]>::len));
                let length = old.unwrap_or(0) + tail.len();
                if key.len() + length > APPENDED_BYTES_MAX {
                    return Outcome::TooLong;
                }
                match old {
                    Some(bytes) => {
                        self.records.update(key, |record| record.append(tail, revision));
                        self.note_change(key.len() + bytes, false);
                    }
                    None => _ = self.put(slot, key, tail, Lifetime::Endless),
                }
                Outcome::Number(i64::try_from(length).expect("it fits a message"))
            }
            Action::Live(lifetime) => {
                let Some(end) = self.record(key).map(Record::end) else { return Outcome::NotFound };
                let end = self.lifetimes.change(key, end, *lifetime, slot);
                self.records.update(key, |record| record.set_metadata((revision, end)));
                self.note_change(key.len(), *lifetime == Lifetime::Millis(0));
                Outcome::Done
            }
        }
    }

    pub(super) fn read<B: AsRef<[u8]>>(&self, slot: Slot, step: &Step<B>) -> Outcome {
        if !self.holds(slot, &step.key, &step.condition) {
            return Outcome::Unmet;
        }
        match (self.record(step.key.as_ref()), &step.action) {
            (Some(record), action) => Outcome::Found(self.entry(record, matches!(action, Action::Get))),
            (None, Action::Watch) => Outcome::Absent(self.current_revision()),
            (None, _) => Outcome::NotFound,
        }
    }

    pub(super) fn entry(&self, record: &Record, with_value: bool) -> Entry {
        Entry {
            value: if with_value { record.value().to_vec() } else { Vec::new() },
            revision: self.revision(record),
            lives_ms: record.end().map(|end| self.lifetimes.left(end)),
        }
    }

    fn tick<B: AsRef<[u8]>>(&mut self, slot: Slot, tick: &Tick<B>, ages: &Ages) {
        // No key expires before the first transaction. A second tick measured from the same tick would count time twice.
        if self.since == Slot::NONE || tick.after != self.lifetimes.clock().1 {
            return;
        }
        self.lifetimes.tick(slot, tick.passed);
        self.stopwatch.counts(tick.server, slot);
        while let Some((key, end)) = self.lifetimes.begin_next(tick.seen, ages) {
            self.records.update(&key, |record| record.set_metadata((record.revision(), Some(end))));
            self.views.note_change(key.len());
        }
        for Key(key) in &tick.expired {
            let end = self.records.get(key.as_ref()).and_then(Record::end);
            let is_over = end.is_some_and(|end| self.lifetimes.is_over(end));
            if is_over && !self.sharing.is_locked(key.as_ref()) {
                self.expire(key.as_ref());
            }
        }
        self.note_overdue();
    }

    /// Adds the keys of another group's store that match `is_kept`.
    pub fn merge(&mut self, other: Self, is_kept: impl Fn(&[u8]) -> bool) {
        let Self { records, lifetimes, .. } = other;
        for mut record in records.iter().filter(|record| is_kept(record.key())).cloned() {
            if let Some(end) = record.end() {
                record.set_metadata((record.revision(), Some(self.lifetimes.adopt(end, &lifetimes))));
            }
            self.insert(&record);
        }
    }

    /// All entries in key order: key, value, and remaining lifetime in milliseconds if it expires.
    pub fn entries(&self) -> impl Iterator<Item = (&[u8], &[u8], Option<u64>)> {
        let records = self.records.iter().filter(|record| !self.is_expired(record));
        records.map(|record| (record.key(), record.value(), record.end().map(|end| self.lifetimes.left(end))))
    }
}

/// Whether a key's time is up. A key that a transaction has locked stays until that ends.
fn is_expired(key: &[u8], end: Option<End>, lifetimes: &Lifetimes, sharing: &Sharing) -> bool {
    end.is_some_and(|end| lifetimes.left(end) == 0) && !sharing.is_locked(key)
}

fn pair_bytes(record: &Record) -> usize {
    record.key().len() + record.value().len()
}

fn written<B: AsRef<[u8]>>(steps: &[Step<B>]) -> impl Iterator<Item = &[u8]> {
    steps.iter().filter(|step| !step.only_reads()).map(|step| step.key.as_ref())
}

/// An upper bound on an outcome's encoded size.
pub(super) fn size(outcome: &Outcome) -> usize {
    if let Outcome::Found(entry) = outcome { entry.value.len() + ENTRY_BYTES } else { OUTCOME_BYTES }
}

fn is_shortest_form(value: &[u8]) -> bool {
    !matches!(value, [b'+', ..] | [b'-', b'0', ..] | [b'0', _, ..])
}

fn number(value: &[u8]) -> Option<i64> {
    if value.len() > NUMBER_BYTES_MAX {
        return None; // Otherwise any run of zeros would be a number, and each step would parse it again.
    }
    std::str::from_utf8(value).ok()?.parse().ok()
}
