//! How a store fills its [`Journal`](crate::kv::journal::Journal), and serves the change feed from the notes.

use std::ops::Bound;

use leasehold_engine::state_machine::AppliedLog;
use spec::Slot;

use super::{ENTRY_BYTES, Store};
use crate::kv::feed::{ANSWER_BYTES, Answer, BOUNDS_MAX, FeedQuery, PAGE_BYTES, Shape, effects_from};
use crate::kv::journal::{Note, Origin, Regroup};
use crate::kv::record::Record;
use crate::kv::request::{Action, Change, Key, Lifetime, Step};
use crate::kv::{Entry, Outcome, Reply};

impl Store {
    pub(super) fn apply_noted(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        let shape = Shape::of(update);
        let origin = if shape == Shape::Transaction { Origin::Update } else { Origin::Prepared };
        let (founded, removed) = (self.sharing.founded.len(), self.sharing.retired.removed.len());
        self.journal.begin(slot, origin);
        let result = self.apply_encoded(slot, update);
        if shape == Shape::Single && Reply::is_done(&result) {
            self.journal.add(&Note::Single { lives_ms: self.lives_after_single(update) });
        }
        for key in self.journal.take_arrived() {
            self.journal.add(&self.records.get(&key).map_or(Note::Left(Key(&key)), |record| Note::Arrived {
                key: Key(&key),
                value: Key(record.value()),
                lives_ms: self.lives(record),
            }));
        }
        for group in (self.sharing.shard.initial_groups()..).take(self.sharing.founded.len()).skip(founded) {
            self.journal.add(&Note::Regroup(Regroup::Founded(group)));
        }
        for &(group, last) in self.sharing.retired.removed.iter().skip(removed) {
            self.journal.add(&Note::Regroup(Regroup::Removed(group, last)));
        }
        if !self.journal.is_empty() && self.sharing.revision(slot) != slot {
            self.journal.add(&Note::Revision(self.sharing.revision(slot)));
        }
        self.journal.end();
        result
    }

    /// Runs the step at this place of its transaction, and notes it if it has changed its key.
    pub(super) fn carry_out_noted<B: AsRef<[u8]>>(
        &mut self,
        slot: Slot,
        place: usize,
        step: &Step<B>,
    ) -> Outcome {
        let (outcome, key) = (self.carry_out(slot, step), step.key.as_ref());
        let Some(origin) = self.journal.origin() else { return outcome };
        let number = match outcome {
            Outcome::Done => None,
            Outcome::Number(number) => Some(number),
            _ => return outcome,
        };
        let lives_ms = match step.action {
            Action::Delete | Action::Put { lifetime: Lifetime::Endless, .. } => None,
            _ => self.lives_of(key),
        };
        match origin {
            Origin::Update => self.journal.add(&Note::Step { place, number, lives_ms }),
            Origin::Prepared => self.journal.push(&Note::Copied { step, number, lives_ms }),
            Origin::Move => self.journal.arrived(key),
        }
        outcome
    }

    /// Removes a key whose time is up, whatever becomes of the rest of the update.
    pub(in crate::kv) fn expire(&mut self, key: &[u8]) {
        self.remove(key);
        self.journal.expired(key);
        self.journal.keep();
    }

    /// Removes a key that is another group's from now on.
    pub(in crate::kv) fn hand_over(&mut self, key: &[u8]) {
        if self.remove(key).is_some() {
            self.journal.add(&Note::Left(Key(key)));
        }
    }

    /// Zero only if reads no longer find the key: an export leaves it out then.
    fn lives(&self, record: &Record) -> Option<u64> {
        record.end().map(|end| self.lifetimes.left(end).max((!self.is_expired(record)).into()))
    }

    /// Looks the key up only if any key expires.
    fn lives_of(&self, key: &[u8]) -> Option<u64> {
        if self.lifetimes.is_empty() { None } else { self.lives(self.records.get(key)?) }
    }

    /// Of the changes of one key, only a swap leaves it a lifetime.
    fn lives_after_single(&self, update: &[u8]) -> Option<u64> {
        if self.lifetimes.is_empty() {
            return None;
        }
        let Change::<&[u8]>::Swap { key, .. } = postcard::from_bytes(update).ok()? else { return None };
        self.lives_of(key)
    }

    pub(super) fn answer_feed(&self, query: &[u8], log: &dyn AppliedLog) -> Option<Vec<u8>> {
        let answer = match FeedQuery::decode(query)? {
            FeedQuery::Effects { first, offset } => effects_from(log, first, offset),
            FeedQuery::Page { prefix, after } => self.records_after(prefix, after, None, log.last()),
            FeedQuery::Range { prefix, after, last } => self.records_after(prefix, after, last, log.last()),
            FeedQuery::Bounds { prefix, after } => self.bounds(prefix, after),
        };
        Some(answer.encode())
    }

    /// The keys that end the next pages. No value is copied.
    fn bounds(&self, prefix: &[u8], after: Option<&[u8]>) -> Answer {
        let (mut keys, mut keys_bytes, mut bytes, mut previous) = (Vec::new(), 0, 0, None::<&[u8]>);
        for record in
            self.records.from(start(prefix, after)).take_while(|record| record.key().starts_with(prefix))
        {
            let own = record.key().len() + record.value().len() + ENTRY_BYTES;
            if let Some(key) = previous.replace(record.key()).filter(|_| bytes + own > PAGE_BYTES) {
                (keys_bytes, bytes) = (keys_bytes + key.len(), 0);
                if keys_bytes > PAGE_BYTES && !keys.is_empty() || keys.len() == BOUNDS_MAX {
                    return Answer::Bounds { keys, more: true };
                }
                keys.push(Key(key.to_vec()));
            }
            bytes += own;
        }
        Answer::Bounds { keys, more: false }
    }

    /// A page of the records as they are, locked or not: a reader that follows the notes learns what becomes of them.
    fn records_after(&self, prefix: &[u8], after: Option<&[u8]>, last: Option<&[u8]>, slot: Slot) -> Answer {
        // A range may have grown since its bounds were found.
        let bytes_max = if last.is_some() { ANSWER_BYTES } else { PAGE_BYTES };
        let is_within = |key: &[u8]| key.starts_with(prefix) && last.is_none_or(|last| key <= last);
        let (mut entries, mut bytes, mut more) = (Vec::new(), 0, false);
        for record in self.records.from(start(prefix, after)).take_while(|record| is_within(record.key())) {
            bytes += record.key().len() + record.value().len() + ENTRY_BYTES;
            more = bytes > bytes_max && !entries.is_empty();
            if more {
                break;
            }
            if self.is_overdue(record) && !self.sharing.is_locked(record.key()) {
                return Answer::Overdue;
            }
            let entry = Entry { lives_ms: self.lives(record), ..self.entry(record, true) };
            entries.push((Key(record.key().to_vec()), entry));
        }
        Answer::Page { entries, more, revision: self.sharing.revision(slot) }
    }
}

fn start<'a>(prefix: &'a [u8], after: Option<&'a [u8]>) -> Bound<&'a [u8]> {
    after.filter(|after| *after >= prefix).map_or(Bound::Included(prefix), Bound::Excluded)
}

#[cfg(test)]
mod tests;
