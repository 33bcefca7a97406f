//! The place where errors can grow. Programs match the released error enums without `_`, so those get no new variants.

use std::io;

use spec::{ServerSet, Slot};
use thiserror::Error;

use crate::members::name;
use crate::state_machine::ANSWER_BYTES_MAX;

/// A failure that no variant of a released error enum describes. `Stopped`, `StartError` and `ClientError` each take one with
/// `from`, show its message, and return it from `reason()`. A program that only matches their variants finds it in one that holds
/// a cause of any type, such as an [`io::Error`].
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[non_exhaustive]
pub enum Reason {
    /// This server's data is of another cluster.
    #[error(transparent)]
    OtherCluster(OtherCluster),
    /// The data belongs to another kind of state machine than the program's. The text says which, and what to do.
    #[error("{0}")]
    OtherMachine(String),
    /// The program merges its groups, and the data was written without that.
    #[error(
        "this data was written by a program that does not merge its groups, and its updates would be ignored. Start that program \
         with it, or set up a new cluster. If that program ran here only by mistake, move the data directory away \
         and run `leasehold recover`"
    )]
    NotMerged,
    /// The configuration has no group, or too many.
    #[error("the configuration has groups = {0}: configure 1 to 64")]
    Groups(u16),
    /// A plain client has asked a cluster that merges its groups.
    #[error("this cluster merges its groups: use `merged::Client`. Nothing was changed")]
    Merged,
    /// The state machine panicked in `query`.
    #[error("the state machine panicked on this query: see the server's standard error. Nothing was changed")]
    QueryPanicked,
    /// The answer to a query has so many bytes.
    #[error("answer too long: {0} bytes, and the limit is {ANSWER_BYTES_MAX}. Ask for it in parts")]
    AnswerTooLong(usize),
    /// The update **was applied**, and its result has so many bytes.
    #[error(
        "the update was applied, but its result is too long: {0} bytes, and the limit is {ANSWER_BYTES_MAX}. Do not send it again"
    )]
    ResultTooLong(usize),
    /// A state machine on its own disk says that it has applied this slot, which the cluster has not reached.
    #[error(
        "the state machine says that it has applied slot {0}, which this cluster has not reached, so its data is of another cluster. \
         Move that data away, and start with an empty machine"
    )]
    MachineAhead(Slot),
    /// A state machine's [origin](crate::state_machine::StateMachine::origin) is not the one that this server gave it.
    #[error(
        "the state machine's data names an origin that this data directory did not give it, so it is of another cluster, server or \
         group. Start with the right data, or with an empty machine"
    )]
    OtherOrigin,
    /// A state machine has data but names no origin, though this server's state machine has stored one before.
    #[error(
        "the state machine's data names no origin, though this data directory gave it one. Start with the right data and a program \
         that implements `origin`, or with an empty machine. If the data is right and the program was rolled back, run \
         `leasehold resolve` with `--trust` and this server's id"
    )]
    NoOrigin,
    /// A state machine has data, though its server was initialised as a new one.
    #[error(
        "the state machine has data, though this server was initialised as a new one. That data was left as it is. Start with an \
         empty machine. If this server has run before and has lost its data directory, run `leasehold recover --force`, \
         after which a snapshot replaces the data"
    )]
    MachineNotEmpty,
    /// Something that the protocol rules out has happened. The text says what.
    #[error(
        "{0}. That cannot happen unless a disk or memory is damaged, a server was initialised twice, or Leasehold has a bug. This \
         server stops so that it does not spread. Keep all data directories for investigation"
    )]
    Invariant(String),
}

impl Reason {
    /// The reason that an I/O error carries, if any.
    #[doc(hidden)]
    #[must_use]
    pub fn within(error: &io::Error) -> Option<Self> {
        error.get_ref()?.downcast_ref().cloned()
    }

    /// The message of a variant that holds `error`: the reason alone if it carries one, since `context` is then untrue.
    #[doc(hidden)]
    #[must_use]
    pub fn message(context: &str, error: &io::Error) -> String {
        Self::within(error).map_or_else(|| format!("{context}: {error}"), |reason| reason.to_string())
    }
}

/// This server's data is of another cluster than that of a majority of the voters.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
#[error(
    "this server's data is of another cluster than that of {}, though the `cluster` id is the same: one of the two was set \
     up anew. If this server is left over from the earlier one, move its data directory away, and run `leasehold recover` \
     to let it join the new one",
    name(*.others)
)]
#[non_exhaustive]
pub struct OtherCluster {
    /// The servers of the other cluster.
    pub others: ServerSet,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::server::Stopped;
    use crate::storage::StorageError;

    #[test]
    fn a_released_error_carries_a_reason_and_shows_only_its_message() {
        let other = OtherCluster { others: [spec::ServerId(1)].into_iter().collect() };
        let reason = Reason::OtherCluster(other);
        let carrier = Stopped::from(reason.clone());
        assert_eq!((carrier.reason(), carrier.to_string()), (Some(reason.clone()), reason.to_string()));
        assert_eq!(Stopped::Disk(StorageError::Failed(Box::new(other))).reason(), Some(reason));
        let plain = Stopped::Network(io::Error::other("gone"));
        assert_eq!((plain.reason(), &*plain.to_string()), (None, "the socket can no longer receive: gone"));
    }
}
