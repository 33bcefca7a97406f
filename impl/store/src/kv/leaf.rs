//! A short run of records in key order: the unit that [`Records`](super::records::Records) copies on write.

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::sync::Arc;

use super::record::Record;

/// A leaf of this length must be split.
pub(super) const LEAF_MAX: usize = 64;
/// A leaf's capacity changes by about this many records at a time.
const SPARE: usize = 8;
/// The longest separator that is stored in place.
const INLINE_BYTES: usize = 22;

#[derive(Clone)]
pub(super) struct Leaf {
    records: Vec<Record>,
    /// A byte of each key's hash. In a large store every key that is compared costs a cache miss, and these avoid most.
    fingerprints: [u8; LEAF_MAX],
}

impl Default for Leaf {
    fn default() -> Self {
        Self { records: Vec::new(), fingerprints: [0; LEAF_MAX] }
    }
}

impl Leaf {
    pub(super) fn records(&self) -> &[Record] {
        &self.records
    }

    /// The caller must not change the record's key.
    pub(super) fn record_mut(&mut self, at: usize) -> &mut Record {
        &mut self.records[at]
    }

    /// A key's position, if it is here.
    pub(super) fn find(&self, key: &[u8]) -> Option<usize> {
        let wanted = fingerprint(key);
        let mut candidates = self.fingerprints.iter().zip(&self.records);
        candidates.position(|(&found, record)| found == wanted && record.key() == key)
    }

    /// How many keys are less than this one.
    pub(super) fn rank(&self, key: &[u8]) -> usize {
        self.records.partition_point(|record| record.key() < key)
    }

    /// Adds a record whose key is not here. If that fills the leaf, cuts off the upper half and returns it.
    pub(super) fn insert(&mut self, record: Record) -> Option<(Separator, Self)> {
        let (at, len) = (self.rank(record.key()), self.records.len());
        if len == self.records.capacity() {
            self.records.reserve_exact(SPARE);
        }
        self.fingerprints.copy_within(at..len, at + 1);
        self.fingerprints[at] = fingerprint(record.key());
        self.records.insert(at, record);
        (self.records.len() == LEAF_MAX).then(|| self.split())
    }

    fn split(&mut self) -> (Separator, Self) {
        const HALF: usize = LEAF_MAX / 2;
        let mut upper = Self { records: self.records.split_off(HALF), fingerprints: self.fingerprints };
        upper.fingerprints.copy_within(HALF.., 0);
        self.records.shrink_to_fit();
        let (below, above) = (self.records[HALF - 1].key(), upper.records[0].key());
        let common = below.iter().zip(above).take_while(|(below, above)| below == above).count();
        (Separator::new(&above[..=common]), upper)
    }

    pub(super) fn remove(&mut self, at: usize) -> Record {
        self.fingerprints.copy_within(at + 1.., at);
        let record = self.records.remove(at);
        if self.records.capacity() > self.records.len() + 2 * SPARE {
            self.records.shrink_to_fit();
        }
        record
    }

    #[cfg(test)]
    pub(super) fn capacity(&self) -> usize {
        self.records.capacity()
    }
}

fn fingerprint(key: &[u8]) -> u8 {
    // Not the low bits, which are alike in the keys of one group.
    crc32c::crc32c(key).to_be_bytes()[0]
}

/// A lower bound of a leaf's keys that is above those of the leaf before. Most are short, and compared without a cache miss.
#[derive(Clone)]
pub(super) enum Separator {
    Inline(u8, [u8; INLINE_BYTES]),
    Shared(Arc<[u8]>),
}

impl Separator {
    pub(super) fn new(bytes: &[u8]) -> Self {
        let mut inline = [0; INLINE_BYTES];
        let (Ok(len), Some(start)) = (u8::try_from(bytes.len()), inline.get_mut(..bytes.len())) else {
            return Self::Shared(bytes.into());
        };
        start.copy_from_slice(bytes);
        Self::Inline(len, inline)
    }

    pub(super) fn bytes(&self) -> &[u8] {
        match self {
            Self::Inline(len, bytes) => &bytes[..usize::from(*len)],
            Self::Shared(bytes) => bytes,
        }
    }
}

impl Borrow<[u8]> for Separator {
    fn borrow(&self) -> &[u8] {
        self.bytes()
    }
}

impl Ord for Separator {
    fn cmp(&self, other: &Self) -> Ordering {
        self.bytes().cmp(other.bytes())
    }
}

impl PartialOrd for Separator {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Separator {
    fn eq(&self, other: &Self) -> bool {
        self.bytes() == other.bytes()
    }
}

impl Eq for Separator {}
