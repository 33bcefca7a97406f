//! The updates and reads of the program that embeds an executor.
//!
//! Like any client it has one batch in flight, and sends the next once that is executed. So its updates keep their order, whichever
//! groups order them, and executors need none of the paper's backlogs for each client.

use std::collections::VecDeque;

use leasehold_engine::clock::millis;
use leasehold_engine::host::{Applied, Done, NodeError};
use leasehold_engine::payload::Payload;
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::wire::GROUP;
use spec::{LocalTime, Slot, Span};

use super::entry::{Question, Reply, Turn, take_batch};
use super::executor::Executor;
use super::request::{Groups, Request};

/// The pause after a group has refused a batch because of its backlog.
const RETRY_AFTER: Span = millis(100);

struct Batch {
    entry: Payload,
    callers: Vec<Done<Applied>>,
    request: Request,
    send_at: LocalTime,
    turn: Option<Turn>,
}

pub(super) struct Local {
    groups: u16,
    waiting_max: usize,
    /// The group that was given the last batch.
    group: u16,
    updates: VecDeque<(Payload, Done<Applied>)>,
    batch: Option<Batch>,
    reads: Vec<(Payload, Done<Vec<u8>>)>,
    /// The reads that had arrived when the first group was last asked for its turns, and its answer.
    begun_reads: Vec<(Payload, Done<Vec<u8>>)>,
    asking: Request,
    round: u64,
}

impl Local {
    pub(super) fn new(groups: u16, waiting_max: usize) -> Self {
        Self {
            groups,
            waiting_max,
            group: GROUP,
            updates: VecDeque::new(),
            batch: None,
            reads: Vec::new(),
            begun_reads: Vec::new(),
            asking: Request::Idle,
            round: 0,
        }
    }

    pub(super) fn propose(&mut self, update: Payload, done: Done<Applied>) {
        if self.updates.len() < self.waiting_max {
            self.updates.push_back((update, done));
        } else {
            let _ = done.send(Err(NodeError::Busy)); // The caller may have stopped waiting, here and below.
        }
    }

    pub(super) fn query(&mut self, query: Payload, done: Done<Vec<u8>>) {
        if self.reads.len() < self.waiting_max {
            self.reads.push((query, done));
        } else {
            let _ = done.send(Err(NodeError::Busy));
        }
    }

    pub(super) fn tend(
        &mut self,
        server: &mut dyn Groups,
        executor: &Executor<impl StateMachine>,
        now: LocalTime,
    ) {
        self.finish_batch(executor, now);
        self.send_batch(server, now);
        self.serve_reads(server, executor);
    }

    fn finish_batch(&mut self, executor: &Executor<impl StateMachine>, now: LocalTime) {
        let Some(mut batch) = self.batch.take() else { return };
        match batch.request.take_reply() {
            None => {}
            Some(Ok(Reply::Ordered(turn))) => batch.turn = Some(turn),
            Some(Ok(_)) => batch.send_at = now + RETRY_AFTER,
            Some(Err(error)) => return fail(batch.callers, error),
        }
        match batch.turn.filter(|&turn| turn < executor.next_turn()).map(|turn| executor.results(turn)) {
            None => self.batch = Some(batch),
            Some(None) => fail(batch.callers, NodeError::OutcomeUnknown),
            Some(Some((first, results))) => {
                for ((slot, result), done) in (first.0..).zip(results).zip(batch.callers) {
                    let _ = done.send(Ok((Slot(slot), result.0.to_vec())));
                }
            }
        }
    }

    fn send_batch(&mut self, server: &mut dyn Groups, now: LocalTime) {
        if self.batch.is_none() {
            self.updates.retain(|(_, done)| !done.is_closed());
            self.batch = (!self.updates.is_empty()).then(|| {
                let (entry, callers) = take_batch(&mut self.updates);
                Batch { entry, callers, request: Request::Idle, send_at: now, turn: None }
            });
        }
        let is_due =
            |batch: &&mut Batch| batch.turn.is_none() && batch.request.is_idle() && batch.send_at <= now;
        let Some(batch) = self.batch.as_mut().filter(is_due) else { return };
        // A group that this server leads needs no forwarding.
        let mut in_turn = (1..=self.groups).map(|ahead| (self.group + ahead) % self.groups);
        self.group = in_turn.find(|&group| server.leads(group)).unwrap_or((self.group + 1) % self.groups);
        batch.request = Request::propose(server, self.group, batch.entry.clone());
    }

    fn serve_reads(&mut self, server: &mut dyn Groups, executor: &Executor<impl StateMachine>) {
        match self.asking.take_reply() {
            None => {}
            Some(Ok(Reply::Turns { turns, .. })) => self.round = turns,
            Some(_) => fail(self.begun_reads.drain(..).map(|(_, done)| done), NodeError::Busy),
        }
        while self.asking.is_idle()
            && let Some(value) =
                self.begun_reads.last().and_then(|(query, _)| executor.read(self.round, &query.0))
            && let Some((_, done)) = self.begun_reads.pop()
        {
            let _ = done.send(Ok(value));
        }
        if self.begun_reads.is_empty() && !self.reads.is_empty() {
            std::mem::swap(&mut self.begun_reads, &mut self.reads);
            self.asking = Request::ask(server, GROUP, &Question::Turns);
        }
    }
}

fn fail<T>(callers: impl IntoIterator<Item = Done<T>>, error: NodeError) {
    callers.into_iter().for_each(|done| drop(done.send(Err(error))));
}
