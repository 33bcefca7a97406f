//! Snapshots of whole nodes over UDP: logs are trimmed, servers start from them and fetch them from each other.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use crate::support::{Cluster, SetOnDrop, wait_for, wait_until};
use leasehold::StateMachine;
use leasehold::kv::Change;
use leasehold::node::Handle;
use leasehold::spec::Slot;
use leasehold::status::Status;

const EVERY: u64 = 50;
const LEASE_MS: u32 = 150;

fn prepare(servers: u8) -> Cluster {
    let settings = format!("snapshot_slots = {EVERY}");
    Cluster::of(servers).lease_ms(LEASE_MS).settings(&settings).in_process().prepare()
}

fn first_alarm(cluster: &Cluster, server: u8) -> String {
    wait_for("there is an alarm", || cluster.alarms(server).into_iter().next())
}

fn put(node: &Handle, key: usize, bytes: usize) {
    let change = Change::Put { key: key.to_le_bytes().to_vec(), value: vec![b'v'; bytes] };
    node.propose(change.encode()).wait().unwrap();
}

fn await_status(node: &Handle, what: impl Fn(&Status) -> bool) -> Status {
    wait_for("a status that is wanted", || Some(node.status().unwrap()).filter(&what))
}

fn snapshots_in(directory: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let mut files: Vec<_> =
        files.filter(|path| path.extension().is_some_and(|ext| ext == "snapshot")).collect();
    files.sort();
    files
}

#[needs::long]
#[test]
fn a_lagging_server_fetches_a_snapshot_and_catches_up_while_clients_go_on() {
    let mut cluster = prepare(3);
    (0..2).for_each(|server| cluster.launch(server));
    let first = cluster.node(0).handle();
    // State of more than one window, so that the transfer takes several rounds.
    (0..400).for_each(|key| put(&first, key, 500));
    let done = AtomicBool::new(false);
    thread::scope(|scope| {
        scope.spawn(|| {
            (400..).take_while(|_| !done.load(Ordering::Relaxed)).for_each(|key| put(&first, key % 400, 500));
        });
        let _done = SetOnDrop(&done);
        cluster.launch(2);
        let late = cluster.node(2);
        let begun = first.status().unwrap().applied;
        let status =
            await_status(late, |status| status.applied > begun && status.counters.snapshots_fetched > 0);
        assert!(status.counters.applied < status.applied.0, "the snapshot spared it most of the log");
        // The server keeps up from then on: it soon applies newly committed slots.
        let now = first.status().unwrap().applied;
        await_status(late, |status| status.applied >= now);
    });
}

#[needs::long]
#[test]
fn a_server_whose_snapshots_are_all_damaged_says_so_and_makes_up_for_it() {
    let mut cluster = prepare(3).launched();
    let first = cluster.node(0).handle();
    (0..200).for_each(|key| put(&first, key, 20));
    await_status(cluster.node(2), |status| status.applied.0 >= 200 && status.counters.snapshots >= 3);
    cluster.stop(2);
    let damaged = snapshots_in(&cluster.data(2));
    assert!(damaged.len() >= 2, "the oldest goes with the next sync: {damaged:?}");
    for path in &damaged {
        let mut bytes = fs::read(path).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
        fs::write(path, bytes).unwrap();
    }
    // The log is still complete, because segments are large. The simulation covers damaged snapshots with a trimmed log.
    cluster.launch(2);
    let (again, alarm) = (cluster.node(2), first_alarm(&cluster, 2));
    assert!(alarm.contains("fails its checksum") && alarm.contains("snapshot"), "{alarm}");
    let goal = first.status().unwrap().applied;
    await_status(again, |status| status.applied >= goal);
    put(again, 1, 1);
}

#[test]
fn a_snapshot_that_cannot_be_written_is_an_alarm_and_the_log_is_kept() {
    let mut cluster = prepare(1);
    fs::create_dir_all(cluster.data(0).join("0.unfinished/in the way")).unwrap();
    cluster.launch(0);
    let node = cluster.node(0);
    (0..120).for_each(|key| put(node, key, 20));
    let alarm = first_alarm(&cluster, 0);
    assert!(alarm.contains("0.unfinished") && alarm.contains("log is kept"), "{alarm}");
    let status = await_status(node, |status| status.counters.snapshots_failed >= 2);
    assert!(status.counters.snapshots == 0 && status.applied.0 >= 120, "it goes on: {status:?}");
    cluster.stop(0);
    assert!(snapshots_in(&cluster.data(0)).is_empty());
    fs::remove_dir_all(cluster.data(0).join("0.unfinished")).unwrap();
    cluster.launch(0);
    await_status(cluster.node(0), |status| status.counters.applied >= 120);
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
    let mut cluster = prepare(1);
    cluster.launch_machine(0, |_| Slow(Duration::from_secs(2)));
    (0..EVERY).for_each(|_| drop(cluster.node(0).propose(vec![0]).wait()));
    wait_until("the alarm names `freeze`", || {
        cluster
            .alarms(0)
            .iter()
            .any(|alarm| alarm.contains("in the `snapshot`") && alarm.contains("`freeze`"))
    });
}

#[needs::long]
#[test]
fn small_writes_to_many_groups_make_snapshots_due_by_the_size_of_the_log_on_disk() {
    // Each sync logs over 500 bytes about the groups. The updates themselves add up to a fraction of the interval.
    let cluster = Cluster::of(1).groups(64).settings("snapshot_bytes = 100000\n").in_process().start();
    let client = cluster.client();
    (0..300).for_each(|index| crate::support::put(&client, index));
    cluster.await_status(0, |status| status.counters.snapshots > 0);
}
