//! The clients' updates, and the state machine of `peer-omnipaxos`: keys and values, in memory.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// An update.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Put {
    #[serde(with = "serde_bytes")]
    pub key: Vec<u8>,
    #[serde(with = "serde_bytes")]
    pub value: Vec<u8>,
}

/// The keys and their values.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub struct Store(BTreeMap<Vec<u8>, Vec<u8>>);

impl Store {
    pub fn apply(&mut self, put: Put) {
        self.0.insert(put.key, put.value);
    }

    /// The value of a key; empty if it has none.
    #[must_use]
    pub fn get(&self, key: &[u8]) -> Vec<u8> {
        self.0.get(key).cloned().unwrap_or_default()
    }
}
