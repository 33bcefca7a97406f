//! The store as a state machine.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use leasehold_engine::state_machine::{NotASnapshot, StateMachine};
use leasehold_transport::MESSAGE_BYTES_MAX;
use serde::{Deserialize, Serialize};
use spec::shard::GroupId;
use spec::{LocalTime, ServerId, Slot};

use super::lifetimes::{End, Lifetimes, Stopwatch};
use super::request::{Action, Change, Condition, Guard, Key, Lifetime, Question, STEPS_MAX, Step, Tick};
use super::sharing::Sharing;
use super::{Entry, Outcome, Reply, encode, partition_of};
use crate::byte_string;

/// About how many bytes one page of a list takes; a single pair always fits a message, because its update did.
const PAGE_BYTES: usize = 128 * 1024;
/// Maximum encoding overhead of a pair.
const ENTRY_BYTES: usize = 32;
/// Maximum size of an outcome without a pair: its tag and a number.
const OUTCOME_BYTES: usize = 11;
/// Maximum total bytes read by a transaction, so that the reply fits one message.
const READ_BYTES_MAX: usize = MESSAGE_BYTES_MAX - 512;
/// Maximum size of a pair after an append, so that it still fits an update.
const APPENDED_BYTES_MAX: usize = MESSAGE_BYTES_MAX - 2048;
/// Maximum length of a number: that of `i64::MIN`.
const NUMBER_BYTES_MAX: usize = "-9223372036854775808".len();

/// A key's value and metadata.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Record {
    value: Vec<u8>,
    /// The slot of the last change, if that is after [`Store::since`].
    revision: Slot,
    /// The expiry time, if any. Boxed to save space, because few keys expire.
    end: Option<Box<End>>,
}

/// The store at one server, or one group's shard of it.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Store {
    records: BTreeMap<Vec<u8>, Record>,
    lifetimes: Lifetimes,
    stopwatch: Stopwatch,
    pub(super) sharing: Sharing,
    /// The slot of the first transaction, where revisions start. Earlier snapshots have no revisions, so a server that restored
    /// one and a server that replayed the log hold different values. No later operation may expose the difference.
    since: Slot,
}

impl Store {
    /// One group's shard of a store founded with `initial_groups` groups.
    #[must_use]
    pub fn shard(group: GroupId, initial_groups: u16) -> Self {
        Self { sharing: Sharing::new(group, initial_groups), ..Self::default() }
    }

    /// Applies the change in `slot`.
    pub fn change<B: AsRef<[u8]>>(&mut self, slot: Slot, change: &Change<B>) -> Reply {
        if !matches!(change, Change::Prepare(_))
            && let Some(refused) = self.sharing.denial(change.named(), true)
        {
            return refused;
        }
        match change {
            Change::Put { key, value } => {
                let is_new = !self.put(slot, key.as_ref(), value.as_ref(), Lifetime::Endless);
                if is_new { Reply::Created } else { Reply::Replaced }
            }
            Change::Delete { key } if self.remove(key.as_ref()) => Reply::Deleted,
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
            Change::Prepare(asked) => self.prepare(slot, asked),
            Change::End { id, commit, .. } => self.end(slot, *id, *commit),
            Change::Forget(slots) => {
                slots.iter().for_each(|slot| self.sharing.shard.forget(*slot));
                Reply::Decided(None)
            }
            Change::Found { group, foundation } => self.regroup(slot, |it| it.found(*group, foundation)),
            Change::Close(group) => self.regroup(slot, |it| it.close(*group)),
            Change::Remove { group, last } => self.regroup(slot, |it| it.remove(*group, *last)),
        }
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

    /// A key's revision, identical at all servers.
    fn revision(&self, record: &Record) -> Slot {
        record.revision.max(self.since)
    }

    fn value(&self, key: &[u8]) -> Option<&[u8]> {
        self.records.get(key).map(|record| record.value.as_slice())
    }

    /// Sets a key's value. Returns whether the key existed.
    fn put(&mut self, slot: Slot, key: &[u8], value: &[u8], lifetime: Lifetime) -> bool {
        let Some(record) = self.records.get_mut(key) else {
            let revision = self.sharing.revision(slot);
            let mut record = Record { value: value.to_vec(), revision, end: None };
            self.lifetimes.change(key, &mut record.end, lifetime, slot);
            self.records.insert(key.to_vec(), record);
            return false;
        };
        record.value.clear(); // Reuses the allocation.
        record.value.extend_from_slice(value);
        record.revision = self.sharing.revision(slot);
        if record.end.is_some() || lifetime != Lifetime::Endless {
            self.lifetimes.change(key, &mut record.end, lifetime, slot);
        }
        true
    }

    /// Removes a key. Returns whether it existed.
    fn remove(&mut self, key: &[u8]) -> bool {
        let Some(record) = self.records.remove(key) else { return false };
        if let Some(end) = record.end {
            self.lifetimes.remove(key, *end);
        }
        true
    }

    fn transaction<B: AsRef<[u8]>>(&mut self, slot: Slot, guards: &[Guard<B>], steps: &[Step<B>]) -> Reply {
        self.note_transaction(slot);
        if guards.len() + steps.len() > STEPS_MAX {
            return Reply::TooMuch;
        }
        if let Some(unmet) = guards.iter().position(|guard| !self.holds(&guard.key, &guard.condition)) {
            return Reply::Unmet(u32::try_from(unmet).expect("there are few guards"));
        }
        // The size of the reads is known only as the steps run, so keep the old records for rollback.
        let may_end_early = steps.iter().any(|step| matches!(step.action, Action::Get));
        let (mut before, mut outcomes, mut bytes) = (BTreeMap::new(), Vec::with_capacity(steps.len()), 0);
        for step in steps {
            let key = step.key.as_ref();
            if may_end_early && !step.only_reads() {
                before.entry(key).or_insert_with(|| self.records.get(key).cloned());
            }
            let outcome = if step.only_reads() { self.read(step) } else { self.carry_out(slot, step) };
            bytes += size(&outcome);
            if bytes > READ_BYTES_MAX {
                before.into_iter().for_each(|(key, record)| self.put_back(key, record));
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
    pub(super) fn try_out(&mut self, slot: Slot, guards: &[Guard], steps: &[Step]) -> Reply {
        let keys = steps.iter().filter(|step| !step.only_reads()).map(|step| &step.key);
        let before: BTreeMap<_, _> = keys.map(|key| (key, self.records.get(key).cloned())).collect();
        let reply = self.transaction(slot, guards, steps);
        before.into_iter().for_each(|(key, record)| self.put_back(key, record));
        reply
    }

    /// Removes all keys that match `leaves`.
    pub(super) fn remove_all(&mut self, leaves: impl Fn(&[u8]) -> bool) {
        let lifetimes = &mut self.lifetimes;
        self.records.retain(|key, record| {
            let leaves = leaves(key);
            if let (true, Some(end)) = (leaves, &record.end) {
                lifetimes.remove(key, **end);
            }
            !leaves
        });
    }

    fn put_back(&mut self, key: &[u8], record: Option<Record>) {
        self.remove(key);
        if let Some(record) = record {
            if let Some(end) = &record.end {
                self.lifetimes.add(key, **end);
            }
            self.records.insert(key.to_vec(), record);
        }
    }

    fn holds<B: AsRef<[u8]>>(&self, key: &B, condition: &Condition<B>) -> bool {
        let record = || self.records.get(key.as_ref());
        match condition {
            Condition::Always => true,
            Condition::Exists => record().is_some(),
            Condition::Absent => record().is_none(),
            Condition::Equals(value) => record().is_some_and(|record| record.value == value.as_ref()),
            Condition::UnchangedSince(slot) => record().is_some_and(|record| self.revision(record) <= *slot),
        }
    }

    pub(super) fn carry_out<B: AsRef<[u8]>>(&mut self, slot: Slot, step: &Step<B>) -> Outcome {
        if !self.holds(&step.key, &step.condition) {
            return Outcome::Unmet;
        }
        let key = step.key.as_ref();
        match &step.action {
            Action::Get | Action::Look => self.read(step),
            Action::Put { value, lifetime } => {
                self.put(slot, key, value.as_ref(), *lifetime);
                Outcome::Done
            }
            Action::Delete if self.remove(key) => Outcome::Done,
            Action::Delete => Outcome::NotFound,
            Action::Add(by) => {
                let number = self.records.get(key).map_or(Some(0), |record| number(&record.value));
                let Some(sum) = number.and_then(|number| number.checked_add(*by)) else {
                    return Outcome::NotANumber;
                };
                self.put(slot, key, sum.to_string().as_bytes(), Lifetime::Kept);
                Outcome::Number(sum)
            }
            Action::Append(tail) => {
                let tail = tail.as_ref();
                let length = self.value(key).map_or(0, <[u8]>::len) + tail.len();
                if key.len() + length > APPENDED_BYTES_MAX {
                    return Outcome::TooLong;
                }
                if let Some(record) = self.records.get_mut(key) {
                    record.value.extend_from_slice(tail);
                    record.revision = self.sharing.revision(slot);
                } else {
                    self.put(slot, key, tail, Lifetime::Endless);
                }
                Outcome::Number(i64::try_from(length).expect("it fits a message"))
            }
            Action::Live(lifetime) => {
                let Some(record) = self.records.get_mut(key) else { return Outcome::NotFound };
                record.revision = self.sharing.revision(slot);
                self.lifetimes.change(key, &mut record.end, *lifetime, slot);
                Outcome::Done
            }
        }
    }

    fn read<B: AsRef<[u8]>>(&self, step: &Step<B>) -> Outcome {
        if !self.holds(&step.key, &step.condition) {
            return Outcome::Unmet;
        }
        let found = self.records.get(step.key.as_ref());
        found.map_or(Outcome::NotFound, |record| {
            Outcome::Found(self.entry(record, matches!(step.action, Action::Get)))
        })
    }

    fn entry(&self, record: &Record, with_value: bool) -> Entry {
        Entry {
            value: if with_value { record.value.clone() } else { Vec::new() },
            revision: self.revision(record),
            lives_ms: record.end.as_deref().map(|end| self.lifetimes.left(*end)),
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
            if let Some(record) = self.records.get_mut(&key) {
                record.end = Some(Box::new(end));
            }
        }
        for Key(key) in &tick.expired {
            let end = self.records.get(key.as_ref()).and_then(|record| record.end.as_deref());
            let is_over = end.is_some_and(|end| self.lifetimes.is_over(*end));
            if is_over && !self.sharing.is_locked(key.as_ref()) {
                self.remove(key.as_ref());
            }
        }
    }

    fn answer(&self, question: &Question) -> Reply {
        match question {
            Question::Get { key } => self.sharing.denial([key.as_slice()], false).unwrap_or_else(|| {
                self.records.get(key).map_or(Reply::NotFound, |record| Reply::Found(record.value.clone()))
            }),
            Question::List { prefix, after } => {
                let of_record = |record: &Record| record.value.clone();
                let page = self.page(prefix, after.as_deref(), usize::MAX, of_record, Vec::len);
                page.map_or_else(|locked| locked, |(entries, more)| Reply::Listed { entries, more })
            }
            Question::Read(steps) => self.read_all(steps),
            Question::Scan { prefix, after, max, values } => {
                let max = usize::try_from(*max).unwrap_or(usize::MAX);
                let of_record = |record: &Record| self.entry(record, *values);
                let bytes = |entry: &Entry| entry.value.len();
                let page = self.page(prefix, after.as_deref(), max, of_record, bytes);
                let total = self.records.len() as u64;
                page.map_or_else(|locked| locked, |(entries, more)| Reply::Scanned { entries, more, total })
            }
            Question::Directory => self.sharing.directory(),
            Question::Decision(slot) => Reply::Decided(self.sharing.shard.decision(*slot)),
            Question::Unfinished => self.sharing.unfinished(),
            Question::Partitions { partitions, after } => {
                let (initial_groups, partitions) =
                    (self.sharing.shard.initial_groups(), partitions.iter().collect::<BTreeSet<_>>());
                let from = after.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
                let range = self.records.range::<[u8], _>((from, Bound::Unbounded));
                let range = range.filter(|(key, _)| partitions.contains(&partition_of(key, initial_groups)));
                let of_record = |record: &Record| self.entry(record, true);
                let (entries, more) = fill(range, usize::MAX, of_record, |entry| entry.value.len());
                Reply::Scanned { entries, more, total: self.records.len() as u64 }
            }
        }
    }

    fn read_all(&self, steps: &[Step]) -> Reply {
        if steps.len() > STEPS_MAX {
            return Reply::TooMuch;
        }
        if !steps.iter().all(Step::only_reads) {
            return Reply::Malformed;
        }
        if let Some(refused) = self.sharing.denial(steps.iter().map(|step| step.key.as_slice()), false) {
            return refused;
        }
        let (mut outcomes, mut bytes) = (Vec::with_capacity(steps.len()), 0);
        for step in steps {
            let outcome = self.read(step);
            bytes += size(&outcome);
            if bytes > READ_BYTES_MAX {
                return Reply::TooMuch;
            }
            outcomes.push(outcome);
        }
        Reply::Outcomes(outcomes)
    }

    /// A page of keys with a prefix, as many as fit one reply, and whether more follow. The page ends before the first key locked
    /// by a transaction.
    fn page<T>(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        max: usize,
        tell: impl Fn(&Record) -> T,
        bytes_of: impl Fn(&T) -> usize,
    ) -> Result<Page<T>, Reply> {
        let from = match after {
            Some(after) if after >= prefix => Bound::Excluded(after),
            _ => Bound::Included(prefix),
        };
        let range = self.records.range::<[u8], _>((from, Bound::Unbounded));
        let range = range.take_while(|(key, _)| key.starts_with(prefix));
        let Some((locked, reply)) = self.sharing.first_locked(prefix, after) else {
            return Ok(fill(range, max, tell, bytes_of));
        };
        let (entries, _) = fill(range.take_while(|(key, _)| key.as_slice() < locked), max, tell, bytes_of);
        if entries.is_empty() { Err(reply) } else { Ok((entries, true)) }
    }

    /// Adds the keys of another group's store that match `is_kept`.
    pub fn merge(&mut self, other: Self, is_kept: impl Fn(&[u8]) -> bool) {
        for (key, mut record) in other.records.into_iter().filter(|(key, _)| is_kept(key)) {
            if let Some(end) = &mut record.end {
                **end = self.lifetimes.adopt(**end, &other.lifetimes);
            }
            self.records.insert(key, record);
        }
    }

    /// All entries in key order: key, value, and remaining lifetime in milliseconds if it expires.
    pub fn entries(&self) -> impl Iterator<Item = (&[u8], &[u8], Option<u64>)> {
        let left = |record: &Record| record.end.as_deref().map(|end| self.lifetimes.left(*end));
        self.records.iter().map(move |(key, record)| (key.as_slice(), record.value.as_slice(), left(record)))
    }
}

/// Keys with their data, and whether more follow.
type Page<T> = (Vec<(Vec<u8>, T)>, bool);

/// Collects as many records as fit one reply.
fn fill<'a, T>(
    records: impl Iterator<Item = (&'a Vec<u8>, &'a Record)>,
    max: usize,
    tell: impl Fn(&Record) -> T,
    bytes_of: impl Fn(&T) -> usize,
) -> Page<T> {
    let (mut entries, mut bytes) = (Vec::new(), 0);
    for (key, record) in records {
        if entries.len() >= max {
            return (entries, true);
        }
        let told = tell(record);
        bytes += key.len() + bytes_of(&told) + ENTRY_BYTES;
        if bytes > PAGE_BYTES && !entries.is_empty() {
            return (entries, true);
        }
        entries.push((key.clone(), told));
    }
    (entries, false)
}

/// An upper bound on an outcome's encoded size.
fn size(outcome: &Outcome) -> usize {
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
        let change = postcard::from_bytes::<Change<&[u8]>>(update);
        change.map_or(Reply::Malformed, |change| self.change(slot, &change)).encode()
    }

    fn founded(&self) -> &[Vec<u8>] {
        &self.sharing.founded
    }

    fn removed(&self) -> &[(GroupId, Slot)] {
        &self.sharing.retired.removed
    }

    fn was_refused(&self, result: &[u8]) -> bool {
        let refused = || {
            matches!(
                Reply::decode(result),
                Ok(Reply::Locked { .. } | Reply::Elsewhere { .. } | Reply::Apart { .. })
            )
        };
        !self.sharing.shard.is_whole() && refused()
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        postcard::from_bytes(query).map_or(Reply::Malformed, |question| self.answer(&question)).encode()
    }

    fn pass_time(&mut self, server: ServerId, now: LocalTime) -> Option<Vec<u8>> {
        let (_, after) = self.lifetimes.clock();
        let passed = self.stopwatch.passed(after, now);
        if self.lifetimes.is_empty() {
            return None;
        }
        self.stopwatch.propose(server, now);
        let expired = self.lifetimes.over_after(passed).map(Key).collect();
        let seen = self.lifetimes.seen();
        Some(encode(&Change::Tick(Tick { server, after, passed, seen, expired })))
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        if self.since == Slot::NONE {
            let pairs = self.records.iter().map(|(key, record)| Pair { key, value: &record.value });
            return Some(encode(&pairs.collect::<Vec<_>>()));
        }
        let (now, tick) = self.lifetimes.clock();
        let records = self.records.iter().map(|(key, record)| {
            let end = record.end.as_deref().copied();
            Saved { key, value: &record.value, revision: self.revision(record), end }
        });
        let records = records.collect();
        let format = match &self.sharing {
            sharing if sharing.is_new() => FORMAT_ALONE,
            sharing if sharing.retired.closed.is_empty() => FORMAT_SHARED,
            _ => FORMAT,
        };
        let mut image = encode(&Image { pairs: u64::MAX, format, since: self.since, now, tick, records });
        if format >= FORMAT_SHARED {
            image.extend(encode(&self.sharing));
        }
        if format == FORMAT {
            image.extend(encode(&self.sharing.retired));
        }
        Some(image)
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        let (Image { since, now, tick, records, .. }, sharing) = Image::read(snapshot)?;
        let (group, initial_groups) = (self.sharing.shard.group(), self.sharing.shard.initial_groups());
        let sharing = sharing.unwrap_or_else(|| Sharing::new(group, initial_groups));
        if (sharing.shard.group(), sharing.shard.initial_groups()) != (group, initial_groups) {
            return Err(NotASnapshot(format!(
                "the store of group {}, not of {group}",
                sharing.shard.group()
            )));
        }
        let record = |saved: Saved<'_>| {
            let (value, end) = (saved.value.to_vec(), saved.end.map(Box::new));
            (saved.key.to_vec(), Record { value, revision: saved.revision, end })
        };
        self.records = records.into_iter().map(record).collect();
        self.sharing = sharing;
        self.since = since;
        self.lifetimes = Lifetimes::new(now, tick);
        for (key, record) in &self.records {
            if let Some(end) = &record.end {
                self.lifetimes.add(key, **end);
            }
        }
        Ok(())
    }
}

/// The current snapshot format. Later formats cannot be read.
const FORMAT: u8 = 3;
/// The format used if no group was ever closed.
const FORMAT_SHARED: u8 = 2;
/// The format without the trailing cross-group state.
const FORMAT_ALONE: u8 = 1;
/// The prefix of a versioned snapshot: [`Image::pairs`].
const NO_PAIRS: [u8; 10] = [255, 255, 255, 255, 255, 255, 255, 255, 255, 1];

/// A snapshot of a store that has seen a transaction. Earlier snapshots are lists of [`Pair`]s, which every release reads.
#[derive(Serialize, Deserialize)]
struct Image<'a> {
    /// An impossible count, so that a release expecting a list of pairs sees a corrupt snapshot, not an empty one.
    pairs: u64,
    format: u8,
    since: Slot,
    now: u64,
    tick: Slot,
    #[serde(borrow)]
    records: Vec<Saved<'a>>,
}

/// A key's record in a snapshot.
#[derive(Serialize, Deserialize)]
struct Saved<'a> {
    #[serde(with = "byte_string", borrow)]
    key: &'a [u8],
    #[serde(with = "byte_string", borrow)]
    value: &'a [u8],
    revision: Slot,
    end: Option<End>,
}

/// Like `Saved`, for snapshots from before the first transaction.
#[derive(Serialize, Deserialize)]
struct Pair<'a> {
    #[serde(with = "byte_string", borrow)]
    key: &'a [u8],
    #[serde(with = "byte_string", borrow)]
    value: &'a [u8],
}

impl<'a> Image<'a> {
    fn read(snapshot: &'a [u8]) -> Result<(Self, Option<Sharing>), NotASnapshot> {
        let no_store = |error| NotASnapshot(format!("not a key-value store: {error}"));
        match snapshot.strip_prefix(&NO_PAIRS) {
            Some([FORMAT_ALONE, ..]) => {
                postcard::from_bytes(snapshot).map(|image| (image, None)).map_err(no_store)
            }
            Some([format @ (FORMAT_SHARED | FORMAT), ..]) => {
                let (image, rest) = postcard::take_from_bytes(snapshot).map_err(no_store)?;
                let (mut sharing, rest) = postcard::take_from_bytes::<Sharing>(rest).map_err(no_store)?;
                if *format == FORMAT {
                    sharing.retired = postcard::from_bytes(rest).map_err(no_store)?;
                }
                Ok((image, Some(sharing)))
            }
            Some([format, ..]) => {
                Err(NotASnapshot(format!("a key-value store of a later release, in format {format}")))
            }
            _ => {
                let (pairs, rest) = postcard::take_from_bytes::<Vec<Pair<'a>>>(snapshot).map_err(no_store)?;
                if !rest.is_empty() {
                    return Err(NotASnapshot(format!("not a key-value store: {} extra bytes", rest.len())));
                }
                let saved = |Pair { key, value }| Saved { key, value, revision: Slot::NONE, end: None };
                let records = pairs.into_iter().map(saved).collect();
                let (since, tick) = (Slot::NONE, Slot::NONE);
                let image = Self { pairs: u64::MAX, format: FORMAT_ALONE, since, now: 0, tick, records };
                Ok((image, None))
            }
        }
    }
}
