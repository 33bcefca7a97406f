//! What is simulated: computers with their clocks, disks and network cards, and the links between them. Each fails in its own ways.

pub mod card;
pub mod clock;
pub mod computer;
pub mod disk;
pub mod keys;
pub mod links;
pub mod machine;
pub(crate) mod machine_thread;
pub(crate) mod network;
pub mod routers;
pub(crate) mod shared_state;
pub(crate) mod snapshot_store;
pub mod space;
pub mod state_cost;
