//! A real server whose disk is full stands aside, reports it, and resumes when there is room.

use std::process::Command;

use crate::support::{Cluster, PROGRAM, assert_there, put};
use leasehold::client::{Client, Destination};
use leasehold::status::ServerRole;
use rustix::process::{Pid, Resource, Rlimit, prlimit};

/// The log zero-fills 4 MiB ahead: the first fill fits, the second does not.
const ROOM_BYTES: u64 = 5 << 20;

/// Starts a server that ignores SIGXFSZ, so that the file size limit does not kill it.
fn launch(cluster: &mut Cluster, server: u8) {
    let mut shell = Command::new("sh");
    shell.args(["-c", "trap '' XFSZ; exec \"$0\" \"$@\"", PROGRAM]);
    cluster.launch_by(server, shell).unwrap();
}

/// Sets a server's file size limit.
fn limit(cluster: &mut Cluster, server: u8, bytes: Option<u64>) {
    let pid = i32::try_from(cluster.process(server).unwrap().id()).unwrap();
    let limit = Rlimit { current: bytes, maximum: None };
    prlimit(Pid::from_raw(pid), Resource::Fsize, limit).unwrap();
}

#[test]
fn a_server_whose_disk_is_full_gives_up_leading_stays_observable_and_goes_on_when_there_is_room() {
    let mut cluster = Cluster::start();
    for server in 0..3 {
        cluster.kill(server);
        launch(&mut cluster, server);
    }
    let client = cluster.client();
    put(&client, 0);
    let leads =
        |server: &u8| cluster.status(*server).is_some_and(|status| status.lease_remaining_ms.is_some());
    let full = std::iter::repeat_with(|| (0..3).find(leads)).flatten().next().unwrap();
    limit(&mut cluster, full, Some(ROOM_BYTES));

    // Write more than fits. Once this server is full, the others acknowledge the updates.
    for index in 0..30_u32 {
        client.store().put(format!("large{}", index % 3), vec![b'v'; 200_000]).wait().unwrap();
    }
    let status = cluster.await_status(full, |status| status.disk_full);
    assert_eq!((status.role, status.lease_remaining_ms), (ServerRole::Follower, None));
    (1..20).for_each(|index| put(&client, index));
    let aside = cluster.await_status(full, |status| status.disk_full);
    assert_eq!(aside.committed, status.committed, "it promises and learns nothing");

    // A client that knows only this server gets no acknowledgement.
    let only_it =
        Destination { servers: vec![cluster.addresses()[usize::from(full)].into()], ..cluster.destination() };
    let unlucky = Client::connect(&only_it).unwrap().with_timeout(std::time::Duration::from_millis(500));
    unlucky.store().put("k", "v").wait().unwrap_err();

    limit(&mut cluster, full, None);
    cluster.await_equal();
    cluster.await_status(full, |status| !status.disk_full);
    let client = cluster.client();
    (0..20).for_each(|index| assert_there(&client, index));
}
