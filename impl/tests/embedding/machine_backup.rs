//! Backups of any state machine, from a running node or from surviving disks, and new clusters from them.

use std::assert_matches;
use std::path::Path;
use std::sync::mpsc;
use std::{fs, io};

use leasehold::data::{self, Recover};
use leasehold::spec::Slot;
use leasehold::state_machine::Frozen;
use leasehold::{ErrorKind, Node, NodeConfig, StateMachine, Store, backup};
use leasehold_engine::host::reason::Reason;

use crate::support::{Cluster, Tally, assert_there, put, wait_until};

/// Two groups of cluster 1, whose tallies are 3 and 4.
const GOLDEN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/machine.backup");
const NEW: &str = "cluster = 2\nsnapshot_slots = 8";

fn start(config: &NodeConfig, is_merged: bool) -> Node {
    match is_merged {
        true => Node::start_merged(config, Tally::default(), |_| {}).unwrap(),
        false => Node::start_groups(config, |_| Tally::default(), |_| {}).unwrap(),
    }
}

/// Returns the slot and the new count.
fn add(node: &Node, group: u16) -> (Slot, u16) {
    let (slot, count) = node.group(group).propose("add").wait().unwrap();
    (slot, String::from_utf8(count).unwrap().parse().unwrap())
}

fn restored(founders: u8, groups: u16, from: &Path) -> Cluster {
    let cluster = Cluster::of(founders).groups(groups).settings(NEW).in_process().configure();
    cluster.configs().iter().for_each(|config| backup::restore(config, from).unwrap());
    cluster
}

fn assert_comes_back(groups: u16, is_merged: bool) {
    let start_all =
        |cluster: &Cluster| Vec::from_iter(cluster.configs().iter().map(|it| start(it, is_merged)));
    let old = Cluster::of(3).groups(groups).settings("snapshot_slots = 8").prepare();
    let [taken, salvaged] = ["taken", "salvaged"].map(|name| old.directory().join(name));
    let salvage = |servers| {
        backup::salvage(&Vec::from_iter((0..servers).map(|it| old.data(it))), |_| Tally::default(), &salvaged)
    };
    let (nodes, machines) = (start_all(&old), if is_merged { 1 } else { groups });
    (0..machines).for_each(|group| (0..20 + group).for_each(|_| _ = add(&nodes[0], group)));
    nodes[1].back_up(&taken).wait().unwrap();
    let last = (0..machines).map(|group| add(&nodes[0], group).0).max().unwrap();
    assert!(salvage(1).unwrap_err().to_string().contains("a server has it open"));
    drop(nodes);
    // One merged disk alone may lack the shared snapshot by which another of its groups was trimmed.
    assert!(salvage(1).map_or(is_merged, |it| !it.is_complete));
    assert!(salvage(2).unwrap().is_complete);

    for (file, founders, count) in [(&taken, 2, 20), (&salvaged, 1, 21)] {
        let new = restored(founders, groups + u16::from(is_merged), file);
        assert!(
            Node::start_groups(&new.config(0), |_| Store::default(), |_| {}).unwrap_err().kind()
                == ErrorKind::Invalid
        );
        for round in 1..=2 {
            let nodes = start_all(&new);
            for group in 0..machines {
                let (slot, found) = add(&nodes[0], group);
                assert!(slot > last && found == count + group + round, "{found} in slot {slot}");
            }
        }
    }
}

#[needs::long]
#[test]
fn one_group_comes_back_with_other_members_and_higher_slots() {
    assert_comes_back(1, false);
}

#[needs::long]
#[test]
fn independent_groups_come_back() {
    assert_comes_back(2, false);
}

#[needs::long]
#[test]
fn merged_groups_come_back() {
    assert_comes_back(2, true);
}

#[test]
fn a_restored_cluster_mends_a_lost_disk_and_a_lost_snapshot() {
    let cluster = restored(3, 2, GOLDEN.as_ref());
    let files = fs::read_dir(cluster.data(1)).unwrap().map(|entry| entry.unwrap().path());
    files
        .filter(|it| it.extension().is_some_and(|it| it == "snapshot"))
        .for_each(|it| fs::write(it, "").unwrap());
    let mut nodes = Vec::from_iter(cluster.configs().iter().map(|it| start(it, false)));
    assert_eq!([0, 1].map(|group| add(&nodes[1], group).1), [4, 5]);
    nodes.pop();
    data::recover(&cluster.config(2), Recover { at_least: 1, force: true }).unwrap();
    assert_eq!(add(&start(&cluster.config(2), false), 1).1, 6);
}

#[test]
fn a_founder_with_another_backup_is_shut_out() {
    let old = Cluster::of(1).groups(2).prepare();
    let other = old.directory().join("other");
    start(&old.config(0), false).back_up(&other).wait().unwrap();
    let cluster = restored(3, 2, GOLDEN.as_ref());
    fs::remove_dir_all(cluster.data(2)).unwrap();
    backup::restore(&cluster.config(2), other).unwrap();
    let [first, _second, odd] = [0, 1, 2].map(|server| start(&cluster.config(server), false));
    wait_until("it stops", || odd.is_finished());
    assert_matches!(odd.stop().unwrap_err().downcast_ref::<Reason>().cloned(), Some(Reason::OtherCluster(_)));
    assert_eq!(add(&first, 0).1, 4);
}

#[test]
fn a_backup_is_written_as_it_always_was() {
    let part =
        |slot, state: &'static [u8]| -> (_, Frozen) { (Slot(slot), Box::new(|out| out.write_all(state))) };
    let (file, parts) = (tempfile::NamedTempFile::new().unwrap(), vec![part(9, b"3"), part(300, b"4")]);
    leasehold_engine::storage::wal::Backup { cluster: 1, kind: 2, parts }.write(file.path()).unwrap();
    assert_eq!(fs::read(&file).unwrap(), fs::read(GOLDEN).unwrap());
}

#[test]
fn a_file_that_is_cut_bent_foreign_or_unfit_is_refused_by_name_and_nothing_is_written() {
    let cluster = Cluster::of(1).spares(1).groups(2).settings(NEW).configure();
    let (whole, path, config) =
        (fs::read(GOLDEN).unwrap(), cluster.directory().join("file"), cluster.config(0));
    let assert_refused = |config: &NodeConfig, bytes: &[u8], part: &str| {
        fs::write(&path, bytes).unwrap();
        let said = backup::restore(config, &path).unwrap_err().to_string();
        assert!(
            said.contains(part) && said.contains(path.to_str().unwrap()) && !config.data.exists(),
            "{said}"
        );
    };
    for at in 0..whole.len() {
        assert_refused(&config, &whole[..at], if at < 8 { "no backup" } else { "truncated" });
        let mut bent = whole.clone();
        bent[at] ^= 1;
        let part = match at {
            ..8 => "no backup",
            8..12 => "format version",
            _ => "damaged",
        };
        assert_refused(&config, &bent, part);
    }
    assert_refused(&config, &[&whole[..], b"\n"].concat(), "damaged");
    assert_refused(&config, br#"{"key":"k","value":"v"}"#, "`kv import`");
    assert_refused(&NodeConfig { cluster: 1, ..config.clone() }, &whole, "another `cluster` id");
    assert_refused(&NodeConfig { groups: 3, ..config.clone() }, &whole, "groups = 2");
    assert_refused(&cluster.config(1), &whole, "no founder");
    cluster.init(0);
    assert!(backup::restore(&config, GOLDEN).unwrap_err().to_string().contains("holds a log already"));
}

/// Its snapshot, if it takes any, hands the test a sender, and fails once that is dropped.
struct Failing(Option<mpsc::Sender<mpsc::Sender<()>>>);

impl StateMachine for Failing {
    fn apply(&mut self, _: Slot, _: &[u8]) -> Vec<u8> {
        "0".into()
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        Vec::new()
    }

    fn freeze(&self) -> Option<Frozen> {
        let (begun, (hold, held)) = (self.0.clone()?, mpsc::channel());
        Some(Box::new(move |_| {
            begun.send(hold).unwrap();
            held.recv().map_err(io::Error::other)
        }))
    }
}

#[test]
fn a_backup_holds_up_no_update_and_one_that_fails_leaves_the_last_in_place() {
    let (cluster, directory) = (Cluster::of(1).prepare(), tempfile::tempdir().unwrap());
    let (path, (begun, holds)) = (directory.path().join("backup"), mpsc::channel());
    fs::write(&path, "the last").unwrap();
    let node = Node::start(&cluster.config(0), Failing(Some(begun))).unwrap();
    let (pending, hold) = (node.back_up(&path), holds.recv().unwrap());
    add(&node, 0);
    drop((hold, node));
    assert_matches!(pending.wait(), Err(ref error) if error.kind() == ErrorKind::Disk);
    let without = Node::start(&cluster.config(0), Failing(None)).unwrap().back_up(&path).wait();
    assert_matches!(without, Err(ref error) if error.kind() == ErrorKind::Invalid && error.to_string().contains("takes no snapshots"));
    assert_eq!((fs::read(&path).unwrap(), fs::read_dir(&directory).unwrap().count()), ("the last".into(), 1));

    // A machine that took no snapshots is salvaged by a version that does.
    assert!(backup::salvage(&[cluster.data(0)], |_| Tally::default(), &path).unwrap().is_complete);
    assert_eq!(add(&start(&restored(1, 1, &path).config(0), false), 0).1, 2);
}

#[test]
fn the_store_comes_back_unless_it_is_split() {
    let mut old = Cluster::of(1).in_process().start();
    let path = old.directory().join("backup");
    put(&old.client(), 1);
    old.node(0).back_up(&path).wait().unwrap();
    let new = restored(1, 1, &path).launched();
    put(&new.client(), 2);
    assert_there(&new.client(), 1);

    old.assert_says("groups add", 0, &[]);
    assert_matches!(old.node(0).back_up(&path).wait(), Err(ref error) if error.kind() == ErrorKind::Invalid && error.to_string().contains("kv export"));
    old.stop(0);
    assert_matches!(backup::salvage(&[old.data(0)], |_| Store::default(), &path), Err(ref error) if error.kind() == ErrorKind::Invalid && error.to_string().contains("kv export"));
    let foreign = backup::salvage(&[old.data(0)], |_| Tally::default(), &path).unwrap_err();
    assert!(foreign.to_string().contains("belongs to the key-value store"), "{foreign}");
}
