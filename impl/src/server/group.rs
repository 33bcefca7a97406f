//! One Paxos group at a server: its replica, its timers, its state machine, and its snapshots.

use spec::{Durable, Epoch, LocalTime, Record, Slot, Snapshot, Span};

use super::journal::Journal;
use super::snapshot_fetch::{Fetch, Sending};
use super::snapshots::{INTERVALS_PUT_OFF_MAX, Origin, Progress, SnapshotPolicy};
use crate::clock::millis;
use crate::handlers::Replica;
use crate::host::Host;
use crate::state_machine::StateMachine;
use crate::storage::Storage;
use crate::storage::checkpoint::checkpoint;
use crate::storage::snapshot::Content;
use crate::timers::Timers;

/// How long a server must have been back before it leads again what is its own: one that comes and goes is no leader.
const HOME_AFTER: Span = millis(5_000);

/// The parts of a group. Each keeps its own.
#[derive(Debug)]
pub(super) struct Group<S> {
    pub(super) id: u16,
    pub(super) replica: Replica,
    /// The latest time that its handlers were given.
    pub(super) now: LocalTime,
    pub(super) timers: Timers,
    pub(super) host: Host<S>,
    pub(super) snapshots: Progress,
    /// The snapshot that others are fetching from here.
    pub(super) sending: Sending,
    /// The snapshot that is fetched from another server.
    pub(super) fetching: Fetch,
    /// The epoch whose members are known to the rest of the server.
    known_epoch: Option<Slot>,
    /// The epoch for which this server has asked for a slot.
    asked_slot: Option<Slot>,
    /// Since when this server leads in the place of another one that is ready to.
    leads_for_another: Option<LocalTime>,
}

impl<S: StateMachine> Group<S> {
    pub(super) fn new(id: u16, replica: Replica, host: Host<S>, now: LocalTime) -> Self {
        let snapshots = Progress::since(replica.history().base());
        let (timers, sending, fetching) = (Timers::default(), Sending::default(), Fetch::default());
        Self {
            id,
            replica,
            now,
            timers,
            host,
            snapshots,
            sending,
            fetching,
            known_epoch: None,
            asked_slot: None,
            leads_for_another: None,
        }
    }

    /// Its epoch, if that has begun since this was last asked.
    pub(super) fn new_epoch(&mut self) -> Option<&Epoch> {
        let epoch = self.replica.epoch();
        (self.known_epoch.replace(epoch.name) != Some(epoch.name)).then_some(epoch)
    }

    /// When there is something to do even if nothing arrives.
    pub(super) fn next(&self) -> Option<LocalTime> {
        let next = [self.timers.next(), self.host.next(), self.sending.next(), self.fetching.next()];
        next.into_iter().flatten().min()
    }

    /// Whether nothing was committed yet in an epoch that a change has brought. Whoever was removed by it is needed until something
    /// is, and clients may not come for long: a session that nobody uses will do. Asked of a leader; says so once.
    pub(super) fn needs_a_slot(&mut self) -> bool {
        let (name, committed) = (self.replica.epoch().name, self.replica.history().committed());
        let is_new = name > Slot::NONE && committed == name;
        is_new && self.asked_slot.replace(name) != Some(name)
    }

    /// Whether it is time to give the lead back to the server whose it is. `is_ready`: that one is another, and could.
    pub(super) fn may_go_home(&mut self, is_ready: bool, now: LocalTime) -> bool {
        let since = is_ready.then(|| *self.leads_for_another.get_or_insert(now));
        self.leads_for_another = since.filter(|&since| now < since + HOME_AFTER);
        since.is_some() && self.leads_for_another.is_none()
    }

    /// A snapshot of the state, if the time for one has come. Everything that was listed has been carried out.
    pub(super) fn snapshot_if_due(&mut self, policy: SnapshotPolicy, now: LocalTime) -> Option<Content> {
        let Self { replica, host, snapshots, .. } = self;
        let intervals = if self.sending.is_in_use(now) { INTERVALS_PUT_OFF_MAX } else { 1 };
        let (applied, applied_bytes) = (replica.applied(), host.work().applied_bytes);
        let policy = snapshots.in_turn(policy, replica.config().me, &replica.epoch().membership);
        snapshots.note_repair(replica.repairing().is_some());
        if !snapshots.is_due(applied, applied_bytes, policy, intervals) {
            return None;
        }
        snapshots.begin_try(applied, applied_bytes);
        let content = host.snapshot(replica)?;
        snapshots.begin(Origin::Own);
        Some(content)
    }

    /// Repeats in the log what the group needs of it, if that keeps the log long and is little.
    pub(super) fn make_way<D: Storage>(
        &mut self,
        policy: SnapshotPolicy,
        all: (u64, u64),
        journal: &mut Journal<D>,
    ) {
        let Self { replica, host, snapshots, .. } = self;
        let is_whole = replica.repairing().is_none() && replica.recovering().is_none();
        if !is_whole || !snapshots.is_in_the_way(replica.applied(), host.work().applied_bytes, policy, all) {
            return;
        }
        let Durable { history, sessions, epoch, .. } = replica.durable();
        let known = Snapshot { slot: history.base(), sessions: sessions.clone(), epoch: epoch.clone() };
        let latest = snapshots.held_back().filter(|latest| latest.slot > known.slot).cloned();
        self.log_checkpoint(latest.unwrap_or(known), all.0, journal);
    }

    /// A snapshot's record goes into the log, with what must be kept of the records before it; one frame of the log holds all of that.
    pub(super) fn log_checkpoint<D: Storage>(
        &mut self,
        snapshot: Snapshot,
        all: u64,
        journal: &mut Journal<D>,
    ) {
        let slot = snapshot.slot;
        self.snapshots.note_checkpoint(all);
        journal.append(self.id, &Record::Snapshot(snapshot));
        for record in checkpoint(self.replica.durable(), slot) {
            journal.append(self.id, &record);
        }
    }

    /// The writing of a snapshot is over. If it is durable, its record goes into the log. Returns what the handlers are to install.
    ///
    /// # Errors
    /// What is to be said if it could not be written.
    pub(super) fn log_snapshot<D: Storage>(
        &mut self,
        content: Content,
        written: Result<(), String>,
        (now, all): (LocalTime, u64),
        journal: &mut Journal<D>,
    ) -> Result<Option<Snapshot>, String> {
        let Some(origin) = self.snapshots.end(written.is_ok(), now) else { return Ok(None) };
        let slot = content.slot();
        written.map_err(|reason| match origin {
            Origin::Own => {
                format!("no snapshot up to slot {slot} was taken, so the log is kept and grows: {reason}")
            }
            Origin::Fetched => format!("a snapshot that was fetched could not be kept: {reason}"),
        })?;
        if slot <= self.snapshots.logged() {
            return Ok(None); // This server's own came first, which is as late; what lets that go lets this go as well.
        }
        let snapshot = content.protocol.clone();
        self.snapshots.note_logged(slot, origin);
        self.log_checkpoint(snapshot.clone(), all, journal);
        if origin == Origin::Own {
            return Ok(self.snapshots.hold_back(snapshot));
        }
        self.host.offer_state(content, &self.replica);
        Ok(Some(snapshot))
    }
}
