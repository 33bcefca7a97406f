//! Which partitions have to move for groups to have equal shares, and how many move at once.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use spec::shard::{GroupId, Move, Partition};

use super::step::Step;

/// Target time for moving one batch of partitions, whose keys are blocked meanwhile.
const MOVE_TIME: Duration = Duration::from_millis(100);
/// After so many conflicts in a row the batch is halved. A single one says little: a freeze conflicts with a move of any size.
const CONFLICTS_MAX: u32 = 3;

/// How many partitions move at once.
#[derive(Debug)]
pub(super) struct Batch {
    pub(super) partitions: usize,
    /// The shortest time that a move took since one partition last moved alone.
    least: Option<Duration>,
    /// The conflicts since the last move.
    conflicts: u32,
}

impl Default for Batch {
    fn default() -> Self {
        Self { partitions: 16, least: None, conflicts: 0 }
    }
}

impl Batch {
    pub(super) fn note_conflict(&mut self) {
        self.conflicts += 1;
        if self.conflicts.is_multiple_of(CONFLICTS_MAX) {
            self.shrink();
        }
    }

    fn shrink(&mut self) {
        self.partitions = (self.partitions / 2).max(1);
    }

    /// Sizes the next batch by the time that one took. On distant servers or slow disks a move's rounds alone exceed the target, and
    /// moving partitions singly would block them no shorter, and take a hundred times as long. For the same reason a batch
    /// whose keys fit one page is never too large.
    pub(super) fn adapt(&mut self, moved: usize, pages: usize, took: Duration) {
        self.conflicts = 0;
        self.least = if moved == 1 { Some(took) } else { self.least.map(|least| least.min(took)) };
        let target = self.least.map_or(MOVE_TIME, |least| MOVE_TIME.max(least + least / 2));
        if pages > 1 && took > target {
            self.shrink();
        } else {
            self.partitions = self.partitions.max(2 * moved);
        }
    }
}

/// The next move and its partitions; none if all partitions are already spread evenly over the groups in `over`.
pub(super) fn next_move(owners: &[GroupId], over: &BTreeSet<GroupId>) -> Option<(Move, Vec<Partition>)> {
    let mut of_group: BTreeMap<GroupId, Vec<Partition>> =
        over.iter().map(|&group| (group, Vec::new())).collect();
    for (partition, &owner) in (0..).zip(owners) {
        of_group.entry(owner).or_default().push(partition);
    }
    let (share, rest) = (owners.len() / over.len(), owners.len() % over.len());
    // The remainder stays with the largest groups.
    let mut by_size: Vec<_> = over.iter().collect();
    by_size.sort_by_key(|group| std::cmp::Reverse(of_group[group].len()));
    let shares: BTreeMap<_, _> = by_size
        .into_iter()
        .enumerate()
        .map(|(place, group)| (*group, share + usize::from(place < rest)))
        .collect();
    let share = |group: &GroupId| shares.get(group).copied().unwrap_or(0);
    let (from, partitions) = of_group.iter().find(|(group, partitions)| partitions.len() > share(group))?;
    let (to, least) = of_group.iter().find(|(group, partitions)| partitions.len() < share(group))?;
    let count = (partitions.len() - share(from)).min(share(to) - least.len());
    Some((Move { from: *from, to: *to }, partitions[..count].to_vec()))
}

/// All moves that spread the partitions evenly over the groups in `over`.
pub(super) fn moves(mut owners: Vec<GroupId>, over: &BTreeSet<GroupId>) -> Vec<Step> {
    let mut steps = Vec::new();
    while let Some((Move { from, to }, partitions)) = next_move(&owners, over) {
        partitions.iter().for_each(|&partition| owners[usize::from(partition)] = to);
        steps.push(Step::Move { from, to, partitions: partitions.len() });
    }
    steps
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Moves partitions until balanced. Returns the count per group and the number moved.
    fn settle(mut owners: Vec<GroupId>, over: &[GroupId]) -> (BTreeMap<GroupId, usize>, usize) {
        let over = over.iter().copied().collect();
        let mut moved = 0;
        while let Some((way, partitions)) = next_move(&owners, &over) {
            for partition in partitions {
                assert_eq!(owners[usize::from(partition)], way.from);
                owners[usize::from(partition)] = way.to;
                moved += 1;
            }
            assert!(moved <= owners.len(), "it comes to an end");
        }
        let mut counts = BTreeMap::new();
        owners.iter().for_each(|owner| *counts.entry(*owner).or_default() += 1);
        (counts, moved)
    }

    #[test]
    fn batches_are_as_large_as_the_time_for_their_keys_allows_however_long_the_rounds_take() {
        let sizes = |rounds_ms: usize, ms_each: usize| {
            let mut batch = Batch::default();
            let next = |_| {
                let moved = batch.partitions;
                batch.adapt(moved, 2, Duration::from_millis((rounds_ms + moved * ms_each) as u64));
                moved
            };
            (0..30).map(next).collect::<Vec<_>>()[20..].iter().copied().collect::<BTreeSet<_>>()
        };
        assert_eq!(sizes(5, 1), [64, 128].into());
        assert_eq!(sizes(5, 20), [4, 8].into());
        assert_eq!(sizes(300, 1), [128, 256].into());
        assert_eq!(sizes(900, 4), [64, 128].into());
        assert_eq!(sizes(5, 700), [1, 2].into());
    }

    #[test]
    fn uneven_rounds_and_single_conflicts_do_not_shrink_a_batch_of_few_keys() {
        let mut batch = Batch::default();
        for took_ms in [120, 900, 400, 700] {
            batch.note_conflict();
            batch.adapt(batch.partitions, 1, Duration::from_millis(took_ms));
        }
        assert_eq!(batch.partitions, 256);
        (0..2 * CONFLICTS_MAX).for_each(|_| batch.note_conflict());
        assert_eq!(batch.partitions, 64);
    }

    #[test]
    fn every_group_gets_its_share_and_nothing_moves_that_need_not() {
        let thirds = |partitions: u16| (0..partitions).map(|partition| partition % 3).collect::<Vec<_>>();
        assert_eq!(settle(thirds(99), &[0, 1, 2]), ([(0, 33), (1, 33), (2, 33)].into(), 0));
        assert_eq!(settle(thirds(99), &[0, 1]), ([(0, 50), (1, 49)].into(), 33));
        assert_eq!(settle(thirds(99), &[2]), ([(2, 99)].into(), 66));
        assert_eq!(settle(vec![0; 100], &[0, 1, 2, 3]), ([(0, 25), (1, 25), (2, 25), (3, 25)].into(), 75));
        let (counts, moved) = settle(vec![0; 101], &[0, 1, 2, 3]);
        assert!(counts.values().all(|count| (25..=26).contains(count)), "{counts:?}");
        assert_eq!(moved, 75);
    }
}
