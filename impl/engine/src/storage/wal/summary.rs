//! Summaries of a log, without its values: a second copy of the state that a server must not forget.
//!
//! Every write ends with a summary of all records so far. If earlier data is damaged, the summary gives the views and terms
//! promised there, and the highest slot whose vote may be lost. A summary is derived from the records, so damage to the summary
//! itself loses nothing.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use spec::{Durable, Record, Slot};

use super::format::{self, FRAME_HEADER_BYTES, FrameKind, Label, Position};
use crate::handlers::payload::Payload;
use crate::storage::checkpoint::checkpoint;

/// Running totals of one group's records.
#[derive(Clone, Default, Debug)]
struct GroupTotals {
    /// Views and terms; no values.
    durable: Durable<Payload>,
    /// The highest slot in any record.
    highest: Slot,
}

impl GroupTotals {
    fn add(&mut self, record: &Record<Payload>) {
        match record {
            Record::Vote { view, slot, .. } => {
                self.durable.apply(Record::Promise(*view));
                self.highest = self.highest.max(*slot);
            }
            Record::Learnt { slot, .. } | Record::Committed(slot) => self.highest = self.highest.max(*slot),
            Record::Snapshot(snapshot) => self.highest = self.highest.max(snapshot.slot),
            Record::Lacks { up_to, .. } => self.highest = self.highest.max(*up_to),
            other => self.durable.apply(other.clone()),
        }
    }
}

/// Running totals for all groups.
#[derive(Clone, Default, Debug)]
pub(super) struct Totals(BTreeMap<u16, GroupTotals>);

impl Totals {
    pub(super) fn add(&mut self, group: u16, record: &Record<Payload>) {
        self.0.entry(group).or_default().add(record);
    }

    /// Merges a summary into the totals.
    pub(super) fn add_summary(&mut self, summary: &Summary) {
        for GroupSummary { group, highest, records } in &summary.groups {
            let totals = self.0.entry(*group).or_default();
            records.iter().for_each(|record| totals.add(record));
            totals.highest = totals.highest.max(*highest);
        }
    }

    /// The summary of the records so far.
    pub(super) fn summary(&self, boots: u64, incarnation: u64) -> Summary {
        let group = |(&group, totals): (&u16, &GroupTotals)| GroupSummary {
            group,
            highest: totals.highest,
            records: checkpoint(&totals.durable, Slot::NONE),
        };
        Summary { boots, incarnation, groups: self.0.iter().map(group).collect() }
    }
}

/// Stand-ins for lost `records`, which must be all the records up to some point.
pub fn stand_in<'a>(
    records: impl IntoIterator<Item = &'a (u16, Record<Payload>)>,
) -> Vec<(u16, Record<Payload>)> {
    let mut totals = Totals::default();
    records.into_iter().for_each(|(group, record)| totals.add(*group, record));
    totals.summary(0, 0).stand_in().collect()
}

/// The body of a summary frame.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Summary {
    /// How often the directory was opened.
    pub(super) boots: u64,
    /// Which of the server's disks it is on.
    pub(super) incarnation: u64,
    /// Every group that has a record.
    pub(super) groups: Vec<GroupSummary>,
}

/// One group's part of a summary.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct GroupSummary {
    pub(super) group: u16,
    /// The highest slot in any record.
    pub(super) highest: Slot,
    /// A condensed equivalent of all records about views and terms.
    pub(super) records: Vec<Record<Payload>>,
}

impl Summary {
    /// Stand-ins for all earlier records: views, terms, and the slot up to which votes are missing.
    pub(super) fn stand_in(&self) -> impl Iterator<Item = (u16, Record<Payload>)> {
        self.groups.iter().flat_map(|GroupSummary { group, highest, records }| {
            let lacks = Record::Lacks { up_to: *highest, snapshot: false };
            records.iter().cloned().chain([lacks]).map(|record| (*group, record))
        })
    }

    pub(super) fn decode(body: &[u8]) -> Option<Self> {
        match postcard::take_from_bytes(body) {
            Ok((summary, [])) => Some(summary),
            _ => None,
        }
    }

    /// Adds the summary's frame to a write, all but its header. Returns the length of its body in bytes.
    pub(super) fn write(&self, bytes: &mut Vec<u8>) -> u32 {
        let start = bytes.len();
        bytes.resize(start + FRAME_HEADER_BYTES, 0);
        leasehold_transport::append(bytes, self);
        format::pad(bytes, start)
    }

    /// The sealed frame for `offset`, `back` bytes after the start of its write, and its checksum.
    pub(super) fn frame(&self, position: Position, back: usize, offset: u64, seed: u32) -> (Vec<u8>, u32) {
        let mut frame = Vec::new();
        let body_bytes = self.write(&mut frame);
        let label = Label { kind: FrameKind::Summary, body_bytes, back, offset, seed };
        let checksum = format::seal(&mut frame, &label, position);
        (frame, checksum)
    }
}

#[cfg(test)]
mod tests {
    use spec::{Command, ServerId, Span, View};

    use super::*;

    fn vote(slot: u64, view: u64) -> Record<Payload> {
        let view = View::new(view, ServerId(1));
        Record::Vote { view, slot: Slot(slot), command: Command::Open { nonce: slot } }
    }

    #[test]
    fn a_summary_stands_for_every_view_and_term_and_names_the_highest_slot() {
        let records = [
            Record::Attempt(View::new(4, ServerId(2))),
            vote(7, 5),
            Record::Promise(View::new(3, ServerId(0))),
            Record::GrantTerm(Span(9)),
            vote(6, 5),
            Record::Learnt { slot: Slot(12), command: Command::NoOp },
        ];
        let mut totals = Totals::default();
        records.iter().for_each(|record| totals.add(3, record));
        let summary = totals.summary(2, 9);
        let [GroupSummary { group: 3, highest: Slot(12), records: summed }] = &summary.groups[..] else {
            panic!("{summary:?}")
        };
        let [whole, summed]: [Durable<Payload>; 2] =
            [records.to_vec(), summed.clone()].map(|records| records.into_iter().collect());
        assert_eq!(
            (whole.attempted, whole.promised, whole.grant_term),
            (summed.attempted, summed.promised, summed.grant_term)
        );
        let mut again = Totals::default();
        again.add_summary(&summary);
        assert_eq!(again.summary(2, 9), summary, "a summary of a summary is the same summary");
    }

    #[test]
    fn a_summary_of_one_group_is_a_frame_of_64_bytes() {
        let mut totals = Totals::default();
        [
            Record::Attempt(View::new(900, ServerId(2))),
            vote(1_000_000, 901),
            Record::GrantTerm(Span(612_000_000)),
        ]
        .iter()
        .for_each(|record| totals.add(0, record));
        let (frame, _) = totals.summary(7, 0).frame(Position::default(), 96, 160, 5);
        assert_eq!(frame.len(), 64);
    }
}
