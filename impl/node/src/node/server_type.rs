//! The server that a node runs: on the machine's clock, disk and network.

use leasehold_engine::server::Server;
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::storage::wal::Log;
use leasehold_engine::support::clock::BootClock;
use leasehold_transport::Udp;

/// Boxed, so that the server is compiled once, here, and not again in every program that embeds one.
pub(super) type Machine = Box<dyn StateMachine + Send>;
pub(super) type NodeServer = Server<(BootClock, Log, Udp), Machine>;
