//! Why the program around a node has no answer.

use thiserror::Error;

/// Why an update or a question of the program around a node has no answer. What leaves open whether an update was applied
/// says *outcome unknown*.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum NodeError {
    /// The update may have been applied, or may be later.
    #[error(
        "outcome unknown: this node stopped, or went on from another server's snapshot, before it learnt what became of the \
         update. It may be applied, also later. Repeat it only under a condition or if twice does no harm"
    )]
    OutcomeUnknown,
    /// The node has stopped, and a question has no answer.
    #[error("no answer: this node has stopped. Nothing was changed")]
    Stopped,
    /// The group is removed.
    #[error("that group was removed. Nothing was changed")]
    Removed,
    /// Too much waits. The request was not sent.
    #[error(
        "busy: too many requests wait at this server, because it is overloaded or reaches no quorum. Nothing was changed; \
         try again"
    )]
    Busy,
    /// The update or query fits no message. It was not sent.
    #[error("{bytes} bytes are too long: a request takes at most {max}. Nothing was changed")]
    TooLong {
        /// What was given.
        bytes: usize,
        /// What is possible.
        max: usize,
    },
}
