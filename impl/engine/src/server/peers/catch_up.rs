//! What a lagging server has asked for, and how much of that is on its way.
//!
//! The handlers answer a question with one list of values, and the asker repeats it many times in one long round trip. So its
//! questions are kept here, and put to the handlers range by range as the path has room. A question promises nothing.

use std::collections::BTreeMap;

use leasehold_transport::Key;
use spec::{LocalTime, Slot, Span};

use super::delivery::{chosen_key, proposal_key};
use crate::handlers::Replica;
use crate::wire::paths::Progress;

/// The most ranges that are kept. The highest are asked for again later.
const RANGES_MAX: usize = 64;

#[derive(Debug)]
pub(crate) struct CatchUp {
    group: u16,
    /// The first and the last slot of each range that it lacks, and of each message with chosen values that it was sent.
    wanted: BTreeMap<Slot, Slot>,
    sent: BTreeMap<Slot, Slot>,
    asked_at: LocalTime,
    /// Whether new slots wait for their turn here, in place of proposals that would take the path's room and then be refused.
    pub(crate) skips_proposals: bool,
    begun: LocalTime,
    sent_slots: u64,
    sent_bytes: u64,
}

impl CatchUp {
    pub(crate) fn new(group: u16, now: LocalTime) -> Self {
        let (wanted, sent) = Default::default();
        Self {
            group,
            wanted,
            sent,
            asked_at: now,
            skips_proposals: false,
            begun: now,
            sent_slots: 0,
            sent_bytes: 0,
        }
    }

    /// Notes a question, unless its answer is on its way.
    pub(crate) fn on_question(
        &mut self,
        first: Slot,
        last: Slot,
        replica: &Replica,
        holds: impl Fn(Key) -> bool,
        now: LocalTime,
    ) {
        self.asked_at = now;
        if last == Slot::LAST {
            self.wanted = self.wanted.split_off(&first); // It has all before, perhaps from elsewhere.
        }
        if !self.is_on_its_way(first, replica, &holds) {
            self.want(first, last.min(replica.history().committed()).max(first));
        }
    }

    pub(crate) fn want(&mut self, first: Slot, last: Slot) {
        match self.wanted.range_mut(..=first).next_back() {
            Some((_, end)) if end.next() >= first => *end = last.max(*end),
            _ => _ = self.wanted.insert(first, last),
        }
        if self.wanted.len() > RANGES_MAX {
            self.wanted.pop_last();
        }
    }

    /// Whether a slot's value is, as chosen or as proposed: a renewal overtakes proposals, and has their slots asked for.
    fn is_on_its_way(&self, slot: Slot, replica: &Replica, holds: &impl Fn(Key) -> bool) -> bool {
        self.was_sent(slot, holds) || holds(proposal_key(self.group, replica.durable().promised, slot))
    }

    fn was_sent(&self, slot: Slot, holds: &impl Fn(Key) -> bool) -> bool {
        self.sent
            .range(..=slot)
            .next_back()
            .is_some_and(|(&first, &last)| slot <= last && holds(chosen_key(self.group, first)))
    }

    /// Notes a message with so many chosen values. Returns false if it need not be sent.
    pub(crate) fn note_sent(&mut self, first: Slot, values: usize, holds: impl Fn(Key) -> bool) -> bool {
        let is_new = !self.was_sent(first, &holds);
        if is_new {
            self.sent.insert(first, Slot(first.0 + (values as u64).saturating_sub(1)));
        }
        is_new
    }

    /// The lowest range to send next: at least one value, and otherwise at most `room` bytes.
    pub(crate) fn take(
        &mut self,
        room: usize,
        replica: &Replica,
        holds: impl Fn(Key) -> bool,
    ) -> Option<(Slot, Slot)> {
        let room = room.min(replica.config().list_bytes);
        loop {
            let (first, last) = self.wanted.pop_first()?;
            let (mut next, mut bytes) = (first, 0);
            while next <= last
                && let Some(command) = replica.history().committed_command(next)
                && (next == first || bytes + command.size_bytes() <= room)
                && !self.is_on_its_way(next, replica, &holds)
            {
                (next, bytes) = (next.next(), bytes + command.size_bytes());
            }
            if next > first {
                if next <= last {
                    self.want(next, last);
                }
                self.sent_slots += next.0 - first.0;
                self.sent_bytes += bytes as u64;
                return Some((first, Slot(next.0 - 1)));
            }
        }
    }

    /// Whether it waits for room on its path.
    pub(crate) fn is_waiting(&self) -> bool {
        !self.wanted.is_empty()
    }

    pub(crate) fn forget_questions(&mut self) {
        self.wanted.clear();
    }

    /// Forgets what has arrived, and all questions if none came within `patience`. Returns whether anything is left.
    pub(crate) fn tidy(&mut self, holds: impl Fn(Key) -> bool, patience: Span, now: LocalTime) -> bool {
        if now - self.asked_at > patience {
            self.forget_questions();
        }
        while let Some(oldest) =
            self.sent.first_entry().filter(|it| !holds(chosen_key(self.group, *it.key())))
        {
            oldest.remove();
        }
        self.is_waiting() || !self.sent.is_empty()
    }

    /// The slots that are left count as long as those so far.
    pub(crate) fn progress(&self, now: LocalTime) -> Option<Progress> {
        let slots: u64 = self.wanted.iter().map(|(first, last)| last.0 - first.0 + 1).sum();
        let left = slots * self.sent_bytes.checked_div(self.sent_slots)?;
        (left > 0).then(|| Progress::new(0..self.sent_bytes, self.sent_bytes + left, now - self.begun))
    }
}
