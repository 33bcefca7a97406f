//! Fuzzes messages between servers.
#![no_main]

use leasehold_engine::wire::peer_message::PeerMessage;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|data: &[u8]| {
    if let Ok(message) = PeerMessage::decode(data) {
        let encoded = postcard::to_vec(&message).expect("what was decoded encodes");
        let again = PeerMessage::decode(&encoded).expect("what was encoded decodes");
        assert_eq!(postcard::to_vec(&again), Ok(encoded), "one message has two encodings");
        let _ = format!("{message:?}");
    }
});
