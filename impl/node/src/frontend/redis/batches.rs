//! Batches requests across connections. Requests that arrive while others are in flight are queued, then sent as one update or
//! query: an agreement, a vote and a sync cost the same for one step as for a thousand.
//!
//! A request shares its fate only with requests for the same groups, and never with one that waits for a locked key. A batch
//! whose keys have moved leaves its lane, because their new group may not answer.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use leasehold_engine::host::{Applied, NodeError};
use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_store::kv::router::{Groups, MOVED, OVER_QUOTA, Router};
use leasehold_store::kv::{Change, Query, Reply, STEPS_MAX, Step};
use spec::shard::GroupId;
use tokio::sync::{Semaphore, oneshot};
use tokio::time::timeout;

use super::job::OnConflict;
use super::limits::ANSWER_TIMEOUT;
use super::task::{Request, size};
use crate::handle::Handle;
use leasehold_store::pending::Pending;

/// Maximum batches in flight in a lane: while one is agreed on, the next is being sent. Full batches of updates gain nothing by
/// waiting, so they may fill the leader's window.
const UNDER_WAY_MAX: usize = 2;
/// Maximum requests per batch, and approximate maximum bytes.
const REQUESTS_MAX: usize = 256;
const BYTES_MAX: usize = 64 * 1024;
/// Maximum requests in flight of a batch whose reply was too large. All at once, their replies would be in memory before any connection
/// has counted its own against the budget.
const LARGE_UNDER_WAY_MAX: usize = 4;
/// How long an update is pursued. Longer than its client waits, so that a slow transaction still unlocks its keys.
const UPDATE_TIMEOUT: Duration = Duration::from_secs(10);

type Answer = Result<Reply, Error>;

/// The requests of all connections.
#[derive(Debug)]
pub(super) struct Batches {
    store: Router<Handle>,
    /// A router to the store for requests that must not wait for a lock.
    impatient: Router<Impatient>,
    /// Only those that are in use.
    lanes: Mutex<BTreeMap<Route, Lane>>,
    /// Maximum batches in flight in a lane of updates whose next batch is full.
    full_under_way_max: usize,
}

/// What the requests of a batch have in common.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Route {
    groups: BTreeSet<GroupId>,
    is_update: bool,
}

/// The queue for one route.
#[derive(Default, Debug)]
struct Lane {
    waiting: VecDeque<Waiting>,
    /// The tasks that send its batches.
    senders: usize,
    /// The sum over the requests that wait.
    weight: usize,
}

impl Lane {
    fn pop(&mut self) -> Option<Waiting> {
        self.waiting.pop_front().inspect(|it| self.weight -= weight(&it.request))
    }
}

/// A request's share of a batch by the limit that it comes closest to, where a full batch has [`BYTES_MAX`].
fn weight(request: &Request) -> usize {
    let steps = steps_of(request);
    steps
        .iter()
        .map(size)
        .sum::<usize>()
        .max(steps.len() * BYTES_MAX / STEPS_MAX)
        .max(BYTES_MAX / REQUESTS_MAX)
}

#[derive(Debug)]
struct Waiting {
    request: Request,
    on_conflict: OnConflict,
    done: oneshot::Sender<Answer>,
}

impl Batches {
    pub(super) fn new(store: Router<Handle>, window_bytes: usize) -> Arc<Self> {
        let impatient = store.with(Impatient(store.reach().clone()));
        let full_under_way_max = (window_bytes / BYTES_MAX + 1).max(UNDER_WAY_MAX);
        Arc::new(Self { store, impatient, lanes: Mutex::default(), full_under_way_max })
    }

    /// Sends a request to the cluster, alone or in a batch. `groups` are those of its keys.
    pub(super) async fn ask(
        self: &Arc<Self>,
        request: Request,
        groups: BTreeSet<GroupId>,
        on_conflict: OnConflict,
    ) -> Answer {
        let route = Route { groups, is_update: matches!(request, Request::Update(_)) };
        let (done, answer) = oneshot::channel();
        let waiting = Waiting { request, on_conflict, done };
        if steps_of(&waiting.request).is_empty() {
            self.send_alone(waiting, &route, None);
        } else {
            self.enqueue(route, waiting);
        }
        answer.await.unwrap_or_else(|_| Err(NodeError::OutcomeUnknown.into()))
    }

    fn senders_max(&self, route: &Route, lane: &Lane) -> usize {
        match route.is_update {
            // Two transactions across the same groups would meet each other's locks.
            true if route.groups.len() > 1 => 1,
            true if lane.weight >= BYTES_MAX => self.full_under_way_max,
            _ => UNDER_WAY_MAX,
        }
    }

    fn enqueue(self: &Arc<Self>, route: Route, waiting: Waiting) {
        let mut lanes = self.lanes();
        let lane = lanes.entry(route.clone()).or_default();
        // Nothing else empties the queue of a group that has no majority.
        while lane.waiting.front().is_some_and(|oldest| oldest.done.is_closed()) {
            lane.pop();
        }
        lane.weight += weight(&waiting.request);
        lane.waiting.push_back(waiting);
        if lane.senders < self.senders_max(&route, lane) {
            lane.senders += 1;
            // It starts after the other connections that are ready have enqueued theirs.
            let batches = Arc::clone(self);
            tokio::spawn(async move {
                while let Some(batch) = batches.take(&route) {
                    let _ = timeout(
                        UPDATE_TIMEOUT + batches.store.reach().extra_wait(),
                        batches.send_together(batch, &route),
                    )
                    .await;
                }
            });
        }
    }

    /// Takes the next batch, or else ends the sender's turn. Requests whose caller has gone are dropped unsent.
    fn take(&self, route: &Route) -> Option<Vec<Waiting>> {
        let mut lanes = self.lanes();
        let lane = lanes.get_mut(route)?;
        let (mut batch, mut steps, mut bytes) = (Vec::new(), 0, 0);
        let is_needed = lane.senders <= self.senders_max(route, lane);
        while is_needed
            && batch.len() < REQUESTS_MAX
            && lane
                .waiting
                .front()
                .is_some_and(|next| steps == 0 || steps + steps_of(&next.request).len() <= STEPS_MAX)
            && bytes < BYTES_MAX
            && let Some(next) = lane.pop()
        {
            if !next.done.is_closed() {
                steps += steps_of(&next.request).len();
                bytes += steps_of(&next.request).iter().map(size).sum::<usize>();
                batch.push(next);
            }
        }
        if batch.is_empty() {
            lane.senders -= 1;
            if lane.senders == 0 {
                lanes.remove(route);
            }
            return None;
        }
        Some(batch)
    }

    async fn send_together(self: &Arc<Self>, batch: Vec<Waiting>, route: &Route) {
        let steps = batch.iter().flat_map(|waiting| steps_of(&waiting.request)).cloned().collect();
        let together = if route.is_update {
            Request::Update(Change::steps(steps))
        } else {
            Request::Query(Query::Read(steps))
        };
        // The caller may have gone, in every case below.
        let answer = send(&self.impatient.clone().confined_to(route.groups.clone()), together).await;
        let failed = answer.as_ref().err().map(Error::kind);
        match answer {
            Ok(Reply::Outcomes(outcomes)) => {
                let mut outcomes = outcomes.into_iter();
                for Waiting { request, done, .. } in batch {
                    let own = outcomes.by_ref().take(steps_of(&request).len()).collect();
                    let _ = done.send(Ok(Reply::Outcomes(own)));
                }
            }
            // A key is locked or overdue, or has moved. Nothing was applied, here and in the next two cases.
            _ if failed == Some(ErrorKind::Busy) || matches!(answer, Ok(MOVED | Reply::Overdue)) => {
                for waiting in batch {
                    match waiting.on_conflict {
                        OnConflict::Wait | OnConflict::Stay => self.send_alone(waiting, route, None),
                        OnConflict::Split => drop(waiting.done.send(Ok(Reply::TooMuch))),
                    }
                }
            }
            // The batch, or one request in it, is too large for a message or for the quota.
            Ok(Reply::TooMuch) if batch.len() > 1 => {
                let turns = Arc::new(Semaphore::new(LARGE_UNDER_WAY_MAX));
                batch
                    .into_iter()
                    .for_each(|waiting| self.send_alone(waiting, route, Some(Arc::clone(&turns))));
            }
            _ if batch.len() > 1
                && (failed == Some(ErrorKind::TooLong) || matches!(answer, Ok(OVER_QUOTA))) =>
            {
                batch.into_iter().for_each(|waiting| self.send_alone(waiting, route, None));
            }
            answer => batch.into_iter().for_each(|Waiting { done, .. }| drop(done.send(answer.clone()))),
        }
    }

    /// In a task of its own, because a transaction must finish even if its caller has gone.
    fn send_alone(
        &self,
        Waiting { request, on_conflict, done }: Waiting,
        route: &Route,
        turns: Option<Arc<Semaphore>>,
    ) {
        let store = match on_conflict {
            OnConflict::Wait => self.store.clone(),
            OnConflict::Stay | OnConflict::Split => self.store.clone().confined_to(route.groups.clone()),
        };
        tokio::spawn(async move {
            let _turn = match &turns {
                Some(turns) => turns.acquire().await.ok(),
                None => None,
            };
            if done.is_closed() {
                return;
            }
            if let Ok(answer) =
                timeout(UPDATE_TIMEOUT + store.reach().extra_wait(), send(&store, request)).await
            {
                let must_split = matches!(answer, Ok(MOVED | Reply::Overdue));
                let _ = done.send(if must_split { Ok(Reply::TooMuch) } else { answer });
            }
        });
    }

    fn lanes(&self) -> MutexGuard<'_, BTreeMap<Route, Lane>> {
        self.lanes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn send(store: &Router<impl Groups>, request: Request) -> Answer {
    match request {
        Request::Update(change) => store.change(change).await.map(|(_, reply)| reply),
        // The node retries until it gets a response, but no client waits that long.
        Request::Query(query) => timeout(ANSWER_TIMEOUT + store.reach().extra_wait(), store.ask(query))
            .await
            .unwrap_or_else(|_| Err(NodeError::Busy.into())),
    }
}

/// The steps of a request that consists of nothing else, and so can be batched with others.
fn steps_of(request: &Request) -> &[Step] {
    match request {
        Request::Update(Change::Transaction { guards, steps }) if guards.is_empty() => steps,
        Request::Query(Query::Read(steps)) => steps,
        _ => &[],
    }
}

/// The node's groups, for a router that gives up with [`NodeError::Busy`] where it would wait.
#[derive(Clone, Debug)]
struct Impatient(Handle);

impl Groups for Impatient {
    fn propose(&self, group: GroupId, change: Vec<u8>) -> Pending<Applied> {
        Groups::propose(&self.0, group, change)
    }

    fn read(&self, group: GroupId, query: Vec<u8>) -> Pending<Vec<u8>> {
        Groups::read(&self.0, group, query)
    }

    fn read_any(&self, group: GroupId, query: Vec<u8>) -> Pending<Vec<u8>> {
        self.0.read_any(group, query)
    }

    async fn pause(&self, length: Duration) {
        self.0.pause(length).await;
    }

    fn timeout(&self) -> Duration {
        Duration::ZERO
    }

    fn late(&self) -> Error {
        NodeError::Busy.into()
    }

    /// Not `Busy`, after which the request is sent again.
    fn unexpected() -> Error {
        NodeError::OutcomeUnknown.into()
    }
}

#[cfg(test)]
mod tests;
