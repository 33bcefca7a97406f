//! Servers within the test's process, started through the old library, and the old command.

use std::process::{Command, Output};
use std::thread::sleep;
use std::time::{Duration, Instant};

use cluster::client::{Client, Destination};
use cluster::config::NodeConfig;
use cluster::data;
use cluster::kv::{Change, Store};
use cluster::network::free_addresses;
use cluster::node::{GROUP, Node};
use tempfile::TempDir;

/// Generous: a busy machine must not fail a test.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);

/// Polls until `look` returns a value.
pub(crate) fn wait_for<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> T {
    let begun = Instant::now();
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(begun.elapsed() < PATIENCE, "never: {what}");
        sleep(Duration::from_millis(10));
    }
}

/// Servers of a key-value store.
pub(crate) struct Servers {
    pub(crate) nodes: Vec<Node>,
    pub(crate) destination: Destination,
    _directory: TempDir,
}

impl Servers {
    pub(crate) fn start(servers: u8, groups: u16) -> Self {
        let (directory, addresses) = (tempfile::tempdir().unwrap(), free_addresses(servers.into()).unwrap());
        let config = |server: u8| NodeConfig {
            groups,
            ..NodeConfig::new(server, directory.path().join(server.to_string()), addresses.clone())
        };
        let start = |config: NodeConfig| {
            data::init(&config).unwrap();
            Node::start_groups(&config, |group| Store::part(group, config.groups), |_| {}).unwrap()
        };
        let nodes = (0..servers).map(config).map(start).collect();
        Self { nodes, destination: destination(&config(0), None), _directory: directory }
    }

    pub(crate) fn client(&self) -> Client {
        Client::new(&self.destination, PATIENCE).unwrap()
    }
}

pub(crate) fn destination(config: &NodeConfig, key: Option<&std::path::Path>) -> Destination {
    Destination {
        cluster: config.cluster,
        group: GROUP,
        servers: config.servers.clone(),
        datagram_bytes: config.datagram_bytes(),
        credentials: config.client_credentials(key).unwrap(),
    }
}

pub(crate) fn put(key: &str, value: &str) -> Vec<u8> {
    Change::Put { key: key.into(), value: value.into() }.encode()
}

/// `cluster ARGUMENTS`, without the caller's environment.
pub(crate) fn cluster(arguments: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_cluster"));
    command.args(arguments.split_whitespace()).env_clear();
    command
}

/// The standard output of a command that must succeed.
pub(crate) fn stdout_of(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// The exit code and standard error of a command.
pub(crate) fn end_of(command: &mut Command) -> (i32, String) {
    let Output { status, stderr, .. } = command.output().unwrap();
    (status.code().unwrap(), String::from_utf8(stderr).unwrap())
}
