//! A key-value store that is divided among five groups of every server, over one log and one socket.

use std::assert_matches;
use std::process::Command;

use crate::support::{Cluster, Ran, Run, connect, joined, leasehold, stdout_of, wait_until};
use leasehold::config::NodeConfig;
use leasehold::kv::{Action, Change, Condition, Guard, Outcome, Query, Reply, Step, Store, partition_of};
use leasehold::node::Node;
use leasehold_engine::host::NodeError;

const GROUPS: u16 = 5;
const KEYS: usize = 40;

fn start(servers: u8, groups: u16) -> Cluster {
    Cluster::of(servers).groups(groups).lease_ms(150).in_process().start()
}

/// Restarts one server after the other.
fn restart(cluster: &mut Cluster) {
    for server in cluster.running() {
        cluster.stop(server);
        cluster.launch(server);
    }
}

/// The command knows only the addresses, so it must find out about the groups.
fn command(cluster: &Cluster, name: &str, arguments: &[&str]) -> Command {
    let mut command = leasehold([name, "--timeout-ms", "60000", "--servers", &joined(cluster.addresses())]);
    command.args(arguments);
    command
}

fn kv(cluster: &Cluster, arguments: &[&str]) -> Ran {
    command(cluster, "kv", arguments).run()
}

/// The standard output of a command that must succeed.
fn succeed(cluster: &Cluster, arguments: &[&str]) -> String {
    stdout_of(&mut command(cluster, arguments[0], &arguments[1..]))
}

fn key(index: usize) -> String {
    format!("key {index:02}")
}

#[needs::long]
#[test]
fn keys_are_divided_among_the_groups_and_all_are_there_after_a_restart() {
    let mut cluster = start(3, GROUPS);
    let client = cluster.client();
    let store = client.store();
    for index in 0..KEYS {
        let key = key(index).into_bytes();
        let put = Change::Put { key: key.clone(), value: key.clone() };
        assert_eq!(store.change(put.clone()).wait().unwrap().1, Reply::Created);
        let other = (partition_of(&key, GROUPS) + 1) % GROUPS;
        let (_, reply) = client.in_group(other).propose(put.encode()).wait().unwrap();
        assert_eq!(
            Reply::decode(&reply).unwrap(),
            Reply::InOtherGroup { shards: GROUPS },
            "a client that errs"
        );
    }
    // A rolling restart, so that there is always a quorum.
    restart(&mut cluster);
    for index in 0..KEYS {
        let key = key(index).into_bytes();
        assert_eq!(store.get(&key).wait().unwrap(), Some(key));
    }
    // The command finds out how many groups there are.
    assert_eq!(kv(&cluster, &["get", "key 07"]).stdout, "key 07\n");
    let listed = kv(&cluster, &["list"]);
    let expected: String = (0..KEYS).map(|index| format!("{0}\t{0}\n", key(index))).collect();
    assert_eq!(listed.stdout, expected, "in order, from all groups");
    let from = ["1"; GROUPS as usize].join(",");
    let watched = kv(&cluster, &["watch", "--from", &from, "--count", &KEYS.to_string()]);
    let watched = &watched.stdout;
    assert!((0..KEYS).all(|index| watched.contains(&key(index))), "{watched}");
}

fn add(key: usize, by: i64) -> Step {
    Step::new(self::key(key), Action::Add(by))
}

/// The sum of all values in the store, from a point-in-time `kv list`.
fn total(cluster: &Cluster) -> i64 {
    let listed = kv(cluster, &["list"]);
    let text = &listed.stdout;
    assert!(!listed.stderr.contains("at a different time"));
    text.lines().map(|line| line.split('\t').nth(1).unwrap().parse::<i64>().unwrap()).sum()
}

#[needs::long]
#[test]
fn money_moves_between_groups_while_keys_do_and_its_sum_stays() {
    let mut cluster = start(3, GROUPS);
    let store = cluster.client().store();
    store.steps((0..KEYS).map(|index| add(index, 10)).collect()).wait().unwrap();

    let groups = |action: &[&str]| command(&cluster, "groups", action);
    let spread = |over| groups(&["spread", "--over", over]);
    stdout_of(&mut groups(&["add"]));
    for over in ["0,1", "2,3,5", "0,1,2,3,4,5"] {
        let mut spreading = spread(over).spawn().unwrap();
        let mut paid = 0;
        while spreading.try_wait().unwrap().is_none() || paid < 50 {
            let (from, to) = (paid % KEYS, (paid * 7 + 1) % KEYS);
            let (_, outcomes) = store.steps(vec![add(from, -1), add(to, 1)]).wait().unwrap();
            assert_matches!(outcomes[..], [Outcome::Number(_), Outcome::Number(_)]);
            paid += 1;
        }
        assert!(spreading.wait().unwrap().success());
        assert_eq!(total(&cluster), 10 * KEYS as i64);
    }
    // The changes up to each reported moment have the same sum: payments are atomic.
    let from = ["1"; GROUPS as usize].join(",") + ",2"; // The added group's log starts with its members.
    let watched = kv(&cluster, &["watch", "--from", &from, "--moments", "10", "--count", "1"]);
    let (mut sum, mut moments) = (0, 0);
    for line in watched.stdout.lines() {
        let line: serde_json::Value = serde_json::from_str(line).unwrap();
        sum += line["by"].as_i64().unwrap_or(0);
        if line["moment"].is_array() {
            assert_eq!(sum, 10 * KEYS as i64);
            moments += 1;
        }
    }
    assert!(moments > 0);
    // A condition that does not hold in one group changes nothing in another.
    let missing = Guard { key: b"nobody".to_vec(), condition: Condition::Exists };
    let refused = Change::Transaction { guards: vec![missing], steps: vec![add(0, 1), add(1, 1)] };
    assert_eq!(store.change(refused).wait().unwrap().1, Reply::Unmet(0));
    // Moved keys survive a restart.
    assert!(spread("1,5").status().unwrap().success());
    restart(&mut cluster);
    assert_eq!(total(&cluster), 10 * KEYS as i64);
}

#[needs::long]
#[test]
fn a_group_is_at_the_servers_that_were_named_and_is_reached_by_way_of_any() {
    let mut cluster = start(4, 1);
    let run = |arguments: &[&str]| succeed(&cluster, arguments);
    run(&["groups", "add", "--at", "1,2,3"]);
    run(&["groups", "spread", "--over", "1"]);
    let planned = run(&["members", "--dry-run", "--json", "set", "0,1,2"]);
    let planned: serde_json::Value = serde_json::from_str(&planned).unwrap();
    let expected =
        |group| serde_json::json!({"group": group, "voters": [0, 1, 2], "learners": [], "may_fail": 1});
    assert_eq!(planned["dry_run"].as_array().unwrap(), &[0, 1].map(expected));
    let table = run(&["groups", "list"]);
    assert!(table.lines().any(|line| line.contains("1,2,3")), "{table}");

    // Reach the group through a server that does not host it: from the embedding program, and from a client with no other server.
    let has_it = |node: &Node| node.group(1).status().is_some();
    let first = cluster.node(0);
    assert!(!has_it(first) && has_it(cluster.node(1)));
    let put = Change::Put { key: b"a".to_vec(), value: b"1".to_vec() }.encode();
    let (_, created) = first.group(1).propose(put).wait().unwrap();
    assert_eq!(Reply::decode(&created), Ok(Reply::Created));
    let found = first.group(1).read(Query::Get { key: b"a".to_vec() }.encode()).wait().unwrap();
    assert_eq!(Reply::decode(&found), Ok(Reply::Found(b"1".to_vec())));
    let mut only_first = cluster.destination();
    only_first.servers.truncate(1);
    let store = connect(&only_first).store();
    store.put("b", "2").wait().unwrap();

    // A new member finds out that it has joined, and a former member keeps nothing of the group, even after a restart.
    run(&["members", "--group", "1", "replace", "3", "0"]);
    assert!(has_it(first));
    wait_until("server 3 has left", || !has_it(cluster.node(3)));
    restart(&mut cluster);
    wait_until("server 0 has the group again", || has_it(cluster.node(0)));
    let last = cluster.node(3);
    let found = last.group(1).read(Query::Get { key: b"a".to_vec() }.encode()).wait().unwrap();
    assert_eq!((has_it(last), Reply::decode(&found)), (false, Ok(Reply::Found(b"1".to_vec()))));
    assert_eq!(store.get("a").wait().unwrap(), Some(b"1".to_vec()));
    assert_eq!(store.get("b").wait().unwrap(), Some(b"2".to_vec()));

    (0..4).for_each(|server| cluster.kill(server));
    let saved = leasehold(["refound"]).arg(cluster.data(3)).run();
    let said = &saved.stderr;
    assert!(saved.is_success() && said.contains("none of these servers has group 1"), "{said}");
}

#[needs::long]
#[test]
fn a_removed_group_stays_stopped_and_a_client_that_knew_it_finds_its_keys() {
    let mut cluster = start(3, 3);
    let store = cluster.client().store();
    (0..KEYS).for_each(|index| store.put(key(index), key(index)).wait().unwrap());

    cluster.kill(2); // This server learns of the removal after its restart.
    succeed(&cluster, &["groups", "remove", "1"]);
    (0..2).for_each(|server| cluster.kill(server));
    let cluster = cluster.launched();
    for node in (0..3).map(|server| cluster.node(server)) {
        wait_until("it knows", || node.group(1).read("").wait() == Err(NodeError::Removed.into()));
    }
    (0..KEYS).for_each(|index| assert_eq!(store.get(key(index)).wait().unwrap(), Some(key(index).into())));
    assert_eq!(succeed(&cluster, &["kv", "export"]).lines().count(), KEYS);
    succeed(&cluster, &["members", "list"]);
    for group in ["0", "1", "3"] {
        assert_eq!(command(&cluster, "groups", &["remove", group]).run().code, 2);
    }
}

#[test]
fn a_program_with_one_state_machine_does_not_start_with_several_groups() {
    let cluster = Cluster::of(1).prepare();
    let config = NodeConfig { groups: GROUPS, ..cluster.config(0) };
    let error = Node::start(&config, Store::default()).unwrap_err();
    assert!(error.to_string().contains("one state machine"), "{error}");
}

#[test]
fn the_largest_value_moves_over_the_network_and_is_counted_and_listed() {
    let cluster = start(3, 2);
    let store = cluster.client().store();
    let value = vec![b'v'; leasehold::client::REQUEST_BYTES_MAX - 6];
    assert!(store.put("kk", &value).wait().is_err(), "one byte more is too much");
    store.put("k", &value).wait().unwrap();
    let (partition, from) = (partition_of(b"k", 2), partition_of(b"k", 2) % 2);
    let way = leasehold::spec::shard::Move { from, to: 1 - from };
    wait_until("the partition has moved", || store.move_partitions(vec![partition], way).wait().unwrap());
    assert_eq!(store.count().wait().unwrap(), Ok(1));
    let entries = crate::support::wait_for("a page is listed", || {
        let listing = store.list("", true).wait().unwrap().ok()?;
        Some(store.next_page(listing).wait().unwrap().ok()?.unwrap().0)
    });
    assert!(store.is_in(way.to, b"k") && entries.len() == 1 && entries[0].1.value == value);
}
