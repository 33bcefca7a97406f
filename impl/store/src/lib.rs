//! Leasehold's key-value store ([`kv`]), and the [`client`] that reaches it, or any other state machine, over UDP.
//! [`admin`] changes the members and groups of a running cluster. Each of the three uses only those named before it.
//!
//! Most programs want the package `leasehold` instead, which re-exports these modules. One that is only a client can depend on this
//! package alone, and compiles no front end.

#![warn(missing_docs)]

pub mod admin;
mod byte_string;
pub mod client;
pub mod kv;
pub mod pending;

pub use leasehold_engine::support::error::{Error, ErrorKind};
