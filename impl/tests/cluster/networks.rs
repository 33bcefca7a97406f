//! Servers on machines with several addresses. All of 127.0.0.0/8 is local, and the route to any of it picks the source 127.0.0.1.
//! `ci/cluster/networks.sh` has the cases that need links between machines.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::time::Duration;
use std::{fs, thread};

use leasehold::client::poll_status;
use leasehold::config::NodeConfig;
use leasehold::data;
use leasehold::kv::Store;
use leasehold::node::Node;
use leasehold::testbed::free_addresses;
use leasehold_engine::telemetry::sample;
use leasehold_engine::wire::client_message::{Answer, Request, Response};
use leasehold_engine::wire::names::Resolver;
use leasehold_engine::wire::status::Status;
use leasehold_node::config::DEFAULT_CLUSTER;
use leasehold_testbed::testbed::FreshKeys;
use leasehold_transport::{Origin, Received, Sender, Socket, decode};
use spec::{Membership, ServerId};

use crate::support::{Run, TIMEOUT, assert_there, connect, leasehold, put};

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

#[test]
fn commands_name_a_send_error() {
    // No kernel sends to port 0.
    let get = leasehold(["kv", "--timeout-ms", "300", "--servers", "127.0.0.1:0", "get", "k"]).run();
    let status = leasehold(["status", "--timeout-ms", "300", "--servers", "127.0.0.1:0"]).run();
    for said in [get.stderr, status.stdout] {
        assert!(said.contains("could not send to 127.0.0.1:0"), "{said}");
    }
    assert_eq!((get.code, status.code), (24, 1));
}

#[test]
fn status_polls_many_groups_over_one_socket() {
    let origin = Origin { cluster: DEFAULT_CLUSTER, sender: Sender::Server(0), generation: 1 };
    let mut server = Socket::bind(([127, 0, 0, 1], 0).into(), origin, 1_200, None).unwrap();
    let address = server.address().unwrap().to_string();
    let asking =
        thread::spawn(move || leasehold(["status", "--timeout-ms", "60000", "--servers", &address]).run());
    let status = Status {
        server: 0,
        groups: 64,
        applied: sample::status().committed,
        membership: Membership::of([ServerId(0)].into_iter().collect()),
        ..sample::status()
    };
    let (mut received, mut sockets, mut groups) = (Received::default(), BTreeSet::new(), BTreeSet::new());
    while !asking.is_finished() {
        server.wait(Some(Duration::from_millis(10))).unwrap();
        while server.receive(&mut received).unwrap() {
            for (group, body) in received.messages() {
                let Request { number, .. } = decode(body).unwrap();
                server.send(
                    received.from,
                    group,
                    &Response { number, answer: Answer::Status(Box::new(status.clone())) },
                );
                groups.insert(group);
                sockets.extend((group > 0).then_some(received.from));
            }
        }
        server.flush();
    }
    assert_eq!((groups.len(), sockets.len()), (64, 1), "{}", asking.join().unwrap().stdout);
}
