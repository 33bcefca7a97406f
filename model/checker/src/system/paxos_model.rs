//! The [stateright](https://www.stateright.rs) model: Paxos with views, leases and a multi-slot history, over the handlers that the
//! cluster runs.

use std::sync::Arc;

use stateright::{Model, Path, Property};

use crate::properties::{PROPERTIES, QUESTION, name};
use crate::scope::{Reductions, Scope};
use crate::state::State;
use crate::system::{Action, System};
use crate::variants::Variant;

/// One scope of the protocol as a [`stateright::Model`]. An action is one call of a real handler at one server, or a tick of the
/// clocks. The properties are those of [`PROPERTIES`], among them *agreement* and *lease exclusivity*.
///
/// ```
/// # use model_checker as model;
/// use model::PaxosModel;
/// use model::scope::{ONE_PACE, Scope};
/// use stateright::{Checker, Model};
///
/// // Two servers each try to lead, ask for the lease, and may propose an update.
/// let scope = Scope { servers: 2, slots: 1, updates: 1, rounds: 1, lease: Some(ONE_PACE), ..Scope::custom() };
/// PaxosModel::new(&scope).checker().spawn_bfs().join().assert_properties();
/// ```
///
/// With one rule replaced, stateright finds the bug:
///
/// ```
/// # use model_checker as model;
/// use model::system::System;
/// use model::{PaxosModel, scope, variants};
/// use stateright::{Checker, Model};
///
/// let variant = variants::find("grants-uncounted").unwrap();
/// let system = System::new(scope::named(variant.scope).unwrap(), variant.variant, scope::Reductions::ON);
/// let checker = PaxosModel::from(system.only("lease exclusivity")).checker().spawn_bfs().join();
/// checker.assert_any_discovery("lease exclusivity");
/// ```
///
/// `assert_properties` also passes after a run that `target_state_count` or `timeout` cut short. `model check --engine stateright`
/// does not.
#[derive(Clone)]
#[non_exhaustive]
pub struct PaxosModel {
    /// The handlers, the bounds and the properties.
    pub system: Arc<System>,
    narrator: Option<&'static dyn Narrator>,
}

/// Describes runs for stateright's Explorer. `model::tell::explore::narrated` gives a model the project's own.
pub trait Narrator: Sync {
    /// An action, in one line.
    fn action(&self, action: Action) -> String;
    /// What a step did.
    fn step(&self, system: &System, before: &State, action: Action, after: &State) -> String;
    /// A run as an SVG picture.
    fn diagram(&self, system: &System, run: &[(State, Option<Action>)]) -> String;
}

impl PaxosModel {
    /// The correct rules within these bounds.
    pub fn new(scope: &Scope) -> Self {
        System::new(scope, Variant::Correct, Reductions::ON).into()
    }

    /// Lets the Explorer show words and diagrams in place of `Debug` output.
    #[must_use]
    pub fn narrated_by(self, narrator: &'static dyn Narrator) -> Self {
        Self { narrator: Some(narrator), ..self }
    }
}

impl From<System> for PaxosModel {
    fn from(system: System) -> Self {
        Arc::new(system).into()
    }
}

impl From<Arc<System>> for PaxosModel {
    fn from(system: Arc<System>) -> Self {
        Self { system, narrator: None }
    }
}

impl Model for PaxosModel {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![self.system.initial_state()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend(self.system.actions(state));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.system.next_state(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        always(self.system.looked_for())
    }

    fn format_action(&self, action: &Action) -> String {
        self.narrator.map_or_else(|| format!("{action:?}"), |narrator| narrator.action(*action))
    }

    fn format_step(&self, state: &State, action: Action) -> Option<String> {
        let next = self.next_state(state, action)?;
        Some(match self.narrator {
            Some(narrator) => narrator.step(&self.system, state, action, &next),
            None => format!("{next:#?}"),
        })
    }

    fn as_svg(&self, path: Path<State, Action>) -> Option<String> {
        Some(self.narrator?.diagram(&self.system, &path.into_vec()))
    }
}

/// A model whose properties are those of [`PROPERTIES`].
pub trait Holds: Model<State = State> {
    /// Whether the property at this index holds in a state.
    fn holds(&self, property: usize, state: &State) -> bool;
}

impl Holds for PaxosModel {
    fn holds(&self, property: usize, state: &State) -> bool {
        self.system.holds(property, state)
    }
}

/// These properties, given as a bitmask over [`PROPERTIES`], in stateright's form.
pub fn always<M: Holds>(properties: u64) -> Vec<Property<M>> {
    invariants(properties)
}

/// A model whose properties are those of [`PROPERTIES`]. Unlike [`Holds`], it may have any type of state.
pub(crate) trait Judge: Model {
    fn judge(&self, property: usize, state: &Self::State) -> bool;
}

impl<M: Holds> Judge for M {
    fn judge(&self, property: usize, state: &State) -> bool {
        self.holds(property, state)
    }
}

pub(crate) fn invariants<M: Judge>(properties: u64) -> Vec<Property<M>> {
    // stateright takes plain functions, which cannot capture an index.
    macro_rules! conditions {
        ($($at:literal)*) => { [$((|model, state| model.judge($at, state)) as fn(&M, &M::State) -> bool),*] };
    }
    const { assert!(PROPERTIES.len() < 24, "list one more index below") };
    let conditions = conditions!(0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23);
    let wanted = (0..=QUESTION).filter(|at| properties & (1 << at) != 0);
    wanted.map(|at| Property::always(name(at), conditions[at])).collect()
}
