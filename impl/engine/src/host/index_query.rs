//! A query that the server answers itself, so that an operator's commands work while no state machine does. As a linearizable read,
//! it gives a position at or after every acknowledged update. A peer gets the position as a number, for its state machine. A client
//! gets it as a slot, which it compares with that of the [members](crate::wire::members::Members).

use serde::{Deserialize, Serialize};

/// The bytes of the query.
pub const INDEX_QUERY: &[u8] = b"\xffleasehold index\x00\x5d\xe1\x37\x8a\xc9\x04\x76";

/// What the server says beside the slot, unless an update that waits for its state machine may found a group.
#[derive(Debug, Serialize, Deserialize)]
pub struct IndexAnswer {
    /// Whether the state machine hangs or is in doubt.
    pub is_stuck: bool,
    /// The groups that exist.
    pub groups: Vec<u16>,
}

/// The prefix that tells the server's answer from whatever a state machine makes of the query.
const ANSWER: &[u8] = b"\xffleasehold groups\x00";

impl IndexAnswer {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut answer = ANSWER.to_vec();
        leasehold_transport::append(&mut answer, self);
        answer
    }

    /// Decodes an answer; none if the server has added nothing to the slot.
    #[must_use]
    pub fn decode(answer: &[u8]) -> Option<Self> {
        postcard::from_bytes(answer.strip_prefix(ANSWER)?).ok()
    }
}
