//! Local clusters for demos, benchmarks and tests: one process per server, with free addresses and new keys.

mod addresses;
mod directory;
mod keys;
mod platform;
mod servers;

pub use crate::testbed::platform::processor_time;
pub use addresses::free_addresses;
pub use directory::{BenchDirectory, is_in_memory};
pub use keys::FreshKeys;
pub use servers::LocalServers;
