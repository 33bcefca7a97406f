//! The store's replies.

use leasehold_transport::append;
use leasehold_transport::datagram::Undecodable;
use serde::{Deserialize, Serialize};
use spec::Slot;
use spec::shard::{GroupId, Partition, TransactionId};

use crate::byte_string;

/// The store's reply to a change or a query.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Reply {
    /// Put or put-if-absent: the key was new.
    Created,
    /// Put: the key had a value before.
    Replaced,
    /// Delete: the key is gone.
    Deleted,
    /// Swap: the key had the expected value and has the new one now.
    Swapped,
    /// Get: the value. Conditional change: the current value, which failed the condition; nothing changed.
    Found(#[serde(with = "byte_string")] Vec<u8>),
    /// There is no such key; nothing changed.
    NotFound,
    /// The bytes are not a valid request; nothing changed. Also the reply to a tick, which nobody reads.
    Malformed,
    /// List: keys and values.
    Listed {
        /// The pairs, by key.
        entries: Vec<(Vec<u8>, Vec<u8>)>,
        /// Whether more entries follow.
        more: bool,
    },
    /// The key belongs to another shard of the store; nothing changed.
    InOtherGroup {
        /// How many shards there are.
        shards: u16,
    },
    /// Transaction and read: the outcome of each step, in order.
    Outcomes(Vec<Outcome>),
    /// Transaction: the guard with this index does not hold; nothing changed.
    Unmet(u32),
    /// The keys span several shards, which share no common order; nothing changed.
    Apart {
        /// How many shards there are.
        shards: u16,
    },
    /// There are too many steps, they read too much for one reply, or the store would exceed its quota; nothing changed. A
    /// [`StoreClient`](crate::client::StoreClient) reports the last as an error of its own.
    TooMuch,
    /// Scan: keys and their entries.
    Scanned {
        /// The entries, in key order.
        entries: Vec<(Vec<u8>, Entry)>,
        /// Whether more entries follow.
        more: bool,
        /// How many keys the store holds in all.
        total: u64,
    },
    /// A transaction over several groups has to end first; nothing changed.
    Locked {
        /// The transaction.
        id: TransactionId,
        /// The slot in which this group first prepared it.
        since: Slot,
    },
    /// Like [`Self::Outcomes`], in a group that has received partitions, where a change's revision differs from its slot.
    Revised {
        /// The revision.
        revision: Slot,
        /// The outcome of each step.
        outcomes: Vec<Outcome>,
    },
    /// Prepare: there is no conflict, and the steps will have these outcomes if the transaction commits.
    Prepared {
        /// An upper bound on the revisions that this group has reported.
        revision: Slot,
        /// The outcome that each step will have.
        outcomes: Vec<Outcome>,
    },
    /// End and decision: whether the transaction committed; none if undecided.
    Decided(Option<bool>),
    /// The assignment of partitions to groups.
    Directory {
        /// The initial number of groups. A partition not in `moved` belongs to group `partition % initial_groups`.
        initial_groups: u16,
        /// The number of groups, including removed ones.
        groups: u16,
        /// The partitions that have moved, and their groups.
        moved: Vec<(Partition, GroupId)>,
        /// The last slot in which a partition moved or the groups changed.
        version: Slot,
        /// The groups that no longer accept partitions.
        closed: Vec<GroupId>,
        /// The closed groups that have been removed.
        removed: Vec<GroupId>,
    },
    /// Unfinished transactions.
    Unfinished {
        /// Transactions prepared here, each with the slot of its first prepare.
        prepared: Vec<(TransactionId, Slot)>,
        /// Transactions that this group coordinated and committed, each with the other groups, which may not have finished.
        committed: Vec<(Slot, Vec<GroupId>)>,
    },
    /// A query concerns a key whose time is up, and no tick has removed that key yet. Ask again: another leader could count the
    /// time otherwise, so the key is neither there nor gone.
    Overdue,
}

/// The outcome of a step.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Outcome {
    /// The key was changed.
    Done,
    /// The entry that was read.
    Found(Entry),
    /// Add: the sum. Append: how long the value is now.
    Number(i64),
    /// There is no such key.
    NotFound,
    /// The step's condition does not hold; it was skipped.
    Unmet,
    /// Add: the value is not a number, or the sum overflows; the step was skipped.
    NotANumber,
    /// Append: the value would be too long for a message; the step was skipped.
    TooLong,
    /// Watch: the key has no value, and its group has reached this revision.
    Absent(Slot),
}

/// A key's value and metadata.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// Its value; empty if not requested.
    #[serde(with = "byte_string")]
    pub value: Vec<u8>,
    /// The slot of its last change.
    pub revision: Slot,
    /// Its remaining lifetime in milliseconds; none if it does not expire. A change reports it as of the last tick, so about a
    /// quarter of a second too long at most. A query also subtracts the time since.
    pub lives_ms: Option<u64>,
}

/// Enough for the common replies, apart from a value.
const SHORT_BYTES: usize = 8;

impl Reply {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut encoded = Vec::with_capacity(SHORT_BYTES);
        append(&mut encoded, self);
        encoded
    }

    /// Encodes [`Self::Found`] with one copy of the value.
    pub(super) fn encode_found(value: &[u8]) -> Vec<u8> {
        const FOUND: u8 = 4;
        let mut encoded = Vec::with_capacity(SHORT_BYTES + value.len());
        append(&mut encoded, &(FOUND, value.len()));
        encoded.extend_from_slice(value);
        encoded
    }

    /// Whether an encoded reply is one of the first four, which say that a change of one key was carried out.
    pub(super) fn is_done(encoded: &[u8]) -> bool {
        matches!(encoded, [0..=3, ..])
    }

    /// Decodes a reply.
    ///
    /// # Errors
    /// If the server runs another state machine, or another version of this one.
    pub fn decode(bytes: &[u8]) -> Result<Self, Undecodable> {
        postcard::from_bytes(bytes).map_err(|_| Undecodable)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_byte_tells_whether_a_change_was_carried_out() {
        for encoded in (0..=u8::MAX).map(|tag| [tag, 1, 0, 0]) {
            let reply = Reply::decode(&encoded);
            let is_done =
                matches!(reply, Ok(Reply::Created | Reply::Replaced | Reply::Deleted | Reply::Swapped));
            assert_eq!(Reply::is_done(&encoded), is_done, "{reply:?}");
        }
    }
}
