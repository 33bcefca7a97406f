//! What tests and measures Leasehold: whole clusters under faults in one thread ([`sim`]), clusters of processes on this machine
//! ([`testbed`]), and a [`load`] generator.
//!
//! The package `leasehold` re-exports these modules.

#![warn(missing_docs)]

#[doc(hidden)]
pub mod fuzzing;
pub mod load;
pub mod sim;
pub mod testbed;
