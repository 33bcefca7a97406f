//! The updates and reads of the program that embeds an executor.
//!
//! The program has one batch in flight, like any client, and sends the next once that is executed. So its updates keep their order,
//! whichever groups order them, and executors need none of the paper's backlogs for each client.

use std::collections::VecDeque;

use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::host::freshness::Era;
use leasehold_engine::host::{Applied, Done, NodeError, Taken};
use leasehold_engine::support::clock::millis;
use leasehold_engine::wire::client_message::GROUP;
use leasehold_engine::wire::failure::Failure;
use spec::{LocalTime, ServerId, Slot, Span};

use super::call::OwnRead;
use super::entry::{Query, Reply, Turn};
use super::executor::Executor;
use super::queue::Queue;
use super::relay::Relay;
use super::request::{Groups, Request};

/// The pause after a group has refused a batch because of its backlog.
const RETRY_AFTER: Span = millis(100);
/// A longer batch is not worth forwarding to save a round of consensus.
const SHORT_BYTES_MAX: usize = 4 << 10;
/// So many reads are relayed at a time.
const RELAYED_MAX: usize = 32;

struct Batch {
    entry: Payload,
    /// Those who wait, and how many have their result.
    callers: VecDeque<Done<Applied>>,
    answered: usize,
    request: Request,
    send_at: LocalTime,
    turn: Option<Turn>,
    relay: Relay,
}

struct BegunRead {
    read: OwnRead,
    nonce: u64,
    relay: Relay,
}

pub(super) struct Local {
    me: ServerId,
    groups: u16,
    /// Whether this server is in every group. Otherwise it may never execute what it waits for.
    is_member: bool,
    /// Whether other executors are asked: for that reason, or because this copy is in doubt.
    relays: bool,
    /// The group that was given the last batch, the slot of the last result, and whether the one before was this node's too.
    group: u16,
    last: u64,
    is_alone: bool,
    updates: Queue<Result<Applied, NodeError>>,
    batch: Option<Batch>,
    reads: Queue<Result<Vec<u8>, NodeError>>,
    backups: Queue<Result<Taken, NodeError>>,
    fresh: Queue<Result<Era, NodeError>>,
    /// The reads that had arrived when the first group was last asked for its turns, and its answer.
    begun_reads: VecDeque<BegunRead>,
    asking: Request,
    round: u64,
}

impl Local {
    pub(super) fn new(me: ServerId, groups: u16, waiting_max: usize) -> Self {
        Self {
            me,
            groups,
            is_member: true,
            relays: false,
            group: GROUP,
            last: 0,
            is_alone: false,
            updates: Queue::new(waiting_max),
            batch: None,
            reads: Queue::new(waiting_max),
            backups: Queue::new(waiting_max),
            fresh: Queue::new(waiting_max),
            begun_reads: VecDeque::new(),
            asking: Request::Idle,
            round: 0,
        }
    }

    pub(super) fn propose(&mut self, update: Payload, done: Done<Applied>) {
        self.updates.push(update, done, || Err(NodeError::Busy));
    }

    pub(super) fn query(&mut self, query: Payload, done: Done<Vec<u8>>) {
        self.reads.push(query, done, || Err(NodeError::Busy));
    }

    pub(super) fn freeze(&mut self, done: Done<Taken>) {
        self.backups.push(Payload::default(), done, || Err(NodeError::Busy));
    }

    pub(super) fn await_fresh(&mut self, done: Done<Era>) {
        self.fresh.push(Payload::default(), done, || Err(NodeError::Busy));
    }

    /// When a relayed query is next due.
    pub(super) fn due(&self) -> Option<LocalTime> {
        if !self.relays {
            return None;
        }
        let reads = self.begun_reads.iter().take(RELAYED_MAX).map(|it| &it.relay);
        reads.chain(self.batch.as_ref().map(|it| &it.relay)).filter_map(Relay::due).min()
    }

    pub(super) fn poll(
        &mut self,
        server: &mut dyn Groups,
        executor: &mut Executor,
        is_member: bool,
        now: LocalTime,
    ) {
        (self.is_member, self.relays) = (is_member, !is_member || executor.applier.is_in_doubt());
        self.finish_batch(server, executor, now);
        self.send_batch(server, executor, now);
        self.finish_reads(server, executor, now);
        if self.begun_reads.is_empty() && (!executor.has_own_reads() || executor.applier.is_in_doubt()) {
            self.begin_reads(server, executor.withdraw_own_reads(), now);
        }
    }

    fn finish_batch(&mut self, server: &mut dyn Groups, executor: &mut Executor, now: LocalTime) {
        let Some(batch) = &mut self.batch else { return };
        match batch.request.take_reply() {
            None => {}
            Some(Ok(Reply::Ordered(turn))) => batch.turn = Some(turn),
            Some(Ok(_)) if batch.callers.iter().all(Done::is_closed) => batch.callers.clear(),
            Some(Ok(_)) => batch.send_at = now + RETRY_AFTER,
            Some(Err(error)) => fail(batch.callers.drain(..), error),
        }
        while let Some(turn) = batch.turn.filter(|_| !batch.callers.is_empty()) {
            let (skip, waiting) = (batch.answered, batch.callers.len());
            let reply = match executor.results(turn, skip, false) {
                Reply::Awaits(_) if !self.relays => None,
                Reply::Awaits(_) => {
                    batch.relay.ask(server, self.groups, &Query::Results { turn, skip }, self.is_member, now)
                }
                reply => Some(reply),
            };
            match reply {
                None => break,
                Some(Reply::Results(first, results)) => {
                    self.is_alone = first.0 == self.last + 1;
                    let callers = std::iter::from_fn(|| batch.callers.pop_front());
                    for ((slot, result), done) in (first.0..).zip(results).zip(callers) {
                        self.last = slot;
                        let _ = done.send(Ok((Slot(slot), result.0.to_vec()))); // The caller may have stopped waiting.
                    }
                }
                Some(Reply::NoExecutor) => fail(batch.callers.drain(..), NodeError::OutcomeUnknown),
                Some(_) => fail(batch.callers.pop_front(), NodeError::OutcomeUnknown),
            }
            batch.answered += waiting - batch.callers.len();
            batch.relay = Relay::default();
        }
        self.batch.take_if(|batch| batch.callers.is_empty());
    }

    fn send_batch(&mut self, server: &mut dyn Groups, executor: &Executor, now: LocalTime) {
        if self.batch.is_none() {
            self.batch = self.updates.take_batch().map(|(entry, callers)| {
                let (request, relay) = Default::default();
                Batch { entry, callers, answered: 0, request, send_at: now, turn: None, relay }
            });
        }
        let is_due =
            |batch: &&mut Batch| batch.turn.is_none() && batch.request.is_idle() && batch.send_at <= now;
        let Some(batch) = self.batch.as_mut().filter(is_due) else { return };
        // The group whose turn it is makes no other give one up. A group that this server leads needs no forwarding.
        self.group =
            if self.is_alone && self.last == executor.applied() && batch.entry.0.len() <= SHORT_BYTES_MAX {
                executor.next_turn().group
            } else {
                let mut in_turn = (1..=self.groups).map(|ahead| (self.group + ahead) % self.groups);
                in_turn.find(|&group| server.leads(group)).unwrap_or((self.group + 1) % self.groups)
            };
        batch.request = Request::propose(server, self.group, batch.entry.clone());
    }

    fn begin_reads(&mut self, server: &mut dyn Groups, withdrawn: VecDeque<OwnRead>, now: LocalTime) {
        let queries =
            std::iter::from_fn(|| self.reads.pop()).map(|(query, done)| OwnRead::Query(query, done));
        let backups = std::iter::from_fn(|| self.backups.pop()).map(|(_, done)| OwnRead::Backup(done));
        let fresh = std::iter::from_fn(|| self.fresh.pop()).map(|(_, done)| OwnRead::Fresh(done));
        let nonces = (now.0.unsigned_abs()..).map(|count| count << u8::BITS | u64::from(self.me.0));
        let begin = |(read, nonce)| BegunRead { read, nonce, relay: Relay::default() };
        self.begun_reads
            .extend(withdrawn.into_iter().chain(queries).chain(backups).chain(fresh).zip(nonces).map(begin));
        if !self.begun_reads.is_empty() {
            self.asking = Request::ask(server, GROUP, &Query::Turns);
        }
    }

    fn finish_reads(&mut self, server: &mut dyn Groups, executor: &mut Executor, now: LocalTime) {
        match self.asking.take_reply() {
            None if self.begun_reads.is_empty() || !self.asking.is_idle() => return,
            None => {}
            Some(Ok(Reply::Turns { turns, .. })) => self.round = turns,
            Some(_) => return self.begun_reads.drain(..).for_each(|it| end(it.read, Err(NodeError::Busy))),
        }
        if executor.reach(self.round) {
            executor.read_own(self.begun_reads.drain(..).map(|it| it.read));
        } else if self.relays {
            self.relay_reads(server, now);
        }
    }

    fn relay_reads(&mut self, server: &mut dyn Groups, now: LocalTime) {
        let mut index = 0;
        while let Some(BegunRead { read, nonce, relay }) =
            self.begun_reads.get_mut(index).filter(|_| index < RELAYED_MAX)
        {
            let ended = match read {
                OwnRead::Backup(_) | OwnRead::Fresh(_) if self.is_member => Some(Err(NodeError::Busy)),
                OwnRead::Backup(_) | OwnRead::Fresh(_) => Some(Err(NodeError::Removed)),
                OwnRead::Query(query, _) => {
                    let asked = Query::ReadOnce { round: self.round, query: query.clone(), nonce: *nonce };
                    relay.ask(server, self.groups, &asked, self.is_member, now).map(|reply| match reply {
                        Reply::Value(value) => Ok(value.0.to_vec()),
                        Reply::TooLong(bytes) => Err(NodeError::Read(Failure::TooLong { bytes })),
                        Reply::Panicked => Err(NodeError::Read(Failure::Panicked)),
                        _ => Err(NodeError::Busy),
                    })
                }
            };
            match ended.and_then(|ended| Some((self.begun_reads.remove(index)?, ended))) {
                Some((begun, ended)) => end(begun.read, ended),
                None => index += 1,
            }
        }
    }
}

/// Ends a read without this server's machine.
fn end(read: OwnRead, ended: Result<Vec<u8>, NodeError>) {
    match read {
        OwnRead::Query(_, done) => drop(done.send(ended)),
        OwnRead::Backup(done) => drop(done.send(ended.map(|_| None))),
        OwnRead::Fresh(done) => _ = done.send(ended.and(Err(NodeError::Busy))),
    }
}

fn fail<T>(callers: impl IntoIterator<Item = Done<T>>, error: NodeError) {
    callers.into_iter().for_each(|done| drop(done.send(Err(error))));
}
