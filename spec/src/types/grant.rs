//! What the grantor of a lease remembers (4.3.2).

use serde::{Deserialize, Serialize};

use crate::types::time::LocalTime;
use crate::types::view::{ServerId, View};

/// A lease that this acceptor granted: until it ends, it takes part in nobody else's election.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Grant {
    /// The latest view of the holder for which it was granted.
    pub view: View,
    /// The latest round of that view that was granted.
    pub round: u64,
    /// When it ends on this server's clock.
    pub until: LocalTime,
}

impl Grant {
    /// Whether the grant lets its grantor take part in an election of `candidate`.
    pub fn allows(&self, candidate: ServerId, now: LocalTime) -> bool {
        self.view.leader == candidate || now >= self.until
    }
}
