//! A user's own question, as one more property. It has the place [`QUESTION`], and a search for it checks no other.

use std::sync::{Arc, OnceLock};

use super::{Action, System};
use crate::properties::QUESTION;
use crate::properties::probes::Witness;
use crate::state::{Broken, State};

/// Says of a state, in its system, whether it is as it should be.
type Invariant = Arc<dyn Fn(&System, &State) -> bool + Send + Sync>;
/// Says whether a step is the one that is looked for.
type Sought = Arc<dyn Fn(&Witness<'_>) -> bool + Send + Sync>;

#[derive(Clone)]
pub(crate) enum Question {
    /// Does this hold in every state? In a search of state sets, it may not read the network.
    Always(Invariant),
    /// Is there no such step? With the first that was seen.
    Unreached(Sought, Box<OnceLock<(State, Action)>>),
}

impl Question {
    pub(crate) fn no_step(is_sought: impl Fn(&Witness<'_>) -> bool + Send + Sync + 'static) -> Self {
        Self::Unreached(Arc::new(is_sought), Box::default())
    }

    pub(super) fn holds(&self, system: &System, state: &State) -> bool {
        match self {
            Self::Always(holds) => holds(system, state),
            Self::Unreached(..) => state.ghost.stands(Broken::ProbeReached),
        }
    }

    /// Whether a step is the one that is asked for.
    pub(super) fn is_reached_by(&self, step: &Witness<'_>) -> bool {
        let Self::Unreached(is_sought, first) = self else { return false };
        let is_reached = is_sought(step);
        if is_reached {
            _ = first.set((*step.before, Action::At(step.server, step.input)));
        }
        is_reached
    }
}

impl System {
    pub(crate) fn asking(self, question: Question) -> Self {
        Self { question: Some(question), looked_for: 1 << QUESTION, ..self }
    }
}
