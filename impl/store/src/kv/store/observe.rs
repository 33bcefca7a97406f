//! A group's part in a read across groups: it reads, says whether that has changed since, and holds writers if asked.

use spec::Slot;
use spec::shard::{Move, TransactionId};

use super::Store;
use crate::kv::holds::Hold;
use crate::kv::observation::{Observation, Reading, Subject};
use crate::kv::record::Record;
use crate::kv::request::{Action, Change, Lifetime, Step};
use crate::kv::views::View;
use crate::kv::{Reply, encode};

impl Store {
    /// Reads a subject, unless it is unchanged since a stamp. The reply is an encoded [`Observation`], or a denial.
    pub(in crate::kv) fn observe(&self, subject: &Subject, since: Option<Slot>) -> Reply {
        let Some(slot) = self.recency.applied() else { return Reply::Malformed };
        let denial = match subject {
            Subject::Steps(steps) => self.sharing.denial(steps.iter().map(|step| step.key.as_slice()), false),
            Subject::Count => self.undecided(&[], false),
            Subject::List { prefix, values } => self.undecided(prefix, *values),
        };
        if let Some(denial) = denial.or_else(|| self.is_about_overdue(subject).then_some(Reply::Overdue)) {
            return denial;
        }
        if since.is_some_and(|since| self.last_change(subject) <= since) {
            return Reply::Found(encode(&Observation::Unchanged));
        }
        let (stamp, keys) = (self.sharing.revision(slot), self.records.len());
        let (outcomes, partitions) = match subject {
            Subject::Steps(steps) => match self.read_all(steps) {
                Reply::Outcomes(outcomes) => (outcomes, (0, 0)),
                refused => return refused,
            },
            Subject::Count => (Vec::new(), self.partitions()),
            Subject::List { .. } => {
                let (clock, since, is_strict) = (self.lifetimes.clock(), self.since, self.is_strict());
                self.views.keep(stamp, || View { records: self.records.clone(), clock, since, is_strict });
                (Vec::new(), self.partitions())
            }
        };
        Reply::Found(encode(&Observation::New(Reading { slot, stamp, outcomes, keys, partitions })))
    }

    fn is_about_overdue(&self, subject: &Subject) -> bool {
        match subject {
            Subject::Steps(steps) => self.reads_overdue(steps),
            Subject::Count => self.has_overdue_with(&[]),
            Subject::List { prefix, .. } => self.has_overdue_with(prefix),
        }
    }

    /// An upper bound on the revision at which a subject last changed.
    fn last_change(&self, subject: &Subject) -> Slot {
        let of_key = |step: &Step| match self.records.get(&step.key) {
            None => self.recency.removal(&step.key),
            Some(record) if self.is_expired(record) => self.revision(record).max(self.recency.key_set()),
            Some(record) => self.revision(record),
        };
        let last = match subject {
            Subject::Steps(steps) => steps.iter().map(of_key).max().unwrap_or(Slot::NONE),
            Subject::Count | Subject::List { values: false, .. } => self.recency.key_set(),
            Subject::List { values: true, .. } => self.recency.any_change(),
        };
        last.max(self.recency.floor())
    }

    /// The denial, if a prepared transaction may change which keys with this prefix exist, or their values. Another group may have
    /// committed it already.
    fn undecided(&self, prefix: &[u8], values: bool) -> Option<Reply> {
        let own = self.sharing.shard.group();
        let concerns = |step: &Step| {
            step.key.starts_with(prefix)
                && match step.action {
                    Action::Get | Action::Look | Action::Watch => false,
                    Action::Put { lifetime: Lifetime::Millis(0), .. } | Action::Live(Lifetime::Millis(0)) => {
                        true
                    }
                    Action::Live(_) => values,
                    Action::Delete => self.records.get(&step.key).is_some(),
                    Action::Put { .. } | Action::Add(_) | Action::Append(_) => {
                        values || self.records.get(&step.key).is_none()
                    }
                }
        };
        // A locked key outlives its time, which a view does not show.
        let has_overdue = self.lifetimes.has_overdue();
        // One that has arrived with no time left is not overdue until a tick has started its lifetime.
        let is_spent = |key: &Vec<u8>| {
            self.records.get(key).and_then(Record::end).is_some_and(|end| self.lifetimes.left(end) == 0)
        };
        let (&id, _) = self.sharing.shard.prepared().iter().find(|(_, part)| {
            (has_overdue && !part.keys.is_empty())
                || (!self.lifetimes.is_empty() && part.keys.values().flatten().any(is_spent))
                || part.moves.values().any(|&Move { from, to }| from == own || to == own)
                || part.work.iter().flat_map(|portion| &portion.steps).any(concerns)
        })?;
        Some(self.sharing.locked(id))
    }

    pub(super) fn hold(&mut self, slot: Slot, hold: Hold) -> Reply {
        if !self.is_strict() {
            return Reply::Malformed;
        }
        match self.holds.add(slot, hold) {
            true => Reply::Prepared { revision: self.sharing.revision(slot), outcomes: Vec::new() },
            false => Reply::TooMuch,
        }
    }

    /// The denial, if a hold forbids this change.
    pub(super) fn held<B: AsRef<[u8]>>(&self, change: &Change<B>) -> Option<Reply> {
        if self.holds.is_empty() {
            return None;
        }
        let slot = match change {
            Change::Tick(_) => None,
            // The reader waits for this transaction to end.
            Change::Prepare(part)
                if part.id.is_some_and(|id| self.sharing.shard.prepared().contains_key(&id)) =>
            {
                None
            }
            Change::Prepare(part) if !part.moves.is_empty() => self.holds.against_move(),
            _ => self.holds.against_write(change.keys()),
        }?;
        Some(Reply::Locked { id: self.hold_id(slot), since: slot })
    }

    /// The name by which clients know a hold.
    pub(in crate::kv) fn hold_id(&self, slot: Slot) -> TransactionId {
        TransactionId { coordinator: self.sharing.shard.group(), slot }
    }

    /// The revision of the update that is being applied.
    pub(in crate::kv) fn current_revision(&self) -> Slot {
        self.sharing.revision(self.recency.applied().unwrap_or(Slot::NONE))
    }

    /// Call this for each change of a key, with the size of the pair that it had.
    pub(super) fn note_change(&mut self, old_bytes: usize, changes_key_set: bool) {
        self.recency.note_change(self.current_revision(), changes_key_set);
        self.views.note_change(old_bytes);
    }

    /// Call this when keys may have expired without being removed: after a tick, and when locks end.
    pub(in crate::kv) fn note_overdue(&mut self) {
        if self.lifetimes.has_overdue() {
            self.recency.note_change(self.current_revision(), true);
        }
    }
}
