//! Warnings before server ids or group numbers run out. Neither is ever used twice.

use leasehold_store::kv::GROUPS_MAX;
use spec::{Membership, SERVERS_MAX};

/// From how many that are left on there is a warning.
const FEW: usize = 8;

/// The only way to get more.
pub(super) const WAY_OUT: &str = "A new cluster has all of them again: stop writes, make a backup with `leasehold kv \
     export --to FILE`, and import it there";

/// A warning if few ids are left for new servers. They are taken in order, so those above the highest member's are.
pub(super) fn of_server_ids(membership: &Membership, highest_removed: Option<u8>) -> Option<String> {
    let highest = membership.members().map(|server| server.0).chain(highest_removed).max()?;
    let left = usize::from(SERVERS_MAX).saturating_sub(usize::from(highest) + 1);
    warning(left, SERVERS_MAX.into(), "server ids", "no server can be added or replaced")
}

/// A warning if few numbers are left for new groups, after `ever` groups.
pub(super) fn of_group_numbers(ever: u16) -> Option<String> {
    warning(
        GROUPS_MAX.saturating_sub(ever).into(),
        GROUPS_MAX.into(),
        "group numbers",
        "no group can be added",
    )
}

fn warning(left: usize, all: usize, what: &str, then: &str) -> Option<String> {
    match left {
        0 => Some(format!("warning: all {all} {what} are used up, so {then}. {WAY_OUT}")),
        1..=FEW => Some(format!("warning: {what} left: {left} of {all}. After that, {then}. {WAY_OUT}")),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use spec::ServerId;

    use super::*;

    #[test]
    fn the_last_few_ids_and_numbers_are_announced_with_the_way_out() {
        let ids = |highest, removed| {
            of_server_ids(&Membership::of([ServerId(0), ServerId(highest)].into_iter().collect()), removed)
        };
        assert_eq!((ids(54, None), of_group_numbers(55)), (None, None));
        for (said, part) in [
            (ids(55, None), "server ids left: 8 of 64"),
            (ids(5, Some(62)), "server ids left: 1 of 64"),
            (ids(63, None), "all 64 server ids are used up"),
            (of_group_numbers(56), "group numbers left: 8 of 64"),
        ] {
            let said = said.unwrap();
            assert!(said.contains(part) && said.contains("kv export --to"), "{said}");
        }
    }
}
