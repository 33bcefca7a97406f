//! What a server writes down so that others can check it: each input of its handlers, and each effect that it carried out.
//!
//! The model checks the handlers. It takes for granted that whoever calls them keeps his side of the contract in `spec/src/lib.rs`.
//! A trace shows whether a server did: [`Verifier`] gives the same handlers the same inputs, and compares what they list with what
//! the server has done.
//!
//! A trace is a row of files, and each can be read without those before it: it begins with the state of every group.
//! `files` has the bytes, `Entry` what they mean. Of effects there is only a digest, for who replays the inputs has the rest.

mod deeds;
mod files;
mod judge;
mod recorder;
mod replay;
mod series;
mod shorten;
#[cfg(test)]
mod tests;
mod verifier;

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use spec::{Command, Config, Durable, Input, LocalTime, Message, Record, ServerId, Slot, Span, Timer};

use crate::handlers::Replica;
use crate::payload::Payload;
use deeds::Deeds;
pub(crate) use files::Memory;
pub use files::{Directory, Out, Unreadable};
pub use judge::{LEASE_TOLERANCE, Violation};
pub(crate) use recorder::Recorder;
pub use verifier::{Verdict, Verifier};

/// What a trace says about itself, at the head of each file.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Origin {
    /// The program's version: others may have other handlers.
    pub version: String,
    /// The cluster.
    pub cluster: u64,
    /// The server.
    pub server: ServerId,
    /// Which of its generations, as [`Generation::number`](crate::generation::Generation::number) has it.
    pub generation: u64,
}

/// One thing that happened at a server. Records are counted from its start.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Entry<'a> {
    /// Since the last entry, but for deliveries, the server did so much of what its handlers had listed: it appended records to the log,
    /// armed timers, and sent messages.
    Did(Deeds),
    /// The handlers are given the first message of those that this server has sent to itself.
    Own { time: Time },
    /// They are given the next input of a [`series`], at the time of the one before, with its command if it has one.
    Next(Option<Cow<'a, Command<Payload>>>),
    /// The local time, and the time of the day in nanoseconds, read one after the other.
    Clock { now: LocalTime, wall: i64 },
    /// A group is started.
    Start(Box<Start<'a>>),
    /// A new file begins, after so many records, of which so many are durable. The states of the groups and what waits follow.
    Resume { appended: u64, synced: u64 },
    /// How a group is at the beginning of a file.
    State(Box<State<'a>>),
    /// A message that waits at the beginning of a file until so many records are durable.
    Held { group: u16, to: ServerId, message: Cow<'a, Message<Payload>>, records: u64 },
    /// The handlers are given any other input.
    Input { group: u16, time: Time, input: Cow<'a, Input<Payload>> },
    /// So much reached a group's state machine and its clients.
    Delivered { group: u16, deeds: Deeds },
    /// A record was appended that the server may also write by itself: which disk it has, or a snapshot. Then what must be kept of the
    /// records before the snapshot follows.
    Appended { group: u16, record: Cow<'a, Record<Payload>> },
    /// So many records are durable.
    Synced { records: u64 },
    /// The server put a timer off by itself, which may always be.
    PutOff { group: u16, timer: Timer, until: LocalTime },
    /// The server has left a group for good.
    Left { group: u16 },
}

/// The time with which an input was given.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Time {
    /// How long it is after the latest time in the entries before.
    since: Span,
    /// How long before the input arrived it was read. It should have been read afterwards: then this is 0.
    early: Span,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Start<'a> {
    group: u16,
    now: LocalTime,
    config: Cow<'a, Config>,
    /// What the disk held.
    durable: Cow<'a, Durable<Payload>>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct State<'a> {
    group: u16,
    replica: Cow<'a, Replica>,
    /// When its timers run out.
    timers: Vec<(Timer, LocalTime)>,
    /// The last slot of the latest snapshot whose record is in the log.
    logged: Slot,
}
