//! Leasehold's key-value store ([`kv`]), and the [`client`] that reaches it, or any other state machine, over UDP.
//!
//! Most programs want the package `leasehold` instead, which re-exports these modules. One that is only a client can depend on this
//! package alone, and compiles no front end.

#![warn(missing_docs)]

mod byte_string;
pub mod client;
pub mod kv;
pub mod pending;
