//! A seeded simulation: groups process requests in any order and respond late or never, while partitions move and clients die.

use std::collections::BTreeSet;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Waker};
use std::time::Duration;

use leasehold_engine::rng::Rng;
use leasehold_engine::state_machine::StateMachine;
use leasehold_store::kv::router::*;
use leasehold_store::kv::{Action, Prepare, Question, Reply, Step, Store};
use leasehold_store::pending::Pending;
use spec::Slot;
use spec::shard::{GroupId, Move};
use tokio::sync::oneshot;

use super::seeds;

use payments::{Client, SharedCounts};

mod payments;
mod readers;

const GROUPS: u16 = 3;

/// Why a request has no answer.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Failed {
    /// It may have been carried out, or may be later.
    Unknown,
    Late,
    Removed,
}

/// A request in flight.
struct Request {
    group: GroupId,
    bytes: Vec<u8>,
    /// Receives the slot and the reply; the slot is `Slot::NONE` for a question.
    done: oneshot::Sender<Result<(Slot, Vec<u8>), Failed>>,
    is_change: bool,
}

#[derive(Default)]
struct World {
    stores: Vec<(Store, u64)>,
    under_way: Vec<Request>,
    pauses: Vec<oneshot::Sender<()>>,
}

impl World {
    fn is_removed(&self, group: GroupId) -> bool {
        self.stores[0].0.removed().iter().any(|&(other, _)| other == group)
    }
}

#[derive(Clone)]
struct Simulated(Arc<Mutex<World>>);

impl Simulated {
    fn new() -> Self {
        let stores = (0..GROUPS).map(|group| (Store::shard(group, GROUPS), 0)).collect();
        Self(Arc::new(Mutex::new(World { stores, ..World::default() })))
    }

    fn world<T>(&self, act: impl FnOnce(&mut World) -> T) -> T {
        act(&mut self.0.lock().unwrap())
    }

    fn request(&self, group: GroupId, bytes: Vec<u8>, is_change: bool) -> Pending<(Slot, Vec<u8>), Failed> {
        let (done, answer) = oneshot::channel();
        self.world(|world| world.under_way.push(Request { group, bytes, done, is_change }));
        Pending::begin(async move { answer.await.unwrap_or(Err(Failed::Unknown)) })
    }

    /// Delivers or drops one request in flight.
    fn step(&self, rng: &mut Rng, loses: bool) {
        self.world(|world| {
            if !world.pauses.is_empty() && rng.percent(30) {
                let at = place(rng, world.pauses.len());
                let _ = world.pauses.swap_remove(at).send(());
            }
            if world.under_way.is_empty() {
                return;
            }
            let at = place(rng, world.under_way.len());
            let Request { group, bytes, done, is_change } = world.under_way.swap_remove(at);
            if loses && rng.percent(1) {
                return; // The client will be told that the outcome is unknown.
            }
            if world.is_removed(group) {
                return drop(done.send(Err(Failed::Removed)));
            }
            let (store, slot) = &mut world.stores[usize::from(group)];
            let answer = if is_change {
                *slot += 1;
                (Slot(*slot), store.apply(Slot(*slot), &bytes))
            } else {
                (Slot::NONE, store.query(&bytes))
            };
            if !(loses && rng.percent(1)) {
                let _ = done.send(Ok(answer));
            }
        });
    }
}

impl Groups for Simulated {
    type Error = Failed;

    fn propose(&self, group: GroupId, change: Vec<u8>) -> Pending<(Slot, Vec<u8>), Failed> {
        self.request(group, change, true)
    }

    fn read(&self, group: GroupId, question: Vec<u8>) -> Pending<Vec<u8>, Failed> {
        let answer = self.request(group, question, false);
        Pending::begin(async move { Ok(answer.await?.1) })
    }

    async fn pause(&self, _: Duration) {
        let (done, over) = oneshot::channel();
        self.world(|world| world.pauses.push(done));
        let _ = over.await;
    }

    fn timeout(&self) -> Duration {
        Duration::from_secs(5)
    }

    fn late(&self) -> Failed {
        Failed::Late
    }

    fn unexpected() -> Failed {
        panic!("the store's response cannot be decoded")
    }

    fn is_removed(error: &Failed) -> bool {
        *error == Failed::Removed
    }
}

fn place(rng: &mut Rng, length: usize) -> usize {
    usize::try_from(rng.below(length as u64)).unwrap()
}

type Task = Pin<Box<dyn Future<Output = ()>>>;

fn run(seed: u64) -> (i64, u64, u64) {
    let (mut rng, groups, shared) = (Rng::seeded(seed), Simulated::new(), SharedCounts::default());
    let router = || Router::new(groups.clone(), GROUPS);
    let mut begun = 0;
    let mut begin = |rng: &mut Rng| -> Task {
        begun += 1;
        let (rng, shared) = (Rng::seeded(rng.next_u64()), shared.clone());
        let client = Client { router: router(), groups: GROUPS, rng, shared };
        Box::pin(client.work(begun))
    };
    let mut tasks: Vec<Task> = (0..5).map(|_| begin(&mut rng)).collect();
    for step in 0..6_000 {
        if step % 1_000 == 999 && seed % 2 == 1 {
            let (router, shared) = (router(), shared.clone());
            tasks[0] = Box::pin(async move {
                payments::remove(&router, 1, &shared).await;
                std::future::pending::<()>().await;
            });
        }
        let at = place(&mut rng, tasks.len());
        if rng.below(200) == 0 {
            tasks[at] = begin(&mut rng); // The client dies and is replaced.
        }
        assert!(tasks[at].as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
        groups.step(&mut rng, true);
    }
    drop(tasks);
    // Deliver everything in flight. Then the servers end the remaining transactions.
    while groups.world(|world| !world.under_way.is_empty()) {
        groups.step(&mut rng, false);
    }
    finish(&groups, &mut rng, async {
        let mut known = vec![BTreeSet::new(); GROUPS.into()];
        for _ in 0..4 {
            for group in 0..GROUPS {
                router().tend(group, &mut known[usize::from(group)]).await.unwrap();
            }
        }
    });
    groups.world(|world| {
        let there = || (0..).zip(&world.stores).filter(|&(group, _)| !world.is_removed(group));
        let stores = || there().map(|(_, (store, _))| |question: &[u8]| store.query(question));
        assert!(stores().all(payments::is_settled));
        payments::check(stores(), &shared).unwrap();
    });
    shared.with(|counts| (counts.paid(), counts.moves, counts.removed.min(1)))
}

/// Runs a future to completion, without faults.
fn finish(groups: &Simulated, rng: &mut Rng, future: impl Future<Output = ()>) {
    let mut future = std::pin::pin!(future);
    while future.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending() {
        groups.step(rng, false);
    }
}

#[needs::long]
#[test]
fn money_is_neither_made_nor_lost_while_clients_die_and_keys_move() {
    let runs = seeds::run(seeds::chosen(seeds::MANY as u64), |seed| Ok(run(seed)));
    if runs.len() < seeds::MANY {
        return; // Somebody repeats a seed, which cannot reach the totals below.
    }
    let (paid, moved, removed) =
        runs.into_iter().fold((0, 0, 0), |sum, run| (sum.0 + run.0, sum.1 + run.1, sum.2 + run.2));
    assert!(paid > 2_000 && moved > 100, "{paid} payments, {moved} partitions moved");
    assert!(removed > 10, "{removed} groups removed");
}

/// Commits a transaction in group 1, as if the client died before telling group 2. Returns the key that group 2 must set to 1.
async fn half_finished(router: &Router<Simulated>) -> Vec<u8> {
    let key = |group| (0..).map(|byte| vec![byte]).find(|key| router.group_of(key) == group).unwrap();
    let part =
        |group| (group, Prepare { steps: vec![Step::new(key(group), Action::Add(1))], ..Prepare::default() });
    let Prepared { id, .. } = router.prepare(vec![part(1), part(2)]).await.unwrap().ok().unwrap();
    assert_eq!(router.end(1, id, true, id.slot).await, Ok(true));
    key(2)
}

#[test]
fn a_group_is_removed_only_when_it_is_empty_and_nobody_waits_for_its_decisions() {
    let groups = Simulated::new();
    let router = Router::new(groups.clone(), GROUPS);
    finish(&groups, &mut Rng::seeded(1), async {
        let key = half_finished(&router).await;
        assert_eq!(router.remove(1).await, Ok(false));
        let homes = router.partitions().await.unwrap();
        let all: Vec<_> = (0..).zip(homes).filter(|&(_, group)| group == 1).map(|(it, _)| it).collect();
        assert_eq!(router.move_partitions(&all, Move { from: 1, to: 0 }).await, Ok(true));
        assert_eq!(router.remove(1).await, Err(Failed::Late));
        assert_eq!(router.move_partitions(&all, Move { from: 0, to: 1 }).await, Ok(false), "it is closed");
        assert_eq!(router.ask(Question::Get { key }).await, Ok(Reply::Found("1".into())));
        assert_eq!(router.remove(1).await, Ok(true));
    });
    groups.world(|world| {
        let (directory, mut restored) = (&world.stores[0].0, Store::shard(0, GROUPS));
        restored.restore(&directory.snapshot().unwrap()).unwrap();
        assert_eq!(&restored, directory);
    });
}

#[test]
fn a_steward_that_has_not_heard_of_the_coordinator_aborts_nothing_that_was_committed() {
    let groups = Simulated::new();
    let (router, steward) = (Router::new(groups.clone(), GROUPS), Router::new(groups.clone(), 1));
    finish(&groups, &mut Rng::seeded(1), async {
        let (key, mut known) = (half_finished(&router).await, BTreeSet::new());
        for _ in 0..2 {
            steward.tend(2, &mut known).await.unwrap();
        }
        assert_eq!(router.ask(Question::Get { key }).await, Ok(Reply::Found("1".into())));
    });
}
