//! A data directory that the first release wrote opens whole.

use std::fs;

use cluster::client::Parts;
use cluster::config::NodeConfig;
use cluster::kv::{Question, Reply, Store};
use cluster::network::free_addresses;
use cluster::node::Node;

use crate::support::{PATIENCE, cluster, destination, stdout_of};

/// Written by `cluster node` of 4d49e32, alone, with `groups = 3` and `snapshot_slots = 20`: puts of `k10` to `k69`, then a delete of
/// `k10` and a swap of `k11`. The zeros at the end of its log are cut off.
const THREE_GROUPS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/three-groups");

#[test]
fn every_key_of_a_divided_store_is_found_by_old_and_new_clients() {
    let directory = tempfile::tempdir().unwrap();
    for file in fs::read_dir(THREE_GROUPS).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), directory.path().join(file.file_name())).unwrap();
    }
    let config =
        NodeConfig { groups: 3, ..NodeConfig::new(0, directory.path().into(), free_addresses(1).unwrap()) };
    let node = Node::start_groups(&config, |group| Store::part(group, 3), |_| {}).unwrap();

    let value = |number| if number == 11 { "swapped".into() } else { format!("v{number}") };
    let mut parts = Parts::new(&destination(&config, None), 3, PATIENCE);
    for number in 11..70 {
        let key = format!("k{number}").into_bytes();
        let found = parts.of_key(&key).unwrap().read(&Question::Get { key }.encode()).unwrap();
        assert_eq!(Reply::decode(&found).unwrap(), Reply::Found(value(number).into()));
    }
    let exported =
        stdout_of(&mut cluster(&format!("kv --timeout-ms 60000 --servers {} export", node.address())));
    let line = |number| format!("{{\"key\":\"k{number}\",\"value\":\"{}\"}}\n", value(number));
    assert_eq!(exported, (11..70).map(line).collect::<String>());
}
