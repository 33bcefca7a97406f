//! Real servers with damaged logs start, relearn the lost slots from their peers, and only then vote.

use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use crate::support::{Cluster, assert_there, connect, put, wait_until};
use leasehold::ErrorKind;
use leasehold::client::Client;
use leasehold::kv::{Change, Store};
use leasehold::node::Node;
use leasehold::status::ServerRole;
use leasehold_engine::storage::wal::{Examination, examine};

const UPDATES: u32 = 50;

/// A cluster whose servers were all killed after some updates.
fn killed() -> Cluster {
    let mut cluster = Cluster::start();
    let client = cluster.client();
    (0..UPDATES).for_each(|index| put(&client, index));
    cluster.await_equal();
    (0..3).for_each(|server| cluster.kill(server));
    cluster
}

/// Flips a bit at the first occurrence of `value` in a server's log. Returns the offset.
fn flip(cluster: &Cluster, server: u8, value: &str) -> u64 {
    let path = cluster.segment(server);
    let bytes = fs::read(&path).unwrap();
    let at = bytes.windows(value.len()).position(|window| window == value.as_bytes()).unwrap() as u64;
    flip_at(&path, at);
    at
}

fn flip_at(path: &Path, at: u64) {
    let file = OpenOptions::new().read(true).write(true).open(path).unwrap();
    let mut byte = [0];
    file.read_exact_at(&mut byte, at).unwrap();
    file.write_all_at(&[byte[0] ^ 0x10], at).unwrap();
}

fn found(cluster: &Cluster, server: u8) -> Examination {
    examine(&cluster.directory().join(server.to_string())).unwrap()
}

fn assert_all_there(cluster: &Cluster, client: &Client) {
    cluster.await_equal();
    (0..UPDATES).for_each(|index| assert_there(client, index));
}

#[needs::long]
#[test]
fn a_server_with_a_flipped_byte_in_its_log_votes_only_once_it_has_learnt_again_what_it_lost() {
    let mut cluster = killed();
    let at = flip(&cluster, 0, "v25");
    let before = fs::read(cluster.segment(0)).unwrap();
    let gaps = found(&cluster, 0).damaged;
    assert!(gaps.len() == 1 && !gaps[0].is_harmless(), "{gaps:?}");

    // With no peer to learn from, the server does not stand for election.
    cluster.launch(0);
    let alone = cluster.await_status(0, |status| status.role == ServerRole::Repairing);
    sleep(Duration::from_secs(2));
    let later = cluster.await_status(0, |_| true);
    assert_eq!((later.role, later.view), (alone.role, alone.view));

    // One peer is enough: together they are a majority.
    cluster.launch(1);
    let client = cluster.client();
    put(&client, UPDATES);
    cluster.await_status(0, |status| status.role != ServerRole::Repairing);
    cluster.launch(2);
    assert_all_there(&cluster, &client);

    // The damage remains but is known, so the next start needs no repair.
    cluster.kill(0);
    let after = fs::read(cluster.segment(0)).unwrap();
    let written = before.iter().rposition(|&byte| byte != 0).unwrap();
    assert!(after[..written] == before[..written], "something was written over");
    let place = |gaps: Vec<leasehold_engine::storage::wal::DamagedRange>| {
        gaps.into_iter().map(|gap| (gap.offset, gap.end_offset)).collect()
    };
    let places: [Vec<_>; 2] = [place(found(&cluster, 0).damaged), place(gaps)];
    assert!(places[0] == places[1] && places[0][0].0 < at && at < places[0][0].1, "{places:?}");
    (1..3).for_each(|server| cluster.kill(server));
    cluster.launch(0);
    let status = cluster.await_status(0, |_| true);
    assert!(status.role != ServerRole::Repairing && status.committed.0 >= u64::from(UPDATES), "{status:?}");
}

#[needs::long]
#[test]
fn servers_whose_logs_are_damaged_in_different_places_repair_one_another() {
    let mut cluster = killed();
    for (server, value) in [(0, "v10"), (1, "v25"), (2, "v40")] {
        flip(&cluster, server, value);
    }
    (0..3).for_each(|server| cluster.launch(server));
    let client = cluster.client();
    put(&client, UPDATES);
    assert_all_there(&cluster, &client);
    for server in 0..3 {
        cluster.await_status(server, |status| status.role != ServerRole::Repairing);
    }
}

#[needs::long]
#[test]
fn where_all_servers_lost_the_same_they_wait_and_none_is_wrong() {
    let mut cluster = killed();
    (0..3).for_each(|server| _ = flip(&cluster, server, "v25"));
    (0..3).for_each(|server| cluster.launch(server));
    for server in 0..3 {
        cluster.await_status(server, |status| status.role == ServerRole::Repairing);
    }
    sleep(Duration::from_secs(2));
    for server in 0..3 {
        let status = cluster.await_status(server, |_| true);
        assert_eq!(status.role, ServerRole::Repairing, "{status:?}");
        assert!(status.committed.0 < u64::from(UPDATES), "{status:?}");
    }
}

#[test]
fn a_single_server_that_lost_votes_is_refused_for_nobody_else_knows_them() {
    let cluster = Cluster::of(1).lease_ms(150).prepare();
    let config = cluster.config(0);
    let node = Node::start(&config, Store::default()).unwrap();
    let put =
        |value: &str| node.propose(Change::Put { key: "k".into(), value: value.into() }.encode()).wait();
    put("first").unwrap();
    // The server's own updates, which set the quota, must come before the last slot.
    let store = connect(&config.destination(None).unwrap()).store();
    wait_until("there is a quota", || store.usage().wait().unwrap()[&0].quota.is_some());
    let (last, _) = put("second").unwrap();
    node.stop().unwrap();
    let path = config.data.join("00000001.log");
    let bytes = fs::read(&path).unwrap();
    flip_at(&path, bytes.windows(6).position(|window| window == b"second").unwrap() as u64);
    let refused = Node::start(&config, Store::default()).unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::DamagedData, "{refused}");
    assert!(refused.to_string().contains(&format!("slots up to {last}:")), "{refused}");
}

#[needs::long]
#[test]
fn a_promise_that_was_flipped_is_still_known_and_kept() {
    let mut cluster = killed();
    let path = cluster.segment(0);
    let promised = |cluster: &Cluster| {
        let durable: spec::Durable<_> =
            found(cluster, 0).records.into_iter().map(|(_, record)| record).collect();
        (durable.promised, durable.attempted, durable.grant_term)
    };
    let before = promised(&cluster);
    // Skip the header and the first start's summary, and corrupt the first record of the first record frame.
    let bytes = fs::read(&path).unwrap();
    let first = (128..bytes.len()).step_by(32).find(|&at| bytes[at..at + 4] == [0xA3, 0xF2, 1, 0]).unwrap();
    flip_at(&path, first as u64 + 33);
    assert!(!found(&cluster, 0).damaged[0].is_harmless());
    assert_eq!(promised(&cluster), before);
    cluster.launch(0);
    assert_eq!(cluster.await_status(0, |_| true).view, before.0);
    (1..3).for_each(|server| cluster.launch(server));
    let client = cluster.client();
    assert_all_there(&cluster, &client);
}
