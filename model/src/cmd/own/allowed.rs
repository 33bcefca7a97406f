//! What the bounds of a scope allow to happen.

use model::scope::Scope;
use spec::ServerId;

/// Figures that follow from a valid scope's bounds.
pub(super) struct Allowed {
    /// How many servers found the group.
    pub(super) founders: u8,
    /// Their quorum of phase 1.
    pub(super) phase1: u8,
    /// Their quorum of phase 2.
    pub(super) phase2: u8,
    /// How many of them may stand for leader.
    pub(super) candidates: u8,
    /// Whether an update can be proposed.
    pub(super) updates: bool,
    /// Whether the members can change.
    pub(super) changes: bool,
    /// How many lease requests a leader's timer may send.
    pub(super) rounds: u8,
    /// Whether a server can crash.
    pub(super) crashes: bool,
}

impl Allowed {
    pub(super) fn by(scope: &Scope) -> Self {
        let config = scope.config(ServerId(0));
        Self {
            founders: config.servers,
            phase1: config.phase1_quorum,
            phase2: config.phase2_quorum,
            candidates: scope.candidates.unwrap_or(u8::MAX).min(config.servers),
            updates: scope.slots > 0 && scope.updates > 0,
            changes: scope.slots > 0 && scope.changes().next().is_some(),
            rounds: scope.rounds.min(scope.rounds_together.unwrap_or(u8::MAX)),
            crashes: scope.crashes > 0 && scope.crashes_together != Some(0),
        }
    }

    /// The servers that can be the first to lead, and are linked to quorums of both phases.
    pub(super) fn first_leaders(&self, scope: &Scope) -> impl Iterator<Item = u8> {
        (0..if scope.begun { 1 } else { self.candidates }).filter(|&server| {
            let linked = (0..self.founders).filter(|&other| !scope.cuts(ServerId(server), ServerId(other)));
            linked.count() >= self.phase1.max(self.phase2).into()
        })
    }
}

/// Whether a leader can commit a change of the members within the bounds. If it stays a member, it stands again in the same step.
pub(super) fn may_commit(scope: &Scope, leader: u8, (first, last): (u8, u8)) -> bool {
    scope.views_each > 1 || !(first..=last).contains(&leader)
}
