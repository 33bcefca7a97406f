//! Snapshots as streams.

use std::io::BufReader;

use super::*;
use crate::kv::control::Control;

/// A store in each format, in order from the plain one on.
fn in_every_format() -> Vec<Store> {
    let id = TransactionId { coordinator: 0, slot: Slot(4) };
    let (server, after, passed, seen) = (ServerId(0), Slot::NONE, Span(5), Slot(2));
    let updates = [
        vec![put("a", "1").encode()],
        vec![
            Change::steps(vec![set("b", "2", Lifetime::Millis(0))]).encode(),
            Change::Tick(Tick { server, after, passed, seen, expired: Vec::new() }).encode(),
        ],
        vec![
            Change::Prepare(Prepare { above: Slot(9), ..Prepare::default() }).encode(),
            Change::End { id, commit: true, since: id.slot }.encode(),
        ],
        vec![Change::steps(vec![set("c", "3", Lifetime::Millis(0))]).encode()],
        vec![Control::Begin(1000).encode()],
        vec![switch_of_store().0.to_vec()],
    ];
    let (mut store, mut slots, mut stores) = (Store::default(), 1.., Vec::new());
    for updates in updates {
        updates.iter().for_each(|update| _ = store.apply(Slot(slots.next().unwrap()), update));
        if stores.len() == 3 {
            store.sharing.retired.closed.insert(7);
        }
        stores.push(store.clone());
    }
    stores
}

fn frozen(store: &Store) -> impl FnOnce() -> Vec<u8> + use<> {
    let write = store.freeze().unwrap();
    || {
        let mut bytes = Vec::new();
        write(&mut bytes).unwrap();
        bytes
    }
}

#[test]
fn each_format_has_its_bytes() {
    let versioned =
        |format: u8, rest: &[&[u8]]| [&[255; 9][..], &[1, format, 2, 5, 3], &rest.concat()].concat();
    let (records, pending) = (b"\x01a\x011\x02\0\x01b\x012\x02\x01\x01\x05", b"\x01c\x013\x0a\x01\0\x06\0");
    let (sharing, retired) = (&[0, 1, 0, 0, 0, 4, 0, 0], &[1, 7, 0]);
    let expected = [
        b"\x01\x01a\x011".to_vec(),
        versioned(1, &[&[2], records]),
        versioned(2, &[&[2], records, sharing]),
        versioned(3, &[&[3], records, pending, sharing, retired]),
        versioned(4, &[&[3], records, pending, sharing, retired, &[0xE8, 7, 7], &[1, 7, 0, 0]]),
        versioned(5, &[&[3], records, pending, sharing, retired, &[1, 0xE8, 7, 7], &[1, 8, 0, 0], &[12, 0]]),
    ];
    assert_eq!(in_every_format().iter().map(|store| store.snapshot().unwrap()).collect::<Vec<_>>(), expected);
}

#[test]
fn a_frozen_store_writes_what_it_held_and_is_loaded_byte_by_byte() {
    for mut store in in_every_format() {
        let (snapshot, write) = (store.snapshot().unwrap(), frozen(&store));
        apply(&mut store, 20, &put("a", "later"));
        apply(&mut store, 21, &Change::Delete { key: "b".into() });
        assert_eq!(write(), snapshot);

        let before = store.clone();
        let mut loaded = store.loader().unwrap()(&mut BufReader::with_capacity(1, &snapshot[..])).unwrap();
        store.install(&mut *loaded).unwrap();
        assert_eq!(store.snapshot().unwrap(), snapshot);
        assert_eq!(loaded.downcast_ref(), Some(&before), "the caller frees the old state");
    }
}

#[test]
fn a_snapshot_that_is_cut_short_or_claims_too_much_is_refused() {
    for mut store in in_every_format() {
        let (snapshot, before) = (store.snapshot().unwrap(), store.clone());
        let endless = [&[1][..], &[255; 9], &[1]].concat();
        for bytes in (0..snapshot.len()).map(|length| &snapshot[..length]).chain([&endless[..], &[255; 11]]) {
            assert!(store.restore(bytes).is_err(), "{bytes:?}");
            assert_eq!(store, before);
        }
    }
}

#[test]
fn time_goes_on_being_counted_across_an_installed_snapshot() {
    let mut store = Store::default();
    run(&mut store, 1, &[set("k", "v", Lifetime::Millis(100))]);
    let tick = store.pass_time(ServerId(0), LocalTime(0)).unwrap();
    store.apply(Slot(2), &tick);
    store.restore(&store.snapshot().unwrap()).unwrap();
    let tick = store.pass_time(ServerId(0), LocalTime(0) + millis(100)).unwrap();
    store.apply(Slot(3), &tick);
    assert_eq!(get(&store, "k"), Reply::NotFound);
}
