//! `leasehold members` and `leasehold groups` as plans over several groups: checked first, safe to interrupt, and truthful.

use std::assert_matches;
use std::cell::Cell;
use std::net::SocketAddr;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use leasehold::ErrorKind;
use leasehold::admin::{self, Event, Options};
use leasehold::client::Client;
use leasehold::kv::Change;
use leasehold::spec::{ServerId, ServerSet};
use leasehold_engine::wire::members::{Contact, InitialEpoch, Members};

use crate::support::{Cluster, Run, leasehold, set, wait_until};

const FOUNDERS: u8 = 3;
const KEYS: u32 = 16;

/// Three founders with some keys, and spare servers that run and are no members yet. Every file lists them all.
fn start(spares: u8, settings: &str) -> Cluster {
    start_in_groups(1, spares, settings)
}

fn start_in_groups(groups: u16, spares: u8, settings: &str) -> Cluster {
    let builder = Cluster::of(FOUNDERS).spares(spares).groups(groups).lease_ms(200).settings(settings);
    let cluster = builder.in_process().configure();
    for server in 0..FOUNDERS + spares {
        cluster.tell_of_all(server);
        cluster.init(server);
    }
    let cluster = cluster.launched();
    let store = cluster.client().store();
    (0..KEYS).for_each(|key| store.put(key.to_string(), "v").wait().unwrap());
    cluster
}

fn members(cluster: &Cluster, group: u16) -> Members {
    cluster.client().in_group(group).members().wait().unwrap()
}

/// Runs a command until it has taken one step, and drops it there. Returns its outcome if it had none left.
fn interrupt(cluster: &Cluster, command: &admin::Command) -> Option<admin::Outcome> {
    let mut options = Options::default();
    let contact = |&address: &SocketAddr| Contact { address: address.into(), keys: Vec::new() };
    options.contacts = (0..).map(ServerId).zip(cluster.addresses().iter().map(contact)).collect();
    let (client, has_stepped) = (cluster.client(), Cell::new(false));
    let note = |event| has_stepped.set(has_stepped.get() || matches!(event, Event::Done(_)));
    let mut running = Box::pin(admin::run(&client, command, &options, note));
    while !has_stepped.get() {
        if let Poll::Ready(ended) = running.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            return Some(ended.unwrap());
        }
        std::thread::sleep(Duration::from_millis(1));
    }
    None
}

fn assert_has_every_key(client: &Client) {
    let store = client.store();
    (0..KEYS).for_each(|key| assert_eq!(store.get(key.to_string()).wait().unwrap(), Some("v".into())));
}

#[test]
fn a_cluster_moves_to_new_servers_though_the_command_is_interrupted_after_every_step() {
    let mut cluster = start_in_groups(2, 3, "");
    let old_client = cluster.client();
    assert_has_every_key(&old_client);
    let steps =
        ["1. add servers 3, 4, 5 to group 0", "4. change the members of group 0", "Nothing was changed"];
    cluster.assert_says("members --dry-run set 3,4,5", 0, &steps);
    let (command, mut runs) = (admin::Command::Set(set(&[3, 4, 5])), 0);
    let outcome = loop {
        runs += 1;
        if let Some(outcome) = interrupt(&cluster, &command) {
            break outcome;
        }
        let [first, other] =
            [0, 1].map(|group| ServerSet::from_iter(members(&cluster, group).epoch.membership.members()));
        assert!(other.without(first).is_empty(), "group 0 gains first and loses last");
    };
    assert_eq!((runs, outcome.may_switch_off), (5, set(&[0, 1, 2])));
    // The removed servers still answer, and are all that this client has been told of.
    old_client.store().put("0", "v").wait().unwrap();
    assert_has_every_key(&old_client);
    (0..3).for_each(|server| cluster.kill(server));
    assert_has_every_key(&cluster.client());
}

#[needs::long]
#[test]
fn replacements_reach_a_group_of_which_the_new_server_has_not_heard() {
    let mut cluster = start(2, "");
    cluster.assert_says("groups --dry-run add", 0, &["1. found group 1 on servers 0, 1, 2"]);
    cluster.assert_says("groups add", 0, &["group 1 exists"]);
    cluster.assert_says("groups --dry-run spread", 0, &["1. move 2048 partitions from group 0 to group 1"]);
    cluster.assert_says("groups spread", 0, &["2048 partitions moved"]);
    for (old, new) in [(2, 3), (1, 4)] {
        let may_go = format!("server {old} may be switched off");
        cluster.assert_says(&format!("members replace {old} {new}"), 0, &[&may_go]);
        cluster.kill(old);
    }
    assert_eq!(members(&cluster, 1).epoch.membership.voters, set(&[0, 3, 4]));
    assert_has_every_key(&cluster.client());
}

#[test]
fn no_server_leaves_the_first_group_while_another_needs_it() {
    let cluster = start(1, "");
    cluster.assert_says("members --group 0 add --learner 3", 0, &["server 3 without a vote"]);
    wait_until("it has caught up", || members(&cluster, 0).ready.contains(ServerId(3)));
    cluster.assert_says("groups add --at 3", 0, &[]);
    let before = members(&cluster, 0).epoch;
    cluster.assert_says("members remove 3", 1, &["group 1 cannot have these members", "Nothing was changed"]);
    cluster.assert_says(
        "members --group 0 remove 3",
        2,
        &["group 1 still has server 3", "Nothing was changed"],
    );
    assert_eq!(members(&cluster, 0).epoch, before);
    let said =
        cluster.assert_says("members --group 1 replace 3 2", 0, &["of group 1 are server 2 now"]).said();
    assert!(!said.contains("switched off"), "{said}");
    cluster.assert_says("members --group 0 --dry-run remove 3", 0, &["the members of group 0 would be"]);
}

#[needs::long]
#[test]
fn no_group_is_founded_on_a_dead_server_and_an_empty_one_is_removed_without_its_majority() {
    let mut cluster = start(0, "");
    cluster.assert_says("groups add --at 1,2", 0, &["group 1 exists"]);
    cluster.kill(2);
    cluster.assert_says("groups add --at 1,2", 1, &["server 2 did not answer", "Nothing was changed"]);
    // A short timeout may also strike group 0 on a busy machine, so each command is repeated until it names group 1.
    let until = |line: &str, part: &str| {
        wait_until(part, || cluster.run(&format!("groups --timeout-ms 500 {line}")).stderr.contains(part));
    };
    until("spread", "group 1 gave no answer within 500 ms");
    until("list", "`leasehold groups remove 1` works without them");
    until("remove 1", "group 1 was removed already");
    let listed = cluster.assert_says("groups list", 0, &["4096"]).said();
    assert_eq!(listed.lines().count(), 2, "{listed}");
    cluster.assert_says("members remove 2", 0, &["server 2 may be switched off"]);
    assert_has_every_key(&cluster.client());
}

#[needs::long]
#[test]
fn an_empty_group_without_a_majority_holds_up_neither_an_import_nor_the_quota() {
    let mut cluster = start(0, "");
    cluster.assert_says("quota --set 1GB", 0, &[]);
    cluster.assert_says("groups add --at 1,2", 0, &["group 1 exists"]);
    let backup = cluster.directory().join("backup");
    cluster.assert_says(&format!("kv export --to {}", backup.display()), 0, &[]);
    cluster.kill(2);
    let import = format!("kv --timeout-ms 5000 import {}", backup.display());
    cluster.assert_says(&import, 0, &["16 pairs imported", "revisions go on above"]);
    cluster.assert_says("quota --timeout-ms 5000 --set 2GB", 0, &["quota: 2000000000", "group 0: 16 keys"]);
}

#[test]
fn a_member_that_may_have_missed_the_new_servers_is_named() {
    let mut cluster = start(2, "");
    cluster.kill(1);
    cluster.assert_says(
        "members set 1,3,4",
        0,
        &["warning: server 1 is silent", "servers 0, 2 may be switched off"],
    );
}

#[test]
fn a_spread_over_a_group_that_is_being_removed_is_refused() {
    let cluster = start(0, "");
    cluster.assert_says("groups add", 0, &["group 1 exists"]);
    cluster.client().propose(Change::Close(1).encode()).wait().unwrap();
    cluster.assert_says("groups spread --over 0,1", 2, &["is being removed", "Nothing was changed"]);
    cluster.assert_says("groups spread", 0, &[]);
}

#[test]
fn a_group_that_was_founded_while_one_of_its_servers_left_gets_no_keys() {
    let cluster = start(0, "");
    let found = Change::Found { group: 1, initial_epoch: InitialEpoch::like(&members(&cluster, 0)).encode() };
    cluster.assert_says("members remove 2", 0, &["server 2 may be switched off"]);
    let refused = cluster.client().store().add_group(Some(set(&[1, 2]))).wait();
    assert_matches!(refused, Err(ref error) if error.kind() == ErrorKind::Refused);
    cluster.client().propose(found.encode()).wait().unwrap();
    cluster.assert_says("groups spread", 1, &["group 1 gets no keys", "server 2", "Nothing was changed"]);
    cluster.assert_says("members --group 1 remove 2", 0, &[]);
    cluster.assert_says("groups spread", 0, &["2048 partitions moved"]);
    assert_has_every_key(&cluster.client());
}

#[needs::long]
#[test]
fn quorums_and_roles_survive_changes() {
    let cluster = start(3, "phase1_quorum = 1\nphase2_quorum = 3");
    let quorums = |group| {
        let membership = members(&cluster, group).epoch.membership;
        (membership.phase1_quorum, membership.phase2_quorum)
    };
    cluster.assert_says("members remove 2", 2, &["must be on 3 disks", "Nothing was changed"]);
    cluster.assert_says("members add 3", 0, &[]);
    cluster.assert_says("groups add --at 0,1,3", 0, &[]);
    cluster.assert_says("members remove 2", 0, &[]);
    assert_eq!([0, 1].map(quorums), [(1, 3); 2]);
    cluster.assert_says("members add --learner 4", 0, &[]);
    cluster.assert_says("members replace 4 5", 0, &["servers 0, 1, 3, 5 now (server 5 without a vote)"]);
    cluster.assert_says("members replace 3 3", 2, &["cannot replace itself", "Nothing was changed"]);
    assert_eq!(members(&cluster, 0).epoch.membership.voters, set(&[0, 1, 3]));
}

#[test]
fn a_transfer_that_finds_no_successor_says_so_however_fast_the_servers_answer() {
    let mut cluster = start(0, "");
    cluster.assert_says("members set 0", 0, &["servers 1, 2 may be switched off"]);
    (1..3).for_each(|server| cluster.kill(server));
    let ran =
        leasehold(["transfer", "--timeout-ms", "4000", "--servers", &cluster.address(0).to_string()]).run();
    assert!(ran.code == 1 && ran.stderr.contains("none was asked to lead"), "{ran:?}");
}
