//! What a leader does in corners that no transcript reaches.

use alloc::vec::Vec;
use core::assert_matches;

use super::*;
use crate::testing::{
    ME, MINE, NOW, OTHER, THIRD, commit, fire, give, leader, open, promise, promise_of, sent, start, three,
    told,
};
use crate::types::config::Config;
use crate::types::effect::Effect;
use crate::types::message::Report;

/// With three renewals in a term.
const STALLED_RENEWALS: u8 = 8;
const UNHEARD_REQUESTS: u64 = 3;

/// A server that stands for its first view, with its own promise.
fn candidate(config: Config) -> Replica<u8> {
    let mut replica = start(config);
    replica.campaign(NOW, &mut Effects::new());
    give(&mut replica, ME, promise(MINE));
    replica
}

/// A promise that reports a vote for each slot up to `voted`.
fn promise_of_votes_up_to(voted: u64) -> Message<u8> {
    let view = View::new(1, THIRD);
    let report = |slot| Report { slot: Slot(slot), view, command: open(9), committed: false };
    promise_of(MINE, 0, (1..=voted).map(report).collect())
}

/// A server that leads and lacks slot 1, which another has committed.
fn lagging_leader() -> Replica<u8> {
    let mut replica = candidate(three());
    give(&mut replica, OTHER, promise_of(MINE, 1, Vec::new()));
    replica
}

/// The slots that it has proposed something for and not committed.
fn proposed(replica: &Replica<u8>) -> Vec<u64> {
    let Role::Leading(leading) = replica.role() else { panic!("it does not lead") };
    leading.proposals.keys().map(|slot| slot.0).collect()
}

fn submit(replica: &mut Replica<u8>, nonces: impl IntoIterator<Item = u64>) {
    nonces.into_iter().for_each(|nonce| replica.submit(open(nonce), &mut Effects::new()));
}

/// It asks for the lease, and two of three answer.
fn renew(replica: &mut Replica<u8>) {
    fire(replica, Timer::Renew, NOW);
    let Role::Leading(leading) = replica.role() else { return };
    let grant = Message::Grant { view: leading.view, round: leading.lease.requested, committed: Slot::NONE };
    [ME, OTHER].into_iter().for_each(|from| _ = give(replica, from, grant.clone()));
}

/// Two of three vote for what it proposed in a slot.
fn choose(replica: &mut Replica<u8>, slot: u64) -> Vec<Effect<u8>> {
    let accept = Message::Accept { view: MINE, slot: Slot(slot) };
    give(replica, ME, accept.clone());
    give(replica, OTHER, accept)
}

// Otherwise a mark of this view would commit, at those that voted for its proposal, another value than the
// chosen one.
#[test]
fn a_leader_proposes_nothing_for_a_slot_that_it_learnt_ahead_of_a_gap() {
    let mut replica = candidate(three());
    give(&mut replica, OTHER, promise(MINE));
    give(&mut replica, OTHER, commit(2, [open(8)]));
    submit(&mut replica, 5..7);
    assert_eq!(proposed(&replica), [1, 3]);
}

#[test]
fn a_new_leader_does_not_finish_a_slot_that_it_learnt_ahead_of_a_gap() {
    let mut replica = candidate(three());
    give(&mut replica, OTHER, commit(2, [open(8)]));
    give(&mut replica, OTHER, promise_of_votes_up_to(3));
    assert_eq!(proposed(&replica), [1, 3]);
}

#[test]
fn the_window_counts_the_bytes_of_what_is_proposed_and_not_committed() {
    // Each of these commands weighs 24.
    let mut replica = leader(Config { window_bytes: 48, ..three() });
    submit(&mut replica, 1..9);
    assert_eq!(proposed(&replica), [1, 2]);
    choose(&mut replica, 1);
    assert_eq!(proposed(&replica), [2, 3]);
    (2..4).for_each(|slot| _ = choose(&mut replica, slot));
    assert_eq!(proposed(&replica), [4, 5]);
}

#[test]
fn a_leader_that_commits_something_in_each_term_stays_however_much_is_left() {
    let mut replica = leader(three());
    submit(&mut replica, 1..99);
    for slot in 1..=2 * u64::from(STALLED_RENEWALS) {
        renew(&mut replica);
        choose(&mut replica, slot);
    }
    assert_matches!(replica.role(), Role::Leading(leading) if leading.view == MINE);
}

#[test]
fn a_leader_that_cannot_get_a_value_chosen_before_it_gives_its_view_up() {
    let mut replica = lagging_leader();
    for _ in 0..STALLED_RENEWALS {
        assert_matches!(replica.role(), Role::Leading(_));
        renew(&mut replica);
    }
    assert_matches!(replica.role(), Role::Preparing(preparing) if preparing.view > MINE);
}

#[test]
fn a_leader_with_work_that_no_quorum_answers_gives_way_instead_of_standing_again() {
    let role_after = |unanswered| {
        let mut replica = leader(three());
        submit(&mut replica, [1]);
        (1..u64::from(STALLED_RENEWALS) - unanswered).for_each(|_| renew(&mut replica));
        (0..=unanswered).for_each(|_| _ = fire(&mut replica, Timer::Renew, NOW));
        replica.role
    };
    assert_matches!(role_after(UNHEARD_REQUESTS - 1), Role::Preparing(_));
    assert_eq!(role_after(UNHEARD_REQUESTS), Role::Follower);
}

#[test]
fn a_leader_that_leaves_refuses_the_reads_that_wait() {
    let mut replica = leader(three());
    _ = told(|effects| replica.read(3, NOW, effects));
    let promised = View::new(2, OTHER);
    let effects = give(&mut replica, OTHER, Message::Reject { view: MINE, promised });
    assert!(effects.contains(&Effect::Deliver(Delivery::Refuse { read: 3, view: promised })), "{effects:?}");
}

#[test]
fn a_new_leader_sends_one_window_of_what_older_views_left_and_the_rest_as_slots_are_committed() {
    let slots = |effects: Vec<Effect<u8>>| {
        let slots = sent(&effects).into_iter().filter_map(|sent| match sent {
            (OTHER, Message::Propose { slot, .. }) => Some(slot.0),
            _ => None,
        });
        slots.collect::<Vec<_>>()
    };
    let mut replica = candidate(Config { window_bytes: 48, ..three() });
    assert_eq!(slots(give(&mut replica, OTHER, promise_of_votes_up_to(5))), [1, 2]);
    let later = [1, 3, 2, 4].map(|slot| slots(choose(&mut replica, slot)));
    assert_eq!(later, [&[3][..], &[], &[4, 5], &[]]);
}

#[test]
fn a_commit_notice_may_wait_unless_a_forwarded_request_depends_on_it() {
    let notice = |effects: Vec<Effect<u8>>| {
        effects.into_iter().find_map(|effect| match effect {
            Effect::Send { to: OTHER, message: Message::Committed { .. }, when } => Some(when),
            _ => None,
        })
    };
    let mut replica = leader(three());
    submit(&mut replica, [1]);
    assert_eq!(notice(choose(&mut replica, 1)), Some(When::Soon));
    give(&mut replica, OTHER, Message::Forward(open(2)));
    assert_eq!(notice(choose(&mut replica, 2)), Some(When::AtOnce));
    give(&mut replica, OTHER, Message::Forward(open(3)));
    submit(&mut replica, [4, 5]);
    [5, 4].into_iter().for_each(|slot| assert_eq!(notice(choose(&mut replica, slot)), None));
    assert_eq!(notice(choose(&mut replica, 3)), Some(When::AtOnce));
}

#[test]
fn a_leader_does_not_stall_while_its_proposal_is_arriving_and_counts_that_as_no_vote() {
    let mut replica = leader(three());
    submit(&mut replica, [5]);
    for _ in 0..2 * STALLED_RENEWALS {
        renew(&mut replica);
        choose(&mut replica, 0);
    }
    assert_eq!(proposed(&replica), [1]);
    (0..STALLED_RENEWALS).for_each(|_| renew(&mut replica));
    assert_matches!(replica.role(), Role::Preparing(_));
}

#[test]
fn frequent_renewals_cost_neither_the_lease_nor_the_view_while_answers_take_most_of_a_term() {
    let mut replica = leader(Config { renew_interval: Span(20), ..Config::new(ME, 3, Span(1_000)) });
    submit(&mut replica, [1]);
    (0..45).for_each(|count| _ = fire(&mut replica, Timer::Renew, NOW + Span(20 * count)));
    let (grant, now) = (Message::Grant { view: MINE, round: 1, committed: Slot::NONE }, NOW + Span(900));
    [ME, OTHER].into_iter().for_each(|from| replica.receive(from, grant.clone(), now, &mut Effects::new()));
    assert!(replica.holds_lease(now));
}

#[test]
fn a_lease_read_does_not_wait_for_a_slot_that_is_chosen_beyond_a_gap() {
    let mut replica = leader(Config { lease_reads: true, ..Config::new(ME, 3, Span(1_000)) });
    renew(&mut replica);
    submit(&mut replica, [1, 2]);
    choose(&mut replica, 2);
    assert_eq!(told(|effects| replica.read(7, NOW, effects)), [Effect::Deliver(Delivery::Serve(7))]);
}

#[test]
fn a_new_leader_skips_the_chosen_slots_that_it_must_fetch_however_many() {
    let (mut replica, far) = (candidate(three()), 1 << 40);
    let report = |slot, committed| Report { slot: Slot(slot), view: MINE, command: open(slot), committed };
    give(&mut replica, OTHER, promise_of(MINE, far, [report(5, true), report(far + 2, false)].into()));
    assert_eq!(proposed(&replica), [far + 1, far + 2]);
    assert!(replica.history().is_committed(Slot(5)));
}

#[test]
fn a_confirmed_read_that_waits_for_slots_asks_for_no_further_round() {
    let mut replica = lagging_leader();
    let asks =
        |effects: Vec<Effect<u8>>| sent(&effects).iter().any(|it| matches!(it.1, Message::Renew { .. }));
    assert!(asks(told(|effects| replica.read(1, NOW, effects))));
    let grant = Message::Grant { view: MINE, round: 1, committed: Slot::NONE };
    assert!(![ME, OTHER].into_iter().any(|from| asks(give(&mut replica, from, grant.clone()))));
    assert!(asks(told(|effects| replica.read(2, NOW, effects))), "a later read needs a later round");
    let served = give(&mut replica, OTHER, commit(1, [open(1)]));
    assert_eq!(served, [served[0].clone(), Effect::Deliver(Delivery::Serve(1))]);
}
