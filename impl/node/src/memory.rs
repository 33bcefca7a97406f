//! How much memory this process may have, and what fits in that.

use rustix::process::{Resource, getrlimit};

use crate::platform;

const MIB: u64 = 1 << 20;
/// What a server needs whatever its store holds: the program, its buffers, and the log of a small store.
const RESERVED: u64 = 256 * MIB;
/// The address space that a server needs whatever its store holds. The allocator sets 64 MiB aside for each thread.
const RESERVED_ADDRESS_SPACE: u64 = 640 * MIB;
/// Memory for each byte of quota. Beside the store there may be old values that a snapshot still writes, a log of about the store's
/// size, and a second store that is loaded from another server's snapshot.
const MEMORY_PER_BYTE: u64 = 4;
/// Bounds on the default quota. A larger store is slow to start and to copy, so its operator should choose that.
const QUOTA_MIN: u64 = 16 * MIB;
pub(crate) const DEFAULT_QUOTA_MAX: u64 = 8192 * MIB;
/// Clients that do not read may occupy one part in so many of the memory, within these bounds. The lower holds the longest reply.
const CLIENT_BUDGET_PART: u64 = 8;
const CLIENT_BUDGET_MIN: u64 = 16 * MIB;
const CLIENT_BUDGET_MAX: u64 = RESERVED / 2;

/// The limits on this process' memory, in bytes; `u64::MAX` where there is none.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    /// The machine's memory, or the lowest limit of the process' control groups.
    resident: u64,
    /// `ulimit -v` or `ulimit -d`.
    address_space: u64,
}

impl Limits {
    pub(crate) fn of_this_process() -> Self {
        let address_space = [Resource::As, Resource::Data].map(|resource| getrlimit(resource).current);
        let address_space = address_space.into_iter().flatten().min().unwrap_or(u64::MAX);
        Self { resident: platform::memory_limit().unwrap_or(u64::MAX), address_space }
    }

    pub(crate) fn lowest(self) -> u64 {
        self.resident.min(self.address_space)
    }

    /// The memory for unsent replies and the commands behind them, of all Redis connections.
    pub(crate) fn client_budget(self) -> usize {
        let memory = self.resident.min(self.address_space.saturating_sub(RESERVED_ADDRESS_SPACE - RESERVED));
        usize::try_from((memory / CLIENT_BUDGET_PART).clamp(CLIENT_BUDGET_MIN, CLIENT_BUDGET_MAX))
            .unwrap_or(usize::MAX)
    }

    /// The limit that is too low for the smallest default quota beside a log of so many bytes, and what that limit should be.
    pub(crate) fn shortfall(self, log_bytes: u64) -> Option<(u64, u64)> {
        let needed = log_bytes.saturating_add(MEMORY_PER_BYTE * QUOTA_MIN);
        let address_space = needed.saturating_add(RESERVED_ADDRESS_SPACE - RESERVED);
        [(self.resident, needed), (self.address_space, address_space)]
            .into_iter()
            .find(|(limit, needed)| limit < needed)
    }

    /// The largest quota that fits.
    pub(crate) fn affordable_quota(self) -> u64 {
        let free = self
            .resident
            .saturating_sub(RESERVED)
            .min(self.address_space.saturating_sub(RESERVED_ADDRESS_SPACE));
        (free / MEMORY_PER_BYTE / MIB * MIB).max(QUOTA_MIN)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_quota_is_a_quarter_of_what_the_lowest_limit_leaves() {
        let quota = |resident, address_space| Limits { resident, address_space }.affordable_quota() / MIB;
        assert_eq!(quota(4096 * MIB, u64::MAX), 960);
        assert_eq!(quota(4096 * MIB, 1024 * MIB), 96);
        assert_eq!(quota(100 * MIB, u64::MAX), 16);
    }

    #[test]
    fn the_budget_of_clients_follows_the_lowest_limit() {
        let budget = |resident, address_space| Limits { resident, address_space }.client_budget() >> 20;
        assert_eq!([64, 256, 65_536].map(|resident| budget(resident * MIB, u64::MAX)), [16, 32, 128]);
        assert_eq!(budget(u64::MAX, 640 * MIB), 32);
    }

    #[test]
    fn a_memory_limit_must_hold_the_log_and_the_smallest_quota() {
        let needed =
            |resident, address_space| Some(Limits { resident, address_space }.shortfall(RESERVED)?.1 / MIB);
        assert_eq!([128, 319, 320].map(|limit| needed(limit * MIB, u64::MAX)), [Some(320), Some(320), None]);
        assert_eq!(needed(u64::MAX, 640 * MIB), Some(704));
    }
}
