//! Several groups: one store, and one order.

use model::groups::{explore_scopes, shortest_run, variants};

#[needs::long]
#[test]
fn several_groups_keep_every_property_in_every_state() {
    let counts: Vec<_> = explore_scopes()
        .into_iter()
        .map(|(name, found)| {
            assert!(found.fallen.is_empty(), "{name}: {:?}", found.fallen);
            found.states
        })
        .collect();
    assert_eq!(
        counts,
        [801, 798, 2418, 1930, 295, 1402, 17548, 7438, 5725, 52, 3726, 6491, 653, 1691, 1403, 4209]
    );
}

#[needs::long]
#[test]
fn each_rule_of_several_groups_is_needed() {
    variants().for_each(|told| assert!(shortest_run(&told).is_some(), "{} survives", told.name));
}
