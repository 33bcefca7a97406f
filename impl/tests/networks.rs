//! Servers on machines with several addresses. All of 127.0.0.0/8 is local, and the route to any of it picks the source 127.0.0.1.
//! `ci/networks.sh` has the cases that need links between machines.

use std::fs;
use std::net::{IpAddr, SocketAddr, UdpSocket};

use leasehold::client::poll_status;
use leasehold::config::NodeConfig;
use leasehold::data;
use leasehold::kv::Store;
use leasehold::names::Resolver;
use leasehold::node::Node;
use leasehold::testbed::{FreshKeys, free_addresses};

use crate::support::{TIMEOUT, assert_there, connect, put};

/// Where an asker finds a server, by their ids. The client asks as number 3.
type Hosts = fn(u8, u8) -> [u8; 4];

/// Two servers, so that nothing is written unless both hear each other. They are bound to `all`, and listed by name or by address.
fn assert_cluster_works(all: &str, is_named: bool, hosts: Hosts) {
    let directory = tempfile::tempdir().unwrap();
    let keys = FreshKeys::write(directory.path(), 2, "ann").unwrap();
    let ports: Vec<_> = free_addresses(2).unwrap().iter().map(SocketAddr::port).collect();
    let config = |server: u8, asker: u8| {
        let host = |id| if is_named { format!("s{id}") } else { IpAddr::from(hosts(asker, id)).to_string() };
        let servers: Vec<_> = (0..).zip(&ports).map(|(id, port)| format!("{}:{port}", host(id))).collect();
        let port = ports[usize::from(server)];
        let head =
            format!("server = {server}\ndata = '{server}'\nservers = {servers:?}\nlisten = '{all}:{port}'\n");
        let path = directory.path().join("server.toml");
        fs::write(&path, head + &keys.settings(server)).unwrap();
        let resolver = Resolver::new(move |host, port| {
            Ok(vec![(hosts(asker, host[1..].parse().unwrap()), port).into()])
        });
        NodeConfig { resolver, ..NodeConfig::load(&path).unwrap() }
    };
    let _nodes = [0, 1].map(|server| {
        let config = config(server, server);
        data::init(&config).unwrap();
        Node::start(&config, Store::default()).unwrap()
    });
    let destination = config(0, 3).destination(Some(&keys.client())).unwrap();
    let heard = poll_status(&destination, TIMEOUT).unwrap();
    assert_eq!(heard.iter().filter(|(_, status)| status.is_some()).count(), 2, "{heard:?}");
    let client = connect(&destination);
    put(&client, 1);
    assert_there(&client, 1);
}

#[test]
fn servers_may_be_listed_by_an_address_that_the_route_would_not_send_from() {
    for is_named in [true, false] {
        assert_cluster_works("0.0.0.0", is_named, |_, server| [127, 0, 2, server + 1]);
    }
}

#[test]
fn a_name_may_mean_another_address_on_the_servers_own_machine() {
    // The others know each server by the route's address.
    assert_cluster_works(
        "0.0.0.0",
        true,
        |asker, server| if asker == server { [127, 0, 1, 1] } else { [127, 0, 0, 1] },
    );
    // As in Debian's /etc/hosts, for a client on that machine.
    assert_cluster_works(
        "0.0.0.0",
        true,
        |asker, _| if asker == 3 { [127, 0, 1, 1] } else { [127, 0, 0, 1] },
    );
}

#[test]
fn a_socket_of_both_families_serves_ipv4_peers_and_clients() {
    if UdpSocket::bind("[::1]:0").is_err() {
        return; // a machine without IPv6
    }
    for is_named in [true, false] {
        assert_cluster_works("[::]", is_named, |_, server| [127, 0, 2, server + 1]);
    }
}
