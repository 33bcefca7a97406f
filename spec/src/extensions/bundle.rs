//! Bundles: many updates in one slot, and the number that each of them gets.
//!
//! To both phases of Paxos a bundle is one value. It differs from other commands only where it is submitted, and where it is applied.
//!
//! *An update's number is its slot, plus its place in the slot, plus the surplus of all earlier slots.* A slot's *surplus* is how many
//! updates it holds beyond the first. So numbers rise, are a function of the log, and equal the slots in a log without bundles. A
//! repeated update is not applied again, and its number goes unused.

use alloc::collections::VecDeque;

use crate::durable::Durable;
use crate::replica::{Replica, Role};
use crate::rules::Rules;
use crate::types::command::{Command, Update, Value};
use crate::types::effect::Effects;
use crate::types::history::{History, Slot};

/// A command's updates, each with its first number.
pub(crate) fn numbered<V: Value>(
    first: Slot,
    command: &Command<V>,
) -> impl Iterator<Item = (Slot, &Update<V>)> {
    command.updates().iter().scan(first, |next, update| {
        let after = Slot(next.0.saturating_add(update.value.count()));
        Some((core::mem::replace(next, after), update))
    })
}

/// The last update number in a disk's snapshot, and the last one in its committed slots.
pub fn numbers<V: Value>(Durable { history, sessions, .. }: &Durable<V>) -> (Slot, Slot) {
    let committed = history.above(history.base()).take_while(|&(slot, _)| slot <= history.committed());
    let surplus: u64 = committed.map(|(_, entry)| entry.command.surplus()).sum();
    (sessions.number(history.base()), Slot(sessions.number(history.committed()).0.saturating_add(surplus)))
}

impl<V, R> Replica<V, R> {
    /// The last number of the [applied](Self::applied) slots. Every slot takes one number, and a [bundle](Command::Bundle) takes one for
    /// each of its updates. In a log without bundles, numbers and slots are equal.
    pub fn number(&self) -> Slot {
        self.sessions.number(self.applied)
    }
}

impl<V: Value, R: Rules> Replica<V, R> {
    /// Submits each update as a request of its own. The updates that join a leader's queue share a slot.
    pub(crate) fn submit_bundle(&mut self, updates: &[Update<V>], effects: &mut Effects<V>) {
        let queued = if let Role::Leading(leading) = &self.role { leading.pending.len() } else { 0 };
        for update in updates {
            self.submit_with(Command::Update(update.clone()), |_, _| {}, effects);
        }
        if let Role::Leading(leading) = &mut self.role
            && leading.pending.len() > queued + 1
        {
            let bundle = leading.pending.range(queued..).flat_map(Command::updates).cloned().collect();
            leading.pending.truncate(queued);
            leading.pending.push_back(Command::Bundle(bundle));
        }
        self.propose_pending(effects);
    }
}

/// Translates between slots and numbers, for the applied slots that a replica has in its history.
#[derive(Clone, Default, Debug)]
pub struct Numbering {
    applied: Slot,
    /// A slot at or below the history's base, and then each bundle's slot, each with the total surplus up to that slot.
    surpluses: VecDeque<(Slot, u64)>,
}

impl Numbering {
    /// Notes what a replica has applied and forgotten since the last call.
    pub fn follow<V: Value, R>(&mut self, replica: &Replica<V, R>) {
        let (history, applied) = (replica.history(), replica.applied);
        let after = self.applied.max(history.base());
        let new = || history.above(after).take_while(|&(slot, _)| slot <= applied);
        if self.surpluses.is_empty() || self.applied < after {
            let later: u64 = new().map(|(_, entry)| entry.command.surplus()).sum();
            self.surpluses = [(after, (replica.number().0 - applied.0).saturating_sub(later))].into();
        }
        for (slot, surplus) in new().map(|(slot, entry)| (slot, entry.command.surplus())) {
            let before = self.surpluses.back().map_or(0, |&(_, before)| before);
            self.surpluses.extend((surplus > 0).then_some((slot, before + surplus)));
        }
        while self.surpluses.get(1).is_some_and(|&(slot, _)| slot <= history.base()) {
            self.surpluses.pop_front();
        }
        self.applied = applied;
    }

    /// The last applied slot that `follow` has seen.
    pub fn applied(&self) -> Slot {
        self.applied
    }

    /// A slot's last number. For a slot that is forgotten or not applied yet, this is a lower bound.
    pub fn number(&self, slot: Slot) -> Slot {
        let before = self.surpluses.partition_point(|&(bundle, _)| bundle <= slot).checked_sub(1);
        Slot(slot.0.saturating_add(before.map_or(0, |at| self.surpluses[at].1)))
    }

    /// The slot that contains this number. For a slot that is forgotten or not applied yet, this is an upper bound.
    pub fn slot(&self, number: Slot) -> Slot {
        let at = self.surpluses.partition_point(|&(slot, surplus)| slot.0 + surplus < number.0);
        let surplus = at.checked_sub(1).map_or(0, |before| self.surpluses[before].1);
        Slot(number.0 - surplus).min(self.surpluses.get(at).map_or(Slot::LAST, |&(slot, _)| slot))
    }

    /// The update that has this number, and the number's offset among the numbers that the update's value takes.
    pub fn update<'a, V: Value>(
        &self,
        history: &'a History<V>,
        number: Slot,
    ) -> Option<(&'a Update<V>, u64)> {
        let slot = Some(self.slot(number)).filter(|&slot| slot <= self.applied)?;
        let command = history.committed_command(slot)?;
        let first = Slot(self.number(slot).0 - command.surplus());
        numbered(first, command).find_map(|(first, update)| {
            Some((update, number.0.checked_sub(first.0).filter(|&place| place < update.value.count())?))
        })
    }
}

#[cfg(test)]
mod tests;
