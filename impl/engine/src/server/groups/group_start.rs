//! Starts a group from its snapshot and records: after a crash, after a stop, or for the first time.

use leasehold_transport::Network;
use spec::internal::apply::{MadeBy, RestorePlan, StoredTrust};
use spec::internal::checkpoint::begin_recovery;
use spec::internal::numbers;
use spec::{Config, Effects, Input, LocalTime, Membership, Record, Slot, View};

use super::group::Group;
use crate::handlers::payload::Payload;
use crate::handlers::{self, Call};
use crate::host::Host;
use crate::host::barriers::Purpose;
use crate::host::follower_reads::FollowerReads;
use crate::host::freshness::Publisher;
use crate::host::local_proposals::LocalProposals;
use crate::host::local_reads::LocalReads;
use crate::host::provenance::last_update;
use crate::host::trust::{LACKS_STATE, owner, start_applier};
use crate::server::error::GroupError;
use crate::server::peers::peer_table::Peers;
use crate::server::protocol::execute::Io;
use crate::server::setup::Setup;
use crate::server::snapshots::schedule::Progress;
use crate::state_machine::StateMachine;
use crate::storage::Storage;
use crate::storage::checkpoint::{self, Start};
use crate::storage::snapshot::Verified;
use crate::wire::members::{self, InitialEpoch};

/// What a group starts from.
pub(crate) struct GroupStart<'a, S> {
    pub(crate) id: u16,
    pub(crate) config: Config,
    /// Its initial members and state, if it was created at run time.
    pub(crate) initial_epoch: Option<&'a InitialEpoch>,
    /// Whether it was founded after this server's last disk was lost, so that there is nothing to recover.
    pub(crate) is_younger_than_disk: bool,
    /// Its durable records, oldest first.
    pub(crate) records: Vec<Record<Payload>>,
    /// Its empty state machine.
    pub(crate) machine: S,
}

impl<S: StateMachine> GroupStart<'_, S> {
    /// Starts the handlers and executes their first effects. The group's committed updates are queued, and not applied yet.
    /// `progress` is that of all other groups.
    pub(crate) fn run<D: Storage, N: Network>(
        self,
        setup: &Setup,
        io: &mut Io<D, N>,
        peers: &mut Peers,
        alarms: &mut Vec<String>,
        progress: u64,
        now: LocalTime,
    ) -> Result<Group<S>, GroupError> {
        let Self { id, config, initial_epoch, is_younger_than_disk, mut records, machine } = self;
        let founded = initial_epoch.map(|initial_epoch| {
            records.splice(..0, initial_epoch.records(setup.server));
            checkpoint::founded(initial_epoch, &machine)
        });
        let Start { mut durable, snapshot, alarms: damage } =
            checkpoint::start(io.journal.storage(), id, founded.as_ref(), &records);
        let protocol = snapshot.as_ref().map(|snapshot| &snapshot.head.protocol);
        let unlogged = protocol.filter(|it| !checkpoint::is_logged(it.slot, &records)).cloned();
        let slot = durable.lacks;
        // Servers that are listed beside the founders may have joined by a change that is among what was lost.
        let listed = setup.addresses.len().max(config.servers.into());
        let voters = || members::latest(&durable).map_or(listed, |(_, it)| it.voters.len().into());
        if slot > durable.history.committed() && voters() < 2 {
            return Err(GroupError::Lost { group: id, slot, alarms: damage.join("; ") });
        }
        alarms.extend(damage);
        let (base_number, committed) = numbers(&durable);
        let progress_of_snapshots = Progress::since(durable.history.base())
            .with_number(base_number)
            .with_size(snapshot.as_ref().map_or(0, |snapshot| snapshot.body.snapshot_id().bytes))
            .with_unwritten(checkpoint::is_logged(durable.history.base().next(), &records));
        drop(records); // Before the state is loaded, to lower the peak of memory.
        let base = durable.history.base();
        let is_new = durable.promised == View::NONE && durable.history.last() <= base;
        let (trust, random) = (io.trusts.get(Some(id)), io.rng().next_u64());
        let made_by = match setup.generation.incarnation() {
            0 if base == Slot::NONE || initial_epoch.is_some() => MadeBy::Init,
            0 => MadeBy::Restore,
            _ => MadeBy::Recover,
        };
        let owner = owner(setup.cluster, setup.server, Some(id));
        let directory =
            StoredTrust { trust, is_new, snapshot: base_number, committed, made_by, owner, random };
        let mut applier = start_applier(directory, &machine);
        let plan = snapshot.as_ref().map(|it| applier.plan_restore(base_number, last_update(&it.head)));
        if plan == Some(RestorePlan::Nothing) {
            applier.on_snapshot(base_number, base_number);
        }
        // Before the machine applies anything. If the disk fails, the first step tries again and says so.
        let _ = io.store_trust(Some(id), applier.trust());
        let load = |snapshot: Verified| {
            let state = (plan == Some(RestorePlan::All)).then(|| snapshot.load(machine.loader()));
            state.transpose().map(|state| (snapshot.head, state))
        };
        let incoming = snapshot.filter(|_| plan != Some(RestorePlan::Nothing)).map(load).transpose()?;
        let needs_peer = applier.wanted_snapshot().is_some() && incoming.is_none();
        alarms.extend(needs_peer.then(|| format!("group {id}: {LACKS_STATE}")));
        if let Some(record) = begin_recovery(&durable, setup.generation.incarnation()) {
            // No extra sync is needed: the disk itself stores its incarnation, and if this record is lost the next start gets here again.
            let recovered =
                initial_epoch.filter(|_| is_younger_than_disk).map(|it| it.recovered(setup.server));
            for record in [record].into_iter().chain(recovered) {
                io.journal.append(id, &record);
                durable.apply(record);
            }
        }
        peers.know_incarnations(&durable.noted);
        let proposals = LocalProposals::new(io.new_rng(), &config);
        let local_reads = LocalReads::new(io.rng().next_u64(), &config);
        let follower_reads = FollowerReads::new(io.rng().next_u64());
        if let Some(recorder) = io.recorder() {
            recorder.start(id, now, &config, &durable);
        }
        let mut effects = Effects::new();
        let (replica, listed) = handlers::start(io.rules, config, durable, now, &mut effects)?;
        let Membership { phase1_quorum, phase2_quorum, .. } = replica.epoch().membership;
        if replica.recovering().is_some() && phase1_quorum.min(phase2_quorum) < 2 {
            alarms.push(format!(
                "group {id} had a quorum of one server, so this one recovers only if others have joined since. If none \
                 has, it waits for ever: restore a backup, or run `leasehold refound`"
            ));
        }
        let (addresses, publisher) =
            (io.endpoint.addresses().clone(), Publisher::new(io.freshness.clone(), id));
        let host = Host::new(
            id,
            addresses,
            (machine, applier, publisher),
            (proposals, local_reads, follower_reads),
            incoming,
            now,
        );
        let mut group = Group::new(id, replica, host, progress_of_snapshots, now);
        group.began_new = is_new.then_some(made_by);
        if group.snapshots.is_unwritten()
            && group.replica.repairing().is_none()
            && group.replica.recovering().is_none()
        {
            // Earlier releases count on a file for every record, so the directory should soon have one again.
            group.snapshots.ask_now();
        }
        io.execute(listed, &mut group, now);
        // In an idle cluster the barrier also makes a slot of which a peer can take a new snapshot.
        if needs_peer || applier.has_open_word() || applier.on_disk() > group.replica.number() {
            group.host.barriers().push(io.rng().next_u64(), Purpose::FindEnd);
        }
        if let Some(snapshot) = unlogged {
            // A crash may come between a snapshot's file and its record. If the file is damaged later, only the record tells this
            // server that it has lost state and must not vote.
            group.log_checkpoint(snapshot, progress, &mut io.journal);
        }
        io.handle(&mut group, Call::Input(Input::Doubt(peers.doubted())), now);
        Ok(group)
    }
}
