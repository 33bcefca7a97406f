//! Tells apart clusters that have the same configured id, such as one that was set up anew and a leftover server of the old one.
//!
//! *Two histories never mix.*
//!
//! A cluster's *lineage* is the random nonce of the first session in its first group's log. That is chosen like any other value, so
//! the servers of one cluster cannot differ in it. A server that has yet to learn that slot takes the lineage of the first peer from
//! which it takes any history. Peers of another lineage are ignored, and a server that differs from a majority of the voters stops.
//!
//! In a restored cluster, the lower half is the backup's checksum, so that founders with different backups are apart from the start.
//! The upper half is open until the first session.

use alloc::collections::BTreeMap;

use crate::{Command, Durable, Message, ServerId, ServerSet, Sessions, Slot, Value};

/// How many slots are searched for the first session. Only no-ops and membership changes can precede it.
const SLOTS_SEARCHED: usize = 256;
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
        if is_open(one) || is_open(other) { one | UPPER != other | UPPER } else { one != other }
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

/// This server's lineage, and those that its peers claim.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub struct Lineage {
    own: Option<u64>,
    claims: BTreeMap<ServerId, u64>,
}

impl Lineage {
    /// With the lineage that the server has stored.
    pub fn new(own: Option<u64>) -> Self {
        Self { own, claims: BTreeMap::new() }
    }

    /// What the server must store before it logs anything more, and tell its peers.
    pub fn own(&self) -> Option<u64> {
        self.own
    }

    /// A peer's claim, which precedes all else that a start of that peer says.
    pub fn on_claim(&mut self, from: ServerId, theirs: Option<u64>) {
        match theirs {
            Some(theirs) => self.claims.insert(from, theirs),
            None => self.claims.remove(&from),
        };
    }

    /// Whether a peer's messages are to be ignored.
    pub fn is_foreign(&self, peer: ServerId) -> bool {
        are_apart(self.own, self.claims.get(&peer).copied())
    }

    /// The server takes a message that [brings history](brings_history).
    pub fn on_history_from(&mut self, peer: ServerId) {
        if self.own.is_none_or(is_open) && !self.is_foreign(peer) {
            self.own = self.claims.get(&peer).copied().or(self.own);
        }
    }

    /// Looks for the first session in the first group's log. That has the last word: the handlers may have ignored the message by
    /// which this server took a peer's lineage.
    pub fn on_log<V: Value>(&mut self, durable: &Durable<V>) {
        let history = &durable.history;
        // The table of sessions never becomes empty again.
        if durable.sessions != Sessions::default() {
            return;
        }
        let slots = (history.base().0 + 1..=history.committed().0).take(SLOTS_SEARCHED);
        let first = slots.map(Slot).find_map(|slot| match history.committed_command(slot) {
            Some(&Command::Open { nonce }) => Some(nonce),
            _ => None,
        });
        self.own = match (first, self.own) {
            (Some(nonce), _) if history.base() == Slot::NONE => Some(nonce),
            // A cluster that f578dc5 restored has only the checksum, and its servers would take any other number for foreign.
            (Some(nonce), Some(own)) if own & UPPER != 0 => Some(nonce & UPPER | own & !UPPER),
            (_, own) => own,
        };
    }

    /// The voters of another cluster, if they are a majority. Of two servers that differ, neither can tell which is left over.
    pub fn outvoted_by(&self, voters: ServerSet) -> Option<ServerSet> {
        let foreign: ServerSet = voters.iter().filter(|&voter| self.is_foreign(voter)).collect();
        (foreign.len() > voters.len() / 2).then_some(foreign)
    }
}
