//! Proposes an executor's entries of the [audit](spec::internal::audit). They take turns of the first group, so every executor passes them
//! at the same place in the merged order.

use leasehold_engine::host::audit::{Alarms, overdue_alarm};
use leasehold_engine::wire::client_message::GROUP;
use spec::internal::audit::{Need, Reporter};
use spec::{LocalTime, ServerSet};

use super::entry::{Entry, encode};
use super::executor::Executor;
use super::request::{Groups, Request};

#[derive(Default)]
pub(super) struct Auditing {
    reporter: Reporter,
    alarms: Alarms,
    request: Request,
}

impl Auditing {
    /// `need` is that of the shared snapshot which waits, if one does.
    pub(super) fn poll(
        &mut self,
        server: &mut dyn Groups,
        executor: &Executor,
        (among, need): (ServerSet, Need),
        alarms: &mut Vec<String>,
    ) {
        alarms.extend(self.alarms.of_dispute(executor.applier.trust().dispute()));
        alarms.extend(self.alarms.of_version(executor.audit.later_version()));
        self.request.take_result();
        if executor.applier.lacks_state() || !server.is_switched() {
            self.reporter = Reporter::default();
        } else if self.request.is_idle() {
            let need = if executor.has_unconfirmed_backup() { need.max(Need::Waiting) } else { need };
            let seat = executor.applier.seat(executor.me, among);
            if let Some(entry) = self.reporter.poll(&executor.audit, seat, need, server.now()) {
                alarms.extend(
                    (entry.report.is_none() && need == Need::Overdue).then(|| overdue_alarm(entry.point)),
                );
                self.request = Request::propose(server, GROUP, encode(&Entry::Audit(entry)));
            }
        }
    }

    pub(super) fn due(&self) -> Option<LocalTime> {
        self.reporter.due().filter(|_| self.request.is_idle())
    }
}
