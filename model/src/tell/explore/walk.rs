//! An interactive run: its encoding in links, and the page data for each position in it.

use serde_json::{Value, json};
use spec::ServerId;

use crate::properties::{PROPERTIES, REFINEMENT};
use crate::scope::Scope;
use crate::state::{MessageRef, State};
use crate::step::Input;
use crate::system::{Action, System};
use crate::tell::act::Act;
use crate::tell::explore::broken;
use crate::tell::replay::Run;
use crate::tell::report::sentence;
use crate::tell::why::{Steps, why};
use crate::tell::words;
use crate::tell::{standing, violations};

/// A transition between states.
#[derive(Clone, Copy)]
enum Move {
    /// An action of the model.
    Act(Action),
    /// The network loses every copy of a message. To the model that is a message which is never delivered.
    Lose(MessageRef),
}

/// A run decoded from a link.
pub(super) struct Walk<'a> {
    system: &'a System,
    states: Vec<State>,
    moves: Vec<Move>,
}

/// Encodes a run for a link: each action's index among those offered, separated by dots.
pub(super) fn link(system: &System, run: &Steps) -> String {
    let place = |(state, action): &(State, Option<Action>)| {
        let actions = system.actions(state);
        let place = actions.iter().position(|&other| Some(other) == *action)?;
        Some(place.to_string())
    };
    run.iter().map_while(place).collect::<Vec<_>>().join(".")
}

impl<'a> Walk<'a> {
    /// Decodes a link. A lost message is written as `x` followed by the index of its delivery.
    ///
    /// # Errors
    /// If a step is not possible.
    pub(super) fn read(system: &'a System, link: &str) -> Result<Self, String> {
        let mut walk = Self { system, states: vec![system.initial_state()], moves: Vec::new() };
        for (place, step) in link.split('.').filter(|step| !step.is_empty()).enumerate() {
            let taken = walk.take(step);
            taken.ok_or_else(|| format!("step {} of the link is not possible: {step}", place + 1))?;
        }
        Ok(walk)
    }

    fn take(&mut self, step: &str) -> Option<()> {
        let state = *self.states.last()?;
        let lost = step.strip_prefix('x');
        let place: usize = lost.unwrap_or(step).parse().ok()?;
        let action = *self.system.actions(&state).get(place)?;
        let (taken, next) = match (lost, action) {
            (Some(_), Action::At(_, Input::Deliver(message))) => {
                let mut next = state;
                next.messages.remove(message);
                (Move::Lose(message), next)
            }
            (Some(_), _) => return None,
            (None, _) => (Move::Act(action), self.system.next_state(&state, action)?),
        };
        self.states.push(next);
        self.moves.push(taken);
        Some(())
    }

    pub(super) fn steps(&self) -> usize {
        self.moves.len()
    }

    /// The state after `at` steps.
    pub(super) fn state(&self, at: usize) -> &State {
        &self.states[at]
    }

    /// The first `at` steps, without message losses, which are not steps of the model.
    pub(super) fn run(&self, at: usize) -> Run {
        let acts = self.states.iter().zip(&self.moves).take(at).filter_map(|(state, taken)| match taken {
            Move::Act(action) => Some((*state, Some(*action))),
            Move::Lose(_) => None,
        });
        acts.chain([(self.states[at], None)]).collect()
    }

    /// The page data for the position after `at` steps.
    pub(super) fn view(&self, at: usize) -> Value {
        let servers = self.system.servers().map(|server| self.server(at, server));
        json!({
            "at": at,
            "steps": (0..self.steps()).map(|place| self.step(place)).collect::<Vec<_>>(),
            "bars": self.states.iter().map(|state| self.bars(state)).collect::<Vec<_>>(),
            "broken": self.broken(at),
            "servers": servers.collect::<Vec<_>>(),
            "next": self.next(at),
            "explorer": self.without_losses(at),
        })
    }

    /// The link to the same steps in the model, where a lost message is one that is never delivered.
    fn without_losses(&self, at: usize) -> String {
        let mut state = self.system.initial_state();
        let actions = self.run(at).into_iter().filter_map(|(_, action)| action);
        // A step that only sends a lost message again changes nothing there.
        let again = actions.filter_map(|action| {
            let next = self.system.next_state(&state, action)?;
            Some((std::mem::replace(&mut state, next), Some(action)))
        });
        link(self.system, &again.collect::<Run>())
    }

    /// The lease holders, and the recipient of each server's grant.
    fn bars(&self, state: &State) -> Value {
        let nodes = || self.system.servers().map(|server| state.nodes[usize::from(server.0)]);
        json!({
            "lease": nodes().map(|node| node.holder).collect::<Vec<_>>(),
            "grant": nodes().map(|node| standing::granted(&node)).collect::<Vec<_>>(),
        })
    }

    /// The properties that this state breaks. Refinement comes last, so that users see any other violation first.
    pub(super) fn broken(&self, at: usize) -> Vec<Value> {
        let run = self.run(at);
        let mut names = broken(self.system, &run);
        names.sort_by_key(|&name| name == REFINEMENT);
        let says = |name| PROPERTIES.iter().find(|property| property.name == name).map(|found| found.says);
        // A variant leaves the proof on its way to the harm that it is known for.
        let violates = self.system.followed().and_then(|variant| variant.violates);
        let shows_refinement = violates.map_or(names.len() == 1, |violates| violates == REFINEMENT);
        let told = |name| {
            json!({
                "name": name,
                "says": says(name),
                "why": sentence(&why(self.system, name, &run)),
                "seen": name != REFINEMENT || shows_refinement,
                "ahead": violations::is_ahead(self.system, name, self.state(at)),
            })
        };
        names.into_iter().map(told).collect()
    }

    fn server(&self, at: usize, server: ServerId) -> Value {
        let state = self.state(at);
        let node = state.nodes[usize::from(server.0)];
        let addressed = self.system.in_flight(state).into_iter().filter(|message| message.to == server);
        let idle = addressed.filter(|&message| {
            self.system.next_state(state, Action::At(server, Input::Deliver(message))).is_none()
        });
        json!({ "is": standing::card(&self.system.scope, &node), "idle": idle.count() })
    }

    fn step(&self, place: usize) -> Value {
        let (before, after) = (&self.states[place], &self.states[place + 1]);
        match self.moves[place] {
            Move::Lose(message) => {
                let words = words::message(&message.message);
                json!({
                    "kind": "lose", "server": message.to, "from": message.from, "sent": self.sent(place, message),
                    "words": format!("the network loses {words} from {} to {}", message.from, message.to),
                    "more": [],
                })
            }
            Move::Act(action) => {
                let mut lines = words::step(self.system, before, action, after).into_iter();
                let words = lines.next().unwrap_or_default();
                let mut step = offer(&self.system.scope, action);
                if let Action::At(_, Input::Deliver(message)) = action {
                    step["sent"] = self.sent(place, message).into();
                }
                step["words"] = words.into();
                let more: Vec<_> = lines.collect();
                step["wrong"] = more.iter().any(|line| line.starts_with(words::OUTSIDE_PROOF)).into();
                step["more"] = more.into();
                step
            }
        }
    }

    /// The step after which a message was first in flight.
    fn sent(&self, place: usize, message: MessageRef) -> usize {
        let there = |state: &State| state.messages.contains(message);
        self.states[..=place].iter().position(there).unwrap_or(place)
    }

    /// Every enabled step that changes the state, with its action index.
    fn next(&self, at: usize) -> Vec<Value> {
        let state = self.state(at);
        let delivered = |message: MessageRef| {
            let same = |taken: &Move| matches!(taken, Move::Act(Action::At(_, Input::Deliver(other))) if *other == message);
            self.moves[..at].iter().any(same)
        };
        let actions = self.system.actions(state).into_iter().enumerate();
        let possible = actions.filter(|&(_, action)| self.system.next_state(state, action).is_some());
        possible
            .map(|(place, action)| {
                let mut step = offer(&self.system.scope, action);
                step["step"] = place.to_string().into();
                if let Action::At(_, Input::Deliver(message)) = action {
                    step["again"] = delivered(message).into();
                }
                step
            })
            .collect()
    }
}

/// An action for the page; its description omits the server.
fn offer(scope: &Scope, action: Action) -> Value {
    let act = Act::from(action);
    match action {
        Action::Tick(_) => json!({ "kind": "time", "words": words::act(&act) }),
        Action::At(server, Input::Deliver(message)) => json!({
            "kind": "deliver", "server": server, "from": message.from, "words": words::message(&message.message),
        }),
        Action::At(server, input) => {
            json!({ "kind": kind(input), "server": server, "words": words::at_server_in(scope, &act) })
        }
    }
}

/// An input's category on the page.
pub(super) fn kind(input: Input) -> &'static str {
    match input {
        Input::Crash(_) | Input::Wipe | Input::Damage(_) => "crash",
        Input::Submit(_) | Input::Change(_) | Input::Read => "client",
        _ => "server",
    }
}
