//! The layer's requests to its own server. The server retries each until its group answers, so the layer keeps one of a kind in flight.

use leasehold_engine::clock::Clock;
use leasehold_engine::host::{Applied, Done, NodeError};
use leasehold_engine::payload::Payload;
use leasehold_engine::server::Server;
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::storage::Storage;
use leasehold_transport::Network;
use spec::{LocalTime, Role};
use tokio::sync::oneshot::error::TryRecvError;
use tokio::sync::oneshot::{self, Receiver};

use super::entry::{Question, Reply, decode, encode};

/// All that the layer needs of a server. None of it calls a state machine.
pub trait Groups {
    /// As [`Server::propose`].
    fn propose(&mut self, group: u16, update: Payload, done: Done<Applied>);
    /// As [`Server::query`].
    fn query(&mut self, group: u16, query: Payload, done: Done<Vec<u8>>);
    /// As [`Server::catch_up_from_followers`].
    fn catch_up_from_followers(&mut self, group: u16);
    /// Whether this server leads the group.
    fn leads(&self, group: u16) -> bool;
    /// The local time.
    fn now(&self) -> LocalTime;
}

impl<C: Clock, D: Storage, N: Network, S: StateMachine> Groups for Server<C, D, N, S> {
    fn propose(&mut self, group: u16, update: Payload, done: Done<Applied>) {
        self.propose(group, update, done);
    }

    fn query(&mut self, group: u16, query: Payload, done: Done<Vec<u8>>) {
        self.query(group, query, done);
    }

    fn catch_up_from_followers(&mut self, group: u16) {
        self.catch_up_from_followers(group);
    }

    fn leads(&self, group: u16) -> bool {
        self.replica(group).is_some_and(|replica| matches!(replica.role(), Role::Leading(_)))
    }

    fn now(&self) -> LocalTime {
        self.now()
    }
}

/// At most one request in flight.
#[derive(Default)]
pub(super) enum Request {
    #[default]
    Idle,
    Proposed(Receiver<Result<Applied, NodeError>>),
    Asked(Receiver<Result<Vec<u8>, NodeError>>),
}

impl Request {
    pub(super) fn propose(server: &mut dyn Groups, group: u16, entry: impl Into<Payload>) -> Self {
        let (done, result) = oneshot::channel();
        server.propose(group, entry.into(), done);
        Self::Proposed(result)
    }

    pub(super) fn ask(server: &mut dyn Groups, group: u16, question: &Question) -> Self {
        let (done, answer) = oneshot::channel();
        server.query(group, encode(question).into(), done);
        Self::Asked(answer)
    }

    pub(super) fn is_idle(&self) -> bool {
        matches!(self, Self::Idle)
    }

    /// The reply, if the request has ended. It is idle from then on.
    pub(super) fn take_reply(&mut self) -> Option<Result<Reply, NodeError>> {
        let received = match self {
            Self::Idle => return None,
            Self::Proposed(result) => result.try_recv().map(|it| it.map(|(_, reply)| reply)),
            Self::Asked(answer) => answer.try_recv(),
        };
        if received == Err(TryRecvError::Empty) {
            return None;
        }
        *self = Self::Idle;
        let reply = received.unwrap_or(Err(NodeError::OutcomeUnknown));
        Some(reply.and_then(|reply| decode(&reply).ok_or(NodeError::OutcomeUnknown)))
    }
}
