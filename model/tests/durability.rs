//! What each message needs on its sender's disk.

use model::step::Stepper;
use model::step::durability::{Missing, missing};
use model::variants::Variant;
use spec::{Command, DiskLoss, Durable, Message, Record, Report, ServerId, Slot, Span, View};

use crate::probes::scope;

const ME: ServerId = ServerId(0);
const TO: ServerId = ServerId(1);
const VIEW: View = View::new(2, TO);
const SLOT: Slot = Slot(1);

#[test]
fn a_message_is_covered_by_all_of_its_records_and_by_no_fewer() {
    let scope = scope("rounds=1; lease={lease_term=4, grant_term=6, slow=2, fast=3}");
    let sender = Stepper::new(scope, Variant::Correct, true).first(ME);
    let (view, slot, command, none) = (VIEW, SLOT, Command::NoOp, Slot::NONE);
    let old = View::new(1, ME);
    let reports = vec![Report { slot, view: old, command: command.clone(), committed: false }];
    let promise = |committed, reports| Message::Promise {
        view,
        committed,
        reports,
        above: none,
        up_to: Slot::LAST,
        more: false,
    };
    let told = DiskLoss::Told {
        incarnation: 1,
        first: slot,
        promised: view,
        seen: view,
        grant_term: Span(9), // Longer than its sender's own, which a report names in any case.
        reports: reports.clone(),
        next: None,
    };
    let attempt = Record::Attempt(view);
    let promised = Record::Promise(view);
    let term = Record::GrantTerm(Span(6));
    let vote = |view| Record::Vote { view, slot, command: command.clone() };
    let noted = Record::Noted { server: TO, incarnation: 1 };
    let table = [
        (Message::Prepare { view, committed: none, up_to: Slot::LAST, hears: false }, vec![attempt.clone()]),
        (Message::Propose { view, slot, command: command.clone(), committed: none }, vec![attempt.clone()]),
        (Message::Committed { view, up_to: slot }, vec![attempt.clone()]),
        (Message::Renew { view, round: 1, term: Span(4), committed: none }, vec![attempt]),
        (promise(none, reports), vec![vote(old), promised.clone()]),
        (promise(slot, vec![]), vec![Record::Learnt { slot, command: command.clone() }, promised.clone()]),
        (Message::Accept { view, slot }, vec![vote(view)]),
        (Message::Grant { view, round: 1, committed: none }, vec![promised.clone(), term]),
        (Message::DiskLoss(DiskLoss::Note(1)), vec![Record::Recovering(1)]),
        (Message::DiskLoss(DiskLoss::Tell { incarnation: 1, first: slot }), vec![Record::Recovering(1)]),
        (Message::DiskLoss(DiskLoss::Noted(1)), vec![noted.clone()]),
        (Message::DiskLoss(told), vec![vote(old), promised, Record::GrantTerm(Span(9)), noted]),
    ];
    for (message, records) in table {
        let lacks = |records: Vec<_>| missing(&sender, &records.into_iter().collect(), TO, &message);
        assert_eq!(lacks(records.clone()), None, "{message:?}");
        for place in 0..records.len() {
            let mut fewer = records.clone();
            let gone = fewer.remove(place);
            assert!(lacks(fewer).is_some(), "{message:?} without {gone:?}");
        }
    }
    let offer = Message::SnapshotOffer { slot };
    assert_eq!(missing(&sender, &Durable::default(), TO, &offer), Some(Missing::Snapshot(slot)));
}

#[test]
fn a_disk_that_replaces_a_lost_one_answers_only_once_it_has_recovered() {
    let sender = Stepper::new(scope("wipes=1"), Variant::Correct, true).first(ME);
    let (view, slot) = (VIEW, SLOT);
    let mut disk =
        Durable::from_iter([Record::Recovering(1), Record::Vote { view, slot, command: Command::NoOp }]);
    let lacks = |disk: &_| missing(&sender, disk, TO, &Message::Accept { view, slot });
    assert_eq!(lacks(&disk), Some(Missing::Recovery(Slot::NONE)));
    disk.apply(Record::Recovered { promised: view, attempted: view, grant_term: Span::ZERO });
    assert_eq!(lacks(&disk), None);
    disk.attempted.epoch = slot;
    assert_eq!(lacks(&disk), Some(Missing::Recovery(Slot::NONE)), "it has recovered in another epoch");
}
