//! A program uses its embedded nodes from many threads or tasks.

mod machines;

use std::pin::Pin;
use std::sync::mpsc;
use std::task::{Context, Waker};
use std::thread;

use crate::support::{Cluster, wait_until};
use leasehold::node::Node;
use leasehold::spec::Slot;
use leasehold::state_machine::StateMachine;
use leasehold_engine::host::NodeError;

/// Counts its updates.
#[derive(Default)]
struct Counter(u64);

impl StateMachine for Counter {
    fn apply(&mut self, _: Slot, _: &[u8]) -> Vec<u8> {
        self.0 += 1;
        self.query(&[])
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.0.to_string().into()
    }
}

#[test]
fn every_node_takes_many_updates_at_once_and_reads_all_that_were_acknowledged() {
    const EACH: usize = 500;
    let cluster = Cluster::of(3).lease_ms(150).prepare();
    let start = |config| Node::start(config, Counter::default()).unwrap();
    let mut nodes: Vec<_> = cluster.configs().iter().map(start).collect();
    let mut expected = 0;
    for _ in 0..2 {
        let answers: Vec<_> =
            nodes.iter().flat_map(|node| (0..EACH).map(|_| node.handle().propose("one"))).collect();
        expected += answers.len();
        answers.into_iter().for_each(|answer| _ = answer.wait().unwrap());
        for node in &nodes {
            assert_eq!(node.read("").wait().unwrap(), expected.to_string().into_bytes());
        }
        // The second round runs without the leader.
        let is_leader = |node: &Node| node.status().unwrap().lease_remaining_ms.is_some();
        let leader = nodes.iter().position(is_leader).unwrap_or(0);
        let handle = nodes[leader].handle();
        nodes.remove(leader).stop().unwrap();
        assert_eq!(handle.propose("late").wait(), Err(NodeError::OutcomeUnknown.into()));
        assert_eq!(handle.read("").wait(), Err(NodeError::Stopped.into()));
    }
}

/// Applies nothing until the sender is dropped.
struct Blocked(Counter, mpsc::Receiver<()>);

impl StateMachine for Blocked {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        let _ = self.1.recv();
        self.0.apply(slot, update)
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        self.0.query(query)
    }
}

#[needs::long]
#[test]
fn a_slow_machine_takes_a_bounded_part_of_100_000_calls_and_applies_each_of_that_part_once() {
    const BYTES: usize = 8 << 10;
    let (cluster, (block, blocked)) = (Cluster::of(1).production_lease().prepare(), mpsc::channel());
    let node = Node::start(&cluster.config(0), Blocked(Counter(0), blocked)).unwrap();
    node.read("").wait().unwrap();
    let calls: Vec<_> = (0..100_000).map(|_| node.propose(vec![1; BYTES])).collect();
    node.status().unwrap(); // The server has now seen every call.
    drop(block);
    let results = calls
        .into_iter()
        .map(leasehold::pending::Pending::wait)
        .filter(|result| *result != Err(NodeError::Busy.into()));
    let taken = results.fold(0, |taken, result| result.map(|_| taken + 1).unwrap());
    let waiting = (64 << 20) / BYTES;
    assert!((waiting * 9 / 10..=waiting + cluster.config(0).window).contains(&taken), "{taken}");
    assert_eq!(node.read("").wait().unwrap(), taken.to_string().into_bytes());
}

#[test]
fn a_caller_that_never_takes_its_result_holds_up_no_other_caller() {
    let (cluster, (block, blocked)) = (Cluster::of(1).prepare(), mpsc::channel());
    let node = Node::start(&cluster.config(0), Blocked(Counter(0), blocked)).unwrap();
    let mut forgotten: Vec<_> = (0..1000).map(|_| node.propose("one")).collect();
    for call in &mut forgotten {
        let _ = Pin::new(call).poll(&mut Context::from_waker(Waker::noop()));
    }
    let last = node.propose("one");
    let caller = thread::spawn(move || {
        drop(block);
        last.wait()
    });
    wait_until("the last caller is woken", || caller.is_finished());
    caller.join().unwrap().unwrap();
}
