//! Errors returned to the embedding application.

use thiserror::Error;

use crate::failure::Failure;
use crate::state_machine::ANSWER_BYTES_MAX;

/// Why an application's update or query failed. If the update may still have been applied, the message says *outcome unknown*.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum NodeError {
    /// The update may have been applied, or may be later.
    #[error(
        "outcome unknown: this node stopped, or installed another server's snapshot, before it learnt the result; or the \
         result is too long to be forwarded, or the state machine waits for it itself. The update may have been applied, or may be later. Retry only if it is conditional or idempotent"
    )]
    OutcomeUnknown,
    /// The node stopped before answering the query, or the query panicked; or the update has the 28 bytes of the servers' own marker.
    #[error(
        "no answer: this node has stopped, or the state machine panicked on this query or waits for it itself; or the update \
         is a marker that only servers may write. Nothing was changed"
    )]
    Stopped,
    /// The group is removed; or a fresh read has found no copy of it at this server.
    #[error("that group was removed, or this server has no copy of it. Nothing was changed")]
    Removed,
    /// Too many requests are pending, so this one was not sent. Behind several leaders, also a read that found no executor.
    #[error(
        "busy: this server is overloaded, its state machine is slow or disputed, or it cannot reach a quorum or a leader that runs the \
         state machine. Nothing was changed; try again"
    )]
    Busy,
    /// The update or query is too long for a message, and was not sent; or the answer to the query is.
    #[error(
        "{} too long: {bytes} bytes, and the limit is {max}. Nothing was changed",
        if *.max == ANSWER_BYTES_MAX { "answer" } else { "request" }
    )]
    TooLong {
        /// Its size.
        bytes: usize,
        /// The limit.
        max: usize,
    },
}

impl Failure {
    /// What the embedding program is told of its read.
    #[must_use]
    pub fn of_read(self) -> NodeError {
        match self {
            Self::TooLong { bytes } => NodeError::TooLong { bytes, max: ANSWER_BYTES_MAX },
            Self::Panicked | Self::Merged => NodeError::Stopped,
        }
    }
}
