//! Applying: whether a state machine is given an update or a snapshot, and whether it may answer.
//!
//! *Every answer, snapshot and backup reflects a prefix of this cluster's log, with all that was acknowledged before.*
//!
//! The handler sees slots, never bytes: those of a group's log, or the numbers of the updates in the merged order. A state machine may
//! keep a *database* that outlives its server. If the server cannot vouch for that, the state machine is given no update and asked
//! nothing until a snapshot has replaced it.

use serde::{Deserialize, Serialize};

use crate::{SessionId, Sessions, Slot};

/// What a server stores about one state machine. The default adopts whatever is there, as a directory of an earlier release needs.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Trust {
    database: Database,
    /// The random number that the database has stored too, if it can.
    origin: Option<u64>,
    /// This server's snapshots up to here are of a copy that was outvoted.
    wrong_up_to: Slot,
    /// The state machine's version, and the slot after which the database's results are of that version.
    version: u32,
    version_since: Slot,
}

impl Trust {
    /// What stands in for a record that cannot be read.
    pub fn lost() -> Self {
        Self { database: Database::Suspect, ..Self::default() }
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Database {
    #[default]
    Own,
    /// It is older than the data directory, or its results have differed from another copy's.
    Suspect,
    /// It had this slot before the cluster did.
    Ahead(Slot),
}

/// What a data directory says at a start.
#[derive(Clone, Copy, Default, Debug)]
pub struct Directory {
    /// The latest [`Applier::trust`].
    pub trust: Trust,
    /// Whether its server has yet to log any value.
    pub is_new: bool,
    /// The slot of the server's own snapshot, from which the log goes on.
    pub snapshot: Slot,
    /// Becomes the origin, if there is none yet.
    pub random: u64,
}

/// What a state machine says at a start. It is never asked again.
#[derive(Clone, Copy, Default, Debug)]
pub struct Opened {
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
pub enum Take {
    /// The state too.
    All,
    /// Only its position, results and hash. The database has all of its updates.
    Head,
    /// Nothing: the state machine has passed it.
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
pub enum Refusal {
    /// The database had this slot before the cluster did.
    Ahead(Slot),
    /// The database names another origin.
    OtherOrigin,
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
    is_disputed: bool,
    refusal: Option<Refusal>,
    /// The origin that the database has yet to be given.
    unbound: Option<u64>,
}

/// What changes it.
impl Applier {
    /// `takes_snapshots` may be slow, and is called only for a database that is older than its directory. Without snapshots nothing
    /// could replace that, so it is adopted.
    pub fn start(directory: Directory, opened: Opened, takes_snapshots: impl FnOnce() -> bool) -> Self {
        let (mut trust, on_disk) = (directory.trust, opened.applied.unwrap_or(Slot::NONE));
        let mut refusal = None;
        match (trust.database, trust.origin, opened.origin) {
            _ if on_disk == Slot::NONE => trust.database = Database::Own,
            (Database::Ahead(slot), ..) if slot == on_disk => refusal = Some(Refusal::Ahead(slot)),
            (_, Some(ours), Some(its)) if ours != its => refusal = Some(Refusal::OtherOrigin),
            (Database::Own, Some(_), Some(_)) => {}
            (Database::Own, None, _) if !directory.is_new || !takes_snapshots() => {}
            _ => trust.database = Database::Suspect,
        }
        if opened.applied.is_some() && refusal.is_none() && trust.version != opened.version {
            (trust.version, trust.version_since) = (opened.version, on_disk);
        }
        if directory.snapshot == Slot::NONE {
            trust.wrong_up_to = Slot::NONE;
        }
        let is_snapshot_wrong = Slot::NONE < directory.snapshot && directory.snapshot <= trust.wrong_up_to;
        Self {
            trust,
            on_disk: opened.applied,
            position: None,
            last_update: Slot::NONE,
            restored: Slot::NONE,
            lacks_state: trust.database != Database::Own || is_snapshot_wrong,
            is_disputed: false,
            refusal,
            unbound: opened.applied.map(|_| trust.origin.unwrap_or(directory.random)),
        }
    }

    /// The database was [given its origin](Self::origin_to_store), and now names this one.
    pub fn on_origin_stored(&mut self, origin: Option<u64>) {
        self.trust.origin = self.unbound.take().filter(|&given| origin == Some(given));
    }

    /// The next update. While the state machine [lacks a state](Self::lacks_state), the caller keeps it for later.
    #[inline]
    pub fn on_update(&mut self, slot: Slot) -> Step {
        if slot <= self.restored || self.lacks_state() {
            return Step::Skip;
        }
        if !self.reach(slot) {
            self.refusal = Some(Refusal::OutOfOrder(slot, self.position()));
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

    /// The caller has taken [what it was to](Self::take) from a snapshot.
    pub fn on_snapshot(&mut self, slot: Slot, last_update: Slot) {
        match self.take(slot, last_update) {
            Take::Nothing => return,
            Take::Head => {}
            Take::All => {
                (self.trust.database, self.lacks_state) = (Database::Own, false);
                self.trust.version_since = self.trust.version_since.min(slot);
                self.on_disk = self.on_disk.map(|_| Slot::NONE);
            }
        }
        (self.position, self.restored, self.last_update) = (Some(slot), slot, last_update);
    }

    /// At some moment since the start, no slot after this one was chosen. Tell it before any later update.
    pub fn on_log_end(&mut self, end: Slot) {
        if self.on_disk() > end && self.refusal.is_none() {
            self.trust.database = Database::Ahead(self.on_disk());
            self.refusal = Some(Refusal::Ahead(self.on_disk()));
        }
    }

    /// Whether [another copy differs](super::copies::Copies::disputers), and nobody can tell yet which is right.
    pub fn set_disputed(&mut self, is_disputed: bool) {
        self.is_disputed = is_disputed;
    }

    /// The comparison has halted this copy.
    pub fn on_halt(&mut self, halt: super::copies::Halt) {
        self.is_disputed = true;
        if halt == super::copies::Halt::Outvoted {
            self.trust.wrong_up_to = self.position();
        }
    }
}

/// What it allows.
impl Applier {
    /// What the server must store, before it logs a value or stops.
    pub fn trust(&self) -> Trust {
        // A database cannot always repeat its results, so a restart would end the dispute in its favour.
        if self.is_disputed && self.on_disk.is_some() && self.trust.database == Database::Own {
            return Trust { database: Database::Suspect, ..self.trust };
        }
        self.trust
    }

    /// Why the server must stop, if it must.
    pub fn refusal(&self) -> Option<Refusal> {
        self.refusal
    }

    /// The origin to give the database now. One that is adopted gets it only when it has turned out not to be ahead.
    pub fn origin_to_store(&self) -> Option<u64> {
        self.unbound.filter(|_| self.is_current() || !self.lacks_state() && self.trust.origin.is_some())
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
            .then(|| self.on_disk().max(self.trust.wrong_up_to.next()))
    }

    /// Whether a snapshot on this server's disk may be restored, or sent to a peer.
    pub fn trusts_own_snapshot(&self, slot: Slot) -> bool {
        slot > self.trust.wrong_up_to
    }

    /// Whether the state machine is at this slot or beyond. Only then may a peer's snapshot be stored that no loader has read: if it
    /// were rejected afterwards, the program could not start again.
    pub fn has_passed(&self, slot: Slot) -> bool {
        self.position() >= slot
    }

    /// What to take from the snapshot up to `slot`.
    pub fn take(&self, slot: Slot, last_update: Slot) -> Take {
        if self.refusal.is_some() || self.position >= Some(slot) {
            Take::Nothing
        } else if !self.lacks_state && self.on_disk() > Slot::NONE && self.on_disk() >= last_update {
            Take::Head
        } else {
            Take::All
        }
    }

    /// Whether the state is that of [`Self::position`]. A database that is ahead of it may yet turn out to be another cluster's.
    #[inline]
    pub fn is_current(&self) -> bool {
        !self.lacks_state() && self.position() >= self.on_disk()
    }

    /// Whether a read that must reflect the slot `index` may be served. A backup is such a read.
    #[inline]
    pub fn may_read(&self, index: Slot) -> bool {
        self.is_current() && !self.is_disputed && self.position >= Some(index)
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
            _ if !self.is_current() => Answer::Wait,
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
