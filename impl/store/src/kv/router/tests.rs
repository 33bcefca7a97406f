//! The router over stores in memory, one for each group.

use std::sync::Mutex;

use leasehold_engine::state_machine::StateMachine;

use super::*;
use crate::kv::{Condition, Store};

/// Each group's store and last slot. After every update the store is replaced by one restored from its snapshot.
#[derive(Clone)]
struct Stores(Arc<Mutex<Vec<(Store, Slot)>>>, u16);

impl Groups for Stores {
    type Error = &'static str;

    fn propose(&self, group: GroupId, change: Vec<u8>) -> Pending<(Slot, Vec<u8>), Self::Error> {
        let (store, slot) = &mut self.0.lock().unwrap()[usize::from(group)];
        *slot = slot.next();
        let applied = (*slot, store.apply(*slot, &change));
        let snapshot = store.snapshot().unwrap();
        *store = Store::shard(group, self.1);
        store.restore(&snapshot).unwrap();
        Pending::begin(async { Ok(applied) })
    }

    fn read(&self, group: GroupId, question: Vec<u8>) -> Pending<Vec<u8>, Self::Error> {
        let answer = self.0.lock().unwrap()[usize::from(group)].0.query(&question);
        Pending::begin(async { Ok(answer) })
    }

    async fn pause(&self, _: Duration) {}

    fn timeout(&self) -> Duration {
        TIMEOUT
    }

    fn late(&self) -> Self::Error {
        "late"
    }

    fn unexpected() -> Self::Error {
        "unexpected"
    }

    fn is_removed(_: &Self::Error) -> bool {
        false
    }
}

/// A store that was founded with `initial_groups` groups, and one more group without partitions.
fn router(initial_groups: u16) -> Router<Stores> {
    let stores = (0..=initial_groups).map(|group| (Store::shard(group, initial_groups), Slot::NONE));
    Router::new(Stores(Arc::new(Mutex::new(stores.collect())), initial_groups), initial_groups)
}

/// The result of a future that never waits.
fn now<T>(future: impl Future<Output = T>) -> T {
    let mut context = std::task::Context::from_waker(std::task::Waker::noop());
    let std::task::Poll::Ready(result) = std::pin::pin!(future).poll(&mut context) else {
        panic!("it waits")
    };
    result
}

fn set(key: &str, value: &str) -> Step {
    Step::new(key, Action::Put { value: value.into(), lifetime: Lifetime::Endless })
}

/// Runs one step. Returns its revision and outcome.
fn run(router: &Router<Stores>, step: Step) -> (Slot, Outcome) {
    match now(router.change(Change::steps(vec![step]))).unwrap() {
        (revision, Reply::Outcomes(mut outcomes)) => (revision, outcomes.remove(0)),
        (_, reply) => panic!("{reply:?}"),
    }
}

#[test]
fn raised_revisions_are_higher_in_every_group_and_serve_as_conditions() {
    let router = router(3);
    now(router.raise_revisions(Slot(500))).unwrap();
    now(router.raise_revisions(Slot(7))).unwrap();
    for key in (0..20).map(|key| key.to_string()) {
        let (revision, _) = run(&router, set(&key, "new"));
        assert!(revision > Slot(500), "{key}: {revision}");
        let only_if = |revision| run(&router, set(&key, "x").only_if(Condition::UnchangedSince(revision))).1;
        assert_eq!((only_if(Slot(500)), only_if(revision)), (Outcome::Unmet, Outcome::Done));
    }
    assert_eq!(now(router.raise_revisions(Slot(u64::MAX))), Err("unexpected"));
}

#[test]
fn revisions_go_on_rising_in_a_new_group_also_for_a_key_that_was_absent_when_it_moved() {
    let router = router(1);
    now(router.raise_revisions(Slot(500))).unwrap();
    let (old, _) = run(&router, set("lock", "ann"));
    run(&router, Step::new("lock", Action::Delete));
    assert!(now(router.move_partitions(&[partition_of(b"lock", 1)], Move { from: 0, to: 1 })).unwrap());
    assert!(run(&router, set("lock", "bob")).0 > old);
}
