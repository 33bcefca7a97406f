//! `leasehold demo`, the README's first cluster.

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::Stdio;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use crate::support::{Run, Running, leasehold, report_of, stdout_of, wait_until};

#[test]
fn a_fail_over_and_a_wiped_disk_lose_nothing() {
    let report = report_of("demo --once");
    let number = |path| report.pointer(path).and_then(Value::as_u64).expect(path);
    assert_eq!(["/schema", "/lost", "/recovery/refused_with"].map(number), [1, 0, 22], "{report}");
    assert!(number("/acknowledged") >= 200 && report["authenticated"] == true, "{report}");
    assert_ne!(number("/new_leader"), number("/old_leader"));
    for path in ["/failover_ms", "/recovery/incarnation", "/recovery/snapshots_fetched"] {
        assert!(number(path) > 0, "{report}");
    }
}

#[needs::long]
#[test]
fn money_moves_between_groups_while_keys_do() {
    let report = report_of("demo --groups 3 --once");
    assert!(
        report["schema"] == 1 && report["lost"] == 0 && report["payments"].as_u64() > Some(100),
        "{report}"
    );
}

#[needs::long]
#[test]
fn a_second_terminal_uses_the_cluster_and_no_server_outlives_the_demo() {
    let demo = leasehold(["demo"]).stdout(Stdio::null()).stderr(Stdio::piped()).spawn();
    let mut demo = Running(demo.unwrap());
    let mut said = BufReader::new(demo.0.stderr.take().unwrap())
        .lines()
        .map(Result::unwrap)
        .inspect(|line| eprintln!("{line}"));
    let config = said.find_map(|line| Some(line.strip_prefix("  export LEASEHOLD_CONFIG=")?.to_owned()));
    let config = config.expect("the demo says how to use it");
    // Copy the client's files: they are still needed after the demo has removed its directory.
    let copy = tempfile::tempdir().unwrap();
    for file in ["client.toml", "client.key", "cluster.secret"] {
        fs::copy(Path::new(&config).with_file_name(file), copy.path().join(file)).unwrap();
    }
    let command = |arguments: &str| {
        let mut command = leasehold(arguments.split(' '));
        command.env("LEASEHOLD_CONFIG", copy.path().join("client.toml"));
        command
    };
    let exit_code = |arguments| command(arguments).run().code;
    for (arguments, printed) in [
        ("kv put colour blue", ""),
        ("kv get colour", "blue"),
        ("kv cas colour blue green", ""),
        ("kv get colour", "green"),
        ("kv delete colour", ""),
    ] {
        assert_eq!(stdout_of(&mut command(arguments)).trim_end(), printed, "{arguments}");
    }
    assert_eq!(exit_code("kv get colour"), 1);
    stdout_of(command("bench --clients 2 --warm-up 0 --seconds 0.2 --config").arg(&config));
    wait_until("all three answer, and one leads", || {
        let status: Value = serde_json::from_str(&command("status --json").run().stdout).unwrap();
        let servers = || status["servers"].as_array().unwrap().iter().filter(|it| it["reachable"] == true);
        status["schema"] == 1
            && servers().count() == 3
            && servers().filter(|it| it["role"] == "leading").count() == 1
    });

    kill_process(Pid::from_child(&demo.0), Signal::TERM).unwrap();
    assert!(demo.0.wait().unwrap().success());
    assert_eq!(exit_code("status --timeout-ms 500"), 1, "a server has outlived the demo");
}
