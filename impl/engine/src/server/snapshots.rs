//! Scheduling and progress of a group's snapshots.
//!
//! The content is captured between two updates and written in the background. A snapshot's record is logged as soon as its file
//! is durable, with the state that must be kept from earlier records. The handlers drop the values that it covers only when the
//! next one is taken, so that a slightly lagging server can catch up without a snapshot.
//!
//! Groups share a log, which starts at the oldest record that any of them needs. So a quiet group logs a checkpoint now and then;
//! otherwise the log would never be trimmed.

use std::collections::VecDeque;

use spec::{LocalTime, Membership, ServerId, Slot, Snapshot, Span};

use crate::clock::millis;

/// While a snapshot is being sent, the next is postponed for at most this many intervals.
pub(super) const INTERVALS_PUT_OFF_MAX: u64 = 8;
/// Back-off after a fetched snapshot could not be written: the disk may be full, and would reject the next one too.
const FETCHED_AGAIN_AFTER: Span = millis(1_000);

/// When a group's state machine is to be written to a snapshot.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SnapshotPolicy {
    /// After this many slots.
    pub slots: u64,
    /// After this many bytes of updates.
    pub bytes: u64,
}

impl SnapshotPolicy {
    /// The policy for the first snapshot after a start, for a server with `before` members ahead of it. The last member goes
    /// first, so that snapshots stay staggered: servers that take them at the same time delay every update.
    fn first(self, before: usize, servers: usize) -> Self {
        let (before, servers) = (before as u64, (servers as u64).max(1));
        let part = |interval: u64| (interval / servers).saturating_mul(servers.saturating_sub(before)).max(1);
        Self { slots: part(self.slots), bytes: part(self.bytes) }
    }

    /// Converts slots and bytes to thousandths of a snapshot interval.
    pub(super) fn progress(self, slots: u64, bytes: u64) -> u64 {
        let part = |done: u64, interval: u64| done.saturating_mul(1000) / interval.max(1);
        part(slots, self.slots) + part(bytes, self.bytes)
    }
}

/// Repeated checkpoints take up at most `1 / REPEATED_PART` of the log.
const REPEATED_PART: u64 = 8;

impl Default for SnapshotPolicy {
    fn default() -> Self {
        Self { slots: 100_000, bytes: 64 << 20 }
    }
}

/// A group's snapshot state.
#[derive(Debug, Default)]
pub(super) struct Progress {
    /// The last slot of the latest snapshot or attempt.
    tried: Slot,
    /// Total bytes of updates applied at the last attempt.
    tried_bytes: u64,
    /// Whether a snapshot was attempted since the start.
    has_tried: bool,
    /// The last slot of the latest snapshot whose record is in the log.
    logged: Slot,
    /// Total progress of all groups at this group's last checkpoint.
    logged_at: u64,
    /// Whether a newer snapshot has been requested.
    is_asked_for: bool,
    /// Whether the server was repairing lost data at the last check.
    is_repairing: bool,
    /// A snapshot that the handlers are not told of yet.
    held_back: Option<Snapshot>,
    /// The snapshots being written, oldest first.
    writing: VecDeque<Origin>,
    /// No fetch starts before this time.
    fetches_from: Option<LocalTime>,
    counts: Counts,
}

/// Where a snapshot that is being written comes from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Origin {
    Own,
    Fetched,
}

/// Snapshot counters since the start.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Counts {
    pub(super) taken: u64,
    pub(super) fetched: u64,
    pub(super) failed: u64,
}

impl Progress {
    /// The state of a group that starts from the snapshot at its history's base.
    pub(super) fn since(base: Slot) -> Self {
        Self { tried: base, logged: base, ..Self::default() }
    }

    pub(super) fn logged(&self) -> Slot {
        self.logged
    }

    pub(super) fn counts(&self) -> Counts {
        self.counts
    }

    /// Notes that a peer needs a snapshot up to `least` or later, and none exists. Schedules an early one if this server has
    /// applied that far, unless a suitable one is being written.
    pub(super) fn ask(&mut self, least: Slot, applied: Slot) {
        let is_coming = !self.writing.is_empty() && self.tried >= least;
        self.is_asked_for = applied >= least && !is_coming;
    }

    /// Whether a fetched snapshot is being written.
    pub(super) fn is_keeping_fetched(&self) -> bool {
        self.writing.contains(&Origin::Fetched)
    }

    /// Whether a fetch may start: not while a fetched snapshot is being written, nor just after that failed.
    pub(super) fn may_fetch(&self, now: LocalTime) -> bool {
        !self.is_keeping_fetched() && self.fetches_from.is_none_or(|from| from <= now)
    }

    /// Notes whether the server is repairing lost data. A snapshot is taken when the repair ends: after two snapshots the damaged
    /// part of the log can be trimmed.
    pub(super) fn note_repair(&mut self, is_repairing: bool) {
        self.is_asked_for |= std::mem::replace(&mut self.is_repairing, is_repairing) && !is_repairing;
    }

    /// The policy for the next snapshot. The first after a start is staggered across the servers.
    pub(super) fn in_turn(
        &self,
        policy: SnapshotPolicy,
        me: ServerId,
        membership: &Membership,
    ) -> SnapshotPolicy {
        let (before, servers) = (membership.members().take_while(|&it| it < me), membership.members());
        if self.has_tried { policy } else { policy.first(before.count(), servers.count()) }
    }

    /// Whether a snapshot is due, given the slots and bytes applied.
    pub(super) fn is_due(
        &self,
        applied: Slot,
        applied_bytes: u64,
        policy: SnapshotPolicy,
        intervals: u64,
    ) -> bool {
        if !self.writing.is_empty() {
            return false;
        }
        let slots = applied.0.saturating_sub(self.tried.0);
        let bytes = applied_bytes - self.tried_bytes;
        let is_far = |so_far: u64, interval: u64| so_far >= interval.saturating_mul(intervals);
        slots > 0 && (self.is_asked_for || is_far(slots, policy.slots) || is_far(bytes, policy.bytes))
    }

    /// Whether this group keeps the log from being trimmed, and its checkpoint would be small. `all` is the total
    /// [progress](SnapshotPolicy::progress) of all `groups` since the start.
    pub(super) fn blocks_trimming(
        &self,
        applied: Slot,
        applied_bytes: u64,
        policy: SnapshotPolicy,
        (all, groups): (u64, u64),
    ) -> bool {
        let own = policy.progress(applied.0.saturating_sub(self.tried.0), applied_bytes - self.tried_bytes);
        let all = all.saturating_sub(self.logged_at);
        self.writing.is_empty() && all >= 1000 && own.saturating_mul(REPEATED_PART * groups) <= all
    }

    /// Notes that a checkpoint of the group is appended to the log.
    pub(super) fn note_checkpoint(&mut self, all: u64) {
        self.logged_at = all;
    }

    /// The latest snapshot, if the handlers do not know of it yet.
    pub(super) fn held_back(&self) -> Option<&Snapshot> {
        self.held_back.as_ref()
    }

    /// Notes a snapshot attempt, whether or not it succeeds.
    pub(super) fn begin_try(&mut self, applied: Slot, applied_bytes: u64) {
        (self.tried, self.tried_bytes) = (applied, applied_bytes);
        (self.has_tried, self.is_asked_for) = (true, false);
    }

    /// Notes that a snapshot write has started.
    pub(super) fn begin(&mut self, origin: Origin) {
        self.writing.push_back(origin);
    }

    /// Ends the oldest snapshot write and returns its origin.
    pub(super) fn end(&mut self, is_written: bool, now: LocalTime) -> Option<Origin> {
        self.counts.failed += u64::from(!is_written);
        let origin = self.writing.pop_front()?;
        if origin == Origin::Fetched {
            self.fetches_from = (!is_written).then_some(now + FETCHED_AGAIN_AFTER);
        }
        Some(origin)
    }

    /// Notes that a snapshot's record is logged.
    pub(super) fn note_logged(&mut self, slot: Slot, origin: Origin) {
        (self.logged, self.tried) = (slot, self.tried.max(slot));
        match origin {
            Origin::Own => self.counts.taken += 1,
            Origin::Fetched => self.counts.fetched += 1,
        }
    }

    /// Holds this snapshot back from the handlers, and returns the previous one for them to install.
    pub(super) fn hold_back(&mut self, snapshot: Snapshot) -> Option<Snapshot> {
        self.held_back.replace(snapshot)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn while_a_snapshot_is_being_written_no_other_of_the_group_is_begun() {
        let policy = SnapshotPolicy { slots: 10, bytes: 1_000 };
        let mut progress = Progress::since(Slot(20));
        assert!(!progress.is_due(Slot(29), 0, policy, 1) && progress.is_due(Slot(30), 0, policy, 1));
        progress.begin(Origin::Own);
        progress.ask(Slot(20), Slot(50));
        assert!(!progress.is_asked_for, "the one that is being written will do");
        progress.ask(Slot(25), Slot(50));
        assert!(progress.is_asked_for && !progress.is_due(Slot(50), 5_000, policy, 1));
        assert_eq!(progress.end(true, LocalTime(0)), Some(Origin::Own));
        assert!(progress.is_due(Slot(50), 5_000, policy, 1));
    }

    #[test]
    fn a_snapshot_that_the_disk_did_not_take_is_not_fetched_again_at_once() {
        let mut progress = Progress::since(Slot(20));
        let now = LocalTime(0);
        assert!(progress.may_fetch(now));
        progress.begin(Origin::Fetched);
        assert!(!progress.may_fetch(now + FETCHED_AGAIN_AFTER), "it is being written");
        progress.end(false, now);
        assert!(!progress.may_fetch(now) && progress.may_fetch(now + FETCHED_AGAIN_AFTER));
    }

    #[test]
    fn a_group_that_keeps_the_log_long_repeats_what_it_needs_if_that_is_little() {
        let policy = SnapshotPolicy { slots: 100, bytes: 1_000 };
        let mut progress = Progress::since(Slot(20));
        let mut blocks_trimming = |applied, all| {
            let is = progress.blocks_trimming(Slot(applied), 0, policy, (all, 2));
            if is {
                progress.note_checkpoint(all);
            }
            is
        };
        assert_eq!([999, 1000, 1999, 2000].map(|all| blocks_trimming(20, all)), [false, true, false, true]);
        assert_eq!([3000, 4000, 5200].map(|all| blocks_trimming(40, all)), [false, false, true]);
        assert_eq!(policy.progress(50, 250), 750);
    }

    #[test]
    fn servers_take_turns_at_snapshots() {
        let policy = SnapshotPolicy { slots: 90, bytes: 300 };
        let first = |me| policy.first(me, 3);
        assert_eq!([0, 1, 2].map(|me| first(me).slots), [90, 60, 30]);
        assert_eq!([0, 1, 2].map(|me| first(me).bytes), [300, 200, 100]);
        let often = SnapshotPolicy { slots: 2, bytes: u64::MAX };
        assert_eq!(often.first(2, 3).slots, 1, "an interval is never nothing");
    }
}
