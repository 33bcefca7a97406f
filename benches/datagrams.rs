//! Message encoding and decoding, for the benches and the instruction counts.

use std::hint::black_box;

use leasehold_engine::handlers::payload::Payload;
use leasehold_transport::datagram::{Packer, Unpacker};
use leasehold_transport::{DATAGRAM_BYTES_DEFAULT, Origin, Received, Sender, decode};
use spec::{Message, ServerId, Slot, View};

const ORIGIN: Origin = Origin { cluster: 1, sender: Sender::Server(0), generation: 1 };
const GROUP: u16 = 0;
const VIEW: View = View::new(7, ServerId(0));
/// A slot of a cluster that has run for a while.
const SLOT: Slot = Slot(5_000_000);

/// A Propose of a value of 256 B.
#[must_use]
pub fn propose() -> Message<Payload> {
    Message::Propose {
        view: VIEW,
        slot: SLOT,
        command: crate::update(70_000, &crate::value()),
        committed: SLOT,
    }
}

/// A Propose of a value of 4,000 B, which travels in three pieces.
#[must_use]
pub fn long_propose() -> Message<Payload> {
    Message::Propose {
        view: VIEW,
        slot: SLOT,
        command: crate::update(70_000, &vec![b'v'; 4_000].into()),
        committed: SLOT,
    }
}

/// An Accept, the shortest message of the normal case.
#[must_use]
pub fn accept() -> Message<Payload> {
    Message::Accept { view: VIEW, slot: SLOT }
}

#[must_use]
pub fn packer() -> Packer {
    Packer::new(ORIGIN, DATAGRAM_BYTES_DEFAULT)
}

#[must_use]
pub fn unpacker() -> Unpacker {
    Unpacker::new(ORIGIN.cluster)
}

/// Datagrams that carry `messages` copies of a message. Their buffers have been used once already, like a socket's.
#[must_use]
pub fn datagrams_of(message: &Message<Payload>, messages: usize) -> Vec<Received> {
    let (mut datagrams, mut unpacker) = (Vec::new(), unpacker());
    pack(&mut packer(), message, messages, |datagram| datagrams.push(Received::from(datagram.to_vec())));
    for datagram in &mut datagrams {
        unpacker.take_apart(datagram).expect("the datagram is whole");
    }
    datagrams
}

/// Encodes `messages` copies of a message.
pub fn pack(packer: &mut Packer, message: &Message<Payload>, messages: usize, mut emit: impl FnMut(&[u8])) {
    for _ in 0..messages {
        packer.push(GROUP, message, &mut emit).expect("the message fits");
    }
    packer.flush(emit);
}

/// Decodes every message of a datagram; returns how many there were.
pub fn unpack(unpacker: &mut Unpacker, datagram: &mut Received) -> usize {
    unpacker.take_apart(datagram).expect("the datagram is whole");
    let messages = datagram.messages().map(|(_, body)| decode::<Message<Payload>>(body));
    messages.inspect(|message| assert!(black_box(message).is_ok(), "the message is whole")).count()
}
