//! Scheduling and progress of a group's snapshots.
//!
//! The state is frozen between two updates, and written in the background once the audit has confirmed it. The next snapshot is due after the policy's interval, but
//! not before the log since the last one is about as large as that: so the bytes written for an update do not grow with the state.
//! It is also due once the log on disk, with all its overhead, has grown by the size of all states and an interval.
//!
//! A snapshot's record comes with a checkpoint, which repeats the votes above the snapshot. The record is logged when the write
//! begins, because there are few such votes then. That is safe: a start that finds no file for the record begins at the snapshot
//! before, which is kept until a further record is logged. So after a write that failed or was cut short, no further record is logged
//! until its file is durable.
//!
//! The handlers drop the values that a snapshot covers one interval later, so that a slightly lagging server can catch up without a
//! snapshot. They drop a few thousand at a time, because freeing millions would stall the server.
//!
//! Groups share a log, which starts at the oldest record that any of them needs. So a quiet group logs a checkpoint now and then;
//! otherwise the log would never be trimmed. They also share the interval's bytes, so that their logs in memory do not add up.

use std::collections::VecDeque;
use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use spec::{LocalTime, Membership, ServerId, Slot, Snapshot};

use super::backoff::Backoff;
use crate::state_machine::Frozen;

/// A state up to this size follows the policy alone: its snapshots cost little, however often they are taken.
const SMALL_STATE_BYTES: u64 = 1 << 20;
/// Groups that share an interval get at least this many bytes each.
const SHARE_BYTES_MIN: u64 = 1 << 20;
/// About what a slot takes in memory beside its update.
const SLOT_BYTES: u64 = 112;

/// When a group's state machine is to be written to a snapshot, at the earliest. A state above 1 MiB also waits until the log since
/// its last snapshot is about as large as it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SnapshotPolicy {
    /// After this many slots. Each update of a bundle counts as one.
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

    /// The policy for each of so many groups at one server.
    pub(crate) fn shared_by(self, groups: u64) -> Self {
        let bytes = (self.bytes / groups.max(1)).max(SHARE_BYTES_MIN);
        if bytes < self.bytes { Self { slots: self.slots.min(bytes / SLOT_BYTES), bytes } } else { self }
    }

    fn is_reached(self, slots: u64, bytes: u64) -> bool {
        slots >= self.slots || bytes >= self.bytes
    }

    /// Converts slots and bytes to thousandths of a snapshot interval.
    pub(crate) fn progress(self, slots: u64, bytes: u64) -> u64 {
        let part = |done: u64, interval: u64| done.saturating_mul(1000) / interval.max(1);
        part(slots, self.slots) + part(bytes, self.bytes)
    }
}

/// About what a log of so many slots and bytes of updates takes in memory.
pub(crate) fn log_bytes(slots: u64, bytes: u64) -> u64 {
    bytes + slots * SLOT_BYTES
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
pub(crate) struct Progress {
    /// The last slot and the last number of the latest snapshot or attempt. Intervals are counted in numbers.
    tried: Slot,
    tried_number: Slot,
    /// Total bytes of updates applied at the last attempt.
    tried_bytes: u64,
    /// How many bytes all groups had logged at the last attempt.
    tried_shared: u64,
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
    /// Whether the latest record is of a snapshot whose file is not durable.
    is_unwritten: bool,
    /// The size of the latest state that was written or read. The writing thread sets it.
    state_bytes: Arc<AtomicU64>,
    /// How much that thread has written of the current state.
    written_bytes: Arc<AtomicU64>,
    /// Total bytes of updates applied at the latest snapshot that is durable.
    durable_bytes: u64,
    /// A snapshot that the handlers are not told of yet.
    held_back: Option<Snapshot>,
    /// The snapshot up to which the handlers are dropping values.
    released: Option<Snapshot>,
    /// The slots of the last interval's snapshots that a compaction has replaced, each with its number and the total bytes applied then.
    compacted: VecDeque<(Slot, Slot, u64)>,
    /// Whether a fetched snapshot is being checked and loaded.
    is_loading: bool,
    /// Whether the machine has yet to give the state that it was asked for.
    is_freezing: bool,
    /// The snapshots being written, oldest first.
    writing: VecDeque<Origin>,
    /// Whether the record of the snapshot that is being written waits for its file.
    is_record_deferred: bool,
    /// The pauses after a failed snapshot of this server's own, and after a failed fetch.
    own_backoff: Backoff,
    fetch_backoff: Backoff,
    counts: Counts,
}

/// Where a snapshot that is being written comes from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Origin {
    Own,
    Fetched,
}

/// Snapshot counters since the start.
#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct Counts {
    pub(crate) taken: u64,
    pub(crate) fetched: u64,
    pub(crate) failed: u64,
}

impl Progress {
    /// The state of a group that starts from the snapshot at its history's base.
    pub(crate) fn since(base: Slot) -> Self {
        Self { tried: base, tried_number: base, logged: base, ..Self::default() }
    }

    /// Notes the last number of that snapshot.
    pub(crate) fn with_number(self, tried_number: Slot) -> Self {
        Self { tried_number, ..self }
    }

    /// Notes the size of that snapshot.
    pub(crate) fn with_size(self, bytes: u64) -> Self {
        Self { state_bytes: Arc::new(bytes.into()), ..self }
    }

    /// Notes whether the log has the record of a later snapshot, whose file is missing or damaged.
    pub(crate) fn with_unwritten(self, is_unwritten: bool) -> Self {
        Self { is_unwritten, ..self }
    }

    /// Whether the latest record has no file. No other may be logged then before its own file is durable: the disk would discard the
    /// last snapshot that there is.
    pub(crate) fn is_unwritten(&self) -> bool {
        self.is_unwritten
    }

    /// Has a state report its size when it is written.
    pub(crate) fn measure(&mut self, state: Frozen) -> Frozen {
        let (state_bytes, written) = (Arc::clone(&self.state_bytes), Arc::new(AtomicU64::new(0)));
        self.written_bytes = Arc::clone(&written);
        Box::new(move |out| {
            state(&mut Counted(out, &written))?;
            state_bytes.store(written.load(Ordering::Relaxed), Ordering::Relaxed);
            Ok(())
        })
    }

    pub(crate) fn state_bytes(&self) -> u64 {
        self.state_bytes.load(Ordering::Relaxed)
    }

    /// The room on disk that the snapshot being written still needs, or else the next one. `size_max` is the state machine's word
    /// on its size; without that, every update since the last snapshot is taken to have added to it.
    pub(crate) fn room_needed(&self, size_max: Option<u64>, applied: Slot, applied_bytes: u64) -> u64 {
        let size = size_max.unwrap_or_else(|| self.state_bytes() + applied_bytes - self.durable_bytes);
        if !self.is_writing_own() {
            return size;
        }
        // A record that is logged at the end repeats the votes since the beginning.
        let (slots, bytes) = self.since_try(applied, applied_bytes);
        let repeated = if self.is_record_deferred { log_bytes(slots, bytes) } else { 0 };
        size.saturating_sub(self.written_bytes.load(Ordering::Relaxed)) + repeated
    }

    /// Notes that the state has at most this size now. After deletions, the log must not wait for the size that it once had.
    pub(crate) fn note_size_max(&self, bytes: u64) {
        if bytes < self.state_bytes() {
            self.state_bytes.store(bytes, Ordering::Relaxed);
        }
    }

    /// Schedules a snapshot if the group keeps too much of the shared log, all of which a start loads. `shared` is how many
    /// bytes all groups have logged, and `states` the size of their states.
    pub(crate) fn limit_shared_log(&mut self, shared: u64, states: u64, policy: SnapshotPolicy) {
        if shared.saturating_sub(self.tried_shared) > states.saturating_add(policy.bytes) {
            (self.is_asked_for, self.tried_shared) = (true, shared);
        }
    }

    /// Notes the size of the shared log at a snapshot attempt.
    pub(crate) fn note_shared_log(&mut self, shared: u64) {
        self.tried_shared = shared;
    }

    pub(crate) fn logged(&self) -> Slot {
        self.logged
    }

    pub(crate) fn counts(&self) -> Counts {
        self.counts
    }

    /// Notes that a peer needs a snapshot up to `least` or later, and none exists. Schedules an early one if this server has
    /// applied that far, unless a suitable one is being written, or the last one has just failed.
    pub(crate) fn ask(&mut self, least: Slot, applied: Slot, now: LocalTime) {
        let is_coming = !self.is_idle() && self.tried >= least;
        self.is_asked_for |= applied >= least && !is_coming && self.own_backoff.is_over(now);
    }

    /// Schedules a snapshot at once.
    pub(crate) fn ask_now(&mut self) {
        self.is_asked_for = true;
    }

    /// Schedules a snapshot that frees the disk. The last interval's values stay in memory, however often that happens: a peer that
    /// stands aside for its own compaction falls behind, and has no room to fetch a snapshot.
    pub(crate) fn compact(&mut self) {
        self.ask_now();
        if self.compacted.back().is_none_or(|&(slot, ..)| slot < self.tried) {
            self.compacted.push_back((self.tried, self.tried_number, self.tried_bytes));
        }
    }

    /// The last slot that the handlers may drop, as far as compactions are concerned.
    pub(crate) fn keeps_after(&self) -> Slot {
        self.compacted.front().map_or(Slot::LAST, |&(slot, ..)| slot)
    }

    pub(crate) fn set_loading(&mut self, is_loading: bool) {
        self.is_loading = is_loading;
    }

    /// Whether a fetched snapshot is being loaded or written.
    pub(crate) fn is_keeping_fetched(&self) -> bool {
        self.is_loading || self.writing.contains(&Origin::Fetched)
    }

    /// Whether a fetch may start: not while a fetched snapshot is being written, nor just after that failed.
    pub(crate) fn may_fetch(&self, now: LocalTime) -> bool {
        !self.is_keeping_fetched() && self.fetch_backoff.is_over(now)
    }

    pub(crate) fn is_writing_own(&self) -> bool {
        self.is_freezing || self.writing.contains(&Origin::Own)
    }

    /// Whether a snapshot may be taken out of turn: not while one is being written, nor just after that failed.
    pub(crate) fn may_take(&self, now: LocalTime) -> bool {
        self.is_idle() && self.own_backoff.is_over(now)
    }

    /// Whether the latest snapshot of this server's own has failed.
    pub(crate) fn has_failed(&self) -> bool {
        self.own_backoff.has_failed()
    }

    /// Notes that the disk has the room that it lacked.
    pub(crate) fn end_backoff(&mut self) {
        self.own_backoff.end();
        self.fetch_backoff.end();
    }

    /// Notes whether the server is repairing lost data. A snapshot is taken when the repair ends: after two snapshots the damaged
    /// part of the log can be trimmed.
    pub(crate) fn note_repair(&mut self, is_repairing: bool) {
        self.is_asked_for |= std::mem::replace(&mut self.is_repairing, is_repairing) && !is_repairing;
    }

    /// The policy for the next snapshot. The first after a start is staggered across the servers.
    pub(crate) fn in_turn(
        &self,
        policy: SnapshotPolicy,
        me: ServerId,
        membership: &Membership,
    ) -> SnapshotPolicy {
        let (before, servers) = (membership.members().take_while(|&it| it < me), membership.members());
        if self.has_tried { policy } else { policy.first(before.count(), servers.count()) }
    }

    /// Whether a snapshot is due, given the last number and the bytes applied.
    pub(crate) fn is_due(&self, applied: Slot, applied_bytes: u64, policy: SnapshotPolicy) -> bool {
        if !self.is_idle() {
            return false;
        }
        let (slots, bytes) = self.since_try(applied, applied_bytes);
        let state = self.state_bytes();
        let is_worth_it = state <= SMALL_STATE_BYTES || log_bytes(slots, bytes) >= state;
        let is_far = policy.is_reached(slots, bytes) && is_worth_it;
        (slots > 0 || self.is_unwritten) && (self.is_asked_for || is_far)
    }

    /// The numbers and bytes applied since the latest attempt.
    fn since_try(&self, applied: Slot, applied_bytes: u64) -> (u64, u64) {
        (applied.0.saturating_sub(self.tried_number.0), applied_bytes - self.tried_bytes)
    }

    /// Lets the handlers drop what the latest snapshot covers, once the log after it is an interval long. A large state's next
    /// snapshot comes much later, and the memory is not held until then.
    pub(crate) fn release_if_due(&mut self, applied: Slot, applied_bytes: u64, policy: SnapshotPolicy) {
        self.compacted.retain(|&(_, number, bytes)| {
            !policy.is_reached(applied.0.saturating_sub(number.0), applied_bytes - bytes)
        });
        if self.held_back.is_some() && self.is_an_interval_behind(applied, applied_bytes, policy) {
            self.release();
        }
    }

    /// Like `release`, but also drops the values that compactions have kept. For when memory is short.
    pub(crate) fn release_all(&mut self) {
        self.compacted.clear();
        self.release();
    }

    /// Lets the handlers drop what the latest snapshot covers.
    fn release(&mut self) {
        self.released = self.held_back.take().or(self.released.take());
    }

    /// Whether the log since the latest attempt is an interval long.
    pub(crate) fn is_an_interval_behind(
        &self,
        applied: Slot,
        applied_bytes: u64,
        policy: SnapshotPolicy,
    ) -> bool {
        let (slots, bytes) = self.since_try(applied, applied_bytes);
        policy.is_reached(slots, bytes)
    }

    /// The snapshot up to which the handlers may drop values, if their history's `base` is still below it.
    pub(crate) fn released(&self, base: Slot) -> Option<&Snapshot> {
        self.released.as_ref().filter(|released| released.slot.min(self.keeps_after()) > base)
    }

    /// Notes that a fetched snapshot replaces all that was applied here.
    pub(crate) fn note_installed(&mut self, applied_bytes: u64) {
        self.end();
        self.durable_bytes = applied_bytes;
    }

    /// Whether this group keeps the log from being trimmed, and its checkpoint would be small. `all` is the total
    /// [progress](SnapshotPolicy::progress) of all `groups` since the start.
    ///
    /// A checkpoint also repeats the `ahead_bytes` of votes that are not committed here. A group that lags has many.
    /// A frozen state is no reason to wait: its verdict needs a majority of this group, and the other groups do not.
    pub(crate) fn blocks_trimming(
        &self,
        applied: Slot,
        (applied_bytes, ahead_bytes): (u64, u64),
        policy: SnapshotPolicy,
        (all, groups): (u64, u64),
    ) -> bool {
        let (slots, bytes) = self.since_try(applied, applied_bytes);
        let own = policy.progress(slots, bytes + ahead_bytes);
        let all = self.since_checkpoint(all);
        self.writing.is_empty() && all >= 1000 && own.saturating_mul(REPEATED_PART * groups) <= all
    }

    /// The progress of all groups since this group's last checkpoint.
    pub(crate) fn since_checkpoint(&self, all: u64) -> u64 {
        all.saturating_sub(self.logged_at)
    }

    /// Notes that a checkpoint of the group is appended to the log, or that a snapshot is to bring one.
    pub(crate) fn note_checkpoint(&mut self, all: u64) {
        self.logged_at = all;
    }

    /// The latest snapshot of this server's own since its start.
    pub(crate) fn latest(&self) -> Option<&Snapshot> {
        self.held_back.as_ref().or(self.released.as_ref())
    }

    /// Notes a snapshot attempt, whether or not it succeeds. The handlers may then drop what the snapshot before covers.
    pub(crate) fn begin_try(&mut self, slot: Slot, number: Slot, applied_bytes: u64) {
        (self.tried, self.tried_number, self.tried_bytes) = (slot, number, applied_bytes);
        (self.has_tried, self.is_asked_for) = (true, false);
        self.is_record_deferred = self.is_unwritten;
        self.release();
    }

    fn is_idle(&self) -> bool {
        self.writing.is_empty() && !self.is_freezing
    }

    pub(crate) fn begin_freezing(&mut self) {
        (self.is_freezing, self.written_bytes) = (true, Arc::default());
    }

    /// Returns whether the state at this slot is still of use. A fetched snapshot may have overtaken it.
    pub(crate) fn end_freezing(&mut self, slot: Option<Slot>) -> bool {
        self.is_freezing = false;
        self.writing.is_empty() && slot >= Some(self.logged)
    }

    /// Notes that a snapshot write has started.
    pub(crate) fn begin(&mut self, origin: Origin) {
        self.writing.push_back(origin);
    }

    /// Ends the oldest snapshot write and returns its origin.
    pub(crate) fn end(&mut self) -> Option<Origin> {
        self.writing.pop_front()
    }

    /// Notes that a snapshot up to `slot` was not written. Returns the alarm.
    pub(crate) fn fail(&mut self, origin: Origin, slot: Slot, reason: &str, now: LocalTime) -> String {
        self.counts.failed += 1;
        match origin {
            Origin::Own => {
                self.own_backoff.fail(now);
                format!("no snapshot up to slot {slot} was taken, so the log is kept and grows: {reason}")
            }
            Origin::Fetched => {
                self.fetch_backoff.fail(now);
                format!("the snapshot that this server needs from a peer could not be kept: {reason}")
            }
        }
    }

    /// Notes that a snapshot's record is logged. Its file counts as missing until [`Self::note_durable`].
    pub(crate) fn note_logged(&mut self, snapshot: &Snapshot) {
        (self.logged, self.is_unwritten) = (snapshot.slot, true);
        (self.tried, self.tried_number) =
            (self.tried, self.tried_number).max((snapshot.slot, snapshot.number()));
    }

    /// Notes that the file of the latest record is durable.
    pub(crate) fn note_durable(&mut self, snapshot: &Snapshot, origin: Origin) {
        (self.is_unwritten, self.own_backoff) = (false, Backoff::default());
        match origin {
            Origin::Own => {
                self.counts.taken += 1;
                self.durable_bytes = self.tried_bytes;
                self.held_back = Some(snapshot.clone());
            }
            Origin::Fetched => {
                self.counts.fetched += 1;
                self.fetch_backoff = Backoff::default();
            }
        }
    }
}

/// Counts the bytes that it passes on.
struct Counted<'a>(&'a mut dyn Write, &'a AtomicU64);

impl Write for Counted<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // In parts, so that the count follows the disk also if a whole state comes at once.
        let written = self.0.write(&bytes[..bytes.len().min(1 << 20)])?;
        // There is one writer, and an atomic addition for every key would be slow.
        self.1.store(self.1.load(Ordering::Relaxed) + written as u64, Ordering::Relaxed);
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::support::clock::millis;

    #[test]
    fn while_a_snapshot_is_being_written_no_other_of_the_group_is_begun() {
        let policy = SnapshotPolicy { slots: 10, bytes: 1_000 };
        let mut progress = Progress::since(Slot(20));
        assert!(!progress.is_due(Slot(29), 0, policy) && progress.is_due(Slot(30), 0, policy));
        progress.begin(Origin::Own);
        progress.ask(Slot(20), Slot(50), LocalTime(0));
        assert!(!progress.is_asked_for, "the one that is being written will do");
        progress.ask(Slot(25), Slot(50), LocalTime(0));
        assert!(progress.is_asked_for && !progress.is_due(Slot(50), 5_000, policy));
        assert_eq!(progress.end(), Some(Origin::Own));
        assert!(progress.is_due(Slot(50), 5_000, policy));
    }

    #[test]
    fn a_large_state_waits_for_a_log_of_its_own_size_but_its_old_log_does_not() {
        const MIB: u64 = 1 << 20;
        let (policy, mut progress) = (SnapshotPolicy::default(), Progress::since(Slot::NONE));
        let state =
            progress.measure(Box::new(|out| (0..640).try_for_each(|_| out.write_all(&vec![0; 1 << 20]))));
        state(&mut io::sink()).unwrap();
        progress.begin_try(Slot(10), Slot(10), 0);
        progress.note_durable(&Snapshot { slot: Slot(10), ..Snapshot::default() }, Origin::Own);
        let is_due = |mib| progress.is_due(Slot(20), mib * MIB, policy);
        assert_eq!([64, 639, 640].map(is_due), [false, false, true]);
        assert!(progress.is_due(Slot(7_000_000), MIB, policy), "slots take memory however short they are");
        let released = [63, 64].map(|mib| {
            progress.release_if_due(Slot(20), mib * MIB, policy);
            progress.released(Slot::NONE).is_some()
        });
        assert_eq!(released, [false, true]);
    }

    #[test]
    fn a_state_that_has_shrunk_does_not_wait_for_a_log_of_its_former_size() {
        let (policy, progress) = (SnapshotPolicy::default(), Progress::since(Slot::NONE).with_size(4 << 30));
        let is_due_at = |size| {
            progress.note_size_max(size);
            progress.is_due(Slot(9), policy.bytes, policy)
        };
        assert_eq!([8 << 30, 1 << 30, 10 << 20].map(is_due_at), [false, false, true]);
    }

    #[test]
    fn the_logs_of_many_groups_take_no_more_memory_than_that_of_one() {
        let policy = SnapshotPolicy::default();
        assert_eq!(policy.shared_by(1), policy);
        for groups in [2, 8, 64] {
            let SnapshotPolicy { slots, bytes } = policy.shared_by(groups);
            assert!(groups * log_bytes(slots, 0).max(bytes) <= policy.bytes, "{groups} groups");
        }
        let short = SnapshotPolicy { slots: 500, bytes: 1_000 };
        assert_eq!(short.shared_by(8), short);
    }

    #[test]
    fn a_large_group_with_few_writes_does_not_keep_the_shared_log_for_long() {
        const GIB: u64 = 1 << 30;
        let (policy, mut progress) = (SnapshotPolicy::default(), Progress::since(Slot::NONE).with_size(GIB));
        let is_due_at = |shared| {
            progress.limit_shared_log(shared, 2 * GIB, policy);
            progress.is_due(Slot(9), shared / 16, policy)
        };
        assert_eq!([2 * GIB, 3 * GIB].map(is_due_at), [false, true]);
    }

    #[test]
    fn a_snapshot_that_the_disk_did_not_take_is_not_fetched_again_at_once() {
        let mut progress = Progress::since(Slot(20));
        let now = LocalTime(0);
        assert!(progress.may_fetch(now));
        progress.begin(Origin::Fetched);
        assert!(!progress.may_fetch(now + millis(1_000)), "it is being written");
        progress.end();
        progress.fail(Origin::Fetched, Slot(30), "full", now);
        assert!(!progress.may_fetch(now) && progress.may_fetch(now + millis(1_000)));
    }

    #[test]
    fn a_group_that_keeps_the_log_long_repeats_what_it_needs_if_that_is_little() {
        let policy = SnapshotPolicy { slots: 100, bytes: 1_000 };
        let mut progress = Progress::since(Slot(20));
        let mut blocks_trimming = |applied, all| {
            let is = progress.blocks_trimming(Slot(applied), (0, 0), policy, (all, 2));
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
    fn a_lagging_group_repeats_its_votes_in_at_most_an_eighth_of_the_log() {
        let policy = SnapshotPolicy { slots: 100, bytes: 1_000 };
        let mut progress = Progress::since(Slot(20));
        let mut repeated = 0;
        for logged in (0..=1_000_000).step_by(100) {
            let votes = logged / 100;
            if progress.blocks_trimming(Slot(20), (0, votes), policy, (policy.progress(0, logged), 2)) {
                progress.note_checkpoint(policy.progress(0, logged));
                repeated += votes;
            }
        }
        assert!((1..=1_000_000 / 8).contains(&repeated), "{repeated} bytes were repeated");
    }

    #[test]
    fn a_quiet_group_drops_the_values_that_a_compaction_has_kept_only_when_memory_is_short() {
        let mut progress = Progress::since(Slot(20));
        progress.compact();
        progress.release_if_due(Slot(21), 0, SnapshotPolicy::default());
        assert_eq!(progress.keeps_after(), Slot(20));
        progress.release_all();
        assert_eq!(progress.keeps_after(), Slot::LAST);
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

    #[test]
    fn a_group_whose_frozen_state_waits_does_not_keep_the_shared_log() {
        let blocks = |progress: &Progress, all| {
            progress.blocks_trimming(Slot(5), (0, 0), SnapshotPolicy::default(), (all, 3))
        };
        let mut progress = Progress::default();
        progress.begin_try(Slot(5), Slot(5), 0);
        progress.begin_freezing();
        progress.note_checkpoint(4000);
        assert_eq!([blocks(&progress, 4999), blocks(&progress, 5000)], [false, true]);
        progress.end_freezing(Some(Slot(5)));
        progress.begin(Origin::Own);
        assert!(!blocks(&progress, 5000), "the snapshot's own record comes with its write");
    }
}
