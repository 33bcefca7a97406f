//! A data directory that is removed under a running server.

use std::time::Duration;
use std::{fs, io};

use crate::support::{Cluster, Running, assert_there, put, wait_for, wait_until};

#[test]
fn no_write_is_acknowledged_on_the_vote_of_a_server_whose_log_is_gone() {
    let mut cluster = Cluster::of(3).in_process().start();
    let client = cluster.client();
    cluster.stop(2);
    put(&client, 0);
    fs::remove_file(cluster.segment(1)).unwrap();
    assert!(client.with_timeout(Duration::from_secs(1)).store().put("never", "acknowledged").wait().is_err());
    wait_until("the server stops", || cluster.node(1).is_finished());
}

#[test]
fn a_directory_that_is_moved_back_has_everything_and_the_one_in_its_place_is_left_alone() {
    let mut cluster = Cluster::of(1).settings("snapshot_slots = 5\n").prepare();
    let (client, data) = (cluster.client(), cluster.data(0));
    let moved = data.with_extension("moved");
    let mut server = Running(cluster.node_command(0).spawn().unwrap());
    (0..20).for_each(|index| put(&client, index));
    fs::rename(&data, &moved).unwrap();
    fs::create_dir(&data).unwrap();
    assert_eq!(wait_for("the server stops", || server.0.try_wait().unwrap()).code(), Some(22));
    let said = io::read_to_string(server.0.stderr.take().unwrap()).unwrap();
    assert!(said.contains("was removed or replaced") && said.contains("move it back"), "{said}");
    fs::remove_dir(&data).expect("nothing was written there");
    fs::rename(&moved, &data).unwrap();
    cluster.launch(0);
    (0..20).for_each(|index| assert_there(&client, index));
}
