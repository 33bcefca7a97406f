//! What an executor asks of the cluster while it cannot believe its machine's own data.

use leasehold_engine::support::clock::millis;
use leasehold_engine::wire::client_message::GROUP;
use spec::{LocalTime, Span};

use super::entry::{Entry, Query, Reply, encode};
use super::executor::Executor;
use super::request::{Groups, Request};
use super::stream::Stream;

/// A primary that has restarted may have missed the request.
const ASK_EVERY: Span = millis(2_000);

#[derive(Default)]
pub(super) struct Start {
    request: Request,
    knows_end: bool,
    ask_at: Option<LocalTime>,
}

impl Start {
    /// Asks where the log ends, and then for a shared snapshot if the machine needs one and none will do.
    pub(super) fn poll(
        &mut self,
        server: &mut dyn Groups,
        first: &Stream,
        executor: &mut Executor,
        now: LocalTime,
    ) {
        if let Some(Ok(Reply::Turns { turns, .. })) = self.request.take_reply() {
            self.knows_end = true;
            executor.note_end(turns);
        }
        if executor.applier.is_current() && !executor.applier.has_open_word() || !self.request.is_idle() {
            return;
        }
        let is_wanted = executor.applier.wanted_snapshot().is_some_and(|least| executor.applied() >= least.0);
        if !self.knows_end {
            self.request = Request::ask(server, GROUP, &Query::Turns);
        } else if is_wanted && !executor.can_restore(first) && self.ask_at <= Some(now) {
            self.ask_at = Some(now + ASK_EVERY);
            self.request = Request::propose(server, GROUP, encode(&Entry::SnapshotWanted));
        }
    }
}
