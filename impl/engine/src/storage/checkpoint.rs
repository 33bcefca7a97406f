//! Rebuilds state from a snapshot and the records after it, and checkpoints the state of the records before it.

use spec::internal::checkpoint as handler;
use spec::{Durable, Epoch, Record, ServerId, Slot, Snapshot};

use super::Storage;
use super::snapshot::{Content, Verified};
use crate::handlers::payload::Payload;
use crate::state_machine::StateMachine;
use crate::support::panic_context::PanicContext;
use crate::wire::members::InitialEpoch;

/// The state to keep from the records before a snapshot's record: incarnations, views, terms, missing slots, and the votes and
/// chosen values above the snapshot.
pub fn checkpoint(durable: &Durable<Payload>, slot: Slot) -> Vec<Record<Payload>> {
    handler::checkpoint(durable, slot)
}

/// The initial snapshot of a group founded at run time, with an empty state machine.
pub fn founded(initial_epoch: &InitialEpoch, machine: &impl StateMachine) -> Content {
    let (protocol, state) = (initial_epoch.snapshot(), machine.snapshot().unwrap_or_default().into());
    Content { protocol, state, ..Content::default() }
}

/// Whether a group's records refer to a snapshot at `slot` or later.
pub fn is_logged<'a>(slot: Slot, records: impl IntoIterator<Item = &'a Record<Payload>>) -> bool {
    records.into_iter().any(|record| matches!(record, Record::Snapshot(snapshot) if snapshot.slot >= slot))
}

/// The tombstone for a group that this server leaves in `epoch`: a snapshot record that marks it as removed. It has no file.
pub(crate) fn tombstone(epoch: &Epoch, applied: Slot, me: ServerId) -> Record<Payload> {
    let mut epoch = epoch.clone();
    epoch.removed.insert(me);
    let slot = applied.max(epoch.name).next();
    Record::Snapshot(Snapshot { slot, epoch: Some(Box::new(epoch)), ..Snapshot::default() })
}

/// The tombstone among a group's records, if there is one.
pub fn find_tombstone(records: &[Record<Payload>], me: ServerId) -> Option<(&Epoch, &Record<Payload>)> {
    records.iter().rev().find_map(|record| {
        let Record::Snapshot(Snapshot { slot, epoch: Some(epoch), .. }) = record else { return None };
        (epoch.removed.contains(me) && *slot > epoch.name).then_some((&**epoch, record))
    })
}

/// A group's state at start-up.
pub(crate) struct Start {
    pub(crate) durable: Durable<Payload>,
    /// The snapshot at the history's base, if there is one.
    pub(crate) snapshot: Option<Verified>,
    /// Warnings about unusable snapshots.
    pub(crate) alarms: Vec<String>,
}

/// Starts from the newest intact snapshot for which the log has all later records. The last one tried is the group's founding
/// snapshot, if any.
pub(crate) fn start(
    storage: &impl Storage,
    group: u16,
    founded: Option<&Content>,
    records: &[Record<Payload>],
) -> Start {
    let mut alarms = Vec::new();
    let open = |slot| storage.open_snapshot(group, slot).map_err(|error| error.to_string())?.verify();
    let kept = storage.snapshots(group).into_iter().map(open);
    for snapshot in kept.chain(founded.map(Verified::of).map(Ok)) {
        match snapshot {
            Ok(snapshot) => {
                if let Some(durable) = replay(Some(snapshot.head.protocol.clone()), records) {
                    return Start { durable, snapshot: Some(snapshot), alarms };
                }
            }
            Err(error) => alarms.push(format!("{error}. It is left as it is, and not used")),
        }
    }
    if let Some(durable) = replay(None, records) {
        return Start { durable, snapshot: None, alarms };
    }
    if alarms.is_empty() {
        alarms.push(format!("group {group} has no snapshot, but its log starts from one"));
    }
    Start { durable: handler::without_snapshot(records), snapshot: None, alarms }
}

/// A group's state at start-up, for storage tests.
#[cfg(test)]
pub(crate) fn start_of(
    storage: &impl Storage,
    group: u16,
    records: &[Record<Payload>],
) -> (Durable<Payload>, Option<Content>) {
    let Start { durable, snapshot, .. } = start(storage, group, None, records);
    (durable, snapshot.map(|snapshot| storage.read_snapshot(group, snapshot.head.slot()).unwrap()))
}

/// Applies the records on top of a snapshot. None if they depend on a later snapshot: skipping it would treat votes in the slots
/// that it covers as chosen.
pub fn replay(snapshot: Option<Snapshot>, records: &[Record<Payload>]) -> Option<Durable<Payload>> {
    let mut context = None;
    let records = (1_u64..).zip(records).map(|(number, record)| {
        context.replace(PanicContext::new(move || (number, record)));
        record
    });
    handler::replay(snapshot, records)
}

#[cfg(test)]
mod tests {
    use spec::{Command, ServerId, Span, View};

    use super::*;

    const VIEW: View = View::new(3, ServerId(1));

    fn vote(slot: u64) -> Record<Payload> {
        Record::Vote { view: VIEW, slot: Slot(slot), command: Command::Open { nonce: slot } }
    }

    fn snapshot(slot: u64) -> Snapshot {
        Snapshot { slot: Slot(slot), ..Snapshot::default() }
    }

    fn before() -> Vec<Record<Payload>> {
        vec![
            Record::Attempt(View::new(9, ServerId(0))),
            Record::GrantTerm(Span(12)),
            vote(1),
            vote(2),
            Record::Committed(Slot(2)),
            vote(4),
            Record::Learnt { slot: Slot(6), command: Command::Open { nonce: 6 } },
        ]
    }

    #[test]
    fn a_checkpoint_stands_for_every_record_before_it() {
        let all = replay(Some(snapshot(2)), &before()).unwrap();
        let kept = checkpoint(&before().into_iter().collect(), Slot(2));
        assert_eq!(replay(Some(snapshot(2)), &kept).unwrap(), all);
        // This also holds for a server that lost its disk, during and after recovery.
        let lost = [Record::Recovering(7), Record::Noted { server: ServerId(1), incarnation: 3 }];
        let term = Record::Recovered { promised: VIEW, attempted: VIEW, grant_term: Span(3) };
        for so_far in [lost.to_vec(), [&lost[..], &[term]].concat()] {
            let durable = so_far.iter().cloned().chain(before()).collect();
            let records = so_far.iter().cloned().chain(before()).collect::<Vec<_>>();
            let kept = checkpoint(&durable, Slot(2));
            let again = [records.clone(), kept.clone()].concat();
            assert_eq!(replay(Some(snapshot(2)), &kept), replay(Some(snapshot(2)), &records));
            assert_eq!(
                replay(Some(snapshot(2)), &again),
                replay(Some(snapshot(2)), &records),
                "both are there"
            );
        }
        assert_eq!((all.promised, all.grant_term, all.history.last()), (VIEW, Span(12), Slot(6)));
    }

    #[test]
    fn a_checkpoint_has_what_was_voted_for_and_chosen_once() {
        let learnt = |slot| Record::Learnt { slot: Slot(slot), command: Command::Open { nonce: slot } };
        // Slot 4 was never voted for here, slot 6 is open, slot 7 was chosen before it.
        let records =
            [vote(1), vote(2), vote(3), learnt(4), vote(5), Record::Committed(Slot(5)), vote(6), vote(7)];
        let records = [&records[..], &[learnt(7)]].concat();
        let durable = records.iter().cloned().collect();
        let kept = checkpoint(&durable, Slot(2));
        let values = kept.iter().skip_while(|record| !matches!(record, Record::Vote { .. }));
        let committed = Record::Committed(Slot(5));
        assert!(
            values.eq(&[vote(3), learnt(4), vote(5), vote(6), vote(7), learnt(7), committed]),
            "{kept:?}"
        );
        assert_eq!(replay(Some(snapshot(2)), &kept), replay(Some(snapshot(2)), &records));
    }

    #[test]
    fn an_older_snapshot_does_only_where_the_log_has_what_the_newer_one_stands_for() {
        let with = |slot| before().into_iter().chain([Record::Snapshot(snapshot(slot))]).collect::<Vec<_>>();
        assert_eq!(replay(Some(snapshot(1)), &with(2)).unwrap().history.committed(), Slot(2));
        assert!(replay(None, &with(2)).is_some(), "the log has everything");
        assert_eq!(replay(Some(snapshot(1)), &with(5)), None, "slot 3 is in the newer snapshot only");
    }

    #[test]
    fn damage_before_the_record_of_an_unwritten_snapshot_costs_votes_and_not_the_older_snapshot() {
        let damage = Record::Lacks { up_to: Slot(3), snapshot: false };
        let records = [damage, vote(4), Record::Snapshot(snapshot(5)), vote(6), Record::Committed(Slot(6))];
        let durable = replay(Some(snapshot(2)), &records).unwrap();
        assert_eq!(
            (durable.history.base(), durable.history.committed(), durable.lacks),
            (Slot(2), Slot(2), Slot(5))
        );
        assert_eq!(durable.history.above(Slot(2)).map(|(slot, _)| slot).collect::<Vec<_>>(), [Slot(6)]);
    }
}
