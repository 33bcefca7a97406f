//! The protocol's part of a snapshot, and its encoding.

use alloc::boxed::Box;
use core::fmt;

use serde::de::{Error, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::types::history::Slot;
use crate::types::membership::Epoch;
use crate::types::session::Sessions;

/// What the protocol must know of a snapshot of the state machine. The caller keeps it with the snapshot's
/// content: the state, and the result that it keeps of each session.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub struct Snapshot {
    /// The last slot whose effect is in the snapshot, with that of every slot below.
    pub slot: Slot,
    /// The sessions as of that slot. Without them an update that the snapshot holds would be applied again
    /// when its client repeats it.
    pub sessions: Sessions,
    /// The epoch as of that slot; none for the founders'. The change that brought it is among the slots that the snapshot
    /// stands for. Boxed, or every input, record and effect would be larger.
    pub epoch: Option<Box<Epoch>>,
}

impl Snapshot {
    /// The last [number](crate::Replica::number) that it covers.
    pub fn number(&self) -> Slot {
        self.sessions.number(self.slot)
    }
}

/// A snapshot in human-readable formats, which leave out the founders' epoch.
#[derive(Serialize, Deserialize)]
#[serde(rename = "Snapshot")]
struct Named {
    slot: Slot,
    sessions: Sessions,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    epoch: Option<Box<Epoch>>,
}

/// In bytes, a snapshot of the founders' epoch is its slot and its sessions, as in the format without epochs. Any other snapshot
/// begins with this impossible slot and its epoch.
const EPOCH_FOLLOWS: Slot = Slot::LAST;

impl Serialize for Snapshot {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { slot, sessions, epoch } = self;
        match epoch {
            _ if serializer.is_human_readable() => {
                Named { slot: *slot, sessions: sessions.clone(), epoch: epoch.clone() }.serialize(serializer)
            }
            None => (slot, sessions).serialize(serializer),
            Some(epoch) => (EPOCH_FOLLOWS, epoch, slot, sessions).serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for Snapshot {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            let Named { slot, sessions, epoch } = Named::deserialize(deserializer)?;
            return Ok(Self { slot, sessions, epoch });
        }
        deserializer.deserialize_tuple(4, SnapshotVisitor)
    }
}

/// Reads a snapshot from bytes.
struct SnapshotVisitor;

impl<'de> Visitor<'de> for SnapshotVisitor {
    type Value = Snapshot;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a snapshot")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut parts: A) -> Result<Snapshot, A::Error> {
        let missing = || A::Error::custom("the snapshot is truncated");
        let mut slot: Slot = parts.next_element()?.ok_or_else(missing)?;
        let mut epoch = None;
        if slot == EPOCH_FOLLOWS {
            epoch = Some(parts.next_element()?.ok_or_else(missing)?);
            slot = parts.next_element()?.ok_or_else(missing)?;
        }
        Ok(Snapshot { slot, sessions: parts.next_element()?.ok_or_else(missing)?, epoch })
    }
}
