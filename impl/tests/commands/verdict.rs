//! What `all well` promises.

use crate::support::{Cluster, Run, connect, joined, leasehold, put, wait_until};

const BEHIND: &str = "1 of 3 servers catching up";

#[test]
fn all_is_not_well_until_every_voter_has_caught_up() {
    // With other settings a server answers and sends heartbeats, but is sent no slot.
    let settings = |server| if server == 2 { "sessions = 99\n".into() } else { String::new() };
    let mut cluster = Cluster::of(3).settings_by(settings).start();
    let servers = joined(cluster.addresses());
    let says = |verdict: &str| {
        let output = leasehold(["status", "--servers", &servers]).run();
        output.stdout.starts_with(&format!("{verdict}\n"))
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

#[needs::long]
#[test]
fn status_names_a_voter_that_has_missed_a_new_member() {
    let mut cluster = Cluster::of(3).spares(1).keys().start();
    put(&cluster.client(), 0);
    cluster.kill(0);
    cluster.assert_says("members replace 2 3", 0, &[]);
    (1..3).for_each(|server| cluster.kill(server));
    cluster.launch(0);
    let status = || cluster.run("status --timeout-ms 500").stdout;
    wait_until("the cause is named", || {
        status().contains("server 0 has missed that server 3 became a member")
    });
}

#[test]
fn one_server_is_no_evidence_that_the_cluster_works() {
    let mut cluster = Cluster::start();
    put(&cluster.client(), 0);
    (1..3).for_each(|server| cluster.kill(server));
    let status = leasehold(["status", "--servers", &cluster.address(0).to_string()]).run();
    status.assert_says(14, &["only 1 of 3 servers asked"]);
}
