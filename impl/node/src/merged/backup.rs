//! The way from a state to the groups of a new cluster, and from what is left of a cluster's groups to a state.

use leasehold_engine::server::SnapshotPolicy;
use leasehold_engine::state_machine::{NotASnapshot, StateMachine};
use spec::ServerId;

use super::entry::{Entry, Position, encode};
use super::group_machine::{GroupMachine, Shared, lock};
use super::layer::Layer;
use super::stream::Stream;

/// Each group's state in a new cluster whose machine begins with `snapshot`, taken after `applied` updates.
pub(crate) fn initial_states(groups: u16, applied: u64, snapshot: &[u8]) -> Vec<Vec<u8>> {
    // A new executor is at offset 0. It finds that trimmed, and so restores the checkpoint.
    let position = Position { applied, turns: vec![0; groups.into()], offsets: vec![1; groups.into()] };
    let state = |group| {
        let mut state = Vec::new();
        let stream = Stream::beginning_at(1, (group == 0).then(|| (position.clone(), snapshot)));
        stream.write(&mut state).expect("memory takes every write");
        state
    };
    (0..groups).map(state).collect()
}

/// Brings an empty machine up to date, and returns it with the number of its updates. `fill` gives each group what is left of it.
pub(crate) fn salvage<M: StateMachine, E: From<NotASnapshot>>(
    groups: u16,
    machine: M,
    mut fill: impl FnMut(u16, GroupMachine<M>) -> Result<(), E>,
) -> Result<(M, u64), E> {
    let layer = Layer::new(ServerId(0), groups, Some(machine), SnapshotPolicy::default(), 0);
    for group in 0..groups {
        fill(group, layer.machine(group))?;
    }
    let shared = layer.machine(0).shared;
    let Shared { streams, executor } = &mut *lock(&shared);
    let turns = streams.iter().map(|stream| stream.turns).max().unwrap_or(0);
    for (group, stream) in (0..).zip(&mut *streams) {
        stream.apply(group, &encode(&Entry::Progress { turns, executed: 0, covered: 0 }));
    }
    let mut executor = executor.take().expect("it was given a machine");
    (0..2).try_for_each(|_| executor.catch_up(streams, &mut |job| job()))?;
    while executor.execute_next(streams) {}
    if executor.next_turn().round < turns {
        return Err(NotASnapshot("no checkpoint that is left fits the groups' updates".into()).into());
    }
    let applied = executor.position().applied;
    Ok((executor.machine, applied))
}
