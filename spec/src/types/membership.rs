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
    /// Who is told the same, answers like them and does not count. So a server has caught up before it gets a vote.
    pub learners: ServerSet,
    /// Which disk of a member speaks for it, where that is not its first.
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

    /// Whether an operator would take it for the same: they are the same servers with the same quorums.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        let likeness = |it: &Self| (it.voters, it.learners, it.phase1_quorum, it.phase2_quorum);
        likeness(self) == likeness(other)
    }

    /// Which disk speaks for that server; none if it has no vote.
    pub fn incarnation(&self, server: ServerId) -> Option<Incarnation> {
        self.voters.contains(server).then(|| self.disk_of(server))
    }

    /// The disk that is named for a server, with or without a vote.
    pub(crate) fn disk_of(&self, server: ServerId) -> Incarnation {
        self.incarnations.get(&server).copied().unwrap_or(0)
    }

    /// Whether the quorums can be had, and any of phase 1 meets any of phase 2.
    pub fn has_quorums(&self) -> bool {
        let (voters, q1, q2) = (self.voters.len(), self.phase1_quorum, self.phase2_quorum);
        (1..=voters).contains(&q1) && (1..=voters).contains(&q2) && q1 > voters - q2
    }
}

/// The reign of one membership.
#[derive(Clone, Eq, Hash, Debug, Serialize, Deserialize)]
#[expect(clippy::derived_hash_with_manual_eq, reason = "`eq` compares every field")]
pub struct Epoch {
    /// The slot of the change that brought it; 0 for the founders.
    pub name: Slot,
    /// Who counts in it.
    pub membership: Membership,
    /// How its members are reached, as the change said; the caller knows how the founders are.
    pub contacts: Vec<u8>,
    /// Who was a member once and is none.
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
    /// Why this membership should not follow, if those of `ready` are up and lack next to nothing; none if it may.
    ///
    /// Recoverability, not safety, so the caller may ask whoever knows who is up, and it is no [rule](crate::Rules).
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

    /// The epoch that a change brings which was chosen in this slot.
    pub(crate) fn next(&self, slot: Slot, change: &Change) -> Self {
        let Change { membership, contacts, .. } = change.clone();
        let left = self.membership.everybody().without(membership.everybody());
        Self { name: slot, membership, contacts, removed: self.removed.union(left) }
    }
}

/// Why a leader does not propose other members.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Refusal {
    /// Two of their quorums could miss each other, or there is none.
    NoQuorums,
    /// These were removed before. What such a server said then could be taken for what another one says now.
    Removed(ServerSet),
    /// These are down or lag, and without them the others make no quorum.
    Missing(ServerSet),
}
