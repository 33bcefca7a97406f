//! Applying: whether a state machine is given an update or a snapshot, and whether it may answer.
//!
//! *Every answer, snapshot and backup reflects a prefix of this cluster's log, with all that was acknowledged before.*
//!
//! The handler sees no bytes, and its slots are the [numbers](crate::Replica::number) of a group's updates, or those of the merged order. A state
//! machine may keep a *database* that outlives its server. If the server cannot vouch for that, the state machine is given no update and asked
//! nothing until a snapshot has replaced it.
//! The [audit](super::audit) says whether its results are right.

use serde::{Deserialize, Serialize};

use super::audit::{Audit, Entry, Outvoted, Seat};
use super::handover::Doubt;
use crate::{ServerId, ServerSet, SessionId, Sessions, Slot};

/// What a server stores about one state machine. The default adopts a database that names no origin, as a directory of an earlier
/// release needs.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Trust {
    database: Database,
    /// The random number that the database has stored too, if it can.
    origin: Option<u64>,
    /// An origin that was offered to the database, which may have stored it. A crash must not make that origin look foreign.
    offered: Option<u64>,
    /// The snapshots up to here are of a copy that was outvoted later. Its mistake may have been in its state before any result showed it.
    wrong_up_to: Slot,
    /// The state machine's version, and the slot after which the database's results are of that version.
    version: u32,
    version_since: Slot,
    /// The database has itself passed the verdicts up to here. A directory of 0.1.7 does not say.
    audited_up_to: Option<Slot>,
    /// This copy was overruled about this slot, and needs a snapshot that covers it. The log would not give the results of another version
    /// or of the copy that the operator trusts, and a database that lost its results later would be held to its wrong report.
    overruled_at: Option<Slot>,
    /// No verdict up to here outvotes this copy: the operator trusts it, or a snapshot has replaced the state that was overruled.
    trusted_up_to: Option<Slot>,
    /// The split that this copy has last seen, until it has seen the verdict.
    split: Option<Doubt>,
    dispute: Option<Dispute>,
}

/// A dispute between copies, as 0.1.6 and 0.1.7 stored it. No verdict covers it, so only the operator ends it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Dispute {
    with: ServerSet,
    agreed: Slot,
    hash: Option<u64>,
    range: DisputedRange,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct DisputedRange {
    to: Slot,
    from: Slot,
}

/// Stands for whichever slot a copy has reached.
const LATEST: Slot = Slot(u64::MAX);

impl Trust {
    /// What stands in for a record that cannot be read.
    pub fn lost() -> Self {
        Self::default().discarded()
    }

    /// Whether this copy's snapshot of a slot may go to a peer, or into a salvage.
    pub fn vouches_for(&self, slot: Slot) -> bool {
        !(Slot(1)..=self.wrong_up_to).contains(&slot) && self.dispute.is_none_or(|it| slot <= it.agreed)
    }

    /// The copies whose results differ, as long as nobody knows which is right.
    pub fn dispute(&self) -> Option<Doubt> {
        self.dispute.map(|it| Doubt { disputers: it.with, slot: it.range.to }).or(self.split)
    }

    /// The record after the operator has declared this copy right. Its database need not name its origin. `snapshot` is the latest one.
    #[must_use]
    pub fn kept(self, snapshot: Slot) -> Self {
        Self {
            database: if self.database == Database::Suspect { Database::Own } else { self.database },
            origin: None,
            offered: self.origin.or(self.offered),
            wrong_up_to: self.wrong_up_to.min(Slot(snapshot.0.saturating_sub(1))),
            audited_up_to: None,
            overruled_at: None,
            trusted_up_to: Some(LATEST),
            dispute: None,
            ..self
        }
    }

    /// The record after this copy has been found wrong, with its database and all of its snapshots.
    #[must_use]
    pub fn discarded(self) -> Self {
        let database = if self.database == Database::Own { Database::Suspect } else { self.database };
        let overruled_at = self.dispute().map(|it| it.slot).or(self.overruled_at);
        Self {
            database,
            overruled_at,
            wrong_up_to: LATEST,
            trusted_up_to: None,
            split: None,
            dispute: None,
            ..self
        }
    }

    /// Why the server must stop, if a database that has updates can be neither adopted nor replaced.
    fn refusal(&self, directory: StoredTrust, on_disk: Slot, named: Option<u64>) -> Option<StopReason> {
        let may_replace = |origin: u64| match directory.made_by {
            MadeBy::Init => false,
            MadeBy::Recover => origin >> u32::BITS == u64::from(directory.owner),
            MadeBy::Restore => true,
        };
        // The start that finds an empty database offers an origin. Before that, no update can have come from this directory.
        let is_unused = self.offered.is_none() && directory.made_by == MadeBy::Init;
        let awaits_empty = if directory.is_new { is_unused } else { self.database == Database::Foreign };
        match (self.origin, named) {
            _ if self.database == Database::Ahead(on_disk) => Some(StopReason::Ahead(on_disk)),
            (Some(_), None) => Some(StopReason::NoOrigin),
            (None, None) if awaits_empty => Some(StopReason::NotEmpty),
            _ if named == self.origin || named == self.offered => None,
            (None, Some(origin)) if directory.is_new && may_replace(origin) => None,
            _ => Some(StopReason::OtherOrigin),
        }
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Database {
    #[default]
    Own,
    /// It is older than the data directory, or was outvoted.
    Suspect,
    /// The database had this slot before the cluster did.
    Ahead(Slot),
    /// It had updates before its server first ran. That stays known if the server has logged a value before it stops.
    Foreign,
}

/// How a data directory came to be.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug)]
pub enum MadeBy {
    /// Its server was new, so its first database must be empty.
    #[default]
    Init,
    /// It stands in for a lost one, whose database may be left.
    Recover,
    /// It began with a backup, which is to replace the old cluster's database.
    Restore,
}

/// What a data directory says at a start.
#[derive(Clone, Copy, Default, Debug)]
pub struct StoredTrust {
    /// The latest [`Applier::trust`].
    pub trust: Trust,
    /// Whether its server has yet to log any value.
    pub is_new: bool,
    /// The slot of the server's own snapshot, from which the log goes on.
    pub snapshot: Slot,
    /// The slot up to which its log is known to be chosen.
    pub committed: Slot,
    /// This matters only while the directory is new.
    pub made_by: MadeBy,
    /// A hash of the ids of the cluster, the server and the group: the upper half of a new origin.
    pub owner: u32,
    /// A random number, for the lower half of a new origin.
    pub random: u64,
}

/// What a state machine says at a start. It is never asked again.
#[derive(Clone, Copy, Default, Debug)]
pub struct MachineInfo {
    /// Its database's last update; none if it has no database.
    pub applied: Option<Slot>,
    /// The origin that it has stored.
    pub origin: Option<u64>,
    /// The version of its results.
    pub version: u32,
}

/// What to do with an update.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Step {
    /// Give it to the state machine.
    Apply,
    /// The database has it, and may know its result.
    Recall {
        /// Whether the running version made that result.
        is_comparable: bool,
    },
    /// Nothing: a snapshot stands for it, or the server is about to stop.
    Skip,
}

/// What to take from a snapshot.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RestorePlan {
    /// The state too.
    All,
    /// Only its position, results and hash. The database has all of its updates.
    Head,
    /// Nothing: the state machine has passed it, it may be wrong, or the database may be ahead of the cluster.
    Nothing,
}

/// What to tell a client whose update is applied.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Answer {
    /// The result that is kept for its session.
    Kept,
    /// That the outcome is unknown.
    Unknown,
    /// Nothing yet.
    Wait,
}

/// Why the server must stop.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum StopReason {
    /// The database had this slot before the cluster did.
    Ahead(Slot),
    /// The database names another origin.
    OtherOrigin,
    /// The database names no origin, though this server's database has stored one.
    NoOrigin,
    /// The database has updates, though its server is new.
    NotEmpty,
    /// The update in the first slot was delivered when the log had already reached the second.
    OutOfOrder(Slot, Slot),
}

/// How far one state machine has got, and whether it can be trusted.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Applier {
    trust: Trust,
    /// The last update that the database had at the start, until a snapshot replaces it; none without a database.
    on_disk: Option<Slot>,
    /// None until the log has been seen to begin: a restored cluster does not begin with the empty state.
    position: Option<Slot>,
    last_update: Slot,
    restored: Slot,
    lacks_state: bool,
    /// A slot that the cluster is known to have reached, and whether the log ended there at some moment since the start.
    chosen: Slot,
    knows_end: bool,
    refusal: Option<StopReason>,
    /// The origin that the database has yet to be given.
    unbound: Option<u64>,
}

/// The inputs.
impl Applier {
    /// `takes_snapshots` may be slow, and is called only for a state that is to be replaced. Without snapshots nothing could
    /// replace that state, so it is adopted.
    pub fn start(directory: StoredTrust, opened: MachineInfo, takes_snapshots: impl Fn() -> bool) -> Self {
        let (mut trust, on_disk) = (directory.trust, opened.applied.unwrap_or(Slot::NONE));
        let refusal = trust.refusal(directory, on_disk, opened.origin).filter(|_| on_disk > Slot::NONE);
        let is_older = directory.is_new && (trust.origin.is_none() || directory.made_by == MadeBy::Recover);
        if refusal.is_none() {
            trust.database = match trust.database {
                _ if on_disk == Slot::NONE => Database::Own,
                // A disputed database may be the only right one.
                _ if trust.dispute.is_some() => Database::Own,
                Database::Suspect | Database::Ahead(_) => Database::Suspect,
                _ if is_older && takes_snapshots() => Database::Suspect,
                _ => Database::Own,
            };
            if opened.applied.is_some() && trust.origin.is_none() {
                trust
                    .offered
                    .get_or_insert(u64::from(directory.owner) << u32::BITS | directory.random >> u32::BITS);
                trust.origin = opened.origin.filter(|_| on_disk > Slot::NONE);
            }
            if opened.applied.is_some() && trust.version != opened.version {
                (trust.version, trust.version_since) = (opened.version, on_disk);
            }
            trust.audited_up_to = opened.applied.map(|it| trust.audited_up_to.unwrap_or(it).min(it));
        } else if refusal == Some(StopReason::NotEmpty) {
            trust.database = Database::Foreign;
        }
        trust.overruled_at.take_if(|_| !takes_snapshots());
        trust.wrong_up_to = trust.wrong_up_to.min(directory.snapshot);
        let is_snapshot_wrong = Slot::NONE < directory.snapshot && directory.snapshot == trust.wrong_up_to;
        Self {
            trust,
            on_disk: opened.applied,
            position: None,
            last_update: Slot::NONE,
            restored: Slot::NONE,
            lacks_state: trust.database != Database::Own || is_snapshot_wrong || trust.overruled_at.is_some(),
            chosen: directory.committed,
            knows_end: false,
            refusal,
            unbound: opened.applied.and(trust.offered.or(trust.origin)),
        }
    }

    /// Notes the origin that the database names after it was [given one](Self::origin_to_store).
    pub fn on_origin_stored(&mut self, origin: Option<u64>) {
        self.trust.origin = self.unbound.take().filter(|&given| origin == Some(given));
        self.trust.offered.take_if(|_| self.trust.origin.is_some());
    }

    /// Decides what to do with the next update. While the state machine [lacks a state](Self::lacks_state), the caller keeps the update.
    #[inline]
    pub fn on_update(&mut self, slot: Slot) -> Step {
        if slot <= self.restored || self.lacks_state() {
            return Step::Skip;
        }
        if !self.reach(slot) {
            self.refusal = Some(StopReason::OutOfOrder(slot, self.position()));
            return Step::Skip;
        }
        self.last_update = slot;
        if Some(slot) > self.on_disk {
            Step::Apply
        } else {
            Step::Recall { is_comparable: slot > self.trust.version_since }
        }
    }

    /// Notes that the log has no further update up to this slot. Returns whether the position has advanced.
    #[inline]
    pub fn reach(&mut self, slot: Slot) -> bool {
        let is_news = !self.lacks_state() && self.position < Some(slot);
        if is_news {
            self.position = Some(slot);
        }
        is_news
    }

    /// Notes that the caller has restored from a snapshot [as planned](Self::plan_restore). If the plan was to take nothing although the
    /// state machine lacks the snapshot's slots, the state machine needs another snapshot.
    pub fn on_snapshot(&mut self, slot: Slot, last_update: Slot) {
        match self.plan_restore(slot, last_update) {
            RestorePlan::Nothing => return self.lacks_state |= !self.has_passed(slot),
            RestorePlan::Head => {}
            RestorePlan::All => {
                (self.trust.database, self.lacks_state) = (Database::Own, false);
                // The merged order may keep the lost round after its shared snapshot, so a later start may pass that verdict again.
                self.trust.trusted_up_to = self.trust.trusted_up_to.max(self.trust.overruled_at.take());
                self.trust.version_since = self.trust.version_since.min(slot);
                self.trust.audited_up_to = self.on_disk.map(|_| slot);
                self.on_disk = self.on_disk.map(|_| Slot::NONE);
            }
        }
        self.trust.split.take_if(|it| it.slot <= slot);
        (self.position, self.restored, self.last_update) = (Some(slot), slot, last_update);
    }

    /// The merged order is trimmed up to a shared snapshot with this copy's last update. Entries of the audit have no slot there, so this copy
    /// may have missed the verdict on its results, and then needs the shared snapshot's state.
    pub fn on_trimmed(&mut self, audit: &Audit, shared_snapshot: Slot) {
        if self.position == Some(shared_snapshot) && !audit.confirms(shared_snapshot) {
            (self.position, self.lacks_state) = (None, true);
        }
    }

    /// A peer has committed this slot, so the log cannot end before it. Only a leader can say where the log does end, and the election
    /// may need this server to take a snapshot that is older than its database.
    pub fn on_chosen(&mut self, slot: Slot) {
        self.chosen = self.chosen.max(slot);
    }

    /// Notes that, at some moment since the start, no slot after `end` was chosen. Call this before any later update.
    pub fn on_log_end(&mut self, end: Slot) {
        (self.chosen, self.knows_end) = (self.chosen.max(end), true);
        if self.on_disk() > end && self.refusal.is_none() {
            self.trust.database = Database::Ahead(self.on_disk());
            self.refusal = Some(StopReason::Ahead(self.on_disk()));
        }
    }

    /// Gives the audit its next entry. The server must stop if that outvotes this copy.
    pub fn on_entry(&mut self, audit: &mut Audit, me: ServerId, entry: Entry) -> Option<Outvoted> {
        let is_trusted = self.trust.trusted_up_to > Some(audit.settled());
        let outvoted = audit.on_entry(me, entry).filter(|_| !is_trusted);
        self.trust.split.take_if(|it| audit.confirms(it.slot));
        self.trust.split =
            self.trust.split.or(audit.split().map(|(disputers, slot)| Doubt { disputers, slot }));
        if let Some(Outvoted { point, own, verdict, .. }) = outvoted {
            (self.trust, self.lacks_state) = (self.trust.discarded(), true);
            let needs_snapshot = self.on_disk.is_some() || own.version != verdict.version;
            self.trust.overruled_at = self.trust.overruled_at.or(needs_snapshot.then_some(point));
        }
        outvoted
    }

    /// Notes a frozen state. If it is the [awaited snapshot](Self::awaits_snapshot), the operator's trust ends at `last_update`.
    pub fn on_frozen(&mut self, last_update: Slot) {
        if self.awaits_snapshot() {
            self.trust.trusted_up_to = Some(last_update);
        }
    }

    /// Notes that the audit has confirmed this copy's state at a slot. Call this before a snapshot of that state is stored.
    pub fn on_confirmed(&mut self, slot: Slot) {
        self.trust.audited_up_to = self.trust.audited_up_to.map(|it| it.max(slot));
    }
}

/// The decisions.
impl Applier {
    /// What the server must store, before it calls the state machine, logs a value, writes a snapshot or stops.
    pub fn trust(&self) -> Trust {
        self.trust
    }

    /// Why the server must stop, if it must.
    pub fn refusal(&self) -> Option<StopReason> {
        self.refusal
    }

    /// The origin to give the database now. An adopted database gets it only once it is known not to be ahead of the cluster.
    pub fn origin_to_store(&self) -> Option<u64> {
        self.unbound.filter(|_| self.is_current() || !self.lacks_state() && self.trust.offered.is_none())
    }

    /// Whether the state machine may be given no update.
    #[inline]
    pub fn lacks_state(&self) -> bool {
        self.lacks_state || self.refusal.is_some()
    }

    /// The least slot of a snapshot that a peer is to be asked for, if one is needed.
    pub fn wanted_snapshot(&self) -> Option<Slot> {
        let least = self.least_snapshot();
        (self.lacks_state && self.refusal.is_none())
            .then(|| if self.needs_log_end() { least.max(self.on_disk()) } else { least })
    }

    fn least_snapshot(&self) -> Slot {
        Slot(self.trust.wrong_up_to.0.saturating_add(1)).max(self.trust.overruled_at.unwrap_or_default())
    }

    /// Whether the database may yet turn out to be [ahead of the cluster](Self::on_log_end).
    pub fn needs_log_end(&self) -> bool {
        self.on_disk() > self.chosen.max(self.position())
    }

    /// Whether the operator has trusted this copy, and it is time for the snapshot from which the others are rebuilt.
    pub fn awaits_snapshot(&self) -> bool {
        self.has_open_word() && self.knows_end && self.position() >= self.chosen
    }

    /// Whether the operator has trusted this copy, and that still holds for every new update.
    pub fn has_open_word(&self) -> bool {
        self.trust.trusted_up_to == Some(LATEST)
    }

    /// This copy's place in the audit.
    pub fn seat(&self, me: ServerId, among: ServerSet) -> Seat {
        Seat { me, among, trusted_up_to: self.trust.trusted_up_to.unwrap_or_default() }
    }

    /// Whether another copy's snapshot may come in. A database that is ahead of the whole cluster is to be refused, and not overwritten.
    pub fn admits(&self, slot: Slot) -> bool {
        !self.may_be_ahead_of(slot) && self.trust.dispute.is_none() && self.trust.overruled_at <= Some(slot)
    }

    fn may_be_ahead_of(&self, slot: Slot) -> bool {
        self.needs_log_end() && self.on_disk() > slot
    }

    /// Whether the state machine is at this slot or beyond. Only then may a peer's snapshot be stored that no loader has read: if it
    /// were rejected afterwards, the program could not start again.
    pub fn has_passed(&self, slot: Slot) -> bool {
        self.position() >= slot
    }

    /// What to take from the snapshot up to `slot`. A database that skipped to the head would skip the verdicts on its results.
    pub fn plan_restore(&self, slot: Slot, last_update: Slot) -> RestorePlan {
        let is_too_old = self.position >= Some(slot) || self.lacks_state && slot < self.least_snapshot();
        let in_database = self.on_disk().min(self.trust.audited_up_to.unwrap_or_default());
        if self.refusal.is_some() || is_too_old {
            RestorePlan::Nothing
        } else if !self.lacks_state && self.on_disk() > Slot::NONE && in_database >= last_update {
            RestorePlan::Head
        } else if self.may_be_ahead_of(slot) {
            RestorePlan::Nothing
        } else {
            RestorePlan::All
        }
    }

    /// Whether the state is that of [`Self::position`]. A database that is ahead of it may yet turn out to be another cluster's.
    #[inline]
    pub fn is_current(&self) -> bool {
        !self.lacks_state() && self.position() >= self.on_disk()
    }

    /// Whether this copy answers nothing, although others may.
    #[inline]
    pub fn is_unfit(&self) -> bool {
        self.lacks_state() || self.trust.dispute.is_some()
    }

    /// Whether no copy answers, and no update is to be accepted.
    #[inline]
    pub fn is_split(&self) -> bool {
        self.trust.split.is_some()
    }

    /// Whether this copy answers nothing, because it is unfit or the audit is split.
    #[inline]
    pub fn is_in_doubt(&self) -> bool {
        self.is_unfit() || self.is_split()
    }

    /// Whether anything that rests on the present state may leave this copy.
    #[inline]
    pub fn is_trusted(&self) -> bool {
        self.is_current() && !self.is_in_doubt()
    }

    /// Whether a read that must reflect the slot `index` may be served. A backup is such a read.
    #[inline]
    pub fn may_read(&self, index: Slot) -> bool {
        self.is_trusted() && self.position >= Some(index)
    }

    /// Whether a read may be served in the merged order, where all rounds below `round` must be `executed`.
    ///
    /// That is linearizable if `round` is the first group's next turn, by a linearizable read. No executor can have passed that turn,
    /// and the first group begins each round. So whatever was answered before is in an earlier round.
    pub fn may_read_round(&self, round: u64, executed: u64) -> bool {
        self.may_read(Slot::NONE) && executed >= round
    }

    /// Whether the state may be stored as the snapshot or backup of this slot.
    pub fn may_freeze(&self, slot: Slot) -> bool {
        self.may_read(slot) && self.position() == slot
    }

    /// What to tell the client of the update in `slot`, if its session's latest result is that of the slot `kept`.
    #[inline]
    pub fn answer(&self, slot: Option<Slot>, kept: Option<Slot>) -> Answer {
        match slot {
            _ if !self.is_trusted() => Answer::Wait,
            Some(_) if slot == kept => Answer::Kept,
            _ => Answer::Unknown,
        }
    }

    /// The slot up to which the log has been processed.
    #[inline]
    pub fn position(&self) -> Slot {
        self.position.unwrap_or(Slot::NONE)
    }

    /// Whether the state with which the log begins is known.
    pub fn has_position(&self) -> bool {
        self.position.is_some()
    }

    /// The last update that the database had at the start. Updates up to it are recalled, and not applied.
    #[inline]
    pub fn on_disk(&self) -> Slot {
        self.on_disk.unwrap_or(Slot::NONE)
    }

    /// What a snapshot says of its last update, so that a database which has that need not be replaced.
    pub fn last_update(&self) -> Option<Slot> {
        self.on_disk.map(|_| self.last_update)
    }
}

/// The slot of a client's update, as long as that is the latest of its session.
pub fn slot_of(sessions: &Sessions, session: SessionId, sequence: u64) -> Option<Slot> {
    sessions.slot_of(session, sequence)
}

/// How far a stream of the merged order may be trimmed: up to the shared snapshot of one tick ago, so that an executor which lags a
/// little need not restore the whole state.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug)]
pub struct Trim([u64; 2]);

impl Trim {
    /// The latest whole shared snapshot covers the stream up to this offset.
    pub fn on_tick(&mut self, covered: u64) {
        self.0 = [covered, self.0[0]];
    }

    /// The offset before which no executor needs the stream.
    pub fn offset(self) -> u64 {
        self.0[1]
    }
}
