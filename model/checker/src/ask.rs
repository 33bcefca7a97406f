//! Your own invariants of states, steps and messages, each checked in a scope and answered with a trace. `model/examples/ask.rs` is a whole program.
//!
//! ```
//! # use model_checker as model;
//! use model::ask::Ask;
//! use model::scope::Scope;
//!
//! let ask = Ask::new(&Scope { slots: 1, updates: 1, ..Scope::custom() });
//! let answer = ask.sometimes("all have applied", |state| state.servers().iter().all(|it| !it.applied.is_empty()))?;
//! assert!(answer.holds && answer.run.is_some());
//! # Ok::<(), model::ask::Unanswered>(())
//! ```

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::properties::probes::Witness;
use crate::scope::Scope;
use crate::search::{self, Counterexample, Engine, Method, Progress, Request};
use crate::state::{self, Ghost, MessageRef, Node, NodeRef};
use crate::step::Input;
use crate::system::question::Question;
use crate::variants::Variant;

/// What a question sees of a state. [`Ask::always_with_messages`] adds the network.
#[derive(Clone, Copy)]
pub struct State<'a>(&'a state::State);

impl<'a> State<'a> {
    /// The servers of the scope, by their numbers.
    pub fn servers(self) -> &'a [NodeRef] {
        self.0.servers()
    }

    /// What has been submitted, chosen and acknowledged.
    pub fn ghost(self) -> &'a Ghost {
        &self.0.ghost
    }
}

/// One input to one server's handlers, and its result. The passing of time is no step.
#[derive(Clone, Copy)]
pub struct Step<'a>(&'a Witness<'a>);

impl<'a> Step<'a> {
    /// The server that acts, before the step.
    pub fn before(self) -> &'a Node {
        &self.0.before.nodes[usize::from(self.0.server.0)]
    }

    /// That server after the step.
    pub fn after(self) -> &'a Node {
        &self.0.local.node
    }

    /// What the server gets: a message, a timeout, a request or a fault.
    pub fn input(self) -> Input {
        self.0.input
    }

    /// The messages that leave the server.
    pub fn sent(self) -> &'a [MessageRef] {
        &self.0.local.sent
    }
}

/// Asks questions about one scope. Each has a search of its own, which checks no other property.
#[derive(Clone, Debug)]
pub struct Ask {
    scope: Scope,
    engine: Engine,
    time_limit: Option<Duration>,
}

/// The answer to a question.
#[non_exhaustive]
pub struct Answer {
    pub holds: bool,
    /// The counterexample, or the example of a `sometimes`.
    pub run: Option<Counterexample>,
}

/// Why a search ended before it knew the answer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Unanswered(String);

impl fmt::Display for Unanswered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the search has no answer: {}", self.0)
    }
}

impl std::error::Error for Unanswered {}

impl Ask {
    /// Questions for the reduced search. They may name a server or an update, so no search uses symmetry for them.
    /// They may look at a server between two steps of its own, so its messages to itself can be late like any others.
    pub fn new(scope: &Scope) -> Self {
        let mut scope = Scope { probes: &[], own_late: true, ..scope.clone() };
        (scope.limits.distinct_servers, scope.limits.distinct_updates) = (true, true);
        Self { scope, engine: Engine::Reduced, time_limit: None }
    }

    /// Chooses another search.
    #[must_use]
    pub fn engine(self, engine: Engine) -> Self {
        Self { engine, ..self }
    }

    /// Gives up on a question after this time.
    #[must_use]
    pub fn time_limit(self, limit: Duration) -> Self {
        Self { time_limit: Some(limit), ..self }
    }

    /// Does this hold in every reachable state?
    ///
    /// # Errors
    /// If the scope is invalid, or the search is incomplete and has found no run.
    pub fn always(
        &self,
        name: &'static str,
        holds: impl Fn(State<'_>) -> bool + Send + Sync + 'static,
    ) -> Result<Answer, Unanswered> {
        let run = self.refute(name, Question::Always(Arc::new(move |_, state| holds(State(state)))))?;
        Ok(Answer { holds: run.is_none(), run })
    }

    /// Does this hold of every step within the bounds? A counterexample ends with the step that violates it.
    ///
    /// # Errors
    /// As [`Self::always`].
    pub fn every_step(
        &self,
        name: &'static str,
        holds: impl Fn(Step<'_>) -> bool + Send + Sync + 'static,
    ) -> Result<Answer, Unanswered> {
        let run = self.keeping_messages().refute(name, Question::no_step(move |step| !holds(Step(step))))?;
        Ok(Answer { holds: run.is_none(), run })
    }

    /// Does this hold of every reachable state and all messages that were sent on the way to it? Sets of states merge different
    /// networks, so this search visits single states, and needs a small scope.
    ///
    /// # Errors
    /// As [`Self::always`].
    pub fn always_with_messages(
        &self,
        name: &'static str,
        holds: impl Fn(State<'_>, &[MessageRef]) -> bool + Send + Sync + 'static,
    ) -> Result<Answer, Unanswered> {
        let engine = match self.engine {
            Engine::Reduced | Engine::Plain => Engine::Plain,
            Engine::StaterightSets | Engine::Stateright => Engine::Stateright,
        };
        let question = Question::Always(Arc::new(move |system, it| holds(State(it), &system.in_flight(it))));
        let run = self.keeping_messages().engine(engine).refute(name, question)?;
        Ok(Answer { holds: run.is_none(), run })
    }

    /// A copy of this search that also keeps the messages that can have no effect any more.
    fn keeping_messages(&self) -> Self {
        Self { scope: Scope { every_message: true, ..self.scope.clone() }, ..self.clone() }
    }

    /// Does this hold in some reachable state?
    ///
    /// # Errors
    /// As [`Self::always`].
    pub fn sometimes(
        &self,
        name: &'static str,
        holds: impl Fn(State<'_>) -> bool + Send + Sync + 'static,
    ) -> Result<Answer, Unanswered> {
        let never = self.always(name, move |state| !holds(state))?;
        Ok(Answer { holds: !never.holds, run: never.run })
    }

    fn refute(&self, name: &'static str, question: Question) -> Result<Option<Counterexample>, Unanswered> {
        self.scope.validate().map_err(Unanswered)?;
        let deadline = self.time_limit.and_then(|limit| Instant::now().checked_add(limit));
        let request = Request { deadline, ..Request::new(vec![self.scope.clone()], Variant::Correct, 1) };
        let system = request.system(0).asking(question);
        let outcome =
            search::explore_system(Method::from(self.engine), system, &request, 0, &Progress::new(1));
        outcome.into_answer(name).map_err(|reason| Unanswered(reason.into()))
    }
}
