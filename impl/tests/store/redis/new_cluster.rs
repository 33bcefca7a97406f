//! A new cluster has all of its behaviour from its first write, also while a founder is down.

use std::net::SocketAddr;

use leasehold::testbed::free_addresses;

use super::resp::Connection;
use crate::support::{Cluster, wait_until};

/// Two of three founders, and their Redis addresses.
fn two_of_three(groups: u16) -> (Cluster, Vec<SocketAddr>) {
    let ports = free_addresses(3).unwrap();
    let settings = |server: u8| format!("redis = \"{}\"", ports[usize::from(server)]);
    let mut cluster = Cluster::of(3).groups(groups).settings_by(settings).prepare();
    (0..2).for_each(|server| cluster.launch(server));
    cluster.leader();
    (cluster, ports)
}

#[test]
fn the_first_writes_refuse_a_false_revision_and_a_padded_number_and_a_quota_follows() {
    let (cluster, ports) = two_of_three(1);
    let replies = Connection::new(ports[1]).ask_all("SET number 007\nINCR number");
    assert!(replies[0] == "+OK" && replies[1].starts_with("-ERR"), "{replies:?}");
    cluster.assert_says("kv put --if-revision 1000000000 number 8", 1, &[]);
    let store = cluster.client().store();
    wait_until("there is a quota", || store.usage().wait().unwrap()[&0].quota.is_some());
}

#[test]
fn a_watch_notices_an_absent_key_come_and_go_and_no_other_key() {
    for groups in [1, 3] {
        let (_cluster, ports) = two_of_three(groups);
        let [mut ann, mut bob] = [0, 1].map(|server| Connection::new(ports[server]));
        for (round, changed) in ["other", "job", "other", "job"].into_iter().enumerate() {
            wait_until("the group answers", || ann.ask_all("UNWATCH\nWATCH job")[1] == "+OK");
            wait_until("the key is set", || bob.ask(&format!("SET {changed} 1")) == "+OK");
            assert_eq!(bob.ask(&format!("DEL {changed}")), ":1");
            let replies = ann.ask_all("MULTI\nSET a 1\nSET b 1\nSET c 1\nEXEC");
            let expected = if changed == "job" { "*-1" } else { "*[+OK, +OK, +OK]" };
            assert_eq!(replies[4], expected, "round {round} with {groups} groups");
        }
    }
}
