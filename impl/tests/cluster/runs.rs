//! Real servers send runs of slots.

use leasehold::kv::Change;

use crate::support::{Cluster, wait_until};

const UPDATES: u64 = 600;

#[test]
fn a_burst_takes_fewer_messages_than_it_has_updates() {
    let cluster = Cluster::of(3).settings("datagram_bytes = 1200").in_process().start();
    let sent =
        || -> u64 { (0..3).map(|server| cluster.await_status(server, |_| true).counters.messages_out).sum() };
    let update = Change::Put { key: b"k".to_vec(), value: b"v".to_vec() }.encode();
    // The scheduler decides how many updates share a step. Without runs, each takes four messages whatever it does.
    wait_until("a burst is sent in runs", || {
        let (leader, before) = (cluster.node(cluster.leader()), sent());
        let pending: Vec<_> = (0..UPDATES).map(|_| leader.propose(&update[..])).collect();
        pending.into_iter().for_each(|result| drop(result.wait().unwrap()));
        (before + 1..before + UPDATES).contains(&sent())
    });
}
