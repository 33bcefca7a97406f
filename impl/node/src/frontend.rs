//! What runs beside a server's thread and reaches it through a handle: the page, Redis' protocol and the steward.

mod listener;
pub mod page;
pub mod redis;
pub(crate) mod steward;
