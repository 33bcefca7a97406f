//! What the protocol promises under a lasting fault, and whether a moment keeps that promise.
//!
//! A fault exempts one server and its clients; the others are *healthy*. The *present* members are those of the latest epoch that a
//! healthy server knows. Progress is promised while the healthy ones among them form quorums of both phases. A server whose disk was
//! damaged does not count until it is repaired. One that lost its disk counts, and must recover, if every other voter can answer it.
//! Once an epoch has named its new disk, it counts like any other voter.
//!
//! The goal is that a present member leads the present epoch with nothing left to finish and with its lease, that all healthy members have applied the
//! same slots, and that no request or read waits at any of them.

use spec::{Command, Incarnation, Membership, Phase, Role, ServerId, Slot, View};

use super::{Network, Reason};
use crate::scope::SERVERS_MAX;
use crate::state::quorums::is_quorum;
use crate::state::{FactsRef, Node};

/// Servers, as bits.
pub(super) type Set = u8;

#[inline]
pub(super) fn bit(server: ServerId) -> Set {
    1 << server.0
}

#[inline]
pub(super) fn each(mut set: Set) -> impl Iterator<Item = ServerId> + Clone {
    std::iter::from_fn(move || {
        let first = u8::try_from(set.trailing_zeros()).ok().filter(|_| set != 0)?;
        set &= set - 1;
        Some(ServerId(first))
    })
}

/// What the goal reads of a server.
pub(super) struct Standing {
    pub(super) facts: FactsRef,
    epoch: Slot,
    voters: Set,
    pub(super) members: Set,
    membership: Membership,
    /// Whether it recovers a disk that it has really lost. A handler cannot excuse a server by saying so.
    lost: bool,
    /// Whether it repairs a disk that is really damaged. A handler cannot excuse a server by saying so.
    damaged: bool,
    /// See [`named_disks`].
    named: [Incarnation; SERVERS_MAX],
    recovering: bool,
    repairing: bool,
    requests: bool,
    reads: bool,
    /// Whether it doubts a clock, and so may do without a lease.
    doubts: bool,
    promised: View,
    pub(super) leads: Option<View>,
    /// Whether it leads with no slot left to finish.
    finished: bool,
    committed: Slot,
    pub(super) applied: Slot,
    /// Whether it has applied slots that its snapshot lacks.
    pub(super) can_compact: bool,
}

impl Standing {
    /// `opened`: the slots that opened the sessions before the run, which are no reason for a snapshot.
    pub(super) fn of(node: &Node, opened: Slot) -> Self {
        let (replica, history) = (&node.replica, node.replica.history());
        let membership = replica.epoch().membership.clone();
        let leading = match replica.role() {
            Role::Leading(leading) => Some(leading),
            Role::Follower | Role::Preparing(_) => None,
        };
        Self {
            facts: node.facts,
            epoch: replica.epoch().name,
            voters: membership.voters.iter().map(bit).sum(),
            members: membership.members().map(bit).sum(),
            membership,
            lost: replica.recovering().is_some() && node.durable.incarnation > 0,
            named: named_disks(node),
            damaged: node.facts.lacks,
            recovering: replica.recovering().is_some(),
            repairing: replica.repairing().is_some(),
            requests: replica.waiting().next().is_some(),
            reads: node.waiting_reads().next().is_some(),
            doubts: !replica.doubted().is_empty(),
            promised: node.durable.promised,
            leads: leading.map(|leading| leading.view),
            finished: leading.is_some_and(|leading| {
                leading.proposals.is_empty()
                    && leading.pending.is_empty()
                    && history.committed() >= leading.reported
            }),
            committed: history.committed(),
            applied: replica.applied(),
            can_compact: replica.applied() > history.base().max(opened),
        }
    }

    /// Whether these servers are a quorum of its members, for each phase.
    #[inline]
    fn quorums(&self, servers: Set) -> [bool; 2] {
        let servers = each(servers).collect();
        [is_quorum(&self.membership, Phase::One, servers), is_quorum(&self.membership, Phase::Two, servers)]
    }

    /// Whether the load has anything to do at this server.
    #[inline]
    pub(super) fn takes_load(&self) -> bool {
        self.can_compact || self.leads.is_some()
    }
}

/// The latest disk of each server that an epoch has named, as far as this server's snapshot and log show.
fn named_disks(node: &Node) -> [Incarnation; SERVERS_MAX] {
    let durable = node.replica.durable();
    let mut epoch = durable.epoch.as_ref().map_or(Slot::NONE, |epoch| epoch.name);
    let applied = durable.history.above(epoch).take_while(|&(slot, _)| slot <= node.replica.applied());
    let logged = applied.filter_map(|(slot, entry)| match &entry.command {
        Command::Change(change) if change.replaces == epoch => {
            epoch = slot;
            Some(&change.membership)
        }
        _ => None,
    });
    let memberships = durable.epoch.iter().map(|epoch| &epoch.membership).chain(logged);
    let mut named = [0; SERVERS_MAX];
    for (server, &disk) in memberships.flat_map(|membership| &membership.incarnations) {
        named[usize::from(server.0)] = disk.max(named[usize::from(server.0)]);
    }
    named
}

/// How a moment stands to the goal.
#[derive(Clone, Copy)]
pub(super) enum Verdict {
    /// Too few servers are left for any promise.
    NotPromised,
    /// These servers have settled under this leader.
    Settled { asked: Set, leader: ServerId },
    /// These servers must settle, and have not.
    Unmet { asked: Set, reason: Reason },
}

/// The servers at one moment.
pub(super) struct Moment<'a> {
    pub(super) servers: &'a [&'a Standing],
    pub(super) network: Network,
    /// Whether leaders hold leases.
    pub(super) leases: bool,
    /// Whether servers that are no members must have caught up too.
    pub(super) everybody: bool,
}

impl Moment<'_> {
    /// The best verdict among the choices of the exempt server.
    pub(super) fn verdict(&self) -> Verdict {
        let mut verdict = Verdict::NotPromised;
        for (asked, epoch) in self.network.excused().filter_map(|exempt| self.asked(exempt)) {
            match self.leader(asked, epoch) {
                Ok(leader) => return Verdict::Settled { asked, leader },
                Err(reason) if matches!(verdict, Verdict::NotPromised) => {
                    verdict = Verdict::Unmet { asked, reason }
                }
                Err(_) => {}
            }
        }
        verdict
    }

    fn at(&self, server: ServerId) -> &Standing {
        self.servers[usize::from(server.0)]
    }

    /// Those of a set that are so.
    fn those(&self, set: Set, is_so: impl Fn(&Standing) -> bool) -> Set {
        each(set).filter(|&server| is_so(self.at(server))).map(bit).sum()
    }

    /// The servers that must settle if this one is exempt, and the present epoch; `None` if nothing is promised.
    fn asked(&self, exempt: Option<ServerId>) -> Option<(Set, Slot)> {
        let healthy = ((1 << self.servers.len()) - 1) & !exempt.map_or(0, bit);
        let present = each(healthy).map(|server| self.at(server)).max_by_key(|server| server.epoch)?;
        let is_quorum = |set: Set| present.quorums(set) == [true; 2];
        let is_unnamed = |&server: &ServerId| {
            let disk = self.at(server).facts.incarnation;
            each(healthy).all(|other| self.at(other).named[usize::from(server.0)] < disk)
        };
        let lost: Set = each(self.those(healthy & present.voters, |server| server.lost))
            .filter(is_unnamed)
            .map(bit)
            .sum();
        let able = healthy & !lost & !self.those(healthy, |server| server.damaged);
        let answers = |asker: ServerId, other: ServerId| {
            self.network.delivers(asker, other)
                && self.network.delivers(other, asker)
                && !self.at(other).lost
                && (!self.at(other).damaged || (is_quorum(able) && healthy & bit(other) != 0))
        };
        let recovers = |&asker: &ServerId| {
            each(present.voters).all(|alone| present.quorums(bit(alone)) == [false; 2])
                && each(present.voters & !bit(asker)).all(|other| answers(asker, other))
        };
        let returning: Set = if lost == 0 { 0 } else { each(lost).filter(recovers).map(bit).sum() };
        let concerned =
            if self.everybody { self.in_touch(healthy, present.members) } else { healthy & present.members };
        is_quorum(able | returning).then_some((concerned & (!lost | returning), present.epoch))
    }

    /// Those of `servers` that can catch up with the members: they know one, or can complete their own epoch, or know a server that
    /// can catch up. A failed disk may have erased the only change that named the members, who have no reason to speak to the rest.
    fn in_touch(&self, servers: Set, members: Set) -> Set {
        let sound = self.those(servers, |server| !server.lost && !server.damaged);
        let has_quorum = |server: &Standing| server.quorums(sound) == [true; 2];
        let first = (servers & members) | self.those(sound, has_quorum);
        each(servers)
            .fold(first, |known, _| known | self.those(servers, |server| server.members & known != 0))
    }

    /// The leader under which these servers have settled, or else the first requirement that they do not meet.
    fn leader(&self, asked: Set, epoch: Slot) -> Result<ServerId, Reason> {
        let none = |is_so: &dyn Fn(&Standing) -> bool, reason: fn(ServerId) -> Reason| {
            each(asked).find(|&server| is_so(self.at(server))).map_or(Ok(()), |server| Err(reason(server)))
        };
        none(&|server| server.recovering, Reason::Recovering)?;
        let leader = each(asked).filter_map(|server| Some((self.at(server).leads?, server))).max();
        let (view, leader) = leader.filter(|(view, _)| view.epoch >= epoch).ok_or(Reason::NoLeader)?;
        let its = self.at(leader);
        none(&|server| server.repairing, Reason::MayNotVote)?;
        none(&|server| server.requests, Reason::Waiting)?;
        none(&|server| server.reads, Reason::ReadWaits)?;
        let is_obeyed = each(asked & its.members).all(|server| self.at(server).promised <= view);
        if !(its.finished && is_obeyed && (!self.leases || its.doubts || its.facts.holder)) {
            return Err(Reason::NoLeader);
        }
        let lags = |server: &Standing| server.committed != its.committed || server.applied != its.committed;
        none(&lags, Reason::Behind)?;
        Ok(leader)
    }
}
