//! Why a server stops, and why a group cannot be started.

use std::io;

use spec::{ConfigError, Slot};
use thiserror::Error;

use super::peers::fencing::FencedOff;
use crate::host::Diverged;
use crate::reason::Reason;
use crate::state_machine::NotASnapshot;
use crate::storage::StorageError;

/// A fatal server error.
#[derive(Debug, Error)]
pub enum Stopped {
    /// The disk failed.
    #[error(transparent)]
    Disk(#[from] StorageError),
    /// The socket failed, or there is [another reason](Self::reason).
    #[error("{}", Reason::message("the socket can no longer receive", .0))]
    Network(#[from] io::Error),
    /// The state machine rejects a snapshot.
    #[error("the state machine rejects an intact snapshot: {0}. Start the program that wrote it")]
    State(#[from] NotASnapshot),
    /// The state machine's replicas have diverged.
    #[error(transparent)]
    Diverged(#[from] Diverged),
    /// A group was founded that cannot be started here.
    #[error(transparent)]
    Group(#[from] GroupError),
    /// This server has forgotten something that it promised or voted for.
    #[error(transparent)]
    FencedOff(#[from] FencedOff),
}

impl From<Reason> for Stopped {
    fn from(reason: Reason) -> Self {
        Self::Network(io::Error::other(reason))
    }
}

impl Stopped {
    /// Why, if none of the variants says so.
    #[must_use]
    pub fn reason(&self) -> Option<Reason> {
        match self {
            Self::Network(error) => Reason::within(error),
            Self::Disk(StorageError::Failed(cause)) => {
                cause.downcast_ref().copied().map(Reason::OtherCluster)
            }
            _ => None,
        }
    }
}

/// Why a group cannot be started.
#[derive(Debug, Error)]
pub enum GroupError {
    /// The configuration is not a safe one.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// Data on the disk is lost, and there is no other server to recover it from.
    #[error(
        "group {group} has lost what its disk held for slots up to {slot}: votes in its log, or a snapshot that is missing \
         or cannot be read ({alarms}). There is no other server that could know what was chosen there. Nothing was sent"
    )]
    Lost {
        /// The group.
        group: u16,
        /// The highest slot for which something may be lost.
        slot: Slot,
        /// The problems with its snapshots.
        alarms: String,
    },
    /// The state machine rejects the snapshot.
    #[error("the state machine rejects an intact snapshot: {0}. Start the program that wrote it")]
    State(#[from] NotASnapshot),
}
