//! The rules under which a trace is replayed: those that the handlers followed in the release that wrote its format.

use serde::{Deserialize, Serialize};
use spec::{Paxos, Rules, Slot, View};

use crate::handlers;
use crate::payload::Payload;

/// The rules of a trace format. They answer as [`Paxos`] does, except where a later format came with another answer.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct RulesOf {
    pub(super) format: u8,
}

// One method for each rule that has changed: the last format with the old answer, and that answer.
impl Rules for RulesOf {
    fn says_it_hears(&self, has_part: bool, answers_part: bool) -> bool {
        if self.format <= 7 { has_part } else { Paxos.says_it_hears(has_part, answers_part) }
    }

    fn view_to_exceed(&self, epoch: Slot, promised: View, seen: View) -> View {
        if self.format <= 7 { seen } else { Paxos.view_to_exceed(epoch, promised, seen) }
    }

    fn recovery_awaits_epoch(&self, heard_of: bool, promised: bool) -> bool {
        if self.format <= 7 { heard_of } else { Paxos.recovery_awaits_epoch(heard_of, promised) }
    }

    fn asks_unknown_voter(&self) -> bool {
        if self.format <= 7 { false } else { Paxos.asks_unknown_voter() }
    }

    fn asks_after_snapshot(&self) -> bool {
        if self.format <= 7 { false } else { Paxos.asks_after_snapshot() }
    }

    fn asks_for_next_piece(&self, has_ended_epoch: bool) -> bool {
        self.format <= 7 || Paxos.asks_for_next_piece(has_ended_epoch)
    }
}

/// A replica in a replay.
pub(super) type Replica = spec::Replica<Payload, RulesOf>;

impl RulesOf {
    /// A recorded replica under these rules. Only its encoding lets them be exchanged: there they follow the configuration.
    pub(super) fn adopt(self, recorded: &handlers::Replica) -> Replica {
        let exchange = || {
            let before = postcard::to_allocvec(&(recorded.config(), recorded.rules()))?;
            let mut bytes = postcard::to_allocvec(&(recorded.config(), self))?;
            bytes.extend(&postcard::to_allocvec(recorded)?[before.len()..]);
            postcard::from_bytes(&bytes)
        };
        exchange().expect("a replica is plain data, and begins with its configuration and its rules")
    }
}

// The records of e29b85a have traces for the other rules. No trace shows `hears`, and a recovery seldom meets such hearsay.
#[cfg(test)]
mod tests {
    use spec::{
        Config, DiskLoss, Durable, Effect, Effects, Input, LocalTime, Message, Record, ServerId, Span, Timer,
    };

    use super::*;
    use crate::trace::files::FORMAT;

    const OTHER: ServerId = ServerId(1);
    const NOW: LocalTime = LocalTime(0);

    fn receive(message: Message<Payload>) -> Input<Payload> {
        Input::Receive { from: OTHER, incarnation: 0, message }
    }

    /// One of two servers after these inputs, which it takes under each format's rules, and the effects of the last.
    fn after(durable: &Durable<Payload>, inputs: &[Input<Payload>]) -> [(Replica, Effects<Payload>); 3] {
        let (config, rules) = (Config::new(ServerId(0), 2, Span(1000)), handlers::Rules::default());
        let recorded =
            handlers::Replica::start(config, rules, durable.clone(), NOW, &mut Effects::new()).unwrap();
        [6, 7, FORMAT].map(|format| {
            let (mut replica, mut effects) = (RulesOf { format }.adopt(&recorded), Effects::new());
            for input in inputs {
                effects = Effects::new();
                replica.step(input.clone(), NOW, &mut effects);
            }
            (replica, effects)
        })
    }

    #[test]
    fn up_to_format_7_a_prepare_that_a_timer_repeats_says_that_its_candidate_hears() {
        let (view, none) = (View::new(1, ServerId(0)), Slot::NONE);
        let part = Message::Promise {
            view,
            committed: none,
            reports: Vec::new(),
            above: none,
            up_to: Slot(1),
            more: false,
        };
        let inputs = [Input::Campaign, receive(part), Input::Timeout(Timer::Retry)];
        let hears = |effect: &Effect<Payload>| {
            matches!(effect, Effect::Send { message: Message::Prepare { hears: true, .. }, .. })
        };
        let said =
            after(&Durable::default(), &inputs).map(|(_, effects)| effects.as_slice().iter().any(hears));
        assert_eq!(said, [true, true, false]);
    }

    #[test]
    fn up_to_format_7_a_recovery_waits_for_an_epoch_that_another_has_only_heard_of() {
        let (incarnation, promised) = (1, View::new(1, OTHER));
        let seen = View { epoch: Slot(5), ..promised };
        let (first, grant_term) = (Slot(1), Span(1000));
        let told = DiskLoss::Told {
            incarnation,
            first,
            promised,
            seen,
            grant_term,
            reports: Vec::new(),
            next: None,
        };
        let inputs = [DiskLoss::Noted(incarnation), told].map(|answer| receive(Message::DiskLoss(answer)));
        let lost = Durable::from_iter([Record::Recovering(incarnation)]);
        let waits = after(&lost, &inputs).map(|(replica, _)| replica.recovering().unwrap().until.is_none());
        assert_eq!(waits, [true, true, false]);
    }
}
