//! The way from a state to the groups of a new cluster, and from what is left of a cluster's groups to a state.

use std::sync::{Arc, Mutex};

use leasehold_engine::state_machine::{NotASnapshot, StateMachine};
use spec::internal::apply::{Applier, MachineInfo, StoredTrust, Trust};
use spec::internal::audit::Audit;
use spec::{ServerId, Slot};

use super::entry::{Entry, Position, encode};
use super::executor::Executor;
use super::group_machine::{GroupMachine, Shared, lock};
use super::roles::Inbox;
use super::stream::{SharedSnapshot, Stream};

/// Each group's state in a new cluster whose machine begins with `snapshot`, taken after `applied` updates.
#[must_use]
pub fn initial_states(groups: u16, applied: u64, snapshot: &[u8]) -> Vec<Vec<u8>> {
    // A new executor is at offset 0. It finds that trimmed, and so restores the shared snapshot.
    let position = Position { applied, turns: vec![0; groups.into()], offsets: vec![1; groups.into()] };
    let shared_snapshot = [&SharedSnapshot::head(&Audit::settled_at(Slot(applied), 0)), snapshot].concat();
    let state = |group| {
        let mut state = Vec::new();
        let stream = Stream::beginning_at(1, (group == 0).then(|| (position.clone(), &*shared_snapshot)));
        stream.write(&mut state).expect("memory takes every write");
        state
    };
    (0..groups).map(state).collect()
}

/// Brings a machine up to date, and returns it with the number of its updates. `fill` gives each group what is left of it.
pub(crate) fn salvage<M: StateMachine, E: From<NotASnapshot>>(
    groups: u16,
    mut machine: M,
    mut fill: impl FnMut(u16, GroupMachine<M>) -> Result<(), E>,
) -> Result<(M, u64), E> {
    let streams = vec![Stream::default(); groups.into()];
    let shared = Arc::new(Mutex::new(Shared { streams, inbox: Inbox::default(), executor: None }));
    for group in 0..groups {
        fill(group, GroupMachine::new(group, Arc::clone(&shared)))?;
    }
    let streams = &mut lock(&shared).streams;
    // No more batches will come, so every group gives up its turns.
    let turns = streams.iter().map(|stream| stream.turns).max().unwrap_or(0);
    for (group, stream) in (0..).zip(&mut *streams) {
        let entry = Entry::Progress { turns, executed: 0, covered: 0 };
        stream.apply(group, entry.clone(), &encode(&entry));
    }
    let mut executor = Executor::new(groups, ServerId(0), machine.version());
    // Whoever salvages has chosen the machine, so no verdict stops it.
    executor.applier = Applier::start(
        StoredTrust { trust: Trust::default().kept(Slot::NONE), ..StoredTrust::default() },
        MachineInfo::default(),
        || false,
    );

    while let Some((call, now)) = executor.next_call(streams) {
        executor.finish(call.make(&mut machine, now));
        executor.follow_up(&mut |job| job())?;
        executor.drop_results();
    }
    executor.follow_up(&mut |job| job())?;
    if executor.next_turn().round < turns {
        return Err(NotASnapshot("no shared snapshot that is left fits the groups' updates".into()).into());
    }
    Ok((machine, executor.applied()))
}
