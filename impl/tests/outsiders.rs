//! Servers that are members of some groups and not of others.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::Command;
use std::sync::{Arc, Mutex};

use crate::support::{PROGRAM, TIMEOUT, connect, wait_for, wait_until};
use leasehold::client::Client;
use leasehold::config::NodeConfig;
use leasehold::data::{self, Recover};
use leasehold::kv::{Change, Question, Reply, Store, partition_of};
use leasehold::members::Contact;
use leasehold::node::{Node, Notice};
use leasehold::rng::Rng;
use leasehold::spec::{self, ServerId, ServerSet, Slot};
use leasehold::state_machine::StateMachine;
use leasehold::telemetry::Event;
use leasehold::testbed::free_addresses;
use tempfile::TempDir;

/// In-process servers, whose files list only those that were there before them.
struct Cluster {
    directory: TempDir,
    addresses: Vec<SocketAddr>,
    founders: usize,
    groups: u16,
    nodes: Vec<Option<Node>>,
    /// The servers that have logged that they may be switched off.
    released: Arc<Mutex<BTreeSet<usize>>>,
}

fn set(servers: &[u8]) -> ServerSet {
    servers.iter().copied().map(ServerId).collect()
}

impl Cluster {
    fn start(founders: usize, spares: usize, groups: u16) -> Self {
        let addresses = free_addresses(founders + spares).unwrap();
        let (directory, nodes) = (tempfile::tempdir().unwrap(), addresses.iter().map(|_| None).collect());
        let mut cluster = Self { directory, addresses, founders, groups, nodes, released: Arc::default() };
        for server in 0..founders + spares {
            data::init(&cluster.configure(server, founders.max(server + 1))).unwrap();
            cluster.launch(server);
        }
        cluster
    }

    /// Writes a server's file, with so many servers in it.
    fn configure(&self, server: usize, listed: usize) -> NodeConfig {
        let addresses: Vec<_> = self.addresses[..listed].iter().map(ToString::to_string).collect();
        let Self { founders, groups, .. } = self;
        let text = format!(
            "server = {server}\ndata = \"{server}\"\nservers = {addresses:?}\nfounders = {founders}\ngroups = {groups}\n\
             insecure = true\nlease_ms = 300\npage = \"127.0.0.1:0\"\npage_store = \"read-write\"\n"
        );
        fs::write(self.directory.path().join(format!("{server}.toml")), text).unwrap();
        self.config(server)
    }

    fn config(&self, server: usize) -> NodeConfig {
        NodeConfig::load(&self.directory.path().join(format!("{server}.toml"))).unwrap()
    }

    fn launch(&mut self, server: usize) {
        let (released, groups) = (Arc::clone(&self.released), self.groups);
        let notify = move |notice: &Notice| {
            if matches!(notice, Notice::Event(event) if event.what == Event::Removed) {
                released.lock().unwrap().insert(server);
            }
        };
        let node = Node::start_groups(&self.config(server), move |group| Store::shard(group, groups), notify);
        self.nodes[server] = Some(node.unwrap());
    }

    fn stop(&mut self, server: usize) {
        self.nodes[server].take().unwrap().stop().unwrap();
    }

    /// Restarts a server on a new disk.
    fn recover(&mut self, server: usize) {
        self.stop(server);
        let config = self.configure(server, self.addresses.len());
        data::recover(&config, Recover { at_least: 1, force: true }).unwrap();
        self.launch(server);
    }

    fn node(&self, server: usize) -> &Node {
        self.nodes[server].as_ref().unwrap()
    }

    fn client(&self) -> Client {
        let mut destination = self.config(0).destination(None).unwrap();
        let running = self.addresses.iter().zip(&self.nodes).filter(|(_, node)| node.is_some());
        destination.servers = running.map(|(&address, _)| address.into()).collect();
        connect(&destination)
    }

    /// Gives one group these members. New ones join as learners first.
    fn change(&self, group: u16, voters: &[u8], learners: &[u8]) {
        let (client, voters, learners) = (self.client().in_group(group), set(voters), set(learners));
        wait_until("the members have changed", || {
            let members = client.members().wait().unwrap();
            let old = &members.epoch.membership;
            let new = voters.union(learners).without(old.members().collect());
            let contact = |id: ServerId| Contact {
                address: self.addresses[usize::from(id.0)].into(),
                keys: Vec::new(),
            };
            let contacts = new.iter().map(|id| (id, contact(id))).collect();
            let next =
                if new.is_empty() { (voters, learners) } else { (old.voters, old.learners.union(new)) };
            if next == (old.voters, old.learners) {
                return members.may_removed_go();
            }
            // Refused until the new voters have caught up.
            let _ = client
                .change_members(members.change(next.0, next.1, contacts, Rng::from_system().next_u64()))
                .wait();
            false
        });
    }

    /// A key of a configured group.
    fn key(&self, group: u16) -> String {
        self.key_like("key", group)
    }

    fn key_like(&self, prefix: &str, group: u16) -> String {
        let mut keys = (0..).map(|number| format!("{prefix}{number}"));
        keys.find(|key| partition_of(key.as_bytes(), self.groups) % self.groups == group).unwrap()
    }

    /// Writes and reads a key of a group as a front end of this server would.
    fn assert_serves(&self, server: usize, group: u16) {
        // A key of its own: an earlier write of unknown outcome may still be applied.
        let key = self.key_like("served", group).into_bytes();
        let value = Rng::from_system().next_u64().to_le_bytes().to_vec();
        let handle = self.node(server).group(group);
        let put = handle.propose(Change::Put { key: key.clone(), value: value.clone() }.encode());
        let (done, result) = std::sync::mpsc::channel();
        std::thread::spawn(move || {
            done.send(put.wait().and_then(|_| handle.read(Question::Get { key }.encode()).wait()))
        });
        let read = result
            .recv_timeout(TIMEOUT)
            .unwrap_or_else(|_| panic!("server {server} does not serve group {group}"));
        assert_eq!(Reply::decode(&read.unwrap()).unwrap(), Reply::Found(value));
    }

    fn await_verdict(&self, server: usize, text: &str) {
        let verdict = || self.node(server).report().map(|report| report.verdict().to_string());
        wait_until(&format!("server {server} says: {text}"), || verdict().is_some_and(|it| it == text));
    }

    /// Waits until `leasehold status`, with server 0's file, begins with this line. Returns its exit code and output.
    fn await_status(&self, text: &str) -> (Option<i32>, String) {
        wait_for(&format!("`status` says: {text}"), || {
            let mut command = Command::new(PROGRAM);
            let output = command
                .args(["status", "--config"])
                .arg(self.directory.path().join("0.toml"))
                .output()
                .unwrap();
            let said = String::from_utf8(output.stdout).unwrap();
            (said.lines().next() == Some(text)).then_some((output.status.code(), said))
        })
    }

    /// The whole answer of a server's page.
    fn http(&self, server: usize, request: &str) -> String {
        let mut connection = TcpStream::connect(self.node(server).page().unwrap()).unwrap();
        write!(connection, "{request} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n").unwrap();
        io::read_to_string(connection).unwrap()
    }

    fn released(&self) -> Vec<usize> {
        self.released.lock().unwrap().iter().copied().collect()
    }
}

#[test]
fn a_server_serves_a_group_that_it_never_joined_or_that_moved_while_it_was_down_or_before_it_recovered() {
    let mut cluster = Cluster::start(3, 2, 2);
    cluster.change(0, &[0, 1, 2], &[3, 4]);
    cluster.assert_serves(3, 1);

    cluster.stop(2);
    cluster.change(1, &[3, 4], &[]);
    cluster.launch(2);
    cluster.assert_serves(2, 1);

    cluster.recover(1);
    cluster.assert_serves(1, 1);
    for server in 0..3 {
        // A replica that waits for ever would keep the log from being trimmed.
        wait_until("its replica is gone", || cluster.node(server).group(1).status().is_none());
        cluster.await_verdict(server, "all well");
    }
    assert_eq!(cluster.released(), [0; 0]);
}

#[test]
fn a_server_that_has_left_the_first_group_works_on_and_may_go_once_no_group_needs_it() {
    let mut cluster = Cluster::start(1, 1, 2);
    cluster.change(0, &[1], &[]);
    for _ in 0..2 {
        (0..2).for_each(|server| (0..2).for_each(|group| cluster.assert_serves(server, group)));
        (0..2).for_each(|server| cluster.await_verdict(server, "all well"));
        let (_, said) = cluster.await_status("all well");
        assert!(said.contains("in other groups") && !said.contains("removed"), "{said}");
        assert_eq!(cluster.released(), [0; 0]);
        cluster.stop(0);
        cluster.await_verdict(1, "no server answers in group 1");
        assert!(cluster.http(1, "GET /health").starts_with("HTTP/1.1 503"));
        let put = |group| cluster.http(1, &format!("PUT /kv/{}", cluster.key(group)));
        wait_until("it is refused unsent", || put(1).ends_with("no majority answers; nothing was changed\n"));
        wait_until("the other group goes on", || put(0).starts_with("HTTP/1.1 204"));
        cluster.launch(0);
    }
    cluster.change(1, &[1], &[]);
    wait_until("it may be switched off", || cluster.released() == [0]);
    cluster.await_verdict(0, "removed: ask the current members");
    cluster.stop(0);
    (0..2).for_each(|group| cluster.assert_serves(1, group));
}

#[test]
fn a_group_without_a_majority_is_in_every_verdict_and_keeps_nobody_from_leaving_on_a_guess() {
    let mut cluster = Cluster::start(2, 2, 1);
    cluster.change(0, &[0], &[1, 2, 3]);
    assert_eq!(cluster.client().store().add_group(Some(set(&[2, 3]))).wait().unwrap(), Some(1));
    cluster.await_status("all well");
    cluster.stop(3);
    let waits = "no quorum in group 1: writes wait (1 of 2 servers down)";
    assert_eq!(cluster.await_status(waits).0, Some(1));
    (0..3).for_each(|server| cluster.await_verdict(server, waits));
    assert_eq!([0, 2].map(|server| cluster.node(server).is_serving()), [true, false]);

    // Group 1 cannot confirm that it has not added server 1.
    cluster.change(0, &[0], &[2, 3]);
    cluster.await_verdict(1, "removed: ask the current members");
    cluster.assert_serves(1, 0);
    assert_eq!(cluster.released(), [0; 0]);
    cluster.launch(3);
    wait_until("it may be switched off", || cluster.released() == [1]);
}

#[test]
fn the_directory_finds_a_group_for_a_server_that_knows_none_of_its_members() {
    let mut cluster = Cluster::start(1, 2, 2);
    cluster.assert_serves(0, 0);
    wait_until("there is a quota", || cluster.client().store().usage().wait().unwrap()[&0].quota.is_some());
    // Neither of these is ever a member of the first group.
    cluster.change(1, &[1], &[]);
    wait_until("its replica is gone", || cluster.node(0).group(1).status().is_none());
    cluster.change(1, &[2], &[]);
    wait_until("it may be switched off", || cluster.released() == [1]);
    cluster.stop(1);
    wait_until("the directory has recorded it", || {
        let mut directory = Store::shard(0, 2);
        for (slot, command) in (1..).map(Slot).map_while(|slot| Some((slot, cluster.node(0).learnt(slot)?))) {
            if let spec::Command::Update(update) = command {
                directory.apply(slot, &update.value.0);
            }
        }
        directory.recorded_members().iter().any(|(_, epoch)| epoch.membership.voters == set(&[2]))
    });
    // What server 0 has only heard is lost in a restart.
    cluster.stop(0);
    cluster.launch(0);
    cluster.assert_serves(0, 1);
}

#[test]
fn the_founder_of_a_cluster_that_grew_from_one_server_recovers() {
    let mut cluster = Cluster::start(1, 2, 1);
    cluster.change(0, &[0, 1, 2], &[]);
    cluster.assert_serves(0, 0);
    cluster.recover(0);
    wait_until("it votes again", || cluster.node(0).status().is_some_and(|status| status.votes()));
    cluster.stop(1);
    cluster.assert_serves(0, 0);
}
