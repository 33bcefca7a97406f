//! The claimed and the authenticated sender of a datagram.

use serde::Deserialize;

/// The sender that a datagram's header claims.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Sender {
    /// A server, by its id.
    Server(u8),
    /// A client, by the id that it chose at random.
    Client(u64),
}

/// A client's permissions.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// May read.
    ReadOnly,
    /// May also write.
    ReadWrite,
    /// May also change the membership.
    Operator,
}

/// The authenticated sender of a datagram.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Peer {
    /// Unauthenticated: the network is open.
    Anybody,
    /// One start of the server with this id.
    Server {
        /// Its id.
        id: u8,
        /// Its generation.
        generation: u64,
    },
    /// A client.
    Client(Role),
}

impl Peer {
    /// Whether this peer may claim to be `sender` in this generation.
    #[must_use]
    pub fn may_be(self, sender: Sender, generation: u64) -> bool {
        match (self, sender) {
            (Self::Anybody, _) | (Self::Client(_), Sender::Client(_)) => true,
            (Self::Server { .. }, Sender::Server(id)) => self == Self::Server { id, generation },
            _ => false,
        }
    }

    /// Whether this peer may write.
    #[must_use]
    pub fn may_write(self) -> bool {
        self != Self::Client(Role::ReadOnly)
    }

    /// Whether this peer may change the membership.
    #[must_use]
    pub fn may_operate(self) -> bool {
        self.may_write() && self != Self::Client(Role::ReadWrite)
    }
}
