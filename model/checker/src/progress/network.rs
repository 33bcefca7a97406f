//! Network faults that last for a whole schedule, and the servers that they exempt from recovering.

use std::fmt;

use spec::ServerId;

/// The network condition throughout a schedule.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Network {
    /// Every message arrives.
    Whole,
    /// A server is gone for good.
    Gone(ServerId),
    /// A server can send but not receive.
    Deaf(ServerId),
    /// A server can receive but not send.
    Mute(ServerId),
    /// A link drops messages in one direction only.
    Cut {
        /// The sender.
        from: ServerId,
        /// The receiver.
        to: ServerId,
    },
}

impl Network {
    /// All single faults of so many servers.
    pub(super) fn faults(servers: u8) -> Vec<Self> {
        let servers = || (0..servers).map(ServerId);
        let links = servers().flat_map(|from| servers().map(move |to| (from, to)));
        let cuts = links.filter(|(from, to)| from != to).map(|(from, to)| Self::Cut { from, to });
        let alone = [Self::Gone, Self::Deaf, Self::Mute];
        alone.into_iter().flat_map(|fault| servers().map(fault)).chain(cuts).collect()
    }

    /// Whether a message arrives.
    #[inline]
    pub fn delivers(self, sender: ServerId, receiver: ServerId) -> bool {
        match self {
            Self::Whole => true,
            Self::Gone(server) => server != sender && server != receiver,
            Self::Deaf(server) => server != receiver,
            Self::Mute(server) => server != sender,
            Self::Cut { from, to } => (from, to) != (sender, receiver),
        }
    }

    /// The server that the fault exempts, with its clients; the rest are connected in both directions. For a cut link either
    /// end may be exempt, because the other may be the leader.
    #[inline]
    pub fn excused(self) -> impl Iterator<Item = Option<ServerId>> + Clone {
        let (one, other) = match self {
            Self::Whole => (None, None),
            Self::Gone(server) | Self::Deaf(server) | Self::Mute(server) => (Some(server), None),
            Self::Cut { from, to } => (Some(from), Some(to)),
        };
        [one].into_iter().chain(other.map(Some))
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Whole => write!(f, "every message arrives"),
            Self::Gone(server) => write!(f, "server {server} is gone for good"),
            Self::Deaf(server) => write!(f, "server {server} can send but not receive"),
            Self::Mute(server) => write!(f, "server {server} can receive but not send"),
            Self::Cut { from, to } => write!(f, "nothing that server {from} sends to server {to} arrives"),
        }
    }
}
