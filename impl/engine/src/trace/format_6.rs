//! Replays traces of format 6, whose handlers answered two kinds of request for a pre-vote differently.

use spec::{Input, Message, Slot};

use super::rules::Replica;
use crate::handlers::payload::Payload;

/// The input on which the handlers of format 7 do what those of format 6 did on `input`.
pub(super) fn equivalent(replica: &Replica, input: Input<Payload>) -> Input<Payload> {
    let Input::Receive { from, incarnation, message: Message::PreVoteRequest { view, committed } } = input
    else {
        return input;
    };
    let (base, own) = (replica.history().base(), replica.history().committed());
    let message = if view.epoch > own {
        // It counted like any other message of a later epoch's leader.
        Message::Release { view }
    } else if committed >= base {
        // It made no difference by how many slots the sender lagged.
        Message::PreVoteRequest { view, committed: committed.max(Slot(own.0.saturating_sub(1))) }
    } else {
        Message::PreVoteRequest { view, committed }
    };
    Input::Receive { from, incarnation, message }
}

#[cfg(test)]
mod tests {
    use spec::{Command, Config, Durable, Effect, Effects, LocalTime, ServerId, Span, Timer, View};

    use super::*;
    use crate::trace::rules::RulesOf;

    const OTHER: ServerId = ServerId(1);

    fn sends(replica: &mut Replica, message: Message<Payload>) -> Vec<Message<Payload>> {
        let input = equivalent(replica, Input::Receive { from: OTHER, incarnation: 0, message });
        let mut effects = Effects::new();
        replica.step(input, LocalTime(0), &mut effects);
        let sent = |effect| if let Effect::Send { message, .. } = effect { Some(message) } else { None };
        effects.drain().filter_map(sent).collect()
    }

    #[test]
    fn a_lagging_server_gets_its_pre_vote_and_a_later_epoch_is_asked_for_once() {
        let config = Config { window: 1, ..Config::new(ServerId(0), 3, Span(1000)) };
        let (now, effects) = (LocalTime(0), &mut Effects::new());
        let replica =
            &mut Replica::start(config, RulesOf { format: 6 }, Durable::default(), now, effects).unwrap();
        sends(replica, Message::Commit { first: Slot(1), commands: vec![Command::NoOp; 3] });
        replica.step(Input::Timeout(Timer::Election), now, effects);
        let (view, committed) = (View::new(1, OTHER), Slot::NONE);
        sends(replica, Message::PreVoteRequest { view, committed }); // This server goes first, once.
        assert_eq!(sends(replica, Message::PreVoteRequest { view, committed }), [Message::PreVote { view }]);

        let view = View { epoch: Slot(9), ..view };
        assert_eq!(sends(replica, Message::PreVoteRequest { view, committed }).len(), 1);
        assert_eq!(sends(replica, Message::PreVoteRequest { view, committed }), []);
        assert_eq!(replica.seen(), view);
    }
}
