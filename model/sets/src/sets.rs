//! State sets: many global states in one value, as a set of states for each machine.

use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use foldhash::HashMap;

use crate::hash::{Wide, fingerprint};
use crate::layout::{Array, Layout};
use crate::messages::Messages;

/// Every global state with this shared value and these messages in which each machine is in one of its states.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct StateSet<L: Layout> {
    /// The local set of each machine. No step changes the further places of a fixed array.
    pub machines: L::PerMachine<SetId>,
    pub shared: L::Shared,
    pub messages: Messages<L::Words>,
}

/// The index of a [`LocalSet`].
pub type SetId = u32;

/// Some states of one machine.
pub struct LocalSet<L: Layout> {
    /// The states, in the order of their [`Sets`].
    pub states: Box<[L::State]>,
    /// The sum of the states' hashes.
    pub hash: u64,
    pub notes: L::Notes,
    /// A bit for each state, so that most sets are told from a superset at a glance.
    pub(crate) signature: u64,
}

/// Keeps each local set once, for all threads.
#[derive(Default)]
pub struct Sets<L: Layout> {
    all: boxcar::Vec<LocalSet<L>>,
    by_hash: [Mutex<HashMap<Wide, SetId>>; 16],
    states: AtomicUsize,
    is_ordered_by_hash: bool,
}

impl<L: Layout> Sets<L> {
    /// Sets whose states are ordered by their hashes, and not by their numbers. Which state of a silent cycle counts as its root
    /// depends on that order, so only then do processes that number the states differently compute the same successors.
    pub fn ordered_by_hash() -> Self {
        Self { is_ordered_by_hash: true, ..Self::default() }
    }

    /// The hash of a set of these states, in any order.
    #[inline]
    pub(crate) fn hash(states: &[L::State]) -> Wide {
        states.iter().fold([0; 2], |[hashes, indices]: Wide, &state| {
            [hashes.wrapping_add(L::hash_of(state)), indices.wrapping_add(fingerprint(&L::index(state)))]
        })
    }

    /// The set of these states, which are all different.
    pub fn intern(&self, states: &[L::State]) -> SetId {
        let hash = Self::hash(states);
        let shard = &self.by_hash[usize::from(hash[0].to_le_bytes()[0]) % self.by_hash.len()];
        *shard.lock().expect("no panics while held").entry(hash).or_insert_with(|| {
            let mut states: Box<[_]> = states.into();
            states.sort_unstable_by_key(|&state| {
                (self.is_ordered_by_hash.then(|| L::hash_of(state)), L::index(state))
            });
            self.states.fetch_add(states.len(), Ordering::Relaxed);
            let signature = states.iter().fold(0, |bits, &state| bits | 1 << (L::hash_of(state) % 64));
            let id = self.all.push(LocalSet { states, hash: hash[0], notes: L::Notes::default(), signature });
            SetId::try_from(id).expect("there are fewer than 2^32 sets")
        })
    }

    /// The set of these states, some of which may be equal.
    pub fn intern_distinct(&self, states: &mut Vec<L::State>) -> SetId {
        deduplicate::<L>(states);
        self.intern(states)
    }

    /// The set of one global state.
    pub fn singleton(
        &self,
        states: &[L::State],
        shared: L::Shared,
        messages: Messages<L::Words>,
    ) -> StateSet<L> {
        let mut machines = L::PerMachine::<SetId>::default();
        machines.set_len(states.len());
        machines.as_mut().iter_mut().zip(states).for_each(|(id, &state)| *id = self.intern(&[state]));
        StateSet { machines, shared, messages }
    }

    /// A set's numbers of messages and of states. A set can only be covered by one that is no smaller.
    pub fn size(&self, set: &StateSet<L>) -> (u32, usize) {
        (set.messages.len(), set.machines.as_ref().iter().map(|&id| self[id].states.len()).sum())
    }

    /// Whether every state of `small` is in `large`.
    pub(crate) fn is_subset(&self, small: SetId, large: SetId) -> bool {
        small == large || {
            let (small, mut large) = (&self[small].states, self[large].states.iter());
            small.len() <= large.len() && small.iter().all(|state| large.any(|other| other == state))
        }
    }

    /// The memory that the sets take, roughly.
    pub fn bytes(&self) -> usize {
        self.all.count() * (size_of::<LocalSet<L>>() + 32)
            + self.states.load(Ordering::Relaxed) * size_of::<L::State>()
    }
}

pub(crate) fn deduplicate<L: Layout>(states: &mut Vec<L::State>) {
    states.sort_unstable_by_key(|&state| L::index(state));
    states.dedup();
}

impl<L: Layout> std::ops::Index<SetId> for Sets<L> {
    type Output = LocalSet<L>;

    #[inline]
    fn index(&self, id: SetId) -> &LocalSet<L> {
        &self.all[id as usize]
    }
}
