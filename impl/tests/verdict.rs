//! What `all well` promises.

use std::process::Command;

use crate::support::{Cluster, PROGRAM, connect, put, wait_until};
use leasehold::testbed::free_addresses;

const BEHIND: &str = "1 of 3 servers catching up";

#[test]
fn all_is_not_well_until_every_voter_has_caught_up() {
    // With other settings a server answers and sends heartbeats, but is sent no slot.
    let settings = |server| if server == 2 { "sessions = 99\n".into() } else { String::new() };
    let mut cluster = Cluster::start_at(free_addresses(3).unwrap(), settings);
    let servers: Vec<_> = cluster.addresses().iter().map(ToString::to_string).collect();
    let says = |verdict: &str| {
        let output =
            Command::new(PROGRAM).args(["status", "--servers", &servers.join(",")]).output().unwrap();
        output.stdout.starts_with(format!("{verdict}\n").as_bytes())
    };
    let mut destination = cluster.destination();
    destination.servers.truncate(2);
    put(&connect(&destination), 0);
    wait_until("the command says so", || says(BEHIND));
    wait_until("every server says so", || (0..3).all(|server| cluster.said(server).contains(BEHIND)));
    cluster.kill(2);
    cluster.configure_with_keys(2, "lease_ms = 300\n").unwrap();
    cluster.launch(2);
    wait_until("it has caught up", || says("all well"));
}
