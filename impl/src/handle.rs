//! What a program asks of the server that it has started, from any thread or task.

use std::sync::mpsc::{self, Sender};
use std::time::Duration;

use leasehold_transport::Waker;
use spec::{Command, ServerId, Slot};
use tokio::sync::oneshot;

use crate::client::REQUEST_BYTES_MAX;
use crate::host::{Applied, Done, NodeError};
use crate::kv::router::Groups;
use crate::payload::Payload;
use crate::status::Status;

/// What the server's thread is to do, for one of its groups.
#[derive(Debug)]
pub(crate) enum Order {
    Propose(u16, Payload, Done<Applied>),
    Read(u16, Payload, Done<Vec<u8>>),
    Status(u16, Sender<Status>),
    Learnt(u16, Slot, Sender<Option<Command<Payload>>>),
    Transfer(u16, Option<ServerId>, Sender<bool>),
    Campaign(u16),
    Stop,
}

/// What a server will say. An update whose answer is dropped is given up if it is not under way yet.
pub type Pending<T> = crate::pending::Pending<T, NodeError>;

/// What can be asked of a running server, from any thread. Clones ask the same server, which is stopped by its [`Node`](crate::node::Node) only.
#[derive(Clone, Debug)]
pub struct Handle {
    group: u16,
    orders: Sender<Order>,
    waker: Waker,
}

impl Handle {
    /// One for the server that takes these orders, and is woken by this.
    pub(crate) fn new(group: u16, orders: Sender<Order>, waker: Waker) -> Self {
        Self { group, orders, waker }
    }

    /// The same for another of the server's groups, instead of the first.
    #[must_use]
    pub fn group(&self, group: u16) -> Self {
        Self { group, ..self.clone() }
    }

    /// Proposes an update. The answer is its slot and result, once it is learnt and applied at this server, which takes until a
    /// quorum can be reached.
    ///
    /// Many can be under way at once, and those that are may be applied in any order: await one before you propose what must
    /// come after it.
    pub fn propose(&self, update: impl Into<Vec<u8>>) -> Pending<Applied> {
        self.request(update.into(), || NodeError::OutcomeUnknown, Order::Propose)
    }

    /// Asks the state machine. The answer reflects every update that was acknowledged before the call, at whichever server: it is
    /// the leader's, to which this server passes the question on unless it leads itself.
    pub fn read(&self, query: impl Into<Vec<u8>>) -> Pending<Vec<u8>> {
        self.request(query.into(), || NodeError::Stopped, Order::Read)
    }

    fn request<T: Send + 'static>(
        &self,
        bytes: Vec<u8>,
        if_stopped: fn() -> NodeError,
        order: impl FnOnce(u16, Payload, Done<T>) -> Order,
    ) -> Pending<T> {
        let (done, answer) = oneshot::channel();
        if bytes.len() > REQUEST_BYTES_MAX {
            let _ = done.send(Err(NodeError::TooLong { bytes: bytes.len(), max: REQUEST_BYTES_MAX }));
        } else {
            self.order(order(self.group, bytes.into(), done));
        }
        Pending::begin(async move { answer.await.unwrap_or_else(|_| Err(if_stopped())) })
    }

    /// How it is; none if it has stopped.
    #[must_use]
    pub fn status(&self) -> Option<Status> {
        self.ask(|done| Order::Status(self.group, done))
    }

    /// What it knows to be chosen for a slot.
    #[must_use]
    pub fn learnt(&self, slot: Slot) -> Option<Command<Payload>> {
        self.ask(|done| Order::Learnt(self.group, slot, done)).flatten()
    }

    /// Gives up leading in favour of `to`, or of the most up-to-date server if none is named. Whether it did: not if it
    /// does not lead, or has heard of nobody who could take over.
    #[must_use]
    pub fn transfer(&self, to: Option<ServerId>) -> bool {
        self.ask(|done| Order::Transfer(self.group, to, done)).unwrap_or(false)
    }

    /// Stands for election at once, whoever leads: a rival without a lease is deposed by it, a lease is waited for.
    pub fn campaign(&self) {
        self.order(Order::Campaign(self.group));
    }

    /// What the node's thread answers at once; none if it has stopped.
    fn ask<T>(&self, order: impl FnOnce(Sender<T>) -> Order) -> Option<T> {
        let (done, answer) = mpsc::channel();
        self.order(order(done));
        answer.recv().ok()
    }

    pub(crate) fn order(&self, order: Order) {
        let _ = self.orders.send(order); // A node that has stopped drops it, which whoever waits for an answer sees.
        self.waker.wake();
    }
}

/// How long whoever asks for what concerns several groups waits.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Where a runtime of tokio runs, for its clock.
impl Groups for Handle {
    type Error = NodeError;

    fn propose(&self, group: u16, change: Vec<u8>) -> Pending<Applied> {
        self.group(group).propose(change)
    }

    fn read(&self, group: u16, question: Vec<u8>) -> Pending<Vec<u8>> {
        self.group(group).read(question)
    }

    async fn pause(&self, length: Duration) {
        tokio::time::sleep(length).await;
    }

    fn timeout(&self) -> Duration {
        TIMEOUT
    }

    fn late(&self) -> NodeError {
        NodeError::Busy
    }

    fn unexpected() -> NodeError {
        NodeError::Busy
    }

    fn is_removed(error: &NodeError) -> bool {
        *error == NodeError::Removed
    }
}
