//! The store's answers to queries.

use std::cell::Cell;
use std::ops::Bound;

use spec::Slot;
use spec::shard::Partition;

use super::control::Inquiry;
use super::lifetimes::{End, Lifetimes};
use super::record::Record;
use super::records::Records;
use super::request::{Query, STEPS_MAX, Step};
use super::store::{ENTRY_BYTES, READ_BYTES_MAX, Store, size};
use super::views::View;
use super::{Entry, Outcome, Reply, encode};

/// About how many bytes one page of a list takes; a single pair always fits a message, because its update did.
const PAGE_BYTES: usize = 128 * 1024;
/// The most keys that one page passes over, so that it takes a few milliseconds in a store of any size.
pub(super) const SKIPPED_MAX: usize = 16_384;
/// The most leaves whose hashes one page of a move searches: under a million keys, and as many milliseconds as [`SKIPPED_MAX`].
/// Tests use a few, so that small stores take several pages.
const SEARCHED_LEAVES_MAX: usize = if cfg!(test) { 64 } else { 4096 };

/// Keys with their data, and whether more follow.
type Page<T> = (Vec<(Vec<u8>, T)>, bool);

impl Store {
    /// The encoded reply.
    pub(super) fn answer(&self, query: &Query) -> Vec<u8> {
        match query {
            Query::Get { key } => match (self.sharing.denial([key.as_slice()], false), self.record(key)) {
                (None, Some(record)) if self.is_overdue(record) => Reply::Overdue,
                (None, Some(record)) => return Reply::encode_found(record.value()),
                (denial, _) => denial.unwrap_or(Reply::NotFound),
            },
            Query::List { prefix, after } => {
                let of_record = |record: &Record| record.value().to_vec();
                let page = self.page(prefix, after.as_deref(), usize::MAX, of_record, Vec::len);
                page.map_or_else(|locked| locked, |(entries, more)| Reply::Listed { entries, more })
            }
            Query::Read(steps) => self.read_all(steps),
            Query::Scan { prefix, after, max, values } => {
                let max = usize::try_from(*max).unwrap_or(usize::MAX);
                let of_record = |record: &Record| self.entry_now(record, *values);
                let page = self.page(prefix, after.as_deref(), max, of_record, |entry| entry.value.len());
                let total = self.records.len();
                page.map_or_else(|locked| locked, |(entries, more)| Reply::Scanned { entries, more, total })
            }
            Query::Directory => self.sharing.directory(),
            Query::Decision(slot) if self.holds.contains(*slot) => Reply::Decided(None),
            Query::Decision(slot) => Reply::Decided(self.sharing.shard.decision(*slot)),
            Query::Unfinished => self.sharing.unfinished(self.holds.slots().map(|slot| self.hold_id(slot))),
            // Its callers take every key of the page for one of these partitions.
            Query::Partitions { partitions, after } => {
                self.contents(partitions, after.as_deref(), usize::MAX)
            }
        }
        .encode()
    }

    pub(super) fn inquire(&self, inquiry: &Inquiry) -> Reply {
        match inquiry {
            Inquiry::Report => Reply::Found(encode(&self.report())),
            Inquiry::Partitions { partitions, after } => {
                self.contents(partitions, after.as_deref(), SEARCHED_LEAVES_MAX)
            }
            Inquiry::Observe { subject, since } => self.observe(subject, *since),
            Inquiry::Page { stamp, prefix, after, values } => match self.views.get(*stamp) {
                Some(view) => page_of_view(&view, prefix, after.as_deref(), *values),
                None => Reply::NotFound,
            },
            Inquiry::Moves => Reply::Found(encode(&self.sharing.moves())),
            Inquiry::Census => Reply::Found(encode(&(self.records.len(), self.lifetimes.len()))),
        }
    }

    /// The nanoseconds of a lifetime that no tick has counted, by this server's clock. A query may depend on that, and an update may not.
    fn uncounted(&self, end: End) -> u64 {
        match end {
            End::At(_) => self.stopwatch.since_tick(self.lifetimes.clock().1),
            End::Later { slot, .. } => self.stopwatch.since_set(slot),
        }
    }

    /// The milliseconds that are left of a lifetime, by this server's clock.
    fn left_now(&self, end: End) -> u64 {
        self.lifetimes.left_after(end, self.uncounted(end))
    }

    /// Whether a key is still there only because ticks are held up. No read may return such a key.
    pub(super) fn is_overdue(&self, record: &Record) -> bool {
        record.end().is_some_and(|end| self.is_late(end) && !self.is_expired(record))
    }

    fn is_late(&self, end: End) -> bool {
        self.lifetimes.is_late(end, self.uncounted(end))
    }

    pub(super) fn reads_overdue(&self, steps: &[Step]) -> bool {
        !self.lifetimes.is_empty()
            && steps
                .iter()
                .filter_map(|step| self.records.get(&step.key))
                .any(|record| self.is_overdue(record))
    }

    /// Whether a key with this prefix is overdue, or more keys may be than one query can look at.
    pub(super) fn has_overdue_with(&self, prefix: &[u8]) -> bool {
        // Each list is cut where no later key can be late, which is at its first key while ticks keep up.
        let may_be_late = |&&(end, _): &&(End, _)| self.lifetimes.is_late(End::FIRST, self.uncounted(end));
        let unstarted = self.lifetimes.unstarted().take_while(may_be_late);
        let running = self.lifetimes.running().take_while(|&&(end, _)| self.is_late(end));
        let mut keys = unstarted.chain(running);
        keys.by_ref().take(SKIPPED_MAX).any(|(end, key)| key.starts_with(prefix) && self.is_late(*end))
            || keys.next().is_some()
    }

    /// What clients are told is left. Zero means to them that the key is gone, and only a tick decides that.
    fn lives_ms(&self, record: &Record) -> Option<u64> {
        record.end().map(|end| self.left_now(end).max(self.lifetimes.left(end).min(1)))
    }

    fn entry_now(&self, record: &Record, with_value: bool) -> Entry {
        Entry { lives_ms: self.lives_ms(record), ..self.entry(record, with_value) }
    }

    pub(super) fn read_all(&self, steps: &[Step]) -> Reply {
        if steps.len() > STEPS_MAX {
            return Reply::TooMuch;
        }
        if !steps.iter().all(Step::only_reads) {
            return Reply::Malformed;
        }
        if let Some(refused) = self.sharing.denial(steps.iter().map(|step| step.key.as_slice()), false) {
            return refused;
        }
        if self.reads_overdue(steps) {
            return Reply::Overdue;
        }
        let (mut outcomes, mut bytes) = (Vec::with_capacity(steps.len()), 0);
        for step in steps {
            let mut outcome = self.read(Slot::LAST, step);
            if let Outcome::Found(Entry { lives_ms: lives_ms @ Some(_), .. }) = &mut outcome {
                *lives_ms = self.records.get(&step.key).and_then(|record| self.lives_ms(record));
            }
            bytes += size(&outcome);
            if bytes > READ_BYTES_MAX {
                return Reply::TooMuch;
            }
            outcomes.push(outcome);
        }
        Reply::Outcomes(outcomes)
    }

    /// A page of the keys in some partitions. If `leaves_max` leaves have none, it has the next key of any partition, so that the
    /// next page has a place to begin.
    fn contents(&self, partitions: &[Partition], after: Option<&[u8]>, leaves_max: usize) -> Reply {
        let all = super::partitions(self.sharing.shard.initial_groups());
        let mut is_moved = vec![false; all.into()];
        partitions.iter().filter(|&&it| it < all).for_each(|&it| is_moved[usize::from(it)] = true);
        let is_wanted = |hash: u32| is_moved[(hash % u32::from(all)) as usize];
        let mut leaves = self.records.leaves_from(after.map_or(Bound::Unbounded, Bound::Excluded));
        let records = leaves.by_ref().take(leaves_max).flat_map(|(leaf, at)| leaf.with_hash(at, is_wanted));
        let of_record = |record: &Record| Entry {
            lives_ms: record.end().map(|end| self.left_now(end)),
            ..self.entry(record, true)
        };
        let (mut entries, mut more) =
            fill(records, (|_: &Record| true, 0), usize::MAX, of_record, |entry| entry.value.len());
        if !more && let Some(next) = leaves.find_map(|(leaf, _)| leaf.records().first()) {
            more = true;
            if entries.is_empty() {
                entries.push((next.key().to_vec(), of_record(next)));
            }
        }
        Reply::Scanned { entries, more, total: self.records.len() }
    }

    /// A page of keys with a prefix, as many as fit one reply, and whether more follow. The page ends before the first key that is
    /// locked or overdue. After very many expired keys it ends with one of them, so that the next page has a place to begin.
    fn page<T>(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        max: usize,
        tell: impl Fn(&Record) -> T,
        bytes_of: impl Fn(&T) -> usize,
    ) -> Result<Page<T>, Reply> {
        let locked = self.sharing.first_locked(prefix, after);
        let (end, met_overdue) = (locked.as_ref().map(|&(key, _)| key), Cell::new(false));
        let records = with_prefix(&self.records, prefix, after)
            .take_while(|record| end.is_none_or(|end| record.key() < end))
            .take_while(|record| {
                met_overdue.set(self.is_overdue(record));
                !met_overdue.get()
            });
        let filter = (|record: &Record| !self.is_expired(record), SKIPPED_MAX);
        let (entries, more) = fill(records, filter, max, tell, bytes_of);
        match (met_overdue.get() && max > 0).then_some(Reply::Overdue).or(locked.map(|(_, reply)| reply)) {
            Some(denial) if entries.is_empty() => Err(denial),
            denial => Ok((entries, more || denial.is_some() || met_overdue.get())),
        }
    }
}

/// A page of keys with a prefix, read from a view of an earlier state.
fn page_of_view(view: &View, prefix: &[u8], after: Option<&[u8]>, values: bool) -> Reply {
    let clock = Lifetimes::new(view.clock.0, view.clock.1);
    let lives_ms = |record: &Record| record.end().map(|end| clock.left(end).max((!view.is_strict).into()));
    let of_record = |record: &Record| Entry {
        value: if values { record.value().to_vec() } else { Vec::new() },
        revision: record.revision().max(view.since),
        lives_ms: lives_ms(record),
    };
    let filter = (|record: &Record| lives_ms(record) != Some(0), SKIPPED_MAX);
    let records = with_prefix(&view.records, prefix, after);
    let (entries, more) = fill(records, filter, usize::MAX, of_record, |entry| entry.value.len());
    Reply::Scanned { entries, more, total: view.records.len() }
}

fn with_prefix<'a>(
    records: &'a Records,
    prefix: &[u8],
    after: Option<&[u8]>,
) -> impl Iterator<Item = &'a Record> {
    let from = match after {
        Some(after) if after >= prefix => Bound::Excluded(after),
        _ => Bound::Included(prefix),
    };
    records.from(from).take_while(move |record| record.key().starts_with(prefix))
}

/// Collects as many wanted records as fit one reply. The unwanted record that follows `skipped_max` others ends the page.
fn fill<'a, T>(
    records: impl Iterator<Item = &'a Record>,
    (is_wanted, skipped_max): (impl Fn(&Record) -> bool, usize),
    max: usize,
    tell: impl Fn(&Record) -> T,
    bytes_of: impl Fn(&T) -> usize,
) -> Page<T> {
    let (mut entries, mut bytes, mut skipped) = (Vec::new(), 0, 0);
    for record in records {
        if entries.len() >= max || skipped > skipped_max {
            return (entries, true);
        }
        if !is_wanted(record) {
            skipped += 1;
            if skipped <= skipped_max {
                continue;
            }
        }
        let told = tell(record);
        bytes += record.key().len() + bytes_of(&told) + ENTRY_BYTES;
        if bytes > PAGE_BYTES && !entries.is_empty() {
            return (entries, true);
        }
        entries.push((record.key().to_vec(), told));
    }
    (entries, false)
}
