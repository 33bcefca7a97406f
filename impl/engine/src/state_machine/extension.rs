//! What a server does for the key-value store beyond applying updates: its change feed, its directory of groups, and roles.

use spec::{Epoch, Slot};

/// The key-value store's hooks into a server, from [`StateMachine::extension`](super::StateMachine::extension).
pub trait Extension {
    /// Whether the machine is the key-value store, which is given the switch as an update, and may found groups.
    fn is_store(&self) -> bool {
        false
    }

    /// These updates are applied next. A state can touch their memory now, so that the cache misses overlap.
    fn prefetch(&self, updates: &mut dyn Iterator<Item = &[u8]>) {
        let _ = updates;
    }

    /// Notes on what the update in `slot` did, which the machine has just applied. The server keeps them beside the update for
    /// [`Self::answer_from_log`] until it trims its log. Notes are in memory only: after a restart they are made again from the latest
    /// snapshot on. They should be short, and equal at all servers.
    fn notes(&self, slot: Slot) -> &[u8] {
        let _ = slot;
        &[]
    }

    /// Answers a client's query that needs the recent updates and their [notes](Self::notes), such as a request for a change feed.
    /// If this returns `None`, the default, [`StateMachine::query`](super::StateMachine::query) answers.
    fn answer_from_log(&self, query: &[u8], log: &dyn AppliedLog) -> Option<Vec<u8>> {
        let _ = (query, log);
        None
    }

    /// With one machine per group: the groups that should exist in addition to the configured ones, numbered after them. Each is
    /// an encoded [`InitialEpoch`](crate::wire::members::InitialEpoch), which names its servers. Only one machine may return any, and its
    /// group must be on every server.
    fn founded_groups(&self) -> &[Vec<u8>] {
        &[]
    }

    /// For the machine that implements `founded_groups`: the groups to stop permanently, numbered relative to its own. Each comes with
    /// the last slot of its log that changed anything, which is reported to its clients.
    fn removed_groups(&self) -> &[(u16, Slot)] {
        &[]
    }

    /// For the machine that implements `founded_groups`: the latest members that it has recorded of other groups, numbered relative to
    /// its own. With them a server finds a group after all of its earlier members have gone.
    fn recorded_epochs(&self) -> &[(u16, Epoch)] {
        &[]
    }

    /// The update that adds a group's epoch to [`Self::recorded_epochs`]; none if no record is kept. The leader proposes it.
    fn record_epoch(&self, group: u16, epoch: &Epoch) -> Option<Vec<u8>> {
        let _ = (group, epoch);
        None
    }

    /// Whether a client needs the role `operator` for this update. Servers refuse it from other clients, and do not log it.
    fn requires_operator(&self, update: &[u8]) -> bool {
        let _ = update;
        false
    }
}

/// The recent part of a log, as this server has applied it.
pub trait AppliedLog {
    /// The first slot whose notes are kept.
    fn first(&self) -> Slot;

    /// The last slot that the state reflects.
    fn last(&self) -> Slot;

    /// A slot's update and its notes; none if it has no notes.
    fn noted(&self, slot: Slot) -> Option<(&[u8], &[u8])>;
}
