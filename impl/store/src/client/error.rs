//! The messages of a client's errors.

use std::io;
use std::time::Duration;

use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_engine::wire::members;
use leasehold_transport::Refusal;
use spec::Slot;

/// Why an operation failed. If an update may still have been applied, the message says *outcome unknown*.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ClientError {
    /// An update timed out.
    #[error(
        "outcome unknown: no answer within {} ms; an update may have been applied, or may be later. Retry only if it is \
         conditional or idempotent",
        .0.as_millis()
    )]
    OutcomeUnknown(Duration),
    /// The session was evicted, or the client's role changed meanwhile.
    #[error(
        "outcome unknown: the servers no longer know this client's session, because too many others were opened since, \
         its group was removed, or its key may no longer write; the update may have been applied, or may be later. Retry \
         only if it is conditional or idempotent"
    )]
    SessionLost,
    /// A request timed out without changing anything.
    #[error(
        "no answer within {} ms; nothing was changed. Is a majority of the servers up (`leasehold status`)? If keys are \
         used, does `secret` match the servers'?",
        .0.as_millis()
    )]
    NoAnswer(Duration),
    /// The update or query is too long for a message. It was not sent, so it was not applied.
    #[error("request too long: {bytes} bytes, and the limit is {max}. Nothing was sent")]
    TooLong {
        /// The actual length.
        bytes: usize,
        /// The maximum length.
        max: usize,
    },
    /// A leadership transfer timed out.
    #[error(
        "outcome unknown: no answer within {} ms; another server may or may not lead now. `leasehold status` says which does",
        .0.as_millis()
    )]
    TransferUnknown(Duration),
    /// A membership change timed out.
    #[error(
        "outcome unknown: no answer within {} ms; the membership change may still take effect. Check with `leasehold \
         members list`",
        .0.as_millis()
    )]
    ChangeUnknown(Duration),
    /// Another membership change came first.
    #[error(
        "another membership change came first, and this one was based on the old membership: nothing was changed by it"
    )]
    Superseded,
    /// The client's key does not allow it to change the members.
    #[error(
        "this client's key may not change the membership: give it the role `operator` on every server. If it has that \
         role on some of them, `leasehold members list` says whether one made the change"
    )]
    NoOperator,
    /// The leader rejected the membership.
    #[error("nothing was changed: {}", members::explain(*.0))]
    NotTheseMembers(spec::Refusal),
    /// The group is removed. Its log changed nothing after this slot.
    #[error("that group was removed; nothing was changed. `leasehold groups list` shows the existing groups")]
    Removed(Slot),
    /// The leader has not heard of a server that could take over.
    #[error(
        "the leader has not heard recently from a server that could take over, and stays leader; see `leasehold status`"
    )]
    NoSuccessor,
    /// The client's key does not allow it.
    #[error(
        "this client's key may only read, or may not change the groups; nothing was changed. Give it the role `read-write` \
         on every server, or `operator` for the groups"
    )]
    Forbidden,
    /// No server has admitted the client, and at least one gave a reason.
    #[error(
        "the servers reject this client because it {0}; nothing was changed. Compare its `server_keys` with the \
         servers', and its public key (`leasehold keygen --public FILE` prints it) with `clients` in the configuration \
         of every server"
    )]
    Refused(Refusal),
    /// The response does not match the request.
    #[error(
        "the servers' response does not match the request: they run a different state machine or release"
    )]
    Unexpected,
    /// The socket failed.
    #[error("the socket of this client failed: {0}")]
    Io(io::Error),
    /// The socket failed earlier.
    #[error("this client's socket failed earlier, and nothing more was sent: create a new client")]
    Closed,
    /// The change would grow the key-value store beyond its quota.
    #[error(
        "the store's quota is exceeded; nothing was changed. Delete keys, or raise the quota with `leasehold quota --set SIZE`. Each group has a share of it"
    )]
    OverQuota,
}

/// The error for a response that does not match its request.
#[must_use]
pub fn unexpected() -> Error {
    ClientError::Unexpected.into()
}

/// The error for an update that the store has refused for its quota.
#[must_use]
pub fn over_quota() -> Error {
    ClientError::OverQuota.into()
}

impl From<ClientError> for Error {
    fn from(error: ClientError) -> Self {
        let kind = match &error {
            ClientError::OutcomeUnknown(_)
            | ClientError::SessionLost
            | ClientError::TransferUnknown(_)
            | ClientError::ChangeUnknown(_) => ErrorKind::OutcomeUnknown,
            ClientError::NoAnswer(_) => ErrorKind::NoAnswer,
            ClientError::TooLong { .. } => ErrorKind::TooLong,
            ClientError::Superseded | ClientError::NotTheseMembers(_) | ClientError::NoSuccessor => {
                ErrorKind::Refused
            }
            ClientError::NoOperator | ClientError::Forbidden => ErrorKind::Forbidden,
            ClientError::Refused(_) => ErrorKind::UnknownKey,
            ClientError::Removed(_) => ErrorKind::Removed,
            ClientError::Unexpected => ErrorKind::Incompatible,
            ClientError::Io(_) => ErrorKind::Other,
            ClientError::Closed => ErrorKind::Stopped,
            ClientError::OverQuota => ErrorKind::OverQuota,
        };
        // `Superseded` is also the answer to the retry of a change that took effect, if another has followed it. `NoOperator` may
        // come from the second server that was asked, since the first had accepted the key a moment ago.
        let is_open =
            matches!(error, ClientError::Superseded | ClientError::NoOperator | ClientError::Unexpected);
        let error = Self::new(kind, error);
        if is_open { error.after_changes() } else { error }
    }
}
