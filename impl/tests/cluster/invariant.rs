//! A broken invariant stops a node, and the cause is reported.

use std::env;
use std::path::Path;
use std::process::Command;

use leasehold::config::NodeConfig;
use leasehold::data;
use leasehold::node::Node;
use leasehold::state_machine::StateMachine;
use leasehold::testbed::free_addresses;
use spec::Slot;

/// The environment variable with a child process's data directory; unset in the parent.
const DATA: &str = "INVARIANT_TEST_DATA";

/// A state machine that one update breaks.
struct Fragile;

impl StateMachine for Fragile {
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        assert_ne!(update, b"the last straw", "a load that it cannot bear");
        Vec::new()
    }

    fn query(&self, _: &[u8]) -> Vec<u8> {
        Vec::new()
    }
}

fn config(data: &Path) -> NodeConfig {
    let mut config = NodeConfig::new(0, data.to_owned(), free_addresses(1).unwrap());
    (config.lease_ms, config.insecure) = (50, true);
    config
}

/// Runs `test` from this file in a child process with its own data, and returns its standard error.
fn said_by_child(test: &str, data: &Path) -> String {
    let mut child = Command::new(env::current_exe().unwrap());
    let output = child
        .args(["--exact", &format!("cluster::invariant::{test}"), "--nocapture"])
        .env(DATA, data)
        .output()
        .unwrap();
    assert!(!output.status.success());
    String::from_utf8(output.stderr).unwrap()
}

#[test]
fn the_update_that_breaks_the_state_machine_ends_the_node_and_is_named() {
    if let Some(data) = env::var_os(DATA) {
        let node = Node::start(&config(Path::new(&data)), Fragile).unwrap();
        node.propose("a straw").wait().unwrap();
        node.propose("the last straw").wait().unwrap_err();
        node.stop().unwrap();
        return;
    }
    let data = tempfile::tempdir().unwrap();
    data::init(&config(data.path())).unwrap();
    let said =
        said_by_child("the_update_that_breaks_the_state_machine_ends_the_node_and_is_named", data.path());
    assert!(said.contains("a load that it cannot bear") && !said.contains("invariant violated"), "{said}");
    let named = said.lines().find(|line| line.contains("the state machine panicked")).unwrap_or_default();
    assert!(named.contains("the last straw") && named.contains("(5, "), "{said}");
}

#[test]
fn the_record_that_breaks_an_invariant_of_the_handlers_ends_the_start_and_is_named() {
    use leasehold_engine::storage::wal::{Identity, Log};
    use spec::Record;

    if let Some(data) = env::var_os(DATA) {
        let _ = Node::start(&config(Path::new(&data)), Fragile);
        return;
    }
    let record = Record::Learnt { slot: Slot::NONE, command: spec::Command::Open { nonce: 4711 } };
    if std::panic::catch_unwind(|| spec::Durable::default().apply(record.clone())).is_ok() {
        return; // A release build has no such assertion.
    }
    let data = tempfile::tempdir().unwrap();
    let config = config(data.path());
    data::init(&config).unwrap();
    let (mut log, _) = Log::open(data.path(), Identity { cluster: config.cluster, server: 0 }).unwrap();
    log.append(0, &Record::Committed(Slot::NONE));
    log.append(0, &record);
    log.sync().unwrap();
    drop(log);
    let said = said_by_child(
        "the_record_that_breaks_an_invariant_of_the_handlers_ends_the_start_and_is_named",
        data.path(),
    );
    let named = said.lines().find(|line| line.contains("invariant violated")).unwrap_or_default();
    assert!(named.contains("(2, Learnt") && named.contains("4711"), "{said}");
}

#[test]
fn a_commit_that_contradicts_a_committed_slot_stops_the_server() {
    use leasehold_engine::wire::peer_message::PeerMessage;
    use leasehold_transport::{Origin, Sender, Socket};
    use spec::Message;

    let (data, addresses) = (tempfile::tempdir().unwrap(), free_addresses(2).unwrap());
    let config = NodeConfig::new(0, data.path().to_owned(), addresses.clone());
    data::init(&config).unwrap();
    let node = Node::start(&config, Fragile).unwrap();
    let origin = Origin { cluster: config.cluster, sender: Sender::Server(1), generation: 1 };
    let mut peer = Socket::bind(addresses[1], origin, config.datagram_bytes(), None).unwrap();
    let commit = |nonce| {
        PeerMessage::Protocol(Message::<u8>::Commit {
            first: Slot(1),
            commands: vec![spec::Command::Open { nonce }],
        })
    };
    crate::support::wait_until("it stops", || {
        for message in
            [PeerMessage::Settings { settings: config.settings(), asks: false }, commit(1), commit(2)]
        {
            peer.send(addresses[0], 0, &message);
        }
        peer.flush();
        node.is_finished()
    });
    let said = node.stop().unwrap_err().to_string();
    assert!(said.starts_with("group 0: server 1 has committed another value for slot 1"), "{said}");
}
