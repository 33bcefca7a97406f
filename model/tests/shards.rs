//! The shards of the search on several processes, without the processes: against the plain search, and under a harsh schedule.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Mutex;

use model::scope::{Reductions, Scope};
use model::search::reduced::shard::{Counts, Decoder, Shard, Shared, Summary};
use model::state::{GhostRef, NodeRef};
use model::system::System;
use model::variants::Variant;

use crate::reduced::{plain, small_scopes};

/// What the properties read of a state, by hashes, which are the same in every system.
type Inputs = BTreeSet<(u64, Vec<u64>)>;

/// Searches a scope with each of these numbers of shards in turn. All but the last are saved after `steps` steps, wherever they are.
fn search(scope: &Scope, numbers: &[usize], steps: usize) -> (Counts, Inputs) {
    let inputs = Mutex::new(Inputs::new());
    let visit = |ghost: GhostRef, servers: &[&[NodeRef]]| {
        let combinations = servers.iter().fold(vec![Vec::new()], |before: Vec<Vec<u64>>, states| {
            let facts: BTreeSet<_> = states.iter().map(|node| node.facts.0.hash).collect();
            before.iter().flat_map(|some| facts.iter().map(|&facts| [&some[..], &[facts]].concat())).collect()
        });
        inputs.lock().unwrap().extend(combinations.into_iter().map(|facts| (ghost.0.hash, facts)));
    };
    let (mut summary, mut saved) = (Summary::default(), Vec::new());
    for (run, &count) in numbers.iter().enumerate() {
        // As in a process of its own, each has its own indices for everything.
        let systems: Vec<_> = (0..count)
            .map(|_| (System::new(scope, Variant::Correct, Reductions::ON), Shared::default()))
            .collect();
        let shard =
            |me: usize| Shard::new(&systems[me].0, &systems[me].1, (me, count), &summary).visiting(&visit);
        let mut shards: Vec<_> = (0..count).map(shard).collect();
        summary.shards += count;
        if run == 0 {
            shards[0].add_initial();
        }
        for (file, batches) in std::mem::take(&mut saved).into_iter().enumerate() {
            let mut decoder = Decoder::default();
            for batch in batches {
                shards[file % count].restore(&mut decoder, batch).unwrap();
            }
        }
        let mut left = if run + 1 < numbers.len() { steps } else { usize::MAX };
        while left > 0 && step(&mut shards, &mut summary) {
            left -= 1;
        }
        for shard in &shards {
            let mut batches = Vec::new();
            let Ok(()) = shard.save::<Infallible>(&mut |batch| {
                batches.push(batch);
                Ok(())
            });
            saved.push(batches);
            summary.counts = summary.counts.and(shard.counts());
        }
    }
    (summary.counts, inputs.into_inner().unwrap())
}

/// One step of all shards, as small as it can be. False once the search is exhausted.
fn step(shards: &mut [Shard<'_>], summary: &mut Summary) -> bool {
    let giver = shards.iter().position(|shard| shard.spare() > 0);
    if shards.iter().any(Shard::is_sending) {
        let count = shards.len();
        for (from, to) in (0..count).flat_map(|from| (0..count).map(move |to| (from, to))) {
            if let Some(batch) = shards[from].next_batch(to, 20) {
                shards[to].receive(from, batch).unwrap();
            }
        }
    } else if let Some((giver, taker)) = giver.zip(shards.iter().position(|shard| !shard.is_busy())) {
        shards[giver].give(taker);
    } else if shards.iter().any(Shard::is_busy) {
        shards.iter_mut().for_each(|shard| shard.work(&mut |_| false));
    } else if let Some(rank) = shards.iter().filter_map(Shard::lowest_rank).min() {
        summary.rank = rank;
        shards.iter_mut().for_each(|shard| shard.begin(rank));
    } else {
        return false;
    }
    true
}

#[needs::long]
#[test]
fn shards_give_the_properties_the_inputs_of_the_plain_search_however_many_they_are_and_wherever_they_are_saved()
 {
    for (at, scope) in small_scopes().iter().enumerate() {
        let system = System::new(scope, Variant::Correct, Reductions::ON);
        let states = plain(&system, |_, _, _| {});
        let input = |(ghost, nodes): &(GhostRef, Vec<NodeRef>)| {
            (ghost.0.hash, nodes.iter().map(|node| node.facts.0.hash).collect())
        };
        let (expected, bounds): (Inputs, _) = (states.iter().map(input).collect(), scope.bounds());
        let (alone, inputs) = search(scope, &[1], 0);
        assert!(inputs == expected, "{bounds}");
        let (together, inputs) = search(scope, &[3, 2, 1, 4, 2, 3], 7 + at);
        assert!(inputs == expected, "{bounds}");
        assert_eq!(together, alone, "{bounds}");
    }
}
