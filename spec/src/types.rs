//! What the protocol talks about: views, slots, commands, messages and effects. No file here imports a rule or a handler.

pub(crate) mod command;
pub(crate) mod config;
pub(crate) mod effect;
pub(crate) mod grant;
pub(crate) mod history;
pub(crate) mod incarnation;
pub(crate) mod membership;
pub(crate) mod message;
pub(crate) mod record;
pub(crate) mod session;
pub(crate) mod slots;
pub(crate) mod snapshot;
pub(crate) mod time;
pub(crate) mod view;
pub(crate) mod waiting;
