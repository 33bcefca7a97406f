//! The state *may not vote*: how a server that lost its disk, and with it what it promised, takes part again without
//! breaking agreement or leases. The thesis has no such thing; the machine in `proof/leasehold.machine` is proved.
//!
//! The server comes back with a new *incarnation*, a number above every earlier one of its own, and asks in two
//! rounds:
//!
//! 1. **Note** ([`DiskLoss::Note`], [`DiskLoss::Noted`]). Every other server durably notes the new incarnation. From then on it
//!    ignores the messages of older incarnations, and it discards their promises and votes that it has not used yet.
//! 2. **Tell** ([`DiskLoss::Tell`], [`DiskLoss::Told`]). Once *all* have noted, every other server reports the views that it
//!    promised and heard of, and each vote. If anybody relied on something that the lost disk held, another server has it too.
//!
//! A report counts only in the epoch in which it was requested and given: another epoch has other voters, and other votes.
//!
//! Then the server waits for the longest grant term, for it may have granted a lease, and takes part again.
//!
//! One round is not enough. One server could report while another still counts the old incarnation's messages, and a value chosen
//! or a view established after that would be in no report. See `ERRATA.md`.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::durable::Durable;
use crate::replica::{Replica, Role};
use crate::rules::{Mistake, RecoveryRound, Rules};
use crate::types::command::Value;
use crate::types::effect::{Effects, Timer};
use crate::types::history::Slot;
use crate::types::incarnation::{Incarnation, recovery_epoch, recovery_id};
use crate::types::membership::Membership;
use crate::types::message::{DiskLoss, Message, Report};
use crate::types::record::Record;
use crate::types::time::{LocalTime, Span};
use crate::types::view::{ServerId, ServerSet, View};

/// How often the wait for an answer is doubled, at most.
const BACKOFF_MAX: u8 = 5;

/// The progress of a recovery. A crash loses all of it, and the server then asks again.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Recovering {
    /// Who noted the new incarnation.
    pub noted: ServerSet,
    /// Who reported everything.
    pub told: ServerSet,
    /// When every lease that the server may have granted is over. Set once all have reported.
    pub until: Option<LocalTime>,
    /// The next slot that each server is to report, once that server has been asked.
    asked: BTreeMap<ServerId, Slot>,
    promised: View,
    seen: View,
    grant_term: Span,
    /// How often the server has asked again since the last report arrived, up to a limit. Each time doubles the wait: reports are long,
    /// and their senders have clients to serve.
    backoff: u8,
    /// Whether the server has asked anybody since the recovery began, or since it last installed a snapshot.
    has_asked: bool,
}

impl Recovering {
    /// The next slot that a server is to report, once it has been asked.
    pub fn asked(&self, server: ServerId) -> Option<Slot> {
        self.asked.get(&server).copied()
    }

    /// The highest view that anybody has reported as promised.
    pub fn promised(&self) -> View {
        self.promised
    }

    /// The highest view that anybody has reported to have heard of.
    pub fn seen(&self) -> View {
        self.seen
    }

    /// The longest term of a grant that anybody has reported.
    pub fn grant_term(&self) -> Span {
        self.grant_term
    }

    pub(crate) fn forget_backoff(&mut self) {
        self.backoff = 0;
    }
}

impl<V: Value, R: Rules> Replica<V, R> {
    /// The progress of this server's recovery, while it may not vote.
    pub fn recovering(&self) -> Option<&Recovering> {
        self.recovering.as_ref()
    }

    /// Decides at the start of an epoch whether this server must recover. If the epoch names its disk, what its earlier disks promised
    /// and voted does not matter there. If the epoch names another disk, the server must recover, even if it did so in the epoch before.
    pub(crate) fn decide_whether_to_recover(&mut self, effects: &mut Effects<V>) {
        let named = self.epoch.membership.incarnation(self.config.me);
        let Durable { incarnation, recovering, attempted, .. } = self.durable;
        let is_named = named.is_some_and(|named| self.rules.is_named(named, incarnation));
        let has_recovered = !recovering && self.rules.has_recovered(attempted.epoch, self.epoch.name);
        self.recovering = (named.is_some() && !is_named && !has_recovered).then(Recovering::default);
        if is_named && recovering {
            let (promised, attempted, grant_term) = (View::NONE, self.first_view(), Span::ZERO);
            self.persist(Record::Recovered { promised, attempted, grant_term }, effects);
        }
    }

    /// Sends the first requests of a recovery, if the server has to recover and has not asked yet.
    pub(crate) fn begin_recovery(&mut self, effects: &mut Effects<V>) {
        if self.recovering.as_ref().is_some_and(|recovering| !recovering.has_asked) {
            self.ask_unanswered(effects);
        }
    }

    /// After another server's snapshot is installed, lets a recovery ask at once for the slots that follow the snapshot.
    pub(crate) fn recover_after_snapshot(&mut self) {
        if let Some(recovering) = self.recovering.as_mut().filter(|recovering| recovering.until.is_none())
            && !self.rules.has(Mistake::SnapshotsForEver)
        {
            recovering.has_asked = false;
        }
    }

    /// Chosen values have arrived: the next question need not wait out its back-off. The timer lets the answer's other parts arrive first.
    pub(crate) fn recover_after_values(&self, effects: &mut Effects<V>) {
        if self.recovering.as_ref().is_some_and(|recovering| recovering.until.is_none())
            && !self.rules.has(Mistake::BackoffDespiteValues)
        {
            effects.arm(Timer::Retry, self.config.retry_interval, Span::ZERO);
        }
    }

    /// The other servers that may know what the lost disk held.
    fn other_voters(&self) -> ServerSet {
        self.epoch.membership.voters.without([self.config.me].into_iter().collect())
    }

    pub(crate) fn on_disk_loss(
        &mut self,
        from: ServerId,
        recovery: DiskLoss<V>,
        now: LocalTime,
        effects: &mut Effects<V>,
    ) {
        match recovery {
            DiskLoss::Note(incarnation) => self.on_note(from, incarnation, effects),
            DiskLoss::Noted(incarnation) => self.on_noted(from, incarnation, effects),
            DiskLoss::Tell { incarnation, first } => self.on_tell(from, incarnation, first, effects),
            told @ DiskLoss::Told { .. } => self.on_told(from, told, now, effects),
            DiskLoss::Lack { first, up_to } => self.on_lack(from, first, up_to, effects),
        }
    }

    /// First round, at the server that is asked: notes the new incarnation, and acknowledges once that is durable.
    fn on_note(&mut self, from: ServerId, incarnation: Incarnation, effects: &mut Effects<V>) {
        let noted = self.durable.incarnation_of(self.config.me, from);
        if from == self.config.me || incarnation < noted {
            return;
        }
        if incarnation > noted {
            self.note(from, incarnation, effects);
        }
        effects.send_when_durable(from, Message::DiskLoss(DiskLoss::Noted(incarnation)));
    }

    /// Asks for chosen values when a server that has no vote here recovers as a voter. Unless it was removed, it knows a later epoch.
    pub(crate) fn on_note_of_unknown_voter(&self, from: ServerId, effects: &mut Effects<V>) {
        if !self.epoch.removed.contains(from) && !self.rules.has(Mistake::UnknownVoterIgnored) {
            effects.send_at_once(from, self.catch_up_request()); // A question promises nothing.
        }
    }

    /// Notes a server's new incarnation. From now on, no message of an older incarnation counts.
    pub(crate) fn note(&mut self, server: ServerId, incarnation: Incarnation, effects: &mut Effects<V>) {
        self.persist(Record::Noted { server, incarnation }, effects);
        if self.rules.forgets_old_incarnation() {
            self.forget_said(server);
        }
    }

    /// Discards a server's promises and votes that have not yet established a view or chosen a value.
    fn forget_said(&mut self, server: ServerId) {
        match &mut self.role {
            Role::Follower => {}
            Role::Preparing(preparing) => {
                preparing.promises.remove(&server);
                preparing.reported.remove(&server);
            }
            Role::Leading(leading) => {
                for proposal in leading.proposals.values_mut().filter(|proposal| !proposal.chosen) {
                    proposal.votes.remove(server);
                }
            }
        }
    }

    /// First round, at the recovering server: counts an acknowledgement, and begins the second round after the last one.
    fn on_noted(&mut self, from: ServerId, incarnation: Incarnation, effects: &mut Effects<V>) {
        if self.durable.incarnation != incarnation {
            return;
        }
        let Some(recovering) = self.recovering.as_mut() else { return };
        let before = recovering.noted;
        recovering.noted.insert(from);
        let noted = recovering.noted;
        if !self.ends_round(RecoveryRound::Note, before) && self.ends_round(RecoveryRound::Note, noted) {
            self.ask_unanswered(effects);
        }
    }

    fn ends_round(&self, round: RecoveryRound, answered: ServerSet) -> bool {
        let Membership { phase1_quorum, phase2_quorum, .. } = self.epoch.membership;
        // If a single server is a quorum, the lost disk may have held something that nobody else knows.
        phase1_quorum.min(phase2_quorum) > 1
            && self.rules.recovery_round_ends(self.other_voters(), round, answered)
    }

    /// Second round, at the server that is asked: reports as much as fits in one message.
    fn on_tell(&mut self, from: ServerId, incarnation: Incarnation, first: Slot, effects: &mut Effects<V>) {
        let history = &self.durable.history;
        let noted = self.durable.incarnation_of(self.config.me, from);
        let asked = self.rules.epoch_of_recovery(recovery_epoch(incarnation, noted));
        if recovery_id(noted, asked) != incarnation || !self.takes_part() {
            return;
        }
        let first = first.max(Slot(1));
        if first <= history.base() {
            self.offer_snapshot(from, effects);
            return;
        }
        let mut has_room = self.config.has_room();
        let held = history
            .above(Slot(first.0 - 1))
            .take(self.config.catch_up_max)
            .take_while(|(_, entry)| has_room(entry.command.size_bytes()));
        let reports: Vec<_> = held.map(|(slot, entry)| Report::of(slot, entry)).collect();
        let last = reports.last().map_or(first, |report| report.slot);
        let next = history.first_above(last).filter(|_| !reports.is_empty()).map(|(slot, _)| slot);
        let (promised, seen) = (self.durable.promised, self.seen.max(self.durable.promised));
        let own = self.epoch.name;
        // This report cannot end the recovery if it shows a promise in a later epoch, or is not the last piece.
        let only_informs = promised.epoch > asked || next.is_some_and(|next| next <= own);
        if !self.rules.may_report(asked, own, only_informs) {
            // Whichever of the two lags gets what it lacks. A question promises nothing.
            return effects.send_at_once(from, self.catch_up_request());
        }
        let grant_term = self.rules.term_to_report(self.durable.grant_term, self.config.grant_term);
        // Wait for the disk: to report what the next crash may lose would be safe, but useless.
        effects.send_when_durable(
            from,
            Message::DiskLoss(DiskLoss::Told {
                incarnation,
                first,
                promised,
                seen,
                grant_term,
                reports,
                next,
            }),
        );
    }

    /// Second round, at the recovering server: stores one piece of a report, and asks for the next.
    fn on_told(&mut self, from: ServerId, told: DiskLoss<V>, now: LocalTime, effects: &mut Effects<V>) {
        let DiskLoss::Told { incarnation, first, promised, seen, grant_term, reports, next } = told else {
            return;
        };
        let id = self.recovery_id();
        let Some(recovering) = self.recovering.as_mut() else { return };
        let expected = recovering.asked.get(&from) == Some(&first);
        if id != incarnation || recovering.told.contains(from) || !expected {
            return;
        }
        recovering.backoff = 0;
        recovering.promised = recovering.promised.max(promised);
        recovering.seen = recovering.seen.max(seen).max(promised);
        if recovering.seen.epoch > self.epoch.name {
            self.seen = self.seen.max(recovering.seen);
        }
        recovering.grant_term = recovering.grant_term.max(grant_term);
        match next {
            Some(next) => _ = recovering.asked.insert(from, next),
            None => recovering.told.insert(from),
        }
        let epoch = self.epoch.name;
        reports.into_iter().for_each(|report| self.keep_report(report, effects));
        self.advance_committed(now, effects);
        self.wait_for_grants(now, effects);
        if next.is_some() && (self.epoch.name == epoch || self.rules.has(Mistake::PiecesAcrossEpochs)) {
            self.ask_to_tell(from, effects);
        }
    }

    /// Stores what another server reports for a slot, as if the lost disk had held it.
    fn keep_report(
        &mut self,
        Report { slot, view, command, committed }: Report<V>,
        effects: &mut Effects<V>,
    ) {
        if committed {
            self.learn(slot, command, effects);
            return;
        }
        let held = self.durable.history.entry(slot).map_or(View::NONE, |entry| entry.view);
        if !self.durable.history.is_committed(slot) && self.rules.keeps_reported_vote(held, view) {
            self.persist(Record::Vote { view, slot, command }, effects);
        }
    }

    /// Once every other server has reported, waits until every lease that the lost disk may have granted is over (4.3.4).
    fn wait_for_grants(&mut self, now: LocalTime, effects: &mut Effects<V>) {
        let Some(&Recovering { told, promised, .. }) = self.recovering.as_ref() else { return };
        // Whoever has promised a view in a later epoch knows the change as chosen, so this server can learn the change first.
        let awaits = if self.rules.has(Mistake::RecoveryAwaitsHearsay) {
            self.lacks_an_epoch()
        } else {
            promised.epoch > self.epoch.name
        };
        let all = self.ends_round(RecoveryRound::Tell, told) && !awaits;
        let Some(recovering) = self.recovering.as_mut() else { return };
        if all && recovering.until.is_none() {
            let term = recovering.grant_term.max(self.config.grant_term);
            let until = self.rules.recovery_wait_ends(now, term);
            recovering.until = Some(until);
            effects.arm(Timer::Retry, until - now, Span::ZERO);
        }
    }

    /// Asks for what is still missing, or takes part again once nothing is.
    pub(crate) fn go_on_recovering(&mut self, now: LocalTime, effects: &mut Effects<V>) {
        match self.recovering.as_ref().and_then(|recovering| recovering.until) {
            Some(until) if now >= until => self.finish_recovery(effects),
            Some(until) => effects.arm(Timer::Retry, until - now, Span::ZERO),
            None => {
                if let Some(recovering) = &mut self.recovering {
                    recovering.backoff = (recovering.backoff + 1).min(BACKOFF_MAX);
                }
                self.ask_unanswered(effects);
            }
        }
    }

    /// Sends the request of the current round of a recovery to the servers that have not answered it.
    pub(crate) fn ask_unanswered(&mut self, effects: &mut Effects<V>) {
        let Some(recovering) = &mut self.recovering else { return };
        recovering.has_asked = true;
        let (noted, told, backoff) = (recovering.noted, recovering.told, recovering.backoff);
        // After a long silence this server may have lost its vote, and the servers that know so have no reason to contact it.
        if self.lacks_an_epoch() || backoff == BACKOFF_MAX {
            self.ask_for_epoch(effects);
        }
        for to in self.other_voters().without(noted).iter() {
            // At once: the record of this incarnation is as old as this disk.
            effects.send_at_once(to, Message::DiskLoss(DiskLoss::Note(self.durable.incarnation)));
        }
        if self.ends_round(RecoveryRound::Note, noted) {
            self.other_voters().without(told).iter().for_each(|to| self.ask_to_tell(to, effects));
        }
        effects.arm(Timer::Retry, self.config.retry_interval.times(1 << backoff), Span::ZERO);
    }

    fn ask_to_tell(&mut self, to: ServerId, effects: &mut Effects<V>) {
        let lacks = self.durable.history.committed().next();
        let Some(recovering) = self.recovering.as_mut() else { return };
        let asked = recovering.asked.entry(to).or_insert(lacks);
        // Slots that were committed here meanwhile need no report.
        let first = (*asked).max(lacks);
        *asked = first;
        let incarnation = self.recovery_id();
        effects.send_at_once(to, Message::DiskLoss(DiskLoss::Tell { incarnation, first })); // A question promises nothing.
    }

    fn recovery_id(&self) -> u64 {
        recovery_id(self.durable.incarnation, self.rules.epoch_of_recovery(self.epoch.name))
    }

    fn finish_recovery(&mut self, effects: &mut Effects<V>) {
        let Some(Recovering { promised, seen, grant_term, .. }) = self.recovering.take() else { return };
        // A view of a later epoch hides which views of this epoch were seen. But another server promised any view that the lost disk led.
        let attempted = if seen.epoch == self.epoch.name { seen } else { promised.max(self.first_view()) };
        self.persist(Record::Recovered { promised, attempted, grant_term }, effects);
        self.seen = self.seen.max(seen);
        self.repair_or_await_leader(effects);
    }
}

#[cfg(test)]
mod tests;
