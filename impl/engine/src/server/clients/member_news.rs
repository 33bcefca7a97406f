//! Decides which clients are told of new members without having asked.
//!
//! A client that only polled would lose the cluster if all servers that it knows were replaced between two polls. So for a while
//! after a change, each client gets the members before its next answer. If that datagram is lost, the poll remains.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use spec::{LocalTime, Slot, Span};

use crate::support::clock::millis;

/// The interval at which an active client asks for the members.
pub const MEMBERS_POLL_EVERY: Span = millis(5_000);
/// The request number for the first group's members. Clients take an answer with it at any time.
pub const MEMBERS_REQUEST: u64 = u64::MAX;
/// The most clients that are told of one change. Further clients learn of it by their polls.
const TOLD_MAX: usize = 4096;

#[derive(Debug, Default)]
pub(crate) struct MemberNews {
    /// The first group's epoch, and how many servers have an address. A host name is resolved some time after its change.
    known: (Slot, usize),
    /// When the telling ends. From then on, a client that has not polled since the change polls with its next operation.
    until: Option<LocalTime>,
    told: BTreeSet<SocketAddr>,
}

impl MemberNews {
    /// Whether to tell this client now. If so, it counts as told.
    pub(crate) fn take_due(
        &mut self,
        client: SocketAddr,
        epoch: Slot,
        addresses: usize,
        now: LocalTime,
    ) -> bool {
        if epoch != Slot::NONE && (epoch, addresses) != self.known {
            let until = Some(now + MEMBERS_POLL_EVERY);
            *self = Self { known: (epoch, addresses), until, told: BTreeSet::new() };
        }
        Some(now) < self.until && self.told.len() < TOLD_MAX && self.told.insert(client)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_is_told_once_of_each_change_until_it_would_ask_by_itself() {
        let mut news = MemberNews::default();
        let mut told = |clients: u16, epoch, addresses, ms| {
            let clients = (0..clients).map(|port| SocketAddr::from(([10, 0, 0, 1], port)));
            clients.filter(|&at| news.take_due(at, Slot(epoch), addresses, LocalTime(0) + millis(ms))).count()
        };
        assert_eq!(told(2, 0, 3, 0), 0, "the founders are in every file");
        assert_eq!(told(2, 9, 3, 0), 2);
        assert_eq!(told(3, 9, 3, 4_999), 1);
        assert_eq!(told(4, 9, 3, 5_000), 0);
        assert_eq!(told(4, 9, 4, 6_000), 4, "a name was resolved");
        assert_eq!(told(u16::MAX, 11, 4, 6_000), TOLD_MAX);
    }
}
