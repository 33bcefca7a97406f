//! Errors returned to the embedding application.

use thiserror::Error;

/// Why an application's update or query failed. If the update may still have been applied, the message says *outcome unknown*.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum NodeError {
    /// The update may have been applied, or may be later.
    #[error(
        "outcome unknown: this node stopped, or went on from another server's snapshot, before it learnt what became of the \
         update. It may be applied, also later. Repeat it only under a condition or if twice does no harm"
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
        "busy: too many requests wait at this server, because it is overloaded or reaches no quorum. Nothing was changed; \
         try again"
    )]
    Busy,
    /// The update or query is too long for a message. It was not sent.
    #[error("{bytes} bytes are too long: a request takes at most {max}. Nothing was changed")]
    TooLong {
        /// The request's size.
        bytes: usize,
        /// The limit.
        max: usize,
    },
}
