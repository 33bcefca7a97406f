//! The errors of a client, as the first release had them.

use std::io;
use std::time::Duration;

use leasehold::client::ClientError as Current;
use spec::Slot;
use thiserror::Error;

/// Why an operation has no result. What leaves open whether an update was applied says *outcome unknown*.
#[derive(Debug, Error)]
pub enum ClientError {
    /// No answer to an update in time.
    #[error(
        "outcome unknown: no answer within {} ms; an update may or may not have been applied. Check with a \
         read before you repeat it",
        .0.as_millis()
    )]
    OutcomeUnknown(Duration),
    /// The session was evicted.
    #[error(
        "outcome unknown: the servers no longer know this client's session, because too many others were \
         opened since; the update may or may not have been applied. Check with a read before you repeat it"
    )]
    SessionLost,
    /// No answer to a question in time.
    #[error(
        "no answer within {} ms; nothing was changed. Are the servers up (`cluster status`), and more than \
         half of them?",
        .0.as_millis()
    )]
    NoAnswer(Duration),
    /// The update or query fits no message. It was not sent, so it was not applied.
    #[error("{bytes} bytes are too long: a request takes at most {max}. Nothing was sent")]
    TooLong {
        /// What was given.
        bytes: usize,
        /// What is possible.
        max: usize,
    },
    /// What was learnt at the slot asked for is no longer in the servers' logs.
    #[error(
        "slot {asked} is no longer in the log, which begins at slot {first}: read the state afresh and watch from \
         there on"
    )]
    Compacted {
        /// The slot asked for.
        asked: Slot,
        /// The first slot that is there.
        first: Slot,
    },
    /// The leader has not heard of a server that could take over.
    #[error(
        "the leader has heard nothing lately of a server that could take over, and leads on; see `cluster status`"
    )]
    NoSuccessor,
    /// The client's key does not allow it.
    #[error(
        "this client's key may only read; nothing was changed. Give it the role `read-write` on every server"
    )]
    Forbidden,
    /// The socket failed.
    #[error("the socket of this client failed: {0}")]
    Io(#[from] io::Error),
}

impl From<Current> for ClientError {
    fn from(error: Current) -> Self {
        match error {
            Current::OutcomeUnknown(waited) | Current::TransferUnknown(waited) => {
                Self::OutcomeUnknown(waited)
            }
            Current::SessionLost => Self::SessionLost,
            Current::NoAnswer(waited) => Self::NoAnswer(waited),
            Current::TooLong { bytes, max } => Self::TooLong { bytes, max },
            Current::Compacted { asked, first } => Self::Compacted { asked, first },
            Current::NoSuccessor => Self::NoSuccessor,
            Current::Forbidden => Self::Forbidden,
            Current::Io(error) => Self::Io(error),
            // The only variant that can carry another error's cause and remedy.
            newer => Self::Io(io::Error::other(newer)),
        }
    }
}
