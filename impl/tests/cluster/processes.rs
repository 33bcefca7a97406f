//! Real servers, each a process of its own, on loopback: killed, restarted, and with damaged logs.

use std::env;
use std::fs::{self, OpenOptions};
use std::net::UdpSocket;
use std::path::Path;

use crate::support::{Cluster, Ran, Run, assert_there, joined, leasehold, put, wait_for, wait_until};
use leasehold::status::ServerRole;
use leasehold_engine::support::rng::Rng;

#[needs::long]
#[test]
fn any_server_can_be_killed_at_any_time_and_catches_up_when_it_is_started_again() {
    let mut cluster = Cluster::start();
    let client = cluster.client();
    let mut rng = Rng::from_system();
    let mut acknowledged = 0;
    for round in 0..6 {
        let victim = round % 3;
        let before = rng.below(40);
        for index in 0..60 {
            if index == before {
                cluster.kill(victim);
            }
            put(&client, acknowledged);
            acknowledged += 1;
        }
        cluster.launch(victim);
        cluster.await_equal();
    }
    (0..acknowledged).for_each(|index| assert_there(&client, index));
}

#[needs::long]
#[test]
fn what_servers_write_down_verifies_also_where_they_were_killed_and_is_not_believed_where_it_was_changed() {
    let trace = |server: u8| format!("trace = \"trace-{server}\"\n");
    let mut cluster = Cluster::of(3).settings_by(trace).start();
    let client = cluster.client();
    for round in 0..3 {
        (0..40).for_each(|index| put(&client, 40 * u32::from(round) + index));
        cluster.kill(round);
        cluster.launch(round);
        cluster.await_equal();
    }
    (0..3).for_each(|server| cluster.kill(server));
    let traces = [0, 1, 2].map(|server| cluster.directory().join(format!("trace-{server}")));
    let verify = || leasehold(["verify"]).args(&traces).run();
    let said = verify();
    let text = &said.stdout;
    assert!(said.code == 0 && text.starts_with("verified: "), "{said:?}");
    assert!(
        text.contains("of 3 servers") && text.contains("in 6 starts") && text.lines().count() == 1,
        "{text}"
    );

    let first = fs::read_dir(&traces[1]).unwrap().map(|entry| entry.unwrap().path()).min().unwrap();
    let mut bytes = fs::read(&first).unwrap();
    bytes[20] ^= 1; // Corrupt the first of several frames, which a crash cannot do.
    fs::write(&first, &bytes).unwrap();
    let said = verify();
    assert!(said.code == 20 && said.stdout.contains("damaged: "), "{said:?}");
}

#[needs::long]
#[test]
fn half_a_write_at_the_end_of_a_log_is_dropped_and_said_so_and_the_server_catches_up() {
    let mut cluster = Cluster::start();
    let client = cluster.client();
    (0..50).for_each(|index| put(&client, index));
    cluster.await_equal();
    cluster.kill(0);
    let path = cluster.segment(0);
    let written = fs::read(&path).unwrap().iter().rposition(|&byte| byte != 0).unwrap(); // Zeros are written ahead.
    OpenOptions::new().write(true).open(&path).unwrap().set_len(written as u64 - 20).unwrap();

    let output = cluster.run_briefly(0);
    let said = &output.stderr;
    assert_eq!(output.code, 0, "{said}");
    assert!(said.contains(&path.display().to_string()) && said.contains("dropped"), "{said}");

    cluster.launch(0);
    cluster.await_equal();
    let client = cluster.client();
    (0..50).for_each(|index| assert_there(&client, index));
}

#[test]
fn a_log_is_begun_once() {
    let directory = tempfile::tempdir().unwrap();
    let config = directory.path().join("0.toml");
    fs::write(&config, "server = 0\ndata = \"0\"\nservers = [\"127.0.0.1:1\"]\ninsecure = true\n").unwrap();
    let init = || command(&["init", "--json", "--config", config.to_str().unwrap()]);
    let output = init();
    assert!(output.stdout.contains(r#""command":"init""#), "{output:?}");
    let segment = directory.path().join("0/00000001.log");
    let begun = fs::read(&segment).unwrap();
    let output = init();
    assert_eq!(output.code, 1);
    assert!(output.stderr.contains("holds a log already"), "{output:?}");
    assert_eq!(fs::read(&segment).unwrap(), begun);
}

#[test]
fn a_server_that_is_stopped_tells_the_others() {
    let mut cluster = Cluster::start();
    // Peers report a server as gone only if they have heard from it before.
    let await_told = |cluster: &Cluster, what: &str| {
        for other in [1, 2] {
            wait_until(what, || cluster.said(other).contains(what));
        }
    };
    await_told(&cluster, "server 0 is heard");
    cluster.stop(0);
    await_told(&cluster, "server 0 was stopped");
}

/// A data directory written with log format 2 and snapshot format 1. Keep it unchanged: a new format gets its own directory
/// beside it.
const OLD_DATA: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/data-2");

#[test]
fn a_data_directory_of_old_is_started_from() {
    let mut alone = Cluster::of(1).production_lease().settings("snapshot_slots = 20").configure();
    let (data, address) = (alone.data(0), alone.address(0).to_string());
    let kv = |arguments: &[&str]| {
        let output = command(&[&["kv", "--timeout-ms", "60000", "--servers", &address], arguments].concat());
        assert!(output.is_success(), "{output:?}");
        output.stdout
    };
    let old = Path::new(OLD_DATA);
    if env::var_os("UPDATE_GOLDEN").is_some() && !old.exists() {
        alone.init(0);
        alone.launch(0);
        (10..60).for_each(|key| _ = kv(&["put", &format!("key {key}"), &format!("value {key}")]));
        alone.stop(0);
        fs::create_dir(old).unwrap();
        fs::remove_file(data.join("lock")).unwrap();
        for file in fs::read_dir(&data).unwrap().map(|file| file.unwrap().path()) {
            let bytes = fs::read(&file).unwrap();
            let length = bytes.iter().rposition(|&byte| byte != 0).map_or(0, |last| last + 1);
            fs::write(old.join(file.file_name().unwrap()), &bytes[..length]).unwrap();
        }
        fs::remove_dir_all(&data).unwrap();
    }
    fs::create_dir(&data).unwrap();
    for file in fs::read_dir(old).unwrap().map(|file| file.unwrap().path()) {
        fs::copy(&file, data.join(file.file_name().unwrap())).unwrap();
    }
    alone.launch(0);
    let pair = |key| format!("{{\"key\":\"key {key}\",\"value\":\"value {key}\"}}\n");
    assert_eq!(kv(&["export"]), (10..60).map(pair).collect::<String>());
    alone.stop(0);
}

fn command(arguments: &[&str]) -> Ran {
    leasehold(arguments).run()
}

#[needs::long]
#[test]
fn the_key_value_commands_print_values_on_stdout_and_the_rest_on_stderr() {
    let cluster = Cluster::start();
    let servers = joined(cluster.addresses());
    let kv = |arguments: &[&str]| {
        let output = command(&[&["kv", "--timeout-ms", "60000", "--servers", &servers], arguments].concat());
        let text = |text: String| text.trim_end().to_owned();
        (output.code, text(output.stdout), text(output.stderr))
    };
    let says = |code, out: &str, error: &str| (code, out.to_owned(), error.to_owned());
    assert_eq!(kv(&["get", "k"]), says(1, "", "not found"));
    assert_eq!(kv(&["put", "k", "1"]), says(0, "", "created"));
    assert_eq!(kv(&["put", "k", "2"]), says(0, "", "replaced"));
    let other = "nothing was changed: the key has a different value";
    assert_eq!(kv(&["cas", "k", "1", "3"]), says(1, "2", other));
    assert_eq!(kv(&["put", "--if-absent", "k", "3"]), says(1, "2", other));
    assert_eq!(kv(&["delete", "--if-equal", "1", "k"]), says(1, "2", other));
    assert_eq!(kv(&["cas", "k", "2", "3"]), says(0, "", "swapped"));
    assert_eq!(kv(&["get", "k"]), says(0, "3", ""));
    assert_eq!(kv(&["delete", "--if-equal", "3", "k"]), says(0, "", "deleted"));
    assert_eq!(kv(&["put", "--if-absent", "k", "4"]), says(0, "", "created"));
    assert_eq!(kv(&["delete", "k"]), says(0, "", "deleted"));
    assert_eq!(kv(&["cas", "k", "1", "3"]), says(1, "", "not found\nnothing was changed"));
    let json = r#"{"command":"kv","outcome":"not found","schema":1,"value":null}"#;
    assert_eq!(kv(&["--json", "get", "k"]), says(1, json, ""));

    assert_eq!(kv(&["add", "n"]), says(0, "1", ""));
    assert_eq!(kv(&["add", "n", "-5"]), says(0, "-4", ""));
    let revision = || {
        let (_, json, _) = kv(&["--json", "get", "n"]);
        serde_json::from_str::<serde_json::Value>(&json).unwrap()["revision"].to_string()
    };
    let old = revision();
    assert_eq!(kv(&["put", "--if-revision", &old, "n", "x"]), says(0, "", "replaced"));
    let changed = "nothing was changed: the key has changed since";
    assert_eq!(kv(&["put", "--if-revision", &old, "n", "y"]), says(1, "x", changed));
    let no_number = "nothing was changed: the key holds no number, or one that is too large to add to";
    assert_eq!(kv(&["add", "n"]), says(1, "x", no_number));
}

#[test]
fn a_lock_with_a_lifetime_is_kept_by_its_holder_and_falls_to_another_when_that_is_over() {
    let cluster = Cluster::start();
    let config = cluster.config_path(0);
    let kv = |arguments: &[&str]| {
        let start = ["kv", "--timeout-ms", "60000", "--config", config.to_str().unwrap()];
        let output = command(&[&start, arguments].concat());
        (output.code, output.stdout)
    };
    assert_eq!(kv(&["put", "--if-absent", "--ttl", "600", "lock", "ann"]).0, 0);
    assert_eq!(kv(&["put", "--if-absent", "--ttl", "600", "lock", "bob"]), (1, "ann\n".into()));
    assert_eq!(kv(&["put", "--if-equal", "ann", "--ttl", "0.5", "lock", "ann"]).0, 0);
    wait_until("the lock expires", || kv(&["put", "--if-absent", "--ttl", "600", "lock", "bob"]).0 == 0);
    let (_, exported) = kv(&["export"]);
    assert!(exported.contains("\"value\":\"bob\"") && exported.contains("\"ttl_ms\":"), "{exported}");
    // A watcher sees the attempts that succeeded, and the lock's expiry before the last one.
    let (_, watched) = kv(&["watch", "--from", "1", "--count", "4"]);
    let changes: Vec<_> = watched.lines().map(|line| line.split('"').nth(3).unwrap()).collect();
    assert_eq!(changes, ["put", "put", "expire", "put"], "{watched}");
}

#[test]
fn without_a_quorum_the_status_says_that_writes_wait_and_shows_no_leader() {
    let mut cluster = Cluster::start();
    put(&cluster.client(), 0);
    let config = cluster.config_path(0);
    let status = |more: &[&str]| {
        let arguments = [&["status", "--timeout-ms", "1000", "--config", config.to_str().unwrap()], more];
        let output = command(&arguments.concat());
        (output.code, output.stdout)
    };
    // Polls until the first line is `verdict`: a response may be late, or an election in progress.
    let await_verdict = |code: i32, verdict: &str| {
        let is_said = |(_, text): &(_, String)| text.starts_with(&format!("{verdict}\n"));
        let (ended, text) = wait_for(verdict, || Some(status(&[])).filter(is_said));
        assert_eq!(ended, code, "{text}");
        text
    };
    let text = await_verdict(0, "all well");
    assert_eq!(text.matches("leading").count(), 1, "{text}");
    let leader = cluster.leader();
    let others = [(leader + 1) % 3, (leader + 2) % 3];
    cluster.kill(others[0]);
    let text = await_verdict(0, "1 of 3 servers down");
    assert!(text.lines().any(|line| line.starts_with(&format!(" {} ", others[0]))), "{text}");
    cluster.kill(others[1]);
    await_verdict(1, "no quorum: writes wait (2 of 3 servers down)");
    // The server remains leader and serves reads until its lease expires.
    cluster.await_status(leader, |status| status.role != ServerRole::Leading);
    let text = await_verdict(1, "no quorum: writes wait (2 of 3 servers down)");
    assert!(!text.contains("leading"), "{text}");
    let (code, json) = status(&["--json"]);
    let json: serde_json::Value = serde_json::from_str(&json).unwrap();
    assert_eq!((code, &json["verdict"]["health"]), (1, &"waiting".into()), "{json}");
    cluster.kill(leader);
    assert!(await_verdict(1, "no server answers").contains("unreachable"));
}

#[test]
fn a_client_that_nobody_answers_says_so_and_that_nothing_was_changed() {
    let nobody = UdpSocket::bind("127.0.0.1:0").unwrap();
    let address = nobody.local_addr().unwrap().to_string();
    let output = command(&["kv", "--timeout-ms", "300", "--servers", &address, "put", "k", "v"]);
    assert_eq!(output.code, 24);
    let said = &output.stderr;
    assert!(said.contains("no answer within 300 ms; nothing was changed"), "{said}");
    let output = command(&["status", "--timeout-ms", "300", "--servers", &address]);
    assert!(output.stdout.contains("unreachable"));
}
