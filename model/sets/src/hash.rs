//! Hashes that stand for values, barring collisions. They are equal in every run.

use std::hash::{BuildHasher, Hash, Hasher};

use foldhash::quality::FixedState;

/// A hash of 128 bits. Two words, because a `u128` would pad the entries of a table.
pub type Wide = [u64; 2];

/// A hash of 64 bits.
#[inline]
pub fn fingerprint(value: &impl Hash) -> u64 {
    FixedState::default().hash_one(value)
}

/// A hash that stands for one of as many values as there are global states. The chance that two of 10^12 coincide is 10^-15.
#[inline]
pub fn wide_hash(value: &impl Hash) -> Wide {
    let half = |seed| FixedState::with_seed(seed).hash_one(value);
    [half(0x243f_6a88_85a3_08d3), half(0xa409_3822_299f_31d0)]
}

/// The bytes of a value with all that it owns, roughly: as many as it gives to a hasher.
pub fn deep_size(value: &impl Hash) -> usize {
    struct Counter(usize);

    impl Hasher for Counter {
        fn finish(&self) -> u64 {
            self.0 as u64
        }
        #[inline]
        fn write(&mut self, bytes: &[u8]) {
            self.0 += bytes.len();
        }
    }

    let mut counter = Counter(0);
    value.hash(&mut counter);
    counter.0
}
