//! The proof for every size: a small abstract machine, inductive invariants of it, and a solver that shows that every
//! action keeps them, whatever the number of servers, views, slots and quorums.
//!
//! [`obligation`] lists the proof obligations of a [machine](crate::refinement::machine); [`query`] builds a [`solver`] query for each;
//! [`prove`](prove::prove) runs them all. [`words`] describes a finite [`counterexample`]; [`report`] formats the output.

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

// Their paths in the first release.
