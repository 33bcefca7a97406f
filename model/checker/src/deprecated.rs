//! What programs of the first release expect of these types. `docs/upgrade.md` lists the replacements.

use stateright::{Model, Property};

use crate::paxos_model::{Holds, always};
use crate::search::Engine;
use crate::state::State;
use crate::system::{Action, System};

/// Deprecated: use [`PaxosModel`](crate::PaxosModel).
#[doc(hidden)]
impl Model for System {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![self.initial_state()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend(System::actions(self, state));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        System::next_state(self, state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        always(self.looked_for())
    }
}

#[doc(hidden)]
impl Holds for System {
    fn holds(&self, property: usize, state: &State) -> bool {
        System::holds(self, property, state)
    }
}

impl Engine {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `Engine::Plain`")]
    #[expect(non_upper_case_globals, reason = "it stands in for a variant")]
    pub const Own: Self = Self::Plain;
}
