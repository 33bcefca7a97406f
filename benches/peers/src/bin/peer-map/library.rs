//! What the program needs of a consensus library.

use clap::ValueEnum;

use crate::map::Map;

/// With group commit, so many entries are in flight: one is synced while the one before is replicated.
pub(crate) const ENTRIES_IN_FLIGHT: usize = 4;

#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum Calls {
    /// The program's own group commit: all waiting updates are one entry of the log, and all waiting reads share one call
    Grouped,
    /// One task and one call for each update or read
    Single,
}

/// Each method returns false or none if this server could not do what was asked.
pub(crate) trait Library: Send + Sync + 'static {
    /// Replicates an entry, and waits until the map has its updates.
    fn write(&self, entry: Vec<u8>) -> impl Future<Output = bool> + Send;

    /// Looks at the map, once that has every update that was acknowledged before this call.
    fn read<T>(&self, look: impl FnMut(&Map) -> T + Send) -> impl Future<Output = Option<T>> + Send;

    fn leads(&self) -> bool;

    /// Replaces a voter by a new server.
    fn replace(&self, old: u8, new: u8) -> impl Future<Output = bool> + Send;
}
