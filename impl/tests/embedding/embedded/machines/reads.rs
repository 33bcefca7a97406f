//! A program's reads: where its queries run, and fresh reads of the state that it shares with its machine.

use std::pin::pin;
use std::sync::atomic::Ordering::SeqCst;
use std::task::{Context, Poll, Waker};

use leasehold::Error;
use leasehold::node::Node;
use leasehold::spec::{LocalTime, Slot};
use leasehold::state_machine::StateMachine;
use leasehold::status::ServerRole;
use leasehold_engine::host::NodeError;

use super::Counters;
use crate::support::{Cluster, wait_for, wait_until};

impl Counters {
    /// Leases are long, so that a busy computer causes no election.
    fn steady(groups: u16) -> Self {
        let mut all = Self::stopped(Cluster::of(3).groups(groups).lease_ms(2_000).prepare(), 3, None);
        (0..3).for_each(|id| all.start(id));
        (0..3).for_each(|id| all.add(id, 1));
        all
    }

    fn with_role(&self, role: ServerRole) -> u8 {
        wait_for("a server has that role", || {
            (0..3).find(|id| self.nodes[id].status().is_some_and(|it| it.role == role))
        })
    }

    fn read_fresh(&self, id: u8) -> Result<u64, Error> {
        self.nodes[&id].read_fresh(|| self.knobs[&id].shared.load(SeqCst)).wait()
    }
}

fn poll_once<T>(future: impl Future<Output = T>) -> Poll<T> {
    pin!(future).poll(&mut Context::from_waker(Waker::noop()))
}

#[needs::long]
#[test]
fn a_query_runs_at_its_callers_server_and_not_at_all_once_its_future_is_dropped() {
    let all = Counters::steady(1);
    for id in [all.with_role(ServerRole::Follower), all.with_role(ServerRole::Leading)] {
        let (node, knobs) = (&all.nodes[&id], &all.knobs[&id]);
        knobs.hang_in("query");
        let first = node.read("count");
        wait_until("the query runs there", || knobs.is_hanging.load(SeqCst));
        let dropped: Vec<_> = (0..20).map(|_| node.read("count")).collect();
        // These reads have their index by then, and wait for the machine.
        node.status().unwrap();
        std::thread::sleep(std::time::Duration::from_millis(50));
        drop(dropped);
        knobs.hang_in("");
        assert_eq!([first, node.read("count")].map(|it| it.wait().unwrap()), [b"3 by 0"; 2]);
        assert_eq!(knobs.calls("query"), 2);
    }
}

#[needs::long]
#[test]
fn a_follower_whose_machine_hangs_in_an_update_forwards_queries_and_lets_fresh_reads_wait() {
    let all = Counters::steady(1);
    let (follower, leader) = (all.with_role(ServerRole::Follower), all.with_role(ServerRole::Leading));
    all.knobs[&follower].hang_in("apply");
    all.add(leader, 1);
    std::thread::scope(|scope| {
        let fresh = scope.spawn(|| all.read_fresh(follower));
        assert_eq!(all.nodes[&follower].read("count").wait().unwrap(), b"4 by 0");
        assert!(!fresh.is_finished() && all.knobs[&follower].calls("query") == 0);
        all.knobs[&follower].hang_in("");
        assert_eq!(fresh.join().unwrap(), Ok(4));
    });
}

#[needs::long]
#[test]
fn a_fresh_read_at_any_server_sees_every_acknowledged_update_also_behind_several_leaders() {
    for groups in [1, 3] {
        let all = Counters::steady(groups);
        for count in 4..40 {
            all.add((count % 3).try_into().unwrap(), 1);
            assert_eq!([0, 1, 2].map(|id| all.read_fresh(id).unwrap()), [count; 3], "{groups} groups");
        }
    }
}

#[test]
fn a_fresh_read_under_a_lease_is_ready_at_once_and_is_discarded_if_the_node_stops_meanwhile() {
    let mut all = Counters::stopped(Cluster::of(1).settings("lease_reads = true").prepare(), 1, None);
    all.start(0);
    all.add(0, 2);
    let (handle, shared) = (all.nodes[&0].handle(), all.knobs[&0].clone());
    wait_until("it needs no step of the server", || {
        poll_once(handle.read_fresh(|| shared.shared.load(SeqCst))) == Poll::Ready(Ok(2))
    });
    assert_eq!(handle.read_fresh(|| all.stop(0).unwrap()).wait(), Err(NodeError::Stopped.into()));
}

#[needs::long]
#[test]
fn a_fresh_read_fails_at_a_server_without_a_copy() {
    let all = Counters::of(1, 1, None);
    all.add(1, 1);
    assert_eq!([0, 1].map(|id| all.read_fresh(id)), [Ok(1), Err(NodeError::Removed.into())]);
}

/// Answers with its server's id.
struct Timeless(u8);

impl StateMachine for Timeless {
    fn apply(&mut self, _: Slot, _: &[u8]) -> Vec<u8> {
        Vec::new()
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        vec![self.0]
    }
}

/// Wraps a machine that ignores the time, as one would that adds lifetimes to it.
struct Timed(Timeless);

impl StateMachine for Timed {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        self.0.apply(slot, update)
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        self.0.query(query)
    }

    fn note_time(&mut self, now: LocalTime) -> bool {
        self.0.note_time(now);
        true
    }
}

#[needs::long]
#[test]
fn the_leader_answers_the_queries_of_a_machine_that_uses_the_time() {
    let cluster = Cluster::of(3).lease_ms(2_000).prepare();
    let nodes = [0, 1, 2].map(|id| Node::start(&cluster.config(id), Timed(Timeless(id))).unwrap());
    nodes.iter().for_each(|node| drop(node.propose("").wait().unwrap()));
    let leader = cluster.leader();
    assert_eq!(nodes.each_ref().map(|node| node.read("").wait().unwrap()), [[leader]; 3]);
}
