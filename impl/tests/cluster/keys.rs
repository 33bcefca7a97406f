//! Multi-process clusters with keys: key and secret rotation under load, a read-only client, and peers with the wrong key.

use std::fs;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::thread;
use std::time::Duration;

use crate::support::{Cluster, Ran, Run, SetOnDrop, connect, leasehold, stdout_of, wait_until};
use leasehold::client::{Client, Destination, poll_status};
use leasehold::config::NodeConfig;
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

/// A cluster with a key for each server, `ann`, who may write, and `bob`, who may read. The command makes the keys.
fn start() -> Cluster {
    let cluster = Cluster::of(3).configure();
    for key in ["0", "1", "2", "new-1", "ann", "new-ann", "bob", "mallory"] {
        let public = stdout_of(leasehold(["keygen", &format!("{key}.key")]).current_dir(cluster.directory()));
        fs::write(cluster.directory().join(format!("{key}.public")), public).unwrap();
    }
    for secret in ["old.secret", "new.secret"] {
        run(&cluster, &["keygen", "--secret", secret]).assert_says(0, &[]);
    }
    for (server, key) in [(0, "0"), (1, "1"), (2, "2")] {
        configure(&cluster, server, key, &first_known());
        cluster.init(server);
    }
    cluster.launched()
}

fn first_known() -> Known {
    Known { secrets: vec!["old"], servers: [vec!["0"], vec!["1"], vec!["2"]], ann: vec!["ann"] }
}

fn run(cluster: &Cluster, arguments: &[&str]) -> Ran {
    leasehold(arguments).current_dir(cluster.directory()).run()
}

/// The named public keys, as a TOML list.
fn public(cluster: &Cluster, names: &[&str]) -> String {
    let key = |name: &&str| fs::read_to_string(cluster.directory().join(format!("{name}.public"))).unwrap();
    format!("{:?}", names.iter().map(|name| key(name).trim().to_owned()).collect::<Vec<_>>())
}

/// Writes a server's configuration with its own key file and the known keys and secrets.
fn configure(cluster: &Cluster, server: u8, key: &str, known: &Known) {
    let secrets: Vec<_> = known.secrets.iter().map(|name| format!("{name}.secret")).collect();
    let servers: Vec<_> = known.servers.iter().map(|keys| public(cluster, keys)).collect();
    let text = format!(
        "lease_ms = 300\nkey = \"{key}.key\"\n\
             secret = {secrets:?}\nserver_keys = [{}]\n\
             [[clients]]\nname = \"ann\"\nkey = {}\nrole = \"read-write\"\n\
             [[clients]]\nname = \"bob\"\nkey = {}\nrole = \"read-only\"\n",
        servers.join(", "),
        public(cluster, &known.ann),
        public(cluster, &["bob"]),
    );
    cluster.configure(server, &text).unwrap();
}

/// Stops a server as an operator does, and starts it again with another configuration.
fn restart(cluster: &mut Cluster, server: u8, key: &str, known: &Known) {
    kill_process(Pid::from_child(cluster.process(server).unwrap()), Signal::TERM).unwrap();
    cluster.stop(server);
    configure(cluster, server, key, known);
    cluster.launch(server);
}

/// The log lines of all servers that contain `words`.
fn lines_with(cluster: &Cluster, words: &str) -> Vec<(u8, String)> {
    let lines = (0..3).flat_map(|server| {
        cluster.said(server).lines().map(|line| (server, line.to_owned())).collect::<Vec<_>>()
    });
    lines.filter(|(_, line)| line.contains(words)).collect()
}

/// The destination for a client with this key, from a server's configuration.
fn destination(cluster: &Cluster, config: &str, key: &str) -> Destination {
    let config = NodeConfig::load(&cluster.directory().join(config)).unwrap();
    config.destination(Some(&cluster.directory().join(format!("{key}.key")))).unwrap()
}

/// Waits until every server responds and has reached the highest applied slot seen in earlier polls.
fn await_all(cluster: &Cluster, key: &str) {
    let mut before = None;
    wait_until("all servers are heard", || {
        let heard = poll_status(&destination(cluster, "0.toml", key), Duration::from_secs(1)).unwrap();
        let applied: Vec<u64> =
            heard.iter().filter_map(|(_, status)| Some(status.as_ref()?.applied.0)).collect();
        let leads = heard.iter().flat_map(|(_, status)| status).any(|one| one.lease_remaining_ms.is_some());
        let keep_up = before.is_some_and(|before| applied.iter().all(|&one| one >= before));
        let are_all_there = leads && applied.len() == SERVERS && keep_up;
        before = before.max(applied.into_iter().max());
        are_all_there
    });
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

#[needs::long]
#[test]
fn the_secret_a_servers_key_and_a_clients_change_under_load_without_an_update_that_fails() {
    let mut cluster = start();
    await_all(&cluster, "ann");
    let both = Known {
        secrets: vec!["old", "new"],
        servers: [vec!["0"], vec!["1", "new-1"], vec!["2"]],
        ann: vec!["ann", "new-ann"],
    };
    let turned = Known { secrets: vec!["new", "old"], ..both.clone() };
    let new =
        Known { secrets: vec!["new"], servers: [vec!["0"], vec!["new-1"], vec!["2"]], ann: vec!["new-ann"] };
    // Clients are configured from a server's file at each stage.
    let old_client = destination(&cluster, "0.toml", "ann");
    let stages = [(&both, "1", "ann"), (&turned, "new-1", "ann"), (&new, "new-1", "new-ann")];
    // One client keeps the initial configuration until the last stage begins; the other uses the one current at that point.
    let [old, newer] = [0, 1_000_000].map(Load::from);
    thread::scope(|scope| {
        let _end = [SetOnDrop(&old.is_over), SetOnDrop(&newer.is_over)];
        let client = connect(&old_client);
        let mut running = Some(scope.spawn({
            let old = &old;
            move || old.run(&client)
        }));
        old.await_more();
        for (stage, (known, key_of_1, client)) in stages.into_iter().enumerate() {
            if stage == 2 {
                // All servers know the new keys by now: start the new client, then stop the old one.
                let client = connect(&destination(&cluster, "0.toml", "new-ann"));
                let newer = &newer;
                scope.spawn(move || newer.run(&client));
                old.is_over.store(true, Ordering::Relaxed);
                running.take().unwrap().join().unwrap();
            }
            for (server, key) in [(0, "0"), (1, key_of_1), (2, "2")] {
                restart(&mut cluster, server, key, known);
                await_all(&cluster, if stage == 2 { "new-ann" } else { client });
                if stage == 2 { &newer } else { &old }.await_more();
            }
        }
    });
    let reader = connect(&destination(&cluster, "0.toml", "bob"));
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
    let mut cluster = start();
    await_all(&cluster, "ann");
    let mut destination = destination(&cluster, "0.toml", "ann");
    cluster.kill(2);
    // Put the closed port at the front, preceded by one that was never open.
    let never_open = free_addresses(1).unwrap()[0];
    destination.servers.rotate_right(1);
    destination.servers.insert(0, never_open.into());
    let client = connect(&destination);
    (0..20).for_each(|index| put(&client, index));
}

#[test]
fn the_file_of_a_client_names_no_server_and_no_data_and_its_key_is_the_clients() {
    let cluster = start();
    let kv = |more: &[&str]| run(&cluster, &[&["kv", "--timeout-ms", "60000", "--config"], more].concat());
    let text = fs::read_to_string(cluster.directory().join("0.toml")).unwrap();
    let own = text.replace("server = 0\ndata = \"0\"\n", "").replace("0.key", "ann.key");
    fs::write(cluster.directory().join("ann.toml"), own).unwrap();
    let output = kv(&["ann.toml", "put", "colour", "blue"]);
    assert!(output.is_success(), "{output:?}");
    assert_eq!(kv(&["ann.toml", "--key", "bob.key", "get", "colour"]).stdout, "blue\n");
    // A server's key is not used as a client key.
    let output = kv(&["0.toml", "get", "colour"]);
    let said = &output.stderr;
    assert!(output.code == 2 && said.contains("Name its file with --key"), "{said}");
}

#[test]
fn a_client_that_may_only_read_reads_and_is_told_that_it_may_not_write() {
    let cluster = start();
    await_all(&cluster, "ann");
    let kv = |key: &str, words: &[&str]| {
        let key = format!("{key}.key");
        let start = ["kv", "--config", "0.toml", "--key", &key, "--timeout-ms", "20000"];
        run(&cluster, &[&start[..], words].concat())
    };
    assert!(kv("ann", &["put", "colour", "blue"]).is_success());
    assert_eq!(kv("bob", &["get", "colour"]).stdout, "blue\n");
    for words in [&["put", "colour", "red"][..], &["delete", "colour"], &["cas", "colour", "blue", "red"]] {
        let output = kv("bob", words);
        let said = &output.stderr;
        assert_eq!(output.code, 1, "{said}");
        assert!(said.contains("may only read") && said.contains("nothing was changed"), "{said}");
    }
    let output = run(&cluster, &["transfer", "--config", "0.toml", "--key", "bob.key"]);
    let said = &output.stderr;
    assert!(!output.is_success() && said.contains("may only read"), "{said}");
    assert_eq!(kv("bob", &["get", "colour"]).stdout, "blue\n");
}

#[needs::long]
#[test]
fn whoever_has_a_wrong_key_or_secret_is_not_let_in_and_named_in_one_line_a_minute() {
    let mut cluster = start();
    await_all(&cluster, "ann");
    // One client has an unknown key, the other a wrong secret.
    let text = fs::read_to_string(cluster.directory().join("0.toml")).unwrap();
    fs::write(cluster.directory().join("other.toml"), text.replace("old.secret", "new.secret")).unwrap();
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
            let output = run(
                &cluster,
                &["kv", "--config", config, "--key", &key, "--timeout-ms", "1500", "put", "a", "b"],
            );
            let error = &output.stderr;
            assert!(output.code == code && error.contains(told), "{error}");
        }
        let said = lines_with(&cluster, why);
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
    let strange = Known { servers: [vec!["0"], vec!["1"], vec!["new-1"]], ..first_known() };
    restart(&mut cluster, 2, "new-1", &strange);
    let address = cluster.addresses()[2].to_string();
    wait_until("the others say who is there", || {
        let said = lines_with(&cluster, "uses a key that the server does not list");
        said.iter().any(|(at, line)| *at < 2 && line.contains(&address))
    });
    let client = connect(&destination(&cluster, "0.toml", "ann"));
    put(&client, 1);
}
