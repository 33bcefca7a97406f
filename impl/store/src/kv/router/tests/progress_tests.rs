//! Work ends although a group is gone, others keep writing, or it takes long.

use spec::shard::TransactionId;

use super::*;

fn without(router: &Router<Stores>, dead: GroupId) -> Router<Stores> {
    meddled(router, move |group, _| if group == dead { Err(fault("down")) } else { Ok(()) })
}

#[test]
fn each_group_ends_its_own_freeze_and_the_thaw_says_so() {
    for (dead, other) in [(0, 1), (1, 0)] {
        let router = router(2);
        let frozen = now(router.freeze()).unwrap();
        assert_eq!(run(&without(&router, dead), set(&key_in(&router, other), "v")).1, Outcome::Done);
        assert_eq!(now(router.thaw(&frozen)), Ok(false));
    }
}

#[test]
fn a_freeze_ends_although_each_transaction_begins_before_the_last_has_ended() {
    let router = router(1);
    begin_quota(&router, u64::MAX);
    let (writer, open) = (router.clone(), Mutex::new(None::<TransactionId>));
    let freezer = meddled(&router, move |_, _| {
        let mut open = open.lock().unwrap();
        let part = Prepare { steps: vec![set(&format!("{open:?}"), "v")], ..Prepare::default() };
        let next = now(writer.prepare(vec![(0, part)]))?.ok().map(|prepared| prepared.id);
        std::mem::replace(&mut *open, next)
            .map_or(Ok(()), |id| now(writer.end(0, id, false, id.slot)).map(drop))
    });
    now(freezer.raise_revisions(Slot(500))).expect("an import starves");
    let frozen = now(freezer.freeze()).expect("the freeze starves");
    assert_eq!(now(router.thaw(&frozen)), Ok(true));
    assert_eq!(now(router.unfinished(0)).unwrap(), Unfinished::default());
}

#[test]
fn a_key_is_found_although_no_replica_of_the_directory_knows_of_its_move() {
    let router = router(2);
    let key = key_in(&router, 1);
    assert_eq!(
        now(router.move_partitions(&[partition_of(key.as_bytes(), 2)], Move { from: 1, to: 2 })),
        Ok(true)
    );
    with_store(&router, 0, |directory| *directory = Store::shard(0, 2));
    assert_eq!(run(&Router::new(router.reach().clone(), 2), set(&key, "v")).1, Outcome::Done);
}

#[test]
fn a_scan_and_a_count_do_without_a_first_group_that_has_no_keys() {
    let router = router(1);
    run(&router, set("k", "v"));
    assert_eq!(now(router.move_partitions(&Vec::from_iter(0..4096), Move { from: 0, to: 1 })), Ok(true));
    let reader = router.with(without(&router, 0).reach().clone());
    let page = now(reader.scan(Scan { prefix: Vec::new(), after: None, max: 9, values: false }));
    assert_eq!((page.unwrap().0.len(), now(reader.count())), (1, Ok(Ok(1))));
}

#[test]
fn servers_abort_a_move_that_stands_still_and_not_one_that_advances() {
    // A page takes four requests.
    for (tends_every, is_moved) in [(8, true), (1, false)] {
        let router = router(2);
        for key in (0..24).map(|key| key.to_string()) {
            run(&router, set(&key, &"v".repeat(70_000)));
        }
        let (resolver, state) = (router.clone(), Mutex::new((0, [(); 3].map(|()| BTreeSet::new()))));
        let mover = meddled(&router, move |_, _| {
            let (requests, known) = &mut *state.lock().unwrap();
            *requests += 1;
            let mut due = (0..).zip(known).filter(|_| *requests % tends_every == 0);
            due.try_for_each(|(group, known)| now(resolver.tend(group, known)))
        });
        let partitions = Vec::from_iter((1..4096).step_by(2));
        assert_eq!(now(mover.move_partitions(&partitions, Move { from: 1, to: 2 })), Ok(is_moved));
    }
}

#[test]
fn a_waiter_aborts_a_move_that_stands_still_and_not_one_that_advances() {
    let router = router(1);
    let part = |id| Prepare {
        id,
        moves: vec![(partition_of(b"k", 1), Move { from: 0, to: 1 })],
        ..Prepare::default()
    };
    let (id, mover) =
        (now(router.prepare(vec![(0, part(None))])).unwrap().ok().map(|it| it.id), router.clone());
    let waiter =
        meddled(&router, move |_, _| now(mover.propose(0, Change::Prepare(part(id)).encode())).map(drop));
    assert_eq!(
        [waiter, router].map(|it| now(it.ask(Query::Get { key: "k".into() }))),
        [Err(fault("late")), Ok(Reply::NotFound)]
    );
}
