//! Replays one run of a server: feeds the recorded inputs to the handlers and compares their effects with the server's actions.
//!
//! Exactly the listed effects must be carried out, in order, before the next input. There are two exceptions: a held message is
//! due exactly when its records become durable, and deliveries may wait until the server has done everything else.

use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};
use std::fmt::Debug;

use litemap::LiteMap;
use spec::internal::input_kinds::{InputKind, PATIENT_RENEWAL, kind_of};
use spec::internal::{step_reads, timeouts};
use spec::{
    Command, Delivery, Durable, Effect, Effects, Input, LocalTime, Message, Record, ServerId, Slot, Span,
    Timer, When,
};

use super::deeds::{Deed, Deeds};
use super::facts::{Fact, Witness};
use super::files::FORMAT;
use super::format_6;
use super::judge::{Clocks, Fault, Judge, Lease};
use super::rules::{Replica, RulesOf};
use super::series::Series;
use super::{Entry, Start, State, Time};
use crate::handlers::payload::Payload;
use crate::storage::checkpoint::checkpoint;

/// Maximum length of a value in a report.
const SHOWN_CHARACTERS: usize = 400;

fn fault(expected: impl Into<String>, happened: impl Into<String>) -> Result<(), Fault> {
    Err(Fault { expected: expected.into(), happened: happened.into() })
}

/// A value's `Debug` output, truncated.
pub(super) fn words(value: &impl Debug) -> String {
    let text = format!("{value:?}");
    match text.char_indices().nth(SHOWN_CHARACTERS) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

/// The state that a server's disk must hold at restart, by group.
pub type Disk = BTreeMap<u16, Durable<Payload>>;

/// The replay of a server from its start, or from the beginning of a file.
#[derive(Debug)]
pub struct ServerRun {
    server: ServerId,
    groups: LiteMap<u16, Group>,
    /// The running lease of each group.
    leases: LiteMap<u16, Lease>,
    /// Effects due before the next input.
    pub due: VecDeque<(u16, Effect<Payload>)>,
    /// Held messages, each with the number of records that must be durable first.
    waiting: VecDeque<(u64, (u16, Effect<Payload>))>,
    /// Messages in flight from this server to itself.
    own: VecDeque<(u16, Message<Payload>)>,
    /// The latest time in the trace.
    pub(super) latest: LocalTime,
    /// The latest input, and its group.
    pub(super) given: Option<(u16, Input<Payload>)>,
    /// The further inputs of the batch that the next input begins, each by its command.
    further: Vec<Option<Command<Payload>>>,
    /// Whether the effects that are due are those of a series which the server took in one step.
    follows_series: bool,
    /// Until when the leader of the next input, a renewal, awaits answers.
    patient_until: Option<LocalTime>,
    /// The kind of the latest input.
    pub(super) kind: Option<InputKind>,
    /// Records that were appended, and how many of them are durable.
    appended: u64,
    synced: u64,
    /// Records that are not durable yet; `None` for those appended before the replay began.
    unsynced: VecDeque<Option<(u16, Record<Payload>)>>,
    /// The record count when the replay began. The disk's state is unknown until all of those are durable.
    known_from: u64,
    /// Whether the replay began with this file, and so trusts its head.
    adopts: bool,
    /// The state that the previous run made durable.
    before: Disk,
    effects: Effects<Payload>,
    pub(super) clocks: Clocks,
    pub(super) rules: RulesOf,
}

#[derive(Debug)]
struct Group {
    replica: Replica,
    /// The time of the latest input.
    now: LocalTime,
    timers: BTreeMap<Timer, LocalTime>,
    /// The last slot of the latest snapshot whose record is in the log.
    logged: Slot,
    /// Pending deliveries to the state machine and clients.
    deliveries: VecDeque<Delivery<Payload>>,
    /// A lower bound on the state on disk.
    disk: Durable<Payload>,
    witness: Witness,
}

impl Group {
    fn new(replica: Replica, now: LocalTime, logged: Slot) -> Self {
        let (disk, timers, deliveries) = (replica.durable().clone(), BTreeMap::new(), VecDeque::new());
        Self { replica, now, timers, logged, deliveries, disk, witness: Witness::default() }
    }
}

impl ServerRun {
    /// A run whose disk must hold at least `before` at the start.
    pub fn new(server: ServerId, before: Disk) -> Self {
        Self {
            server,
            groups: LiteMap::new(),
            leases: LiteMap::new(),
            due: VecDeque::new(),
            waiting: VecDeque::new(),
            own: VecDeque::new(),
            latest: LocalTime(0),
            given: None,
            further: Vec::new(),
            follows_series: false,
            patient_until: None,
            kind: None,
            appended: 0,
            synced: 0,
            unsynced: VecDeque::new(),
            known_from: 0,
            adopts: false,
            before,
            effects: Effects::new(),
            clocks: Clocks::default(),
            rules: RulesOf { format: FORMAT },
        }
    }

    /// Ends the run and returns the state that the disk must hold.
    pub(super) fn end(self, judge: &mut Judge) -> Disk {
        self.leases.values().for_each(|lease| judge.held_to_the_end(self.server, lease, &self.clocks));
        if self.synced < self.known_from {
            return Disk::new();
        }
        self.groups.into_iter().map(|(id, group)| (id, group.disk)).collect()
    }

    /// Replays the next entry.
    pub fn take(&mut self, entry: Entry<'_>, judge: &mut Judge) -> Result<(), Fault> {
        match entry {
            Entry::Clock { now, wall } => self.report(Fact::Clock { now, wall }, judge),
            Entry::Handlers(_) | Entry::Fact(_) => Ok(()), // A replay derives the facts anew.
            Entry::Start(start) => self.start(*start, judge),
            Entry::Resume { appended, synced } => self.resume(appended, synced),
            Entry::State(state) => self.adopt(*state, judge),
            Entry::Held { group, to, message, records } => {
                if self.adopts {
                    let effect = Effect::Send { to, message: message.into_owned(), when: When::Durable };
                    self.waiting.push_back((records, (group, effect)));
                }
                Ok(())
            }
            Entry::Input { group, time, input } => self.input(group, time, input.into_owned(), judge),
            Entry::Next(command) if self.rules.format > 9 => {
                self.further.push(command.map(Cow::into_owned));
                Ok(())
            }
            Entry::Next(command) => {
                let series = self.given.as_ref().and_then(|(group, input)| Series::begun_by(*group, input));
                let input = series.and_then(|series| series.input(command.map(Cow::into_owned)));
                let Some((series, input)) = series.zip(input) else {
                    return fault("a whole input", "it continues a series that has not begun");
                };
                self.input(series.group, Time { since: Span::ZERO, early: Span::ZERO }, input, judge)
            }
            Entry::Left { group } => {
                self.groups.remove(&group);
                self.report(Fact::Left { group }, judge)
            }
            Entry::Own { time } => {
                while self.own.front().is_some_and(|(group, _)| !self.groups.contains_key(group)) {
                    self.own.pop_front(); // The server has left that group since.
                }
                let Some((group, message)) = self.own.pop_front() else {
                    return fault(
                        "only messages that were sent",
                        "this server received another one from itself",
                    );
                };
                let incarnation =
                    self.groups.get(&group).map_or(0, |group| group.replica.durable().incarnation);
                self.input(group, time, Input::Receive { from: self.server, incarnation, message }, judge)
            }
            Entry::Did(deeds) => self.did(deeds),
            Entry::Appended { group, record } => self.on_appended(group, record.into_owned()),
            Entry::Synced { records } => self.on_synced(records),
            Entry::PutOff { timer: Timer::Renew, until, .. } => {
                self.patient_until = Some(until);
                Ok(())
            }
            Entry::PutOff { group, timer, until } => {
                if let Some(group) = self.groups.get_mut(&group) {
                    group.timers.insert(timer, until);
                }
                Ok(())
            }
            Entry::Delivered { group, deeds } => self.on_delivered(group, deeds),
        }
    }

    fn start(&mut self, start: Start<'_>, judge: &mut Judge) -> Result<(), Fault> {
        let Start { group: id, now, config, durable } = start;
        self.latest = now;
        let (config, durable) = (config.into_owned(), durable.into_owned());
        if let Some(before) = self.before.remove(&id) {
            covers(&durable, &before)?;
        }
        let disk = durable.clone(); // What the start itself persists is not durable yet.
        let replica = Replica::start(config, self.rules, durable, now, &mut self.effects);
        let Ok(replica) = replica else {
            return fault("a safe configuration", "the server's was unsafe");
        };
        let logged = replica.history().base();
        self.groups.insert(id, Group { disk, ..Group::new(replica, now, logged) });
        self.list(id);
        self.look_at(id, now, judge)
    }

    /// Starts a file. A replay that continues from the previous file already knows everything in its head.
    fn resume(&mut self, appended: u64, synced: u64) -> Result<(), Fault> {
        self.adopts = self.groups.is_empty();
        if self.adopts {
            (self.appended, self.synced, self.known_from) = (appended, synced, appended);
            self.unsynced.extend((synced..appended).map(|_| None));
        } else if (self.appended, self.synced) != (appended, synced) {
            let ours = format!("{} records, {} of them durable", self.appended, self.synced);
            return fault(ours, format!("the server counts {appended} and {synced}"));
        }
        Ok(())
    }

    fn adopt(&mut self, state: State<'_>, judge: &mut Judge) -> Result<(), Fault> {
        let State { group: id, replica, timers, logged } = state;
        let replica = self.rules.adopt(&replica);
        if let Some(group) = self.groups.get_mut(&id) {
            if self.rules.format <= 11 {
                spec::internal::forget_bound(&mut group.replica);
            }
            if group.replica == replica {
                return Ok(());
            }
            let ours = format!("the state to which the inputs lead: {}", words(&group.replica));
            return fault(ours, format!("the server has another: {}", words(&replica)));
        }
        let mut group = Group::new(replica, LocalTime(i64::MIN), logged);
        group.timers.extend(timers);
        self.groups.insert(id, group);
        self.look_at(id, self.latest, judge) // Of a lease, only the part from this file on is known.
    }

    fn input(
        &mut self,
        id: u16,
        Time { since, early }: Time,
        input: Input<Payload>,
        judge: &mut Judge,
    ) -> Result<(), Fault> {
        self.latest = self.latest + since;
        self.given = Some((id, input.clone()));
        self.is_all_done()?;
        let reads = match input {
            Input::Read(first) if !self.further.is_empty() => {
                Some(first..first.saturating_add(1 + self.further.drain(..).len() as u64))
            }
            _ => None,
        };
        self.follows_series = !self.further.is_empty();
        let (now, Some(further)) = (self.latest, self.take_further(id, &input)) else {
            return fault(
                "commands, or a series of proposals or votes",
                "other inputs were taken in one step",
            );
        };
        let Some(group) = self.groups.get_mut(&id) else {
            return fault("an input of a group that was started", format!("it is of group {id}"));
        };
        if early > Span::ZERO {
            let early =
                format!("the handlers were given a time that was read {} ns before it arrived", early.0);
            return fault("a time that was read after the input arrived", early);
        }
        if now < group.now {
            let back = format!(
                "the handlers were given a time {} ns before that of the input before",
                (group.now - now).0
            );
            return fault("times that never go back", back);
        }
        if let Input::Timeout(timer) = &input {
            match group.timers.remove(timer) {
                Some(due) if due <= now => {}
                Some(due) => {
                    let early = format!("it ran out {} ns too early", (due - now).0);
                    return fault(format!("that the timer {timer:?} runs its full time"), early);
                }
                None => {
                    return fault(
                        "only timers that are armed",
                        format!("the timer {timer:?} fired while not armed"),
                    );
                }
            }
        }
        if let Input::Receive { message: Message::Release { view }, .. } = &input {
            judge.released(id, *view, self.clocks.wall(now));
        }
        group.now = now;
        let input = if self.rules.format == 6 { format_6::equivalent(&group.replica, input) } else { input };
        let patient_until = self.patient_until.take().filter(|_| input == Input::Timeout(Timer::Renew));
        self.kind = Some(patient_until.map_or_else(|| kind_of(&group.replica, &input), |_| PATIENT_RENEWAL));
        match (reads, patient_until) {
            (Some(reads), _) => step_reads(&mut group.replica, reads, now, &mut self.effects),
            (None, Some(until)) => timeouts::renew(&mut group.replica, until - now, now, &mut self.effects),
            (None, None) => group.replica.step(input, now, &mut self.effects),
        }
        further.into_iter().for_each(|input| group.replica.step(input, now, &mut self.effects));
        self.list(id);
        self.follows_series &= !self.due.is_empty();
        self.look_at(id, now, judge)
    }

    /// The inputs of a series after its first.
    fn take_further(&mut self, id: u16, first: &Input<Payload>) -> Option<Vec<Input<Payload>>> {
        let mut inputs = Vec::new();
        for command in self.further.drain(..) {
            inputs.push(match inputs.last().unwrap_or(first) {
                &Input::Receive { from, incarnation, .. } if from == self.server => {
                    let (_, message) = self.own.pop_front().filter(|(group, _)| *group == id)?;
                    Input::Receive { from, incarnation, message }
                }
                last => Series::begun_by(id, last)?.input(command)?,
            });
        }
        Some(inputs)
    }

    /// A server that took a series in one step listed the same effects in another order, with fewer timers, and with one record for
    /// several commits. So their digest says nothing. Returns how many effects are due once those records are dropped.
    fn fit_to_series(&mut self, deeds: Deeds) -> usize {
        let is_commit =
            |(_, effect): &(u16, Effect<_>)| matches!(effect, Effect::Persist(Record::Committed(_)));
        let superseded = self.due.iter().filter(|it| is_commit(it)).count().saturating_sub(1);
        let mut left = superseded.min(self.due.len().saturating_sub(deeds.number as usize));
        self.due.retain(|effect| {
            let is_dropped = left > 0 && is_commit(effect);
            left -= usize::from(is_dropped);
            !is_dropped
        });
        let records = self.due.iter().filter(|(_, effect)| matches!(effect, Effect::Persist(_))).count();
        let appended = self.appended + records as u64;
        self.waiting.iter_mut().for_each(|(awaited, _)| *awaited = appended.min(*awaited));
        self.due.len()
    }

    /// Fails if an effect is still due.
    fn is_all_done(&self) -> Result<(), Fault> {
        match self.due.front() {
            Some(left) => fault(words_of(Some(left)), "the next input came, and it had not been done"),
            None => Ok(()),
        }
    }

    /// Sorts the handlers' effects into due effects, held messages and deliveries.
    fn list(&mut self, id: u16) {
        let Some(group) = self.groups.get_mut(&id) else { return };
        let mut records = self.appended;
        for effect in self.effects.drain() {
            match effect {
                // This record was already written with the snapshot file.
                Effect::Persist(Record::Snapshot(snapshot)) if snapshot.slot <= group.logged => {}
                Effect::Send { when: When::Durable, .. } if records > self.synced => {
                    self.waiting.push_back((records, (id, effect)));
                }
                Effect::Deliver(delivery) => group.deliveries.push_back(delivery),
                effect => {
                    records += u64::from(matches!(effect, Effect::Persist(_)));
                    self.due.push_back((id, effect));
                }
            }
        }
    }

    /// Reports newly chosen slots and lease changes to the judge.
    fn look_at(&mut self, id: u16, now: LocalTime, judge: &mut Judge) -> Result<(), Fault> {
        let Some(group) = self.groups.get_mut(&id) else { return Ok(()) };
        let mut facts = Vec::new();
        group.witness.look_at(id, &group.replica, now, |fact| facts.push(fact));
        facts.into_iter().try_for_each(|fact| self.report(fact, judge))
    }

    /// Passes a recorded or derived fact on to the judge.
    pub(super) fn report(&mut self, fact: Fact, judge: &mut Judge) -> Result<(), Fault> {
        match fact {
            Fact::Clock { now, wall } => {
                self.latest = now;
                self.clocks.note(now, wall);
            }
            Fact::Chosen { group, slot, hash } => judge.learnt(group, slot, hash, self.server)?,
            Fact::Lease { group, now, holds } => match (self.leases.get_mut(&group), holds) {
                (Some(lease), Some((view, until))) if lease.view == view && now <= lease.until => {
                    lease.until = until;
                }
                _ => {
                    if let Some(over) = self.leases.remove(&group) {
                        judge.held(self.server, &Lease { until: over.until.min(now), ..over }, &self.clocks);
                    }
                    if let Some((view, until)) = holds {
                        self.leases.insert(group, Lease { group, rules: self.rules, view, from: now, until });
                    }
                }
            },
            Fact::Released { group, now, view } => judge.released(group, view, self.clocks.wall(now)),
            Fact::Left { group } => {
                if let Some(lease) = self.leases.remove(&group) {
                    judge.held(self.server, &lease, &self.clocks);
                }
            }
        }
        Ok(())
    }

    /// Checks that `deeds` are the next effects due, and applies them.
    fn did(&mut self, deeds: Deeds) -> Result<(), Fault> {
        let done = match std::mem::take(&mut self.follows_series) {
            true => self.fit_to_series(deeds),
            false if deeds.begin(self.due.iter().map(deed)) => deeds.number as usize,
            false => return Err(self.explain(deeds)),
        };
        for (id, effect) in self.due.drain(..done) {
            match effect {
                Effect::Persist(record) => {
                    self.appended += 1;
                    self.unsynced.push_back(Some((id, record)));
                }
                Effect::Send { to, message, .. } if to == self.server => self.own.push_back((id, message)),
                Effect::Arm { timer, after, .. } => {
                    if let Some(Group { now, timers, .. }) = self.groups.get_mut(&id) {
                        let runs = timers.get(&timer).filter(|_| timer == Timer::CatchUp);
                        // Re-arming `CatchUp` keeps its deadline. Other timers may expire a little later because of jitter.
                        let until = runs.copied().unwrap_or(*now + after);
                        timers.insert(timer, until);
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Guesses how the server deviated from the effects due.
    fn explain(&self, deeds: Deeds) -> Fault {
        let due: Vec<_> = self.due.iter().collect();
        let waiting: Vec<_> = self.waiting.iter().map(|(_, message)| message).collect();
        let begin = |some: [&[&(u16, Effect<Payload>)]; 3]| deeds.begin(some.concat().into_iter().map(deed));
        for (from, (records, waits)) in self.waiting.iter().enumerate() {
            let left = |at| {
                [&waiting[from..=from], &waiting[from..]]
                    .into_iter()
                    .any(|some| begin([&due[..at], some, &due[at..]]))
            };
            if (0..=due.len()).any(left) {
                let lacks = records - self.synced;
                return Fault {
                    expected: format!(
                        "that it waits until record {records} is durable: {}",
                        words_of(Some(waits))
                    ),
                    happened: format!("it was sent earlier: {lacks} records were not durable"),
                };
            }
        }
        for at in 0..due.len() {
            let happened = if begin([&due[..at], &[], &due[at + 1..]]) {
                "it was left out"
            } else if begin([&due[..=at], &[due[at]], &due[at + 1..]]) {
                "it was done twice"
            } else {
                continue;
            };
            return Fault { expected: words_of(Some(due[at])), happened: happened.into() };
        }
        let expected: Vec<_> = due.iter().take(3).map(|effect| words_of(Some(effect))).collect();
        let happened = format!("{} things were done, but not these or not in this order", deeds.number);
        Fault { expected: expected.join(", then "), happened }
    }

    /// Replays the append of a record from a handler or from the server itself. After a snapshot record, the earlier records that
    /// must be kept become due.
    fn on_appended(&mut self, id: u16, record: Record<Payload>) -> Result<(), Fault> {
        let snapshot = match &record {
            Record::Snapshot(snapshot) => Some(snapshot.slot),
            _ => None,
        };
        match (self.due.pop_front(), self.groups.get_mut(&id), snapshot) {
            (Some((of, Effect::Persist(listed))), Some(_), _) if of == id && listed == record => {}
            (None, Some(group), Some(slot)) => {
                let kept = checkpoint(group.replica.durable(), slot);
                self.due.extend(kept.into_iter().map(|record| (id, Effect::Persist(record))));
            }
            (None, None, _) => {} // The server labels a new disk, or keeps required state of a group it has left.
            (other, ..) => {
                return fault(words_of(other.as_ref()), format!("it appended {} to the log", words(&record)));
            }
        }
        if let (Some(group), Some(slot)) = (self.groups.get_mut(&id), snapshot) {
            group.logged = group.logged.max(slot);
        }
        self.appended += 1;
        self.unsynced.push_back(self.groups.contains_key(&id).then_some((id, record)));
        Ok(())
    }

    fn on_synced(&mut self, records: u64) -> Result<(), Fault> {
        if records > self.appended {
            return fault(
                format!("that at most {} records are durable", self.appended),
                format!("{records} are"),
            );
        }
        while self.synced < records {
            self.synced += 1;
            if let Some((id, record)) = self.unsynced.pop_front().flatten()
                && let Some(group) = self.groups.get_mut(&id)
            {
                group.disk.apply(record);
            }
        }
        let ready = self.waiting.partition_point(|(waits, _)| *waits <= records);
        self.due.extend(self.waiting.drain(..ready).map(|(_, message)| message));
        Ok(())
    }

    fn on_delivered(&mut self, id: u16, deeds: Deeds) -> Result<(), Fault> {
        let Some(Group { deliveries, .. }) = self.groups.get_mut(&id) else {
            return fault("a group that was started", format!("something was delivered in group {id}"));
        };
        if deeds.begin(deliveries.iter().map(|delivery| (id, Deed::Delivered(delivery)))) {
            deliveries.drain(..deeds.number as usize);
            return Ok(());
        }
        let expected: Vec<_> = deliveries.iter().take(deeds.number as usize).map(words).collect();
        fault(
            format!("in group {id} to apply or answer {}", expected.join(", then ")),
            format!("{} others were applied or answered: one was left out, or came twice", deeds.number),
        )
    }
}

fn deed((group, effect): &(u16, Effect<Payload>)) -> (u16, Deed<'_>) {
    (*group, effect.into())
}

/// Describes the next effect due.
fn words_of(effect: Option<&(u16, Effect<Payload>)>) -> String {
    match effect {
        Some((group, effect)) => format!("in group {group}: {}", words(effect)),
        None => "nothing: the handlers had listed no more".into(),
    }
}

/// Checks that a disk still holds everything that was durable before.
fn covers(found: &Durable<Payload>, before: &Durable<Payload>) -> Result<(), Fault> {
    if found.incarnation > before.incarnation {
        return Ok(()); // A new disk: the server recovers its promises from its peers.
    }
    let terms = |durable: &Durable<Payload>| {
        [
            ("promised view", format!("{}", durable.promised)),
            ("attempted view", format!("{}", durable.attempted)),
            ("longest grant", format!("{} ns", durable.grant_term.0)),
        ]
    };
    let is_less = [
        found.promised < before.promised,
        found.attempted < before.attempted,
        found.grant_term < before.grant_term,
    ];
    for ((is_less, (name, had)), (_, has)) in is_less.into_iter().zip(terms(before)).zip(terms(found)) {
        if is_less {
            return fault(
                format!("that the disk still has what was durable before the restart: {name} {had}"),
                format!("it has {has}"),
            );
        }
    }
    let noted = before.noted.iter().find(|&(server, noted)| found.noted.get(server) < Some(noted));
    if let Some((server, incarnation)) = noted {
        return fault(
            format!("that the disk still knows incarnation {incarnation} of server {server}"),
            "it does not",
        );
    }
    // Slots that the disk reports as lacking are fetched again, as are the chosen slots after them.
    let (known, is_whole) = (found.lacks.max(found.history.base()), found.lacks == Slot::NONE);
    let lost = before.history.above(known).find(|(slot, entry)| {
        found
            .history
            .entry(*slot)
            .is_none_or(|found| !found.committed && (entry.committed && is_whole || found.view < entry.view))
    });
    match lost {
        Some((slot, entry)) => fault(
            format!(
                "that the disk still has what was durable before the restart: in slot {slot} {}",
                words(entry)
            ),
            format!("it has {}", found.history.entry(slot).map_or("nothing there".into(), words)),
        ),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_of_the_start_is_not_expected_on_the_disk_before_it_is_synced() {
        // The epoch names this disk, so the start ends the recovery.
        let durable = Durable { recovering: true, ..Durable::default() };
        let config = Cow::Owned(spec::Config::new(ServerId(0), 3, crate::support::clock::millis(250)));
        let (mut run, mut judge) = (ServerRun::new(ServerId(0), Disk::new()), Judge::default());
        let start = Start { group: 0, now: LocalTime(0), config, durable: Cow::Borrowed(&durable) };
        assert!(run.start(start, &mut judge).is_ok());
        assert!(
            run.due.iter().any(|(_, effect)| matches!(effect, Effect::Persist(Record::Recovered { .. })))
        );
        assert_eq!(run.end(&mut judge)[&0], durable);
    }
}
