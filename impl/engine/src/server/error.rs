//! Why a server stops, and why a group cannot be started.

use std::io;

use spec::{ConfigError, Slot};

use super::peers::fencing::FencedOff;
use crate::host::audit::Diverged;
use crate::host::reason::Reason;
use crate::state_machine::NotASnapshot;
use crate::storage::StorageError;
use crate::storage::wal::LogError;
use crate::support::error::{Error, ErrorKind};

/// A fatal server error.
#[derive(Debug, thiserror::Error)]
pub enum Stopped {
    /// The disk failed.
    #[error(transparent)]
    Disk(#[from] StorageError),
    /// The socket failed.
    #[error("the socket can no longer receive: {0}")]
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
    /// The data is of another cluster, or breaks an invariant.
    #[error(transparent)]
    Data(#[from] Reason),
}

/// Why a group cannot be started.
#[derive(Debug, thiserror::Error)]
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

impl From<Stopped> for Error {
    fn from(error: Stopped) -> Self {
        let kind = match &error {
            Stopped::Data(reason) => return reason.clone().into(),
            Stopped::Disk(StorageError::Failed(cause))
                if matches!(cause.downcast_ref(), Some(LogError::Gone { .. })) =>
            {
                ErrorKind::RecoverNeeded
            }
            Stopped::Disk(_) => ErrorKind::Disk,
            Stopped::Diverged(_) => ErrorKind::DamagedData,
            Stopped::FencedOff(_) => ErrorKind::RecoverNeeded,
            Stopped::Network(_) | Stopped::State(_) | Stopped::Group(_) => ErrorKind::Other,
        };
        Self::new(kind, error)
    }
}

impl From<GroupError> for Error {
    fn from(error: GroupError) -> Self {
        let kind = match &error {
            GroupError::Config(_) => ErrorKind::Invalid,
            GroupError::Lost { .. } => ErrorKind::DamagedData,
            GroupError::State(_) => ErrorKind::Other,
        };
        Self::new(kind, error)
    }
}
