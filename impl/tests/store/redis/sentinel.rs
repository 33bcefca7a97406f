//! Sentinel's questions on real servers. `redis_clients` has the real clients.

use std::io::ErrorKind;

use leasehold::testbed::free_addresses;

use super::resp::Connection;
use super::start;
use crate::support::{Cluster, wait_for, wait_until};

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

#[test]
fn sentinel_follows_a_replacement_that_its_file_does_not_list() {
    let ports = free_addresses(4).unwrap();
    let listed = ["a.example:1", "b.example:2", "c.example:3", "[fd00::4]:4"];
    let settings = |it: u8| {
        format!(
            "redis = '{}'\nredis_servers = {:?}",
            ports[usize::from(it)],
            &listed[..=usize::from(it.max(2))]
        )
    };
    let cluster = Cluster::of(3).spares(1).settings_by(settings).start();
    wait_until("server 2 is replaced", || cluster.run("members replace 2 3").is_success());
    wait_until("server 0 names the present members", || {
        let others = Connection::new(ports[0]).ask("SENTINEL SENTINELS leasehold");
        ["b.example", "c.example", "fd00::4"].map(|host| others.contains(host)) == [true, false, true]
    });
}

#[test]
fn the_sentinel_port_names_the_store_announces_a_fail_over_and_is_down_without_a_majority() {
    let [stores, sentinels] = [(); 2].map(|()| free_addresses(3).unwrap());
    let settings = |it: u8| {
        format!(
            "redis = '{}'\nredis_sentinel_port = {}",
            stores[usize::from(it)],
            sentinels[usize::from(it)].port()
        )
    };
    let mut cluster = Cluster::of(3).settings_by(settings).start();
    let connect = || {
        let mut client = Connection::new((stores[0].ip(), sentinels[0].port()).into());
        client.send(format!("{ADDRESS}\n").as_bytes());
        client.receive().ok().map(|address| (client, format!("{address:?}")))
    };
    let (mut client, address) = wait_for("the port answers", connect);
    assert!(address.contains(&stores[0].port().to_string()), "{address}");
    assert_eq!(client.ask("ROLE"), r#"*["sentinel", *["leasehold"]]"#);
    assert!(
        client.ask("INFO").contains("redis_mode:sentinel") && client.ask("GET k").contains("only a Sentinel")
    );
    let mut at_store = Connection::new(stores[0]);
    client.ask("PSUBSCRIBE *");
    at_store.ask("SUBSCRIBE +switch-master");
    cluster.kill(1);
    cluster.kill(2);
    wait_until("the port is down", || connect().is_none());
    cluster.launch(1);
    wait_for("the port answers again", connect);
    client.ask("PING"); // Each connection now notes that server 1 works. The reply may be an event.
    at_store.ask("PING");
    cluster.launch(2);
    cluster.kill(1);
    let event = format!("{} {}\"]", stores[0].ip(), stores[0].port());
    for mut subscriber in [client, at_store] {
        wait_until("the server announces itself", || {
            let message = format!("{:?}", subscriber.receive().unwrap());
            message.contains(r#""+switch-master", "leasehold "#) && message.ends_with(&event)
        });
    }
}
