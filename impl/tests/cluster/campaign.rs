//! Servers that stand for election while another leads: the thesis's leaders in rotation (6.2), with and without a lease.

use crate::support::{Cluster, wait_until};
use leasehold::node::Node;
use leasehold::status::ServerRole;

const LEASE_MS: u32 = 20_000;

fn start(lease_ms: u32) -> Cluster {
    Cluster::of(3).lease_ms(lease_ms).in_process().start()
}

fn leads(node: &Node) -> bool {
    node.status().unwrap().role == ServerRole::Leading
}

#[test]
fn without_leases_a_server_that_stands_deposes_the_leader_and_with_one_it_does_not() {
    let cluster = start(0);
    let nodes = [0, 1, 2].map(|server| cluster.node(server));
    for (leader, rival) in [(0, 1), (1, 0), (0, 1)] {
        wait_until("a candidate is elected", || {
            nodes[leader].campaign();
            leads(nodes[leader])
        });
        wait_until("its rival deposes it", || {
            nodes[rival].campaign();
            leads(nodes[rival]) && !leads(nodes[leader])
        });
    }
    drop(cluster);

    let cluster = start(LEASE_MS);
    let nodes = [0, 1, 2].map(|server| cluster.node(server));
    nodes[0].campaign();
    wait_until("the first has a lease", || nodes[0].status().unwrap().lease_remaining_ms.is_some());
    let view = nodes[0].status().unwrap().view;
    for _ in 0..20 {
        nodes[1].campaign();
        nodes[1].propose("").wait().unwrap();
    }
    assert!(leads(nodes[0]) && nodes[0].status().unwrap().view == view);
}
