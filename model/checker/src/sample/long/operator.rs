//! What the people and the programs around the handlers must do, for the protocol to promise progress. A shortened run obeys this too.

use spec::internal::change_of_disks;
use spec::{Change, Command, Input, Membership, Role, ServerId, ServerSet, Slot};

use super::oracle::Oracle;
use crate::sample::cluster::Cluster;
use crate::sample::event::{Event, FOR_GOOD, Step};

#[derive(Default)]
pub(super) struct Operator {
    /// The server whose disk has failed last.
    failed: Option<ServerId>,
    /// The members that any change has asked for, each with the epoch that it replaces.
    asked: Vec<(Slot, Membership)>,
}

impl Operator {
    pub(super) fn see(&mut self, step: &Step) {
        if matches!(step.event, Event::Wipe | Event::Damage { .. }) {
            self.failed = Some(step.server);
        }
        for input in step.event.inputs() {
            if let Input::Submit(Command::Change(change)) = input {
                self.asked.push((change.replaces, change.membership.clone()));
            }
        }
    }

    /// Disks fail one at a time, and a quorum stays up.
    pub(super) fn allows(
        &self,
        server: ServerId,
        event: &Event,
        cluster: &Cluster<'_>,
        oracle: &Oracle<'_>,
    ) -> bool {
        match event {
            _ if cluster.stopped.contains(server) => false,
            Event::Wipe | Event::Damage { .. } => {
                cluster.stopped.is_empty()
                    && self
                        .failed
                        .is_none_or(|failed| failed == server || is_well([failed, server], cluster, oracle))
            }
            Event::Cut { until: FOR_GOOD, .. } => self.can_spare(server, cluster),
            _ => true,
        }
    }

    /// Whether the other servers have working quorums in the latest epoch that they know, and in any that may follow.
    fn can_spare(&self, server: ServerId, cluster: &Cluster<'_>) -> bool {
        let others = || cluster.running().filter(|&it| it != server);
        let Some(epoch) = others().map(|it| cluster.replica(it).epoch()).max_by_key(|it| it.name) else {
            return false;
        };
        let later =
            self.asked.iter().filter(|(replaces, _)| *replaces >= epoch.name).map(|(_, members)| members);
        later.chain([&epoch.membership]).all(|members| {
            let is_named =
                |it: ServerId| members.incarnation(it) == Some(cluster.replica(it).durable().incarnation);
            let working: ServerSet = others()
                .filter(|&server| {
                    is_named(server)
                        && cluster.replica(server).durable().lacks <= cluster.replica(server).applied()
                })
                .collect();
            working.len() >= members.phase1_quorum.max(members.phase2_quorum)
        })
    }
}

/// Whether these servers are members, every member has caught up and takes part, and a leader has nothing to do.
fn is_well(servers: [ServerId; 2], cluster: &Cluster<'_>, oracle: &Oracle<'_>) -> bool {
    let members: ServerSet = oracle.members().members().collect();
    let is_idle = |replica: &spec::Replica<_, _>| {
        matches!(replica.role(), Role::Leading(it) if it.proposals.is_empty() && members.iter().all(|other| cluster.replica(other).durable().promised <= it.view))
            && change_of_disks(replica.rules(), replica).is_none()
    };
    servers.iter().all(|&it| members.contains(it))
        && oracle.lagging(cluster).is_none()
        && members.iter().any(|it| is_idle(cluster.replica(it)))
}

/// One turn of the changes that leaders submit by themselves.
pub(super) fn name_new_disks(cluster: &mut Cluster<'_>) {
    for server in cluster.running() {
        let replica = cluster.replica(server);
        // A server waits until a quorum has caught up.
        if let Some(change) = change_of_disks(replica.rules(), replica).filter(|_| cluster.random.one_in(8)) {
            let change = Change { nonce: cluster.random.below(usize::MAX) as u64, ..change };
            cluster.schedule(
                cluster.now,
                server,
                Event::Input(Input::Submit(Command::Change(change.into()))),
            );
        }
    }
}
