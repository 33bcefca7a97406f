use alloc::vec::Vec;

use super::*;
use crate::{LocalTime, Span};

fn seat(me: u8) -> Seat {
    Seat { me: ServerId(me), among: (0..3).map(ServerId).collect(), trusted_up_to: Slot::NONE }
}

/// Copies that have applied one update, with these hashes.
fn copies(hashes: [Option<u64>; 3]) -> [Audit; 3] {
    hashes.map(|hash| {
        let mut audit = Audit::settled_at(Slot::NONE, 0);
        audit.on_update(Slot(1), hash);
        audit
    })
}

/// Gives an entry to all copies, and returns those that it outvotes.
fn choose(copies: &mut [Audit; 3], entry: Option<Entry>) -> Vec<u8> {
    let outvoted = (0..).zip(copies).map(|(me, it)| it.on_entry(ServerId(me), entry.unwrap()).map(|_| me));
    outvoted.flatten().collect()
}

fn report(copies: &mut [Audit; 3], me: u8) -> Vec<u8> {
    choose(copies, copies[usize::from(me)].report(seat(me)))
}

#[test]
fn a_split_lasts_until_a_majority_agrees_and_the_copy_that_differs_is_outvoted() {
    let mut copies = copies([Some(1), Some(2), Some(1)]);
    assert!(report(&mut copies, 0).is_empty() && report(&mut copies, 1).is_empty());
    assert!(copies.iter().all(|it| it.split().is_some() && it.waiver(seat(0), true).is_none()));
    choose(&mut copies, Some(Entry { point: Slot(1), report: None }));
    assert!(!copies[0].confirms(Slot(1)));
    assert_eq!(report(&mut copies, 2), [1]);
    assert!(copies[0].confirms(Slot(1)) && copies[0].split().is_none());
}

#[test]
fn a_report_that_is_overtaken_by_an_update_opens_the_round_and_does_not_count() {
    let mut copies = copies([Some(1); 3]);
    let early = copies[0].report(seat(0));
    copies.iter_mut().for_each(|it| it.on_update(Slot(2), Some(5)));
    choose(&mut copies, early);
    report(&mut copies, 1);
    assert!(!copies[0].confirms(Slot(1)));
    report(&mut copies, 0);
    assert!(copies[0].confirms(Slot(2)));
}

#[test]
fn a_late_waiver_settles_no_later_round() {
    let mut copies = copies([Some(1), Some(1), None]);
    let waiver = copies[2].waiver(seat(2), false);
    assert_eq!((report(&mut copies, 0), report(&mut copies, 1)), (Vec::new(), Vec::new()));
    copies.iter_mut().for_each(|it| it.on_update(Slot(2), Some(5)));
    choose(&mut copies, waiver);
    assert_eq!(copies[0].settled(), Slot(1));
}

#[test]
fn a_learner_neither_reports_nor_waives() {
    let learner = Seat { me: ServerId(3), ..seat(0) };
    let [hashed, blind, _] = copies([Some(1), None, None]);
    assert_eq!((hashed.report(learner), blind.waiver(learner, true)), (None, None));
}

#[test]
fn a_copy_reports_after_a_round_at_once_if_it_is_needed_and_never_if_it_is_idle() {
    let wait = |updates, need| {
        let (mut audit, mut reporter) = (Audit::settled_at(Slot::NONE, 0), Reporter::default());
        (1..=updates).for_each(|slot| audit.on_update(Slot(slot), Some(1)));
        let entry = reporter.poll(&audit, seat(0), need, LocalTime(0));
        entry.map(|_| 0).or(reporter.due().map(|due| due.0 / 1_000_000))
    };
    assert_eq!([0, 1, 9_999].map(|updates| wait(updates, Need::Routine)), [None, Some(750), Some(750)]);
    assert_eq!([0, 1].map(|updates| wait(updates, Need::Waiting)), [None, Some(0)]);
}

#[test]
fn a_copy_without_a_hash_waives_only_after_the_others_have_had_their_time() {
    let ([blind, ..], mut reporter) = (copies([None; 3]), Reporter::default());
    let mut poll =
        |millis: i64| reporter.poll(&blind, seat(0), Need::Waiting, LocalTime(0) + Span(millis * 1_000_000));
    assert_eq!(
        [0, 1_499, 1_500, 1_501, 3_000].map(|at| poll(at).is_some()),
        [false, false, true, false, true]
    );
}
