//! Tells apart clusters that have the same configured id, such as one that was set up anew and a leftover server of the old one.
//!
//! A cluster's *lineage* is the random nonce of the first session in its first group's log. That is chosen like any other value,
//! so the servers of one cluster cannot differ in it. A server stores it once it has learnt that slot, or takes its leader's if it
//! caught up by a snapshot, and sends it to its peers. Peers of another lineage are ignored, and a server that differs from a
//! majority of the voters stops.
//!
//! A server without a lineage is heard by all: it is new, or runs an earlier release, or its cluster trimmed that slot before it
//! ran this one.

use leasehold_transport::Received;
use litemap::LiteMap;
use spec::{Command, ServerId, ServerSet, Slot};

use crate::handlers::Replica;
use crate::peer_message::PeerMessage;
use crate::reason::OtherCluster;
use crate::storage::StorageError;

/// How many slots are searched for the first session. Only no-ops and membership changes can precede it.
const SLOTS_SEARCHED: u64 = 256;

/// This server's lineage, and those that its peers claim.
#[derive(Debug, Default)]
pub(super) struct Lineage {
    /// False if the storage keeps none. Then nothing is sent or compared.
    is_kept: bool,
    own: Option<u64>,
    claims: LiteMap<ServerId, u64>,
    /// The peers that claim another lineage than `own`.
    foreign: ServerSet,
}

impl Lineage {
    /// For a storage that keeps the lineage, and has this one so far.
    pub(super) fn kept(own: Option<u64>) -> Self {
        Self { is_kept: true, own, ..Self::default() }
    }

    /// What to tell the peers, if anything.
    pub(super) fn claim(&self) -> Option<Option<u64>> {
        self.is_kept.then_some(self.own)
    }

    /// Takes the claims in a peer's datagram. Returns whether that peer is newly found to be of another cluster.
    pub(super) fn hear(&mut self, from: ServerId, received: &Received) -> bool {
        let claim = received.messages().filter_map(|(_, body)| PeerMessage::lineage_in(body)).last();
        claim.is_some_and(|theirs| self.note(from, theirs))
    }

    fn note(&mut self, from: ServerId, theirs: Option<u64>) -> bool {
        let was_foreign = self.is_foreign(from);
        match theirs {
            Some(theirs) => self.claims.insert(from, theirs),
            None => self.claims.remove(&from),
        };
        match self.own.zip(theirs) {
            Some((own, theirs)) if own != theirs => self.foreign.insert(from),
            _ => self.foreign.remove(from),
        }
        self.is_foreign(from) && !was_foreign
    }

    pub(super) fn is_foreign(&self, server: ServerId) -> bool {
        self.foreign.contains(server)
    }

    /// The lineage that the first group's replica shows, if this server has none yet.
    pub(super) fn find(&self, replica: &Replica) -> Option<u64> {
        if !self.is_kept || self.own.is_some() {
            return None;
        }
        let history = replica.history();
        if history.committed() > Slot::NONE && history.committed_command(Slot(1)).is_none() {
            return self.claims.get(&replica.leader_hint()?).copied();
        }
        let mut commands = (1..=SLOTS_SEARCHED).map_while(|slot| history.committed_command(Slot(slot)));
        commands.find_map(|command| if let Command::Open { nonce } = command { Some(*nonce) } else { None })
    }

    /// Takes the lineage that was found, once it is stored. Peers are compared with it at their next claim.
    pub(super) fn set(&mut self, own: u64) {
        self.own = Some(own);
    }

    /// Fails if a majority of the voters is of another cluster.
    pub(super) fn check(&self, replica: &Replica) -> Result<(), StorageError> {
        let membership = &replica.epoch().membership;
        let others = self.foreign.intersection(membership.voters);
        // Of two servers that differ, neither can tell which is left over.
        match others.len() > membership.voters.len() / 2 {
            true => Err(StorageError::Failed(Box::new(OtherCluster { others }))),
            false => Ok(()),
        }
    }
}

/// The alarm about a peer of another lineage.
pub(super) fn complaint(peer: ServerId) -> String {
    format!(
        "server {peer} has the data of another cluster, though its `cluster` id is the same: one of the two was set up anew. \
         Its messages are ignored. Stop whichever server is left over from the earlier cluster"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_is_foreign_only_while_both_have_a_lineage_and_they_differ() {
        let (peer, mut lineage) = (ServerId(2), Lineage::kept(None));
        assert!(!lineage.note(peer, Some(8)));
        lineage.set(7);
        assert_eq!([Some(8), Some(8)].map(|theirs| lineage.note(peer, theirs)), [true, false], "one alarm");
        assert!(lineage.is_foreign(peer));
        for theirs in [None, Some(7)] {
            lineage.note(peer, Some(8));
            assert!(!lineage.note(peer, theirs) && !lineage.is_foreign(peer));
        }
    }
}
