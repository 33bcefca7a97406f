//! Checks actions against the file's guards, using one server's state and the messages that it received. Messages are never
//! forged and each is checked at its sender, so their contents can be trusted.
//!
//! Checks that need the other servers are in [`global`](super::global).

use spec::{Durable, Entry, Grant, LocalTime, Message, Role, ServerSet, Slot, Span, View};

use super::abstraction::{Step, floor, leading, view_of};
use super::act::{Act, Taken, When};
use super::evidence::{Asked, Case, NO_VALUE, server, value, view};
use super::fault::Fault;
use super::guards::{Guard, Outside, Refused};
use super::{Machine, Verdict};
use crate::scope::Value;
use crate::state::{Choice, NOW, Node};
use crate::step::{Event, Input, durability};

/// Judges the actions of one step, in their order.
pub(crate) struct Judge<'a> {
    pub(crate) machine: &'a Machine,
    pub(crate) step: &'a Step<'a>,
    pub(super) acts: &'a [Taken],
    /// The server has left all views below this one.
    floor: View,
    /// The grant that the server remembers.
    grant: Option<Grant>,
    /// The latest round requested in the view that it leads.
    requested: u64,
}

impl<'a> Judge<'a> {
    pub(crate) fn new(machine: &'a Machine, step: &'a Step<'a>, acts: &'a [Taken]) -> Self {
        let requested = match step.was.replica.role() {
            Role::Leading(leading) => leading.lease.requested,
            Role::Follower | Role::Preparing(_) => 0,
        };
        let grant = step.was.replica.grant();
        Self { machine, step, acts, floor: floor(step.was.replica.durable()), grant, requested }
    }

    /// Checks every action, and the machine's assumptions.
    pub(crate) fn judge(&mut self) -> Verdict {
        self.disk()?;
        for (when, act) in self.acts {
            match when {
                When::Now | When::Announced => self.act(act)?,
                When::Counted => self.counted(act)?,
                When::Written => {} // Checked when it was announced.
            }
        }
        self.outside()
    }

    fn act(&mut self, act: &Act) -> Verdict {
        // Leave has no guards, and `rejoin` judges Attempt. The other two depend on chosen values, which only the global check knows.
        if matches!(
            act,
            Act::Attempt { .. } | Act::Leave { .. } | Act::Learn { .. } | Act::Acknowledge { .. }
        ) {
            return Ok(());
        }
        self.machine.guards.judge(self.known(act))?;
        match *act {
            Act::Propose { slot, view, value } if self.machine.disks_fail => {
                self.machine.guards.judge(self.promised(slot, view, value))
            }
            Act::Promise { view } => {
                self.floor = self.floor.max(view);
                self.reports(view)
            }
            Act::Establish { view, quorum } => self.machine.establishes(self.step, view, quorum),
            Act::Vote { view, .. } => {
                self.floor = self.floor.max(view);
                let left = self.step.is.replica.durable().promised >= view;
                if left { Ok(()) } else { Err(Refused::Set("vote", "left")) }
            }
            Act::Request { round, .. } => {
                self.requested = round;
                Ok(())
            }
            Act::Grant { view, round, until } => {
                self.grant = Some(Grant { view, round, until });
                self.outlasts_restart(view, round)
            }
            Act::Hold { view, round, until: Some(until), .. } => self.relies(view, round, until),
            Act::Restart { view, until } => {
                self.grant = Some(Grant { view, round: 0, until });
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// The local facts relevant to an action, from the server's actions, state and received messages.
    fn known(&self, act: &Act) -> Case {
        let (step, me) = (self.step, server(self.step.me()));
        let led = |of: View| {
            of.leader == step.me() && [step.was, step.is].into_iter().any(|node| leading(node, of).is_some())
        };
        match *act {
            Act::Promise { view: of } => {
                let mut case = Case::of(act, Asked::Alone, [me, view(of)]);
                case.is(step.heard(of.leader, asks_for(of)), "attempted", [view(of)]);
                // A lost disk's snapshot may arrive late, and make this server attempt a view of its own.
                let is_asked = step.arrived().is_some_and(|(_, message)| asks_for(of)(message));
                case.is(is_asked && step.hears_lost_disk(), "withdrawn", [view(of)]);
                self.knows_all_before(&mut case, of);
                self.left(&mut case, of, self.floor);
                self.remembers(&mut case);
                for (slot, learnt) in self.committed(0, step.is.durable.lacks.0 + 1) {
                    case.is(true, "lacks", [me, slot]);
                    case.is(learnt, "learnt", [me, slot, NO_VALUE]);
                }
                case
            }
            Act::Establish { view: of, quorum } => {
                let mut case = Case::of(act, Asked::Alone, [view(of)]);
                self.governs(&mut case, of);
                self.each(quorum, |id| case.is(true, "promised", [id, view(of)]));
                // It enters a view only by attempting it, and leaves it when it loses its disk.
                case.is(step.stands_for(of), "spent", [view(of)]);
                case
            }
            Act::Propose { slot, view: of, value: what } => {
                let mut case = Case::of(act, Asked::Alone, [slot.0, view(of), value(what)]);
                let establishes = |(when, act): &Taken| {
                    *when == When::Now && matches!(*act, Act::Establish { view, .. } if view == of)
                };
                case.is(led(of) || self.acts.iter().any(establishes), "established", [view(of)]);
                let before = leading(step.was, of).and_then(|was| was.proposals.get(&slot));
                let before = before.map(|known| Choice::from(&known.command));
                let others = self.acts.iter().filter_map(|(_, act)| match act {
                    Act::Propose { slot: at, view, value } if (*at, *view) == (slot, of) => Some(*value),
                    _ => None,
                });
                for other in before.into_iter().chain(others.filter(|other| *other != what)) {
                    case.is(true, "proposed", [slot.0, view(of), value(other)]);
                }
                // Every slot that a leader has committed counts as marked.
                let marked = slot <= step.was.replica.history().committed();
                case.is(marked, "marked", [view(of), slot.0]);
                case
            }
            Act::Vote { slot, view: of, value: what } => {
                let mut case = Case::of(act, Asked::Alone, [me, slot.0, view(of), value(what)]);
                self.knows_all_before(&mut case, of);
                self.left(&mut case, of, self.floor);
                let proposed = |message: &Message<Value>| match message {
                    Message::Propose { view, slot: at, command, .. } => {
                        (*view, *at, Choice::from(command)) == (of, slot, what)
                    }
                    _ => false,
                };
                case.is(step.heard(of.leader, proposed), "proposed", [slot.0, view(of), value(what)]);
                case
            }
            Act::Choose { slot, view: of, value: what, quorum } => {
                let mut case = Case::of(act, Asked::Alone, [slot.0, view(of), value(what)]);
                self.governs(&mut case, of);
                self.each(quorum, |id| case.is(true, "voted", [id, slot.0, view(of), value(what)]));
                let epoch = self.machine.guards.memberships.epoch(of.epoch);
                for (before, committed) in self.committed(epoch, slot.0) {
                    case.is(committed, "decided", [before, NO_VALUE]);
                }
                case
            }
            Act::Change { slot, value: what, ends } => {
                let epoch = self.machine.guards.memberships.epoch(ends);
                let mut case = Case::of(act, Asked::Alone, [slot.0, value(what), epoch]);
                case.is(true, "begun", [epoch]);
                case
            }
            Act::Mark { slot, view: of, value: what } => {
                let own = self.proposal(slot, of);
                let what = what.or(own).map_or(NO_VALUE, value);
                let mut case = Case::of(act, Asked::Alone, [slot.0, view(of), what]);
                let learnt = of.leader == step.me() && step.is.replica.history().is_committed(slot);
                case.is(learnt, "learnt", [server(of.leader), slot.0, what]);
                own.into_iter().for_each(|own| case.is(true, "proposed", [slot.0, view(of), value(own)]));
                case
            }
            Act::Follow { slot, view: of, value: what } => {
                let mut case = Case::of(act, Asked::Alone, [me, slot.0, view(of), value(what)]);
                let vote = step.was.replica.history().entry(slot);
                let voted = vote.is_some_and(|entry| entry.view == of);
                case.is(voted, "voted", [me, slot.0, view(of), value(what)]);
                let marks = |message: &Message<Value>| match message {
                    Message::Committed { view, up_to }
                    | Message::Propose { view, committed: up_to, .. }
                    | Message::Renew { view, committed: up_to, .. } => *view == of && slot <= *up_to,
                    _ => false,
                };
                case.is(step.heard(of.leader, marks), "marked", [view(of), slot.0]);
                case
            }
            Act::Tick => {
                let passed = if let Input::Tick(passed) = step.input { passed } else { 0 };
                Case::of(act, Asked::Alone, []).until(passed.into())
            }
            Act::Request { view: of, round } => {
                let mut case = Case::of(act, Asked::Alone, [view(of), round]);
                case.is(led(of), "established", [view(of)]);
                let latest = leading(step.was, of).map_or(0, |_| self.requested);
                case.is(true, "requested", [view(of), latest]);
                case
            }
            Act::Grant { view: of, round, until } => {
                let (slow, fast) = self.machine.rates();
                let mut case =
                    Case::of(act, Asked::Alone, [me, view(of), round]).until((until - NOW).0 * slow);
                let term = self.asked_for(of, round);
                case.is(term.is_some(), "requested", [view(of), round]);
                // In true time, if this clock is fast and the holder's slow. The request lies in the past.
                case.number("term", [view(of)], term.unwrap_or_default().0 * fast);
                case.is(of <= self.floor, "reached", [me, view(of)]);
                self.left(&mut case, of, self.floor);
                self.remembers(&mut case);
                case
            }
            Act::Regrant { view: of, round, later } => {
                let mut case = Case::of(act, Asked::Alone, [me, view(of), round, later]);
                case.is(self.asked_for(of, round).is_some(), "requested", [view(of), round]);
                self.left(&mut case, of, self.floor);
                let granted = self.grant.is_some_and(|grant| (grant.view, grant.round) == (of, later));
                case.is(granted, "granted", [me, view(of), later]);
                case
            }
            Act::Hold { view: of, round, quorum, .. } => {
                let mut case = Case::of(act, Asked::Alone, [view(of), round]);
                self.governs(&mut case, of);
                self.each(quorum, |id| case.is(true, "granted", [id, view(of), round]));
                self.each(step.is.replica.doubted(), |id| case.is(true, "doubts", [me, id]));
                case
            }
            Act::Forget { view: of } => {
                let mut case = Case::of(act, Asked::Alone, [me, view(of)]);
                self.remembers(&mut case);
                case
            }
            Act::Restart { view: of, until } => {
                let durable = &step.is.durable;
                let mut case = Case::of(act, Asked::Alone, [me, view(of)]).until((until - NOW).0);
                case.is(of <= floor(durable), "reached", [me, view(of)]);
                self.left(&mut case, of, floor(durable));
                // It may have granted a lease, for at most the term on its disk.
                case.is(true, "gave", [me, view(of)]);
                case.number("term", [view(of)], durable.grant_term.0);
                case
            }
            Act::Serve { view: of, round, slot } => {
                let mut case = Case::of(act, Asked::Alone, [view(of), round, slot.next().0]);
                let until = leading(step.is, of).and_then(|leading| leading.lease.until);
                case.is(round > 0 && until.is_some(), "held", [view(of), round]);
                let left = self.acts.iter().any(|(_, act)| *act == Act::Leave { view: of });
                case.is(left || view_of(step.is) != Some(of), "quit", [view(of)]);
                case.is(step.changes_doubts() && !self.holds_anew(), "void", [view(of), round]);
                case.number("at", [view(of), round], until.map_or(0, |until| (until - NOW).0));
                self.reads(&mut case, of);
                case
            }
            Act::Confirm { view: of, round, slot } => {
                let asked = round.unwrap_or(0);
                let mut case = Case::of(act, Asked::Alone, [view(of), asked, slot.next().0]);
                self.governs(&mut case, of);
                let all = self.machine.guards.memberships.servers().collect();
                self.each(all, |id| case.is(round.is_some(), "granted", [id, view(of), asked]));
                self.reads(&mut case, of);
                case
            }
            Act::Attempt { .. } | Act::Leave { .. } | Act::Learn { .. } | Act::Acknowledge { .. } => {
                unreachable!("a server alone has nothing to judge here")
            }
        }
    }

    /// The facts for a proposal, from the promises that the leader counted. It has them only while it establishes its view; later
    /// it knows only that they said nothing of the slots above its horizon.
    fn promised(&self, slot: Slot, of: View, what: Choice) -> Case {
        let asked = Asked::These(&["members", "quorum", "open", "value"]);
        let mut case = Case::new("propose", asked, [slot.0, view(of), value(what)]);
        self.governs(&mut case, of);
        for from in self.machine.guards.memberships.servers() {
            let (id, heard) = (server(from), self.step.promise_of(from, of));
            let (promised, closed) = match leading(self.step.was, of) {
                Some(was) => (true, slot <= was.reported),
                None => (
                    self.machine.is_whole(self.step, &heard),
                    slot <= heard.committed() || heard.report(slot).is_some_and(|report| report.committed),
                ),
            };
            case.is(promised, "promised", [id, view(of)]);
            case.is(closed, "closed", [id, view(of), slot.0]);
            if let Some(report) = heard.report(slot) {
                let vote = value(Choice::from(&report.command));
                case.is(true, "report", [id, view(of), slot.0, view(report.view), vote]);
                // Every vote is for a proposal, also that of a server which is in no quorum.
                case.is(true, "proposed", [slot.0, view(report.view), vote]);
            }
        }
        case
    }

    /// Checks a slip of the server's clock against its own lease. The model lets a clock slip only while every other leader doubts
    /// it. A leader cannot doubt its own clock; it doubts all others instead, and then has no quorum.
    pub(crate) fn slips(&self, faults: &[Fault]) -> Verdict {
        let (step, me) = (self.step, server(self.step.me()));
        let Role::Leading(leading) = step.was.replica.role() else { return Ok(()) };
        if !faults.iter().any(|fault| matches!(fault, Fault::Slip { .. })) {
            return Ok(());
        }
        let mut case = Case::new("slip", Asked::Alone, [me]).until(0);
        case.is(leading.lease.requested > 0, "requested", [view(leading.view), leading.lease.requested]);
        case.is(self.machine.doubts_own_clock(step.was), "doubts", [me, me]);
        self.machine.guards.judge(case)
    }

    /// Whether a quorum of grants gives it a new lease in this step.
    pub(super) fn holds_anew(&self) -> bool {
        self.acts.iter().any(|(_, act)| matches!(act, Act::Hold { until: Some(_), .. }))
    }

    fn each(&self, members: ServerSet, act: impl FnMut(u64)) {
        let servers = self.machine.guards.memberships.servers();
        servers.filter(|&id| members.contains(id)).map(server).for_each(act);
    }

    /// Records a view's voters, as far as the server knows them.
    fn governs(&self, case: &mut Case, of: View) {
        let nodes = [self.step.was, self.step.is].into_iter();
        case.governs(&self.machine.guards.memberships, nodes, of);
    }

    /// Each slot strictly between `above` and `end`, and whether it is committed here, with any value.
    fn committed(&self, above: u64, end: u64) -> impl Iterator<Item = (u64, bool)> {
        let histories = [self.step.was, self.step.is].map(|node| node.replica.history());
        (above + 1..end)
            .map(move |slot| (slot, histories.iter().any(|history| history.is_committed(Slot(slot)))))
    }

    /// Records whether the server has learnt each slot before a view's epoch.
    fn knows_all_before(&self, case: &mut Case, of: View) {
        let epoch = |name| self.machine.guards.memberships.epoch(name);
        for (slot, learnt) in self.committed(epoch(Slot::NONE), epoch(of.epoch) + 1) {
            case.is(learnt, "learnt", [server(self.step.me()), slot, NO_VALUE]);
        }
    }

    /// Records whether the server is out of a view: it has left all below `floor`, and may have lost its disk.
    fn left(&self, case: &mut Case, of: View, floor: View) {
        let epoch = self.machine.guards.memberships.epoch(of.epoch);
        case.is(self.step.is_lost(of), "lost", [server(self.step.me()), epoch]);
        case.is(of < floor, "left", [server(self.step.me()), view(of)]);
    }

    /// Records the server's grant, with its expiry in true time assuming a fast clock.
    fn remembers(&self, case: &mut Case) {
        let Some(grant) = self.grant else { return };
        let me = server(self.step.me());
        case.is(true, "remembers", [me, view(grant.view)]);
        case.number("ends", [me], (grant.until - NOW).0 * self.machine.rates().0);
    }

    /// Records the slots that a read must see: those reported to the view, and those chosen in it.
    fn reads(&self, case: &mut Case, of: View) {
        let Some(leading) = leading(self.step.is, of) else { return };
        case.is(true, "horizon", [view(of), leading.reported.0]);
        let committed = self.step.is.replica.history().committed();
        let chosen =
            committed > leading.reported && committed.0 > self.machine.guards.memberships.epoch(of.epoch);
        case.is(chosen, "chosen", [committed.0, view(of), NO_VALUE]);
    }

    /// Checks each quorum member as it is counted: the leader must have received its message.
    fn counted(&self, act: &Act) -> Verdict {
        let none = ServerSet::EMPTY;
        let (case, members) = match *act {
            Act::Establish { view, quorum } => {
                let promises = |message: &Message<Value>| matches!(message, Message::Promise { view: of, .. } if *of == view);
                (Act::Establish { view, quorum: self.step.heard_of(none, promises) }, quorum)
            }
            Act::Choose { slot, view, value, quorum } => {
                let votes = |message: &Message<Value>| matches!(message, Message::Accept { view: of, slot: at } if (*of, *at) == (view, slot));
                (Act::Choose { slot, view, value, quorum: self.step.heard_of(none, votes) }, quorum)
            }
            Act::Hold { view, round, quorum, .. } => {
                let grants = |message: &Message<Value>| matches!(message, Message::Grant { view: of, round: at, .. } if (*of, *at) == (view, round));
                (Act::Hold { view, round, quorum: self.step.heard_of(none, grants), until: None }, quorum)
            }
            _ => return Ok(()),
        };
        self.machine.guards.judge(self.known(&case).counting(members))
    }

    /// A Promise's reports must match the server's history, because the machine assumes that they do.
    fn reports(&self, view: View) -> Verdict {
        let Step { was, is, input, local, flush, .. } = *self.step;
        let honest = durability::sent(was, input, local, flush).iter().all(|sent| match sent.message {
            Message::Promise { view: of, committed, reports, above, up_to, .. } if *of == view => {
                // A sole voter commits both before and after its own Promise in one step, so neither end of the step need show it.
                [was.replica.history(), &sent.disk.history, is.replica.history()].into_iter().any(|history| {
                    *committed == history.committed()
                        && reports.iter().all(|report| {
                            history.entry(report.slot).is_some_and(|entry| {
                                (entry.view, &entry.command, entry.committed)
                                    == (report.view, &report.command, report.committed)
                            })
                        })
                        && history
                            .above(history.committed())
                            .filter(|(slot, _)| above < slot && slot <= up_to)
                            .all(|(slot, _)| reports.iter().any(|report| report.slot == slot))
                })
            }
            _ => true,
        });
        if honest { Ok(()) } else { Err(Refused::Set("promise", "report")) }
    }

    /// This server's proposal for a slot in the view, if it still has it.
    fn proposal(&self, slot: Slot, view: View) -> Option<Choice> {
        let mut led = [self.step.was, self.step.is].into_iter().filter_map(|node| leading(node, view));
        led.find_map(|leading| leading.proposals.get(&slot).map(|proposal| Choice::from(&proposal.command)))
    }

    fn asked_for(&self, view: View, round: u64) -> Option<Span> {
        let term = |message: &Message<Value>| match message {
            Message::Renew { view: of, round: at, term, .. } if (*of, *at) == (view, round) => Some(*term),
            _ => None,
        };
        let arrived = self.step.arrived().filter(|(from, _)| *from == view.leader);
        let own = self.step.sent().filter(|(to, _)| *to == self.step.me() && *to == view.leader);
        arrived.into_iter().chain(own).find_map(|(_, message)| term(message))
    }

    /// A restart replaces a grant by the term on the disk, so that term must outlast the holder's by the time the Grant leaves.
    fn outlasts_restart(&self, of: View, round: u64) -> Verdict {
        let Some(term) = self.asked_for(of, round) else { return Ok(()) };
        let Step { was, input, local, flush, .. } = *self.step;
        let (slow, fast) = self.machine.rates();
        let sent = durability::sent(was, input, local, flush);
        let mut grants =
            sent.iter().filter(|sent| matches!(sent.message, Message::Grant { view, .. } if *view == of));
        let outlasts = grants.all(|grant| grant.disk.grant_term.times(slow) >= term.times(fast));
        if outlasts { Ok(()) } else { Err(Refused::Outside(Outside::Unwritten)) }
    }

    /// Checks that a read is allowed just before the holder's computed expiry, since it will serve reads until then.
    fn relies(&self, of: View, round: u64, until: LocalTime) -> Verdict {
        let asked = leading(self.step.was, of)
            .and_then(|was| was.lease.rounds.iter().find(|known| known.number == round))
            .map_or(NOW, |known| known.sent); // A sole member requests and holds in one step.
        let in_time = Asked::Only(Guard("serve", "in-time"));
        let mut case = Case::new("serve", in_time, [view(of), round, 0]);
        case.number("now", [], (until - NOW).0 - 1);
        case.number("at", [view(of), round], (asked.min(NOW) - NOW).0);
        // A server that restarted with a shorter term has asked for no more than that.
        let term = self.machine.term_max.into();
        case.number("term", [view(of)], self.step.is.replica.config().lease_term.0.min(term));
        self.machine.guards.judge(case)
    }

    /// Checks the machine's assumptions about disks.
    fn disk(&self) -> Verdict {
        let (was, is) = (&self.step.was.durable, &self.step.is.durable);
        let keeps = match self.step.input {
            Input::Wipe => is.incarnation > was.incarnation,
            Input::Damage(_) => keeps(was, is, is.lacks),
            _ => keeps(was, is, Slot::NONE),
        };
        if keeps { Ok(()) } else { Err(Refused::Outside(Outside::Disk)) }
    }

    /// Checks the machine's assumptions about messages and clocks.
    fn outside(&self) -> Verdict {
        let outside = |holds, what| if holds { Ok(()) } else { Err(Refused::Outside(what)) };
        outside(!self.step.local.events.contains(&Event::Uncovered), Outside::Unwritten)?;
        outside(self.rounds_stay() && self.goes_on(), Outside::Clock)
    }

    /// A request's timestamp, once taken, shifts only with the clock.
    fn rounds_stay(&self) -> bool {
        let Some((was, is)) = view_of(self.step.is)
            .and_then(|view| Some((leading(self.step.was, view)?, leading(self.step.is, view)?)))
        else {
            return true;
        };
        let sent =
            |number| was.lease.rounds.iter().find(|round| round.number == number).map(|round| round.sent);
        let asked = |number| {
            self.acts.iter().any(|(_, act)| matches!(act, Act::Request { round, .. } if *round == number))
        };
        let stays = |round: &spec::Round| {
            asked(round.number) || sent(round.number).is_none_or(|sent| sent == round.sent)
        };
        matches!(self.step.input, Input::Tick(_) | Input::Crash(_)) || is.lease.rounds.iter().all(stays)
    }

    /// A tick brings every expiry closer by the elapsed time.
    fn goes_on(&self) -> bool {
        let Input::Tick(passed) = self.step.input else { return true };
        let rests = |node: &Node, passed: Span| {
            let rest = |until: LocalTime| Span((until - NOW).0.saturating_sub(passed.0).max(0));
            let lease = view_of(node).and_then(|view| leading(node, view)?.lease.until);
            (
                node.replica.grant().map(|grant| (grant.view, rest(grant.until))),
                lease.map(rest).filter(|rest| *rest > Span::ZERO),
            )
        };
        // A request that is a whole term old need not age any more.
        let ages = |view| {
            let (was, is) = (leading(self.step.was, view)?, leading(self.step.is, view)?);
            let oldest = NOW - self.step.is.replica.config().lease_term;
            let aged = was.lease.rounds.iter().map(|round| (round.sent - Span(passed.into())).max(oldest));
            Some(is.lease.rounds.iter().map(|round| round.sent.max(oldest)).eq(aged))
        };
        rests(self.step.is, Span::ZERO) == rests(self.step.was, Span(passed.into()))
            && view_of(self.step.is).and_then(ages).unwrap_or(true)
    }
}

/// Whether a message asks to join a view.
fn asks_for(view: View) -> impl Fn(&Message<Value>) -> bool {
    move |message| matches!(message, Message::Prepare { view: of, .. } | Message::Renew { view: of, .. } if *of == view)
}

/// Whether `is` preserves everything durable in `was`: views only increase, and a vote is replaced only by a vote of a higher
/// view or by the chosen value. Slots up to `damaged` may be lost.
fn keeps(was: &Durable<Value>, is: &Durable<Value>, damaged: Slot) -> bool {
    let kept = |slot: Slot, entry: &Entry<Value>| match is.history.entry(slot) {
        None => is.history.is_committed(slot),
        Some(now) if entry.committed => now.committed && now.command == entry.command,
        Some(now) => {
            now.committed || now.view > entry.view || (now.view == entry.view && now.command == entry.command)
        }
    };
    was.promised <= is.promised
        && was.attempted <= is.attempted
        && was.grant_term <= is.grant_term
        && was.incarnation == is.incarnation
        && was.lacks <= is.lacks
        && was.noted.iter().all(|(server, noted)| is.noted.get(server) >= Some(noted))
        && was.history.committed() <= is.history.committed().max(damaged)
        && was.history.above(damaged).all(|(slot, entry)| kept(slot, entry))
}
