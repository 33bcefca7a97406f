//! The deprecated setting `memory_log = true`: a log that does not outlive its server, for measuring what durability costs.
//!
//! It is an ordinary log in a temporary directory on a `tmpfs`. The server must never run again, because it would vote as if it had
//! promised nothing. Its configured data directory prevents that: it is created at the start, and holds nothing.

use std::path::{Path, PathBuf};
use std::{fs, io};

use tempfile::TempDir;
use thiserror::Error;

use crate::config::NodeConfig;
use crate::data;
use crate::exit::Exit;

/// What the operator of such a server is told.
pub const WARNING: &str = "memory_log = true: NOTHING IS DURABLE. What is acknowledged is lost when the servers end; this is for \
     measuring only. The setting is deprecated: put `data` on a tmpfs instead";
/// Linux mounts a `tmpfs` here.
const MEMORY: &str = "/dev/shm";

/// Why a server cannot keep its log in memory.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum MemoryLogError {
    /// The data directory exists.
    #[error(
        "data directory {}: exists, and `memory_log` is for a server that never ran: one that did would forget its promises. \
         Nothing was changed. Give it a directory that does not exist", .0.display()
    )]
    Exists(PathBuf),
    /// A directory cannot be created.
    #[error("directory {}: cannot be created: {source}", path.display())]
    Directory {
        /// The directory.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
}

impl MemoryLogError {
    /// The exit code of a command that ends with this error.
    #[must_use]
    pub fn exit(&self) -> Exit {
        match self {
            Self::Exists(_) => Exit::RecoverNeeded,
            Self::Directory { .. } => Exit::Disk,
        }
    }
}

/// A log in memory. Dropping it removes the log, so it must outlive its node.
#[derive(Debug)]
pub struct MemoryLog {
    _directory: TempDir,
}

impl MemoryLog {
    /// Initialises a log in memory and points `config` at it. Creates the configured data directory, which must not exist.
    ///
    /// # Errors
    /// If it exists, or a directory cannot be created.
    pub fn begin(config: &mut NodeConfig) -> Result<Self, MemoryLogError> {
        let failed = |path: &Path, source| MemoryLogError::Directory { path: path.to_owned(), source };
        let directory = tempfile::Builder::new().prefix("leasehold-memory-log-").tempdir_in(MEMORY);
        let directory = directory.map_err(|error| failed(Path::new(MEMORY), error))?;
        let in_memory = NodeConfig { data: directory.path().join("data"), ..config.clone() };
        data::init(&in_memory).map_err(|error| failed(&in_memory.data, io::Error::other(error)))?;

        // Last, so that no other failure uses up the server's only start.
        if let Some(parent) = config.data.parent() {
            fs::create_dir_all(parent).map_err(|error| failed(parent, error))?;
        }
        fs::create_dir(&config.data).map_err(|error| match error.kind() {
            io::ErrorKind::AlreadyExists => MemoryLogError::Exists(config.data.clone()),
            _ => failed(&config.data, error),
        })?;
        *config = in_memory;
        Ok(Self { _directory: directory })
    }
}
