//! What a server runs on.

use leasehold_transport::Network;

use crate::storage::Storage;
use crate::support::clock::Clock;

/// A server's clock, disk and network: real ones, or those of a simulation. A tuple of the three is an environment.
pub trait Environment {
    type Clock: Clock;
    type Storage: Storage;
    type Network: Network;
}

impl<C: Clock, D: Storage, N: Network> Environment for (C, D, N) {
    type Clock = C;
    type Storage = D;
    type Network = N;
}
