//! A server's assertions stop a leader whose rules are wrong, and pass the same inputs under the right rules.

use spec::internal::assertions::{Allowed, Guard};
use spec::*;

const VIEW: View = View::new(1, ServerId(0));

#[derive(Clone, Copy, PartialEq)]
enum Mistake {
    None,
    CountsOneVote,
    OutlivesEpoch,
    OverlooksLearntChange,
    ReadsByRole,
}

impl Rules for Mistake {
    fn is_quorum(&self, membership: &Membership, phase: Phase, votes: ServerSet) -> bool {
        *self == Self::CountsOneVote && phase == Phase::Two || Paxos.is_quorum(membership, phase, votes)
    }

    fn in_epoch(&self, epoch: Slot, view: View) -> bool {
        *self == Self::OutlivesEpoch || Paxos.in_epoch(epoch, view)
    }

    fn has(&self, mistake: spec::rules::Mistake) -> bool {
        *self == Self::OverlooksLearntChange && mistake == spec::rules::Mistake::LearntChangeOverlooked
    }

    fn may_serve_read(&self, lease: bool, confirmed: bool, applied: Slot, known: Slot) -> bool {
        *self == Self::ReadsByRole || Paxos.may_serve_read(lease, confirmed, applied, known)
    }
}

fn from(server: u8, message: Message<u8>) -> Input<u8> {
    Input::Receive { from: ServerId(server), incarnation: 0, message }
}

fn votes(slot: u64) -> [Input<u8>; 2] {
    [0, 1].map(|server| from(server, Message::Accept { view: VIEW, slot: Slot(slot) }))
}

fn open(nonce: u64) -> Input<u8> {
    Input::Submit(Command::Open { nonce })
}

/// Slot 2 is chosen, and ends the epoch.
fn change() -> Input<u8> {
    let membership = Membership::of((0..2).map(ServerId).collect());
    let change = Change { nonce: 9, replaces: Slot::NONE, membership, contacts: Vec::new() };
    from(1, Message::Commit { first: Slot(2), commands: vec![Command::Change(change.into())] })
}

/// The first broken guard at a leader of three servers, under the right rules and with a mistake.
fn broken_guards(mistake: Mistake, inputs: &[Input<u8>]) -> [Option<Guard>; 2] {
    let (none, up_to, now) = (Slot::NONE, Slot::LAST, LocalTime(0));
    let promise = Message::Promise {
        view: VIEW,
        committed: none,
        reports: Vec::new(),
        above: none,
        up_to,
        more: false,
    };
    let election = [Input::Campaign, from(0, promise.clone()), from(1, promise)];
    [Mistake::None, mistake].map(|rules| {
        let config = Config::new(ServerId(0), 3, Span::ZERO);
        let mut replica =
            Replica::start(config, rules, Durable::default(), now, &mut Effects::new()).unwrap();
        election.iter().chain(inputs).find_map(|input| {
            let (allowed, mut effects) = (Allowed::of_input(&replica, input).unwrap(), Effects::new());
            replica.step(input.clone(), now, &mut effects);
            allowed.guard(&replica, now, effects.as_slice())
        })
    })
}

#[test]
fn the_guard_choose_stops_a_commit_without_a_quorum() {
    let inputs = [&[open(1)], &votes(1)[..]].concat();
    assert_eq!(broken_guards(Mistake::CountsOneVote, &inputs), [None, Some(Guard::Choose(Slot(1)))]);
}

#[test]
fn the_guard_choose_stops_a_commit_after_a_change_that_was_learnt_above_a_gap() {
    let inputs = [&[open(1), change(), open(3)], &votes(3)[..], &votes(1)].concat();
    assert_eq!(broken_guards(Mistake::OverlooksLearntChange, &inputs), [None, Some(Guard::Choose(Slot(3)))]);
}

#[test]
fn the_guard_in_epoch_stops_a_leader_whose_epoch_has_ended() {
    let inputs = [&[open(1), change()], &votes(1)[..]].concat();
    assert_eq!(broken_guards(Mistake::OutlivesEpoch, &inputs), [None, Some(Guard::InEpoch(VIEW))]);
}

#[test]
fn the_guard_serve_stops_a_read_without_a_lease_or_a_confirmation() {
    let grants =
        [0, 1].map(|server| from(server, Message::Grant { view: VIEW, round: 1, committed: Slot::NONE }));
    let inputs = [&[Input::Read(1)], &grants[..]].concat();
    assert_eq!(broken_guards(Mistake::ReadsByRole, &inputs), [None, Some(Guard::Serve)]);
}
