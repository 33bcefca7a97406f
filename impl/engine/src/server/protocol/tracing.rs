//! Keeps a server's trace going: writes it out, and begins each new file with the server's state.

use leasehold_transport::Network;

use super::execute::Io;
use crate::server::groups::group::Group;
use crate::server::groups::group_table::GroupTable;
use crate::state_machine::StateMachine;
use crate::storage::Storage;
use crate::support::clock::{Clock, Steady};

/// Writes the trace, if any, when due. Starts a new file once the current one is long enough.
pub(crate) fn advance<C: Clock, D: Storage, N: Network, S: StateMachine>(
    io: &mut Io<D, N>,
    groups: &GroupTable<S>,
    clock: &Steady<C>,
    alarms: &mut Vec<String>,
) {
    let has_own_messages = io.own_messages() > 0;
    let Some(recorder) = io.recorder() else { return };
    if recorder.is_due(clock.now()) {
        recorder.clocks(clock.both());
        alarms.extend(recorder.take_alarm());
    }
    if has_own_messages || !recorder.begins_another() {
        return;
    }
    let waiting: Vec<_> = io.journal.waiting().map(|(records, held)| (records, held.clone())).collect();
    let Some(recorder) = io.recorder() else { return };
    recorder.clocks(clock.both());
    for Group { id, replica, timers, snapshots, .. } in groups.hosted() {
        recorder.state(*id, replica, timers.running().collect(), snapshots.logged());
    }
    for (records, (group, to, message)) in waiting {
        recorder.held(group, to, &message, records as u64);
    }
    recorder.end_head();
}
