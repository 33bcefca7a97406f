//! `leasehold members`: replacing servers in a running cluster.

use std::assert_matches;
use std::time::Duration;

use crate::support::{Cluster, Run, assert_there, connect, edit_config, leasehold, put, wait_until};
use leasehold::ErrorKind;
use leasehold::config::NodeConfig;
use leasehold::kv::{Query, Reply};
use leasehold::spec::{ServerId, ServerSet};
use leasehold::status::ServerRole;
use leasehold_engine::wire::members::{Contacts, Members};

const FOUNDERS: u8 = 3;

/// Three founders that know only each other. A fourth server is not started yet; its file and the client's list all four.
fn start() -> Cluster {
    let builder = Cluster::of(FOUNDERS).spares(1).keys().lease_ms(200).settings("snapshot_slots = 16");
    let mut cluster = builder.in_process().prepare();
    (0..FOUNDERS).for_each(|server| cluster.launch(server));
    cluster
}

/// Runs a change that waits for server 3, which is not there, until the command gives up on that server. Returns what all runs said.
///
/// The wait is short, so a busy machine can end a run before it gets that far. The next run goes on from there.
fn give_up_on_the_new_server(cluster: &Cluster, change: &str) -> String {
    let mut said = String::new();
    wait_until("the command gives up on server 3", || {
        let ran = cluster.run(&format!("members --timeout-ms 300 {change}"));
        assert!(!ran.is_success(), "{ran:?}");
        said += &ran.said();
        let gave_up = ran.stderr.contains("server 3 has not caught up yet");
        if gave_up {
            ran.assert_says(1, &["rerun this command"]);
        }
        gave_up
    });
    said
}

#[needs::long]
#[test]
fn a_dead_server_is_replaced_while_the_cluster_runs_and_the_others_keep_their_files() {
    let mut cluster = start();
    let client = cluster.client();
    (0..60).for_each(|index| put(&client, index));
    cluster.stop(2);
    give_up_on_the_new_server(&cluster, "replace 2 3");
    cluster.launch(3);
    cluster.assert_says("members replace 2 3", 0, &["the members are servers 0, 1, 3 now"]);
    cluster.assert_says("members replace 2 3", 0, &["the members are servers 0, 1, 3 now"]);
    put(&client, 60);
    let fetched = cluster.node(3).status().unwrap().counters.snapshots_fetched;
    assert!(fetched > 0, "what was written first is in no log any more");

    // Server 1 has its old file, in which there is no server 3.
    cluster.stop(1);
    cluster.launch(1);
    cluster.stop(0);
    put(&client, 61);
    (0..62).for_each(|index| assert_there(&client, index));
    // The leader takes the restarted server for up to date only once that server's heartbeat shows what it has committed.
    wait_until("server 0 alone is missed", || {
        let listed = cluster.assert_says("members list", 0, &[]).stdout;
        let first_row = listed.lines().nth(1).unwrap();
        first_row.contains("silent") && listed.contains("leads") && listed.contains("up to date")
    });
}

#[test]
fn a_mistyped_address_is_named_and_can_be_corrected() {
    let mut cluster = start();
    cluster.launch(3);
    let silent = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    let wrong = silent.local_addr().unwrap();
    cluster.tell_client_of(&[&cluster.addresses()[..3], &[wrong]].concat());
    let said = give_up_on_the_new_server(&cluster, "add 3");
    assert!(said.contains("server 3 joined without a vote") && said.contains(&wrong.to_string()), "{said}");
    cluster.tell_client_of(cluster.addresses());
    cluster.assert_says("members add 3", 0, &["the members are servers 0, 1, 2, 3 now"]);
    cluster.assert_says("members list", 0, &[&cluster.address(3).to_string()]);
    cluster.assert_says("members replace 2 64", 2, &["none is used twice", "kv export --to"]);
}

#[test]
fn a_learner_answers_by_itself_and_nobody_waits_for_it_until_it_gets_a_vote() {
    let mut cluster = start();
    let client = cluster.client();
    cluster.launch(3);
    cluster.assert_says("members add --learner 3", 0, &["the members are servers 0, 1, 2, 3 now"]);
    let votes = |votes: &[u8]| {
        let members = client.members().wait().unwrap();
        assert_eq!(members.epoch.membership.voters, votes.iter().copied().map(ServerId).collect());
    };
    votes(&[0, 1, 2]);
    put(&client, 7);
    let query = Query::Get { key: b"k7".to_vec() }.encode();
    let from = || Some(cluster.address(3).into());
    wait_until("the learner has learnt", || {
        let stale = client.read_stale(&query, from()).wait().unwrap();
        stale.server == cluster.address(3) && Reply::decode(&stale.value) == Ok(Reply::Found("v7".into()))
    });
    // A read at the learner reflects every previously acknowledged update.
    let reads = || cluster.node(3).status().unwrap().counters.reads;
    for index in 8..40 {
        put(&client, index);
        let query = Query::Get { key: format!("k{index}").into() }.encode();
        let found = client.read_at(&query, cluster.address(3).into()).wait().unwrap();
        assert_eq!(Reply::decode(&found), Ok(Reply::Found(format!("v{index}").into())));
    }
    assert!(reads() > 16, "it was mostly the learner that answered");
    cluster.assert_says("members add 3", 0, &["the members are servers 0, 1, 2, 3 now"]);
    votes(&[0, 1, 2, 3]);
}

#[needs::long]
#[test]
fn members_that_cannot_be_right_are_refused_and_say_what_to_do() {
    let mut cluster = start();
    let client = cluster.client();
    put(&client, 0);
    cluster.assert_says("members remove 7", 2, &["server 7 is not a member", "servers 0, 1, 2"]);
    cluster.assert_says("members add 4", 2, &["server 4 has no known address", "`server_keys`"]);
    cluster.tell_client_of(&[&cluster.addresses()[..3], &cluster.addresses()[..1]].concat());
    cluster.assert_says("members add 3", 2, &["server 0 already uses"]);

    let change = |members: &Members, voters: &[u8]| {
        let voters = voters.iter().copied().map(ServerId).collect();
        client
            .change_members(members.change(voters, ServerSet::EMPTY, Contacts::new(), voters.len().into()))
            .wait()
    };
    let seen = client.members().wait().unwrap();
    change(&seen, &[0, 1]).unwrap();
    change(&seen, &[0, 1]).unwrap(); // A retry succeeds: the change is already in force.
    assert_matches!(change(&seen, &[0]), Err(ref error) if error.kind() == ErrorKind::Refused);
    cluster.assert_says("members add 2", 1, &["server 2 was removed earlier", "Set it up as a new server"]);

    let leader = usize::from(client.members().wait().unwrap().server.0);
    cluster.launch(3);
    cluster.tell_client_of(cluster.addresses());
    cluster.assert_says("members add 3", 0, &["servers 0, 1, 3"]);
    cluster.stop(3);
    wait_until("the leader misses server 3", || {
        !client.members().wait().unwrap().ready.contains(ServerId(3))
    });
    cluster.assert_says(&format!("members --dry-run remove {}", 1 - leader), 1, &["server 3 did not answer"]);
    cluster.assert_says(
        &format!("members remove {}", 1 - leader),
        1,
        &["server 3 did not answer", "Start them"],
    );
    cluster.assert_says("members list", 0, &["silent"]);
    put(&client, 1);
}

#[test]
fn a_client_that_may_write_may_not_change_the_members_unless_it_is_an_operator() {
    let mut cluster = start();
    for server in 0..FOUNDERS {
        cluster.stop(server);
        edit_config(&cluster.config_path(server), |file| file["clients"][0]["role"] = "read-write".into());
        cluster.launch(server);
    }
    put(&cluster.client(), 0);
    cluster.assert_says("members remove 2", 1, &["may not change the membership", "`operator`"]);
    cluster.assert_says("members list", 0, &["leads"]);
    // Nor may it decide where data lives. A repeated request may end as one of unknown outcome.
    let store = cluster.client().store();
    wait_until(
        "it is refused",
        || matches!(store.add_group(None).wait(), Err(ref error) if error.kind() == ErrorKind::Forbidden),
    );
    assert_eq!(cluster.node(0).status().unwrap().groups, 1);
    for action in ["add", "spread"] {
        let said = cluster.run(&format!("groups {action}")).stderr;
        assert!(said.contains("`operator`") && said.contains("Nothing was changed"), "{said}");
    }
}

#[test]
fn a_removed_server_says_when_it_may_go_and_clients_get_to_know_who_has_joined() {
    let mut cluster = start();
    cluster.tell_client_of(&cluster.addresses()[..3]);
    let config = NodeConfig::load_for_client(&cluster.client_config_path()).unwrap();
    let client = connect(&config.destination(None).unwrap());
    put(&client, 0);
    cluster.launch(3);
    cluster.tell_client_of(cluster.addresses());
    cluster.assert_says("members replace 2 3", 0, &["servers 0, 1, 3 now", "server 2 may be switched off"]);
    let removed = cluster.node(2);
    wait_until("server 2 knows that it was removed", || {
        removed.status().unwrap().role == ServerRole::Removed
    });

    // With an outdated configuration, the client learns of new members from the servers.
    cluster.tell_client_of(&cluster.addresses()[..3]);
    let said = leasehold(["status", "--config"]).arg(cluster.client_config_path()).run().stdout;
    assert!(
        said.starts_with("all well\n")
            && said.contains("removed")
            && said.matches("127.0.0.1").count() == 4
            && said.matches(" to ").count() == 6,
        "{said}"
    );

    cluster.stop(2);
    let members = client.members().wait().unwrap();
    let new = members.addresses[&ServerId(3)];
    wait_until("the client knows server 3", || {
        put(&client, 1);
        client
            .with_timeout(Duration::from_secs(1))
            .read_stale("", Some(new.into()))
            .wait()
            .is_ok_and(|it| it.server == new)
    });
}

#[test]
fn one_operation_after_a_server_has_joined_is_enough_for_a_client_to_outlive_all_others() {
    let mut cluster = Cluster::of(1).spares(3).groups(2).keys().lease_ms(200).in_process().start();
    cluster.tell_client_of(&cluster.addresses()[..1]);
    let config = NodeConfig::load_for_client(&cluster.client_config_path()).unwrap();
    let [writer, reader, stale_reader] = [(); 3].map(|()| connect(&config.destination(None).unwrap()));
    cluster.tell_client_of(cluster.addresses());
    let query = Query::Get { key: b"k".to_vec() }.encode();
    let operate = || {
        writer.store().put("k", "v").wait().unwrap();
        reader.in_group(1).read(&query).wait().unwrap();
        stale_reader.read_stale(&query, None).wait().unwrap();
    };
    operate();
    for (old, new) in (0..3).zip(1..) {
        cluster.assert_says(&format!("members add --learner {new}"), 0, &["now"]);
        operate();
        cluster.assert_says(&format!("members replace {old} {new}"), 0, &["may be switched off"]);
        cluster.stop(old);
        operate();
    }
}

#[test]
fn what_one_disk_holds_is_saved_when_a_majority_is_gone_for_good() {
    let mut cluster = start();
    let client = cluster.client();
    (0..40).for_each(|index| put(&client, index)); // Enough for snapshots and some updates after them.
    let applied = |server| cluster.node(server).status().unwrap().applied;
    wait_until("all have the same", || applied(0) == applied(1));
    let mut refound = leasehold(["refound"]);
    refound.arg(cluster.data(0));
    let refused = refound.run();
    assert!(refused.code == 1 && refused.stderr.contains("a server has it open"), "{refused:?}");
    (0..FOUNDERS).for_each(|server| cluster.kill(server));
    let saved = refound.run().assert_says(0, &[]);
    let (pairs, said) = (saved.stdout, saved.stderr);
    assert!(said.contains("certain up to slot") && said.contains("40 keys"), "{said}");
    assert!(said.contains("warning: too few disks of group 0"), "{said}");
    assert!(
        (0..40).all(|index| pairs.contains(&format!(r#"{{"key":"k{index}","value":"v{index}"}}"#))),
        "{pairs}"
    );
}
