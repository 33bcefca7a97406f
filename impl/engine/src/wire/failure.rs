//! Requests that fail for good.

use serde::{Deserialize, Serialize};

use crate::state_machine::ANSWER_BYTES_MAX;
use crate::support::error::{Error, ErrorKind};
use crate::wire::client_message::USE_MERGED_CLIENT;

/// Why a request gets no answer, and should not be sent again.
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
    pub fn error(self, is_update: bool) -> Error {
        match self {
            Self::Panicked => Error::new(
                ErrorKind::QueryPanicked,
                "the state machine panicked on this query: see the server's standard error. Nothing was changed",
            ),
            Self::TooLong { bytes } if is_update => Error::new(
                ErrorKind::ResultLost,
                format!(
                    "the update was applied, but its result is too long: {bytes} bytes, and the limit is {ANSWER_BYTES_MAX}. Do not send it again"
                ),
            ),
            Self::TooLong { bytes } => Error::new(ErrorKind::TooLong, AnswerTooLong(bytes)),
            Self::Merged => Error::new(ErrorKind::Incompatible, USE_MERGED_CLIENT),
        }
    }
}

/// The answer to a query has so many bytes.
#[derive(Debug, thiserror::Error)]
#[error("answer too long: {0} bytes, and the limit is {ANSWER_BYTES_MAX}. Ask for it in parts")]
pub struct AnswerTooLong(pub usize);
