//! The table of `check`, joined from three lists.

use super::default::PROTOCOL;
use super::pairs::PAIRS;
use super::queues::QUEUES;
use super::{Limits, Scope};

/// The scopes of `check` with their narrow bounds: the central claim first, and the large ones, which only `--all` takes, last.
/// [`topics`](super::topics) adds the widened ones.
pub const SCOPES: &[Scope] = &{
    let mut all = [Scope::BASE; PROTOCOL.len() + PAIRS.len() + QUEUES.len()];
    let small = append(&mut all, 0, false);
    append(&mut all, small, true);
    all
};

/// Copies the scopes that are large, or those that are not, to `all[place..]`. Returns the next free place.
const fn append(all: &mut [Scope], mut place: usize, large: bool) -> usize {
    let mut lists: &[&[Scope]] = &[PROTOCOL, PAIRS, QUEUES];
    while let [list, later @ ..] = lists {
        let mut scopes = *list;
        while let [scope, rest @ ..] = scopes {
            if scope.large == large {
                all[place] = in_full(scope);
                place += 1;
            }
            scopes = rest;
        }
        lists = later;
    }
    place
}

/// Every scope of the table fires all timers, and checks recoverability beside each lasting fault and under load if its configuration promises it.
pub(super) const fn in_full(scope: &Scope) -> Scope {
    let promised = scope.promises_progress();
    Scope {
        recovery: promised,
        one_fault: promised,
        limits: Limits { timers: true, load: promised, ..scope.limits },
        ..*scope
    }
}
