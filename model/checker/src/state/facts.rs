//! What the properties look at in one server. Few servers differ in it, so a search need judge each combination once.

use spec::{History, Incarnation, Slot};

use crate::scope::Value;
use crate::state::{Choice, Kept};

/// What the properties look at in one server.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Facts {
    /// What it takes for committed.
    pub committed: Vec<(Slot, Choice)>,
    /// What its disk holds, committed or voted for.
    pub disk: Vec<(Slot, Choice)>,
    /// The updates that it applied, in order.
    pub applied: Vec<(Slot, Value)>,
    /// The last slot that it applied, whatever it held.
    pub applied_to: Slot,
    /// Whether it holds the lease.
    pub holder: bool,
    /// The slots that a lease read would see now, if it would be served at once.
    pub readable: Option<Slot>,
    /// Which of its disks it has.
    pub incarnation: Incarnation,
    /// The latest epoch in which that disk has recovered what the one before held, if there was one.
    pub recovered: Option<Slot>,
    /// Whether its disk was damaged, and may lack a vote.
    pub lacks: bool,
}

impl Facts {
    /// The values of a history, by slot; the updates of compacted slots are in the snapshot that stands for them.
    pub fn values(history: &History<Value>, snapshots: &[Kept], committed_only: bool) -> Vec<(Slot, Choice)> {
        let base = snapshots.iter().find(|kept| kept.snapshot.slot == history.base());
        let compacted = base.into_iter().flat_map(|kept| &kept.applied);
        let held = history.above(Slot::NONE).filter(|(_, entry)| entry.committed || !committed_only);
        compacted
            .map(|&(slot, value)| (slot, Choice::Update(value)))
            .chain(held.map(|(slot, entry)| (slot, Choice::from(&entry.command))))
            .collect()
    }
}
