//! Checks a step against `recover.machine`: who may take part, and both rounds of a recovery at both of their ends.
//!
//! That machine's promises, votes and grants have the guards of the first machine, which [`judge`](super::judge) checks, and
//! besides them `active` and `calm`. Its `finish` is the beginning of the wait for old grants: from then on the handlers do less
//! than the machine allows.

use std::borrow::Cow;

use spec::{
    DiskLoss, Durable, Epoch, LocalTime, Message, Record, Recovering, Report, ServerId, Slot, Span, View,
};

use super::abstraction::{Step, floor};
use super::act::{Act, Taken, When};
use super::bookkeeping::{membership, require};
use super::evidence::{Asked, Case, server, value, view};
use super::fault::Fault;
use super::guards::Refused;
use super::rejoin::first_view;
use super::{Machine, Verdict};
use crate::scope::Value;
use crate::state::NOW;
use crate::step::Input;

/// What a recovery ends with.
pub(super) struct Recovered {
    pub(super) promised: View,
    attempted: View,
    grant_term: Span,
}

impl Step<'_> {
    /// Whether the server votes in this epoch by a disk that it has lost, and has not recovered there before this step.
    fn is_lost_in(&self, epoch: &Epoch) -> bool {
        let Durable { incarnation, recovering, attempted, .. } = *self.before().replica.durable();
        let named = epoch.membership.incarnation(self.me());
        // A recovery closes the earlier epochs, whichever disk they name.
        let is_closed = incarnation > 0 && attempted.epoch > epoch.name;
        named.is_some_and(|named| named != incarnation || is_closed)
            && (recovering || attempted.epoch != epoch.name)
    }

    /// Whether it is lost in the epoch of a view. In an epoch that it is not in, only its first disk is above suspicion.
    pub(super) fn is_lost(&self, of: View) -> bool {
        let mut epochs = [self.is, self.was].into_iter().map(|node| node.replica.epoch());
        let epoch = epochs.find(|epoch| epoch.name == of.epoch);
        epoch.map_or(self.is.durable.incarnation > 0, |epoch| self.is_lost_in(epoch))
    }

    /// How far the recovery was before this step. It begins anew with each restart and in each epoch.
    pub(super) fn recovery_so_far(&self) -> Cow<'_, Recovering> {
        let (was, is) = (&self.was.replica, &self.is.replica);
        let goes_on = !self.restarts() && was.epoch().name == is.epoch().name;
        was.recovering().filter(|_| goes_on).map_or_else(Cow::default, Cow::Borrowed)
    }

    /// The record that ends a recovery. A disk that an epoch names has none to end: it is a new server there.
    pub(super) fn recovered(&self) -> Option<Recovered> {
        let is_named = |epoch| {
            let named = membership(self.is, epoch).and_then(|members| members.incarnation(self.me()));
            named == Some(self.is.durable.incarnation)
        };
        self.records().find_map(|record| match *record {
            Record::Recovered { promised, attempted, grant_term } if !is_named(attempted.epoch) => {
                Some(Recovered { promised, attempted, grant_term })
            }
            _ => None,
        })
    }

    /// Whether the id in a question or a report is that of the server's disk and epoch.
    fn names_its_recovery(&self, id: u64) -> bool {
        spec::recovery_epoch(id, self.is.durable.incarnation) == self.is.replica.epoch().name
    }

    /// Whether a record is of a vote that another server cast, and that a recovery takes over.
    pub(super) fn is_adopted(&self, record: &Record<Value>) -> bool {
        let Record::Vote { view, slot, command } = record else { return false };
        let is_it = |told: &Report<Value>| (told.view, told.slot, &told.command) == (*view, *slot, command);
        self.was.replica.recovering().is_some() && self.told().iter().any(is_it)
    }

    /// The reports of the Told that arrived.
    pub(crate) fn told(&self) -> &[Report<Value>] {
        match self.arrived() {
            Some((_, Message::DiskLoss(DiskLoss::Told { reports, .. }))) => reports,
            _ => &[],
        }
    }
}

impl Machine {
    /// Checks the guards of a step's actions in the machine for lost disks.
    pub(crate) fn recovery_guards(&self, step: &Step<'_>, faults: &[Fault], acts: &[Taken]) -> Verdict {
        for fault in faults {
            match *fault {
                Fault::Tell { to } => self.tells(step, to)?,
                Fault::Finish { until } => self.finishes(step, until)?,
                _ => {}
            }
        }
        let taken = acts.iter().filter(|(when, _)| matches!(when, When::Now | When::Announced));
        taken.filter_map(|(_, act)| takes_part(step, act)).try_for_each(|case| self.guards.judge(case))?;
        self.asks_when_noted(step)?;
        if step.recovered().is_none() {
            return Ok(());
        }
        // From here on it may promise at any time, and nothing remembers the wait.
        let me = server(step.me());
        let mut case = Case::recovery("promise", Asked::These(&["calm"]), [me, 0]);
        case.number("calm", [me], (step.recovery_so_far().until.unwrap_or(NOW) - NOW).0);
        self.guards.judge(case)
    }

    /// Only a server with all its votes reports. That all have noted the incarnation it knows from the question.
    fn tells(&self, step: &Step<'_>, to: ServerId) -> Verdict {
        let (me, disk) = (server(step.me()), step.was.replica.durable());
        let mut case = Case::recovery("tell", Asked::Alone, [me, server(to)]);
        let is_whole = disk.lacks <= disk.history.committed();
        case.is(is_whole && !step.is_lost_in(step.was.replica.epoch()), "active", [me]);
        let asked_as = |of| {
            step.heard(to, |message| matches!(*message, Message::DiskLoss(DiskLoss::Tell { incarnation, .. }) if incarnation == of))
        };
        let mut answers = step.sent().filter_map(|(receiver, message)| match *message {
            Message::DiskLoss(DiskLoss::Told { incarnation, .. }) if receiver == to => Some(incarnation),
            _ => None,
        });
        let asked = answers.next().is_some_and(asked_as) && answers.all(asked_as);
        self.guards.memberships.servers().for_each(|id| case.is(asked, "noted", [server(id), server(to)]));
        self.guards.judge(case)
    }

    /// A question for reports vouches that the first round is over, so the guard of its answer is checked when it is sent.
    fn asks_when_noted(&self, step: &Step<'_>) -> Verdict {
        let mut sent = step.sent();
        let Some((to, _)) =
            sent.find(|(_, message)| matches!(message, Message::DiskLoss(DiskLoss::Tell { .. })))
        else {
            return Ok(());
        };
        let (me, is) = (server(step.me()), &step.is.replica);
        // It vouches for the epoch that it names, and who has noted is known only of the present one.
        let is_present = step.sent().all(|(_, message)| match *message {
            Message::DiskLoss(DiskLoss::Tell { incarnation, .. }) => step.names_its_recovery(incarnation),
            _ => true,
        });
        let (epoch, memberships) = (is.epoch().name, &self.guards.memberships);
        let arguments = [server(to), me, memberships.epoch(epoch)];
        let mut case = Case::new("tell", Asked::These(&["noted"]), arguments).until(0);
        case.governs(memberships, [step.is].into_iter(), first_view(epoch));
        for id in self.guards.memberships.servers() {
            let noted = is.recovering().is_some_and(|recovering| recovering.noted.contains(id));
            case.is((noted && is_present) || id == step.me(), "noted", [server(id), me]);
        }
        self.guards.judge(case)
    }

    /// The machine's servers are the voters of the epoch, and its `G` is the longest term that any of them has granted.
    fn finishes(&self, step: &Step<'_>, until: LocalTime) -> Verdict {
        let (me, is, so_far) = (server(step.me()), &step.is.replica, step.recovery_so_far());
        let recovering = is.recovering().unwrap_or(&so_far);
        let mut case = Case::recovery("finish", Asked::Alone, [me]).until((until - NOW).0);
        case.is(!step.restarts() && !step.is_lost_in(is.epoch()), "active", [me]);
        for id in self.guards.memberships.servers() {
            let told = recovering.told.contains(id) || !is.epoch().membership.voters.contains(id);
            case.is(told, "told", [server(id), me]);
        }
        case.number("G", [], recovering.grant_term().max(is.config().grant_term).0);
        self.guards.judge(case)
    }
}

/// The facts for the guards that this machine adds to an action of the first, if it adds any.
fn takes_part(step: &Step<'_>, act: &Act) -> Option<Case> {
    let (me, asked) = (server(step.me()), Asked::These(&["active", "calm"]));
    let (mut case, of) = match *act {
        Act::Attempt { view: of } => (Case::recovery("attempt", asked, [view(of)]), of),
        Act::Promise { view: of } => (Case::recovery("promise", asked, [me, view(of)]), of),
        Act::Vote { slot, view: of, value: what } => {
            (Case::recovery("vote", asked, [me, slot.0, view(of), value(what)]), of)
        }
        Act::Grant { view: of, round, .. } => {
            (Case::recovery("grant", asked, [me, view(of), round]).until(0), of)
        }
        Act::Regrant { view: of, round, later } => {
            (Case::recovery("regrant", asked, [me, view(of), round, later]), of)
        }
        _ => return None,
    };
    let waits = step.recovery_so_far().until;
    case.is(waits.is_some() || !step.is_lost(of), "active", [me]);
    case.number("calm", [me], (waits.unwrap_or(NOW) - NOW).0);
    Some(case)
}

/// Checks what the actions of a recovery change: what is reported, what is kept of it, and what the disk holds in the end.
pub(super) fn effects(step: &Step<'_>) -> Verdict {
    reports_its_disk(step)?;
    let so_far = step.recovery_so_far();
    if let Some(is) = step.is.replica.recovering() {
        keeps_answers(step, &so_far, is)?;
    }
    let Some(Recovered { promised, attempted, grant_term }) = step.recovered() else { return Ok(()) };
    require(
        promised >= so_far.promised() && grant_term >= so_far.grant_term(),
        Refused::Set("finish", "left"),
    )?;
    // A view does not name its leader's disk, so the next attempt must pass all that the lost one may have led.
    let epoch = step.is.replica.epoch().name;
    let heard_of = [so_far.seen(), so_far.promised()];
    let passes =
        attempted.epoch == epoch && heard_of.iter().all(|view| view.epoch != epoch || attempted >= *view);
    require(passes, Refused::Set("wipe", "quit"))
}

/// A Told has every entry of its slots, and no lower promise or term than the disk.
fn reports_its_disk(step: &Step<'_>) -> Verdict {
    let disk = step.was.replica.durable();
    for (_, message) in step.sent() {
        let Message::DiskLoss(DiskLoss::Told { first, promised, seen, grant_term, reports, next, .. }) =
            message
        else {
            continue;
        };
        let held = disk.history.above(Slot::NONE);
        let held = held.filter(|(slot, _)| slot >= first && next.is_none_or(|next| *slot < next));
        let said = reports.iter().map(|report| (report.slot, report.view, &report.command, report.committed));
        let all = held.map(|(slot, it)| (slot, it.view, &it.command, it.committed)).eq(said);
        require(all && *first > disk.history.base(), Refused::Set("tell", "heard"))?;
        let left = *promised >= floor(disk) && *seen >= *promised && *grant_term >= disk.grant_term;
        require(left, Refused::Set("tell", "shut"))?;
    }
    Ok(())
}

/// A recovery advances only by answers to this incarnation, and keeps all that they say.
fn keeps_answers(step: &Step<'_>, was: &Recovering, is: &Recovering) -> Verdict {
    let (own, history) = (step.is.durable.incarnation, step.is.replica.history());
    let has_noted = |from| step.heard(from, |message| *message == Message::DiskLoss(DiskLoss::Noted(own)));
    require(is.noted.without(was.noted).iter().all(has_noted), Refused::Set("note", "noted"))?;
    // Slots that it knows as chosen need no report.
    let wanted = |of: &Recovering, from| of.asked(from).unwrap_or(Slot::NONE).max(history.committed().next());
    let is_kept = |report: &Report<Value>| {
        history.is_committed(report.slot)
            || (!report.committed && history.entry(report.slot).is_some_and(|held| held.view >= report.view))
    };
    for from in (0..spec::SERVERS_MAX).map(ServerId).filter(|&from| !was.told.contains(from)) {
        if !is.told.contains(from) && wanted(is, from) <= wanted(was, from) {
            continue;
        }
        let answer = step.arrived().filter(|(sender, _)| *sender == from).map(|(_, message)| message);
        let Some(&Message::DiskLoss(DiskLoss::Told {
            incarnation,
            first,
            promised,
            seen,
            grant_term,
            next,
            ..
        })) = answer
        else {
            return Err(Refused::Set("tell", "told"));
        };
        let reaches = next.is_none_or(|next| !is.told.contains(from) && wanted(is, from) <= next);
        require(
            step.names_its_recovery(incarnation) && first <= wanted(was, from) && reaches,
            Refused::Set("tell", "told"),
        )?;
        require(step.told().iter().all(is_kept), Refused::Set("finish", "voted"))?;
        let keeps = is.promised() >= promised && is.seen() >= seen && is.grant_term() >= grant_term;
        require(keeps, Refused::Set("finish", "left"))?;
    }
    // It may forget what it was told only together with the fact that it was told.
    let begins_anew = is.told.is_empty()
        && is.until.is_none()
        && (0..spec::SERVERS_MAX).all(|from| wanted(is, ServerId(from)) == history.committed().next())
        && is.noted.is_empty();
    let keeps =
        is.promised() >= was.promised() && is.seen() >= was.seen() && is.grant_term() >= was.grant_term();
    require(begins_anew || keeps, Refused::Set("finish", "left"))?;
    let passed = if let Input::Tick(passed) = step.input { Span(passed.into()) } else { Span::ZERO };
    let waits = was.until.zip(is.until).is_none_or(|(was, is)| is >= was - passed);
    require(waits, Refused::Set("finish", "calm"))
}
