//! `leasehold members`: replacing servers in a running cluster.

use std::fs;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use crate::support::{PROGRAM, assert_there, connect, put, wait_until};
use leasehold::client::{Client, ClientError};
use leasehold::config::NodeConfig;
use leasehold::data;
use leasehold::kv::{Question, Reply, Store};
use leasehold::members::{Contacts, Members};
use leasehold::node::Node;
use leasehold::spec::{ServerId, ServerSet};
use leasehold::status::Standing;
use leasehold::testbed::free_addresses;
use leasehold_transport::{Entropy, PrivateKey, Secret};
use tempfile::TempDir;

const FOUNDERS: usize = 3;

/// Three founders that know only each other, plus configurations for a fourth server and a client that list all four.
struct Cluster {
    directory: TempDir,
    addresses: Vec<SocketAddr>,
    nodes: Vec<Option<Node>>,
}

impl Cluster {
    fn start() -> Self {
        let (directory, addresses) = (tempfile::tempdir().unwrap(), free_addresses(FOUNDERS + 1).unwrap());
        for name in ["0", "1", "2", "3", "client"] {
            let key = PrivateKey::generate(&mut Entropy::system());
            key.save(&directory.path().join(name).with_extension("key")).unwrap();
        }
        Secret::generate(&mut Entropy::system()).save(&directory.path().join("secret")).unwrap();
        let mut cluster = Self { directory, addresses, nodes: Vec::new() };
        for server in 0..FOUNDERS {
            cluster.write(&server.to_string(), &cluster.addresses[..FOUNDERS]);
            cluster.begin(server);
        }
        cluster.write("3", &cluster.addresses);
        cluster.write("client", &cluster.addresses);
        cluster
    }

    fn path(&self, name: &str, extension: &str) -> PathBuf {
        self.directory.path().join(name).with_extension(extension)
    }

    fn public_key(&self, name: &str) -> String {
        PrivateKey::load(&self.path(name, "key")).unwrap().public().to_string()
    }

    /// Writes a server's or client's configuration with these server addresses.
    fn write(&self, name: &str, addresses: &[SocketAddr]) {
        self.write_for(name, addresses, "operator");
    }

    /// Like `write`, with the given client role.
    fn write_for(&self, name: &str, addresses: &[SocketAddr], role: &str) {
        let addresses: Vec<_> = addresses.iter().map(ToString::to_string).collect();
        let keys: Vec<_> = (0..addresses.len()).map(|server| self.public_key(&server.to_string())).collect();
        let own = name.parse().map_or(String::new(), |id: u8| format!("server = {id}\ndata = \"{id}\"\n"));
        let client = self.public_key("client");
        let text = format!(
            "{own}servers = {addresses:?}\nfounders = {FOUNDERS}\nserver_keys = {keys:?}\nkey = \"{name}.key\"\nsecret = \"secret\"\n\
             lease_ms = 200\nsnapshot_slots = 16\n\n[[clients]]\nname = \"ann\"\nkey = \"{client}\"\nrole = \"{role}\"\n"
        );
        fs::write(self.path(name, "toml"), text).unwrap();
    }

    fn config(&self, server: usize) -> NodeConfig {
        NodeConfig::load(&self.path(&server.to_string(), "toml")).unwrap()
    }

    /// Starts a server for the first time.
    fn begin(&mut self, server: usize) {
        data::init(&self.config(server)).unwrap();
        self.nodes.resize_with(self.nodes.len().max(server + 1), || None);
        self.launch(server);
    }

    fn launch(&mut self, server: usize) {
        self.nodes[server] = Some(Node::start(&self.config(server), Store::default()).unwrap());
    }

    fn stop(&mut self, server: usize) {
        self.nodes[server].take().unwrap().stop().unwrap();
    }

    fn client(&self) -> Client {
        let config = NodeConfig::load_for_client(&self.path("client", "toml")).unwrap();
        connect(&config.destination(None).unwrap())
    }

    /// Runs `leasehold members` and returns its exit code and all its output.
    fn members(&self, words: &str) -> (Option<i32>, String) {
        let mut command = Command::new(PROGRAM);
        command.args(["members", "--config"]).arg(self.path("client", "toml")).args(words.split(' '));
        let output = command.output().unwrap();
        let said = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap()).concat();
        (output.status.code(), said)
    }

    #[track_caller]
    fn assert_says(&self, words: &str, code: i32, parts: &[&str]) {
        let (exit, said) = self.members(words);
        assert!(
            exit == Some(code) && parts.iter().all(|part| said.contains(part)),
            "{words}: {exit:?} {said}"
        );
    }
}

#[test]
fn a_dead_server_is_replaced_while_the_cluster_runs_and_the_others_keep_their_files() {
    let mut cluster = Cluster::start();
    let client = cluster.client();
    (0..60).for_each(|index| put(&client, index));
    cluster.stop(2);
    cluster.assert_says(
        "--timeout-ms 300 replace 2 3",
        1,
        &["server 3 has not caught up yet", "rerun this command"],
    );
    cluster.begin(3);
    cluster.assert_says("replace 2 3", 0, &["the members are servers 0, 1, 3 now"]);
    cluster.assert_says("replace 2 3", 0, &["the members are servers 0, 1, 3 now"]);
    put(&client, 60);
    let fetched = cluster.nodes[3].as_ref().unwrap().status().unwrap().counters.snapshots_fetched;
    assert!(fetched > 0, "what was written first is in no log any more");

    // Server 1 has its old file, in which there is no server 3.
    cluster.stop(1);
    cluster.launch(1);
    cluster.stop(0);
    put(&client, 61);
    (0..62).for_each(|index| assert_there(&client, index));
    wait_until("server 0 is missed", || cluster.members("list").1.contains("silent"));
    cluster.assert_says("list", 0, &["leads", "up to date", "silent"]);
}

#[test]
fn a_mistyped_address_is_named_and_can_be_corrected() {
    let mut cluster = Cluster::start();
    cluster.begin(3);
    let silent = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    let wrong = silent.local_addr().unwrap();
    cluster.write("client", &[&cluster.addresses[..FOUNDERS], &[wrong]].concat());
    cluster.assert_says("--timeout-ms 300 add 3", 1, &["server 3 joined without a vote", &wrong.to_string()]);
    cluster.write("client", &cluster.addresses);
    cluster.assert_says("add 3", 0, &["the members are servers 0, 1, 2, 3 now"]);
    cluster.assert_says("list", 0, &[&cluster.addresses[3].to_string()]);
    cluster.assert_says("replace 2 64", 2, &["none is used twice", "kv export --to"]);
}

#[test]
fn a_learner_answers_by_itself_and_nobody_waits_for_it_until_it_gets_a_vote() {
    let mut cluster = Cluster::start();
    let client = cluster.client();
    cluster.begin(3);
    cluster.assert_says("add --learner 3", 0, &["the members are servers 0, 1, 2, 3 now"]);
    let votes = |votes: &[u8]| {
        let members = client.members().wait().unwrap();
        assert_eq!(members.epoch.membership.voters, votes.iter().copied().map(ServerId).collect());
    };
    votes(&[0, 1, 2]);
    put(&client, 7);
    let question = Question::Get { key: b"k7".to_vec() }.encode();
    let from = || Some(cluster.addresses[3].into());
    wait_until("the learner has learnt", || {
        let stale = client.read_stale(&question, from()).wait().unwrap();
        stale.server == cluster.addresses[3] && Reply::decode(&stale.value) == Ok(Reply::Found("v7".into()))
    });
    // A read at the learner reflects every previously acknowledged update.
    let reads = || cluster.nodes[3].as_ref().unwrap().status().unwrap().counters.reads;
    for index in 8..40 {
        put(&client, index);
        let question = Question::Get { key: format!("k{index}").into() }.encode();
        let found = client.read_at(&question, cluster.addresses[3].into()).wait().unwrap();
        assert_eq!(Reply::decode(&found), Ok(Reply::Found(format!("v{index}").into())));
    }
    assert!(reads() > 16, "it was mostly the learner that answered");
    cluster.assert_says("add 3", 0, &["the members are servers 0, 1, 2, 3 now"]);
    votes(&[0, 1, 2, 3]);
}

#[test]
fn members_that_cannot_be_right_are_refused_and_say_what_to_do() {
    let mut cluster = Cluster::start();
    let client = cluster.client();
    put(&client, 0);
    cluster.assert_says("remove 7", 2, &["server 7 is not a member", "servers 0, 1, 2"]);
    cluster.assert_says("add 4", 2, &["server 4 has no known address", "`server_keys`"]);
    cluster.write("client", &[&cluster.addresses[..3], &cluster.addresses[..1]].concat());
    cluster.assert_says("add 3", 2, &["server 0 already uses"]);

    let change = |members: &Members, voters: &[u8]| {
        let voters = voters.iter().copied().map(ServerId).collect();
        client
            .change_members(members.change(voters, ServerSet::EMPTY, Contacts::new(), voters.len().into()))
            .wait()
    };
    let seen = client.members().wait().unwrap();
    change(&seen, &[0, 1]).unwrap();
    change(&seen, &[0, 1]).unwrap(); // A retry succeeds: the change is already in force.
    assert!(matches!(change(&seen, &[0]), Err(ClientError::Superseded)));
    cluster.assert_says("add 2", 1, &["server 2 was removed earlier", "Set it up as a new server"]);

    let leader = usize::from(client.members().wait().unwrap().server.0);
    cluster.begin(3);
    cluster.write("client", &cluster.addresses);
    cluster.assert_says("add 3", 0, &["servers 0, 1, 3"]);
    cluster.stop(3);
    wait_until("the leader misses server 3", || {
        !client.members().wait().unwrap().ready.contains(ServerId(3))
    });
    cluster.assert_says(&format!("--dry-run remove {}", 1 - leader), 1, &["server 3 did not answer"]);
    cluster.assert_says(&format!("remove {}", 1 - leader), 1, &["server 3 did not answer", "Start them"]);
    cluster.assert_says("list", 0, &["silent"]);
    put(&client, 1);
}

#[test]
fn a_client_that_may_write_may_not_change_the_members_unless_it_is_an_operator() {
    let mut cluster = Cluster::start();
    for server in 0..FOUNDERS {
        cluster.stop(server);
        cluster.write_for(&server.to_string(), &cluster.addresses[..FOUNDERS], "read-write");
        cluster.launch(server);
    }
    put(&cluster.client(), 0);
    cluster.assert_says("remove 2", 1, &["may not change the membership", "`operator`"]);
    cluster.assert_says("list", 0, &["leads"]);
    // Nor may it decide where data lives. A repeated request may end as one of unknown outcome.
    let store = cluster.client().store();
    wait_until("it is refused", || matches!(store.add_group(None).wait(), Err(ClientError::Forbidden)));
    assert_eq!(cluster.nodes[0].as_ref().unwrap().status().unwrap().groups, 1);
    for action in ["add", "spread"] {
        let mut groups = Command::new(PROGRAM);
        let output =
            groups.args(["groups", "--config"]).arg(cluster.path("client", "toml")).arg(action).output();
        let said = String::from_utf8(output.unwrap().stderr).unwrap();
        assert!(said.contains("`operator`") && said.contains("Nothing was changed"), "{said}");
    }
}

#[test]
fn a_removed_server_says_when_it_may_go_and_clients_get_to_know_who_has_joined() {
    let mut cluster = Cluster::start();
    cluster.write("client", &cluster.addresses[..FOUNDERS]);
    let client = cluster.client();
    put(&client, 0);
    cluster.begin(3);
    cluster.write("client", &cluster.addresses);
    cluster.assert_says("replace 2 3", 0, &["servers 0, 1, 3 now", "server 2 may be switched off"]);
    let removed = cluster.nodes[2].as_ref().unwrap();
    wait_until("server 2 knows that it was removed", || removed.status().unwrap().role == Standing::Removed);

    // With an outdated configuration, the client learns of new members from the servers.
    cluster.write("client", &cluster.addresses[..FOUNDERS]);
    let mut status = Command::new(PROGRAM);
    let output = status.args(["status", "--config"]).arg(cluster.path("client", "toml")).output().unwrap();
    let said = String::from_utf8(output.stdout).unwrap();
    assert!(
        said.starts_with("all well\n") && said.contains("removed") && said.lines().count() == 7,
        "{said}"
    );

    cluster.stop(2);
    let members = client.members().wait().unwrap();
    let new = members.addresses[&ServerId(3)];
    wait_until("the client knows server 3", || {
        put(&client, 1);
        client
            .with_timeout(Duration::from_secs(1))
            .read_stale("", Some(new.into()))
            .wait()
            .is_ok_and(|it| it.server == new)
    });
}

#[test]
fn what_one_disk_holds_is_saved_when_a_majority_is_gone_for_good() {
    let mut cluster = Cluster::start();
    let client = cluster.client();
    (0..40).for_each(|index| put(&client, index)); // Enough for snapshots and some updates after them.
    let applied =
        |cluster: &Cluster, server: usize| cluster.nodes[server].as_ref().unwrap().status().unwrap().applied;
    wait_until("all have the same", || applied(&cluster, 0) == applied(&cluster, 1));
    let refound = |directory: &str| {
        let output = Command::new(PROGRAM)
            .arg("refound")
            .arg(cluster.directory.path().join(directory))
            .output()
            .unwrap();
        (output.status.code(), [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap()))
    };
    let (code, [_, said]) = refound("0");
    assert!(code == Some(1) && said.contains("a server has it open"), "{said}");
    (0..FOUNDERS).for_each(|server| drop(cluster.nodes[server].take()));
    let (code, [pairs, said]) = refound("0");
    assert!(code == Some(0) && said.contains("certain up to slot") && said.contains("40 keys"), "{said}");
    assert!(said.contains("warning: too few disks of group 0"), "{said}");
    assert!(
        (0..40).all(|index| pairs.contains(&format!(r#"{{"key":"k{index}","value":"v{index}"}}"#))),
        "{pairs}"
    );
}
