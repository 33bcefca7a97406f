mod spec_paths;
mod leasehold_transport_paths;
#[cfg(not(feature = "variants"))]
mod leasehold_engine_paths;
mod leasehold_store_paths;
mod leasehold_node_paths;
mod leasehold_testbed_paths;
#[cfg(not(feature = "variants"))]
mod leasehold_testkit_paths;
#[cfg(not(feature = "variants"))]
mod leasehold_paths;
