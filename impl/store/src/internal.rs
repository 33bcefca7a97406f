//! What only Leasehold's other crates need. No release promises any of it.

use leasehold_transport::Network;
use spec::LocalTime;

pub use crate::client::poll::{Heard, poll_groups, poll_paths};
use crate::client::{Client, Link, Session};

/// Queues a session's request to a group, if one is due.
pub fn ask_if_due(link: &mut Link<impl Network>, session: &mut Session, group: u16, now: LocalTime) {
    link.ask_if_due(session, group, now);
}

/// What the operating system refused to send before an operation timed out. `ClientError` has no room for it.
#[must_use]
pub fn send_error(client: &Client) -> Option<String> {
    client.measured().send_error.clone()
}
