//! The owner of stored data.

use std::fmt;

/// The server that owns the data. Part of every checksum, so that a block from another server's log is never accepted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Identity {
    /// The cluster's id.
    pub cluster: u64,
    /// The server's id.
    pub server: u8,
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "server {} of cluster {:016x}", self.server, self.cluster)
    }
}
