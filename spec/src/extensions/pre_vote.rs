//! Pre-votes: a server that misses a leader asks whether the others miss one too, and stands only if a quorum does. The thesis
//! has no such thing; Raft does (Ongaro, *Consensus: Bridging Theory and Practice*, 9.6).
//!
//! Without pre-votes, a server that can send but not receive stands again and again, and each of its views ends that of a working
//! leader. A pre-vote promises nothing, and safety does not rest on it: a candidate may stand without any
//! ([`Input::Campaign`](crate::Input::Campaign)).

use serde::{Deserialize, Serialize};

use crate::replica::{Replica, Role};
use crate::rules::{Phase, Rules};
use crate::types::command::Value;
use crate::types::effect::{Effects, Timer};
use crate::types::history::Slot;
use crate::types::message::Message;
use crate::types::time::LocalTime;
use crate::types::view::{ServerId, ServerSet, View};

/// The pre-votes that a server collects while it misses a leader.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct PreVotes {
    /// The view that it would attempt.
    pub view: View,
    /// Who would promise it.
    pub from: ServerSet,
    /// Whether it has already withheld its pre-vote once from a server that has committed less.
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

    /// Gives a pre-vote if this acceptor would promise `view`, and misses a leader too.
    ///
    /// If it has committed more than the sender, it first asks for pre-votes itself, and gives its own only on the next request: a leader
    /// that lags would have to catch up before it could serve anybody. A sender that lags by more than a window gets the missing values
    /// instead of a pre-vote: catching up takes long, and its lease would keep the others from leading meanwhile.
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
        if !self.misses_leader() || !self.rules.may_promise(self.promised(), self.grant, view, now) {
            return;
        }
        if self.rules.may_pre_vote(self.is_far_ahead_of(committed)) {
            effects.send_at_once(view.leader, Message::PreVote { view }); // It promises nothing.
        } else {
            self.on_catch_up(view.leader, committed.next(), Slot::LAST, effects);
        }
    }

    /// Whether this server asks for pre-votes, or stands.
    pub fn misses_leader(&self) -> bool {
        self.pre_votes.is_some() || matches!(self.role, Role::Preparing(_))
    }

    /// Whether a server that has committed up to this slot lacks more than a window of what is committed here, or needs a snapshot.
    /// A follower that keeps up lacks no more.
    pub fn is_far_ahead_of(&self, committed: Slot) -> bool {
        let history = &self.durable.history;
        let lacked = history.above(committed).take_while(|(slot, _)| *slot <= history.committed());
        let mut bytes = 0;
        committed < history.base()
            || lacked.enumerate().any(|(before, (_, entry))| {
                let is_full = before >= self.config.window || bytes >= self.config.window_bytes;
                bytes += entry.command.size_bytes();
                is_full
            })
    }

    /// Handles a pre-vote request from a later epoch, which may have no leader, and may need this server to elect one. This server asks
    /// every such sender for the missing slots, because any one sender may be unable to receive.
    ///
    /// The view has not been attempted. So only its epoch is noted, and a lower view that is attempted there still counts as new.
    pub(crate) fn on_pre_vote_request_of_later_epoch(&mut self, view: View, effects: &mut Effects<V>) {
        self.seen = self.seen.max(View { number: 0, ..view });
        self.reconcile(view.leader, view.epoch, effects);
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
    use alloc::vec::Vec;

    use super::*;
    use crate::testing::{ME, MINE, NOW, OTHER, THIRD, fire, give, open, prepare, sent, start, three};
    use crate::types::config::Config;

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

    /// What a server that has committed three slots and misses a leader answers to one that has committed so many.
    fn answer(config: Config, committed: u64) -> Vec<(ServerId, Message<u8>)> {
        let (mut replica, view) = (start(config), View::new(1, OTHER));
        give(&mut replica, THIRD, Message::Commit { first: Slot(1), commands: (1..=3).map(open).collect() });
        fire(&mut replica, Timer::Election, NOW);
        give(&mut replica, OTHER, request(view)); // This server goes first, once.
        sent(&give(&mut replica, OTHER, Message::PreVoteRequest { view, committed: Slot(committed) }))
    }

    #[test]
    fn a_server_that_lags_by_more_than_a_window_gets_the_chosen_values_instead_of_a_pre_vote() {
        let two_values = Config { window_bytes: 2 * open(1).size_bytes(), ..three() };
        for config in [Config { window: 2, ..three() }, two_values] {
            let chosen = Message::Commit { first: Slot(1), commands: (1..=3).map(open).collect() };
            assert_eq!(answer(config.clone(), 0), [(OTHER, chosen)]);
            for committed in 1..=4 {
                let view = View::new(1, OTHER);
                assert_eq!(answer(config.clone(), committed), [(OTHER, Message::PreVote { view })]);
            }
        }
    }

    #[test]
    fn a_server_that_missed_an_epoch_asks_each_of_its_candidates_and_not_only_the_highest() {
        let mut replica = start(three());
        let view = |number, leader| View { epoch: Slot(5), number, leader };
        let asks = |to| [(to, Message::CatchUp { first: Slot(1), last: Slot::LAST })];
        assert_eq!(sent(&give(&mut replica, THIRD, request(view(9, THIRD)))), asks(THIRD));
        assert_eq!(sent(&give(&mut replica, OTHER, request(view(2, OTHER)))), asks(OTHER));
        assert_eq!(sent(&give(&mut replica, OTHER, prepare(view(2, OTHER), 5))), asks(OTHER));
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
