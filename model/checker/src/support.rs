//! Random numbers, sorting, and the shortening of runs.

pub mod random;
pub mod shorten;
pub(crate) mod sort;
