//! Two-phase commit: transactions across groups.

use std::collections::BTreeMap;

use leasehold_engine::support::error::Error;
use spec::Slot;
use spec::shard::{GroupId, TransactionId};

use super::{Groups, MOVED, REMOVED, Router, decode_applied};
use crate::kv::{Change, Guard, Outcome, Prepare, Reply, Step};

/// A transaction prepared in all its groups.
pub struct Prepared {
    pub id: TransactionId,
    /// The slot in which each group prepared it.
    pub(super) slots: BTreeMap<GroupId, Slot>,
    outcomes: BTreeMap<GroupId, Vec<Outcome>>,
    /// An upper bound on the revisions that the groups have reported.
    pub(super) revision: Slot,
}

/// The indices of one group's guards and steps in the whole transaction.
#[derive(Default)]
struct Share {
    guards: Vec<usize>,
    steps: Vec<usize>,
}

impl<G: Groups> Router<G> {
    /// Runs a cross-group transaction. Returns the group that rejected it (or else the coordinator), a revision, and the reply.
    pub(super) async fn transact(
        &self,
        guards: &[Guard],
        steps: &[Step],
    ) -> Result<(GroupId, Slot, Reply), Error> {
        let mut shares = BTreeMap::<GroupId, Share>::new();
        for (place, guard) in guards.iter().enumerate() {
            shares.entry(self.group_of(&guard.key)).or_default().guards.push(place);
        }
        for (place, step) in steps.iter().enumerate() {
            shares.entry(self.group_of(&step.key)).or_default().steps.push(place);
        }
        if let Some(&group) = shares.keys().find(|&&group| !self.admits(group)) {
            return Ok((group, Slot::NONE, MOVED));
        }
        let parts = shares.iter().map(|(&group, share)| {
            let guards = share.guards.iter().map(|&place| guards[place].clone()).collect();
            let steps = share.steps.iter().map(|&place| steps[place].clone()).collect();
            (group, Prepare { guards, steps, ..Prepare::default() })
        });
        let prepared = match self.prepare(parts.collect()).await? {
            Ok(prepared) => prepared,
            Err((group, Reply::Unmet(index))) => {
                let place = usize::try_from(index).ok().and_then(|index| shares[&group].guards.get(index));
                let place = place.map_or(0, |&place| u32::try_from(place).unwrap_or(u32::MAX));
                return Ok((group, Slot::NONE, Reply::Unmet(place)));
            }
            Err((group, reply)) => return Ok((group, Slot::NONE, reply)),
        };
        let (id, since) = (prepared.id, prepared.slots[&prepared.id.coordinator]);
        if !self.end(id.coordinator, id, true, since).await? {
            // A waiter timed out and aborted it. Nothing has changed.
            self.finish(&prepared, false).await;
            return Ok((id.coordinator, Slot::NONE, Reply::Locked { id, since }));
        }
        self.finish(&prepared, true).await;
        let mut outcomes = vec![Outcome::Unmet; steps.len()];
        for (group, of_group) in prepared.outcomes {
            for (&place, outcome) in shares[&group].steps.iter().zip(of_group) {
                outcomes[place] = outcome;
            }
        }
        // Revisions are per group, so a common one might be higher than a key's real revision.
        Ok((id.coordinator, Slot::NONE, Reply::Outcomes(outcomes)))
    }

    /// Prepares each group's part, with the first as coordinator. If a group refuses, aborts and returns that group and its
    /// reply.
    pub async fn prepare(
        &self,
        parts: Vec<(GroupId, Prepare)>,
    ) -> Result<Result<Prepared, (GroupId, Reply)>, Error> {
        let mut parts = parts.into_iter();
        let Some((coordinator, mut first)) = parts.next() else { return Err(G::unexpected()) };
        first.others = parts.as_slice().iter().map(|(group, _)| *group).collect();
        let (slot, reply) = self.propose(coordinator, self.dialect.encode(&Change::Prepare(first))).await?;
        let Reply::Prepared { revision, outcomes } = reply else { return Ok(Err((coordinator, reply))) };
        let id = TransactionId { coordinator, slot };
        let (slots, outcomes) = ([(coordinator, slot)].into(), [(coordinator, outcomes)].into());
        let mut prepared = Prepared { id, slots, outcomes, revision };
        let asked: Vec<_> = parts
            .map(|(group, part)| {
                let part = Change::Prepare(Prepare { id: Some(id), ..part });
                (group, self.groups.propose(group, self.dialect.encode(&part)))
            })
            .collect();
        let mut refused = None;
        for (group, answer) in asked {
            match decode_applied::<G>(answer.await) {
                Ok((slot, Reply::Prepared { revision, outcomes })) => {
                    prepared.slots.insert(group, slot);
                    prepared.outcomes.insert(group, outcomes);
                    prepared.revision = prepared.revision.max(revision);
                }
                Ok((_, reply)) => refused = Some(Ok((group, reply))),
                Err(error) => refused = Some(Err(error)),
            }
        }
        let Some(refused) = refused else { return Ok(Ok(prepared)) };
        self.give_up(&prepared).await;
        refused.map(Err)
    }

    /// Ends a transaction in a group. Returns whether it committed.
    pub async fn end(
        &self,
        group: GroupId,
        id: TransactionId,
        commit: bool,
        since: Slot,
    ) -> Result<bool, Error> {
        match self.propose(group, Change::End { id, commit, since }.encode()).await? {
            (_, Reply::Decided(Some(committed))) => Ok(committed),
            (_, REMOVED) => Ok(false),
            _ => Err(G::unexpected()),
        }
    }

    /// Aborts a transaction. Parts that do not respond are cleaned up by the requests that they block.
    pub(super) async fn give_up(&self, prepared: &Prepared) {
        let id = prepared.id;
        if let Ok(false) = self.end(id.coordinator, id, false, Slot::NONE).await {
            self.finish(prepared, false).await;
        }
    }

    /// Sends the coordinator's decision to the other groups.
    pub(super) async fn finish(&self, prepared: &Prepared, commit: bool) {
        let Prepared { id, slots, .. } = prepared;
        let others = slots.iter().filter(|(group, _)| **group != id.coordinator);
        let ends = others.map(|(&group, &since)| {
            self.groups.propose(group, Change::End { id: *id, commit, since }.encode())
        });
        for end in ends.collect::<Vec<_>>() {
            let _ = end.await; // On failure, the next request that it blocks ends it there.
        }
    }
}
