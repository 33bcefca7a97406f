//! Clients' requests that do not go straight to their group: those that a layer above the server answers or refuses, and those that
//! wait for a state machine which is lent.

use std::net::SocketAddr;

use leasehold_transport::Peer;
use spec::LocalTime;

use crate::handlers::payload::Payload;
use crate::host::backlog::WAITING_BYTES_MAX;
use crate::wire::client_message::{Request, RequestKind};

/// What becomes of a request from the network.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Admission {
    /// The server handles it.
    Pass,
    /// The layer answers this stale read, now or later.
    Divert,
    /// The request is refused, because its client does not know of the layer.
    Refuse,
}

/// Where the answer to a request goes. It is the same for all copies of the request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Asker {
    pub(crate) address: SocketAddr,
    pub(crate) group: u16,
    pub(crate) number: u64,
}

/// A request with its group and its sender.
type Arrived = (u16, (SocketAddr, Peer), Request);

#[derive(Debug, Default)]
pub(crate) struct Intake {
    pub(crate) gate: Option<fn(&RequestKind) -> Admission>,
    pub(crate) diverted: Vec<(Asker, Payload)>,
    /// When the layer needs the next step.
    pub(crate) wake_at: Option<LocalTime>,
    parked: Vec<Arrived>,
    parked_bytes: usize,
}

impl Intake {
    /// Keeps a request until the machines are back. Returns false if too many wait.
    pub(crate) fn park(&mut self, arrived: Arrived) -> bool {
        let has_room = self.parked_bytes < WAITING_BYTES_MAX;
        if has_room {
            let bytes =
                if let RequestKind::Update(update) = &arrived.2.ask { update.value.0.len() } else { 0 };
            self.parked_bytes += size_of::<Arrived>() + bytes;
            self.parked.push(arrived);
        }
        has_room
    }

    pub(crate) fn has_parked(&self) -> bool {
        !self.parked.is_empty()
    }

    pub(crate) fn take_parked(&mut self) -> Vec<Arrived> {
        self.parked_bytes = 0;
        std::mem::take(&mut self.parked)
    }
}
