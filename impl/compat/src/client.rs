//! A client that blocks until each operation ends. Now `leasehold::client`.

mod error;
mod parts;
mod pool;

use std::marker::PhantomData;
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use std::{io, thread};

pub use error::ClientError;
use leasehold::client::{self as current, poll_group, successor};
pub use leasehold::client::{Event, REQUEST_BYTES_MAX, Stale};
use leasehold::names::{Address, Resolver};
use leasehold::status::Status;
use leasehold_transport::Credentials;
pub use parts::Parts;
pub use pool::{Ended, Operation, Pool, Ticket};
use spec::{ServerId, Slot};

/// How long the first of several surveys waits for all servers. Each later one waits twice as long, for slow links.
const FIRST_SURVEY: Duration = Duration::from_millis(50);

/// Where a client's requests go.
#[derive(Clone, Debug)]
pub struct Destination {
    /// The cluster's id.
    pub cluster: u64,
    /// The group within it.
    pub group: u16,
    /// Its servers, or some of them, in any order.
    pub servers: Vec<SocketAddr>,
    /// The most bytes of a datagram.
    pub datagram_bytes: usize,
    /// The client's keys; none on a network that is open, which only one on loopback may be.
    pub credentials: Option<Credentials>,
}

impl From<&Destination> for current::Destination {
    fn from(destination: &Destination) -> Self {
        Self {
            cluster: destination.cluster,
            groups: destination.group.saturating_add(1),
            servers: destination.servers.iter().copied().map(Address::from).collect(),
            resolver: Resolver::default(),
            datagram_bytes: destination.datagram_bytes,
            credentials: destination.credentials.clone(),
        }
    }
}

/// A client with a socket of its own. One operation at a time; a [`Pool`] has several under way.
#[derive(Debug)]
pub struct Client {
    current: current::Client,
    destination: Destination,
}

impl Client {
    /// A client that waits for an answer as long as `patience`. Nothing is sent yet.
    ///
    /// # Errors
    /// If no socket can be had, or no server is named.
    pub fn new(destination: &Destination, patience: Duration) -> io::Result<Self> {
        let current = current::Client::connect(&destination.into())?;
        Ok(Self {
            current: current.in_group(destination.group).with_timeout(patience),
            destination: destination.clone(),
        })
    }

    /// How long it waits for an answer.
    #[must_use]
    pub fn patience(&self) -> Duration {
        self.current.timeout()
    }

    /// From now on, waits for an answer as long as this.
    pub fn set_patience(&mut self, patience: Duration) {
        self.current = self.current.with_timeout(patience);
    }

    fn with_patience(&self, patience: Duration) -> Self {
        Self { current: self.current.with_timeout(patience), destination: self.destination.clone() }
    }

    /// Proposes an update; returns its slot and the state machine's result once it is applied, which happens at most once.
    ///
    /// # Errors
    /// [`ClientError::OutcomeUnknown`] and [`ClientError::SessionLost`] leave open whether it was applied.
    pub fn propose(&mut self, update: &[u8]) -> Result<(Slot, Vec<u8>), ClientError> {
        Ok(self.current.propose(update).wait()?)
    }

    /// Asks the state machine. The answer reflects every update that was acknowledged before the call.
    ///
    /// # Errors
    /// If there is no answer in time.
    pub fn read(&mut self, query: &[u8]) -> Result<Vec<u8>, ClientError> {
        Ok(self.current.read(query).wait()?)
    }

    /// Like [`Client::read`], with the last slot that the answer reflects.
    ///
    /// # Errors
    /// If there is no answer in time.
    pub fn read_as_of(&mut self, query: &[u8]) -> Result<(Slot, Vec<u8>), ClientError> {
        Ok(self.current.read_as_of(query).wait()?)
    }

    /// Asks the state machine of one server, however old its state is: `server` if one is named and answers, else any.
    ///
    /// # Errors
    /// If there is no answer in time.
    pub fn read_stale(&mut self, query: &[u8], server: Option<SocketAddr>) -> Result<Stale, ClientError> {
        Ok(self.current.read_stale(query, server.map(Address::from)).wait()?)
    }

    /// Watches what is learnt from slot `first` on.
    pub fn watch(&mut self, first: Slot) -> Watch<'_> {
        Watch(self.current.watch(first), PhantomData)
    }

    /// Makes `to` the leader, or the most up-to-date server but the leader if none is named. Returns which server was told to lead.
    ///
    /// # Errors
    /// If nobody could take over, or there is no answer in time.
    pub fn transfer(&mut self, to: Option<ServerId>) -> Result<ServerId, ClientError> {
        let to = to.map_or_else(|| self.successor(), Ok)?;
        self.current.transfer(to).wait()?;
        Ok(to)
    }

    /// The most up-to-date server of the destination but the leader, or else any voter that the leader has heard from.
    fn successor(&self) -> Result<ServerId, ClientError> {
        let members = self.current.members().wait()?;
        let heard = survey(&self.destination, FIRST_SURVEY)?;
        let voters = members.epoch.membership.voters;
        let could_lead = |&server: &ServerId| Some(server) != members.leader && voters.contains(server);
        successor(heard.iter().filter_map(|(_, status)| status.as_ref()))
            .or_else(|| members.ready.iter().find(could_lead))
            .ok_or(ClientError::NoSuccessor)
    }
}

/// What is learnt from a slot on. Made by [`Client::watch`].
#[derive(Debug)]
pub struct Watch<'a>(current::Watch, PhantomData<&'a mut Client>);

impl Watch<'_> {
    /// The slot of the next event: where to resume.
    #[must_use]
    pub fn next_slot(&self) -> Slot {
        self.0.next_slot()
    }

    /// The next slot's event; none if nothing was learnt there within `wait`.
    ///
    /// # Errors
    /// [`ClientError::Compacted`] or [`ClientError::NoAnswer`]. The watch may be continued after either.
    pub fn next_within(&mut self, wait: Duration) -> Result<Option<Event>, ClientError> {
        Ok(self.0.next_within(wait)?)
    }
}

/// Asks each server for its status, all at once; none for those that do not answer within `patience`. In the order of the addresses.
///
/// # Errors
/// If no socket can be had, or it fails.
pub fn survey(
    destination: &Destination,
    patience: Duration,
) -> io::Result<Vec<(SocketAddr, Option<Status>)>> {
    let heard = poll_group(&destination.into(), destination.group, patience)?;
    Ok(destination.servers.iter().copied().zip(heard.into_iter().map(|(_, status)| status)).collect())
}

/// The status of a server that answers soon; none if none does within `patience`.
///
/// # Errors
/// If no socket can be had, or it fails.
pub fn first_status(destination: &Destination, patience: Duration) -> io::Result<Option<Status>> {
    let (begun, mut wait) = (Instant::now(), FIRST_SURVEY);
    while let Some(left) = patience.checked_sub(begun.elapsed()) {
        let heard = survey(destination, wait.min(left))?;
        if let Some(status) = heard.into_iter().find_map(|(_, status)| status) {
            return Ok(Some(status));
        }
        // Servers that do not have the group say so at once.
        thread::sleep(FIRST_SURVEY.min(patience.saturating_sub(begun.elapsed())));
        wait = wait.saturating_mul(2);
    }
    Ok(None)
}
