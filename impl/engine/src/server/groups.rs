//! The Paxos groups that this server hosts or knows of, with their members and state machines.

pub(crate) mod catch_up_news;
pub(crate) mod directory;
pub(crate) mod group;
pub(crate) mod group_start;
pub(crate) mod group_table;
pub(crate) mod lag;
pub(crate) mod machine_news;
pub(crate) mod machines;
pub(crate) mod membership;
pub(crate) mod remote_group;
pub(crate) mod survey;
