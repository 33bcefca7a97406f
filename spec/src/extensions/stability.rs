//! When a leader that is refused stays, and when it gives way. `proof/stability.machine` proves that a timely quorum keeps its leader.
//!
//! A lease may serve reads, so it ends with the view and with each change of doubts. The grants behind the lease
//! outlast both, and keep their quorum from electing anybody else. For that long the quorum is *bound* to the leader.

use crate::paxos::participation::Cause;
use crate::replica::{Replica, Role};
use crate::rules::{Departure, Mistake, Rules};
use crate::types::command::Value;
use crate::types::config::Config;
use crate::types::effect::Effects;
use crate::types::time::{LocalTime, Span};

impl<V: Value, R: Rules> Replica<V, R> {
    /// Whether this server leads, and takes a quorum to be bound to it at `now`. Safety does not rest on the answer.
    pub(crate) fn has_bound_quorum(&self, now: LocalTime) -> bool {
        let Role::Leading(leading) = &self.role else { return false };
        let binds_without_lease = || match leading.lease.confirmed {
            0 => !self.rules.has(Mistake::SecondRefusalUnseats),
            _ => !self.rules.has(Mistake::DoubtUnseats),
        };
        self.is_granted(now) || (Some(now) < self.bound_until && binds_without_lease())
    }

    /// Called when a view is established. If this server's last view had grants, the new view gets one renewal interval to collect its
    /// own grants and send its first proposals. No refusal ends the view meanwhile.
    pub(crate) fn carry_over_to_view(&mut self, now: LocalTime) {
        if self.bound_until.is_some() && !self.rules.has(Mistake::SecondRefusalUnseats) {
            self.await_grants(now);
            self.quiet_until = Some(now + self.config.renew_interval);
        }
    }

    /// The leader has given up its open lease requests. Its quorum counts as bound until a new request can have been answered.
    pub(crate) fn await_grants(&mut self, now: LocalTime) {
        self.bound_until = self.bound_until.max(Some(now + self.config.renew_interval));
    }

    /// A leader heard of a higher promise: quit, or answer with a higher view of its own.
    pub(crate) fn depart(&mut self, now: LocalTime, effects: &mut Effects<V>) {
        let quiet = self.quiet_until.is_some_and(|until| now < until);
        match self.rules.departure(self.has_bound_quorum(now), quiet) {
            Departure::Stay => {}
            Departure::StepDown => self.give_way(now, effects),
            Departure::PrepareHigher => {
                self.quiet_until = Some(now + self.config.renew_interval);
                self.prepare(Cause::Election, effects);
            }
        }
    }

    /// Steps down for a rival that may still need promises, and releases the grants in its way. This server's own grant names their view.
    pub(crate) fn give_way(&mut self, now: LocalTime, effects: &mut Effects<V>) {
        self.step_down(effects);
        if let Some(own) = self.grant.filter(|it| it.view.leader == self.config.me && now < it.until)
            && !self.rules.has(Mistake::GrantsKept)
        {
            self.release(own.view, effects);
        }
    }
}

/// Until when a server takes a quorum to be bound to it, if a quorum has granted it a lease since it last followed.
pub fn bound_until<V, R>(replica: &Replica<V, R>) -> Option<LocalTime> {
    replica.bound_until
}

/// Forgets [`bound_until`], to compare a server with one of a release that did not keep that time.
pub fn forget_bound<V, R>(replica: &mut Replica<V, R>) {
    replica.bound_until = None;
}

/// A quorum is *timely* while a round trip, a wait for the disk and a timer's lateness together stay below this limit. The two terms
/// are the axioms `round-fits` and `view-change-fits` of the proof. `None` without leases, where any rival can unseat a leader.
pub fn timely_limit(config: &Config) -> Option<Span> {
    let (term, renewal) = (config.lease_term.min(config.election_timeout), config.renew_interval);
    (term > Span::ZERO).then(|| renewal.min(Span((term.0 - renewal.0) / 2)))
}

#[cfg(test)]
mod tests {
    use core::assert_matches;

    use super::*;
    use crate::testing::{
        ME, MINE, NOW, OTHER, THIRD, fire, give, give_at, leader, open, promise, propose, sent, with_leases,
    };
    use crate::{Message, ServerId, Slot, Snapshot, Timer, View};

    fn doubt(replica: &mut Replica<u8>, servers: &[ServerId]) {
        replica.doubt(servers.iter().copied().collect(), NOW, &mut Effects::new());
    }

    /// A leader that has grants until time 8, and no lease because it doubts their clocks.
    fn bound_without_lease() -> Replica<u8> {
        let mut replica = leader(with_leases());
        doubt(&mut replica, &[OTHER, THIRD]);
        give(&mut replica, ME, Message::Renew { view: MINE, round: 1, term: Span(8), committed: Slot::NONE });
        for from in [ME, OTHER] {
            give(&mut replica, from, Message::Grant { view: MINE, round: 1, committed: Slot::NONE });
        }
        assert!(!replica.holds_lease(NOW));
        replica
    }

    fn refuse(replica: &mut Replica<u8>, view: View, at: i64) {
        give_at(
            replica,
            THIRD,
            Message::Reject { view, promised: View::new(view.number, THIRD) },
            LocalTime(at),
        );
    }

    #[test]
    fn doubted_grants_keep_a_refused_leader_for_their_term_and_no_longer() {
        let follows = [7, 8].map(|at| {
            let mut replica = bound_without_lease();
            refuse(&mut replica, MINE, at);
            replica.role() == &Role::Follower
        });
        assert_eq!(follows, [false, true]);
    }

    #[test]
    fn a_leader_decides_on_a_higher_view_at_its_first_vote_in_that_view_only() {
        let (mut replica, second) = (bound_without_lease(), View::new(2, ME));
        refuse(&mut replica, MINE, 0);
        [ME, OTHER].into_iter().for_each(|from| _ = give(&mut replica, from, promise(second)));
        // The first vote comes just after the leader has prepared, so the leader stays.
        for (slot, at) in [(1, 0), (2, 5)] {
            give_at(&mut replica, THIRD, propose(View::new(3, THIRD), slot, open(slot)), LocalTime(at));
            assert_matches!(replica.role(), Role::Leading(it) if it.view == second, "slot {slot}");
        }
    }

    #[test]
    fn a_snapshot_over_a_proposal_unseats_no_leader_with_a_bound_quorum() {
        let mut replica = bound_without_lease();
        replica.submit(open(1), &mut Effects::new());
        replica.install(Snapshot { slot: Slot(1), ..Snapshot::default() }, NOW, &mut Effects::new());
        assert_matches!(replica.role(), Role::Preparing(_));
    }

    #[test]
    fn requests_that_changing_doubts_drop_make_no_leader_resign_but_unanswered_ones_do() {
        let mut replica = bound_without_lease();
        [OTHER, THIRD].repeat(5).into_iter().for_each(|server| doubt(&mut replica, &[server]));
        let resigns = |_: &_| {
            fire(&mut replica, Timer::Renew, NOW);
            replica.role() == &Role::Follower
        };
        assert_eq!((1..10).find(resigns), Some(5), "a term has four renewals");
    }

    #[test]
    fn a_candidate_that_gives_up_releases_the_grants_of_its_former_view() {
        let mut replica = bound_without_lease();
        refuse(&mut replica, MINE, 0);
        refuse(&mut replica, View::new(2, ME), 0);
        assert!(
            sent(&fire(&mut replica, Timer::Election, NOW))
                .contains(&(OTHER, Message::Release { view: MINE }))
        );
    }
}
