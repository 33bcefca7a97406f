//! Fuzzes messages between servers.
#![no_main]

use fuzz::round_trip;
use leasehold::payload::Payload;
use leasehold::wire::PeerMessage;
use libfuzzer_sys::fuzz_target;
use spec::Message;

fuzz_target!(|data: &[u8]| {
    if let Some(message) = round_trip::<PeerMessage<Message<Payload>>>(data) {
        let _ = format!("{message:?}");
    }
});
