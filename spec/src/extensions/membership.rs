//! Membership changes while a group runs. The thesis takes the servers as given.
//!
//! A change is a command like any other ([`Command::Change`](crate::Command::Change)). The slot in which it is chosen ends an
//! *epoch* and names the next one; epoch 0 is the founders'. Each view belongs to one epoch, whose members alone elect its leader,
//! vote and grant its lease. A leader goes on proposing after a change that is not chosen yet. Once the change is chosen, that view's
//! votes for later slots are void. No client was answered for those slots, because slots are committed in order.
//!
//! A server takes part in an epoch once it knows every slot before ([`Rules::may_join`]), so those who join catch up first, and
//! those who are removed may go as soon as a slot of the next epoch is committed.
//!
//! A voter is a server together with one of its disks. A server that lost that disk recovers within an epoch, by asking every other
//! voter of the epoch (`disk_loss.rs`). It recovers again in the next epoch, where the lost disk may have voted too, unless the change
//! names the new disk: then no older disk has voted there. Two voters whose disks an epoch does not name would wait for each other, so
//! a leader proposes a change that names each new disk as soon as it hears of the disk ([`change_of_disks`]).

use crate::paxos::election::Preparing;
use crate::paxos::participation::Cause;
use crate::replica::{Replica, Role};
use crate::rules::{Mistake, Rules};
use crate::types::command::{Change, Outcome, RequestId, Value};
use crate::types::effect::Effects;
use crate::types::history::Slot;
use crate::types::membership::{Epoch, Membership};
use crate::types::message::Message;
use crate::types::view::{ServerId, ServerSet, View};

/// The change that a leader is to submit of its own accord: the same members, with their current disks. None if its epoch names those
/// disks, or another change is under way. Like an operator's change, it needs a nonce, and must wait for [`Epoch::refuses`].
///
/// The change ends the recoveries of those disks. It also voids every change that was written before the disks existed, and that some
/// server may still hold a vote for. So no later epoch names an older disk.
pub fn change_of_disks(rules: &impl Rules, replica: &Replica<impl Value, impl Rules>) -> Option<Change> {
    let (Epoch { name, membership, contacts, .. }, me) = (&replica.epoch, replica.config.me);
    let is_outdated = |member| replica.durable.incarnation_of(me, member) > membership.disk_of(member);
    let is_due = matches!(replica.role, Role::Leading(_))
        && membership.members().any(is_outdated)
        && !replica.waiting().any(|request| matches!(request, RequestId::Change { .. }));
    is_due.then(|| {
        let membership = replica.with_disks_by(rules, membership.clone());
        Change { nonce: 0, replaces: *name, membership, contacts: contacts.clone() }
    })
}

/// Whether a server's epoch names the disk that the server runs on. Its earlier disks were then lost before that change was written,
/// and know no slot after it. So they took no part in a group that such a slot founds, whichever disk its first epoch names.
pub fn names_own_disk<V, R>(replica: &Replica<V, R>) -> bool {
    replica.epoch.membership.disk_of(replica.config.me) == replica.durable.incarnation
}

impl<V: Value, R: Rules> Replica<V, R> {
    /// Returns `membership` with each member's latest disk that this server has heard of. A change to that membership ends the
    /// recoveries of those disks.
    #[must_use]
    pub fn with_disks(&self, membership: Membership) -> Membership {
        self.with_disks_by(&self.rules, membership)
    }

    pub(crate) fn with_disks_by(&self, rules: &impl Rules, mut membership: Membership) -> Membership {
        let latest = membership.members().map(|member| {
            let noted = self.durable.incarnation_of(self.config.me, member);
            (member, rules.incarnation_to_name(self.epoch.membership.disk_of(member), noted))
        });
        membership.incarnations = latest.filter(|&(_, incarnation)| incarnation > 0).collect();
        membership
    }

    /// Applies a membership change: ends the epoch, unless another change has ended it first.
    pub(crate) fn apply_change(&mut self, slot: Slot, change: &Change, effects: &mut Effects<V>) -> Outcome {
        if self.rules.ends_epoch(self.epoch.name, change.replaces) {
            self.begin_epoch(self.epoch.next(slot, change), effects);
        }
        self.outcome_of(change)
    }

    /// Enters an epoch; a snapshot may give the current one again. A non-member hears of no leader, so it sends its clients away.
    pub(crate) fn begin_epoch(&mut self, epoch: Epoch, effects: &mut Effects<V>) {
        let is_another = epoch.name != self.epoch.name;
        self.epoch = epoch;
        let recovers = self.recovering.is_some();
        if is_another {
            self.decide_whether_to_recover(effects);
        }
        if recovers && self.recovering.is_none() {
            self.repair_or_await_leader(effects); // It has no need to recover, or no vote.
        }
        self.answer_waiting(effects);
        if !self.members().any(|member| member == self.config.me) {
            let waiting = core::mem::take(&mut self.waiting);
            waiting.iter().for_each(|(request, _)| effects.answer(request, Outcome::Redirect(View::NONE)));
        }
    }

    /// The outcome of a change, if that is known already: the change began this epoch, comes too late, or has no valid quorums.
    pub(crate) fn change_answered(&self, change: &Change) -> Option<Outcome> {
        if !change.membership.has_quorums() {
            return Some(Outcome::NoQuorums);
        }
        (change.replaces < self.epoch.name).then(|| self.outcome_of(change))
    }

    fn outcome_of(&self, change: &Change) -> Outcome {
        let Epoch { name, membership, contacts, .. } = &self.epoch;
        if membership.is_like(&change.membership) && *contacts == change.contacts {
            Outcome::Changed(*name)
        } else {
            Outcome::Superseded(*name)
        }
    }

    /// Whether this server has heard of a later epoch than its own, and so lacks the change that ended its own.
    pub(crate) fn lacks_an_epoch(&self) -> bool {
        self.seen.epoch > self.epoch.name
    }

    /// Whether this server was removed, and may be switched off.
    ///
    /// Recoverability: once a slot after the change is committed, a quorum of the new voters knows all earlier slots.
    pub fn may_be_switched_off(&self) -> bool {
        let Epoch { name, removed, .. } = &self.epoch;
        removed.contains(self.config.me) && self.durable.history.committed() > *name
    }

    /// May this server stand for leader, now that it misses one?
    ///
    /// It may even if it has heard of a later epoch: if all servers that know that epoch are gone, somebody has to complete the change
    /// again. But it then also asks everybody for the slots that it lacks, as does a server without a vote. That is how a joining server
    /// learns that it is a member, and a removed server that it is not.
    pub(crate) fn may_stand(&mut self, effects: &mut Effects<V>) -> bool {
        if matches!(self.role, Role::Leading(_)) || !self.takes_part() {
            return false;
        }
        let has_vote = self.has_vote();
        if !has_vote || self.lacks_an_epoch() {
            self.ask_for_epoch(effects);
        }
        if !has_vote {
            self.await_leader(effects);
        }
        has_vote
    }

    /// Asks every other member, and the leader of the highest view seen, for the chosen values that this server lacks.
    pub(crate) fn ask_for_epoch(&self, effects: &mut Effects<V>) {
        let mut asked: ServerSet = self.members().collect();
        asked.insert(self.seen.leader);
        asked.remove(self.config.me);
        let first = self.durable.history.committed().next();
        for to in asked.iter() {
            effects.send_at_once(to, Message::CatchUp { first, last: Slot::LAST }); // A question promises nothing.
        }
    }

    /// A view below every view that will be attempted in this epoch.
    pub(crate) fn first_view(&self) -> View {
        View { epoch: self.epoch.name, number: 0, leader: self.config.me }
    }

    /// Handles a view of a later epoch, in which this server may not take part yet: asks that view's leader for the missing slots.
    ///
    /// The timer asks only the leader of the highest view, which may hear nobody. So any other view's leader is asked each time.
    pub(crate) fn hear_of_epoch(&mut self, view: View, effects: &mut Effects<V>) {
        let is_news = view > self.seen;
        self.seen = self.seen.max(view);
        if is_news || (view.leader != self.seen.leader && !self.rules.has(Mistake::LowerLeaderNotAsked)) {
            self.reconcile(view.leader, view.epoch, effects);
        } else {
            self.arm_catch_up(0, effects); // It has asked already.
        }
    }

    /// Repeats Prepare to a server that was just sent the slots from `first` on, if it could not promise without them.
    pub(crate) fn prepare_again(&self, to: ServerId, first: Slot, effects: &mut Effects<V>) {
        if let Role::Preparing(Preparing { view, .. }) = &self.role
            && first <= view.epoch
            && self.epoch.membership.voters.contains(to)
        {
            self.send_prepare_to(to, false, effects);
        }
    }

    /// Announces a membership change that the leader of `view` has committed and applied. The `former` members are told as well as the
    /// new ones, because nobody leads them in that view any more.
    pub(crate) fn announce_change(&self, view: View, former: ServerSet, effects: &mut Effects<V>) {
        let told = former.union(self.others().collect());
        let committed = Message::Committed { view, up_to: self.durable.history.committed() };
        // At once: a durable quorum voted; this server's own records do not matter.
        told.iter().for_each(|to| effects.send_at_once(to, committed.clone()));
    }

    /// Leaves a view whose epoch has ended. A leader stands in the next epoch at once, or resigns if it may not.
    pub(crate) fn end_view(&mut self, effects: &mut Effects<V>) {
        let (view, led) = match &self.role {
            Role::Leading(leading) => (leading.view, true),
            Role::Preparing(preparing) => (preparing.view, false),
            Role::Follower => return,
        };
        if self.rules.in_epoch(self.epoch.name, view) {
            return;
        }
        if led {
            self.prepare(Cause::Election, effects);
        } else {
            self.step_down(effects);
        }
    }
}

#[cfg(test)]
mod tests {
    use alloc::boxed::Box;
    use core::assert_matches;

    use alloc::vec::Vec;

    use super::*;
    use crate::rules::Paxos;
    use crate::testing::{
        ME, MINE, NOW, OTHER, THIRD, armed, at_once, commit, fire, give, leader, open, prepare, promise,
        propose, sent, start, start_from, three, told,
    };
    use crate::types::command::Command;
    use crate::types::effect::{Delivery, Effect, Timer};
    use crate::types::membership::Refusal;
    use crate::types::message::DiskLoss;
    use crate::types::record::Record;
    use crate::types::time::Span;

    fn set(servers: &[ServerId]) -> ServerSet {
        servers.iter().copied().collect()
    }

    fn change(nonce: u64, replaces: u64, voters: &[ServerId]) -> Command<u8> {
        let membership = Membership::of(set(voters));
        Command::Change(Box::new(Change {
            nonce,
            replaces: Slot(replaces),
            membership,
            contacts: Vec::new(),
        }))
    }

    fn name(replica: &Replica<u8>) -> Slot {
        replica.epoch().name
    }

    /// What clients are answered.
    fn answers(effects: &[Effect<u8>]) -> Vec<(RequestId, Outcome)> {
        let answers = effects.iter().filter_map(|effect| match effect {
            Effect::Deliver(Delivery::Answer { request, outcome }) => Some((*request, *outcome)),
            _ => None,
        });
        answers.collect()
    }

    #[test]
    fn quorums_are_some_of_the_voters_and_meet() {
        let has = |phase1_quorum, phase2_quorum| {
            let voters = set(&[ME, OTHER, THIRD]);
            Membership { phase1_quorum, phase2_quorum, ..Membership::of(voters) }.has_quorums()
        };
        assert!([(2, 2), (3, 1), (1, 3), (3, 3)].into_iter().all(|(q1, q2)| has(q1, q2)));
        assert!(![(1, 2), (2, 1), (0, 3), (3, 0), (4, 2), (2, 4)].into_iter().any(|(q1, q2)| has(q1, q2)));
        assert!(!Membership::of(ServerSet::EMPTY).has_quorums());
    }

    #[test]
    fn members_are_refused_that_were_removed_before_or_make_no_quorum_of_those_that_are_ready() {
        let mut replica = start(three());
        give(&mut replica, OTHER, commit(1, [change(1, 0, &[ME, OTHER])]));
        let refuses = |voters: &[ServerId], ready: &[ServerId]| {
            replica.epoch().refuses(&Membership::of(set(voters)), set(ready))
        };
        let new = ServerId(3);
        assert_eq!(refuses(&[], &[ME]), Some(Refusal::NoQuorums));
        assert_eq!(refuses(&[ME, THIRD], &[ME, THIRD]), Some(Refusal::Removed(set(&[THIRD]))));
        assert_eq!(refuses(&[ME, OTHER, new], &[ME]), Some(Refusal::Missing(set(&[OTHER, new]))));
        assert_eq!(refuses(&[ME, OTHER, new], &[ME, new]), None);
        assert_eq!(refuses(&[ME, OTHER, new], &[ME, OTHER, new]), None);
        let learns = Membership { learners: set(&[THIRD]), ..Membership::of(set(&[ME])) };
        assert_eq!(replica.epoch().refuses(&learns, set(&[ME])), Some(Refusal::Removed(set(&[THIRD]))));
    }

    #[test]
    fn the_first_change_of_its_own_membership_ends_an_epoch() {
        let mut replica = start(three());
        let changes = [change(1, 0, &[ME, OTHER]), change(2, 0, &[THIRD]), change(3, 1, &[OTHER])];
        for (slot, ends, change) in
            [(1, 1), (2, 1), (3, 3)].into_iter().zip(changes).map(|((s, e), c)| (s, e, c))
        {
            give(&mut replica, OTHER, commit(slot, [change]));
            assert_eq!(name(&replica), Slot(ends));
        }
        assert_eq!(replica.epoch().membership.voters, set(&[OTHER]));
    }

    #[test]
    fn how_members_are_reached_is_part_of_their_epoch_and_so_of_its_snapshots() {
        let contacts = Vec::from(*b"anywhere");
        let Command::Change(change) = change(1, 0, &[ME, OTHER]) else { unreachable!() };
        let mut replica = start(three());
        give(
            &mut replica,
            OTHER,
            commit(1, [Command::Change(Box::new(Change { contacts: contacts.clone(), ..*change }))]),
        );
        let restarted = start_from(three(), [Record::Snapshot(replica.snapshot())].into_iter().collect());
        assert_eq!([&replica, &restarted].map(|replica| &replica.epoch().contacts), [&contacts; 2]);
    }

    #[test]
    fn a_change_is_answered_with_what_came_of_it_also_if_another_was_quicker() {
        let mut replica = start(three());
        give(&mut replica, OTHER, prepare(View::new(1, OTHER), 0));
        let submit =
            |replica: &mut Replica<u8>, change| answers(&told(|effects| replica.submit(change, effects)));
        let (mine, other) = (change(1, 0, &[ME]), change(2, 0, &[OTHER, THIRD]));
        assert_eq!(submit(&mut replica, mine.clone()), [], "it is passed on, and waits");
        let request = |nonce| RequestId::Change { nonce };
        let told = answers(&give(&mut replica, OTHER, commit(1, [other.clone()])));
        assert_eq!(told, [(request(1), Outcome::Superseded(Slot(1)))]);
        assert_eq!(submit(&mut replica, mine), [(request(1), Outcome::Superseded(Slot(1)))]);
        assert_eq!(submit(&mut replica, other), [(request(2), Outcome::Changed(Slot(1)))]);
        let nobody = change(3, 1, &[]);
        assert_eq!(submit(&mut replica, nobody), [(request(3), Outcome::NoQuorums)]);
    }

    #[test]
    fn a_server_takes_part_in_an_epoch_once_it_knows_every_slot_before() {
        let mut replica = start(three());
        let view = View { epoch: Slot(2), ..View::new(1, OTHER) };
        let catch_up = Message::CatchUp { first: Slot(1), last: Slot::LAST };
        assert!(give(&mut replica, OTHER, prepare(view, 2)).contains(&at_once(OTHER, catch_up.clone())));
        assert!(sent(&give(&mut replica, OTHER, propose(view, 3, open(3)))).is_empty(), "it has asked");
        assert_eq!(replica.durable().promised, View::NONE);
        let asked = fire(&mut replica, Timer::Election, NOW);
        assert!([OTHER, THIRD].into_iter().all(|to| asked.contains(&at_once(to, catch_up.clone()))));
        give(&mut replica, OTHER, commit(1, [open(1), change(1, 0, &[ME, OTHER])]));
        give(&mut replica, OTHER, prepare(view, 2));
        assert_eq!(replica.durable().promised, view);
    }

    #[test]
    fn a_server_that_missed_an_epoch_also_asks_the_leader_of_a_lower_view() {
        let view = |epoch, leader| View { epoch: Slot(epoch), ..View::new(1, leader) };
        for lower in [prepare(view(5, OTHER), 5), propose(view(5, OTHER), 6, open(6))] {
            let mut replica = start(three());
            give(&mut replica, THIRD, prepare(view(6, THIRD), 6));
            let catch_up = Message::CatchUp { first: Slot(1), last: Slot::LAST };
            assert_eq!(sent(&give(&mut replica, OTHER, lower)), [(OTHER, catch_up)]);
        }
    }

    #[test]
    fn who_speaks_of_an_epoch_that_is_over_is_told_of_the_next() {
        let mut replica = start(three());
        give(&mut replica, OTHER, commit(1, [change(1, 0, &[ME, OTHER])]));
        let (old, first) = (View::new(7, THIRD), View { epoch: Slot(1), number: 0, leader: ME });
        let refusal = Message::Reject { view: old, promised: first };
        for asks in [
            prepare(old, 0),
            propose(old, 1, open(1)),
            Message::PreVoteRequest { view: old, committed: Slot::NONE },
        ] {
            assert_eq!(give(&mut replica, THIRD, asks), [at_once(THIRD, refusal.clone())]);
        }
        let mut removed = leader(three());
        give(&mut removed, OTHER, Message::Reject { view: MINE, promised: View { leader: OTHER, ..first } });
        assert_matches!(removed.role(), Role::Leading(_), "it does not know yet what ended its epoch");
        give(&mut removed, OTHER, commit(1, [change(1, 0, &[OTHER, THIRD])]));
        assert_matches!(removed.role(), Role::Follower);
    }

    #[test]
    fn whose_recovery_ends_with_the_epoch_waits_for_a_leader_like_the_others() {
        for voters in [[ME, OTHER], [OTHER, THIRD]] {
            let mut replica = start_from(three(), [Record::Recovering(1)].into_iter().collect());
            let membership = Membership { incarnations: [(ME, 1)].into(), ..Membership::of(set(&voters)) };
            let change = Change { nonce: 1, replaces: Slot::NONE, membership, contacts: Vec::new() };
            let effects = give(&mut replica, OTHER, commit(1, [Command::Change(Box::new(change))]));
            assert!(
                replica.recovering().is_none() && armed(&effects, Timer::Election).is_some(),
                "{voters:?}"
            );
        }
    }

    #[test]
    fn who_was_removed_is_told_what_its_disk_lost_and_does_not_recover() {
        let mut replica = start(three());
        give(&mut replica, OTHER, commit(1, [change(1, 0, &[ME, OTHER])]));
        let mut asks = |recovery| sent(&give(&mut replica, THIRD, Message::DiskLoss(recovery)));
        assert!(asks(DiskLoss::Note(7)).is_empty());
        let told = asks(DiskLoss::Lack { first: Slot(1), up_to: Slot::NONE });
        assert_matches!(told[..], [(THIRD, Message::Commit { first: Slot(1), .. })], "{told:?}");
    }

    #[test]
    fn a_server_that_learns_is_told_everything_and_does_not_count() {
        let mut replica = start(three());
        let membership = Membership { learners: set(&[OTHER]), ..Membership::of(set(&[ME, THIRD])) };
        let taught = Command::Change(Box::new(Change {
            nonce: 1,
            replaces: Slot::NONE,
            membership,
            contacts: Vec::new(),
        }));
        give(&mut replica, OTHER, commit(1, [taught]));
        let asked = told(|effects| replica.campaign(NOW, effects));
        assert_eq!(sent(&asked).into_iter().map(|(to, _)| to).collect::<Vec<_>>(), [ME, OTHER, THIRD]);
        let view = View { epoch: Slot(1), ..MINE };
        let mut leads = |from| {
            give(&mut replica, from, promise(view));
            matches!(replica.role(), Role::Leading(_))
        };
        assert_eq!([ME, OTHER, THIRD].map(&mut leads), [false, false, true]);
    }

    #[test]
    fn a_server_recovers_anew_in_each_epoch_unless_the_change_names_its_disk() {
        let change = |disks: &[(ServerId, u64)]| {
            let voters = Membership::of(set(&[ME, OTHER, THIRD]));
            let membership = Membership { incarnations: disks.iter().copied().collect(), ..voters };
            Command::Change(Box::new(Change {
                nonce: 1,
                replaces: Slot::NONE,
                membership,
                contacts: Vec::new(),
            }))
        };
        let (promised, attempted) = (MINE, MINE);
        let lost = [Record::Recovering(1)];
        let recovered =
            [Record::Recovering(1), Record::Recovered { promised, attempted, grant_term: Span::ZERO }];
        for (disk, recovers) in [(&lost[..], true), (&recovered[..], false)] {
            let begin = || start_from(three(), disk.iter().cloned().collect());
            assert_eq!(begin().recovering().is_some(), recovers);
            let mut named = begin();
            give(&mut named, OTHER, commit(1, [change(&[(ME, 1)])]));
            let mut unnamed = begin();
            let asked = give(&mut unnamed, OTHER, commit(1, [change(&[])]));
            let note = Message::DiskLoss(DiskLoss::Note(1));
            assert!([OTHER, THIRD].into_iter().all(|to| asked.contains(&at_once(to, note.clone()))));
            for (replica, recovers) in [(named, false), (unnamed, true)] {
                assert_eq!(replica.recovering().is_some(), recovers);
                let restarted = start_from(three(), replica.durable().clone());
                assert_eq!(restarted.recovering().is_some(), recovers, "also after a restart");
            }
        }
    }

    #[test]
    fn votes_of_a_view_are_void_behind_the_change_that_ends_its_epoch() {
        let mut replica = leader(three());
        _ = told(|effects| replica.submit(change(1, 0, &[ME, OTHER]), effects));
        _ = told(|effects| replica.submit(open(2), effects));
        for (slot, from) in [(2, ME), (2, OTHER), (1, ME), (1, OTHER)] {
            give(&mut replica, from, Message::Accept { view: MINE, slot: Slot(slot) });
        }
        assert_eq!((replica.history().committed(), name(&replica)), (Slot(1), Slot(1)));
        let Role::Preparing(preparing) = replica.role() else { panic!("it does not stand") };
        assert_eq!(preparing.view, View { epoch: Slot(1), ..MINE }, "numbers begin anew");
    }

    #[test]
    fn a_leader_holds_no_lease_while_an_older_view_may_have_ended_its_epoch() {
        let holds = |committed, reported: &[(Command<u8>, bool)]| {
            let mut replica = start(crate::testing::with_leases());
            replica.campaign(NOW, &mut Effects::new());
            give(&mut replica, ME, promise(MINE));
            let report = |(slot, (command, committed))| crate::Report {
                slot: Slot(slot),
                view: View::new(0, OTHER),
                command,
                committed,
            };
            let reports = (1..).zip(reported.iter().cloned()).map(report).collect();
            let (above, up_to) = (Slot::NONE, Slot::LAST);
            give(
                &mut replica,
                OTHER,
                Message::Promise { view: MINE, committed, reports, above, up_to, more: false },
            );
            fire(&mut replica, Timer::Renew, NOW);
            for from in [ME, OTHER] {
                give(&mut replica, from, Message::Grant { view: MINE, round: 1, committed: Slot::NONE });
            }
            assert!(replica.is_granted(NOW));
            replica.submit(change(2, 0, &[ME]), &mut Effects::new());
            replica.holds_lease(NOW)
        };
        assert!(holds(Slot::NONE, &[(open(1), false), (open(2), true)]), "only it can commit its own change");
        for is_chosen in [false, true] {
            assert!(!holds(Slot::NONE, &[(open(1), false), (change(1, 0, &[OTHER]), is_chosen)]));
        }
        assert!(!holds(Slot(1), &[]), "the value that it lacks may be a change");
    }

    #[test]
    fn a_sole_founder_whose_disk_lost_the_change_waits_for_a_leader_once_it_is_repaired() {
        let lacks = Record::Lacks { up_to: Slot(1), snapshot: false };
        let mut replica = start_from(crate::Config::new(ME, 1, Span::ZERO), [lacks].into_iter().collect());
        assert_eq!(sent(&fire(&mut replica, Timer::Retry, NOW)), []);
        let repaired = give(&mut replica, OTHER, commit(1, [change(1, 0, &[ME, OTHER])]));
        assert!(armed(&repaired, Timer::Election).is_some());
    }

    #[test]
    fn a_repair_that_led_into_a_recovery_ends_with_it() {
        let recovered = Record::Recovered { promised: MINE, attempted: MINE, grant_term: Span::ZERO };
        let disk = [Record::Recovering(1), recovered, Record::Lacks { up_to: Slot(1), snapshot: false }];
        let mut replica = start_from(three(), disk.into_iter().collect());
        give(&mut replica, OTHER, commit(1, [change(1, 0, &[ME, OTHER])]));
        let (first, grant_term, reports) = (Slot(2), Span::ZERO, Vec::new());
        let told = DiskLoss::Told {
            incarnation: crate::recovery_id(1, Slot(1)),
            first,
            promised: MINE,
            seen: MINE,
            grant_term,
            reports,
            next: None,
        };
        for answer in [DiskLoss::Noted(1), told] {
            give(&mut replica, OTHER, Message::DiskLoss(answer));
        }
        fire(&mut replica, Timer::Retry, NOW + Span(100));
        assert_eq!((replica.recovering(), replica.repairing()), (None, None));
    }

    #[test]
    fn a_server_that_is_asked_by_one_with_more_committed_slots_asks_back() {
        let answer = |first, last| sent(&give(&mut start(three()), OTHER, Message::CatchUp { first, last }));
        assert_eq!(answer(Slot(2), Slot::LAST), [(OTHER, start(three()).catch_up_request())]);
        assert_eq!(answer(Slot(1), Slot::LAST), []);
        assert_eq!(answer(Slot(2), Slot(3)), [], "a gap says nothing of the slots below it");
    }

    #[test]
    fn a_new_epoch_is_no_sign_of_a_leader() {
        let effects = give(&mut start(three()), OTHER, commit(1, [change(1, 0, &[ME, OTHER])]));
        assert_eq!(armed(&effects, Timer::Election), None);
    }

    #[test]
    fn a_change_names_the_latest_disk_of_each_voter_unless_it_is_the_first() {
        let replica =
            start_from(three(), [Record::Noted { server: OTHER, incarnation: 7 }].into_iter().collect());
        assert_eq!(replica.with_disks(three().founders()).incarnations, [(OTHER, 7)].into());
    }

    #[test]
    fn a_change_keeps_the_disk_of_a_voter_that_its_proposer_has_never_heard() {
        let membership = Membership { incarnations: [(THIRD, 7)].into(), ..three().founders() };
        let change = Change { nonce: 1, replaces: Slot::NONE, membership, contacts: Vec::new() };
        for (noted, named) in [(None, 7), (Some(5), 7), (Some(9), 9)] {
            let noted = noted.map(|incarnation| Record::Noted { server: THIRD, incarnation });
            let mut replica = start_from(three(), noted.into_iter().collect());
            give(&mut replica, OTHER, commit(1, [Command::Change(Box::new(change.clone()))]));
            assert_eq!(replica.with_disks(three().founders()).incarnations, [(THIRD, named)].into());
        }
    }

    #[test]
    fn only_a_removed_server_sends_its_waiting_clients_away() {
        let answered = |voters: &[ServerId]| {
            let mut replica = start(three());
            give(&mut replica, OTHER, prepare(View::new(1, OTHER), 0));
            replica.submit(open(7), &mut Effects::new());
            answers(&give(&mut replica, OTHER, commit(1, [change(1, 0, voters)])))
        };
        assert_eq!(answered(&[ME, OTHER]), []);
        assert_eq!(
            answered(&[OTHER, THIRD]),
            [(RequestId::Open { nonce: 7 }, Outcome::Redirect(View::NONE))]
        );
    }

    #[test]
    fn a_removed_server_may_be_switched_off_once_a_slot_of_the_next_epoch_is_committed() {
        let after_each_slot = |voters: &[ServerId]| {
            let mut replica = start(three());
            [commit(1, [change(1, 0, voters)]), commit(2, [Command::NoOp])].map(|commit| {
                give(&mut replica, OTHER, commit);
                replica.may_be_switched_off()
            })
        };
        assert_eq!(after_each_slot(&[OTHER, THIRD]), [false, true]);
        assert_eq!(after_each_slot(&[ME, OTHER]), [false, false]);
    }

    /// Has a leader choose and apply the change of disks that is due. Returns the disks that it names.
    fn name_disks(replica: &mut Replica<u8>) -> Vec<(ServerId, u64)> {
        let due = change_of_disks(&Paxos, replica).expect("a change is due");
        replica.submit(Command::Change(Box::new(due)), &mut Effects::new());
        assert_eq!(change_of_disks(&Paxos, replica), None, "one change is under way");
        let (view, slot) = (replica.durable().attempted, replica.history().committed().next());
        [ME, OTHER].into_iter().for_each(|from| _ = give(replica, from, Message::Accept { view, slot }));
        replica.epoch().membership.incarnations.clone().into_iter().collect()
    }

    #[test]
    fn a_leader_has_a_new_disk_named_and_so_voids_the_changes_that_name_the_lost_one() {
        let mut replica = leader(three());
        assert_eq!(change_of_disks(&Paxos, &replica), None);
        replica.note(THIRD, 7, &mut Effects::new());
        assert_eq!(name_disks(&mut replica), [(THIRD, 7)]);
        give(&mut replica, OTHER, commit(2, [change(1, 0, &[ME, OTHER, THIRD])]));
        assert_eq!((name(&replica), replica.epoch().membership.incarnation(THIRD)), (Slot(1), Some(7)));
    }

    #[test]
    fn a_change_names_the_disk_of_a_learner_and_the_next_change_keeps_it() {
        let with_learner = Membership { learners: set(&[THIRD]), ..Membership::of(set(&[ME, OTHER])) };
        let mut first = start(three());
        first.note(THIRD, 7, &mut Effects::new());
        let membership = first.with_disks(with_learner);
        let named = Change { nonce: 1, replaces: Slot::NONE, membership, contacts: Vec::new() };
        let mut second = start(three());
        give(&mut second, OTHER, commit(1, [Command::Change(Box::new(named))]));
        assert_eq!(second.with_disks(three().founders()).incarnation(THIRD), Some(7));
    }

    #[test]
    fn a_recovered_disk_is_named_only_by_a_change_that_was_written_after_it() {
        let mut replica = start_from(three(), [Record::Recovering(7)].into_iter().collect());
        give(&mut replica, OTHER, commit(1, [change(1, 0, &[ME, OTHER, THIRD])]));
        assert!(!names_own_disk(&replica));
        let membership = Membership { incarnations: [(ME, 7)].into(), ..three().founders() };
        let named = Change { nonce: 2, replaces: Slot(1), membership, contacts: Vec::new() };
        give(&mut replica, OTHER, commit(2, [Command::Change(Box::new(named))]));
        assert!(names_own_disk(&replica));
    }
}
