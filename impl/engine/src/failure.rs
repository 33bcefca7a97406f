//! Requests that fail for good.

use serde::{Deserialize, Serialize};

use crate::reason::Reason;

/// Why a request gets no answer, and should not be sent again. It travels beside the released messages, which cannot grow.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Failure {
    /// The query panicked.
    Panicked,
    /// The answer or result does not fit a message.
    TooLong {
        /// Its size.
        bytes: usize,
    },
    /// The client does not know that the groups are merged.
    Merged,
}

impl Failure {
    /// What its client is told.
    #[must_use]
    pub fn reason(self, is_update: bool) -> Reason {
        match self {
            Self::Panicked => Reason::QueryPanicked,
            Self::TooLong { bytes } if is_update => Reason::ResultTooLong(bytes),
            Self::TooLong { bytes } => Reason::AnswerTooLong(bytes),
            Self::Merged => Reason::Merged,
        }
    }
}
