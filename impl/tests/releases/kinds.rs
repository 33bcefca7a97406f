//! Data directories up to 56a154b name no kind of state machine, so their content has to show it.

use std::path::Path;

use leasehold::testbed::free_addresses;
use leasehold::{Error, ErrorKind, Node, NodeConfig, Store};

use super::installation::Installation;
use super::recorded;
use crate::support::Tally;

/// Whether the store, another machine, and a merged one are each refused for their kind.
fn refusals(recorded: &Path) -> [bool; 3] {
    let here = Installation::of(recorded);
    let config = NodeConfig::new(0, here.path("0"), free_addresses(1).unwrap());
    let errors = [
        Node::start(&config, Store::default()).err(),
        Node::start(&config, Tally::default()).err(),
        Node::start_merged(&config, Tally::default(), |_| {}).err(),
    ];
    let is_for_kind =
        |error: Error| error.kind() == ErrorKind::Invalid && error.to_string().contains("program");
    errors.map(|error| error.is_some_and(is_for_kind))
}

#[test]
fn released_data_is_refused_to_other_kinds_of_program() {
    // Before there was a quota, nothing told the store from a machine that only resembles it.
    for path in ["one-group", "three-groups"].into_iter().flat_map(|name| recorded::since("e29b85a", name)) {
        assert_eq!(refusals(&path), [false, true, true], "{}", path.display());
    }
    for path in recorded::since("56a154b", "merged") {
        assert_eq!(refusals(&path), [true, true, false], "{}", path.display());
    }
}
