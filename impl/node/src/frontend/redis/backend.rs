//! The cluster as the connections see it: answers within a time limit, and errors with Redis' codes.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use leasehold_engine::host::NodeError;
use leasehold_store::kv::router::{Moment, Router};
use leasehold_store::kv::{Action, Change, Dialect, Question, Reply};
use spec::shard::GroupId;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::batches::Batches;
use super::job::{Answer, OnConflict};
use super::keyspace::{KEYS_BYTES_MAX, KEYS_MAX, Survey, TOO_MANY_KEYS};
use super::limits::{ANSWER_TIMEOUT, SURVEY_TIMEOUT};
use super::pattern;
use super::pipeline::Placement;
use super::resp::{Frame, array, bulk, count, error};
use super::sentinel::Candidate;
use super::task::{Request, Task};
use crate::handle::Handle;

// Some clients retry automatically on CLUSTERDOWN or TRYAGAIN, so those codes must never be used when the outcome is unknown.
const UNCHANGED: &str = "CLUSTERDOWN nothing was changed";
const UNKNOWN: &str = "UNKNOWN outcome unknown: the change may have been made, or may be later. Retry only if it is \
                       conditional (NX, IFEQ, WATCH) or idempotent";
/// Maximum replies to KEYS that are being collected. The budget counts one only once it is whole.
const LISTINGS_MAX: usize = 4;

#[derive(Debug)]
pub(super) struct Backend {
    store: Router<Handle>,
    batches: Arc<Batches>,
    /// The groups whose latest request got no answer in time.
    silent: Mutex<BTreeSet<GroupId>>,
    has_sentinel_clients: AtomicBool,
    listings: Semaphore,
}

impl Backend {
    pub(super) fn new(store: Router<Handle>) -> Self {
        let store = store.in_dialect(Dialect::Redis);
        let batches = Batches::new(store.clone());
        Self {
            store,
            batches,
            silent: Mutex::default(),
            has_sentinel_clients: AtomicBool::new(false),
            listings: Semaphore::new(LISTINGS_MAX),
        }
    }

    pub(super) async fn ask(&self, request: Request, on_conflict: OnConflict) -> Answer {
        let groups = self.groups_of(&request);
        // Refused at once, so that it neither locks keys of other groups nor holds up the commands behind it.
        if let Some(group) = self.silent().intersection(&groups).find(|&&group| !self.reaches_majority(group))
        {
            return Err(format!(
                "{UNCHANGED}. This server reaches no majority of the servers of group {group}"
            ));
        }
        let looks = match &request {
            Request::Update(Change::Transaction { steps, .. }) => {
                steps.iter().any(|step| step.action == Action::Look).then(|| steps.clone())
            }
            _ => None,
        };
        let if_late = if matches!(request, Request::Update(_)) { UNKNOWN } else { UNCHANGED };
        let asked = self.batches.ask(request, groups.clone(), on_conflict);
        let Ok(answer) = timeout(ANSWER_TIMEOUT, asked).await else {
            self.silent().extend(groups);
            return Err(late(if_late, ANSWER_TIMEOUT.as_secs()));
        };
        let mut reply = answer.map_err(|error| with_code(&error))?;
        self.silent().retain(|group| !groups.contains(group));
        if let (Some(steps), Reply::Outcomes(outcomes)) = (looks, &mut reply) {
            // The update is done, so its reply is due even if this read fails.
            let _ = timeout(ANSWER_TIMEOUT, self.store.refresh_lifetimes(&steps, outcomes)).await;
        }
        Ok(reply)
    }

    /// The reply as of one moment; none while a server runs a release that cannot tell.
    pub(super) async fn survey(&self, survey: &Survey) -> Option<Frame> {
        let is_whole = self.store.groups().into_iter().all(|group| self.reaches_majority(group));
        match survey {
            Survey::Keys(pattern) => {
                let matches = |key: &[u8]| pattern::matches(pattern, key);
                let keys = async {
                    let _turn = self.listings.acquire().await;
                    self.store.keys(pattern::prefix(pattern), matches, KEYS_MAX, KEYS_BYTES_MAX).await
                };
                let list = |keys: Vec<Vec<u8>>| array(keys.into_iter().map(bulk).collect());
                of_moment(keys, is_whole, |keys| keys.map_or_else(|| error(TOO_MANY_KEYS), list)).await
            }
            Survey::Size => of_moment(self.store.count(), is_whole, count).await,
            Survey::Info(sections) if !is_whole => Some(sections.reply(None)),
            Survey::Info(sections) => {
                let census = timeout(ANSWER_TIMEOUT, self.store.census()).await.ok().and_then(Result::ok);
                Some(sections.reply(census.map(|census| (census.keys, Some(census.expiring)))))
            }
        }
    }

    /// Whether a connection that got an error should be closed. Only that makes a client ask Sentinel again.
    pub(super) fn sends_clients_away(&self) -> bool {
        self.has_sentinel_clients.load(Ordering::Relaxed) && !self.store.reach().is_serving()
    }

    fn groups_of(&self, request: &Request) -> BTreeSet<GroupId> {
        let (guards, steps) = match request {
            Request::Update(Change::Transaction { guards, steps }) => (&guards[..], &steps[..]),
            Request::Query(Question::Read(steps)) => (&[][..], &steps[..]),
            _ => return BTreeSet::new(),
        };
        let keys = guards.iter().map(|guard| &guard.key).chain(steps.iter().map(|step| &step.key));
        let mut groups = BTreeSet::new();
        groups.extend(keys.map(|key| self.store.group_of(key)));
        groups
    }

    fn silent(&self) -> MutexGuard<'_, BTreeSet<GroupId>> {
        self.silent.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Placement for Backend {
    fn group_of(&self, task: &Task) -> Option<GroupId> {
        self.store.only_group(task.steps.iter().map(|step| step.key.as_slice()))
    }

    fn reaches_majority(&self, group: GroupId) -> bool {
        let Some(report) = self.store.reach().report() else { return true };
        report.groups.iter().all(|it| it.group != group || it.verdict.has_quorum())
    }
}

impl Candidate for Backend {
    fn offers_itself(&self) -> bool {
        self.has_sentinel_clients.store(true, Ordering::Relaxed);
        self.store.reach().is_serving()
    }
}

/// Reading a whole store takes time, but not while some group is known to have no majority.
async fn of_moment<T>(
    read: impl Future<Output = Result<Moment<T>, NodeError>>,
    is_whole: bool,
    reply: impl FnOnce(T) -> Frame,
) -> Option<Frame> {
    let limit = if is_whole { SURVEY_TIMEOUT } else { ANSWER_TIMEOUT };
    Some(match timeout(limit, read).await {
        Ok(Ok(Ok(found))) => reply(found),
        Ok(Ok(Err(unsteady))) if unsteady.is_unsupported() => return None,
        Ok(Ok(Err(unsteady))) => error(&format!("TRYAGAIN {unsteady}")),
        Ok(Err(failure)) => error(&with_code(&failure)),
        Err(_) => error(&late(UNCHANGED, limit.as_secs())),
    })
}

fn late(outcome: &str, seconds: u64) -> String {
    format!("{outcome}. No answer within {seconds} s: is a majority of the servers up?")
}

fn with_code(error: &NodeError) -> String {
    let code = match error {
        NodeError::OutcomeUnknown => "UNKNOWN",
        NodeError::Stopped => "CLUSTERDOWN",
        NodeError::Busy | NodeError::Removed => "TRYAGAIN",
        NodeError::TooLong { .. } => "ERR",
    };
    format!("{code} {error}")
}
