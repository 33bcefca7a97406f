//! A non-deterministic state machine is detected.

use crate::support::{Cluster, wait_until};
use leasehold::node::Node;
use leasehold::spec::Slot;
use leasehold::state_machine::StateMachine;
use leasehold_engine::server::Stopped;

/// A counter that miscounts once on one server.
struct Counter {
    count: u64,
    wrong_at: Option<u64>,
}

impl StateMachine for Counter {
    fn apply(&mut self, _: Slot, _: &[u8]) -> Vec<u8> {
        self.count += 1;
        if Some(self.count) == self.wrong_at {
            self.count += 1;
        }
        self.query(&[])
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.count.to_le_bytes().into()
    }
}

#[test]
fn the_server_whose_state_differs_from_the_others_halts_and_they_go_on() {
    let cluster = Cluster::of(3).lease_ms(150).prepare();
    let counter = |server: u8| Counter { count: 0, wrong_at: (server == 2).then_some(100) };
    let configs = cluster.configs();
    let start = configs.iter().map(|config| Node::start(config, counter(config.server)).unwrap());
    let mut nodes: Vec<_> = start.collect();
    let wrong = nodes.pop().unwrap();
    wait_until("it is found out", || {
        (0..100).for_each(|_| _ = nodes[0].propose("").wait().unwrap());
        wrong.is_finished()
    });
    let stopped = wrong.stop().unwrap_err();
    let Some(Stopped::Diverged(diverged)) = stopped.downcast_ref() else { panic!("{stopped}") };
    assert_eq!((diverged.group, diverged.outvoted.by.len()), (0, 2), "{diverged}");
    assert!(
        stopped.to_string().contains("servers 0") && stopped.to_string().contains("deterministic"),
        "{stopped}"
    );
    for _ in 0..200 {
        nodes[0].propose("").wait().unwrap();
    }
    assert!(nodes.iter().all(|node| !node.is_finished()));
}
