//! Applying: whether a state machine is given an update or a snapshot, and whether it may answer.
//!
//! *Every answer, snapshot and backup reflects a prefix of this cluster's log, with all that was acknowledged before.*
//!
//! The handler sees slots, never bytes: those of a group's log, or the numbers of the updates in the merged order. A state machine may
//! keep a *database* that outlives its server. If the server cannot vouch for that, the state machine is given no update and asked
//! nothing until a snapshot has replaced it.
//!
//! Whatever leaves a copy passes one gate, [`Trust::vouches_for`], which reads only what is stored.

use serde::{Deserialize, Serialize};

use super::copies::{Copies, Dispute, Halt};
use crate::{SessionId, Sessions, Slot};

/// What a server stores about one state machine. The default adopts a database that names no origin, as a directory of an earlier
/// release needs.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Trust {
    database: Database,
    /// The random number that the database has stored too, if it can.
    origin: Option<u64>,
    /// An origin that the database may have stored. A crash must not make that one foreign.
    offered: Option<u64>,
    /// The snapshots up to here may be of a copy that was outvoted: this server's own, or the merged order's checkpoints.
    wrong_up_to: Slot,
    /// The state machine's version, and the slot after which the database's results are of that version.
    version: u32,
    version_since: Slot,
    /// The [`Copies::inherited`] of a database or of a disputed hash, which may outlive the snapshot that says so.
    inherited: Option<u64>,
    dispute: Option<Dispute>,
}

/// Stands for whichever slot a copy has reached.
const LATEST: Slot = Slot(u64::MAX);

impl Trust {
    /// What stands in for a record that cannot be read.
    pub fn lost() -> Self {
        Self::default().discarded()
    }

    /// The gate: whether this copy's state of a slot may leave it, as an answer, a result, a snapshot, a backup or a salvage.
    #[inline]
    pub fn vouches_for(&self, slot: Slot) -> bool {
        !(Slot(1)..=self.wrong_up_to).contains(&slot)
            && self.dispute.as_ref().is_none_or(|it| slot.0 <= it.agreed)
    }

    /// The dispute that this copy is in.
    pub fn dispute(&self) -> Option<Dispute> {
        self.dispute
    }

    /// The comparison with which a start begins.
    pub fn copies(&self) -> Copies {
        Copies::resume(self.dispute, self.inherited.unwrap_or(0))
    }

    /// The operator holds this copy to be right. Its database need not name its origin any more. `snapshot` is its latest.
    #[must_use]
    pub fn kept(self, snapshot: Slot) -> Self {
        Self {
            database: if self.database == Database::Suspect { Database::Own } else { self.database },
            origin: None,
            offered: self.origin.or(self.offered),
            wrong_up_to: self.wrong_up_to.min(Slot(snapshot.0.saturating_sub(1))),
            dispute: None,
            ..self
        }
    }

    /// This copy is wrong, with its database and all of its snapshots.
    #[must_use]
    pub fn discarded(self) -> Self {
        let database = if self.database == Database::Own { Database::Suspect } else { self.database };
        Self { database, wrong_up_to: LATEST, dispute: None, ..self }
    }

    /// Why a database that has updates is neither adopted nor replaced, if it is.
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
    /// It had this slot before the cluster did.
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
    /// Gives the lower half.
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
    /// The first slot was delivered after the second.
    OutOfOrder(Slot, Slot),
}

/// How far one state machine is, and whether it can be believed.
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
    /// A slot that the cluster is known to have reached.
    chosen: Slot,
    refusal: Option<StopReason>,
    /// The origin that the database has yet to be given.
    unbound: Option<u64>,
}

/// What changes it.
impl Applier {
    /// `takes_snapshots` may be slow, and is called only for a database that is to be replaced. Without snapshots nothing could
    /// replace that database, so it is adopted.
    pub fn start(
        directory: StoredTrust,
        opened: MachineInfo,
        takes_snapshots: impl FnOnce() -> bool,
    ) -> Self {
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
            let is_upgraded = opened.applied.is_some() && trust.version != opened.version;
            if is_upgraded {
                (trust.version, trust.version_since) = (opened.version, on_disk);
            }
            if let Some(Dispute { range, hash, .. }) = &mut trust.dispute {
                hash.take_if(|_| is_upgraded || on_disk.max(directory.snapshot).0 < range.to);
            }
        } else if refusal == Some(StopReason::NotEmpty) {
            trust.database = Database::Foreign;
        }
        trust.inherited.take_if(|_| on_disk.max(directory.snapshot) == Slot::NONE);
        trust.wrong_up_to = trust.wrong_up_to.min(directory.snapshot);
        let is_snapshot_wrong = Slot::NONE < directory.snapshot && directory.snapshot == trust.wrong_up_to;
        Self {
            trust,
            on_disk: opened.applied,
            position: None,
            last_update: Slot::NONE,
            restored: Slot::NONE,
            lacks_state: trust.database != Database::Own || is_snapshot_wrong,
            chosen: directory.committed,
            refusal,
            unbound: opened.applied.and(trust.offered.or(trust.origin)),
        }
    }

    /// For the merged order, right after a start from `directory`. Any executor may have written a checkpoint before its mistake
    /// showed, so a discarded database is replaced only by a checkpoint after [the latest](Self::on_latest_checkpoint).
    #[must_use]
    pub fn with_checkpoints(mut self, directory: StoredTrust) -> Self {
        if self.lacks_state {
            self.trust.wrong_up_to = directory.trust.wrong_up_to;
        }
        self
    }

    /// At some moment since the start, this was the latest checkpoint of the merged order.
    pub fn on_latest_checkpoint(&mut self, slot: Slot) {
        if self.lacks_state && self.trust.wrong_up_to == LATEST {
            self.trust.wrong_up_to = slot;
        }
    }

    /// The database was [given its origin](Self::origin_to_store), and now names this one.
    pub fn on_origin_stored(&mut self, origin: Option<u64>) {
        self.trust.origin = self.unbound.take().filter(|&given| origin == Some(given));
        self.trust.offered.take_if(|_| self.trust.origin.is_some());
    }

    /// The next update. While the state machine [lacks a state](Self::lacks_state), the caller keeps it for later.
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

    /// The log has no further update up to this slot. Returns whether that is news.
    #[inline]
    pub fn reach(&mut self, slot: Slot) -> bool {
        let is_news = !self.lacks_state() && self.position < Some(slot);
        if is_news {
            self.position = Some(slot);
        }
        is_news
    }

    /// The caller has taken [what it was to](Self::plan_restore) from a snapshot.
    pub fn on_snapshot(&mut self, slot: Slot, last_update: Slot) {
        match self.plan_restore(slot, last_update) {
            RestorePlan::Nothing => return,
            RestorePlan::Head => {}
            RestorePlan::All => {
                (self.trust.database, self.lacks_state) = (Database::Own, false);
                self.trust.version_since = self.trust.version_since.min(slot);
                self.on_disk = self.on_disk.map(|_| Slot::NONE);
            }
        }
        (self.position, self.restored, self.last_update) = (Some(slot), slot, last_update);
    }

    /// At some moment since the start, no slot after this one was chosen. Tell it before any later update.
    pub fn on_log_end(&mut self, end: Slot) {
        self.chosen = self.chosen.max(end);
        if self.on_disk() > end && self.refusal.is_none() {
            self.trust.database = Database::Ahead(self.on_disk());
            self.refusal = Some(StopReason::Ahead(self.on_disk()));
        }
    }

    /// Takes what the comparison says now.
    pub fn on_compared(&mut self, copies: &Copies) {
        let outlives = self.on_disk.is_some() || copies.dispute().is_some();
        self.trust.inherited = Some(copies.inherited()).filter(|&slot| slot > 0 && outlives);
        self.trust.dispute = copies.dispute();
    }

    /// The comparison has halted this copy. An undecided one stays in its dispute.
    pub fn on_halt(&mut self, halt: Halt) {
        if halt == Halt::Outvoted {
            self.trust = self.trust.discarded();
        }
    }
}

/// What it allows.
impl Applier {
    /// What the server must store, before it calls the state machine, logs a value, sends a hash or stops.
    pub fn trust(&self) -> Trust {
        self.trust
    }

    /// Why the server must stop, if it must.
    pub fn refusal(&self) -> Option<StopReason> {
        self.refusal
    }

    /// The origin to give the database now. One that is adopted gets it only when it has turned out not to be ahead.
    pub fn origin_to_store(&self) -> Option<u64> {
        self.unbound.filter(|_| self.is_current() || !self.lacks_state() && self.trust.offered.is_none())
    }

    /// Whether the state machine may be given no update.
    #[inline]
    pub fn lacks_state(&self) -> bool {
        self.lacks_state || self.refusal.is_some()
    }

    /// The least slot of a snapshot that a peer is to be asked for, if one is needed. A database that is ahead of the whole cluster
    /// is thus refused, and not overwritten.
    pub fn wanted_snapshot(&self) -> Option<Slot> {
        (self.lacks_state && self.refusal.is_none())
            .then(|| self.on_disk().max(Slot(self.trust.wrong_up_to.0.saturating_add(1))))
    }

    /// Whether the database waits to be replaced, and may yet turn out to be [ahead of the cluster](Self::on_log_end).
    pub fn needs_log_end(&self) -> bool {
        self.lacks_state && self.on_disk() > self.chosen
    }

    /// Whether a start goes on from the snapshot on this server's disk. A disputed snapshot will do, since the dispute goes on too.
    pub fn resumes_from(&self, slot: Slot) -> bool {
        slot > self.trust.wrong_up_to && !self.may_be_ahead_of(slot)
    }

    /// Whether another copy's snapshot may come in. It must not replace a disputed state, which may be the only right one.
    pub fn admits(&self, slot: Slot) -> bool {
        let in_database = self.on_disk.map_or(Slot::NONE, |at_start| at_start.max(self.position()));
        let is_at_stake =
            |it: Dispute| slot.0 > it.agreed && (it.hash.is_some() || in_database.0 > it.agreed);
        !self.may_be_ahead_of(slot) && !self.trust.dispute.is_some_and(is_at_stake)
    }

    fn may_be_ahead_of(&self, slot: Slot) -> bool {
        self.needs_log_end() && self.on_disk() > slot
    }

    /// Whether the state machine is at this slot or beyond. Only then may a peer's snapshot be stored that no loader has read: if it
    /// were rejected afterwards, the program could not start again.
    pub fn has_passed(&self, slot: Slot) -> bool {
        self.position() >= slot
    }

    /// What to take from the snapshot up to `slot`.
    pub fn plan_restore(&self, slot: Slot, last_update: Slot) -> RestorePlan {
        let is_too_old = self.position >= Some(slot) || self.lacks_state && !self.resumes_from(slot);
        if self.refusal.is_some() || is_too_old {
            RestorePlan::Nothing
        } else if !self.lacks_state && self.on_disk() > Slot::NONE && self.on_disk() >= last_update {
            RestorePlan::Head
        } else {
            RestorePlan::All
        }
    }

    /// Whether a group's running hash goes on from that of a snapshot, whose state up to `inherited` is a peer's. If not, the hash is
    /// void: a disputed database that keeps its state would pass off the peer's results as its own.
    pub fn adopts_hash(&self, plan: RestorePlan, slot: Slot, inherited: u64) -> bool {
        plan == RestorePlan::All || inherited < slot.0 || self.trust.vouches_for(slot)
    }

    /// Whether the state is that of [`Self::position`]. A database that is ahead of it may yet turn out to be another cluster's.
    #[inline]
    pub fn is_current(&self) -> bool {
        !self.lacks_state() && self.position() >= self.on_disk()
    }

    /// Whether this copy answers nothing, however far it applies the log.
    #[inline]
    pub fn is_in_doubt(&self) -> bool {
        self.lacks_state() || !self.trust.vouches_for(LATEST)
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

    /// The same in the merged order, where all rounds below `round` must be `executed`.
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

    /// The slot up to which the log is done.
    #[inline]
    pub fn position(&self) -> Slot {
        self.position.unwrap_or(Slot::NONE)
    }

    /// Whether it knows with which state the log begins.
    pub fn has_position(&self) -> bool {
        self.position.is_some()
    }

    /// The last update that is recalled, and not applied.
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

/// How far a stream of the merged order may be trimmed: up to the checkpoint of one tick ago, so that an executor which lags a
/// little need not restore the whole state.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug)]
pub struct Trim([u64; 2]);

impl Trim {
    /// The latest whole checkpoint covers the stream up to this offset.
    pub fn on_tick(&mut self, covered: u64) {
        self.0 = [covered, self.0[0]];
    }

    /// The offset before which no executor needs the stream.
    pub fn offset(self) -> u64 {
        self.0[1]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ServerId;
    use crate::integrity::copies::{Claim, Range};

    #[test]
    fn no_snapshot_of_a_peer_replaces_a_disputed_state() {
        let mut applier = Applier::start(StoredTrust::default(), MachineInfo::default(), || true);
        let mut copies = Copies::default();
        copies.set_others([1, 2].map(ServerId).into_iter().collect());
        for (peer, hash, admits) in [(1, 6, false), (2, 7, true)] {
            let claims = [(ServerId(peer), Claim { hash, inherited: 0 })].into();
            copies.compare(Range { from: 0, to: 64 }, 7, &claims);
            applier.on_compared(&copies);
            assert_eq!(applier.admits(Slot(100)), admits);
        }
    }

    #[test]
    fn a_discarded_database_is_replaced_by_no_checkpoint_from_before_its_start() {
        let replacing = |trust, latest: Option<u64>| {
            let opened = MachineInfo { applied: Some(Slot(9)), ..MachineInfo::default() };
            let directory =
                StoredTrust { trust, is_new: true, made_by: MadeBy::Recover, ..StoredTrust::default() };
            let mut applier = Applier::start(directory, opened, || true).with_checkpoints(directory);
            latest.into_iter().for_each(|slot| applier.on_latest_checkpoint(Slot(slot)));
            [12, 13].map(|slot| applier.plan_restore(Slot(slot), Slot(slot)) == RestorePlan::All)
        };
        assert_eq!(replacing(Trust::default().discarded(), None), [false, false]);
        assert_eq!(replacing(Trust::default().discarded(), Some(12)), [false, true]);
        assert_eq!(
            replacing(Trust::default(), Some(12)),
            [true, true],
            "it is only older than its directory"
        );
    }
}
