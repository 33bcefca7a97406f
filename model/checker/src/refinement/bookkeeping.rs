//! Checks the handlers' own records, wherever the mapping reads them.
//!
//! The mapping takes facts from a server's state before a step: which round it granted, whose votes it counted, what was reported
//! to it. A handler that noted any of this wrongly would vouch for itself. So after each step each such field may only be what it
//! was before, plus what the step's messages and actions justify. By induction it is then true in every state.
//!
//! Promises are checked in [`promises`](super::promises), a recovery in [`recovery`](super::recovery), and members of a quorum as
//! they are counted (`When::Counted`).

use spec::{Command, Leading, Membership, Message, Phase, Record, Role, ServerSet, Slot, View};

use super::Verdict;
use super::abstraction::{leading, view_of};
use super::act::Act;
use super::guards::Refused;
use super::judge::Judge;
use crate::scope::Value;
use crate::state::quorums::is_quorum;
use crate::state::{Choice, NOW, Node};
use crate::step::Input;

/// Refuses a step unless its record is `justified`.
pub(super) fn require(justified: bool, otherwise: Refused) -> Verdict {
    if justified { Ok(()) } else { Err(otherwise) }
}

/// The membership of an epoch, by what brought it: the founding, a change that is committed here, or a snapshot.
pub(super) fn membership(node: &Node, epoch: Slot) -> Option<Membership> {
    if epoch == Slot::NONE {
        return Some(node.replica.config().founders());
    }
    match node.replica.history().committed_command(epoch) {
        Some(Command::Change(change)) => Some(change.membership.clone()),
        _ => node
            .replica
            .durable()
            .epoch
            .as_ref()
            .filter(|it| it.name == epoch)
            .map(|it| it.membership.clone()),
    }
}

impl Judge<'_> {
    /// Checks every record of the server after the step.
    pub(super) fn bookkeeping(&self) -> Verdict {
        self.mirrors_disk()?;
        self.knows_slots()?;
        self.knows_members()?;
        self.accepts_what_it_voted_for()?;
        self.remembers_grant()?;
        self.doubts_as_told()?;
        self.acts_in_attempted_view()?;
        self.machine.keeps_promises(self.step)?;
        let Role::Leading(is) = self.step.is.replica.role() else { return Ok(()) };
        let was = leading(self.step.was, is.view);
        self.keeps_proposals(was, is)?;
        self.keeps_rounds(was, is)?;
        Self::keeps_reads(was, is)
    }

    fn takes(&self, is_it: impl Fn(&Act) -> bool) -> bool {
        self.acts.iter().any(|(_, act)| is_it(act))
    }

    /// What the handlers take for their disk is the disk, with the records that are on their way to it.
    fn mirrors_disk(&self) -> Verdict {
        let is = self.step.is;
        let mirrors = if is.unwritten.is_empty() {
            *is.replica.durable() == is.durable
        } else {
            let mut disk = is.durable.clone();
            is.unwritten.iter().for_each(|record| disk.apply_by(is.replica.rules(), record.clone()));
            *is.replica.durable() == disk
        };
        require(mirrors, Refused::Set("vote", "disk"))
    }

    /// A slot becomes committed only by being learnt, and holds a new vote only by a record of it.
    fn knows_slots(&self) -> Verdict {
        let step = self.step;
        if step.restarts() {
            return Ok(()); // It begins with its disk, which has only what it knew before.
        }
        let (was, is) = (step.was.replica.history(), step.is.replica.history());
        for slot in (was.committed().0 + 1..=is.last().max(is.committed()).0).map(Slot) {
            let held = is.entry(slot).map(|entry| Choice::from(&entry.command));
            if is.is_committed(slot) && !was.is_committed(slot) {
                let learnt = self.takes(|act| match *act {
                    Act::Learn { slot: at, value } => at == slot && (held.is_none() || value == held),
                    Act::Follow { slot: at, value, .. } => at == slot && Some(value) == held,
                    _ => false,
                });
                require(learnt, Refused::Set("learn", "learnt"))?;
            }
            if let Some(vote) = is.entry(slot).filter(|&it| !it.committed && was.entry(slot) != Some(it)) {
                let record = Record::Vote { view: vote.view, slot, command: vote.command.clone() };
                require(step.asks_for(|asked| *asked == record), Refused::Set("vote", "disk"))?;
            }
        }
        Ok(())
    }

    /// The members that it counts are those of its epoch, and a snapshot of its own names the epoch that it is in.
    fn knows_members(&self) -> Verdict {
        let step = self.step;
        let (was, is) = (step.was.replica.epoch(), step.is.replica.epoch());
        let brought = was == is || membership(step.is, is.name).as_ref() == Some(&is.membership);
        let named = step.input != Input::Compact
            || step.records().all(|record| match record {
                Record::Snapshot(taken) => {
                    taken.epoch.as_deref().map_or(was.name == Slot::NONE, |it| it == was)
                }
                _ => true,
            });
        require(brought && named, Refused::Set("change", "members"))
    }

    /// The leader takes an Accept for a vote in its very view.
    fn accepts_what_it_voted_for(&self) -> Verdict {
        let voted = |view: View, slot: Slot| {
            self.step.was.replica.history().entry(slot).is_some_and(|entry| entry.view == view)
                || self.takes(
                    |act| matches!(*act, Act::Vote { view: of, slot: at, .. } if (of, at) == (view, slot)),
                )
        };
        let mut sent = self.step.sent();
        let honest = sent
            .all(|(_, message)| !matches!(*message, Message::Accept { view, slot } if !voted(view, slot)));
        require(honest, Refused::Set("vote", "voted"))
    }

    /// The grant names a round that was granted in its view, or none. A Grant of that round or an earlier one passes as a repetition.
    fn remembers_grant(&self) -> Verdict {
        let Some(is) = self.step.is.replica.grant() else { return Ok(()) };
        let was = self.step.was.replica.grant().filter(|_| !self.step.restarts());
        let granted = was.is_some_and(|was| (was.view, was.round) == (is.view, is.round))
            || self.takes(|act| match *act {
                Act::Grant { view, round, .. } => (view, round) == (is.view, is.round),
                Act::Restart { view, .. } => (view, 0) == (is.view, is.round),
                _ => false,
            });
        require(granted, Refused::Set("grant", "granted"))
    }

    /// It doubts the other clocks that it was told to doubt, until it is told otherwise or restarts.
    fn doubts_as_told(&self) -> Verdict {
        let step = self.step;
        let told = match step.input {
            Input::Doubt(clocks) => clocks.without([step.me()].into_iter().collect()),
            _ if step.restarts() => ServerSet::EMPTY,
            _ => step.was.replica.doubted(),
        };
        require(step.is.replica.doubted() == told, Refused::Set("doubt", "doubts"))
    }

    /// It enters a view only by attempting it, and does not go back to preparing one that it leads.
    fn acts_in_attempted_view(&self) -> Verdict {
        let step = self.step;
        let Some(view) = view_of(step.is) else { return Ok(()) };
        let goes_on =
            view_of(step.was) == Some(view) && !step.restarts() && step.was.leads() <= step.is.leads();
        let attempts = view.leader == step.me() && self.takes(|act| *act == Act::Attempt { view });
        require(goes_on || attempts, Refused::Set("attempt", "attempted"))
    }

    /// A proposal stays until its slot is committed, is chosen only by a quorum, and until then has no vote of a lost disk.
    fn keeps_proposals(&self, was: Option<&Leading<Value>>, is: &Leading<Value>) -> Verdict {
        let step = self.step;
        let mut before = was.into_iter().flat_map(|was| was.proposals.keys());
        let stay = before
            .all(|slot| is.proposals.contains_key(slot) || step.is.replica.history().is_committed(*slot));
        require(stay, Refused::Set("propose", "proposed"))?;
        require(was.is_none_or(|was| was.reported <= is.reported), Refused::Set("establish", "horizon"))?;
        for (&slot, proposal) in &is.proposals {
            if was.and_then(|was| was.proposals.get(&slot)).is_some_and(|was| was.chosen) {
                continue;
            }
            let accept = Message::Accept { view: is.view, slot };
            let is_stale = |voter| step.notes(voter) && !step.heard(voter, |message| *message == accept);
            require(!proposal.votes.iter().any(is_stale), Refused::Set("note", "accept"))?;
            let by_quorum = is_quorum(&step.is.replica.epoch().membership, Phase::Two, proposal.votes);
            require(by_quorum || !proposal.chosen, Refused::Set("choose", "chosen"))?;
        }
        Ok(())
    }

    /// Each round was requested, no later than it says, for the term that the leader relies on. None outlasts a change of doubts.
    fn keeps_rounds(&self, was: Option<&Leading<Value>>, is: &Leading<Value>) -> Verdict {
        let (step, view, lease) = (self.step, is.view, &is.lease);
        let was = was.map(|was| &was.lease);
        let known = |number| was.and_then(|was| was.rounds.iter().find(|round| round.number == number));
        let requests = |round| self.takes(|act| *act == Act::Request { view, round });
        let mut asked = step.sent().filter_map(|(_, message)| match *message {
            Message::Renew { view: of, round, term, .. } if of == view => Some((round, term)),
            _ => None,
        });
        let term = step.is.replica.config().lease_term;
        let requested = was.is_none_or(|was| was.requested <= lease.requested)
            && asked.all(|(round, asked)| round <= lease.requested && asked >= term)
            && lease
                .rounds
                .iter()
                .all(|round| known(round.number).is_some() || (requests(round.number) && round.sent <= NOW));
        require(requested, Refused::Set("request", "requested"))?;
        if lease.confirmed > was.map_or(0, |was| was.confirmed) {
            let grants = |message: &Message<Value>| matches!(*message, Message::Grant { view: of, round, .. } if (of, round) == (view, lease.confirmed));
            let grants =
                step.heard_of(known(lease.confirmed).map_or(ServerSet::EMPTY, |it| it.grants), grants);
            let by_quorum = is_quorum(&step.is.replica.epoch().membership, Phase::Two, grants);
            require(by_quorum, Refused::Set("confirm", "granted"))?;
        }
        let outlasts = lease.rounds.iter().any(|it| !requests(it.number))
            || (lease.until.is_some() && !self.holds_anew());
        require(!(step.changes_doubts() && outlasts), Refused::Set("doubt", "void"))
    }

    /// A read waits for a round behind all that were requested before it arrived.
    fn keeps_reads(was: Option<&Leading<Value>>, is: &Leading<Value>) -> Verdict {
        let Some(was) = was else { return Ok(()) };
        let arrived_after = |read| {
            let parked = was.reads.iter().find(|parked| parked.read == read);
            parked.map_or(was.lease.requested, |parked| parked.after_round)
        };
        let waits = is.reads.iter().all(|parked| parked.after_round >= arrived_after(parked.read));
        require(waits, Refused::Set("request", "owed"))
    }
}
