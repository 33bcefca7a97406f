//! The cases of the small handlers that the default check does not reach. `ci/model/coverage.toml` lists them.

use spec::internal::apply::{Applier, MachineInfo, Step, StopReason, StoredTrust, Trust};
use spec::internal::checkpoint::replay;
use spec::internal::lineage::{Lineage, are_apart};
use spec::internal::read_index::Reads;
use spec::internal::salvage::{Disk, Founding, salvage};
use spec::internal::slow_reads::SlowReads;
use spec::{
    Change, Command, Durable, LocalTime, Membership, Record, ServerId, ServerSet, Slot, Snapshot, View,
};

fn servers(ids: &[u8]) -> ServerSet {
    ids.iter().copied().map(ServerId).collect()
}

fn vote(slot: u64, command: Command<u8>) -> Record<u8> {
    Record::Vote { view: View::new(1, ServerId(0)), slot: Slot(slot), command }
}

#[test]
fn a_lost_file_trust_vouches_for_neither_a_snapshot_nor_a_database() {
    assert!(!Trust::lost().vouches_for(Slot(1)));
    let lacks_state = |trust| {
        let opened = MachineInfo { applied: Some(Slot(5)), ..MachineInfo::default() };
        Applier::start(StoredTrust { trust, ..StoredTrust::default() }, opened, || true).lacks_state()
    };
    assert_eq!([Trust::default(), Trust::lost()].map(lacks_state), [false, true]);
}

#[test]
fn an_applier_ignores_an_older_snapshot_and_refuses_an_older_update() {
    let mut applier = Applier::start(StoredTrust::default(), MachineInfo::default(), || true);
    assert!(!applier.has_position());
    assert_eq!(applier.on_update(Slot(5)), Step::Apply);
    applier.on_snapshot(Slot(3), Slot(3));
    assert_eq!((applier.has_position(), applier.position()), (true, Slot(5)));
    assert_eq!(applier.on_update(Slot(4)), Step::Skip);
    assert_eq!(applier.refusal(), Some(StopReason::OutOfOrder(Slot(4), Slot(5))));
}

#[test]
fn a_replay_skips_a_missing_snapshot_only_if_the_log_is_damaged_anyway() {
    let snapshot = Record::<u8>::Snapshot(Snapshot { slot: Slot(9), ..Snapshot::default() });
    let damage = Record::Lacks { up_to: Slot(2), snapshot: false };
    assert_eq!(replay(None, [&snapshot]), None);
    assert_eq!(replay(None, [&damage, &snapshot]).unwrap().lacks, Slot(9));
    assert_eq!(replay(None, [&vote(1 << 40, Command::NoOp)]), None);
    assert!(replay::<u8>(None, [&Record::Snapshot(Snapshot::default())]).is_some());
}

#[test]
fn a_salvage_takes_the_most_founders_that_there_can_be() {
    let durable = Durable::from_iter([vote(1, Command::Open { nonce: 1 })]);
    let disks = [Disk { server: ServerId(63), incarnation: 0, is_whole: true, durable }];
    let founding = Founding { servers: spec::SERVERS_MAX, phase2_quorum: 33, sessions_max: 9 };
    assert_eq!(salvage(&disks, founding).map(|it| (it.last, it.is_complete)), Some((Slot(1), false)));
}

#[test]
fn a_lineage_without_an_upper_half_is_compared_whole() {
    assert_eq!([7, 8].map(|other| are_apart(Some(7), Some(other))), [false, true]);
}

#[test]
fn a_cluster_without_a_lineage_needs_a_session_once_another_group_has_committed() {
    let begun = Durable::from_iter([vote(1, Command::NoOp), Record::Committed(Slot(1))]);
    assert_eq!([None, Some(7)].map(|own| Lineage::new(own).needs_session(&begun)), [true, false]);
    assert!(!Lineage::new(None).needs_session(&Durable::<u8>::default()));
}

#[test]
fn a_lineage_that_is_claimed_after_the_history_is_taken_only_from_the_source_of_that_history() {
    let mut lineage = Lineage::new(None);
    lineage.on_history_from(ServerId(1));
    let own = [(2, 8), (1, 7)].map(|(peer, claim)| {
        lineage.on_claim(ServerId(peer), Some(claim));
        lineage.own()
    });
    assert_eq!(own, [None, Some(7)]);
}

#[test]
fn a_follower_gives_up_its_oldest_read_with_that_reads_index() {
    let mut reads = Reads::new(0);
    let [old, new] = ["old", "new"].map(|read| reads.push(read));
    reads.on_index(old, Slot(1));
    reads.on_index(new, Slot(2));
    assert_eq!(reads.take_oldest_if(|&read| read == "new"), None);
    assert_eq!(reads.take_oldest_if(|_| true), Some("old"));
    assert_eq!((reads.count(), reads.get_mut(new).copied()), (1, Some("new")));
    assert_eq!([1, 2].map(|slot| reads.take_ready(Slot(slot))), [None, Some("new")]);
}

#[test]
fn a_salvage_across_an_open_change_is_complete_only_if_it_meets_the_old_quorums_too() {
    let membership = Membership::of(servers(&[0]));
    let change = Change { nonce: 0, replaces: Slot::NONE, membership, contacts: Vec::new() };
    let durable = Durable::from_iter([vote(1, Command::Change(change.into()))]);
    let disks = [0, 1].map(|id| Disk {
        server: ServerId(id),
        incarnation: 0,
        is_whole: true,
        durable: durable.clone(),
    });
    let founding = Founding { servers: 3, phase2_quorum: 2, sessions_max: 1 };
    assert_eq!([1, 2].map(|count| salvage(&disks[..count], founding).unwrap().is_complete), [false, true]);
}

#[test]
fn a_flood_of_slow_reads_is_bounded_and_expires() {
    let mut reads = SlowReads::default();
    (0..5_000).for_each(|number| reads.on_notice(number, ServerId(1), LocalTime(0), LocalTime(10)));
    assert_eq!((0..5_000).filter(|&number| reads.is_elsewhere(number)).count(), 1_024);
    assert!(reads.is_elsewhere(4_999) && !reads.is_empty());
    reads.expire(LocalTime(10));
    assert!(reads.is_empty());
}

#[test]
fn an_overdue_read_is_repeated_by_one_executor_and_never_by_the_last() {
    let repeated_by = |busy: &[u8], executors: &[u8], now| {
        let repeats = |&me: &u8| {
            let mut reads = SlowReads::default();
            busy.iter().for_each(|&peer| reads.on_notice(7, ServerId(peer), LocalTime(0), LocalTime(99)));
            reads.admit_overdue(ServerId(me), servers(executors), spec::Span(10), LocalTime(now));
            !reads.is_elsewhere(7)
        };
        executors.iter().copied().filter(repeats).collect::<Vec<_>>()
    };
    assert_eq!(repeated_by(&[0], &[0, 1, 2], 10), [1]);
    assert_eq!(repeated_by(&[0], &[0, 1, 2], 9), []);
    assert_eq!(repeated_by(&[0], &[0, 2], 10), []);
    assert_eq!(repeated_by(&[0, 1], &[0, 1, 2, 3, 4], 10), []);
}
