//! Maps a leader's counting of promises, votes and grants to actions, for each member and for a complete quorum.

use spec::{Message, Role, ServerId, ServerSet, Slot, View};

use super::abstraction::{Scan, Step, leading, view_of};
use super::act::{Act, When};
use crate::scope::Value;
use crate::state::Choice;
use crate::step::Input;

/// The members of `now` that are not in `before`, as singleton sets.
fn new_members(now: ServerSet, before: ServerSet) -> impl Iterator<Item = ServerSet> {
    let members = (0..spec::SERVERS_MAX).map(ServerId);
    members.filter(move |&id| now.contains(id) && !before.contains(id)).map(|id| [id].into_iter().collect())
}

impl Scan<'_> {
    /// Adds the actions caused by a message received during a step, including a self-addressed one.
    pub(super) fn receives(&mut self, message: &Message<Value>) {
        match (message, view_of(self.step.is)) {
            (Message::Release { view }, _) => self.releases(*view),
            (Message::Promise { .. } | Message::Reject { .. }, Some(view)) => self.counts_promises(view),
            (Message::Accept { slot, .. }, Some(view)) => self.counts_votes(view, |of| of == *slot),
            (Message::Grant { .. }, Some(view)) => self.counts_grants(view),
            _ => {}
        }
    }

    /// Adds actions for the members counted in this step and the quorums that they complete.
    pub(super) fn counts(&mut self) {
        if let Some(view) = view_of(self.step.is) {
            self.counts_promises(view);
            self.proposes_unsent(view);
            self.counts_votes(view, |_| true);
            self.counts_grants(view);
        }
    }

    fn counts_promises(&mut self, view: View) {
        let before = self.step.counted_promises(view);
        let is_promise =
            |message: &Message<Value>| matches!(message, Message::Promise { view: of, .. } if *of == view);
        match self.step.is.replica.role() {
            Role::Preparing(is) => {
                let now = is.promises.keys().copied().collect();
                for quorum in new_members(now, before) {
                    self.add(When::Counted, Act::Establish { view, quorum });
                }
            }
            Role::Leading(_) if leading(self.step.was, view).is_none() => {
                self.now(Act::Establish { view, quorum: self.step.heard_of(before, is_promise) });
            }
            Role::Leading(_) | Role::Follower => {}
        }
    }

    /// Adds an Establish for a view that proposes, and is led neither before the step nor after it. A value in its promises can
    /// close the gap before a change that is known here, and so end its epoch at once.
    pub(super) fn leads_in_passing(&mut self, view: View) {
        let step = self.step;
        if leading(step.was, view).is_none() && view_of(step.is) != Some(view) && step.stands_for(view) {
            let is_promise = |message: &Message<Value>| matches!(message, Message::Promise { view: of, .. } if *of == view);
            self.now(Act::Establish { view, quorum: step.heard_of(step.counted_promises(view), is_promise) });
        }
    }

    /// Adds a Propose for each new proposal. One that waits for the window would pass as a repetition when it is sent.
    fn proposes_unsent(&mut self, view: View) {
        let Some(is) = leading(self.step.is, view) else { return };
        let was = leading(self.step.was, view);
        for (&slot, proposal) in &is.proposals {
            if was
                .and_then(|was| was.proposals.get(&slot))
                .is_none_or(|known| known.command != proposal.command)
            {
                self.now(Act::Propose { slot, view, value: Choice::from(&proposal.command) });
            }
        }
    }

    fn counts_votes(&mut self, view: View, which: impl Fn(Slot) -> bool) {
        let Some(is) = leading(self.step.is, view) else { return };
        let was = leading(self.step.was, view);
        for (&slot, proposal) in is.proposals.iter().filter(|(slot, _)| which(**slot)) {
            let known = was.and_then(|was| was.proposals.get(&slot));
            let before = known.map_or(ServerSet::EMPTY, |known| known.votes);
            let value = Choice::from(&proposal.command);
            for quorum in new_members(proposal.votes, before) {
                self.add(When::Counted, Act::Choose { slot, view, value, quorum });
            }
        }
    }

    /// Adds a Choose if the leader commits the slot, in order, on votes that it counted. Returns true if so.
    pub(super) fn chooses(&mut self, slot: Slot) -> bool {
        let Some((view, value, before)) = self.voted_for(slot) else { return false };
        let is_vote = |message: &Message<Value>| matches!(message, Message::Accept { view: of, slot: at } if (*of, *at) == (view, slot));
        let quorum = self.step.heard_of(before, is_vote);
        self.now(Act::Choose { slot, view, value, quorum });
        true
    }

    /// The view and value that a leader counted votes for, and the voters before this step; `None` if it learnt the value
    /// from a peer.
    fn voted_for(&self, slot: Slot) -> Option<(View, Choice, ServerSet)> {
        let Step { was, .. } = *self.step;
        let arrived = self.step.arrived().map(|(_, message)| message);
        if let Some(Message::Commit { first, commands }) = arrived
            && (first.0..first.0 + commands.len() as u64).contains(&slot.0)
        {
            return None;
        }
        // A leader alone in its epoch proposes, votes and counts in one step.
        let at_once = self.acts.iter().rev().find_map(|(_, act)| match *act {
            Act::Propose { slot: at, view, value } if at == slot => Some((view, value, ServerSet::EMPTY)),
            _ => None,
        });
        let own =
            |message: &Message<Value>| matches!(message, Message::Accept { slot: at, .. } if *at == slot);
        let known = view_of(was).and_then(|view| Some((view, leading(was, view)?.proposals.get(&slot)?)));
        // Its own vote may also come last, in answer to a proposal that it repeats.
        let votes_itself = self.step.heard(self.step.me(), own);
        at_once.filter(|_| votes_itself).or_else(|| {
            let counts = votes_itself || arrived.is_some_and(own);
            let (view, proposal) = known.filter(|(_, known)| known.chosen || counts)?;
            Some((view, Choice::from(&proposal.command), proposal.votes))
        })
    }

    fn counts_grants(&mut self, view: View) {
        let Some(is) = leading(self.step.is, view) else { return };
        let was = leading(self.step.was, view);
        let known =
            |number: u64| was.and_then(|was| was.lease.rounds.iter().find(|round| round.number == number));
        for round in &is.lease.rounds {
            let before = known(round.number).map_or(ServerSet::EMPTY, |known| known.grants);
            for quorum in new_members(round.grants, before) {
                self.add(When::Counted, Act::Hold { view, round: round.number, quorum, until: None });
            }
        }
        let (confirmed, until) = was.map_or((0, None), |was| (was.lease.confirmed, was.lease.until));
        let confirms = is.lease.confirmed > confirmed;
        // A sole voter gives its lease up for a doubt, and has another in the same step.
        let until = until.filter(|_| !(confirms && self.step.changes_doubts()));
        let moved = is.lease.until.filter(|_| is.lease.until > until);
        // Grants of doubted clocks confirm a round without making a lease, so the round that makes one may be an earlier one.
        let doubts = !self.step.is.replica.doubted().is_empty();
        if (confirms && !doubts)
            || (moved.is_some() && !matches!(self.step.input, Input::Tick(_) | Input::Crash(_)))
        {
            let round = match self.step.arrived() {
                Some((_, Message::Grant { round, .. })) if doubts && !confirms => *round,
                _ => is.lease.confirmed,
            };
            let is_grant = |message: &Message<Value>| matches!(message, Message::Grant { view: of, round: at, .. } if (*of, *at) == (view, round));
            let before = known(round).map_or(ServerSet::EMPTY, |known| known.grants);
            let quorum = self.step.heard_of(before, is_grant);
            self.now(Act::Hold { view, round, quorum, until: moved });
        }
    }
}
