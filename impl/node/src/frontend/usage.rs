//! The store's latest usage, which the server's thread publishes and the page shows.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use leasehold_store::kv::Usage;
use spec::shard::GroupId;

/// The usage of each group at this server, for the page. Empty if the state machine is not the store.
#[derive(Clone, Default, Debug)]
pub(crate) struct LatestUsage(Arc<Mutex<BTreeMap<GroupId, Usage>>>);

impl LatestUsage {
    pub(crate) fn get(&self) -> BTreeMap<GroupId, Usage> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(crate) fn set(&self, usage: BTreeMap<GroupId, Usage>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = usage;
    }
}
