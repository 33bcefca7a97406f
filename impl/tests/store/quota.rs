//! The store's quota on real servers.

use std::assert_matches;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};

use leasehold::ErrorKind;
use leasehold::spec::shard::Move;
use leasehold::testbed::free_addresses;

use crate::support::{Cluster, TIMEOUT, http, wait_for, wait_until};

#[cfg(target_os = "linux")]
use {crate::support::PROGRAM, std::process::Command};

/// Sends Redis commands that end the connection, and returns all replies.
fn exchange(address: SocketAddr, request: &str) -> String {
    let mut stream = wait_for("the port is open", || TcpStream::connect(address).ok());
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    stream.write_all(request.as_bytes()).unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    response
}

#[test]
fn beyond_the_quota_every_port_refuses_growth_by_name_and_serves_reads_and_deletions() {
    let ports = free_addresses(2).unwrap();
    let (redis, page) = (ports[0], ports[1]);
    let settings = format!("redis = \"{redis}\"\npage = \"{page}\"\npage_store = \"read-write\"\n");
    let cluster =
        Cluster::of(3).settings_by(|id| if id == 0 { settings.clone() } else { String::new() }).start();
    let store = cluster.client().store();
    assert!(cluster.run("quota --set 1kB").is_success());
    store.put("a", "v".repeat(900)).wait().unwrap();

    assert_matches!(store.put("b", "v").wait(), Err(ref error) if error.kind() == ErrorKind::OverQuota);
    let refused = cluster.run("kv put b v");
    assert_eq!(refused.code, 1);
    assert!(refused.stderr.contains("quota is exceeded"), "{refused:?}");
    let (status, response) = http::request(page, "PUT /kv/b", "v");
    assert!(status == 507 && response.contains("quota"), "{response}");
    let pipeline =
        exchange(redis, "STRLEN a\r\nSET b v\r\nEXISTS b\r\nMULTI\r\nSET b v\r\nSET a w\r\nEXEC\r\nQUIT\r\n");
    let replies: Vec<_> = pipeline.lines().map(|line| line.split(' ').next().unwrap()).collect();
    assert_eq!(replies, [":900", "-OOM", ":0", "+OK", "+QUEUED", "+QUEUED", "*2", "+OK", "+OK", "+OK"]);

    store.put("a", "v".repeat(800)).wait().unwrap();
    wait_until("every server warns", || {
        (0..3).all(|id| cluster.said(id).contains("the store is nearly full"))
    });
    assert!(store.delete("a").wait().unwrap());
    let metrics =
        ["keys{group=\"0\"} 1\n", "size_bytes{group=\"0\"} 66\n", "quota_bytes{group=\"0\"} 1000\n"];
    wait_until("the metrics show it", || {
        let (_, text) = http::request(page, "GET /metrics", "");
        metrics.iter().all(|metric| text.contains(&format!("leasehold_store_{metric}")))
    });
    let report: serde_json::Value = serde_json::from_str(&cluster.run("quota --json").stdout).unwrap();
    assert_eq!((&report["quota_bytes"], &report["groups"][0]["bytes"]), (&1000.into(), &66.into()));
}

#[cfg(target_os = "linux")]
#[needs::long]
#[test]
fn under_a_memory_cap_a_client_that_never_stops_is_refused_and_no_server_dies() {
    let mut cluster = Cluster::of(3).production_lease().prepare();
    for server in 0..3 {
        let mut capped = Command::new("sh");
        capped.args(["-c", "ulimit -d 720000 && exec \"$@\"", "sh", PROGRAM]);
        cluster.launch_by(server, capped).unwrap();
    }
    let store = cluster.client().store();
    store.put("first", "v").wait().unwrap();
    let quota = wait_for("there is a quota", || store.usage().wait().unwrap()[&0].quota);
    assert_eq!(quota, 16 << 20);
    let refused = (0..200).find_map(|key| store.put(key.to_string(), vec![0; 200_000]).wait().err());
    assert_eq!(refused.map(|error| error.kind()), Some(ErrorKind::OverQuota));
    assert!(store.delete("0").wait().unwrap());
    store.put("last", "v").wait().unwrap();
    cluster.await_equal();
    assert_eq!(cluster.statuses().len(), 3);
}

#[test]
fn the_first_quota_waits_for_no_server_that_is_down_and_reaches_groups_that_are_added_later() {
    let mut cluster = Cluster::of(3).production_lease().prepare();
    (0..2).for_each(|server| cluster.launch(server));
    let store = cluster.client().store();
    store.put("k", "v").wait().unwrap();
    let default = wait_for("there is a quota", || store.usage().wait().unwrap()[&0].quota);
    assert!(default >= 16 << 20, "{default}");

    cluster.launch(2);
    assert!(store.set_quota(4_096_000).wait().unwrap());
    let group = store.add_group(None).wait().unwrap().unwrap();
    wait_until("a partition moves", || {
        store.move_partitions(vec![7], Move { from: 0, to: group }).wait().unwrap()
    });
    wait_until("the new group has its share", || store.usage().wait().unwrap()[&group].share == Some(1000));
}

#[test]
fn an_import_that_meets_the_quota_says_how_far_it_came_and_not_that_nothing_was_changed() {
    let cluster = Cluster::start();
    assert!(cluster.run("quota --set 300kB").is_success());
    let line = |key| format!("{{\"key\":\"{key:04}\",\"value\":\"{}\"}}\n", "v".repeat(1000));
    let file = cluster.directory().join("pairs");
    std::fs::write(&file, (0..600).map(line).collect::<String>()).unwrap();
    let (import, store) = (format!("kv import {}", file.display()), cluster.client().store());
    let said = cluster.run(&import).stderr;
    assert!(
        said.contains("takes 640800 bytes") && said.contains("--set 1MB`. Nothing was imported"),
        "{said}"
    );
    assert_eq!(store.usage().wait().unwrap()[&0].keys, 0, "what cannot fit is not begun");

    assert!(cluster.run("quota --set 700kB").is_success());
    store.put("other", vec![0; 400_000]).wait().unwrap();
    let refused = cluster.run(&import);
    let said = refused.stderr.to_lowercase();
    assert!(store.usage().wait().unwrap()[&0].keys > 1, "{said}");
    assert!(said.contains("quota is exceeded") && said.contains("continue with --skip"), "{said}");
    assert!(!refused.is_success() && !said.contains("nothing was"), "{said}");
}

#[test]
fn an_import_that_the_quota_refuses_changes_no_revision() {
    let cluster = Cluster::of(1).start();
    let store = cluster.client().store();
    store.put("kept", "v").wait().unwrap();
    store.put("large", "v".repeat(2000)).wait().unwrap();
    cluster.assert_says("kv export --to backup", 0, &[]);
    store.delete("large").wait().unwrap();
    cluster.assert_says("quota --set 1kB", 0, &[]);
    let before = cluster.assert_says("kv --json get kept", 0, &["revision"]).stdout;
    cluster.assert_says("kv import backup", 1, &["quota is exceeded", "Nothing was imported"]);
    assert_eq!(cluster.run("kv --json get kept").stdout, before);
}
