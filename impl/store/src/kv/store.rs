//! The store as a state machine, and what each change does to it.

mod admission;

use std::any::Any;
use std::collections::BTreeMap;

use leasehold_engine::state_machine::{Frozen, Loader, NotASnapshot, StateMachine};
use leasehold_transport::MESSAGE_BYTES_MAX;
use spec::shard::GroupId;
use spec::{LocalTime, ServerId, Slot};

use super::control::{Control, Inquiry, RollCall, Trailer};
use super::lifetimes::{Lifetimes, Stopwatch};
use super::quota::{OverQuota, Quota};
use super::record::Record;
use super::records::Records;
use super::request::{Action, Change, Condition, Guard, Key, Lifetime, STEPS_MAX, Step, Tick};
use super::sharing::Sharing;
use super::snapshot::Snapshot;
use super::{Entry, Outcome, Reply, encode};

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
/// After an update of this size from [`StateMachine::pass_time`], the server asks for the next at once.
pub(super) const LONG_TICK_BYTES: usize = 32 * 1024;

/// The store at one server, or one group's shard of it.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Store {
    pub(super) records: Records,
    pub(super) lifetimes: Lifetimes,
    stopwatch: Stopwatch,
    pub(super) sharing: Sharing,
    /// The lowest revision: at first the slot of the first transaction. Earlier snapshots have no revisions, so a server that
    /// restored one and a server that replayed the log hold different values. No later operation may expose the difference.
    since: Slot,
    pub(super) quota: Option<Quota>,
    /// This group's part of the quota.
    pub(super) share: Option<u64>,
    pub(super) roll_call: RollCall,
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
        self.change_within_quota(slot, change).unwrap_or(Reply::TooMuch)
    }

    fn change_within_quota<B: AsRef<[u8]>>(
        &mut self,
        slot: Slot,
        change: &Change<B>,
    ) -> Result<Reply, OverQuota> {
        if !matches!(change, Change::Prepare(_))
            && let Some(refused) = self.sharing.denial(change.named(), true)
        {
            return Ok(refused);
        }
        if !self.may_exceed_quota(change) {
            return self.execute(slot, change);
        }
        let (undo, before) = (self.undo(change.keys()), self.records.bytes());
        let reply = self.execute(slot, change)?;
        self.check_quota(before).map(|()| reply).inspect_err(|_| self.roll_back(undo))
    }

    fn execute<B: AsRef<[u8]>>(&mut self, slot: Slot, change: &Change<B>) -> Result<Reply, OverQuota> {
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
            Change::Transaction { guards, steps } => self.transaction(slot, guards, steps),
            Change::Tick(tick) => {
                self.tick(slot, tick);
                // Nobody reads this reply. It matches that of releases without ticks, so that they do not diverge.
                Reply::Malformed
            }
            Change::Prepare(asked) => self.prepare(slot, asked)?,
            Change::End { id, commit, .. } => self.end(slot, *id, *commit),
            Change::Forget(slots) => {
                slots.iter().for_each(|slot| self.sharing.shard.forget(*slot));
                Reply::Decided(None)
            }
            Change::Found { group, foundation } => self.regroup(slot, |it| it.found(*group, foundation)),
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

    /// Whether results may differ from those of releases without quotas. A quota shows that no server runs one of those.
    fn is_strict(&self) -> bool {
        self.quota.is_some()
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
            && matches!(condition, Condition::UnchangedSince(it) if *it >= self.sharing.revision(slot))
    }

    /// Whether a key is gone for clients, and only waits for a tick to remove it.
    pub(super) fn is_expired(&self, record: &Record) -> bool {
        self.is_strict() && is_expired(record, &self.lifetimes, &self.sharing)
    }

    /// A key's record, as clients see it.
    fn record(&self, key: &[u8]) -> Option<&Record> {
        self.records.get(key).filter(|record| !self.is_expired(record))
    }

    pub(super) fn value(&self, key: &[u8]) -> Option<&[u8]> {
        self.record(key).map(Record::value)
    }

    /// Sets a key's value. Returns whether the key existed.
    fn put(&mut self, slot: Slot, key: &[u8], value: &[u8], lifetime: Lifetime) -> bool {
        let (is_strict, mut existed) = (self.is_strict(), false);
        let Self { records, lifetimes, sharing, .. } = self;
        records.put(key, |old| {
            existed = old.is_some_and(|old| !(is_strict && is_expired(old, lifetimes, sharing)));
            let mut end = old.and_then(Record::end);
            if let Some(over) = end.take_if(|_| !existed) {
                lifetimes.remove(key, over);
            }
            Record::new(key, value, (sharing.revision(slot), lifetimes.change(key, end, lifetime, slot)))
        });
        existed
    }

    /// Removes a key. Returns whether it existed for clients.
    fn delete(&mut self, key: &[u8]) -> bool {
        self.remove(key).is_some_and(|record| !self.is_expired(&record))
    }

    pub(super) fn remove(&mut self, key: &[u8]) -> Option<Record> {
        let record = self.records.remove(key)?;
        if let Some(end) = record.end() {
            self.lifetimes.remove(key, end);
        }
        Some(record)
    }

    /// Adds a record, in place of the one that its key has.
    fn insert(&mut self, record: &Record) {
        self.remove(record.key());
        if let Some(end) = record.end() {
            self.lifetimes.add(record.key(), end);
        }
        self.records.put(record.key(), |_| record.clone());
    }

    fn undo<'a>(&self, keys: impl Iterator<Item = &'a [u8]>) -> Undo<'a> {
        // A transaction with more steps is refused before it changes anything.
        keys.take(STEPS_MAX).map(|key| (key, self.records.get(key).cloned())).collect()
    }

    fn roll_back(&mut self, undo: Undo<'_>) {
        for (key, record) in undo {
            match record {
                Some(record) => self.insert(&record),
                None => _ = self.remove(key),
            }
        }
    }

    fn transaction<B: AsRef<[u8]>>(&mut self, slot: Slot, guards: &[Guard<B>], steps: &[Step<B>]) -> Reply {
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
            let outcome = self.carry_out(slot, step);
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
    pub(super) fn try_out(
        &mut self,
        slot: Slot,
        guards: &[Guard],
        steps: &[Step],
    ) -> Result<Reply, OverQuota> {
        let (undo, before) = (self.undo(written(steps)), self.records.bytes());
        let reply = self.transaction(slot, guards, steps);
        let checked = self.check_quota(before);
        self.roll_back(undo);
        checked.map(|()| reply)
    }

    /// Runs steps that were tried out. They must have the outcomes that their client was told, also if a key has expired since.
    pub(super) fn commit(&mut self, slot: Slot, steps: &[Step]) {
        let quota = self.quota.take(); // So the store is not strict meanwhile.
        steps.iter().for_each(|step| _ = self.carry_out(slot, step));
        self.quota = quota;
    }

    fn holds<B: AsRef<[u8]>>(&self, slot: Slot, key: &B, condition: &Condition<B>) -> bool {
        let record = || self.record(key.as_ref());
        match condition {
            Condition::Always => true,
            Condition::Exists => record().is_some(),
            Condition::Absent => record().is_none(),
            Condition::Equals(value) => record().is_some_and(|record| record.value() == value.as_ref()),
            Condition::UnchangedSince(_) if self.is_foreign(slot, condition) => false,
            Condition::UnchangedSince(since) => {
                record().is_some_and(|record| self.revision(record) <= *since)
            }
        }
    }

    fn carry_out<B: AsRef<[u8]>>(&mut self, slot: Slot, step: &Step<B>) -> Outcome {
        let (key, revision) = (step.key.as_ref(), self.sharing.revision(slot));
        match &step.action {
            Action::Get | Action::Look => self.read(slot, step),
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
                    Some(_) => self.records.update(key, |record| record.append(tail, revision)),
                    None => _ = self.put(slot, key, tail, Lifetime::Endless),
                }
                Outcome::Number(i64::try_from(length).expect("it fits a message"))
            }
            Action::Live(lifetime) => {
                let Some(end) = self.record(key).map(Record::end) else { return Outcome::NotFound };
                let end = self.lifetimes.change(key, end, *lifetime, slot);
                self.records.update(key, |record| record.set_metadata((revision, end)));
                Outcome::Done
            }
        }
    }

    pub(super) fn read<B: AsRef<[u8]>>(&self, slot: Slot, step: &Step<B>) -> Outcome {
        if !self.holds(slot, &step.key, &step.condition) {
            return Outcome::Unmet;
        }
        self.record(step.key.as_ref()).map_or(Outcome::NotFound, |record| {
            Outcome::Found(self.entry(record, matches!(step.action, Action::Get)))
        })
    }

    pub(super) fn entry(&self, record: &Record, with_value: bool) -> Entry {
        Entry {
            value: if with_value { record.value().to_vec() } else { Vec::new() },
            revision: self.revision(record),
            lives_ms: record.end().map(|end| self.lifetimes.left(end)),
        }
    }

    fn tick<B: AsRef<[u8]>>(&mut self, slot: Slot, tick: &Tick<B>) {
        // No key expires before the first transaction. A second tick measured from the same tick would count time twice.
        if self.since == Slot::NONE || tick.after != self.lifetimes.clock().1 {
            return;
        }
        self.lifetimes.tick(slot, tick.passed);
        self.stopwatch.counts(tick.server, slot);
        while let Some((key, end)) = self.lifetimes.begin_next(tick.seen) {
            self.records.update(&key, |record| record.set_metadata((record.revision(), Some(end))));
        }
        for Key(key) in &tick.expired {
            let end = self.records.get(key.as_ref()).and_then(Record::end);
            let is_over = end.is_some_and(|end| self.lifetimes.is_over(end));
            if is_over && !self.sharing.is_locked(key.as_ref()) {
                self.remove(key.as_ref());
            }
        }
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

    /// The replicated state. It shares the records, and leaves out the index of expiring keys.
    fn to_snapshot(&self) -> Snapshot {
        let (records, sharing) = (self.records.clone(), self.sharing.clone());
        Snapshot { records, since: self.since, clock: self.lifetimes.clock(), sharing, quota: self.quota }
    }

    fn from_snapshot(Snapshot { records, since, clock: (now, tick), sharing, quota }: Snapshot) -> Self {
        let mut lifetimes = Lifetimes::new(now, tick);
        for record in records.iter() {
            record.end().into_iter().for_each(|end| lifetimes.add(record.key(), end));
        }
        let mut store = Self { records, lifetimes, sharing, since, quota, ..Self::default() };
        store.update_share();
        store
    }

    /// The cross-group state with which this store began.
    fn initial_sharing(&self) -> Sharing {
        Sharing::new(self.sharing.shard.group(), self.sharing.shard.initial_groups())
    }
}

/// Whether a record's time is up. A key that a transaction has locked stays until that ends.
fn is_expired(record: &Record, lifetimes: &Lifetimes, sharing: &Sharing) -> bool {
    record.end().is_some_and(|end| lifetimes.left(end) == 0) && !sharing.is_locked(record.key())
}

fn written<B: AsRef<[u8]>>(steps: &[Step<B>]) -> impl Iterator<Item = &[u8]> {
    steps.iter().filter(|step| !step.only_reads()).map(|step| step.key.as_ref())
}

/// An upper bound on an outcome's encoded size.
pub(super) fn size(outcome: &Outcome) -> usize {
    if let Outcome::Found(entry) = outcome { entry.value.len() + ENTRY_BYTES } else { OUTCOME_BYTES }
}

fn number(value: &[u8]) -> Option<i64> {
    if value.len() > NUMBER_BYTES_MAX {
        return None; // Otherwise any run of zeros would be a number, and each step would parse it again.
    }
    std::str::from_utf8(value).ok()?.parse().ok()
}

impl StateMachine for Store {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        let Ok(change) = postcard::from_bytes::<Change<&[u8]>>(update) else {
            return Control::decode(update).map_or(Reply::Malformed, |it| self.control(slot, it)).encode();
        };
        match self.change_within_quota(slot, &change) {
            Ok(reply @ (Reply::Created | Reply::Replaced | Reply::Swapped | Reply::Deleted))
                if self.sharing.ahead > 0 && self.is_strict() =>
            {
                Trailer::Revision(self.sharing.revision(slot)).after(&reply)
            }
            Ok(reply) => reply.encode(),
            Err(OverQuota) => Trailer::OverQuota.after(&Reply::TooMuch),
        }
    }

    fn founded(&self) -> &[Vec<u8>] {
        &self.sharing.founded
    }

    fn removed(&self) -> &[(GroupId, Slot)] {
        &self.sharing.retired.removed
    }

    fn was_refused(&self, result: &[u8]) -> bool {
        // Without other groups only the quota refuses, and no longer result needs decoding.
        if self.sharing.shard.is_whole() && result.len() != 2 {
            return false;
        }
        matches!(
            Trailer::split(result),
            Some(
                (Reply::Locked { .. } | Reply::Elsewhere { .. } | Reply::Apart { .. }, _)
                    | (_, Some(Trailer::OverQuota))
            )
        )
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        match postcard::from_bytes(query) {
            Ok(question) => self.answer(&question),
            Err(_) => Inquiry::decode(query).map_or(Reply::Malformed, |inquiry| self.inquire(&inquiry)),
        }
        .encode()
    }

    fn pass_time(&mut self, server: ServerId, now: LocalTime) -> Option<Vec<u8>> {
        let (_, after) = self.lifetimes.clock();
        let passed = self.stopwatch.passed(after, now);
        if self.lifetimes.is_empty() {
            return None;
        }
        self.stopwatch.propose(server, now);
        let expired: Vec<_> = self.lifetimes.over_after(passed).map(Key).collect();
        let seen = self.lifetimes.seen();
        let is_partial = self.lifetimes.has_more(seen, passed, expired.len());
        let mut tick = encode(&Change::Tick(Tick { server, after, passed, seen, expired }));
        if is_partial && tick.len() < LONG_TICK_BYTES {
            tick.resize(LONG_TICK_BYTES, 0); // Every release ignores what follows a change.
        }
        Some(tick)
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        self.to_snapshot().write(&mut bytes).expect("a vector takes all bytes");
        Some(bytes)
    }

    fn restore(&mut self, mut snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.install(&mut Self::from_snapshot(Snapshot::read(&mut snapshot, self.initial_sharing())?))
    }

    fn freeze(&self) -> Option<Frozen> {
        let snapshot = self.to_snapshot();
        Some(Box::new(move |to| snapshot.write(to)))
    }

    fn loader(&self) -> Option<Loader> {
        let initial = self.initial_sharing();
        Some(Box::new(|from| Ok(Box::new(Self::from_snapshot(Snapshot::read(from, initial)?)))))
    }

    fn install(&mut self, loaded: &mut (dyn Any + Send)) -> Result<(), NotASnapshot> {
        let loaded: &mut Self =
            loaded.downcast_mut().ok_or_else(|| NotASnapshot("not a key-value store".into()))?;
        std::mem::swap(self, loaded);
        // The stopwatch is this server's own, and notices by itself if the last tick is now another.
        std::mem::swap(&mut self.stopwatch, &mut loaded.stopwatch);
        Ok(())
    }
}
