//! The requests of a server's own clients that have no answer yet.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::hash::{Hash, Hasher};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::types::command::{Command, RequestId};

/// Up to this many requests need no table. A small limit on requests lowers this and `BUCKETS`, so the model has tables and collisions.
const UNHASHED_MAX: usize = 16;
const BUCKETS: usize = 2048;

/// A map of requests, iterated in the order of their ids. Every update is looked up three times, so a busy server hashes them by
/// session. Collisions go to a tree, so badly chosen ids cost no more than a look-up in the tree.
#[derive(Clone)]
pub(crate) struct Waiting<V> {
    table: Vec<Option<(RequestId, Command<V>)>>,
    others: BTreeMap<RequestId, Command<V>>,
    len: usize,
}

impl<V> Waiting<V> {
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub(crate) fn contains(&self, request: &RequestId) -> bool {
        matches!(self.table.get(bucket(request, self.table.len())), Some(Some((found, _))) if found == request)
            || self.others.contains_key(request)
    }

    /// Adds a request that is not waiting. At most `limit` wait at once.
    pub(crate) fn insert(&mut self, request: RequestId, command: Command<V>, limit: usize) {
        self.len += 1;
        if self.len > UNHASHED_MAX.min(limit / 2) && self.table.is_empty() {
            self.table.resize_with(BUCKETS.min(limit).next_power_of_two(), || None);
        }
        let at = bucket(&request, self.table.len());
        match self.table.get_mut(at) {
            Some(free @ None) => *free = Some((request, command)),
            _ => _ = self.others.insert(request, command),
        }
    }

    /// Returns whether the request was waiting.
    pub(crate) fn remove(&mut self, request: &RequestId) -> bool {
        let at = bucket(request, self.table.len());
        let hashed = self.table.get_mut(at).and_then(|entry| entry.take_if(|(found, _)| found == request));
        let was_waiting = hashed.is_some() || self.others.remove(request).is_some();
        self.len -= usize::from(was_waiting);
        was_waiting
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (RequestId, &Command<V>)> {
        let hashed = self.table.iter().flatten().map(|(request, command)| (request, command));
        let mut all: Vec<_> =
            self.others.iter().chain(hashed).take(self.len).map(|(&request, it)| (request, it)).collect();
        all.sort_unstable_by_key(|&(request, _)| request);
        all.into_iter()
    }
}

#[inline]
#[expect(clippy::cast_possible_truncation, reason = "only the low bits are wanted")]
fn bucket(request: &RequestId, buckets: usize) -> usize {
    let key = match *request {
        RequestId::Update { session, .. } => session.0.0,
        RequestId::Open { nonce } | RequestId::Change { nonce } => nonce,
    };
    key as usize & buckets.saturating_sub(1)
}

impl<V> Default for Waiting<V> {
    fn default() -> Self {
        Self { table: Vec::new(), others: BTreeMap::new(), len: 0 }
    }
}

impl<V: PartialEq> PartialEq for Waiting<V> {
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.iter().eq(other.iter())
    }
}

impl<V: Eq> Eq for Waiting<V> {}

impl<V: Hash> Hash for Waiting<V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.len().hash(state);
        self.iter().for_each(|it| it.hash(state));
    }
}

impl<V: Serialize> Serialize for Waiting<V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.iter())
    }
}

impl<'de, V: Deserialize<'de>> Deserialize<'de> for Waiting<V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let others = BTreeMap::deserialize(deserializer)?;
        Ok(Self { table: Vec::new(), len: others.len(), others })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::open;

    #[test]
    fn waiting_requests_behave_and_are_stored_as_an_ordered_map_also_if_they_collide() {
        let (mut waiting, mut ordered) = (Waiting::default(), BTreeMap::new());
        for nonce in (0..600).map(|it: u64| it * it % 199 * 96) {
            let request = RequestId::Open { nonce };
            assert_eq!(waiting.contains(&request), ordered.contains_key(&request));
            if !waiting.remove(&request) {
                waiting.insert(request, open(nonce), usize::MAX);
            }
            if ordered.remove(&request).is_none() {
                ordered.insert(request, open(nonce));
            }
            let bytes = postcard::to_vec(&ordered).unwrap();
            assert_eq!(postcard::to_vec(&waiting).unwrap(), bytes);
            assert!(postcard::from_bytes::<Waiting<u8>>(&bytes).unwrap() == waiting);
        }
        assert!(!waiting.table.is_empty());
    }
}
