//! A handle to a simulated server, as its front ends have one: requests go to the server itself, which forwards them if it must.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use leasehold_engine::host::{Applied, Done, NodeError};
use leasehold_engine::support::error::Error;
use leasehold_store::kv::router::Groups;
use leasehold_store::pending::Pending;
use spec::shard::GroupId;
use tokio::sync::oneshot;

use crate::sim::hardware::machine::SimServer;

/// As that of a node's handle.
const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Default)]
pub struct Local(Arc<Mutex<Queue>>);

#[derive(Default)]
struct Queue {
    now: i64,
    requests: Vec<Request>,
    pauses: Vec<(i64, oneshot::Sender<()>)>,
    /// The groups that the server leads.
    leads: Vec<GroupId>,
}

enum Request {
    Propose(GroupId, Vec<u8>, Done<Applied>),
    Read(GroupId, Vec<u8>, Done<Vec<u8>>),
    ReadStale(GroupId, Vec<u8>, Done<Vec<u8>>),
}

impl Local {
    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Ends the pauses that are over.
    pub(super) fn set_time(&self, now: i64) {
        let mut queue = self.queue();
        queue.now = now;
        queue.pauses.extract_if(.., |(until, _)| *until <= now).for_each(|(_, done)| _ = done.send(()));
    }

    pub(super) fn set_leads(&self, groups: Vec<GroupId>) {
        self.queue().leads = groups;
    }

    pub(super) fn leads(&self) -> Vec<GroupId> {
        self.queue().leads.clone()
    }

    /// Passes the waiting requests to the server.
    pub(super) fn hand_over(&self, server: &mut SimServer) {
        let requests = std::mem::take(&mut self.queue().requests);
        for request in requests {
            match request {
                Request::Propose(group, update, done) => server.propose(group, update.into(), done),
                Request::Read(group, query, done) => server.query(group, query.into(), done),
                Request::ReadStale(group, query, done) => server.query_stale(group, query.into(), done),
            }
        }
    }

    /// When the server must step for its sake.
    pub(super) fn next(&self) -> Option<i64> {
        let queue = self.queue();
        if queue.requests.is_empty() {
            queue.pauses.iter().map(|(until, _)| *until).min()
        } else {
            Some(queue.now)
        }
    }
}

impl Groups for Local {
    fn propose(&self, group: GroupId, change: Vec<u8>) -> Pending<Applied> {
        let (done, answer) = oneshot::channel();
        self.queue().requests.push(Request::Propose(group, change, done));
        Pending::begin(async move { Ok(answer.await.unwrap_or(Err(NodeError::OutcomeUnknown))?) })
    }

    fn read(&self, group: GroupId, question: Vec<u8>) -> Pending<Vec<u8>> {
        let (done, answer) = oneshot::channel();
        self.queue().requests.push(Request::Read(group, question, done));
        Pending::begin(async move { Ok(answer.await.unwrap_or(Err(NodeError::Stopped))?) })
    }

    fn read_any(&self, group: GroupId, question: Vec<u8>) -> Pending<Vec<u8>> {
        let (done, answer) = oneshot::channel();
        self.queue().requests.push(Request::ReadStale(group, question, done));
        Pending::begin(async move { Ok(answer.await.unwrap_or(Err(NodeError::Stopped))?) })
    }

    async fn pause(&self, length: Duration) {
        let (done, over) = oneshot::channel();
        let until = self.queue().now.saturating_add(i64::try_from(length.as_nanos()).unwrap_or(i64::MAX));
        self.queue().pauses.push((until, done));
        let _ = over.await;
    }

    fn timeout(&self) -> Duration {
        TIMEOUT
    }

    fn late(&self) -> Error {
        NodeError::Busy.into()
    }

    fn unexpected() -> Error {
        panic!("the store's response cannot be decoded")
    }
}
