//! What runs in the world: state machines and their clients.

pub(crate) mod ledger;
pub(crate) mod machine;
pub(crate) mod merged;
pub(crate) mod requests;
pub(crate) mod store;
