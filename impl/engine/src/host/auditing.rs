//! A group's part in the [audit](spec::internal::audit). The executor counts the log's entries, and the host proposes this server's.

use spec::LocalTime;
use spec::internal::audit::{Need, Outvoted, Reporter};

use super::{Host, markers};
use crate::handlers::Replica;
use crate::host::audit::{Alarms, Diverged, overdue_alarm};
use crate::state_machine::StateMachine;

#[derive(Default)]
pub(super) struct Auditing {
    reporter: Reporter,
    alarms: Alarms,
    pub(super) outvoted: Option<Outvoted>,
}

impl<S: StateMachine> Host<S> {
    /// Proposes this copy's entry if one is due. `has_piled_up` says whether the log has grown by an interval since the state was frozen.
    pub(crate) fn tend_audit(
        &mut self,
        replica: &Replica,
        has_piled_up: impl FnOnce() -> bool,
        alarms: &mut Vec<String>,
        now: LocalTime,
    ) {
        let Self { group, executor: Some(executor), auditing, own_session, .. } = self else { return };
        let mut raise = |alarm: Option<String>| alarms.extend(alarm.map(|it| format!("group {group}: {it}")));
        raise(auditing.alarms.of_dispute(executor.applier.trust().dispute()));
        let Some(audit) = executor.audit.as_ref().filter(|_| own_session.is_idle()) else { return };
        if executor.applier.lacks_state() {
            return auditing.reporter = Reporter::default();
        }
        raise(auditing.alarms.of_version(audit.later_version()));
        let membership = &replica.epoch().membership;
        let grows_without_majority = 2 * membership.phase2_quorum <= membership.voters.len();
        let need = match executor.unconfirmed.is_empty() {
            true => Need::Routine,
            false if grows_without_majority && self.seen.awaits_verdict && has_piled_up() => Need::Overdue,
            false => Need::Waiting,
        };
        let seat = executor.applier.seat(replica.config().me, membership.voters);
        if let Some(entry) = auditing.reporter.poll(audit, seat, need, now) {
            raise((entry.report.is_none() && need == Need::Overdue).then(|| overdue_alarm(entry.point)));
            own_session.propose(markers::of_entry(entry));
        }
    }

    /// When [`Self::tend_audit`] is next due.
    pub(super) fn report_due(&self) -> Option<LocalTime> {
        self.auditing.reporter.due().filter(|_| self.executor.is_some() && self.own_session.is_idle())
    }

    /// Fails if a verdict has outvoted this copy.
    pub(crate) fn check_verdicts(&self) -> Result<(), Diverged> {
        self.auditing.outvoted.map_or(Ok(()), |outvoted| Err(Diverged { group: self.group, outvoted }))
    }
}
