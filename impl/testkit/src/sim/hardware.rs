//! What is simulated: computers with their clocks, disks and network cards, and the links between them. Each fails in its own ways.

pub(crate) mod card;
pub(crate) mod clock;
pub(crate) mod computer;
pub(crate) mod disk;
pub(crate) mod keys;
pub(crate) mod links;
pub(crate) mod machine;
pub(crate) mod machine_thread;
pub(crate) mod network;
pub(crate) mod routers;
pub(crate) mod snapshot_store;
pub(crate) mod space;
pub(crate) mod state_cost;
