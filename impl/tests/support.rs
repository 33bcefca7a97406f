//! What the integration tests share: a cluster on loopback, the `leasehold` command, HTTP requests, and waiting for facts.

mod cluster;
mod command;
pub(crate) mod http;
mod relay;
mod tally;
mod wait;

pub(crate) use cluster::{Cluster, assert_there, connect, edit_config, put, set};
pub(crate) use command::{PROGRAM, Ran, Run, Running, joined, leasehold, report_of, stdout_of};
pub(crate) use relay::relay_socket;
pub(crate) use tally::Tally;
pub(crate) use wait::{SetOnDrop, TIMEOUT, wait_for, wait_until};
