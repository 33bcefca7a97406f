//! Linearizable reads at a server that does not lead. It asks the leader, which answers the read itself, or names the slot that its
//! own state reflects: the *read index*. A state that has that slot has every update acknowledged before the question.

use alloc::collections::{BTreeMap, BTreeSet};

use crate::Slot;

/// The reads that wait for the leader. Each has a number of its own, because an answer to an earlier question may be stale.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Reads<T> {
    number: u64,
    /// By number, and so in the order of arrival, each with its read index once that is known.
    waiting: BTreeMap<u64, (T, Option<Slot>)>,
    indexed: BTreeSet<(Slot, u64)>,
}

impl<T> Reads<T> {
    /// An empty table. Numbers begin at random, so that no answer meant for an earlier start or another table matches a read.
    pub fn new(random: u64) -> Self {
        Self { number: random >> 1, waiting: BTreeMap::new(), indexed: BTreeSet::new() }
    }

    /// Adds a read, and returns the number for its question to the leader.
    pub fn push(&mut self, read: T) -> u64 {
        self.number += 1;
        self.waiting.insert(self.number, (read, None));
        self.number
    }

    /// Notes the read index that the leader has named. Only the first counts, or repeated answers could keep the read waiting.
    pub fn on_index(&mut self, number: u64, index: Slot) {
        if let Some((_, known)) = self.waiting.get_mut(&number) {
            self.indexed.insert((*known.get_or_insert(index), number));
        }
    }

    /// Takes a read that the state of the slot `applied` may answer.
    pub fn take_ready(&mut self, applied: Slot) -> Option<T> {
        let &(_, number) = self.indexed.first().filter(|(index, _)| *index <= applied)?;
        self.remove(number)
    }

    /// Takes the read that the leader has answered or refused, or that is given up.
    pub fn remove(&mut self, number: u64) -> Option<T> {
        let (read, index) = self.waiting.remove(&number)?;
        if let Some(index) = index {
            self.indexed.remove(&(index, number));
        }
        Some(read)
    }

    /// Takes the oldest read, if it meets the condition.
    pub fn take_oldest_if(&mut self, condition: impl FnOnce(&T) -> bool) -> Option<T> {
        let (&number, _) = self.waiting.first_key_value().filter(|(_, (read, _))| condition(read))?;
        self.remove(number)
    }

    /// The read with this number.
    pub fn get_mut(&mut self, number: u64) -> Option<&mut T> {
        self.waiting.get_mut(&number).map(|(read, _)| read)
    }

    /// How many reads wait.
    pub fn count(&self) -> usize {
        self.waiting.len()
    }
}
