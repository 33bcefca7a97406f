//! `info` of a Promise (Figure 5.2), in parts: an acceptor may hold more votes than a message can carry. The thesis sends all
//! of them in one, which a network may drop each time it is sent, for its length or for one lost datagram.
//!
//! Each part says which slots it is about. The candidate asks again for those that are missing, and for nothing else, and
//! counts the promise once none is ([`Rules::counts_promise_lacking`]).

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::replica::Replica;
use crate::rules::{Promised, Rules};
use crate::types::command::Value;
use crate::types::history::Slot;
use crate::types::message::Report;
use crate::types::slots::Slots;

/// The parts of one acceptor's promise that have arrived so far.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Reported<V> {
    /// The contents of those parts.
    pub said: Promised<V>,
    /// The slots that it has not reported about, in order.
    pub missing: Vec<Slots>,
}

impl<V> Default for Reported<V> {
    fn default() -> Self {
        let said = Promised { committed: Slot::NONE, reports: Vec::new() };
        Self { said, missing: Vec::from([Slots::ALL]) }
    }
}

impl<V> Reported<V> {
    /// Adds a part. Slots that the candidate or the acceptor has committed need no further report.
    pub(crate) fn add(&mut self, part: Promised<V>, about: Slots, committed: Slot) {
        let is_missing = |slot| self.missing.iter().any(|missing| missing.contain(slot));
        self.said.reports.extend(part.reports.into_iter().filter(|report| is_missing(report.slot)));
        self.said.committed = self.said.committed.max(part.committed);
        let known = Slots { above: Slot::NONE, up_to: committed.max(self.said.committed) };
        for done in [about, known] {
            self.missing = self.missing.iter().flat_map(|missing| missing.without(done)).collect();
        }
    }
}

impl<V: Value, R: Rules> Replica<V, R> {
    /// The parts of a Promise about these slots: the chosen values that fit into the first part, then every vote, in as many parts as it
    /// takes. The parts end after a window's worth of bytes, and the candidate asks for the rest.
    pub(crate) fn report(&self, asked: Slots) -> Vec<Part<V>> {
        let history = &self.durable.history;
        let committed = history.committed();
        let asked_for = |&(slot, _): &(Slot, _)| slot <= asked.up_to;
        let (mut parts, mut part, mut bytes) = (Vec::new(), Part::about(asked), 0);
        for (slot, entry) in history.above(asked.above).take_while(asked_for).take(self.config.catch_up_max) {
            if slot > committed || bytes + entry.command.size_bytes() > self.config.part_bytes {
                break;
            }
            bytes += entry.command.size_bytes();
            part.reports.push(Report::of(slot, entry));
        }
        let mut sent_bytes = 0;
        for (slot, entry) in history.above(committed.max(asked.above)).take_while(asked_for) {
            let fits = bytes + entry.command.size_bytes() <= self.config.part_bytes;
            if !fits && !part.reports.is_empty() {
                let before = Slot(slot.0 - 1);
                sent_bytes += core::mem::take(&mut bytes);
                (part.about.up_to, part.more) = (before, sent_bytes >= self.config.window_bytes);
                if part.more {
                    break;
                }
                parts.push(core::mem::replace(&mut part, Part::about(Slots { above: before, ..asked })));
            }
            bytes += entry.command.size_bytes();
            part.reports.push(Report::of(slot, entry));
        }
        parts.push(part);
        parts
    }
}

/// A part of a Promise.
pub(crate) struct Part<V> {
    pub(crate) reports: Vec<Report<V>>,
    pub(crate) about: Slots,
    /// Whether the candidate must ask for the rest.
    pub(crate) more: bool,
}

impl<V> Part<V> {
    fn about(about: Slots) -> Self {
        Self { reports: Vec::new(), about, more: false }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{OTHER, give, open, prepare, propose, sent, start, three};
    use crate::types::config::Config;
    use crate::types::message::Message;
    use crate::types::view::View;

    const VIEW: View = View::new(1, OTHER);

    /// The parts in which an acceptor reports five votes of 24 bytes: how many each has, and whether it says that there are more.
    fn parts(part_bytes: usize, window_bytes: usize) -> Vec<(usize, bool)> {
        let mut replica = start(Config { part_bytes, window_bytes, ..three() });
        (1..=5).for_each(|slot| _ = give(&mut replica, OTHER, propose(VIEW, slot, open(slot))));
        let answers = sent(&give(&mut replica, OTHER, prepare(View::new(2, OTHER), 0)));
        let parts = answers.into_iter().map(|(_, message)| match message {
            Message::Promise { reports, more, .. } => (reports.len(), more),
            other => panic!("no promise: {other:?}"),
        });
        parts.collect()
    }

    #[test]
    fn a_part_has_as_many_votes_as_fit_and_at_least_one() {
        assert_eq!(parts(72, 1_000), [(3, false), (2, false)]);
        assert_eq!(parts(1, 1_000), [(1, false); 5]);
    }

    #[test]
    fn an_acceptor_reports_one_window_and_then_waits_to_be_asked() {
        assert_eq!(parts(48, 96), [(2, false), (2, true)]);
    }

    #[test]
    fn parts_that_overlap_report_each_slot_once() {
        let vote = |slot| Report { slot: Slot(slot), view: VIEW, command: open(slot), committed: false };
        let mut reported = Reported::default();
        for (first, last) in [(2, 3), (1, 4)] {
            let part = Promised { committed: Slot::NONE, reports: (first..=last).map(vote).collect() };
            reported.add(part, Slots { above: Slot(first - 1), up_to: Slot(last) }, Slot::NONE);
        }
        assert_eq!(reported.said.reports, [2, 3, 1, 4].map(vote));
        assert_eq!(reported.missing, [Slots { above: Slot(4), up_to: Slot::LAST }]);
    }
}
