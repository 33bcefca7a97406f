//! What 4d49e32, the first release, wrote: log 2, snapshot file 1 with the store's plain snapshot, and export lines. Its one
//! server was given fifty pairs, of which one was then deleted and one swapped, and a pair that is not UTF-8.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use leasehold::testbed::free_addresses;
use leasehold::{Client, Node, NodeConfig, Store};
use serde_json::{Value, json};

use super::data::restore_snapshots;
use super::installation::{Installation, json_lines};
use super::recorded;
use crate::support::{PROGRAM, TIMEOUT, stdout_of};

fn written() -> Vec<Value> {
    let value = |number| if number == 11 { "swapped".into() } else { format!("value {number}") };
    let pairs = (11..60).map(|number| json!({"key": format!("key {number}"), "value": value(number)}));
    pairs.chain([json!({"key_hex": "ff", "value_hex": "fe01"})]).collect()
}

#[test]
fn a_server_of_the_first_release_continues() {
    let cluster = Installation::of(&recorded::directory("4d49e32"));
    let _server = cluster.start_alone("");
    assert_eq!(json_lines(&stdout_of(&mut cluster.client("kv export"))), written());
    stdout_of(&mut cluster.client("kv put new value"));
}

#[test]
fn plain_snapshots_are_restored() {
    let (formats, pairs) = restore_snapshots(&recorded::directory("4d49e32").join("0"), 0, 1);
    assert_eq!(formats, BTreeSet::from([0]));
    for number in 12..50 {
        assert_eq!(pairs[&format!("key {number}")], format!("value {number}"));
    }
}

#[test]
fn an_export_of_the_first_release_is_imported() {
    let cluster = Installation::empty();
    let _server = cluster.start_alone("");
    stdout_of(cluster.client("kv import").arg(recorded::directory("4d49e32").join("export.jsonl")));
    assert_eq!(json_lines(&stdout_of(&mut cluster.client("kv export"))), written());
}

/// Its one server had `groups = 3` and `snapshot_slots = 20`. It was given `k10` to `k69`, and then `k10` was deleted and `k11` swapped.
/// The zeros at the end of the log are cut off.
#[test]
fn every_key_of_the_first_releases_three_groups_is_found() {
    let directory = tempfile::tempdir().unwrap();
    for file in fs::read_dir(recorded::directory("4d49e32").join("three-groups")).unwrap().map(Result::unwrap)
    {
        fs::copy(file.path(), directory.path().join(file.file_name())).unwrap();
    }
    let config =
        NodeConfig { groups: 3, ..NodeConfig::new(0, directory.path().into(), free_addresses(1).unwrap()) };
    let _node = Node::start_groups(&config, |group| Store::shard(group, 3), |_| {}).unwrap();
    let client = Client::connect(&config.destination(None).unwrap()).unwrap().with_timeout(TIMEOUT);

    let value = |number| if number == 11 { "swapped".into() } else { format!("v{number}") };
    let written: Vec<_> =
        (11..70).map(|number| (format!("k{number}").into_bytes(), value(number).into_bytes())).collect();
    for (key, value) in &written {
        assert_eq!(client.store().get(key.clone()).wait(), Ok(Some(value.clone())));
    }
    let mut export = Command::new(PROGRAM);
    export.args(["kv", "--timeout-ms", "60000", "--servers", &config.servers[0].to_string(), "export"]);
    let line = |number| json!({"key": format!("k{number}"), "value": value(number)});
    assert_eq!(json_lines(&stdout_of(&mut export)), (11..70).map(line).collect::<Vec<_>>());
}
