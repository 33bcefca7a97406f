//! Snapshots of whole nodes over UDP: logs are trimmed, servers start from them and fetch them from each other.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use crate::support::{self, TIMEOUT, configs};
use leasehold::StateMachine;
use leasehold::config::NodeConfig;
use leasehold::kv::{Change, Store};
use leasehold::node::{Node, Notice};
use leasehold::spec::Slot;
use leasehold::status::Status;

const EVERY: u64 = 50;

struct Cluster {
    data: tempfile::TempDir,
    configs: Vec<NodeConfig>,
}

impl Cluster {
    fn new(servers: usize) -> Self {
        let data = tempfile::tempdir().unwrap();
        let mut configs = configs(data.path(), servers);
        configs.iter_mut().for_each(|config| config.snapshot_slots = EVERY);
        Self { data, configs }
    }

    fn directory(&self, server: u8) -> PathBuf {
        self.data.path().join(server.to_string())
    }

    fn start(&self, server: u8) -> Node {
        self.start_with(server, |_| {})
    }

    fn start_with(&self, server: u8, notify: impl FnMut(&Notice) + Send + 'static) -> Node {
        Node::start_with(&self.configs[usize::from(server)], Store::default(), notify).unwrap()
    }
}

fn put(node: &Node, key: usize, bytes: usize) {
    let change = Change::Put { key: key.to_le_bytes().to_vec(), value: vec![b'v'; bytes] };
    node.propose(change.encode()).wait().unwrap();
}

fn wait_for(node: &Node, what: impl Fn(&Status) -> bool) -> Status {
    support::wait_for("a status that is wanted", || Some(node.status().unwrap()).filter(&what))
}

fn snapshots_in(directory: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let mut files: Vec<_> =
        files.filter(|path| path.extension().is_some_and(|ext| ext == "snapshot")).collect();
    files.sort();
    files
}

#[test]
fn a_lagging_server_fetches_a_snapshot_and_catches_up_while_clients_go_on() {
    let cluster = Cluster::new(3);
    let nodes: Vec<_> = (0..2).map(|server| cluster.start(server)).collect();
    // State of more than one window, so that the transfer takes several rounds.
    (0..400).for_each(|key| put(&nodes[0], key, 500));
    let done = AtomicBool::new(false);
    thread::scope(|scope| {
        scope.spawn(|| {
            (400..)
                .take_while(|_| !done.load(Ordering::Relaxed))
                .for_each(|key| put(&nodes[0], key % 400, 500));
        });
        let late = cluster.start(2);
        let begun = nodes[0].status().unwrap().applied;
        let status =
            wait_for(&late, |status| status.applied > begun && status.counters.snapshots_fetched > 0);
        assert!(status.counters.applied < status.applied.0, "the snapshot spared it most of the log");
        // The server keeps up from then on: it soon applies newly committed slots.
        let now = nodes[0].status().unwrap().applied;
        wait_for(&late, |status| status.applied >= now);
        done.store(true, Ordering::Relaxed);
    });
}

#[test]
fn a_server_whose_snapshots_are_all_damaged_says_so_and_makes_up_for_it() {
    let cluster = Cluster::new(3);
    let mut nodes: Vec<_> = (0..3).map(|server| cluster.start(server)).collect();
    (0..200).for_each(|key| put(&nodes[0], key, 20));
    wait_for(&nodes[2], |status| status.applied.0 >= 200 && status.counters.snapshots >= 3);
    nodes.pop().unwrap().stop().unwrap();
    let damaged = snapshots_in(&cluster.directory(2));
    assert!(damaged.len() >= 2, "the oldest goes with the next sync: {damaged:?}");
    for path in &damaged {
        let mut bytes = fs::read(path).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
        fs::write(path, bytes).unwrap();
    }
    // The log is still complete, because segments are large. The simulation covers damaged snapshots with a trimmed log.
    let (alarms, alarmed) = mpsc::channel();
    let again = cluster.start_with(2, move |notice| {
        if let Notice::Alarm(alarm) = notice {
            let _ = alarms.send(alarm.clone());
        }
    });
    let alarm = alarmed.recv_timeout(TIMEOUT).unwrap();
    assert!(alarm.contains("fails its checksum") && alarm.contains("snapshot"), "{alarm}");
    let goal = nodes[0].status().unwrap().applied;
    wait_for(&again, |status| status.applied >= goal);
    put(&again, 1, 1);
}

#[test]
fn a_snapshot_that_cannot_be_written_is_an_alarm_and_the_log_is_kept() {
    let cluster = Cluster::new(1);
    fs::create_dir_all(cluster.directory(0).join("0.unfinished/in the way")).unwrap();
    let (alarms, alarmed) = mpsc::channel();
    let node = cluster.start_with(0, move |notice| {
        if let Notice::Alarm(alarm) = notice {
            let _ = alarms.send(alarm.clone());
        }
    });
    (0..120).for_each(|key| put(&node, key, 20));
    let alarm = alarmed.recv_timeout(TIMEOUT).unwrap();
    assert!(alarm.contains("0.unfinished") && alarm.contains("log is kept"), "{alarm}");
    let status = wait_for(&node, |status| status.counters.snapshots_failed >= 2);
    assert!(status.counters.snapshots == 0 && status.applied.0 >= 120, "it goes on: {status:?}");
    node.stop().unwrap();
    assert!(snapshots_in(&cluster.directory(0)).is_empty());
    fs::remove_dir_all(cluster.directory(0).join("0.unfinished")).unwrap();
    let node = cluster.start(0);
    wait_for(&node, |status| status.counters.applied >= 120);
}

#[test]
fn a_machine_whose_snapshot_takes_half_a_lease_is_told_what_to_implement() {
    struct Slow(Duration);
    impl StateMachine for Slow {
        fn apply(&mut self, _: Slot, _: &[u8]) -> Vec<u8> {
            Vec::new()
        }

        fn query(&self, _: &[u8]) -> Vec<u8> {
            Vec::new()
        }

        fn snapshot(&self) -> Option<Vec<u8>> {
            thread::sleep(self.0);
            Some(Vec::new())
        }
    }
    let cluster = Cluster::new(1);
    let config = &cluster.configs[0];
    let (alarms, alarmed) = mpsc::channel();
    let machine = Slow(Duration::from_millis(config.lease_ms.into()) / 2);
    let node = Node::start_with(config, machine, move |notice| {
        if let Notice::Alarm(alarm) = notice {
            let _ = alarms.send(alarm.clone());
        }
    });
    let node = node.unwrap();
    (0..EVERY).for_each(|_| drop(node.propose(vec![0]).wait()));
    support::wait_until("the alarm names `freeze`", || {
        alarmed.try_iter().any(|alarm| alarm.contains("in the `snapshot`") && alarm.contains("`freeze`"))
    });
}
