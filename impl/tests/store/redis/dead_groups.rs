//! Each of three groups loses its majority for good, under pipelines, transactions, a watch and an export, and a server restarts.
//! The other groups' keys must work in every way.

use std::net::SocketAddr;
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::thread::scope;

use leasehold::kv::{Action, Change, Outcome, Step, partition_of};
use leasehold::spec::Slot;
use leasehold::spec::shard::{GroupId, Move, TransactionId};
use leasehold::testbed::free_addresses;
use leasehold_store::kv::Prepare;

use super::resp::Connection;
use crate::support::http::request;
use crate::support::{Cluster, Running, SetOnDrop, set, wait_until};

/// Group 0 is on four servers, group 1 on server 0, and group 2 on server 1. So each fails alone without these.
const NEEDED: [&[u8]; 3] = [&[2, 3], &[0], &[1]];
/// Each client has keys of its own. The last sends transactions, and the others pipelines.
const CLIENTS: usize = 7;

fn key(group: GroupId, nth: usize) -> String {
    (0..)
        .map(|it: u32| it.to_string())
        .filter(|key| partition_of(key.as_bytes(), 1) % 3 == group)
        .nth(nth)
        .unwrap()
}

/// The cluster, and the addresses for Redis and of the pages.
fn start() -> (Cluster, Vec<SocketAddr>, Vec<SocketAddr>) {
    let [redis, pages] = [(); 2].map(|()| free_addresses(4).unwrap());
    let settings =
        |it: u8| format!("redis = '{}'\npage = '{}'", redis[usize::from(it)], pages[usize::from(it)]);
    let cluster = Cluster::of(4).settings_by(settings).start();
    let store = cluster.client().store();
    store.put("first", "").wait().unwrap();
    assert!(store.set_quota(1 << 30).wait().unwrap());
    for server in [0, 1] {
        let to = store.add_group(Some(set(&[server]))).wait().unwrap().unwrap();
        wait_until("keys move", || {
            store.move_partitions((to..4096).step_by(3).collect(), Move { from: 0, to }).wait().unwrap()
        });
    }
    (cluster, redis, pages)
}

fn commands_of(client: usize) -> String {
    let groups = &[0, 1, 2][client % 2..];
    let sets: Vec<_> =
        groups.iter().cycle().take(6).map(|&group| format!("SET {} v", key(group, client))).collect();
    if client + 1 == CLIENTS { format!("MULTI\n{}\nEXEC", sets.join("\n")) } else { sets.join("\n") }
}

fn lose(dead: GroupId) {
    let (mut cluster, redis, pages) = start();
    let needed = NEEDED[usize::from(dead)];
    let left: Vec<u8> = (0..4).filter(|server| !needed.contains(server)).collect();
    let (is_over, rounds) = (AtomicBool::new(false), AtomicUsize::new(0));
    scope(|scope| {
        let _over = SetOnDrop(&is_over);
        for commands in (0..CLIENTS).map(commands_of) {
            let (mut client, is_over, rounds) =
                (Connection::new(redis[usize::from(left[1])]), &is_over, &rounds);
            scope.spawn(move || {
                while !is_over.load(Relaxed) {
                    client.ask(&commands);
                    rounds.fetch_add(1, Relaxed);
                }
            });
        }
        let _watch = Running(
            cluster
                .leasehold("kv watch --moments 200")
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .spawn()
                .unwrap(),
        );
        cluster.assert_says("kv export", 0, &["first"]);
        let before = rounds.load(Relaxed);
        wait_until("the clients write", || rounds.load(Relaxed) > before + 5 * CLIENTS);
        needed.iter().for_each(|&server| cluster.kill(server));
        cluster.kill(left[0]);
        cluster.launch(left[0]);
    });

    let healthy: Vec<_> = (0..3).filter(|&group| group != dead).collect();
    let (store, mut keys) = (cluster.client().store(), Vec::new());
    for &group in &healthy {
        store.put(key(group, CLIENTS), "new").wait().unwrap();
        for client in 0..CLIENTS {
            match store.awaited_group(key(group, client)).wait().unwrap() == Some(dead) {
                true => assert_eq!(client + 1, CLIENTS, "a pipeline has left a key of group {group} locked"),
                false => keys.push(key(group, client)),
            }
        }
    }
    keys.iter().for_each(|key| store.put(key, "new").wait().unwrap());
    for server in left.iter().copied().map(usize::from) {
        let ask = |line: &str| Connection::new(redis[server]).ask(line);
        wait_until("the server is ready, and the cluster is not well", || {
            ["GET /ready", "GET /health"].map(|head| request(pages[server], head, "").0) == [200, 503]
        });
        wait_until("it names itself", || ask("SENTINEL GET-MASTER-ADDR-BY-NAME leasehold").starts_with('*'));
        for key in &keys {
            wait_until("it writes", || ask(&format!("SET {key} v")) == "+OK");
        }
    }
    assert_blocking_is_explained(&cluster, redis[usize::from(left[0])], healthy[0], dead);
}

fn assert_blocking_is_explained(cluster: &Cluster, redis: SocketAddr, group: GroupId, dead: GroupId) {
    let (key, id) = (key(group, CLIENTS), Some(TransactionId { coordinator: dead, slot: Slot(1) }));
    let part = Prepare { id, steps: vec![Step::new(&*key, Action::Delete)], ..Prepare::default() };
    cluster.client().in_group(group).propose(Change::Prepare(part).encode()).wait().unwrap();
    let reason = format!("locked by a transaction that waits for group {dead}");
    wait_until("Redis says why", || Connection::new(redis).ask(&format!("GET {key}")).contains(&reason));
    for line in ["status --timeout-ms 1000", &format!("kv --timeout-ms 1500 get {key}")] {
        wait_until(line, || cluster.run(line).said().contains(&reason));
    }
}

#[needs::long]
#[test]
fn the_others_work_without_the_directory() {
    lose(0);
}

#[needs::long]
#[test]
fn the_others_work_without_a_group_that_coordinates() {
    lose(1);
}

#[needs::long]
#[test]
fn the_others_work_without_a_group_that_only_takes_part() {
    lose(2);
}

/// The tests above find such a transaction only if a group dies at the right moment.
#[test]
fn a_pipeline_is_no_transaction_across_groups_with_different_members() {
    let (cluster, redis, pages) = start();
    let (store, mut client) = (cluster.client().store(), Connection::new(redis[0]));
    let sets: Vec<_> =
        (0..4).flat_map(|nth| [1, 2].map(|group| format!("SET {} v", key(group, nth)))).collect();
    // The first round also corrects the server's routes.
    for _ in 0..5 {
        wait_until("the server hears all groups", || {
            request(pages[0], "GET /metrics", "").1.contains("group=\"2\"")
                && request(pages[0], "GET /health", "").0 == 200
        });
        wait_until("the pipeline is written", || client.ask(&sets.join("\n")) == "+OK".repeat(sets.len()));
        let found = store.read([0, 1].map(|nth| Step::new(key(1, nth), Action::Look)).into()).wait().unwrap();
        let [Outcome::Found(one), Outcome::Found(other)] = &found[..] else { panic!("{found:?}") };
        assert_ne!(one.revision, other.revision, "one transaction has written both keys");
    }
}
