//! The store's changes as read from a group's log, including those of cross-group transactions.

use std::collections::BTreeMap;
use std::time::Duration;

use leasehold::client::{Client, ClientError, Event, Watch};
use leasehold::kv::{Change, Prepare};
use leasehold::spec::shard::{GroupId, Move, Partition, TransactionId};
use leasehold::spec::{Command, Slot};

/// The changes of one group, from a slot on.
pub(super) struct Feed {
    group: GroupId,
    client: Client,
    watch: Watch,
    prepared: BTreeMap<TransactionId, Vec<Prepare>>,
}

/// The change made in a slot.
pub(super) struct Done {
    pub(super) slot: Slot,
    pub(super) change: Change,
    /// The partitions that moved. If there are any, the keys merely came here from another group.
    pub(super) moves: Vec<(Partition, Move)>,
}

impl Feed {
    pub(super) fn new(group: GroupId, client: &Client, first: Slot) -> Self {
        Self { group, client: client.clone(), watch: client.watch(first), prepared: BTreeMap::new() }
    }

    /// Where to resume.
    pub(super) fn next_slot(&self) -> Slot {
        self.watch.next_slot()
    }

    /// Advances by one slot. Returns whether one arrived within `wait`, and its change, if any.
    pub(super) fn next_within(&mut self, wait: Duration) -> Result<(bool, Option<Done>), ClientError> {
        let Some(event) = self.watch.next_within(wait)? else { return Ok((false, None)) };
        let slot = event.slot;
        let done = match change(&event) {
            Some(Change::End { id, commit, since }) => self.end(slot, id, commit, since)?,
            Some(Change::Prepare(part)) => {
                self.prepared.entry(self.name(&part, slot)).or_default().push(part);
                None
            }
            Some(Change::Forget(_)) | None => None,
            Some(change) => Some(Done { slot, change, moves: Vec::new() }),
        };
        Ok((true, done))
    }

    fn name(&self, part: &Prepare, slot: Slot) -> TransactionId {
        part.id.unwrap_or(TransactionId { coordinator: self.group, slot })
    }

    fn end(
        &mut self,
        slot: Slot,
        id: TransactionId,
        commit: bool,
        since: Slot,
    ) -> Result<Option<Done>, ClientError> {
        let parts = match self.prepared.remove(&id) {
            Some(parts) => parts,
            None if commit => self.look_up(id, since, slot)?,
            None => Vec::new(),
        };
        if !commit || parts.is_empty() {
            return Ok(None);
        }
        let moves = parts.first().map(|part| part.moves.clone()).unwrap_or_default(); // Every part lists them all.
        let steps = parts.into_iter().flat_map(|part| part.steps).collect();
        Ok(Some(Done { slot, change: Change::steps(steps), moves }))
    }

    /// Fetches the parts that were prepared before this feed started; empty if the transaction ended before `slot`.
    fn look_up(&self, id: TransactionId, since: Slot, slot: Slot) -> Result<Vec<Prepare>, ClientError> {
        let (mut watch, mut parts) = (self.client.watch(since), Vec::new());
        while watch.next_slot() < slot {
            let timeout = self.client.timeout();
            let event = watch.next_within(timeout)?.ok_or(ClientError::NoAnswer(timeout))?;
            match change(&event) {
                Some(Change::Prepare(part)) if self.name(&part, event.slot) == id => parts.push(part),
                Some(Change::End { id: ended, .. }) if ended == id => return Ok(Vec::new()),
                _ => {}
            }
        }
        Ok(parts)
    }
}

/// The event's change, if it is a store update and was applied.
fn change(event: &Event) -> Option<Change> {
    match &event.command {
        Command::Update(update) if event.applied => Change::decode(&update.value.0),
        _ => None,
    }
}
