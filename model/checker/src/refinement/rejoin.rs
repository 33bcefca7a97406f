//! Checks a recovery against `leasehold.machine`, where it belongs to one epoch: who may stand, what a report vouches for, which
//! votes are adopted, and when the server takes part again.
//!
//! The facts come from the server's record of its recovery, which [`recovery`](super::recovery) compares with the answers.

use spec::{DiskLoss, Message, Record, Role, ServerId, Slot, Span, View, recovery_epoch};

use super::abstraction::Step;
use super::act::{Act, Taken};
use super::evidence::{Asked, Case, NO_VALUE, server, value, view};
use super::fault::Fault;
use super::{Machine, Verdict};
use crate::state::{Choice, NOW};

/// Below every view of the epoch that anybody attempts.
pub(crate) fn first_view(epoch: Slot) -> View {
    View { epoch, ..View::NONE }
}

impl Step<'_> {
    /// The reported votes that a recovering server writes. Any other that it writes is a vote of its own, and is refused as such.
    pub(super) fn adopts(&self) -> impl Iterator<Item = Fault> {
        self.records().filter(|record| self.is_adopted(record)).filter_map(|record| match *record {
            Record::Vote { view, slot, ref command } => {
                Some(Fault::Adopt { slot, view, value: command.into() })
            }
            _ => None,
        })
    }

    /// The end of a recovery. Damage can take a server back to an epoch before that of its last attempt; it stays lost there
    /// ([`Self::is_lost`]), so a recovery in that epoch is no action.
    pub(super) fn rejoins(&self) -> Option<Fault> {
        let promised = self.recovered()?.promised.max(first_view(self.is.replica.epoch().name));
        (promised.epoch >= self.was.replica.durable().attempted.epoch).then_some(Fault::Rejoin { promised })
    }

    /// The epoch and the term of each report to that server on which a recovery may end.
    ///
    /// Two kinds from another epoch are no `tell`. One has a promise of a later epoch than was asked for, which no `rejoin` of that
    /// epoch can have. The other is a piece of chosen values alone, and not the last, so its receiver only learns.
    pub(crate) fn reports_to(&self, to: ServerId) -> impl Iterator<Item = (Slot, Span)> {
        let (was, disk) = (&self.was.replica, self.is.replica.durable().incarnation_of(self.me(), to));
        self.sent().filter(move |(receiver, _)| *receiver == to).filter_map(move |(_, message)| {
            let Message::DiskLoss(DiskLoss::Told { incarnation, promised, grant_term, next, .. }) = *message
            else {
                return None;
            };
            let asked = recovery_epoch(incarnation, disk);
            let informs =
                promised.epoch > asked || next.is_some_and(|next| next <= was.history().committed());
            (asked == was.epoch().name || !informs).then_some((asked, grant_term))
        })
    }
}

impl Machine {
    /// Checks the guards of a step's attempts, and of its part in a recovery.
    pub(crate) fn rejoin_guards(&self, step: &Step<'_>, faults: &[Fault], acts: &[Taken]) -> Verdict {
        for fault in faults {
            match *fault {
                Fault::Tell { to } => step.reports_to(to).try_for_each(|said| self.report(step, to, said))?,
                Fault::Adopt { slot, view, value } => self.guards.judge(adoption(step, slot, view, value))?,
                Fault::Rejoin { promised } => self.guards.judge(self.rejoin(step, promised))?,
                _ => {}
            }
        }
        acts.iter().try_for_each(|(_, act)| match *act {
            Act::Attempt { view } => self.guards.judge(self.attempt(step, view)),
            _ => Ok(()),
        })
    }

    fn attempt(&self, step: &Step<'_>, of: View) -> Case {
        let memberships = &self.guards.memberships;
        let mut case = Case::new("attempt", Asked::Alone, [view(of)]);
        case.is(step.is_lost(of), "lost", [server(step.me()), memberships.epoch(of.epoch)]);
        case.governs(memberships, [step.was, step.is].into_iter(), of);
        case
    }

    /// A server can vouch for its disk only in the epoch that it is in. The guard `noted` is checked where the question is sent.
    pub(crate) fn report(&self, step: &Step<'_>, to: ServerId, (of, term): (Slot, Span)) -> Verdict {
        let (me, was, (slow, fast)) = (server(step.me()), &step.was.replica, self.rates());
        let epoch = self.guards.memberships.epoch(of);
        let asked = Asked::These(&["active", "repaired", "term"]);
        let mut case = Case::new("tell", asked, [me, server(to), epoch]).until(term.0 * slow);
        case.is(of != was.epoch().name || step.is_lost(first_view(of)), "lost", [me, epoch]);
        for slot in 1..=was.durable().lacks.0 {
            case.is(true, "lacks", [me, slot]);
            case.is(was.history().is_committed(Slot(slot)), "learnt", [me, slot, NO_VALUE]);
        }
        if let Role::Leading(leading) = was.role() {
            let (of, round) = (view(leading.view), leading.lease.requested);
            // Also before its first request. In most scopes it grants that at once, and the term on its disk would hide a mistake.
            case.is(true, "requested", [of, round]);
            case.number("term", [of], was.config().lease_term.0 * fast);
        }
        self.guards.judge(case)
    }

    fn rejoin(&self, step: &Step<'_>, promised: View) -> Case {
        let (me, so_far, memberships) = (server(step.me()), step.recovery_so_far(), &self.guards.memberships);
        let mut case = Case::new("rejoin", Asked::Alone, [me, view(promised)]);
        case.governs(memberships, [step.is].into_iter(), promised);
        // A disk has granted nothing in an epoch in which it has taken no part.
        case.is(!step.is_lost(promised), "gave", [me, view(first_view(promised.epoch))]);
        let epoch = memberships.epoch(step.is.replica.epoch().name);
        for other in so_far.told.iter().map(server) {
            case.is(true, "told", [other, me, epoch]);
            // Any of them may be the one that reported the highest promise, or the longest term.
            case.is(false, "short", [other, me, view(so_far.promised())]);
            case.number(
                "calm",
                [other, me, epoch],
                so_far.until.map_or(so_far.grant_term(), |until| until - NOW).0,
            );
        }
        case
    }
}

fn adoption(step: &Step<'_>, slot: Slot, of: View, what: Choice) -> Case {
    let me = server(step.me());
    let mut case = Case::new("adopt", Asked::Alone, [me, slot.0, view(of), value(what)]);
    // A report matches its sender's disk, which holds only what was proposed.
    for report in step.told().iter().filter(|report| !report.committed) {
        case.is(true, "proposed", [report.slot.0, view(report.view), value(Choice::from(&report.command))]);
    }
    if let Some(held) = step.was.replica.history().entry(slot) {
        case.is(true, "disk", [me, slot.0, view(held.view), value(Choice::from(&held.command))]);
    }
    case
}
