//! The layer's requests to its own server. The server retries each until its group answers, so the layer keeps one of a kind in flight.

use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::host::{Applied, Done, NodeError};
use leasehold_engine::server::Environment;
use leasehold_engine::server::{Server, Stopped};
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::wire::client_message::GROUP;
use spec::internal::apply::{StoredTrust, Trust};
use spec::internal::handover::Doubt;
use spec::internal::slow_reads::SlowReads;
use spec::{LocalTime, Role, ServerId, ServerSet, Slot};
use tokio::sync::oneshot::error::TryRecvError;
use tokio::sync::oneshot::{self, Receiver};

use super::entry::{Query, Reply, decode, encode};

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
    /// A group's voters and learners. If they are unknown, each executor confirms its own results, and the primary renews its claim every second.
    fn servers_of(&self, _group: u16) -> Option<ServerSet> {
        None
    }
    /// Whether the first group has had its switch, so that every server knows the audit.
    fn is_switched(&self) -> bool {
        true
    }
    /// Whether a peer and this server hear each other, and that peer can write.
    fn is_able(&self, _peer: ServerId) -> bool {
        false
    }
    /// What the data directory says of the executor's state machine.
    fn directory(&mut self) -> StoredTrust {
        StoredTrust::default()
    }
    /// Stores a change of that.
    fn store_trust(&mut self, _trust: Trust) -> Result<(), Stopped> {
        Ok(())
    }
    /// Tells the peers of a doubt about that state machine, and of a slow read that it executes. Returns the reads that they execute.
    fn share_news(&mut self, _doubt: Option<Doubt>, _slow_read: Option<u64>) -> SlowReads {
        SlowReads::default()
    }
}

impl<E: Environment, S: StateMachine> Groups for Server<E, S> {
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

    fn servers_of(&self, group: u16) -> Option<ServerSet> {
        Some(self.members_of(group)?.membership.members().collect())
    }

    fn is_switched(&self) -> bool {
        self.has_switch_in(GROUP)
    }

    fn is_able(&self, peer: ServerId) -> bool {
        self.is_able(peer)
    }

    fn directory(&mut self) -> StoredTrust {
        self.merged_directory()
    }

    fn store_trust(&mut self, trust: Trust) -> Result<(), Stopped> {
        Ok(self.store_merged_trust(trust)?)
    }

    fn share_news(&mut self, doubt: Option<Doubt>, slow_read: Option<u64>) -> SlowReads {
        self.share_merged_news(doubt, slow_read)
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

    pub(super) fn ask(server: &mut dyn Groups, group: u16, query: &Query) -> Self {
        let (done, answer) = oneshot::channel();
        server.query(group, encode(query).into(), done);
        Self::Asked(answer)
    }

    pub(super) fn is_idle(&self) -> bool {
        matches!(self, Self::Idle)
    }

    /// The reply, if the request has ended. It is idle from then on.
    pub(super) fn take_reply(&mut self) -> Option<Result<Reply, NodeError>> {
        Some(self.take_result()?.and_then(|(_, reply)| decode(&reply).ok_or(NodeError::OutcomeUnknown)))
    }

    /// The undecoded reply, with an entry's slot, if the request has ended. The request is idle from then on.
    pub(super) fn take_result(&mut self) -> Option<Result<Applied, NodeError>> {
        let received = match self {
            Self::Idle => return None,
            Self::Proposed(result) => result.try_recv(),
            Self::Asked(answer) => answer.try_recv().map(|answer| answer.map(|reply| (Slot::NONE, reply))),
        };
        if received == Err(TryRecvError::Empty) {
            return None;
        }
        *self = Self::Idle;
        Some(received.unwrap_or(Err(NodeError::OutcomeUnknown)))
    }
}
