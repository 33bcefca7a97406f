//! Threads that wait for a node's answers and pass them on through channels, as the first release returned them.

use std::io;
use std::pin::Pin;
use std::sync::mpsc::{self, Receiver, Sender};
use std::task::{Context, Poll};
use std::thread;
use std::time::Duration;

use leasehold::node::{Handle, NodeError};
use leasehold::status::Standing;
use spec::{Slot, View};

use crate::polling;

/// How soon a busy node is asked again, and how often a read checks that its node still leads.
const LOOK_EVERY: Duration = Duration::from_millis(20);

/// How a proposal ended: its slot and the state machine's result, or why there is none.
pub type Learnt = Result<(Slot, Vec<u8>), SessionLost>;

/// The node has lost track of an update, which may or may not have been applied.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("the session of this server's own updates was evicted: whether the update was applied is unknown")]
pub struct SessionLost;

/// A thread that handles one request at a time, in order. It ends when this is dropped and its queue is empty.
#[derive(Debug)]
pub(super) struct Relay<T>(Sender<(Vec<u8>, Sender<T>)>);

impl<T: Send + 'static> Relay<T> {
    /// If `answer` has none, the request's receiver is disconnected.
    pub(super) fn start(
        name: &str,
        node: Handle,
        answer: fn(&Handle, &[u8]) -> Option<T>,
    ) -> io::Result<Self> {
        let (requests, queue) = mpsc::channel::<(Vec<u8>, Sender<T>)>();
        thread::Builder::new().name(name.into()).spawn(move || {
            for (request, done) in queue {
                if let Some(answer) = answer(&node, &request) {
                    let _ = done.send(answer); // Whoever asked may have stopped waiting.
                }
            }
        })?;
        Ok(Self(requests))
    }

    pub(super) fn ask(&self, request: Vec<u8>) -> Receiver<T> {
        let (done, receiver) = mpsc::channel();
        let _ = self.0.send((request, done)); // If the thread is gone, the receiver is disconnected.
        receiver
    }
}

/// Proposes an update and waits for it; none if the node has stopped or cannot take it.
pub(super) fn propose(node: &Handle, update: &[u8]) -> Option<Learnt> {
    loop {
        match node.propose(update).wait() {
            Ok(applied) => return Some(Ok(applied)),
            Err(NodeError::Busy) => thread::sleep(LOOK_EVERY),
            Err(NodeError::OutcomeUnknown) => return node.status().map(|_| Err(SessionLost)),
            Err(_) => return None,
        }
    }
}

/// Reads while the node leads, and otherwise returns its view. Today's node would forward the read and wait for a leader, but old
/// programs expect to be told where to ask.
pub(super) fn read(node: &Handle, query: &[u8]) -> Option<Result<Vec<u8>, View>> {
    let waker = polling::waker();
    let mut pending = None;
    loop {
        let status = node.status()?;
        if status.role != Standing::Leading {
            return Some(Err(status.view));
        }
        let pending = pending.get_or_insert_with(|| node.read(query));
        let mut poll = || Pin::new(&mut *pending).poll(&mut Context::from_waker(&waker));
        let mut answer = poll();
        if answer.is_pending() {
            thread::park_timeout(LOOK_EVERY);
            answer = poll();
        }
        match answer {
            Poll::Ready(Ok(answer)) => return Some(Ok(answer)),
            Poll::Ready(Err(NodeError::Busy)) => return Some(Err(status.view)),
            Poll::Ready(Err(_)) => return None,
            Poll::Pending => {}
        }
    }
}
