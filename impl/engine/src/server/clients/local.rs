//! Local requests: those of the program that embeds the server, and of its front ends.

use leasehold_transport::Network;

use crate::clock::Clock;
use crate::host::chain::marked_version;
use crate::host::local_reads::Leader;
use crate::host::{Applied, Done, NodeError, ReplyTo};
use crate::payload::Payload;
use crate::peer_message::PeerMessage;
use crate::server::core::Core;
use crate::state_machine::StateMachine;
use crate::storage::Storage;

/// Queues an update at the group's replica, or at its forwarder.
pub(crate) fn propose(
    core: &mut Core<impl Clock, impl Storage, impl Network, impl StateMachine>,
    group: u16,
    value: Payload,
    done: Done<Applied>,
) {
    let serves = core.groups.serves(group);
    if marked_version(&value.0).is_some() {
        let _ = done.send(Err(NodeError::Stopped)); // No machine would be given it.
    } else if let Some(group) = core.groups.get_mut(group).filter(|_| serves) {
        group.host.proposals().push(value, done);
    } else if let Some(forwarder) = core.groups.forwarder(group, &mut core.io) {
        forwarder.propose(value, done);
    } else if core.groups.removed(group).is_some() {
        let _ = done.send(Err(NodeError::Removed)); // The caller may have stopped waiting, here and below.
    }
}

/// Queues a query in the same way.
pub(crate) fn query(
    core: &mut Core<impl Clock, impl Storage, impl Network, impl StateMachine>,
    group: u16,
    query: Payload,
    done: Done<Vec<u8>>,
) {
    core.note_arrival();
    let serves = core.groups.serves(group);
    if let Some(group) = core.groups.get_mut(group).filter(|_| serves) {
        group.host.local_reads().push(query, done);
    } else if let Some(forwarder) = core.groups.forwarder(group, &mut core.io) {
        forwarder.query(query, done);
    } else if core.groups.removed(group).is_some() {
        let _ = done.send(Err(NodeError::Removed));
    }
}

/// Gives the handlers the updates that [`propose`] has queued, and those that are due for a retry.
pub(crate) fn submit_updates(core: &mut Core<impl Clock, impl Storage, impl Network, impl StateMachine>) {
    if core.is_disk_full() {
        return;
    }
    let now = core.clock.now();
    for id in core.groups.hosted_ids() {
        while let Some(command) = core.groups.get_mut(id).and_then(|group| group.host.take_command(now)) {
            core.batch_command(id, command);
        }
    }
}

/// Dispatches the reads that [`query`] has queued: to the handlers if this server leads, else to the presumed leader, whose
/// handlers decide whether it may answer.
pub(crate) fn submit_reads(core: &mut Core<impl Clock, impl Storage, impl Network, impl StateMachine>) {
    let now = core.clock.now();
    for id in core.groups.hosted_ids() {
        let leads = core.leads(id);
        let hint = core.groups.get(id).and_then(|group| group.replica.leader_hint());
        let leader = match hint {
            _ if leads => Leader::Here,
            Some(_) => Leader::There,
            None => Leader::Unknown,
        };
        while let Some((number, query)) =
            core.groups.get_mut(id).and_then(|group| group.host.local_reads().take(leader, now))
        {
            match hint.filter(|_| !leads) {
                Some(to) => core.io.endpoint.send(to, id, &PeerMessage::Read { number, query }),
                None => core.batch_read(id, ReplyTo::Local(number), query),
            }
        }
    }
}
