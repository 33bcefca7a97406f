//! The types of which a protocol's state sets are made.

use std::hash::Hash;

use smallvec::SmallVec;

/// A small value that threads can share.
pub trait Plain: Copy + Eq + Hash + Send + Sync {}

impl<T: Copy + Eq + Hash + Send + Sync> Plain for T {}

/// A fixed array, which is faster, or a [`SmallVec`], which has no limit.
pub trait Array<T>: Clone + Default + Eq + Hash + Send + Sync + AsRef<[T]> + AsMut<[T]> {
    /// Cuts or pads the array, unless its length is fixed.
    fn set_len(&mut self, _len: usize) {}
}

impl<T: Plain, const N: usize> Array<T> for [T; N] where Self: Default {}

impl<T: Plain + Default, const N: usize> Array<T> for SmallVec<T, N> {
    #[inline]
    fn set_len(&mut self, len: usize) {
        self.resize(len, T::default());
    }
}

/// The types of which a protocol's state sets are made.
pub trait Layout: Plain + Default {
    /// A handle on an interned state of one machine. Two machines have no state in common.
    type State: Plain;
    /// What steps of all machines may read and change, besides the messages.
    type Shared: Plain;
    /// An array with a place for each machine.
    type PerMachine<T: Plain + Default>: Array<T>;
    /// An array with a bit for each message.
    type Words: Array<u64>;
    /// What the protocol caches with each [local set](crate::sets::LocalSet).
    type Notes: Default + Send + Sync;

    /// A state's number. The numbers of all states are dense, and equal in all threads, as are the numbers of messages.
    fn index(state: Self::State) -> usize;

    /// A hash of a state.
    fn hash_of(state: Self::State) -> u64;
}
