//! The faults of a long run, and the changes of its members. Each run has its own odds for each kind.
//!
//! Faults that strike independently seldom meet. So some also strike at a rare *moment* of a server, which is then the victim.

use spec::{Change, Command, Effect, Input, Membership, Message, Record, Role, ServerId, ServerSet, Slot};

use super::Long;
use crate::sample::Fault;
use crate::sample::cluster::Cluster;
use crate::sample::event::{Event, FOR_GOOD};
use crate::sample::loss::Loss;
use crate::sample::setting::{TERM, any_quorums};
use crate::step::timers::TIMERS;

#[derive(Clone, Copy)]
enum Kind {
    Restart,
    Cut,
    /// Each link gets a new [`Loss`].
    Losses,
    Campaign,
    Resign,
    Doubt,
    Change,
    FailDisk,
    EarlyTimer,
    /// A fetch can end in any role, and a state machine can need a snapshot that the handlers have not asked for.
    UnaskedSnapshot,
    /// A server splits a request for chosen values into ranges, and the answer to one of them can arrive alone, at any time.
    UnaskedValue,
}

const KINDS: [Kind; 11] = [
    Kind::Restart,
    Kind::Cut,
    Kind::Losses,
    Kind::Campaign,
    Kind::Resign,
    Kind::Doubt,
    Kind::Change,
    Kind::FailDisk,
    Kind::EarlyTimer,
    Kind::UnaskedSnapshot,
    Kind::UnaskedValue,
];

/// How many kinds of moment there are: see [`Faults::moments`].
const MOMENTS: usize = 7;

/// What a server was after its last step: its epoch, whether it led, and whether it held a lease.
type Standing = (Slot, bool, bool);

pub(super) struct Faults {
    /// The odds against each kind in a turn, and against faults at each kind of moment.
    odds: [usize; KINDS.len()],
    moment_odds: [usize; MOMENTS],
    compacts_one_in: usize,
    /// Faults cause further moments, so only so many are followed by faults.
    moments_left: u8,
    standings: Vec<Standing>,
}

impl Faults {
    pub(super) fn draw(cluster: &mut Cluster<'_>) -> Self {
        let (setting, random) = (cluster.setting, &mut cluster.random);
        let odds = KINDS.map(|kind| match kind {
            Kind::FailDisk if !setting.disks_fail => usize::MAX,
            Kind::UnaskedValue => random.pick(&[1, 2, 8, 1000]),
            _ if setting.compares => random.pick(&[10, 30, 80, 1000]),
            Kind::Losses | Kind::Campaign | Kind::Change => random.pick(&[4, 8, 16, 60]),
            _ => random.pick(&[8, 30, 1000, 1000]),
        });
        Self {
            odds,
            moment_odds: [(); MOMENTS].map(|()| random.pick(&[1, 1, 3, 1000, 1000])),
            compacts_one_in: random.pick(&[2, 8, 50, 1000]),
            moments_left: random.pick(&[3, 10, 40]),
            standings: vec![Standing::default(); setting.servers.into()],
        }
    }

    /// One turn of snapshots, which go on after the faults.
    pub(super) fn compact(&self, cluster: &mut Cluster<'_>) {
        if cluster.random.one_in(self.compacts_one_in) {
            let server = any_server(cluster);
            cluster.schedule(cluster.now, server, Event::Compact);
        }
    }

    /// One turn of faults.
    pub(super) fn strike(&self, long: &mut Long<'_, '_>) -> Result<(), Fault> {
        for (kind, odds) in KINDS.into_iter().zip(self.odds) {
            if long.cluster.random.one_in(odds) {
                let either = [long.cluster.likely_leader(), any_server(long.cluster)];
                cause(kind, long.cluster.random.pick(&either), long)?;
            }
        }
        Ok(())
    }

    /// Strikes if the last step was a rare moment: its server is cut off, or meets the run's other faults, or both.
    pub(super) fn follow(&mut self, long: &mut Long<'_, '_>) -> Result<(), Fault> {
        let Some((victim, moments)) = self.moments(long).filter(|_| self.moments_left > 0) else {
            return Ok(());
        };
        if !moments.into_iter().zip(self.moment_odds).any(|(is, odds)| is && long.cluster.random.one_in(odds))
        {
            return Ok(());
        }
        self.moments_left -= 1;
        if long.cluster.random.one_in(2) {
            long.cluster.lose_messages_of(victim);
            cause(Kind::Cut, victim, long)?;
            if long.cluster.random.one_in(2) {
                cause(Kind::Campaign, victim, long)?;
            }
        }
        for (kind, odds) in KINDS.into_iter().zip(self.odds) {
            if long.cluster.random.one_in(odds.div_ceil(4)) {
                cause(kind, victim, long)?;
            }
        }
        Ok(())
    }

    /// The server of the last step, and whether it has committed a change, become leader, got a lease, installed or taken a snapshot,
    /// ended a recovery, heard of a new disk, or voted for a change.
    fn moments(&mut self, Long { cluster, run, .. }: &Long<'_, '_>) -> Option<(ServerId, [bool; MOMENTS])> {
        let step = run.steps.last()?;
        let replica = cluster.replica(step.server);
        let is = (
            replica.epoch().name,
            matches!(replica.role(), Role::Leading(_)),
            replica.holds_lease(cluster.clock(step.server, step.at)),
        );
        let was = std::mem::replace(&mut self.standings[usize::from(step.server.0)], is);
        let writes = |is_meant: fn(&Record<_>) -> bool| {
            step.effects.iter().any(|it| matches!(it, Effect::Persist(record) if is_meant(record)))
        };
        let moments = [
            is.0 > was.0,
            is.1 && !was.1,
            is.2 && !was.2,
            writes(|it| matches!(it, Record::Snapshot(_))),
            writes(|it| matches!(it, Record::Recovered { .. })),
            writes(|it| matches!(it, Record::Noted { .. })),
            writes(|it| matches!(it, Record::Vote { command: Command::Change(_), .. })),
        ];
        Some((step.server, moments))
    }

    /// When the faults end, some servers may stay down.
    pub(super) fn stop_some(&self, long: &mut Long<'_, '_>) -> Result<(), Fault> {
        for _ in 0..long.cluster.random.pick(&[0, 1, 1, 3]) {
            let either = [long.cluster.likely_leader(), any_server(long.cluster)];
            let server = long.cluster.random.pick(&either);
            long.take(server, Event::Cut { outwards: true, until: FOR_GOOD })?;
        }
        Ok(())
    }
}

fn cause(kind: Kind, victim: ServerId, long: &mut Long<'_, '_>) -> Result<(), Fault> {
    let (leader, any) = (long.cluster.likely_leader(), any_server(long.cluster));
    let cluster = &mut *long.cluster;
    let (server, event) = match kind {
        Kind::Restart => (victim, Event::Restart),
        Kind::Campaign => (any, Event::Input(Input::Campaign)),
        Kind::Resign => (leader, Event::Input(Input::Resign)),
        Kind::Doubt => (leader, Event::Input(Input::Doubt(some_servers(cluster, 2)))),
        Kind::FailDisk if cluster.random.one_in(2) => (victim, Event::Wipe),
        Kind::FailDisk => (victim, Event::Damage { snapshot: cluster.random.one_in(2) }),
        Kind::EarlyTimer => (victim, Event::Input(Input::Timeout(cluster.random.pick(&TIMERS).0))),
        Kind::Losses => {
            draw_losses(cluster);
            return Ok(());
        }
        Kind::Cut => {
            let (outwards, until) =
                (!cluster.random.one_in(3), cluster.now + cluster.random.time_up_to(4 * TERM.0));
            if cluster.random.one_in(2) {
                cluster.delay_timers(victim, until);
            }
            if cluster.random.one_in(2) {
                long.take(victim, Event::Cut { outwards: !outwards, until })?;
            }
            (victim, Event::Cut { outwards, until })
        }
        Kind::Change => {
            let Some(change) = change(cluster, leader) else { return Ok(()) };
            request_some(leader, long)?;
            long.take(leader, Event::Input(Input::Submit(Command::Change(change.into()))))?;
            return request_some(leader, long);
        }
        Kind::UnaskedSnapshot => {
            (victim, Event::Input(Input::Install(cluster.replica(furthest(cluster)).snapshot())))
        }
        Kind::UnaskedValue => {
            let from = furthest(cluster);
            // The next slot would leave no gap, and a catch-up brings that anyway.
            let (own, theirs) = (cluster.replica(victim).applied(), cluster.replica(from).applied());
            let first = Slot(theirs.0.saturating_sub(cluster.random.pick(&[0, 0, 1, 2])).max(own.0 + 2));
            let Some(command) = cluster.replica(from).history().committed_command(first).cloned() else {
                return Ok(());
            };
            let (incarnation, message) = (
                cluster.replica(from).durable().incarnation,
                Message::Commit { first, commands: vec![command] },
            );
            (victim, Event::Input(Input::Receive { from, incarnation, message }))
        }
    };
    long.take(server, event).map(drop)
}

/// Perhaps a request whose client does not wait, so that neighbouring slots are open together.
fn request_some(server: ServerId, long: &mut Long<'_, '_>) -> Result<(), Fault> {
    if long.cluster.random.one_in(2) {
        let nonce = long.clients.new_nonce();
        long.take(server, Event::Input(Input::Submit(Command::Open { nonce })))?;
    }
    Ok(())
}

/// All links to one server may lose the same, or else each has a loss of its own.
fn draw_losses(cluster: &mut Cluster<'_>) {
    let (setting, is_shared) = (cluster.setting, cluster.random.one_in(2));
    for to in setting.servers() {
        let shared = Loss::draw(&mut cluster.random);
        for from in setting.servers() {
            let own = Loss::draw(&mut cluster.random);
            let loss = cluster.random.pick(&[Loss::default(), shared, if is_shared { shared } else { own }]);
            cluster.lose(from, to, loss);
        }
    }
}

fn any_server(cluster: &mut Cluster<'_>) -> ServerId {
    ServerId(cluster.random.up_to(cluster.setting.servers - 1))
}

/// A server that has applied most.
fn furthest(cluster: &Cluster<'_>) -> ServerId {
    cluster.running().max_by_key(|&it| cluster.replica(it).applied()).expect("a server runs")
}

/// All servers, but for one in `odds`.
fn some_servers(cluster: &mut Cluster<'_>, odds: usize) -> ServerSet {
    cluster.setting.servers().filter(|_| !cluster.random.one_in(odds)).collect()
}

/// Other members, unless this server would refuse them, or they could not outlast a failed disk.
fn change(cluster: &mut Cluster<'_>, server: ServerId) -> Option<Change> {
    let [voters, others, ready] = [4, 4, 16].map(|odds| some_servers(cluster, odds));
    let [voters, others] = [voters, others].map(|it| it.without(cluster.replica(server).epoch().removed));
    let mut membership = Membership { learners: others.without(voters), ..Membership::of(voters) };
    if voters.len() < if cluster.setting.disks_fail { 3 } else { 1 } {
        return None;
    } else if !cluster.setting.disks_fail && cluster.random.one_in(4) {
        (membership.phase1_quorum, membership.phase2_quorum) = any_quorums(voters.len(), &mut cluster.random);
    }
    let (nonce, replica) = (cluster.now.unsigned_abs(), cluster.replica(server));
    let (membership, epoch) = (replica.with_disks(membership), replica.epoch());
    epoch.refuses(&membership, ready).is_none().then_some(Change {
        nonce,
        replaces: epoch.name,
        membership,
        contacts: Vec::new(),
    })
}
