//! Servers whose quorum settings differ from their peers', or from those their data was created with.

use std::assert_matches;
use std::fs;
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

use crate::support::{Cluster, TIMEOUT};
use leasehold::ErrorKind;
use leasehold::config::NodeConfig;
use leasehold::kv::Store;
use leasehold::node::{Node, Notice};
use leasehold_engine::host::NodeError;

/// Long enough for several elections.
const LONG: Duration = Duration::from_secs(2);

fn start(config: &NodeConfig) -> (Node, Receiver<String>) {
    let (tell, alarms) = mpsc::channel();
    let node = Node::start_with(config, Store::default(), move |notice| {
        if let Notice::Alarm(alarm) = notice {
            let _ = tell.send(alarm.clone()); // The test may have dropped the receiver.
        }
    });
    (node.unwrap(), alarms)
}

#[test]
fn a_server_with_other_quorums_is_left_alone_until_it_is_configured_as_the_rest() {
    let cluster = Cluster::of(3).lease_ms(150).prepare();
    let mut configs = cluster.configs();
    let mut other = configs.pop().unwrap();
    let nodes: Vec<_> = configs.iter().map(start).collect();
    // Safe alone, but not with the peers' quorums of 2 and 2: this server could choose values without their knowledge.
    (other.phase1_quorum, other.phase2_quorum) = (Some(3), Some(1));
    let (odd, alarms) = start(&other);

    for _ in 0..2 {
        let alarm = alarms.recv_timeout(TIMEOUT).unwrap();
        assert!(alarm.contains("phase1_quorum is 3 here and 2 there"), "{alarm}");
    }
    for (node, alarms) in &nodes {
        let alarm = alarms.recv_timeout(TIMEOUT).unwrap();
        assert!(
            alarm.contains("server 2") && alarm.contains("phase2_quorum is 2 here and 1 there"),
            "{alarm}"
        );
        node.propose("").wait().unwrap();
    }
    let alone = odd.propose("");
    thread::sleep(LONG);
    odd.stop().unwrap();
    assert_eq!(alone.wait(), Err(NodeError::OutcomeUnknown.into()), "it takes part with its own quorums");

    (other.phase1_quorum, other.phase2_quorum) = (Some(2), None);
    let (corrected, _alarms) = start(&other);
    corrected.propose("").wait().unwrap();
}

#[test]
fn servers_do_not_start_with_other_settings_than_their_data_was_made_with() {
    let cluster = Cluster::of(3).lease_ms(150).prepare();
    let configs = cluster.configs();
    let nodes: Vec<_> = configs[..2].iter().map(|config| start(config).0).collect();
    nodes[0].propose("").wait().unwrap();
    nodes.into_iter().for_each(|node| node.stop().unwrap());

    let right = &configs[0];
    let five = [&right.servers[..], &right.servers[..2]].concat();
    let others = [
        ("founders = 5", NodeConfig { servers: five, ..right.clone() }),
        ("phase2_quorum = 1", NodeConfig { phase1_quorum: Some(3), phase2_quorum: Some(1), ..right.clone() }),
        ("sessions = 9", NodeConfig { sessions: 9, ..right.clone() }),
        ("groups = 4", NodeConfig { groups: 4, ..right.clone() }),
    ];
    let refused = |config: &NodeConfig| Node::start_groups(config, |_| Store::default(), |_| {}).unwrap_err();
    for (wanted, other) in &others {
        let error = refused(other);
        assert!(error.kind() == ErrorKind::Invalid, "{error}");
        assert!(error.to_string().contains(wanted), "{error}");
    }

    // A directory that predates the settings file adopts the configured settings, which are enforced from then on.
    let note = right.data.join("settings");
    fs::remove_file(&note).unwrap();
    start(right).0.stop().unwrap();
    assert!(refused(&others[0].1).to_string().contains("made with founders = 3"));
    fs::write(&note, "servers = 3").unwrap();
    assert_eq!(refused(right).kind(), ErrorKind::DamagedData);
}

#[test]
fn a_new_cluster_may_be_corrected_until_there_is_data() {
    let cluster = Cluster::of(2).lease_ms(150).prepare();
    let mut configs = cluster.configs();
    for sessions in [9, 10] {
        configs.iter_mut().for_each(|config| config.sessions = sessions);
        let nodes: Vec<_> = configs.iter().map(|config| start(config).0).collect();
        nodes[0].read("").wait().unwrap(); // Wait for a leader.
        if sessions == 10 {
            nodes[0].propose("").wait().unwrap();
        }
        nodes.into_iter().for_each(|node| node.stop().unwrap());
    }
    configs[0].sessions = 9;
    assert_matches!(Node::start(&configs[0], Store::default()), Err(ref error) if error.kind() == ErrorKind::Invalid && error.to_string().contains("made with"));
}
