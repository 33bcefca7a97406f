//! Why a watch or an export cannot go on.

use std::io;

use leasehold_engine::support::error::{Error, ErrorKind};
use spec::Slot;
use spec::shard::GroupId;

/// Why a watch or an export cannot go on.
#[derive(Debug, thiserror::Error)]
pub(super) enum FeedError {
    /// The reader has fallen behind what the servers keep of a group's log.
    #[error(
        "slot {asked} of group {group} is no longer in the log, which begins at slot {first}: changes were missed"
    )]
    Trimmed {
        /// The group.
        group: GroupId,
        /// The slot that was needed next.
        asked: Slot,
        /// The first slot that a server still has.
        first: Slot,
    },
    /// The export has fallen behind what the servers keep.
    #[error(
        "this client cannot read the log as fast as it is written: export from a machine that is less busy or nearer to the \
         servers, or under a lighter load"
    )]
    Outrun,
    /// The watch may have missed a group's last changes.
    #[error("group {0} was removed before its log was read to the end: changes may have been missed")]
    Removed(GroupId),
    /// The slots to start from do not fit this cluster.
    #[error("{0}")]
    Start(String),
    /// No consistent state was reached.
    #[error(
        "writes never paused long enough to find a consistent state: try again under a lighter load, or pause them for a \
         moment, which takes a key that may write and a majority in every group"
    )]
    TooBusy,
    /// A group without partitions was left out, and turns out to matter.
    #[error(
        "group {0} was left out, but takes part in a move or a transaction: begin again when `leasehold status` finds it well"
    )]
    Silent(GroupId),
    /// The export's [`Scratch`](super::Scratch) failed.
    #[error("the export's temporary data: {0}")]
    Scratch(io::Error),
}

impl From<FeedError> for Error {
    fn from(error: FeedError) -> Self {
        let kind = match &error {
            FeedError::Trimmed { .. } | FeedError::Outrun | FeedError::Removed(_) | FeedError::Silent(_) => {
                ErrorKind::MissedChanges
            }
            FeedError::Start(_) => ErrorKind::Invalid,
            FeedError::TooBusy => ErrorKind::Busy,
            FeedError::Scratch(_) => ErrorKind::Other,
        };
        Self::new(kind, error)
    }
}
