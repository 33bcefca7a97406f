//! One Paxos group at a server: its replica, its timers, its state machine, and its snapshots.

use spec::{Durable, Epoch, LocalTime, Record, Role, Slot, Snapshot, Span};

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

/// How long a home server must be ready before it gets the leadership back, so that a flapping server does not lead.
const HOME_AFTER: Span = millis(5_000);

/// A group's components, each with its own state.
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
    /// Since when this server has led although the group's home server is ready.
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

    pub(super) fn leads(&self) -> bool {
        matches!(self.replica.role(), Role::Leading(_))
    }

    /// The epoch, if it has changed since the last call.
    pub(super) fn new_epoch(&mut self) -> Option<&Epoch> {
        let epoch = self.replica.epoch();
        (self.known_epoch.replace(epoch.name) != Some(epoch.name)).then_some(epoch)
    }

    /// The next deadline.
    pub(super) fn next(&self) -> Option<LocalTime> {
        let next = [self.timers.next(), self.host.next(), self.sending.next(), self.fetching.next()];
        next.into_iter().flatten().min()
    }

    /// Whether nothing has been committed since a membership change. Removed servers are needed until something is, and clients
    /// may be idle for long, so the leader opens an unused session. Called on the leader; true once per epoch.
    pub(super) fn needs_a_slot(&mut self) -> bool {
        let (name, committed) = (self.replica.epoch().name, self.replica.history().committed());
        let is_new = name > Slot::NONE && committed == name;
        is_new && self.asked_slot.replace(name) != Some(name)
    }

    /// Whether it is time to hand leadership back to the home server. `is_ready`: that is another server, and it could lead.
    pub(super) fn may_go_home(&mut self, is_ready: bool, now: LocalTime) -> bool {
        let since = is_ready.then(|| *self.leads_for_another.get_or_insert(now));
        self.leads_for_another = since.filter(|&since| now < since + HOME_AFTER);
        since.is_some() && self.leads_for_another.is_none()
    }

    /// A snapshot of the state, if one is due. All effects must have been executed.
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

    /// Logs a new checkpoint if this group keeps the log from being trimmed and the checkpoint is small.
    pub(super) fn unblock_trimming<D: Storage>(
        &mut self,
        policy: SnapshotPolicy,
        all: (u64, u64),
        journal: &mut Journal<D>,
    ) {
        let Self { replica, host, snapshots, .. } = self;
        let is_whole = replica.repairing().is_none() && replica.recovering().is_none();
        if !is_whole || !snapshots.blocks_trimming(replica.applied(), host.work().applied_bytes, policy, all)
        {
            return;
        }
        let Durable { history, sessions, epoch, .. } = replica.durable();
        let known = Snapshot { slot: history.base(), sessions: sessions.clone(), epoch: epoch.clone() };
        let latest = snapshots.held_back().filter(|latest| latest.slot > known.slot).cloned();
        self.log_checkpoint(latest.unwrap_or(known), all.0, journal);
    }

    /// Logs a snapshot's record and the state that must be kept from earlier records, all in one log frame.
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

    /// Finishes a snapshot write, and logs its record if it is durable. Returns the snapshot for the handlers to install.
    ///
    /// # Errors
    /// An alarm, if it could not be written.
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
            return Ok(None); // A local snapshot at least as recent came first; this one is deleted along with it.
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
