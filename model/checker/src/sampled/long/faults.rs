//! The faults of a long run, and what an operator does in it. Each run has its own odds for each kind.

use spec::internal::change_of_disks;
use spec::{Change, Command, Input, Membership, ServerId, ServerSet};

use crate::sampled::cluster::Cluster;
use crate::sampled::event::Event;
use crate::sampled::setting::TERM;

#[derive(Clone, Copy)]
enum Kind {
    Restart,
    Cut,
    Campaign,
    Resign,
    Doubt,
    Change,
    FailDisk,
    /// A fetch can end in any role, and a state machine can need a snapshot that the handlers have not asked for.
    UnaskedSnapshot,
}

const KINDS: [Kind; 8] = [
    Kind::Restart,
    Kind::Cut,
    Kind::Campaign,
    Kind::Resign,
    Kind::Doubt,
    Kind::Change,
    Kind::FailDisk,
    Kind::UnaskedSnapshot,
];

pub(super) struct Faults {
    /// The odds against each kind in a turn.
    odds: [usize; KINDS.len()],
    compacts_one_in: usize,
    /// Only this server's disk fails, because the protocol promises no progress if several do.
    bad_disk: ServerId,
}

impl Faults {
    pub(super) fn new(cluster: &mut Cluster<'_>) -> Self {
        let random = &mut cluster.random;
        Self {
            odds: KINDS.map(|_| random.pick(&[10, 30, 80, 1000])),
            compacts_one_in: random.pick(&[2, 8, 50]),
            bad_disk: ServerId(random.up_to(cluster.setting.servers - 1)),
        }
    }

    /// One turn of snapshots, which go on after the faults.
    pub(super) fn compact(&self, cluster: &mut Cluster<'_>) {
        if cluster.random.one_in(self.compacts_one_in) {
            let server = ServerId(cluster.random.up_to(cluster.setting.servers - 1));
            cluster.schedule(cluster.now, server, Event::Compact);
        }
    }

    /// One turn of faults.
    pub(super) fn strike(&self, cluster: &mut Cluster<'_>) {
        for (kind, odds) in KINDS.into_iter().zip(self.odds) {
            if !cluster.random.one_in(odds) {
                continue;
            }
            let (leader, random) = (cluster.likely_leader(), &mut cluster.random);
            let (any, at) = (
                ServerId(random.up_to(cluster.setting.servers - 1)),
                cluster.now + random.time_up_to(TERM.0 / 10),
            );
            let either = random.pick(&[leader, any]);
            let (server, event) = match kind {
                Kind::Restart => (either, Event::Restart),
                Kind::Campaign => (any, Event::Input(Input::Campaign)),
                Kind::Resign => (leader, Event::Input(Input::Resign)),
                Kind::Doubt => (leader, Event::Input(Input::Doubt(some_servers(cluster, 2)))),
                Kind::FailDisk if random.one_in(2) => (self.bad_disk, Event::Wipe),
                Kind::FailDisk => (self.bad_disk, Event::Damage { snapshot: random.one_in(2) }),
                Kind::Cut => {
                    let (outwards, until) = (random.one_in(2), at + random.time_up_to(4 * TERM.0));
                    if random.one_in(2) {
                        cluster.schedule(at, either, Event::Cut { outwards: !outwards, until });
                    }
                    if cluster.random.one_in(2) {
                        cluster.delay_timers(either, until);
                    }
                    (either, Event::Cut { outwards, until })
                }
                Kind::Change => match change(cluster, leader) {
                    Some(change) => (leader, Event::Input(Input::Submit(Command::Change(change.into())))),
                    None => continue,
                },
                Kind::UnaskedSnapshot => {
                    let furthest = cluster.setting.servers().max_by_key(|&it| cluster.replica(it).applied());
                    (
                        either,
                        Event::Input(Input::Install(cluster.replica(furthest.unwrap_or(any)).snapshot())),
                    )
                }
            };
            cluster.schedule(at, server, event);
        }
    }
}

/// One turn of the changes that leaders submit by themselves. They wait a while, as for a quorum to catch up.
pub(super) fn name_new_disks(cluster: &mut Cluster<'_>) {
    for server in cluster.setting.servers() {
        let replica = cluster.replica(server);
        if let Some(change) = change_of_disks(replica.rules(), replica).filter(|_| cluster.random.one_in(16))
        {
            let change = Change { nonce: cluster.now.unsigned_abs() + 1, ..change };
            cluster.schedule(
                cluster.now,
                server,
                Event::Input(Input::Submit(Command::Change(change.into()))),
            );
        }
    }
}

/// All servers, but for one in `odds`.
fn some_servers(cluster: &mut Cluster<'_>, odds: usize) -> ServerSet {
    cluster.setting.servers().filter(|_| !cluster.random.one_in(odds)).collect()
}

/// Other members, unless this server would refuse them, or they could not outlast the bad disk.
fn change(cluster: &mut Cluster<'_>, server: ServerId) -> Option<Change> {
    let [voters, others, ready] = [4, 3, 8].map(|odds| some_servers(cluster, odds));
    let replica = cluster.replica(server);
    let membership =
        replica.with_disks(Membership { learners: others.without(voters), ..Membership::of(voters) });
    let is_sensible = replica.epoch().refuses(&membership, ready).is_none() && voters.len() >= 3;
    let (nonce, replaces) = (cluster.now.unsigned_abs(), replica.epoch().name);
    is_sensible.then_some(Change { nonce, replaces, membership, contacts: Vec::new() })
}
