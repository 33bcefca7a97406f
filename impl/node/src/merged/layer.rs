//! What a server does for the merged order between two of its steps. The node's thread and the simulation both drive it.

use std::sync::{Arc, Mutex};

use leasehold_engine::clock::millis;
use leasehold_engine::host::{Applied, Done, NodeError};
use leasehold_engine::payload::Payload;
use leasehold_engine::server::SnapshotPolicy;
use leasehold_engine::state_machine::{NotASnapshot, StateMachine};
use spec::{LocalTime, ServerId, Span};
use tokio::sync::oneshot::error::TryRecvError;
use tokio::sync::oneshot::{self, Receiver};

use super::background::Spawn;
use super::entry::{Entry, Execution, Turn, encode};
use super::executor::Executor;
use super::group_machine::{GroupMachine, Shared, lock};
use super::local::Local;
use super::primary::{Checkpoints, Election};
use super::request::{Groups, Request};
use super::stream::{BACKLOG_BYTES_MAX, Stream};

/// Execution pauses after this long, so that the server renews its leases while it works off a backlog.
const SLICE: Span = millis(5);
/// The interval of the work that no request waits for. The server's heartbeats wake it about that often.
const TICK: Span = millis(250);
/// An executor reports its progress at the latest after so many bytes of a stream.
const REPORT_BYTES: u64 = BACKLOG_BYTES_MAX / 16;
/// After a `pass_time` update of this size, the next call follows at once.
const TIME_UPDATE_LONG: usize = 32 << 10;
const ALARM_AFTER: Span = millis(5_000);

/// An executor's dealings with one group.
#[derive(Default)]
struct Reporting {
    request: Request,
    /// What it last reported. A server that was removed from the group never sees the effect, and must not repeat it for ever.
    sent: Option<Entry>,
    /// The checkpoint's offset at the last tick, and at the one before. The stream is trimmed to the older, so that an executor which
    /// lags a little need not restore the whole state.
    covered: [u64; 2],
    /// How far the fastest executor was at the last tick.
    fastest: u64,
}

/// One server's part in the merged order.
pub struct Layer<M> {
    me: ServerId,
    groups: u16,
    shared: Arc<Mutex<Shared<M>>>,
    local: Local,
    reporting: Vec<Reporting>,
    election: Election,
    checkpoints: Checkpoints,
    tick_at: LocalTime,
    keeps_up: bool,
    /// When `pass_time` is next due, and the result of its last update.
    time: (LocalTime, Option<Receiver<Result<Applied, NodeError>>>),
    /// The turn that a backlog waits for, and when that is worth an alarm.
    stalled: Option<(Turn, Option<LocalTime>)>,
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
        let executor = machine.map(|machine| Executor::new(machine, groups));
        Self {
            me,
            groups,
            shared: Arc::new(Mutex::new(Shared {
                streams: vec![Stream::default(); groups.into()],
                executor,
            })),
            local: Local::new(groups, waiting_max),
            reporting: (0..groups).map(|_| Reporting::default()).collect(),
            election: Election::new(me),
            checkpoints: Checkpoints::new(policy),
            tick_at: LocalTime(i64::MIN),
            keeps_up: false,
            time: (LocalTime(i64::MIN), None),
            stalled: None,
            alarms: Vec::new(),
        }
    }

    /// The state machine with which the server is to start a group.
    pub fn machine(&self, group: u16) -> GroupMachine<M> {
        GroupMachine { group, groups: self.groups, shared: Arc::clone(&self.shared) }
    }

    /// Queues an update of the program that embeds an executor.
    pub fn propose(&mut self, update: Payload, done: Done<Applied>) {
        self.local.propose(update, done);
    }

    /// Queues a read of that program.
    pub fn query(&mut self, query: Payload, done: Done<Vec<u8>>) {
        self.local.query(query, done);
    }

    /// None if the server only orders.
    pub fn execution(&self) -> Option<Execution> {
        let Shared { streams, executor } = &*lock(&self.shared);
        Some(executor.as_ref()?.execution(streams))
    }

    /// Takes the non-fatal problems since the last call.
    pub fn take_alarms(&mut self) -> Vec<String> {
        std::mem::take(&mut self.alarms)
    }

    /// Executes what the last step has learnt, and makes requests for the next. Returns whether there is more to execute at once.
    ///
    /// # Errors
    /// If the state machine rejects a checkpoint.
    pub fn tend(&mut self, server: &mut dyn Groups, spawn: Spawn<'_>) -> Result<bool, NotASnapshot> {
        let shared = Arc::clone(&self.shared);
        let Shared { streams, executor: Some(executor) } = &mut *lock(&shared) else { return Ok(false) };
        let (now, mut is_paused) = (server.now(), false);
        executor.catch_up(streams, spawn)?;
        executor.machine.note_time(now);
        while !is_paused && executor.execute_next(streams) {
            is_paused = server.now() >= now + SLICE;
        }
        executor.note_backlog(streams, now);
        if now >= self.tick_at {
            self.tick(streams, executor, now);
            // In a partial partition every group may keep its leader, though no executor hears all of them.
            (0..self.groups).for_each(|group| server.catch_up_from_followers(group));
        }
        self.report(server, streams, executor);
        if let Some(claim) = self.election.tend(server, &streams[0], self.keeps_up, now) {
            self.checkpoints.begin_if_due((self.me, claim), executor, &streams[0], spawn);
            self.pass_time(&mut executor.machine, now);
        }
        if let Err(error) = self.checkpoints.advance(server, spawn) {
            self.alarms
                .push(format!("no checkpoint was taken, so the groups keep their updates and grow: {error}"));
        }
        self.local.tend(server, executor, now);
        Ok(is_paused)
    }

    /// Asks each group that is behind another to give up its turns, and tells it what it may forget.
    fn report(&mut self, server: &mut dyn Groups, streams: &[Stream], executor: &Executor<M>) {
        let turns = streams.iter().map(|stream| stream.turns).max().unwrap_or(0);
        for ((group, reporting), (stream, &executed)) in
            (0..).zip(&mut self.reporting).zip(streams.iter().zip(executor.offsets()))
        {
            let Reporting { request, sent, covered: [_, covered], .. } = reporting;
            if let Some(Err(_)) = request.take_reply() {
                *sent = None;
            }
            let is_news =
                turns > stream.turns || executed >= stream.executed + REPORT_BYTES || *covered > stream.first;
            let entry = Entry::Progress { turns, executed, covered: *covered };
            if is_news && request.is_idle() && sent.as_ref() != Some(&entry) {
                *request = Request::propose(server, group, encode(sent.insert(entry)));
            }
        }
    }

    fn tick(&mut self, streams: &[Stream], executor: &Executor<M>, now: LocalTime) {
        self.tick_at = now + TICK;
        self.keeps_up =
            self.reporting.iter().zip(executor.offsets()).all(|(it, &offset)| offset >= it.fastest);
        let covered = streams[0].checkpoint.as_ref().map_or(&[][..], |it| &it.position().offsets);
        for (group, (reporting, stream)) in self.reporting.iter_mut().zip(streams).enumerate() {
            reporting.covered = [covered.get(group).copied().unwrap_or(0), reporting.covered[0]];
            reporting.fastest = stream.executed;
        }
        let (next, backlog) = (executor.next_turn(), executor.execution(streams).backlog_bytes);
        self.stalled.take_if(|(turn, _)| *turn != next || backlog == 0);
        let (_, alarm_at) = self.stalled.get_or_insert((next, Some(now + ALARM_AFTER)));
        if alarm_at.take_if(|at| *at <= now).is_some() {
            self.alarms.push(format!(
                "this server executes nothing, because it lacks the next entry of group {}. Does that group have a majority, and is \
                 this server an up-to-date member of it? See `leasehold status`",
                next.group
            ));
        }
    }

    fn pass_time(&mut self, machine: &mut M, now: LocalTime) {
        let (at, proposed) = &mut self.time;
        if now < *at || proposed.as_mut().is_some_and(|result| result.try_recv() == Err(TryRecvError::Empty))
        {
            return;
        }
        let update = machine.pass_time(self.me, now);
        *at = if update.as_ref().is_some_and(|it| it.len() >= TIME_UPDATE_LONG) { now } else { now + TICK };
        *proposed = update.map(|update| {
            let (done, result) = oneshot::channel();
            self.local.propose(update.into(), done);
            result
        });
    }
}
