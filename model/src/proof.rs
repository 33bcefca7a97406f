//! The proof for every size: a small abstract machine, inductive invariants of it, and a solver that shows that every
//! action keeps them, whatever the number of servers, views, slots and quorums.
//!
//! [`obligation`] lists what has to be shown of a [machine](crate::machine);
//! [`query`] is the question to a [`solver`] for each; [`prove`](prove::prove) asks them all.
//! A [`counterexample`] of a finite instance is told in [`words`]; [`report`] is what the command prints.

pub mod counterexample;
pub mod necessity;
pub mod obligation;
pub mod prove;
pub mod query;
pub mod report;
pub mod select;
pub mod smt;
pub mod solver;
pub mod words;
