//! Boundary variants specific to the model's servers: those that alter clock ticks or the state after an input. The rest are
//! in [`crate::variants::boundary`].

use spec::{Config, Durable, Effects, LocalTime, Message, Record, Replica, Span};

use super::Variant;
use crate::scope::{CLOCKS, Clocks, Scope, Value};
use crate::state::{Kept, NOW, Node};
use crate::step::Input;
use crate::variants::rules::Watched;

impl Variant {
    /// The scope, as adjusted by the variant.
    pub fn scope(self, scope: &Scope) -> Scope {
        let mut scope = scope.clone();
        if self == Self::TermOverBound {
            // A whole step below the bound: a coarse step hides anything less.
            scope.lease = Some(Clocks { grant_term: CLOCKS.grant_term - CLOCKS.fast, ..CLOCKS });
        }
        scope
    }

    /// The moment at which a read is handled, on a clock that shows [`NOW`].
    pub fn time_of_reads(self, config: &Config) -> LocalTime {
        self.time(config, &spec::Input::<()>::Read(0), NOW)
    }

    /// How far a clock actually moves when it should advance by `step`.
    pub fn clock(self, scope: &Scope, step: u8) -> Span {
        let slow = scope.lease.is_some_and(|clocks| clocks.slow == step);
        match self {
            Self::ClockStops if slow => Span::ZERO,
            Self::ClockSetBack if slow => Span(-i64::from(step)),
            _ => Span(step.into()),
        }
    }

    /// Injects the variant's fault into a server's state after an input.
    pub fn afterwards(self, input: Input, before: &Node, node: &mut Node) {
        match (self, input) {
            // The server restores its lease from disk, with a full term remaining.
            (Self::LeaseResumed, Input::Crash(_)) => {
                if let Some(rest) = before.replica.lease_remaining(NOW) {
                    node.replica = before.replica.clone();
                    node.replica.shift_time(Span(node.replica.config().lease_term.0 - rest.0));
                }
            }
            (Self::OlderSnapshotTruncates, Input::Deliver(envelope)) => {
                let late = envelope.snapshot.as_ref();
                late.into_iter().for_each(|late| truncate(late, before, node));
            }
            // The state machine and the disk are rolled back too.
            (Self::RejectionRollsBack, Input::Deliver(envelope))
                if matches!(envelope.message, Message::Reject { .. }) =>
            {
                node.durable = node.replica.durable().clone();
                let last = node.replica.applied();
                node.applied.retain(|&(slot, _)| slot <= last);
            }
            _ => {}
        }
    }
}

/// Replaces the state and the log with a stale snapshot, and restarts the server from it.
fn truncate(late: &Kept, before: &Node, node: &mut Node) {
    if late.snapshot.slot >= before.replica.applied() {
        return;
    }
    let disk = &before.durable;
    let kept = [
        Record::Attempt(disk.attempted),
        Record::Promise(disk.promised),
        Record::GrantTerm(disk.grant_term),
        Record::Snapshot(late.snapshot.clone()),
    ];
    let durable: Durable<Value> = kept.into_iter().collect();
    let config = before.replica.config().clone();
    let (rules, mut ignored) = (Watched(Variant::OlderSnapshotTruncates), Effects::new());
    if let Ok(replica) = Replica::start(config, rules, durable.clone(), NOW, &mut ignored) {
        node.replica = replica;
        node.durable = durable;
        node.snapshots = vec![late.clone()];
        node.applied.clone_from(&late.applied);
    }
}
