//! What servers send each other.

use spec::internal::fencing::{Fenced, LogReport};
use spec::{Incarnation, Message, ServerId, Slot};

use super::machine::Image;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Sender {
    pub(super) server: ServerId,
    pub(super) incarnation: Incarnation,
    /// Rises with each start of its server.
    pub(super) start: u64,
    /// How many starts its disk remembers.
    pub(super) boots: u64,
}

#[derive(Clone)]
pub(super) enum Packet {
    Protocol(Message<u8>),
    Greeting(Box<Greeting>),
    /// A packet that shares its datagram with its sender's lineage.
    WithClaim(Option<u64>, Box<Packet>),
    Fenced(Fenced),
    TimeoutNow,
    Heartbeat {
        applied: Slot,
        could_lead: bool,
    },
    SlowRead(u64),
    SnapshotAsk(Slot),
    Snapshot(Box<Image>),
    /// Both name the start of the server that asks.
    IndexAsk(u64),
    Index(u64, Slot),
}

/// The datagram with a server's lineage and its report on both logs.
#[derive(Clone)]
pub(super) struct Greeting {
    pub(super) lineage: Option<u64>,
    pub(super) report: LogReport,
    pub(super) asks: bool,
}
