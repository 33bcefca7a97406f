//! Whole Leasehold clusters under faults, in one thread ([`sim`]).
//!
//! The package `leasehold` re-exports this module.

#![warn(missing_docs)]

#[doc(hidden)]
pub mod fuzzing;
#[doc(hidden)]
pub mod internal;
pub mod sim;

// Released paths.
#[doc(hidden)]
pub use leasehold_testbed::{load, testbed};
