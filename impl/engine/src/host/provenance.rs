//! What a snapshot says of the log that it replaces, beside the state and the sessions' results.

use spec::internal::audit::Audit;
use spec::{SessionId, Slot};

use crate::storage::snapshot::Content;

/// A snapshot has its provenance as the result of this session, which no client has.
const RESERVED: SessionId = SessionId(Slot::NONE);
/// What 0.1.7 reads before and after `last_update`: that it must not compare the snapshot's running hash, and two slots of that hash.
const VOID_HASH: (u32, bool) = (0, true);
type HashSlots = (u64, u64);

#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(super) struct Provenance {
    /// The snapshot's last update; only for a machine that keeps its state on its own disk.
    pub(super) last_update: Option<Slot>,
    /// The version of the log's [switch](super::switch), or 0.
    pub(super) switch: u32,
    /// The audit begins with the switch.
    pub(super) audit: Option<Audit>,
}

impl Provenance {
    pub(super) fn of(head: &Content) -> Self {
        // An earlier release copies the entry into later snapshots, where it does not hold.
        let entry = head.results.get(&RESERVED).filter(|(slot, _)| *slot == head.slot());
        let Some(((_, last_update), rest)) =
            entry.and_then(|(_, bytes)| postcard::take_from_bytes::<((u32, bool), _)>(&bytes.0).ok())
        else {
            return Self::default();
        };
        let (_, switch, audit) = postcard::from_bytes::<(HashSlots, _, _)>(rest).unwrap_or_default();
        Self { last_update, switch, audit }
    }

    /// Takes the provenance out of a snapshot's results.
    pub(super) fn take(head: &mut Content) -> Self {
        let provenance = Self::of(head);
        head.results.remove(&RESERVED);
        provenance
    }

    pub(super) fn save(&self, head: &mut Content) {
        let stored = (VOID_HASH, self.last_update, HashSlots::default(), self.switch, &self.audit);
        let bytes = postcard::to_vec(&stored).expect("writing plain data to memory cannot fail");
        head.results.insert(RESERVED, (head.slot(), bytes.into()));
    }
}

/// An upper bound on the numbers of a snapshot's updates.
pub(crate) fn last_update(head: &Content) -> Slot {
    Provenance::of(head).last_update.unwrap_or(head.number())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn head(stored: &[u8]) -> Content {
        let mut head = Content::default();
        head.protocol.slot = Slot(9);
        head.results.insert(RESERVED, (Slot(9), stored.into()));
        head
    }

    #[test]
    fn a_provenance_keeps_its_format() {
        let mut audit = Audit::settled_at(Slot(3), 2);
        audit.on_update(Slot(7), Some(8));
        let (provenance, mut saved) =
            (Provenance { last_update: Some(Slot(7)), switch: 4, audit: Some(audit) }, head(&[]));
        provenance.save(&mut saved);
        assert_eq!(saved, head(&[0, 1, 1, 7, 0, 0, 4, 1, 3, 3, 7, 0, 0, 2, 1, 0, 1, 8]));
        assert_eq!((Provenance::take(&mut saved), saved.results.len()), (provenance, 0));
    }

    #[test]
    fn a_snapshot_of_an_earlier_release_names_its_last_update_and_has_no_audit() {
        for stored in [&[0, 1, 1, 7][..], &[0, 1, 1, 7, 5], &[2, 0, 1, 7, 5, 3]] {
            let expected = Provenance { last_update: Some(Slot(7)), ..Provenance::default() };
            assert_eq!(Provenance::of(&head(stored)), expected);
        }
    }
}
