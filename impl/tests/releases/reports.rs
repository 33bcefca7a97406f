//! The keys and exit codes of everything that the command prints as JSON.

use std::ffi::OsStr;
use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::ffi::OsStrExt;
use std::process::{Command, Stdio};

use leasehold::config::NodeConfig;
use leasehold::kv::{Action, Change, Condition, Guard, Lifetime, Step};
use leasehold::testbed::free_addresses;
use serde_json::{Value, json};

use super::facts::Facts;
use super::installation::{Installation, json_lines, report};
use super::recorded;
use crate::support::{Running, connect, stdout_of, wait_for, wait_until};

/// Repeats a command until it succeeds with a whole report: on a busy machine a leader or a measurement may be missing for a moment.
fn await_report(command: &mut Command, is_whole: fn(&Value) -> bool) -> Value {
    wait_for(&format!("{command:?} succeeds"), || {
        let output = command.output().unwrap();
        serde_json::from_slice(&output.stdout).ok().filter(|it| output.status.success() && is_whole(it))
    })
}

#[test]
fn the_reports_of_kv_keep_their_keys() {
    let (here, mut facts) = (Installation::empty(), Facts::default());
    let _server = here.start_alone("");
    let mut revision = Value::Null;
    for (line, code) in [
        ("put k v --ttl 100000", 0),
        ("get k", 0),
        ("get k --stale", 0),
        ("get absent", 1),
        ("put k v --if-absent", 1),
        ("put k w --if-revision 1000", 0),
        ("cas k w x", 0),
        ("add n 2", 0),
        ("delete n", 0),
    ] {
        // The record's 1000 stands for a revision that is met. One that the store has not reached is refused.
        let run = line.replace("--if-revision 1000", &format!("--if-revision {revision}"));
        let report = report(&mut here.client(&format!("kv --json {run}")), code);
        facts.note_json(&format!("kv {line}"), &report);
        revision = report["revision"].clone();
    }
    let bytes = OsStr::from_bytes(b"\xff");
    stdout_of(here.client("kv put").args([bytes, bytes]));
    facts.note_json("kv get BYTES", &report(here.client("kv get --json").arg(bytes), 0));

    // What only programs can write shows in `watch`, too.
    let config = NodeConfig::load(&here.path("0.toml")).unwrap();
    let store = connect(&config.destination(None).unwrap()).store();
    let expiring = Action::Put { value: "v".into(), lifetime: Lifetime::Millis(100_000_000) };
    let steps = vec![
        Step::new("e", expiring),
        Step::new("e", Action::Live(Lifetime::MillisMore(1))),
        Step::new("e", Action::Append("w".into())).only_if(Condition::Exists),
    ];
    let guards = vec![Guard { key: "k".into(), condition: Condition::Exists }];
    store.change(Change::Transaction { guards, steps }).wait().unwrap();
    for line in ["list --json", "export", "watch --from 1 --count 10"] {
        // The record's tenth line was the put that failed, which is no change.
        let printed = stdout_of(&mut here.client(&format!("kv {}", line.replace("--count 10", "--count 9"))));
        json_lines(&printed).iter().for_each(|object| facts.note_json(&format!("kv {line}"), object));
    }
    stdout_of(&mut here.client("kv export --to backup"));
    let backup = json_lines(&recorded::read(&here.path("backup")));
    backup.iter().for_each(|object| facts.note_json("kv export --to", object));
    for line in ["quota --json --set 100000000", "quota --json"] {
        facts
            .note_json(line, &await_report(&mut here.client(line), |quota| quota["quota_bytes"].is_number()));
    }
    let line = "watch --from 1 --count 1000 --moments 10";
    let watch = here.client(&format!("kv {line}")).stdout(Stdio::piped()).stderr(Stdio::null()).spawn();
    let mut watch = Running(watch.unwrap());
    let printed = BufReader::new(watch.0.stdout.take().unwrap()).lines();
    let mut objects = printed.map(|line| serde_json::from_str::<Value>(&line.unwrap()).unwrap());
    facts.note_json("kv watch --moments", &objects.find(|object| object.get("moment").is_some()).unwrap());
    facts.assert_kept("kv.txt");
}

#[test]
fn the_reports_about_a_cluster_keep_their_keys() {
    let (here, mut facts) = (Installation::empty(), Facts::default());
    let shared = format!("servers = {}\ninsecure = true\ngroups = 2\n", json!(free_addresses(3).unwrap()));
    here.write("client.toml", &shared);
    let _servers = [0, 1, 2].map(|server| {
        here.write(&format!("{server}.toml"), &format!("server = {server}\ndata = \"{server}\"\n{shared}"));
        facts
            .note_json("init", &report(&mut here.command(&format!("init --json --config {server}.toml")), 0));
        here.start(server)
    });
    let mut retry = |line: &str, is_whole: fn(&Value) -> bool| {
        facts.note_json(line, &await_report(&mut here.client(line), is_whole));
    };
    retry("status --json", |status| status["verdict"]["health"] == "well");
    retry("transfer --json --to 1", |_| true);
    retry("transfer --json --to 2 --group 0", |_| true);
    retry("members --json --dry-run remove 0", |_| true);
    retry("groups --json --dry-run add", |_| true);
    retry("groups --json --dry-run remove 1", |_| true);
    for line in ["members list", "groups list", "groups add", "groups remove 2", "groups spread"] {
        facts.note_json(line, &report(&mut here.client(&format!("{line} --json")), 0));
    }
    facts.note_json("doctor, in use", &await_report(&mut here.command("doctor --json 0"), |_| true)["open"]);
    facts.assert_kept("cluster.txt");
}

#[test]
fn the_reports_about_files_keep_their_keys() {
    let (here, mut facts) =
        (Installation::of(&recorded::directory("06474b6").join("one-group")), Facts::default());
    let mut note =
        |source: &str, line: &str, code| facts.note_json(source, &report(&mut here.command(line), code));
    note("doctor", "doctor --json 0", 0);

    let segment = here.path("0/00000001.log");
    let whole = fs::read(&segment).unwrap();
    let end = whole.iter().rposition(|&byte| byte != 0).unwrap();
    fs::write(&segment, &whole[..end - 4]).unwrap();
    note("doctor, torn", "doctor --json 0", 0);
    for (source, offset, code) in
        [("doctor, damaged record", end / 2, 20), ("doctor, damaged header", 20, 22)]
    {
        let mut damaged = whole.clone();
        damaged[offset] ^= 1;
        fs::write(&segment, damaged).unwrap();
        note(source, "doctor --json 0", code);
    }

    let servers = "servers = [\"127.0.0.1:1\", \"127.0.0.1:2\", \"127.0.0.1:3\"]";
    here.write("0.toml", &format!("server = 0\ndata = \"0\"\n{servers}\ninsecure = true\nlease_ms = 50\n"));
    note("config check", "config check --json 0.toml", 0);
    note("recover", "recover --json --force --config 0.toml", 0);
    facts.assert_kept("files.txt");
}

#[test]
fn a_servers_log_and_the_verdict_on_its_trace_keep_their_keys() {
    let (here, mut facts) =
        (Installation::of(&recorded::directory("06474b6").join("trace")), Facts::default());
    facts.note_json("verify", &report(&mut here.command("verify --json ."), 0));

    let mut server = here.start_alone("trace = \".\"\npage = \"127.0.0.1:0\"\nredis = \"127.0.0.1:0\"\n");
    stdout_of(&mut here.client("kv put k v"));
    wait_until("its lease is logged", || recorded::read(&here.path("0.jsonl")).contains("\"lease_gained\""));
    assert!(server.0.wait().unwrap().success(), "closing its standard input stops it");
    let log = json_lines(&recorded::read(&here.path("0.jsonl")));
    for what in ["started", "insecure", "page", "redis", "serving", "lease_gained"] {
        facts.note_json(&format!("log, {what}"), log.iter().find(|line| line["what"] == what).expect(what));
    }
    // This server has chosen other values than the recorded ones, whose cluster has the same id.
    facts.note_json("verify, violated", &report(&mut here.command("verify --json ."), 10));
    facts.assert_kept("traces.txt");
}

#[test]
fn the_report_of_bench_keeps_its_keys() {
    let (here, mut facts) = (Installation::empty(), Facts::default());
    let line = "bench --json --servers 1 --clients 2 --rate 100 --read-share 0.5 --seconds 0.5 --warm-up 0";
    let is_whole = |report: &Value| report["per_server"][0]["resident_bytes"].is_array();
    facts.note_json("bench", &await_report(&mut here.command(line), is_whole));
    facts.assert_kept("bench.txt");
}

fn assert_keys_kept(line: &str, file: &str) {
    let mut facts = Facts::default();
    facts.note_json(line, &report(Installation::empty().command(line).args(["--once", "--json"]), 0));
    facts.assert_kept(file);
}

#[needs::long]
#[test]
fn the_report_of_demo_keeps_its_keys() {
    assert_keys_kept("demo", "demo.txt");
}

#[needs::long]
#[test]
fn the_report_of_a_demo_of_groups_keeps_its_keys() {
    assert_keys_kept("demo --groups 2", "demo-groups.txt");
}
