//! The limits on what a command reads and quotes, and on a server's memory.

use std::fs;

use crate::support::{Cluster, Run, leasehold};

#[test]
fn an_oversized_file_or_line_is_refused_with_a_short_message() {
    let cluster = Cluster::of(1).start();
    let (path, long) = (cluster.directory().join("input"), "v".repeat(100_000));
    for (is_import, text, cause) in [
        (true, long.repeat(90), "limit of 8 MiB"),
        (true, format!("\"{long}\""), "not a JSON object"),
        (true, format!(r#"{{"key":"k","value":"v","{long}":1}}"#), "is unknown"),
        (true, format!(r#"{{"backup":"{long}"}}"#), "first line is damaged"),
        (true, r#"{"key":"k","value":[0,0"#.into(), "expected a string"),
        (false, long.repeat(11), "limit of 1 MiB"),
        (false, long.clone(), "line 1"),
        (false, format!("{long} = 1"), "unknown field"),
        (false, format!("server = '''{}'''", "v\n".repeat(9_000)), "expected u8"),
        (false, format!("servers = ['{long}:1']"), "line 1"),
        (false, format!("servers = ['127.0.0.1:1']\nkey = '{long}'"), "limit for a path"),
    ] {
        fs::write(&path, text).unwrap();
        let ran = if is_import {
            cluster.run("kv import input")
        } else {
            leasehold(["config", "check"]).arg(&path).run()
        };
        assert!(ran.said().len() < 600, "{cause}: {} bytes", ran.said().len());
        ran.assert_says(2, &[cause]);
    }
    leasehold(["config", "check", "/dev/zero"]).run().assert_says(2, &["limit of 1 MiB"]);
    cluster.assert_says("kv import /dev/zero", 2, &["limit of 8 MiB"]);
    // The longest line that an export has.
    fs::write(&path, format!(r#"{{"key":"k","value":"{}"}}"#, r"\u0001".repeat(1_040_000))).unwrap();
    cluster.assert_says("kv import input", 0, &["1 pairs"]);
}

#[test]
fn config_check_warns_of_a_log_that_the_memory_cannot_hold() {
    let cluster = Cluster::of(1).settings("snapshot_bytes = 1_000_000_000_000_000").configure();
    leasehold(["config", "check"])
        .arg(cluster.config_path(0))
        .run()
        .assert_says(0, &["MiB of memory", "`snapshot_bytes`"]);
}

#[cfg(target_os = "linux")]
#[needs::long]
#[test]
fn a_start_takes_no_more_memory_than_the_manual_allows() {
    let mut cluster = Cluster::of(1).settings("snapshot_bytes = 8_388_608").start();
    let client = cluster.client();
    (0..600).for_each(|_| client.store().put("key", vec![7; 100_000]).wait().unwrap());
    cluster.kill(0);
    cluster.launch(0);
    cluster.leader();
    let status = fs::read_to_string(format!("/proc/{}/status", cluster.process(0).unwrap().id())).unwrap();
    let peak_kib: u64 =
        status.split_once("VmHWM:").unwrap().1.split_whitespace().next().unwrap().parse().unwrap();
    assert!(peak_kib >> 10 < 64 + 4 * 8, "{peak_kib} KiB");
}
