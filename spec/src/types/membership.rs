//! The members of a group, and the epochs between their changes.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::types::command::Change;
use crate::types::history::Slot;
use crate::types::incarnation::Incarnation;
use crate::types::view::{ServerId, ServerSet};

/// Who votes, and how many of them make a quorum.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Membership {
    /// Who elects, votes and grants.
    pub voters: ServerSet,
    /// The members that get every message and answer like voters, but do not count. So a server can catch up before it gets a vote.
    pub learners: ServerSet,
    /// The incarnation of each member that is not on its first disk.
    pub incarnations: BTreeMap<ServerId, Incarnation>,
    /// How many promises establish a view.
    pub phase1_quorum: u8,
    /// How many votes choose a value, and how many grants make a lease.
    pub phase2_quorum: u8,
}

impl Membership {
    /// These voters, with majorities as quorums.
    pub fn of(voters: ServerSet) -> Self {
        let majority = voters.len() / 2 + 1;
        Self {
            voters,
            learners: ServerSet::EMPTY,
            incarnations: BTreeMap::new(),
            phase1_quorum: majority,
            phase2_quorum: majority,
        }
    }

    /// All members, in the order of their identifiers.
    pub fn members(&self) -> impl Iterator<Item = ServerId> + use<> {
        self.everybody().iter()
    }

    pub(crate) fn everybody(&self) -> ServerSet {
        self.voters.union(self.learners)
    }

    /// Whether both memberships have the same voters, learners and quorums, whatever disks they name.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        let likeness = |membership: &Self| {
            (membership.voters, membership.learners, membership.phase1_quorum, membership.phase2_quorum)
        };
        likeness(self) == likeness(other)
    }

    /// The disk that is named for a voter; none if the server has no vote.
    pub fn incarnation(&self, server: ServerId) -> Option<Incarnation> {
        self.voters.contains(server).then(|| self.disk_of(server))
    }

    /// The disk that is named for a server, with or without a vote.
    pub(crate) fn disk_of(&self, server: ServerId) -> Incarnation {
        self.incarnations.get(&server).copied().unwrap_or(0)
    }

    /// Whether the voters can form both quorums, and every phase-1 quorum intersects every phase-2 quorum.
    pub fn has_quorums(&self) -> bool {
        let (voters, q1, q2) = (self.voters.len(), self.phase1_quorum, self.phase2_quorum);
        (1..=voters).contains(&q1) && (1..=voters).contains(&q2) && q1 > voters - q2
    }
}

/// The slots from one membership change to the next, and their members.
#[derive(Clone, Eq, Hash, Debug, Serialize, Deserialize)]
#[expect(clippy::derived_hash_with_manual_eq, reason = "`eq` compares every field")]
pub struct Epoch {
    /// The slot of the change that brought it; 0 for the founders.
    pub name: Slot,
    /// Who counts in it.
    pub membership: Membership,
    /// How the members are reached, as the change said. The caller knows how to reach the founders.
    pub contacts: Vec<u8>,
    /// The former members.
    pub removed: ServerSet,
}

impl PartialEq for Epoch {
    /// The model compares epochs at every step, and their contacts are empty. `==` would call `memcmp`, which is slow on no bytes.
    fn eq(&self, other: &Self) -> bool {
        let Self { name, membership, contacts, removed } = self;
        (name, membership, removed) == (&other.name, &other.membership, &other.removed)
            && contacts.iter().eq(&other.contacts)
    }
}

impl Epoch {
    /// Why the membership `next` should not follow this epoch, if the servers in `ready` are up and nearly caught up; none if it may.
    ///
    /// This protects recoverability, not safety. So it is no [rule](crate::Rules), and `ready` may come from any source.
    pub fn refuses(&self, next: &Membership, ready: ServerSet) -> Option<Refusal> {
        let (returning, missing) = (next.everybody().intersection(self.removed), next.voters.without(ready));
        if !next.has_quorums() {
            Some(Refusal::NoQuorums)
        } else if !returning.is_empty() {
            Some(Refusal::Removed(returning))
        } else if next.voters.len() - missing.len() < next.phase1_quorum.max(next.phase2_quorum) {
            Some(Refusal::Missing(missing))
        } else {
            None
        }
    }

    /// The epoch that begins with a change that was chosen in this slot.
    pub(crate) fn next(&self, slot: Slot, change: &Change) -> Self {
        let Change { membership, contacts, .. } = change.clone();
        let left = self.membership.everybody().without(membership.everybody());
        Self { name: slot, membership, contacts, removed: self.removed.union(left) }
    }
}

/// Why a leader does not propose a membership change.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Refusal {
    /// The new membership has no quorums, or quorums that need not intersect.
    NoQuorums,
    /// These servers were removed before. Their old messages could be mistaken for those of a new server with the same id.
    Removed(ServerSet),
    /// These are down or lag, and without them the others make no quorum.
    Missing(ServerSet),
}
