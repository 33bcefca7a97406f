//! The messages that clients and servers exchange: the bodies of frames.
//!
//! For a client that paces, an answer with a status or the members is followed by the server's paths, and `Stale` or `Forbidden` may be
//! followed by a cause. They are encoded as in the peer messages `Paths` and `Failed`.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};
#[doc(inline)]
pub use spec::internal::fencing::{Fenced, LogExtent};
use spec::{Change, Command, Refusal, ServerId, SessionId, Slot, Update, View};

use crate::handlers::payload::Payload;
use crate::wire::members::Members;
pub use crate::wire::settings::Settings;
use crate::wire::status::Status;

/// A server's first group, and its only one unless more are configured. Also used for messages about the server as a whole.
pub const GROUP: u16 = 0;

/// What a group of a merged cluster answers to bytes that it does not know. Servers compare it, so it must not change.
pub const USE_MERGED_CLIENT: &str =
    "this cluster merges its groups: use `merged::Client`. Nothing was changed";

/// Identifies a snapshot. Servers with equal states give their snapshots equal ids.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SnapshotId {
    /// The last slot that the snapshot covers.
    pub slot: Slot,
    /// The snapshot's length.
    pub bytes: u64,
    /// The CRC32C of the whole snapshot.
    pub checksum: u32,
}

/// Requests one window of a snapshot's bytes, starting at an offset.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SnapshotRequest {
    /// The lowest acceptable slot.
    pub least: Slot,
    /// The snapshot being fetched; `None` before the first piece. A different snapshot is sent from its beginning.
    pub snapshot_id: Option<SnapshotId>,
    /// How many of its bytes the sender has.
    pub offset: u64,
}

/// Some bytes of a snapshot.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SnapshotPiece {
    /// The snapshot.
    pub snapshot_id: SnapshotId,
    /// The offset of these bytes in the snapshot.
    pub offset: u64,
    /// The bytes.
    pub bytes: Payload,
}

/// A client's request. Sent again with the same number until it is answered.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Request {
    /// The client's request number, echoed in the response.
    pub number: u64,
    /// The requested operation.
    pub ask: RequestKind,
}

/// An operation that a client can request.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum RequestKind {
    /// Open a session.
    Open {
        /// Chosen at random, and reused on retries.
        nonce: u64,
    },
    /// Propose an update.
    Update(Update<Payload>),
    /// Query the state machine.
    Read(Payload),
    /// Get this server's status.
    Status,
    /// Get the command chosen for the slot, if this server knows it.
    Learnt(Slot),
    /// Query this server's own state machine, however stale.
    ReadStale(Payload),
    /// Reserved, so that later requests keep their numbers. Always forbidden.
    Since(Slot),
    /// Transfer leadership to the given server, or by default to the most up-to-date one.
    Transfer(Option<ServerId>),
    /// Get this server's settings.
    Settings,
    /// Get the members. The leader's response is authoritative.
    Members,
    /// Change the members.
    Change(Change),
    /// Query this server's own state machine, once it has applied every previously acknowledged update.
    ReadHere(Payload),
}

/// A server's answer.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Response {
    /// The request's number.
    pub number: u64,
    /// The answer.
    pub answer: Answer,
}

/// The body of a response.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Answer {
    /// The session is open.
    Opened(SessionId),
    /// The update is applied, now or by an earlier copy of the request.
    Applied {
        /// The update's slot.
        slot: Slot,
        /// The state machine's result.
        result: Payload,
    },
    /// The session is not open (any more).
    NoSession,
    /// A later update of the session is applied already.
    Stale,
    /// Ask elsewhere.
    Redirect {
        /// The view whose leader may help; [`View::NONE`] if none is known.
        view: View,
        /// That leader's address.
        leader: Option<SocketAddr>,
    },
    /// The server has too many pending requests.
    Busy,
    /// The result of a read, including a stale read.
    Value {
        /// The state machine's result.
        value: Payload,
        /// The last slot that its state reflects.
        as_of: Slot,
    },
    /// This server's status.
    Status(Box<Status>),
    /// The chosen command, if this server knows it.
    Learnt(Option<Command<Payload>>),
    /// Reserved, so that later answers keep their numbers. Never sent.
    Since,
    /// The requested slot is no longer in the log, which now starts at this slot.
    Compacted(Slot),
    /// This server leads.
    Leading(ServerId),
    /// This server has stepped down in favour of the given one.
    Transferred(ServerId),
    /// The named server, or an up-to-date one, has not been heard from recently. This server remains leader.
    NoSuccessor,
    /// The client's key does not allow it.
    Forbidden,
    /// The leader's address, sent with the response to an update that had to be forwarded.
    Leader(SocketAddr),
    /// The settings of this server.
    Settings(Settings),
    /// The members.
    Members(Box<Members>),
    /// The requested membership has been in force since this slot.
    Changed(Slot),
    /// Nothing was changed: another change came first, in this slot.
    Superseded(Slot),
    /// Nothing was changed.
    Refused(Refusal),
    /// The group is removed. Its log changed nothing after this slot.
    Removed(Slot),
}
