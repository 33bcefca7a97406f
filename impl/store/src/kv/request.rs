//! Requests to the store.

use serde::{Deserialize, Serialize};
use spec::shard::{GroupId, Move, Partition, TransactionId};
use spec::{ServerId, Slot, Span};

use super::encode;
use crate::byte_string;

/// A change to the store. `B` is the byte string type: owned, or borrowed from the encoded update.
///
/// A new operation on one key is an [`Action`], so that transactions have it, too.
///
/// In both enums, add new variants last, because the position is the tag in the log; [`Store`](super::Store) defines the
/// behaviour. A new variant counts only after the [switch](spec::internal::switch).
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub enum Change<B = Vec<u8>> {
    /// Sets a key's value unconditionally.
    Put {
        /// The key.
        #[serde(with = "byte_string")]
        key: B,
        /// Its new value.
        #[serde(with = "byte_string")]
        value: B,
    },
    /// Removes a key.
    Delete {
        /// The key.
        #[serde(with = "byte_string")]
        key: B,
    },
    /// Compare-and-swap: gives a key a value if it has the expected one.
    Swap {
        /// The key.
        #[serde(with = "byte_string")]
        key: B,
        /// The value that the key must have.
        #[serde(with = "byte_string")]
        expected: B,
        /// Its new value.
        #[serde(with = "byte_string")]
        value: B,
    },
    /// Gives a key a value if it has none.
    PutIfAbsent {
        /// The key.
        #[serde(with = "byte_string")]
        key: B,
        /// Its new value.
        #[serde(with = "byte_string")]
        value: B,
    },
    /// Removes a key if it has the expected value.
    DeleteIfEqual {
        /// The key.
        #[serde(with = "byte_string")]
        key: B,
        /// The value that the key must have.
        #[serde(with = "byte_string")]
        expected: B,
    },
    /// The general form, for multiple keys, expiry, counters, and reads mixed with writes. If every guard holds, the steps run in
    /// order, atomically. [`Reply::Outcomes`] reports the outcome of each.
    ///
    /// [`Reply::Outcomes`]: super::Reply::Outcomes
    Transaction {
        /// Conditions checked before the first step; if one fails, nothing is done.
        guards: Vec<Guard<B>>,
        /// At most [`STEPS_MAX`], including the guards.
        steps: Vec<Step<B>>,
    },
    /// Advances the store's clock. Proposed by the store itself, at the leader.
    Tick(Tick<B>),
    /// Prepares or extends this group's part of a cross-group transaction ([`spec::shard`]).
    Prepare(Prepare<B>),
    /// Ends a cross-group transaction in this group. The coordinator decides it, if undecided, and returns the decision.
    End {
        /// The transaction.
        id: TransactionId,
        /// Whether to commit.
        commit: bool,
        /// The slot in which this group first prepared it, for readers of the log.
        since: Slot,
    },
    /// Forgets transactions that this group coordinated and all groups have finished.
    Forget(Vec<Slot>),
    /// Founds a group, unless it already exists. Sent to the first group.
    Found {
        /// Its number.
        group: GroupId,
        /// Its members, an encoded [`InitialEpoch`](leasehold_engine::wire::members::InitialEpoch).
        initial_epoch: Vec<u8>,
    },
    /// Permanently bars a group without partitions from receiving any. Sent to the first group.
    Close(GroupId),
    /// Makes the servers stop a closed group whose decisions no other group awaits. Sent to the first group.
    Remove {
        /// Its number, which is not used again.
        group: GroupId,
        /// The slot of its log in which its last partition left, for readers of the log.
        last: Slot,
    },
}

/// A group's part of a cross-group transaction. Like a [`Change::Transaction`], but applied only on commit.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub struct Prepare<B = Vec<u8>> {
    /// The transaction; none for the first part, whose group becomes the coordinator and whose slot identifies it.
    pub id: Option<TransactionId>,
    /// In the first part: the other groups.
    pub others: Vec<GroupId>,
    /// Conditions on this group's keys.
    pub guards: Vec<Guard<B>>,
    /// Steps on this group's keys. They are run and rolled back, so their outcomes are known before the decision.
    pub steps: Vec<Step<B>>,
    /// The partitions that move to another group. Their contents arrive there as steps.
    pub moves: Vec<(Partition, Move)>,
    /// An upper bound on the revisions reported for incoming keys.
    pub above: Slot,
    /// Whether to block all changes in this group until the transaction ends.
    pub freezes: bool,
}

impl<B> Default for Prepare<B> {
    fn default() -> Self {
        Self {
            id: None,
            others: Vec::new(),
            guards: Vec::new(),
            steps: Vec::new(),
            moves: Vec::new(),
            above: Slot::NONE,
            freezes: false,
        }
    }
}

/// The maximum number of steps plus guards in a transaction.
pub const STEPS_MAX: usize = 4096;

/// A precondition of a transaction.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub struct Guard<B = Vec<u8>> {
    /// The key.
    #[serde(with = "byte_string")]
    pub key: B,
    /// The condition on the key.
    pub condition: Condition<B>,
}

/// A condition on a key.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub enum Condition<B = Vec<u8>> {
    /// Always holds.
    Always,
    /// It has a value.
    Exists,
    /// It has none.
    Absent,
    /// It has this value.
    Equals(#[serde(with = "byte_string")] B),
    /// It has a value and has not changed after this slot: the revision of a read, or that of a change. It does not hold
    /// for a revision that the store has not reached.
    UnchangedSince(Slot),
    /// It has no value, and has had none since this revision, which an [`Action::Watch`] has reported. Only a guard may have this
    /// condition. The change is malformed until every server is upgraded.
    AbsentSince(Slot),
}

/// An operation on one key.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub struct Step<B = Vec<u8>> {
    /// The key.
    #[serde(with = "byte_string")]
    pub key: B,
    /// Checked when the step is reached; if it fails, only this step is skipped.
    pub condition: Condition<B>,
    /// The action.
    pub action: Action<B>,
}

/// An action on a key.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub enum Action<B = Vec<u8>> {
    /// Reads it.
    Get,
    /// Reads its metadata, without the value.
    Look,
    /// Gives it a value.
    Put {
        /// The value.
        #[serde(with = "byte_string")]
        value: B,
        /// The key's lifetime.
        lifetime: Lifetime,
    },
    /// Removes it.
    Delete,
    /// Adds to the decimal number that it holds, 0 if it has no value. Its lifetime stays.
    Add(i64),
    /// Appends to its value. Its lifetime stays.
    Append(#[serde(with = "byte_string")] B),
    /// Gives it another lifetime.
    Live(Lifetime),
    /// Like `Look`, but a key without a value gives [`Outcome::Absent`](super::Outcome::Absent). Only a query may have this action.
    Watch,
}

/// How long a key has its value.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Lifetime {
    /// Until it is removed.
    Endless,
    /// Keeps the current lifetime.
    Kept,
    /// This many milliseconds from now.
    Millis(u64),
    /// Extends the lifetime by this many milliseconds; an endless one stays endless.
    MillisMore(u64),
}

/// Time that passed on one server's clock since another tick.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub struct Tick<B = Vec<u8>> {
    /// The server that measured the time.
    pub server: ServerId,
    /// The slot of the tick that it was measured from. If another tick came between, this one is ignored.
    pub after: Slot,
    /// The elapsed time.
    pub passed: Span,
    /// When it read its clock, the server had applied every change that sets a lifetime up to this slot.
    pub seen: Slot,
    /// The keys that expire with this tick, unless their lifetime was extended meanwhile.
    pub expired: Vec<Key<B>>,
}

/// A key in a list.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub struct Key<B = Vec<u8>>(#[serde(with = "byte_string")] pub B);

/// A query to the store.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Query {
    /// Reads a key's value.
    Get {
        /// The key.
        #[serde(with = "byte_string")]
        key: Vec<u8>,
    },
    /// Lists the keys with a prefix and their values, in order, as many as fit one reply.
    List {
        /// The key prefix.
        #[serde(with = "byte_string")]
        prefix: Vec<u8>,
        /// Only keys after this one, the last of the previous page.
        after: Option<Vec<u8>>,
    },
    /// Reads several keys atomically: the steps of a read-only transaction.
    Read(Vec<Step>),
    /// Like [`Self::List`], with each key's metadata.
    Scan {
        /// The key prefix.
        #[serde(with = "byte_string")]
        prefix: Vec<u8>,
        /// Only keys after this one, the last of the previous page.
        after: Option<Vec<u8>>,
        /// The maximum number of keys.
        max: u32,
        /// Whether to include the values.
        values: bool,
    },
    /// The assignment of partitions to groups. Only the [directory](spec::shard::DIRECTORY) is always up to date.
    Directory,
    /// The decision on the transaction that this group prepared in this slot as coordinator.
    Decision(Slot),
    /// The cross-group transactions that have not ended here.
    Unfinished,
    /// The contents of partitions that a transaction is about to move. The reply is as for [`Self::Scan`].
    Partitions {
        /// The partitions.
        partitions: Vec<Partition>,
        /// Only keys after this one, the last of the previous page.
        after: Option<Vec<u8>>,
    },
}

impl Change {
    /// A transaction without guards.
    #[must_use]
    pub fn steps(steps: Vec<Step>) -> Self {
        Self::Transaction { guards: Vec::new(), steps }
    }

    /// The update to propose.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    /// Decodes an update; none if it is malformed, in which case it changes nothing.
    #[must_use]
    pub fn decode(update: &[u8]) -> Option<Self> {
        postcard::from_bytes(update).ok()
    }
}

impl<B: AsRef<[u8]>> Change<B> {
    /// Like `encode`, but reuses `buffer`'s allocation.
    #[must_use]
    pub fn encode_into(&self, mut buffer: Vec<u8>) -> Vec<u8> {
        buffer.clear();
        leasehold_transport::append(&mut buffer, self);
        buffer
    }

    /// The keys that it may change.
    pub fn keys(&self) -> impl Iterator<Item = &[u8]> {
        let expired = if let Self::Tick(tick) = self { tick.expired.as_slice() } else { &[] };
        let (key, _, steps) = self.parts();
        let steps = steps.iter().filter(|step| !step.only_reads()).map(|step| &step.key);
        key.into_iter().chain(steps).chain(expired.iter().map(|Key(key)| key)).map(AsRef::as_ref)
    }

    /// The keys that determine which shard it goes to.
    pub(crate) fn named(&self) -> impl Iterator<Item = &[u8]> {
        let (key, guards, steps) = self.parts();
        let guards = guards.iter().map(|guard| &guard.key);
        key.into_iter().chain(guards).chain(steps.iter().map(|step| &step.key)).map(AsRef::as_ref)
    }

    /// Whether a store knows this change. Before the switch, the store must answer as a release that cannot decode it.
    pub(super) fn is_known(&self, is_switched: bool) -> bool {
        let (_, guards, steps) = self.parts();
        let is_new = |condition: &Condition<B>| matches!(condition, Condition::AbsentSince(_));
        (is_switched || !guards.iter().any(|guard| is_new(&guard.condition)))
            && !steps.iter().any(|step| is_new(&step.condition) || matches!(step.action, Action::Watch))
    }

    pub(super) fn parts(&self) -> (Option<&B>, &[Guard<B>], &[Step<B>]) {
        match self {
            Self::Put { key, .. }
            | Self::Delete { key }
            | Self::Swap { key, .. }
            | Self::PutIfAbsent { key, .. }
            | Self::DeleteIfEqual { key, .. } => (Some(key), &[], &[]),
            Self::Transaction { guards, steps } | Self::Prepare(Prepare { guards, steps, .. }) => {
                (None, guards, steps)
            }
            Self::Tick(_)
            | Self::End { .. }
            | Self::Forget(_)
            | Self::Found { .. }
            | Self::Close(_)
            | Self::Remove { .. } => (None, &[], &[]),
        }
    }
}

impl Step {
    /// A step without a condition.
    #[must_use]
    pub fn new(key: impl Into<Vec<u8>>, action: Action) -> Self {
        Self { key: key.into(), condition: Condition::Always, action }
    }

    /// Sets the step's condition.
    #[must_use]
    pub fn only_if(self, condition: Condition) -> Self {
        Self { condition, ..self }
    }
}

impl<B> Step<B> {
    /// Whether it changes nothing.
    #[must_use]
    pub fn only_reads(&self) -> bool {
        matches!(self.action, Action::Get | Action::Look | Action::Watch)
    }
}

impl<B: AsRef<[u8]>> Step<B> {
    pub(super) fn to_owned(&self) -> Step {
        let action = match &self.action {
            Action::Get => Action::Get,
            Action::Look => Action::Look,
            Action::Watch => Action::Watch,
            Action::Put { value, lifetime } => {
                Action::Put { value: value.as_ref().into(), lifetime: *lifetime }
            }
            Action::Delete => Action::Delete,
            Action::Add(by) => Action::Add(*by),
            Action::Append(tail) => Action::Append(tail.as_ref().into()),
            Action::Live(lifetime) => Action::Live(*lifetime),
        };
        Step { key: self.key.as_ref().into(), condition: self.condition.to_owned(), action }
    }
}

impl<B: AsRef<[u8]>> Condition<B> {
    fn to_owned(&self) -> Condition {
        match self {
            Self::Always => Condition::Always,
            Self::Exists => Condition::Exists,
            Self::Absent => Condition::Absent,
            Self::Equals(value) => Condition::Equals(value.as_ref().into()),
            Self::UnchangedSince(slot) => Condition::UnchangedSince(*slot),
            Self::AbsentSince(slot) => Condition::AbsentSince(*slot),
        }
    }
}

impl Query {
    /// The query to ask.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }
}
