//! What a log keeps when it is trimmed, and where a start begins. The model's property *checkpoints* tries both on every durable
//! state that it reaches.

use alloc::vec::Vec;

use crate::{Durable, Incarnation, Record, Slot, Snapshot, Value, View};

/// A log with more consecutive slots missing than this cannot make up for a lost snapshot.
const GAP_SLOTS_MAX: u64 = 1 << 20;

/// The state to keep from the records before a snapshot's record: incarnations, views, terms, missing slots, and the votes and
/// chosen values above the snapshot.
pub fn checkpoint<V: Value>(durable: &Durable<V>, slot: Slot) -> Vec<Record<V>> {
    let Durable { attempted, promised, grant_term, incarnation, .. } = *durable;
    let mut records = Vec::new();
    if incarnation > 0 {
        records.push(Record::Recovering(incarnation));
    }
    if incarnation > 0 && !durable.recovering {
        records.push(Record::Recovered { promised, attempted, grant_term });
    }
    if durable.lacks > durable.history.committed() {
        records.push(Record::Lacks { up_to: durable.lacks, snapshot: false });
    }
    let noted = durable.noted.iter();
    records.extend(noted.map(|(&server, &incarnation)| Record::Noted { server, incarnation }));
    records.extend([Record::Attempt(attempted), Record::Promise(promised), Record::GrantTerm(grant_term)]);
    let committed = durable.history.committed();
    for (slot, entry) in durable.history.above(slot) {
        let command = || entry.command.clone();
        if entry.view > View::NONE {
            records.push(Record::Vote { view: entry.view, slot, command: command() });
        }
        if entry.committed && (slot > committed || entry.view == View::NONE) {
            records.push(Record::Learnt { slot, command: command() });
        }
    }
    // Comes after the votes that it covers, so that most values are written only once.
    if committed > slot {
        records.push(Record::Committed(committed));
    }
    records
}

/// Applies the records on top of a snapshot. None if they depend on a later snapshot: skipping it would treat votes in the slots
/// that it covers as chosen.
pub fn replay<'a, V: Value + 'a>(
    snapshot: Option<Snapshot>,
    records: impl IntoIterator<Item = &'a Record<V>>,
) -> Option<Durable<V>> {
    let mut durable = Durable::default();
    durable.apply(Record::Snapshot(snapshot.unwrap_or_default()));
    for record in records {
        match record {
            Record::Snapshot(later) if later.slot > durable.history.committed() => {
                if durable.lacks <= durable.history.committed() {
                    return None;
                }
                // The log is damaged before this record, so the server relearns slots anyway. It need not lose this snapshot too.
                durable.apply(Record::Lacks { up_to: later.slot, snapshot: false });
            }
            Record::Snapshot(_) => {}
            Record::Vote { slot, .. } | Record::Learnt { slot, .. }
                if slot.0 > durable.history.last().0.saturating_add(GAP_SLOTS_MAX) =>
            {
                return None;
            }
            _ => durable.apply(record.clone()),
        }
    }
    Some(durable)
}

/// The state of a log that no snapshot fits. The votes above the snapshot survive, and the slots that it covered must be relearnt
/// before the server takes part.
pub fn without_snapshot<V: Value>(records: &[Record<V>]) -> Durable<V> {
    records.iter().cloned().chain([Record::Lacks { up_to: Slot::NONE, snapshot: true }]).collect()
}

/// The record that begins a recovery. A start must add it if no record mentions the disk's incarnation: the earlier state is lost.
pub fn begin_recovery<V>(durable: &Durable<V>, disk: Incarnation) -> Option<Record<V>> {
    (disk > durable.incarnation).then_some(Record::Recovering(disk))
}
