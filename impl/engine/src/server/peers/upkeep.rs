//! Upkeep of the peers: their addresses and keys as members change, heartbeats, and the checks that all are of one cluster and have
//! one state.

use std::net::SocketAddr;

use spec::internal::switch::Stage;
use spec::internal::timeouts;
use spec::{Command, Input, LocalTime, ServerId, ServerSet, Slot};
use tokio::sync::oneshot::{self, error::TryRecvError};

use crate::host::reason::{OtherCluster, Reason};
use crate::host::trust::check_applier;
use crate::host::{Applied, NodeError};
use crate::server::clients::local;
use crate::server::core::Core;
use crate::server::environment::Environment;
use crate::server::error::Stopped;
use crate::server::groups::group::Group;
use crate::server::groups::membership;
use crate::server::report;
use crate::state_machine::StateMachine;
use crate::storage::{Storage, StorageError};
use crate::support::clock::Clock;
use crate::telemetry::verdict;
use crate::wire::heartbeat::Heartbeat;
use crate::wire::members::Contact;
use crate::wire::names::Address;
use crate::wire::peer_message::{News, PeerMessage};
use crate::wire::status::ServerRole;

/// Follows changes of the members.
#[derive(Debug, Default)]
pub(crate) struct Upkeep {
    /// The servers whose address and keys a group has supplied.
    contacted: ServerSet,
    /// Newly joined servers whose host names need resolving.
    unresolved: Vec<(ServerId, Address)>,
    /// The result of the update that records a group's members, while it is in flight.
    recording: Option<oneshot::Receiver<Result<Applied, NodeError>>>,
    /// Whether to look for members to record, once the machines are here.
    pub(crate) is_recording_due: bool,
}

impl Upkeep {
    /// Applies membership changes. A new member's address and keys come from the change, unless this server's configuration file
    /// lists that member.
    pub(crate) fn follow_members(&mut self, core: &mut Core<impl Environment, impl StateMachine>) {
        let news = core.groups.follow_members(&mut core.io);
        if news.is_empty() {
            return;
        }
        let in_file = core.setup.addresses.len();
        for id in news {
            let joined = membership::new_contacts(core.groups.directory(), id, self.contacted);
            for (server, Contact { address, keys }) in joined {
                if usize::from(server.0) < in_file {
                    continue;
                }
                self.contacted.insert(server);
                core.io.endpoint.set_keys(server, keys);
                match address.ip() {
                    Some(address) => set_address(core, server, address),
                    None => self.unresolved.push((server, address)),
                }
            }
        }
        core.peers.set_members(core.groups.directory().servers());
    }

    /// Has the directory's state machine record a change of another group's members, if this server leads it. One at a time.
    pub(crate) fn record_members(&mut self, core: &mut Core<impl Environment, impl StateMachine>) {
        if !self.is_recording_due || !core.groups.has_all_machines() {
            return;
        }
        self.is_recording_due = false;
        if self.recording.as_mut().is_some_and(|result| result.try_recv() == Err(TryRecvError::Empty)) {
            return;
        }
        self.recording = core.groups.unrecorded().map(|(group, update)| {
            let (done, result) = oneshot::channel();
            local::propose(core, group, update.into(), done);
            result
        });
    }

    /// Takes the newly joined servers that have host names.
    pub(crate) fn take_named(&mut self) -> Vec<(ServerId, Address)> {
        std::mem::take(&mut self.unresolved)
    }
}

/// Sets a peer's address.
pub(crate) fn set_address(
    core: &mut Core<impl Environment, impl StateMachine>,
    server: ServerId,
    address: SocketAddr,
) {
    core.io.endpoint.set_address(server, address);
    core.peers.admit(server);
    if let Some(address) = core.io.endpoint.address(server) {
        core.groups.set_address(server, address);
    }
}

pub(crate) fn on_heartbeat(
    core: &mut Core<impl Environment, impl StateMachine>,
    from: ServerId,
    heartbeat: Heartbeat,
) {
    let now = core.clock.now();
    let bound_ppm = core.groups.hosted().map(|group| group.replica.config().drift_ppm).min();
    if let Some(found) = core.peers.on_heartbeat(from, heartbeat, bound_ppm, now) {
        core.telemetry.note(found, now);
        core.input_suspect_clocks();
    }
    if let Some((status, at)) = core.peers.mutual_status(from) {
        core.survey.on_heartbeat(status, at);
    }
    let outrun_by = core.peers.outrunning(now);
    for id in core.groups.hosted_ids() {
        if core.groups.get(id).is_some_and(|it| timeouts::resigns_for_clock(&it.replica, outrun_by)) {
            core.input(id, Input::Resign);
        }
    }
}

/// Sends this server's status to its peers and asks for theirs, when due. Returns whether it did.
pub(crate) fn send_heartbeat(core: &mut Core<impl Environment, impl StateMachine>) -> bool {
    let Some(id) = core.groups.first().map(|group| group.id) else { return false };
    let now = core.clock.now();
    let Some(changes) = core.peers.begin_heartbeat(now) else { return false };
    let Some(status) = core.reporter().status(id) else { return false };
    // Peers have no reason to contact a removed server.
    if core.groups.directory().servers().contains(core.setup.server) || status.role != ServerRole::Removed {
        changes.into_iter().for_each(|change| core.telemetry.note(change, now));
    }
    let stalled = core.reporter().stalled();
    if stalled.is_none() {
        core.peers.send_heartbeat(id, &status, now, &mut core.io.endpoint);
    }
    share_slow_sync(core, now);
    share_paths(core, now);
    core.survey.poll(&core.groups, &mut core.io.endpoint, now);
    core.telemetry.note_verdict(verdict(&status, &core.reporter().groups(), stalled), now);
    core.telemetry.note_work(status.counters.applied, report::update_latency(&core.groups), now);
    true
}

/// Tells the peers how long syncs take here, unless that is nothing beside their timeouts.
fn share_slow_sync(core: &mut Core<impl Environment, impl StateMachine>, now: LocalTime) {
    let times = core.io.journal.sync_times(now);
    let Some(group) =
        core.groups.first().filter(|it| times.sync.times(8) > it.replica.config().election_timeout)
    else {
        return;
    };
    for to in core.groups.directory().servers().iter().filter(|&it| it != core.setup.server) {
        core.io.endpoint.send(to, group.id, &PeerMessage::News(News::SlowSync(times)));
    }
}

/// Tells the peers what this server knows of its paths, and raises the alarms about them.
fn share_paths(core: &mut Core<impl Environment, impl StateMachine>, now: LocalTime) {
    let own = core.reporter().paths();
    core.mesh.on_heartbeat(core.setup.server, &own, now);
    core.survey.round_trip = core.mesh.all().longest_round_trip();
    let peers: ServerSet = own.incoming.iter().map(|path| path.from).collect();
    let message = PeerMessage::Paths(own);
    peers.iter().for_each(|to| core.io.endpoint.tell(to, &message));
    let voters = core
        .groups
        .hosted()
        .map(|it| it.replica.epoch().membership.voters)
        .filter(|it| it.contains(core.setup.server));
    let voters = voters.fold(ServerSet::EMPTY, ServerSet::union);
    let disk = core.io.journal.sync_times(now);
    core.alarms
        .extend(core.groups.first().and_then(|it| core.mesh.check_timers(it.replica.config(), voters, disk)));
    core.alarms.extend(core.io.endpoint.take_alarm());
}

/// Records this step's changes in the telemetry.
pub(crate) fn observe(core: &mut Core<impl Environment, impl StateMachine>) {
    let Some(group) = core.groups.first() else { return };
    let (now, recovery) = (core.clock.now(), report::recovery(&core.groups));
    core.telemetry.note_recovery(recovery, now);
    core.telemetry.note_replica(&group.replica, now);
    if core.groups.has_all_machines() {
        core.survey.review_need(core.setup.server, &core.groups);
    }
    core.telemetry.note_need(core.survey.is_unneeded(), now);
    if core.peers.has_heartbeats() {
        core.telemetry.note_lag(core.peers.furthest_committed(), group.replica.number(), now);
    }
    if core.telemetry.looks_for_overflow(now) {
        core.io.endpoint.look_for_overflow();
    }
    core.telemetry.note_drops(core.io.endpoint.drops(), now);
}

/// Shows the first group's log to the handler of the lineage.
pub(crate) fn show_log(core: &mut Core<impl Environment, impl StateMachine>) {
    if let Some(Group { replica, .. }) = core.groups.first() {
        core.peers.lineage.on_log(replica.durable());
    }
}

/// Opens a session in the first group, if the cluster would get no lineage otherwise.
pub(crate) fn seek_lineage(core: &mut Core<impl Environment, impl StateMachine>) {
    let Some(first) = core.groups.first().filter(|it| !core.peers.lineage.is_settled() && it.leads()) else {
        return;
    };
    let is_needed =
        core.groups.hosted().skip(1).any(|it| core.peers.lineage.needs_session(it.replica.durable()));
    if is_needed && first.replica.waiting().next().is_none() {
        let (id, nonce) = (first.id, core.io.rng().next_u64());
        core.submit(id, Command::Open { nonce });
    }
}

/// Tells the handler of the switch what this server knows, and has each group act on that.
pub(crate) fn tend_switch(core: &mut Core<impl Environment, impl StateMachine>) {
    let stages = || core.groups.hosted().map(|group| group.host.stage());
    core.peers.stage = stages().fold(core.peers.stage, Stage::max);
    if stages().all(|stage| stage == Stage::Switched) {
        return;
    }
    let has_log = core.groups.hosted().any(|group| group.replica.history().committed() > Slot::NONE);
    let facts = core.peers.facts_of_switch(has_log);
    core.groups.hosted_mut().for_each(|group| group.host.tend_switch(&facts, &group.replica));
}

/// Stores the cluster's lineage once it is known. Fails if this server turns out to be of another cluster.
pub(crate) fn store_lineage(core: &mut Core<impl Environment, impl StateMachine>) -> Result<(), Stopped> {
    show_log(core);
    let Some(Group { replica, .. }) = core.groups.first() else { return Ok(()) };
    if let Some(lineage) = core.peers.unstored_lineage() {
        match core.io.journal.storage().note_lineage(lineage) {
            // Without room it is found again at the next start.
            Ok(()) | Err(StorageError::Full(_)) => core.peers.set_lineage(lineage, &mut core.io.endpoint),
            Err(error) => return Err(error.into()),
        }
    }
    let others = core.peers.lineage.outvoted_by(replica.epoch().membership.voters);
    others.map_or(Ok(()), |others| Err(Reason::OtherCluster(OtherCluster { others }).into()))
}

/// Stores what each copy's audit has found, and proposes its next entry. Fails if a copy must stop.
pub(crate) fn tend_audits(core: &mut Core<impl Environment, impl StateMachine>) -> Result<(), Stopped> {
    let (now, policy) = (core.clock.now(), core.groups.snapshot_policy());
    for Group { id, host, replica, snapshots, .. } in core.groups.hosted_mut() {
        let trust = host.seen().applier.trust();
        // On a full disk the copy stays silent, but runs on: its next start would not know of the verdict.
        if core.io.store_trust(Some(*id), trust)? {
            host.check_verdicts()?;
        }
        check_applier(&host.seen().applier)?;
        if host.seen().applier.awaits_snapshot() {
            snapshots.ask(replica.applied(), replica.applied(), now);
        }
        let bytes = host.work().applied_bytes;
        let has_piled_up = || snapshots.is_an_interval_behind(replica.number(), bytes, policy);
        host.tend_audit(replica, has_piled_up, &mut core.alarms, now);
    }
    Ok(())
}
