//! A recovery step by step, as the server that recovers and those that are asked see it.

use alloc::vec;
use core::assert_matches;

use super::*;
use crate::durable::Durable;
use crate::rules::Paxos;
use crate::testing::{
    ME, MINE, NOW, OTHER, THIRD, commit, fire, give, give_at, leader, open, prepare, promise, propose, sent,
    start, start_from, three, with_leases,
};
use crate::types::command::{Change, Command};
use crate::types::config::{Config, ConfigError};
use crate::types::effect::Effect;
use crate::types::snapshot::Snapshot;

const NEW: Incarnation = 7;
const VIEW: View = View::new(3, THIRD);

fn lost() -> Durable<u8> {
    Durable::from_iter([Record::Recovering(NEW)])
}

fn recovery(recovery: DiskLoss<u8>) -> Message<u8> {
    Message::DiskLoss(recovery)
}

fn vote(slot: u64, view: View, nonce: u64) -> Report<u8> {
    Report { slot: Slot(slot), view, command: open(nonce), committed: false }
}

fn told(first: u64, reports: Vec<Report<u8>>, next: Option<u64>) -> Message<u8> {
    recovery(DiskLoss::Told {
        incarnation: NEW,
        first: Slot(first),
        promised: VIEW,
        seen: View::new(4, OTHER),
        grant_term: Span(20),
        reports,
        next: next.map(Slot),
    })
}

/// A server whose new incarnation all others have noted.
fn noted() -> Replica<u8> {
    let mut replica = start_from(with_leases(), lost());
    for from in [OTHER, THIRD] {
        give(&mut replica, from, recovery(DiskLoss::Noted(NEW)));
    }
    replica
}

#[test]
fn a_server_that_lost_its_disk_promises_votes_grants_and_stands_for_nothing() {
    let mut replica = start_from(with_leases(), lost());
    let before = replica.clone();
    let (view, committed) = (VIEW, Slot::NONE);
    let asks = [
        prepare(view, 0),
        propose(view, 1, open(1)),
        Message::Renew { view, round: 1, term: Span(8), committed },
    ];
    for message in asks {
        assert_eq!(give(&mut replica, THIRD, message), []);
    }
    assert_eq!(fire(&mut replica, Timer::Election, NOW), []);
    assert_eq!(give(&mut replica, OTHER, promise(MINE)), []);
    assert_eq!(replica, before);
}

#[test]
fn nobody_is_asked_to_tell_before_every_other_server_has_noted() {
    let mut replica = start_from(three(), lost());
    let tells = |effects: &[Effect<u8>]| {
        let sent = sent(effects).into_iter();
        sent.filter(|(_, it)| matches!(it, Message::DiskLoss(DiskLoss::Tell { .. })))
            .map(|(to, _)| to)
            .collect::<Vec<_>>()
    };
    let none: Vec<ServerId> = vec![];
    assert_eq!(tells(&give(&mut replica, OTHER, recovery(DiskLoss::Noted(NEW)))), none);
    assert_eq!(tells(&give(&mut replica, THIRD, recovery(DiskLoss::Noted(NEW - 1)))), none);
    assert_eq!(tells(&give(&mut replica, THIRD, recovery(DiskLoss::Noted(NEW)))), [OTHER, THIRD]);
}

#[test]
fn whoever_is_not_answered_for_long_asks_whether_there_is_another_epoch() {
    let mut replica = start_from(three(), lost());
    let mut asks = || {
        let sent = sent(&fire(&mut replica, Timer::Retry, NOW)).into_iter();
        sent.filter(|(_, it)| matches!(it, Message::CatchUp { .. })).count()
    };
    assert_eq!([(); 6].map(|()| asks()), [0, 0, 0, 0, 2, 2]);
}

/// Those whom it asks may have been replaced while it was down, and be gone.
#[test]
fn whoever_leads_a_later_epoch_is_asked_for_it() {
    let mut replica = start_from(with_leases(), lost());
    let (leader, epoch) = (ServerId(7), Slot(5));
    let view = View { epoch, number: 1, leader };
    let renew = Message::Renew { view, round: 1, term: Span(8), committed: epoch };
    let asks = Message::CatchUp { first: Slot(1), last: Slot::LAST };
    assert_eq!(sent(&give(&mut replica, leader, renew)), [(leader, asks)]);
    assert!(replica.recovering().is_some());
}

#[test]
fn a_snapshot_of_the_same_epoch_does_not_begin_a_recovery_anew() {
    let mut replica = noted();
    replica.install(Snapshot { slot: Slot(3), ..Snapshot::default() }, NOW, &mut Effects::new());
    assert_eq!(replica.recovering().map(|it| it.noted), Some([OTHER, THIRD].into_iter().collect()));
}

#[test]
fn a_piece_that_ends_the_epoch_is_followed_by_the_first_round_and_not_by_the_next_piece() {
    let mut replica = noted();
    let membership = Membership::of([ME, OTHER, ServerId(3)].into_iter().collect());
    let change = Change { nonce: 1, replaces: Slot::NONE, membership, contacts: vec![] };
    let ends = Report { command: Command::Change(change.into()), committed: true, ..vote(1, VIEW, 1) };
    let note = recovery(DiskLoss::Note(NEW));
    let effects = give(&mut replica, OTHER, told(1, vec![ends], Some(2)));
    assert_eq!(sent(&effects), [(OTHER, note.clone()), (ServerId(3), note)]);
}

#[test]
fn a_recovery_shows_what_it_was_told() {
    let mut replica = noted();
    give(&mut replica, OTHER, told(1, vec![vote(1, VIEW, 5)], Some(2)));
    let so_far = replica.recovering().unwrap();
    assert_eq!([ME, OTHER].map(|server| so_far.asked(server)), [None, Some(Slot(2))]);
    assert_eq!(
        (so_far.promised(), so_far.seen(), so_far.grant_term()),
        (VIEW, View::new(4, OTHER), Span(20))
    );
}

#[test]
fn it_keeps_the_highest_vote_of_each_slot_and_what_is_chosen() {
    let mut replica = noted();
    let chosen = Report { committed: true, ..vote(1, View::NONE, 1) };
    give(&mut replica, OTHER, told(1, vec![chosen, vote(2, VIEW, 5)], None));
    give(&mut replica, THIRD, told(1, vec![vote(1, MINE, 9), vote(2, MINE, 6), vote(3, MINE, 7)], None));
    let history = replica.history();
    assert_eq!(history.committed_command(Slot(1)), Some(&open(1)));
    assert_eq!(history.entry(Slot(2)).map(|it| (it.view, &it.command)), Some((VIEW, &open(5))));
    assert_eq!(history.entry(Slot(3)).map(|it| it.view), Some(MINE));
}

#[test]
fn a_vote_that_two_servers_report_is_kept_once() {
    let mut replica = noted();
    let mut votes_kept = |from| {
        let effects = give(&mut replica, from, told(1, vec![vote(1, VIEW, 5)], None));
        let is_vote = |effect: &&Effect<u8>| matches!(effect, Effect::Persist(Record::Vote { .. }));
        effects.iter().filter(is_vote).count()
    };
    assert_eq!((votes_kept(OTHER), votes_kept(THIRD)), (1, 0));
}

#[test]
fn it_takes_part_again_when_all_have_told_and_the_longest_grant_is_over() {
    let mut replica = noted();
    give(&mut replica, OTHER, told(1, vec![], None));
    assert_eq!(replica.recovering().unwrap().until, None);
    give(&mut replica, THIRD, told(1, vec![], None));
    fire(&mut replica, Timer::Retry, LocalTime(19));
    assert!(replica.durable().recovering);
    fire(&mut replica, Timer::Retry, LocalTime(20));
    assert!(!replica.durable().recovering && replica.recovering().is_none());
    assert_eq!(replica.durable().promised, VIEW);
    assert_eq!(replica.next_view(), View::new(5, ME));
    assert_eq!(replica.durable().grant_term, Span(20));
    let low = prepare(View::new(2, OTHER), 0);
    let refused = Message::Reject { view: View::new(2, OTHER), promised: VIEW };
    assert_eq!(sent(&give_at(&mut replica, OTHER, low, LocalTime(20))), [(OTHER, refused)]);
}

#[test]
fn a_report_comes_in_pieces_each_once_and_in_order() {
    let mut replica = noted();
    let asks = sent(&give(&mut replica, OTHER, told(1, vec![vote(1, MINE, 1)], Some(4))));
    let next = DiskLoss::Tell { incarnation: NEW, first: Slot(4) };
    assert_eq!(asks, [(OTHER, recovery(next))]);
    assert_eq!(give(&mut replica, OTHER, told(1, vec![vote(1, VIEW, 2)], None)), [], "that piece was here");
    give(&mut replica, OTHER, told(4, vec![vote(4, MINE, 4)], None));
    assert!(replica.recovering().unwrap().told.contains(OTHER));
}

#[test]
fn who_notes_hears_the_old_incarnation_no_more_and_forgets_its_promise_and_votes() {
    let mut replica = start(three());
    replica.campaign(NOW, &mut Effects::new());
    give(&mut replica, OTHER, promise(MINE));
    let noted = give(&mut replica, OTHER, recovery(DiskLoss::Note(NEW)));
    assert_eq!(noted[0], Effect::Persist(Record::Noted { server: OTHER, incarnation: NEW }));
    assert_eq!(sent(&noted), [(OTHER, recovery(DiskLoss::Noted(NEW)))]);
    give(&mut replica, ME, promise(MINE));
    assert_matches!(replica.role(), Role::Preparing(_), "one promise is left");
    let mut effects = Effects::new();
    replica.receive_from(OTHER, NEW - 1, promise(MINE), NOW, &mut effects);
    assert_matches!(replica.role(), Role::Preparing(_));
    replica.receive_from(OTHER, NEW, promise(MINE), NOW, &mut effects);
    assert_matches!(replica.role(), Role::Leading(_));
}

#[test]
fn a_leader_that_notes_forgets_the_votes_that_have_chosen_nothing() {
    let mut replica = leader(three());
    replica.submit(open(1), &mut Effects::new());
    give(&mut replica, OTHER, Message::Accept { view: MINE, slot: Slot(1) });
    give(&mut replica, OTHER, recovery(DiskLoss::Note(NEW)));
    give(&mut replica, ME, Message::Accept { view: MINE, slot: Slot(1) });
    assert_eq!(replica.history().committed(), Slot::NONE, "one vote is left");
    give(&mut replica, THIRD, Message::Accept { view: MINE, slot: Slot(1) });
    assert_eq!(replica.history().committed(), Slot(1));
}

// Slot 2 is chosen and waits for slot 1. What a quorum chose stays chosen.
#[test]
fn a_leader_that_notes_keeps_what_the_votes_have_chosen() {
    let mut replica = leader(three());
    (1..=2).for_each(|nonce| replica.submit(open(nonce), &mut Effects::new()));
    for from in [ME, OTHER] {
        give(&mut replica, from, Message::Accept { view: MINE, slot: Slot(2) });
    }
    give(&mut replica, OTHER, recovery(DiskLoss::Note(NEW)));
    for from in [ME, THIRD] {
        give(&mut replica, from, Message::Accept { view: MINE, slot: Slot(1) });
    }
    assert_eq!(replica.history().committed(), Slot(2));
}

// As one must that has lost its disk since it noted it: what it then hears first may be an answer.
#[test]
fn any_message_of_a_later_incarnation_notes_it() {
    let mut replica = start_from(three(), lost());
    let mut hear = |(from, incarnation), message| {
        let mut effects = Effects::new();
        replica.receive_from(from, incarnation, message, NOW, &mut effects);
        effects.drain().collect::<Vec<_>>()
    };
    let noted = Effect::Persist(Record::Noted { server: OTHER, incarnation: 2 });
    assert_eq!(hear((OTHER, 2), recovery(DiskLoss::Noted(NEW))), [noted]);
    let tell = DiskLoss::Tell { incarnation: 1, first: Slot(1) };
    assert_eq!(hear((OTHER, 1), recovery(tell)), []);
    let asks = Message::CatchUp { first: Slot(1), last: Slot::LAST };
    assert_eq!(sent(&hear((ServerId(7), 9), recovery(DiskLoss::Note(9)))), [(ServerId(7), asks)]);
    assert_eq!(replica.durable().noted.len(), 1);
}

#[test]
fn an_older_incarnation_is_not_noted_and_a_known_one_is_only_confirmed() {
    let mut replica = start(three());
    give(&mut replica, OTHER, recovery(DiskLoss::Note(NEW)));
    assert_eq!(give(&mut replica, OTHER, recovery(DiskLoss::Note(NEW - 1))), []);
    let again = give(&mut replica, OTHER, recovery(DiskLoss::Note(NEW)));
    assert_eq!((again.len(), sent(&again)), (1, vec![(OTHER, recovery(DiskLoss::Noted(NEW)))]));
}

#[test]
fn who_recovers_itself_tells_nothing_and_passes_on_what_is_chosen() {
    let mut replica = start_from(three(), lost());
    give(&mut replica, OTHER, recovery(DiskLoss::Note(1)));
    let tell = DiskLoss::Tell { incarnation: 1, first: Slot(1) };
    assert_eq!(give(&mut replica, OTHER, recovery(tell)), []);
    give(&mut replica, THIRD, commit(1, [open(1)]));
    let answer = give(&mut replica, OTHER, Message::CatchUp { first: Slot(1), last: Slot::LAST });
    assert_eq!(sent(&answer), [(OTHER, commit(1, [open(1)]))]);
}

#[test]
fn what_only_one_server_knew_cannot_be_recovered() {
    let config = crate::Config { phase1_quorum: 3, phase2_quorum: 1, ..three() };
    let refused = Replica::<u8>::start(config, Paxos, lost(), NOW, &mut Effects::new());
    assert_eq!(refused.err(), Some(ConfigError::QuorumOfOne));
}

#[test]
fn a_single_founder_recovers_only_from_servers_that_have_joined_it() {
    let config = crate::Config { servers: 1, phase1_quorum: 1, phase2_quorum: 1, ..three() };
    let mut replica = start_from(config, lost());
    fire(&mut replica, Timer::Retry, NOW);
    assert_eq!(replica.recovering().map(|recovering| recovering.until), Some(None), "alone, it never ends");
    let membership = Membership::of([ME, OTHER, THIRD].into_iter().collect());
    let change = crate::Change { nonce: 1, replaces: Slot::NONE, membership, contacts: Vec::new() };
    let asked = sent(&give(&mut replica, OTHER, commit(1, [crate::Command::Change(change.into())])));
    assert_eq!(asked, [OTHER, THIRD].map(|to| (to, recovery(DiskLoss::Note(NEW)))));
}

#[test]
fn a_report_that_does_not_fit_in_a_message_says_where_it_goes_on() {
    const COMMAND_BYTES: usize = 24;
    let votes = (1..=3).map(|slot| Record::Vote { view: MINE, slot: Slot(slot), command: open(slot) });
    let config = crate::Config { list_bytes: 2 * COMMAND_BYTES, ..three() };
    let mut replica = start_from(config, votes.collect());
    give(&mut replica, OTHER, recovery(DiskLoss::Note(NEW)));
    let mut pieces = |first: u64| {
        let tell = DiskLoss::Tell { incarnation: NEW, first: Slot(first) };
        let [(OTHER, Message::DiskLoss(DiskLoss::Told { reports, next, .. }))] =
            &sent(&give(&mut replica, OTHER, recovery(tell)))[..]
        else {
            panic!("it tells")
        };
        (reports.iter().map(|report| report.slot.0).collect::<Vec<_>>(), next.map(|next| next.0))
    };
    assert_eq!(pieces(1), (vec![1, 2], Some(3)));
    assert_eq!(pieces(3), (vec![3], None));
}

#[test]
fn what_was_told_to_another_incarnation_counts_for_nothing() {
    let mut replica = noted();
    let before = replica.clone();
    let Message::DiskLoss(DiskLoss::Told { first, promised, seen, grant_term, reports, next, .. }) =
        told(1, vec![vote(1, MINE, 1)], None)
    else {
        unreachable!()
    };
    let incarnation = NEW + 1;
    let other = DiskLoss::Told { incarnation, first, promised, seen, grant_term, reports, next };
    assert_eq!(give(&mut replica, OTHER, recovery(other)), []);
    assert_eq!(replica, before);
}

#[test]
fn a_server_that_recovers_asks_ever_more_seldom_until_it_is_told_something() {
    let mut replica = start_from(crate::Config { retry_interval: Span(10), ..three() }, lost());
    for from in [OTHER, THIRD] {
        give(&mut replica, from, recovery(DiskLoss::Noted(NEW)));
    }
    let waits = |replica: &mut Replica<u8>| {
        fire(replica, Timer::Retry, NOW).into_iter().find_map(|effect| match effect {
            Effect::Arm { timer: Timer::Retry, after, .. } => Some(after.0),
            _ => None,
        })
    };
    let waited = [(); 6].map(|()| waits(&mut replica));
    assert_eq!(waited, [20, 40, 80, 160, 320, 320].map(Some));
    give(&mut replica, OTHER, told(1, vec![], None));
    assert_eq!(waits(&mut replica), Some(20));
}

// A server that joins learns its quorums only after it has started.
#[test]
fn a_recovery_does_not_go_on_where_one_server_is_a_quorum() {
    let config = Config { joins: true, phase1_quorum: 3, phase2_quorum: 1, ..three() };
    let mut replica = start_from(config, lost());
    for from in [OTHER, THIRD] {
        assert_eq!(give(&mut replica, from, recovery(DiskLoss::Noted(NEW))), []);
    }
}

#[test]
fn a_server_that_forgets_its_backoff_is_as_before_it_asked_again() {
    let mut replica = noted();
    _ = [Timer::Retry, Timer::CatchUp].map(|timer| fire(&mut replica, timer, NOW));
    assert_ne!(replica, noted());
    replica.forget_backoff();
    assert_eq!(replica, noted());
}

#[test]
fn who_recovers_as_a_voter_and_is_not_known_as_one_is_asked_for_its_epoch() {
    let (mut replica, stranger) = (start(three()), ServerId(7));
    let asked = sent(&give(&mut replica, stranger, recovery(DiskLoss::Note(NEW))));
    assert_eq!(asked, [(stranger, Message::CatchUp { first: Slot(1), last: Slot::LAST })]);
    assert_eq!(replica, start(three()), "it notes nothing");
}

const LATER: View = View { epoch: Slot(5), ..VIEW };

/// A server to which all have reported, the last with these views.
fn told_of(last_promised: View, last_seen: View) -> Replica<u8> {
    let mut replica = noted();
    give(&mut replica, OTHER, told(1, vec![], None));
    assert_eq!(replica.seen(), View::NONE, "views of its own epoch count once it has recovered");
    let mut report = told(1, vec![], None);
    let Message::DiskLoss(DiskLoss::Told { promised, seen, .. }) = &mut report else { unreachable!() };
    (*promised, *seen) = (last_promised, last_seen);
    give(&mut replica, THIRD, report);
    replica
}

#[test]
fn a_promise_in_a_later_epoch_keeps_the_recovery_from_ending() {
    let replica = told_of(LATER, LATER);
    assert_eq!((replica.seen(), replica.recovering().unwrap().until), (LATER, None));
}

#[test]
fn hearsay_of_a_later_epoch_does_not_and_no_promised_view_is_attempted_again() {
    let mut replica = told_of(MINE, LATER);
    fire(&mut replica, Timer::Retry, LocalTime(20));
    assert_eq!(replica.recovering(), None);
    assert_eq!((replica.durable().attempted, replica.next_view()), (VIEW, View::new(4, ME)));
}

#[test]
fn it_asks_for_what_follows_a_snapshot_at_once_unless_all_have_reported() {
    let install = |mut replica: Replica<u8>| {
        let mut effects = Effects::new();
        replica.install(Snapshot { slot: Slot(3), ..Snapshot::default() }, NOW, &mut effects);
        sent(effects.as_slice())
    };
    let tell = recovery(DiskLoss::Tell { incarnation: NEW, first: Slot(4) });
    assert_eq!(install(noted()), [(OTHER, tell.clone()), (THIRD, tell)]);
    assert_eq!(install(told_of(VIEW, VIEW)), []);
}

#[test]
fn a_server_of_another_epoch_gives_no_report_that_could_end_a_recovery() {
    let mut replica = start(Config { catch_up_max: 1, ..three() });
    let change =
        Change { nonce: 1, replaces: Slot::NONE, membership: three().founders(), contacts: Vec::new() };
    give(&mut replica, OTHER, commit(1, [open(1), Command::Change(change.into()), open(3)]));
    give(&mut replica, OTHER, recovery(DiskLoss::Note(NEW)));
    let reports = |replica: &mut Replica<u8>, epoch, first| {
        let tell = DiskLoss::Tell { incarnation: recovery_id(NEW, Slot(epoch)), first: Slot(first) };
        match &sent(&give(replica, OTHER, recovery(tell)))[..] {
            [(OTHER, Message::DiskLoss(DiskLoss::Told { .. }))] => true,
            [(OTHER, Message::CatchUp { .. })] => false,
            other => panic!("{other:?}"),
        }
    };
    let asked = [(2, 3), (0, 1), (0, 2), (0, 3), (5, 1)];
    assert_eq!(
        asked.map(|(epoch, first)| reports(&mut replica, epoch, first)),
        [true, true, false, false, false]
    );
    give(&mut replica, THIRD, prepare(View { epoch: Slot(2), ..VIEW }, 3));
    assert!(reports(&mut replica, 0, 3), "so an earlier release, which names no epoch, is answered");
}

#[test]
fn a_report_has_the_term_of_its_senders_own_lease_before_anybody_has_granted_it() {
    let tell = DiskLoss::Tell { incarnation: 0, first: Slot(1) };
    let told = sent(&give(&mut start(with_leases()), OTHER, recovery(tell)));
    let [(_, Message::DiskLoss(DiskLoss::Told { grant_term, .. }))] = told[..] else { panic!("{told:?}") };
    assert_eq!(grant_term, with_leases().grant_term);
}
