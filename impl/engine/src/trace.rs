//! Traces: a server records each input to its handlers and each effect it carried out, for later verification.
//!
//! The model checks the handlers, assuming that their caller keeps the contract in `spec/src/lib.rs`. A trace shows whether a
//! server did: [`Verifier`] replays the inputs through the same handlers and compares their effects with the server's actions.
//!
//! A trace is a sequence of files. Each starts with the state of every group, so it can be read on its own. `files` defines the
//! framing, `Entry` the content. Effects are stored only as a digest, because replay reproduces the rest. A file of other
//! handlers is not replayed: its [`facts`] alone are judged.

pub mod deeds;
pub mod facts;
pub mod files;
mod format_6;
pub mod judge;
mod older_fields;
mod recorder;
pub mod replay;
mod rules;
mod series;
pub mod shorten;
#[cfg(test)]
mod tests;
mod verifier;

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use spec::{Command, Config, Durable, Input, LocalTime, Message, Record, ServerId, Slot, Span, Timer};

use crate::handlers::Replica;
use crate::handlers::payload::Payload;
use deeds::Deeds;
pub use files::Memory;
pub use files::{Directory, Out, Unreadable};
pub use judge::{LEASE_TOLERANCE, Violation};
pub(crate) use recorder::Recorder;
pub use verifier::{Verdict, Verifier};

/// Identifies a trace, at the head of each file.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Origin {
    /// The program's version. Other versions may have different handlers.
    pub version: String,
    /// The cluster.
    pub cluster: u64,
    /// The server.
    pub server: ServerId,
    /// The server's generation, as given by [`Generation::number`](crate::wire::generation::Generation::number).
    pub generation: u64,
}

/// One event at a server. Records are counted from the server's start.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Entry<'a> {
    /// The effects carried out since the last entry, except deliveries: records appended, timers armed and messages sent.
    Did(Deeds),
    /// An input: the oldest pending message from this server to itself.
    Own { time: Time },
    /// A further read of a batch. These entries stand before that of the first read. Up to format 13 there are also further inputs of a
    /// series, each with its command if it has one. Up to format 9 they stand after the first input.
    Next(Option<Cow<'a, Command<Payload>>>),
    /// The local time and the wall-clock time in nanoseconds, read back to back.
    Clock { now: LocalTime, wall: i64 },
    /// A group is started.
    Start(Box<Start<'a>>),
    /// Starts a new file with the counts of appended and durable records. Group states and held messages follow.
    Resume { appended: u64, synced: u64 },
    /// A group's state at the start of a file.
    State(Box<State<'a>>),
    /// A message that, at the start of a file, is held until `records` records are durable.
    Held { group: u16, to: ServerId, message: Cow<'a, Message<Payload>>, records: u64 },
    /// Any other input.
    Input { group: u16, time: Time, input: Cow<'a, Input<Payload>> },
    /// Deliveries to a group's state machine and clients.
    Delivered { group: u16, deeds: Deeds },
    /// An appended record of a kind that the server may also write on its own: its disk's incarnation, that it has nothing to recover,
    /// or a snapshot. The earlier records that must be kept then follow the snapshot.
    Appended { group: u16, record: Cow<'a, Record<Payload>> },
    /// The number of durable records.
    Synced { records: u64 },
    /// A timer was put off, or in format 7 a retry was brought forward. Neither affects safety. A renewal is never put off: for that
    /// timer, the timeout follows, and the leader's patience lasts `until` then.
    PutOff { group: u16, timer: Timer, until: LocalTime },
    /// The server has left a group for good.
    Left { group: u16 },
    /// The revision of the handlers, as the first entry of a file. Entries that are added later go below [`Self::Fact`].
    Handlers(u32),
    /// An entry of a frame of facts.
    Fact(facts::Fact),
}

/// The timestamp passed with an input.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Time {
    /// Offset from the latest time in the preceding entries.
    pub since: Span,
    /// How long before the input's arrival the clock was read. 0 if it was read afterwards, as it should be.
    pub early: Span,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Start<'a> {
    group: u16,
    now: LocalTime,
    config: Cow<'a, Config>,
    /// The state read from disk.
    pub durable: Cow<'a, Durable<Payload>>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct State<'a> {
    group: u16,
    replica: Cow<'a, Replica>,
    /// Timer deadlines.
    timers: Vec<(Timer, LocalTime)>,
    /// The last slot of the latest snapshot whose record is in the log.
    logged: Slot,
}
