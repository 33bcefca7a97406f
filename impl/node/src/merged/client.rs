//! A client on the network. A group tells it the turn that its batch has taken, and it then asks an executor for the results.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{io, thread};

use leasehold_engine::host::Applied;
use leasehold_engine::names::Address;
use leasehold_engine::payload::Payload;
use leasehold_engine::wire::GROUP;
use leasehold_store::client::{self, ClientError, Destination};
use leasehold_store::pending;
use spec::Slot;
use tokio::sync::{mpsc, oneshot};

use super::entry::{Execution, Question, Reply, Turn, decode, encode, take_batch};
use super::error::{BYTES_MAX, Error};

/// Between two questions a client pauses for half the time that it has waited, within these limits.
const PAUSE_MIN: Duration = Duration::from_micros(200);
const PAUSE_MAX: Duration = Duration::from_millis(50);
/// After this long it asks the servers in turn, since the first may be the one that lags.
const PATIENCE: Duration = Duration::from_millis(200);
/// A result is given up after so many answers that it is forgotten.
const FORGOTTEN_MAX: u8 = 3;

/// The result of an operation in flight.
pub type Pending<T> = pending::Pending<T, Error>;
type Done = oneshot::Sender<Result<Applied, Error>>;

/// A client of a cluster that merges its groups. Its updates and those of its clones are applied in the order in which they were
/// proposed. It uses one group at a time, so it takes several clients to keep all leaders busy.
#[derive(Clone, Debug)]
pub struct Client {
    cluster: Cluster,
    updates: mpsc::UnboundedSender<(Payload, Done)>,
}

impl Client {
    /// Creates a client for these servers, which tell it the number of groups. Sends nothing yet.
    ///
    /// # Errors
    /// If the socket or a thread cannot be created, or no server's address is found.
    pub fn connect(destination: &Destination) -> io::Result<Self> {
        Self::over(&client::Client::connect(destination)?)
    }

    /// A client that uses another's socket and timeout, and has an order and a thread of its own. The timeout applies to ordering, and
    /// again to execution.
    ///
    /// # Errors
    /// If the thread cannot be created.
    pub fn over(client: &client::Client) -> io::Result<Self> {
        let (client, sender) = Self::with_sender(client);
        thread::Builder::new().name("merged client".into()).spawn(|| pending::wait(sender))?;
        Ok(client)
    }

    /// A client, and the task that sends its updates, which ends after the last clone.
    #[doc(hidden)]
    pub fn with_sender(client: &client::Client) -> (Self, impl Future<Output = ()> + Send + use<>) {
        let cluster = Cluster { client: client.clone(), executor: Arc::default() };
        let (updates, proposed) = mpsc::unbounded_channel();
        (Self { cluster: cluster.clone(), updates }, cluster.send_updates(proposed))
    }

    /// Proposes an update. Yields its place in the merged order and its result, once it is executed, which happens at most once.
    ///
    /// If it fails, those that are queued behind it are not sent. If it [may still be applied](Error::may_be_applied), later ones may
    /// come first.
    pub fn propose(&self, update: impl AsRef<[u8]>) -> Pending<(Slot, Vec<u8>)> {
        let (done, result) = oneshot::channel();
        match checked(update.as_ref()) {
            Ok(update) => drop(self.updates.send((update, done))),
            Err(error) => drop(done.send(Err(error))),
        }
        Pending::begin(async { result.await.unwrap_or(Err(Error::NotSent)) })
    }

    /// Queries the state machine. The answer reflects every update that was acknowledged before the call.
    pub fn read(&self, query: impl AsRef<[u8]>) -> Pending<Vec<u8>> {
        let (cluster, query) = (self.cluster.clone(), checked(query.as_ref()));
        Pending::begin(async move {
            let question = Question::Read { query: query?, round: cluster.turns().await?.0 };
            match cluster.ask_executor(GROUP, &question).await.map_err(Error::NoAnswer)? {
                Reply::Value(value) => Ok(value.0.to_vec()),
                _ => Err(Error::NotMerged),
            }
        })
    }

    /// How far a server's executor is; none if it only orders. If that server is silent another answers, so this also says which did.
    pub fn execution(&self, server: Address) -> Pending<(SocketAddr, Option<Execution>)> {
        let asked =
            self.cluster.client.in_group(GROUP).read_stale(encode(&Question::Execution), Some(server));
        Pending::begin(async {
            let answer = asked.await.map_err(of_group(GROUP))?;
            match decode(&answer.value) {
                Some(Reply::Execution(execution)) => Ok((answer.server, Some(execution))),
                Some(Reply::NoExecutor) => Ok((answer.server, None)),
                _ => Err(Error::NotMerged),
            }
        })
    }
}

#[derive(Clone, Debug)]
struct Cluster {
    client: client::Client,
    /// The executor that answered last when a leader could not.
    executor: Arc<Mutex<Option<SocketAddr>>>,
}

impl Cluster {
    /// Sends one batch at a time, each to the next group.
    async fn send_updates(self, mut proposed: mpsc::UnboundedReceiver<(Payload, Done)>) {
        let (mut queue, mut groups) = (VecDeque::new(), None);
        for number in self.client.nonce() & u64::from(u32::MAX).. {
            if queue.is_empty() {
                let Some(first) = proposed.recv().await else { return };
                queue.push_back(first);
            }
            queue.extend(std::iter::from_fn(|| proposed.try_recv().ok()));
            let (batch, callers) = take_batch(&mut queue);
            let mut callers = callers.into_iter();
            let sent = async {
                let count =
                    if let Some(count) = groups { count } else { *groups.insert(self.turns().await?.1) };
                let group = u16::try_from(number % u64::from(count)).unwrap_or(GROUP);
                self.fetch_results(self.order(group, &batch).await?, &mut callers).await
            };
            if let Err(error) = sent.await {
                // First, so that what a caller proposes after it has seen the failure is sent.
                queue.extend(std::iter::from_fn(|| proposed.try_recv().ok()));
                callers.for_each(|done| drop(done.send(Err(error.clone()))));
                queue.clear();
            }
        }
    }

    /// The first group's turns, and the number of groups.
    async fn turns(&self) -> Result<(u64, u16), Error> {
        let reply = self.client.in_group(GROUP).read(encode(&Question::Turns)).await;
        match decode(&reply.map_err(of_group(GROUP))?) {
            Some(Reply::Turns { turns, groups: groups @ 1.. }) => Ok((turns, groups)),
            _ => Err(Error::NotMerged),
        }
    }

    /// The group's session makes sure that a batch is ordered once, however often it is sent.
    async fn order(&self, group: u16, batch: &Payload) -> Result<Turn, Error> {
        let (_, reply) = self.client.in_group(group).propose(&batch.0).await.map_err(of_group(group))?;
        match decode(&reply) {
            Some(Reply::Ordered(turn)) => Ok(turn),
            Some(Reply::Refused) => Err(Error::Backlog(group)),
            _ => Err(Error::NotMerged),
        }
    }

    async fn fetch_results(&self, turn: Turn, callers: &mut std::vec::IntoIter<Done>) -> Result<(), Error> {
        let all = callers.len();
        while callers.len() > 0 {
            let question = Question::Results { turn, skip: all - callers.len() };
            let reply = self.ask_executor(turn.group, &question).await.map_err(Error::ResultLate)?;
            let Reply::Results(first, results) = reply else { return Err(Error::ResultLost) };
            for ((slot, result), done) in (first.0..).zip(results).zip(&mut *callers) {
                let _ = done.send(Ok((Slot(slot), result.0.to_vec()))); // The caller may have stopped waiting.
            }
        }
        Ok(())
    }

    /// Asks until an executor has got far enough: first the leader of `group`, which knows soonest what that has chosen.
    ///
    /// # Errors
    /// After the timeout: the group that an executor waits for.
    async fn ask_executor(&self, group: u16, question: &Question) -> Result<Reply, Option<u16>> {
        let (mut client, question) = (self.client.in_group(group), encode(question));
        let (mut asks_leader, mut executor) = (true, *self.executor());
        let (mut begun, mut waited, mut awaited, mut forgotten) = (None, Duration::ZERO, None, 0);
        loop {
            let asked = if asks_leader {
                client.read_stale(&question, None)
            } else {
                client.read_stale_aside(&question, executor)
            };
            let answer = asked.await.map_err(|_| awaited)?;
            let stays = match decode(&answer.value) {
                Some(Reply::Awaits(group)) => {
                    awaited = Some(group);
                    waited < PATIENCE
                }
                Some(Reply::Forgotten) if forgotten < FORGOTTEN_MAX => {
                    forgotten += 1;
                    false
                }
                Some(Reply::NoExecutor) | None => false,
                Some(reply) => {
                    *self.executor() = if asks_leader { executor } else { Some(answer.server) };
                    return Ok(reply);
                }
            };
            if !asks_leader {
                executor = stays.then_some(answer.server);
            }
            asks_leader &= stays;
            let now = client.time_after((waited / 2).clamp(PAUSE_MIN, PAUSE_MAX)).await;
            waited = Duration::from_nanos((now - *begun.get_or_insert(now)).0.unsigned_abs());
            client = client.with_timeout(self.client.timeout().checked_sub(waited).ok_or(awaited)?);
        }
    }

    fn executor(&self) -> MutexGuard<'_, Option<SocketAddr>> {
        self.executor.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn checked(bytes: &[u8]) -> Result<Payload, Error> {
    if bytes.len() > BYTES_MAX { Err(Error::TooLong(bytes.len())) } else { Ok(bytes.into()) }
}

fn of_group(group: u16) -> impl Fn(ClientError) -> Error {
    move |error| Error::Group(group, Arc::new(error))
}
