//! Moves snapshots between the groups, the disk and the peers. `snapshots.rs` decides when one is due, and `snapshot_fetch.rs` how it
//! travels.

use leasehold_transport::Network;
use spec::{LocalTime, ServerId, Snapshot};

use super::execute::Io;
use super::group::Group;
use super::group_table::GroupTable;
use super::snapshots::Origin;
use crate::state_machine::StateMachine;
use crate::storage::{Storage, WrittenSnapshot};
use crate::wire::{PeerMessage, SnapshotAsk, SnapshotPiece};

/// Starts a snapshot of each group that is due for one. All effects must have been executed.
pub(super) fn begin_due<D: Storage, N: Network, S: StateMachine>(
    groups: &mut GroupTable<S>,
    io: &mut Io<D, N>,
    now: LocalTime,
) {
    let (policy, all, hosted) =
        (groups.snapshot_policy(), groups.total_progress(), groups.hosted().len() as u64);
    for group in groups.hosted_mut() {
        if let Some(content) = group.snapshot_if_due(policy, now) {
            io.journal.storage().begin_snapshot(group.id, content);
        } else if hosted > 1 {
            group.unblock_trimming(policy, (all, hosted), &mut io.journal);
        }
    }
    for (id, group) in groups.all_remote_mut() {
        group.log_again(all).iter().for_each(|record| io.journal.append(id, record));
    }
}

/// Logs a snapshot whose write has ended. Returns a snapshot for the group's handlers to install, if there is one.
///
/// # Errors
/// An alarm, if it could not be written.
pub(super) fn on_written<D: Storage, N: Network, S: StateMachine>(
    groups: &mut GroupTable<S>,
    io: &mut Io<D, N>,
    WrittenSnapshot { group, content, result }: WrittenSnapshot,
    now: LocalTime,
) -> Result<Option<Snapshot>, String> {
    let all = groups.total_progress();
    let Some(group) = groups.get_mut(group) else { return Ok(None) };
    group.log_snapshot(content, result, (now, all), &mut io.journal)
}

/// Requests the missing parts of snapshots being fetched, when due.
pub(super) fn request_pieces<D: Storage, N: Network, S: StateMachine>(
    groups: &mut GroupTable<S>,
    io: &mut Io<D, N>,
    now: LocalTime,
) {
    for Group { id, replica, sending, fetching, .. } in groups.hosted_mut() {
        sending.forget_unused(now);
        if let Some((to, ask)) = fetching.ask_if_due(replica.history().committed(), now) {
            io.endpoint.send(to, *id, &PeerMessage::SnapshotAsk(ask));
        }
    }
}

/// Handles a peer's request for part of a snapshot.
pub(super) fn on_request<D: Storage, N: Network, S: StateMachine>(
    group: &mut Group<S>,
    io: &mut Io<D, N>,
    (from, ask): (ServerId, SnapshotAsk),
    datagram_bytes: usize,
    now: LocalTime,
) {
    match group.sending.pieces(group.id, ask, io.journal.storage(), datagram_bytes, now) {
        Some(pieces) => {
            for piece in pieces {
                io.endpoint.send(from, group.id, &PeerMessage::SnapshotPiece(piece));
            }
        }
        None => group.snapshots.ask(ask.least, group.replica.applied()),
    }
}

/// Handles a snapshot piece. A complete snapshot is written to disk before the handlers are told of it.
///
/// # Errors
/// An alarm, if the snapshot was altered on its way.
pub(super) fn on_piece<D: Storage, N: Network, S: StateMachine>(
    group: &mut Group<S>,
    io: &mut Io<D, N>,
    (from, piece): (ServerId, SnapshotPiece),
    now: LocalTime,
) -> Result<(), String> {
    let whole = group.fetching.take(from, piece, now).map_err(|altered| altered.to_string())?;
    if let Some(content) = whole.filter(|content| content.slot() > group.snapshots.logged()) {
        group.snapshots.begin(Origin::Fetched);
        io.journal.storage().begin_snapshot(group.id, content);
    }
    Ok(())
}
