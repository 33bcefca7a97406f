//! Multi-process clusters with keys: key and secret rotation under load, a read-only client, and peers with the wrong key.

use std::env;
use std::fs;
use std::ops::Range;
use std::path::PathBuf;
use std::process::{Command, Output};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::thread;
use std::time::Duration;

use crate::support::{PROGRAM, connect, wait_until};
use leasehold::client::{Client, Destination, poll_status};
use leasehold::config::NodeConfig;
use leasehold::testbed::LocalServers;
use leasehold::testbed::free_addresses;
use rustix::process::{Pid, Signal, kill_process};

const SERVERS: usize = 3;

/// The settings common to all configurations.
#[derive(Clone)]
struct Known {
    /// The secrets' file names, in order.
    secrets: Vec<&'static str>,
    /// Each server's keys, by the names of their files.
    servers: [Vec<&'static str>; SERVERS],
    /// The client's keys.
    ann: Vec<&'static str>,
}

struct Cluster(LocalServers);

impl Cluster {
    /// A cluster with a key for each server, `ann`, who may write, and `bob`, who may read.
    fn start() -> Self {
        let addresses = free_addresses(SERVERS).unwrap();
        let servers = LocalServers::new(&env::temp_dir(), addresses, false, |_| String::new());
        let mut cluster = Self(servers.unwrap());
        cluster.0.log_to_files();
        ["0", "1", "2", "new-1", "ann", "new-ann", "bob", "mallory"]
            .iter()
            .for_each(|key| cluster.keygen(key));
        ["old", "new"].iter().for_each(|secret| {
            let made = cluster.run(&["keygen", "--secret", &format!("{secret}.secret")]);
            assert!(made.status.success(), "{made:?}");
        });
        for (server, key) in [(0, "0"), (1, "1"), (2, "2")] {
            cluster.configure(server, key, &cluster.known());
            cluster.0.init(server).unwrap();
            cluster.launch(server);
        }
        cluster
    }

    fn known(&self) -> Known {
        Known { secrets: vec!["old"], servers: [vec!["0"], vec!["1"], vec!["2"]], ann: vec!["ann"] }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.directory().join(name)
    }

    fn run(&self, arguments: &[&str]) -> Output {
        Command::new(PROGRAM).args(arguments).current_dir(self.0.directory()).output().unwrap()
    }

    fn keygen(&self, name: &str) {
        let made = self.run(&["keygen", &format!("{name}.key")]);
        assert!(made.status.success(), "{made:?}");
        fs::write(self.path(&format!("{name}.public")), made.stdout).unwrap();
    }

    /// The named public keys, as a TOML list.
    fn public(&self, names: &[&str]) -> String {
        let key = |name: &&str| fs::read_to_string(self.path(&format!("{name}.public"))).unwrap();
        format!("{:?}", names.iter().map(|name| key(name).trim().to_owned()).collect::<Vec<_>>())
    }

    /// Writes a server's configuration with its own key file and the known keys and secrets.
    fn configure(&self, server: u8, key: &str, known: &Known) {
        let secrets: Vec<_> = known.secrets.iter().map(|name| format!("{name}.secret")).collect();
        let servers: Vec<_> = known.servers.iter().map(|keys| self.public(keys)).collect();
        let text = format!(
            "lease_ms = 300\nkey = \"{key}.key\"\n\
             secret = {secrets:?}\nserver_keys = [{}]\n\
             [[clients]]\nname = \"ann\"\nkey = {}\nrole = \"read-write\"\n\
             [[clients]]\nname = \"bob\"\nkey = {}\nrole = \"read-only\"\n",
            servers.join(", "),
            self.public(&known.ann),
            self.public(&["bob"]),
        );
        self.0.configure(server, &text).unwrap();
    }

    /// Starts a server that logs to a file.
    fn launch(&mut self, server: u8) {
        self.0.launch_by(server, Command::new(PROGRAM)).unwrap();
    }

    /// Stops a server as an operator does, and starts it again with another configuration.
    fn restart(&mut self, server: u8, key: &str, known: &Known) {
        kill_process(Pid::from_child(self.0.process(server).unwrap()), Signal::TERM).unwrap();
        self.0.stop(server).unwrap();
        self.configure(server, key, known);
        self.launch(server);
    }

    /// The log lines of all servers that contain `words`.
    fn said(&self, words: &str) -> Vec<(u8, String)> {
        let lines = (0..3).flat_map(|server| {
            let said = fs::read_to_string(self.0.log_path(server)).unwrap();
            said.lines().map(|line| (server, line.to_owned())).collect::<Vec<_>>()
        });
        lines.filter(|(_, line)| line.contains(words)).collect()
    }

    /// The destination for a client with this key, from a server's configuration.
    fn destination(&self, config: &str, key: &str) -> Destination {
        let config = NodeConfig::load(&self.path(config)).unwrap();
        config.destination(Some(&self.path(&format!("{key}.key")))).unwrap()
    }

    /// Waits until every server responds and has reached the highest applied slot seen in earlier polls.
    fn await_all(&self, key: &str) {
        let mut before = None;
        wait_until("all servers are heard", || {
            let heard = poll_status(&self.destination("0.toml", key), Duration::from_secs(1)).unwrap();
            let applied: Vec<u64> =
                heard.iter().filter_map(|(_, status)| Some(status.as_ref()?.applied.0)).collect();
            let leads =
                heard.iter().flat_map(|(_, status)| status).any(|one| one.lease_remaining_ms.is_some());
            let keep_up = before.is_some_and(|before| applied.iter().all(|&one| one >= before));
            let are_all_there = leads && applied.len() == SERVERS && keep_up;
            before = before.max(applied.into_iter().max());
            are_all_there
        });
    }
}

fn put(client: &Client, index: u32) {
    let put = client.store().put(index.to_string(), index.to_string());
    put.wait().unwrap_or_else(|error| panic!("update {index}: {error}"));
}

/// One client's load: writes consecutive keys from `first` on until told to stop.
struct Load {
    first: u32,
    acknowledged: AtomicU32,
    is_over: AtomicBool,
}

impl Load {
    fn from(first: u32) -> Self {
        Self { first, acknowledged: AtomicU32::new(0), is_over: AtomicBool::new(false) }
    }

    fn run(&self, client: &Client) {
        while !self.is_over.load(Ordering::Relaxed) {
            put(client, self.first + self.acknowledged.load(Ordering::Relaxed));
            self.acknowledged.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Which keys were put.
    fn keys(&self) -> Range<u32> {
        self.first..self.first + self.acknowledged.load(Ordering::Relaxed)
    }

    /// Waits until some more updates are acknowledged.
    fn await_more(&self) {
        let before = self.keys().end;
        wait_until("more updates are acknowledged", || self.keys().end >= before + 5);
    }
}

/// Ends the load, also if the test fails.
struct Ending<'a>(&'a Load);

impl Drop for Ending<'_> {
    fn drop(&mut self) {
        self.0.is_over.store(true, Ordering::Relaxed);
    }
}

#[test]
fn the_secret_a_servers_key_and_a_clients_change_under_load_without_an_update_that_fails() {
    let mut cluster = Cluster::start();
    cluster.await_all("ann");
    let both = Known {
        secrets: vec!["old", "new"],
        servers: [vec!["0"], vec!["1", "new-1"], vec!["2"]],
        ann: vec!["ann", "new-ann"],
    };
    let turned = Known { secrets: vec!["new", "old"], ..both.clone() };
    let new =
        Known { secrets: vec!["new"], servers: [vec!["0"], vec!["new-1"], vec!["2"]], ann: vec!["new-ann"] };
    // Clients are configured from a server's file at each stage.
    let old_client = cluster.destination("0.toml", "ann");
    let stages = [(&both, "1", "ann"), (&turned, "new-1", "ann"), (&new, "new-1", "new-ann")];
    // One client keeps the initial configuration until the last stage begins; the other uses the one current at that point.
    let [old, newer] = [0, 1_000_000].map(Load::from);
    thread::scope(|scope| {
        let _end = [Ending(&old), Ending(&newer)];
        let client = connect(&old_client);
        let mut running = Some(scope.spawn({
            let old = &old;
            move || old.run(&client)
        }));
        old.await_more();
        for (stage, (known, key_of_1, client)) in stages.into_iter().enumerate() {
            if stage == 2 {
                // All servers know the new keys by now: start the new client, then stop the old one.
                let client = connect(&cluster.destination("0.toml", "new-ann"));
                let newer = &newer;
                scope.spawn(move || newer.run(&client));
                old.is_over.store(true, Ordering::Relaxed);
                running.take().unwrap().join().unwrap();
            }
            for (server, key) in [(0, "0"), (1, key_of_1), (2, "2")] {
                cluster.restart(server, key, known);
                cluster.await_all(if stage == 2 { "new-ann" } else { client });
                if stage == 2 { &newer } else { &old }.await_more();
            }
        }
    });
    let reader = connect(&cluster.destination("0.toml", "bob"));
    for index in old.keys().chain(newer.keys()) {
        let found = reader.store().get(index.to_string()).wait().unwrap();
        assert_eq!(found, Some(index.to_string().into()), "{index}");
    }
    // The old credentials are now rejected.
    let late = Client::connect(&old_client).unwrap().with_timeout(Duration::from_secs(1));
    let refused = late.store().get("0").wait();
    assert!(refused.is_err(), "{refused:?}");
}

#[test]
fn a_client_goes_on_where_the_ports_of_servers_are_closed() {
    let mut cluster = Cluster::start();
    cluster.await_all("ann");
    let mut destination = cluster.destination("0.toml", "ann");
    cluster.0.kill(2).unwrap();
    // Put the closed port at the front, preceded by one that was never open.
    let never_open = free_addresses(1).unwrap()[0];
    destination.servers.rotate_right(1);
    destination.servers.insert(0, never_open.into());
    let client = connect(&destination);
    (0..20).for_each(|index| put(&client, index));
}

#[test]
fn the_file_of_a_client_names_no_server_and_no_data_and_its_key_is_the_clients() {
    let cluster = Cluster::start();
    let kv = |more: &[&str]| cluster.run(&[&["kv", "--timeout-ms", "60000", "--config"], more].concat());
    let text = fs::read_to_string(cluster.path("0.toml")).unwrap();
    let own = text.replace("server = 0\ndata = \"0\"\n", "").replace("0.key", "ann.key");
    fs::write(cluster.path("ann.toml"), own).unwrap();
    let output = kv(&["ann.toml", "put", "colour", "blue"]);
    assert!(output.status.success(), "{output:?}");
    assert_eq!(kv(&["ann.toml", "--key", "bob.key", "get", "colour"]).stdout, b"blue\n");
    // A server's key is not used as a client key.
    let output = kv(&["0.toml", "get", "colour"]);
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(2) && said.contains("Name its file with --key"), "{said}");
}

#[test]
fn a_client_that_may_only_read_reads_and_is_told_that_it_may_not_write() {
    let cluster = Cluster::start();
    cluster.await_all("ann");
    let kv = |key: &str, words: &[&str]| {
        let key = format!("{key}.key");
        let start = ["kv", "--config", "0.toml", "--key", &key, "--timeout-ms", "20000"];
        cluster.run(&[&start[..], words].concat())
    };
    assert!(kv("ann", &["put", "colour", "blue"]).status.success());
    assert_eq!(kv("bob", &["get", "colour"]).stdout, b"blue\n");
    for words in [&["put", "colour", "red"][..], &["delete", "colour"], &["cas", "colour", "blue", "red"]] {
        let output = kv("bob", words);
        let said = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(1), "{said}");
        assert!(said.contains("may only read") && said.contains("nothing was changed"), "{said}");
    }
    let output = cluster.run(&["transfer", "--config", "0.toml", "--key", "bob.key"]);
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && said.contains("may only read"), "{said}");
    assert_eq!(kv("bob", &["get", "colour"]).stdout, b"blue\n");
}

#[test]
fn whoever_has_a_wrong_key_or_secret_is_not_let_in_and_named_in_one_line_a_minute() {
    let mut cluster = Cluster::start();
    cluster.await_all("ann");
    // One client has an unknown key, the other a wrong secret.
    let text = fs::read_to_string(cluster.path("0.toml")).unwrap();
    fs::write(cluster.path("other.toml"), text.replace("old.secret", "new.secret")).unwrap();
    // Only a client with the right secret is told the reason.
    for (config, key, name, why, code, told) in [
        (
            "0.toml",
            "mallory",
            "somebody unknown",
            "uses a key that the server does not list",
            1,
            "uses a key that the server does not list; nothing was changed",
        ),
        (
            "other.toml",
            "ann",
            "client ann, or somebody with its name,",
            "does not know the cluster's secret",
            24,
            "no answer",
        ),
    ] {
        for _ in 0..2 {
            let key = format!("{key}.key");
            let output = cluster.run(&[
                "kv",
                "--config",
                config,
                "--key",
                &key,
                "--timeout-ms",
                "1500",
                "put",
                "a",
                "b",
            ]);
            let error = String::from_utf8_lossy(&output.stderr);
            assert!(output.status.code() == Some(code) && error.contains(told), "{error}");
        }
        let said = cluster.said(why);
        assert!(!said.is_empty(), "{why}");
        for server in 0..3 {
            let lines: Vec<_> = said.iter().filter(|(at, _)| *at == server).collect();
            assert!(lines.len() <= 1, "{lines:?}");
            assert!(
                lines.iter().all(|(_, line)| line.contains(name) && line.contains("127.0.0.1:")),
                "{lines:?}"
            );
        }
    }
    // A server with an unknown key runs, but its peers reject it and log its address.
    let strange = Known { servers: [vec!["0"], vec!["1"], vec!["new-1"]], ..cluster.known() };
    cluster.restart(2, "new-1", &strange);
    let address = cluster.0.addresses()[2].to_string();
    wait_until("the others say who is there", || {
        let said = cluster.said("uses a key that the server does not list");
        said.iter().any(|(at, line)| *at < 2 && line.contains(&address))
    });
    let client = connect(&cluster.destination("0.toml", "ann"));
    put(&client, 1);
}
