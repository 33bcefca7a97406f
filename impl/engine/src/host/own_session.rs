//! The session in which a server proposes its [markers](super::markers), because waiting updates may have taken all other sessions.

use spec::{Command, LocalTime, Outcome, RequestId};
use tokio::sync::oneshot::{self, error::TryRecvError};

use super::local_proposals::LocalProposals;
use super::{Applied, NodeError};
use crate::handlers::payload::Payload;

/// A session with at most one marker in flight.
pub(super) struct OwnSession {
    proposals: LocalProposals,
    result: Option<oneshot::Receiver<Result<Applied, NodeError>>>,
}

impl OwnSession {
    pub(super) fn new(proposals: LocalProposals) -> Self {
        Self { proposals, result: None }
    }

    #[inline]
    pub(super) fn is_idle(&self) -> bool {
        self.result.is_none()
    }

    /// Proposes a marker. Call this only while the session is idle.
    pub(super) fn propose(&mut self, marker: Payload) {
        let (done, result) = oneshot::channel();
        self.proposals.push(marker, done);
        self.result = Some(result);
    }

    pub(super) fn take_command(&mut self, now: LocalTime) -> Option<Command<Payload>> {
        self.next().and_then(|_| self.proposals.take(now, false))
    }

    pub(super) fn next(&self) -> Option<LocalTime> {
        self.result.as_ref().and_then(|_| self.proposals.next(false))
    }

    /// Takes an outcome as the handlers deliver it. A marker has no result, so it need not wait for the state machine.
    #[inline]
    pub(super) fn on_outcome(&mut self, request: RequestId, outcome: Outcome, now: LocalTime) {
        if !self.is_idle() {
            self.proposals.on_outcome(request, outcome, None, now);
            self.result.take_if(|result| result.try_recv() != Err(TryRecvError::Empty));
        }
    }
}
