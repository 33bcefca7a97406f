//! The feed of servers that make no notes, as far as it follows from the requests in their log.

use std::collections::BTreeMap;

use leasehold_engine::members::Foundation;
use spec::shard::{DIRECTORY, GroupId, TransactionId};
use spec::{Command, Slot};

use crate::client::multiplexer::Target;
use crate::client::watch::{Ahead, ONE_REQUEST, fetch};
use crate::client::{Client, ClientError, Event};
use crate::kv::effect::{Applied, Commit, Effect, Regroup};
use crate::kv::router::Groups;
use crate::kv::{Change, GROUPS_MAX, Prepare};

/// How many servers are asked in turn for slots that one of them has already reported.
const ASKS_MAX: u32 = 20;

/// Reads one group's requests.
#[derive(Debug)]
pub(super) struct Requests {
    group: GroupId,
    /// The first slot that was read.
    first: Slot,
    prepared: BTreeMap<TransactionId, Vec<Prepare>>,
    ahead: Ahead,
}

impl Requests {
    pub(super) fn new(group: GroupId, first: Slot) -> Self {
        Self { group, first, prepared: BTreeMap::new(), ahead: ONE_REQUEST }
    }

    /// The consecutive slots from `next` on that a server has. After an error it must not be used again.
    pub(super) async fn read(
        &mut self,
        client: &Client,
        target: Target,
        next: Slot,
    ) -> Result<Vec<Applied>, ClientError> {
        let (events, ahead) = fetch(client.clone(), target, next, self.ahead).await?;
        self.ahead = ahead;
        let mut slots = Vec::new();
        for event in events {
            let mut applied = Applied::new(self.group, event.slot);
            match change(&event) {
                Some(Change::Prepare(part)) => {
                    self.prepared.entry(self.name(&part, event.slot)).or_default().push(part);
                }
                Some(Change::End { id, commit, since }) => {
                    let mut parts = self.prepared.remove(&id).unwrap_or_default();
                    if commit && since < self.first {
                        parts = self.look_up(client, id, since, event.slot).await?;
                    }
                    if commit && parts.first().is_some_and(|part| !part.freezes) {
                        (applied.commit, applied.effects) = self.committed(id, parts);
                    }
                }
                Some(Change::Found { group, foundation }) if self.group == DIRECTORY => {
                    let is_valid = group < GROUPS_MAX && Foundation::decode(&foundation).is_some();
                    applied.regroup = is_valid.then_some(Regroup::Founded(group));
                }
                Some(Change::Remove { group, last }) if self.group == DIRECTORY && group != DIRECTORY => {
                    applied.regroup = Some(Regroup::Removed(group, last));
                }
                Some(change) => applied.effects = Effect::of_request(change),
                None => {}
            }
            slots.push(applied);
        }
        Ok(slots)
    }

    fn name(&self, part: &Prepare, slot: Slot) -> TransactionId {
        part.id.unwrap_or(TransactionId { coordinator: self.group, slot })
    }

    fn committed(&self, id: TransactionId, parts: Vec<Prepare>) -> (Option<Commit>, Vec<Effect>) {
        let ways = || parts.iter().flat_map(|part| &part.moves).map(|(_, way)| way);
        let sources = ways().filter(|way| way.to == self.group && way.from != self.group).map(|way| way.from);
        let others = parts.iter().flat_map(|part| part.others.iter().copied()).collect();
        let moves = ways().next().is_some();
        let commit = Commit { id, others, sources: sources.collect(), moves };
        (Some(commit), Effect::of_committed(parts.into_iter().flat_map(|part| part.steps).collect(), moves))
    }

    /// Fetches the parts of a transaction that was prepared before this reader began; none if it ended before `slot`.
    async fn look_up(
        &self,
        client: &Client,
        id: TransactionId,
        since: Slot,
        slot: Slot,
    ) -> Result<Vec<Prepare>, ClientError> {
        let (mut next, mut parts, mut in_vain) = (since.max(Slot(1)), Vec::new(), 0);
        while next < slot {
            let target = if in_vain == 0 { Target::Any } else { Target::Next };
            let (events, _) = fetch(client.clone(), target, next, ONE_REQUEST).await?;
            in_vain = if events.is_empty() { in_vain + 1 } else { 0 };
            if in_vain == ASKS_MAX {
                return Err(client.late());
            }
            for event in events.iter().take_while(|event| event.slot < slot) {
                next = event.slot.next();
                match change(event) {
                    Some(Change::Prepare(part)) if self.name(&part, event.slot) == id => parts.push(part),
                    Some(Change::End { id: ended, .. }) if ended == id => return Ok(Vec::new()),
                    _ => {}
                }
            }
        }
        Ok(parts)
    }
}

/// The event's change, if it is a store update and was not refused.
fn change(event: &Event) -> Option<Change> {
    match &event.command {
        Command::Update(update) if event.applied => Change::decode(&update.value.0),
        _ => None,
    }
}
