//! What runs in the world: state machines and their clients.

pub mod ledger;
pub mod machine;
pub mod merged;
pub mod requests;
pub mod store;
