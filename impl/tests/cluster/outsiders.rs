//! Servers that are members of some groups and not of others.

use crate::support::{Cluster, Ran, Run, TIMEOUT, connect, http, leasehold, set, wait_for, wait_until};
use leasehold::client::Client;
use leasehold::data::{self, Recover};
use leasehold::kv::{Change, Query, Reply, Store, partition_of};
use leasehold::spec::{self, ServerId, Slot};
use leasehold::state_machine::{Extension, StateMachine};
use leasehold_engine::support::rng::Rng;
use leasehold_engine::wire::members::Contact;

/// Servers whose files list only those that were there before them.
fn start(founders: u8, spares: u8, groups: u16) -> Cluster {
    let page = "page = \"127.0.0.1:0\"\npage_store = \"read-write\"";
    Cluster::of(founders).spares(spares).groups(groups).settings(page).in_process().start()
}

/// Restarts a server on a new disk.
fn recover(cluster: &mut Cluster, server: u8) {
    cluster.stop(server);
    cluster.tell_of_all(server);
    data::recover(&cluster.config(server), Recover { at_least: 1, force: true }).unwrap();
    cluster.launch(server);
}

/// A client of the servers that run.
fn client(cluster: &Cluster) -> Client {
    connect(&cluster.destination_of(cluster.running()))
}

/// Gives one group these members. New ones join as learners first.
fn change(cluster: &Cluster, group: u16, voters: &[u8], learners: &[u8]) {
    let (client, voters, learners) = (client(cluster).in_group(group), set(voters), set(learners));
    wait_until("the members have changed", || {
        let members = client.members().wait().unwrap();
        let old = &members.epoch.membership;
        let new = voters.union(learners).without(old.members().collect());
        let contact = |id: ServerId| Contact { address: cluster.address(id.0).into(), keys: Vec::new() };
        let contacts = new.iter().map(|id| (id, contact(id))).collect();
        let next = if new.is_empty() { (voters, learners) } else { (old.voters, old.learners.union(new)) };
        if next == (old.voters, old.learners) {
            return members.may_removed_go();
        }
        // Refused until the new voters have caught up.
        let _ = client
            .change_members(members.change(next.0, next.1, contacts, Rng::from_system().next_u64()))
            .wait();
        false
    });
}

/// A key of a configured group.
fn key(cluster: &Cluster, group: u16) -> String {
    key_like(cluster, "key", group)
}

fn key_like(cluster: &Cluster, prefix: &str, group: u16) -> String {
    let mut keys = (0..).map(|number| format!("{prefix}{number}"));
    let groups = cluster.config(0).groups;
    keys.find(|key| partition_of(key.as_bytes(), groups) % groups == group).unwrap()
}

/// Writes and reads a key of a group as a front end of this server would.
fn assert_serves(cluster: &Cluster, server: u8, group: u16) {
    // A key of its own: an earlier write of unknown outcome may still be applied.
    let key = key_like(cluster, "served", group).into_bytes();
    let value = Rng::from_system().next_u64().to_le_bytes().to_vec();
    let handle = cluster.node(server).group(group);
    let put = handle.propose(Change::Put { key: key.clone(), value: value.clone() }.encode());
    let (done, result) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        done.send(put.wait().and_then(|_| handle.read(Query::Get { key }.encode()).wait()))
    });
    let read = result
        .recv_timeout(TIMEOUT)
        .unwrap_or_else(|_| panic!("server {server} does not serve group {group}"));
    assert_eq!(Reply::decode(&read.unwrap()).unwrap(), Reply::Found(value));
}

fn await_verdict(cluster: &Cluster, server: u8, text: &str) {
    let verdict = || cluster.node(server).report().map(|report| report.verdict().to_string());
    wait_until(&format!("server {server} says: {text}"), || verdict().is_some_and(|it| it == text));
}

/// Waits until `leasehold status`, with server 0's file, begins with this line.
fn await_status(cluster: &Cluster, text: &str) -> Ran {
    wait_for(&format!("`status` says: {text}"), || {
        let ran = leasehold(["status", "--config"]).arg(cluster.config_path(0)).run();
        (ran.stdout.lines().next() == Some(text)).then_some(ran)
    })
}

#[needs::long]
#[test]
fn a_server_serves_a_group_that_it_never_joined_or_that_moved_while_it_was_down_or_before_it_recovered() {
    let mut cluster = start(3, 2, 2);
    change(&cluster, 0, &[0, 1, 2], &[3, 4]);
    assert_serves(&cluster, 3, 1);

    cluster.stop(2);
    change(&cluster, 1, &[3, 4], &[]);
    cluster.launch(2);
    assert_serves(&cluster, 2, 1);

    recover(&mut cluster, 1);
    assert_serves(&cluster, 1, 1);
    for server in 0..3 {
        // A replica that waits for ever would keep the log from being trimmed.
        wait_until("its replica is gone", || cluster.node(server).group(1).status().is_none());
        await_verdict(&cluster, server, "all well");
    }
    assert_eq!(cluster.released(), [0; 0]);
}

#[test]
fn a_server_that_has_left_the_first_group_works_on_and_may_go_once_no_group_needs_it() {
    let mut cluster = start(1, 1, 2);
    change(&cluster, 0, &[1], &[]);
    for _ in 0..2 {
        (0..2).for_each(|server| (0..2).for_each(|group| assert_serves(&cluster, server, group)));
        (0..2).for_each(|server| await_verdict(&cluster, server, "all well"));
        let said = await_status(&cluster, "all well").stdout;
        assert!(said.contains("in other groups") && !said.contains("removed"), "{said}");
        assert_eq!(cluster.released(), [0; 0]);
        cluster.stop(0);
        await_verdict(&cluster, 1, "no server answers in group 1");
        let page = cluster.node(1).page().unwrap();
        assert_eq!(http::request(page, "GET /health", "").0, 503);
        let put = |group| http::request(page, &format!("PUT /kv/{}", key(&cluster, group)), "");
        wait_until("it is refused unsent", || {
            put(1).1.ends_with("no majority answers; nothing was changed\n")
        });
        wait_until("the other group goes on", || put(0).0 == 204);
        cluster.launch(0);
    }
    change(&cluster, 1, &[1], &[]);
    wait_until("it may be switched off", || cluster.released() == [0]);
    await_verdict(&cluster, 0, "removed: ask the current members");
    cluster.stop(0);
    (0..2).for_each(|group| assert_serves(&cluster, 1, group));
}

#[needs::long]
#[test]
fn a_group_without_a_majority_is_in_every_verdict_and_keeps_nobody_from_leaving_on_a_guess() {
    let mut cluster = start(2, 2, 1);
    change(&cluster, 0, &[0], &[1, 2, 3]);
    assert_eq!(client(&cluster).store().add_group(Some(set(&[2, 3]))).wait().unwrap(), Some(1));
    await_status(&cluster, "all well");
    cluster.stop(3);
    let waits = "no quorum in group 1: writes wait (1 of 2 servers down)";
    assert_eq!(await_status(&cluster, waits).code, 1);
    (0..3).for_each(|server| await_verdict(&cluster, server, waits));
    assert_eq!([0, 2].map(|server| cluster.node(server).is_serving()), [true, false]);

    // Group 1 cannot confirm that it has not added server 1.
    change(&cluster, 0, &[0], &[2, 3]);
    await_verdict(&cluster, 1, "removed: ask the current members");
    assert_serves(&cluster, 1, 0);
    assert_eq!(cluster.released(), [0; 0]);
    cluster.launch(3);
    wait_until("it may be switched off", || cluster.released() == [1]);
}

#[test]
fn the_directory_finds_a_group_for_a_server_that_knows_none_of_its_members() {
    let mut cluster = start(1, 2, 2);
    assert_serves(&cluster, 0, 0);
    wait_until("there is a quota", || client(&cluster).store().usage().wait().unwrap()[&0].quota.is_some());
    // Neither of these is ever a member of the first group.
    change(&cluster, 1, &[1], &[]);
    wait_until("its replica is gone", || cluster.node(0).group(1).status().is_none());
    change(&cluster, 1, &[2], &[]);
    wait_until("it may be switched off", || cluster.released() == [1]);
    cluster.stop(1);
    // Server 0 has nobody left to ask, so it must know by now.
    let mut directory = Store::shard(0, 2);
    for (slot, command) in (1..).map(Slot).map_while(|slot| Some((slot, cluster.node(0).learnt(slot)?))) {
        if let spec::Command::Update(update) = command {
            directory.apply(slot, &update.value.0);
        }
    }
    assert!(directory.recorded_epochs().iter().any(|(_, epoch)| epoch.membership.voters == set(&[2])));
    // What server 0 has only heard is lost in a restart.
    cluster.stop(0);
    cluster.launch(0);
    assert_serves(&cluster, 0, 1);
}

#[test]
fn the_founder_of_a_cluster_that_grew_from_one_server_recovers() {
    let mut cluster = start(1, 2, 1);
    change(&cluster, 0, &[0, 1, 2], &[]);
    assert_serves(&cluster, 0, 0);
    recover(&mut cluster, 0);
    wait_until("it votes again", || cluster.node(0).status().is_some_and(|status| status.votes()));
    cluster.stop(1);
    assert_serves(&cluster, 0, 0);
}
