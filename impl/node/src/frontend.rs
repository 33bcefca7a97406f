//! What runs beside a server's thread and reaches it through a handle: the HTTP [`page`], [`redis`]' protocol, and the resolver of
//! abandoned transactions. `node/frontends.rs` starts them.

mod availability;
mod listener;
pub mod page;
pub mod redis;
mod runtime;
pub(crate) mod transaction_resolver;
pub(crate) mod usage;
