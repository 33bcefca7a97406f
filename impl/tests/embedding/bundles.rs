//! Updates that share a slot look to a program as if each had its own.

use leasehold::config::NodeConfig;
use leasehold::node::Node;
use leasehold::spec::{Command, Slot};
use leasehold::state_machine::StateMachine;

use crate::support::{Cluster, wait_until};

/// Returns each update with the number that `apply` got.
#[derive(Default)]
struct Echo(Slot);

impl StateMachine for Echo {
    fn apply(&mut self, number: Slot, update: &[u8]) -> Vec<u8> {
        assert!(number > std::mem::replace(&mut self.0, number));
        [&number.0.to_be_bytes(), update].concat()
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        self.0.0.to_be_bytes().into()
    }
}

/// Proposes many updates at once at each node, and returns their numbers in order.
fn propose_many(nodes: &[Node]) -> Vec<Slot> {
    let updates = nodes.iter().cycle().zip(0..1_500).map(|(node, at)| (node, format!("update {at}")));
    let calls: Vec<_> = updates.map(|(node, update)| (node.propose(update.clone()), update)).collect();
    let mut numbers = Vec::new();
    for (call, update) in calls {
        let (number, result) = call.wait().unwrap();
        assert_eq!(result, [&number.0.to_be_bytes(), update.as_bytes()].concat());
        numbers.push(number);
    }
    numbers.sort_unstable();
    assert!(numbers.is_sorted_by(|one, next| one < next), "a number was given twice");
    numbers
}

fn start(configs: &[NodeConfig]) -> Vec<Node> {
    configs.iter().map(|config| Node::start(config, Echo::default()).unwrap()).collect()
}

#[test]
fn each_update_of_a_bundle_has_a_number_and_a_result_of_its_own_and_keeps_them_after_a_restart() {
    let cluster = Cluster::of(3).lease_ms(150).prepare();
    let nodes = start(&cluster.configs());
    nodes.iter().for_each(|node| _ = node.propose("after the switch").wait().unwrap());
    let numbers = propose_many(&nodes);
    let last = numbers[numbers.len() - 1];
    for node in &nodes {
        assert_eq!(node.read("").wait().unwrap(), last.0.to_be_bytes());
        wait_until("the status counts updates", || node.status().unwrap().applied >= last);
    }
    let learnt = |nodes: &[Node]| numbers.iter().map(|&it| nodes[0].learnt(it).unwrap()).collect::<Vec<_>>();
    let before = learnt(&nodes);
    let mut requests: Vec<_> = before.iter().map(Command::request).collect();
    requests.dedup();
    assert!(requests.len() < numbers.len(), "no two updates shared a request");
    assert!(before.iter().all(|it| matches!(it, Command::Update(it) if it.value.0.starts_with(b"update "))));
    nodes.into_iter().for_each(|node| node.stop().unwrap());

    let nodes = start(&cluster.configs());
    assert_eq!(nodes[0].read("").wait().unwrap(), last.0.to_be_bytes());
    assert_eq!(learnt(&nodes), before);
    assert!(propose_many(&nodes)[0] > last);
}
