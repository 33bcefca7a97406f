//! Subsumption: finds out whether a state set is covered by one that was expanded.
//!
//! Nothing in the network need ever be delivered, so more messages allow more runs and never fewer. A set is therefore *covered*
//! by one with the same shared value that has all of its states and all of its messages.
//!
//! If a step only adds messages, and could have been taken before each state of a local set, the search takes it at once,
//! because the result covers the set.

use crate::layout::{Array, Layout};
use crate::sets::{Sets, StateSet};

/// Up to so many members are searched one by one, without the index.
const UNINDEXED_MAX: usize = 32;

/// So many of a set's rarest messages are looked up in the index. The members that have them all are then compared in full.
const LOOKUPS_MAX: usize = 10;

/// The expanded state sets of one part. The largest are expanded first, so hardly any covers an earlier one.
#[derive(Default)]
pub struct Antichain<L: Layout> {
    members: Vec<Member<L>>,
    /// For each message, the members that have it.
    index: Vec<Column>,
}

struct Member<L: Layout> {
    set: StateSet<L>,
    signatures: L::PerMachine<u64>,
}

/// Some members, as bits. Missing words are zero.
#[derive(Clone, Default)]
struct Column {
    bits: Vec<u64>,
    count: u32,
}

impl<L: Layout> Antichain<L> {
    /// Whether a member covers this set.
    pub fn covers(&self, sets: &Sets<L>, set: &StateSet<L>) -> bool {
        self.finds(sets, set, false)
    }

    /// Whether a member other than this set covers it.
    pub fn covers_strictly(&self, sets: &Sets<L>, set: &StateSet<L>) -> bool {
        self.finds(sets, set, true)
    }

    fn finds(&self, sets: &Sets<L>, set: &StateSet<L>, strictly: bool) -> bool {
        let small = Member::of(sets, set);
        let covers = |large: &Member<L>| large.covers(sets, &small) && !(strictly && large.set == *set);
        if self.members.len() <= UNINDEXED_MAX || set.messages.is_empty() {
            return self.members.iter().any(covers);
        }
        let mut rarest: [Option<&Column>; LOOKUPS_MAX] = [None; LOOKUPS_MAX];
        for message in set.messages.iter() {
            let Some(column) = self.index.get(message).filter(|column| column.count > 0) else {
                return false;
            };
            let mut place = LOOKUPS_MAX;
            while place > 0 && rarest[place - 1].is_none_or(|other| other.count > column.count) {
                place -= 1;
            }
            if place < LOOKUPS_MAX {
                rarest.copy_within(place..LOOKUPS_MAX - 1, place + 1);
                rarest[place] = Some(column);
            }
        }
        // The latest members are the most alike.
        for word in (0..self.members.len().div_ceil(64)).rev() {
            let mut bits = u64::MAX;
            for column in &rarest {
                let Some(column) = column.filter(|_| bits != 0) else { break };
                bits &= column.bits.get(word).copied().unwrap_or(0);
            }
            while bits != 0 {
                if covers(&self.members[word * 64 + bits.trailing_zeros() as usize]) {
                    return true;
                }
                bits &= bits - 1;
            }
        }
        false
    }

    /// Adds a set that no member covers.
    pub fn insert(&mut self, sets: &Sets<L>, set: &StateSet<L>) {
        self.members.push(Member::of(sets, set));
        let count = self.members.len();
        let unindexed = match count.cmp(&(UNINDEXED_MAX + 1)) {
            std::cmp::Ordering::Less => return,
            std::cmp::Ordering::Equal => 0..count,
            std::cmp::Ordering::Greater => count - 1..count,
        };
        for at in unindexed {
            for message in self.members[at].set.messages.iter() {
                self.index.resize(self.index.len().max(message + 1), Column::default());
                let column = &mut self.index[message];
                column.bits.resize(at / 64 + 1, 0);
                column.bits[at / 64] |= 1 << (at % 64);
                column.count += 1;
            }
        }
    }

    pub fn sets(&self) -> impl ExactSizeIterator<Item = &StateSet<L>> {
        self.members.iter().map(|member| &member.set)
    }
}

impl<L: Layout> Member<L> {
    fn of(sets: &Sets<L>, set: &StateSet<L>) -> Self {
        let (mut signatures, ids) = (L::PerMachine::<u64>::default(), set.machines.as_ref());
        signatures.set_len(ids.len());
        signatures.as_mut().iter_mut().zip(ids).for_each(|(signature, &id)| *signature = sets[id].signature);
        Self { set: set.clone(), signatures }
    }

    #[inline]
    fn covers(&self, sets: &Sets<L>, small: &Self) -> bool {
        let (own, theirs) = (self.signatures.as_ref(), small.signatures.as_ref());
        let (own_ids, their_ids) = (self.set.machines.as_ref(), small.set.machines.as_ref());
        (0..own.len()).fold(0, |missing, at| missing | (theirs[at] & !own[at])) == 0
            && small.set.shared == self.set.shared
            && small.set.messages.is_subset(&self.set.messages)
            && (0..own_ids.len()).all(|at| sets.is_subset(their_ids[at], own_ids[at]))
    }
}
