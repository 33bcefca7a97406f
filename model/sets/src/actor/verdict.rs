//! What a check has found.

use std::net::{TcpListener, ToSocketAddrs};
use std::{fmt, io, time::Duration};

use stateright::actor::{ActorModel, ActorModelState};
use stateright::{Expectation, Model, Path, Property};

use super::{Checkable, History, states::Action};

/// The limit that has ended a search before its verdict.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Limit {
    #[error("unfinished at the memory limit of {} MiB: bound the actors' states, or raise max_bytes", .0 >> 20)]
    Memory(usize),
    #[error("unfinished at the time limit of {0:?}: bound the actors' states, or raise timeout")]
    Time(Duration),
}

/// How far a search has come.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    /// The state sets that were expanded.
    pub sets: usize,
    /// The different states of single actors.
    pub actor_states: usize,
    /// The most resident memory that the whole process has had during the search.
    pub bytes: usize,
    pub elapsed: Duration,
}

impl fmt::Display for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self { sets, actor_states, elapsed, .. }, mib) = (self, self.bytes.div_ceil(1 << 20));
        write!(f, "{sets} state sets of {actor_states} actor states, in {elapsed:.1?} and {mib} MiB")
    }
}

/// A path of the user's own model, as stateright's checker would return it.
pub type Run<A, H = ()> = Path<ActorModelState<A, H>, Action<A>>;

/// What a check has found. It prints as a report, with the steps of each counterexample.
#[must_use]
pub struct Verdict<A: Checkable, C = (), H: History = ()> {
    pub model: ActorModel<A, C, H>,
    /// The limit that has ended the search, if any has.
    pub limit: Option<Limit>,
    /// How far the search came.
    pub progress: Progress,
    /// The discovery of each property.
    pub(super) runs: Vec<Option<Run<A, H>>>,
}

impl<A: Checkable, C, H: History> Verdict<A, C, H> {
    /// A run that violates the `always` property of this name, or that satisfies the `sometimes` property. `None` if no run does.
    ///
    /// # Errors
    /// If the search has met a limit before it knew.
    ///
    /// # Panics
    /// If the model has no such property.
    pub fn discovery(&self, name: &str) -> Result<Option<&Run<A, H>>, Limit> {
        let place = self.model.properties.iter().position(|property| property.name == name);
        match &self.runs[place.unwrap_or_else(|| panic!("the model has no property {name:?}"))] {
            Some(run) => Ok(Some(run)),
            None => self.limit.map_or(Ok(None), Err),
        }
    }

    /// Whether the search has finished, each `always` property holds, and each `sometimes` property is reached.
    pub fn has_passed(&self) -> bool {
        let is_wanted = |property: &Property<_>| property.expectation == Expectation::Sometimes;
        let found = self.runs.iter().map(Option::is_some);
        self.limit.is_none() && self.model.properties.iter().map(is_wanted).eq(found)
    }

    /// # Panics
    /// With the report, unless the check [has passed](Self::has_passed).
    #[track_caller]
    pub fn assert_properties(&self) {
        assert!(self.has_passed(), "{self}");
    }

    /// Prints a link to each discovery, and serves stateright's Explorer at `address` until the program is stopped.
    ///
    /// # Errors
    /// If nobody can listen at that address.
    pub fn explore(self, address: impl ToSocketAddrs) -> io::Result<()>
    where
        ActorModel<A, C, H>: Send + Sync + 'static,
    {
        // stateright would panic at an address that is taken, and would not say which port it has got.
        let address = TcpListener::bind(address)?.local_addr()?;
        println!("Explorer: http://{address}/");
        for (property, run) in self.model.properties.iter().zip(&self.runs) {
            let Some(steps) = run.as_ref().map(|run| run.encode(&self.model)) else { continue };
            println!("{}: http://{address}/#/steps/{steps}", property.name);
        }
        self.model.checker().serve(address);
        Ok(())
    }
}

impl<A: Checkable, C, H: History> fmt::Display for Verdict<A, C, H> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (property, run) in self.model.properties.iter().zip(&self.runs) {
            let (name, actions) = (property.name, run.clone().map(Path::into_actions));
            match (actions, property.expectation == Expectation::Always) {
                (None, _) if self.limit.is_some() => writeln!(f, "{name}: UNKNOWN")?,
                (None, true) => writeln!(f, "{name}: always holds")?,
                (None, false) => writeln!(f, "{name}: NEVER REACHED")?,
                (Some(actions), false) => writeln!(f, "{name}: reached at step {}", actions.len())?,
                (Some(actions), true) => {
                    writeln!(f, "{name}: VIOLATED at step {}", actions.len())?;
                    for (step, action) in (1..).zip(&actions) {
                        writeln!(f, "{step:4}. {}", self.model.format_action(action))?;
                    }
                }
            }
        }
        write!(f, "{}", self.progress)?;
        self.limit.map_or(Ok(()), |limit| write!(f, "\n{limit}"))
    }
}
