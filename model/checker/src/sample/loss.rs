//! A loss that lasts. Independent losses heal at the next retry, before they can meet another fault.

use std::mem::discriminant;

use spec::Message;

use crate::scope::Value;
use crate::support::random::{Random, digest};

/// What one link loses until it gets another loss: every message of some kinds, and every message about some slots.
#[derive(Clone, Copy, Default)]
pub(super) struct Loss {
    /// Decides which kinds and slots those are.
    salt: u64,
    /// One in so many kinds is lost, and one in so many slots; none for 0.
    kinds: u64,
    slots: u64,
}

impl Loss {
    pub(super) fn draw(random: &mut Random) -> Self {
        let (kinds, slots) = (random.pick(&[0, 0, 4, 8]), random.pick(&[0, 2, 3, 5]));
        Self { salt: random.below(usize::MAX) as u64, kinds, slots }
    }

    pub(super) fn hits(self, message: &Message<Value>) -> bool {
        let slot = match *message {
            Message::Propose { slot, .. }
            | Message::Accept { slot, .. }
            | Message::Commit { first: slot, .. } => Some(slot),
            _ => None,
        };
        self.kinds > 0 && digest((self.salt, discriminant(message))).is_multiple_of(self.kinds)
            || self.slots > 0 && slot.is_some_and(|it| digest((self.salt, it)).is_multiple_of(self.slots))
    }
}
