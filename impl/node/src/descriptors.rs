//! How many connections the front ends may have. Each takes a file descriptor, and a server that cannot open a segment stops.

use rustix::process::{Resource, getrlimit};

/// For the log, the sockets and the threads; and for each of 64 groups, the snapshots that it sends and receives.
const RESERVED: usize = 256;
const REDIS_MAX: usize = 512;
const PAGE_MAX: usize = 32;
/// One viewer and one scrape.
const PAGE_MIN: usize = 2;
/// The lowest limit on open files that allows all connections.
pub(crate) const WANTED: usize = RESERVED + REDIS_MAX + PAGE_MAX;

/// The process' limit on open files: `ulimit -n`.
pub(crate) fn limit() -> usize {
    getrlimit(Resource::Nofile).current.and_then(|limit| limit.try_into().ok()).unwrap_or(usize::MAX)
}

/// The maximum concurrent connections of each front end.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Connections {
    pub(crate) redis: usize,
    pub(crate) page: usize,
}

impl Connections {
    pub(crate) fn of_this_process() -> Self {
        // A server with few groups needs far less than the reserve, and is of use under a lower limit too.
        let all = limit().saturating_sub(RESERVED).max(limit() / 4);
        let page = (all / 4).clamp(PAGE_MIN, PAGE_MAX);
        Self { redis: all.saturating_sub(page).min(REDIS_MAX), page }
    }
}
