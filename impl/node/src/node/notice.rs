//! What a running node tells the program that embeds it.

use std::net::SocketAddr;

use leasehold_engine::storage::wal::TornTail;
use leasehold_engine::telemetry::LoggedEvent;

/// A notification from a running node.
#[derive(Clone, PartialEq, Debug)]
pub enum Notice {
    /// The node has started.
    Started {
        /// How often it has been started on its data directory.
        boots: u64,
        /// How many records its log held.
        records: usize,
    },
    /// The end of the log was a write that a crash cut short, and was removed.
    TornTail(TornTail),
    /// Anybody who reaches it can read and change everything.
    Insecure,
    /// A peer was rejected.
    Refused(String),
    /// A non-fatal problem.
    Alarm(String),
    /// Its status page is served here.
    Page(SocketAddr),
    /// It speaks Redis' protocol here.
    Redis(SocketAddr),
    /// A telemetry event. However a node ends, its last notice is the role `Stopped`; `Node::stop` then says why.
    Event(LoggedEvent),
}

impl std::fmt::Display for Notice {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Started { boots, records } => write!(f, "started (boot {boots}, {records} records)"),
            Self::TornTail(TornTail { path, offset, bytes }) => write!(
                f,
                "log {}, offset {offset}: dropped {bytes} bytes of a write that a crash cut short; nothing acknowledged \
                 depends on it, unless the disk has damaged its last write in a way that looks the same",
                path.display()
            ),
            Self::Alarm(alarm) => write!(f, "alarm: {alarm}"),
            Self::Page(address) => write!(f, "status page on http://{address}/"),
            Self::Redis(address) => write!(f, "Redis' protocol on {address}"),
            Self::Event(event) => write!(f, "{}", event.what),
            Self::Insecure => f.write_str(
                "insecure = true: no datagram is authenticated or encrypted; any user of this machine can \
                 read and change everything",
            ),
            Self::Refused(line) => f.write_str(line),
        }
    }
}
