//! Servers and clients that address each other by host name.

use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::support::{Cluster, connect, edit_config, wait_until};
use leasehold::kv::Query;
use leasehold::testbed::free_addresses;
use leasehold_engine::wire::names::Resolver;

const HOSTS: [&str; 3] = ["server-0.test", "server-1.test", "server-2.test"];
const PORT: u16 = 7000;

/// What each of the hosts resolves to.
type Known = Arc<Mutex<[Option<SocketAddr>; 3]>>;

fn resolver(known: Known) -> Resolver {
    Resolver::new(move |host, port| {
        let server = HOSTS.iter().position(|&name| (name, PORT) == (host, port));
        let found = known.lock().unwrap()[server.expect("it is a server's name")];
        found.map(|address| vec![address]).ok_or_else(|| io::Error::other("no such host"))
    })
}

#[test]
fn servers_that_cannot_be_looked_up_yet_are_found_later_and_again_where_they_move_to() {
    let (known, addresses) = (Known::default(), free_addresses(4).unwrap());
    let names = HOSTS.map(|host| format!("{host}:{PORT}")).into();
    let builder = Cluster::of(3).at(addresses[..3].into()).named(names, resolver(Arc::clone(&known)));
    let mut cluster = builder.keys().in_process().prepare();
    // A server's name resolves only once it runs.
    let launch = |cluster: &mut Cluster, server: u8, listen: SocketAddr| {
        edit_config(&cluster.config_path(server), |file| file["listen"] = listen.to_string().into());
        cluster.launch(server);
        known.lock().unwrap()[usize::from(server)] = Some(listen);
    };
    launch(&mut cluster, 0, addresses[0]);
    wait_until("somebody says which name is not known", || {
        cluster
            .alarms(0)
            .iter()
            .any(|alarm| alarm.contains("server-1.test:7000") && alarm.contains("no such host"))
    });
    launch(&mut cluster, 1, addresses[1]);
    launch(&mut cluster, 2, addresses[2]);

    let destination = cluster.config(0).destination(Some(&cluster.directory().join("client.key"))).unwrap();
    let client = connect(&destination);
    client.store().put("colour", "blue").wait().unwrap();

    cluster.stop(2);
    launch(&mut cluster, 2, addresses[3]);
    cluster.stop(0);
    // Nothing can be decided before the second server has found the third.
    client.store().put("colour", "green").wait().unwrap();
    let query = Query::Get { key: "colour".into() }.encode();
    let moved = "server-2.test:7000".parse().ok();
    let impatient = client.with_timeout(Duration::from_secs(2));
    wait_until("the client finds the server that moved", || {
        let stale = impatient.read_stale(&query, moved.clone()).wait();
        stale.is_ok_and(|stale| stale.server == addresses[3])
    });
    cluster.stop(1);
    cluster.stop(2);
}
