//! The quota, and the bounds on memory and on the work of one update or query.

use super::*;
use crate::kv::control::{Control, Inquiry};
use crate::kv::lifetimes::TICK_KEYS_MAX;
use crate::kv::query::SKIPPED_MAX;
use crate::kv::store::LONG_TICK_BYTES;

fn with_quota(bytes: u64) -> Store {
    let mut store = Store::default();
    store.apply(Slot(1), &Control::Begin(bytes).encode());
    store
}

/// Applies the tick that the leader proposes at this time. Returns its length.
fn tick(store: &mut Store, slot: u64, ms: i64) -> usize {
    let tick = store.pass_time(ServerId(0), LocalTime(0) + millis(ms)).unwrap();
    store.apply(Slot(slot), &tick);
    tick.len()
}

/// Writes three ticks' worth of keys that live for 100 ms, in slots 2 to 4.
fn crowd(store: &mut Store) {
    for slot in 2..=4 {
        let key = |key| set(&format!("{slot}{key}"), "v", Lifetime::Millis(100));
        run(store, slot, &(0..TICK_KEYS_MAX).map(key).collect::<Vec<_>>());
    }
}

#[test]
fn a_change_that_grows_the_store_beyond_its_quota_is_refused_whole_and_hidden_from_watchers() {
    let mut store = with_quota(2 * (1 + 4 + 64));
    run(&mut store, 2, &[set("a", "1234", Lifetime::Endless), set("n", "9999", Lifetime::Endless)]);
    let before = store.clone();
    let growing = [
        put("b", ""),
        put("a", "12345"),
        Change::PutIfAbsent { key: "b".into(), value: "".into() },
        Change::Swap { key: "a".into(), expected: "1234".into(), value: "12345".into() },
        Change::steps(vec![Step::new("n", Action::Add(1))]),
        Change::steps(vec![Step::new("a", Action::Append("5".into()))]),
        Change::steps(vec![Step::new("a", Action::Delete), set("b", "12345", Lifetime::Millis(5))]),
        Change::Prepare(Prepare { steps: vec![set("b", "", Lifetime::Endless)], ..Prepare::default() }),
    ];
    for change in growing {
        let result = store.apply(Slot(3), &change.encode());
        assert_eq!(Reply::decode(&result), Ok(Reply::TooMuch), "{change:?}");
        assert_eq!(store, before, "{change:?}");
    }
}

#[test]
fn beyond_the_quota_keys_are_read_replaced_shrunk_given_lifetimes_and_deleted() {
    let mut store = with_quota(1000);
    run(&mut store, 2, &[set("a", "1234", Lifetime::Endless), set("b", "1234", Lifetime::Endless)]);
    store.apply(Slot(3), &Control::Set(1).encode());
    assert_eq!(apply(&mut store, 4, &put("a", "4321")), Reply::Replaced);
    assert_eq!(apply(&mut store, 5, &put("a", "1")), Reply::Replaced);
    assert_eq!(
        run(&mut store, 6, &[set("c", "1", Lifetime::Endless), Step::new("b", Action::Delete)]).len(),
        2
    );
    assert_eq!(run(&mut store, 7, &[Step::new("c", Action::Live(Lifetime::Millis(9)))]), [Outcome::Done]);
    assert_eq!(store.report().bytes, 2 * (2 + 64) + (1 + 128));
    assert_eq!(get(&store, "a"), Reply::Found("1".into()));
    run(&mut store, 8, &["a", "c"].map(|key| Step::new(key, Action::Delete)));
    assert_eq!((store.report().keys, store.report().bytes), (0, 0));
}

/// Servers of the earlier release take part until then.
#[test]
fn before_the_first_quota_results_and_snapshots_are_those_of_a_release_without_quotas() {
    let mut store = Store::default();
    let present = |call, server| Control::Present { call, server: ServerId(server), affords: 9 };
    for (slot, control) in (1..).zip([Control::Call(7), present(7, 0), present(6, 1), Control::Set(1)]) {
        assert_eq!(Change::decode(&control.encode()), None);
        assert_eq!(store.apply(Slot(slot), &control.encode()), Reply::Malformed.encode());
    }
    assert_eq!(store.snapshot(), Store::default().snapshot());
    assert_eq!(store.report().roll_call.present, [(ServerId(0), 9)].into());
    let foreign = Step::new("k", Action::Get).only_if(Condition::UnchangedSince(Slot(999)));
    assert_eq!(run(&mut store, 5, &[set("k", "v", Lifetime::Millis(0)), foreign])[1], found("v", 5, Some(0)));
}

#[test]
fn a_late_default_or_copy_does_not_replace_a_quota_that_was_set() {
    let mut store = with_quota(1000);
    let first = store.quota.unwrap();
    for (slot, control) in (2..).zip([Control::Set(5), Control::Begin(1000), Control::Adopt(first)]) {
        store.apply(Slot(slot), &control.encode());
    }
    assert_eq!(store.report().usage().share, Some(5));
}

#[test]
fn a_value_that_shrinks_gives_its_memory_back() {
    let mut store = Store::default();
    apply(&mut store, 1, &put("k", &"x".repeat(500_000)));
    run(&mut store, 2, &[Step::new("k", Action::Append("y".into()))]);
    assert!(store.records.get(b"k").unwrap().capacity() < 600_000);
    apply(&mut store, 3, &put("k", "done"));
    assert!(store.records.get(b"k").unwrap().capacity() < 16);
}

#[test]
fn a_tick_starts_and_removes_a_bounded_number_of_keys_and_the_next_follows_at_once() {
    let mut store = Store::default();
    crowd(&mut store);
    let pending = |store: &Store| {
        store.records.iter().filter(|it| matches!(it.end(), Some(lifetimes::End::Later { .. }))).count()
    };
    for (slot, left) in [(5, 2), (6, 1), (7, 0)] {
        assert_eq!(tick(&mut store, slot, 0) >= LONG_TICK_BYTES, left > 0);
        assert_eq!(pending(&store), left * TICK_KEYS_MAX);
    }
    for (slot, left) in [(8, 2), (9, 1), (10, 0)] {
        assert_eq!(tick(&mut store, slot, 100) >= LONG_TICK_BYTES, left > 0);
        assert_eq!(store.records.len(), (left * TICK_KEYS_MAX) as u64);
    }
}

#[test]
fn a_key_is_gone_on_time_however_many_expire_before_it() {
    let mut store = with_quota(u64::MAX);
    crowd(&mut store);
    run(&mut store, 5, &[set("lock", "7", Lifetime::Millis(101))]);
    (6..10).for_each(|slot| _ = tick(&mut store, slot, 0));
    tick(&mut store, 10, 101);
    assert!(store.records.get(b"lock").is_some(), "its turn has not come");
    assert_eq!(get(&store, "lock"), Reply::NotFound);
    assert_eq!(
        ask(&store, &Query::List { prefix: "l".into(), after: None }),
        Reply::Listed { entries: Vec::new(), more: false }
    );
    let look = || Step::new("lock", Action::Get);
    let cases = [
        (
            set("lock", "bob", Lifetime::Kept).only_if(Condition::Absent),
            Outcome::Done,
            found("bob", 11, None),
        ),
        (Step::new("lock", Action::Add(1)), Outcome::Number(1), found("1", 11, None)),
        (Step::new("lock", Action::Append("x".into())), Outcome::Number(1), found("x", 11, None)),
        (Step::new("lock", Action::Live(Lifetime::Endless)), Outcome::NotFound, Outcome::NotFound),
        (Step::new("lock", Action::Delete), Outcome::NotFound, Outcome::NotFound),
    ];
    for (step, outcome, after) in cases {
        let (mut store, mut restored) = (store.clone(), Store::default());
        assert_eq!(run(&mut store, 11, &[step, look()]), [outcome, after]);
        restored.restore(&store.snapshot().unwrap()).unwrap();
        assert!(restored == store, "the index of expiring keys matches the records");
    }
}

#[test]
fn a_prepared_transaction_commits_with_the_outcomes_that_it_told() {
    let mut store = with_quota(u64::MAX);
    let lifetimes =
        [("over", Lifetime::Millis(0)), ("soon", Lifetime::Millis(50)), ("old", Lifetime::Endless)];
    run(&mut store, 2, &lifetimes.map(|(key, lifetime)| set(key, "7", lifetime)));
    let add = |key| Step::new(key, Action::Add(1));
    let forever = Step::new("soon", Action::Live(Lifetime::Endless));
    let steps =
        vec![add("over"), add("soon"), forever, add("old").only_if(Condition::UnchangedSince(Slot(5)))];
    let outcomes = vec![Outcome::Number(1), Outcome::Number(8), Outcome::Done, Outcome::Unmet];
    let prepared = apply(&mut store, 3, &Change::Prepare(Prepare { steps, ..Prepare::default() }));
    assert_eq!(prepared, Reply::Prepared { revision: Slot(3), outcomes });
    tick(&mut store, 4, 0);
    tick(&mut store, 5, 60);
    let id = TransactionId { coordinator: 0, slot: Slot(3) };
    apply(&mut store, 9, &Change::End { id, commit: true, since: id.slot });
    assert_eq!(
        ["over", "soon", "old"].map(|key| get(&store, key)),
        ["1", "8", "7"].map(|it| Reply::Found(it.into()))
    );
}

/// A guard that always holds makes the store run the steps, and roll them back.
#[test]
fn plain_puts_are_prepared_as_if_they_had_been_tried_out() {
    let lifetimes =
        [("over", Lifetime::Millis(0)), ("soon", Lifetime::Millis(50)), ("old", Lifetime::Endless)];
    let puts = ["over", "soon", "old", "new", "old"].map(|key| set(key, "a longer value", Lifetime::Endless));
    let mut is_prepared = Vec::new();
    for quota in (300..1500).step_by(10) {
        let mut store = with_quota(u64::MAX);
        run(&mut store, 2, &lifetimes.map(|(key, lifetime)| set(key, "7", lifetime)));
        store.apply(Slot(3), &Control::Set(quota).encode());
        let [plain, tried] =
            [vec![], vec![Guard { key: "old".into(), condition: Condition::Always }]].map(|guards| {
                let mut store = store.clone();
                let prepare = Change::Prepare(Prepare { guards, steps: puts.to_vec(), ..Prepare::default() });
                (apply(&mut store, 4, &prepare), store)
            });
        assert_eq!(plain, tried, "with a quota of {quota}");
        is_prepared.push(matches!(plain.0, Reply::Prepared { .. }));
    }
    is_prepared.dedup();
    assert_eq!(is_prepared, [false, true]);
}

#[test]
fn a_page_passes_over_a_bounded_number_of_keys() {
    let mut store = with_quota(u64::MAX);
    let key = |key: usize| format!("{key:06}");
    for index in 0..SKIPPED_MAX + 9 {
        run(&mut store, 2, &[set(&key(index), "v", Lifetime::Millis(0))]);
    }
    let scan = Query::Scan { prefix: Vec::new(), after: None, max: 10, values: false };
    let of_move = Inquiry::Partitions { partitions: Vec::new(), after: None };
    // In tests a move searches 64 leaves, and keys that arrive in order leave those half full.
    for (query, passed) in
        [(scan.encode(), SKIPPED_MAX), (of_move.encode(), 64 * crate::kv::leaf::LEAF_MAX / 2)]
    {
        let Ok(Reply::Scanned { entries, more: true, .. }) = Reply::decode(&store.query(&query)) else {
            panic!()
        };
        assert_eq!(entries.into_iter().map(|(key, _)| key).collect::<Vec<_>>(), [key(passed).into_bytes()]);
    }
}

#[test]
fn keys_leave_with_their_partition_also_if_the_router_does_not_name_them() {
    let mut store = Store::default();
    run(&mut store, 1, &[set("a", "1", Lifetime::Millis(9)), set("b", "2", Lifetime::Endless)]);
    let moves = vec![(partition_of(b"a", 1), Move { from: 0, to: 1 })];
    apply(&mut store, 2, &Change::Prepare(Prepare { moves, ..Prepare::default() }));
    let id = TransactionId { coordinator: 0, slot: Slot(2) };
    apply(&mut store, 3, &Change::End { id, commit: true, since: id.slot });
    assert_eq!(store.entries().collect::<Vec<_>>(), [(&b"b"[..], &b"2"[..], None)]);
    assert!(store.lifetimes.is_empty());
}
