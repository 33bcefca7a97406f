//! A server's data directory. Now `leasehold::data`.

use std::io;
use std::path::PathBuf;

pub use leasehold::data::{BeginError, Recover, Recovered};
use thiserror::Error;

use crate::config::NodeConfig;
use crate::exit::Exit;

/// Initialises the data directory of a server that has never run.
///
/// # Errors
/// If the configuration is unsafe, a log already exists, or the disk fails.
pub fn init(config: &NodeConfig) -> Result<(), BeginError> {
    leasehold::data::init(&config.into())
}

/// Initialises a replacement for a lost disk.
///
/// # Errors
/// If there is nothing to recover from or to recover, the directory is another server's or in use, or the disk fails.
pub fn recover(config: &NodeConfig, recover: Recover) -> Result<Recovered, BeginError> {
    leasehold::data::recover(&config.into(), recover)
}

/// Why a server cannot be started with so many groups. Nothing was changed.
#[derive(Debug, Error)]
pub enum GroupsError {
    /// The directory was begun with another number.
    #[error(
        "{} was begun with groups = {begun}, and the configuration has groups = {asked}: each key would be looked for in \
         another group than its own. Configure groups = {begun}; to have another number, export to a new cluster",
        .path.display()
    )]
    Other {
        /// The directory.
        path: PathBuf,
        /// The number with which it was begun.
        begun: u16,
        /// The number that is configured.
        asked: u16,
    },
    /// The program gives one state machine.
    #[error(
        "the configuration has groups = {0}, and this program replicates one state machine: configure groups = 1"
    )]
    OneMachine(u16),
    /// The file does not hold a number.
    #[error("{}: damaged: it holds no number of groups. Write the number that the other servers have into it", .0.display())]
    Damaged(PathBuf),
    /// The disk failed.
    #[error("{}: {source}", .path.display())]
    Disk {
        /// The file.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
}

impl GroupsError {
    /// The exit code of a command that ends with this error.
    #[must_use]
    pub fn exit(&self) -> Exit {
        match self {
            Self::Other { .. } | Self::OneMachine(_) => Exit::Usage,
            Self::Damaged(_) => Exit::DamagedData,
            Self::Disk { .. } => Exit::Disk,
        }
    }
}
