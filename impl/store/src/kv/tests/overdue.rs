//! Reads while no tick can be committed.

use super::*;
use crate::kv::control::{Inquiry, Subject};

fn at(store: &mut Store, ms: i64) -> LocalTime {
    let now = LocalTime(0) + millis(ms);
    store.note_time(now);
    now
}

fn tick(store: &mut Store, slot: u64, ms: i64) {
    let now = at(store, ms);
    let tick = store.pass_time(ServerId(0), now).unwrap();
    store.apply(Slot(slot), &tick);
}

/// At time 0, `b` gets a second to live, `a` a minute, and `c` no end. A tick may have started those lifetimes.
fn stalled(has_ticked: bool) -> Store {
    let mut store = switched();
    at(&mut store, 0);
    let lifetimes =
        [("a", Lifetime::Millis(60_000)), ("b", Lifetime::Millis(1_000)), ("c", Lifetime::Endless)];
    run(&mut store, 2, &lifetimes.map(|(key, lifetime)| set(key, "v", lifetime)));
    if has_ticked {
        tick(&mut store, 3, 100);
    }
    store
}

/// Each way to read a key, or the keys that begin with it.
fn reads(key: &str) -> Vec<Vec<u8>> {
    let (prefix, steps) = (key.as_bytes().to_vec(), vec![Step::new(key, Action::Look)]);
    let observe = |subject| Inquiry::Observe { subject, since: Some(Slot::LAST) }.encode();
    vec![
        Query::Get { key: key.into() }.encode(),
        Query::Read(steps.clone()).encode(),
        Query::Read(vec![Step::new(key, Action::Look).only_if(Condition::Absent)]).encode(),
        Query::List { prefix: prefix.clone(), after: None }.encode(),
        Query::Scan { prefix: prefix.clone(), after: None, max: 9, values: false }.encode(),
        observe(Subject::Steps(steps)),
        observe(Subject::List { prefix, values: false }),
    ]
}

#[test]
fn no_read_returns_a_key_half_a_second_after_its_end_and_other_keys_stay_readable() {
    for mut store in [false, true].map(stalled) {
        for (ms, key, waits) in
            [(1_499, "b", false), (1_500, "b", true), (45_000, "a", false), (45_000, "c", false)]
        {
            at(&mut store, ms);
            for read in reads(key) {
                let reply = Reply::decode(&store.query(&read)).unwrap();
                assert_eq!(reply == Reply::Overdue, waits, "{key} at {ms} ms: {read:?} gives {reply:?}");
            }
        }
    }
}

#[test]
fn a_page_ends_before_an_overdue_key_and_a_count_waits() {
    let mut store = stalled(true);
    at(&mut store, 45_000);
    let page =
        |after: Option<&str>| ask(&store, &Query::List { prefix: Vec::new(), after: after.map(Into::into) });
    assert_eq!(page(None), Reply::Listed { entries: vec![("a".into(), "v".into())], more: true });
    assert_eq!(page(Some("a")), Reply::Overdue);
    let count = Inquiry::Observe { subject: Subject::Count, since: None }.encode();
    assert_eq!(Reply::decode(&store.query(&count)).unwrap(), Reply::Overdue);
}

#[test]
fn the_first_tick_after_a_stall_removes_the_key_and_charges_the_others() {
    for mut store in [false, true].map(stalled) {
        tick(&mut store, 4, 45_000);
        assert_eq!((get(&store, "b"), store.records.len()), (Reply::NotFound, 2));
        assert_eq!(run(&mut store, 5, &[Step::new("a", Action::Get)]), [found("v", 2, Some(15_000))]);
    }
}
