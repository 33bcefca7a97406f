//! Per-server input to the properties. It has few distinct values, and a search evaluates each combination once.

use serde::{Deserialize, Serialize};
use spec::{History, Incarnation, Slot};

use crate::scope::{Scope, Value};
use crate::state::{Choice, Kept};

/// The part of a server's state that properties depend on.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Facts {
    /// The values that it considers committed.
    pub committed: Vec<(Slot, Choice)>,
    /// The values on its disk, committed or voted for.
    pub disk: Vec<(Slot, Choice)>,
    /// The updates that it applied, in order.
    pub applied: Vec<(Slot, Value)>,
    /// The last slot that it applied, whatever it held.
    pub applied_to: Slot,
    /// Whether it holds the lease.
    pub holder: bool,
    /// The slots that a lease read would see now, if it would be served at once.
    pub readable: Option<Slot>,
    /// Identifies its current disk.
    pub incarnation: Incarnation,
    /// The latest epoch in which that disk has recovered the contents of its predecessor, if it had one.
    pub recovered: Option<Slot>,
    /// Whether its disk was damaged, and may lack a vote.
    pub lacks: bool,
}

impl Facts {
    /// The values of a history, by slot; updates in compacted slots come from the snapshot that covers them.
    pub fn values(
        scope: &Scope,
        history: &History<Value>,
        snapshots: &[Kept],
        committed_only: bool,
    ) -> Vec<(Slot, Choice)> {
        let choice = if scope.limits.bundles { Choice::Part } else { Choice::Update };
        let base = snapshots.iter().find(|kept| kept.snapshot.slot == history.base());
        let compacted = base.into_iter().flat_map(|kept| &kept.applied);
        let held = history.above(Slot::NONE).filter(|(_, entry)| entry.committed || !committed_only);
        compacted
            .map(|&(slot, value)| (slot, choice(value)))
            .chain(held.map(|(slot, entry)| (slot, Choice::from(&entry.command))))
            .collect()
    }
}
