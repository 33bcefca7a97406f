//! The properties of what servers have applied. They need no ghost, so they also judge the schedules of [`crate::progress`].

use spec::Slot;

use crate::state::FactsRef;

pub(crate) fn prefixes(servers: &[FactsRef]) -> bool {
    let longest = servers.iter().map(|server| &server.applied).max_by_key(|applied| applied.len());
    longest.is_none_or(|longest| {
        servers.iter().all(|server| {
            longest.iter().take_while(|(slot, _)| *slot <= server.applied_to).eq(&server.applied)
        })
    })
}

pub(crate) fn at_most_once(servers: &[FactsRef]) -> bool {
    servers.iter().all(|server| {
        let applied = &server.applied;
        applied
            .iter()
            .enumerate()
            .all(|(at, (_, value))| applied[..at].iter().all(|(_, before)| before != value))
    })
}

/// Whether every lease read would see the `visible` slot, and all that any server has applied: a client may have read that there.
pub(crate) fn no_reader_lags(servers: &[FactsRef], visible: Slot) -> bool {
    let shown = servers.iter().map(|server| server.applied_to).fold(visible, Slot::max);
    servers.iter().all(|server| server.readable.is_none_or(|slot| slot >= shown))
}
