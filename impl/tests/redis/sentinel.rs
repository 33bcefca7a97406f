//! Sentinel's questions on real servers. `redis_clients` has the real clients.

use std::io::ErrorKind;

use leasehold::testbed::free_addresses;

use super::resp::Connection;
use super::start;
use crate::support::{Cluster, wait_until};

const ADDRESS: &str = "SENTINEL GET-MASTER-ADDR-BY-NAME leasehold";

#[test]
fn a_server_names_itself_while_it_reaches_a_majority_and_then_sends_its_clients_away() {
    let (mut cluster, servers) = start("");
    for server in &servers {
        let own = format!("*[\"{}\", \"{}\"]", server.ip(), server.port());
        wait_until("it names itself", || Connection::new(*server).ask(ADDRESS) == own);
    }
    let mut client = Connection::new(servers[0]);
    cluster.kill(1);
    cluster.kill(2);
    wait_until("it declines", || client.ask(ADDRESS).starts_with("-CLUSTERDOWN"));
    assert!(client.ask("SENTINEL MASTERS").contains("s_down"));
    assert!(client.ask("INFO").contains("role:master"), "clients wait for INFO before they use a connection");
    assert!(client.ask("SET k v").starts_with("-UNKNOWN"));
    assert!(client.receive().is_err(), "the connection is closed");
    let mut client = Connection::new(servers[0]);
    assert!(client.ask("DBSIZE").starts_with("-CLUSTERDOWN"));
    assert_eq!(client.receive().unwrap_err().kind(), ErrorKind::UnexpectedEof);
    cluster.launch(1);
    let mut client = Connection::new(servers[0]);
    wait_until("it names itself again", || client.ask(ADDRESS).starts_with('*'));
    wait_until("it takes writes again", || Connection::new(servers[0]).ask("SET k v") == "+OK");
}

#[test]
fn configured_addresses_are_the_ones_that_clients_are_told() {
    let ports = free_addresses(3).unwrap();
    let listed = r#"redis_servers = ["a.example:1", "b.example:2", "[fd00::3]:3"]"#;
    let settings = |server: u8| format!("redis = \"{}\"\n{listed}\n", ports[usize::from(server)]);
    let _cluster = Cluster::of(3).settings_by(settings).start();
    let mut client = Connection::new(ports[1]);
    wait_until("it names itself", || client.ask(ADDRESS) == r#"*["b.example", "2"]"#);
    let others = client.ask("SENTINEL SENTINELS leasehold");
    let has = |host| others.contains(&format!("\"ip\", \"{host}\""));
    assert_eq!(["a.example", "b.example", "fd00::3"].map(has), [true, false, true], "{others}");
}
