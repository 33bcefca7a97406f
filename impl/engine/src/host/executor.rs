//! A state machine with the calls that wait for it, and all that must follow it update by update. It needs nothing of the server,
//! so the server can lend it out, and go on while a call takes long.

use std::collections::VecDeque;
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use spec::{History, LocalTime, RequestId, ServerId, SessionId, Slot, Snapshot};

use super::chain::{Chain, has_all_of, marked_version};
use super::change_feed::ChangeFeed;
use super::notes::{NotedLog, Notes};
use super::results::Results;
use super::{Done, ReplyTo};
use crate::failure::Failure;
use crate::panic_context::PanicContext;
use crate::payload::Payload;
use crate::prefetch::touch_all;
use crate::state_machine::{Frozen, NotASnapshot, StateMachine};
use crate::storage::snapshot::{Content, State};

/// About what a waiting task or query takes in memory, beside its bytes.
pub(super) const OVERHEAD_BYTES: usize = 96;
/// Enough to keep the memory busy, and few enough to stay in the nearest caches.
const PREFETCHED_TASKS: usize = 64;
/// Fewer have too few misses to overlap.
const PREFETCHED_TASKS_MIN: usize = 8;

/// A snapshot's head and state; none if the machine takes no snapshots.
pub type Taken = Option<(Content, Frozen)>;

/// What happens in the order of the log.
pub(super) enum Task {
    Apply(Slot, SessionId, Payload),
    /// Look up the result of this request.
    Answer(RequestId),
    Evict(SessionId),
    /// The state is left out if the machine has it on its own disk.
    Restore(Box<(Content, Option<State>)>),
    /// For a backup, or else for the server.
    Freeze(Box<Snapshot>, Option<Done<Taken>>),
    PassTime(ServerId),
    /// All tasks up to this slot have come before. They were queued by that time.
    Reach(Slot, LocalTime),
}

impl Task {
    #[inline]
    pub(super) fn bytes(&self) -> usize {
        OVERHEAD_BYTES + if let Self::Apply(_, _, update) = self { update.0.len() } else { 0 }
    }
}

/// What the server has to act on.
pub(super) enum Output {
    Result(RequestId, Option<(Slot, Payload)>),
    /// A query's answer, and the slot that it reflects.
    Value(ReplyTo, Result<Vec<u8>, Failure>, Slot),
    /// With whatever is to be freed.
    Restored(Option<State>),
    Rejected(NotASnapshot),
    Frozen(Box<Taken>),
    TimePassed(Option<Vec<u8>>),
}

#[derive(Clone, Copy)]
pub(super) enum Method {
    Apply,
    Query,
    Snapshot,
    Restore,
    PassTime,
}

/// The method that the machine was last called by. Clones share it.
#[derive(Clone, Default)]
pub(super) struct LatestCall(Arc<AtomicU8>);

impl LatestCall {
    #[inline]
    fn set(&self, method: Method) {
        self.0.store(method as u8, Ordering::Relaxed);
    }

    pub(super) fn get(&self) -> Method {
        use Method::{Apply, PassTime, Query, Restore, Snapshot};
        [Apply, Query, Snapshot, Restore, PassTime][usize::from(self.0.load(Ordering::Relaxed))]
    }
}

pub(crate) struct Executor<S> {
    pub(super) machine: S,
    pub(super) tasks: VecDeque<Task>,
    /// Those that the present state may answer.
    pub(super) queries: VecDeque<(ReplyTo, Payload)>,
    pub(super) outputs: Vec<Output>,
    /// The size of the tasks that were done since the server last looked.
    pub(super) done_bytes: usize,
    pub(super) latest_call: LatestCall,
    pub(super) now: LocalTime,
    /// The slot up to which all tasks are done, and by when those were queued.
    pub(super) applied: Slot,
    pub(super) queued_at: LocalTime,
    /// The last update that the machine had on its own disk at the start.
    pub(super) on_disk: Slot,
    /// There are no notes up to this slot.
    unnoted: Slot,
    notes: Notes,
    pub(super) results: Results,
    pub(super) feed: ChangeFeed,
    pub(super) chain: Chain,
}

impl<S> fmt::Debug for Executor<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Executor").field("applied", &self.applied).finish_non_exhaustive()
    }
}

impl<S: StateMachine> Executor<S> {
    pub(super) fn new(machine: S) -> Self {
        let on_disk = machine.applied().unwrap_or(Slot::NONE);
        Self {
            tasks: VecDeque::new(),
            queries: VecDeque::new(),
            outputs: Vec::new(),
            done_bytes: 0,
            latest_call: LatestCall::default(),
            now: LocalTime(i64::MIN),
            applied: Slot::NONE,
            queued_at: LocalTime(i64::MIN),
            on_disk,
            unnoted: on_disk,
            notes: Notes::default(),
            results: Results::default(),
            feed: ChangeFeed::default(),
            chain: Chain::new(machine.version()),
            machine,
        }
    }

    /// Answers queries, and then does tasks. Either goes on until `should_pause`, so neither starves the other.
    pub(crate) fn run(&mut self, should_pause: &dyn Fn() -> bool) {
        self.machine.note_time(self.now);
        while let Some((reply_to, query)) = self.queries.pop_front() {
            self.latest_call.set(Method::Query);
            self.outputs.push(Output::Value(reply_to, caught(|| self.machine.query(&query.0)), self.as_of()));
            if should_pause() {
                break;
            }
        }
        let mut has_called = false;
        for done in 0.. {
            if done % PREFETCHED_TASKS == 0 && self.tasks.len() >= PREFETCHED_TASKS_MIN {
                self.prefetch();
            }
            let Some(task) = self.tasks.pop_front() else { return };
            let calls = !matches!(task, Task::Answer(_) | Task::Evict(_) | Task::Reach(..));
            if calls && std::mem::replace(&mut has_called, true) && should_pause() {
                return self.tasks.push_front(task);
            }
            self.done_bytes += task.bytes();
            if let Err(error) = self.execute(task) {
                return self.outputs.push(Output::Rejected(error));
            }
        }
    }

    fn prefetch(&self) {
        let run = self.tasks.iter().take(PREFETCHED_TASKS).filter_map(|task| match task {
            Task::Apply(_, session, update) => Some((*session, &*update.0)),
            _ => None,
        });
        let mut updates = run.clone().map(|(_, update)| update);
        touch_all(updates.clone());
        self.results.prefetch(run.map(|(session, _)| session));
        self.machine.extension().into_iter().for_each(|it| it.prefetch(&mut updates));
    }

    fn execute(&mut self, task: Task) -> Result<(), NotASnapshot> {
        match task {
            Task::Apply(slot, session, update) => self.apply(slot, session, &update),
            Task::Answer(request) => {
                let kept = match request {
                    RequestId::Update { session, .. } => self.results.get(session).cloned(),
                    RequestId::Open { .. } | RequestId::Change { .. } => None,
                };
                self.outputs.push(Output::Result(request, kept));
            }
            Task::Evict(session) => self.results.remove(session),
            Task::Restore(snapshot) => self.restore(snapshot.0, snapshot.1)?,
            Task::Freeze(protocol, Some(done)) => _ = done.send(Ok(self.freeze(*protocol))),
            Task::Freeze(protocol, None) => {
                self.outputs.push(Output::Frozen(Box::new(self.freeze(*protocol))));
            }
            Task::PassTime(server) => {
                self.latest_call.set(Method::PassTime);
                self.outputs.push(Output::TimePassed(self.machine.pass_time(server, self.now)));
            }
            Task::Reach(slot, at) => (self.applied, self.queued_at) = (self.applied.max(slot), at),
        }
        Ok(())
    }

    fn apply(&mut self, slot: Slot, session: SessionId, update: &Payload) {
        let _context = PanicContext::new(|| (slot, update));
        self.applied = slot;
        if let Some(version) = marked_version(&update.0) {
            self.chain.begin_anew(slot, version, slot <= self.on_disk);
            return self.results.keep(session, slot, Vec::new());
        }
        self.latest_call.set(Method::Apply);
        let result = if slot > self.on_disk {
            self.notes.record(slot, |notes| self.machine.apply_with_notes(slot, &update.0, notes))
        } else if let Some(result) = self.machine.recall(slot) {
            result
        } else {
            self.chain.basis.is_void = true;
            self.feed.note(slot);
            return self.results.remove(session); // Its earlier result must not pass for this one.
        };
        if !self.machine.was_refused(&result) {
            self.feed.note(slot);
        }
        self.chain.add(slot, &update.0, &result);
        self.results.keep(session, slot, result);
    }

    fn restore(&mut self, mut head: Content, mut state: Option<State>) -> Result<(), NotASnapshot> {
        if let Some(state) =
            state.as_mut().filter(|_| !has_all_of(&head, self.machine.applied().unwrap_or_default()))
        {
            self.latest_call.set(Method::Restore);
            state.move_into(&mut self.machine)?;
        }
        (self.applied, self.unnoted) = (head.slot(), self.unnoted.max(head.slot()));
        self.chain.restore(&mut head);
        self.feed.advance(head.slot(), head.slot()); // Discards the feed's earlier slots.
        self.results = Results::restored(head.results);
        self.outputs.push(Output::Restored(state));
        Ok(())
    }

    fn freeze(&self, protocol: Snapshot) -> Taken {
        self.latest_call.set(Method::Snapshot);
        let serialised = || {
            let bytes = self.machine.snapshot()?;
            Some::<Frozen>(Box::new(move |out| out.write_all(&bytes)))
        };
        let state = self.machine.freeze().or_else(serialised)?;
        let mut head = Content { protocol, results: self.results.all(), ..Content::default() };
        self.chain.save(&mut head, self.machine.applied());
        Some((head, state))
    }

    /// The last slot that the state reflects.
    pub(super) fn as_of(&self) -> Slot {
        self.applied.max(self.on_disk)
    }

    /// Drops what belongs to slots that have left the log.
    pub(super) fn trim(&mut self, base: Slot) {
        self.feed.advance(base, self.applied);
        self.notes.trim(base);
    }

    /// Queues a query. One that needs the log is answered at once, because the log stays with the server.
    pub(super) fn ask(&mut self, reply_to: ReplyTo, query: Payload, history: &History<Payload>) {
        if let ReplyTo::Client { .. } = reply_to {
            let (first, last) = (history.base().max(self.unnoted).next(), self.as_of());
            let log = NotedLog { notes: &self.notes, history, first, last };
            if let Some(value) = caught(|| self.machine.query_log(&query.0, &log)).transpose() {
                return self.outputs.push(Output::Value(reply_to, value, last));
            }
        }
        self.queries.push_back((reply_to, query));
    }
}

/// A query changes nothing, so the machine is sound after its panic. Its client would take it to the next server otherwise.
fn caught<T>(query: impl FnOnce() -> T) -> Result<T, Failure> {
    catch_unwind(AssertUnwindSafe(query)).map_err(|_| Failure::Panicked)
}
