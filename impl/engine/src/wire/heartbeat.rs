//! The message that servers exchange a few times a second.

use serde::{Deserialize, Serialize};
use spec::Span;

use super::status::Status;

/// A server's periodic status message to a peer.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Heartbeat {
    /// Sequence number, from 1 at the sender's start.
    pub number: u64,
    /// The latest heartbeat that the sender got from the receiver.
    pub echo: Option<Echo>,
    /// Time since the sender began its heartbeats, by its own clock. Used to compare clock rates; no handler sees it.
    pub running: Span,
    /// The sender's status.
    pub status: Status,
}

/// Acknowledges a received heartbeat.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Echo {
    /// The [`Generation`](super::generation::Generation) of its sender: numbering restarts in each.
    pub boots: u64,
    /// Its number.
    pub number: u64,
    /// Time since it arrived.
    pub held: Span,
}
