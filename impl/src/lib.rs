//! The handlers of [`spec`] over UDP, with a write-ahead log: a replicated key-value store, and a library to
//! replicate a state machine of your own.
//!
//! ```
//! use leasehold::{client::Client, config::NodeConfig, data, kv::Store, Node, testbed::free_addresses};
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! // A cluster of one server. It comes from a file in service: `NodeConfig::load`.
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
//! [`drift_ppm`](config::NodeConfig::drift_ppm).
//!
//! # How to embed it
//!
//! Implement [`StateMachine`](state_machine::StateMachine), start a [`Node`] on each server, and
//! propose and read through the node or a [`Client`](client::Client) anywhere. Here are seats that can each be taken once. A
//! malformed update also has a result, which is the same at every server.
//!
//! ```
//! use std::collections::BTreeMap; // in an order that is the same everywhere
//!
//! use leasehold::config::NodeConfig;
//! use leasehold::Node;
//! use leasehold::spec::Slot;
//! use leasehold::state_machine::{NotASnapshot, StateMachine};
//!
//! #[derive(Default)]
//! struct Seats(BTreeMap<String, String>);
//!
//! impl StateMachine for Seats {
//!     //! `SEAT NAME`: the name goes to the seat if it is free. The result is who has it.
//!     fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
//!         let text = String::from_utf8_lossy(update);
//!         let pair = text.split_once(' ').filter(|_| !text.contains('\0')); // it ends a pair in a snapshot
//!         let Some((seat, name)) = pair else { return b"say SEAT NAME".into() };
//!         self.0.entry(seat.into()).or_insert(name.into()).clone().into()
//!     }
//!     fn query(&self, seat: &[u8]) -> Vec<u8> {
//!         let name = self.0.get(&*String::from_utf8_lossy(seat));
//!         name.map_or("free", |name| name).into()
//!     }
//!     fn snapshot(&self) -> Option<Vec<u8>> {
//!         Some(self.0.iter().map(|(seat, name)| format!("{seat} {name}\0")).collect::<String>().into())
//!     }
//!     fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
//!         let text = std::str::from_utf8(snapshot).map_err(|error| NotASnapshot(error.to_string()))?;
//!         let pairs = text.split_terminator('\0').map(|pair| pair.split_once(' '));
//!         let pairs: Option<Vec<_>> = pairs.collect();
//!         let pairs = pairs.ok_or_else(|| NotASnapshot("a seat without a name".into()))?;
//!         self.0 = pairs.into_iter().map(|(seat, name)| (seat.into(), name.into())).collect();
//!         Ok(())
//!     }
//! }
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let directory = tempfile::tempdir()?;
//! let mut config = NodeConfig::new(0, directory.path().into(), vec!["127.0.0.1:0".parse()?]);
//! config.lease_ms = 50; // A cluster of one server: this is how long it waits before it leads.
//! leasehold::data::init(&config)?; // Once, before a server's first start.
//! let node = Node::start(&config, Seats::default())?;
//! assert_eq!(node.propose("12a ann").wait()?.1, b"ann");
//! assert_eq!(node.propose("12a bob").wait()?.1, b"ann", "it was taken");
//! assert_eq!(node.read("12a").wait()?, b"ann");
//! node.stop()?;
//!
//! let mut seats = Seats::default();
//! seats.restore(&Seats([("1".into(), "eve".into())].into()).snapshot().unwrap())?;
//! assert_eq!(seats.query(b"1"), b"eve");
//! # Ok(())
//! # }
//! ```
//!
//! [`Node::handle`] gives what can be cloned and moved to other threads and tasks. Many updates can be under way at
//! once, and every server answers reads. `examples/counter.rs` is a whole program with three servers and a client.
//!
//! Have cargo optimise dependencies in development, too, in the `Cargo.toml` of your workspace. Without it handshakes take
//! many times as long, and a busy machine does little else:
//!
//! ```toml
//! [profile.dev.package."*"]
//! opt-level = 3
//! ```
//!
//! # How it works
//!
//! The program `leasehold` stands on [`node`], a server's thread and its handle; that on [`server`], the loop; and that on [`host`]
//! (state machine and clients), [`storage`] (log and snapshots) and [`leasehold_transport`]. Each knows only what is beneath it, and decides
//! nothing about the protocol, which is [`spec`]'s. [`server`] is generic over its [`clock`], its [`storage`] and its [network](leasehold_transport::Network), so
//! [`sim`] runs whole clusters of it under faults in one thread.
//!
//! **To follow one update**, read these functions. A node's thread calls `Server::step` again and again, which says what happens when.
//!
//! | what happens | file | functions |
//! | --- | --- | --- |
//! | The client's datagram is decrypted and unpacked. | `impl/transport/src/socket.rs` | `receive` |
//! | Its request becomes an input of the handlers. | `impl/engine/src/server.rs` | `step`, `on_datagram`, `on_request` |
//! | Every input enters the handlers here, and their effects are carried out. | `impl/engine/src/server/execute.rs` | `handle`, `execute` |
//! | The handler is found. | `spec/src/replica.rs` | `step`, `receive` |
//! | The leader takes the update; a follower forwards it. | `spec/src/client.rs` | `submit` |
//! | The leader proposes it to every server, itself included. | `spec/src/leader.rs` | `enqueue`, `propose_pending` |
//! | The proposal is queued and sent, and becomes an input at each server. | `impl/engine/src/server/endpoint.rs` | `send`, `flush` |
//! | | `impl/engine/src/server.rs` | `on_message`, `deliver_to_self` |
//! | Each server votes, if it may. | `spec/src/acceptor.rs` | `on_propose` |
//! | | `spec/src/rules.rs` | `may_accept` |
//! | Its *Accept* waits for the vote's record. | `impl/engine/src/server/journal.rs` | `append`, `hold`, `begin_sync` |
//! | The record is written and synced. | `impl/engine/src/storage/wal.rs` | `append`, `begin_sync` |
//! | | `impl/engine/src/storage/wal/segment.rs` | `write` |
//! | The *Accept* is sent. | `impl/engine/src/server.rs` | `end_sync` |
//! | A quorum has voted, so the update is committed. | `spec/src/leader.rs` | `on_accept`, `advance_committed`, `commit_chosen` |
//! | | `spec/src/learner.rs` | `apply_committed` |
//! | At the end of the step, the state machine applies it. | `impl/engine/src/server.rs` | `apply_and_reply` |
//! | | `impl/engine/src/host.rs` | `deliver_queued` |
//! | | `impl/store/src/kv/store.rs` | `apply` |
//! | The client, which was noted when it asked, is answered. | `impl/engine/src/host.rs` | `await_request`, `answer` |
//!
//! **A read** takes the same way in and out. `serve_reads` in `leader.rs` of `spec` answers it under the lease, without the disk.
//!
//! **To follow a start**, after a crash or not, begin at `start_with_machines` in `node.rs`. `Log::open_with` replays the log and cuts off a torn
//! write. `begin_group` in `server.rs` has `storage/checkpoint.rs` rebuild the durable state from snapshot and records. `Replica::start` begins
//! as a follower, assumes that its last grant still runs, and has the committed updates applied again.
//!
//! **A new command of the store** begins at [`kv::Change`], which says where it goes.
//!
//! Where several groups share the key-value store, `kv/router.rs` finds the one to ask, and `kv/transaction.rs` does what they do together.

#![warn(missing_docs)]

// The subcommands name the library as any other program does.
extern crate self as leasehold;

pub mod cli;
mod cmd;

pub use leasehold_engine::{
    clock, generation, handlers, host, members, names, payload, rng, server, settings, state_machine, status,
    storage, telemetry, timers, trace, wire,
};
pub use leasehold_node::frontend::{page, redis};
#[doc(hidden)]
pub use leasehold_node::memory_log;
pub use leasehold_node::{config, data, exit, node, refound};
pub use leasehold_store::{client, kv, pending};
#[doc(hidden)]
pub use leasehold_testkit::fuzzing;
pub use leasehold_testkit::{load, sim, testbed};
pub use node::Node;
pub use spec;
