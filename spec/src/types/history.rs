//! The replicated log of one server (`history`, Figure 5.1): for each slot what this server voted for,
//! and whether it is committed. Slots up to a base are compacted: committed, and their values gone.

use alloc::collections::{BTreeMap, VecDeque};
use core::fmt;
use core::hash::{Hash, Hasher};
use core::ops::Bound::{Excluded, Included, Unbounded};

use serde::{Deserialize, Serialize};

use crate::types::command::{Command, Value};
use crate::types::view::View;

/// The longest gap that the dense log spans. A log whose snapshot is lost may begin at any slot, and a restored cluster's above 2⁴⁰.
const DENSE_GAP_MAX: usize = 1 << 20;

/// A position in the replicated log (`updateSeq`, Figure 5.1). The first is 1.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Slot(pub u64);

impl Slot {
    /// Before the first slot: nothing committed, nothing seen.
    pub const NONE: Self = Self(0);

    /// Above every slot that there will ever be.
    pub const LAST: Self = Self(u64::MAX);

    /// Whether this is before the first slot.
    pub(crate) fn is_none(&self) -> bool {
        *self == Self::NONE
    }

    /// The slot after this one.
    #[must_use]
    pub const fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

impl fmt::Debug for Slot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl fmt::Display for Slot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// What one slot holds at one server.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Entry<V> {
    /// The highest view in which this server voted for the value (`viewOfValue`); [`View::NONE`] where it was
    /// learnt and never voted for here.
    pub view: View,
    /// The value.
    pub command: Command<V>,
    /// Whether the value is known to be chosen (`committed`).
    pub committed: bool,
}

impl<V: Value> Entry<V> {
    fn open_bytes(&self) -> usize {
        if self.committed { 0 } else { self.command.size_bytes() }
    }
}

impl<V: fmt::Debug> fmt::Debug for Entry<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mark = if self.committed { "!" } else { "?" };
        write!(f, "{:?}{mark}@{}", self.command, self.view)
    }
}

/// Dense log above a base, with gaps where nothing arrived yet.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct History<V> {
    base: Slot,
    /// What the slots above `floor` hold, in order.
    entries: VecDeque<Option<Entry<V>>>,
    /// The slot below the first of `entries`. Usually the base; after a lost snapshot the former base, or else the end of a long gap.
    floor: Slot,
    /// What the slots above `base` and up to `floor` hold: what was learnt again since the snapshot is lost.
    below: BTreeMap<Slot, Entry<V>>,
    committed: Slot,
    /// About how many bytes the values above `committed` take.
    ahead_bytes: usize,
    /// The part of `ahead_bytes` that is not known to be chosen.
    #[serde(skip)]
    open_bytes: Cached,
}

/// A sum that follows from the entries, so histories are compared and encoded without it. A decoded history lacks the sum.
#[derive(Clone, Copy, Default, Eq)]
struct Cached(Option<usize>);

impl Cached {
    fn replace_part(&mut self, before: usize, after: usize) {
        self.0 = self.0.map(|sum| sum + after - before);
    }
}

impl PartialEq for Cached {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Hash for Cached {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl<V> Default for History<V> {
    fn default() -> Self {
        Self {
            base: Slot::NONE,
            entries: VecDeque::new(),
            floor: Slot::NONE,
            below: BTreeMap::new(),
            committed: Slot::NONE,
            ahead_bytes: 0,
            open_bytes: Cached(Some(0)),
        }
    }
}

impl<V> History<V> {
    /// The highest slot that is compacted, or [`Slot::NONE`]: a snapshot of the state machine stands for every
    /// slot up to here, which is committed and has no entry.
    pub fn base(&self) -> Slot {
        self.base
    }

    /// The highest slot up to which every slot is committed (`committedSeq`).
    pub fn committed(&self) -> Slot {
        self.committed
    }

    /// The highest slot that holds anything or is compacted, or [`Slot::NONE`].
    pub fn last(&self) -> Slot {
        Slot(self.floor.0 + self.entries.len() as u64)
    }

    /// What the slot holds, if anything; none for a slot that is compacted.
    pub fn entry(&self, slot: Slot) -> Option<&Entry<V>> {
        match self.index(slot) {
            Some(index) => self.entries.get(index)?.as_ref(),
            None => self.below.get(&slot),
        }
    }

    /// Whether the slot's value is known to be chosen, here or compacted. [`Slot::NONE`], which holds no value,
    /// counts as committed.
    pub fn is_committed(&self, slot: Slot) -> bool {
        slot <= self.committed || self.committed_command(slot).is_some()
    }

    /// The slot's value if it is known to be chosen; none for a slot that is compacted, see [`Self::is_committed`].
    pub fn committed_command(&self, slot: Slot) -> Option<&Command<V>> {
        self.entry(slot).filter(|entry| entry.committed).map(|entry| &entry.command)
    }

    /// The slots above `slot` that hold something, in order.
    pub fn above(&self, slot: Slot) -> impl Iterator<Item = (Slot, &Entry<V>)> {
        let first = slot.max(self.floor).0.saturating_add(1);
        let skip = self.index(Slot(first)).unwrap_or(usize::MAX);
        let entries = self.entries.range(skip.min(self.entries.len())..).zip(first..);
        let below = self.below.range((Excluded(slot), Unbounded)).map(|(&slot, entry)| (slot, entry));
        below.chain(entries.filter_map(|(entry, slot)| Some((Slot(slot), entry.as_ref()?))))
    }

    /// The first slot above `slot` that holds something.
    pub(crate) fn first_above(&self, slot: Slot) -> Option<(Slot, &Entry<V>)> {
        if slot >= self.last() {
            return None;
        }
        // Every update comes here several times, and a gap is rare.
        self.entry(slot.next()).map(|entry| (slot.next(), entry)).or_else(|| self.above(slot).next())
    }

    /// About how many bytes the values take that are held above what is committed.
    pub fn ahead_bytes(&self) -> usize {
        self.ahead_bytes
    }

    /// A slot's index in `entries`; none for a slot up to the floor.
    fn index(&self, slot: Slot) -> Option<usize> {
        usize::try_from(slot.0.checked_sub(self.floor.0)?).ok()?.checked_sub(1)
    }
}

impl<V: Value> History<V> {
    /// About how many bytes the votes take whose values are not known to be chosen.
    pub(crate) fn open_bytes(&self) -> usize {
        self.open_bytes.0.unwrap_or_else(|| self.count_open())
    }

    /// Notes a vote (`handle_propose_msg`, Figure 5.4). A committed slot keeps its value.
    pub(crate) fn vote(&mut self, view: View, slot: Slot, command: Command<V>) {
        if self.committed_command(slot).is_none() {
            self.put(slot, Entry { view, command, committed: false });
        }
    }

    /// Notes a chosen value (`handle_commit_msg`, Figure 5.4).
    pub(crate) fn learn(&mut self, slot: Slot, command: Command<V>) {
        let view = self.entry(slot).map_or(View::NONE, |entry| entry.view);
        self.put(slot, Entry { view, command, committed: true });
        self.advance();
    }

    /// Marks what is held up to and including `slot` as chosen. There are gaps only where a disk lost something.
    pub(crate) fn commit_up_to(&mut self, slot: Slot) {
        if slot <= self.committed {
            return;
        }
        let first = self.index(self.committed.next()).unwrap_or(0);
        let last = self.index(slot).map_or(0, |last| last + 1);
        let mut mark = |entry: &mut Entry<V>| {
            self.open_bytes.replace_part(entry.open_bytes(), 0);
            entry.committed = true;
        };
        if !self.below.is_empty() {
            let below = self.below.range_mut((Excluded(self.committed), Included(slot)));
            below.for_each(|(_, entry)| mark(entry));
        }
        self.entries.iter_mut().take(last).skip(first).flatten().for_each(mark);
        self.advance();
    }

    /// Forgets the votes up to and including `slot`, but keeps the chosen values. If the `snapshot` is lost too, the compacted slots
    /// no longer count as committed.
    pub(crate) fn lose(&mut self, slot: Slot, snapshot: bool) {
        if snapshot {
            (self.base, self.committed) = (Slot::NONE, Slot::NONE);
        }
        self.below.retain(|&held, entry| held > slot || entry.committed);
        let last = self.index(slot).map_or(0, |last| last + 1);
        let votes = self.entries.iter_mut().take(last);
        votes
            .filter(|held| held.as_ref().is_some_and(|entry| !entry.committed))
            .for_each(|held| *held = None);
        self.count_ahead();
        self.advance();
    }

    /// Forgets every slot up to this one: all of them are chosen, and a snapshot stands for them.
    pub(crate) fn compact(&mut self, slot: Slot) {
        let forgotten = self.index(slot).map_or(0, |last| self.entries.len().min(last + 1));
        self.entries.drain(..forgotten);
        self.below = self.below.split_off(&slot.next());
        self.base = self.base.max(slot);
        self.floor = self.floor.max(slot);
        self.committed = self.committed.max(slot);
        self.count_ahead();
        self.advance();
    }

    fn advance(&mut self) {
        while let Some(command) = self.committed_command(self.committed.next()) {
            self.ahead_bytes -= command.size_bytes();
            self.committed = self.committed.next();
        }
    }

    fn count_ahead(&mut self) {
        self.ahead_bytes = self.above(self.committed).map(|(_, entry)| entry.command.size_bytes()).sum();
        self.open_bytes = Cached(Some(self.count_open()));
    }

    fn count_open(&self) -> usize {
        self.above(self.committed).map(|(_, entry)| entry.open_bytes()).sum()
    }

    /// Puts an entry into its slot, unless that is compacted.
    fn put(&mut self, slot: Slot, entry: Entry<V>) {
        debug_assert!(slot > Slot::NONE, "slots start at 1");
        if slot > self.committed {
            let (before, open_before) =
                self.entry(slot).map_or((0, 0), |held| (held.command.size_bytes(), held.open_bytes()));
            self.ahead_bytes = self.ahead_bytes + entry.command.size_bytes() - before;
            self.open_bytes.replace_part(open_before, entry.open_bytes());
        }
        if self.index(slot).is_some_and(|index| index.saturating_sub(self.entries.len()) > DENSE_GAP_MAX) {
            let held = (self.floor.0 + 1..).zip(self.entries.drain(..));
            self.below.extend(held.filter_map(|(slot, entry)| Some((Slot(slot), entry?))));
            self.floor = Slot(slot.0 - 1);
        }
        match self.index(slot) {
            Some(index) => {
                if self.entries.len() <= index {
                    self.entries.resize_with(index + 1, || None);
                }
                self.entries[index] = Some(entry);
            }
            None if slot > self.base => _ = self.below.insert(slot, entry),
            None => {}
        }
    }
}

impl<V: fmt::Debug> fmt::Debug for History<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.above(Slot::NONE)).finish()
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;
    use crate::types::view::ServerId;

    const OLD: View = View::new(1, ServerId(0));
    const NEW: View = View::new(2, ServerId(1));

    fn open(nonce: u64) -> Command<u8> {
        Command::Open { nonce }
    }

    #[test]
    fn a_committed_slot_keeps_its_value_when_a_vote_comes_late() {
        let mut history = History::default();
        history.learn(Slot(1), open(1));
        history.vote(NEW, Slot(1), open(2));
        assert_eq!(history.committed_command(Slot(1)), Some(&open(1)));
    }

    #[test]
    fn a_vote_of_a_higher_view_replaces_the_value() {
        let mut history = History::default();
        history.vote(OLD, Slot(1), open(1));
        history.vote(NEW, Slot(1), open(2));
        let expected = Entry { view: NEW, command: open(2), committed: false };
        assert_eq!(history.entry(Slot(1)), Some(&expected));
    }

    #[test]
    fn what_is_learnt_above_a_gap_counts_as_committed_when_the_gap_closes() {
        let mut history = History::default();
        history.learn(Slot(3), open(3));
        history.learn(Slot(1), open(1));
        assert_eq!(history.committed(), Slot(1));
        history.learn(Slot(2), open(2));
        assert_eq!(history.committed(), Slot(3));
    }

    // Slot 2 was held when the mark was made, and lost since. Another server may need slot 3.
    #[test]
    fn a_mark_counts_also_above_what_is_lost() {
        let mut history = History::default();
        history.vote(OLD, Slot(1), open(1));
        history.vote(OLD, Slot(3), open(3));
        history.vote(OLD, Slot(4), open(4));
        history.commit_up_to(Slot(3));
        assert_eq!((history.committed(), history.last()), (Slot(1), Slot(4)));
        assert_eq!(history.committed_command(Slot(3)), Some(&open(3)));
        history.learn(Slot(2), open(2));
        assert_eq!(history.committed(), Slot(3));
    }

    #[test]
    fn votes_are_lost_up_to_a_slot_and_what_is_chosen_is_not() {
        let mut history = History::default();
        history.learn(Slot(1), open(1));
        history.learn(Slot(3), open(3));
        [2, 4, 5].into_iter().for_each(|slot| history.vote(OLD, Slot(slot), open(slot)));
        history.lose(Slot(4), false);
        let held: Vec<_> = history.above(Slot::NONE).map(|(slot, _)| slot.0).collect();
        assert_eq!((held, history.committed()), (Vec::from([1, 3, 5]), Slot(1)));
    }

    #[test]
    fn what_a_lost_snapshot_stood_for_is_learnt_again_by_value_or_by_an_older_one() {
        let mut history = History::default();
        history.compact(Slot(1_000_000_000_000));
        history.learn(Slot(1_000_000_000_001), open(9));
        history.lose(Slot(1_000_000_000_000), true);
        assert_eq!((history.base(), history.committed()), (Slot::NONE, Slot::NONE));
        assert_eq!(history.last(), Slot(1_000_000_000_001));
        (1..=2).for_each(|slot| history.learn(Slot(slot), open(slot)));
        history.vote(OLD, Slot(3), open(3));
        history.vote(OLD, Slot(2), open(7));
        assert_eq!((history.committed(), history.committed_command(Slot(2))), (Slot(2), Some(&open(2))));
        history.compact(Slot(1));
        assert_eq!((history.base(), history.committed(), history.entry(Slot(1))), (Slot(1), Slot(2), None));
        let held: Vec<_> = history.above(Slot(2)).map(|(slot, _)| slot.0).collect();
        assert_eq!(held, [3, 1_000_000_000_001]);
        history.commit_up_to(Slot(3));
        assert_eq!(history.committed(), Slot(3));
        history.compact(Slot(1_000_000_000_000));
        assert_eq!((history.committed(), history.entry(Slot(3))), (Slot(1_000_000_000_001), None));
    }

    #[test]
    fn votes_below_a_lost_snapshot_are_lost_again_up_to_a_slot() {
        let mut history = History::default();
        history.compact(Slot(3));
        history.lose(Slot(3), true);
        history.learn(Slot(1), open(1));
        history.vote(OLD, Slot(2), open(2));
        history.vote(OLD, Slot(3), open(3));
        history.lose(Slot(2), false);
        assert_eq!(history.above(Slot::NONE).map(|(slot, _)| slot.0).collect::<Vec<_>>(), [1, 3]);
    }

    #[test]
    fn a_mark_below_what_is_committed_changes_nothing() {
        let mut history = History::default();
        history.learn(Slot(1), open(1));
        history.vote(OLD, Slot(2), open(2));
        let before = history.clone();
        history.commit_up_to(Slot(1));
        history.commit_up_to(Slot::NONE);
        assert_eq!(history, before);
    }

    #[test]
    fn a_compacted_slot_is_committed_and_has_no_value_and_takes_none() {
        let mut history = History::default();
        (1..=3).for_each(|slot| history.learn(Slot(slot), open(slot)));
        history.compact(Slot(2));
        let compacted = history.clone();
        history.vote(NEW, Slot(2), open(7));
        history.learn(Slot(1), open(8));
        history.commit_up_to(Slot(1));
        history.compact(Slot(1));
        assert_eq!(history, compacted);
        assert_eq!((history.base(), history.committed(), history.last()), (Slot(2), Slot(3), Slot(3)));
        assert!((1..=3).all(|slot| history.is_committed(Slot(slot))));
        let values: Vec<_> = (1..=3).map(|slot| history.committed_command(Slot(slot)).is_some()).collect();
        assert_eq!(values, [false, false, true]);
        assert_eq!(history.above(Slot::NONE).map(|(slot, _)| slot.0).collect::<Vec<_>>(), [3]);
    }

    #[test]
    fn compaction_keeps_votes_and_chosen_values_above_it_and_closes_gaps_below() {
        let mut history = History::default();
        history.vote(OLD, Slot(3), open(3));
        history.learn(Slot(5), open(5));
        history.learn(Slot(7), open(7));
        history.compact(Slot(4));
        assert_eq!((history.base(), history.committed(), history.last()), (Slot(4), Slot(5), Slot(7)));
        history.vote(NEW, Slot(6), open(6));
        history.commit_up_to(Slot(6));
        assert_eq!(history.committed(), Slot(7));
        history.compact(Slot(9));
        assert_eq!((history.committed(), history.last()), (Slot(9), Slot(9)));
        history.vote(NEW, Slot(10), open(10));
        assert_eq!(history.last(), Slot(10));
    }

    #[test]
    fn above_skips_gaps_and_starts_after_the_given_slot() {
        let mut history = History::default();
        [1, 2, 4].into_iter().for_each(|slot| history.vote(OLD, Slot(slot), open(slot)));
        let slots: Vec<_> = history.above(Slot(1)).map(|(slot, _)| slot.0).collect();
        assert_eq!(slots, [2, 4]);
        assert_eq!(history.above(Slot(u64::MAX)).count(), 0);
    }

    #[test]
    fn a_log_is_printed_as_what_each_slot_holds_and_in_which_view_it_was_voted_for() {
        let mut history = History::default();
        history.vote(OLD, Slot(1), open(7));
        history.learn(Slot(1), open(7));
        history.vote(NEW, Slot(3), open(8));
        let printed = alloc::format!("{history:?}");
        assert_eq!(printed, "{1: Open { nonce: 7 }!@1.0, 3: Open { nonce: 8 }?@2.1}");
    }

    #[test]
    fn each_slot_above_what_is_committed_counts_once_among_the_bytes_ahead() {
        let mut history = History::default();
        (1..=3).for_each(|slot| history.vote(OLD, Slot(slot), open(slot)));
        history.vote(NEW, Slot(2), open(7));
        assert_eq!(history.ahead_bytes(), 3 * 24);
        history.commit_up_to(Slot(1));
        assert_eq!(history.ahead_bytes(), 2 * 24);
        history.compact(Slot(2));
        history.learn(Slot(2), open(7));
        assert_eq!(history.ahead_bytes(), 24);
    }

    #[test]
    fn open_bytes_count_each_vote_until_its_value_is_chosen_or_lost_also_in_a_decoded_history() {
        type Change = fn(&mut History<u8>);
        let changes: [(Change, usize); 8] = [
            (|history| (2..=7).for_each(|slot| history.vote(OLD, Slot(slot), open(slot))), 6),
            (|it| it.vote(NEW, Slot(2), open(9)), 6),
            (|it| it.learn(Slot(3), open(3)), 5),
            (|it| it.learn(Slot(8), open(8)), 5),
            (|it| it.commit_up_to(Slot(4)), 3),
            (|it| it.learn(Slot(1), open(1)), 3),
            (|it| it.lose(Slot(5), false), 2),
            (|it| it.compact(Slot(6)), 1),
        ];
        let mut history = History::default();
        for (change, votes) in changes {
            let mut decoded = History { open_bytes: Cached::default(), ..history.clone() };
            change(&mut history);
            change(&mut decoded);
            assert_eq!([history.open_bytes(), decoded.open_bytes()], [votes * 24; 2]);
            assert_eq!(history, decoded);
        }
    }
}
