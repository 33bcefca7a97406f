//! The edges of batches, which the random ones of `properties.rs` do not reach.

use spec::internal::{Batch, Proposals, Run, Votes, step_batch};
use spec::{
    Command, Config, Durable, Effects, Input, LocalTime, Message, Paxos, Replica, ServerId, Slot, Span, View,
};

const NOW: LocalTime = LocalTime(0);
const VIEW: View = View::new(1, ServerId(0));

fn start(config: Config) -> Replica<u8> {
    Replica::start(config, Paxos, Durable::default(), NOW, &mut Effects::new()).unwrap()
}

fn commands(count: u64) -> Vec<Command<u8>> {
    (0..count).map(|nonce| Command::Open { nonce }).collect()
}

#[test]
fn inputs_form_a_batch_only_if_they_are_commands_or_one_senders_run() {
    let vote = |from, incarnation, slot| Input::<u8>::Receive {
        from: ServerId(from),
        incarnation,
        message: Message::Accept { view: VIEW, slot: Slot(slot) },
    };
    let submit = Input::Submit(Command::Open { nonce: 1 });
    let all = [submit, vote(1, 0, 1), vote(1, 0, 2), vote(2, 0, 2), vote(1, 1, 2), Input::Campaign];
    for (one, first) in all.iter().enumerate() {
        for (other, second) in all.iter().enumerate() {
            let inputs = vec![first.clone(), second.clone()];
            let expected = matches!((one, other), (0, 0) | (1, 2)).then(|| inputs.clone());
            assert_eq!(Batch::of(inputs).map(Batch::into_inputs), expected, "{first:?}, {second:?}");
        }
    }
}

#[test]
fn a_batch_may_wait_for_more_votes_but_not_hold_up_a_commit() {
    assert!(Run::<u8>::One(Message::Accept { view: VIEW, slot: Slot(1) }).can_grow());
    assert!(!Run::One(Message::Commit { first: Slot(1), commands: commands(1) }).can_grow());
}

#[test]
fn a_batch_longer_than_a_run_of_votes_is_voted_for_whole() {
    let mut follower = start(Config {
        slots_ahead_max: 70_000,
        window_bytes: 8 << 20,
        ..Config::new(ServerId(1), 3, Span::ZERO)
    });
    let proposals =
        Proposals { view: VIEW, first: Slot(1), committed: Slot::NONE, commands: commands(66_000) };
    let batch = Batch::Receive((VIEW.leader, 0), Run::Propose(proposals));
    let sent = step_batch(&mut follower, batch, NOW, &mut Effects::new()).unwrap();
    assert_eq!(sent.run, Run::Accept(Votes { view: VIEW, first: Slot(2), count: u16::MAX }));
    assert_eq!(follower.history().last(), Slot(66_000));
}
