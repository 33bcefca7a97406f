//! A group of which this server has no replica.
//!
//! A server that has left a group keeps one record of it, a *tombstone*. It must never act as a member again, because it has
//! forgotten its promises. A removed group has been left by all servers, and requests for it get a response that says so.

use spec::{Record, Slot};

use crate::handlers::payload::Payload;

/// The total progress of all groups after which the tombstone is logged again, in thousandths of a snapshot interval.
const LOGGED_EVERY: u64 = 1000;

#[derive(Debug, Default)]
pub(crate) struct RemoteGroup {
    /// The record that the log must keep, if this server was a member.
    tombstone: Option<Record<Payload>>,
    /// Total progress of all groups when the tombstone was last logged.
    logged_at: u64,
    /// Whether the group takes this server for a member.
    is_addressed: bool,
    /// If the group is removed: the last slot that changed anything.
    removed: Option<Slot>,
}

impl RemoteGroup {
    /// A group that this server has left.
    pub(crate) fn left(tombstone: Record<Payload>) -> Self {
        Self { tombstone: Some(tombstone), ..Self::default() }
    }

    /// Marks the group as removed.
    pub(crate) fn remove(&mut self, last: Slot) {
        self.removed = Some(last);
    }

    /// If the group is removed: the last slot that changed anything.
    pub(crate) fn removed(&self) -> Option<Slot> {
        self.removed
    }

    /// The tombstone, if it is due to be logged again at total progress `all`: the log starts at the oldest record still needed.
    pub(crate) fn log_again(&mut self, all: u64) -> Option<&Record<Payload>> {
        if all < self.logged_at.saturating_add(LOGGED_EVERY) {
            return None;
        }
        self.logged_at = all;
        self.tombstone.as_ref()
    }

    pub(crate) fn tombstone(&self) -> Option<&Record<Payload>> {
        self.tombstone.as_ref()
    }

    /// Notes that a peer takes this server for a member. Ignored after a removal: the message or its sender is out of date.
    pub(crate) fn note_addressed(&mut self) {
        self.is_addressed = self.tombstone.is_none() && self.removed.is_none();
    }

    /// Whether this server should host the group too.
    pub(crate) fn is_addressed(&self) -> bool {
        self.is_addressed
    }
}
