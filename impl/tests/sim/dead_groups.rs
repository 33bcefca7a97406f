//! Each of three groups loses its majority for good, under transactions, a watch and exports. The other groups' keys must work.

use std::assert_matches;
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use leasehold::Error;
use leasehold::sim::Plan;
use leasehold_engine::support::clock::millis;
use leasehold_store::client::feed::{self, Start, Watcher};
use leasehold_store::kv::router::{Groups, Router};
use leasehold_store::kv::{Action, Change, Query, Reply, Step, partition_of};
use leasehold_testkit::sim::workloads::store::scripted::Scripted;
use leasehold_testkit::sim::world::World;
use leasehold_testkit::sim::world::workload::Chore;
use spec::ServerId;
use spec::shard::{GroupId, Move};

use super::scripted::calm;
use super::seeds;

/// Group 0 is on four servers, group 1 on server 0, and group 2 on server 1. So each fails alone without these.
const NEEDED: [&[usize]; 3] = [&[2, 3], &[0], &[1]];
const PAYERS: usize = 6;

/// A key of a group. The first [`PAYERS`] are for transactions.
fn key(group: GroupId, nth: usize) -> Vec<u8> {
    (0..)
        .map(|it: u32| it.to_string().into_bytes())
        .filter(|key| partition_of(key, 1) % 3 == group)
        .nth(nth)
        .unwrap()
}

fn add(groups: &[GroupId], nth: usize) -> Change {
    Change::steps(groups.iter().map(|&group| Step::new(key(group, nth), Action::Add(1))).collect())
}

/// Returns whether `is_done` held within so many milliseconds.
fn run(world: &mut World, ms: i64, is_done: impl Fn(&World) -> bool) -> bool {
    let end = world.now + millis(ms).0;
    while !is_done(world) && world.now < end {
        world.advance(true, false).unwrap_or_else(|failure| panic!("{failure}"));
    }
    is_done(world)
}

fn is_at_rest(world: &World) -> bool {
    world.workload.is_at_rest(&world.servers)
}

/// Three groups under transactions that never pause.
fn busy(seed: u64) -> World {
    let mut world = Scripted::world(&Plan {
        seed,
        servers: 4,
        keys: false,
        datagram_bytes: 60_000,
        snapshot_slots: 100_000,
        ..calm(0).plan
    });
    world.heal();
    run(&mut world, 3_000, |_| false);
    world.workload_as_mut::<Scripted>().start_client(async |client| {
        let store = client.with_timeout(Duration::from_secs(20)).store();
        store.put("first", "").await.unwrap();
        assert!(store.set_quota(1 << 30).await.unwrap());
        for server in [0, 1] {
            let to = store.add_group(Some([ServerId(server)].into_iter().collect())).await.unwrap().unwrap();
            let partitions = (0..=PAYERS).map(|nth| partition_of(&key(to, nth), 1)).collect();
            assert!(store.move_partitions(partitions, Move { from: 0, to }).await.unwrap());
        }
    });
    assert!(run(&mut world, 30_000, is_at_rest));
    for payer in 0..PAYERS {
        let payment = add(&[0, 1, 2][payer % 2..], payer);
        world.workload_as_mut::<Scripted>().start_client(async move |client| {
            loop {
                let _ = client.store().change(payment.clone()).await;
            }
        });
    }
    run(&mut world, 200, |_| false);
    world
}

/// Writes and reads every key of the groups that work, and counts those that a transaction has to keep locked.
async fn use_keys(router: Router<impl Groups>, dead: GroupId, blocked: Rc<Cell<u32>>) {
    for group in (0..3).filter(|&group| group != dead) {
        for nth in (0..=PAYERS).rev() {
            if nth < PAYERS && router.awaited_group(vec![key(group, nth)]).await.unwrap() == Some(dead) {
                blocked.set(blocked.get() + 1);
                continue;
            }
            let written = router.change(add(&[group], nth)).await;
            assert_matches!(
                written,
                Ok((_, Reply::Outcomes(_))),
                "group {dead} holds up a key of group {group}: {written:?}"
            );
            assert_matches!(router.ask(Query::Get { key: key(group, nth) }).await, Ok(Reply::Found(_)));
        }
    }
}

/// Returns how often a key was found locked by a transaction that awaits the dead group.
fn lose(dead: GroupId, is_during_freeze: bool, seed: u64) -> u32 {
    let mut world = busy(seed);
    world.workload_as_mut::<Scripted>().start_client(async |client| {
        let every = Some(Duration::from_millis(100));
        let Ok(mut watcher) = Watcher::begin(&client, b"", Start::Now, every).await else { return };
        while watcher.advance(&mut |_| Ok::<_, Error>(())).await.is_ok() {}
    });
    world.workload_as_mut::<Scripted>().start_client(async |client| {
        while feed::export(&client, b"", Vec::new()).await.is_ok() {
            client.pause(Duration::from_millis(100)).await;
        }
    });
    run(&mut world, 300, |_| false);
    // It dies during a freeze, or when another group has prepared a transaction.
    let is_due = Rc::new(Cell::new(false));
    let tell = Rc::clone(&is_due);
    world.workload_as_mut::<Scripted>().start_client(async move |client| {
        let store = client.store();
        store.partitions().await.unwrap();
        if is_during_freeze {
            store.freeze().await.expect("a freeze under endless transactions");
        } else {
            while store.awaited_group(key(2, usize::from(dead))).await.unwrap().is_none() {}
        }
        tell.set(true);
    });
    assert!(run(&mut world, 2_000, |_| is_due.get()), "the client starves");
    let needed = NEEDED[usize::from(dead)];
    needed.iter().for_each(|&server| world.carry_out(Chore::Destroy(server)));
    let left: Vec<_> = (0..4).filter(|server| !needed.contains(server)).collect();
    world.carry_out(Chore::Restart(left[0]));
    run(&mut world, 2_000, |_| false);
    world.workload_as_mut::<Scripted>().kill_clients();
    run(&mut world, 1_000, |_| false);

    let blocked = Rc::new(Cell::new(0));
    let count = Rc::clone(&blocked);
    world.workload_as_mut::<Scripted>().start_client(async move |client| {
        use_keys(client.with_timeout(Duration::from_secs(5)).router(), dead, count).await;
    });
    for server in left {
        let report = world.servers[server].process.as_ref().unwrap().report().unwrap();
        assert_eq!(report.why_not_ready(|_| true), None, "server {server}, without group {dead}");
        let count = Rc::clone(&blocked);
        world
            .workload_as_mut::<Scripted>()
            .start_at(server, async move |router| use_keys(router, dead, count).await);
    }
    assert!(run(&mut world, 20_000, is_at_rest), "group {dead} holds up keys of the others");
    blocked.get()
}

#[needs::long]
#[test]
fn a_group_that_is_lost_for_good_holds_up_only_the_transactions_that_it_has_to_decide() {
    let cases = [(0, true), (0, false), (1, true), (1, false), (2, true), (2, false)];
    let blocked = seeds::run(seeds::chosen(6), |seed| {
        let (dead, is_during_freeze) = cases[usize::try_from(seed).unwrap() % cases.len()];
        Ok(lose(dead, is_during_freeze, seed))
    });
    assert!(
        !seeds::are_representative() || blocked.iter().any(|&keys| keys > 0),
        "no transaction was cut short"
    );
}
