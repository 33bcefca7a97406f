//! A client on the network. A group tells it the turn that its batch has taken, and it then asks an executor, which
//! answers as soon as it has the results.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::thread;

use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::host::Applied;
use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_engine::wire::client_message::GROUP;
use leasehold_engine::wire::failure::Failure;
use leasehold_engine::wire::names::Address;
use leasehold_store::client::{self, Destination};
use leasehold_store::pending::{Pending, wait};
use spec::Slot;
use tokio::sync::{mpsc, oneshot};

use super::entry::{Execution, Query, Reply, Turn, decode, encode};
use super::error::{BYTES_MAX, MergedError};
use super::executors::Executors;
use super::queue::Queue;

type Done = oneshot::Sender<Result<Applied, Error>>;
type Updates = Mutex<Queue<Result<Applied, Error>>>;

/// A client of a cluster that merges its groups. Its updates and those of its clones are applied in the order in which they were
/// proposed. It uses one group at a time, so it takes several clients to keep all leaders busy.
#[derive(Clone, Debug)]
pub struct Client {
    cluster: Cluster,
    /// The sending task owns them, so that they fail if it is dropped.
    updates: Weak<Updates>,
    bell: mpsc::Sender<()>,
}

impl Client {
    /// Creates a client for these servers, which tell it the number of groups. Sends nothing yet.
    ///
    /// # Errors
    /// If the socket or a thread cannot be created, or no server's address is found.
    pub fn connect(destination: &Destination) -> Result<Self, Error> {
        Self::over(&client::Client::connect(destination)?)
    }

    /// A client that uses another's socket and timeout, and has an order and a thread of its own. The timeout applies to ordering, and
    /// again to execution.
    ///
    /// # Errors
    /// If the thread cannot be created.
    pub fn over(client: &client::Client) -> Result<Self, Error> {
        let (client, sender) = Self::with_sender(client);
        thread::Builder::new()
            .name("merged client".into())
            .spawn(|| wait(sender))
            .map_err(|error| Error::new(ErrorKind::Other, error))?;
        Ok(client)
    }

    /// A client, and the task that sends its updates, which ends after the last clone.
    #[doc(hidden)]
    pub fn with_sender(client: &client::Client) -> (Self, impl Future<Output = ()> + Send + use<>) {
        let cluster = Cluster { client: client.clone(), executors: Executors::new(client.clone()) };
        let (updates, (bell, rung)) = (Arc::new(Mutex::new(Queue::new(usize::MAX))), mpsc::channel(1));
        (
            Self { cluster: cluster.clone(), updates: Arc::downgrade(&updates), bell },
            cluster.send_updates(updates, rung),
        )
    }

    /// Proposes an update. Yields its place in the merged order and its result, once it is executed, which happens at most once.
    ///
    /// If it fails, those that are queued behind it are not sent. If it [may still be applied](Error::may_be_applied), later ones may
    /// come first. Dropping the result cancels an update that is still queued.
    pub fn propose(&self, update: impl AsRef<[u8]>) -> Pending<(Slot, Vec<u8>)> {
        let (done, result) = oneshot::channel();
        match checked(update.as_ref()) {
            Ok(update) => {
                if let Some(updates) = self.updates.upgrade() {
                    lock(&updates).push(update, done, || Err(MergedError::Busy.into()));
                }
                let _ = self.bell.try_send(()); // It may be ringing already.
            }
            Err(error) => drop(done.send(Err(error))),
        }
        Pending::begin(async { result.await.unwrap_or_else(|_| Err(MergedError::NotSent.into())) })
    }

    /// Queries the state machine. The answer reflects every update that was acknowledged before the call.
    pub fn read(&self, query: impl AsRef<[u8]>) -> Pending<Vec<u8>> {
        let (cluster, query) = (self.cluster.clone(), checked(query.as_ref()));
        Pending::begin(async move {
            let asked = Query::ReadOnce {
                query: query?,
                nonce: cluster.client.nonce(),
                round: cluster.turns().await?.0,
            };
            match cluster.executors.ask(GROUP, asked).await.map_err(MergedError::NoAnswer)? {
                Reply::Value(value) => Ok(value.0.to_vec()),
                Reply::TooLong(bytes) => Err(Failure::TooLong { bytes }.error(false)),
                Reply::Panicked => Err(Failure::Panicked.error(false)),
                _ => Err(MergedError::NotMerged.into()),
            }
        })
    }

    /// How far a server's executor is; none if it only orders. If that server is silent another answers, so this also says which did.
    pub fn execution(&self, server: Address) -> Pending<(SocketAddr, Option<Execution>)> {
        let asked = self.cluster.client.in_group(GROUP).read_stale(encode(&Query::Execution), Some(server));
        Pending::begin(async {
            let answer = asked.await.map_err(of_group(GROUP))?;
            match decode(&answer.value) {
                Some(Reply::Execution(execution)) => Ok((answer.server, Some(execution))),
                Some(Reply::NoExecutor) => Ok((answer.server, None)),
                _ => Err(MergedError::NotMerged.into()),
            }
        })
    }
}

#[derive(Clone, Debug)]
struct Cluster {
    client: client::Client,
    executors: Executors,
}

impl Cluster {
    /// Sends one batch at a time, each to the next group.
    async fn send_updates(self, updates: Arc<Updates>, mut bell: mpsc::Receiver<()>) {
        let mut groups = None;
        for number in self.client.nonce() & u64::from(u32::MAX).. {
            let (batch, mut callers) = loop {
                if let Some(batch) = lock(&updates).take_batch() {
                    break batch;
                }
                let Some(()) = bell.recv().await else { return };
            };
            let sent = async {
                let count =
                    if let Some(count) = groups { count } else { *groups.insert(self.turns().await?.1) };
                let group = u16::try_from(number % u64::from(count)).unwrap_or(GROUP);
                self.fetch_results(self.order(group, &batch).await?, &mut callers).await
            };
            if let Err(error) = sent.await {
                // First, so that what a caller proposes after it has seen the failure is sent.
                let unsent = std::mem::replace(&mut *lock(&updates), Queue::new(usize::MAX));
                callers.into_iter().for_each(|done| drop(done.send(Err(error.clone()))));
                drop(unsent);
            }
        }
    }

    /// The first group's turns, and the number of groups.
    async fn turns(&self) -> Result<(u64, u16), Error> {
        let reply = self.client.in_group(GROUP).read(encode(&Query::Turns)).await;
        match decode(&reply.map_err(of_group(GROUP))?) {
            Some(Reply::Turns { turns, groups: groups @ 1.. }) => Ok((turns, groups)),
            _ => Err(MergedError::NotMerged.into()),
        }
    }

    /// The group's session makes sure that a batch is ordered once, however often it is sent.
    async fn order(&self, group: u16, batch: &Payload) -> Result<Turn, Error> {
        let (_, reply) = self.client.in_group(group).propose(&batch.0).await.map_err(of_group(group))?;
        match decode(&reply) {
            Some(Reply::Ordered(turn)) => Ok(turn),
            Some(Reply::Refused) => Err(MergedError::Backlog(group).into()),
            _ => Err(MergedError::NotMerged.into()),
        }
    }

    async fn fetch_results(&self, turn: Turn, callers: &mut VecDeque<Done>) -> Result<(), Error> {
        let all = callers.len();
        while !callers.is_empty() {
            let query = Query::Results { turn, skip: all - callers.len() };
            let mut tell = |ended| drop(callers.pop_front().map(|done| done.send(ended)));
            match self.executors.ask(turn.group, query).await.map_err(MergedError::ResultLate)? {
                Reply::Results(first, results) => {
                    (first.0..)
                        .zip(results)
                        .for_each(|(slot, result)| tell(Ok((Slot(slot), result.0.to_vec()))));
                }
                Reply::TooLong(bytes) => tell(Err(Failure::TooLong { bytes }.error(true))),
                _ => return Err(MergedError::ResultLost.into()),
            }
        }
        Ok(())
    }
}

fn lock<T>(updates: &Mutex<T>) -> MutexGuard<'_, T> {
    updates.lock().unwrap_or_else(PoisonError::into_inner)
}

fn checked(bytes: &[u8]) -> Result<Payload, Error> {
    if bytes.len() > BYTES_MAX { Err(MergedError::TooLong(bytes.len()).into()) } else { Ok(bytes.into()) }
}

fn of_group(group: u16) -> impl Fn(Error) -> Error {
    move |error| Error::new(error.kind(), format!("group {group}: {error}"))
}
