//! The snapshots of a simulated disk, both durable and being written, and the background work on them.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;

use leasehold_engine::state_machine::Frozen;
use leasehold_engine::storage::snapshot::{Body, Content};
use leasehold_engine::storage::{SnapshotError, Work, WrittenSnapshot};
use leasehold_engine::support::rng::Rng;
use spec::{Slot, Span};

use super::state_cost::StateCost;

/// A snapshot that is being written. Its state is serialised only at the end, when the state machine has long moved on.
struct Write {
    group: u16,
    head: Content,
    state: Frozen,
    ends: i64,
}

/// Durable snapshots, by group and slot.
pub(super) type Files = BTreeMap<(u16, Slot), Vec<u8>>;

#[derive(Default)]
pub struct SnapshotStore {
    pub(super) kept: Files,
    writing: VecDeque<Write>,
    /// Work for the background thread, each with the earliest time for it.
    work: VecDeque<(Work, i64)>,
    /// Until then that thread is busy.
    busy_until: i64,
    /// Snapshots whose writing was cut short.
    pub(crate) cut: u64,
    /// Fixed duration of each write; random if none.
    pub takes: Option<Span>,
    /// A lower limit than usual on that random duration.
    pub(crate) takes_at_most: Option<Span>,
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

    /// Whether all writes will have ended by then.
    pub(crate) fn is_done_by(&self, time: i64) -> bool {
        self.writing.back().is_none_or(|write| write.ends <= time)
    }

    /// Completes the next write, which fails if it needs more than `free` bytes.
    pub(crate) fn end(&mut self, free: u64, cost: &StateCost) -> Option<WrittenSnapshot> {
        let write = self.writing.pop_front()?;
        let (group, content) = (write.group, write.head.clone());
        let result =
            self.keep(write, free, cost).then_some(()).ok_or_else(|| "the simulated disk is full".into());
        Some(WrittenSnapshot { group, content, result })
    }

    /// Returns whether it fitted.
    fn keep(&mut self, Write { group, head, state, .. }: Write, free: u64, cost: &StateCost) -> bool {
        let (mut bytes, slot) = (Vec::new(), head.slot());
        cost.in_background(|| state(&mut bytes)).0.expect("simulated states are in memory");
        let file = Content { state: bytes.into(), ..head }.encode();
        (file.len() as u64 <= free).then(|| self.kept.insert((group, slot), file)).is_some()
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.kept.values().map(|file| file.len() as u64).sum()
    }

    /// The size of the newest snapshots of all groups; none if there are none.
    pub(crate) fn state_bytes(&self) -> Option<u64> {
        let newest: BTreeMap<_, _> =
            self.kept.iter().map(|(&(group, _), file)| (group, file.len() as u64)).collect();
        newest.into_values().reduce(|sum, bytes| sum + bytes)
    }

    /// Simulates a crash. A pending write is lost, unless it had completed and was just not reported yet.
    pub(crate) fn crash(&mut self, rng: &mut Rng, free: u64, cost: &StateCost) {
        (self.work, self.busy_until) = (VecDeque::new(), 0);
        for write in std::mem::take(&mut self.writing) {
            self.cut += 1;
            if rng.percent(70) {
                return;
            }
            self.keep(write, free, cost);
        }
    }

    /// Loses the pending writes, as a crash mostly does.
    pub fn abandon_writes(&mut self) {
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
    pub fn under_way(&self) -> usize {
        self.writing.len()
    }

    /// Damages the newest snapshot, or all of them. Returns how many.
    pub(crate) fn damage(&mut self, rng: &mut Rng) -> u64 {
        let count = if rng.percent(50) { 1 } else { self.kept.len() };
        self.kept.values_mut().rev().take(count).map(Vec::clear).count() as u64
    }

    /// The slots of a group's snapshots, newest first.
    pub fn slots(&self, group: u16) -> Vec<Slot> {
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
