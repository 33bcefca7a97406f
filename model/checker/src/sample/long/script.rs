//! A long run as the list of its steps. A message arrives only if a step says so, and only if it was really sent.
//!
//! To leave out a step changes the slots and views in all later messages. So while a run is shortened, a message is known by the step
//! that has sent it. A step that is left out then takes its consequences with it.

use std::cell::Cell;
use std::mem::{Discriminant, discriminant};

use foldhash::HashMap;
use serde::{Deserialize, Serialize};
use spec::{Command, Effect, Input, Message, Record, RequestId, ServerId, Slot, Snapshot};

use super::Long;
use super::clients::Clients;
use crate::properties::{BATCHES, NO_PANIC, RECOVERABILITY};
use crate::sample::cluster::Clock;
use crate::sample::event::{Event, continues};
use crate::sample::{Fault, Judging, Run, Setting};
use crate::scope::Value;
use crate::support::random::Random;
use crate::support::shorten::{shorten_by_kind, shorten_while};

/// No run lasts so long, and no clock is so far off.
const TIME_MAX: i64 = 1 << 28;

/// So many steps may be tried to shorten one run. A limit of time would make the result depend on the computer.
const SHORTENING_STEPS: usize = 5_000_000;
/// Only servers that answer each other without end take more steps in a run.
const STEPS_MAX: usize = 30_000;

/// A long run that needs no seed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Script {
    setting: Setting,
    clocks: Vec<Clock>,
    /// Each with its time and its server.
    steps: Vec<(i64, ServerId, Event)>,
    /// Whether the faults then end, and the servers must answer two new clients.
    goes_on: bool,
}

/// The step that has sent a message; its receiver and kind; and how many such the step has sent before.
type Origin = (usize, ServerId, Discriminant<Message<Value>>, usize);

/// A step that is to be taken.
#[derive(Clone)]
struct Cue {
    /// Its place in the last run that has taken it.
    place: usize,
    at: i64,
    server: ServerId,
    event: Event,
    /// For each of its inputs.
    origins: Vec<Option<Origin>>,
    /// Whether its server has attempted a view on getting a message, which is mostly a pre-vote.
    is_pre_voted: bool,
    /// Whether it has only sent messages, in the last run that was [watched](Matching::Watched).
    is_idle: bool,
}

/// What arrives where a cue has a message.
#[derive(Clone, Copy, PartialEq)]
enum Matching {
    /// That message. A step that is not possible ends the run.
    Exact,
    /// Like `Exact`, but each step also notes whether it is idle, which costs a copy of its server.
    Watched,
    /// What the same step has sent in its place. A step that is not possible is left out.
    ByOrigin,
    /// Or else the latest message of the same kind on the same link.
    Alike,
}

impl Script {
    /// Whether a script from a file has only such servers and times as a run could have.
    pub fn is_possible(&self) -> bool {
        let is_server = |id: ServerId| id.0 < self.setting.servers;
        let is_known = |input: &Input<Value>| match input {
            Input::Receive { from, .. } => is_server(*from),
            Input::Submit(Command::Change(change)) => {
                change.membership.members().all(is_server) && change.membership.has_quorums()
            }
            _ => true,
        };
        self.setting.is_possible()
            && self.clocks.len() == usize::from(self.setting.servers)
            && self.clocks.iter().all(|clock| {
                [clock.offset, clock.drift].iter().all(|time| (-TIME_MAX..TIME_MAX).contains(time))
            })
            && self.steps.is_sorted_by_key(|step| step.0)
            && self.steps.iter().all(|(at, server, event)| {
                (0..TIME_MAX).contains(at) && is_server(*server) && event.inputs().iter().all(is_known)
            })
    }

    pub(in crate::sample) fn replay(&self, judging: Judging<'_>) -> Run {
        self.play(&self.cues(), Matching::Exact, judging).0
    }

    /// The steps of a run that its violation needs. None if it needs more than steps, such as the clients that were waiting.
    pub(in crate::sample) fn shortened(run: &Run, property: &str, judging: Judging<'_>) -> Option<Self> {
        let compares = run.setting.compares && [NO_PANIC, BATCHES].contains(&property);
        let script = Self {
            setting: Setting { compares, ..run.setting.clone() },
            clocks: run.clocks.clone(),
            steps: run
                .steps
                .iter()
                .take(STEPS_MAX)
                .map(|step| (step.at, step.server, step.event.clone()))
                .collect(),
            goes_on: property == RECOVERABILITY,
        };
        let steps_left = Cell::new(SHORTENING_STEPS);
        let attempt = |cues: &[Cue], matching| {
            let left = steps_left.take().checked_sub(cues.len())?;
            let (run, taken) = script.play(cues, matching, judging);
            steps_left.set(left.saturating_sub(run.steps.len()));
            run.violates(property).then_some(taken)
        };
        let all = script.cues();
        let with_faults = run.calm_from.and_then(|end| attempt(all.get(..end)?, Matching::Exact));
        let mut best = with_faults.or_else(|| attempt(&all, Matching::Exact))?;
        loop {
            let shorter = shorten_once(best.clone(), &attempt, || steps_left.get() > 0);
            if shorter.len() >= best.len() {
                let steps = best.into_iter().map(|step| (step.at, step.server, step.event)).collect();
                return Some(Self { steps, ..script });
            }
            best = shorter;
        }
    }

    fn cues(&self) -> Vec<Cue> {
        let cue = |(place, (at, server, event)): (usize, (i64, ServerId, Event))| Cue {
            place,
            at,
            server,
            event,
            origins: Vec::new(),
            is_pre_voted: false,
            is_idle: false,
        };
        self.steps.iter().cloned().enumerate().map(cue).collect()
    }

    /// The run of some cues, and the cues that repeat it exactly.
    fn play(&self, cues: &[Cue], matching: Matching, judging: Judging<'_>) -> (Run, Vec<Cue>) {
        let mut player = Player {
            matching,
            places: HashMap::default(),
            sent: Vec::new(),
            snapshots: vec![Snapshot::default()],
            taken: Vec::new(),
        };
        let run = Run::of(&self.setting, Random::new(0, 0), judging, |cluster, run| {
            cluster.clocks.clone_from(&self.clocks);
            cluster.posted = Some(foldhash::HashSet::default());
            let mut long = Long::start(cluster, judging.skipped, Clients::after_script(), run);
            for cue in cues {
                if !player.take(cue, &mut long)? && matching == Matching::Exact {
                    long.run.refused = Some(cue.place);
                    return Ok(());
                }
            }
            // A server gets what it has just sent to itself, or one that answers itself without end would fall silent.
            let (posted, last) =
                (long.cluster.posted.take().unwrap_or_default(), long.run.steps.last().map(|it| it.server));
            for ((_, to, ..), input) in player
                .sent
                .iter()
                .filter(|((place, to, ..), _)| place + 1 == player.taken.len() && Some(*to) == last)
            {
                if posted.contains(&(*to, input.clone())) {
                    long.cluster.schedule(long.cluster.now, *to, Event::Input(input.clone()));
                }
            }
            if self.goes_on { long.finish(0, None) } else { Ok(()) }
        });
        (run, player.taken)
    }
}

/// Tries each way to shorten a run once. `attempt` returns the cues that were taken, if the run still fails.
fn shorten_once(
    mut best: Vec<Cue>,
    attempt: &impl Fn(&[Cue], Matching) -> Option<Vec<Cue>>,
    may_go_on: impl Fn() -> bool,
) -> Vec<Cue> {
    best =
        attempt(&best.iter().flat_map(Cue::singly).collect::<Vec<_>>(), Matching::ByOrigin).unwrap_or(best);
    best = without_idle(best, attempt);
    best = shorten_by_kind(best, Cue::kind, |cues| attempt(cues, Matching::Alike), &may_go_on);
    best = without_idle(best, attempt);
    // A server that stands at once needs no pre-votes.
    for at in 0..best.len() {
        if best.get(at).is_some_and(|it| it.is_pre_voted) {
            let mut cues = best.clone();
            cues[at].event = Event::Input(Input::Campaign);
            best = attempt(&cues, Matching::ByOrigin).unwrap_or(best);
        }
    }
    [Matching::ByOrigin, Matching::Alike]
        .into_iter()
        .fold(best, |best, matching| shorten_while(best, |cues| attempt(cues, matching), &may_go_on))
}

/// Leaves out each step that changes nothing at its server, unless a step that stays receives one of its messages.
fn without_idle(best: Vec<Cue>, attempt: &impl Fn(&[Cue], Matching) -> Option<Vec<Cue>>) -> Vec<Cue> {
    let Some(mut cues) = attempt(&best, Matching::Watched) else { return best };
    let mut is_needed: Vec<_> = cues.iter().map(|it| !it.is_idle).collect();
    for cue in cues.iter().rev() {
        if is_needed[cue.place] {
            cue.origins.iter().flatten().for_each(|&(sender, ..)| is_needed[sender] = true);
        }
    }
    cues.retain(|it| is_needed[it.place]);
    attempt(&cues, Matching::ByOrigin).unwrap_or(best)
}

impl Cue {
    /// Equal for steps that a violation tends to need all of, or none: all reads at one server, say.
    fn kind(&self) -> impl PartialEq + use<> {
        let input = self.event.inputs().first();
        let (mut message, mut timer, mut command) = (None, None, None);
        match input {
            Some(Input::Receive { message: it, .. }) => message = Some(discriminant(it)),
            Some(Input::Timeout(it)) => timer = Some(*it),
            Some(Input::Submit(it)) => command = Some(discriminant(it)),
            _ => {}
        }
        (self.server, discriminant(&self.event), input.map(discriminant), message, timer, command)
    }

    /// One cue for each input of a batch.
    fn singly(&self) -> Vec<Self> {
        let Event::Batch(inputs) = &self.event else { return vec![self.clone()] };
        let single = |(input, &origin): (&Input<Value>, _)| Self {
            event: Event::Input(input.clone()),
            origins: vec![origin],
            ..*self
        };
        inputs.iter().zip(&self.origins).map(single).collect()
    }
}

/// The request that an input proposes.
fn proposed(input: &Input<Value>) -> Option<RequestId> {
    match input {
        Input::Receive { message: Message::Propose { command, .. }, .. } => command.requests().next(),
        _ => None,
    }
}

struct Player {
    matching: Matching,
    /// For the place of each cue, how many messages had been sent before it, and after it.
    places: HashMap<usize, (usize, usize)>,
    /// What the handlers have asked to send, whether or not it has left its server.
    sent: Vec<(Origin, Input<Value>)>,
    /// All that any server has stored.
    snapshots: Vec<Snapshot>,
    taken: Vec<Cue>,
}

impl Player {
    /// Returns whether the cue was possible.
    fn take(&mut self, cue: &Cue, long: &mut Long<'_, '_>) -> Result<bool, Fault> {
        let (mut inputs, mut origins) = (Vec::new(), Vec::new());
        for (at, input) in cue.event.inputs().iter().enumerate() {
            let found = self.input(cue.server, input, cue.origins.get(at).copied().flatten(), long);
            match found.filter(|(input, _)| {
                inputs.last().is_none_or(|last| !matches!(last, Input::Read(_)) || continues(last, input))
            }) {
                Some((input, origin)) => (inputs.push(input), origins.push(origin)).0,
                None if self.matching == Matching::Exact => return Ok(false),
                None => {}
            }
        }
        let event = match (&cue.event, inputs.len()) {
            (Event::Input(_) | Event::Batch(_), 0) => return Ok(false),
            (Event::Flush, _) if self.matching != Matching::Exact && long.cluster.is_flushed(cue.server) => {
                return Ok(false);
            }
            (event, 0) => event.clone(),
            (_, 1) => Event::Input(inputs.remove(0)),
            _ => Event::Batch(inputs),
        };
        let (place, first) = (self.taken.len(), self.sent.len());
        self.taken.push(Cue { place, event: event.clone(), origins, is_idle: false, ..*cue });
        long.cluster.now = cue.at;
        let is_watched = self.matching == Matching::Watched && !event.inputs().is_empty();
        let before = is_watched.then(|| long.cluster.replica(cue.server).clone());
        if !long.take(cue.server, event)? {
            self.taken.pop();
            return Ok(false);
        }
        self.taken[place].is_idle = before.is_some_and(|it| it == *long.cluster.replica(cue.server));
        self.taken[place].is_pre_voted = long
            .run
            .steps
            .last()
            .is_some_and(|it| it.attempts() && matches!(it.event, Event::Input(Input::Receive { .. })));
        let incarnation = long.cluster.replica(cue.server).durable().incarnation;
        for effect in long.run.steps.last().iter().flat_map(|it| &it.effects) {
            match effect {
                Effect::Persist(Record::Snapshot(snapshot)) => self.snapshots.push(snapshot.clone()),
                Effect::Send { to, message, .. } => {
                    let kind = discriminant(message);
                    let before =
                        self.sent[first..].iter().filter(|(it, _)| (it.1, it.2) == (*to, kind)).count();
                    self.sent.push((
                        (place, *to, kind, before),
                        Input::Receive { from: cue.server, incarnation, message: message.clone() },
                    ));
                }
                _ => {}
            }
        }
        self.places.entry(cue.place).or_insert((first, first)).1 = self.sent.len();
        Ok(true)
    }

    /// What a server gets in place of this input, if anything; and where that comes from in the present run.
    fn input(
        &self,
        server: ServerId,
        input: &Input<Value>,
        origin: Option<Origin>,
        long: &Long<'_, '_>,
    ) -> Option<(Input<Value>, Option<Origin>)> {
        let (cluster, is_exact) = (&*long.cluster, self.matching == Matching::Exact);
        let mut input = input.clone();
        match &mut input {
            Input::Receive { .. } => return self.message(server, &input, origin, long),
            Input::Install(snapshot) => {
                let all = self
                    .snapshots
                    .iter()
                    .cloned()
                    .chain(cluster.running().map(|it| cluster.replica(it).snapshot()));
                let nearest = all
                    .filter(|it| !is_exact || it == snapshot)
                    .min_by_key(|it| it.slot.0.abs_diff(snapshot.slot.0));
                *snapshot = nearest?;
            }
            Input::Submit(Command::Change(change)) if !is_exact => {
                let (replica, members) = (cluster.replica(server), change.membership.members().collect());
                (change.replaces, change.membership) =
                    (replica.epoch().name, replica.with_disks(change.membership.clone()));
                replica.epoch().refuses(&change.membership, members).is_none().then_some(())?;
            }
            _ => {}
        }
        Some((input, None))
    }

    fn message(
        &self,
        to: ServerId,
        wanted: &Input<Value>,
        origin: Option<Origin>,
        long: &Long<'_, '_>,
    ) -> Option<(Input<Value>, Option<Origin>)> {
        let Input::Receive { from, message, .. } = wanted else { return None };
        let is_alike = |(origin, input): &&(Origin, Input<Value>)| {
            (origin.1, origin.2) == (to, discriminant(message))
                && matches!(input, Input::Receive { from: sender, .. } if sender == from)
        };
        let has_left = |(_, input): &&(Origin, Input<Value>)| {
            long.cluster.posted.as_ref().is_some_and(|it| it.contains(&(to, input.clone())))
        };
        let by_origin = || {
            let (place, .., before) = origin?;
            let &(first, end) = self.places.get(&place)?;
            let mut alike = self.sent[first..end].iter().filter(is_alike);
            // A step may send many proposals, and those before this one may have gone with their requests.
            match proposed(wanted) {
                Some(request) => alike.find(|(_, sent)| proposed(sent) == Some(request)),
                None => alike.nth(before),
            }
            .filter(has_left)
        };
        let found = match self.matching {
            Matching::Exact | Matching::Watched => {
                self.sent.iter().rfind(|it| is_alike(it) && it.1 == *wanted).filter(has_left)
            }
            Matching::ByOrigin => by_origin(),
            Matching::Alike => by_origin().or_else(|| self.sent.iter().filter(is_alike).rfind(has_left)),
        };
        found
            .map(|(origin, input)| (input.clone(), Some(*origin)))
            .or_else(|| Some((self.unasked_value(*from, message, long)?, None)))
    }

    /// A server may send any one value that it has committed. In a shortened run, that may have moved to another slot.
    fn unasked_value(
        &self,
        from: ServerId,
        message: &Message<Value>,
        long: &Long<'_, '_>,
    ) -> Option<Input<Value>> {
        let Message::Commit { first, commands } = message else { return None };
        let ([wanted], sender) = (<&[_; 1]>::try_from(&commands[..]).ok()?, long.cluster.replica(from));
        let is_meant = |slot: Slot, command: &Command<Value>| match self.matching {
            Matching::Exact => (slot, command) == (*first, wanted),
            _ => command.requests().eq(wanted.requests()),
        };
        let chosen = sender
            .history()
            .above(Slot::NONE)
            .filter(|(slot, it)| it.committed && is_meant(*slot, &it.command));
        let (first, entry) = chosen.min_by_key(|(slot, _)| slot.0.abs_diff(first.0))?;
        let message = Message::Commit { first, commands: vec![entry.command.clone()] };
        Some(Input::Receive { from, incarnation: sender.durable().incarnation, message })
    }
}
