//! Clusters of processes on this machine ([`testbed`]), and a [`load`] generator: for demos, benchmarks and tests.
//!
//! The package `leasehold` re-exports these modules.

#![warn(missing_docs)]

pub mod load;
pub mod testbed;
