//! The rules under which a trace is replayed: those that the handlers followed in the release that wrote its format.
//!
//! Up to 13, the format rose whenever the handlers' behaviour changed. 0.1.1 wrote 6, 0.1.2 wrote 7, 0.1.3 wrote 8, 0.1.4 wrote 10,
//! 0.1.5 wrote 11, 0.1.6 wrote 12, and 0.1.7 wrote 13. This table is complete: from format 14 on, a trace of other handlers is
//! judged by its [facts](super::facts), and is not replayed.

use serde::{Deserialize, Serialize};
use spec::rules::Mistake;
use spec::{Config, Paxos, Rules, Slot, Span};

use crate::handlers;
use crate::handlers::payload::Payload;

/// The rules of a trace format. They answer as [`Paxos`] does, except where a later format came with another answer.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct RulesOf {
    pub(super) format: u8,
}

// For each mistake, and each rule that has changed: the last format with the old answer, and that answer.
impl Rules for RulesOf {
    fn has(&self, mistake: Mistake) -> bool {
        let last_format = match mistake {
            Mistake::DeafCandidateHears
            | Mistake::ViewBelowOwnPromise
            | Mistake::RecoveryAwaitsHearsay
            | Mistake::UnknownVoterIgnored
            | Mistake::SnapshotsForEver
            | Mistake::PiecesAcrossEpochs => 7,
            Mistake::RepairedWithoutTimer | Mistake::RepairNeverEnds | Mistake::NeverAsksBack => 8,
            Mistake::RequestUnderSnapshot | Mistake::ReadsAwaitLaterSlots => 10,
            Mistake::LearntChangeOverlooked
            | Mistake::BackoffDespiteValues
            | Mistake::ChosenValuesTakeRoom
            | Mistake::SecondRefusalUnseats
            | Mistake::DoubtUnseats
            | Mistake::GrantsKept => 11,
            Mistake::ConfirmedReadAsksAgain | Mistake::LowerLeaderNotAsked | Mistake::MarkMakesNoRoom => 12,
        };
        self.format <= last_format
    }

    fn may_attempt(&self, eligible: bool, after_snapshot: bool) -> bool {
        if self.format <= 8 {
            eligible || after_snapshot
        } else {
            Paxos.may_attempt(eligible, after_snapshot)
        }
    }

    fn lease_is_exclusive(&self, epoch_may_be_over: bool) -> bool {
        self.lease_may_outlive_epoch() || Paxos.lease_is_exclusive(epoch_may_be_over)
    }

    fn epoch_of_recovery(&self, epoch: Slot) -> Slot {
        if self.format <= 8 { Slot::NONE } else { Paxos.epoch_of_recovery(epoch) }
    }

    fn may_report(&self, asked: Slot, own: Slot, only_informs: bool) -> bool {
        self.format <= 8 || Paxos.may_report(asked, own, only_informs)
    }

    fn term_to_report(&self, granted: Span, configured: Span) -> Span {
        if self.format <= 8 { granted } else { Paxos.term_to_report(granted, configured) }
    }

    fn renewals_per_term(&self, config: &Config) -> u64 {
        if self.format <= 10 { 3 } else { Paxos.renewals_per_term(config) }
    }
}

/// A replica in a replay.
pub(super) type Replica = spec::Replica<Payload, RulesOf>;

impl RulesOf {
    /// Whether a leader could hold a lease beside the leader of a later epoch. It served no read under it.
    pub(super) fn lease_may_outlive_epoch(self) -> bool {
        self.format <= 8
    }

    /// A recorded replica under these rules.
    pub(super) fn adopt(self, recorded: &handlers::Replica) -> Replica {
        spec::internal::with_rules(recorded.clone(), self)
    }
}

// The releases' records have traces for the other rules.
#[cfg(test)]
mod tests {
    use spec::{
        Change, Command, DiskLoss, Durable, Effect, Effects, Input, LocalTime, Membership, Message, Record,
        ServerId, SessionId, Timer, Update, View,
    };

    use super::*;
    use crate::trace::files::FORMAT;

    const OTHER: ServerId = ServerId(1);
    const NOW: LocalTime = LocalTime(0);

    fn receive(message: Message<Payload>) -> Input<Payload> {
        Input::Receive { from: OTHER, incarnation: 0, message }
    }

    /// One of two servers after these inputs, which it takes under each format's rules, and the effects of the last.
    fn after(durable: &Durable<Payload>, inputs: &[Input<Payload>]) -> [(Replica, Effects<Payload>); 4] {
        let (config, rules) = (Config::new(ServerId(0), 2, Span(1000)), handlers::Rules::default());
        let recorded =
            handlers::Replica::start(config, rules, durable.clone(), NOW, &mut Effects::new()).unwrap();
        [6, 7, 8, FORMAT].map(|format| {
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
        assert_eq!(said, [true, true, false, false]);
    }

    #[test]
    fn in_old_formats_chosen_values_above_a_gap_take_the_room_for_votes() {
        let long = Update { session: SessionId(Slot(1)), sequence: 1, value: vec![0; 8 << 20].into() };
        let durable = Durable::from_iter([Record::Learnt { slot: Slot(2), command: Command::Update(long) }]);
        let (view, slot) = (View::new(1, OTHER), Slot(3));
        let propose = receive(Message::Propose { view, slot, command: Command::NoOp, committed: Slot::NONE });
        let votes = after(&durable, &[propose]).map(|(replica, _)| replica.history().entry(slot).is_some());
        assert_eq!(votes, [false, false, false, true]);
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
        assert_eq!(waits, [true, true, false, false]);
    }

    /// Slot 1 ends the founders' epoch. The next has the same voters, and names their first disks.
    fn change() -> Input<Payload> {
        let membership = Membership::of([ServerId(0), OTHER].into_iter().collect());
        let change = Change { nonce: 1, replaces: Slot::NONE, membership, contacts: Vec::new() };
        receive(Message::Commit { first: Slot(1), commands: vec![Command::Change(change.into())] })
    }

    /// What a new server sends first for the last of these inputs.
    fn answers(inputs: &[Input<Payload>]) -> [Option<Message<Payload>>; 4] {
        after(&Durable::default(), inputs).map(|(_, mut effects)| {
            effects.drain().find_map(|effect| match effect {
                Effect::Send { message, .. } => Some(message),
                _ => None,
            })
        })
    }

    #[test]
    fn up_to_format_8_a_server_ignores_the_question_of_one_that_knows_more() {
        let answers = answers(&[receive(Message::CatchUp { first: Slot(5), last: Slot::LAST })]);
        assert_eq!(answers, [None, None, None, Some(Message::CatchUp { first: Slot(1), last: Slot::LAST })]);
    }

    #[test]
    fn up_to_format_8_a_server_reports_in_any_epoch_and_only_a_term_that_it_has_granted() {
        let tell = || receive(Message::DiskLoss(DiskLoss::Tell { incarnation: 0, first: Slot(1) }));
        let has_term = |answer| match answer {
            Some(Message::DiskLoss(DiskLoss::Told { grant_term, .. })) => Some(grant_term > Span::ZERO),
            _ => None,
        };
        assert_eq!(answers(&[tell()]).map(has_term), [false, false, false, true].map(Some));
        assert_eq!(answers(&[change(), tell()]).map(|it| has_term(it).is_some()), [true, true, true, false]);
    }

    #[test]
    fn up_to_format_8_a_repair_outlasts_a_recovery() {
        let (none, grant_term) = (View::NONE, Span::ZERO);
        let damaged = Durable::from_iter([
            Record::Recovering(1),
            Record::Recovered { promised: none, attempted: none, grant_term },
            Record::Lacks { up_to: Slot(1), snapshot: false },
        ]);
        let noted = after(&damaged, &[change(), receive(Message::DiskLoss(DiskLoss::Noted(1)))]);
        let repairs = noted.map(|(mut replica, mut effects)| {
            let incarnation = spec::recovery_id(1, replica.rules().epoch_of_recovery(Slot(1)));
            let (first, reports) = (Slot(2), Vec::new());
            let told = DiskLoss::Told {
                incarnation,
                first,
                promised: none,
                seen: none,
                grant_term,
                reports,
                next: None,
            };
            replica.step(receive(Message::DiskLoss(told)), NOW, &mut effects);
            replica.step(Input::Timeout(Timer::Retry), NOW + replica.config().grant_term, &mut effects);
            assert!(replica.recovering().is_none());
            replica.repairing().is_some()
        });
        assert_eq!(repairs, [true, true, true, false]);
    }
}
