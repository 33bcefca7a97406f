//! Real nodes whose copies differ, or that execute a slow read: with one group, and behind two that are merged.

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;

use leasehold::{backup, merged};
use leasehold_engine::server::Stopped;

use super::trust::{EMPTY, RARELY};
use super::{Counter, Counters, Knobs};
use crate::support::{Cluster, Ran, Run, TIMEOUT, leasehold, wait_for, wait_until};

impl Counters {
    /// Server 1 miscounts, and servers 0 and 1 notice.
    fn begin_dispute(&self) {
        self.add(1, 1);
        self.knobs[&1].error.store(1_000_000, SeqCst);
        let is_disputed = || (0..2).all(|id| self.knobs[&id].was_told("differ"));
        let _pending = self.nodes[&0].propose("");
        wait_until("both raise an alarm", is_disputed);
    }

    fn assert_reads_right(&self, id: u8) {
        let value = wait_for("an answer", || self.nodes[&id].read("").wait().ok());
        assert_eq!(String::from_utf8(value).unwrap(), "2 by 0");
    }

    fn resolve(&self, id: u8, trusted: &str) -> Ran {
        leasehold(["resolve", "--trust", trusted, "--config"]).arg(self.cluster.config_path(id)).run()
    }
}

#[needs::long]
#[test]
fn two_copies_in_a_dispute_answer_nothing_and_keep_their_logs_until_the_third_decides() {
    for (groups, disk) in [(1, None), (1, EMPTY), (2, None), (2, EMPTY)] {
        let mut all = Counters::two_of_three(groups, disk, 200);
        all.begin_dispute();
        all.nodes.clear();
        all.knobs[&1].error.store(if disk.is_none() { 1_000_000 } else { 0 }, SeqCst);
        (0..2).for_each(|id| all.start(id));
        let reads = [0, 1].map(|id| all.nodes[&id].read(""));
        wait_until("status names it", || {
            all.cluster.run("status --timeout-ms 200").said().contains("no trusted copy")
        });
        all.start(2);
        let right = b"2 by 0".to_vec();
        let [of_right, of_wrong] = reads.map(|it| it.wait().ok());
        assert!(of_wrong.is_none_or(|it| it == right) && of_right == Some(right));
        assert_matches!(all.await_end(1).downcast_ref(), Some(Stopped::Diverged(_)));
        all.assert_like_the_first(2);
    }
}

#[needs::long]
#[test]
fn status_names_a_dispute_and_resolve_ends_it_without_a_third_server() {
    for groups in [1, 2] {
        let mut all = Counters::two_of_three(groups, EMPTY, RARELY);
        all.begin_dispute();
        let line = "group 0: server 0 sees a dispute";
        wait_until("status names it", || all.cluster.run("status --timeout-ms 200").said().contains(line));
        assert!(!all.resolve(0, "0").is_success(), "the server runs");
        all.nodes.clear();
        all.resolve(0, "9").assert_says(2, &["Nothing was changed"]);
        for (id, says) in [(0, "keeps its state"), (1, "discards"), (2, "Nothing was changed")] {
            all.resolve(id, "0").assert_says(0, &[says]);
        }
        (0..2).for_each(|id| all.start(id));
        all.assert_reads_right(1);
        wait_until("the wrong database is replaced", || all.knobs[&1].calls("restore") > 0);
        all.assert_like_the_first(1);
    }
}

/// The shared snapshot and the log after it give another state than the trusted one.
#[needs::long]
#[test]
fn after_resolve_a_discarded_executor_gets_the_trusted_state_and_not_an_earlier_shared_snapshot() {
    let mut all = Counters::two_of_three(2, EMPTY, 10);
    let shared_snapshots = || (0..2).map(|id| all.knobs[&id].calls("snapshot")).sum::<u64>();
    all.add_until("a shared snapshot is complete", || shared_snapshots() > 1);
    all.knobs[&1].error.store(1_000_000, SeqCst);
    let _pending = [0, 1].map(|id| all.nodes[&id].propose(""));
    wait_until("both raise an alarm", || (0..2).all(|id| all.knobs[&id].was_told("differ")));
    all.nodes.clear();
    all.resolve(0, "1").assert_says(0, &["discards"]);
    all.resolve(1, "1").assert_says(0, &["keeps its state"]);
    (0..2).for_each(|id| all.start(id));
    let value = wait_for("an answer", || all.nodes[&0].read("").wait().ok());
    let count: u64 = str::from_utf8(&value).unwrap().split(' ').next().unwrap().parse().unwrap();
    assert!(count > 1_000_000, "{count}");
}

#[needs::long]
#[test]
fn a_dead_server_is_replaced_in_a_dispute_and_the_new_one_decides() {
    for groups in [1, 2] {
        let mut all = Counters::stopped(Cluster::of(3).spares(1).groups(groups).prepare(), 4, None);
        for id in [0, 1, 3] {
            all.cluster.tell_of_all(id);
            all.start(id);
        }
        all.cluster.tell_client_of(&[0, 1, 2, 3].map(|id| all.cluster.address(id)));
        all.begin_dispute();
        all.cluster.assert_says("members replace 2 3", 0, &[]);
        assert_matches!(all.await_end(1).downcast_ref(), Some(Stopped::Diverged(_)));
        all.assert_reads_right(0);
    }
}

#[needs::long]
#[test]
fn members_are_changed_while_every_state_machine_hangs() {
    let all = Counters::of(3, 0, None);
    all.knobs.values().for_each(|it| it.hang_in("pass_time"));
    wait_until("all have led, and hang", || all.knobs.values().all(|it| it.is_hanging.load(SeqCst)));
    wait_until("all say so", || all.nodes.values().all(|it| !it.is_serving()));
    let removed = (all.cluster.leader() + 1) % 3;
    all.cluster.assert_says(&format!("members remove {removed}"), 0, &[]);
    all.knobs.values().for_each(|it| it.hang_in(""));
}

#[test]
fn a_wrong_copy_leaves_no_snapshot_for_a_salvage_and_recover_does_not_forget_a_dispute() {
    let mut all = Counters::two_of_three(1, EMPTY, 1);
    all.begin_dispute();
    all.nodes.clear();
    let (scratch, file) = (Arc::<Knobs>::default(), all.cluster.directory().join("salvaged"));
    _ = backup::salvage(&[all.cluster.data(1)], |_| Counter([0; 2], Arc::clone(&scratch)), file).unwrap();
    assert!(all.knobs[&1].calls("snapshot") > 0 && scratch.shared.load(SeqCst) <= 2);
    all.recover(1);
    all.resolve(1, "0").assert_says(0, &["discards"]);
}

#[needs::long]
#[test]
fn a_slow_read_of_a_client_runs_at_one_server_or_two_executors_while_the_others_go_on() {
    for groups in [1, 2] {
        let mut all = Counters::two_of_three(groups, None, RARELY);
        all.start(2);
        (0..3).for_each(|id| all.add(id, 1));
        all.knobs.values().for_each(|it| it.hang_in("query"));
        let client = all.cluster.client().with_timeout(TIMEOUT);
        let read = std::thread::spawn(move || match groups {
            1 => client.read("count").wait().unwrap(),
            _ => merged::Client::over(&client).unwrap().read("count").wait().unwrap(),
        });
        let queries = || all.knobs.values().map(|it| it.calls("query")).sum::<u64>();
        wait_until("the queries have begun", || queries() >= groups.into());
        let free = (0..3).find(|id| all.knobs[id].calls("query") == 0).expect("a server is free");
        all.nodes[&free].read("").wait().unwrap();
        std::thread::sleep(std::time::Duration::from_millis(1_500)); // The client asks all servers meanwhile.
        let queries = queries();
        all.knobs.values().for_each(|it| it.hang_in(""));
        assert_eq!((queries, read.join().unwrap()), (groups.into(), b"3 by 0".into()));
    }
}

#[needs::long]
#[test]
fn a_read_that_hangs_at_one_executor_is_answered_by_another() {
    let mut all = Counters::two_of_three(2, None, RARELY);
    all.start(2);
    (0..3).for_each(|id| all.add(id, 1));
    all.knobs.values().for_each(|it| it.hang_in("query"));
    let client = merged::Client::over(&all.cluster.client().with_timeout(TIMEOUT)).unwrap();
    let read = std::thread::spawn(move || client.read("count").wait());
    let hung = wait_for("a query", || (0..3).find(|id| all.knobs[id].calls("query") > 0));
    all.knobs.iter().filter(|(id, _)| **id != hung).for_each(|(_, it)| it.hang_in(""));
    let answer = read.join().unwrap();
    all.knobs[&hung].hang_in("");
    assert_eq!(answer.unwrap(), b"3 by 0");
}
