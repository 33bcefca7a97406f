//! Several operations under way at once. Now every `leasehold::client::Client` has that.

use std::collections::VecDeque;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};
use std::{fmt, io, thread};

use spec::{ServerId, Slot};

use super::{Client, ClientError, Destination, Event};
use crate::payload::Payload;
use crate::polling;

/// Names an operation of a [`Pool`]; they count up.
pub type Ticket = u64;

/// What a client wants.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Operation {
    /// Apply an update.
    Propose(Payload),
    /// Answer a query.
    Read(Payload),
    /// Answer a query from the state of whichever server is asked.
    ReadStale(Payload),
    /// Tell what was learnt from a slot on.
    Since(Slot),
    /// Make this server the leader; the most up-to-date one but the leader, if none is named.
    Transfer(Option<ServerId>),
}

/// How an operation ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Ended {
    /// The update is applied.
    Applied {
        /// Where in the log.
        slot: Slot,
        /// The state machine's result.
        result: Payload,
    },
    /// The answer to the query.
    Value {
        /// What the state machine said.
        value: Payload,
        /// The last slot that its state reflects.
        as_of: Slot,
    },
    /// What was learnt, slot by slot.
    Since(Vec<Event>),
    /// What was learnt there is no longer in the log. It has what begins at this slot.
    Compacted(Slot),
    /// That server is to lead now.
    Transferred(ServerId),
    /// No server that could take over was heard of by the leader, which leads on.
    NoSuccessor,
    /// The session was evicted. Whether a copy of the update was applied before that is not known.
    SessionLost,
    /// The client's key does not allow it.
    Forbidden,
}

type Running = Pin<Box<dyn Future<Output = Result<Ended, ClientError>> + Send>>;

/// A client with several operations under way. Their order among each other is not defined.
pub struct Pool {
    client: Client,
    sessions: usize,
    waiting: VecDeque<Waiting>,
    running: Vec<(Ticket, Running)>,
    last: Ticket,
}

struct Waiting {
    ticket: Ticket,
    operation: Operation,
    begun: Instant,
    patience: Duration,
}

impl Pool {
    /// A client with at most so many operations under way; further ones wait for their turn.
    ///
    /// # Errors
    /// If no socket can be had, or no server is named.
    pub fn new(destination: &Destination, sessions: usize) -> io::Result<Self> {
        let client = Client::new(destination, Duration::ZERO)?;
        Ok(Self { client, sessions: sessions.max(1), waiting: VecDeque::new(), running: Vec::new(), last: 0 })
    }

    /// Queues an operation. It has ended after `patience`, from now on, one way or the other.
    pub fn begin(&mut self, operation: Operation, patience: Duration) -> Ticket {
        self.last += 1;
        self.waiting.push_back(Waiting { ticket: self.last, operation, begun: Instant::now(), patience });
        self.last
    }

    /// How many operations have been begun whose end was not told yet.
    #[must_use]
    pub fn pending(&self) -> usize {
        self.waiting.len() + self.running.len()
    }

    /// Waits until an operation ends; none if none is pending. They end in any order.
    ///
    /// # Errors
    /// None any more: a failure of the socket stands beside each ticket.
    pub fn next_ended(&mut self) -> io::Result<Option<(Ticket, Result<Ended, ClientError>)>> {
        let waker = polling::waker();
        while self.pending() > 0 {
            self.start_waiting();
            for at in 0..self.running.len() {
                if let Poll::Ready(ended) = self.running[at].1.as_mut().poll(&mut Context::from_waker(&waker))
                {
                    return Ok(Some((self.running.remove(at).0, ended)));
                }
            }
            if let Some(late) = self.take_late() {
                return Ok(Some((late.ticket, Err(ClientError::NoAnswer(late.patience)))));
            }
            thread::park_timeout(self.waiting.iter().map(Waiting::left).min().unwrap_or(Duration::MAX));
        }
        Ok(None)
    }

    fn start_waiting(&mut self) {
        while self.running.len() < self.sessions
            && let Some(next) = self.waiting.pop_front()
        {
            let client = self.client.with_patience(next.left());
            self.running.push((next.ticket, start(client, next.operation)));
        }
    }

    /// An operation whose time is over before its turn came.
    fn take_late(&mut self) -> Option<Waiting> {
        let at = self.waiting.iter().position(|waiting| waiting.left().is_zero())?;
        self.waiting.remove(at)
    }
}

impl Waiting {
    fn left(&self) -> Duration {
        self.patience.saturating_sub(self.begun.elapsed())
    }
}

impl fmt::Debug for Pool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pool").field("pending", &self.pending()).finish_non_exhaustive()
    }
}

/// Sends a proposal or a read at once. The two rare operations block whoever polls them.
fn start(mut client: Client, operation: Operation) -> Running {
    let value = |as_of, value: Vec<u8>| Ended::Value { value: value.into(), as_of };
    match operation {
        Operation::Propose(update) => {
            let applied = client.current.propose(&*update.0);
            end(async {
                Ok(applied.await.map(|(slot, result)| Ended::Applied { slot, result: result.into() })?)
            })
        }
        Operation::Read(query) => {
            let read = client.current.read_as_of(&*query.0);
            end(async move { Ok(read.await.map(|(as_of, answer)| value(as_of, answer))?) })
        }
        Operation::ReadStale(query) => {
            let read = client.current.read_stale(&*query.0, None);
            end(async move { Ok(read.await.map(|stale| value(stale.as_of, stale.value))?) })
        }
        Operation::Since(first) => end(async move {
            let event = client.watch(first).next_within(Duration::ZERO)?;
            Ok(Ended::Since(event.into_iter().collect()))
        }),
        Operation::Transfer(to) => end(async move { client.transfer(to).map(Ended::Transferred) }),
    }
}

/// A refusal by a server is an end to a pool, and no error.
fn end(operation: impl Future<Output = Result<Ended, ClientError>> + Send + 'static) -> Running {
    Box::pin(async {
        operation.await.or_else(|error| match error {
            ClientError::Compacted { first, .. } => Ok(Ended::Compacted(first)),
            ClientError::NoSuccessor => Ok(Ended::NoSuccessor),
            ClientError::SessionLost => Ok(Ended::SessionLost),
            ClientError::Forbidden => Ok(Ended::Forbidden),
            error => Err(error),
        })
    })
}
