//! The steps of a recorded run: their words, their states, and their rows in a diagram.

use std::collections::{BTreeMap, HashMap};

use model_checker::integrity::{Place, RunStep};
use model_checker::sample::{After, Event, Step};
use serde::{Deserialize, Serialize};
use spec::{Effect, Input, Message, ServerId};

use super::diagram::chart::{Leases, Row, writes};
use super::sampled::step;
use super::words;
use crate::scope::Value;

/// One step.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Told {
    /// What happens, and then a line for each effect.
    pub words: Vec<String>,
    /// The parts of the state that the step has touched: the name of each, and sentences.
    #[serde(skip)]
    pub state: Vec<(String, String)>,
    #[serde(skip)]
    pub(crate) row: Row,
    /// Whether an earlier step sums it up.
    #[serde(skip)]
    pub(super) is_detail: bool,
}

/// Collects the steps of a recorded run.
#[derive(Default)]
pub(super) struct Narration {
    pub(super) steps: Vec<Told>,
    /// The number of the latest step that has sent each message, by its sender and receiver.
    sent_in: HashMap<(ServerId, ServerId, Message<Value>), usize>,
    leases: Leases,
}

impl Narration {
    /// Adds a step that no replica takes.
    pub(super) fn other(&mut self, place: Place, words: Vec<String>, state: Vec<(String, String)>) {
        let row = Row { place, label: label(place, &words[0]), leases: self.leases, ..Row::default() };
        self.steps.push(Told { words, state, row, is_detail: false });
    }

    /// Adds a step of a small model. If real replicas act in it, it says what they send, and their steps follow as its details.
    pub(super) fn of_model(&mut self, step: &RunStep) {
        let mut sent: BTreeMap<ServerId, BTreeMap<String, usize>> = BTreeMap::new();
        for (event, _) in &step.events {
            for effect in &event.effects {
                if let Effect::Send { to, message, .. } = effect
                    && *to != event.server
                {
                    let kind = kind_and_view(message);
                    *sent.entry(event.server).or_default().entry(kind).or_default() += 1;
                }
            }
        }
        let sums = sent.into_iter().map(|(server, kinds)| {
            let kinds: Vec<_> = kinds.into_iter().map(|(kind, count)| format!("{count} × {kind}")).collect();
            let resigns = |(it, _): &(Step, After)| {
                it.server == server && matches!(it.event, Event::Input(Input::Resign))
            };
            let resigns =
                if step.events.iter().any(resigns) { "hands its leadership over, and " } else { "" };
            format!("server {server} {resigns}sends {}", kinds.join(", "))
        });
        self.other(step.place, [step.words.clone()].into_iter().chain(sums).collect(), step.parts.clone());
        let first = self.steps.len();
        step.events.iter().for_each(|(event, after)| self.event(event, Some(after)));
        self.steps[first..].iter_mut().for_each(|it| it.is_detail = true);
    }

    /// Adds a replica's step. One that has panicked has left no state.
    pub(super) fn event(&mut self, event: &Step, after: Option<&After>) {
        let (server, mut words) = (event.server, step(event));
        let mut row =
            Row { writes: writes(matches!(event.event, Event::Flush), &event.effects), ..Row::default() };
        row.place = match &event.event {
            Event::Restart | Event::Wipe | Event::Damage { .. } | Event::Leap | Event::Cut { .. } => {
                Place::Fault(server.0)
            }
            _ => Place::At(server.0),
        };
        row.label = label(row.place, &words[0]);
        if let [Input::Receive { from, message, .. }, more @ ..] = event.event.inputs() {
            let more = if more.is_empty() { String::new() } else { format!(" and {} more", more.len()) };
            row.label = words::message(message) + &more;
            if *from != server {
                row.place = Place::Arrow { from: from.0, to: server.0 };
                row.sent_in = self.sent_in.get(&(*from, server, message.clone())).copied();
            }
        }
        for effect in &event.effects {
            if let Effect::Send { to, message, .. } = effect {
                self.sent_in.insert((server, *to, message.clone()), self.steps.len() + 1);
            }
        }
        self.leases = after.map_or(self.leases, |it| Leases { holders: it.holders, grantors: it.grantors });
        row.leases = self.leases;
        words[0] = format!("at {}: {}", event.at, words[0]);
        let state =
            after.map(|it| (format!("server {server}"), format!("As of time {}: {}", event.at, it.server)));
        self.steps.push(Told { words, state: state.into_iter().collect(), row, is_detail: false });
    }
}

/// Such as `Prepare(2.1)`, or `Update` if the message has no view.
fn kind_and_view(message: &Message<Value>) -> String {
    let words = words::message(message);
    let (kind, fields) = words.split_once('(').unwrap_or_default();
    let view = fields.split([',', ' ', ')']).next().filter(|it| it.contains('.'));
    view.map_or(kind.into(), |view| format!("{kind}({view})"))
}

/// A step's words, without the server that its lane names already.
fn label(place: Place, words: &str) -> String {
    match place {
        Place::Across => words.into(),
        Place::At(lane) | Place::Fault(lane) | Place::Arrow { to: lane, .. } => {
            words.strip_prefix(&format!("server {lane} ")).unwrap_or(words).into()
        }
    }
}
