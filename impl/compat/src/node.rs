//! A server on a thread of its own, whose answers come through channels. Now `leasehold::Node`.

mod error;
mod notice;
pub(crate) mod relay;

use std::any::Any;
use std::mem;
use std::net::SocketAddr;
use std::sync::mpsc::Receiver;

pub use error::StartError;
use leasehold::memory_log::MemoryLog;
pub use leasehold::node::GROUP;
use leasehold::server::Stopped;
use leasehold::status::Status;
pub use notice::Notice;
use relay::{Learnt, Relay};
use spec::{Command, ServerId, Slot, View};

use crate::config::NodeConfig;
use crate::data::GroupsError;
use crate::kv::Store;
use crate::payload::Payload;
use crate::state_machine::StateMachine;

/// A running server. Dropping it stops the server.
#[derive(Debug)]
pub struct Node {
    current: leasehold::Node,
    updates: Relay<Learnt>,
    reads: Relay<Result<Vec<u8>, View>>,
    /// After `current`, so that it is dropped after the server has stopped.
    _memory_log: Option<MemoryLog>,
}

impl Node {
    /// Starts a server with an empty state machine, to which its log is applied.
    ///
    /// # Errors
    /// If the configuration, the log or the address cannot be used.
    pub fn start<S>(config: &NodeConfig, machine: S) -> Result<Self, StartError>
    where
        S: StateMachine + Send + 'static,
    {
        Self::start_with(config, machine, |_| {})
    }

    /// Like [`Node::start`], but passes notices to `notify`, which runs on the node's thread and blocks it.
    ///
    /// # Errors
    /// As [`Node::start`]; and if the configuration has more than one group, each of which needs a machine.
    pub fn start_with<S>(
        config: &NodeConfig,
        machine: S,
        notify: impl FnMut(&Notice) + Send + 'static,
    ) -> Result<Self, StartError>
    where
        S: StateMachine + Send + 'static,
    {
        if config.groups != 1 {
            return Err(GroupsError::OneMachine(config.groups).into());
        }
        let mut machine = Some(machine);
        Self::start_groups(config, |_| machine.take().expect("one group asks once"), notify)
    }

    /// Like [`Node::start_with`], with a state machine for each configured group. [`Node::propose`] and its like are about the first.
    ///
    /// # Errors
    /// As [`Node::start`].
    pub fn start_groups<S>(
        config: &NodeConfig,
        machine: impl FnMut(u16) -> S,
        mut notify: impl FnMut(&Notice) + Send + 'static,
    ) -> Result<Self, StartError>
    where
        S: StateMachine + Send + 'static,
    {
        let mut current = config.into();
        leasehold::Node::check(&current)?;
        let memory_log = config.memory_log.then(|| MemoryLog::begin(&mut current)).transpose()?;
        if memory_log.is_some() {
            notify(&Notice::Forgetful);
        }
        let notify = move |notice: &_| Notice::of(notice).iter().for_each(&mut notify);
        let current = start_current(&current, (0..config.groups).map(machine).collect(), notify)?;
        let updates =
            Relay::start("updates", current.handle(), relay::propose).map_err(StartError::Thread)?;
        let reads = Relay::start("reads", current.handle(), relay::read).map_err(StartError::Thread)?;
        Ok(Self { current, updates, reads, _memory_log: memory_log })
    }

    /// The address that it is bound to.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.current.address()
    }

    /// The address of its status page, if it has one.
    #[must_use]
    pub fn page(&self) -> Option<SocketAddr> {
        self.current.page()
    }

    /// Proposes an update, after those proposed here before. The receiver is told its slot and result when it is applied here; it is
    /// disconnected if the node stops first, and the outcome is unknown then.
    pub fn propose(&self, update: impl Into<Vec<u8>>) -> Receiver<Learnt> {
        self.updates.ask(update.into())
    }

    /// Asks the state machine. The receiver is told the answer, which reflects every update that was acknowledged before the call, or
    /// the view whose leader may be asked instead.
    pub fn read(&self, query: impl Into<Vec<u8>>) -> Receiver<Result<Vec<u8>, View>> {
        self.reads.ask(query.into())
    }

    /// Its status; none if it has stopped.
    #[must_use]
    pub fn status(&self) -> Option<Status> {
        self.current.status()
    }

    /// What it knows to be chosen for a slot.
    #[must_use]
    pub fn learnt(&self, slot: Slot) -> Option<Command<Payload>> {
        self.current.learnt(slot)
    }

    /// Gives up leading in favour of `to`, or of the most up-to-date server. False if it does not lead, or knows of no successor.
    #[must_use]
    pub fn transfer(&self, to: Option<ServerId>) -> bool {
        self.current.transfer(to)
    }

    /// Stands for election at once.
    pub fn stand(&self) {
        self.current.campaign();
    }

    /// Whether it has stopped by itself; [`Node::stop`] says why.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        self.current.is_finished()
    }

    /// Stops it. It gives up leading first, so that another server can take over at once.
    ///
    /// # Errors
    /// Why it had stopped before.
    pub fn stop(self) -> Result<(), Stopped> {
        self.current.stop()
    }
}

/// Starts today's node with the machines of the configured groups. They are made beforehand, because today's node asks for them on its
/// own thread and the first release's callers need not be `Send`.
fn start_current<S: StateMachine + Send + 'static>(
    config: &leasehold::config::NodeConfig,
    mut machines: Vec<S>,
    notify: impl FnMut(&leasehold::node::Notice) + Send + 'static,
) -> Result<leasehold::Node, leasehold::node::StartError> {
    // Only the key-value store can gain groups while it runs, and needs machines for them.
    if let Some(stores) = (&mut machines as &mut dyn Any).downcast_mut::<Vec<Store>>() {
        let (mut stores, configured) = (mem::take(stores).into_iter(), config.groups);
        let store = move |group| stores.next().unwrap_or_else(|| Store::part(group, configured)).0;
        return leasehold::Node::start_groups(config, store, notify);
    }
    let mut machines = machines.into_iter();
    let machine = move |_| machines.next().expect("only the key-value store gains groups while it runs");
    leasehold::Node::start_groups(config, machine, notify)
}
