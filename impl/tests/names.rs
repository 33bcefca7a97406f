//! Servers and clients that address each other by host name.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fs, io};

use crate::support::{connect, wait_until};
use leasehold::config::NodeConfig;
use leasehold::data;
use leasehold::kv::{Question, Store};
use leasehold::names::Resolver;
use leasehold::node::{Node, Notice};
use leasehold::testbed::{FreshKeys, free_addresses};
use tempfile::TempDir;

const SERVERS: &str = r#"["server-0.test:7000", "server-1.test:7000", "server-2.test:7000"]"#;

/// A cluster and its name resolution table.
struct Cluster {
    directory: TempDir,
    keys: FreshKeys,
    known: Arc<Mutex<[Option<SocketAddr>; 3]>>,
    alarms: Arc<Mutex<Vec<String>>>,
}

impl Cluster {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let keys = FreshKeys::write(directory.path(), 3, "ann").unwrap();
        Self { directory, keys, known: Arc::default(), alarms: Arc::default() }
    }

    /// The configuration of a server that listens on `listen`.
    fn config(&self, server: u8, listen: SocketAddr) -> NodeConfig {
        let path = self.directory.path().join(format!("{server}.toml"));
        let head =
            format!("server = {server}\ndata = \"{server}\"\nservers = {SERVERS}\nlisten = \"{listen}\"\n");
        fs::write(&path, head + "lease_ms = 300\n" + &self.keys.settings(server)).unwrap();
        let known = Arc::clone(&self.known);
        let resolver = Resolver::new(move |host, port| {
            let server = (0..3).find(|server| (format!("server-{server}.test"), 7000) == (host.into(), port));
            let found = known.lock().unwrap()[server.expect("it is a server's name")];
            found.map(|address| vec![address]).ok_or_else(|| io::Error::other("no such host"))
        });
        NodeConfig { resolver, ..NodeConfig::load(&path).unwrap() }
    }

    /// Starts a server on `listen` and makes its name resolve.
    fn start(&self, server: u8, listen: SocketAddr) -> Node {
        let config = self.config(server, listen);
        if !config.data.exists() {
            data::init(&config).unwrap();
        }
        let alarms = Arc::clone(&self.alarms);
        let node = Node::start_with(&config, Store::default(), move |notice| {
            if let Notice::Alarm(alarm) = notice {
                alarms.lock().unwrap().push(alarm.clone());
            }
        });
        self.known.lock().unwrap()[usize::from(server)] = Some(listen);
        node.unwrap()
    }
}

#[test]
fn servers_that_cannot_be_looked_up_yet_are_found_later_and_again_where_they_move_to() {
    let cluster = Cluster::new();
    let addresses = free_addresses(4).unwrap();
    let first = cluster.start(0, addresses[0]);
    wait_until("somebody says which name is not known", || {
        let alarms = cluster.alarms.lock().unwrap();
        alarms.iter().any(|alarm| alarm.contains("server-1.test:7000") && alarm.contains("no such host"))
    });
    let second = cluster.start(1, addresses[1]);
    let third = cluster.start(2, addresses[2]);

    let destination = cluster.config(0, addresses[0]).destination(Some(&cluster.keys.client())).unwrap();
    let client = connect(&destination);
    client.store().put("colour", "blue").wait().unwrap();

    third.stop().unwrap();
    let third = cluster.start(2, addresses[3]);
    first.stop().unwrap();
    // Nothing can be decided before the second server has found the third.
    client.store().put("colour", "green").wait().unwrap();
    let question = Question::Get { key: "colour".into() }.encode();
    let moved = "server-2.test:7000".parse().ok();
    let impatient = client.with_timeout(Duration::from_secs(2));
    wait_until("the client finds the server that moved", || {
        let stale = impatient.read_stale(&question, moved.clone()).wait();
        stale.is_ok_and(|stale| stale.server == addresses[3])
    });
    second.stop().unwrap();
    third.stop().unwrap();
}
