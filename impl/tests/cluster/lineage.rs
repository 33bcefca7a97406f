//! Two clusters with the same id and addresses do not mix, once each has its lineage.

use std::fs;

use crate::support::{Cluster, Run, Tally, assert_there, leasehold, put, stdout_of, wait_for, wait_until};
use leasehold::status::Status;

#[needs::long]
#[test]
fn a_server_left_over_from_an_earlier_cluster_stops_and_can_be_recovered_into_the_new_one() {
    let mut old = Cluster::start();
    let client = old.client();
    (100..200).for_each(|index| put(&client, index));
    old.await_equal();
    (0..3).for_each(|server| old.kill(server));
    let mut new = Cluster::of(3).production_lease().at(old.addresses().into()).prepare();
    (0..2).for_each(|server| new.launch(server));
    let client = new.client();
    put(&client, 0);
    wait_until("both have learnt it", || {
        (0..2).all(|server| new.directory().join(format!("{server}/lineage")).exists())
    });

    old.launch(2);
    let ended = wait_for("it stops", || old.process(2).unwrap().try_wait().unwrap());
    assert_eq!(ended.code(), Some(21), "{}", old.said(2));
    assert!(old.said(2).contains("another cluster than that of servers 0, 1"), "{}", old.said(2));
    put(&client, 1);
    assert_eq!(client.store().get("k100").wait().unwrap(), None);

    fs::remove_dir_all(new.directory().join("2")).unwrap();
    stdout_of(leasehold(["recover", "--config"]).arg(new.config_path(2)));
    new.launch(2);
    new.await_status(2, Status::votes);
    new.kill(0);
    put(&client, 2);
    (0..3).for_each(|index| assert_there(&client, index));
}

#[needs::long]
#[test]
fn a_server_that_catches_up_by_a_snapshot_takes_its_leaders_lineage() {
    let mut cluster = Cluster::of(3).production_lease().settings("snapshot_slots = 16").prepare();
    (0..2).for_each(|server| cluster.launch(server));
    let client = cluster.client();
    (0..200).for_each(|index| put(&client, index));
    cluster.launch(2);
    let stored = |server: u8| fs::read(cluster.directory().join(format!("{server}/lineage"))).ok();
    assert_eq!(Some(wait_for("it has a lineage", || stored(2))), stored(0));
}

#[needs::long]
#[test]
fn refound_refuses_a_disk_of_an_earlier_cluster_and_counts_no_disk_that_replaces_a_lost_one() {
    let [old, new] = [(); 2].map(|()| {
        let mut cluster = Cluster::start();
        put(&cluster.client(), 0);
        let has_lineage = |server| cluster.directory().join(format!("{server}/lineage")).exists();
        wait_until("all have learnt it", || (0..3).all(has_lineage));
        (0..3).for_each(|server| cluster.kill(server));
        cluster
    });
    let refound = |other: &Cluster| {
        let disks = [new.directory().join("0"), other.directory().join("1")];
        leasehold(["refound"]).args(disks).run().stderr
    };
    assert!(refound(&old).contains("`lineage`"), "{}", refound(&old));
    assert!(refound(&new).contains("1 keys") && !refound(&new).contains("warning"), "{}", refound(&new));
    for (command, is_started) in [("recover", false), ("recover", true), ("init", false)] {
        fs::remove_dir_all(new.directory().join("1")).unwrap();
        stdout_of(leasehold([command, "--config"]).arg(new.config_path(1)));
        if is_started {
            new.run_briefly(1);
        }
        assert!(refound(&new).contains("warning: too few disks"), "{command}: {}", refound(&new));
    }
}

#[test]
fn a_cluster_whose_clients_never_use_the_first_group_gets_a_lineage() {
    let mut cluster = Cluster::of(1).groups(2).in_process().prepare();
    cluster.launch_machine(0, |_| Tally::default());
    cluster.client().in_group(1).propose(Vec::new()).wait().unwrap();
    wait_until("there is a lineage", || cluster.data(0).join("lineage").exists());
}

#[needs::long]
#[test]
fn a_server_with_a_vote_from_before_the_first_session_follows_its_only_peer() {
    // The write must reach the leader before that resigns.
    let mut cluster = Cluster::of(3).lease_ms(2_000).prepare();
    (0..2).for_each(|server| cluster.launch(server));
    let first = cluster.leader();
    cluster.stop(1 - first);
    assert!(!cluster.run("kv put colour blue --timeout-ms 1000").is_success());
    cluster.stop(first);
    [1 - first, 2].into_iter().for_each(|server| cluster.launch(server));
    put(&cluster.client(), 0);
    cluster.stop(2);
    cluster.launch(first);
    put(&cluster.client(), 1);
}
