mod spec_paths;
mod leasehold_transport_paths;
#[cfg(not(feature = "variants"))]
mod leasehold_paths;
#[path = "counter.rs"]
pub(crate) mod counter;
#[path = "lock.rs"]
pub(crate) mod lock;
