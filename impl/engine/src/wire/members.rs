//! The members of a group, as an operator sees and changes them while it runs.
//!
//! A joining server's address and keys travel with the membership change that adds it. So existing servers need no change to
//! their files, and one that starts with an old file finds its peers through its log.

mod intent;

use std::collections::BTreeMap;
use std::net::SocketAddr;

use leasehold_transport::{Credentials, PublicKey};
use serde::{Deserialize, Serialize};
use spec::{
    Change, Command, Durable, Epoch, Membership, Record, Refusal, ServerId, ServerSet, Slot, Snapshot, Span,
    View,
};

use crate::handlers::payload::Payload;
use crate::wire::names::Address;
pub use intent::Intent;

/// A server's address and keys.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Contact {
    /// Its address.
    pub address: Address,
    /// Its accepted public keys; empty on an insecure network.
    pub keys: Vec<PublicKey>,
}

/// The contacts of servers that joined a group, stored in its [`Epoch`] for the caller. Founders are in every configuration file.
pub type Contacts = BTreeMap<ServerId, Contact>;

/// The contacts stored in an epoch; empty if a later release wrote them in a format that this one cannot read.
#[must_use]
pub fn contacts(epoch: &Epoch) -> Contacts {
    postcard::from_bytes(&epoch.contacts).unwrap_or_default()
}

/// The initial members of a group founded while the cluster runs, as if set by its first slot.
///
/// It stays in the directory's state, so every restart begins the group in the same way. A member whose disk was replaced since
/// must recover the group from its peers.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct InitialEpoch(Epoch);

impl InitialEpoch {
    /// An initial epoch with another group's members and their current incarnations.
    #[must_use]
    pub fn like(members: &Members) -> Self {
        Self(Epoch { name: Slot(1), ..members.epoch.clone() })
    }

    /// Restricts the members to `voters`. Quorums are kept as by [`Members::change`].
    #[must_use]
    pub fn at(mut self, voters: ServerSet) -> Self {
        let membership = Intent::of(&self.0).membership(voters, ServerSet::EMPTY);
        let incarnations = std::mem::take(&mut self.0.membership.incarnations);
        let named = incarnations.into_iter().filter(|(server, _)| voters.contains(*server)).collect();
        self.0.membership = Membership { incarnations: named, ..membership };
        self
    }

    /// The initial members.
    #[must_use]
    pub fn members(&self) -> ServerSet {
        self.0.membership.members().collect()
    }

    /// As bytes, for the extension of a state machine.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        postcard::to_vec(self).expect("members are plain data")
    }

    /// Decodes an initial epoch; none if it is malformed or its members have no valid quorums.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let initial_epoch: Self = postcard::from_bytes(bytes).ok()?;
        (initial_epoch.0.name == Slot(1) && initial_epoch.0.membership.has_quorums()).then_some(initial_epoch)
    }

    pub(crate) fn epoch(&self) -> &Epoch {
        &self.0
    }

    /// The group's initial snapshot, which every server can derive and need not store.
    pub(crate) fn snapshot(&self) -> Snapshot {
        Snapshot { slot: Slot(1), epoch: Some(Box::new(self.0.clone())), ..Snapshot::default() }
    }

    /// The record of a member that has nothing to recover in the first epoch.
    pub(crate) fn recovered(&self, me: ServerId) -> Record<Payload> {
        let attempted = View { epoch: self.0.name, number: 0, leader: me };
        Record::Recovered { promised: View::NONE, attempted, grant_term: Span::ZERO }
    }

    /// The initial records of a founding member: the members' incarnations. A later incarnation has to recover.
    #[must_use]
    pub fn records(&self, me: ServerId) -> Vec<Record<Payload>> {
        let mut records = Vec::new();
        for (&server, &incarnation) in &self.0.membership.incarnations {
            if server == me {
                let (promised, attempted, grant_term) = (View::NONE, View::NONE, Span::ZERO);
                records.push(Record::Recovering(incarnation));
                records.push(Record::Recovered { promised, attempted, grant_term });
            } else {
                records.push(Record::Noted { server, incarnation });
            }
        }
        records
    }
}

/// The name and membership of the latest epoch committed in a group's records; none for the founders' epoch.
#[must_use]
pub fn latest(durable: &Durable<Payload>) -> Option<(Slot, Membership)> {
    let begun = durable.epoch.as_ref().map(|epoch| (epoch.name, epoch.membership.clone()));
    let committed = durable.history.committed();
    durable.history.above(Slot::NONE).take_while(|(slot, _)| *slot <= committed).fold(
        begun,
        |epoch, (slot, entry)| {
            let name = epoch.as_ref().map_or(Slot::NONE, |(name, _)| *name);
            match &entry.command {
                Command::Change(change) if change.replaces == name => Some((slot, change.membership.clone())),
                _ => epoch,
            }
        },
    )
}

/// A group's membership, as reported by one server.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Members {
    /// The epoch, which lists the members.
    pub epoch: Epoch,
    /// The members' addresses, where known.
    pub addresses: BTreeMap<ServerId, SocketAddr>,
    /// The end of the committed prefix.
    pub committed: Slot,
    /// The reporting server.
    pub server: ServerId,
    /// The leader, if known.
    pub leader: Option<ServerId>,
    /// Servers that responded recently and have nearly caught up, including the reporter. Only the leader knows this.
    pub ready: ServerSet,
}

impl Members {
    /// Whether the report comes from the leader.
    #[must_use]
    pub fn are_leaders(&self) -> bool {
        self.leader == Some(self.server)
    }

    /// Whether the servers removed by the latest change may be switched off.
    #[must_use]
    pub fn may_removed_go(&self) -> bool {
        self.committed > self.epoch.name
    }

    /// Whether the group needs a server: it is a member, or its removal is not settled. A server may be switched off if no group's
    /// leader needs it.
    #[must_use]
    pub fn needs(&self, server: ServerId) -> bool {
        self.epoch.membership.members().any(|member| member == server)
            || self.epoch.removed.contains(server) && !self.may_removed_go()
    }

    /// Adds servers that joined later to `servers`, and their keys to `credentials`.
    pub fn add_to(&self, servers: &mut Vec<Address>, credentials: &mut Option<Credentials>) {
        let contacts = contacts(&self.epoch);
        for (server, Contact { keys, .. }) in contacts {
            let Some(&address) = self.addresses.get(&server) else { continue };
            if servers.iter().any(|known| known.ip() == Some(address)) {
                continue;
            }
            servers.push(address.into());
            if let Some(Credentials { servers, .. }) = credentials {
                let place = usize::from(server.0);
                servers.resize_with(servers.len().max(place + 1), || (None, Vec::new()));
                servers[place] = (Some(address), keys);
            }
        }
    }

    /// A change that replaces the current members with these. `joining` holds the contacts of the new servers.
    ///
    /// Majorities stay majorities. Other quorums keep their size, as far as there are voters for it.
    #[must_use]
    pub fn change(&self, voters: ServerSet, learners: ServerSet, joining: Contacts, nonce: u64) -> Change {
        let mut intent = Intent::of(&self.epoch);
        intent.candidates = intent.candidates.intersection(learners);
        let mut contacts = contacts(&self.epoch);
        contacts.extend(joining);
        let (membership, contacts) = (intent.membership(voters, learners), intent.after(&contacts));
        Change { nonce, replaces: self.epoch.name, membership, contacts }
    }
}

/// Explains why a leader rejects a membership, and what to do.
pub fn explain(refusal: Refusal) -> String {
    match refusal {
        Refusal::NoQuorums => "these members cannot form a majority. Name at least one voter".into(),
        Refusal::Removed(servers) => format!(
            "{} {} removed earlier, and a group takes no id twice. Set it up as a new server with the next free id; or, if it is \
             still in group 0, found a new group on it",
            name(servers),
            if servers.len() == 1 { "was" } else { "were" }
        ),
        Refusal::Missing(servers) => format!(
            "in the new membership, {} did not answer the leader recently or fell too far behind, and without them there \
             is no majority. Start them, let them catch up, or replace them first",
            name(servers)
        ),
    }
}

/// `server 2`, or `servers 2, 3`.
#[must_use]
pub fn name(servers: ServerSet) -> String {
    let names: Vec<_> = servers.iter().map(|server| server.to_string()).collect();
    format!("{} {}", if names.len() == 1 { "server" } else { "servers" }, names.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(servers: &[u8]) -> ServerSet {
        servers.iter().copied().map(ServerId).collect()
    }

    fn members(membership: Membership) -> Members {
        let epoch = Epoch { name: Slot(9), membership, contacts: Vec::new(), removed: ServerSet::EMPTY };
        Members {
            epoch,
            addresses: BTreeMap::new(),
            committed: Slot(9),
            server: ServerId(0),
            leader: None,
            ready: set(&[0]),
        }
    }

    #[test]
    fn quorums_are_majorities_unless_updates_were_to_be_on_another_number_of_disks() {
        let five = Membership::of(set(&[0, 1, 2, 3, 4]));
        for (phase1, phase2, voters, expected) in [
            (3, 3, &[0, 1, 2][..], (2, 2)),
            (4, 2, &[0, 1, 2, 3], (3, 2)),
            (1, 5, &[0, 1, 2], (1, 3)),
            (5, 1, &[0, 1, 2, 3, 4, 5], (6, 1)),
        ] {
            let old = Membership { phase1_quorum: phase1, phase2_quorum: phase2, ..five.clone() };
            let new = members(old).change(set(voters), ServerSet::EMPTY, Contacts::new(), 1).membership;
            assert_eq!((new.phase1_quorum, new.phase2_quorum), expected, "{phase1} and {phase2}");
            assert!(new.has_quorums());
        }
    }

    #[test]
    fn a_change_keeps_how_those_are_reached_who_joined_before() {
        let address = |port| SocketAddr::from(([10, 0, 0, 1], port)).into();
        let contact = |port| Contact { address: address(port), keys: Vec::new() };
        let mut members = members(Membership::of(set(&[0])));
        for (server, port) in [(1, 1), (2, 2)] {
            let joining = [(ServerId(server), contact(port))].into();
            let Change { replaces, contacts, .. } =
                members.change(set(&[0, server]), ServerSet::EMPTY, joining, 1);
            assert_eq!(replaces, Slot(9));
            members.epoch.contacts = contacts;
        }
        assert_eq!(contacts(&members.epoch), [(ServerId(1), contact(1)), (ServerId(2), contact(2))].into());
    }
}
