//! One state machine behind several leaders (Michael, *Scaling Leader-Based Agreement Protocols*, chapters 4 and 5).
//!
//! Any group orders an update. Every executor applies the updates of all groups, in the order that [`spec::merge::Turns`] gives them.
//! That helps if one leader's network or processor is the limit, and execution is not. `docs/embed.md` in the repository has the guide.
//!
//! Start executors with [`Node::start_merged`](crate::node::Node::start_merged), and servers that only order with
//! [`Orderer::start`](crate::node::Orderer::start). Other programs use this module's [`Client`].

mod alarms;
mod background;
mod backup;
mod call;
mod checkpoints;
mod client;
mod comparison;
mod entry;
mod error;
mod executor;
mod executors;
mod group_machine;
mod hashes;
mod held;
#[doc(hidden)]
pub mod internal;
mod layer;
mod loan;
mod local;
mod primary;
mod progress;
mod queue;
mod reads;
mod relay;
mod request;
mod results;
mod stream;
#[cfg(test)]
mod tests;

#[doc(hidden)]
pub use background::{Job, Spawn};
pub(crate) use backup::{initial_states, salvage};
pub use client::{Client, Pending};
pub use entry::Execution;
pub use error::Error;
#[doc(hidden)]
pub use {group_machine::GroupMachine, layer::Layer, request::Groups};
