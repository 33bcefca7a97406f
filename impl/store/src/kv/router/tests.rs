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

/// Gives every group its first quota, as the servers do after a roll call.
fn begin_quota(router: &Router<Stores>, bytes: u64) {
    now(router.propose(DIRECTORY, Control::Begin(bytes).encode())).unwrap();
    let quota = now(router.report(DIRECTORY)).unwrap().unwrap().quota.unwrap();
    for group in 1..=router.reach().1 {
        now(router.propose(group, Control::Adopt(quota).encode())).unwrap();
    }
}

fn usage(router: &Router<Stores>, group: GroupId) -> Usage {
    now(router.report(group)).unwrap().unwrap().usage()
}

/// A key in this group.
fn key_in(router: &Router<Stores>, group: GroupId) -> String {
    (0..).map(|key: u32| key.to_string()).find(|key| router.group_of(key.as_bytes()) == group).unwrap()
}

#[test]
fn with_a_quota_raised_revisions_also_cover_earlier_keys_and_plain_changes() {
    let router = router(1);
    begin_quota(&router, u64::MAX);
    run(&router, set("earlier", "1"));
    now(router.raise_revisions(Slot(500))).unwrap();
    let only_if = |key, revision| run(&router, set(key, "x").only_if(Condition::UnchangedSince(revision))).1;
    assert_eq!(only_if("earlier", Slot(400)), Outcome::Unmet);
    let (revision, _) = now(router.change(Change::Put { key: "plain".into(), value: "1".into() })).unwrap();
    assert!(revision > Slot(500), "{revision}");
    assert_eq!(
        (only_if("plain", Slot(999_999)), only_if("plain", revision)),
        (Outcome::Unmet, Outcome::Done)
    );
}

#[test]
fn a_transaction_over_groups_is_refused_whole_if_one_is_full_and_leaves_nothing_locked() {
    let router = router(2);
    assert_eq!(now(router.set_quota(2000)), Ok(false), "not before the roll call");
    begin_quota(&router, u64::MAX);
    assert_eq!(now(router.set_quota(2000)), Ok(true));
    let (keys, long) = ([0, 1].map(|group| key_in(&router, group)), "v".repeat(1000));
    for values in [["short", &long], [&long, "short"]] {
        let steps = vec![set(&keys[0], values[0]), set(&keys[1], values[1])];
        assert_eq!(now(router.change(Change::steps(steps))).unwrap().1, OVER_QUOTA);
        for group in [0, 1] {
            assert_eq!((usage(&router, group).keys, usage(&router, group).share), (0, Some(1000)));
            assert_eq!(now(router.unfinished(group)).unwrap(), Unfinished::default());
        }
    }
}

#[test]
fn partitions_move_in_a_store_beyond_its_quota_and_take_their_share_and_all_their_keys_along() {
    const KEYS: usize = 40_000; // Pages end with keys of other partitions.
    let router = router(1);
    let keys: Vec<_> = (0..KEYS).map(|key| key.to_string()).collect();
    for keys in keys.chunks(4000) {
        now(router.change(Change::steps(keys.iter().map(|key| set(key, "v")).collect()))).unwrap();
    }
    begin_quota(&router, 4096);
    let partitions: Vec<_> = (0..100).collect();
    let moving = keys.iter().filter(|key| partition_of(key.as_bytes(), 1) < 100).count() as u64;
    for (way, moved, share) in [(Move { from: 0, to: 1 }, moving, 100), (Move { from: 1, to: 0 }, 0, 0)] {
        assert!(now(router.move_partitions(&partitions, way)).unwrap());
        let found = [0, 1].map(|group| (usage(&router, group).keys, usage(&router, group).share));
        assert_eq!(found, [(KEYS as u64 - moved, Some(4096 - share)), (moved, Some(share))]);
    }
}

#[test]
fn a_scan_passes_over_any_number_of_expired_keys() {
    let router = router(1);
    begin_quota(&router, u64::MAX);
    for batch in 0..10 {
        let over = || Action::Put { value: Vec::new(), lifetime: Lifetime::Millis(0) };
        now(router.change(Change::steps(
            (0..4000).map(|key| Step::new(format!("{batch}.{key}"), over())).collect(),
        )))
        .unwrap();
    }
    run(&router, set("last", "v"));
    let (entries, more, _) =
        now(router.scan(Scan { prefix: Vec::new(), after: None, max: 10, values: false })).unwrap();
    assert_eq!(
        (entries.into_iter().map(|(key, _)| key).collect::<Vec<_>>(), more),
        (vec![b"last".to_vec()], false)
    );
}
