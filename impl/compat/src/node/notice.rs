//! What a node has to say, as the first release told it.

use std::fmt;
use std::net::SocketAddr;

use leasehold::memory_log;
use leasehold::node::Notice as Current;
use leasehold::storage::wal::TornTail;
use leasehold::telemetry::LoggedEvent as Event;

/// What a node has to say while it runs.
#[derive(Clone, PartialEq, Debug)]
pub enum Notice {
    /// It is up.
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
    /// Its log is kept in memory only.
    Forgetful,
    /// Somebody was not let in.
    Refused(String),
    /// Something is wrong, and the server goes on.
    Alarm(String),
    /// Its status page is served here.
    Page(SocketAddr),
    /// Something happened.
    Event(Event),
}

impl Notice {
    /// None for what the first release did not have.
    pub(super) fn of(notice: &Current) -> Option<Self> {
        Some(match notice.clone() {
            Current::Started { boots, records } => Self::Started { boots, records },
            Current::TornTail(torn) => Self::TornTail(torn),
            Current::Insecure => Self::Insecure,
            Current::Refused(line) => Self::Refused(line),
            Current::Alarm(line) => Self::Alarm(line),
            Current::Page(address) => Self::Page(address),
            Current::Event(event) => Self::Event(event),
            Current::Redis(_) => return None,
        })
    }
}

impl fmt::Display for Notice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let current = match self.clone() {
            Self::Started { boots, records } => Current::Started { boots, records },
            Self::TornTail(torn) => Current::TornTail(torn),
            Self::Insecure => Current::Insecure,
            Self::Forgetful => return f.write_str(memory_log::WARNING),
            Self::Refused(line) => Current::Refused(line),
            Self::Alarm(line) => Current::Alarm(line),
            Self::Page(address) => Current::Page(address),
            Self::Event(event) => Current::Event(event),
        };
        current.fmt(f)
    }
}
