//! Batches requests across connections. Requests that arrive while others are in flight are queued, then sent as one update or
//! query: an agreement, a vote and a sync cost the same for one step as for a thousand.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use leasehold_engine::host::NodeError;
use leasehold_store::kv::router::{OVER_QUOTA, Router};
use leasehold_store::kv::{Change, Question, Reply, Step};
use spec::shard::GroupId;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};
use tokio::time::timeout;

use super::{Request, session};
use crate::handle::Handle;

/// Timeout for the store's response. Most clients have a longer one, so they get to see the error.
pub(super) const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum batches of each kind in flight: while one is agreed on, the next is being sent.
const UNDER_WAY_MAX: usize = 2;
/// Maximum requests per batch, and approximate maximum bytes.
const REQUESTS_MAX: usize = 256;
const BYTES_MAX: usize = 64 * 1024;

type Answer = Result<Reply, NodeError>;

/// The requests of all connections.
pub(super) struct Batches {
    store: Router<Handle>,
    updates: Lane,
    queries: Lane,
}

/// The queue for one kind of request.
struct Lane {
    waiting: Mutex<VecDeque<Waiting>>,
    places: Arc<Semaphore>,
}

struct Waiting {
    request: Request,
    done: oneshot::Sender<Answer>,
}

impl Batches {
    pub(super) fn new(store: Router<Handle>) -> Self {
        let lane = || Lane { waiting: Mutex::default(), places: Arc::new(Semaphore::new(UNDER_WAY_MAX)) };
        Self { store, updates: lane(), queries: lane() }
    }

    pub(super) fn are_for_several_groups(&self) -> bool {
        self.store.groups().len() > 1
    }

    /// Sends a request to the cluster, alone or in a batch.
    pub(super) async fn ask(&self, request: Request) -> Answer {
        let lane = if matches!(request, Request::Update(_)) { &self.updates } else { &self.queries };
        let (done, mut answer) = oneshot::channel();
        lane.push(Waiting { request, done });
        tokio::task::yield_now().await; // Let other ready connections enqueue their requests first.
        // A batch may not include this request, so loop until it is answered or the queue is empty.
        loop {
            tokio::select! {
                biased;
                answer = &mut answer => return answer.unwrap_or(Err(NodeError::OutcomeUnknown)),
                place = Arc::clone(&lane.places).acquire_owned() => {
                    let batch = lane.take();
                    let (Ok(place), false) = (place, batch.is_empty()) else { break };
                    // Spawned, because the batch must finish even if this caller is cancelled.
                    tokio::spawn(carry_out(self.store.clone(), batch, place));
                }
            }
        }
        answer.await.unwrap_or(Err(NodeError::OutcomeUnknown))
    }
}

impl Lane {
    fn push(&self, waiting: Waiting) {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner).push_back(waiting);
    }

    /// Takes the next batch. Requests whose caller has gone are dropped unsent.
    fn take(&self) -> Vec<Waiting> {
        let mut waiting = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        let (mut batch, mut bytes) = (Vec::new(), 0);
        while batch.len() < REQUESTS_MAX
            && bytes < BYTES_MAX
            && let Some(next) = waiting.pop_front()
        {
            if !next.done.is_closed() {
                bytes += size(&next.request);
                batch.push(next);
            }
        }
        batch
    }
}

async fn carry_out(store: Router<Handle>, mut batch: Vec<Waiting>, place: OwnedSemaphorePermit) {
    if batch.len() == 1
        && let Some(waiting) = batch.pop()
    {
        return carry_out_alone(store, waiting).await; // Holds the permit until it is done.
    }
    let place = Arc::new(place);
    let mut by_group = BTreeMap::<GroupId, Vec<(Waiting, Vec<Step>)>>::new();
    for waiting in batch {
        let steps = steps_of(&waiting.request);
        let group = steps.and_then(|steps| store.only_group(steps.iter().map(|step| step.key.as_slice())));
        match steps.zip(group) {
            Some((steps, group)) => {
                let steps = steps.clone();
                by_group.entry(group).or_default().push((waiting, steps));
            }
            None => drop(tokio::spawn(carry_out_alone(store.clone(), waiting))),
        }
    }
    for requests in by_group.into_values() {
        tokio::spawn(carry_out_together(store.clone(), requests, Arc::clone(&place)));
    }
}

async fn carry_out_together(
    store: Router<Handle>,
    requests: Vec<(Waiting, Vec<Step>)>,
    place: Arc<OwnedSemaphorePermit>,
) {
    let (mut steps, mut joined) = (Vec::new(), Vec::new());
    for (waiting, more) in requests {
        joined.push((waiting, more.len()));
        steps.extend(more);
    }
    let Some((Waiting { request, .. }, _)) = joined.first() else { return };
    let together = match request {
        Request::Update(_) => Request::Update(Change::steps(steps)),
        Request::Query(_) => Request::Query(Question::Read(steps)),
    };
    let answer = send(&store, together).await;
    drop(place);
    match answer {
        Ok(Reply::Outcomes(outcomes)) => {
            let mut outcomes = outcomes.into_iter();
            for (Waiting { done, .. }, count) in joined {
                // The caller may have gone, here and below.
                let _ = done.send(Ok(Reply::Outcomes(outcomes.by_ref().take(count).collect())));
            }
        }
        // The batch, or one request in it, is too large for a message or for the quota. Nothing was applied.
        Ok(Reply::TooMuch | OVER_QUOTA) | Err(NodeError::TooLong { .. }) => {
            for (waiting, _) in joined {
                tokio::spawn(carry_out_alone(store.clone(), waiting));
            }
        }
        _ => joined.into_iter().for_each(|(Waiting { done, .. }, _)| drop(done.send(answer.clone()))),
    }
}

async fn carry_out_alone(store: Router<Handle>, Waiting { request, done }: Waiting) {
    let _ = done.send(send(&store, request).await);
}

async fn send(store: &Router<Handle>, request: Request) -> Answer {
    match request {
        Request::Update(change) => store.change(change).await.map(|(_, reply)| reply),
        // The node retries until it gets a response, but no client waits that long.
        Request::Query(question) => {
            timeout(ANSWER_TIMEOUT, store.ask(question)).await.unwrap_or(Err(NodeError::Busy))
        }
    }
}

/// The steps of a request that consists of nothing else, and so can be batched with others.
fn steps_of(request: &Request) -> Option<&Vec<Step>> {
    match request {
        Request::Update(Change::Transaction { guards, steps }) if guards.is_empty() => Some(steps),
        Request::Query(Question::Read(steps)) => Some(steps),
        _ => None,
    }
}

/// About how many bytes a request takes.
fn size(request: &Request) -> usize {
    let steps = steps_of(request).map_or(&[][..], Vec::as_slice);
    steps.iter().map(session::size).sum()
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;
    use std::thread;

    use leasehold_engine::state_machine::StateMachine;
    use leasehold_store::kv::{Action, Lifetime, Store};
    use leasehold_transport::Udp;
    use spec::Slot;
    use tokio::runtime;

    use super::*;
    use crate::handle::LocalRequest;

    /// Sends requests concurrently to a store that ignores its first `unanswered` queries. Returns the responses.
    fn ask(requests: Vec<Request>, unanswered: usize) -> Vec<Answer> {
        let (orders, taken) = mpsc::channel();
        let waker = Udp::bind("127.0.0.1:0".parse().unwrap()).unwrap().waker();
        let batches = Arc::new(Batches::new(Router::new(Handle::new(0, orders, waker), 1)));
        thread::spawn(move || {
            let (mut store, mut slot, mut forgotten) = (Store::default(), 0, Vec::new());
            for order in taken {
                match order {
                    LocalRequest::Propose(_, update, done) => {
                        slot += 1;
                        done.send(Ok((Slot(slot), store.apply(Slot(slot), &update.0)))).unwrap();
                    }
                    LocalRequest::Read(_, _, done) if forgotten.len() < unanswered => forgotten.push(done),
                    LocalRequest::Read(_, query, done) => done.send(Ok(store.query(&query.0))).unwrap(),
                    _ => unreachable!("a door asks nothing else"),
                }
            }
        });
        let runtime = runtime::Builder::new_current_thread().enable_time().build().unwrap();
        runtime.block_on(async {
            let ask = |request| {
                let batches = Arc::clone(&batches);
                tokio::spawn(async move { timeout(5 * ANSWER_TIMEOUT, batches.ask(request)).await })
            };
            let mut answers = Vec::new();
            for asked in requests.into_iter().map(ask).collect::<Vec<_>>() {
                answers.push(asked.await.unwrap().expect("an answer"));
            }
            answers
        })
    }

    fn set(bytes: usize) -> Request {
        let action = Action::Put { value: vec![0; bytes], lifetime: Lifetime::Endless };
        Request::Update(Change::steps(vec![Step::new(b"k".to_vec(), action)]))
    }

    #[test]
    fn a_request_that_is_too_long_fails_alone() {
        let answers = ask(vec![set(1), set(2 << 20), set(1)], 0);
        let failed: Vec<_> = answers.iter().map(Result::is_err).collect();
        assert_eq!(failed, [false, true, false], "{:?}", answers[1]);
    }

    #[test]
    fn requests_that_fill_a_batch_each_are_all_answered() {
        assert!(ask(vec![set(70_000), set(70_000), set(70_000)], 0).iter().all(Result::is_ok));
    }

    #[test]
    fn queries_without_an_answer_make_room_for_others() {
        let query = || {
            let key = vec![b'k'; BYTES_MAX];
            Request::Query(Question::Read(vec![Step::new(key, Action::Get)]))
        };
        let answers = ask((0..=UNDER_WAY_MAX).map(|_| query()).collect(), UNDER_WAY_MAX);
        assert_eq!(answers.iter().filter(|answer| answer.is_ok()).count(), 1);
    }
}
