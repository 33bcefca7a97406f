//! The set of fingerprints of the states that were reached: open addressing with linear probing over one array of
//! atomic words, so that threads insert without locks. It grows between the rounds of a search, never during one.

use std::sync::atomic::{AtomicU64, Ordering};

/// The maximum load factor, in quarters.
const FULL_QUARTERS: usize = 3;

/// A set of fingerprints.
pub struct Table {
    /// Zero marks a free bucket.
    places: Vec<AtomicU64>,
    /// A fingerprint's upper bits select its home bucket. Growing preserves their order, so it reads and writes the arrays
    /// sequentially.
    shift: u32,
}

impl Table {
    /// A table with room for at least `places` fingerprints, a quarter of them spare.
    pub fn new(places: usize) -> Self {
        let places = places.next_power_of_two().max(2);
        Self {
            places: (0..places).map(|_| AtomicU64::new(0)).collect(),
            shift: u64::BITS - places.trailing_zeros(),
        }
    }

    /// How many fingerprints may be in the table before it must grow.
    pub fn limit(&self) -> usize {
        self.places.len() / 4 * FULL_QUARTERS
    }

    /// The size of the array, in bytes.
    pub fn bytes(&self) -> usize {
        size_of_val(self.places.as_slice())
    }

    /// The content of a fingerprint's home bucket. The memory accesses of consecutive calls overlap.
    pub fn first(&self, fingerprint: u64) -> u64 {
        self.places[self.home(fingerprint)].load(Ordering::Relaxed)
    }

    /// Adds a fingerprint. Returns true if it is new.
    ///
    /// # Panics
    /// If the table is full: the search must let it grow at [`Table::limit`].
    pub fn insert(&self, fingerprint: u64) -> bool {
        assert!(fingerprint != 0, "zero is a free place");
        let home = self.home(fingerprint);
        for step in 0..self.places.len() {
            let place = &self.places[(home + step) & (self.places.len() - 1)];
            let mut found = place.load(Ordering::Relaxed);
            if found == 0 {
                // Nothing else is published with a fingerprint, so relaxed ordering suffices.
                match place.compare_exchange(0, fingerprint, Ordering::Relaxed, Ordering::Relaxed) {
                    Ok(_) => return true,
                    Err(other) => found = other,
                }
            }
            if found == fingerprint {
                return false;
            }
        }
        panic!("the table of fingerprints is full: {} places", self.places.len());
    }

    /// A table of twice the size with the same fingerprints.
    #[must_use]
    pub fn grown(&self) -> Self {
        let grown = Self::new(self.places.len() * 2);
        for place in &self.places {
            let fingerprint = place.load(Ordering::Relaxed);
            if fingerprint != 0 {
                grown.insert(fingerprint);
            }
        }
        grown
    }

    fn home(&self, fingerprint: u64) -> usize {
        usize::try_from(fingerprint >> self.shift).expect("a place is an index of the array")
    }
}
