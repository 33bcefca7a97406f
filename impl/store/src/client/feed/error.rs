//! Why a watch or an export cannot go on.

use std::io;

use spec::Slot;
use spec::shard::GroupId;
use thiserror::Error;

use crate::client::ClientError;

/// Why a watch or an export cannot go on.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum FeedError {
    /// A request failed. A watch may be continued.
    #[error(transparent)]
    Client(#[from] ClientError),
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
    /// Keys moved during an export from servers that do not report which.
    #[error(
        "keys moved between groups during the export, and servers of an earlier release do not say which: export again \
         when `leasehold groups` has finished"
    )]
    Regrouped,
    /// A group without partitions was left out, and turns out to matter.
    #[error(
        "group {0} was left out, but takes part in a move or a transaction: begin again when `leasehold status` finds it well"
    )]
    Silent(GroupId),
    /// The export's [`Scratch`](super::Scratch) failed.
    #[error("the export's temporary data: {0}")]
    Scratch(io::Error),
}
