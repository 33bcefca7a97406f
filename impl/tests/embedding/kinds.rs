//! A data directory belongs to one kind of state machine.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use leasehold::data::{self, Recover};
use leasehold::kv::Change;
use leasehold::spec::Slot;
use leasehold::{Error, ErrorKind, Node, Store};

use crate::embedding::wrapped::Wrapper;
use crate::support::{Cluster, Run, Tally, leasehold, wait_until};

const KINDS: [&str; 3] = ["store", "own", "merged"];

fn start(cluster: &Cluster, kind: &str) -> Result<Node, Error> {
    let config = cluster.config(0);
    match kind {
        "store" => Node::start(&config, Store::default()),
        "wrapper" => Node::start(&config, Wrapper::<true>(Store::default())),
        "bare wrapper" => Node::start(&config, Wrapper::<false>(Store::default())),
        "own" => Node::start(&config, Tally::default()),
        _ => Node::start_merged(&config, Tally::default(), |_| {}),
    }
}

fn put() -> Vec<u8> {
    Change::Put { key: b"k".to_vec(), value: b"v".to_vec() }.encode()
}

/// A stopped server, to which this program has proposed `update` a few times.
fn written_by(kind: &str, update: &[u8], settings: &str) -> Cluster {
    let cluster = Cluster::of(1).settings(settings).prepare();
    let node = start(&cluster, kind).unwrap();
    (0..20).for_each(|_| drop(node.propose(update).wait().unwrap()));
    if kind == "store" {
        await_quota(&cluster);
    }
    node.stop().unwrap();
    cluster
}

fn await_quota(cluster: &Cluster) {
    let store = cluster.client().store();
    wait_until("there is a quota", || store.usage().wait().unwrap()[&0].quota.is_some());
}

fn files(cluster: &Cluster) -> BTreeMap<PathBuf, u32> {
    let paths = fs::read_dir(cluster.data(0)).unwrap().map(|entry| entry.unwrap().path());
    paths.map(|path| (path.clone(), crc32c::crc32c(&fs::read(path).unwrap()))).collect()
}

/// Leaves the directory as an earlier release would have.
fn unmark(cluster: &Cluster) {
    fs::remove_file(cluster.data(0).join("machine")).unwrap();
}

#[track_caller]
fn assert_only_for(cluster: &Cluster, kind: &str) {
    let before = files(cluster);
    for other in KINDS.into_iter().filter(|&other| other != kind) {
        let refusal = start(cluster, other).err().map(|error| error.kind());
        assert_eq!(refusal, Some(ErrorKind::Invalid), "{other} on {kind}");
    }
    assert_eq!(files(cluster), before);
    start(cluster, kind).unwrap();
}

#[needs::long]
#[test]
fn other_programs_are_refused_and_change_nothing_also_on_data_of_earlier_releases() {
    for (kind, update) in KINDS.into_iter().zip([put(), "add".into(), put()]) {
        for settings in ["", "snapshot_slots = 8"] {
            let cluster = written_by(kind, &update, settings);
            assert_only_for(&cluster, kind);
            unmark(&cluster);
            assert_only_for(&cluster, kind);
            assert_eq!(fs::read_to_string(cluster.data(0).join("machine")).unwrap(), format!("{kind}\n"));
        }
    }
}

#[needs::long]
#[test]
fn the_commands_of_the_store_refuse_other_data_and_say_what_to_do() {
    for kind in ["own", "merged"] {
        let cluster = written_by(kind, b"add", "");
        let assert_refused = || {
            cluster.run_briefly(0).assert_says(2, &["Nothing was changed", "the program that wrote it"]);
            let ran = leasehold(["refound"]).arg(cluster.data(0)).run();
            assert_eq!(ran.assert_says(1, &["backup::salvage"]).stdout, "");
        };
        assert_refused();
        unmark(&cluster);
        assert_refused();
    }
}

#[test]
fn a_machine_whose_updates_look_like_those_of_the_store_keeps_its_data() {
    let cluster = written_by("own", &put(), "");
    start(&cluster, "merged").unwrap_err();
    assert_eq!(start(&cluster, "own").unwrap().read("").wait().unwrap(), b"20");
    unmark(&cluster);
    assert_eq!(start(&cluster, "own").unwrap().read("").wait().unwrap(), b"20");
}

#[needs::long]
#[test]
fn the_store_takes_no_counter_for_its_wrapper() {
    for number in 0..16_u64 {
        start(&written_by("own", &number.to_le_bytes(), ""), "store").unwrap_err();
    }
}

#[needs::long]
#[test]
fn the_commands_of_the_store_work_on_the_data_of_a_bare_wrapper() {
    for settings in ["", "snapshot_slots = 8"] {
        let mut cluster = written_by("bare wrapper", &put(), settings);
        let ran = leasehold(["refound"]).arg(cluster.data(0)).run();
        assert!(ran.stdout.contains(r#""k""#) && !ran.stderr.contains("not the store's"), "{}", ran.stderr);
        cluster.launch(0);
        assert_eq!(cluster.run("kv get k").stdout.trim(), "v");
        await_quota(&cluster);
        cluster.client().propose("no change").wait().unwrap();
        cluster.stop(0);
        ["store", "bare wrapper"].into_iter().for_each(|kind| drop(start(&cluster, kind).unwrap()));
    }
}

#[needs::long]
#[test]
fn no_wrapper_of_the_store_is_locked_out() {
    let cluster = written_by("store", &put(), "");
    for kind in ["wrapper", "bare wrapper"] {
        start(&cluster, kind).unwrap();
        unmark(&cluster);
        start(&cluster, kind).unwrap();
        start(&cluster, "store").unwrap();
    }
    let cluster = written_by("bare wrapper", &put(), "");
    ["bare wrapper", "wrapper", "store"].into_iter().for_each(|kind| drop(start(&cluster, kind).unwrap()));

    let cluster = written_by("wrapper", b"an update of its own", "");
    unmark(&cluster);
    start(&cluster, "wrapper").unwrap();
    start(&written_by("own", b"add", ""), "wrapper").unwrap_err();
}

#[test]
fn a_wrong_start_without_a_vote_binds_nobody_and_a_recovered_directory_keeps_its_kind() {
    let cluster = Cluster::of(3).prepare();
    KINDS.into_iter().for_each(|kind| drop(start(&cluster, kind).unwrap()));
    data::recover(&cluster.config(0), Recover { at_least: 1, force: true }).unwrap();
    assert_only_for(&cluster, "merged");
}

#[test]
fn the_wrong_program_in_an_empty_directory_is_ignored_and_the_right_one_can_follow() {
    let mut cluster = Cluster::of(3).in_process().prepare();
    cluster.launch_machine(0, |_| Tally::default());
    (1..3).for_each(|server| cluster.launch(server));
    cluster.assert_says("kv put k v", 0, &[]);
    wait_until("both sides say so", || {
        (0..3).all(|server| {
            cluster.alarms(server).iter().any(|it| it.contains("another kind of state machine"))
        })
    });
    assert_eq!(cluster.status(0).unwrap().committed, Slot::NONE);

    cluster.stop(0);
    cluster.launch(0);
    cluster.await_equal();
}
