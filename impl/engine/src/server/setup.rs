//! A server's start-up parameters.

use std::net::SocketAddr;

use leasehold_transport as transport;
use spec::ServerId;

use crate::handlers::Rules;
use crate::wire::generation::Generation;

/// A server's start-up parameters.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The cluster's id: datagrams of another are dropped.
    pub cluster: u64,
    /// This server.
    pub server: ServerId,
    /// Its disk's incarnation and boot count.
    pub generation: Generation,
    /// The number of records ever written to its log.
    pub log_position: u64,
    /// The servers' addresses, by id; none where [`Server::set_address`](super::Server::set_address) will supply it later.
    pub addresses: Vec<Option<SocketAddr>>,
    /// Maximum datagram size.
    pub datagram_bytes: usize,
    /// The rules that its handlers follow.
    pub rules: Rules,
}

impl Setup {
    /// The origin in the header of this server's datagrams.
    #[must_use]
    pub fn origin(&self) -> transport::Origin {
        transport::Origin {
            cluster: self.cluster,
            sender: transport::Sender::Server(self.server.0),
            generation: self.generation.number(),
        }
    }
}
