//! The user's state machine: two counters, so that copies can differ in one and agree on all results of the other.

use litemap::LiteMap;
use spec::internal::copies::Basis;
use spec::{Slot, Snapshot};

/// The update at which the hashes begin anew. Any other names the counter that it raises.
pub(super) const MARKER: u8 = u8::MAX;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct State {
    /// That of the last update.
    pub(super) slot: Slot,
    pub(super) counts: [u64; 2],
    /// Only the oracle and the operator look at this.
    pub(super) is_foreign: bool,
}

/// A snapshot, with the state and the hash.
#[derive(Clone, Default)]
pub(super) struct Image {
    pub(super) protocol: Snapshot,
    pub(super) state: State,
    pub(super) last_update: Slot,
    pub(super) hash: (u64, Basis),
    /// Where that hash began.
    pub(super) begun: u64,
    pub(super) inherited: u64,
}

#[derive(Clone, Default)]
pub(super) struct Machine {
    pub(super) state: State,
    pub(super) results: LiteMap<Slot, u64>,
    pub(super) origin: Option<u64>,
}

impl Machine {
    pub(super) fn apply(&mut self, slot: Slot, counter: u8, miscounts: bool) -> u64 {
        let count = &mut self.state.counts[usize::from(counter)];
        *count += if miscounts { 1_001 } else { 1 };
        self.state.slot = slot;
        self.results.insert(slot, *count);
        *count
    }
}
