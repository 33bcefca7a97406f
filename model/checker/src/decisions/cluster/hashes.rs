//! A copy's hashes of its results, and those that its peers have sent: a running hash in a group, and sums in the merged order.

use std::collections::BTreeMap;

use litemap::LiteMap;
use spec::ServerId;
use spec::internal::copies::{Basis, Claim, Dispute, Range};

/// Slots from one comparison to the next, in a group.
const EVERY: u64 = 4;
/// So many of the latest ranges are compared and sent, beside the disputed ones.
const RECENT: usize = 3;

#[derive(Default)]
pub(super) struct Hashes {
    is_merged: bool,
    pub(super) running: (u64, Basis),
    pub(super) begun: u64,
    /// By slot: where the running hash had begun, and its value.
    marks: LiteMap<u64, (u64, u64)>,
    /// A group's peers do not say where a range begins.
    pub(super) claims: LiteMap<Range, BTreeMap<ServerId, Claim>>,
    /// The end of the range that each server has last said to be disputed.
    pub(super) disputed: LiteMap<ServerId, u64>,
}

impl Hashes {
    pub(super) fn new(is_merged: bool) -> Self {
        let mut hashes = Self { is_merged, ..Self::default() };
        if is_merged {
            hashes.marks.insert(0, (0, 0));
        }
        hashes
    }

    pub(super) fn add(&mut self, slot: u64, result: Option<u64>) {
        match result {
            Some(result) => self.running.0 += slot * result,
            None if self.is_merged => self.marks.clear(),
            None => self.running.1.on_incomparable(),
        }
    }

    pub(super) fn reach(&mut self, slot: u64) {
        if self.is_merged || slot.is_multiple_of(EVERY) {
            self.mark(slot);
        }
    }

    fn mark(&mut self, slot: u64) {
        if !self.running.1.is_void() {
            self.marks.insert(slot, (self.begun, self.running.0));
        }
    }

    pub(super) fn begin_anew(&mut self, slot: u64) {
        self.mark(slot - 1);
        (self.begun, self.running) = (slot, (0, Basis::of_marker(0, 0)));
    }

    pub(super) fn restore(&mut self, slot: u64, running: (u64, Basis), begun: u64) {
        (self.running, self.begun) = (running, begun);
        self.marks.clear();
        self.reach(slot);
    }

    /// The range as it is sent.
    fn key(&self, range: Range) -> Range {
        Range { from: if self.is_merged { range.from } else { 0 }, ..range }
    }

    /// This copy's range and hash.
    pub(super) fn own(&self, key: Range, dispute: Option<Dispute>) -> Option<(Range, u64)> {
        let made = self.marks.get(&key.to).and_then(|&(from, hash)| match self.is_merged {
            true => Some((key, hash - self.marks.get(&key.from)?.1)),
            false => Some((Range { from, ..key }, hash)),
        });
        match dispute.filter(|it| self.key(it.range) == key) {
            Some(it) => Some((it.range, made.map(|(_, hash)| hash).or(it.hash)?)),
            None => made,
        }
    }

    /// Adds this copy's latest range and its disputed one to those that are compared, and forgets old ones.
    pub(super) fn choose_ranges(&mut self, me: ServerId, checkpoint: u64, dispute: Option<Dispute>) {
        let (first, last) = (self.marks.iter().find(|(slot, _)| **slot >= checkpoint), self.marks.last());
        let latest = first.zip(last).map(|((&from, _), (&to, _))| self.key(Range { from, to }));
        let own = [latest.filter(|it| it.from < it.to), dispute.map(|it| self.key(it.range))];
        own.into_iter().flatten().for_each(|range| _ = self.claims.entry(range).or_default());
        if let Some(dispute) = dispute {
            self.disputed.insert(me, dispute.range.to);
        }
        let reached = self.claims.keys().filter(|it| latest.is_none_or(|latest| it.to <= latest.to));
        let oldest = reached.rev().nth(RECENT - 1).map_or(0, |it| it.to);
        self.claims.retain(|range, _| range.to >= oldest || self.disputed.values().any(|&to| to == range.to));
    }
}
