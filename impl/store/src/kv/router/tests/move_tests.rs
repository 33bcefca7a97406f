//! What a key keeps when it moves: its value at any size, and its lifetime.

use std::assert_matches;
use std::sync::atomic::{AtomicI64, Ordering};

use leasehold_engine::support::clock::millis;
use spec::{LocalTime, ServerId};

use super::*;

#[needs::long]
#[test]
fn the_largest_value_and_the_largest_key_move_with_their_lifetimes_and_are_listed() {
    let router = router(1);
    begin_quota(&router, u64::MAX);
    let largest =
        [(vec![b'a'], vec![b'v'; REQUEST_BYTES_MAX - 6]), (vec![b'k'; REQUEST_BYTES_MAX - 5], Vec::new())];
    for (key, value) in largest.clone() {
        let put = Change::Put { key, value };
        assert_eq!(
            (put.encode().len(), now(router.change(put)).unwrap().1),
            (REQUEST_BYTES_MAX, Reply::Created)
        );
    }
    run(&router, Step::new("a", Action::Live(Lifetime::Millis(u64::MAX))));
    run(&router, set("z", "after them"));
    let all: Vec<_> = (0..4096).collect();
    for way in [Move { from: 0, to: 1 }, Move { from: 1, to: 0 }] {
        assert_eq!(now(router.move_partitions(&all, way)), Ok(true));
        assert_eq!((usage(&router, way.from).keys, usage(&router, way.to).keys), (0, 3));
    }
    let (mut listing, mut found) = (now(router.list(b"", true)).unwrap().unwrap(), Vec::new());
    while let Some(page) = now(router.next_page(&mut listing)).unwrap().unwrap() {
        found.extend(page.into_iter().map(|(key, entry)| ((key, entry.value), entry.lives_ms.is_some())));
    }
    assert!(found.len() == 3 && found[..2] == [(largest[0].clone(), true), (largest[1].clone(), false)]);
    let longest = &largest[1].0;
    let page = crate::kv::feed::FeedQuery::Page { prefix: b"kkkk", after: Some(longest) };
    assert!(now(router.reach().read(0, page.encode())).is_ok(), "an export cannot go on after it");
    assert_eq!(run(&router, Step::new(longest.clone(), Action::Delete)).1, Outcome::Done);
}

/// The servers' time. Each group's clock has another origin, and its leader ticks every 250 ms.
#[derive(Clone)]
struct Clocks(Router<Stores>, Arc<AtomicI64>);

impl Clocks {
    fn new() -> Self {
        let router = router(1);
        begin_quota(&router, u64::MAX);
        Self(router, Arc::default())
    }

    fn ms(&self) -> i64 {
        self.1.load(Ordering::Relaxed)
    }

    fn pass(&self, length: i64) {
        for _ in 0..length {
            let ms = self.1.fetch_add(1, Ordering::Relaxed) + 1;
            for group in [0, 1] {
                let local = ms + 1_000_100 * i64::from(group);
                let tick = with_store(&self.0, group, |store| {
                    store.note_time(LocalTime(0) + millis(local));
                    (local % 250 == 0).then(|| store.pass_time(ServerId(0), LocalTime(0) + millis(local)))?
                });
                tick.into_iter().for_each(|tick| _ = now(self.0.propose(group, tick)).unwrap());
            }
        }
    }

    fn lives_ms(&self) -> Option<i64> {
        match now(self.0.ask(Query::Read(vec![Step::new("k", Action::Look)]))).unwrap() {
            Reply::Outcomes(outcomes) => match &outcomes[0] {
                Outcome::Found(entry) => Some(entry.lives_ms.unwrap().try_into().unwrap()),
                _ => None,
            },
            reply => panic!("{reply:?}"),
        }
    }
}

fn for_two_seconds() -> Step {
    Step::new("k", Action::Put { value: "v".into(), lifetime: Lifetime::Millis(2000) })
}

#[test]
fn a_key_that_keeps_moving_expires_neither_early_nor_much_later() {
    for rest in [20, 130, 260, 700] {
        let clocks = Clocks::new();
        let passing = clocks.clone();
        let mover = meddled(&clocks.0, move |_, _| {
            passing.pass(1);
            Ok(())
        });
        run(&clocks.0, for_two_seconds());
        let mut way = Move { from: 0, to: 1 };
        while clocks.lives_ms().is_some() {
            assert!(clocks.ms() < 2700, "it moves every {rest} ms, and lives on");
            assert!(now(mover.move_partitions(&[partition_of(b"k", 1)], way)).unwrap());
            way = Move { from: way.to, to: way.from };
            (0..rest).take_while(|_| clocks.lives_ms().is_some()).for_each(|_| clocks.pass(1));
        }
        assert!(clocks.ms() >= 2000, "it moves every {rest} ms, and is gone after {}", clocks.ms());
    }
}

#[test]
fn a_key_lasts_as_long_as_any_read_has_promised_and_at_most_two_ticks_longer() {
    let clocks = Clocks::new();
    clocks.pass(30);
    run(&clocks.0, for_two_seconds());
    let (look, mut promised) = ([Step::new("k", Action::Look)], Vec::new());
    while let Some(lives_ms) = clocks.lives_ms() {
        let mut in_change = [run(&clocks.0, look[0].clone()).1];
        now(clocks.0.refresh_lifetimes(&look, &mut in_change));
        assert_matches!(&in_change, [Outcome::Found(entry)] if entry.lives_ms == lives_ms.try_into().ok());
        promised.push(clocks.ms() + lives_ms);
        clocks.pass(1);
    }
    assert!(promised.iter().all(|end| (clocks.ms() - 500..=clocks.ms()).contains(end)), "{promised:?}");
}
