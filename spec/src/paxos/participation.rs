//! The one place that decides whether a server may attempt a view, promise, vote or grant.
//!
//! Each of those needs a [`Permit`], and only this module can make one. So a handler cannot forget to ask.

use crate::replica::Replica;
use crate::rules::Rules;
use crate::types::command::{Command, Value};
use crate::types::effect::Effects;
use crate::types::grant::Grant;
use crate::types::history::Slot;
use crate::types::record::Record;
use crate::types::view::View;

/// Shows that a server takes part. A chosen value may end the epoch, so a handler uses the permit before it learns any value.
pub(crate) struct Permit(());

/// Why a server attempts a view.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// It misses a leader, was refused, or led the epoch before.
    Election,
    /// Its last view made no progress.
    Stall,
    /// A snapshot covers a proposal of its last view.
    Snapshot,
}

impl<V: Value, R: Rules> Replica<V, R> {
    /// Whether this server may take part: it has recovered or repaired whatever its disk lost.
    pub(crate) fn takes_part(&self) -> bool {
        let (lacks, committed) = (self.durable.lacks, self.durable.history.committed());
        self.rules.takes_part(self.recovering.is_some()) && self.rules.has_repaired(lacks, committed)
    }

    /// Whether this server has a vote, as far as it knows.
    pub(crate) fn has_vote(&self) -> bool {
        self.epoch.membership.voters.contains(self.config.me)
    }

    /// The permit to promise, vote and grant. A learner gets one too: its answers are not counted.
    pub(crate) fn permit(&self) -> Option<Permit> {
        self.takes_part().then_some(Permit(()))
    }

    /// The permit to attempt a view.
    pub(crate) fn permit_to_attempt(&self, cause: Cause) -> Option<Permit> {
        let is_eligible = self.takes_part() && self.has_vote();
        self.rules.may_attempt(is_eligible, cause == Cause::Snapshot).then_some(Permit(()))
    }

    pub(crate) fn record_attempt(&mut self, _: &Permit, view: View, effects: &mut Effects<V>) {
        self.persist(Record::Attempt(view), effects);
    }

    pub(crate) fn record_promise(&mut self, _: &Permit, view: View, effects: &mut Effects<V>) {
        self.persist(Record::Promise(view), effects);
    }

    pub(crate) fn record_vote(
        &mut self,
        _: &Permit,
        view: View,
        slot: Slot,
        command: Command<V>,
        effects: &mut Effects<V>,
    ) {
        self.persist(Record::Vote { view, slot, command }, effects);
    }

    pub(crate) fn record_grant(&mut self, _: &Permit, grant: Grant) {
        self.grant = Some(grant);
    }
}
