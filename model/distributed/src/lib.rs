//! The reduced search of `model` on several processes, with checkpoints. `docs/distributed-search.md` says how to run it.
//!
//! Each thread of each process has a [shard](model_checker::search::reduced::shard) of the search. This package connects them:
//!
//! - `hosts.rs` reads the list of processes. `mesh.rs` connects each with each, and compares their `identity.rs`.
//! - `connection.rs` carries timely's bytes, and notices a process that is gone.
//! - `exchange.rs` is the timely dataflow: in each round, every worker may send one message to every other.
//! - `rounds.rs` decides what each round is for. It writes and reads checkpoints by `checkpoint.rs`, in the format of `file.rs`.
//! - `process.rs` runs the workers of this process, from one scope to the next.
//!
//! timely's network threads panic if a connection ends, so they are left parked. This suits a program that exits after its search.

mod checkpoint;
mod connection;
mod error;
mod exchange;
mod file;
mod hosts;
mod identity;
mod mesh;
mod platform;
mod process;
mod rounds;
mod status;

// The manifest asks for its features.
use thiserror as _;

pub use checkpoint::Checkpoints;
pub use error::{Error, ErrorKind};
pub use hosts::Hosts;
pub use identity::Build;
pub use process::{Finished, Process, Setup};
pub use status::{Report, Usage};
