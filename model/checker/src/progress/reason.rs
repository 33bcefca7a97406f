//! Why a state fails to recover.

use spec::{ServerId, Slot};

/// What goes wrong in a schedule.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Reason {
    /// There is no leader that has finished its work (and holds the lease, if leases are on).
    NoLeader,
    /// A client waits for its answer.
    Waiting(ServerId),
    /// A server has not applied what another has.
    Behind(ServerId),
    /// A server with a damaged disk has not rejoined.
    MayNotVote(ServerId),
    /// A chosen value was lost, or never applied.
    Lost(Slot),
    /// The servers settled, but a new request was not served.
    NoProgress,
    /// A server stood for election with the pre-vote of one that is more than a window ahead of it.
    LaggingCandidate(ServerId),
    /// A read waits at this server.
    ReadWaits(ServerId),
    /// The servers settle, but a new read is not served.
    NoRead,
    /// This server has lost its disk, and does not finish its recovery.
    Recovering(ServerId),
    /// This server answers its own messages for ever.
    Endless(ServerId),
    /// A server's state grows without bound.
    Grows(ServerId),
    /// The messages in flight grow without bound.
    Flood,
    /// The safety property of this name is violated.
    Unsafe(&'static str),
    /// The handlers of this server panic, with this message.
    Panic(ServerId, &'static str),
}

impl std::fmt::Display for Reason {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::NoLeader => write!(f, "there is no leader that has finished all its slots"),
            Self::Waiting(server) => write!(f, "a client of server {server} still waits for its answer"),
            Self::Behind(server) => write!(f, "server {server} has not applied what others have"),
            Self::MayNotVote(server) => write!(f, "server {server} still lacks what its disk lost"),
            Self::Lost(slot) => write!(f, "what was chosen in slot {slot} is not applied everywhere"),
            Self::NoProgress => write!(f, "a new request is not served"),
            Self::LaggingCandidate(server) => {
                write!(
                    f,
                    "server {server} stands for election, though it lags far behind one that could answer at once"
                )
            }
            Self::ReadWaits(server) => write!(f, "a read at server {server} still waits for its answer"),
            Self::NoRead => write!(f, "a new read is not served"),
            Self::Recovering(server) => write!(f, "server {server} does not finish recovering its lost disk"),
            Self::Endless(server) => write!(f, "server {server} answers its own messages for ever"),
            Self::Grows(server) => write!(f, "the state of server {server} grows without bound"),
            Self::Flood => write!(f, "the messages in flight grow without bound"),
            Self::Panic(server, panic) => write!(f, "server {server} has {panic}"),
            Self::Unsafe(property) => write!(f, "'{property}' is violated"),
        }
    }
}
