//! Walks the groups' streams in the merged order, says which call of the program's state machine is next, and takes its outcome.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::host::freshness::Publisher;
use leasehold_engine::host::{Done, NodeError, QueryOrder, Taken};
use leasehold_engine::state_machine::{Frozen, NotASnapshot};
use spec::internal::apply::{Applier, MachineInfo, RestorePlan, Step, StoredTrust};
use spec::internal::audit::{Audit, Outvoted};
use spec::internal::slow_reads::SlowReads;
use spec::merge::{Merge, Turns};
use spec::{LocalTime, ServerId, Slot};
use tokio::sync::oneshot::error::TryRecvError;
use tokio::sync::oneshot::{self, Receiver, Sender};

use super::background::{self, Job, Spawn};
use super::call::{Call, Outcome, OwnRead, State};
use super::entry::{Entry, Execution, Position, Reply, Turn};
use super::reads::{Read, Reads};
use super::results::Results;
use super::stream::{SharedSnapshot, Stream};

/// The mean wait follows by Little's law from the backlog's integral over time, and the bytes that have left it.
#[derive(Default)]
struct Waits {
    backlog: Option<(LocalTime, u64)>,
    integral: u128,
    executed: u128,
}

/// The state for a shared snapshot.
pub(super) type Snapshot = (Position, Audit, Frozen);

pub(super) struct Executor {
    pub(super) me: ServerId,
    turns: Turns,
    /// Where each group's stream goes on.
    offsets: Vec<u64>,
    /// The updates that it has passed. While the machine lacks a state they are only counted, to find the log's end.
    applied: u64,
    pub(super) applier: Applier,
    /// None unless a program may read the state itself.
    pub(super) publisher: Option<Publisher>,
    /// A round that had not begun at some moment since the start, until it is reached.
    end_round: Option<u64>,
    /// What is left of the batch whose turn it is, and the offset behind it.
    batch: Option<(std::vec::IntoIter<Payload>, u64)>,
    /// The latest turn that a request here has waited for.
    wanted: Turn,
    next: Option<Call>,
    pub(super) audit: Audit,
    pub(super) outvoted: Option<Outvoted>,
    /// The machine's version, and the audit in the shared snapshot that is being restored.
    version: u32,
    restored_audit: Option<Audit>,
    /// The backups that wait for the verdict on their last update, oldest first.
    backups: VecDeque<(Slot, Done<Taken>, Taken)>,
    /// The audit begins with the switch.
    pub(super) is_audited: bool,
    results: Results,
    reads: Reads,
    own_reads: VecDeque<OwnRead>,
    query_order: QueryOrder,
    snapshot: Option<Sender<Snapshot>>,
    time: Option<(ServerId, Sender<Vec<u8>>)>,
    loading: Option<(Position, Receiver<Result<State, NotASnapshot>>)>,
    jobs: Vec<Job>,
    failure: Option<NotASnapshot>,
    state_bytes: Option<u64>,
    /// Since when the machine has had calls without a break or a query, and the latest.
    busy: Option<(LocalTime, &'static str)>,
    changes: u64,
    now: LocalTime,
    waits: Waits,
}

/// The calls.
impl Executor {
    /// For an empty machine, until it is given another applier.
    pub(super) fn new(groups: u16, me: ServerId, version: u32) -> Self {
        Self {
            me,
            turns: Turns::new(groups),
            offsets: vec![0; groups.into()],
            applied: 0,
            applier: Applier::start(StoredTrust::default(), MachineInfo::default(), || false),
            publisher: None,
            end_round: None,
            batch: None,
            next: None,
            wanted: Turn::default(),
            audit: Audit::settled_at(Slot::NONE, version),
            outvoted: None,
            version,
            restored_audit: None,
            backups: VecDeque::new(),
            is_audited: true,
            results: Results::default(),
            reads: Reads::default(),
            own_reads: VecDeque::new(),
            query_order: QueryOrder::default(),
            snapshot: None,
            time: None,
            loading: None,
            jobs: Vec::new(),
            failure: None,
            state_bytes: None,
            busy: None,
            changes: 0,
            now: LocalTime(0),
            waits: Waits::default(),
        }
    }

    pub(super) fn set_time(&mut self, now: LocalTime) {
        self.now = now;
        self.results.evict(now);
    }

    /// Starts the work that the calls have left for other threads.
    ///
    /// # Errors
    /// If the machine has rejected a shared snapshot.
    pub(super) fn follow_up(&mut self, spawn: Spawn<'_>) -> Result<(), NotASnapshot> {
        self.jobs.drain(..).for_each(spawn);
        self.failure.clone().map_or(Ok(()), Err)
    }

    /// The next call, and the time. It must be [finished](Self::finish) before another is taken.
    pub(super) fn next_call(&mut self, streams: &[Stream]) -> Option<(Call, LocalTime)> {
        self.prepare_call(streams);
        Some((self.next.take()?, self.now))
    }

    /// Whether there is a next call. Only while none is being made.
    pub(super) fn prepare_call(&mut self, streams: &[Stream]) -> bool {
        if self.next.is_none() {
            self.next = self.find_call(streams);
            // A query runs only once the machine has caught up with it.
            let is_query = self.next.as_ref().is_some_and(|call| call.method() == "query");
            let since = self.busy.filter(|_| !is_query).map_or(self.now, |(since, _)| since);
            self.busy = self.next.as_ref().map(|call| (since, call.method()));
            self.publish_trust();
        }
        self.next.is_some()
    }

    pub(super) fn publish_trust(&mut self) {
        let is_trusted = self.applier.is_trusted() && !matches!(self.busy, Some((_, "restore" | "install")));
        self.publisher.iter_mut().for_each(|it| it.set_trusted(is_trusted));
    }

    fn find_call(&mut self, streams: &[Stream]) -> Option<Call> {
        while self.failure.is_none() && self.outvoted.is_none() && self.applier.refusal().is_none() {
            if self.end_round.is_some_and(|round| self.next_turn().round >= round) {
                self.end_round = None;
                self.applier.on_log_end(Slot(self.applied));
                // The operator's word ends here. If an executor needs a shared snapshot after that, a waiver can confirm one.
                self.applier.on_frozen(Slot(self.applied));
            }
            if let Some(call) = self.call_between_updates(streams) {
                return Some(call);
            }
            if let Some((updates, _)) = &mut self.batch {
                let update = if self.results.is_full() { None } else { updates.next() }?;
                let slot = Slot(self.applied + 1);
                return match self.applier.on_update(slot) {
                    Step::Apply => Some(Call::Apply(slot, update)),
                    Step::Recall { is_comparable } => Some(Call::Recall(slot, update, is_comparable)),
                    Step::Skip => None,
                };
            }
            if self.loading.is_some() {
                return self.install();
            }
            let Some(shared_snapshot) = self.needed_snapshot(streams) else {
                self.enter_next(streams)?;
                continue;
            };
            let (position, state) = (shared_snapshot.position(), self.open(shared_snapshot));
            self.applier.on_trimmed(&self.audit, Slot(position.applied));
            if self.plan_restore(position) == RestorePlan::All {
                return self.applier.admits(Slot(position.applied)).then_some(Call::Restore(state));
            }
            self.go_to(position.clone());
        }
        None
    }

    /// Keeps a shared snapshot's audit, and returns the reader of its state.
    fn open(&mut self, shared_snapshot: &SharedSnapshot) -> SharedSnapshot {
        let state;
        (self.restored_audit, state) = shared_snapshot.open();
        state
    }

    /// These come first, and starve no update: a new read waits for all that are ordered.
    fn call_between_updates(&mut self, streams: &[Stream]) -> Option<Call> {
        if let Some(origin) = self.applier.origin_to_store() {
            return Some(Call::SetOrigin(origin));
        }
        while matches!(self.own_reads.front(), Some(OwnRead::Query(_, done)) if done.is_closed()) {
            self.own_reads.pop_front();
            self.query_order.on_abandoned();
        }
        let (applier, executed) = (&self.applier, self.next_turn().round);
        if !self.own_reads.is_empty() && applier.may_read(Slot::NONE) {
            Some(Call::Own(self.query_order.take(&mut self.own_reads)?, Slot(self.applied)))
        } else if let Some(read) =
            self.reads.take_ready(|round| applier.may_read_round(round, executed), self.now)
        {
            Some(Call::Query(read))
        } else if self.batch.is_some() || !applier.is_trusted() || !is_retained(streams, &self.offsets) {
            None
        } else if self.snapshot.is_some() && applier.may_freeze(Slot(self.applied)) {
            Some(Call::Snapshot)
        } else {
            self.time.as_ref().map(|&(server, _)| Call::PassTime(server))
        }
    }

    /// None if this server does not have the next entry.
    fn enter_next(&mut self, streams: &[Stream]) -> Option<()> {
        let turn = self.next_turn();
        let group = usize::from(turn.group);
        let (entry, next) = streams[group].entry_at(self.offsets[group])?;
        self.waits.executed += u128::from(next - self.offsets[group]);
        self.applier.reach(Slot(self.applied));
        match entry {
            Entry::Batch(updates) if self.applier.lacks_state() => {
                self.applied += updates.len() as u64;
                self.turns.take();
            }
            Entry::Batch(updates) if !updates.is_empty() => {
                self.results.begin_batch(turn, Slot(self.applied + 1), updates.len(), self.now);
                self.batch = Some((updates.into_iter(), next));
                return Some(());
            }
            Entry::Batch(_) => self.turns.take(),
            Entry::Audit(entry) => {
                self.turns.take();
                if !self.applier.lacks_state() {
                    self.outvoted = self.applier.on_entry(&mut self.audit, self.me, entry);
                    self.changes += 1;
                    self.release_backups();
                }
            }
            Entry::Progress { turns, .. } => self.turns.give_up(turns),
            _ => {} // No stream retains others.
        }
        self.offsets[group] = next;
        Some(())
    }

    /// Whether this executor's state after an update may become a shared snapshot or a backup. A verdict that outvotes it confirms nothing.
    pub(super) fn confirms(&self, slot: Slot) -> bool {
        !self.applier.lacks_state() && (!self.is_audited || self.audit.confirms(slot))
    }

    fn release_backups(&mut self) {
        while self.backups.front().is_some_and(|(slot, _, taken)| taken.is_none() || self.confirms(*slot))
            && let Some((_, done, taken)) = self.backups.pop_front()
        {
            drop(done.send(Ok(taken)));
        }
    }

    /// The shared snapshot, if the machine lacks a state, or entries that it needs are trimmed: after a start, or because it has lagged.
    fn needed_snapshot<'a>(&self, streams: &'a [Stream]) -> Option<&'a SharedSnapshot> {
        // If the shared snapshot is too old as well, this server has yet to learn of the next.
        let helps = |at: &Position| is_retained(streams, &at.offsets) && at.turns.len() == streams.len();
        streams[0].shared_snapshot.as_ref().filter(|snapshot| {
            let is_wanted =
                self.applier.lacks_state() && self.plan_restore(snapshot.position()) == RestorePlan::All;
            (is_wanted || !is_retained(streams, &self.offsets)) && helps(snapshot.position())
        })
    }

    /// Whether the latest shared snapshot may replace the machine's state.
    pub(super) fn can_restore(&self, first: &Stream) -> bool {
        first.shared_snapshot.as_ref().is_some_and(|it| self.plan_restore(it.position()) == RestorePlan::All)
    }

    fn plan_restore(&self, shared_snapshot: &Position) -> RestorePlan {
        self.applier.plan_restore(Slot(shared_snapshot.applied), Slot(shared_snapshot.applied))
    }

    fn install(&mut self) -> Option<Call> {
        match self.loading.as_mut()?.1.try_recv() {
            Ok(Ok(state)) => return Some(Call::Install(self.loading.take()?.0, state)),
            Ok(Err(error)) => self.failure = Some(error),
            Err(TryRecvError::Closed) => {
                self.failure =
                    Some(NotASnapshot("its loader panicked, or no thread could be started for it".into()));
            }
            Err(TryRecvError::Empty) => {}
        }
        None
    }

    pub(super) fn finish(&mut self, outcome: Result<Outcome, NotASnapshot>) {
        self.changes += 1;
        match outcome {
            Ok(Outcome::Result(result, hash)) => self.add_result(result, hash),
            Ok(Outcome::Origin(origin)) => self.applier.on_origin_stored(origin),
            Ok(Outcome::Answer(read, reply)) => self.reads.answer(&read, reply),
            Ok(Outcome::Told) => {}
            Ok(Outcome::Backup(backup)) => {
                self.backups.retain(|(_, done, _)| !done.is_closed());
                self.backups.push_back((Slot(self.applied), backup.0, backup.1));
                self.release_backups();
            }
            Ok(Outcome::Frozen(frozen)) => {
                if let Some((done, frozen)) = self.snapshot.take().zip(frozen) {
                    drop(done.send((self.position(), self.audit.clone(), frozen)));
                }
            }
            Ok(Outcome::Load(position, load)) => {
                self.loading = Some((position, background::run(&mut |job| self.jobs.push(job), load)));
            }
            Ok(Outcome::Restored(position, former)) => {
                if let Some(state) = former {
                    background::discard(&mut |job| self.jobs.push(job), state);
                }
                self.go_to(position);
            }
            Ok(Outcome::Time(update)) => {
                if let Some(((_, done), update)) =
                    self.time.take().zip(update).filter(|_| self.applier.is_trusted())
                {
                    drop(done.send(update));
                }
            }
            Err(error) => self.failure = Some(error),
        }
    }

    fn add_result(&mut self, result: Option<Payload>, hash: Option<u64>) {
        self.applied += 1;
        self.audit.on_update(Slot(self.applied), hash);
        self.results.push(result, self.now);
        if let Some((_, next)) = self.batch.take_if(|(updates, _)| updates.len() == 0) {
            let group = usize::from(self.next_turn().group);
            self.offsets[group] = next;
            self.turns.take();
        }
    }

    fn go_to(&mut self, Position { applied, turns, offsets }: Position) {
        (self.applied, self.turns, self.offsets) = (applied, Turns::after(turns), offsets);
        // A shared snapshot from before the switch has no audit, and so no hash of its updates.
        let unhashed = || {
            let mut audit = Audit::settled_at(Slot::NONE, self.version);
            audit.on_update(Slot(applied), (applied == 0).then_some(0));
            audit
        };
        self.audit = self.restored_audit.take().map_or_else(unhashed, |it| it.resumed_by(self.version));
        // This executor has skipped the verdicts on those states.
        self.backups.drain(..).for_each(|(_, done, _)| drop(done.send(Err(NodeError::Busy))));
        self.applier.on_snapshot(Slot(applied), Slot(applied));
    }

    pub(super) fn note_state_bytes(&mut self, bytes: Option<u64>) {
        self.state_bytes = bytes;
    }
}

fn is_retained(streams: &[Stream], offsets: &[u64]) -> bool {
    offsets.len() == streams.len() && streams.iter().zip(offsets).all(|(it, &offset)| it.first <= offset)
}

/// The requests.
impl Executor {
    /// As [`Results::fetch`], for any turn.
    pub(super) fn results(&mut self, turn: Turn, skip: usize, travel: bool) -> Reply {
        let next = self.next_turn();
        self.wanted = self.wanted.max(turn);
        let has_begun = turn < next || turn == next && self.batch.is_some();
        let reply = (has_begun && self.applier.is_trusted())
            .then(|| self.results.fetch(turn, skip, travel, self.now));
        reply.flatten().unwrap_or(Reply::Awaits(next.group))
    }

    /// Whether a read that must reflect all rounds below `round` may be served. If not, the groups will be asked to end them.
    pub(super) fn reach(&mut self, round: u64) -> bool {
        // Only an entry shows that the order begins with the empty state.
        let least = u64::from(!self.applier.has_position());
        self.wanted = self.wanted.max(Turn::first_of(round.max(least)));
        self.applier.may_read_round(round, self.next_turn().round)
    }

    /// The first group had taken only so many turns, at some moment since the start.
    pub(super) fn note_end(&mut self, turns: u64) {
        self.end_round = Some(turns.max(1));
        self.reach(turns.max(1));
    }

    pub(super) fn read(&mut self, round: u64, query: &Payload, nonce: Option<u64>) -> Reply {
        self.reach(round);
        let read = Read { round, nonce, query: Arc::clone(&query.0) };
        let answer = self.applier.is_trusted().then(|| self.reads.ask(read, self.now));
        answer.flatten().unwrap_or(Reply::Awaits(self.next_turn().group))
    }

    /// As [`Reads::share_slow`].
    pub(super) fn share_slow_read(
        &mut self,
        now: LocalTime,
        share: impl FnOnce(Option<u64>) -> SlowReads,
    ) -> Option<LocalTime> {
        self.reads.share_slow(now, share)
    }

    /// For an executor without clients.
    pub(super) fn drop_results(&mut self) {
        self.results.evict(LocalTime(i64::MAX));
    }

    pub(super) fn drop_abandoned_reads(&mut self) {
        self.reads.drop_abandoned(self.now);
    }

    /// Queues reads whose round is reached. A fresh read needs no call of the machine.
    pub(super) fn read_own(&mut self, reads: impl Iterator<Item = OwnRead>) {
        for read in reads {
            match read {
                OwnRead::Fresh(done) => {
                    _ = done.send(self.publisher.as_ref().map(Publisher::era).ok_or(NodeError::Stopped));
                }
                read => self.own_reads.push_back(read),
            }
        }
    }

    /// Takes back those that have not begun.
    pub(super) fn withdraw_own_reads(&mut self) -> VecDeque<OwnRead> {
        std::mem::take(&mut self.own_reads)
    }

    pub(super) fn has_own_reads(&self) -> bool {
        !self.own_reads.is_empty()
    }

    /// The channel closes if the machine takes no snapshots.
    pub(super) fn take_snapshot(&mut self) -> Receiver<Snapshot> {
        let (done, taken) = oneshot::channel();
        self.snapshot = Some(done);
        taken
    }

    /// The channel closes if the machine has no update.
    pub(super) fn pass_time(&mut self, server: ServerId) -> Receiver<Vec<u8>> {
        let (done, update) = oneshot::channel();
        self.time = Some((server, done));
        update
    }
}

/// How far it is.
impl Executor {
    pub(super) fn applied(&self) -> u64 {
        self.applied
    }

    pub(super) fn wanted(&self) -> Turn {
        self.wanted
    }

    pub(super) fn has_unconfirmed_backup(&self) -> bool {
        !self.backups.is_empty()
    }

    pub(super) fn state_bytes(&self) -> Option<u64> {
        self.state_bytes
    }

    pub(super) fn busy(&self) -> Option<(LocalTime, &'static str)> {
        self.busy
    }

    /// Rises whenever there may be a new result or answer.
    pub(super) fn changes(&self) -> u64 {
        self.changes
    }

    /// Whether a backlog waits, and not for the machine.
    pub(super) fn lacks_entry(&self, streams: &[Stream]) -> bool {
        self.busy.is_none()
            && self.batch.is_none()
            && self.loading.is_none()
            && self.backlog_bytes(streams) > 0
    }

    pub(super) fn is_between_batches(&self) -> bool {
        self.batch.is_none()
    }

    /// Exact between batches.
    pub(super) fn position(&self) -> Position {
        Position { applied: self.applied, turns: self.turns.over().into(), offsets: self.offsets.clone() }
    }

    pub(super) fn offsets(&self) -> &[u64] {
        &self.offsets
    }

    /// The first turn that is not executed.
    pub(super) fn next_turn(&self) -> Turn {
        let group = self.turns.next().unwrap_or_default();
        Turn { round: self.turns.over()[usize::from(group)], group }
    }

    fn backlog_bytes(&self, streams: &[Stream]) -> u64 {
        streams
            .iter()
            .zip(&self.offsets)
            .map(|(stream, &offset)| stream.end.saturating_sub(offset.max(stream.first)))
            .sum()
    }

    /// Notes the backlog that is left until the next call.
    pub(super) fn note_backlog(&mut self, streams: &[Stream], now: LocalTime) {
        if let Some((since, bytes)) = self.waits.backlog.replace((now, self.backlog_bytes(streams))) {
            self.waits.integral += u128::from(bytes) * u128::try_from((now - since).0).unwrap_or(0);
        }
    }

    pub(super) fn execution(&self, streams: &[Stream]) -> Execution {
        let nanos = self.waits.integral / self.waits.executed.max(1);
        Execution {
            applied: Slot(self.applied),
            next_group: self.next_turn().group,
            backlog_bytes: self.backlog_bytes(streams),
            retained_bytes: streams.iter().map(|stream| stream.end - stream.first).sum(),
            mean_wait: Duration::from_nanos(nanos.try_into().unwrap_or(u64::MAX)),
        }
    }
}
