//! What only other crates rely on, so that no schedule of correct servers can show it.

use std::collections::VecDeque;

use spec::{
    Config, Durable, Effect, Effects, Input, LocalTime, Replica, Rules, ServerId, Slot, Span, View,
    recovery_epoch, recovery_id,
};

const ME: ServerId = ServerId(0);
const START: LocalTime = LocalTime(0);
const TERM: Span = Span(1_000);

/// A server without peers that has campaigned, and has done all that takes no time.
fn after_campaign<R: Rules>(rules: R) -> Replica<u8, R> {
    let (config, effects) = (Config::new(ME, 1, TERM), &mut Effects::new());
    let mut replica = Replica::start(config, rules, Durable::default(), START, effects).unwrap();
    let mut inputs = VecDeque::from([Input::Campaign]);
    while let Some(input) = inputs.pop_front() {
        replica.step(input, START, effects);
        inputs.extend(effects.drain().filter_map(|effect| match effect {
            Effect::Send { message, .. } => Some(Input::Receive { from: ME, incarnation: 0, message }),
            Effect::Arm { timer, after: Span::ZERO, .. } => Some(Input::Timeout(timer)),
            _ => None,
        }));
    }
    replica
}

/// Otherwise the model would hide this mistake when it normalises a state.
#[test]
fn a_lease_that_wrong_rules_hold_at_its_end_is_not_forgotten() {
    struct OneTickLonger;
    impl Rules for OneTickLonger {
        fn holds_lease(&self, until: Option<LocalTime>, now: LocalTime) -> bool {
            until.is_some_and(|until| now <= until)
        }
    }
    let mut leader = after_campaign(OneTickLonger);
    leader.forget_expired(START + TERM);
    assert_eq!(leader.lease_remaining(START + TERM), Some(Span::ZERO));
}

/// The replay of older traces tells the two apart.
#[test]
fn the_rules_can_tell_an_election_from_an_attempt_after_a_snapshot() {
    struct Only {
        after_snapshot: bool,
    }
    impl Rules for Only {
        fn may_attempt(&self, _: bool, after_snapshot: bool) -> bool {
            after_snapshot == self.after_snapshot
        }
    }
    assert_eq!(after_campaign(Only { after_snapshot: false }).durable().attempted, View::new(1, ME));
    assert_eq!(after_campaign(Only { after_snapshot: true }).durable().attempted, View::NONE);
}

#[test]
fn a_recovery_id_gives_its_epoch_back_even_where_the_incarnation_has_the_same_bits() {
    let numbers = (0..64).flat_map(|bit| [1 << bit, u64::MAX >> bit]).chain([0]);
    for incarnation in numbers.clone() {
        for epoch in numbers.clone().map(Slot) {
            assert_eq!(recovery_epoch(recovery_id(incarnation, epoch), incarnation), epoch);
        }
    }
}
