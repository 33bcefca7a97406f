//! The handlers of [`spec`] over UDP, with a write-ahead log: a replicated key-value store, and a library to
//! replicate a state machine of your own.
//!
//! ```
//! use leasehold::{Client, Node, NodeConfig, Store, data, testbed::free_addresses};
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! // A cluster of one server. It comes from a file in service: `config::Configuration::load`.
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
//! # What you get
//!
//! Several servers apply the same updates in the same order, each update once. As long as more than half of them
//! run and reach each other, the others, and clients, may crash, stand still or be cut off at any time:
//!
//! - an update that was acknowledged is on the disks of a quorum, and never lost;
//! - an update is applied at most once, however often its client has to send it;
//! - a read reflects every update that was acknowledged before it began. The leader answers reads alone
//!   while it holds a lease, and asks a quorum otherwise;
//! - a client that has no answer in time is told that the outcome is *unknown*, never that it failed.
//!
//! Agreement rests on no clock. Reads under a lease rest on the clocks' rates only, within
//! [`drift_ppm`](NodeConfig::drift_ppm).
//!
//! # How to embed it
//!
//! Implement [`StateMachine`] and start a [`Node`] on each server. Then propose updates and read through the node, or through a
//! [`Client`] on any machine. `docs/embed.md` in the repository builds such a program step by step; its code is `examples/seats.rs`.
//!
//! [`Node::handle`] gives what can be cloned and moved to other threads and tasks. Many updates can be under way at
//! once, and every server answers reads. `examples/counter.rs` is a whole program with three servers and a client.
//!
//! If one leader is the bottleneck, [`merged`] puts the same machine behind several. [`backup`] gets its data back after a disaster.
//!
//! [`sim::Simulation`] tests your machine in simulated clusters under faults, from an ordinary `#[test]`.
//!
//! Have cargo optimise dependencies in development, too, in the `Cargo.toml` of your workspace. Without it handshakes take
//! many times as long, and a busy machine does little else:
//!
//! ```toml
//! [profile.dev.package."*"]
//! opt-level = 3
//! ```
//!
//! # How it is built
//!
//! This package is the command `leasehold`, and a facade over six crates. Depend on one of those to compile less. `leasehold-node`
//! has all of this page but [`sim`] and [`testbed`], under the same names:
//!
//! ```toml
//! leasehold = { package = "leasehold-node", git = "REPOSITORY" }
//! ```
//!
//! | crate | holds | leaves out |
//! | --- | --- | --- |
//! | [`leasehold_engine`] | one server for any state machine: the loop, the log, snapshots, telemetry, traces | the server's thread, configuration, the store, hyper, rustls, clap |
//! | [`leasehold_store`] | [`kv`], [`client`] and [`admin`] | the node, hyper, rustls, clap |
//! | [`leasehold_node`] | [`node`], [`config`], [`data`], and the front ends for HTTP and Redis | local clusters, the simulation, clap |
//! | [`leasehold_testbed`] | [local clusters](testbed) and the load generator | the simulation, clap |
//! | [`leasehold_testkit`] | the simulation | clap |
//! | [`leasehold_cli`] | the command | the simulation |
//!
//! Their modules also resolve here, as `leasehold::server` for instance; this page lists
//! only those that an embedder needs. `docs/architecture.md` in the repository follows an update and a read through the code.

#![warn(missing_docs)]

#[doc(inline)]
pub use leasehold_engine::{reason::Reason, state_machine, state_machine::StateMachine, status};
#[doc(inline)]
pub use leasehold_node::{backup, config, config::NodeConfig, data, merged, node, node::Node};
#[doc(inline)]
pub use leasehold_store::{admin, client, client::Client, kv, kv::Store};
#[doc(inline)]
pub use leasehold_testbed::testbed;
#[doc(inline)]
pub use leasehold_testkit::sim;
pub use spec;

// Released paths. They are documented in the crates that define them.
#[doc(hidden)]
pub use {
    leasehold_cli as cli,
    leasehold_engine::{
        clock, generation, handlers, host, members, names, payload, rng, server, settings, storage,
        telemetry, timers, trace, wire,
    },
    leasehold_node::frontend::{page, redis},
    leasehold_node::{exit, memory_log, refound},
    leasehold_store::pending,
    leasehold_testbed::load,
    leasehold_testkit::fuzzing,
};
