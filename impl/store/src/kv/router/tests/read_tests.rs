//! Reads across groups, with writes between any two of their requests.

use std::assert_matches;
use std::sync::atomic::{AtomicU32, Ordering};

use super::*;
use crate::kv::Tick;
use crate::kv::holds::Hold;

/// Three groups with a quota, and a key of each.
fn three() -> (Router<Stores>, [String; 3]) {
    let router = router(3);
    begin_quota(&router, u64::MAX);
    let keys = [0, 1, 2].map(|group| key_in(&router, group));
    (router, keys)
}

fn read(router: &Router<Stores>, keys: &[String]) -> Result<Vec<Option<String>>, Error> {
    let steps = keys.iter().map(|key| Step::new(&**key, Action::Get)).collect();
    let Reply::Outcomes(outcomes) = now(router.ask(Query::Read(steps)))? else { panic!("no outcomes") };
    let value = |outcome| {
        if let Outcome::Found(entry) = outcome { String::from_utf8(entry.value).ok() } else { None }
    };
    Ok(outcomes.into_iter().map(value).collect())
}

/// One attempt at a step, which a hold may refuse.
fn attempt(router: &Router<Stores>, step: Step) -> bool {
    let group = router.group_of(&step.key);
    !matches!(now(router.propose(group, Change::steps(vec![step]).encode())).unwrap().1, Reply::Locked { .. })
}

/// A reader before each of whose requests these keys are deleted and written again.
fn overtaken(router: &Router<Stores>, keys: &[String], may_write: bool) -> Router<Stores> {
    let (writer, keys) = (router.clone(), keys.to_vec());
    meddled(router, move |_, is_update| {
        for key in &keys {
            attempt(&writer, Step::new(&**key, Action::Delete));
            attempt(&writer, set(key, "v"));
        }
        if is_update && !may_write { Err(fault("forbidden")) } else { Ok(()) }
    })
}

fn all_keys(router: &Router<Stores>) -> Moment<usize> {
    now(router.keys(b"", |_| true, usize::MAX, usize::MAX)).unwrap().map(|keys| keys.unwrap().len())
}

#[test]
fn a_client_that_may_only_read_gets_its_moment_however_busy_one_group_is() {
    let (router, keys) = three();
    for busy in 0..3 {
        let reader = overtaken(&router, &keys[busy..=busy], false);
        let expected: Vec<_> = (0..3).map(|group| (group <= busy).then(|| "v".to_string())).collect();
        assert_eq!(read(&reader, &keys), Ok(expected));
        assert_eq!((now(reader.count()).unwrap(), all_keys(&reader)), (Ok(busy as u64 + 1), Ok(busy + 1)));
    }
}

#[test]
fn with_several_busy_groups_a_reader_holds_writers_or_says_that_it_cannot() {
    let (router, keys) = three();
    let reader = overtaken(&router, &keys, false);
    assert_eq!((read(&reader, &keys), now(reader.count())), (Err(fault("late")), Ok(Err(Unsteady::Busy))));
    let reader = overtaken(&router, &keys, true);
    assert_eq!(read(&reader, &keys), Ok(vec![Some("v".into()); 3]));
    assert_eq!((now(reader.count()).unwrap(), all_keys(&reader)), (Ok(3), Ok(3)));
    (0..3).for_each(|group| assert_eq!(now(router.unfinished(group)).unwrap(), Unfinished::default()));
}

#[test]
fn without_a_quota_a_busy_read_falls_back_to_locks() {
    let router = router(2);
    let keys = [0, 1].map(|group| key_in(&router, group));
    assert_eq!(read(&overtaken(&router, &keys, true), &keys), Ok(vec![Some("v".into()); 2]));
}

#[test]
fn a_key_that_comes_and_goes_between_two_rounds_is_noticed_also_by_a_server_that_has_restarted() {
    for restarts in [false, true] {
        // The second key never exists without the first, which is absent whenever its group is asked.
        let (router, keys) = three();
        let (writer, [first, second, _], requests) = (router.clone(), keys.clone(), AtomicU32::new(0));
        let reader = meddled(&router, move |group, _| {
            match (requests.fetch_add(1, Ordering::Relaxed), group) {
                (3, 1) => _ = [&first, &second].map(|key| run(&writer, set(key, "v"))),
                (4, 0) => _ = [&second, &first].map(|key| run(&writer, Step::new(&**key, Action::Delete))),
                _ => {}
            }
            if restarts {
                with_store(&writer, group, |store| store.restore(&store.snapshot().unwrap()).unwrap());
            }
            Ok(())
        });
        assert_eq!(read(&reader, &keys[..2]), Ok(vec![None, None]));
    }
}

#[test]
fn a_hold_stops_only_writes_to_its_keys_and_a_writer_ends_one_that_was_abandoned() {
    let (router, [key, ..]) = three();
    run(&router, Step::new(&*key, Action::Put { value: "v".into(), lifetime: Lifetime::Millis(1) }));
    for _ in 0..2 {
        let hold = Hold::Keys([key.clone().into()].into()).encode();
        assert_matches!(now(router.propose(0, hold)).unwrap().1, Reply::Prepared { .. });
    }
    let other = (100..).map(|it: u32| it.to_string()).find(|it| router.group_of(it.as_bytes()) == 0).unwrap();
    assert!(!attempt(&router, set(&key, "w")) && attempt(&router, set(&other, "w")));
    assert_eq!(now(router.count()).unwrap(), Ok(2));
    for expired in [vec![], vec![crate::kv::Key(key.clone().into())]] {
        let (_, after) = with_store(&router, 0, |store| store.lifetimes.clock());
        let tick = Tick {
            server: spec::ServerId(0),
            after,
            passed: spec::Span(1_000_000),
            seen: Slot::LAST,
            expired,
        };
        now(router.propose(0, Change::Tick(tick).encode())).unwrap();
    }
    assert_eq!(now(router.count()).unwrap(), Ok(1), "it has expired under the holds");
    assert_eq!(run(&router, set(&key, "w")).1, Outcome::Done);
}

#[test]
fn a_listing_has_a_key_without_time_left_just_if_a_read_finds_it() {
    for (router, is_there) in [(router(3), true), (three().0, false)] {
        run(&router, Step::new("k", Action::Put { value: "v".into(), lifetime: Lifetime::Millis(0) }));
        assert_eq!(read(&router, &["k".into()]).unwrap()[0].is_some(), is_there);
        assert_eq!(all_keys(&router), Ok(is_there.into()));
    }
}

#[test]
fn a_listing_stays_that_of_its_moment_while_keys_change_and_move_and_says_when_it_is_lost() {
    let (router, _) = three();
    let (keys, value): (Vec<_>, _) =
        ((0..40).map(|key| format!("key {key:02}")).collect(), "v".repeat(30_000));
    keys.iter().for_each(|key| _ = run(&router, set(key, &value)));
    run(&router, set("other", "v"));
    let mut listing = now(router.list(b"key", true)).unwrap().unwrap();
    let (mut lost, mut found, mut pages) = (listing.clone(), Vec::new(), 0);
    assert!(
        now(router.move_partitions(&(0..4098).step_by(3).collect::<Vec<_>>(), Move { from: 0, to: 1 }))
            .unwrap()
    );
    while let Some(page) = now(router.next_page(&mut listing)).unwrap().unwrap() {
        found.extend(
            page.into_iter().map(|(key, entry)| (String::from_utf8(key).unwrap(), entry.value.len())),
        );
        keys.iter().for_each(|key| _ = run(&router, Step::new(&**key, Action::Delete)));
        pages += 1;
    }
    assert_eq!((found, pages > 2), (keys.iter().map(|key| (key.clone(), value.len())).collect(), true));
    with_store(&router, 2, |store| (0..70).for_each(|_| store.views.note_change(1 << 20)));
    assert_eq!(now(router.next_page(&mut lost)), Ok(Err(Unsteady::Lost)));
}

#[test]
fn counts_and_scans_find_keys_that_have_moved_and_need_no_group_without_partitions() {
    let router = router(2);
    let stale = meddled(&router, |_, _| Ok(()));
    run(&router, Step::new("k", Action::Put { value: "v".into(), lifetime: Lifetime::Millis(9) }));
    run(&router, set("stays", "v"));
    let partition = [partition_of(b"k", 2)];
    assert!(now(router.move_partitions(&partition, Move { from: partition[0] % 2, to: 2 })).unwrap());
    assert_eq!((now(stale.count()), now(stale.census())), (Ok(Ok(2)), Ok(Census { keys: 2, expiring: 1 })));
    assert!(
        now(router.move_partitions(
            &(1..4096).step_by(2).filter(|it| *it != partition[0]).collect::<Vec<_>>(),
            Move { from: 1, to: 0 }
        ))
        .unwrap()
    );
    let reader = meddled(&router, |group, _| if group == 1 { Err(fault("down")) } else { Ok(()) });
    now(reader.learn()).unwrap();
    let (_, _, total) =
        now(reader.scan(Scan { prefix: Vec::new(), after: None, max: 9, values: false })).unwrap();
    assert_eq!((total, now(reader.count()), all_keys(&reader)), (2, Ok(Ok(2)), Ok(2)));
}
