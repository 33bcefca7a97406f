//! The router over bare stores, which answer at once.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::task::{Context, Waker};
use std::time::Duration;

use leasehold::state_machine::Extension;
use leasehold::{Error, ErrorKind};
use leasehold_engine::state_machine::StateMachine;
use leasehold_store::kv::router::*;
use leasehold_store::kv::{Action, Prepare, Query, Reply, Step, Store};
use leasehold_store::pending::Pending;
use spec::Slot;
use spec::shard::{GroupId, Move};

const GROUPS: u16 = 3;

/// Each group's store, and its last slot.
#[derive(Clone)]
struct Stores(Arc<Mutex<Vec<(Store, Slot)>>>);

impl Stores {
    fn new() -> Self {
        Self(Arc::new(Mutex::new(
            (0..GROUPS).map(|group| (Store::shard(group, GROUPS), Slot::NONE)).collect(),
        )))
    }

    fn answer<T: Send + 'static>(
        &self,
        group: GroupId,
        call: impl FnOnce(&mut (Store, Slot)) -> T,
    ) -> Pending<T> {
        let mut stores = self.0.lock().unwrap();
        let is_removed = stores[0].0.removed_groups().iter().any(|&(other, _)| other == group);
        let answer = if is_removed {
            Err(Error::new(ErrorKind::Removed, "removed"))
        } else {
            Ok(call(&mut stores[usize::from(group)]))
        };
        Pending::begin(async move { answer })
    }
}

impl Groups for Stores {
    fn propose(&self, group: GroupId, change: Vec<u8>) -> Pending<(Slot, Vec<u8>)> {
        self.answer(group, |(store, slot)| {
            *slot = slot.next();
            (*slot, store.apply(*slot, &change))
        })
    }

    fn read(&self, group: GroupId, query: Vec<u8>) -> Pending<Vec<u8>> {
        self.answer(group, |(store, _)| store.query(&query))
    }

    async fn pause(&self, _: Duration) {}

    fn timeout(&self) -> Duration {
        Duration::from_secs(5)
    }

    fn late(&self) -> Error {
        Error::new(ErrorKind::NoAnswer, "late")
    }

    fn unexpected() -> Error {
        panic!("the store's response cannot be decoded")
    }
}

fn finish(future: impl Future<Output = ()>) {
    assert!(std::pin::pin!(future).poll(&mut Context::from_waker(Waker::noop())).is_ready());
}

/// Commits a transaction in group 1, as if the client died before telling group 2. Returns the key that group 2 must set to 1.
async fn half_finished(router: &Router<Stores>) -> Vec<u8> {
    let key = |group| (0..).map(|byte| vec![byte]).find(|key| router.group_of(key) == group).unwrap();
    let part =
        |group| (group, Prepare { steps: vec![Step::new(key(group), Action::Add(1))], ..Prepare::default() });
    let Prepared { id, .. } = router.prepare(vec![part(1), part(2)]).await.unwrap().ok().unwrap();
    assert_eq!(router.end(1, id, true, id.slot).await, Ok(true));
    key(2)
}

#[test]
fn a_group_is_removed_only_when_it_is_empty_and_nobody_waits_for_its_decisions() {
    let groups = Stores::new();
    let router = Router::new(groups.clone(), GROUPS);
    finish(async {
        let key = half_finished(&router).await;
        assert_eq!(router.remove(1).await, Ok(false));
        let homes = router.partitions().await.unwrap();
        let all: Vec<_> = (0..).zip(homes).filter(|&(_, group)| group == 1).map(|(it, _)| it).collect();
        assert_eq!(router.move_partitions(&all, Move { from: 1, to: 0 }).await, Ok(true));
        assert_eq!(router.remove(1).await, Err(Error::new(ErrorKind::NoAnswer, "late")));
        assert_eq!(router.move_partitions(&all, Move { from: 0, to: 1 }).await, Ok(false), "it is closed");
        assert_eq!(router.ask(Query::Get { key }).await, Ok(Reply::Found("1".into())));
        assert_eq!(router.remove(1).await, Ok(true));
    });
    let (directory, mut restored) = (&groups.0.lock().unwrap()[0].0, Store::shard(0, GROUPS));
    restored.restore(&directory.snapshot().unwrap()).unwrap();
    assert_eq!(&restored, directory);
}

#[test]
fn a_steward_that_has_not_heard_of_the_coordinator_aborts_nothing_that_was_committed() {
    let groups = Stores::new();
    let (router, steward) = (Router::new(groups.clone(), GROUPS), Router::new(groups.clone(), 1));
    finish(async {
        let (key, mut known) = (half_finished(&router).await, BTreeSet::new());
        for _ in 0..2 {
            steward.tend(2, &mut known).await.unwrap();
        }
        assert_eq!(router.ask(Query::Get { key }).await, Ok(Reply::Found("1".into())));
    });
}
