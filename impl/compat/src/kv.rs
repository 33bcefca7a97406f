//! The key-value store with the requests and replies of the first release. Now `leasehold::kv`, whose enums have more variants; those
//! here are encoded in the same way.

use leasehold::kv::{self as current, partition_of};
use leasehold::state_machine::Extension;
use serde::{Deserialize, Serialize};
use spec::{LocalTime, ServerId, Slot};

use crate::state_machine::{NotASnapshot, StateMachine};

/// A change of the store. `B` is how it holds bytes: its own, or slices of those that it was read from.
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
}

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
}

/// What the store says to a change or a question.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Reply {
    /// Put: the key was new.
    Created,
    /// Put: the key had a value before.
    Replaced,
    /// Delete: the key is gone.
    Deleted,
    /// Swap: the key had the expected value and has the new one now.
    Swapped,
    /// Get: the value. Swap: the value that the key has, which was not the expected one; nothing changed.
    Found(#[serde(with = "byte_string")] Vec<u8>),
    /// Get, delete or swap: there is no such key; nothing changed.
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
    /// The key belongs to another part of the store; nothing changed.
    Elsewhere {
        /// How many parts there are.
        parts: u16,
    },
}

impl Change {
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

    /// The key that it may change.
    #[must_use]
    pub fn key(&self) -> &[u8] {
        let (Self::Put { key, .. } | Self::Delete { key } | Self::Swap { key, .. }) = self;
        key.as_ref()
    }
}

impl Question {
    /// The query to ask.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }
}

impl Reply {
    /// Reads what the store said.
    ///
    /// # Errors
    /// If the server runs another state machine, or another version of this one.
    pub fn decode(bytes: &[u8]) -> Result<Self, postcard::Error> {
        postcard::from_bytes(bytes)
    }
}

fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_allocvec(value).expect("byte strings always encode")
}

/// Which of so many parts a key belongs to, as long as `leasehold groups` has moved no keys.
#[must_use]
pub fn part_of(key: &[u8], parts: u16) -> u16 {
    partition_of(key, parts) % parts.max(1)
}

/// The store at one server, or a part of it.
#[derive(Clone, Default, Debug)]
pub struct Store(pub(crate) current::Store);

impl Store {
    /// One of so many parts of a store, from 0: it has only keys that belong there.
    #[must_use]
    pub fn part(part: u16, parts: u16) -> Self {
        Self(current::Store::shard(part, parts))
    }

    /// Carries out a change.
    pub fn change<B: AsRef<[u8]>>(&mut self, change: &Change<B>) -> Reply {
        Reply::decode(&self.apply(Slot::NONE, &change.encode_into(Vec::new()))).unwrap_or(Reply::Malformed)
    }

    /// Adds what another part holds.
    pub fn merge(&mut self, part: Self) {
        self.0.merge(part.0, |_| true);
    }

    /// What it holds, by key.
    pub fn entries(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        self.0.entries().map(|(key, value, _)| (key, value))
    }
}

/// By keys and values: the first release had no revisions.
impl PartialEq for Store {
    fn eq(&self, other: &Self) -> bool {
        self.entries().eq(other.entries())
    }
}

impl Eq for Store {}

impl StateMachine for Store {
    fn apply(&mut self, slot: Slot, update: &[u8]) -> Vec<u8> {
        self.0.apply(slot, update)
    }

    fn query(&self, query: &[u8]) -> Vec<u8> {
        self.0.query(query)
    }

    fn extension(&self) -> Option<&dyn Extension> {
        self.0.extension()
    }

    fn pass_time(&mut self, server: ServerId, now: LocalTime) -> Option<Vec<u8>> {
        self.0.pass_time(server, now)
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        self.0.snapshot()
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        self.0.restore(snapshot)
    }
}

/// Serialises keys and values as byte strings, and lets `B` borrow them.
mod byte_string {
    use serde::{Deserialize, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(
        bytes: &impl AsRef<[u8]>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(bytes.as_ref())
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>, B: From<&'de [u8]>>(
        deserializer: D,
    ) -> Result<B, D::Error> {
        <&[u8]>::deserialize(deserializer).map(B::from)
    }
}
