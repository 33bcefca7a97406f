//! What the store is told and asked.

use serde::{Deserialize, Serialize};
use spec::shard::{GroupId, Move, Partition, TransactionId};
use spec::{ServerId, Slot, Span};

use super::encode;
use crate::byte_string;

/// A change of the store. `B` is how it holds bytes: its own, or slices of those that it was read from.
///
/// A new operation on one key is an [`Action`], so that transactions have it, too.
///
/// In both, a new one goes last, for its place is its number in the log; [`Store`](super::Store) says what it does. It may be used once all servers
/// know it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub enum Change<B = Vec<u8>> {
    /// Gives a key a value, whatever it had.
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
        /// What it must hold for the change to happen.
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
        /// What it must hold for the change to happen.
        #[serde(with = "byte_string")]
        expected: B,
    },
    /// All that the changes above cannot do: several keys at once, keys that expire, numbers, and reads among changes. If every
    /// guard holds, the steps are done in their order, and nobody sees a state between two of them. [`Reply::Outcomes`] says what
    /// each found.
    ///
    /// [`Reply::Outcomes`]: super::Reply::Outcomes
    Transaction {
        /// What must hold before the first step; otherwise nothing is done.
        guards: Vec<Guard<B>>,
        /// At most [`STEPS_MAX`], with the guards.
        steps: Vec<Step<B>>,
    },
    /// Time has passed. The store itself has it proposed, at the server that leads.
    Tick(Tick<B>),
    /// This group's part of a transaction over several groups ([`spec::shard`]), or more of its part.
    Prepare(Prepare<B>),
    /// Such a transaction ends here. Its coordinator decides it, unless it has, and says how.
    End {
        /// Which.
        id: TransactionId,
        /// Whether it is carried out.
        commit: bool,
        /// Where it was prepared here first, for those who follow the log.
        since: Slot,
    },
    /// All groups have finished these transactions, which this one has coordinated.
    Forget(Vec<Slot>),
    /// There is to be another group, unless it is there already. Said to the first one.
    Found {
        /// Its number.
        group: GroupId,
        /// Its members, an encoded [`Foundation`](crate::members::Foundation).
        foundation: Vec<u8>,
    },
    /// A group that has no partitions is never to get one again. Said to the first group.
    Close(GroupId),
    /// The servers are to stop a group that is closed, and whose decisions no other group waits for. Said to the first group.
    Remove {
        /// Its number, which is not used again.
        group: GroupId,
        /// The slot of its log in which its last partition left, for those who follow the log.
        last: Slot,
    },
}

/// A group's part of a transaction over several. It is as a [`Change::Transaction`], which is done later, or never.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub struct Prepare<B = Vec<u8>> {
    /// Which transaction; none for the first part, whose group coordinates it, and whose slot names it.
    pub id: Option<TransactionId>,
    /// In the first part: the other groups.
    pub others: Vec<GroupId>,
    /// What must hold of the group's keys.
    pub guards: Vec<Guard<B>>,
    /// What is to be done with them. It is tried, and undone, so what it comes to is known before it is decided.
    pub steps: Vec<Step<B>>,
    /// The partitions that go to another group. What they hold comes there as steps.
    pub moves: Vec<(Partition, Move)>,
    /// No revision that was told of a key that comes here was higher.
    pub above: Slot,
    /// Whether nothing is to change here until it ends.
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

/// The most steps and guards of a transaction.
pub const STEPS_MAX: usize = 4096;

/// What a transaction rests on.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub struct Guard<B = Vec<u8>> {
    /// The key.
    #[serde(with = "byte_string")]
    pub key: B,
    /// What must hold of it.
    pub condition: Condition<B>,
}

/// What may be asked of a key before something is done.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub enum Condition<B = Vec<u8>> {
    /// Nothing.
    Always,
    /// It has a value.
    Exists,
    /// It has none.
    Absent,
    /// It has this value.
    Equals(#[serde(with = "byte_string")] B),
    /// It has a value, and what it has was not changed behind this slot: the revision of a read, or the slot of a change.
    UnchangedSince(Slot),
}

/// What is done with one key.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub struct Step<B = Vec<u8>> {
    /// The key.
    #[serde(with = "byte_string")]
    pub key: B,
    /// What must hold of it when it is this step's turn; otherwise this step is left out, and the others are done.
    pub condition: Condition<B>,
    /// What is done.
    pub action: Action<B>,
}

/// What can be done with a key.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub enum Action<B = Vec<u8>> {
    /// Reads it.
    Get,
    /// Reads all of it but the value.
    Look,
    /// Gives it a value.
    Put {
        /// The value.
        #[serde(with = "byte_string")]
        value: B,
        /// For how long.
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
}

/// How long a key has its value.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Lifetime {
    /// Until it is removed.
    Endless,
    /// As long as before.
    Kept,
    /// So many milliseconds from now on.
    Millis(u64),
    /// So many milliseconds longer than before; without an end if it had none.
    MillisMore(u64),
}

/// Time that passed on one server's clock since another tick.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub struct Tick<B = Vec<u8>> {
    /// Whose clock it is.
    pub server: ServerId,
    /// The slot of the tick since which it was measured. If another one came between, this one counts for nothing.
    pub after: Slot,
    /// How much time.
    pub passed: Span,
    /// Up to this slot the server had applied every change that gives a key a lifetime when it looked at its clock.
    pub seen: Slot,
    /// The keys whose time is over then. Those that got more meanwhile stay.
    pub expired: Vec<Key<B>>,
}

/// A key in a list.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound(serialize = "B: AsRef<[u8]>", deserialize = "B: From<&'de [u8]>"))]
pub struct Key<B = Vec<u8>>(#[serde(with = "byte_string")] pub B);

/// A question to the store.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Question {
    /// What does the key hold?
    Get {
        /// The key.
        #[serde(with = "byte_string")]
        key: Vec<u8>,
    },
    /// Which keys begin so, in their order, and what do they hold? As many as fit one answer.
    List {
        /// How the keys begin.
        #[serde(with = "byte_string")]
        prefix: Vec<u8>,
        /// Only keys behind this one: the last of the page before.
        after: Option<Vec<u8>>,
    },
    /// What do several keys hold at one moment? The steps of a transaction that only reads.
    Read(Vec<Step>),
    /// As [`Self::List`], with all that there is to say of each key.
    Scan {
        /// How the keys begin.
        #[serde(with = "byte_string")]
        prefix: Vec<u8>,
        /// Only keys behind this one: the last of the page before.
        after: Option<Vec<u8>>,
        /// The most keys.
        max: u32,
        /// Whether to tell the values.
        values: bool,
    },
    /// Which group has which partition? Only the [directory](spec::shard::DIRECTORY) always knows.
    Directory,
    /// What was decided of the transaction that this group coordinates, and prepared in this slot?
    Decision(Slot),
    /// Which transactions over several groups have not ended here?
    Unfinished,
    /// What do these partitions hold, which a transaction is about to move? As [`Self::Scan`] tells it.
    Partitions {
        /// Which.
        partitions: Vec<Partition>,
        /// Only keys behind this one: the last of the page before.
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

    /// Reads an update; none if it is not one of this store, which changes nothing.
    #[must_use]
    pub fn decode(update: &[u8]) -> Option<Self> {
        postcard::from_bytes(update).ok()
    }
}

impl<B: AsRef<[u8]>> Change<B> {
    /// The update to propose, in the room of what `buffer` held.
    #[must_use]
    pub fn encode_into(&self, mut buffer: Vec<u8>) -> Vec<u8> {
        buffer.clear();
        postcard::to_extend(self, buffer).expect("byte strings always encode")
    }

    /// The keys that it may change.
    pub fn keys(&self) -> impl Iterator<Item = &[u8]> {
        let expired = if let Self::Tick(tick) = self { tick.expired.as_slice() } else { &[] };
        let (key, _, steps) = self.parts();
        let steps = steps.iter().filter(|step| !step.only_reads()).map(|step| &step.key);
        key.into_iter().chain(steps).chain(expired.iter().map(|Key(key)| key)).map(AsRef::as_ref)
    }

    /// The keys that decide which part of the store it is for.
    pub(crate) fn named(&self) -> impl Iterator<Item = &[u8]> {
        let (key, guards, steps) = self.parts();
        let guards = guards.iter().map(|guard| &guard.key);
        key.into_iter().chain(guards).chain(steps.iter().map(|step| &step.key)).map(AsRef::as_ref)
    }

    fn parts(&self) -> (Option<&B>, &[Guard<B>], &[Step<B>]) {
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

    /// The same, if this holds of the key.
    #[must_use]
    pub fn only_if(self, condition: Condition) -> Self {
        Self { condition, ..self }
    }
}

impl<B> Step<B> {
    /// Whether it changes nothing.
    #[must_use]
    pub fn only_reads(&self) -> bool {
        matches!(self.action, Action::Get | Action::Look)
    }
}

impl<B: AsRef<[u8]>> Step<B> {
    /// The same, with bytes of its own.
    pub(super) fn to_owned(&self) -> Step {
        let action = match &self.action {
            Action::Get => Action::Get,
            Action::Look => Action::Look,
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

impl<B: AsRef<[u8]>> Guard<B> {
    /// The same, with bytes of its own.
    pub(super) fn to_owned(&self) -> Guard {
        Guard { key: self.key.as_ref().into(), condition: self.condition.to_owned() }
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
        }
    }
}

impl Question {
    /// The query to ask.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }
}
