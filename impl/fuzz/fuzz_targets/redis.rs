//! Fuzzes Redis client input, through to the store and back.
#![no_main]

use leasehold::kv::{Reply, Store};
use leasehold::state_machine::StateMachine;
use leasehold_node::frontend::redis::{Request, Session, decode};
use libfuzzer_sys::fuzz_target;
use spec::Slot;

fuzz_target!(|data: &[u8]| {
    let (mut store, mut slot, mut rest) = (Store::default(), Slot(0), data);
    let (mut session, mut out) = (Session::new(1, Default::default()), Vec::new());
    while let Ok(Some((words, bytes))) = decode(rest) {
        rest = &rest[bytes..];
        session.push(words);
        while let Some(request) = session.next(&mut out) {
            let reply = match request {
                Request::Update(update) => {
                    slot = slot.next();
                    store.change(slot, &update)
                }
                Request::Query(query) => {
                    Reply::decode(&store.query(&query.encode())).expect("the store's own")
                }
            };
            session.answer(Ok::<_, String>(reply), &mut out);
        }
    }
});
