//! The store steps that implement a command, and helpers for command parsers.

use leasehold_store::kv::{Outcome, Step};

use super::resp::{Arguments, Frame, number};

/// Steps on the store, and the function that turns their outcomes into a reply.
#[derive(Debug)]
pub(super) struct Task {
    pub(super) steps: Vec<Step>,
    pub(super) tell: fn(&mut [Outcome]) -> Frame,
}

impl Task {
    /// Takes this task's outcomes off the front of `outcomes` and builds its reply.
    pub(super) fn say(&self, outcomes: &mut &mut [Outcome]) -> Frame {
        let all = std::mem::take(outcomes);
        let (own, others) = all.split_at_mut(self.steps.len().min(all.len()));
        *outcomes = others;
        (self.tell)(own)
    }
}

/// Exactly `N` words, or an arity error.
pub(super) fn take<const N: usize>(
    words: Arguments,
    arity: impl Fn() -> String,
) -> Result<[Vec<u8>; N], String> {
    words.try_into().map_err(|_| arity())
}

pub(super) fn integer(word: &[u8]) -> Result<i64, String> {
    let number = std::str::from_utf8(word).ok().and_then(|word| word.parse().ok());
    number.ok_or_else(|| "ERR value is not an integer or out of range".into())
}

/// The number of steps that found their key and succeeded.
pub(super) fn count(outcomes: &mut [Outcome]) -> Frame {
    let done = outcomes.iter().filter(|outcome| matches!(outcome, Outcome::Done | Outcome::Found(_)));
    number(i64::try_from(done.count()).unwrap_or(i64::MAX))
}
