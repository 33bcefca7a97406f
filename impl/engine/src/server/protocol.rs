//! The way into the handlers and out again: messages become inputs, and effects are carried out.

pub(crate) mod batching;
pub(crate) mod delays;
pub(crate) mod dispatch;
pub(crate) mod execute;
pub(crate) mod journal;
pub(crate) mod leadership;
mod read_rounds;
pub(crate) mod slow_leaders;
pub(crate) mod tracing;
