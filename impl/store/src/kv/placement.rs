//! Where data lives: the directory's record of each group's members, and which updates take an operator.

use serde::{Deserialize, Serialize};
use spec::Epoch;
use spec::shard::{DIRECTORY, GroupId};

use super::encode;
use super::request::Change;
use super::sharing::Sharing;

/// No change has this tag, so a release without the record answers that the update is malformed, and changes nothing.
const TAG: u8 = 0x7C;
/// The tag of [`Change::Transaction`]. Changes up to there only name keys.
const TRANSACTION_TAG: u8 = 5;

/// An update of the directory: a group has entered this epoch, and needs none of the servers that have left.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Placement {
    pub(super) group: GroupId,
    pub(super) epoch: Epoch,
}

impl Placement {
    pub(super) fn encode(&self) -> Vec<u8> {
        encode(&(TAG, self))
    }

    pub(super) fn decode(update: &[u8]) -> Option<Self> {
        postcard::from_bytes(update.strip_prefix(&[TAG])?).ok()
    }

    /// Whether this store is the directory, the group exists, and no epoch as late is recorded.
    pub(super) fn is_news(&self, sharing: &Sharing) -> bool {
        sharing.shard.group() == DIRECTORY
            && (DIRECTORY + 1..sharing.groups()).contains(&self.group)
            && sharing.retired.removed.iter().all(|&(group, _)| group != self.group)
            && sharing
                .members
                .iter()
                .all(|(group, known)| *group != self.group || known.name < self.epoch.name)
    }

    pub(super) fn record(self, sharing: &mut Sharing) {
        if self.is_news(sharing) {
            sharing.members.retain(|(group, _)| *group != self.group);
            sharing.members.push((self.group, self.epoch));
        }
    }
}

/// Whether an update decides where data lives. Ending a move does not: whoever waits for it must be able to do that.
pub(super) fn needs_operator(update: &[u8]) -> bool {
    if update.first().is_some_and(|&tag| tag <= TRANSACTION_TAG) {
        return false; // The usual case, which is not worth decoding twice.
    }
    match postcard::from_bytes::<Change<&[u8]>>(update) {
        Ok(Change::Found { .. } | Change::Close(_) | Change::Remove { .. }) => true,
        Ok(Change::Prepare(part)) => !part.moves.is_empty(),
        Ok(_) => false,
        Err(_) => Placement::decode(update).is_some(),
    }
}

#[cfg(test)]
mod tests {
    use leasehold_engine::state_machine::Extension;
    use leasehold_engine::state_machine::StateMachine;
    use spec::shard::{Move, TransactionId};
    use spec::{Membership, ServerId, ServerSet, Slot};

    use super::*;
    use crate::kv::control::Control;
    use crate::kv::{Prepare, Reply, Store};

    fn epoch(name: u64) -> Epoch {
        let membership = Membership::of([ServerId(3)].into_iter().collect());
        Epoch { name: Slot(name), membership, contacts: vec![1], removed: ServerSet::EMPTY }
    }

    #[test]
    fn the_directory_keeps_the_latest_members_once_every_server_can() {
        let (mut store, record) =
            (Store::shard(0, 2), |group, name| Placement { group, epoch: epoch(name) }.encode());
        assert_eq!(store.record_epoch(1, &epoch(5)), None);
        assert_eq!(store.apply(Slot(1), &record(1, 5)), Reply::Malformed.encode());
        assert_eq!(store.recorded_epochs(), []);
        store.apply(Slot(2), &Control::Begin(1 << 20).encode());
        assert_eq!(store.record_epoch(1, &epoch(5)), Some(record(1, 5)));
        for (slot, update) in
            (3..).zip([record(1, 5), record(1, 9), record(1, 7), record(2, 11), record(0, 11)])
        {
            store.apply(Slot(slot), &update);
        }
        let mut restored = Store::shard(0, 2);
        restored.restore(&store.snapshot().unwrap()).unwrap();
        assert_eq!(restored.recorded_epochs(), [(1, epoch(9))]);
    }

    #[test]
    fn only_what_places_data_needs_an_operator() {
        let id = TransactionId { coordinator: 0, slot: Slot(1) };
        let moves = vec![(7, Move { from: 0, to: 1 })];
        for (change, needs) in [
            (Change::Found { group: 1, initial_epoch: Vec::new() }, true),
            (Change::Close(1), true),
            (Change::Remove { group: 1, last: Slot(1) }, true),
            (Change::Prepare(Prepare { moves, ..Prepare::default() }), true),
            (Change::Prepare(Prepare { freezes: true, ..Prepare::default() }), false),
            (Change::End { id, commit: true, since: Slot(1) }, false),
            (Change::Forget(vec![Slot(1)]), false),
            (Change::steps(Vec::new()), false),
        ] {
            let update = change.encode();
            // The same tag in two bytes, which the store decodes alike.
            let padded = [&[update[0] | 0x80, 0], &update[1..]].concat();
            assert_eq!([needs_operator(&update), needs_operator(&padded)], [needs; 2], "{change:?}");
        }
        assert_eq!(Change::steps(Vec::new()).encode()[0], TRANSACTION_TAG);
        assert!(needs_operator(&Placement { group: 1, epoch: epoch(5) }.encode()));
    }
}
