//! Executors that differ, rightly or wrongly.

use super::cluster::{Cluster, Counter};
use crate::merged::entry::{Entry, Note, Version, decode, encode};
use leasehold_engine::state_machine::StateMachine;
use spec::{ServerId, Slot};

#[test]
fn the_wrong_one_of_three_halts_and_is_right_again_after_a_start() {
    for wrong in 0..3 {
        let mut cluster = Cluster::of(3);
        cluster.machines[usize::from(wrong)].count.set(1_000);
        (0..2).for_each(|_| cluster.add(20));
        (0..3).for_each(|server| cluster.start(server, Some(Counter::default())));
        cluster.add(1);
        assert_eq!((cluster.counts(), cluster.machines[0].restores.get()), ([41; 3], 1));
        assert_eq!(cluster.halted, [wrong]);
        let mut writers = cluster.log.iter().filter_map(|(_, entry)| match decode(&entry.0)? {
            Entry::Part { upload, .. } if upload.position.applied < 40 => Some(upload.server.0),
            _ => None,
        });
        assert!(writers.all(|it| it != wrong), "no part of its shared snapshot has left it");
    }
}

#[test]
fn none_halts_and_no_shared_snapshot_is_written_if_all_differ() {
    let mut cluster = Cluster::of(3);
    (0..).zip(&cluster.machines).for_each(|(count, machine)| machine.count.set(count));
    cluster.add(20);
    assert_eq!(
        (cluster.halted.len(), cluster.shared_snapshots(), cluster.alarms.contains("differ")),
        (0, 0, true)
    );
}

#[test]
fn a_disputed_shared_snapshot_waits_for_the_third_executor_however_long() {
    let mut cluster = Cluster::of(3);
    cluster.layers[2] = None;
    cluster.machines[0].count.set(1_000);
    (0..3).for_each(|_| cluster.add(400));
    assert!(
        cluster.shared_snapshots() == 0 && cluster.halted.is_empty() && cluster.alarms.contains("differ")
    );
    cluster.start(2, Some(Counter::default()));
    cluster.run(5);
    assert_eq!((cluster.shared_snapshots(), cluster.counts()[2], cluster.halted), (1, 1_200, vec![0]));
}

#[test]
fn two_executors_that_differ_wait_until_a_restart_has_made_them_agree() {
    let mut cluster = Cluster::of(2);
    cluster.machines[0].count.set(1_000);
    cluster.add(20);
    assert_eq!((cluster.halted.len(), cluster.shared_snapshots()), (0, 0));
    for server in [1, 0] {
        cluster.start(server, Some(Counter::default()));
        cluster.run(5);
    }
    assert_eq!((cluster.halted.len(), cluster.shared_snapshots(), cluster.counts()), (0, 1, [20, 20, 0]));
}

#[test]
fn an_only_executor_waits_for_nobody_and_one_whose_peer_is_gone_for_a_bounded_size() {
    let mut cluster = Cluster::of(1);
    cluster.add(20);
    assert_eq!((cluster.shared_snapshots(), &*cluster.alarms), (1, ""));

    let mut cluster = Cluster::of(2);
    cluster.layers[1] = None;
    (0..5).for_each(|_| cluster.add(20));
    assert_eq!(cluster.shared_snapshots(), 0);
    cluster.add(400);
    assert!(cluster.shared_snapshots() == 1 && cluster.alarms.contains("used all the same"));
}

#[test]
fn an_upgrade_halts_nobody_and_the_new_version_is_compared_again() {
    for (is_on_disk, recalls) in [(false, false), (true, false), (true, true)] {
        let mut cluster = Cluster::of(3);
        cluster.add(20);
        for server in [0, 1, 2, 0] {
            let state =
                if is_on_disk { cluster.machines[usize::from(server)].clone() } else { Counter::default() };
            cluster.start(server, Some(Counter { version: 1, recalls, ..state }));
            cluster.add(2);
        }
        cluster.add(20);
        assert_eq!((cluster.counts(), cluster.shared_snapshots()), ([48; 3], 2));
        assert!(
            cluster.alarms.starts_with("a majority runs version 1")
                && cluster.alarms.ends_with("the upgrade")
        );
        assert_eq!(cluster.machines[1].restores.get(), u64::from(!is_on_disk));
        cluster.machines[1].count.set(1_000);
        cluster.add(1);
        assert_eq!(cluster.halted, [1]);
    }
}

#[test]
fn a_wrong_result_just_before_a_crash_is_found_if_the_machine_recalls_it() {
    let mut cluster = Cluster::of(3);
    cluster.machines[1].count.set(1_000);
    cluster.order(1);
    cluster.step();
    cluster.start(1, Some(Counter { recalls: true, ..cluster.machines[1].clone() }));
    cluster.run(5);
    assert_eq!((cluster.counts(), cluster.halted), ([1, 1_001, 1], vec![1]));
}

#[test]
fn a_note_keeps_its_format_and_does_to_a_group_what_it_does_in_the_release_before() {
    let (version, hash) = (Some(Version { number: 2, since: 3 }), Some((5, 4, 6)));
    let note = encode(&Entry::Note(Note { server: ServerId(1), version, greets: true, hash }));
    assert_eq!(note, b"\xFFLM\x01\x04\x01\x01\x02\x03\x01\x01\x05\x04\x06");
    let mut group = Cluster::of(3).layer(0).machine(0);
    let (mut before, mut after) = (Vec::new(), Vec::new());
    group.freeze().unwrap()(&mut before).unwrap();
    let result = group.apply(Slot(99), &note);
    assert_eq!(result, b"this cluster merges its groups: use `merged::Client`. Nothing was changed");
    group.freeze().unwrap()(&mut after).unwrap();
    assert_eq!(before, after);
}

#[test]
fn an_executor_that_misses_a_verdict_because_it_is_trimmed_takes_the_shared_snapshot() {
    let mut cluster = Cluster::of(3);
    cluster.machines[1].count.set(1_000);
    cluster.order(6);
    cluster.step();
    assert_eq!(cluster.counts(), [6, 1_006, 6]);
    let (paused, seen) = (cluster.layers[1].take(), cluster.log.len());
    cluster.run(5);
    cluster.choose(0, &encode(&Entry::SnapshotWanted).into());
    cluster.run(5);
    let shared_snapshots = cluster.shared_snapshots();
    cluster.layers[1] = paused;
    for (slot, (group, entry)) in (1..).zip(&cluster.log).skip(seen) {
        cluster.layers[1].as_ref().unwrap().machine(*group).apply(Slot(slot), &entry.0);
    }
    cluster.run(5);
    assert_eq!((shared_snapshots, cluster.counts(), cluster.halted), (1, [6; 3], vec![]));
}
