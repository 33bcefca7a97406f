//! A Leasehold server as a program runs it: on a thread of its own ([`node`]), from a configuration file ([`config`]) and a data
//! directory ([`data`]), with [front ends](frontend) for HTTP and Redis' protocol.
//!
//! It is the package `leasehold` without the command line and the test kit, and offers what an embedder needs under the same names.
//! Start at [`StateMachine`] and [`Node`]. The front page of `leasehold` has an overview and a first program.
//!
//! Each module uses only those above it:
//!
//! | modules | hold |
//! | --- | --- |
//! | [`platform`], `descriptors`, `memory`, [`exit`] | what the operating system offers a process, and the exit codes |
//! | [`config`] | the settings and their file |
//! | `kind`, [`data`] | a data directory, and the kind of state machine that it belongs to |
//! | `handle` | a program's calls to its server |
//! | [`merged`] | one state machine behind several leaders |
//! | [`refound`], [`backup`] | a new cluster from the disks that are left, or from a backup |
//! | [`frontend`] | HTTP and Redis' protocol |
//! | [`node`] | the server's thread, which starts all of these |

#![warn(missing_docs)]

pub mod backup;
pub mod config;
pub mod data;
mod descriptors;
pub mod exit;
pub mod frontend;
mod handle;
mod kind;
mod memory;
pub mod merged;
pub mod node;
pub mod platform;
pub mod refound;

pub use leasehold_engine::state_machine::{self, StateMachine};
pub use leasehold_engine::support::error::{Error, ErrorKind};
pub use leasehold_engine::wire::status;
pub use leasehold_store::{admin, client, client::Client, kv, kv::Store, pending};
pub use spec;

pub use {config::NodeConfig, node::Node};
