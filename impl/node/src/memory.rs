//! How much memory this process has and may have, as Linux tells it.

use std::fs;
use std::path::Path;

use rustix::process::{Resource, getrlimit};

const MIB: u64 = 1 << 20;
/// What a server needs whatever its store holds: the program, its buffers, and the log of a small store.
const RESERVED: u64 = 256 * MIB;
/// The same in address space, of which the allocator sets 64 MiB aside for each thread.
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
        let groups = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
        let resident = [
            kibibytes("/proc/meminfo", "MemTotal:"),
            control_group_limit(Path::new("/sys/fs/cgroup"), &groups),
        ];
        let address_space = [Resource::As, Resource::Data].map(|resource| getrlimit(resource).current);
        let lowest = |limits: [Option<u64>; 2]| limits.into_iter().flatten().min().unwrap_or(u64::MAX);
        Self { resident: lowest(resident), address_space: lowest(address_space) }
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

    /// The largest quota that fits.
    pub(crate) fn affordable_quota(self) -> u64 {
        let free = self
            .resident
            .saturating_sub(RESERVED)
            .min(self.address_space.saturating_sub(RESERVED_ADDRESS_SPACE));
        (free / MEMORY_PER_BYTE / MIB * MIB).max(QUOTA_MIN)
    }
}

/// The memory that this process occupies.
pub(crate) fn resident_bytes() -> Option<u64> {
    kibibytes("/proc/self/status", "VmRSS:")
}

/// In bytes, the value of a line like `MemTotal: 1024 kB`.
fn kibibytes(file: &str, name: &str) -> Option<u64> {
    let text = fs::read_to_string(file).ok()?;
    let value = text.lines().find_map(|line| line.strip_prefix(name))?.split_whitespace().next()?;
    value.parse::<u64>().ok()?.checked_mul(1024)
}

/// The lowest memory limit of the control groups that `/proc/self/cgroup` lists, and of their ancestors.
fn control_group_limit(root: &Path, groups: &str) -> Option<u64> {
    let limit = |line: &str| {
        let (controllers, group) = line.split_once(':')?.1.split_once(':')?;
        let (root, file) = match controllers {
            "" => (root.to_owned(), "memory.max"),
            _ if controllers.split(',').any(|it| it == "memory") => {
                (root.join("memory"), "memory.limit_in_bytes")
            }
            _ => return None,
        };
        let files =
            Path::new(group.trim_start_matches('/')).ancestors().map(|group| root.join(group).join(file));
        files.filter_map(|file| fs::read_to_string(file).ok()?.trim().parse::<u64>().ok()).min()
    };
    groups.lines().filter_map(limit).min()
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
    fn the_limit_of_a_control_group_or_of_its_parent_counts_in_either_version() {
        let root = tempfile::tempdir().unwrap();
        for (file, limit) in [
            ("a/b/memory.max", "max\n"),
            ("a/memory.max", "700\n"),
            ("memory/memory.limit_in_bytes", "900\n"),
        ] {
            let file = root.path().join(file);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, limit).unwrap();
        }
        let limit = |groups| control_group_limit(root.path(), groups);
        assert_eq!(
            [limit("0::/a/b\n"), limit("5:cpu:/a\n4:memory:/docker/x\n"), limit("0::/\n")],
            [Some(700), Some(900), None]
        );
    }

    #[test]
    fn the_budget_of_clients_follows_the_lowest_limit() {
        let budget = |resident, address_space| Limits { resident, address_space }.client_budget() >> 20;
        assert_eq!([64, 256, 65_536].map(|resident| budget(resident * MIB, u64::MAX)), [16, 32, 128]);
        assert_eq!(budget(u64::MAX, 640 * MIB), 32);
    }
}
