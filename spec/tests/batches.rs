//! The edges of batches, which the model's runs do not reach.

use std::collections::VecDeque;

use spec::internal::{Batch, MessageBatch, Proposals, Votes, equals_its_inputs, step_batch};
use spec::{
    Command, Config, Durable, Effect, Effects, Input, LocalTime, Message, Paxos, Replica, Role, SERVERS_MAX,
    ServerId, Slot, Span, View,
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
    assert!(MessageBatch::<u8>::One(Message::Accept { view: VIEW, slot: Slot(1) }).can_grow());
    assert!(!MessageBatch::One(Message::Commit { first: Slot(1), commands: commands(1) }).can_grow());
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
    let batch = Batch::Receive((VIEW.leader, 0), MessageBatch::Propose(proposals));
    let mut effects = Effects::new();
    step_batch(&mut follower, batch, NOW, &mut effects).into_iter().for_each(|sent| sent.list(&mut effects));
    let (mut written, mut accepted) = (Vec::new(), Vec::new());
    effects.drain().for_each(|effect| match effect {
        spec::Effect::Persist(spec::Record::Vote { slot, .. }) => written.push(slot.0),
        spec::Effect::Send { message: Message::Accept { slot, .. }, .. } => accepted.push(slot.0),
        _ => {}
    });
    assert!(written == accepted && written.into_iter().eq(1..=66_000));
    assert_eq!(follower.history().last(), Slot(66_000));
}

/// A new leader that has to propose again what the one before left in so many slots. Its window holds three commands.
fn leader_with(inherited: u64) -> Replica<u8> {
    let config = |id| Config { window_bytes: 72, ..Config::new(ServerId(id), 3, Span::ZERO) };
    let (mut servers, effects) = ([0, 1].map(|id| start(config(id))), &mut Effects::new());
    let (view, commands) = (View::new(1, ServerId(2)), commands(inherited));
    let left = MessageBatch::Propose(Proposals { view, first: Slot(1), committed: Slot::NONE, commands });
    _ = step_batch(&mut servers[0], Batch::Receive((view.leader, 0), left), NOW, &mut Effects::new());
    let mut inputs = VecDeque::from([(ServerId(0), Input::Campaign)]);
    while !matches!(servers[0].role(), Role::Leading(_)) {
        let (from, input) = inputs.pop_front().expect("the election goes on");
        servers[usize::from(from.0)].step(input, NOW, effects);
        inputs.extend(effects.drain().filter_map(|effect| match effect {
            Effect::Send { to, message, .. } if to != view.leader => {
                Some((to, Input::Receive { from, incarnation: 0, message }))
            }
            _ => None,
        }));
    }
    servers[0].clone()
}

/// Tries every sequence of so many batches: new commands, votes, and slots that are learnt ahead of a gap.
fn try_all(leader: &Replica<u8>, length: u64) {
    let (view, next) = (leader.durable().promised, leader.history().committed().next());
    let votes =
        [0, 1, SERVERS_MAX].map(|from| (from, MessageBatch::Accept(Votes { view, first: next, count: 2 })));
    let learnt = [1, 2, 3].map(|ahead| {
        (2, MessageBatch::One(Message::Commit { first: Slot(next.0 + ahead), commands: vec![Command::NoOp] }))
    });
    let received =
        votes.into_iter().chain(learnt).map(|(from, run)| Batch::Receive((ServerId(from), 0), run));
    let submitted = [1, 2]
        .map(|count| Batch::Submit((0..count).map(|it| Command::Open { nonce: 10 * length + it }).collect()));
    for batch in received.chain(submitted) {
        assert!(equals_its_inputs(leader, batch.clone(), NOW), "{batch:?} at {leader:?}");
        if length > 1 {
            let mut leader = leader.clone();
            _ = step_batch(&mut leader, batch, NOW, &mut Effects::new());
            try_all(&leader, length - 1);
        }
    }
}

#[test]
fn a_batch_equals_its_inputs_at_a_leader_with_gaps_or_more_than_a_window_to_send() {
    (0..6).for_each(|inherited| try_all(&leader_with(inherited), 5));
}
