//! Requests of clients and of the embedding program, before they reach a group.

pub(crate) mod admission;
pub(crate) mod forwarder;
pub(crate) mod local;
pub(crate) mod member_news;
