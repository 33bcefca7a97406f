//! The snapshots of a simulated disk, both durable and being written, and the background work on them.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;

use leasehold_engine::rng::Rng;
use leasehold_engine::state_machine::Frozen;
use leasehold_engine::storage::snapshot::{Body, Content};
use leasehold_engine::storage::{SnapshotError, Work, WrittenSnapshot};
use spec::{Slot, Span};

use super::state_cost::StateCost;

/// A snapshot that is being written. Its state is serialised only at the end, when the state machine has long moved on.
struct Write {
    group: u16,
    head: Content,
    state: Frozen,
    ends: i64,
}

#[derive(Default)]
pub(crate) struct SnapshotStore {
    /// Durable snapshots, by group and slot.
    kept: BTreeMap<(u16, Slot), Vec<u8>>,
    writing: VecDeque<Write>,
    /// Work for the background thread, each with the earliest time for it.
    work: VecDeque<(Work, i64)>,
    /// Until then that thread is busy.
    busy_until: i64,
    /// Snapshots whose writing was cut short.
    pub(crate) cut: u64,
    /// Fixed duration of each write; random if none.
    pub(crate) takes: Option<Span>,
}

impl SnapshotStore {
    /// Queues a snapshot write that lasts `takes`, starting now or when the earlier writes complete.
    pub(crate) fn begin(&mut self, group: u16, head: Content, state: Frozen, now: i64, takes: Span) {
        let before = self.writing.back().map_or(now, |write| write.ends.max(now));
        self.writing.push_back(Write { group, head, state, ends: before + self.takes.unwrap_or(takes).0 });
    }

    pub(crate) fn spawn(&mut self, work: Work, at: i64) {
        self.work.push_back((work, at));
    }

    /// When the next write completes, or the next work is done.
    pub(crate) fn next(&self) -> Option<i64> {
        self.writing.front().map(|write| write.ends).into_iter().chain(self.next_work()).min()
    }

    fn next_work(&self) -> Option<i64> {
        self.work.front().map(|&(_, at)| at.max(self.busy_until))
    }

    /// Does the work that is due.
    pub(crate) fn work(&mut self, now: i64, cost: &StateCost) {
        while self.next_work().is_some_and(|at| at <= now)
            && let Some((work, _)) = self.work.pop_front()
        {
            self.busy_until = now + cost.in_background(work).1.0;
        }
    }

    pub(crate) fn is_write_due(&self, now: i64) -> bool {
        self.writing.front().is_some_and(|write| write.ends <= now)
    }

    /// Completes the next write if it is due. If `fails` is set, the write fails with that reason.
    pub(crate) fn end(&mut self, now: i64, fails: Option<&str>, cost: &StateCost) -> Option<WrittenSnapshot> {
        let write = self.is_write_due(now).then(|| self.writing.pop_front())??;
        let (group, content) = (write.group, write.head.clone());
        if fails.is_none() {
            self.keep(write, cost);
        }
        Some(WrittenSnapshot {
            group,
            content,
            result: fails.map_or(Ok(()), |reason| Err(reason.to_owned())),
        })
    }

    fn keep(&mut self, Write { group, head, state, .. }: Write, cost: &StateCost) {
        let mut bytes = Vec::new();
        cost.in_background(|| state(&mut bytes)).0.expect("simulated states are in memory");
        self.kept.insert((group, head.slot()), Content { state: bytes.into(), ..head }.encode());
    }

    /// Simulates a crash. A pending write is lost, unless it had completed and was just not reported yet.
    pub(crate) fn crash(&mut self, rng: &mut Rng, cost: &StateCost) {
        (self.work, self.busy_until) = (VecDeque::new(), 0);
        for write in std::mem::take(&mut self.writing) {
            self.cut += 1;
            if rng.percent(70) {
                return;
            }
            self.keep(write, cost);
        }
    }

    /// Loses the pending writes, as a crash mostly does.
    #[cfg(test)]
    pub(crate) fn abandon_writes(&mut self) {
        self.writing.clear();
    }

    /// Discards all snapshots and pending writes.
    pub(crate) fn clear(&mut self) {
        self.kept.clear();
        self.writing.clear();
    }

    /// Discards a group's snapshots before `slot`.
    pub(crate) fn forget_before(&mut self, group: u16, slot: Slot) {
        self.kept.retain(|&(of, kept), _| of != group || kept >= slot);
    }

    /// Number of pending writes.
    #[cfg(test)]
    pub(crate) fn under_way(&self) -> usize {
        self.writing.len()
    }

    /// Damages the newest snapshot, or all of them. Returns how many.
    pub(crate) fn damage(&mut self, rng: &mut Rng) -> u64 {
        let count = if rng.percent(50) { 1 } else { self.kept.len() };
        self.kept.values_mut().rev().take(count).map(Vec::clear).count() as u64
    }

    /// The slots of a group's snapshots, newest first.
    pub(crate) fn slots(&self, group: u16) -> Vec<Slot> {
        self.kept.keys().rev().filter(|&&(of, _)| of == group).map(|&(_, slot)| slot).collect()
    }

    /// The snapshots that can be read, with their groups.
    pub(crate) fn intact(&self) -> Vec<(u16, Content)> {
        self.kept.keys().filter_map(|&(group, slot)| Some((group, self.read(group, slot).ok()?))).collect()
    }

    pub(crate) fn open(&self, group: u16, slot: Slot) -> Body {
        Body::in_memory(self.kept.get(&(group, slot)).cloned().unwrap_or_default(), slot, "simulated".into())
    }

    pub(crate) fn read(&self, group: u16, slot: Slot) -> Result<Content, SnapshotError> {
        let body = self.kept.get(&(group, slot)).map_or(&[][..], |body| &body[..]);
        Content::decode(body)
            .map_err(|reason| SnapshotError { path: "simulated".into(), reason: reason.to_string() })
    }
}

impl fmt::Debug for SnapshotStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SnapshotStore").field("kept", &self.kept.keys()).finish_non_exhaustive()
    }
}
