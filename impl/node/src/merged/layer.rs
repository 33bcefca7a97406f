//! What a server does for the merged order between two of its steps. The node's thread and the simulation both drive it.

use std::sync::{Arc, Mutex};

use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::host::audit::Diverged;
use leasehold_engine::host::freshness::{Era, Freshness, Publisher};
use leasehold_engine::host::trust::{LACKS_STATE, check_applier, start_applier};
use leasehold_engine::host::{Applied, Done, NodeError, Taken};
use leasehold_engine::server::{Asker, HUNG_AFTER, SnapshotPolicy, Stopped, Work};
use leasehold_engine::state_machine::{NotASnapshot, StateMachine};
use leasehold_engine::support::clock::millis;
use leasehold_engine::wire::client_message::GROUP;
use spec::internal::handover::Doubt;
use spec::{LocalTime, ServerId, ServerSet, Slot, Span};

use super::alarms::Watch;
use super::auditing::Auditing;
use super::background::Spawn;
use super::entry::{Execution, Reply, Version};
use super::executor::Executor;
use super::group_machine::{GroupMachine, Shared, lock};
use super::held::Held;
use super::loan::Loan;
use super::local::Local;
use super::primary::{Election, Timekeeper, Watchdog};
use super::progress::Progress;
use super::request::Groups;
use super::roles::{Inbox, Roles};
use super::snapshot_writer::SnapshotWriter;
use super::start::Start;
use super::stream::Stream;

/// [`Layer::tend`] pauses after this long, so that the server renews its leases while it works off a backlog.
const SLICE: Span = millis(5);
/// The interval of the work that no request waits for.
const TICK: Span = millis(250);

/// One server's part in the merged order.
pub struct Layer<M> {
    me: ServerId,
    groups: u16,
    shared: Arc<Mutex<Shared>>,
    /// None while it is lent, or if the server only orders.
    machine: Option<M>,
    has_work: bool,
    local: Local,
    held: Held,
    progress: Progress,
    roles: Roles,
    auditing: Auditing,
    /// None until the layer has met its server.
    start: Option<Start>,
    election: Election,
    watchdog: Watchdog,
    snapshot_writer: SnapshotWriter,
    time: Timekeeper,
    watch: Watch,
    tick_at: LocalTime,
    slow_read_at: Option<LocalTime>,
    /// As of the last tick: the executors that run, whether this server is in every group, and whether the primary is known to run.
    executors: ServerSet,
    is_member: bool,
    has_primary: bool,
    alarms: Vec<String>,
}

impl<M: StateMachine> Layer<M> {
    /// Without a machine, the server only orders. `waiting_max` limits the program's queued updates, and its reads.
    pub fn new(
        me: ServerId,
        groups: u16,
        machine: Option<M>,
        policy: SnapshotPolicy,
        waiting_max: usize,
    ) -> Self {
        let version = machine.as_ref().map(|machine| Version {
            number: machine.version(),
            since: machine.applied().map_or(0, |slot| slot.0),
        });
        Self {
            me,
            groups,
            shared: Arc::new(Mutex::new(Shared {
                streams: vec![Stream::default(); groups.into()],
                inbox: Inbox::default(),
                executor: version.map(|it| Executor::new(groups, me, it.number)),
            })),
            machine,
            has_work: false,
            local: Local::new(me, groups, waiting_max),
            held: Held::default(),
            progress: Progress::new(me, groups),
            roles: Roles::new(me, version),
            auditing: Auditing::default(),
            start: None,
            election: Election::new(me),
            watchdog: Watchdog::default(),
            snapshot_writer: SnapshotWriter::new(policy),
            time: Timekeeper::default(),
            watch: Watch::default(),
            tick_at: LocalTime(i64::MIN),
            slow_read_at: None,
            executors: ServerSet::EMPTY,
            is_member: true,
            has_primary: false,
            alarms: Vec::new(),
        }
    }

    /// The state machine with which the server is to start a group.
    pub fn machine(&self, group: u16) -> GroupMachine<M> {
        GroupMachine::new(group, Arc::clone(&self.shared))
    }

    /// Queues an update of the program that embeds an executor.
    pub fn propose(&mut self, update: Payload, done: Done<Applied>) {
        self.local.propose(update, done);
    }

    /// Queues a read of that program.
    pub fn query(&mut self, query: Payload, done: Done<Vec<u8>>) {
        self.local.query(query, done);
    }

    /// Queues its request for a snapshot, which is as fresh as a read.
    pub(crate) fn freeze(&mut self, done: Done<Taken>) {
        self.local.freeze(done);
    }

    /// Answers once the executor's machine has every update that was acknowledged before.
    pub fn await_fresh(&mut self, done: Done<Era>) {
        match lock(&self.shared).executor {
            Some(_) => self.local.await_fresh(done),
            None => _ = done.send(Err(NodeError::Removed)),
        }
    }

    /// Has an executor publish its eras in `freshness`; `None` ends the last era. An executor opens no read window, since no one lease
    /// covers the merged order.
    pub fn share_freshness(&mut self, freshness: Option<Arc<Freshness>>) {
        let publisher = freshness.map(|freshness| Publisher::new(freshness, GROUP));
        if let Some(executor) = &mut lock(&self.shared).executor {
            executor.publisher = publisher;
        }
    }

    /// None if the server only orders.
    pub fn execution(&self) -> Option<Execution> {
        let Shared { streams, executor, .. } = &*lock(&self.shared);
        Some(executor.as_ref()?.execution(streams))
    }

    /// Whether an executor has lost its state, and waits for a shared snapshot.
    pub fn lacks_state(&self) -> bool {
        lock(&self.shared).executor.as_ref().is_some_and(|it| it.applier.lacks_state())
    }

    /// Takes the non-fatal problems since the last call.
    pub fn take_alarms(&mut self) -> Vec<String> {
        std::mem::take(&mut self.alarms)
    }

    /// Executes what the last step has learnt, and makes requests for the next. Returns whether there is more to execute at once.
    ///
    /// # Errors
    /// If the state machine rejects a shared snapshot, or its results differ from the other executors'.
    pub fn tend(&mut self, server: &mut dyn Groups, spawn: Spawn<'_>) -> Result<bool, NotASnapshot> {
        let pause_at = server.now() + SLICE;
        loop {
            lock(&self.shared).executor.iter_mut().for_each(|it| it.set_time(server.now()));
            if let Some(mut loan) = self.lend() {
                loan.run(&|| server.now() >= pause_at);
                self.take_back(loan);
            }
            self.coordinate(server, spawn).map_err(|stopped| match stopped {
                Stopped::State(error) => error,
                other => NotASnapshot(other.to_string()),
            })?;
            if !self.has_work || server.now() >= pause_at {
                return Ok(self.has_work);
            }
        }
    }

    /// Gives away the machine, if it has something to do.
    pub fn lend(&mut self) -> Option<Loan<M>> {
        self.machine.as_ref().and(self.start.as_ref())?;
        let Shared { streams, executor, .. } = &mut *lock(&self.shared);
        let call = executor.as_mut()?.next_call(streams)?;
        self.has_work = false;
        Some(Loan::new(self.machine.take()?, call, Arc::downgrade(&self.shared)))
    }

    /// Takes the machine back, after it has run.
    pub fn take_back(&mut self, loan: Loan<M>) {
        self.machine = Some(loan.into_machine());
    }

    /// When the layer needs the server's next step, even if nothing arrives.
    pub(super) fn due(&self) -> LocalTime {
        let work = self.has_work.then_some(LocalTime(i64::MIN));
        [work, self.held.due(), self.local.due(), self.auditing.due(), self.slow_read_at]
            .into_iter()
            .flatten()
            .fold(self.tick_at, LocalTime::min)
    }

    /// As [`Held::poll`].
    pub(super) fn answer(&mut self, new: Vec<(Asker, Payload)>, now: LocalTime) -> Vec<(Asker, Reply)> {
        let shared = &mut *lock(&self.shared);
        shared.executor.iter_mut().for_each(|it| it.set_time(now));
        self.held.poll(new, shared, now)
    }

    /// All that needs no machine.
    pub(super) fn coordinate(&mut self, server: &mut dyn Groups, spawn: Spawn<'_>) -> Result<(), Stopped> {
        let (shared, now) = (Arc::clone(&self.shared), server.now());
        let Shared { streams, inbox, executor } = &mut *lock(&shared);
        if let (None, Some(executor), Some(machine)) = (&self.start, executor.as_mut(), &self.machine) {
            executor.applier = start_applier(server.directory(), machine);
            let needs_peer =
                executor.applier.wanted_snapshot().is_some() && streams[0].shared_snapshot.is_none();
            self.alarms.extend(needs_peer.then(|| LACKS_STATE.into()));
        }
        if now >= self.tick_at {
            self.roles.tick(server, inbox);
            self.tick(server, streams, executor.as_mut(), inbox.furthest, now);
        }
        let Some(executor) = executor else { return Ok(()) };
        executor.is_audited = server.is_switched();
        let shared_snapshot = Slot(streams[0].shared_snapshot.as_ref().map_or(0, |it| it.position().applied));
        if executor.applier.has_passed(shared_snapshot) && executor.confirms(shared_snapshot) {
            executor.applier.on_confirmed(shared_snapshot);
        }
        executor.publish_trust();
        server.store_trust(executor.applier.trust())?;
        executor.outvoted.map_or(Ok(()), |outvoted| Err(Diverged { group: GROUP, outvoted }))?;
        check_applier(&executor.applier)?;
        self.start.get_or_insert_default().poll(server, &streams[0], executor, now);
        self.snapshot_writer.is_wanted = inbox.wants_snapshot_after == Some(streams[0].covered_bytes());
        executor.follow_up(spawn)?;
        self.alarms.extend(self.watch.of_machine(executor, now));
        let doubt = Doubt::of(&executor.applier);
        self.slow_read_at = executor.share_slow_read(now, |read| {
            let mut of_peers = server.share_news(doubt, read);
            of_peers.admit_overdue(self.me, self.executors, HUNG_AFTER, now);
            of_peers
        });
        // Twice: turns that are given up may end a read's wait, and that read is then the next call.
        let is_here = self.machine.is_some();
        self.has_work = is_here && executor.prepare_call(streams);
        self.act_as_primary(server, &streams[0], executor, spawn, now);
        self.local.poll(server, executor, self.is_member, now);
        self.has_work = is_here && executor.prepare_call(streams) || executor.outvoted.is_some();
        let audited = (self.roles.executors, self.snapshot_writer.need(executor));
        self.auditing.poll(server, executor, audited, &mut self.alarms);
        self.progress.report(server, streams, executor);
        executor.note_backlog(streams, now);
        Ok(())
    }

    fn tick(
        &mut self,
        server: &mut dyn Groups,
        streams: &[Stream],
        executor: Option<&mut Executor>,
        furthest: u64,
        now: LocalTime,
    ) {
        self.tick_at = now + TICK;
        let everywhere =
            (0..self.groups).filter_map(|group| server.servers_of(group)).reduce(ServerSet::intersection);
        self.is_member = everywhere.is_none_or(|servers| servers.contains(self.me));
        let runs =
            |&id: &ServerId| self.roles.executors.contains(id) && (id == self.me || server.is_able(id));
        self.executors = everywhere.iter().flat_map(|it| it.iter()).filter(runs).collect();
        self.has_primary = streams[0].primary.is_some_and(|it| self.executors.contains(it));
        let alarm = if let Some(executor) = executor {
            executor.drop_abandoned_reads();
            self.progress.tick(streams, executor, furthest);
            // In a partial partition every group may keep its leader, though no executor hears all of them.
            (0..self.groups).for_each(|group| server.catch_up_from_followers(group));
            self.watch.of_executor(streams, executor, now)
        } else {
            self.watch.of_orderer(streams, self.has_primary, now).filter(|_| self.is_member)
        };
        self.alarms.extend(alarm);
    }

    fn act_as_primary(
        &mut self,
        server: &mut dyn Groups,
        first: &Stream,
        executor: &mut Executor,
        spawn: Spawn<'_>,
        now: LocalTime,
    ) {
        // A slow snapshot makes the primary lag. It goes on renewing, or its work would be for nothing.
        let is_at_work = self.snapshot_writer.is_at_work(executor) && first.primary == Some(self.me);
        let is_stuck = self.watchdog.is_hung(executor, now) || executor.applier.is_unfit();
        if is_stuck && self.is_member && first.primary == Some(self.me) {
            self.watchdog.resign(server, first);
        }
        let is_fit = self.is_member && !is_stuck && (self.progress.keeps_up() || is_at_work);
        let claim = self.election.poll(server, first, is_fit, is_at_work || !self.has_primary, now);
        if let Err(error) = self.snapshot_writer.advance(server, spawn) {
            self.alarms.push(format!(
                "no shared snapshot was taken, so the groups keep their updates and grow: {error}"
            ));
        }
        if first.primary == Some(self.me) {
            self.snapshot_writer.release(server, executor);
        } else {
            self.snapshot_writer.abandon(spawn);
        }
        if let Some(claim) = claim.filter(|_| self.progress.keeps_up()) {
            self.snapshot_writer.begin_if_due((self.me, claim), executor, first);
        }
        self.time.poll(claim.map(|_| self.me), executor, &mut self.local, now);
    }
}
