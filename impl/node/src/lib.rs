//! A Leasehold server as a program runs it: on a thread of its own ([`node`]), from a configuration file ([`config`]) and a data
//! directory ([`data`]), with [front ends](frontend) for HTTP and Redis' protocol.
//!
//! Most programs want the package `leasehold` instead, which re-exports these modules. Depend on this package to leave out the
//! command line and the test kit.

#![warn(missing_docs)]

pub mod config;
pub mod data;
mod descriptors;
pub mod exit;
pub mod frontend;
mod handle;
mod memory;
#[doc(hidden)]
pub mod memory_log;
pub mod merged;
pub mod node;
pub mod refound;
#[doc(hidden)]
pub mod system;
