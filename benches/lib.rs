//! Fixtures shared by the criterion benches and `instructions.rs`: messages, sessions, handlers, and the update that they all carry.

pub mod datagrams;
pub mod limits;
pub mod sessions;
pub mod steps;

use leasehold_engine::handlers::payload::Payload;
use spec::{Command, SessionId, Slot, Update};

/// The size of every update's value, in bytes.
pub const VALUE_BYTES: usize = 256;

/// The session of every update: the one that slot 1 opened.
pub const SESSION: SessionId = SessionId(Slot(1));

/// A value. Clones share one allocation.
#[must_use]
pub fn value() -> Payload {
    vec![b'v'; VALUE_BYTES].into()
}

/// The update of [`SESSION`] with this sequence number.
#[must_use]
pub fn update(sequence: u64, value: &Payload) -> Command<Payload> {
    Command::Update(Update { session: SESSION, sequence, value: value.clone() })
}
