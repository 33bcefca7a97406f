//! Keeps the room that a server needs to free its own disk: a snapshot of every group, and a margin for their records.
//!
//! When the free space nears that, the server takes these steps, each only if the one before was not enough:
//!
//! 1. Its storage [saves space](Storage::save_space), and it closes older snapshots that peers are still fetching.
//! 2. It *compacts*: every group takes a snapshot, so that the whole log can be trimmed. It does so again whenever the log has
//!    taken half of the room that was left.
//! 3. It stands aside while those snapshots are written, so that the log does not take their room.
//!
//! A frozen state that waits for its verdict needs the log, and its record will repeat all that is logged meanwhile. So while room is
//! short, the server holds back updates until the verdict.
//!
//! If the disk is too small even then, the server says what it lacks, and goes on until the disk is full. To stop earlier would also
//! stop the deletions that can make a snapshot fit.

use spec::{LocalTime, Span};

use crate::server::groups::group::Group;
use crate::server::groups::group_table::GroupTable;
use crate::server::protocol::journal::Journal;
use crate::state_machine::StateMachine;
use crate::storage::{Space, Storage, StorageError};
use crate::support::clock::millis;

/// How often the disk is looked at while the log grows little. Other programs may fill it too.
const LOOK_EVERY: Span = millis(250);
/// The least time between two alarms of one kind.
const ALARM_EVERY: Span = millis(600_000);
const MARGIN_BYTES_MAX: u64 = 16 << 20;
/// A verdict can take two rounds, and each report waits behind the updates that a program has in flight.
const VERDICT_BYTES_MAX: u64 = 512 << 20;

/// The room for snapshot records, and for the writes that are under way when the server stands aside.
fn margin(space: Space) -> u64 {
    (space.total / 16).min(MARGIN_BYTES_MAX)
}

fn megabytes(bytes: u64) -> String {
    format!("{} MB", bytes.div_ceil(1_000_000))
}

#[derive(Debug, Default)]
pub(crate) struct DiskBudget {
    /// The time, and the count of logged bytes, at which the next look is due.
    look_at: Option<LocalTime>,
    look_after: u64,
    is_saving: bool,
    /// The count of logged bytes at the latest compaction since the storage began to save.
    compacted_at: Option<u64>,
    stands_aside: bool,
    lacking: u64,
    /// When the alarms were last raised that room is short, and that it is lacking.
    said_short: Option<LocalTime>,
    said_lacking: Option<LocalTime>,
}

/// What the groups need of the disk, in bytes.
#[derive(Default)]
struct Needs {
    /// For a snapshot of each.
    snapshots: u64,
    /// The part of that for the snapshots that are being written, if there are any.
    under_way: Option<u64>,
    /// Whether a frozen state waits for its verdict.
    awaits_verdict: bool,
    /// For the snapshots of peers that could not be fetched.
    fetches: u64,
}

impl Needs {
    fn of(groups: &GroupTable<impl StateMachine>) -> Self {
        let mut needs = Self::default();
        for group in groups.hosted() {
            // A state machine may say `u64::MAX`, and the sums must not overflow.
            let [own, fetch] = [group.room_for_snapshot(), group.room_for_fetch()].map(|it| it.min(1 << 44));
            needs.snapshots += own;
            if group.works_on_snapshot() {
                *needs.under_way.get_or_insert(0) += own;
            } else if group.snapshots.is_writing_own() {
                needs.awaits_verdict = true;
            }
            if !group.is_receiving() {
                needs.fetches += fetch;
            }
        }
        needs
    }

    /// The free space that must stay.
    fn reserve(&self, space: Space) -> u64 {
        self.snapshots.max(self.fetches) + margin(space)
    }

    /// The free space below which room is short: the log goes on growing until the frozen states have their verdict, and while they
    /// are written.
    fn ample(&self, space: Space) -> u64 {
        let until_verdict = (space.total / 8).min(VERDICT_BYTES_MAX);
        self.reserve(space) + until_verdict + self.snapshots / 2 + margin(space)
    }
}

impl DiskBudget {
    /// Whether the log must not grow now.
    pub(crate) fn stands_aside(&self) -> bool {
        self.stands_aside
    }

    /// How many bytes the disk lacks for the next snapshots, after all that could be freed.
    pub(crate) fn lacking(&self) -> u64 {
        self.lacking
    }

    pub(crate) fn next(&self) -> Option<LocalTime> {
        self.look_at.filter(|_| self.is_saving)
    }

    /// Looks at the disk if that is due, and frees what has to be freed. All effects must have been executed.
    pub(crate) fn poll<D: Storage, S: StateMachine>(
        &mut self,
        groups: &mut GroupTable<S>,
        journal: &mut Journal<D>,
        alarms: &mut Vec<String>,
        now: LocalTime,
    ) -> Result<(), StorageError> {
        let logged = journal.storage().logged_bytes().unwrap_or(0);
        if self.look_at.is_none_or(|at| at <= now) {
            self.look_at = Some(now + LOOK_EVERY);
            journal.storage().check_presence()?;
        } else if logged < self.look_after && !self.is_saving && journal.full_until().is_none() {
            return Ok(());
        }
        let Some(space) = journal.storage().space() else {
            (self.look_after, self.stands_aside) = (u64::MAX, false);
            groups.hosted_mut().for_each(|group| group.host.spares_disk = false);
            return Ok(());
        };
        self.look_after = logged + margin(space) / 8;
        let needs = Needs::of(groups);
        let is_busy = needs.under_way.is_some() || space.is_trimming || journal.will_trim();
        let is_short = space.free < needs.ample(space);
        // Right after a snapshot the disk holds one too many, and only the trim shows how much is free.
        let is_measurable = !is_busy || needs.under_way.is_some();
        if !self.is_saving {
            if is_short && is_measurable {
                self.is_saving = true;
                journal.storage().save_space(true)?;
                alarms.extend(is_due(&mut self.said_short, now).then(|| short_of_room(space)));
            }
            return Ok(());
        }

        // A second margin ends it, so that the server does not come and go.
        let margins = if self.stands_aside { 2 } else { 1 };
        let is_tight = space.free < needs.under_way.unwrap_or(0) + margins * margin(space);
        self.stands_aside = is_tight && (needs.under_way.is_some() || self.stands_aside && is_busy);
        let spares = is_short && needs.awaits_verdict;
        groups.hosted_mut().for_each(|group| group.host.spares_disk = spares);
        if is_short {
            close_older_snapshots(groups, journal.storage());
        }
        // On a full disk every byte of log is worth freeing.
        let left = space.free.saturating_sub(needs.reserve(space));
        let growth = if journal.full_until().is_some() { 1 } else { left.max(margin(space) / 4) };
        if is_short && is_measurable && self.compacted_at.is_none_or(|at| logged >= at + growth) {
            self.compacted_at = Some(logged);
            begin_compaction(groups, journal);
        } else if !is_busy && !needs.awaits_verdict {
            alarms.extend(self.note_lacking(needs.reserve(space).saturating_sub(space.free), groups, now));
            if space.free / 2 >= needs.ample(space) {
                (self.is_saving, self.compacted_at) = (false, None);
                journal.storage().save_space(false)?;
            }
        }
        let all = groups.total_progress();
        groups.hosted_mut().for_each(|group| group.compact_if_due(all, journal, now));
        Ok(())
    }

    fn note_lacking(
        &mut self,
        lacking: u64,
        groups: &mut GroupTable<impl StateMachine>,
        now: LocalTime,
    ) -> Option<String> {
        if std::mem::replace(&mut self.lacking, lacking) > 0 && lacking == 0 {
            groups.hosted_mut().for_each(|group| group.snapshots.end_backoff());
        }
        (lacking > 0 && is_due(&mut self.said_lacking, now)).then(|| {
            format!(
                "the disk lacks {} for this server's next snapshot, and the server has freed all that it can. Make room; no \
                 restart is needed",
                megabytes(lacking)
            )
        })
    }
}

/// Whether an alarm that was last raised at `said` may be raised again, which then counts as done.
fn is_due(said: &mut Option<LocalTime>, now: LocalTime) -> bool {
    said.is_none_or(|at| now - at >= ALARM_EVERY).then(|| *said = Some(now)).is_some()
}

fn short_of_room(space: Space) -> String {
    format!(
        "only {} of the disk are free. While room is short, this server keeps one snapshot instead of two, and takes \
         snapshots more often. Give it a larger disk",
        megabytes(space.free)
    )
}

/// A snapshot that is open for a peer keeps its room after it is trimmed.
fn close_older_snapshots(groups: &mut GroupTable<impl StateMachine>, storage: &mut impl Storage) {
    for Group { sending, snapshots, .. } in groups.hosted_mut() {
        if sending.slot().zip(snapshots.latest()).is_some_and(|(sent, latest)| sent < latest.slot) {
            sending.close(storage);
        }
    }
}

fn begin_compaction<D: Storage>(groups: &mut GroupTable<impl StateMachine>, journal: &mut Journal<D>) {
    groups.hosted_mut().for_each(|group| group.must_compact = true);
    for (id, group) in groups.all_remote_mut() {
        group.tombstone().into_iter().for_each(|record| journal.append(id, record));
    }
}

/// Gives up each fetch that has just begun and that the disk has no room for, before any of it is stored. Returns the alarms.
pub(crate) fn admit_fetches<S: StateMachine>(
    groups: &mut GroupTable<S>,
    storage: &mut impl Storage,
    now: LocalTime,
) -> Vec<String> {
    let begins = |group: &Group<S>| group.fetching.announced().is_some();
    let Some(space) = groups.hosted().any(begins).then(|| storage.space()).flatten() else {
        return Vec::new();
    };
    let earlier = groups.hosted().filter(|group| group.is_receiving() && !begins(group));
    let mut free = earlier.map(Group::room_for_fetch).fold(space.free, u64::saturating_sub);
    let mut alarms = Vec::new();
    for group in groups.hosted_mut().filter(|group| begins(group)) {
        group.announced = group.fetching.announced();
        let needed = group.room_for_fetch().saturating_add(margin(space));
        if needed <= free {
            free -= group.room_for_fetch();
        } else {
            let (needs, lacks) = (megabytes(needed), megabytes(needed - free));
            let reason =
                format!("group {} needs {needs} of free disk to fetch it, and lacks {lacks}", group.id);
            alarms.push(group.fail_fetch(&reason, storage, now));
        }
    }
    alarms
}
