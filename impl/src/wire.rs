//! What clients and servers say to each other: the bodies of frames.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};
use spec::{Change, Command, Incarnation, Refusal, ServerId, SessionId, Slot, Update, View};

use crate::generation::Generation;
use crate::members::Members;
use crate::payload::Payload;
pub use crate::settings::Settings;
use crate::status::Status;
use crate::telemetry::Heartbeat;

/// The first group of a server, and the only one unless its configuration asks for more. What is said about the server itself, and
/// no group, says this one.
pub const GROUP: u16 = 0;

/// What servers say to each other. `M` is a [`spec::Message`], or a reference to one that is to be sent.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum PeerMessage<M> {
    /// A message of the protocol, for the handlers.
    Protocol(M),
    /// The sender leads no more, and would have the receiver lead: it need not wait for its election timer.
    TimeoutNow,
    /// The sender lags, and asks for a part of a snapshot.
    SnapshotAsk(SnapshotAsk),
    /// A part of a snapshot.
    SnapshotPiece(SnapshotPiece),
    /// How the sender is: for those who look, not for the protocol.
    Heartbeat(Box<Heartbeat>),
    /// What the sender's state is, for comparison.
    StateHash(StateHash),
    /// The settings with which the sender runs, which must be the receiver's, too.
    Settings {
        /// The settings.
        settings: Settings,
        /// Whether the receiver is to tell its own.
        asks: bool,
    },
    /// How much the sender's log holds.
    LogExtent(LogExtent),
    /// The sender does not hear the receiver.
    Fenced(Fenced),
    /// The program around the sender asks the state machine, and the receiver is taken for the leader. Sent again until it is
    /// answered.
    Read {
        /// The sender's number for it; the answer repeats it.
        number: u64,
        /// What is asked.
        query: Payload,
    },
    /// The answer to [`Self::Read`].
    ReadAnswer {
        /// The number of the question.
        number: u64,
        /// What the state machine says; none if the sender does not lead.
        value: Option<Payload>,
    },
    /// The program around the sender asks something of a group that the sender does not have.
    Request(Request),
    /// The answer to [`Self::Request`].
    Response(Response),
}

/// How many records a server's log has had, those included that were removed since. Repeated while it runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LogExtent {
    /// A random number of this start: a copy of a directory can be started as often as the directory itself was.
    pub start: u64,
    /// When it was started.
    pub began: u64,
    /// That are durable now.
    pub durable: u64,
}

/// Why a server is not heard.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Fenced {
    /// It has been started since.
    NewerGeneration(Generation),
    /// It said before that its log held more.
    RolledBack {
        /// On this disk.
        incarnation: Incarnation,
        /// So many records.
        held: u64,
    },
    /// Another start had this generation before.
    DuplicateStart {
        /// The generation.
        generation: Generation,
        /// The start that was heard first.
        start: u64,
    },
}

/// A hash of every update up to a slot and its result.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StateHash {
    /// The slot.
    pub slot: Slot,
    /// The hash.
    pub hash: u64,
}

/// Which snapshot it is. Servers with the same state have the same.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Edition {
    /// The last slot whose effect is in it.
    pub slot: Slot,
    /// How long it is.
    pub bytes: u64,
    /// The CRC32C of all of it.
    pub checksum: u32,
}

/// Asks for the bytes of a snapshot from an offset on, as many as make a window.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SnapshotAsk {
    /// The least slot that will do.
    pub least: Slot,
    /// The snapshot that is being fetched; none before the first piece. Another one is sent from its beginning.
    pub edition: Option<Edition>,
    /// How many of its bytes the sender has.
    pub offset: u64,
}

/// Some bytes of a snapshot.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SnapshotPiece {
    /// The snapshot.
    pub edition: Edition,
    /// Where in it they belong.
    pub offset: u64,
    /// The bytes.
    pub bytes: Payload,
}

/// A client's request. Sent again with the same number until it is answered.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Request {
    /// The client's number for it; the answer repeats it.
    pub number: u64,
    /// What is asked.
    pub ask: Ask,
}

/// What a client can ask.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Ask {
    /// Open a session.
    Open {
        /// Chosen at random; the same again when the request is repeated.
        nonce: u64,
    },
    /// Propose an update.
    Update(Update<Payload>),
    /// Query the state machine.
    Read(Payload),
    /// How is this server?
    Status,
    /// What does this server know to be chosen for the slot?
    Learnt(Slot),
    /// Query the state machine of this very server, however old its state is.
    ReadStale(Payload),
    /// What has this server learnt from this slot on?
    Since(Slot),
    /// Give up leading in favour of this server; of the most up-to-date one if none is named.
    Transfer(Option<ServerId>),
    /// With which settings does this server run?
    Settings,
    /// Who are the members? The leader's answer counts.
    Members,
    /// Change the members.
    Change(Change),
    /// Query the state machine of this very server, once it has all that was acknowledged before.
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

/// What a server can answer.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Answer {
    /// The session is open.
    Opened(SessionId),
    /// The update is applied, now or by an earlier copy of the request.
    Applied {
        /// Where in the log.
        slot: Slot,
        /// What the state machine said.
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
    /// Too much is waiting here.
    Busy,
    /// The state machine's answer to a read, also to one that may be stale.
    Value {
        /// What the state machine said.
        value: Payload,
        /// The last slot that its state reflects.
        as_of: Slot,
    },
    /// How this server is.
    Status(Box<Status>),
    /// The chosen command, if this server knows it.
    Learnt(Option<Command<Payload>>),
    /// What was learnt, slot by slot without a gap; empty if there is nothing new.
    Since(Vec<Event>),
    /// What was learnt there is no longer in the log. It has what begins at this slot.
    Compacted(Slot),
    /// This server leads.
    Leading(ServerId),
    /// This server has given up leading in favour of that one.
    Transferred(ServerId),
    /// No such server, or none that is up to date, was heard of lately: this one leads on.
    NoSuccessor,
    /// The client's key does not allow it.
    Forbidden,
    /// Told along with the answer to an update: the server that leads, to which it had to be passed on.
    Leader(SocketAddr),
    /// The settings of this server.
    Settings(Settings),
    /// The members.
    Members(Box<Members>),
    /// The members that were asked for are in force, since this slot.
    Changed(Slot),
    /// Nothing was changed: another change was quicker, in this slot.
    Superseded(Slot),
    /// Nothing was changed.
    Refused(Refusal),
    /// The group is removed. Its log changed nothing after this slot.
    Removed(Slot),
}

/// What a slot holds, and what became of it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Event {
    /// The slot.
    pub slot: Slot,
    /// What was chosen for it.
    pub command: Command<Payload>,
    /// Whether it changed the state machine: a repeated update, and one of a session that is not open, does not.
    pub applied: bool,
}
