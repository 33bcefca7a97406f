//! A group's [switch](spec::internal::switch): how far the log has come.

use spec::internal::switch::Stage;

use super::markers::{OF_PROGRAM, OF_STORE, is_switch, marked_version, marker};
use super::provenance::Provenance;
use crate::handlers::payload::Payload;
use crate::storage::snapshot::Content;

pub(crate) struct Switch {
    /// The version that this group's state machine needs.
    version: u32,
    /// The stage of the log as far as the handlers have delivered it. The state machine may lag.
    pub(crate) stage: Stage,
    /// Whether this server's updates wait for the switch.
    pub(super) holds_updates: bool,
}

impl Switch {
    pub(super) fn new(is_store: bool) -> Self {
        let version = if is_store { OF_STORE } else { OF_PROGRAM };
        Self { version, stage: Stage::Unused, holds_updates: true }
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

    pub(super) fn marker(&self) -> Payload {
        marker(self.version)
    }
}
