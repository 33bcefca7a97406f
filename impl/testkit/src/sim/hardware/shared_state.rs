//! What a server's other threads see while it takes a step: what it has published of its freshness, and its machine's state. A
//! simulated step happens at once, so each effect notes what is visible from then on.

use std::collections::VecDeque;
use std::sync::Arc;

use leasehold_engine::host::freshness::{Freshness, GroupFreshness};
use leasehold_node::node::GROUP;

/// The state of the first group's machine.
#[derive(Clone, Copy, Default, Debug)]
pub struct SharedState {
    /// How many updates it reflects, and how many snapshots have replaced it.
    pub(crate) updates: usize,
    pub(crate) restores: u64,
    /// Whether a snapshot is replacing it now.
    pub(crate) is_torn: bool,
}

#[derive(Default, Debug)]
pub(crate) struct SharedMemory {
    pub(crate) freshness: Arc<Freshness>,
    /// None if the workload shares no state.
    pub(crate) state: Option<SharedState>,
    /// Each with the time from which it is seen.
    views: VecDeque<(i64, GroupFreshness, SharedState)>,
}

impl SharedMemory {
    pub(crate) fn note(&mut self, at: i64) {
        if let Some((freshness, state)) = self.freshness.of(GROUP).zip(self.state) {
            self.views.push_back((at, freshness.clone(), state));
        }
    }

    pub(crate) fn seen_at(&mut self, now: i64) -> Option<(&GroupFreshness, &SharedState)> {
        while self.views.get(1).is_some_and(|&(at, ..)| at <= now) {
            self.views.pop_front();
        }
        self.views.front().filter(|(at, ..)| *at <= now).map(|(_, freshness, state)| (freshness, state))
    }
}
