//! Fuzzes client requests and responses, and the key-value store's handling of their payloads.
#![no_main]

use fuzz::round_trip;
use leasehold::kv::{Change, Query, Reply, Store};
use leasehold::state_machine::StateMachine;
use leasehold_engine::wire::client_message::{Request, Response};
use libfuzzer_sys::fuzz_target;
use spec::Slot;

fuzz_target!(|data: &[u8]| {
    round_trip::<Request>(data);
    round_trip::<Response>(data);
    round_trip::<Change>(data);
    round_trip::<Query>(data);
    round_trip::<Reply>(data);

    let mut store = Store::default();
    store.change(Slot(1), &Change::Put { key: b"k", value: b"v" });
    let before = store.clone();
    let said = Reply::decode(&store.apply(Slot(2), data)).expect("the store answers in its own words");
    let is_tick = matches!(Change::decode(data), Some(Change::Tick(_))); // A tick is answered as if malformed.
    assert!(said != Reply::Malformed || is_tick || store == before, "what is no change changed something");
    Reply::decode(&store.query(data)).expect("the store answers in its own words");
    let before = store.clone();
    if store.restore(data).is_err() {
        assert!(store == before, "a state that is refused changed something");
    }
    // Revisions from before the first transaction are in no snapshot.
    let (mut copy, snapshot) = (Store::default(), store.snapshot().expect("the store has snapshots"));
    copy.restore(&snapshot).expect("its own state is one");
    assert_eq!(copy.snapshot(), Some(snapshot));
});
