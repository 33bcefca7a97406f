//! Clocks, random numbers, errors and files: what knows nothing of Paxos.

pub mod clock;
pub mod error;
pub mod input;
pub(crate) mod panic_context;
pub(crate) mod platform;
pub mod prefetch;
pub(crate) mod private;
pub mod rng;
pub mod stderr;
