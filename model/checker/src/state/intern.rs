//! Interning: each different node, message and ghost is kept once and passed around as a `Copy` reference,
//! compared by address and hashed by its content, so that a global state is a few words.
//!
//! Interned values are never freed: they live as long as their exploration, which lasts as long as the process.

use std::fmt;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Deref;
use std::sync::{Mutex, RwLock};

use foldhash::HashMap;
use state_sets::hash::fingerprint;

/// The hash of a value's content: the same in every run.
pub fn content_hash(value: &impl Hash) -> u64 {
    let mut hasher = Buffered(Vec::with_capacity(1024));
    value.hash(&mut hasher);
    hasher.finish()
}

/// Feeds the standard hasher all bytes at once; feeding it number by number is several times slower.
struct Buffered(Vec<u8>);

impl Hasher for Buffered {
    fn finish(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        hasher.write(&self.0);
        hasher.finish()
    }
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
    }
}

/// One interned value.
pub struct Entry<T> {
    pub value: T,
    /// Hash of its content.
    pub hash: u64,
    /// Its index in the interner, from 0.
    pub index: usize,
}

/// A reference to an interned value.
pub struct Interned<T: 'static>(pub &'static Entry<T>);

impl<T> Clone for Interned<T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for Interned<T> {}

impl<T> PartialEq for Interned<T> {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self.0, other.0)
    }
}

impl<T> Eq for Interned<T> {}

impl<T> Hash for Interned<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.0.hash);
    }
}

impl<T> Deref for Interned<T> {
    type Target = T;
    fn deref(&self) -> &T {
        &self.0.value
    }
}

impl<T: fmt::Debug> fmt::Debug for Interned<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.value.fmt(f)
    }
}

/// Results of steps from interned values, each computed once, for all threads.
pub struct Memo<R: 'static> {
    shards: [RwLock<HashMap<(usize, u64), &'static R>>; 64],
}

impl<R> Default for Memo<R> {
    fn default() -> Self {
        Self { shards: std::array::from_fn(|_| RwLock::default()) }
    }
}

impl<R> Memo<R> {
    /// The result of the step `code` from this value, computed the first time.
    pub fn get<T>(&self, from: Interned<T>, code: u64, compute: impl FnOnce() -> R) -> &'static R {
        // Keyed by address, because two interners may use the same index.
        let key = (std::ptr::from_ref(from.0) as usize, code);
        let shard = &self.shards[from.0.index % self.shards.len()];
        if let Some(&known) = shard.read().expect("no panics while held").get(&key) {
            return known;
        }
        let computed = compute();
        shard
            .write()
            .expect("no panics while held")
            .entry(key)
            .or_insert_with(|| Box::leak(Box::new(computed)))
    }
}

/// Stores each distinct value once.
pub struct Interner<T: 'static> {
    by_hash: Mutex<HashMap<u64, Vec<Interned<T>>>>,
    by_index: RwLock<Vec<Interned<T>>>,
}

impl<T> Default for Interner<T> {
    fn default() -> Self {
        Self { by_hash: Mutex::default(), by_index: RwLock::default() }
    }
}

impl<T: Hash + Eq> Interner<T> {
    /// The reference to this value.
    pub fn intern(&self, value: T) -> Interned<T> {
        self.intern_hashed(content_hash(&value), value)
    }

    /// Like `intern`, with a hash that is several times faster for large values. It may differ between versions of the program,
    /// so no order that a user sees may depend on it. One interner must use only one of the two.
    pub(crate) fn intern_quickly(&self, value: T) -> Interned<T> {
        self.intern_hashed(fingerprint(&value), value)
    }

    fn intern_hashed(&self, hash: u64, value: T) -> Interned<T> {
        let mut map = self.by_hash.lock().expect("no panics while held");
        let same_hash = map.entry(hash).or_default();
        if let Some(&known) = same_hash.iter().find(|known| known.0.value == value) {
            return known;
        }
        let mut list = self.by_index.write().expect("no panics while held");
        let entry = Entry { value, hash, index: list.len() };
        let interned = Interned(Box::leak(Box::new(entry)));
        list.push(interned);
        same_hash.push(interned);
        interned
    }

    /// The values at these indices.
    pub fn select(&self, indices: impl Iterator<Item = usize>) -> Vec<Interned<T>> {
        let list = self.by_index.read().expect("no panics while held");
        indices.map(|index| list[index]).collect()
    }

    /// Appends newly interned values to a copy of the list.
    pub fn update(&self, copy: &mut Vec<Interned<T>>) {
        let list = self.by_index.read().expect("no panics while held");
        copy.extend_from_slice(&list[copy.len()..]);
    }
}
