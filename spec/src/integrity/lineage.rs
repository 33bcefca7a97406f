//! Tells apart clusters that have the same configured id, such as one that was set up anew and a leftover server of the old one.
//!
//! A cluster's *lineage* is the random nonce of the first session in its first group's log. That is chosen like any other value, so
//! the servers of one cluster cannot differ in it. Peers of another lineage are ignored, and a server that differs from a majority of
//! the voters stops. A server never changes its lineage.
//!
//! A server that has yet to learn that slot takes a peer's lineage if it has voted for that session, or if a quorum has the lineage.
//! Until then it ignores the peer. So *a server that holds values takes none of another cluster's minority.* A *partner*, which began
//! the history with this server, has gained its lineage from a further server. Among three servers, those two are a quorum.
//!
//! A server without values cannot tell a leftover server from a cluster that began without it. It believes the first peer that sends
//! history, unless so many voters lack that peer's lineage that no quorum can have chosen the session.
//!
//! In a restored cluster, the lower half is the backup's checksum, so that founders with different backups are apart from the start.
//! The upper half is open until the first session.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::{Command, Durable, Membership, Message, ServerId, ServerSet, Sessions, Slot, Value};

/// For so many ticks a claim speaks against other lineages. A peer that is silent for longer may have learnt a lineage since.
const FRESH_TICKS: u8 = 3;
/// The upper half. All of its bits are set while it is open.
const UPPER: u64 = u64::MAX << 32;

/// The lineage with which the founders of a restored cluster begin.
pub fn of_backup(checksum: u32) -> u64 {
    UPPER | u64::from(checksum)
}

fn is_open(lineage: u64) -> bool {
    lineage & UPPER == UPPER
}

/// Whether two lineages show different clusters.
pub fn are_apart(one: Option<u64>, other: Option<u64>) -> bool {
    one.zip(other).is_some_and(|(one, other)| {
        if is_open(one) || is_open(other) {
            one | UPPER != other | UPPER
        } else if one & UPPER == 0 {
            one != other
        } else {
            // A restored server that has lost its stored lineage finds only the upper half again.
            one & UPPER != other & UPPER
        }
    })
}

/// Whether a message can give its receiver values, or make it commit some.
pub fn brings_history<V>(message: &Message<V>) -> bool {
    match message {
        Message::Promise { .. }
        | Message::Propose { .. }
        | Message::Commit { .. }
        | Message::Committed { .. }
        | Message::Renew { .. }
        | Message::SnapshotOffer { .. }
        | Message::DiskLoss(_) => true,
        Message::Forward(_)
        | Message::Redirect { .. }
        | Message::Prepare { .. }
        | Message::Reject { .. }
        | Message::Accept { .. }
        | Message::CatchUp { .. }
        | Message::Grant { .. }
        | Message::Release { .. }
        | Message::PreVoteRequest { .. }
        | Message::PreVote { .. } => false,
    }
}

/// What a server without a lineage can tell from its own log.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Debug)]
enum Evidence {
    /// The server has voted for nothing.
    #[default]
    Empty,
    /// The server has values, with which those of another cluster would mix.
    Values,
    /// The server has lost records, perhaps its vote for the first session.
    Lost,
}

/// This server's lineage, and those that its peers claim.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub struct Lineage {
    own: Option<u64>,
    /// With each claim's age in ticks.
    claims: BTreeMap<ServerId, (Option<u64>, u8)>,
    /// The peers whose present start has given this server history, while neither had a lineage.
    partners: ServerSet,
    /// This server, the first group's voters, and how many of them choose a value.
    group: Option<(ServerId, ServerSet, u8)>,
    /// No slot up to here opens a session.
    searched: Slot,
    /// The lineages that the sessions in the log would give, if they were the first.
    candidates: Vec<u64>,
    evidence: Evidence,
    /// Whether a snapshot covers the first session, so that only a peer can tell the lineage.
    is_trimmed: bool,
    is_upgraded: bool,
}

impl Lineage {
    /// With the lineage that the server has stored.
    pub fn new(own: Option<u64>) -> Self {
        Self { own, ..Self::default() }
    }

    /// For a log that an earlier release began. Its cluster may have no quorum with a lineage, so once the first session is trimmed,
    /// the server believes any peer.
    pub fn set_upgraded(&mut self) {
        self.is_upgraded = self.own.is_none();
    }

    /// What the server must store before it logs anything more, and tell its peers.
    pub fn own(&self) -> Option<u64> {
        self.own
    }

    /// Whether the lineage includes the first session.
    pub fn is_settled(&self) -> bool {
        self.own.is_some_and(|own| !is_open(own))
    }

    /// Takes the first group's members. Without them, two peers count as a quorum.
    pub fn set_members(&mut self, me: ServerId, members: &Membership) {
        self.group = Some((me, members.voters, members.phase2_quorum.min(members.voters.len() / 2 + 1)));
    }

    /// A peer's claim, which precedes all else that a start of that peer says.
    pub fn on_claim(&mut self, from: ServerId, theirs: Option<u64>) {
        self.claims.insert(from, (theirs, 0));
        let Some(offer) = self.offer(from) else { return };
        let has_voted = !is_open(offer) && self.candidates.iter().any(|&it| !are_apart(Some(it), theirs));
        let holders = self.claims.values().filter(|(claim, _)| *claim == theirs).count();
        if has_voted
            || holders
                >= self
                    .group
                    .map_or(2, |(_, voters, quorum)| quorum.min(voters.len().saturating_sub(1)).into())
        {
            self.own = theirs;
        }
    }

    /// A peer has started again, perhaps from another cluster's disk.
    pub fn on_restart_of(&mut self, peer: ServerId) {
        self.partners.remove(peer);
    }

    /// The interval has passed at which servers repeat their claims.
    pub fn tick(&mut self) {
        self.claims.values_mut().for_each(|(_, age)| *age = FRESH_TICKS.min(*age + 1));
    }

    fn claim(&self, peer: ServerId) -> Option<u64> {
        self.claims.get(&peer)?.0
    }

    /// A peer's lineage, if that could yet become this server's.
    pub fn offer(&self, peer: ServerId) -> Option<u64> {
        self.claim(peer).filter(|&it| !self.is_settled() && Some(it) != self.own && !self.is_apart(peer))
    }

    /// Whether a peer is known to be of another cluster.
    pub fn is_apart(&self, peer: ServerId) -> bool {
        are_apart(self.own, self.claim(peer))
    }

    /// Whether a peer's messages are to be ignored, because it is or may be of another cluster.
    pub fn is_foreign(&self, peer: ServerId) -> bool {
        let is_doubted = |offer| match self.evidence {
            _ if self.is_upgraded && self.is_trimmed => false,
            Evidence::Values if !self.speaks_for_quorum(peer) => true,
            Evidence::Values | Evidence::Empty | Evidence::Lost => self.lacks_quorum(offer),
        };
        self.is_apart(peer) || self.offer(peer).is_some_and(is_doubted)
    }

    /// Whether a peer is a partner, and makes a quorum with the server from which it has its lineage.
    fn speaks_for_quorum(&self, peer: ServerId) -> bool {
        self.partners.contains(peer) && self.group.is_some_and(|(_, _, quorum)| quorum <= 2)
    }

    /// Whether too few voters can have this lineage. A voter that chose the session takes the lineage as soon as it hears of it.
    fn lacks_quorum(&self, lineage: u64) -> bool {
        let Some((me, voters, quorum)) = self.group else { return false };
        let may_have = |voter: &ServerId| match self.claims.get(voter) {
            _ if *voter == me => self.evidence == Evidence::Lost,
            Some(&(claim, age)) if age < FRESH_TICKS => claim == Some(lineage),
            _ => true,
        };
        voters.iter().filter(may_have).count() < quorum.into()
    }

    /// The server takes a message that [brings history](brings_history).
    pub fn on_history_from(&mut self, peer: ServerId) {
        if !self.is_settled() && self.claims.get(&peer).is_some_and(|&(claim, _)| claim == self.own) {
            self.partners.insert(peer);
        }
        self.own = self.offer(peer).filter(|_| !self.is_foreign(peer)).or(self.own);
    }

    /// Looks for the first session in the first group's log.
    pub fn on_log<V: Value>(&mut self, durable: &Durable<V>) {
        if self.is_settled() {
            return;
        }
        if durable.incarnation > 0 || durable.lacks > Slot::NONE {
            self.evidence = Evidence::Lost;
        }
        self.on_any_log(durable);
        // The table of sessions never becomes empty again.
        self.is_trimmed = durable.sessions != Sessions::default();
        if self.is_trimmed {
            return;
        }
        let (history, restored) = (&durable.history, self.own);
        let lineage_by = |command: &Command<V>| match *command {
            Command::Open { nonce } => Some(restored.map_or(nonce, |own| nonce & UPPER | own & !UPPER)),
            _ => None,
        };
        self.searched = self.searched.max(history.base());
        while let Some(command) = history.committed_command(self.searched.next()) {
            if let Some(lineage) = lineage_by(command) {
                (self.own, self.candidates) = (Some(lineage), Vec::from([lineage]));
                return;
            }
            self.searched = self.searched.next();
        }
        self.candidates =
            history.above(self.searched).filter_map(|(_, it)| lineage_by(&it.command)).collect();
    }

    /// Looks for values in the log of any group. A restored server's snapshot does not count while its state is the backup's.
    pub fn on_any_log<V: Value>(&mut self, Durable { history, sessions, epoch, .. }: &Durable<V>) {
        let is_backup = self.own.is_some() && *sessions == Sessions::default() && epoch.is_none();
        let restored = if is_backup { history.base() } else { Slot::NONE };
        if self.evidence == Evidence::Empty && history.last() > restored {
            self.evidence = Evidence::Values;
        }
    }

    /// Whether the first group's leader is to open a session, because another group has begun. Clients may never use the first.
    pub fn needs_session<V: Value>(&self, Durable { history, .. }: &Durable<V>) -> bool {
        let is_awaited = !self.is_settled() && !self.is_trimmed && self.candidates.is_empty();
        is_awaited && history.committed() > history.base()
    }

    /// The voters of another cluster, if they are a majority. Of two servers that differ, neither can tell which is left over.
    pub fn outvoted_by(&self, voters: ServerSet) -> Option<ServerSet> {
        let foreign: ServerSet = voters.iter().filter(|&voter| self.is_apart(voter)).collect();
        (foreign.len() > voters.len() / 2).then_some(foreign)
    }
}
