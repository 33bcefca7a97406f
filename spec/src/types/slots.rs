//! A range of slots.

use serde::{Deserialize, Serialize};

use crate::types::history::Slot;

/// Slots in a row: those above `above`, up to and including `up_to`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Slots {
    /// The slot before the first.
    pub above: Slot,
    /// The last slot.
    pub up_to: Slot,
}

impl Slots {
    /// Every slot.
    pub const ALL: Self = Self { above: Slot::NONE, up_to: Slot::LAST };

    pub(crate) fn contain(&self, slot: Slot) -> bool {
        self.above < slot && slot <= self.up_to
    }

    /// This range without `other`: up to two ranges, one before `other` and one after it.
    pub(crate) fn without(self, other: Self) -> impl Iterator<Item = Self> {
        let before = Self { up_to: self.up_to.min(other.above), ..self };
        let behind = Self { above: self.above.max(other.up_to), ..self };
        [before, behind].into_iter().filter(|left| left.above < left.up_to)
    }
}
