//! Checks what the [ledgers](super::ledger) and the clients observe, in every run.

use std::collections::BTreeMap;

use spec::Slot;

/// The updates applied on any server, and the responses to clients.
#[derive(Debug, Default)]
pub(super) struct Judge {
    /// Each slot's update and its position in the ledger.
    slots: BTreeMap<Slot, (u64, u64)>,
    /// Where each update was applied.
    updates: BTreeMap<u64, Slot>,
    /// The longest ledger in any response so far: a lower bound for later responses.
    told: u64,
    /// Acknowledged updates: slot, number.
    acknowledged: Vec<(Slot, u64)>,
    complaint: Option<String>,
    /// Whether stale reads and overlapping leases are excused, because a clock exceeds the bound undetected.
    pub(super) excuses_reads: bool,
    pub(super) excuses_leases: bool,
    excused: u64,
}

impl Judge {
    /// The first thing that went wrong.
    pub(super) fn complaint(&self) -> Option<&String> {
        self.complaint.as_ref()
    }

    pub(super) fn complain(&mut self, complaint: impl FnOnce() -> String) {
        self.complaint.get_or_insert_with(complaint);
    }

    /// How often something was excused.
    pub(super) fn excused(&self) -> u64 {
        self.excused
    }

    /// Complains unless it is excused.
    pub(super) fn complain_unless(&mut self, is_excused: bool, complaint: impl FnOnce() -> String) {
        if is_excused {
            self.excused += 1;
        } else {
            self.complain(complaint);
        }
    }

    pub(super) fn applied(&mut self, slot: Slot, update: u64, place: u64) {
        let (in_slot, in_place) = *self.slots.entry(slot).or_insert((update, place));
        if in_slot != update {
            self.complain(|| format!("slot {slot} was applied as update {in_slot} and as update {update}"));
        }
        if in_place != place {
            self.complain(|| {
                format!("update {update} has place {in_place} at one server, {place} at another")
            });
        }
        let at = *self.updates.entry(update).or_insert(slot);
        if at != slot {
            self.complain(|| format!("update {update} was applied in slot {at} and again in slot {slot}"));
        }
    }

    /// The minimum ledger length that an operation starting now must observe.
    pub(super) fn told(&self) -> u64 {
        self.told
    }

    /// Checks an update acknowledged at position `place`. `told` was sampled when the update started.
    pub(super) fn acknowledged(&mut self, update: u64, slot: Slot, place: u64, told: u64) {
        if place <= told {
            self.complain(|| {
                format!("update {update} began after a client knew of {told} entries, but has place {place}")
            });
        }
        if self.slots.get(&slot).is_none_or(|&(in_slot, _)| in_slot != update) {
            self.complain(|| format!("update {update} was acknowledged in slot {slot}, but is not there"));
        }
        self.acknowledged.push((slot, update));
        self.told = self.told.max(place);
    }

    /// Checks a read that returned `length`. `told` was sampled when the read started.
    pub(super) fn read(&mut self, length: u64, told: u64) {
        if length < told {
            self.complain_unless(self.excuses_reads, || {
                format!("a read is stale: {length} entries, though {told} were known of before")
            });
        }
        self.told = self.told.max(length);
    }

    /// Every acknowledged update must be among the slots that every server has applied.
    pub(super) fn check_applied(&mut self, server: usize, applied: Slot) {
        let missing = self.acknowledged.iter().find(|(slot, _)| *slot > applied).copied();
        if let Some((slot, update)) = missing {
            self.complain(|| {
                format!("update {update} was acknowledged in slot {slot}; server {server} ends at {applied}")
            });
        }
    }
}

/// The number in the first eight bytes.
pub(super) fn read_number(bytes: &[u8]) -> Option<u64> {
    Some(u64::from_le_bytes(*bytes.first_chunk()?))
}
