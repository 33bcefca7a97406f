//! Requests that wait at a client or a node, within a limit.

use std::collections::VecDeque;

use leasehold_engine::handlers::payload::Payload;
use tokio::sync::oneshot::Sender;

use super::entry::{Entry, encode};

pub(super) const QUEUE_BYTES_MAX: usize = 64 << 20;
/// About what a request takes beside its bytes.
const REQUEST_BYTES: usize = 64;
/// A batch ends after so many updates, or before it would pass so many bytes.
const BATCH_UPDATES_MAX: usize = 256;
const BATCH_BYTES_MAX: usize = 64 << 10;

/// A request whose caller has stopped waiting never leaves it.
#[derive(Debug)]
pub(super) struct Queue<T> {
    requests: VecDeque<(Payload, Sender<T>)>,
    bytes: usize,
    count_max: usize,
}

impl<T> Queue<T> {
    pub(super) fn new(count_max: usize) -> Self {
        Self { requests: VecDeque::new(), bytes: 0, count_max }
    }

    /// If there is no room, the caller gets `busy`.
    pub(super) fn push(&mut self, request: Payload, done: Sender<T>, busy: impl FnOnce() -> T) {
        self.drop_cancelled();
        if self.requests.len() >= self.count_max || self.bytes >= QUEUE_BYTES_MAX {
            return drop(done.send(busy()));
        }
        self.bytes += REQUEST_BYTES + request.0.len();
        self.requests.push_back((request, done));
    }

    pub(super) fn pop(&mut self) -> Option<(Payload, Sender<T>)> {
        self.drop_cancelled();
        self.pop_any()
    }

    /// The next batch's entry, and its callers.
    pub(super) fn take_batch(&mut self) -> Option<(Payload, VecDeque<Sender<T>>)> {
        let (mut updates, mut callers, mut bytes) = (Vec::new(), VecDeque::new(), 0);
        while updates.len() < BATCH_UPDATES_MAX {
            self.drop_cancelled();
            let Some((next, _)) = self.requests.front() else { break };
            bytes += next.0.len();
            if bytes > BATCH_BYTES_MAX && !updates.is_empty() {
                break;
            }
            let (update, done) = self.pop_any()?;
            updates.push(update);
            callers.push_back(done);
        }
        (!updates.is_empty()).then(|| (encode(&Entry::Batch(updates)).into(), callers))
    }

    fn drop_cancelled(&mut self) {
        while self.requests.front().is_some_and(|(_, done)| done.is_closed()) {
            self.pop_any();
        }
    }

    fn pop_any(&mut self) -> Option<(Payload, Sender<T>)> {
        self.requests.pop_front().inspect(|(request, _)| self.bytes -= REQUEST_BYTES + request.0.len())
    }
}
