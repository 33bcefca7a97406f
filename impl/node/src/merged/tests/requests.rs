//! What requests cost, how they end, and what they may hold.

use std::assert_matches;

use leasehold_engine::handlers::payload::Payload;
use leasehold_engine::host::NodeError;
use leasehold_engine::server::Work;
use leasehold_engine::state_machine::{NotASnapshot, StateMachine};
use spec::{LocalTime, ServerId, Slot};
use tokio::sync::oneshot::channel;

use super::cluster::{Cluster, Counter, GROUPS};
use crate::merged::entry::{Entry, Reply, Turn, encode};
use crate::merged::queue::{QUEUE_BYTES_MAX, Queue};
use crate::merged::results::Results;
use crate::merged::{GroupMachine, initial_states, salvage};

#[test]
fn a_lone_writer_needs_one_entry_for_each_update() {
    let mut cluster = Cluster::of(3);
    let entries = [(); 8].map(|()| {
        let ((done, mut result), before) = (channel(), cluster.log.len());
        cluster.layer(1).propose("u".into(), done);
        (0..4).for_each(|_| cluster.step());
        result.try_recv().unwrap().unwrap();
        cluster.log.len() - before
    });
    assert_eq!(entries[1..], [1; 7]);
}

#[test]
fn an_idle_cluster_writes_nothing_and_still_replaces_a_dead_primary() {
    let mut cluster = Cluster::of(2);
    cluster.add(20);
    let before = cluster.log.len();
    cluster.run(60);
    assert_eq!((cluster.log.len(), cluster.machines[1].times.get()), (before, 0));
    cluster.layers[0] = None;
    cluster.run(10);
    assert!(cluster.machines[1].times.get() > 0 && cluster.alarms.is_empty());
    cluster.layers[1] = None;
    cluster.run(10);
    assert!(cluster.alarms.contains("no executor"));
}

#[test]
fn a_slow_snapshot_is_named_holds_up_nobody_and_becomes_a_shared_snapshot() {
    let mut cluster = Cluster::of(3);
    cluster.order(12);
    let layer = cluster.layers[0].as_mut().unwrap();
    let mut loan = layer.lend().unwrap();
    loan.run(&|| false);
    layer.take_back(loan);
    layer.coordinate(&mut cluster.consensus, &mut |job| job()).unwrap();
    let mut snapshot = layer.lend().unwrap();
    (0..3).for_each(|_| cluster.add(3));
    assert_eq!((cluster.counts(), cluster.shared_snapshots()), ([12, 21, 21], 0));
    assert!(cluster.alarms.contains("`snapshot`"), "{}", cluster.alarms);
    snapshot.run(&|| true);
    cluster.layer(0).take_back(snapshot);
    cluster.run(2);
    assert_eq!((cluster.shared_snapshots(), cluster.machines[1].times.get()), (1, 0));
}

#[test]
fn another_executor_writes_the_shared_snapshot_if_the_primary_hangs_in_snapshot() {
    let mut cluster = Cluster::of(3);
    cluster.order(12);
    let layer = cluster.layers[0].as_mut().unwrap();
    let mut loan = layer.lend().unwrap();
    loan.run(&|| false);
    layer.take_back(loan);
    layer.coordinate(&mut cluster.consensus, &mut |job| job()).unwrap();
    let _hung = layer.lend().unwrap();
    cluster.run(25);
    assert_eq!(cluster.shared_snapshots(), 1);
}

#[test]
fn a_removed_executor_asks_a_leader_and_gives_up_if_none_executes() {
    let mut cluster = Cluster::of(3);
    cluster.consensus.members.remove(ServerId(2));
    cluster.add(1);
    for expected in [(Ok(Slot(2)), Ok(())), (Err(NodeError::OutcomeUnknown), Err(NodeError::Busy))] {
        let (mut update, mut read) = (channel(), channel());
        cluster.layer(2).propose("u".into(), update.0);
        cluster.layer(2).query("q".into(), read.0);
        cluster.run(10);
        let ended = (update.1.try_recv().unwrap().map(|it| it.0), read.1.try_recv().unwrap().map(drop));
        assert_eq!(ended, expected);
        cluster.start(0, None);
    }
}

#[test]
fn results_stay_while_a_client_may_want_them_and_execution_waits_instead() {
    let (mut results, long) = (Results::default(), Payload::from(vec![0; 1 << 20]));
    let second = |count: i64| LocalTime(count * 1_000_000_000);
    for round in 0..2 {
        results.begin_batch(Turn::first_of(round), Slot(1), 128, second(0));
        (0..128).for_each(|_| results.push(Some(long.clone()), second(0)));
    }
    results.evict(second(0));
    assert!(results.is_full());
    for (skip, now) in (0..128).zip((0..).step_by(4).map(second)) {
        results.evict(now);
        assert_matches!(results.fetch(Turn::first_of(0), skip, true, now), Some(Reply::Results(..)));
    }
    assert!(!results.is_full());
    assert_eq!(results.fetch(Turn::first_of(1), 0, true, second(999)), Some(Reply::Forgotten));
}

#[test]
fn a_queue_is_bounded_in_bytes_and_sends_nothing_that_was_cancelled() {
    let (mut queue, long) = (Queue::new(usize::MAX), Payload::from(vec![0; 1 << 20]));
    let mut push = |update: &Payload| {
        let (done, mut result) = channel();
        queue.push(update.clone(), done, || "busy");
        result.try_recv().is_err().then_some(result)
    };
    let [_first, cancelled, _third] = ["a", "b", "c"].map(|it| push(&it.into()));
    let queued: Vec<_> = (0..99).filter_map(|_| push(&long)).collect();
    assert_eq!(queued.len(), QUEUE_BYTES_MAX >> 20);
    drop((cancelled, queued));
    assert_eq!(*queue.take_batch().unwrap().0.0, encode(&Entry::Batch(vec!["a".into(), "c".into()])));
    assert!(queue.take_batch().is_none());
}

fn install(mut group: GroupMachine<Counter>, mut state: &[u8]) {
    group.install(&mut *group.loader().unwrap()(&mut state).unwrap()).unwrap();
}

#[test]
fn a_backup_has_all_that_is_ordered_and_founds_a_cluster_whose_first_read_sees_it() {
    let (mut cluster, (done, mut taken), mut snapshot) = (Cluster::of(3), channel(), Vec::new());
    cluster.order(4);
    cluster.layer(1).freeze(done);
    cluster.run(1);
    let (head, state) = taken.try_recv().unwrap().unwrap().unwrap();
    state(&mut snapshot).unwrap();
    assert_eq!(head.slot(), Slot(4));

    let (mut cluster, (done, mut answer)) = (Cluster::of(3), channel());
    for (group, state) in (0..).zip(initial_states(GROUPS, 100, &snapshot)) {
        (0..3).for_each(|server| install(cluster.layer(server).machine(group), &state));
    }
    cluster.layer(2).query("q".into(), done);
    cluster.run(1);
    assert_eq!(answer.try_recv().unwrap(), Ok(snapshot));
    cluster.add(1);
    assert_eq!((cluster.counts(), cluster.machines[0].applied()), ([5; 3], Some(Slot(101))));
}

#[test]
fn a_salvage_skips_open_turns_and_fails_without_the_shared_snapshot() {
    let mut cluster = Cluster::of(3);
    cluster.add(20);
    (0..3).for_each(|_| cluster.order(1));
    let from_group = |first: u16| {
        let fill = |group, mut machine: GroupMachine<Counter>| {
            let entries = cluster.log.iter().filter(|it| it.0 == group && group >= first);
            entries.for_each(|(_, entry)| drop(machine.apply(Slot(1), &entry.0)));
            Ok::<_, NotASnapshot>(())
        };
        salvage(GROUPS, Counter::default(), fill)
            .ok()
            .map(|(machine, applied)| (machine.count.get(), applied))
    };
    assert_eq!([0, 1].map(from_group), [Some((23, 23)), None]);
}
