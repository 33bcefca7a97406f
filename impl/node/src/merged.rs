//! One state machine behind several leaders (Michael, *Scaling Leader-Based Agreement Protocols*, chapters 4 and 5).
//!
//! Any group orders an update. Every executor applies the updates of all groups, in the order that [`spec::merge::Turns`] gives them.
//! That helps if one leader's network or processor is the limit, and execution is not.
//! A lone client is slower: it needs a second round trip for its results, and sometimes a round in which idle groups skip their turns.
//!
//! Start executors with [`Node::start_merged`](crate::node::Node::start_merged), and servers that only order with
//! [`Orderer::start`](crate::node::Orderer::start). Other programs use this module's [`Client`].
//! A server that only executes joins as a learner. `impl/examples/accounts.rs` in the repository is a complete program.
//!
//! # Guarantees
//!
//! Updates and reads are linearizable, and an update is applied at most once. The updates of one client or node keep their order,
//! except after an unknown outcome. A slow executor holds up only its own program, and clients move to a faster one.
//!
//! Executors of one version compare their results, and one that differs from a majority of them halts. It may answer clients until then.
//! While results differ and no majority agrees, nobody answers. With one executor, nobody notices a wrong result.
//!
//! # Limits
//!
//! - If any group has no majority, all updates wait, and so do the reads that follow them. Each other group accepts 16 MiB of waiting
//!   updates. A client or node queues 64 MiB, and then says that it is busy.
//! - An executor that is not a member of every group passes its program's requests to the leaders. They fail if no leader executes.
//! - An executor whose database cannot be trusted, as after `recover`, waits for another executor's shared snapshot. While no executor with
//!   a state is up, nobody gets an answer.
//! - Each leader must reach an executor. While an executor cannot hear a leader, an update can take a second.
//! - A result is kept for at least a second, and while its client goes on fetching. Results take 64 to 256 MiB of an executor's memory.
//! - `StateMachine::extension` is ignored, so there is no Redis port, quota or change feed.
//!
//! # Shared snapshots
//!
//! The groups store one snapshot of your machine, the *shared snapshot*, and all later updates. One executor takes these snapshots, and
//! only its machine gets `pass_time`. If it fails, another takes over within about four seconds. If a call of its machine hangs, that
//! takes two seconds more (16 for `snapshot`), or twice as long as its longest call so far.
//!
//! A shared snapshot is used once a majority of the executors has had the same results. Executors that are down must not fill the others'
//! disks, so after `snapshot_bytes` of further updates it is enough that no results have differed. So it is when an executor has no
//! state without the shared snapshot. That raises an alarm.
//!
//! Shared snapshots travel through the log, and add up to 50% to the traffic. For the sizes in `docs/operate.md`, count four times your
//! snapshot as the store's size.

mod alarms;
mod auditing;
mod background;
mod backup;
mod call;
mod client;
mod drive;
mod entry;
mod error;
mod executor;
mod executors;
mod group_machine;
mod held;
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
mod roles;
mod snapshot_writer;
mod start;
mod stream;
#[cfg(test)]
mod tests;

pub use background::{Job, Spawn};
pub use backup::initial_states;
pub(crate) use backup::salvage;
pub use client::Client;
pub use entry::Execution;
pub use loan::Loan;
pub use {group_machine::GroupMachine, layer::Layer, request::Groups};
