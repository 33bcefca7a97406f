//! The router over stores in memory, one for each group.

use std::assert_matches;
use std::sync::Mutex;

use leasehold_engine::state_machine::StateMachine;

use spec::shard::Move;

use super::resolve::Unfinished;
use super::*;
use crate::client::REQUEST_BYTES_MAX;
use crate::kv::control::Control;
use crate::kv::{Lifetime, Prepare, Store, Usage, allowance, partition_of};

mod move_tests;
mod progress_tests;
mod read_tests;

fn fault(message: &str) -> Error {
    Error::new(ErrorKind::Other, message)
}

/// Sees each request, with its group and whether it is an update, before the group does. It may refuse it.
type Meddler = Arc<dyn Fn(GroupId, bool) -> Result<(), Error> + Send + Sync>;

/// Each group's store and last slot. After every update its replicated state is replaced by that of its snapshot.
#[derive(Clone)]
struct Stores(Arc<Mutex<Vec<(Store, Slot)>>>, u16, Option<Meddler>);

impl Stores {
    fn admit(&self, group: GroupId, is_update: bool, bytes: usize) -> Result<(), Error> {
        if bytes > REQUEST_BYTES_MAX {
            return Err(fault("too long"));
        }
        self.2.as_ref().map_or(Ok(()), |meddle| meddle(group, is_update))
    }
}

/// Another client of the same stores, whose requests `meddle` sees first.
fn meddled(
    router: &Router<Stores>,
    meddle: impl Fn(GroupId, bool) -> Result<(), Error> + Send + Sync + 'static,
) -> Router<Stores> {
    let Stores(stores, initial_groups, _) = router.reach().clone();
    Router::new(Stores(stores, initial_groups, Some(Arc::new(meddle))), initial_groups)
}

fn with_store<T>(router: &Router<Stores>, group: GroupId, act: impl FnOnce(&mut Store) -> T) -> T {
    act(&mut router.reach().0.lock().unwrap()[usize::from(group)].0)
}

impl Groups for Stores {
    fn propose(&self, group: GroupId, change: Vec<u8>) -> Pending<(Slot, Vec<u8>)> {
        if let Err(error) =
            self.admit(group, true, change.len().saturating_sub(allowance::of_update(&change)))
        {
            return Pending::begin(async move { Err(error) });
        }
        let (store, slot) = &mut self.0.lock().unwrap()[usize::from(group)];
        *slot = slot.next();
        let applied = (*slot, store.apply(*slot, &change));
        let mut restored = Store::shard(group, self.1);
        restored.restore(&store.snapshot().unwrap()).unwrap();
        let old = std::mem::replace(store, restored);
        (store.stopwatch, store.recency, store.views) = (old.stopwatch, old.recency, old.views);
        Pending::begin(async { Ok(applied) })
    }

    fn read(&self, group: GroupId, query: Vec<u8>) -> Pending<Vec<u8>> {
        let admitted = self.admit(group, false, query.len().saturating_sub(allowance::of_query(&query)));
        let answer = admitted.map(|()| self.0.lock().unwrap()[usize::from(group)].0.query(&query));
        Pending::begin(async { answer })
    }

    async fn pause(&self, _: Duration) {}

    fn timeout(&self) -> Duration {
        5 * TIMEOUT
    }

    fn late(&self) -> Error {
        fault("late")
    }

    fn unexpected() -> Error {
        fault("unexpected")
    }
}

/// A store that was founded with `initial_groups` groups, and one more group without partitions.
fn router(initial_groups: u16) -> Router<Stores> {
    let stores = (0..=initial_groups).map(|group| (Store::shard(group, initial_groups), Slot::NONE));
    Router::new(Stores(Arc::new(Mutex::new(stores.collect())), initial_groups, None), initial_groups)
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
    assert_eq!(now(router.raise_revisions(Slot(u64::MAX))), Err(fault("unexpected")));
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

#[needs::long]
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

#[needs::long]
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

#[test]
fn a_change_at_a_revision_takes_no_other_also_if_the_key_changes_between_its_two_requests() {
    let router = router(1);
    let (old, _) = run(&router, set("k", "1"));
    let (new, _) = run(&router, set("k", "2"));
    let (later, _) = run(&router, set("other", "3"));
    let delete = |router: &Router<Stores>, revisions: &[Slot]| {
        now(router.change_at(b"k", revisions, Action::Delete)).unwrap().1
    };
    let [unmet, done] = [Outcome::Unmet, Outcome::Done].map(|outcome| Reply::Outcomes(vec![outcome]));
    assert_eq!(delete(&router, &[old, later, Slot(999_999)]), unmet);
    let writer = router.clone();
    let overtaken = meddled(&router, move |_, is_update| {
        if is_update {
            run(&writer, set("k", "2"));
        }
        Ok(())
    });
    assert_eq!(delete(&overtaken, &[new]), unmet);
    let (newest, _) = run(&router, set("k", "4"));
    assert_eq!((delete(&router, &[old, newest]), delete(&router, &[newest])), (done, unmet));
}

#[test]
fn in_redis_dialect_a_padded_number_is_none_and_an_idle_persist_no_change_in_one_group_or_across() {
    for is_across in [false, true] {
        let router = router(2);
        begin_quota(&router, u64::MAX);
        let (redis, [key, other]) =
            (router.clone().in_dialect(Dialect::Redis), [0, 1].map(|it| key_in(&router, it)));
        let in_redis = |mut steps: Vec<Step>| {
            let last = steps.len() - 1;
            steps.extend(is_across.then(|| set(&other, "x")));
            let (_, Reply::Outcomes(mut outcomes)) = now(redis.change(Change::steps(steps))).unwrap() else {
                panic!()
            };
            outcomes.swap_remove(last)
        };
        let (add, get) = (Step::new(&*key, Action::Add(1)), || run(&router, Step::new(&*key, Action::Get)).1);
        for text in ["007", "+5", "-0", "-01", "00"] {
            assert_eq!(in_redis(vec![set(&key, text), add.clone()]), Outcome::NotANumber, "{text}");
            assert_matches!(get(), Outcome::Found(entry) if entry.value == text.as_bytes(), "{text}");
            assert_matches!(run(&router, add.clone()).1, Outcome::Number(_), "natively, {text}");
        }
        for (text, sum) in [("0", 1), ("-10", -9), ("100", 101)] {
            assert_eq!(in_redis(vec![set(&key, text), add.clone()]), Outcome::Number(sum));
        }
        let (before, persist) = (get(), Step::new(&*key, Action::Live(Lifetime::Endless)));
        assert_eq!((in_redis(vec![persist.clone()]), get()), (Outcome::Done, before));
        in_redis(vec![Step::new(&*key, Action::Live(Lifetime::Millis(50))), persist]);
        assert_matches!(get(), Outcome::Found(Entry { lives_ms: None, .. }));
    }
}

#[test]
fn without_a_quota_a_store_gives_the_results_of_the_last_release_in_every_dialect() {
    let router = router(1).in_dialect(Dialect::Redis);
    run(&router, set("k", "007"));
    assert_eq!(run(&router, Step::new("k", Action::Add(1))).1, Outcome::Number(8));
}

#[test]
fn a_coordinator_that_fails_keeps_no_other_transaction_from_being_ended() {
    let router = router(3);
    for coordinator in [0, 1] {
        let key =
            (0..).map(|it: u32| format!("{coordinator} {it}")).find(|it| router.group_of(it.as_bytes()) == 2);
        let part = Prepare { steps: vec![set(&key.unwrap(), "v")], ..Prepare::default() };
        assert!(now(router.prepare(vec![(coordinator, Prepare::default()), (2, part)])).unwrap().is_ok());
    }
    let resolver = meddled(&router, |group, _| if group == 0 { Err(fault("down")) } else { Ok(()) });
    let mut known = BTreeSet::new();
    assert_eq!([(); 2].map(|()| now(resolver.tend(2, &mut known))), [Ok(()), Err(fault("down"))]);
    let (prepared, _) = now(router.unfinished(2)).unwrap();
    assert_eq!(prepared.iter().map(|(id, _)| id.coordinator).collect::<Vec<_>>(), [0]);
}
