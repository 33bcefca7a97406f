//! Servers that were recovered one at a time never wait for each other, whatever names their lost disks.

use std::fs;

use leasehold::kv::Change;
use leasehold::spec::ServerId;
use leasehold_engine::wire::members::InitialEpoch;

use crate::support::{Cluster, Run, assert_there, leasehold, put, wait_until};

/// Gives a server an empty disk, and starts it.
fn replace_disk(cluster: &mut Cluster, server: u8) {
    cluster.kill(server);
    fs::remove_dir_all(cluster.data(server)).unwrap();
    assert!(leasehold(["recover", "--config"]).arg(cluster.config_path(server)).run().is_success());
    cluster.launch(server);
}

fn await_named(cluster: &Cluster, server: u8) {
    cluster.await_status(server, |it| {
        it.membership.incarnations.get(&ServerId(server)) == Some(&it.incarnation)
    });
    await_well(cluster);
}

fn await_well(cluster: &Cluster) {
    wait_until("all is well", || cluster.run("status").stdout.starts_with("all well"));
}

#[needs::long]
#[test]
fn a_group_that_is_founded_with_the_names_of_two_lost_disks_gets_a_leader() {
    let mut cluster = Cluster::start();
    let client = cluster.client();
    put(&client, 0);
    let initial_epoch = InitialEpoch::like(&client.members().wait().unwrap()).encode();
    for server in [1, 2] {
        replace_disk(&mut cluster, server);
        await_named(&cluster, server);
    }
    client.propose(Change::Found { group: 1, initial_epoch }.encode()).wait().unwrap();
    client.in_group(1).members().wait().unwrap();
    await_well(&cluster);
}

#[needs::long]
#[test]
fn two_learners_with_new_disks_found_a_group_and_join_another() {
    let mut cluster = Cluster::of(3).spares(2).groups(2).start();
    for server in [3, 4] {
        cluster.assert_says(&format!("members add {server} --learner --group 0"), 0, &[]);
    }
    for server in [3, 4] {
        replace_disk(&mut cluster, server);
        await_named(&cluster, server);
    }
    for line in ["groups add --at 2,3,4", "members add 3 --group 1", "members add 4 --group 1"] {
        cluster.assert_says(line, 0, &[]);
        await_well(&cluster);
    }
}

#[needs::long]
#[test]
fn two_of_five_servers_that_lose_their_disks_at_once_both_vote_again() {
    let mut cluster = Cluster::of(5).start();
    let client = cluster.client();
    put(&client, 0);
    cluster.await_equal();
    cluster.kill(4);
    [3, 4].into_iter().for_each(|server| replace_disk(&mut cluster, server));
    [3, 4].into_iter().for_each(|server| await_named(&cluster, server));
    [0, 1].into_iter().for_each(|server| cluster.kill(server));
    put(&client, 1);
    assert_there(&client, 0);
}
