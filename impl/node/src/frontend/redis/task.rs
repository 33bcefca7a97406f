//! The store steps that implement a command, and helpers for command parsers.

use std::fmt::Display;

use leasehold_store::kv::{Action, Change, Condition, Guard, Outcome, Query, Step};

use super::resp::{Arguments, Frame, count, parse_integer};

pub(super) const NOT_AN_INTEGER: &str = "ERR value is not an integer or out of range";
pub(super) const SYNTAX_ERROR: &str = "ERR syntax error";

/// A request to the store.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Request {
    /// An update to propose.
    Update(Change),
    /// A read-only query.
    Query(Query),
}

/// One request for these steps: a query if that will do.
pub(super) fn request(guards: Vec<Guard>, steps: Vec<Step>) -> Request {
    if guards.is_empty() && steps.iter().all(Step::only_reads) {
        Request::Query(Query::Read(steps))
    } else {
        Request::Update(Change::Transaction { guards, steps })
    }
}

/// Steps on the store, and the function that turns their outcomes into a reply.
#[derive(Debug)]
pub(super) struct Task {
    pub(super) steps: Vec<Step>,
    pub(super) tell: fn(&mut [Outcome]) -> Frame,
    /// Unless this holds for the key of every step, no step runs and the reply is 0.
    pub(super) precondition: Option<Precondition>,
    /// Whether the reply is a remaining lifetime. Only a query knows that exactly: an update sees it as of the last tick.
    pub(super) tells_lifetime: bool,
}

/// A condition for which the store has no [`Condition`]. It is checked on a read, and a guard on the revision keeps it true.
#[derive(Clone, Copy, Debug)]
pub(super) enum Precondition {
    Absent,
    /// The key exists, and if it expires, then its remaining milliseconds are from `min` to `max`.
    Lifetime {
        min: i64,
        max: i64,
        may_be_endless: bool,
    },
}

impl Precondition {
    /// Whether it holds for a key that was read with this outcome.
    pub(super) fn holds(self, read: &Outcome) -> bool {
        match (self, read) {
            (Self::Lifetime { min, max, may_be_endless }, Outcome::Found(entry)) => {
                entry.lives_ms.map_or(may_be_endless, |left| {
                    i64::try_from(left).is_ok_and(|left| (min..=max).contains(&left))
                })
            }
            (Self::Lifetime { .. }, _) => false,
            (Self::Absent, read) => *read == Outcome::NotFound,
        }
    }
}

impl Task {
    pub(super) fn new(steps: impl Into<Vec<Step>>, tell: fn(&mut [Outcome]) -> Frame) -> Self {
        Self { steps: steps.into(), tell, precondition: None, tells_lifetime: false }
    }

    pub(super) fn only_if(self, precondition: Precondition) -> Self {
        Self { precondition: Some(precondition), ..self }
    }

    pub(super) fn writes(&self) -> bool {
        !self.steps.iter().all(Step::only_reads)
    }

    /// About how many bytes its steps take in an update.
    pub(super) fn bytes(&self) -> usize {
        self.steps.iter().map(size).sum()
    }

    /// Takes this task's outcomes off the front of `outcomes` and builds its reply.
    pub(super) fn say(&self, outcomes: &mut &mut [Outcome]) -> Frame {
        let all = std::mem::take(outcomes);
        let (own, others) = all.split_at_mut(self.steps.len().min(all.len()));
        *outcomes = others;
        (self.tell)(own)
    }
}

/// About how many bytes a step takes in an update.
pub(super) fn size(step: &Step) -> usize {
    let value = match &step.action {
        Action::Put { value, .. } | Action::Append(value) => value.len(),
        _ => 0,
    };
    let expected = if let Condition::Equals(value) = &step.condition { value.len() } else { 0 };
    step.key.len() + value + expected
}

/// Why a command cannot run, as a message for the client.
#[derive(Debug)]
pub(super) enum Failure {
    /// Redis finds this out when it runs the command, so the rest of a transaction runs.
    Invalid(String),
    /// Redis would not queue the command, or it would run it and we cannot. Either aborts a transaction.
    Rejected(String),
}

impl<T: Into<String>> From<T> for Failure {
    fn from(message: T) -> Self {
        Self::Invalid(message.into())
    }
}

/// The failure for what only Redis can do.
pub(super) fn unsupported(what: impl Display, advice: &str) -> Failure {
    Failure::Rejected(format!("ERR {what} is not supported. {advice}"))
}

pub(super) fn wrong_arity(name: &str) -> String {
    format!("ERR wrong number of arguments for '{name}' command")
}

/// Exactly `N` arguments of the command `name`.
pub(super) fn take<const N: usize>(words: Arguments, name: &str) -> Result<[Vec<u8>; N], Failure> {
    words.try_into().map_err(|_| Failure::Rejected(wrong_arity(name)))
}

pub(super) fn integer(word: &[u8]) -> Result<i64, Failure> {
    parse_integer(word).ok_or_else(|| NOT_AN_INTEGER.into())
}

/// The number of steps that found their key and succeeded.
pub(super) fn successes(outcomes: &mut [Outcome]) -> Frame {
    count(outcomes.iter().filter(|outcome| matches!(outcome, Outcome::Done | Outcome::Found(_))).count())
}
