//! What the layer writes into its groups' logs, what it asks them, and what they answer. Entries are stored, so their encoding must not
//! change: add variants at the end.

use std::time::Duration;

use leasehold_engine::handlers::payload::Payload;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use spec::internal::audit;
use spec::{ServerId, Slot};

/// Begins every entry, query, reply and snapshot. Its last byte is the format's version.
const MAGIC: &[u8] = b"\xFFLM\x01";

/// An update of a group.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) enum Entry {
    /// Updates of one client. Together they take the group's next turn.
    Batch(Vec<Payload>),
    /// From any executor. Each number only ever raises the group's, so a late or repeated entry does no harm.
    Progress {
        /// The group gives up its unused turns below this one.
        turns: u64,
        /// The sender has executed the group's stream up to this offset.
        executed: u64,
        /// A shared snapshot covers the stream up to this offset.
        covered: u64,
    },
    /// Makes an executor the primary, or renews its claim, if the group has accepted exactly `claims` claims so far.
    Claim { server: ServerId, claims: u64 },
    /// A part of a shared snapshot, from the primary.
    Part { upload: UploadId, offset: u64, bytes: Payload, is_last: bool },
    /// Changes no group's state, and has the result of bytes that are no entry: release 0.1.3 takes it for that.
    Note(Note),
    /// A note, from 0.1.7. Changes no group's state, and has the result of bytes that are no entry.
    InheritedNote(Note, u64),
    /// An executor lacks a state, and no shared snapshot will do. Changes no group's state, and has the result of bytes that are no entry.
    SnapshotWanted,
    /// An entry of the executors' audit, in the first group and after its switch. It takes the group's next turn.
    Audit(audit::Entry),
}

/// A server tells the others whether it executes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Note {
    pub(super) server: ServerId,
    /// None if it only orders.
    pub(super) version: Option<Version>,
    /// Whether it has started, or has missed notes.
    pub(super) greets: bool,
    /// Two positions and a hash from 0.1.7, which are ignored.
    pub(super) hash: Option<(u64, u64, u64)>,
}

/// A machine's version, and how many updates it had at its start. Only earlier releases read these.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Version {
    pub(super) number: u32,
    pub(super) since: u64,
}

/// Keeps the parts of different shared snapshots apart.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct UploadId {
    pub(super) server: ServerId,
    /// The claim under which it began, which no other start of that server has made.
    pub(super) claim: u64,
    pub(super) position: Position,
}

/// A position in the merged order.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(super) struct Position {
    /// The updates before it.
    pub(super) applied: u64,
    /// For each group, the turns before it, and where its stream goes on.
    pub(super) turns: Vec<u64>,
    pub(super) offsets: Vec<u64>,
}

impl Position {
    /// The bytes of all streams before it. Later positions have more.
    pub(super) fn bytes(&self) -> u64 {
        self.offsets.iter().copied().fold(0, u64::saturating_add)
    }
}

/// The turn that a batch has taken. These sort in the merged order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
pub(super) struct Turn {
    pub(super) round: u64,
    pub(super) group: u16,
}

impl Turn {
    pub(super) fn first_of(round: u64) -> Self {
        Self { round, group: 0 }
    }

    /// How many turns of a group come before this one.
    pub(super) fn turns_before(self, group: u16) -> u64 {
        self.round + u64::from(group < self.group)
    }
}

/// A query of a group. All but the first are answered by the executor of the server that is asked.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) enum Query {
    Turns,
    /// A batch's results, without the first `skip`.
    Results {
        turn: Turn,
        skip: usize,
    },
    /// Queries the state machine, once all rounds below this one are executed.
    Read {
        round: u64,
        query: Payload,
    },
    Execution,
    /// A `Read` with a nonce. An answer may depend on the time, and the nonce keeps it from going to a later read.
    ReadOnce {
        round: u64,
        query: Payload,
        nonce: u64,
    },
}

/// The result of an entry, or the answer to a query.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) enum Reply {
    Ordered(Turn),
    Accepted,
    /// The entry changed nothing. For a batch this means that the group's backlog is full.
    Refused,
    /// How many turns the group has taken or given up, and how many groups there are.
    Turns {
        turns: u64,
        groups: u16,
    },
    /// Results of consecutive updates, and the slot of the first.
    Results(Slot, Vec<Payload>),
    Value(Payload),
    Execution(Execution),
    /// The executor has not got that far. It is this group's turn.
    Awaits(u16),
    /// The executor has passed the batch, and does not have its results.
    Forgotten,
    /// This server only orders.
    NoExecutor,
    /// The next result, or the answer, has so many bytes, which no message holds.
    TooLong(usize),
    Panicked,
}

/// How far an executor is.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Execution {
    /// The slot of the last update that it has applied.
    pub applied: Slot,
    /// The group whose turn it is.
    pub next_group: u16,
    /// The size of the updates that are chosen and wait for their turn.
    pub backlog_bytes: u64,
    /// The size of the updates that it keeps until a shared snapshot covers them, the backlog included.
    pub retained_bytes: u64,
    /// How long chosen updates have waited for their turn since its start: the mean, weighted by size.
    pub mean_wait: Duration,
}

pub(super) fn encode(value: &impl Serialize) -> Vec<u8> {
    let mut bytes = MAGIC.to_vec();
    leasehold_transport::append(&mut bytes, value);
    bytes
}

pub(super) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    leasehold_transport::decode(bytes.strip_prefix(MAGIC)?).ok()
}

/// Whether the sender of these bytes knows of the layer.
pub(super) fn is_ours(bytes: &[u8]) -> bool {
    bytes.starts_with(MAGIC)
}
