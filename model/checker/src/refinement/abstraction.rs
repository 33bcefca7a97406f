//! The abstraction: maps a step of the handlers to a list of the machine's actions.
//!
//! A server's disk defines *left*, *promised* and *voted*, so these actions are taken when the record is durable. With
//! delayed writes they are announced when the handler requests the record ([`When::Announced`]), because their preconditions
//! can be checked then. Its memory defines *learnt*, *proposed*, *requested* and *remembers*. Three mappings need explaining:
//!
//! - *choose* is taken when the leader commits the slot in order, not when the last vote is cast: a leader serves reads from
//!   its own knowledge.
//! - *mark* is taken as soon as a leader's committed prefix reaches a slot, whether or not it has sent a commit notice yet.
//! - *serve* is taken in each state in which a read under the lease could be served: the model needs no read for that.

use spec::{
    Command, Delivery, Durable, Effect, Leading, Message, ReadId, Record, Role, ServerId, ServerSet, Slot,
    Span, View,
};

use super::act::{Act, Taken, When};
use crate::scope::Value;
use crate::state::{Choice, NOW, Node};
use crate::step::{Event, Input, Local};

/// A step at one server.
pub struct Step<'a> {
    /// The server before.
    pub was: &'a Node,
    /// The server after.
    pub is: &'a Node,
    pub input: Input,
    /// The step's result.
    pub local: &'a Local,
    /// Whether records become durable in a step of their own.
    pub flush: bool,
    /// The initial slots that opened client sessions, which the machine ignores.
    pub sessions: u64,
}

/// The view that a server prepares or leads.
pub fn view_of(node: &Node) -> Option<View> {
    match node.replica.role() {
        Role::Follower => None,
        Role::Preparing(preparing) => Some(preparing.view),
        Role::Leading(leading) => Some(leading.view),
    }
}

/// A server's leader state, if it leads `view`.
pub fn leading(node: &Node, view: View) -> Option<&Leading<Value>> {
    match node.replica.role() {
        Role::Leading(leading) if leading.view == view => Some(leading),
        _ => None,
    }
}

/// The highest view that a server promised or voted in. It has left all lower ones.
pub fn floor(durable: &Durable<Value>) -> View {
    durable.history.above(Slot::NONE).map(|(_, entry)| entry.view).fold(durable.promised, View::max)
}

impl Step<'_> {
    /// The machine's actions for this step.
    pub fn acts(&self) -> Vec<Taken> {
        let replica = &self.was.replica;
        let (committed, epoch) = (replica.history().committed(), replica.epoch().name);
        let mut acts = Scan { step: self, acts: Vec::new(), committed, epoch };
        acts.run();
        acts.acts
    }

    pub fn me(&self) -> ServerId {
        self.was.replica.config().me
    }

    /// The message that arrived, and its sender.
    pub fn arrived(&self) -> Option<(ServerId, &Message<Value>)> {
        match &self.input {
            Input::Deliver(envelope) => Some((envelope.from, &envelope.message)),
            _ => None,
        }
    }

    /// The messages sent and their recipients, including the server itself.
    pub fn sent(&self) -> impl Iterator<Item = (ServerId, &Message<Value>)> {
        self.local.effects.iter().filter_map(|effect| match effect {
            Effect::Send { to, message, .. } => Some((*to, message)),
            _ => None,
        })
    }

    /// The records that the server asked to persist.
    pub(super) fn records(&self) -> impl Iterator<Item = &Record<Value>> {
        self.local.effects.iter().filter_map(|effect| match effect {
            Effect::Persist(record) => Some(record),
            _ => None,
        })
    }

    /// Whether the server asked to persist a matching record.
    pub fn asks_for(&self, is_it: impl Fn(&Record<Value>) -> bool) -> bool {
        self.records().any(is_it)
    }

    /// Whether the server starts again from what its disk holds, if anything.
    pub(super) fn restarts(&self) -> bool {
        matches!(self.input, Input::Crash(_) | Input::Wipe | Input::Damage(_))
    }

    /// The server as its handlers found it. After a restart nothing earlier than the step's result is left of it.
    pub(super) fn before(&self) -> &Node {
        if self.restarts() { self.is } else { self.was }
    }

    /// Whether it is in the view when the step begins, or attempts it in the step.
    pub(super) fn stands_for(&self, view: View) -> bool {
        view_of(self.before()) == Some(view) || self.asks_for(|record| *record == Record::Attempt(view))
    }

    /// Whether it notes a new incarnation of that server.
    pub(super) fn notes(&self, other: ServerId) -> bool {
        self.asks_for(|record| matches!(record, Record::Noted { server, .. } if *server == other))
    }

    /// Whether the message that arrived is of an incarnation that the server knows to be over.
    pub(super) fn hears_lost_disk(&self) -> bool {
        let noted = |from| self.was.replica.durable().incarnation_of(self.me(), from);
        matches!(&self.input, Input::Deliver(envelope) if envelope.incarnation < noted(envelope.from))
    }

    /// Whether it begins or ceases to doubt a clock.
    pub(super) fn changes_doubts(&self) -> bool {
        self.was.replica.doubted() != self.is.replica.doubted()
    }

    /// The messages that it received from `from`, without the promises, votes and releases of an incarnation that it knows to be over.
    pub(super) fn received(&self, from: ServerId) -> impl Iterator<Item = &Message<Value>> {
        // These act by arriving. Any other message acts only by the effects that it has.
        let binds = |message: &Message<Value>| {
            matches!(message, Message::Promise { .. } | Message::Accept { .. } | Message::Release { .. })
        };
        let arrived = self
            .arrived()
            .filter(|&(sender, it)| sender == from && !(binds(it) && self.hears_lost_disk()))
            .map(|(_, it)| it);
        let own = self.sent().filter(move |(to, _)| *to == from && from == self.me());
        arrived.into_iter().chain(own.map(|(_, message)| message))
    }

    /// Whether it received a matching message from `from`, over the network or from itself in this step. None is ever forged.
    pub fn heard(&self, from: ServerId, is_it: impl Fn(&Message<Value>) -> bool) -> bool {
        self.received(from).any(is_it)
    }

    /// `before`, plus the senders of matching messages received in this step.
    pub fn heard_of(&self, before: ServerSet, is_it: impl Fn(&Message<Value>) -> bool) -> ServerSet {
        let mut all = before;
        let senders = self.arrived().map(|(from, _)| from).into_iter().chain([self.me()]);
        senders.filter(|&from| self.heard(from, &is_it)).for_each(|from| all.insert(from));
        all
    }

    /// The servers whose promises for `view` it had counted before this step.
    pub(super) fn counted_promises(&self, view: View) -> ServerSet {
        match self.was.replica.role() {
            Role::Preparing(was) if was.view == view => was.promises.keys().copied().collect(),
            _ => ServerSet::EMPTY,
        }
    }
}

/// A scan over a step's effects, in order.
pub(super) struct Scan<'a> {
    pub(crate) step: &'a Step<'a>,
    pub(super) acts: Vec<Taken>,
    /// The end of the committed prefix so far.
    committed: Slot,
    /// The epoch at that point.
    epoch: Slot,
}

impl Scan<'_> {
    fn run(&mut self) {
        let Step { was, is, input, .. } = *self.step;
        self.leaves();
        match input {
            Input::Tick(1..) => self.now(Act::Tick),
            Input::Flush => self.written(&was.unwritten),
            Input::Crash(kept) => {
                self.written(&was.unwritten[..usize::from(kept).min(was.unwritten.len())]);
                self.restarts();
            }
            Input::Damage(_) => self.restarts(),
            _ => {}
        }
        // A view that starts in this step counts only the server's own messages, as they arrive.
        let goes_on = view_of(was) == view_of(is);
        let arrived = self.step.arrived().map(|(_, message)| message);
        let counts = |message: &&Message<Value>| goes_on || matches!(message, Message::Release { .. });
        if let Some(message) = arrived.filter(counts) {
            self.receives(message);
        }
        for effect in &self.step.local.effects {
            self.effect(effect);
        }
        self.loses_grant();
        self.counts();
        self.marks();
        for event in &self.step.local.events {
            let &Event::Acknowledged(update, slot) = event else { continue };
            // To the machine a bundle is one value. A snapshot no longer tells which bundle held an update.
            match is.replica.history().committed_command(slot).map(Choice::from) {
                Some(value) if value.holds(update) => self.now(Act::Acknowledge { slot, value }),
                None if is.replica.number() > is.replica.applied() => {}
                _ => self.now(Act::Acknowledge { slot, value: Choice::Update(update) }),
            }
        }
        if let (Some(slot), Some(view)) = (is.readable, view_of(is)) {
            let round = leading(is, view).map_or(0, |leading| leading.lease.confirmed);
            self.now(Act::Serve { view, round, slot });
        }
    }

    pub(super) fn add(&mut self, when: When, act: Act) {
        if !self.acts.contains(&(when, act.clone())) {
            self.acts.push((when, act));
        }
    }

    pub(super) fn now(&mut self, act: Act) {
        self.add(When::Now, act);
    }

    /// Adds an action that is taken once its record is durable.
    fn durably(&mut self, act: Act) {
        self.add(if self.step.flush { When::Announced } else { When::Now }, act);
    }

    /// Adds an action that is taken when the message is sent: now, or after the flush.
    fn once_sent(&mut self, message: &Message<Value>, act: Act) {
        let waits = self.step.is.held.iter().any(|held| held.message == *message);
        self.add(if waits { When::Announced } else { When::Now }, act);
    }

    /// Adds a Leave for the view that the server no longer acts in.
    fn leaves(&mut self) {
        let (was, is) = (view_of(self.step.was), view_of(self.step.is));
        let restarts = self.step.restarts();
        if let Some(view) = was.filter(|_| was != is || restarts) {
            self.now(Act::Leave { view });
        }
        let attempted = self.step.is.durable.attempted;
        // After a recovery it may be another server's view.
        if restarts && attempted > View::NONE && attempted.leader == self.step.me() {
            self.now(Act::Leave { view: attempted }); // It tells its peers so, whatever it remembers.
        }
    }

    /// Adds actions for newly durable records and the messages held for them. A grant precedes leaving its view.
    fn written(&mut self, records: &[Record<Value>]) {
        let flushes = self.step.input == Input::Flush;
        let mut held: Vec<_> =
            self.step.was.held.iter().filter(|_| flushes).map(|held| &held.message).collect();
        for record in records {
            match record {
                Record::Promise(view) => {
                    self.sent_late(&mut held, |of| of < *view);
                    self.add(When::Written, Act::Promise { view: *view });
                }
                Record::Vote { view, slot, command } => {
                    self.sent_late(&mut held, |of| of < *view);
                    let value = command.into();
                    self.add(When::Written, Act::Vote { slot: *slot, view: *view, value });
                }
                _ => {}
            }
        }
        self.sent_late(&mut held, |_| true);
    }

    /// Adds actions for the held promises and grants of the selected views.
    fn sent_late(&mut self, held: &mut Vec<&Message<Value>>, which: impl Fn(View) -> bool) {
        held.retain(|message| match message {
            Message::Grant { view, round, .. } if which(*view) => {
                let until = self.step.was.replica.grant().filter(|grant| grant.view == *view);
                let until = until.map_or(NOW, |grant| grant.until);
                self.add(When::Written, Act::Grant { view: *view, round: *round, until });
                false
            }
            Message::Promise { view, .. } if which(*view) => {
                self.add(When::Written, Act::Promise { view: *view });
                false
            }
            _ => true,
        });
    }

    /// Whether the disk shows that no Grant has left. A grant needs a term and a promise, while a recovery may write only the term.
    fn has_never_granted(&self) -> bool {
        let Durable { promised, grant_term, .. } = self.step.is.durable;
        grant_term == Span::ZERO || promised == View::NONE
    }

    /// A restarted grantor assumes that the leader of its promised view holds a lease, unless it has never granted one.
    fn restarts(&mut self) {
        let Durable { promised, grant_term, .. } = self.step.is.durable;
        let grant = self.step.is.replica.grant();
        if grant.is_none() && self.has_never_granted() {
            return;
        }
        let view = grant.map_or(promised, |grant| grant.view);
        let released = self.step.heard(self.step.me(), |message| matches!(message, Message::Release { .. }));
        let until = match grant {
            Some(grant) if grant.until <= NOW && released => NOW + grant_term, // Until its own release.
            Some(grant) => grant.until,
            None => NOW,
        };
        self.now(Act::Restart { view, until });
    }

    /// Adds a Forget for a release that matches the active grant, or ends it without matching.
    pub(super) fn releases(&mut self, view: View) {
        let crash = self.step.restarts();
        let is = self.step.is.replica.grant();
        let was = if crash { is } else { self.step.was.replica.grant() };
        let Some(was) = was.filter(|grant| crash || grant.until > NOW) else { return };
        let by_leader = self.step.heard(view.leader, |message| *message == Message::Release { view });
        if (was.view == view && by_leader) || is.is_none_or(|is| is.until <= NOW) {
            self.now(Act::Forget { view });
        }
    }

    /// Adds a Forget for a grant that ends early without cause.
    fn loses_grant(&mut self) {
        let Some(was) = self.step.was.replica.grant().filter(|grant| grant.until > NOW) else { return };
        let is = self.step.is.replica.grant();
        let kept = is.is_some_and(|is| is.until >= was.until);
        let told =
            |(_, act): &Taken| matches!(act, Act::Grant { .. } | Act::Forget { .. } | Act::Restart { .. });
        // The judge refuses a Grant that may leave before its term and its promise are durable, so a grant lost in a crash before then
        // was never given. One that is lost with the disk is the business of the recovery.
        let unsaid = self.step.restarts() && self.has_never_granted();
        if !kept && !unsaid && !matches!(self.step.input, Input::Tick(_)) && !self.acts.iter().any(told) {
            self.now(Act::Forget { view: was.view });
        }
    }

    fn effect(&mut self, effect: &Effect<Value>) {
        match effect {
            Effect::Persist(record) => self.record(record),
            Effect::Send { to, message, .. } => {
                self.message(message);
                if *to == self.step.me() {
                    self.receives(message);
                }
            }
            Effect::Deliver(Delivery::Serve(read)) => self.serves(*read),
            _ => {}
        }
    }

    fn record(&mut self, record: &Record<Value>) {
        match record {
            Record::Attempt(view) => {
                self.now(Act::Attempt { view: *view });
                if view_of(self.step.is) != Some(*view) {
                    self.now(Act::Leave { view: *view });
                }
            }
            Record::Promise(view) => self.durably(Act::Promise { view: *view }),
            Record::Vote { view, slot, command } => {
                if !self.step.is_adopted(record) {
                    self.durably(Act::Vote { slot: *slot, view: *view, value: command.into() });
                }
            }
            Record::Learnt { slot, command } => {
                self.chooses(*slot);
                self.now(Act::Learn { slot: *slot, value: Some(command.into()) });
                self.advance();
            }
            Record::Committed(slot) => {
                while self.committed < *slot {
                    self.commits(self.committed.next());
                    self.applies_next();
                }
                self.advance();
            }
            Record::Snapshot(snapshot) => {
                while self.committed < snapshot.slot {
                    self.committed = self.committed.next();
                    let slot = self.committed;
                    let value = self.step.was.replica.history().committed_command(slot).map(Choice::from);
                    self.now(Act::Learn { slot, value });
                    self.epoch = snapshot.epoch.as_ref().map_or(Slot::NONE, |epoch| epoch.name);
                }
                self.advance();
            }
            // The term is checked with each Grant, and the others are faults.
            Record::GrantTerm(_)
            | Record::Noted { .. }
            | Record::Recovering(_)
            | Record::Recovered { .. }
            | Record::Lacks { .. } => {}
        }
    }

    /// Applies the slots learnt beyond a gap, once the gap is closed.
    fn advance(&mut self) {
        let was = self.step.was.replica.history();
        let learns = |act: &Act, slot| matches!(act, Act::Learn { slot: of, .. } if *of == slot);
        let learnt =
            |acts: &[Taken], slot| was.is_committed(slot) || acts.iter().any(|(_, act)| learns(act, slot));
        while learnt(&self.acts, self.committed.next()) {
            self.applies_next();
        }
    }

    /// Commits and applies the next slot. A membership change ends the epoch.
    fn applies_next(&mut self) {
        let slot = self.committed.next();
        self.committed = slot;
        let Step { was, is, .. } = *self.step;
        let held = [is, was].into_iter().find_map(|node| node.replica.history().committed_command(slot));
        if let Some(command @ Command::Change(change)) = held
            && (change.replaces == self.epoch || is.replica.epoch().name == slot)
        {
            self.now(Act::Change { slot, value: command.into(), ends: self.epoch });
            self.epoch = slot;
        }
    }

    /// Marks a slot as chosen with the server's stored value, on a commit notice or because this leader counted the votes. A
    /// vote that is not yet durable does not count, so in that case the value is learnt.
    fn commits(&mut self, slot: Slot) {
        let step = self.step;
        if step.was.replica.history().is_committed(slot) {
            return;
        }
        let held = [step.is, step.was].into_iter().find_map(|node| node.replica.history().entry(slot));
        let Some(value) = held.map(|entry| Choice::from(&entry.command)) else { return };
        let own = self.chooses(slot);
        let marked = match step.arrived() {
            Some((
                _,
                Message::Committed { view, .. } | Message::Propose { view, .. } | Message::Renew { view, .. },
            )) if !own => Some(*view),
            _ => None,
        };
        let voted = |durable: &Durable<Value>, view| {
            durable.history.entry(slot).is_some_and(|entry| entry.view == view)
        };
        let late = |view: &View| voted(step.was.replica.durable(), *view) && !voted(&step.is.durable, *view);
        // Nor does the disk show a vote that was overwritten by one of a higher view.
        let higher = |view: &View| held.is_some_and(|entry| entry.view > *view);
        self.now(match marked.filter(|view| !late(view) && !higher(view)) {
            Some(view) => Act::Follow { slot, view, value },
            None => Act::Learn { slot, value: Some(value) },
        });
    }

    fn message(&mut self, message: &Message<Value>) {
        let step = self.step;
        match message {
            Message::Promise { view, .. } if !step.asks_for(|record| *record == Record::Promise(*view)) => {
                self.once_sent(message, Act::Promise { view: *view });
            }
            Message::Propose { view, slot, command, .. } => {
                self.leads_in_passing(*view);
                let known = leading(step.was, *view).and_then(|leading| leading.proposals.get(slot));
                if known.is_none_or(|known| known.command != *command) {
                    self.now(Act::Propose { slot: *slot, view: *view, value: command.into() });
                }
            }
            // On a later disk the vote may be one that a recovery took over, and is cast only now.
            Message::Accept { view, slot } if step.is.durable.incarnation > 0 => {
                if let Some(held) = step.was.replica.history().entry(*slot).filter(|held| held.view == *view)
                {
                    self.durably(Act::Vote { slot: *slot, view: *view, value: Choice::from(&held.command) });
                }
            }
            Message::Renew { view, round, .. } => self.now(Act::Request { view: *view, round: *round }),
            Message::Grant { view, round, .. } => self.grants(message, *view, *round),
            _ => {}
        }
    }

    fn grants(&mut self, message: &Message<Value>, view: View, round: u64) {
        let (was, is) = (self.step.was.replica.grant(), self.step.is.replica.grant());
        match was.filter(|was| was.view == view) {
            Some(was) if was.round == round => {} // Resends a lost response.
            Some(was) if was.round > round => {
                self.once_sent(message, Act::Regrant { view, round, later: was.round });
            }
            _ => {
                let until = is.filter(|is| is.view == view).map_or(NOW, |is| is.until);
                self.once_sent(message, Act::Grant { view, round, until });
            }
        }
    }

    /// Marks a leader's committed slots, including those it announces on leaving its view at the end of an epoch.
    fn marks(&mut self) {
        let is = self.step.is;
        let said = self.step.sent().filter_map(|(_, message)| match message {
            Message::Committed { view, up_to }
            | Message::Propose { view, committed: up_to, .. }
            | Message::Renew { view, committed: up_to, .. } => Some((*view, *up_to)),
            _ => None,
        });
        let leads = view_of(is).filter(|&view| leading(is, view).is_some());
        let leads = leads.map(|view| (view, is.replica.history().committed()));
        let all: Vec<_> = said.chain(leads).collect();
        all.into_iter().for_each(|(view, up_to)| self.marks_up_to(view, up_to));
    }

    fn marks_up_to(&mut self, view: View, up_to: Slot) {
        let Step { was, is, .. } = *self.step;
        let history = is.replica.history();
        let said = leading(was, view).map_or(Slot(self.step.sessions), |_| was.replica.history().committed());
        for slot in (said.0 + 1..=up_to.0).map(Slot) {
            let value =
                [history, was.replica.history()].into_iter().find_map(|held| held.committed_command(slot));
            self.now(Act::Mark { slot, view, value: value.map(Choice::from) });
        }
    }

    /// A read is served: under the lease if lease reads are on, or because the view was confirmed after it arrived.
    fn serves(&mut self, read: ReadId) {
        let Step { was, is, .. } = *self.step;
        let Some(view) = view_of(is) else { return };
        let (slot, lease) = (is.replica.applied(), leading(is, view).map(|leading| &leading.lease));
        let confirmed = lease.map_or(0, |lease| lease.confirmed);
        if is.replica.config().lease_reads && lease.is_some_and(|lease| lease.until > Some(NOW)) {
            self.now(Act::Serve { view, round: confirmed, slot });
            return;
        }
        let before = leading(was, view);
        let parked = before.and_then(|was| was.reads.iter().find(|parked| parked.read == read));
        let after = parked.map_or(before.map_or(0, |was| was.lease.requested), |parked| parked.after_round);
        self.now(Act::Confirm { view, round: Some(confirmed).filter(|&round| round > after), slot });
    }
}
