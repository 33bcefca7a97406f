//! Every message between servers, and its decoder. A server drops a message that its release does not know.

use leasehold_transport::datagram::Undecodable;
use serde::{Deserialize, Serialize, Serializer};
use spec::internal::fencing::LogReport;
use spec::{Command, Message, Slot, View};

use crate::handlers::payload::Payload;
use crate::wire::client_message::{
    Fenced, LogExtent, Request, Response, Settings, SnapshotPiece, SnapshotRequest,
};
use crate::wire::failure::Failure;
use crate::wire::heartbeat::Heartbeat;
use crate::wire::paths::Paths;

/// The first bytes of the three messages that stand outside the numbering.
const NEWS: u8 = 125;
const ANNOUNCEMENT: u8 = 126;
const LINEAGE: u8 = 127;

/// The longest host name, with a port.
const ADDRESS_BYTES_MAX: usize = 261;

/// A message between servers. `M` is a [`spec::Message`], or a reference to one when sending.
///
/// A variant's place is its first byte. A new one goes after [`Self::Votes`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(remote = "Self")]
pub enum PeerMessage<M> {
    /// A message of the protocol, for the handlers.
    Protocol(M),
    /// The sender has stepped down in favour of the receiver, which need not wait for its election timer.
    TimeoutNow,
    /// The sender lags, and asks for a part of a snapshot.
    SnapshotRequest(SnapshotRequest),
    /// A part of a snapshot.
    SnapshotPiece(SnapshotPiece),
    /// The sender's status, for monitoring, and its clock readings: the grants of a clock that is out of step stop counting.
    Heartbeat(Box<Heartbeat>),
    /// A slot and a hash from 0.1.7, which are ignored.
    StateHash(u64, u64),
    /// The sender's settings, which must match the receiver's.
    Settings {
        /// The settings.
        settings: Settings,
        /// Whether the receiver should reply with its own.
        asks: bool,
    },
    /// How much the sender's log holds.
    LogExtent(LogExtent),
    /// The sender rejects the receiver's messages.
    Fenced(Fenced),
    /// A query from the program that embeds the sender, to the presumed leader. Retried until answered.
    Read {
        /// The sender's request number, echoed in the response.
        number: u64,
        /// The query.
        query: Payload,
    },
    /// The answer to [`Self::Read`].
    ReadAnswer {
        /// The request number.
        number: u64,
        /// The query's result; `None` if the sender is not the leader.
        value: Option<Payload>,
    },
    /// A request from the program that embeds the sender, for a group that the sender does not host.
    Request(Request),
    /// The answer to [`Self::Request`].
    Response(Response),
    /// What the sender knows of its paths. It comes with each heartbeat.
    Paths(Paths),
    /// The [`Self::Read`] or [`Self::Request`] with this number gets no answer.
    Failed(u64, Failure),
    /// Proposals for consecutive slots, from 0.1.7.
    Proposals {
        /// The leader's view.
        view: View,
        /// The slot of the first command.
        first: Slot,
        /// The leader's commit mark.
        committed: Slot,
        /// In slot order.
        commands: Vec<Command<Payload>>,
    },
    /// Votes for consecutive slots, from 0.1.7.
    Votes {
        /// The view of the votes.
        view: View,
        /// The first slot.
        first: Slot,
        /// How many slots.
        count: u16,
    },
    /// The address at which clients reach the sender's front end. A server that has joined sends it with its heartbeats, because
    /// the files of earlier members do not list it.
    #[serde(skip)]
    Announcement(String),
    /// The sender's lineage, if it has one.
    #[serde(skip)]
    Lineage(Option<u64>),
    /// News of the sender or of one of its groups.
    #[serde(skip)]
    News(News),
}

impl<M: Serialize> Serialize for PeerMessage<M> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Announcement(address) => (ANNOUNCEMENT, address).serialize(serializer),
            Self::News(news) => (NEWS, news).serialize(serializer),
            Self::Lineage(lineage) => (LINEAGE, lineage).serialize(serializer),
            _ => Self::serialize(self, serializer), // The derived function.
        }
    }
}

impl PeerMessage<Message<Payload>> {
    /// Decodes the body of a frame.
    ///
    /// # Errors
    /// If it is no message of this release, or bytes are left over.
    pub fn decode(body: &[u8]) -> Result<Self, Undecodable> {
        #[derive(Deserialize)]
        struct Numbered(#[serde(with = "PeerMessage")] PeerMessage<Message<Payload>>);

        match body {
            [ANNOUNCEMENT, rest @ ..] => match leasehold_transport::decode::<String>(rest)? {
                address if address.len() <= ADDRESS_BYTES_MAX => Ok(Self::Announcement(address)),
                _ => Err(Undecodable),
            },
            [NEWS, rest @ ..] => leasehold_transport::decode(rest).map(Self::News),
            [LINEAGE, rest @ ..] => leasehold_transport::decode(rest).map(Self::Lineage),
            _ => leasehold_transport::decode(body).map(|Numbered(message)| message),
        }
    }

    /// The content of a [`Self::Lineage`]. It decides whether the rest of its datagram is decoded at all.
    pub(crate) fn lineage_in(body: &[u8]) -> Option<Option<u64>> {
        match body.starts_with(&[LINEAGE]).then(|| Self::decode(body))? {
            Ok(Self::Lineage(lineage)) => Some(lineage),
            _ => None,
        }
    }
}

/// A short report that needs no answer. A variant's place is its second byte, so a new one goes last.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum News {
    /// A slot, a hash and another slot from 0.1.7, which are ignored.
    InheritedHash(u64, u64, u64),
    /// How long the sender's syncs take. It goes with each heartbeat while they are slow.
    SlowSync(SyncTimes),
    /// Which records the sender has, and which it expects of the receiver. It precedes each extent and all settings.
    LogReport(LogReport),
    /// The sender's copy is in doubt. It goes with each heartbeat, and before a status to a client.
    Doubt(spec::internal::handover::Doubt),
    /// The sender's state machine still executes the read with this number.
    SlowRead(u64),
    /// The sender is catching up, and has lately got further. It goes with each heartbeat.
    CatchUpAdvances,
    /// The group's leader commits nothing until a voter has caught up. It goes with each heartbeat, and before a status to a client.
    WritesWait,
    /// The sender has lately handed over a group because it was slow, and wants none back. It goes with each heartbeat.
    SlowLeader,
    /// The sender's kind of state machine. It goes with each report on the logs, and shows that the sender knows the switch.
    Kind(u8),
}

/// What a server has measured of its disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SyncTimes {
    /// How long the last sync took, or the pending one has taken if that is longer.
    pub sync: spec::Span,
    /// For how long no sync has been pending.
    pub idle_for: spec::Span,
}
