//! Local clusters for demos, benchmarks and tests: one process per server, with free addresses and new keys.

mod addresses;
mod directory;
mod keys;
mod processor;
mod servers;

pub use addresses::free_addresses;
pub use directory::{BenchDirectory, is_in_memory};
pub use keys::FreshKeys;
pub use processor::processor_time;
pub use servers::LocalServers;
