//! Pre-votes: a server that misses a leader asks whether the others miss one too, and stands only if a quorum does. The thesis
//! has no such thing; Raft does (Ongaro, *Consensus: Bridging Theory and Practice*, 9.6).
//!
//! Without it a server that is heard and hears nobody stands again and again, and each of its views ends the one of a leader
//! that the others are content with. A pre-vote promises nothing, and safety does not rest on it: a candidate may stand without
//! ([`Input::Campaign`](crate::Input::Campaign)).

use serde::{Deserialize, Serialize};

use crate::command::Value;
use crate::effect::{Effects, Timer};
use crate::history::Slot;
use crate::message::Message;
use crate::replica::{Replica, Role};
use crate::rules::{Phase, Rules};
use crate::time::LocalTime;
use crate::view::{ServerId, ServerSet, View};

/// What a server has that misses a leader.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct PreVotes {
    /// The view that it would attempt.
    pub view: View,
    /// Who would promise it.
    pub from: ServerSet,
    /// Whether it has already let a server wait that has committed less.
    pub went_first: bool,
}

impl<V: Value, R: Rules> Replica<V, R> {
    /// No sign of a leader for too long (4.3.1), or no answer yet: asks who would promise this server's next view.
    pub(crate) fn ask_for_pre_votes(&mut self, effects: &mut Effects<V>) {
        let view = self.next_view();
        let asked = self.pre_votes.filter(|asked| asked.view == view);
        let votes = asked.unwrap_or(PreVotes { view, from: ServerSet::EMPTY, went_first: false });
        self.pre_votes = Some(votes);
        for to in self.members().filter(|&to| !votes.from.contains(to)) {
            let committed = self.durable.history.committed();
            effects.send_at_once(to, Message::PreVoteRequest { view, committed }); // A question promises nothing.
        }
        let again = self.config.retry_interval;
        effects.arm(Timer::Election, again, again);
    }

    /// Would this acceptor promise `view`, and does it miss a leader, too?
    ///
    /// If it has committed more than the sender it asks for pre-votes itself, and gives its own only the next time: a leader
    /// that lags would have to catch up before it could serve anybody. A sender that needs a snapshot gets an offer instead of a
    /// pre-vote: to fetch and write one takes long, and its lease would keep the others from leading meanwhile.
    pub(crate) fn on_pre_vote_request(
        &mut self,
        view: View,
        committed: Slot,
        now: LocalTime,
        effects: &mut Effects<V>,
    ) {
        if view < self.promised() {
            self.reject(view, effects); // So the sender asks for a higher one.
            return;
        }
        if let Some(own) = self.pre_votes.as_mut().filter(|own| !own.went_first)
            && committed < self.durable.history.committed()
        {
            own.went_first = true;
            self.ask_for_pre_votes(effects);
            return;
        }
        let misses_leader = self.pre_votes.is_some() || matches!(self.role, Role::Preparing(_));
        if !misses_leader || !self.rules.may_promise(self.promised(), self.grant, view, now) {
            return;
        }
        if committed < self.durable.history.base() {
            self.offer_snapshot(view.leader, effects);
        } else {
            effects.send_at_once(view.leader, Message::PreVote { view }); // It promises nothing.
        }
    }

    pub(crate) fn on_pre_vote(
        &mut self,
        from: ServerId,
        view: View,
        now: LocalTime,
        effects: &mut Effects<V>,
    ) {
        let Some(votes) = self.pre_votes.as_mut().filter(|votes| votes.view == view) else { return };
        votes.from.insert(from);
        if self.rules.is_quorum(&self.epoch.membership, Phase::One, votes.from) {
            self.campaign(now, effects);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{ME, MINE, NOW, OTHER, THIRD, fire, give, prepare, sent, start, three};

    fn request(view: View) -> Message<u8> {
        Message::PreVoteRequest { view, committed: Slot::NONE }
    }

    #[test]
    fn a_server_asks_again_those_that_have_not_answered_and_everybody_for_a_higher_view() {
        let mut replica = start(three());
        fire(&mut replica, Timer::Election, NOW);
        give(&mut replica, ME, Message::PreVote { view: MINE });
        assert_eq!(
            sent(&fire(&mut replica, Timer::Election, NOW)),
            [OTHER, THIRD].map(|to| (to, request(MINE)))
        );
        give(&mut replica, OTHER, Message::Reject { view: MINE, promised: View::new(4, OTHER) });
        let higher = [ME, OTHER, THIRD].map(|to| (to, request(View::new(5, ME))));
        assert_eq!(sent(&fire(&mut replica, Timer::Election, NOW)), higher);
    }

    #[test]
    fn a_server_that_needs_a_snapshot_is_offered_one_instead_of_a_pre_vote() {
        let (mut replica, slot, view) = (start(three()), Slot(3), View::new(1, OTHER));
        replica.install(crate::Snapshot { slot, ..Default::default() }, NOW, &mut Effects::new());
        assert_eq!(give(&mut replica, OTHER, request(view)), [], "it misses no leader");
        fire(&mut replica, Timer::Election, NOW);
        give(&mut replica, OTHER, request(view)); // This server goes first, once.
        let mut answer =
            |committed| sent(&give(&mut replica, OTHER, Message::PreVoteRequest { view, committed }));
        assert_eq!(answer(Slot(2)), [(OTHER, Message::SnapshotOffer { slot })]);
        assert_eq!(answer(slot), [(OTHER, Message::PreVote { view })]);
    }

    #[test]
    fn only_a_request_below_the_promised_view_is_rejected() {
        let mut replica = start(three());
        let (view, promised) = (View::new(1, OTHER), View::new(2, OTHER));
        give(&mut replica, OTHER, prepare(promised, 0));
        assert_eq!(give(&mut replica, OTHER, request(promised)), []);
        assert_eq!(
            sent(&give(&mut replica, OTHER, request(view))),
            [(OTHER, Message::Reject { view, promised })]
        );
    }
}
