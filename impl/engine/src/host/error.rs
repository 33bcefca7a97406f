//! How a server tells its own program that a request has failed.

use crate::support::error::{Error, ErrorKind};
use crate::wire::failure::Failure;

/// Why the program's update or query failed. It is cheap to make and to copy, and becomes an [`Error`] in the caller's thread.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum NodeError {
    /// The update may have been applied, or may be later.
    OutcomeUnknown,
    /// The node stopped before answering the query.
    Stopped,
    /// The update is one that only servers may write.
    Marker,
    /// The group is removed; or a fresh read has found no copy of it at this server.
    Removed,
    /// Too many requests are pending, so this one was not sent. Behind several leaders, also a read that found no executor.
    Busy,
    /// The query has failed for good.
    Read(Failure),
    /// The update has failed for good at the server that it was passed to.
    Update(Failure),
}

impl From<NodeError> for Error {
    fn from(error: NodeError) -> Self {
        let (kind, message) = match error {
            NodeError::OutcomeUnknown => (
                ErrorKind::OutcomeUnknown,
                "outcome unknown: this node stopped, or installed another server's snapshot, before it learnt the result; or the \
                 state machine waits for it itself. The update may have been applied, or may be later. Retry only if it is \
                 conditional or idempotent",
            ),
            NodeError::Stopped => (
                ErrorKind::Stopped,
                "no answer: this node has stopped, or the state machine waits for this query itself. Nothing was changed",
            ),
            NodeError::Marker => (
                ErrorKind::Invalid,
                "the update is a marker that only servers may write. Nothing was changed",
            ),
            NodeError::Removed => (
                ErrorKind::Removed,
                "that group was removed, or this server has no copy of it. Nothing was changed",
            ),
            NodeError::Busy => (
                ErrorKind::Busy,
                "busy: this server is overloaded, its state machine is slow or disputed, or it cannot reach a quorum or a leader that \
                 runs the state machine. Nothing was changed; try again",
            ),
            NodeError::Read(failure) => return failure.error(false),
            NodeError::Update(failure) => return failure.error(true),
        };
        Self::new(kind, message)
    }
}
