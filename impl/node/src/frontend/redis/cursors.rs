//! SCAN's cursors. A client holds a number, which is too short for the key to resume from, so the server keeps that key.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use leasehold_engine::support::rng::Rng;

/// Maximum scans under way.
const OPEN_MAX: usize = 65_536;
/// Maximum cursors that were used already. They are kept for clients that retry.
const USED_MAX: usize = 4096;
/// Maximum total size of the keys of each kind.
const BYTES_MAX: usize = 16 << 20;

/// The SCAN cursors of all of a server's connections: maps the number that a client holds to the key to resume from.
#[derive(Debug)]
pub struct Cursors(Mutex<State>);

#[derive(Debug)]
struct State {
    last: u64,
    /// One for each scan under way, however many pages it has read: so a long scan displaces no other.
    open: Keys,
    used: Keys,
}

#[derive(Default, Debug)]
struct Keys {
    by_cursor: BTreeMap<u64, Vec<u8>>,
    bytes: usize,
}

impl Default for Cursors {
    /// Starts at a random number, so that cursors from an earlier run are invalid. Small enough for clients that use floats.
    fn default() -> Self {
        let last = Rng::from_system().next_u64() >> 13;
        Self(Mutex::new(State { last, open: Keys::default(), used: Keys::default() }))
    }
}

impl Cursors {
    /// A new cursor for a key.
    pub(super) fn remember(&self, key: Vec<u8>) -> u64 {
        let state = &mut *self.lock();
        state.last += 1;
        state.open.insert(state.last, key, OPEN_MAX);
        state.last
    }

    pub(super) fn key(&self, cursor: u64) -> Option<Vec<u8>> {
        let state = self.lock();
        state.open.by_cursor.get(&cursor).or_else(|| state.used.by_cursor.get(&cursor)).cloned()
    }

    /// Notes that a cursor's page was read.
    pub(super) fn retire(&self, cursor: u64) {
        let state = &mut *self.lock();
        if let Some(key) = state.open.by_cursor.remove(&cursor) {
            state.open.bytes -= key.len();
            state.used.insert(cursor, key, USED_MAX);
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Keys {
    /// Makes room by forgetting the oldest cursors.
    fn insert(&mut self, cursor: u64, key: Vec<u8>, max: usize) {
        self.bytes += key.len();
        while (self.by_cursor.len() >= max || self.bytes > BYTES_MAX)
            && let Some((_, oldest)) = self.by_cursor.pop_first()
        {
            self.bytes -= oldest.len();
        }
        self.by_cursor.insert(cursor, key);
    }
}
