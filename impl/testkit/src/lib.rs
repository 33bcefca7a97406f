//! Whole Leasehold clusters under faults, in one thread ([`sim`]).
//!
//! The package `leasehold` re-exports this module.

#![warn(missing_docs)]

pub mod fuzzing;
pub mod sim;
