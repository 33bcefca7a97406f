//! When a copy proposes its entries of the audit. Safety rests on none of these times.

use super::{Audit, Entry, Seat};
use crate::{LocalTime, Slot, Span};

/// A wrong result is noticed within two rounds, so within two seconds. Each report can cost every server a sync, so shorter rounds
/// would slow a group whose syncs are few and large.
const ROUND: Span = Span(750_000_000);
/// The time after which the others should have reported, and after which an entry that has had no effect is repeated.
const PATIENCE: Span = Span(2 * ROUND.0);

/// How much a copy needs the next verdict.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Need {
    /// Nothing waits for it.
    Routine,
    /// A frozen state waits.
    Waiting,
    /// See [`Audit::waiver`].
    Overdue,
}

/// One copy's timers.
#[derive(Clone, Copy, Default, Debug)]
pub struct Reporter {
    /// Since when this copy has had unsettled updates after this slot.
    since: Option<(Slot, LocalTime)>,
    sent: Option<(Entry, LocalTime)>,
    due: Option<LocalTime>,
}

impl Reporter {
    /// The entry to propose now.
    pub fn poll(&mut self, audit: &Audit, seat: Seat, need: Need, now: LocalTime) -> Option<Entry> {
        self.due = None;
        let settled = audit.settled();
        self.since.take_if(|(slot, _)| *slot != settled);
        if audit.last_update() == settled {
            return None;
        }
        let (_, since) = *self.since.get_or_insert((settled, now));
        let (entry, wait) = match audit.report(seat) {
            Some(report) if need > Need::Routine || !audit.tally.reports.is_empty() => (report, Span::ZERO),
            Some(report) => (report, ROUND),
            None => (audit.waiver(seat, need == Need::Overdue)?, PATIENCE),
        };
        let repeated_at = self.sent.filter(|&(sent, _)| sent == entry).map(|(_, at)| at + PATIENCE);
        let due = repeated_at.unwrap_or(since + wait);
        if now < due {
            self.due = Some(due);
            return None;
        }
        (self.sent, self.due) = (Some((entry, now)), Some(now + PATIENCE));
        Some(entry)
    }

    /// When to poll again, even if nothing has changed.
    pub fn due(&self) -> Option<LocalTime> {
        self.due
    }
}
