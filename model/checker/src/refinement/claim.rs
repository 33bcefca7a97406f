//! Checks a leader that says that it holds the lease: nothing that it knows of may have ended its epoch.

use spec::{Slot, View};

use super::abstraction::{Step, leading, view_of};
use super::evidence::{Asked, Case, NO_VALUE, server, value, view};
use super::{Machine, Verdict};
use crate::state::Choice;

impl Step<'_> {
    /// The view whose lease the server says that it holds after the step. Every such step takes *claim*.
    pub(crate) fn claims(&self) -> Option<View> {
        view_of(self.is).filter(|_| self.is.holder)
    }
}

impl Machine {
    /// Judges a claim by the slots that were reported to the view or are committed here.
    pub(crate) fn claim(&self, step: &Step<'_>, of: View) -> Verdict {
        let (history, leads) = (step.is.replica.history(), leading(step.is, of));
        let mut case = Case::new("claim", Asked::Alone, [view(of)]);
        let last = leads.map_or(Slot(self.highest_slot), |leads| leads.reported).max(history.committed());
        // A snapshot hides its values, but names the epoch that they led to.
        let goes_on = step.is.replica.durable().epoch.as_ref().is_none_or(|epoch| epoch.name <= of.epoch);
        for slot in (self.guards.memberships.epoch(of.epoch) + 1..=last.0).map(Slot) {
            case.is(true, "horizon", [view(of), slot.0]);
            if history.is_committed(slot) {
                let held = history.committed_command(slot).map(|command| value(Choice::from(command)));
                case.is(
                    held.is_some() || goes_on,
                    "learnt",
                    [server(step.me()), slot.0, held.unwrap_or(NO_VALUE)],
                );
            } else if let Some(proposal) = leads.and_then(|leads| leads.proposals.get(&slot)) {
                case.is(true, "proposed", [slot.0, view(of), value(Choice::from(&proposal.command))]);
            }
        }
        self.guards.judge(case)
    }
}
