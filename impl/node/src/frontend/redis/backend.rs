//! The cluster as the connections see it: answers within a time limit, and errors with Redis' codes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_store::kv::router::{Groups, Moment, Router};
use leasehold_store::kv::{Action, Change, Dialect, Query, Reply, Step};
use spec::shard::GroupId;
use spec::{Membership, ServerId, ServerSet};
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
use super::task::Request;
use crate::config::RedisAddress;
use crate::frontend::availability::{why_locked, why_not_ready};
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
    /// The setting `redis_servers`.
    addresses: Vec<RedisAddress>,
}

impl Backend {
    pub(super) fn new(store: Router<Handle>, addresses: Vec<RedisAddress>, window_bytes: usize) -> Self {
        let store = store.in_dialect(Dialect::Redis);
        let batches = Batches::new(store.clone(), window_bytes);
        Self {
            store,
            batches,
            addresses,
            silent: Mutex::default(),
            has_sentinel_clients: AtomicBool::new(false),
            listings: Semaphore::new(LISTINGS_MAX),
        }
    }

    pub(super) async fn ask(&self, request: Request, on_conflict: OnConflict) -> Answer {
        let mut groups = BTreeSet::new();
        groups.extend(keys_of(&request).map(|key| self.store.group_of(key)));
        if on_conflict != OnConflict::Wait
            && groups.len() > 1
            && groups.first().is_some_and(|&first| !groups.is_subset(&self.joinable_with(first)))
        {
            return Ok(Reply::TooMuch);
        }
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
        // Only where a lock may last, because the copies would slow every request.
        let keys = self.has_failed_group().then(|| keys_of(&request).cloned().collect());
        let asked = self.batches.ask(request, groups.clone(), on_conflict);
        let limit = ANSWER_TIMEOUT + self.store.reach().extra_wait();
        let Ok(answer) = timeout(limit, asked).await else {
            self.silent().extend(&groups);
            let why = match groups.into_iter().find(|&group| self.is_down_alone(group)) {
                Some(group) => {
                    Some(format!("this server reaches no majority of the servers of group {group}"))
                }
                None => why_locked(&self.store, keys.unwrap_or_default()).await,
            };
            return Err(late(if_late, limit.as_secs(), why));
        };
        let mut reply = answer.map_err(|error| with_code(&error))?;
        self.silent().retain(|group| !groups.contains(group));
        if let (Some(steps), Reply::Outcomes(outcomes)) = (looks, &mut reply) {
            // The update is done, so its reply is due even if this read fails.
            let _ = timeout(limit, self.store.refresh_lifetimes(&steps, outcomes)).await;
        }
        Ok(reply)
    }

    /// The reply as of one moment; none while a server runs a release that cannot tell.
    pub(super) async fn survey(&self, survey: &Survey) -> Option<Frame> {
        let is_whole = self.store.owners().into_iter().all(|group| self.reaches_majority(group));
        // Reading a whole store takes time, but not while some group is known to have no majority.
        let extra = self.store.reach().extra_wait();
        let limit = extra + if is_whole { SURVEY_TIMEOUT } else { ANSWER_TIMEOUT };
        match survey {
            Survey::Keys(pattern) => {
                let matches = |key: &[u8]| pattern::matches(pattern, key);
                let keys = async {
                    let _turn = self.listings.acquire().await;
                    self.store.keys(pattern::prefix(pattern), matches, KEYS_MAX, KEYS_BYTES_MAX).await
                };
                let list = |keys: Vec<Vec<u8>>| array(keys.into_iter().map(bulk).collect());
                of_moment(keys, limit, |keys| keys.map_or_else(|| error(TOO_MANY_KEYS), list)).await
            }
            Survey::Size => of_moment(self.store.count(), limit, count).await,
            Survey::Info(sections) if !is_whole => Some(sections.reply(None)),
            Survey::Info(sections) => {
                let census =
                    timeout(ANSWER_TIMEOUT + extra, self.store.census()).await.ok().and_then(Result::ok);
                Some(sections.reply(census.map(|census| (census.keys, Some(census.expiring)))))
            }
        }
    }

    /// Whether a connection that got an error should be closed. Only that makes a client ask Sentinel again.
    pub(super) fn sends_clients_away(&self) -> bool {
        self.has_sentinel_clients.load(Ordering::Relaxed) && self.declines().is_some()
    }

    fn reaches_majority(&self, group: GroupId) -> bool {
        let Some(report) = self.store.reach().report() else { return true };
        report.groups.iter().all(|it| it.group != group || it.verdict.has_quorum())
    }

    fn is_down_alone(&self, group: GroupId) -> bool {
        self.store.reach().report().is_some_and(|report| report.is_down_alone(group))
    }

    fn has_failed_group(&self) -> bool {
        self.store
            .reach()
            .report()
            .is_some_and(|report| report.groups.iter().any(|it| !it.verdict.has_quorum()))
    }

    fn silent(&self) -> MutexGuard<'_, BTreeSet<GroupId>> {
        self.silent.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Placement for Backend {
    fn group_of_each(&self, lists: &[&[Step]]) -> Vec<Option<GroupId>> {
        self.store.group_of_each(lists)
    }

    fn joinable_with(&self, group: GroupId) -> BTreeSet<GroupId> {
        let Some(report) = self.store.reach().report() else { return BTreeSet::new() };
        let quorums =
            |membership: &Membership| (membership.voters, membership.phase1_quorum, membership.phase2_quorum);
        let working = || report.groups.iter().filter(|it| it.verdict.has_quorum());
        let own = working().find(|it| it.group == group).map(|it| quorums(&it.membership));
        working().filter(|it| Some(quorums(&it.membership)) == own).map(|it| it.group).collect()
    }
}

impl Candidate for Backend {
    fn declines(&self) -> Option<&'static str> {
        self.has_sentinel_clients.store(true, Ordering::Relaxed);
        let report = self.store.reach().report();
        report.map_or(Some("is starting or has stopped"), |report| why_not_ready(&report, &self.store))
    }

    fn others(&self) -> BTreeMap<ServerId, RedisAddress> {
        let handle = self.store.reach();
        let address = |server: ServerId| {
            let announced = || handle.latest().announced(server)?.parse().ok();
            Some((server, self.addresses.get(usize::from(server.0)).cloned().or_else(announced)?))
        };
        handle
            .report()
            .iter()
            .flat_map(|report| &report.peers)
            .filter_map(|peer| address(peer.server))
            .collect()
    }

    fn working_peers(&self) -> ServerSet {
        // Every server is in the first group.
        let report = self.store.reach().report();
        let first = report.as_ref().and_then(|report| report.groups.first());
        first.map(|it| it.working_peers.intersection(it.membership.members().collect())).unwrap_or_default()
    }
}

fn keys_of(request: &Request) -> impl Iterator<Item = &Vec<u8>> {
    let (guards, steps) = match request {
        Request::Update(Change::Transaction { guards, steps }) => (&guards[..], &steps[..]),
        Request::Query(Query::Read(steps)) => (&[][..], &steps[..]),
        _ => (&[][..], &[][..]),
    };
    guards.iter().map(|guard| &guard.key).chain(steps.iter().map(|step| &step.key))
}

async fn of_moment<T>(
    read: impl Future<Output = Result<Moment<T>, Error>>,
    limit: Duration,
    reply: impl FnOnce(T) -> Frame,
) -> Option<Frame> {
    Some(match timeout(limit, read).await {
        Ok(Ok(Ok(found))) => reply(found),
        Ok(Ok(Err(unsteady))) if unsteady.is_unsupported() => return None,
        Ok(Ok(Err(unsteady))) => error(&format!("TRYAGAIN {unsteady}")),
        Ok(Err(failure)) => error(&with_code(&failure)),
        Err(_) => error(&late(UNCHANGED, limit.as_secs(), None)),
    })
}

fn late(outcome: &str, seconds: u64, why: Option<String>) -> String {
    let why = why.unwrap_or_else(|| "is a majority of the servers up?".into());
    format!("{outcome}. No answer within {seconds} s: {why}")
}

fn with_code(error: &Error) -> String {
    let code = match error.kind() {
        _ if error.may_be_applied() => "UNKNOWN",
        ErrorKind::Stopped => "CLUSTERDOWN",
        ErrorKind::Busy | ErrorKind::Removed => "TRYAGAIN",
        _ => "ERR",
    };
    format!("{code} {error}")
}
