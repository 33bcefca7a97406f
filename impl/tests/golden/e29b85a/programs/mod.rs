mod spec_paths;
mod leasehold_transport_paths;
#[cfg(not(feature = "variants"))]
mod leasehold_engine_paths;
mod leasehold_store_paths;
mod leasehold_node_paths;
#[cfg(not(feature = "variants"))]
mod leasehold_testkit_paths;
#[cfg(not(feature = "variants"))]
mod leasehold_paths;
#[path = "counter.rs"]
pub(crate) mod counter;
#[path = "lock.rs"]
pub(crate) mod lock;
#[path = "seats.rs"]
pub(crate) mod seats;
