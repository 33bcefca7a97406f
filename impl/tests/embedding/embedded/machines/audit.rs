//! Real nodes of which a minority errs or hangs: with one group, and behind two that are merged.

use std::assert_matches;
use std::sync::atomic::Ordering::SeqCst;

use leasehold_engine::server::Stopped;

use super::trust::{EMPTY, RARELY};
use super::{Counters, State};
use crate::support::{Cluster, wait_until};

impl Counters {
    fn running(servers: u8, groups: u16, disk: Option<State>, snapshot_slots: u64) -> Self {
        let cluster =
            Cluster::of(servers).groups(groups).settings(&format!("snapshot_slots = {snapshot_slots}"));
        let mut all = Self::stopped(cluster.prepare(), servers, disk);
        (0..servers).for_each(|id| all.start(id));
        all
    }

    fn assert_outvoted(&mut self, id: u8) {
        assert_matches!(self.await_end(id).downcast_ref(), Some(Stopped::Diverged(_)));
    }
}

#[needs::long]
#[test]
fn a_wrong_copy_gives_no_snapshot_to_a_new_server_while_the_right_one_is_down() {
    for (groups, disk) in [(1, None), (1, EMPTY), (2, None), (2, EMPTY)] {
        let mut all = Counters::two_of_three(groups, disk, 4);
        all.add(0, 10);
        all.knobs[&1].error.store(1_000_000, SeqCst);
        let pending: Vec<_> = (0..40).map(|_| all.nodes[&0].propose("")).collect();
        wait_until("both raise an alarm", || (0..2).all(|id| all.knobs[&id].was_told("differ")));
        all.stop(0).unwrap();
        drop(pending);
        all.start(2);
        all.assert_outvoted(1);
        all.knobs[&1].error.store(0, SeqCst);
        (0..2).for_each(|id| all.start(id));
        (1..3).for_each(|id| all.assert_like_the_first(id));
    }
}

#[needs::long]
#[test]
fn two_of_five_that_err_alike_in_the_last_update_of_a_quiet_group_halt_and_are_rebuilt() {
    for (groups, disk) in [(1, None), (1, EMPTY), (2, EMPTY)] {
        let mut all = Counters::running(5, groups, disk, RARELY);
        all.add(0, 1);
        wait_until("all have applied it", || all.knobs.values().all(|it| it.calls("apply") == 1));
        (3..5).for_each(|id| all.knobs[&id].error.store(1_000_000, SeqCst));
        all.add(0, 1);
        (3..5).for_each(|id| all.assert_outvoted(id));
        (3..5).for_each(|id| all.start(id));
        (1..5).for_each(|id| all.assert_like_the_first(id));
        // These databases have no `recall`, and the log still has their wrong reports.
        all.stop(3).unwrap();
        all.start(3);
        all.assert_like_the_first(3);
    }
}

#[needs::long]
#[test]
fn a_backup_waits_for_a_majority_of_the_state_machines_and_not_for_a_minority() {
    for groups in [1, 2] {
        let all = Counters::running(3, groups, None, RARELY);
        let back_up = |name: &str| all.nodes[&0].back_up(all.cluster.directory().join(name));
        all.knobs[&2].hang_in("apply");
        all.add(0, 3);
        back_up("confirmed").wait().unwrap();
        all.knobs[&1].hang_in("apply");
        all.add(0, 1);
        let snapshots = all.knobs[&0].calls("snapshot");
        let pending = back_up("waiting");
        wait_until("the state is frozen", || all.knobs[&0].calls("snapshot") > snapshots);
        all.add(0, 20);
        assert!(!all.cluster.directory().join("waiting").exists());
        all.knobs[&1].hang_in("");
        pending.wait().unwrap();
        all.knobs[&2].hang_in("");
    }
}
