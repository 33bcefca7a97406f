//! What a sequence diagram shows, whichever model the trace is of; and the chart of a trace within a scope.

use std::collections::HashMap;

use model_checker::integrity::Place;
use spec::{Effect, ServerSet, Slot};

use crate::scope::Value;
use crate::state::{Choice, Node, State};
use crate::step::Input;
use crate::system::{Action, System};
use crate::tell::act::Act;
use crate::tell::standing::granted;
use crate::tell::why::Steps;
use crate::tell::{changes, words};

/// A value that a step chooses: its slot, the value, and what was chosen there before.
pub(crate) type Chosen = (Slot, Choice, Option<Choice>);

/// A trace, ready to be drawn.
#[derive(Default)]
pub(crate) struct Chart {
    pub(crate) lanes: Vec<String>,
    /// The leases of the initial state.
    pub(crate) first: Leases,
    pub(crate) rows: Vec<Row>,
    /// The trace in words, for screen readers.
    pub(crate) description: String,
}

/// One step.
#[derive(Clone, Default, Debug)]
pub(crate) struct Row {
    pub(crate) place: Place,
    pub(crate) label: String,
    /// The number of the step that has sent the message of an arrow.
    pub(crate) sent_in: Option<usize>,
    /// What a crash loses.
    pub(crate) lost: String,
    pub(crate) writes: bool,
    pub(crate) chosen: Vec<Chosen>,
    pub(crate) leases: Leases,
}

/// The servers that hold a lease, and those whose grant to another server runs.
#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct Leases {
    pub(crate) holders: ServerSet,
    pub(crate) grantors: ServerSet,
}

impl Leases {
    fn of(state: &State) -> Self {
        let those = |is_so: fn(&Node) -> bool| {
            state.servers().iter().filter(|it| is_so(it)).map(|it| it.replica.config().me).collect()
        };
        Self { holders: those(|it| it.holder), grantors: those(|it| granted(it).is_some()) }
    }
}

/// Whether a step writes to the disk.
pub(crate) fn writes(is_flush: bool, effects: &[Effect<Value>]) -> bool {
    is_flush || effects.iter().any(|effect| matches!(effect, Effect::Persist(_)))
}

impl Chart {
    pub(super) fn of(system: &System, path: &Steps) -> Self {
        let lanes = system.servers().map(|server| format!("server {server}")).collect();
        let first = path.first().map(|(state, _)| Leases::of(state)).unwrap_or_default();
        let (mut chart, mut sent_in) = (Self { lanes, first, ..Self::default() }, HashMap::new());
        for (number, [(before, action), (after, _)]) in (1..).zip(path.array_windows()) {
            let Some(action) = *action else { break };
            let mut losses = words::step(system, before, action, after);
            chart.description += &format!("{number}. {}. ", losses[0]);
            losses.retain(|line| changes::is_loss(line));
            let mut row = Row { leases: Leases::of(after), ..Row::default() };
            let Action::At(server, input) = action else {
                row.label = [vec![words::action(action)], losses].concat().join("; ");
                chart.rows.push(row);
                continue;
            };
            (row.place, row.label) = match input {
                Input::Deliver(message) => {
                    row.sent_in = sent_in.get(&message.0.index).copied();
                    (Place::Arrow { from: message.from.0, to: server.0 }, words::envelope(&message))
                }
                Input::Crash(_) | Input::Wipe | Input::Damage(_) => {
                    row.lost = losses.join("; ").replace(&format!("server {server} forgets"), "forgets");
                    (Place::Fault(server.0), words::at_server(&Act::from(action)))
                }
                _ => (Place::At(server.0), words::at_server_in(&system.scope, &Act::from(action))),
            };
            let local = system.local(before, server, input);
            row.writes = writes(input == Input::Flush, &local.effects);
            let chosen = after.ghost.chosen.iter();
            row.chosen =
                chosen.map(|(&slot, &it)| (slot, it, before.ghost.chosen.get(&slot).copied())).collect();
            for message in &local.sent {
                sent_in.entry(message.0.index).or_insert(number);
            }
            chart.rows.push(row);
        }
        chart
    }
}
