//! What the store says.

use serde::{Deserialize, Serialize};
use spec::Slot;
use spec::shard::{GroupId, Partition, TransactionId};

use crate::byte_string;

/// What the store says to a change or a question.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Reply {
    /// Put, also if absent: the key was new.
    Created,
    /// Put: the key had a value before.
    Replaced,
    /// Delete: the key is gone.
    Deleted,
    /// Swap: the key had the expected value and has the new one now.
    Swapped,
    /// Get: the value. Of a change: the value that the key has, and with which the change does not happen; nothing changed.
    Found(#[serde(with = "byte_string")] Vec<u8>),
    /// There is no such key; nothing changed.
    NotFound,
    /// The bytes are no request of this store; nothing changed.
    Malformed,
    /// List: keys and values.
    Listed {
        /// The pairs, by key.
        entries: Vec<(Vec<u8>, Vec<u8>)>,
        /// Whether there are more behind the last of them.
        more: bool,
    },
    /// The key belongs to another shard of the store; nothing changed.
    Elsewhere {
        /// How many shards there are.
        shards: u16,
    },
    /// Transaction and read: what became of each step, in their order.
    Outcomes(Vec<Outcome>),
    /// Transaction: the guard with this index does not hold; nothing changed.
    Unmet(u32),
    /// The keys belong to several shards of the store, which have no moment in common; nothing changed.
    Apart {
        /// How many shards there are.
        shards: u16,
    },
    /// There are too many steps, or what they read fits no answer; nothing changed.
    TooMuch,
    /// Scan: keys and what there is to say of them.
    Scanned {
        /// By key.
        entries: Vec<(Vec<u8>, Entry)>,
        /// Whether there are more behind the last of them.
        more: bool,
        /// How many keys the store holds in all.
        total: u64,
    },
    /// A transaction over several groups has to end first; nothing changed.
    Locked {
        /// Which.
        id: TransactionId,
        /// Where it was prepared here first.
        since: Slot,
    },
    /// As [`Self::Outcomes`], in a group where partitions have come: there the revision of what has changed is not its slot.
    Revised {
        /// The revision.
        revision: Slot,
        /// What became of each step.
        outcomes: Vec<Outcome>,
    },
    /// Prepare: nothing is in the way, and the steps will come to this if the transaction commits.
    Prepared {
        /// No revision that this group has told is higher.
        revision: Slot,
        /// What will become of each step.
        outcomes: Vec<Outcome>,
    },
    /// End and decision: whether the transaction is carried out; none if that is not decided.
    Decided(Option<bool>),
    /// Which group has which partition.
    Directory {
        /// How many groups there were at first. A partition that is not listed is in the group of its number, modulo this.
        founders: u16,
        /// How many there are, with those that were removed.
        groups: u16,
        /// The others.
        moved: Vec<(Partition, GroupId)>,
        /// Where a partition moved last, or the groups changed.
        version: Slot,
        /// The groups that take no partitions any more.
        closed: Vec<GroupId>,
        /// Those of them that are removed.
        removed: Vec<GroupId>,
    },
    /// What has not ended.
    Unfinished {
        /// What is prepared here, and where it was first.
        prepared: Vec<(TransactionId, Slot)>,
        /// What this group has coordinated and committed, and the others that may not have finished.
        committed: Vec<(Slot, Vec<GroupId>)>,
    },
}

/// What became of a step.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Outcome {
    /// The key was changed.
    Done,
    /// What was read.
    Found(Entry),
    /// Add: the sum. Append: how long the value is now.
    Number(i64),
    /// There is no such key.
    NotFound,
    /// The step's condition does not hold; it was left out.
    Unmet,
    /// Add: the key holds no number, or the sum is too large for one; it was left out.
    NotANumber,
    /// Append: the value would fit no message; it was left out.
    TooLong,
}

/// What there is to say of a key.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// Its value; empty where it was not asked for.
    #[serde(with = "byte_string")]
    pub value: Vec<u8>,
    /// The slot of its last change.
    pub revision: Slot,
    /// How much longer it lives, in milliseconds, as of the last tick; none if it does not expire.
    pub lives_ms: Option<u64>,
}

impl Reply {
    /// In one allocation, where it is one that most are.
    pub(super) fn encode(&self) -> Vec<u8> {
        const MORE_BYTES: usize = 8; // Beside a value.
        let value = if let Self::Found(value) = self { value.len() } else { 0 };
        postcard::to_extend(self, Vec::with_capacity(value + MORE_BYTES)).expect("byte strings always encode")
    }

    /// Reads what the store said.
    ///
    /// # Errors
    /// If the server runs another state machine, or another version of this one.
    pub fn decode(bytes: &[u8]) -> Result<Self, postcard::Error> {
        postcard::from_bytes(bytes)
    }
}
