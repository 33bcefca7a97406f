//! Freezes all groups for a moment, which gives slots that were all the latest at once and split no transaction.
//!
//! A freeze changes nothing, so the groups need no common decision. Each coordinates its own, and whoever waits there can end it
//! without any other group. A group freezes only when it has no prepared transaction. So that this moment comes on a busy store,
//! [holds](crate::kv::holds) first keep new transactions out. `model groups` checks both rules.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use leasehold_engine::support::error::Error;
use spec::Slot;
use spec::shard::{GroupId, TransactionId};

use super::{Groups, PAUSE, REMOVED, Router, TIMEOUT};
use crate::kv::holds::Hold;
use crate::kv::{Change, Prepare, Query, Reply};
use crate::pending::join_all;

type Slots = BTreeMap<GroupId, Slot>;

/// A freeze of all groups.
#[derive(Clone, Debug)]
pub struct Frozen {
    /// The slot at which each group is frozen.
    pub(crate) slots: Slots,
}

impl<G: Groups> Router<G> {
    /// Blocks all changes until [`Self::thaw`], but keys still expire. In a group where a change has waited for a second, the freeze
    /// ends earlier.
    pub async fn freeze(&self) -> Result<Frozen, Error> {
        let mut waited = Duration::ZERO;
        loop {
            self.learn().await?;
            let (groups, mut holds, mut slots) = (self.groups(), Slots::new(), Slots::new());
            let attempt = self.freeze_each(&groups, &mut holds, &mut slots).await;
            self.release(holds).await;
            if attempt.is_ok() && self.groups().iter().all(|group| slots.contains_key(group)) {
                return Ok(Frozen { slots });
            }
            self.release(slots).await;
            attempt?;
            waited += TIMEOUT; // About what a failed attempt costs.
            self.rest(PAUSE, &mut waited).await?;
        }
    }

    /// Ends a freeze. Returns whether it held throughout in every group, so that no client changed anything.
    pub async fn thaw(&self, frozen: &Frozen) -> Result<bool, Error> {
        let mut ends = Vec::new();
        for (&group, &slot) in &frozen.slots {
            ends.push(self.end(group, TransactionId { coordinator: group, slot }, true, slot));
        }
        join_all(ends).await.into_iter().try_fold(true, |has_held, ended| Ok(ended? && has_held))
    }

    /// One attempt. Whatever it has begun is in `holds` and `slots`, also after an error.
    async fn freeze_each(
        &self,
        groups: &BTreeSet<GroupId>,
        holds: &mut Slots,
        slots: &mut Slots,
    ) -> Result<(), Error> {
        let groups: Vec<_> = groups.iter().copied().collect();
        let asked = groups.iter().map(|&group| self.hold_all(group)).collect();
        note_slots(&groups, join_all(asked).await, holds)?;
        // The first goes alone. Otherwise two clients could each freeze some groups, and wait for the others.
        for groups in <[_; 2]>::from(groups.split_at(groups.len().min(1))) {
            let asked =
                groups.iter().map(|group| self.freeze_one(*group, holds.get(group).copied())).collect();
            note_slots(groups, join_all(asked).await, slots)?;
            if slots.is_empty() {
                return Ok(());
            }
        }
        // Keys may have moved to a new group since the directory was asked. From now on none can.
        self.learn().await.map(drop)
    }

    /// None if the group gives no hold, as before its first quota. The freeze then needs luck on a busy store.
    pub(super) async fn hold_all(&self, group: GroupId) -> Result<Option<Slot>, Error> {
        let (slot, reply) = self.propose(group, Hold::Prefix(Vec::new()).encode()).await?;
        Ok(matches!(reply, Reply::Prepared { .. }).then_some(slot))
    }

    /// Waits for a group's transactions to end, and freezes it. None if it was removed, or a writer has ended the hold.
    async fn freeze_one(&self, group: GroupId, hold: Option<Slot>) -> Result<Option<Slot>, Error> {
        let mut waited = Duration::ZERO;
        let freeze: Change = Change::Prepare(Prepare { freezes: true, ..Prepare::default() });
        loop {
            let (id, since) = match self.propose(group, freeze.encode()).await? {
                (slot, Reply::Prepared { .. }) => return Ok(Some(slot)),
                (_, Reply::Locked { id, since }) => (id, since),
                (_, REMOVED) => return Ok(None),
                _ => return Err(G::unexpected()),
            };
            if let Some(hold) = hold
                && self.query(group, Query::Decision(hold).encode()).await? != Reply::Decided(None)
            {
                return Ok(None);
            }
            self.await_end(group, id, since, &mut waited).await?;
        }
    }
}

/// Keeps the slot of each group that gave one, also if another has failed.
fn note_slots<E>(
    groups: &[GroupId],
    answers: Vec<Result<Option<Slot>, E>>,
    slots: &mut Slots,
) -> Result<(), E> {
    slots.extend(
        groups.iter().zip(&answers).filter_map(|(&group, answer)| Some((group, (*answer.as_ref().ok()?)?))),
    );
    answers.into_iter().try_for_each(|answer| answer.map(drop))
}
