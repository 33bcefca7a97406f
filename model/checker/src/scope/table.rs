//! The table of `check`, joined from three lists.

use super::Scope;
use super::default::PROTOCOL;
use super::pairs::PAIRS;
use super::queues::QUEUES;

/// The scopes in the order in which `check` explores them: the central claim first, and the large ones, which only `--all` takes,
/// last.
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
                all[place] = Scope { large, ..*scope };
                place += 1;
            }
            scopes = rest;
        }
        lists = later;
    }
    place
}
