//! The queue from a node's handles to its server's thread. The server takes all requests at once, and only the first request after
//! that wakes it.

use std::fmt;
use std::sync::mpsc::Sender;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use leasehold_engine::host::{Applied, Done, NodeError};
use leasehold_engine::internal::Taken;
use leasehold_engine::payload::Payload;
use leasehold_engine::status::Status;
use leasehold_transport::Waker;
use spec::{Command, ServerId, Slot};

/// Callers may be faster than the server's thread. Beyond so many bytes, their updates and reads are refused.
const BYTES_MAX: usize = 64 << 20;
/// About what a request and its response channel take besides the payload.
const OVERHEAD_BYTES: usize = 256;

/// A request to the server's thread, addressed to one of its groups.
pub(crate) enum LocalRequest {
    Propose(u16, Payload, Done<Applied>),
    Read(u16, Payload, Done<Vec<u8>>),
    /// A query of this server's own replica, however stale.
    ReadStale(u16, Payload, Done<Vec<u8>>),
    Freeze(u16, Done<Taken>),
    Status(u16, Sender<Status>),
    Learnt(u16, Slot, Sender<Option<Command<Payload>>>),
    Transfer(u16, Option<ServerId>, Sender<bool>),
    Campaign(u16),
    Stop,
}

/// The handles' end of the queue.
pub(super) struct Inbox {
    queue: Mutex<Queue>,
    pub(super) waker: Waker,
}

#[derive(Default)]
struct Queue {
    requests: Vec<LocalRequest>,
    bytes: usize,
    is_closed: bool,
}

/// The server's end of the queue. Once it is dropped, so is every request, which the waiting caller notices.
pub(crate) struct Requests(Arc<Inbox>);

impl Inbox {
    pub(super) fn open(waker: Waker) -> (Arc<Self>, Requests) {
        let inbox = Arc::new(Self { queue: Mutex::default(), waker });
        (Arc::clone(&inbox), Requests(inbox))
    }

    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn send(&self, request: LocalRequest) {
        use LocalRequest::{Propose, Read, ReadStale};
        let mut queue = self.lock();
        let is_full = queue.bytes >= BYTES_MAX;
        match request {
            _ if queue.is_closed => return,
            Propose(.., done) if is_full => return drop(done.send(Err(NodeError::Busy))),
            Read(.., done) | ReadStale(.., done) if is_full => return drop(done.send(Err(NodeError::Busy))),
            Propose(_, ref payload, _) | Read(_, ref payload, _) | ReadStale(_, ref payload, _) => {
                queue.bytes += OVERHEAD_BYTES + payload.0.len();
            }
            _ => {}
        }
        queue.requests.push(request);
        if queue.requests.len() == 1 {
            drop(queue);
            self.waker.wake();
        }
    }
}

impl fmt::Debug for Inbox {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Inbox").finish_non_exhaustive()
    }
}

impl Requests {
    pub(crate) fn take(&self) -> Vec<LocalRequest> {
        let mut queue = self.0.lock();
        queue.bytes = 0;
        std::mem::take(&mut queue.requests)
    }
}

impl Drop for Requests {
    fn drop(&mut self) {
        self.0.lock().is_closed = true;
        self.take();
    }
}

#[cfg(test)]
mod tests {
    use leasehold_transport::Udp;

    use super::*;
    use crate::handle::Handle;

    fn handle() -> (Handle, Requests) {
        Handle::new(0, Udp::bind(([127, 0, 0, 1], 0).into()).unwrap().waker())
    }

    #[test]
    fn a_full_inbox_refuses_updates_and_reads_but_takes_the_request_to_stop() {
        let (handle, requests) = handle();
        let _queued: Vec<_> = (0..128).map(|_| handle.propose(vec![0; BYTES_MAX / 128])).collect();
        let (update, read) = (handle.propose("a"), handle.read("a"));
        handle.send(LocalRequest::Stop);
        assert_eq!(requests.take().len(), 129);
        assert_eq!((update.wait(), read.wait()), (Err(NodeError::Busy), Err(NodeError::Busy)));
        let _next = handle.propose("a");
        assert_eq!(requests.take().len(), 1);
    }

    #[test]
    fn a_closed_inbox_ends_earlier_and_later_requests() {
        let (handle, requests) = handle();
        let earlier = handle.read("a");
        drop(requests);
        assert_eq!(
            (earlier.wait(), handle.read("a").wait()),
            (Err(NodeError::Stopped), Err(NodeError::Stopped))
        );
    }
}
