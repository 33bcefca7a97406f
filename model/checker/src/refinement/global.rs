//! Collects global facts for the file's guards: other servers' promises and votes, chosen values and messages in flight.

use std::ops::Range;

use spec::{Message, ServerId, Slot, View};

use super::abstraction::leading;
use super::act::Act;
use super::evidence::{Asked, Case, NO_VALUE, server, value, view};
use super::{Machine, Verdict};
use crate::state::{Choice, Ghost, MessageRef, Node, Peer, State};
use crate::support::sort::distinct;

/// A step of the whole system, as the guards see it.
pub struct Whole<'a> {
    /// The system before.
    pub before: &'a State,
    /// The system after, except for its ghost.
    pub after: &'a State,
    /// The ghost after the step.
    pub ghost: &'a Ghost,
    /// The acting server, before the step.
    pub was: &'a Node,
    /// The messages in flight before.
    pub in_flight: &'a dyn Fn() -> Vec<MessageRef>,
}

/// All that the guards may read of a step and its surroundings.
pub(crate) struct Surroundings<'a> {
    /// The acting server, before and after the step.
    pub(crate) was: &'a Node,
    pub(crate) is: &'a Node,
    /// The ghost before and after the step.
    pub(crate) before: &'a Ghost,
    pub(crate) ghost: &'a Ghost,
    /// Another server.
    pub(crate) peer: &'a dyn Fn(ServerId) -> Peer<'a>,
    /// The messages in flight before: at least each Propose and Renew of the acting server. A guard may only refuse more for
    /// more of them, because the reduced search keeps the largest sets.
    pub(crate) in_flight: &'a dyn Fn() -> Vec<MessageRef>,
}

impl<'a> Surroundings<'a> {
    /// Any server before the step.
    pub(crate) fn before(&self, server: ServerId) -> Peer<'a> {
        if server == self.was.replica.config().me { Peer::of(self.was) } else { (self.peer)(server) }
    }

    /// Any server after the step.
    fn after(&self, server: ServerId) -> Peer<'a> {
        if server == self.was.replica.config().me { Peer::of(self.is) } else { (self.peer)(server) }
    }
}

/// Whether an action must be checked against the other servers. `changes`: the membership can change.
pub(super) fn asks(was: &Node, act: &Act, changes: bool) -> bool {
    match act {
        Act::Propose { .. } | Act::Learn { .. } | Act::Acknowledge { .. } | Act::Forget { .. } => true,
        Act::Change { .. } | Act::Choose { .. } | Act::Serve { .. } | Act::Confirm { .. } => changes,
        Act::Mark { slot, view, value: None } => unknown(was, *slot, *view).is_some(),
        Act::Request { view, .. } => leading(was, *view).is_none_or(|was| was.lease.requested == 0),
        _ => false,
    }
}

/// A leader's proposal for a slot that it was told is chosen, without the value; `None` if it knows the value.
fn unknown(was: &Node, slot: Slot, view: View) -> Option<Choice> {
    let proposal = leading(was, view)?.proposals.get(&slot)?;
    (!proposal.chosen).then(|| Choice::from(&proposal.command))
}

impl Machine {
    /// Judges one action.
    pub(super) fn with_others(&self, around: &Surroundings<'_>, act: &Act) -> Verdict {
        self.others(around, act).map_or(Ok(()), |case| self.guards.judge(case))
    }

    /// The global facts relevant to an action, if any.
    fn others(&self, around: &Surroundings<'_>, act: &Act) -> Option<Case> {
        let me = server(around.was.replica.config().me);
        let chosen = |slot: Slot| around.ghost.chosen.get(&slot).copied();
        let epoch = |name| self.guards.memberships.epoch(name);
        Some(match *act {
            Act::Propose { slot, view, value } => self.promises(around, slot, view, value),
            Act::Learn { slot, value: what } => {
                let what = what.or(chosen(slot)).map_or(NO_VALUE, value);
                let mut case = Case::of(act, Asked::WithOthers, [me, slot.0, what]);
                // The slots that opened the sessions were chosen before the run.
                let decided =
                    slot.0 <= self.sessions || chosen(slot).is_some_and(|chosen| value(chosen) == what);
                case.is(decided, "decided", [slot.0, what]);
                case
            }
            Act::Mark { slot, view: of, value: None } => {
                let own = unknown(around.was, slot, of)?;
                let what = chosen(slot).map_or(NO_VALUE, value);
                let mut case = Case::of(act, Asked::WithOthers, [slot.0, view(of), what]);
                case.is(true, "proposed", [slot.0, view(of), value(own)]);
                case
            }
            Act::Acknowledge { slot, value: what } => {
                let mut case = Case::of(act, Asked::WithOthers, [slot.0, value(what)]);
                case.is(chosen(slot) == Some(what), "decided", [slot.0, value(what)]);
                case
            }
            Act::Choose { slot, view: of, value: what, .. } => {
                let mut case = Case::of(act, Asked::WithOthers, [slot.0, view(of), value(what)]);
                decided(&mut case, around.ghost, epoch(of.epoch) + 1..slot.0);
                case
            }
            Act::Change { slot, value: what, ends } => {
                let mut case = Case::of(act, Asked::WithOthers, [slot.0, value(what), epoch(ends)]);
                decided(&mut case, around.ghost, epoch(ends) + 1..slot.0 + 1);
                case
            }
            Act::Serve { view: of, round, slot } => {
                let mut case = Case::of(act, Asked::WithOthers, [view(of), round, slot.next().0]);
                self.ended(&mut case, around, of);
                case
            }
            Act::Confirm { view: of, round, slot } => {
                let elements = [view(of), round.unwrap_or(0), slot.next().0];
                let mut case = Case::of(act, Asked::WithOthers, elements);
                self.ended(&mut case, around, of);
                case
            }
            Act::Request { view: of, round } => {
                let mut case = Case::of(act, Asked::WithOthers, [view(of), round]);
                // The leader's own counter covers later rounds; a view that is led a second time starts without one.
                let requested =
                    (around.in_flight)().into_iter().filter_map(|message| match message.message {
                        Message::Renew { view, round, .. } if view == of => Some(round),
                        _ => None,
                    });
                distinct(requested).into_iter().for_each(|at| case.is(true, "requested", [view(of), at]));
                case
            }
            Act::Forget { view: of } => {
                let mut case = Case::of(act, Asked::WithOthers, [me, view(of)]);
                case.is(around.after(of.leader).view() != Some(of), "quit", [view(of)]);
                case.governs(&self.guards.memberships, [around.is].into_iter(), of);
                case
            }
            _ => return None,
        })
    }

    /// Records that a view's epoch is over, if any server has applied the change that ends it.
    fn ended(&self, case: &mut Case, around: &Surroundings<'_>, of: View) {
        let ends = |(&slot, choice): (&Slot, &Choice)| {
            matches!(choice, Choice::Change(_, replaces) if *replaces == of.epoch && slot > of.epoch)
                .then_some(slot)
        };
        let end = around.ghost.chosen.iter().find_map(ends);
        let applied =
            |end: &Slot| self.guards.memberships.servers().any(|id| around.after(id).epoch() >= *end);
        if let Some(end) = end.filter(applied) {
            case.ended(self.guards.memberships.epoch(of.epoch), end.0);
        }
    }

    /// Facts for a proposal: the servers that left lower views by the end of the step, their prior votes, and rival proposals.
    fn promises(&self, around: &Surroundings<'_>, slot: Slot, of: View, what: Choice) -> Case {
        // A disk that fails no longer shows what its server promised: the leader's own count is judged instead.
        // The votes for a chosen slot are read from the servers. If one hides its vote, only agreement judges the value.
        let is_hidden =
            || self.guards.memberships.servers().any(|id| around.before(id).hides_report(slot, of));
        let asked = if self.disks_fail {
            Asked::These(&["fresh"])
        } else if around.before.chosen.contains_key(&slot) && is_hidden() {
            Asked::These(&["fresh", "members", "quorum"])
        } else {
            Asked::WithOthers
        };
        let mut case = Case::new("propose", asked, [slot.0, view(of), value(what)]);
        let votes = around.before.votes.range((slot, of, Choice::NoOp)..);
        let voted = votes.take_while(|((at, view, _), _)| (*at, *view) == (slot, of));
        let on_its_way = (around.in_flight)().into_iter().filter_map(|message| match &message.message {
            Message::Propose { view, slot: at, command, .. } if (*view, *at) == (of, slot) => {
                Some(Choice::from(command))
            }
            _ => None,
        });
        // The same value proposed again is the same proposal.
        let others =
            distinct(voted.map(|((.., value), _)| *value).chain(on_its_way).filter(|other| *other != what));
        others.into_iter().for_each(|other| case.is(true, "proposed", [slot.0, view(of), value(other)]));
        if self.disks_fail {
            return case;
        }
        let nodes = [around.was, around.is].into_iter();
        case.governs(&self.guards.memberships, nodes, of);
        for id in self.guards.memberships.servers() {
            if around.after(id).promised() < of {
                continue;
            }
            case.is(true, "promised", [server(id), view(of)]);
            if let Some((below, vote)) = highest_vote(id, around.before(id), around.before, of, slot) {
                case.is(true, "report", [server(id), view(of), slot.0, view(below), value(vote)]);
                case.is(true, "proposed", [slot.0, view(below), value(vote)]);
            }
        }
        case
    }
}

/// Records the values chosen in these slots.
fn decided(case: &mut Case, ghost: &Ghost, slots: Range<u64>) {
    for slot in slots {
        let chosen = ghost.chosen.get(&Slot(slot)).copied();
        case.is(chosen.is_some(), "decided", [slot, chosen.map_or(NO_VALUE, value)]);
    }
}

/// The highest vote below `view` that a server cast in a slot. Once a slot is chosen the ghost drops the votes for the chosen
/// value, so the server's history is used instead.
fn highest_vote(
    id: ServerId,
    server: Peer<'_>,
    ghost: &Ghost,
    view: View,
    slot: Slot,
) -> Option<(View, Choice)> {
    if ghost.chosen.contains_key(&slot) {
        return server.vote(slot).filter(|&(voted, _)| voted < view);
    }
    let votes = ghost.votes.range((slot, View::NONE, Choice::NoOp)..);
    votes
        .take_while(|((of, in_view, _), _)| *of == slot && *in_view < view)
        .filter(|(_, voters)| voters.contains(id))
        .map(|((_, in_view, value), _)| (*in_view, *value))
        .last()
}
