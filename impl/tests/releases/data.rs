//! Data directories, keys, snapshots, exports and traces that a release wrote. `ci/release/releases/files.py` says how they came about.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::UdpSocket;
use std::path::Path;

use leasehold::kv::Store;
use leasehold::state_machine::StateMachine;
use leasehold::testbed::free_addresses;
use leasehold_engine::storage::snapshot;
use leasehold_engine::storage::wal::{Identity, noted_lineage};
use serde_json::{Value, json};
use spec::Slot;

use super::installation::{Installation, json_lines, report};
use super::recorded;
use crate::support::stdout_of;

/// Server 3 has replaced server 2.
const MEMBERS: [u8; 3] = [0, 1, 3];
/// What the keys that expire were given. The store's clock stands still between the recording and a test.
const TTL_MS: u64 = 1_000_000_000;
const HOUR_MS: u64 = 3_600_000;
/// What the stores were given that have a quota.
const QUOTA_BYTES: u64 = 123_456_789;

/// Asserts that an export has every pair that was written, and none of those that were deleted or have expired.
fn assert_whole(export: &str, source: &str) {
    let mut found = json_lines(export);
    for pair in &mut found {
        if let Some(ttl) = pair.get_mut("ttl_ms") {
            assert!((TTL_MS - HOUR_MS..=TTL_MS).contains(&ttl.as_u64().unwrap()), "{source}: {ttl} ms");
            *ttl = TTL_MS.into();
        }
    }
    let pair = |key: &str, value: &str| json!({"key": key, "value": value});
    let expiring = |key| json!({"key": key, "value": "later", "ttl_ms": TTL_MS});
    let mut written = vec![pair("ann", "70"), pair("bob", "110"), pair("eve", "120")];
    written.extend([expiring("expiring"), expiring("expiring too"), pair("first", "1")]);
    written.extend((10..30).map(|number| pair(&format!("key {number}"), &format!("value {number}!"))));
    written.push(json!({"key_hex": "ff00", "value_hex": "fe01"}));
    assert_eq!(found, written, "{source}");
}

fn column(rows: &Value, key: &str) -> Value {
    rows.as_array().unwrap().iter().map(|row| row[key].clone()).collect()
}

fn assert_cluster_continues(recorded: &Path, groups: &[u16]) {
    let cluster = Installation::of(recorded);
    let addresses = free_addresses(4).unwrap();
    // What is still sent to the removed server must not reach another test.
    let _removed = UdpSocket::bind(addresses[2]).unwrap();
    let shared = format!("servers = {}\n{}", json!(addresses), recorded::read(&cluster.path("shared.toml")));
    cluster.write("client.toml", &format!("key = \"client.key\"\n{shared}"));
    let _servers = MEMBERS.map(|server| {
        report(&mut cluster.command(&format!("doctor --json {server}")), 0);
        // Each directory by itself: once they run, the others would make up for what one has lost.
        assert_whole(
            &stdout_of(&mut cluster.command(&format!("refound {server}"))),
            &format!("server {server}"),
        );
        let own = format!("server = {server}\ndata = \"{server}\"\nkey = \"{server}.key\"\n");
        cluster.write(&format!("{server}.toml"), &(own + &shared));
        cluster.start(server)
    });

    assert_whole(&stdout_of(&mut cluster.client("kv export")), "the cluster");
    let listed = report(&mut cluster.client("groups list --json"), 0);
    assert_eq!(column(&listed["groups"], "group"), json!(groups));
    let members = report(&mut cluster.client("members list --json"), 0);
    for group in members["groups"].as_array().unwrap() {
        assert_eq!(column(&group["members"], "server"), json!(MEMBERS));
        assert_eq!(column(&group["members"], "votes"), json!([true, true, true]));
    }
    if recorded::since("e29b85a", "").any(|release| recorded.starts_with(release)) {
        assert_eq!(report(&mut cluster.client("quota --json"), 0)["quota_bytes"], QUOTA_BYTES);
    }
    // Clients may have kept revisions, as conditions or as fencing tokens.
    let revisions = recorded::read(&cluster.path("revisions.json"));
    for (key, was) in serde_json::from_str::<BTreeMap<String, u64>>(&revisions).unwrap() {
        let put = format!("kv put --json --if-revision {was}");
        assert_eq!(report(cluster.client("kv get --json").arg(&key), 0)["revision"], was, "{key}");
        assert!(
            report(cluster.client(&put).args([&key, "new"]), 0)["revision"].as_u64() > Some(was),
            "{key}"
        );
    }
}

#[needs::long]
#[test]
fn a_released_cluster_of_one_group_continues() {
    recorded::each("one-group").for_each(|path| assert_cluster_continues(&path, &[0]));
}

#[needs::long]
#[test]
fn a_released_cluster_continues_after_group_3_took_the_place_of_group_2() {
    recorded::each("three-groups").for_each(|path| assert_cluster_continues(&path, &[0, 1, 3]));
}

/// Restores every snapshot of a server, without the log, which could hide that one is unreadable. Returns the store's formats
/// among them, and the pairs in each group's latest.
pub(super) fn restore_snapshots(
    data: &Path,
    server: u8,
    founded: u16,
) -> (BTreeSet<u8>, BTreeMap<String, String>) {
    let mut files: Vec<_> = fs::read_dir(data).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.retain(|path| path.extension().is_some_and(|extension| extension == "snapshot"));
    files.sort();
    let (mut formats, mut latest) = (BTreeSet::new(), BTreeMap::new());
    for path in files {
        let (group, slot) = path.file_stem().unwrap().to_str().unwrap().split_once('-').unwrap();
        let (group, slot) = (group.parse().unwrap(), Slot(slot.parse().unwrap()));
        let content = snapshot::read(Identity { cluster: 1, server }, group, slot, &fs::read(&path).unwrap());
        let state = content.unwrap_or_else(|error| panic!("{}: {error}", path.display())).state.0;
        // A format's number follows the ten bytes of an impossible count of pairs. A plain snapshot has neither.
        formats.insert(if state.starts_with(&[255; 9]) { state[10] } else { 0 });
        let mut store = Store::shard(group, founded);
        store.restore(&state).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        latest.insert(group, store);
    }
    let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
    let pairs = latest.values().flat_map(Store::entries).map(|(key, value, _)| (text(key), text(value)));
    (formats, pairs.collect())
}

#[test]
fn released_snapshots_of_store_formats_1_to_4_are_restored() {
    let mut formats = BTreeSet::new();
    for (name, founded) in [("one-group", 1), ("three-groups", 3)] {
        for (path, server) in
            recorded::each(name).flat_map(|path| MEMBERS.map(|server| (path.clone(), server)))
        {
            let (found, pairs) = restore_snapshots(&path.join(server.to_string()), server, founded);
            formats.extend(found);
            // Some were taken before the last writes.
            for number in 10..30 {
                assert_eq!(pairs[&format!("key {number}")].trim_end_matches('!'), format!("value {number}"));
            }
            assert_eq!((&*pairs["first"], &*pairs["expiring"]), ("1", "later"));
            assert!(!pairs.contains_key("expired") && !pairs.contains_key("deleted"), "{pairs:?}");
        }
    }
    assert!(formats.is_superset(&[1, 2, 3, 4].into()), "{formats:?}");
}

#[test]
fn a_released_export_is_imported() {
    for path in recorded::each("three-groups/export.jsonl") {
        let cluster = Installation::empty();
        let _server = cluster.start_alone("");
        stdout_of(cluster.client("kv import").arg(&path));
        assert_whole(&stdout_of(&mut cluster.client("kv export")), "the import");
    }
}

#[test]
fn a_released_backup_is_imported_with_higher_revisions_and_refused_once_it_is_altered() {
    for path in recorded::since("e29b85a", "three-groups/backup.jsonl") {
        let (cluster, backup) = (Installation::empty(), recorded::read(&path));
        let _server = cluster.start_alone("");
        cluster.write("altered", &backup.replace("value 10", "value 01"));
        assert!(!cluster.client("kv import altered").output().unwrap().status.success());
        stdout_of(cluster.client("kv import").arg(&path));
        assert_whole(&stdout_of(&mut cluster.client("kv export")), "the import");
        let bound = json_lines(&backup)[0]["revision"].as_u64().unwrap();
        assert!(report(&mut cluster.client("kv get --json first"), 0)["revision"].as_u64() > Some(bound));
    }
}

#[test]
fn a_released_lineage_is_read() {
    for path in recorded::since("e29b85a", "one-group") {
        for data in MEMBERS.map(|server| path.join(server.to_string())) {
            let written = u64::from_str_radix(&recorded::read(&data.join("lineage"))[..16], 16).unwrap();
            assert_eq!(noted_lineage(&data), Some(written), "{}", data.display());
        }
    }
}

fn assert_same_verdict(trace: &Path) {
    let now = report(&mut Installation::of(trace).command("verify --json ."), 0);
    let then: Value = serde_json::from_str(&recorded::read(&trace.join("verdict.json"))).unwrap();
    for key in ["verified", "servers", "starts", "inputs", "slots", "leases", "nanos"] {
        assert_eq!(now[key], then[key], "{}: {key}", trace.display());
    }
}

#[test]
fn a_released_trace_is_replayed_to_its_end() {
    recorded::each("trace").for_each(|path| assert_same_verdict(&path));
}

#[test]
fn the_traces_of_the_last_releases_have_formats_11_to_13() {
    for (release, format) in [("27fee3b", 11), ("83fbb67", 12), ("451f784", 13)] {
        let files = fs::read_dir(recorded::directory(release).join("trace")).unwrap();
        let files = files.map(|entry| fs::read(entry.unwrap().path()).unwrap());
        let formats: BTreeSet<_> = files.filter_map(|it| Some(it.strip_prefix(b"LEASTRC")?[0])).collect();
        assert_eq!(formats, [format].into());
    }
}

/// Asserts the verdict on what simulated servers of a release wrote while a rule gave an answer that it no longer gives. Returns a
/// copy that claims to have the next format.
fn replay_and_relabel(release: &str, rule: &str) -> Installation {
    let path = recorded::directory(release).join("traces-of-old-rules").join(rule);
    assert_same_verdict(&path);
    let relabelled = Installation::of(&path);
    for file in fs::read_dir(relabelled.path("")).unwrap().map(|entry| entry.unwrap().path()) {
        if let Some([format, frames @ ..]) = fs::read(&file).unwrap().strip_prefix(b"LEASTRC") {
            fs::write(&file, [&b"LEASTRC"[..], &[format + 1], frames].concat()).unwrap();
        }
    }
    relabelled
}

#[test]
fn a_released_trace_is_replayed_under_the_rules_of_its_release_and_fails_under_later_ones() {
    for (release, rule) in [
        ("e29b85a", "asks_after_snapshot"),
        ("e29b85a", "asks_unknown_voter"),
        ("e29b85a", "view_to_exceed"),
        ("56a154b", "may_attempt"),
        ("56a154b", "repairs_alone"),
    ] {
        let relabelled = replay_and_relabel(release, rule);
        assert_eq!(report(&mut relabelled.command("verify --json ."), 10)["verified"], false, "{rule}");
    }
}

#[test]
fn a_released_trace_passes_with_a_lease_of_an_ended_epoch_which_later_rules_do_not_hold() {
    let relabelled = replay_and_relabel("56a154b", "lease_is_exclusive");
    let then: Value = serde_json::from_str(&recorded::read(&relabelled.path("verdict.json"))).unwrap();
    let now = report(&mut relabelled.command("verify --json ."), 0);
    assert_eq!(now["leases"], then["leases"].as_u64().unwrap() - 1);
}
