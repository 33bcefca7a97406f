//! Errors returned to the embedding application.

use thiserror::Error;

/// Why an application's update or query failed. If the update may still have been applied, the message says *outcome unknown*.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum NodeError {
    /// The update may have been applied, or may be later.
    #[error(
        "outcome unknown: this node stopped, or installed another server's snapshot, before it learnt the result. The \
         update may have been applied, or may be later. Retry only if it is conditional or idempotent"
    )]
    OutcomeUnknown,
    /// The node stopped before answering the query.
    #[error("no answer: this node has stopped. Nothing was changed")]
    Stopped,
    /// The group is removed.
    #[error("that group was removed. Nothing was changed")]
    Removed,
    /// Too many requests are pending. The request was not sent.
    #[error(
        "busy: too many requests are queued at this server: it is overloaded or cannot reach a quorum. Nothing was \
         changed; try again"
    )]
    Busy,
    /// The update or query is too long for a message. It was not sent.
    #[error("request too long: {bytes} bytes, and the limit is {max}. Nothing was changed")]
    TooLong {
        /// The request's size.
        bytes: usize,
        /// The limit.
        max: usize,
    },
}
