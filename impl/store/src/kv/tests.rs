use std::collections::BTreeMap;

use leasehold_engine::host::switch_of_store;
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::clock::{NANOS_PER_MILLI, millis};
use leasehold_engine::support::rng::Rng;
use leasehold_transport::MESSAGE_BYTES_MAX;
use spec::shard::{Move, TransactionId};
use spec::{LocalTime, ServerId, Slot, Span};

use super::*;

mod limits;
mod overdue;
mod snapshots;
mod watches;

/// The store of a new cluster, whose switch is in slot 1.
fn switched() -> Store {
    let mut store = Store::default();
    store.apply(Slot(1), &switch_of_store().0);
    store
}

fn apply(store: &mut Store, slot: u64, change: &Change) -> Reply {
    Reply::decode(&store.apply(Slot(slot), &change.encode())).unwrap()
}

fn ask(store: &Store, query: &Query) -> Reply {
    Reply::decode(&store.query(&query.encode())).unwrap()
}

fn get(store: &Store, key: &str) -> Reply {
    ask(store, &Query::Get { key: key.into() })
}

fn put(key: &str, value: &str) -> Change {
    Change::Put { key: key.into(), value: value.into() }
}

/// A step that gives a key a value.
fn set(key: &str, value: &str, lifetime: Lifetime) -> Step {
    Step::new(key, Action::Put { value: value.into(), lifetime })
}

/// Applies steps and returns their outcomes.
fn run(store: &mut Store, slot: u64, steps: &[Step]) -> Vec<Outcome> {
    match apply(store, slot, &Change::steps(steps.to_vec())) {
        Reply::Outcomes(outcomes) => outcomes,
        reply => panic!("{reply:?}"),
    }
}

fn found(value: &str, revision: u64, lives_ms: Option<u64>) -> Outcome {
    Outcome::Found(Entry { value: value.into(), revision: Slot(revision), lives_ms })
}

#[test]
fn each_change_says_what_it_found() {
    let mut store = Store::default();
    let swap = |expected: &str, value: &str| Change::Swap {
        key: "k".into(),
        expected: expected.into(),
        value: value.into(),
    };
    assert_eq!(get(&store, "k"), Reply::NotFound);
    assert_eq!(apply(&mut store, 1, &swap("1", "2")), Reply::NotFound);
    assert_eq!(apply(&mut store, 2, &put("k", "1")), Reply::Created);
    assert_eq!(apply(&mut store, 3, &put("k", "1")), Reply::Replaced);
    assert_eq!(apply(&mut store, 4, &swap("0", "2")), Reply::Found("1".into()));
    assert_eq!(apply(&mut store, 5, &swap("1", "2")), Reply::Swapped);
    assert_eq!(get(&store, "k"), Reply::Found("2".into()));
    assert_eq!(apply(&mut store, 6, &Change::Delete { key: "k".into() }), Reply::Deleted);
    assert_eq!(apply(&mut store, 7, &Change::Delete { key: "k".into() }), Reply::NotFound);
}

#[test]
fn of_two_who_want_a_lock_one_gets_it_and_only_the_holder_gives_it_back() {
    let mut store = Store::default();
    let take = |who: &str| Change::PutIfAbsent { key: "lock".into(), value: who.into() };
    let give_back = |who: &str| Change::DeleteIfEqual { key: "lock".into(), expected: who.into() };
    assert_eq!(apply(&mut store, 1, &give_back("ann")), Reply::NotFound);
    assert_eq!(apply(&mut store, 2, &take("ann")), Reply::Created);
    assert_eq!(apply(&mut store, 3, &take("bob")), Reply::Found("ann".into()));
    assert_eq!(apply(&mut store, 4, &give_back("bob")), Reply::Found("ann".into()));
    assert_eq!(get(&store, "lock"), Reply::Found("ann".into()));
    assert_eq!(apply(&mut store, 5, &give_back("ann")), Reply::Deleted);
    assert_eq!(apply(&mut store, 6, &take("bob")), Reply::Created);
}

#[test]
fn a_transaction_changes_all_its_keys_or_none() {
    let mut store = Store::default();
    run(&mut store, 1, &[set("a", "1", Lifetime::Endless)]);
    let guards = |revision| {
        vec![
            Guard { key: b"a".to_vec(), condition: Condition::UnchangedSince(Slot(revision)) },
            Guard { key: b"b".to_vec(), condition: Condition::Absent },
        ]
    };
    let steps = vec![set("a", "2", Lifetime::Endless), set("b", "2", Lifetime::Endless)];
    let transaction = |revision| Change::Transaction { guards: guards(revision), steps: steps.clone() };
    assert_eq!(apply(&mut store, 2, &transaction(0)), Reply::Unmet(0));
    assert_eq!(apply(&mut store, 3, &transaction(1)), Reply::Outcomes(vec![Outcome::Done; 2]));
    assert_eq!(apply(&mut store, 4, &transaction(3)), Reply::Unmet(1));
    let read = ["a", "b", "c"].map(|key| Step::new(key, Action::Get)).to_vec();
    let outcomes = vec![found("2", 3, None), found("2", 3, None), Outcome::NotFound];
    assert_eq!(ask(&store, &Query::Read(read)), Reply::Outcomes(outcomes));
}

#[test]
fn a_step_whose_condition_does_not_hold_is_left_out_alone() {
    let mut store = Store::default();
    let outcomes = run(
        &mut store,
        1,
        &[
            Step::new("n", Action::Add(5)),
            set("n", "x", Lifetime::Endless).only_if(Condition::Absent),
            Step::new("n", Action::Add(-7)),
            Step::new("n", Action::Delete).only_if(Condition::Equals("5".into())),
            Step::new("n", Action::Get).only_if(Condition::Exists),
            Step::new("n", Action::Append("0".into())),
            Step::new("n", Action::Look),
            Step::new("n", Action::Append("!".into())),
            Step::new("n", Action::Add(1)),
            Step::new("n", Action::Delete),
            Step::new("n", Action::Delete),
            Step::new("n", Action::Live(Lifetime::Endless)),
        ],
    );
    let expected = [
        Outcome::Number(5),
        Outcome::Unmet,
        Outcome::Number(-2),
        Outcome::Unmet,
        found("-2", 1, None),
        Outcome::Number(3),
        found("", 1, None),
        Outcome::Number(4),
        Outcome::NotANumber,
        Outcome::Done,
        Outcome::NotFound,
        Outcome::NotFound,
    ];
    assert_eq!(outcomes, expected);
}

#[test]
fn a_number_has_no_more_digits_than_the_least_one() {
    let mut store = Store::default();
    let add = |value: &str| [set("n", value, Lifetime::Endless), Step::new("n", Action::Add(1))];
    assert_eq!(run(&mut store, 1, &add(&i64::MIN.to_string()))[1], Outcome::Number(i64::MIN + 1));
    assert_eq!(run(&mut store, 2, &add(&"0".repeat(21)))[1], Outcome::NotANumber);
}

#[test]
fn a_transaction_that_reads_more_than_fits_an_answer_changes_nothing() {
    let mut store = Store::default();
    let long = "x".repeat(MESSAGE_BYTES_MAX / 2);
    run(&mut store, 1, &[set("a", &long, Lifetime::Millis(9)), set("b", "b", Lifetime::Endless)]);
    let before = store.clone();
    let steps = vec![
        Step::new("b", Action::Delete),
        set("c", "c", Lifetime::Millis(9)),
        Step::new("a", Action::Get),
        Step::new("a", Action::Live(Lifetime::Endless)),
        Step::new("a", Action::Append("y".into())),
        Step::new("a", Action::Get),
    ];
    assert_eq!(apply(&mut store, 2, &Change::steps(steps)), Reply::TooMuch);
    assert_eq!(store, before);
    let many = vec![Step::new("b", Action::Delete); STEPS_MAX + 1];
    assert_eq!(apply(&mut store, 3, &Change::steps(many)), Reply::TooMuch);
    assert_eq!(store, before);
    assert_eq!(run(&mut store, 4, &[Step::new("a", Action::Append(long.into()))]), [Outcome::TooLong]);
}

#[test]
fn the_answer_to_a_transaction_fits_a_message_also_with_many_numbers() {
    let mut store = Store::default();
    run(&mut store, 1, &[set("a", &"x".repeat(MESSAGE_BYTES_MAX - 4096), Lifetime::Endless)]);
    let mut steps = vec![Step::new("n", Action::Add(i64::MAX / 2)), Step::new("a", Action::Get)];
    steps.resize(STEPS_MAX, Step::new("n", Action::Add(1)));
    assert_eq!(apply(&mut store, 2, &Change::steps(steps)), Reply::TooMuch);
}

#[test]
fn pages_of_a_list_tell_every_key_with_the_prefix_once_and_in_order() {
    let mut store = Store::default();
    let keys: Vec<Vec<u8>> = (0..40u8).map(|index| vec![b'p', 0xFF, index]).collect();
    for (slot, key) in (1..).zip(keys.iter().cloned().chain(["o".into(), "q".into()])) {
        store.change(Slot(slot), &Change::Put { key, value: vec![7; 10_000] });
    }
    let list = |after| Query::List { prefix: vec![b'p', 0xFF], after };
    let scan = |after| Query::Scan { prefix: vec![b'p', 0xFF], after, max: 3, values: false };
    for query in [&list as &dyn Fn(_) -> _, &scan] {
        let (mut listed, mut after, mut pages) = (Vec::new(), None, 0);
        loop {
            let more = match ask(&store, &query(after)) {
                Reply::Listed { entries, more } => {
                    listed.extend(entries.into_iter().map(|(key, _)| key));
                    more
                }
                Reply::Scanned { entries, more, total: 42 } => {
                    assert!(entries.iter().all(|(_, entry)| entry.value.is_empty()));
                    listed.extend(entries.into_iter().map(|(key, _)| key));
                    more
                }
                reply => panic!("{reply:?}"),
            };
            (after, pages) = (listed.last().cloned(), pages + 1);
            if !more {
                break;
            }
        }
        assert_eq!(listed, keys);
        assert!(pages > 1);
    }
}

#[test]
fn each_key_belongs_to_one_part_and_the_others_refuse_it() {
    let mut parts: Vec<_> = (0..5).map(|part| Store::shard(part, 5)).collect();
    let mut held = [0; 5];
    for index in 0..1000 {
        let put = put(&format!("key {index}"), "v");
        for (part, held) in parts.iter_mut().zip(&mut held) {
            match part.change(Slot(index + 1), &put) {
                Reply::Created => *held += 1,
                reply => assert_eq!(reply, Reply::InOtherGroup { shards: 5 }),
            }
        }
    }
    assert_eq!(held.iter().sum::<i32>(), 1000);
    assert!(held.iter().all(|held| (150..250).contains(held)), "{held:?}");
    let part = partition_of(b"key 7", 5) % 5;
    for (at, store) in (0..).zip(&parts) {
        let expected = if at == part { Reply::Found("v".into()) } else { Reply::InOtherGroup { shards: 5 } };
        assert_eq!(get(store, "key 7"), expected);
    }
}

#[test]
fn steps_on_keys_of_several_parts_are_refused_by_each_of_them() {
    let elsewhere = (0..)
        .map(|index| format!("key {index}"))
        .find(|key| partition_of(key.as_bytes(), 5) % 5 != partition_of(b"a", 5) % 5);
    let steps = ["a", &elsewhere.unwrap()].map(|key| Step::new(key, Action::Look)).to_vec();
    for part in 0..5 {
        let mut store = Store::shard(part, 5);
        assert_eq!(apply(&mut store, 1, &Change::steps(steps.clone())), Reply::Apart { shards: 5 });
        assert_eq!(ask(&store, &Query::Read(steps.clone())), Reply::Apart { shards: 5 });
    }
}

#[test]
fn bytes_that_are_no_request_change_nothing() {
    let mut store = Store::default();
    assert_eq!(Reply::decode(&store.apply(Slot(1), &[0xFF; 9])).unwrap(), Reply::Malformed);
    assert_eq!(Reply::decode(&store.query(&[])).unwrap(), Reply::Malformed);
    let changes = Query::Read(vec![Step::new("k", Action::Delete)]);
    assert_eq!(ask(&store, &changes), Reply::Malformed);
    assert_eq!(store, Store::default());
}

#[test]
fn a_restored_store_is_the_one_that_the_snapshot_was_taken_of() {
    let mut store = Store::default();
    run(&mut store, 3, &[set("a", "one", Lifetime::Millis(70)), set("", "", Lifetime::Endless)]);
    store.pass_time(ServerId(0), LocalTime(0));
    store.apply(Slot(4), &store.clone().pass_time(ServerId(0), LocalTime(9)).unwrap());
    run(&mut store, 5, &[set("b", "two", Lifetime::Millis(80))]);
    let mut restored = Store::default();
    restored.restore(&store.snapshot().unwrap()).unwrap();
    assert_eq!(restored, store);
    restored.restore(&Store::default().snapshot().unwrap()).unwrap();
    assert_eq!(restored, Store::default());
    let later = restored.restore(&[&[255; 9][..], &[1, 6]].concat()).unwrap_err();
    assert!(later.to_string().contains("later release, in format 6"), "{later}");
}

#[test]
fn keys_that_came_from_another_group_are_there_after_a_restart_also_if_nothing_else_has_happened() {
    let (id, steps) =
        (TransactionId { coordinator: 0, slot: Slot(7) }, vec![set("a", "1", Lifetime::Endless)]);
    let moves = vec![(partition_of(b"a", 1), Move { from: 0, to: 1 })];
    let mut store = Store::shard(1, 1);
    apply(&mut store, 2, &Change::Prepare(Prepare { id: Some(id), steps, moves, ..Prepare::default() }));
    for slot in [3, 4] {
        let mut restored = Store::shard(1, 1);
        restored.restore(&store.snapshot().unwrap()).unwrap();
        assert_eq!(restored, store, "slot {slot}");
        apply(&mut store, slot, &Change::End { id, commit: true, since: Slot(2) });
    }
    assert_eq!(get(&store, "a"), Reply::Found("1".into()));
}

/// Servers take turns to snapshot, so after an upgrade one may restore an old snapshot while another replays its whole log.
#[test]
fn a_store_from_an_old_snapshot_tells_nothing_else_than_one_from_the_whole_log() {
    let put = |slot: u64| put(&(slot % 7).to_string(), &slot.to_string());
    let (server, after, seen) = (ServerId(0), Slot::NONE, Slot::NONE);
    let early = Change::Tick(Tick { server, after, passed: millis(1), seen, expired: Vec::new() });
    let mut stores = [Store::default(), Store::default()];
    for (slot, change) in (1..).zip((1..=4).map(put).chain([early])) {
        apply(&mut stores[0], slot, &change);
    }
    let old = b"\x04\x011\x011\x012\x012\x013\x013\x014\x014";
    assert_eq!(stores[0].snapshot().unwrap(), old);
    stores[1].restore(old).unwrap();

    let mut slots = 6..;
    let mut both = |stores: &mut [Store; 2], change: &Change| {
        let slot = slots.next().unwrap();
        let [replayed, restored] =
            stores.each_mut().map(|store| (apply(store, slot, change), store.snapshot()));
        assert_eq!(replayed, restored, "slot {slot}");
    };
    (6..=9).for_each(|slot| both(&mut stores, &put(slot)));
    let unchanged = Step::new("4", Action::Delete).only_if(Condition::UnchangedSince(Slot(2)));
    let live = Step::new("3", Action::Live(Lifetime::Millis(5)));
    both(&mut stores, &Change::steps(vec![Step::new("3", Action::Look), unchanged, live]));
    for now in [0, 4, 8] {
        let tick = stores[0].pass_time(server, LocalTime(0) + millis(now)).unwrap();
        both(&mut stores, &Change::decode(&tick).unwrap());
    }
    assert_eq!(get(&stores[0], "3"), Reply::NotFound);
}

/// A release without transactions reads a list of pairs and ignores trailing bytes.
#[test]
fn an_older_program_reads_a_snapshot_from_before_the_first_transaction_and_refuses_others() {
    let read = |store: &Store| postcard::from_bytes::<Vec<(String, String)>>(&store.snapshot().unwrap());
    let mut store = Store::default();
    apply(&mut store, 1, &put("a", "one"));
    assert_eq!(read(&store), Ok(vec![("a".into(), "one".into())]));
    run(&mut store, 2, &[Step::new("a", Action::Delete)]);
    assert!(read(&store).is_err());
    let more = store.restore(b"\0\x01").unwrap_err();
    assert!(more.to_string().contains("1 extra bytes"), "{more}");
}

#[test]
fn one_tick_counts_an_hour_at_most() {
    const HOUR_MS: u64 = 3_600_000;
    let mut store = Store::default();
    run(&mut store, 1, &[set("k", "v", Lifetime::Millis(2 * HOUR_MS))]);
    for (slot, passed) in [(2, 0), (3, i64::MAX)] {
        let (server, after, seen) = (ServerId(0), Slot(if slot == 2 { 0 } else { 2 }), Slot(1));
        let expired = vec![Key("k".into())];
        apply(&mut store, slot, &Change::Tick(Tick { server, after, passed: Span(passed), seen, expired }));
    }
    assert_eq!(run(&mut store, 4, &[Step::new("k", Action::Get)]), [found("v", 1, Some(HOUR_MS))]);
}

#[test]
fn changes_that_keep_a_value_keep_its_lifetime_and_a_new_value_has_none() {
    let mut store = Store::default();
    let lives = |store: &mut Store| match &run(store, 9, &[Step::new("k", Action::Look)])[..] {
        [Outcome::Found(Entry { lives_ms, .. })] => *lives_ms,
        outcomes => panic!("{outcomes:?}"),
    };
    run(&mut store, 1, &[set("k", "1", Lifetime::Millis(50)), Step::new("k", Action::Add(1))]);
    assert_eq!(lives(&mut store), Some(50));
    run(&mut store, 2, &[set("k", "1", Lifetime::Kept), Step::new("k", Action::Append("0".into()))]);
    run(&mut store, 3, &[Step::new("k", Action::Live(Lifetime::MillisMore(30)))]);
    assert_eq!(lives(&mut store), Some(80));
    apply(&mut store, 4, &Change::Swap { key: "k".into(), expected: "10".into(), value: "x".into() });
    assert_eq!(lives(&mut store), Some(80));
    apply(&mut store, 5, &put("k", "2"));
    assert_eq!(lives(&mut store), None);
    run(&mut store, 6, &[Step::new("k", Action::Live(Lifetime::MillisMore(30)))]);
    assert_eq!((lives(&mut store), store.pass_time(ServerId(0), LocalTime(0))), (None, None));
}

#[test]
fn under_one_leader_a_key_lives_as_long_as_it_was_given_and_two_ticks_longer_at_most() {
    const TICK_MS: i64 = 250;
    for late in 0..TICK_MS {
        let (mut store, mut now, mut slot) = (Store::default(), LocalTime(0), 1);
        store.pass_time(ServerId(0), now);
        now = now + millis(late);
        run(&mut store, slot, &[set("k", "v", Lifetime::Millis(1000))]);
        let given = now;
        now = LocalTime(0);
        while get(&store, "k") != Reply::NotFound {
            now = now + millis(TICK_MS);
            slot += 1;
            let tick = store.pass_time(ServerId(0), now).unwrap();
            store.apply(Slot(slot), &tick);
        }
        let lived = (now - given).0 / NANOS_PER_MILLI;
        assert!((1000..=1000 + 2 * TICK_MS).contains(&lived), "{lived} ms");
        assert_eq!(store.pass_time(ServerId(0), now), None, "no key expires any more");
    }
}

fn below(rng: &mut Rng, limit: usize) -> usize {
    usize::try_from(rng.below(limit as u64)).unwrap()
}

/// Three servers apply one log, each at its own pace and with its own clock. Any of them may believe that it leads, and its
/// proposals may be delayed, reordered or lost.
#[test]
fn no_key_expires_early_whoever_leads_whenever() {
    const KEYS: u64 = 4;
    let mut expired = 0;
    for seed in 0..300 {
        let mut rng = Rng::seeded(seed);
        let mut servers: Vec<_> = (0..3).map(|server| (ServerId(server), Store::default(), 0)).collect();
        let (mut log, mut under_way) = (Vec::<Vec<u8>>::new(), Vec::new());
        // The store with the whole log applied, and the start and length of each key's lifetime.
        let (mut first, mut given) = (Store::default(), BTreeMap::new());
        let mut now = 0;
        for _ in 0..300 {
            let chosen = match rng.below(8) {
                0 | 1 => {
                    now += i64::try_from(rng.below(40)).unwrap();
                    None
                }
                2 | 3 => {
                    let (server, store, applied) = &mut servers[below(&mut rng, 3)];
                    let shown = LocalTime(0) + millis(now + 1_000_000 * i64::from(server.0));
                    if rng.below(20) == 0 {
                        let snapshot = store.snapshot().unwrap();
                        *store = Store::default(); // A restart.
                        store.restore(&snapshot).unwrap();
                    }
                    let up_to = *applied + below(&mut rng, log.len() - *applied + 1);
                    for (slot, update) in (*applied as u64 + 1..).zip(&log[*applied..up_to]) {
                        store.apply(Slot(slot), update);
                    }
                    *applied = up_to;
                    under_way.extend(store.pass_time(*server, shown));
                    None
                }
                4 | 5 if !under_way.is_empty() => {
                    Some(under_way.swap_remove(below(&mut rng, under_way.len())))
                }
                6 => {
                    let (key, lifetime) = (format!("{}", rng.below(KEYS)), rng.below(200));
                    given.insert(key.clone(), (now, lifetime));
                    Some(Change::steps(vec![set(&key, "0", Lifetime::Millis(lifetime))]).encode())
                }
                7 => Some(
                    Change::steps(vec![Step::new("0", Action::Add(1)).only_if(Condition::Exists)]).encode(),
                ),
                _ => None,
            };
            let Some(update) = chosen else { continue };
            log.push(update);
            first.apply(Slot(log.len() as u64), &log[log.len() - 1]);
            given.retain(|key, &mut (since, lifetime)| {
                let is_there = get(&first, key) != Reply::NotFound;
                let lived = u64::try_from(now - since).unwrap();
                assert!(is_there || lived >= lifetime, "seed {seed}: {key} lived {lived} of {lifetime} ms");
                expired += u32::from(!is_there);
                is_there
            });
        }
    }
    assert!(expired > 100, "{expired}");
}

/// Any writer can send these. All servers must keep running and stay consistent.
#[test]
fn a_client_that_makes_up_transactions_stops_nothing() {
    let id = |coordinator| TransactionId { coordinator, slot: Slot(u64::MAX) };
    let moves = vec![(65_535, Move { from: 0, to: 0 }), (0, Move { from: 9, to: 65_535 })];
    let part = |id| Prepare { id, steps: vec![set("a", "1", Lifetime::Endless)], ..Prepare::default() };
    let prepares = [
        part(None),
        part(Some(id(0))),
        part(Some(id(7))),
        Prepare { moves: moves.clone(), above: Slot(u64::MAX), ..part(Some(id(8))) },
        Prepare { moves, above: Slot(u64::MAX), freezes: true, ..part(None) },
    ];
    for (initial_groups, group) in [(1, 0), (3, 0), (3, 2)] {
        let mut store = Store::shard(group, initial_groups);
        for (slot, prepare) in (1..).step_by(4).zip(prepares.clone()) {
            let named = prepare.id.unwrap_or(TransactionId { coordinator: group, slot: Slot(slot) });
            apply(&mut store, slot, &Change::Prepare(prepare));
            let mut copy = Store::shard(group, initial_groups);
            copy.restore(&store.snapshot().unwrap()).unwrap();
            assert_eq!(copy, store);
            apply(&mut store, slot + 1, &Change::End { id: named, commit: true, since: Slot(u64::MAX) });
            apply(&mut store, slot + 2, &put("a", "2"));
        }
        let found = |initial_epoch| Change::Found { group: initial_groups, initial_epoch };
        assert_eq!(apply(&mut store, 99, &found(vec![0; 9])), Reply::Decided(Some(false)));
        assert!(store.snapshot().is_some());
    }
}
