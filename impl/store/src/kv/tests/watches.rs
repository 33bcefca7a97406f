//! The switch, and guards on keys that are absent.

use super::*;
use crate::kv::tombstones::TOMBSTONES_MAX;

fn watch(store: &Store, key: &str) -> Change {
    let reply = ask(store, &Query::Read(vec![Step::new(key, Action::Watch)]));
    let Reply::Outcomes(outcomes) = reply else { panic!("{reply:?}") };
    let [Outcome::Absent(revision)] = outcomes[..] else { panic!("{outcomes:?}") };
    let guards = vec![Guard { key: key.into(), condition: Condition::AbsentSince(revision) }];
    Change::Transaction { guards, steps: Vec::new() }
}

/// Whether the guard holds, here and at a server that has restored a snapshot.
fn holds(store: &Store, slot: u64, guarded: &Change) -> bool {
    let mut restored = Store::default();
    restored.restore(&store.snapshot().unwrap()).unwrap();
    let reply = apply(&mut store.clone(), slot, guarded);
    assert_eq!(apply(&mut restored, slot, guarded), reply);
    assert!(matches!(reply, Reply::Outcomes(_) | Reply::Revised { .. } | Reply::Unmet(0)), "{reply:?}");
    reply != Reply::Unmet(0)
}

fn come_and_go(store: &mut Store, slot: u64, key: &str) {
    run(store, slot, &[set(key, "v", Lifetime::Endless), Step::new(key, Action::Delete)]);
}

#[test]
fn a_switched_store_without_a_quota_refuses_a_revision_that_it_has_not_reached() {
    let mut store = switched();
    apply(&mut store, 2, &put("k", "1"));
    let guarded = set("k", "2", Lifetime::Endless).only_if(Condition::UnchangedSince(Slot(1_000)));
    assert_eq!(run(&mut store, 3, &[guarded]), [Outcome::Unmet]);
}

#[test]
fn a_guard_notices_its_own_key_come_and_go_and_no_other() {
    let mut store = switched();
    come_and_go(&mut store, 2, "job");
    let guarded = watch(&store, "job");
    come_and_go(&mut store, 3, "other");
    run(&mut store, 4, &[Step::new("job", Action::Delete)]);
    assert!(holds(&store, 5, &guarded));
    come_and_go(&mut store, 5, "job");
    assert!(!holds(&store, 6, &guarded));
}

#[test]
fn a_guard_notices_a_key_that_has_come_and_expired_but_not_one_that_had_expired_before() {
    let mut store = switched();
    let before = watch(&store, "job");
    run(&mut store, 2, &[set("job", "v", Lifetime::Millis(0))]);
    let after = watch(&store, "job");
    for slot in 3..6 {
        assert!(!holds(&store, slot, &before) && holds(&store, slot, &after));
        if let Some(tick) = store.pass_time(ServerId(0), LocalTime(0)) {
            store.apply(Slot(slot), &tick);
        }
    }
    assert_eq!(store.records.len(), 0);
}

#[test]
fn a_transaction_that_is_aborted_leaves_no_tombstone() {
    let mut store = switched();
    let guarded = watch(&store, "job");
    let steps = vec![set("job", "v", Lifetime::Endless)];
    apply(&mut store, 2, &Change::Prepare(Prepare { steps, ..Prepare::default() }));
    let id = TransactionId { coordinator: 0, slot: Slot(2) };
    apply(&mut store, 3, &Change::End { id, commit: false, since: id.slot });
    assert!(holds(&store, 4, &guarded));
}

#[test]
fn a_guard_fails_once_a_tombstone_after_it_is_forgotten() {
    let mut store = switched();
    let (guarded, last) = (watch(&store, "job"), TOMBSTONES_MAX as u64 + 1);
    (2..=last).for_each(|slot| come_and_go(&mut store, slot, &slot.to_string()));
    assert!(holds(&store, last + 1, &guarded));
    come_and_go(&mut store, last + 1, "one more");
    assert!(!holds(&store, last + 2, &guarded) && holds(&store, last + 2, &watch(&store, "job")));
}

#[test]
fn a_guard_fails_if_partitions_have_arrived_since() {
    let mut store = Store::shard(0, 2);
    store.apply(Slot(1), &switch_of_store().0);
    let is_here = |key: &String| partition_of(key.as_bytes(), 2).is_multiple_of(2);
    let key = (0..).map(|it| format!("k{it}")).find(is_here).unwrap();
    let (guarded, moves) = (watch(&store, &key), vec![(1, Move { from: 1, to: 0 })]);
    apply(&mut store, 2, &Change::Prepare(Prepare { moves, ..Prepare::default() }));
    let id = TransactionId { coordinator: 0, slot: Slot(2) };
    assert_eq!(
        apply(&mut store, 3, &Change::End { id, commit: true, since: id.slot }),
        Reply::Decided(Some(true))
    );
    assert_eq!(apply(&mut store, 4, &guarded), Reply::Unmet(0));
    let guarded = watch(&store, &key);
    assert_eq!(apply(&mut store, 5, &guarded), Reply::Outcomes(Vec::new()));
}

#[test]
fn before_the_switch_the_guard_is_malformed_and_it_spans_only_the_switch_of_a_new_store() {
    for is_new in [true, false] {
        let mut store = Store::default();
        let guarded = watch(&store, "job");
        if !is_new {
            come_and_go(&mut store, 1, "job");
        }
        assert_eq!(apply(&mut store, 2, &guarded), Reply::Malformed);
        store.apply(Slot(3), &switch_of_store().0);
        assert_eq!(holds(&store, 4, &guarded), is_new);
    }
}

#[test]
fn no_step_of_a_change_watches_or_has_the_guards_condition() {
    let conditional = Step::new("k", Action::Delete).only_if(Condition::AbsentSince(Slot(1)));
    for step in [Step::new("k", Action::Watch), conditional] {
        assert_eq!(apply(&mut switched(), 2, &Change::steps(vec![step])), Reply::Malformed);
    }
}
