//! **Deprecated: use [`leasehold`].** This is the library of the first release, on top of the public API of today's.
//!
//! [`node`], [`client`], [`config`], [`data`] and [`kv`] have their old types and signatures. The other modules give today's items
//! their old paths. `docs/upgrade.md` names the replacement for everything, also for what is missing here.

#![cfg_attr(not(feature = "quiet"), deprecated(note = "use the package `leasehold`: see docs/upgrade.md"))]
#![allow(deprecated, reason = "its own items")]
#![warn(missing_docs)]

pub mod client;
pub mod config;
pub mod data;
pub mod kv;
mod moved;
pub mod node;
mod polling;

pub use leasehold::{clock, exit, payload, rng, state_machine, timers};
pub use moved::*;
pub use spec;
