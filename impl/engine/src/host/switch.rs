//! A group's [switch](spec::internal::switch): how far the log has come, and this server's proposal.

use spec::internal::switch::Stage;
use spec::{Command, LocalTime, Outcome, RequestId};
use tokio::sync::oneshot::{self, error::TryRecvError};

use super::chain::{Provenance, marked_version, marker};
use super::local_proposals::LocalProposals;
use super::switch_marker::{OF_PROGRAM, OF_STORE, is_switch};
use super::{Applied, NodeError};
use crate::payload::Payload;
use crate::storage::snapshot::Content;

pub(crate) struct Switch {
    /// The version that this group's state machine needs.
    version: u32,
    /// As far as the handlers have delivered the log. The state machine may lag.
    pub(crate) stage: Stage,
    /// Whether this server's updates wait for the switch.
    pub(super) holds_updates: bool,
    /// The switch has a session of its own, because the updates that wait may have taken all others.
    proposals: LocalProposals,
    result: Option<oneshot::Receiver<Result<Applied, NodeError>>>,
}

impl Switch {
    pub(super) fn new(proposals: LocalProposals, is_store: bool) -> Self {
        let version = if is_store { OF_STORE } else { OF_PROGRAM };
        Self { version, stage: Stage::Unused, holds_updates: true, proposals, result: None }
    }

    #[inline]
    pub(super) fn on_update(&mut self, update: &[u8]) {
        if self.stage != Stage::Switched {
            let is_switch =
                marked_version(update).is_some_and(|version| is_switch(version) && version >= self.version);
            self.reach(if is_switch { Stage::Switched } else { Stage::Earlier });
        }
    }

    pub(super) fn on_snapshot(&mut self, head: &Content) {
        if Provenance::of(head).switch >= self.version {
            self.reach(Stage::Switched);
        } else if head.chain != 0 || !head.results.is_empty() {
            self.reach(Stage::Earlier);
        }
    }

    pub(super) fn reach(&mut self, stage: Stage) {
        (self.stage, self.holds_updates) = (self.stage.max(stage), false);
    }

    /// Proposes the switch, unless that is in flight.
    pub(super) fn propose(&mut self) {
        if self.result.as_mut().is_none_or(|result| result.try_recv() != Err(TryRecvError::Empty)) {
            let (done, result) = oneshot::channel();
            self.proposals.push(marker(self.version), done);
            self.result = Some(result);
        }
    }

    pub(super) fn take_command(&mut self, now: LocalTime) -> Option<Command<Payload>> {
        self.next().and_then(|_| self.proposals.take(now, false))
    }

    pub(super) fn next(&self) -> Option<LocalTime> {
        self.proposals.next(false).filter(|_| self.stage != Stage::Switched)
    }

    pub(super) fn on_outcome(&mut self, request: RequestId, outcome: Outcome, now: LocalTime) {
        self.proposals.on_outcome(request, outcome, None, now);
    }
}
