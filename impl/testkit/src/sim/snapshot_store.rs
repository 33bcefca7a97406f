//! The snapshots of a simulated disk, both durable and being written.

use std::collections::{BTreeMap, VecDeque};

use leasehold_engine::rng::Rng;
use leasehold_engine::storage::snapshot::Content;
use leasehold_engine::storage::{SnapshotError, WrittenSnapshot};
use spec::{Slot, Span};

#[derive(Default, Debug)]
pub(super) struct SnapshotStore {
    /// Durable snapshots, by group and slot.
    kept: BTreeMap<(u16, Slot), Vec<u8>>,
    /// Queued writes, each with its completion time.
    writing: VecDeque<(u16, Content, i64)>,
    /// Snapshots whose writing was cut short.
    pub(super) cut: u64,
    /// Fixed duration of each write; random if none.
    pub(super) takes: Option<Span>,
}

impl SnapshotStore {
    /// Queues a snapshot write that lasts `takes`, starting now or when the earlier writes complete.
    pub(super) fn begin(&mut self, group: u16, content: Content, now: i64, takes: Span) {
        let before = self.writing.back().map_or(now, |&(.., ends)| ends.max(now));
        self.writing.push_back((group, content, before + self.takes.unwrap_or(takes).0));
    }

    /// When the next write completes.
    pub(super) fn next(&self) -> Option<i64> {
        self.writing.front().map(|&(.., ends)| ends)
    }

    /// Completes the next write if it is due. If `fails` is set, the write fails with that reason.
    pub(super) fn end(&mut self, now: i64, fails: Option<&str>) -> Option<WrittenSnapshot> {
        let (group, content, _) =
            self.next().filter(|&ends| ends <= now).and_then(|_| self.writing.pop_front())?;
        let result = fails.map_or(Ok(()), |reason| Err(reason.to_owned()));
        if result.is_ok() {
            self.keep(group, &content);
        }
        Some(WrittenSnapshot { group, content, result })
    }

    fn keep(&mut self, group: u16, content: &Content) {
        self.kept.insert((group, content.slot()), content.encode());
    }

    /// Simulates a crash. A pending write is lost, unless it had completed and was just not reported yet.
    pub(super) fn crash(&mut self, rng: &mut Rng) {
        for (group, content, _) in std::mem::take(&mut self.writing) {
            self.cut += 1;
            if rng.percent(70) {
                return;
            }
            self.keep(group, &content);
        }
    }

    /// Discards all snapshots and pending writes.
    pub(super) fn clear(&mut self) {
        self.kept.clear();
        self.writing.clear();
    }

    /// Discards a group's snapshots before `slot`.
    pub(super) fn forget_before(&mut self, group: u16, slot: Slot) {
        self.kept.retain(|&(of, kept), _| of != group || kept >= slot);
    }

    /// Number of pending writes.
    #[cfg(test)]
    pub(super) fn under_way(&self) -> usize {
        self.writing.len()
    }

    /// Damages the newest snapshot, or all of them. Returns how many.
    pub(super) fn damage(&mut self, rng: &mut Rng) -> u64 {
        let count = if rng.percent(50) { 1 } else { self.kept.len() };
        self.kept.values_mut().rev().take(count).map(Vec::clear).count() as u64
    }

    /// The slots of a group's snapshots, newest first.
    pub(super) fn slots(&self, group: u16) -> Vec<Slot> {
        self.kept.keys().rev().filter(|&&(of, _)| of == group).map(|&(_, slot)| slot).collect()
    }

    pub(super) fn read(&self, group: u16, slot: Slot) -> Result<Content, SnapshotError> {
        let body = self.kept.get(&(group, slot)).map_or(&[][..], |body| &body[..]);
        Content::decode(body)
            .map_err(|reason| SnapshotError { path: "simulated".into(), reason: reason.to_string() })
    }
}
