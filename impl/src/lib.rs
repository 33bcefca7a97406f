//! Replicates your state machine, or a ready-made key-value store, with Paxos over UDP. `docs/embed.md` in the repository is the
//! guide, and this is the reference.
//!
//! # Where to start
//!
//! | to | use |
//! | --- | --- |
//! | define your state and its updates | [`StateMachine`] |
//! | configure a server | [`NodeConfig`], which can [`load`](NodeConfig::load) a file |
//! | create its data directory, once | [`data::init`] |
//! | run it | [`Node`] |
//! | propose and read, from any thread or task | [`Handle`](node::Handle), whose results are [`Pending`](pending::Pending) |
//! | read the state that your program shares with its machine | [`Handle::read_fresh`](node::Handle::read_fresh) |
//! | propose and read from another process | [`Client`] |
//! | find out why something failed | [`Error`] |
//! | test your machine under faults | [`Simulation`](sim::Simulation) |
//! | back up and restore | [`backup`] |
//! | spread the load over several leaders | [`merged`] |
//!
//! # A first program
//!
//! The package `leasehold-node` leaves out the command and the simulator. `REPOSITORY` is the URL that you cloned.
//!
//! ```toml
//! [dependencies]
//! leasehold = { package = "leasehold-node", git = "REPOSITORY" }
//! ```
//!
//! ```no_run
//! use leasehold::{Node, NodeConfig, StateMachine, data, spec::Slot};
//!
//! struct Count(u64);
//!
//! impl StateMachine for Count {
//!     fn apply(&mut self, _: Slot, _update: &[u8]) -> Vec<u8> {
//!         self.0 += 1;
//!         self.query(b"")
//!     }
//!     fn query(&self, _query: &[u8]) -> Vec<u8> {
//!         self.0.to_string().into()
//!     }
//! }
//!
//! fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     // Server 0 of one. A real cluster lists three or five addresses, and has keys.
//!     let config = NodeConfig::new(0, "count-data".into(), vec!["127.0.0.1:0".parse()?]);
//!     if std::env::args().nth(1).is_some_and(|verb| verb == "init") {
//!         return Ok(data::init(&config)?); // Once, by hand: a lost disk must not look like a new one.
//!     }
//!     let node = Node::start(&config, Count(0))?;
//!     let (_slot, count) = node.propose("run").wait()?;
//!     println!("run number {}", String::from_utf8(count)?);
//!     Ok(node.stop()?)
//! }
//! ```
//!
//! Run `cargo run -- init` once, and then `cargo run`.
//!
//! Also set `opt-level = 3` under `[profile.dev.package."*"]`, or handshakes take many times as long.
//!
//! # What you get
//!
//! Several servers apply the same updates in the same order, each update once. As long as more than half of them
//! run and reach each other, the others, and clients, may crash, stand still or be cut off at any time:
//!
//! - an update that was acknowledged is on the disks of a quorum, and never lost;
//! - an update is applied at most once, however often its client has to send it;
//! - a read reflects every update that was acknowledged before it began. A quorum confirms each read;
//! - a client that has no answer in time is told that the outcome is *unknown*, never that it failed.
//!
//! None of this rests on a clock. With [`lease_reads`](NodeConfig::lease_reads) the leader answers reads alone, and
//! those rest on the clocks' rates, within [`drift_ppm`](NodeConfig::drift_ppm).
//!
//! # The key-value store
//!
//! [`Store`] is a state machine with a [typed client](client::StoreClient). [`client::feed`] watches and exports it, and [`admin`]
//! changes members and groups.
//!
//! ```
//! use leasehold::{Client, Node, NodeConfig, Store, data, testbed::free_addresses};
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let directory = tempfile::tempdir()?;
//! let config = NodeConfig::new(0, directory.path().into(), free_addresses(1)?);
//! data::init(&config)?; // Once: a server that finds no data does not take itself for new.
//! let node = Node::start(&config, Store::default())?;
//!
//! let client = Client::connect(&config.destination(None)?)?;
//! let store = client.store(); // Clones of both share a socket.
//! store.put("colour", "blue").wait()?; // In asynchronous code, whatever its executor: `.await?`
//! assert_eq!(store.get("colour").wait()?, Some("blue".into()));
//! assert!(store.swap("colour", "blue", "green").wait()?);
//! node.stop()?;
//! # Ok(())
//! # }
//! ```
//!
//! # Packages
//!
//! This package is the command `leasehold`, and a facade over smaller ones. `leasehold-node` has everything below under the same names,
//! except [`sim`] (in `leasehold-testkit`) and [`testbed`] (in `leasehold-testbed`). A program that is only a client needs only
//! `leasehold-store`. Whatever else those packages export serves Leasehold itself, and may change in any release.

#![warn(missing_docs)]

#[doc(inline)]
pub use leasehold_engine::state_machine;
#[doc(inline)]
pub use leasehold_engine::support::error::{Error, ErrorKind};
pub use leasehold_engine::wire::status;
#[doc(inline)]
pub use leasehold_node::{backup, data, merged};
#[doc(inline)]
pub use leasehold_store::admin;
#[doc(inline)]
pub use leasehold_testkit::sim;
// For the example `detection`, because a dev-dependency cannot be optional.
#[cfg(feature = "variants")]
use model as _;
pub use spec;
#[doc(no_inline)]
pub use {client::Client, config::NodeConfig, kv::Store, node::Node, state_machine::StateMachine};

/// A UDP client, for the key-value store or your own state machine. Its clones share a socket, and any number of operations may be
/// in flight.
pub mod client {
    #[doc(inline)]
    pub use leasehold_store::client::{
        Client, Destination, REQUEST_BYTES_MAX, Stale, StoreClient, TIMEOUT, feed, groups, poll_group,
        poll_status, settings, successor,
    };
}

/// A node's configuration.
pub mod config {
    #[doc(inline)]
    pub use leasehold_node::config::{
        NodeConfig, RedisAddress, RedisClient, RedisOrder, RedisTls, ServerKeys, Warning,
    };
}

/// The key-value store: a map from byte strings to byte strings, with conditions, transactions and lifetimes.
///
/// A key with a lifetime lives at least that long by the leader's clock, and at most half a second longer unless the leader changes.
pub mod kv {
    #[doc(inline)]
    pub use leasehold_store::kv::{
        Action, Change, Condition, Entry, GROUPS_MAX, Guard, Key, Lifetime, Listing, Outcome, Query, Reply,
        STEPS_MAX, Step, Store, Unsteady, Usage, partition_of,
    };
}

/// A server on a thread of its own: start it, propose, read, stop.
pub mod node {
    #[doc(inline)]
    pub use leasehold_node::node::{Applied, FreshRead, GROUP, Handle, Node, Notice, Orderer};
}

/// The result of an operation in flight, for a thread or a task.
pub mod pending {
    #[doc(inline)]
    pub use leasehold_store::pending::{Pending, wait};
}

/// Help for tests with real servers on one computer.
pub mod testbed {
    #[doc(inline)]
    pub use leasehold_testbed::testbed::free_addresses;
}
