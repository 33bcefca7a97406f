//! Why a backup was not made, or not restored.

use std::io;
use std::path::{Path, PathBuf};

use leasehold_engine::support::error::{Error, ErrorKind};

/// Why a backup was not made, or not restored.
#[derive(Debug, thiserror::Error)]
pub(super) enum BackupError {
    /// The file cannot be written or read.
    #[error("backup {}: {source}", path.display())]
    File {
        /// The file.
        path: PathBuf,
        /// The cause; of the kind `InvalidData` if the file is truncated, damaged or no backup.
        source: io::Error,
    },
    /// The backup is whole, but this server cannot begin with it.
    #[error("backup {}: {why}. Nothing was changed", path.display())]
    Unfit {
        /// The file.
        path: PathBuf,
        /// What does not fit.
        why: String,
    },
    /// The state machine takes no snapshots.
    #[error("the state machine takes no snapshots: implement `snapshot` and `restore`")]
    NoSnapshots,
    /// The state machine that was given for a salvage has applied updates.
    #[error(
        "the logs are applied to the state machine, and it is not empty: give it an empty scratch database"
    )]
    NotEmpty,
    /// The key-value store has, or once had, several groups.
    #[error(
        "keys and transactions move between this store's groups, so their snapshots would not fit together: use `leasehold kv \
         export`, or `leasehold refound` if a majority is lost"
    )]
    SplitStore,
    /// The node has no copy of this group.
    #[error("this server is no member of group {0}: make the backup at a voter or learner of every group")]
    NoMember(u16),
    /// The state machine itself has asked for a backup.
    #[error("a state machine would wait for itself if it made its own backup: make it from another thread")]
    FromMachine,
}

impl BackupError {
    pub(super) fn file(path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::File { path: path.into(), source }
    }
}

impl From<BackupError> for Error {
    fn from(error: BackupError) -> Self {
        let kind = match &error {
            BackupError::File { source, .. } if source.kind() == io::ErrorKind::InvalidData => {
                ErrorKind::DamagedData
            }
            BackupError::File { .. } => ErrorKind::Disk,
            BackupError::NoMember(_) => ErrorKind::Removed,
            _ => ErrorKind::Invalid,
        };
        Self::new(kind, error)
    }
}
