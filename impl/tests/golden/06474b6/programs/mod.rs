mod spec_paths;
mod leasehold_transport_paths;
#[cfg(not(feature = "variants"))]
mod leasehold_paths;
#[path = "counter.rs"]
pub(crate) mod counter;
#[cfg(feature = "variants")]
#[path = "detection.rs"]
pub(crate) mod detection;
#[path = "lock.rs"]
pub(crate) mod lock;
#[path = "torture/main.rs"]
pub(crate) mod torture;
