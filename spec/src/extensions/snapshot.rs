//! Snapshots of the state machine. A server forgets the log up to its own snapshot, and catches up from another server's snapshot if
//! the slots that it lacks are forgotten. Reconciliation in the thesis (4.3.5) sends values only, so no server could ever forget a
//! value.
//!
//! The caller owns the content of a snapshot, and moves it between servers in whatever pieces. The handlers only say which server has
//! a snapshot ([`Message::SnapshotOffer`]) and which needs one ([`Effect::Fetch`]).

use alloc::boxed::Box;

use crate::paxos::participation::Cause;
use crate::replica::{Replica, Role};
use crate::rules::{Departure, Mistake, Rules};
use crate::types::command::Value;
use crate::types::effect::{Delivery, Effect, Effects};
use crate::types::history::Slot;
use crate::types::message::Message;
use crate::types::record::Record;
use crate::types::snapshot::Snapshot;
use crate::types::time::LocalTime;
use crate::types::view::ServerId;

impl<V: Value, R: Rules> Replica<V, R> {
    /// The handlers' part of a snapshot. It matches the state machine once every [`Delivery::Apply`] listed so far is carried out.
    pub fn snapshot(&self) -> Snapshot {
        let epoch = (self.epoch.name > Slot::NONE).then(|| self.epoch.clone());
        Snapshot { slot: self.applied, sessions: self.sessions.clone(), epoch: epoch.map(Box::new) }
    }

    /// See [`Input::Install`](crate::Input::Install).
    pub(crate) fn install(&mut self, snapshot: Snapshot, now: LocalTime, effects: &mut Effects<V>) {
        let slot = snapshot.slot;
        if slot <= self.durable.history.base() {
            return;
        }
        if slot <= self.applied {
            self.persist(Record::Snapshot(snapshot), effects);
            return;
        }
        let refuted = self.is_refuted_by_snapshot(slot);
        self.applied = slot;
        self.sessions = snapshot.sessions.clone();
        let epoch = snapshot.epoch.as_deref().cloned().unwrap_or_else(|| self.config.first_epoch());
        self.persist(Record::Snapshot(snapshot), effects);
        effects.deliver(Delivery::Restore(slot));
        self.begin_epoch(self.rules.epoch_by_snapshot(&self.epoch, epoch), effects);
        match &mut self.role {
            Role::Leading(_) if refuted => self.leave_for_snapshot(now, effects),
            Role::Leading(leading) => leading.drop_requests(slot),
            Role::Follower | Role::Preparing(_) => {}
        }
        self.recover_after_snapshot();
        self.advance_committed(now, effects);
        if matches!(self.role, Role::Leading(_)) && !self.rules.has(Mistake::RequestUnderSnapshot) {
            self.take_waiting(effects);
        }
    }

    /// Whether a snapshot up to `last` covers a slot where this leader has proposed a value and does not know
    /// which one was chosen.
    fn is_refuted_by_snapshot(&self, last: Slot) -> bool {
        let Role::Leading(leading) = &self.role else { return false };
        leading.proposals.range(..=last).any(|(&slot, proposal)| {
            let known = proposal.chosen || self.durable.history.is_committed(slot);
            self.rules.refutes(Some(&proposal.command), known.then_some(&proposal.command))
        })
    }

    /// Leaves a view whose commit marks could be wrong after a snapshot. Unlike a leader that learnt another value, this one may well be
    /// the only leader, so with a bound quorum it prepares a higher view at once.
    fn leave_for_snapshot(&mut self, now: LocalTime, effects: &mut Effects<V>) {
        match self.rules.departure(self.has_bound_quorum(now), false) {
            Departure::PrepareHigher => self.prepare(Cause::Snapshot, effects),
            Departure::StepDown | Departure::Stay => self.give_way(now, effects),
        }
    }

    /// Offers the snapshot to a server that has asked about a slot that is compacted here.
    pub(crate) fn offer_snapshot(&self, to: ServerId, effects: &mut Effects<V>) {
        let slot = self.durable.history.base();
        effects.send_at_once(to, Message::SnapshotOffer { slot }); // The snapshot is durable already.
    }

    /// Another server has a snapshot instead of the values that were asked for.
    pub(crate) fn on_snapshot_offer(&self, from: ServerId, slot: Slot, effects: &mut Effects<V>) {
        if slot > self.durable.history.committed() {
            effects.push(Effect::Fetch { from, slot });
        }
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec;
    use alloc::vec::Vec;
    use core::assert_matches;

    use super::*;
    use crate::testing::{ME, MINE, NOW, OTHER, assert_encoding, promise_of, start, three};
    use crate::types::command::{Command, SessionId, Update};
    use crate::types::membership::Epoch;
    use crate::types::session::Sessions;

    /// Server 0 of 3, leading view 1.0 and lacking slot 1, which the other server has committed.
    fn lagging_leader(effects: &mut Effects<u8>) -> Replica<u8> {
        let mut replica = start(three());
        replica.campaign(NOW, effects);
        for (from, committed) in [(ME, 0), (OTHER, 1)] {
            replica.receive(from, promise_of(MINE, committed, vec![]), NOW, effects);
        }
        replica
    }

    /// A snapshot of a state machine that no client of an open session has changed.
    fn empty(slot: u64) -> Snapshot {
        Snapshot { slot: Slot(slot), ..Snapshot::default() }
    }

    fn commit(slot: u64, nonce: u64) -> Message<u8> {
        Message::Commit { first: Slot(slot), commands: vec![Command::Open { nonce }] }
    }

    fn proposals(effects: &mut Effects<u8>) -> Vec<Slot> {
        let proposed = |effect| match effect {
            Effect::Send { to: ME, message: Message::Propose { slot, .. }, .. } => Some(slot),
            _ => None,
        };
        effects.drain().filter_map(proposed).collect()
    }

    // The gap at slot 1 keeps it from committing slot 2, which is chosen with its own value; somebody else did.
    #[test]
    fn a_leader_whose_own_value_was_chosen_stays_and_takes_the_request_again() {
        let effects = &mut Effects::new();
        let mut replica = lagging_leader(effects);
        let update = Command::Update(Update { session: SessionId(Slot(1)), sequence: 1, value: 5 });
        replica.submit(update.clone(), effects);
        for from in [ME, OTHER] {
            replica.receive(from, Message::Accept { view: MINE, slot: Slot(2) }, NOW, effects);
        }
        assert_eq!(proposals(effects), [Slot(2)]);
        // The update's session was evicted: it was not applied, and only deciding it once more can tell the client.
        replica.install(empty(2), NOW, effects);
        assert_eq!(proposals(effects), [Slot(3)]);
        replica.receive(OTHER, Message::Forward(update), NOW, effects);
        assert_eq!(proposals(effects), []);
    }

    #[test]
    fn a_leader_that_does_not_know_whether_its_value_was_chosen_leaves() {
        let effects = &mut Effects::new();
        let mut replica = lagging_leader(effects);
        replica.submit(Command::Open { nonce: 7 }, effects);
        replica.install(empty(1), NOW, effects);
        assert_matches!(replica.role(), Role::Leading(_), "slot 2 is not covered");
        replica.install(empty(2), NOW, effects);
        assert_matches!(replica.role(), Role::Follower);
    }

    #[test]
    fn a_leader_that_learnt_its_own_value_ahead_of_the_gap_stays() {
        let effects = &mut Effects::new();
        let mut replica = lagging_leader(effects);
        replica.submit(Command::Open { nonce: 7 }, effects);
        replica.receive(OTHER, commit(2, 7), NOW, effects);
        replica.install(empty(2), NOW, effects);
        assert_matches!(replica.role(), Role::Leading(_));
    }

    #[test]
    fn what_was_learnt_above_a_snapshot_is_applied_once_it_is_there() {
        let effects = &mut Effects::new();
        let mut replica = lagging_leader(effects);
        replica.receive(OTHER, commit(2, 7), NOW, effects);
        assert_eq!(replica.applied(), Slot::NONE);
        replica.install(empty(1), NOW, effects);
        assert_eq!(replica.applied(), Slot(2));
        assert_eq!(replica.sessions().last(SessionId(Slot(2))), Some(0));
    }

    #[test]
    fn the_same_snapshot_again_changes_nothing() {
        let effects = &mut Effects::new();
        let mut replica = lagging_leader(effects);
        replica.install(empty(3), NOW, effects);
        _ = effects.drain();
        replica.install(empty(3), NOW, effects);
        assert!(effects.is_empty());
    }

    #[test]
    fn a_client_that_is_answered_from_a_snapshot_waits_no_longer() {
        let effects = &mut Effects::new();
        let mut replica = lagging_leader(effects);
        let session = SessionId(Slot(1));
        replica.submit(Command::Update(Update { session, sequence: 1, value: 5 }), effects);
        let mut sessions = Sessions::default();
        sessions.open(Slot(1), 1);
        sessions.applied(session, 1, Slot(2), usize::MAX);
        replica.install(Snapshot { slot: Slot(2), sessions, epoch: None }, NOW, effects);
        assert_eq!(replica.waiting().count(), 0);
    }

    #[test]
    fn a_question_is_answered_by_values_above_the_snapshot_and_by_an_offer_below() {
        let effects = &mut Effects::new();
        let mut replica = lagging_leader(effects);
        let mut answer = |replica: &mut Replica<u8>, first| {
            _ = effects.drain();
            replica.receive(OTHER, Message::CatchUp { first: Slot(first), last: Slot::LAST }, NOW, effects);
            effects.as_slice().to_vec()
        };
        let sends = |message| [Effect::Send { to: OTHER, message, when: crate::types::effect::When::AtOnce }];
        replica.receive(OTHER, commit(1, 7), NOW, &mut Effects::new());
        // Nobody asks for slot 0, which holds nothing; a peer that did would not be sent an empty snapshot.
        assert_eq!(answer(&mut replica, 0), sends(commit(1, 7)));
        replica.install(empty(1), NOW, &mut Effects::new());
        replica.receive(OTHER, commit(2, 8), NOW, &mut Effects::new());
        assert_eq!(answer(&mut replica, 1), sends(Message::SnapshotOffer { slot: Slot(1) }));
        assert_eq!(answer(&mut replica, 2), sends(commit(2, 8)));
    }

    #[test]
    fn an_offer_is_of_use_only_above_what_is_committed() {
        let effects = &mut Effects::new();
        let mut replica = lagging_leader(effects);
        replica.install(empty(3), NOW, effects);
        _ = effects.drain();
        replica.receive(OTHER, Message::SnapshotOffer { slot: Slot(3) }, NOW, effects);
        assert!(effects.is_empty());
        replica.receive(OTHER, Message::SnapshotOffer { slot: Slot(4) }, NOW, effects);
        assert_eq!(effects.as_slice(), [Effect::Fetch { from: OTHER, slot: Slot(4) }]);
    }

    #[test]
    fn a_snapshot_is_encoded_with_its_epoch_unless_that_is_the_founders() {
        let founders = Snapshot { slot: Slot(9), ..start(three()).snapshot() };
        assert_encoding(&founders, &[9, 0], r#"{"slot":9,"sessions":[]}"#);
        let epoch = Epoch { name: Slot(5), ..three().first_epoch() };
        let bytes = [&[0xff; 9][..], &[1], &postcard::to_vec(&epoch).unwrap(), &[9, 0]].concat();
        let json = alloc::format!(
            r#"{{"slot":9,"sessions":[],"epoch":{}}}"#,
            serde_json::to_string(&epoch).unwrap()
        );
        assert_encoding(&Snapshot { epoch: Some(Box::new(epoch)), ..founders }, &bytes, &json);
    }
}
