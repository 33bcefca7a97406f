//! The checker's own account of the promises that a candidate holds: what it had before the step, and the parts that arrive in it.
//!
//! The candidate's state is compared with this account after each step, so by induction it holds what was really reported.

use spec::rules::Promised;
use spec::{Message, Report, Role, ServerId, ServerSet, Slot, Slots, View};

use super::abstraction::{Step, leading};
use super::guards::Refused;
use super::{Machine, Verdict};
use crate::scope::Value;

/// One piece of a server's promise.
struct Part<'a> {
    committed: Slot,
    reports: &'a [Report<Value>],
    /// The slots that it says nothing about.
    silent: Vec<Slots>,
}

impl<'a> Part<'a> {
    fn kept(said: &'a Promised<Value>, missing: &[Slots]) -> Self {
        Self { committed: said.committed, reports: &said.reports, silent: missing.to_vec() }
    }

    fn covers(&self, slot: Slot) -> bool {
        !self.silent.iter().any(|silent| silent.above < slot && slot <= silent.up_to)
    }
}

/// What a candidate has heard of one server's promise, in the order of arrival.
pub(super) struct Heard<'a>(Vec<Part<'a>>);

impl<'a> Heard<'a> {
    /// The end of the longest prefix that the server has called chosen.
    pub(super) fn committed(&self) -> Slot {
        self.0.iter().map(|part| part.committed).max().unwrap_or(Slot::NONE)
    }

    /// What the first part about a slot reports there.
    pub(super) fn report(&self, slot: Slot) -> Option<&'a Report<Value>> {
        self.0.iter().find(|part| part.covers(slot))?.reports.iter().find(|report| report.slot == slot)
    }

    fn covers(&self, slot: Slot) -> bool {
        slot <= self.committed() || self.0.iter().any(|part| part.covers(slot))
    }
}

impl Step<'_> {
    /// What the server has heard of the promise of `from`. Nothing that it heard before it noted a new incarnation counts, and nothing
    /// that arrives once the promise is whole.
    pub(super) fn promise_of(&self, from: ServerId, view: View) -> Heard<'_> {
        let before = match self.was.replica.role() {
            Role::Preparing(was) if was.view == view && !self.restarts() && !self.notes(from) => {
                if let Some(said) = was.promises.get(&from) {
                    return Heard(vec![Part::kept(said, &[])]);
                }
                was.reported.get(&from).map(|so_far| Part::kept(&so_far.said, &so_far.missing))
            }
            _ => None,
        };
        let parts = self.received(from).filter_map(|message| match *message {
            Message::Promise { view: of, committed, ref reports, above, up_to, .. } if of == view => {
                let silent = vec![Slots { up_to: above, ..Slots::ALL }, Slots { above: up_to, ..Slots::ALL }];
                Some(Part { committed, reports, silent })
            }
            _ => None,
        });
        Heard(before.into_iter().chain(parts).collect())
    }
}

impl Machine {
    /// The slots of the scope, and one that stands for all behind them.
    fn slots(&self) -> impl Iterator<Item = Slot> + use<> {
        (1..=self.highest_slot + 1).map(Slot)
    }

    /// Whether a promise has reported on every slot that the candidate does not know as chosen.
    pub(super) fn is_whole(&self, step: &Step<'_>, heard: &Heard<'_>) -> bool {
        let committed = step.was.replica.history().committed();
        !heard.0.is_empty() && self.slots().all(|slot| slot <= committed || heard.covers(slot))
    }

    /// A view is established on whole promises, and its horizon is at or above every slot that they reported.
    pub(super) fn establishes(&self, step: &Step<'_>, view: View, quorum: ServerSet) -> Verdict {
        let promises: Vec<_> = quorum.iter().map(|from| step.promise_of(from, view)).collect();
        if !promises.iter().all(|heard| self.is_whole(step, heard)) {
            return Err(Refused::Set("establish", "report"));
        }
        let reported = |heard: &Heard<'_>, slot| slot <= heard.committed() || heard.report(slot).is_some();
        let highest = self.slots().filter(|&slot| promises.iter().any(|heard| reported(heard, slot))).last();
        let known = leading(step.is, view).is_none_or(|leading| Some(leading.reported) >= highest);
        if known { Ok(()) } else { Err(Refused::Set("establish", "horizon")) }
    }

    /// A candidate keeps of each promise what it has heard: no report more, and none fewer for a slot that it takes as reported.
    pub(super) fn keeps_promises(&self, step: &Step<'_>) -> Verdict {
        let Role::Preparing(is) = step.is.replica.role() else { return Ok(()) };
        let whole = is.promises.iter().map(|(from, said)| (*from, Part::kept(said, &[])));
        let partial =
            is.reported.iter().map(|(from, so_far)| (*from, Part::kept(&so_far.said, &so_far.missing)));
        let committed = step.is.replica.history().committed();
        for (from, kept) in whole.chain(partial) {
            let heard = step.promise_of(from, is.view);
            let was_said = |report| heard.0.iter().any(|part| part.reports.contains(report));
            let is_kept =
                |slot| heard.covers(slot) && heard.report(slot).is_none_or(|it| kept.reports.contains(it));
            let mut open = self.slots().filter(|&slot| slot > committed.max(kept.committed));
            let honest = !heard.0.is_empty()
                && kept.committed <= heard.committed()
                && kept.reports.iter().all(was_said)
                && open.all(|slot| !kept.covers(slot) || (slot > heard.committed() && is_kept(slot)));
            if !honest && step.notes(from) {
                return Err(Refused::Set("note", "pledge"));
            }
            if !honest {
                return Err(Refused::Set("establish", "report"));
            }
        }
        Ok(())
    }
}
