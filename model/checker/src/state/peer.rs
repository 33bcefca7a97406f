//! What a step at one server may depend on in the others.
//!
//! The reduced search keeps sets of states for each server, and evaluates a step once for all states that it cannot tell apart.
//! That is sound only if it knows everything that is read. So steps see other servers through these two types alone.

use spec::{Role, Slot, View};

use crate::state::intern::content_hash;
use crate::state::{Choice, Node};

/// What a server has used up of the scope's bounds. Only this decides which inputs are enabled at the others.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Spent {
    pub(crate) elections: u8,
    /// The highest view that it attempted.
    pub(crate) attempted: View,
    pub(crate) requests: u8,
    pub(crate) crashes: u8,
    pub(crate) wipes: u8,
    pub(crate) damages: u8,
    pub(crate) doubts: u8,
}

impl Spent {
    pub(crate) fn of(node: &Node) -> Self {
        let &Node { elections, requests, crashes, wipes, damages, doubts, .. } = node;
        let attempted = node.replica.durable().attempted;
        Self { elections, attempted, requests, crashes, wipes, damages, doubts }
    }
}

/// A server, as the observer and the machine's guards see it while they judge a step of another.
#[derive(Clone, Copy)]
pub(crate) struct Peer<'a>(&'a Node);

impl<'a> Peer<'a> {
    pub(crate) fn of(node: &'a Node) -> Self {
        Self(node)
    }

    /// A hash of the answers of all other methods. A new method must be added here.
    pub(crate) fn summary(self) -> u64 {
        let last = self.0.replica.history().last().max(self.0.durable.history.last());
        let proposed = match self.0.replica.role() {
            Role::Leading(leading) => leading.reported,
            Role::Follower | Role::Preparing(_) => Slot::NONE,
        };
        let slots = (1..=last.max(proposed).0).map(Slot);
        let by_slot: Vec<_> = slots
            .map(|slot| (slot, self.vote(slot), self.holder_knows(slot)))
            .filter(|&(_, vote, known)| vote.is_some() || known != self.holder_knows(Slot::LAST))
            .collect();
        let (base, beyond) = (self.0.durable.history.base(), self.holder_knows(Slot::LAST));
        content_hash(&(self.view(), self.epoch(), self.promised(), base, beyond, by_slot))
    }

    /// The view that it prepares or leads.
    pub(crate) fn view(self) -> Option<View> {
        match self.0.replica.role() {
            Role::Follower => None,
            Role::Preparing(preparing) => Some(preparing.view),
            Role::Leading(leading) => Some(leading.view),
        }
    }

    /// The latest epoch that it knows.
    pub(crate) fn epoch(self) -> Slot {
        self.0.replica.epoch().name
    }

    /// The view that it has promised durably. A promise that is on its way to the disk may yet be lost.
    pub(crate) fn promised(self) -> View {
        self.0.durable.promised
    }

    /// Its durable vote in a slot.
    pub(crate) fn vote(self, slot: Slot) -> Option<(View, Choice)> {
        let entry = self.0.durable.history.entry(slot).filter(|entry| entry.view > View::NONE)?;
        Some((entry.view, Choice::from(&entry.command)))
    }

    /// Whether a compaction or a later vote may have erased what it has reported of a slot to the leader of `view`.
    pub(crate) fn hides_report(self, slot: Slot, view: View) -> bool {
        slot <= self.0.durable.history.base() || self.vote(slot).is_some_and(|(voted, _)| voted > view)
    }

    /// If it holds the lease: its view, and the value that it knows or recovered for a slot. `None` also for a compacted slot,
    /// which it knows to be chosen.
    pub(crate) fn holder_knows(self, slot: Slot) -> Option<(View, Option<Choice>)> {
        let history = self.0.replica.history();
        match self.0.replica.role() {
            Role::Leading(leading) if self.0.holder && slot > history.base() => {
                let recovered = leading.proposals.get(&slot).filter(|_| slot <= leading.reported);
                let known = history.committed_command(slot).or(recovered.map(|proposal| &proposal.command));
                Some((leading.view, known.map(Choice::from)))
            }
            _ => None,
        }
    }
}
