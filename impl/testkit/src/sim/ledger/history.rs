//! Checks what the ledgers and their clients observe.

use std::collections::BTreeMap;

use spec::Slot;

use crate::sim::judge::Judge;

/// The updates applied on any server, and the responses to clients.
#[derive(Debug, Default)]
pub(super) struct History {
    judge: Judge,
    /// Each slot's update and its position in the ledger.
    slots: BTreeMap<Slot, (u64, u64)>,
    /// Where each update was applied.
    updates: BTreeMap<u64, Slot>,
    /// The longest ledger in any response so far: a lower bound for later responses.
    told: u64,
    /// Acknowledged updates: slot, number.
    acknowledged: Vec<(Slot, u64)>,
}

impl History {
    pub(super) fn new(judge: Judge) -> Self {
        Self { judge, ..Self::default() }
    }

    /// Checks an update that a server has applied at position `place`.
    pub(super) fn applied(&mut self, slot: Slot, update: &[u8], place: u64) {
        let Some(update) = read_number(update) else {
            return self.judge.complain(|| format!("slot {slot} holds what nobody proposed"));
        };
        let (in_slot, in_place) = *self.slots.entry(slot).or_insert((update, place));
        if in_slot != update {
            self.judge
                .complain(|| format!("slot {slot} was applied as update {in_slot} and as update {update}"));
        }
        if in_place != place {
            self.judge.complain(|| {
                format!("update {update} has place {in_place} at one server, {place} at another")
            });
        }
        let at = *self.updates.entry(update).or_insert(slot);
        if at != slot {
            self.judge
                .complain(|| format!("update {update} was applied in slot {at} and again in slot {slot}"));
        }
    }

    /// The minimum ledger length that an operation starting now must observe.
    pub(super) fn told(&self) -> u64 {
        self.told
    }

    /// Checks an update acknowledged at position `place`. `told` was sampled when the update started.
    pub(super) fn acknowledged(&mut self, update: u64, slot: Slot, place: u64, told: u64) {
        if place <= told {
            self.judge.complain(|| {
                format!("update {update} began after a client knew of {told} entries, but has place {place}")
            });
        }
        if self.slots.get(&slot).is_none_or(|&(in_slot, _)| in_slot != update) {
            self.judge
                .complain(|| format!("update {update} was acknowledged in slot {slot}, but is not there"));
        }
        self.acknowledged.push((slot, update));
        self.told = self.told.max(place);
    }

    /// Checks a read that returned `length`. `told` was sampled when the read started.
    pub(super) fn read(&mut self, length: u64, told: u64) {
        if length < told {
            self.judge.complain_unless(self.judge.excuses().stale_reads, || {
                format!("a read is stale: {length} entries, though {told} were known of before")
            });
        }
        self.told = self.told.max(length);
    }

    /// Every acknowledged update must be among the slots that every server has applied.
    pub(super) fn check_applied(&self, server: usize, applied: Slot) {
        let missing = self.acknowledged.iter().find(|(slot, _)| *slot > applied).copied();
        if let Some((slot, update)) = missing {
            self.judge.complain(|| {
                format!("update {update} was acknowledged in slot {slot}; server {server} ends at {applied}")
            });
        }
    }
}

/// The number in the first eight bytes.
pub(super) fn read_number(bytes: &[u8]) -> Option<u64> {
    Some(u64::from_le_bytes(*bytes.first_chunk()?))
}
