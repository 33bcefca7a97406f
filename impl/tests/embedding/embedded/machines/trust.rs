//! Real nodes serve no state that is foreign, wrong or missing: with one group, and behind two that are merged.

use std::assert_matches;
use std::fs;
use std::sync::atomic::Ordering::SeqCst;

use leasehold::backup;
use leasehold::data::{self, Recover};
use leasehold::node::Node;
use leasehold::spec::{ServerId, Slot};
use leasehold::status::ServerRole;
use leasehold_engine::host::NodeError;
use leasehold_engine::host::reason::Reason;
use leasehold_engine::server::Stopped;

use super::{Counters, State};
use crate::support::{Cluster, wait_for, wait_until};

pub(super) const EMPTY: Option<State> = Some([0; 2]);
pub(super) const RARELY: u64 = 100_000;

impl Counters {
    /// Three servers, of which the first two run.
    pub(super) fn two_of_three(groups: u16, disk: Option<State>, snapshot_slots: u64) -> Self {
        let cluster = Cluster::of(3).groups(groups).settings(&format!("snapshot_slots = {snapshot_slots}"));
        let mut all = Self::stopped(cluster.prepare(), 3, disk);
        (0..2).for_each(|id| all.start(id));
        all
    }

    /// Adds one, and returns the count by that server's own copy. A snapshot may take the result of a try away.
    fn count_at(&self, id: u8) -> u64 {
        let (_, result) = wait_for("a result", || self.nodes[&id].propose("").wait().ok());
        str::from_utf8(&result).unwrap().split(' ').next().unwrap().parse().unwrap()
    }

    pub(super) fn assert_like_the_first(&self, id: u8) {
        let count = self.count_at(id);
        assert!(count < 1_000_000 && self.count_at(0) == count + 1, "{count}");
    }

    pub(super) fn recover(&self, id: u8) {
        data::recover(&self.cluster.config(id), Recover { at_least: 1, force: true }).unwrap();
    }

    pub(super) fn await_end(&mut self, id: u8) -> leasehold::Error {
        wait_until("it stops", || self.nodes[&id].is_finished());
        self.stop(id).unwrap_err()
    }

    pub(super) fn add_until(&self, what: &str, holds: impl Fn() -> bool) {
        wait_until(what, || {
            self.add(0, 10);
            holds()
        });
    }
}

#[test]
fn a_leader_whose_machine_hangs_hands_over_and_says_that_it_does_not_serve() {
    for method in ["apply", "pass_time"] {
        let all = Counters::of(3, 0, None);
        let leader = all.cluster.leader();
        let other = (leader + 1) % 3;
        all.knobs[&leader].hang_in(method);
        all.add(other, usize::from(method == "apply"));
        wait_until("another leads", || all.nodes[&leader].status().unwrap().role != ServerRole::Leading);
        all.nodes[&other].read("").wait().unwrap();
        wait_until("it says so", || method != "apply" || !all.nodes[&leader].is_serving());
        all.knobs[&leader].hang_in("");
    }
}

#[needs::long]
#[test]
fn another_executor_gets_the_time_when_the_primary_of_an_idle_cluster_hangs() {
    let all = Counters::two_of_three(2, None, RARELY);
    let primary = wait_for("a primary", || (0..2).find(|id| all.knobs[id].calls("pass_time") > 0));
    all.knobs[&primary].hang_in("pass_time");
    wait_until("the other takes over", || all.knobs[&(1 - primary)].calls("pass_time") > 0);
    all.knobs[&primary].hang_in("");
}

#[needs::long]
#[test]
fn a_new_server_refuses_every_database_that_is_not_empty_and_leaves_it_untouched() {
    for groups in [1, 2] {
        let mut all = Counters::two_of_three(groups, EMPTY, 10);
        all.add(0, 50);
        for found in [[3, 666], [3, 666], [4, 777]] {
            *all.knobs[&2].disk.lock().unwrap() = Some(found);
            all.start(2);
            assert_eq!(all.await_end(2).downcast_ref::<Reason>().cloned(), Some(Reason::MachineNotEmpty));
            assert_eq!(*all.knobs[&2].disk.lock().unwrap(), Some(found));
        }
        *all.knobs[&2].disk.lock().unwrap() = EMPTY;
        all.start(2);
        all.assert_like_the_first(2);
    }
}

#[needs::long]
#[test]
fn a_leftover_database_is_refused_for_good_if_it_is_ahead_and_else_replaced() {
    for groups in [1, 2] {
        let mut all = Counters::two_of_three(groups, EMPTY, RARELY);
        all.recover(2);
        *all.knobs[&2].disk.lock().unwrap() = Some([40, 1_000_000]);
        for _ in 0..2 {
            all.start(2);
            assert_eq!(
                all.await_end(2).downcast_ref::<Reason>().cloned(),
                Some(Reason::MachineAhead(Slot(40)))
            );
            all.add(0, 50);
            all.recover(2);
        }
        *all.knobs[&2].disk.lock().unwrap() = Some([30, 1_000_000]);
        all.start(2);
        all.assert_like_the_first(2);
    }
}

#[needs::long]
#[test]
fn a_database_that_is_ahead_or_foreign_is_not_overwritten_once_the_logs_are_trimmed() {
    for groups in [1, 2] {
        let mut all = Counters::two_of_three(groups, EMPTY, 10);
        all.add_until("the logs are trimmed", || all.knobs.values().any(|it| it.calls("snapshot") > 3));
        all.recover(2);
        let (far, knobs) = (1 << 30, std::sync::Arc::clone(&all.knobs[&2]));
        for (slot, origin, reason) in
            [(far, None, Reason::MachineAhead(Slot(far))), (3, Some(7), Reason::OtherOrigin)]
        {
            (*knobs.disk.lock().unwrap(), *knobs.origin.lock().unwrap()) = (Some([slot, 666]), origin);
            all.start(2);
            assert_eq!(
                (all.await_end(2).downcast_ref::<Reason>().cloned(), knobs.calls("restore")),
                (Some(reason), 0)
            );
            fs::remove_dir_all(all.cluster.data(2)).unwrap();
            all.recover(2);
        }
    }
}

#[needs::long]
#[test]
fn a_database_of_another_origin_is_refused_and_the_right_one_is_accepted_again() {
    for groups in [1, 2] {
        let mut all = Counters::two_of_three(groups, EMPTY, RARELY);
        *all.knobs[&2].origin.lock().unwrap() = Some(0);
        all.start(2);
        all.count_at(2);
        all.stop(2).unwrap();
        let own = all.knobs[&2].origin.lock().unwrap().replace(7);
        all.start(2);
        assert_eq!(all.await_end(2).downcast_ref::<Reason>().cloned(), Some(Reason::OtherOrigin));
        *all.knobs[&2].origin.lock().unwrap() = None;
        all.start(2);
        assert_eq!(all.await_end(2).downcast_ref::<Reason>().cloned(), Some(Reason::NoOrigin));
        // The program is rolled forward, back on the operator's word, and forward again.
        for origin in [own, None, own] {
            *all.knobs[&2].origin.lock().unwrap() = origin;
            if origin.is_none() {
                data::resolve(&all.cluster.config(2), ServerId(2)).unwrap();
            }
            all.start(2);
            all.assert_like_the_first(2);
            all.stop(2).unwrap();
        }
        assert_eq!(all.knobs[&2].calls("restore"), 0);
    }
}

#[needs::long]
#[test]
fn a_halted_copy_serves_again_only_with_a_peers_state() {
    for (groups, disk, snapshot_slots) in [(1, EMPTY, RARELY), (1, None, 10), (2, EMPTY, RARELY)] {
        let mut all = Counters::two_of_three(groups, disk, snapshot_slots);
        all.start(2);
        // Again and again, because a peer's snapshot may overtake the mistake.
        all.add_until("it halts", || {
            all.knobs[&2].error.store(1_000_000, SeqCst);
            all.nodes[&2].is_finished()
        });
        assert_matches!(all.await_end(2).downcast_ref(), Some(Stopped::Diverged(_)));
        all.knobs[&2].error.store(0, SeqCst);
        all.start(2);
        all.assert_like_the_first(2);
    }
}

#[needs::long]
#[test]
fn a_rollback_halts_no_copy_that_recalls_results_of_the_other_version() {
    for groups in [1, 2] {
        let mut all = Counters::two_of_three(groups, EMPTY, RARELY);
        *all.knobs[&2].results.lock().unwrap() = Some([].into());
        for version in [1, 0] {
            all.add(0, 10);
            all.knobs[&2].version.store(version, SeqCst);
            all.start(2);
            all.add(2, 140);
            all.stop(2).unwrap();
        }
    }
}

#[needs::long]
#[test]
fn a_restored_cluster_shows_a_new_server_its_backup_and_shuts_out_a_rehearsal() {
    for groups in [1, 2] {
        let old = Counters::two_of_three(groups, None, RARELY);
        let file = old.cluster.directory().join("backup");
        old.add(0, 5);
        old.nodes[&0].back_up(&file).wait().unwrap();

        let cluster = Cluster::of(3).spares(1).groups(groups).settings("cluster = 2").configure();
        let mut all = Counters::stopped(cluster, 4, None);
        (0..4).for_each(|id| all.cluster.tell_of_all(id));
        (0..3).for_each(|id| backup::restore(&all.cluster.config(id), &file).unwrap());
        all.cluster.init(3);
        (0..4).for_each(|id| all.start(id));
        assert_eq!(all.nodes[&3].read("").wait().unwrap(), b"5 by 0");
        all.add(2, 9);

        all.nodes.clear();
        for id in 0..2 {
            fs::remove_dir_all(all.cluster.data(id)).unwrap();
            backup::restore(&all.cluster.config(id), &file).unwrap();
            all.start(id);
        }
        assert_eq!([0, 1].map(|id| all.count_at(id)), [6, 7]);
        all.start(2);
        assert_matches!(all.await_end(2).downcast_ref::<Reason>().cloned(), Some(Reason::OtherCluster(_)));
    }
}

#[test]
fn a_rejected_snapshot_is_not_stored_and_a_marker_is_not_acknowledged() {
    let mut all = Counters::two_of_three(1, None, 10);
    let marker = *b"\xffleasehold hash\0\x9b\x1e\xc4W\xd2h\xa3\x0f\0\0\0\0";
    assert_eq!(all.nodes[&0].propose(marker).wait(), Err(NodeError::Marker.into()));
    assert!(all.cluster.client().propose(marker).wait().is_err());

    let is_trimmed = |node: &Node| node.learnt(Slot(1)).is_none() && node.status().unwrap().applied.0 > 0;
    all.add_until("the logs are trimmed", || all.nodes.values().all(is_trimmed));
    all.knobs[&2].rejects_snapshots.store(true, SeqCst);
    for _ in 0..2 {
        all.start(2);
        assert_matches!(all.await_end(2).downcast_ref(), Some(Stopped::State(_)));
    }
}
