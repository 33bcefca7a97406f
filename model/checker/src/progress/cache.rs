//! A table that may forget. Schedules look up hundreds of millions of results, each of which they can also compute again.

/// The entries that a table begins with.
const ENTRIES_MIN: usize = 1 << 8;

/// Values by keys of 64 bits. A key has a bucket of two entries; a full bucket forgets the older one.
pub(super) struct Cache<V, const ENTRIES_MAX: usize> {
    buckets: Vec<[Option<(u64, V)>; 2]>,
    /// How far a hash is shifted to give its bucket.
    shift: u32,
    inserted: usize,
}

impl<V: Copy, const ENTRIES_MAX: usize> Default for Cache<V, ENTRIES_MAX> {
    fn default() -> Self {
        Self::with_buckets(ENTRIES_MIN / 2)
    }
}

impl<V: Copy, const ENTRIES_MAX: usize> Cache<V, ENTRIES_MAX> {
    fn with_buckets(buckets: usize) -> Self {
        Self { buckets: vec![[None; 2]; buckets], shift: u64::BITS - buckets.ilog2(), inserted: 0 }
    }

    #[inline]
    #[expect(clippy::cast_possible_truncation, reason = "it is below the number of buckets")]
    fn place(&self, key: u64) -> usize {
        (key.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> self.shift) as usize
    }

    #[inline]
    pub(super) fn get(&self, key: u64) -> Option<V> {
        match self.buckets[self.place(key)] {
            [Some((known, value)), _] | [_, Some((known, value))] if known == key => Some(value),
            _ => None,
        }
    }

    #[inline]
    pub(super) fn insert(&mut self, key: u64, value: V) {
        if self.inserted > self.buckets.len() / 2 && self.buckets.len() < ENTRIES_MAX / 2 {
            self.grow();
        }
        let place = self.place(key);
        self.buckets[place] = [Some((key, value)), self.buckets[place][0]];
        self.inserted += 1;
    }

    #[cold]
    fn grow(&mut self) {
        let old = std::mem::replace(self, Self::with_buckets(2 * self.buckets.len()));
        old.buckets.into_iter().flatten().flatten().for_each(|(key, value)| self.insert(key, value));
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(&self.buckets[..])
    }
}

/// Scatters two words over one.
#[inline]
#[expect(clippy::cast_possible_truncation, reason = "both halves of the product are used")]
pub(super) fn mix(one: u64, other: u64) -> u64 {
    let fold = |one: u64, other: u64| {
        let product = u128::from(one).wrapping_mul(u128::from(other));
        product as u64 ^ (product >> 64) as u64
    };
    fold(fold(one ^ 0x243f_6a88_85a3_08d3, 0x9e37_79b9_7f4a_7c15) ^ other, 0xa409_3822_299f_31d1)
}
