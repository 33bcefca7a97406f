use alloc::vec::Vec;

use super::*;
use crate::testing::{NOW, OTHER, THIRD, leader, open, sent, three, told};
use crate::{Delivery, Effect, Input, Message, Paxos, Record, SessionId};

/// A value that stands for so many updates.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Many(u64);

impl Value for Many {
    fn size_bytes(&self) -> usize {
        1
    }

    fn count(&self) -> u64 {
        self.0
    }
}

fn update<V>(session: u64, sequence: u64, value: V) -> Update<V> {
    Update { session: SessionId(Slot(session)), sequence, value }
}

/// Two sessions and four more slots. The last numbers of those slots are 5, 9, 10 and 11.
fn log() -> [Command<Many>; 6] {
    [
        Command::Open { nonce: 1 },
        Command::Open { nonce: 2 },
        Command::Update(update(1, 1, Many(3))),
        Command::Bundle([update(1, 1, Many(1)), update(2, 1, Many(2)), update(1, 2, Many(1))].into()),
        Command::NoOp,
        Command::Update(update(2, 2, Many(1))),
    ]
}

fn start(records: impl IntoIterator<Item = Record<Many>>) -> (Replica<Many>, Vec<u64>) {
    let mut effects = Effects::new();
    let replica = Replica::start(three(), Paxos, Durable::from_iter(records), NOW, &mut effects).unwrap();
    let applied = |effect| match effect {
        Effect::Deliver(Delivery::Apply { slot, .. }) => Some(slot.0),
        _ => None,
    };
    (replica, effects.drain().filter_map(applied).collect())
}

fn learnt(slots: usize) -> impl Iterator<Item = Record<Many>> {
    (1..).map(Slot).zip(log()).map(|(slot, command)| Record::Learnt { slot, command }).take(slots)
}

#[test]
fn each_update_has_a_number_also_after_a_snapshot_and_a_repeated_one_leaves_a_gap() {
    let (replica, applied) = start(learnt(6));
    assert_eq!((applied, replica.applied(), replica.number()), ([3, 7, 9, 11].into(), Slot(6), Slot(11)));
    let snapshot = start(learnt(3)).0.snapshot();
    assert_eq!(snapshot.number(), Slot(5));
    let (restarted, applied) = start(learnt(6).chain([Record::Snapshot(snapshot)]));
    assert_eq!((applied, numbers(restarted.durable())), ([7, 9, 11].into(), (Slot(5), Slot(11))));
}

#[test]
fn a_numbering_is_exact_within_the_history_and_a_bound_outside() {
    let (mut replica, mut numbering) = (start([]).0, Numbering::default());
    for (slot, command) in (1..).map(Slot).zip(log()) {
        let message = Message::Commit { first: slot, commands: [command].into() };
        replica.step(Input::Receive { from: OTHER, incarnation: 0, message }, NOW, &mut Effects::new());
        numbering.follow(&replica);
    }
    assert_eq!([0, 2, 3, 4, 5, 6, 7].map(|slot| numbering.number(Slot(slot)).0), [0, 2, 5, 9, 10, 11, 12]);
    let slots = [0, 1, 2, 3, 3, 3, 4, 4, 4, 4, 5, 6, 7];
    assert!((0..13).map(|number| numbering.slot(Slot(number)).0).eq(slots));
    let place =
        |number| numbering.update(replica.history(), Slot(number)).map(|(it, at)| (it.session.0.0, at));
    assert_eq!([2, 5, 6, 8, 9].map(place), [None, Some((1, 2)), Some((1, 0)), Some((2, 1)), Some((1, 0))]);

    replica.step(Input::Install(start(learnt(4)).0.snapshot()), NOW, &mut Effects::new());
    for mut numbering in [numbering, Numbering::default()] {
        numbering.follow(&replica);
        assert_eq!([3, 4, 6].map(|slot| numbering.number(Slot(slot)).0), [3, 9, 11]);
        assert_eq!([5, 9, 11].map(|number| numbering.slot(Slot(number)).0), [4, 4, 6]);
    }
}

#[test]
fn a_leader_bundles_only_the_updates_that_it_has_not_proposed() {
    let mut replica = leader(three());
    let [a, b, c, d] = [1, 2, 3, 4].map(|session| update(session, 1, 0));
    let mut proposed = |command| {
        let effects = told(|effects| replica.submit(command, effects));
        sent(&effects).into_iter().find_map(|(to, message)| match message {
            Message::Propose { command, .. } if to == THIRD => Some(command),
            _ => None,
        })
    };
    let bundle = |updates: &[&Update<u8>]| Command::Bundle(updates.iter().copied().cloned().collect());
    assert_eq!(proposed(open(1)), Some(open(1)));
    assert_eq!(proposed(bundle(&[&a, &a])), Some(Command::Update(a.clone())));
    assert_eq!(proposed(bundle(&[&b, &a, &c, &d])), Some(bundle(&[&b, &c, &d])));
    assert_eq!([Command::Update(c.clone()), bundle(&[&c, &d])].map(&mut proposed), [None, None]);
    assert_eq!(replica.waiting().count(), 5);
}
