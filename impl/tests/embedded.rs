//! A program uses its embedded nodes from many threads or tasks.

mod machines;

use crate::support::Cluster;
use leasehold::node::{Node, NodeError};
use leasehold::spec::Slot;
use leasehold::state_machine::StateMachine;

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
        assert_eq!(handle.propose("late").wait(), Err(NodeError::OutcomeUnknown));
        assert_eq!(handle.read("").wait(), Err(NodeError::Stopped));
    }
}
