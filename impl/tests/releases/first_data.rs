//! What 4d49e32, the first release, wrote: log 2, snapshot file 1 with the store's plain snapshot, and export lines. Its one
//! server was given fifty pairs, of which one was then deleted and one swapped, and a pair that is not UTF-8.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::data::restore_snapshots;
use super::installation::{Installation, json_lines};
use super::recorded;
use crate::support::stdout_of;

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
