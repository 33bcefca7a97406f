//! Ends transactions whose clients have gone.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::pin::Pin;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use leasehold_engine::support::error::Error;
use spec::Slot;
use spec::shard::{DIRECTORY, GroupId, TransactionId};

use super::{Groups, PAUSE, PAUSE_MAX, REMOVED, Router, TIMEOUT};
use crate::kv::control::Inquiry;
use crate::kv::{Action, Change, Query, Reply, Step};
use crate::pending::join_all;

/// Most transactions end sooner, and nobody needs to ask how far they are.
const FIRST_LOOK: Duration = Duration::from_millis(50);
const LOOKS_IN_EXTRA_WAIT: u32 = 16;

/// The fields of [`Reply::Unfinished`].
pub(super) type Unfinished = (Vec<(TransactionId, Slot)>, Vec<(Slot, Vec<GroupId>)>);

/// Committed transactions by their slots, each with the groups that are not known to have finished it.
type Awaited = BTreeMap<Slot, BTreeSet<GroupId>>;

type Task<'a, E> = Pin<Box<dyn Future<Output = Result<(), E>> + Send + 'a>>;

impl<G: Groups> Router<G> {
    /// Waits for a transaction to end in a group. Aborts it after `TIMEOUT` without progress, since its initiator may have died.
    pub(super) async fn await_end(
        &self,
        group: GroupId,
        id: TransactionId,
        since: Slot,
        waited: &mut Duration,
    ) -> Result<(), Error> {
        let extra = self.groups.extra_wait().min(self.groups.timeout() / 2);
        let (mut look_at, mut latest_part, mut pause) = (*waited + FIRST_LOOK, None, PAUSE);
        loop {
            // Only pauses count as waiting, so they must not be much shorter than the queries between them.
            self.rest(pause + extra / LOOKS_IN_EXTRA_WAIT, waited).await?;
            pause = (2 * pause).min(PAUSE_MAX);
            let decided = self.query(id.coordinator, Query::Decision(id.slot).encode()).await?;
            match if decided == REMOVED { Reply::Decided(Some(false)) } else { decided } {
                Reply::Decided(Some(_)) if group == id.coordinator => return Ok(()),
                // A read-only client cannot end it, and waits for someone else to.
                Reply::Decided(Some(commit)) => {
                    let _ = self.end(group, id, commit, since).await;
                    return Ok(());
                }
                Reply::Decided(None) if *waited >= look_at => {
                    let part = self.latest_parts(group, &[id]).await?[0];
                    if latest_part.replace(part) == Some(part) {
                        let _ = self.end(id.coordinator, id, false, Slot::NONE).await;
                    } else {
                        look_at = *waited + extra + TIMEOUT - FIRST_LOOK;
                    }
                }
                Reply::Decided(None) => {}
                _ => return Err(G::unexpected()),
            }
        }
    }

    /// For each of these transactions, a name that changes while it advances in a group: a move is named by the slot of its latest
    /// part there. Any other has one part, and keeps its id.
    async fn latest_parts(&self, group: GroupId, ids: &[TransactionId]) -> Result<Vec<TransactionId>, Error> {
        let moves = match ids.iter().any(|id| id.coordinator == DIRECTORY) {
            true => self.prepared_moves(group).await?.unwrap_or_default(),
            false => Vec::new(),
        };
        let latest = |id| moves.iter().find(|(it, _)| *it == id).map(|&(_, slot)| slot);
        Ok(ids
            .iter()
            .map(|&id| latest(id).map_or(id, |slot| TransactionId { coordinator: group, slot }))
            .collect())
    }

    /// The answer to [`Inquiry::Moves`]; none from a removed group.
    pub(super) async fn prepared_moves(
        &self,
        group: GroupId,
    ) -> Result<Option<Vec<(TransactionId, Slot)>>, Error> {
        let Reply::Found(found) = self.query(group, Inquiry::Moves.encode()).await? else {
            return Ok(None);
        };
        postcard::from_bytes(&found).map(Some).map_err(|_| G::unexpected())
    }

    /// If a transaction has locked one of these keys, and another group has to decide it: that group.
    pub async fn awaited_group(&self, keys: Vec<Vec<u8>>) -> Result<Option<GroupId>, Error> {
        let mut looks = BTreeMap::<GroupId, Vec<Step>>::new();
        for key in keys {
            looks.entry(self.group_of(&key)).or_default().push(Step::new(key, Action::Look));
        }
        for (group, looks) in looks {
            match self.query(group, Query::Read(looks).encode()).await? {
                Reply::Locked { id, .. } if id.coordinator != group => return Ok(Some(id.coordinator)),
                _ => {}
            }
        }
        Ok(None)
    }

    /// Ends abandoned transactions that a group prepared or coordinated. `known` holds those found by the previous call, which
    /// should be long ago. A group that does not answer holds up only its own transactions, and the call may be cancelled.
    pub async fn tend(&self, group: GroupId, known: &mut BTreeSet<TransactionId>) -> Result<(), Error> {
        let (prepared, committed) = self.unfinished(group).await?;
        let own = |slot| TransactionId { coordinator: group, slot };
        let ids: Vec<_> = prepared.iter().map(|&(id, _)| id).collect();
        let parts = self.latest_parts(group, &ids).await?;
        let found = parts.iter().copied().chain(committed.iter().map(|&(slot, _)| own(slot)));
        let earlier = std::mem::replace(known, found.collect());
        let committed = committed.into_iter().filter(|&(slot, _)| earlier.contains(&own(slot)));
        let awaited: Awaited = committed.map(|(slot, others)| (slot, others.into_iter().collect())).collect();
        let others: BTreeSet<_> = awaited.values().flatten().copied().collect();
        let awaited = Mutex::new(awaited);
        let mut tasks = Vec::<Task<'_, Error>>::new();
        for ((id, since), _) in prepared.into_iter().zip(parts).filter(|(_, part)| earlier.contains(part)) {
            tasks.push(Box::pin(self.resolve(group, id, since)));
        }
        for other in others {
            tasks.push(Box::pin(self.forget_finished(group, other, &awaited)));
        }
        join_all(tasks).await.into_iter().collect::<Result<(), _>>()?;
        let awaited = awaited.into_inner().unwrap_or_else(PoisonError::into_inner);
        for (slot, _) in awaited.into_iter().filter(|(_, others)| others.is_empty()) {
            known.remove(&own(slot));
        }
        Ok(())
    }

    /// Aborts a transaction unless it is decided, and ends it in a group.
    async fn resolve(&self, group: GroupId, id: TransactionId, since: Slot) -> Result<(), Error> {
        if !self.groups().contains(&id.coordinator) {
            self.learn().await?; // It may be a new group, which has committed.
        }
        let is_there = self.groups().contains(&id.coordinator); // A client can name any group.
        let commit = is_there && self.end(id.coordinator, id, false, Slot::NONE).await?;
        if id.coordinator != group {
            self.end(group, id, commit, since).await?;
        }
        Ok(())
    }

    /// Asks `other` what it has finished, and has the coordinator forget what it was the last to finish.
    async fn forget_finished(
        &self,
        coordinator: GroupId,
        other: GroupId,
        awaited: &Mutex<Awaited>,
    ) -> Result<(), Error> {
        let prepared: BTreeSet<_> = self.unfinished(other).await?.0.into_iter().map(|(id, _)| id).collect();
        let mut over = Vec::new();
        for (&slot, others) in awaited.lock().unwrap_or_else(PoisonError::into_inner).iter_mut() {
            if !prepared.contains(&TransactionId { coordinator, slot })
                && others.remove(&other)
                && others.is_empty()
            {
                over.push(slot);
            }
        }
        if !over.is_empty() {
            self.propose(coordinator, Change::Forget(over).encode()).await?;
        }
        Ok(())
    }

    pub(super) async fn unfinished(&self, group: GroupId) -> Result<Unfinished, Error> {
        match self.query(group, Query::Unfinished.encode()).await? {
            Reply::Unfinished { prepared, committed } => Ok((prepared, committed)),
            REMOVED => Ok(Unfinished::default()),
            _ => Err(G::unexpected()),
        }
    }
}
