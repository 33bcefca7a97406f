//! A data directory that is removed under a running server.

use std::fs;

use crate::support::{Cluster, assert_there, put, wait_until};
use leasehold::status::Status;

#[test]
fn servers_say_that_their_directories_are_gone_and_can_still_be_exported() {
    let cluster = Cluster::of(3).in_process().start();
    put(&cluster.client(), 0);
    for server in 0..3 {
        // The removal fails if the server creates a file meanwhile.
        wait_until("the directory is removed", || fs::remove_dir_all(cluster.data(server)).is_ok());
        let advises = |alarm: &String| alarm.contains("was removed") && alarm.contains("kv export");
        wait_until("the server advises an export", || cluster.alarms(server).iter().any(advises));
    }
    wait_until("the verdict says so", || {
        cluster.run("status").said().contains("3 of 3 servers without a data directory")
    });
    assert!(cluster.run("status").said().contains("server 2: its data directory is gone"));
    cluster.assert_says("kv export", 0, &["\"key\""]);
}

#[test]
fn a_directory_that_is_moved_back_has_everything_and_the_one_in_its_place_is_left_alone() {
    let mut cluster = Cluster::of(1).settings("snapshot_slots = 5\n").in_process().start();
    let (client, data) = (cluster.client(), cluster.data(0));
    let moved = data.with_extension("moved");
    fs::rename(&data, &moved).unwrap();
    fs::create_dir(&data).unwrap();
    cluster.await_status(0, Status::is_directory_gone);
    (0..20).for_each(|index| put(&client, index));
    fs::remove_dir(&data).expect("nothing was written there");
    fs::rename(&moved, &data).unwrap();
    cluster.await_status(0, |status| !status.is_directory_gone());
    cluster.stop(0);
    cluster.launch(0);
    (0..20).for_each(|index| assert_there(&client, index));
}
