//! A user's own question, as one more property. It has the place [`QUESTION`], and a search for it checks no other.

use std::sync::{Arc, OnceLock};

use super::probes::{Probe, Witness};
use super::properties::QUESTION;
use super::{Action, System};
use crate::state::{PROBE_REACHED, State};

#[derive(Clone)]
pub(crate) enum Question {
    /// Does this hold in every state? It does not read the network.
    Always(Arc<dyn Fn(&State) -> bool + Send + Sync>),
    /// Is this probe never reached? With the first step that was seen to reach it.
    Unreached(&'static Probe, Box<OnceLock<(State, Action)>>),
}

impl Question {
    pub(super) fn holds(&self, state: &State) -> bool {
        match self {
            Self::Always(holds) => holds(state),
            Self::Unreached(..) => state.ghost.broken & PROBE_REACHED == 0,
        }
    }

    /// Whether a step reaches the probe that is asked for.
    pub(super) fn is_reached_by(&self, step: &Witness<'_>) -> bool {
        let Self::Unreached(probe, first) = self else { return false };
        let is_reached = (probe.witnessed)(step);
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
