//! One order over the logs of several groups, for servers that execute all of them. Nothing else orders entries of different groups.
//!
//! Both rules depend only on what the groups have chosen. So all executors apply the same entries in the same order, whenever those
//! arrive. If only executors answer clients, no command is ordered before one that was answered before it was sent.
//!
//! - [`Turns`] (*Scaling Leader-Based Agreement Protocols*, 4.2): the groups take turns. An idle group holds up all others until it
//!   gives up its turns. It does so by an entry in its own log, so that no turn is given up that may have been taken.
//! - [`Cuts`] (as in Scalog): now and then one group records in its log how long all logs are. The entries since the last cut come
//!   next, group by group. A group that has no leader adds nothing, and the others go on.
//!
//! `benches figures 004` shows what each rule costs.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;

use crate::extensions::shard::GroupId;

/// Says whose entry is next.
pub trait Merge {
    /// The group whose next entry is next; none if that is not known yet.
    fn next(&self) -> Option<GroupId>;
    /// Advances past the entry of the group that `next` names.
    fn take(&mut self);
}

/// Groups that take turns: entry i of group j of N is number i·N + j.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Turns {
    /// How many turns each group has taken or given up.
    over: Vec<u64>,
}

impl Turns {
    /// The order of this many groups, before any entry.
    pub fn new(groups: GroupId) -> Self {
        Self { over: (0..groups).map(|_| 0).collect() }
    }

    /// Resumes from the counts that [`Self::over`] returned.
    pub fn after(over: Vec<u64>) -> Self {
        Self { over }
    }

    /// How many turns each group has taken or given up.
    pub fn over(&self) -> &[u64] {
        &self.over
    }

    /// Call this in place of [`Merge::take`] if the next entry says that its group gives up all its turns below `turn`.
    pub fn give_up(&mut self, turn: u64) {
        if let Some(over) = self.next().and_then(|group| self.over.get_mut(usize::from(group))) {
            *over = turn.max(*over);
        }
    }
}

impl Merge for Turns {
    fn next(&self) -> Option<GroupId> {
        (0..).zip(&self.over).min_by_key(|&(group, over)| (over, group)).map(|(group, _)| group)
    }

    fn take(&mut self) {
        if let Some(over) = self.next().and_then(|group| self.over.get_mut(usize::from(group))) {
            *over += 1;
        }
    }
}

/// Logs that are merged cut by cut. A cut gives the length of each log.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub struct Cuts {
    /// How much of each log was taken.
    taken: BTreeMap<GroupId, u64>,
    /// The cuts whose entries are not all taken yet.
    cuts: VecDeque<BTreeMap<GroupId, u64>>,
}

impl Cuts {
    /// Resumes after `taken` entries of each log.
    pub fn after(taken: BTreeMap<GroupId, u64>) -> Self {
        Self { taken, cuts: VecDeque::new() }
    }

    /// Adds the next cut. It may name new groups. A length below that of an earlier cut adds nothing.
    pub fn cut(&mut self, lengths: BTreeMap<GroupId, u64>) {
        self.cuts.push_back(lengths);
        self.drop_done();
    }

    fn drop_done(&mut self) {
        while self.next().is_none() && self.cuts.pop_front().is_some() {}
    }
}

impl Merge for Cuts {
    fn next(&self) -> Option<GroupId> {
        let mut logs = self.cuts.front()?.iter();
        logs.find(|&(group, length)| self.taken.get(group).unwrap_or(&0) < length).map(|(group, _)| *group)
    }

    fn take(&mut self) {
        if let Some(group) = self.next() {
            *self.taken.entry(group).or_default() += 1;
            self.drop_done();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn taken(merge: &mut impl Merge, most: usize) -> Vec<GroupId> {
        let next = |_| merge.next().inspect(|_| merge.take());
        (0..most).map_while(next).collect()
    }

    #[test]
    fn groups_take_turns_until_one_gives_its_own_up() {
        let mut turns = Turns::new(3);
        assert_eq!(taken(&mut turns, 5), [0, 1, 2, 0, 1]);
        turns.give_up(4); // Group 2, whose turns 1 to 3 go.
        assert_eq!(taken(&mut turns, 6), [0, 1, 0, 1, 0, 1]);
        turns.give_up(1);
        assert_eq!(turns.over(), [5, 5, 4], "those were over");
        assert_eq!(Turns::after(turns.over().into()), turns);
    }

    #[test]
    fn a_cut_adds_what_came_since_the_one_before_and_nothing_where_it_is_behind() {
        let mut cuts = Cuts::after([(0, 7), (1, 3)].into());
        assert_eq!(cuts.next(), None);
        cuts.cut([(0, 8), (1, 5)].into());
        cuts.cut([(0, 9), (1, 4)].into());
        cuts.cut([(0, 7), (1, 6), (2, 1)].into());
        assert_eq!(taken(&mut cuts, 9), [0, 1, 1, 0, 1, 2]);
        assert_eq!(cuts, Cuts::after([(0, 9), (1, 6), (2, 1)].into()));
    }
}
