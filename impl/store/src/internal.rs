//! What only Leasehold's other crates need. No release promises any of it.

use leasehold_transport::Network;
use spec::LocalTime;

pub use crate::client::poll::poll_paths;
use crate::client::{Link, Session};

/// Queues a session's request to a group, if one is due.
pub fn ask_if_due(link: &mut Link<impl Network>, session: &mut Session, group: u16, now: LocalTime) {
    link.ask_if_due(session, group, now);
}
