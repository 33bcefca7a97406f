//! The user's state machine: a counter.

use spec::{Slot, Snapshot};

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct State {
    /// That of the last update.
    pub(super) slot: Slot,
    pub(super) count: u64,
    /// Only the oracle and the operator look at this.
    pub(super) is_foreign: bool,
}

/// A snapshot, with the state.
#[derive(Clone, Default)]
pub(super) struct Image {
    pub(super) protocol: Snapshot,
    pub(super) state: State,
    pub(super) last_update: Slot,
}

#[derive(Clone, Default)]
pub(super) struct Machine {
    pub(super) state: State,
    pub(super) origin: Option<u64>,
}
