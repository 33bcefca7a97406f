//! Connects the [check of fresh reads](crate::sim::checks::fresh_reads) with servers and workloads.

use std::sync::Arc;

use leasehold_engine::support::clock::millis;
use leasehold_node::node::GROUP;
use spec::Span;

use super::World;
use super::workload::{SharedCopies, Workload};
use crate::sim::hardware::shared_state::SharedState;

/// In a cluster at rest, so long is ample for any answer.
const ANSWERED_WITHIN: Span = millis(5_000);

pub(super) fn state_of(workload: &dyn Workload, server: usize) -> Option<SharedState> {
    workload.shared_copies()?.state(server)
}

impl World {
    /// Call it when a server has started. Behind several groups, the program shares the executor's state.
    pub(super) fn share_state(&mut self, index: usize) {
        let shared = &mut self.servers[index].hardware.borrow_mut().shared;
        shared.state = state_of(&*self.workload, index);
        if let Some(layer) = self.workload.layer(index) {
            shared.freshness = Arc::default();
            layer.share_freshness(Some(Arc::clone(&shared.freshness)));
        }
    }

    /// Call it before a server's step.
    pub(super) fn ask_for_fresh_state(&mut self, index: usize) {
        let Some(done) = self.fresh_reads.question(index) else { return };
        match (self.workload.layer(index), &mut self.servers[index].process) {
            (Some(layer), _) => layer.await_fresh(done),
            (None, process) => {
                process.iter_mut().zip([done]).for_each(|(it, done)| it.await_fresh(GROUP, done));
            }
        }
    }

    /// Call it when all else is at rest. Runs on until every voter has answered its question.
    pub(super) fn await_fresh_reads(&mut self) -> Result<(), String> {
        let deadline = self.now + ANSWERED_WITHIN.0;
        for voter in self.voters().unwrap_or_default().1 {
            while self.fresh_reads.awaits(voter) {
                if self.now > deadline {
                    return Err(self.report(&format!("a fresh read at server {voter} is never answered")));
                }
                self.advance(false, false)?;
            }
        }
        Ok(())
    }

    /// What callers have been told since the last call is known from the time `at` on.
    pub(super) fn note_answers(&mut self, at: i64) {
        let Some(told) = self.workload.shared_copies().map(SharedCopies::told) else { return };
        if std::mem::replace(&mut self.noted_answers, told) < told {
            self.fresh_reads.tell(at, told);
        }
    }

    pub(super) fn check_fresh_reads(&mut self) {
        self.note_answers(self.now);
        let Some(copies) = self.workload.shared_copies() else { return };
        let is_known_wrong = |server| copies.is_known_wrong(server);
        let seen = self.fresh_reads.check(&self.servers, is_known_wrong, self.now, &self.judge);
        self.noted_answers = self.noted_answers.max(seen);
        copies.note_seen(self.noted_answers);
    }
}
