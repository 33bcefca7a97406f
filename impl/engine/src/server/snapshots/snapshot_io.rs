//! Moves snapshots between the groups, the disk and the peers. Whatever takes time in proportion to the state is handed to the
//! storage's threads here. `snapshots/schedule.rs` decides when one is due.

use leasehold_transport::Network;
use spec::{LocalTime, Slot};

use super::disk_budget;
use crate::server::groups::group::Group;
use crate::server::groups::group_table::GroupTable;
use crate::server::protocol::execute::Io;
use crate::server::snapshots::fetch::Received;
use crate::server::snapshots::receive::Failure;
use crate::server::snapshots::schedule::Origin;
use crate::state_machine::{NotASnapshot, StateMachine};
use crate::storage::snapshot::{State, Verified};
use crate::storage::task::discard;
use crate::storage::{Storage, WrittenSnapshot};
use crate::wire::peer_message::PeerMessage;

/// Values that a snapshot covers are kept for peers while the log in memory is below twice all states and this many intervals.
const KEPT_INTERVALS_MAX: u64 = 3;

/// Asks for a snapshot of each group that is due for one. All effects must have been executed.
pub(crate) fn freeze_due<D: Storage, N: Network, S: StateMachine>(
    groups: &mut GroupTable<S>,
    io: &mut Io<D, N>,
) {
    let shared_log = groups.note_logged(io.journal.storage().logged_bytes());
    let (policy, all, hosted) =
        (groups.snapshot_policy(), groups.total_progress(), groups.hosted().len() as u64);
    let states: u64 = groups.hosted().map(|group| group.snapshots.state_bytes()).sum();
    let in_memory: u64 = groups.hosted_mut().map(Group::log_in_memory).sum();
    let is_memory_short =
        in_memory > policy.bytes.saturating_mul(KEPT_INTERVALS_MAX).saturating_add(2 * states);
    let share = policy.shared_by(hosted);
    for group in groups.hosted_mut() {
        if is_memory_short {
            // A quiet group never fills the interval after which it would do this itself.
            group.snapshots.release_all();
            if group.keeps_values_for_peers() {
                group.sending.close(io.journal.storage());
            }
        }
        group.snapshots.limit_shared_log(shared_log, states, policy);
        if group.freeze_if_due(share) {
            group.snapshots.note_shared_log(shared_log);
            group.snapshots.note_checkpoint(all);
        } else if hosted > 1 {
            group.unblock_trimming(policy, (all, hosted), &mut io.journal);
        }
    }
    for (id, group) in groups.all_remote_mut() {
        group.log_again(all).iter().for_each(|record| io.journal.append(id, record));
    }
}

/// Starts to write the snapshots that the machines have given, and the audit has confirmed.
pub(crate) fn write_frozen<D: Storage, N: Network, S: StateMachine>(
    groups: &mut GroupTable<S>,
    io: &mut Io<D, N>,
    alarms: &mut Vec<String>,
    now: LocalTime,
) {
    let all = groups.total_progress();
    for group in groups.hosted_mut() {
        // A start must find that the database has passed the verdicts up to its snapshot. The next step says if the disk has failed.
        if !group.host.has_frozen()
            || !io.store_trust(Some(group.id), group.host.seen().applier.trust()).unwrap_or(false)
        {
            continue;
        }
        let Some(taken) = group.host.take_frozen() else { continue };
        let is_of_use = group.snapshots.end_freezing(taken.as_ref().map(|(head, _)| head.slot()));
        let Some((head, state)) = taken else { continue };
        if !is_of_use {
            discard(io.journal.storage(), state);
            continue;
        }
        let (snapshot, state) = (head.protocol.clone(), group.snapshots.measure(state));
        match io.journal.storage().begin_frozen_snapshot(group.id, head, state) {
            Ok(()) => group.on_snapshot_begun(snapshot, all, &mut io.journal),
            Err(error) => {
                alarms.push(group.snapshots.fail(Origin::Own, snapshot.slot, &error.to_string(), now));
            }
        }
    }
}

/// Notes the end of a snapshot's write.
///
/// # Errors
/// An alarm, if it could not be written.
pub(crate) fn on_written<D: Storage, N: Network, S: StateMachine>(
    groups: &mut GroupTable<S>,
    io: &mut Io<D, N>,
    WrittenSnapshot { group, content, result }: WrittenSnapshot,
    now: LocalTime,
) -> Result<(), String> {
    let all = groups.total_progress();
    let Some(group) = groups.get_mut(group) else { return Ok(()) };
    group.on_snapshot_written(content, result, now, all, &mut io.journal)
}

/// Requests the missing parts of snapshots being fetched, when due.
pub(crate) fn request_pieces<D: Storage, N: Network, S: StateMachine>(
    groups: &mut GroupTable<S>,
    io: &mut Io<D, N>,
    now: LocalTime,
) {
    for group in groups.hosted_mut() {
        let wanted = group.wanted_snapshot();
        // A source whose copy is in doubt cannot replace a damaged snapshot, and the verdict may need this server.
        let doubted =
            group.fetching.source().filter(|&(source, _)| group.doubted_peers(now).contains(source));
        let Group { id, replica, fetching, receiving, snapshots, .. } = group;
        let has = if wanted.is_some() { Slot::NONE } else { replica.history().committed() };
        if let Some(least) = wanted.or(doubted.map(|(_, least)| least)) {
            // A source that stays silent gives way to the one that is drawn then.
            let others = replica.epoch().membership.members().filter(|&it| it != replica.config().me);
            let others = others.filter(|&other| doubted.is_none_or(|(source, _)| other != source));
            if let Some(from) = others.max_by_key(|_| io.rng().next_u64()) {
                fetching.want(from, least, now, snapshots.may_fetch(now));
            }
        }
        fetching.note_path(|from| io.endpoint.round_trip(from).unwrap_or_default());
        if let Some((to, ask)) = fetching.ask_if_due(has, now) {
            io.endpoint.send(to, *id, &PeerMessage::SnapshotRequest(ask));
        } else if !fetching.is_active() {
            receiving.cancel(io.journal.storage());
        }
    }
}

/// Takes each fetch as far as the work in the background allows.
///
/// # Errors
/// If the state machine rejects an intact snapshot.
pub(crate) fn advance_transfers<D: Storage, N: Network, S: StateMachine>(
    groups: &mut GroupTable<S>,
    io: &mut Io<D, N>,
    alarms: &mut Vec<String>,
    now: LocalTime,
) -> Result<(), NotASnapshot> {
    alarms.extend(disk_budget::admit_fetches(groups, io.journal.storage(), now));
    for group in groups.hosted_mut() {
        group.sending.forget_unused(io.journal.storage(), now);
        // What has arrived so far may be what fills the disk.
        let has_no_room = io.journal.full_until().is_some() && group.fetching.is_active();
        let storage = io.journal.storage();
        let received = if has_no_room {
            Err(Failure::Disk("the disk is full".into()))
        } else {
            receive(group, storage, now)
        };
        match received {
            Ok(()) => {}
            Err(Failure::Rejected(error)) => return Err(error),
            Err(Failure::Corrupt(from)) => {
                let reason = format!("it arrived corrupt from server {from}, and will be fetched again");
                alarms.push(group.fail_fetch(&reason, storage, now));
            }
            Err(Failure::Disk(reason)) => alarms.push(group.fail_fetch(&reason, storage, now)),
        }
    }
    Ok(())
}

/// Stores what has arrived of a fetched snapshot, loads it once it is whole, and then starts to write it.
fn receive<S: StateMachine>(
    group: &mut Group<S>,
    storage: &mut impl Storage,
    now: LocalTime,
) -> Result<(), Failure> {
    while group.receiving.is_ready()?
        && let Some(received) = group.fetching.take_received(now)
    {
        match received {
            Received::Bytes { offset, bytes } => group.receiving.write(storage, offset, bytes)?,
            Received::End { from, snapshot_id } => {
                group.snapshots.set_loading(true);
                group.receiving.end(from, snapshot_id);
            }
        }
    }
    if let Some(machine) = group.host.machine() {
        group.receiving.load(storage, || machine.loader());
    }
    if let Some(accepted) = group.on_trial.take_if(|_| !group.host.is_restoring()) {
        return write_fetched(group, storage, accepted, None);
    }
    let Some(loaded) = group.receiving.take_loaded() else { return Ok(()) };
    let (verified, state) = loaded.inspect_err(|_| group.snapshots.set_loading(false))?;
    let (slot, number) = (verified.head.slot(), verified.head.number());
    if !group.host.seen().applier.admits(number) {
        group.refused = Some((slot, number));
        group.snapshots.set_loading(false);
        discard(storage, (verified, state));
        return Ok(());
    }
    if let State::Loaded(_) = state {
        return write_fetched(group, storage, verified, Some(state));
    }
    // No loader has read these bytes. If they were stored and then rejected, this program could not start again.
    group.host.offer_state(verified.head.clone(), state);
    group.on_trial = Some(verified);
    Ok(())
}

/// Starts to write a fetched snapshot. `state` is none if the machine has it already.
fn write_fetched<S: StateMachine>(
    group: &mut Group<S>,
    storage: &mut impl Storage,
    verified: Verified,
    state: Option<State>,
) -> Result<(), Failure> {
    group.snapshots.set_loading(false);
    if verified.head.slot() <= group.snapshots.logged() {
        discard(storage, (verified, state));
        return Ok(());
    }
    let (head, copy) = (verified.head.clone(), group.snapshots.measure(verified.state()));
    // Dropped before the copy starts, so that the scratch file is closed by the thread that copies it.
    drop(verified);
    if let Err(error) = storage.begin_frozen_snapshot(group.id, head, copy) {
        discard(storage, state);
        return Err(error.into());
    }
    group.snapshots.begin(Origin::Fetched);
    group.fetched = state;
    Ok(())
}
