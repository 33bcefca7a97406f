//! Why a request of a merged cluster's client has failed.

use leasehold_engine::support::error::{Error, ErrorKind};

use super::queue::QUEUE_BYTES_MAX;

/// Why an update or a read has failed.
#[derive(Clone, Debug, thiserror::Error)]
pub(super) enum MergedError {
    /// This group has refused the update, because too many wait for execution.
    #[error(
        "busy: the backlog of group {0} is full. Another group has no majority, or no executor runs or keeps up; see `leasehold \
         status`. Nothing was changed"
    )]
    Backlog(u16),
    /// The update has its place in the order, but its result did not arrive in time. Holds the group that execution waits for.
    #[error("the update is ordered and will be applied, so do not send it again; but its result is late: {}", waits(*.0))]
    ResultLate(Option<u16>),
    /// The update is applied, and the executors that were asked no longer have its result.
    #[error(
        "the update was applied, so do not send it again; but the executors that were asked no longer have its result"
    )]
    ResultLost,
    /// No executor could answer the read in time. Holds the group that execution waits for.
    #[error("no answer in time: {}", waits(*.0))]
    NoAnswer(Option<u16>),
    /// The update was queued behind one that failed, and would have overtaken it.
    #[error("this update was not sent, because an earlier one of this client failed while it was queued")]
    NotSent,
    /// The update or query has this many bytes, which is more than a message holds.
    #[error("request too long: {0} bytes, and the limit is {BYTES_MAX}. Nothing was sent")]
    TooLong(usize),
    /// The servers run without the layer.
    #[error("these servers do not merge their groups: use `leasehold::Client`. Nothing was changed")]
    NotMerged,
    /// Too many of this client's updates wait to be sent.
    #[error("busy: {} MiB of updates are queued at this client. This one was not sent; try again", QUEUE_BYTES_MAX >> 20)]
    Busy,
}

/// The longest update or query. It leaves room for what the layer adds.
pub(super) const BYTES_MAX: usize = leasehold_store::client::REQUEST_BYTES_MAX - 32;

fn waits(group: Option<u16>) -> String {
    match group {
        Some(group) => format!(
            "execution waits for group {group}, or for a slow state machine. See `leasehold status` and the servers' alarms"
        ),
        None => "no executor has answered. Is a member up that was started with `Node::start_merged`?".into(),
    }
}

impl From<MergedError> for Error {
    fn from(error: MergedError) -> Self {
        let kind = match &error {
            MergedError::Backlog(_) | MergedError::Busy | MergedError::NotSent => ErrorKind::Busy,
            MergedError::ResultLate(_) | MergedError::ResultLost => ErrorKind::ResultLost,
            MergedError::NoAnswer(_) => ErrorKind::NoAnswer,
            MergedError::TooLong(_) => ErrorKind::TooLong,
            MergedError::NotMerged => ErrorKind::Incompatible,
        };
        Self::new(kind, error)
    }
}
